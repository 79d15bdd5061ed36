//! Results for single pairs of an observer and a subject.
//!
//! Only wrong opinions, crashes and restarts are recorded while the run goes on. At the end, these give the
//! time during which both nodes of a pair were up.

use std::collections::{BTreeMap, BTreeSet};

use crate::engine::cluster::{NodeId, Pair};
use crate::engine::outcome::run_outcome::{CrashOutcome, CrashRecord, MAX_PAIRS, PairStats};
use crate::units::time::{Span, Time};

/// The pairs with at least one wrong opinion or crash.
#[derive(Default)]
pub(super) struct PairStatsTable {
    rows: BTreeMap<(NodeId, NodeId), PairStats>,
    /// The times during which nodes were down.
    down: BTreeMap<NodeId, Vec<(Time, Time)>>,
    /// Observers that started or stopped watching a node while they were up.
    changed_watching: BTreeSet<NodeId>,
    omitted: u64,
}

impl PairStatsTable {
    pub(super) fn node_crashed(&mut self, node: NodeId, now: Time) {
        self.down.entry(node).or_default().push((now, Time::NEVER));
    }

    pub(super) fn node_restarted(&mut self, node: NodeId, now: Time) {
        if let Some((_, until)) = self.down.get_mut(&node).and_then(|times| times.last_mut()) {
            *until = now;
        }
    }

    /// An observer starts or stops watching a node while it is up.
    pub(super) fn watching_changed(&mut self, observer: NodeId) {
        self.changed_watching.insert(observer);
    }

    /// A wrong opinion ends. `wrong` is its duration after the warm-up, `is_old` says whether it began
    /// before, and `is_known` whether it ended by itself.
    pub(super) fn end_wrong_opinion(&mut self, pair: Pair, wrong: Span, is_old: bool, is_known: bool) {
        self.update(pair, |row| {
            row.wrong_opinion_time += wrong;
            row.wrong_opinion_ends += u64::from(is_known);
            row.wrong_opinions += u64::from(!is_old);
            row.censored += u64::from(!is_old && !is_known);
        });
    }

    /// A crash ends, by a restart or because the run ends. `declared` says when the observer detected it.
    pub(super) fn close_crash(&mut self, observer: NodeId, crash: &CrashRecord, declared: Option<Time>) {
        let outcome = crash.outcome(declared);
        self.update(Pair { observer, subject: crash.node }, |row| {
            row.crashes += 1;
            row.detected += u64::from(outcome == CrashOutcome::Detected);
            row.missed += u64::from(outcome == CrashOutcome::Missed);
            row.detection += crash.detection(declared).unwrap_or_default();
        });
    }

    fn update(&mut self, pair: Pair, update: impl FnOnce(&mut PairStats)) {
        let key = (pair.observer, pair.subject);
        if self.rows.len() < MAX_PAIRS {
            update(self.rows.entry(key).or_insert(PairStats::empty(pair)));
        } else if let Some(row) = self.rows.get_mut(&key) {
            update(row);
        } else {
            self.omitted += 1;
        }
    }

    /// The results of all pairs, and the number of results that were omitted. Opinions count from `from` to
    /// `end`. `always_watching` says that they count even if the observer does not watch the subject.
    pub(super) fn finish(
        mut self,
        (from, end): (Time, Time),
        always_watching: bool,
    ) -> (Vec<PairStats>, u64) {
        let mut rows: Vec<PairStats> = std::mem::take(&mut self.rows).into_values().collect();
        for row in &mut rows {
            let is_time_known = always_watching || !self.changed_watching.contains(&row.pair.observer);
            row.watched = is_time_known.then(|| self.time_both_up(row.pair, from, end));
        }
        (rows, self.omitted)
    }

    /// How long both nodes of a pair were up between `from` and `end`.
    fn time_both_up(&self, pair: Pair, from: Time, end: Time) -> Span {
        let times_of = |node| self.down.get(&node).map_or(&[][..], Vec::as_slice);
        let mut down = [times_of(pair.observer), times_of(pair.subject)].concat();
        down.sort_unstable();
        let (mut up, mut since) = (Span::ZERO, from);
        for (crash, restart) in down.into_iter().chain([(end, end)]) {
            let crash = crash.min(end);
            if crash > since {
                up += crash - since;
            }
            since = since.max(restart);
        }
        up
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAIR: Pair = Pair { observer: NodeId(7), subject: NodeId(1) };

    fn at(seconds: u64) -> Time {
        Time::ZERO + Span::from_secs(seconds)
    }

    #[test]
    fn watched_time_is_the_time_after_the_warm_up_when_both_are_up() {
        // When the observer is down, when the subject is down, and how many of the seconds from 10 to 100
        // remain.
        type Down = &'static [(u64, u64)];
        let table: [(Down, Down, u64); 8] = [
            (&[], &[], 90),
            (&[(20, 30)], &[], 80),
            (&[(20, 30)], &[(50, 55)], 75),
            (&[(20, 30)], &[(25, 40)], 70),
            (&[(20, 50)], &[(25, 40)], 60),
            (&[(1, 5)], &[(2, 14)], 86),
            (&[(90, 200)], &[(95, 98)], 80),
            (&[(1, 200)], &[], 0),
        ];
        for (observer, subject, seconds) in table {
            let mut pair_stats = PairStatsTable::default();
            for (node, times) in [(PAIR.observer, observer), (PAIR.subject, subject)] {
                for (crash, restart) in times {
                    pair_stats.node_crashed(node, at(*crash));
                    if *restart < 100 {
                        pair_stats.node_restarted(node, at(*restart));
                    }
                }
            }
            pair_stats.update(PAIR, |row| row.wrong_opinions += 1);
            let (rows, _) = pair_stats.finish((at(10), at(100)), false);
            assert_eq!(rows[0].watched, Some(Span::from_secs(seconds)), "{observer:?} {subject:?}");
        }
    }

    #[test]
    fn watched_time_is_unknown_if_the_observer_started_to_watch_while_up() {
        for (always_watching, watched) in [(false, None), (true, Some(Span::from_secs(9)))] {
            let mut pair_stats = PairStatsTable::default();
            pair_stats.update(PAIR, |row| row.wrong_opinions += 1);
            pair_stats.watching_changed(PAIR.observer);
            let (rows, _) = pair_stats.finish((at(0), at(9)), always_watching);
            assert_eq!(rows[0].watched, watched);
        }
    }

    #[test]
    fn results_of_pairs_beyond_the_maximum_are_counted_as_omitted() {
        let mut pair_stats = PairStatsTable::default();
        for _twice in 0..2 {
            for subject in 0..MAX_PAIRS as u32 + 3 {
                pair_stats.update(Pair { observer: NodeId(0), subject: NodeId(subject) }, |row| {
                    row.wrong_opinions += 1
                });
            }
        }
        let (rows, omitted) = pair_stats.finish((at(0), at(9)), false);
        assert_eq!((rows.len(), omitted), (MAX_PAIRS, 6));
        assert!(rows.iter().all(|row| row.wrong_opinions == 2), "recorded pairs are complete");
    }
}
