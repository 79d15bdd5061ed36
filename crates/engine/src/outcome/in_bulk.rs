//! The opinions that one table of heartbeats changes, all at once.
//!
//! The result is the same as with [`Scorer::declare`] and [`Scorer::trust`] for each subject. But
//! gossip with a short timeout changes hundreds of opinions with each message, and nearly all of
//! them only add to a few sums. The rest still goes through those two methods.

use hbsim_base::units::Time;

use super::opinions::{Belief, LastOpinion, column_of};
use super::run_outcome::WrongOpinionEnd;
use super::{Scorer, SilenceEvidence};
use crate::protocol::{EntrySet, NodeId, Pair};

/// What is left to do for a subject after the sums.
enum Left {
    /// This vote has decided whether it is marked down.
    Verdict,
    /// It is a special case, such as a subject that has crashed.
    Everything,
}

impl Scorer {
    /// An observer suspects trusted subjects, and considers them dead at once. Nobody wants
    /// evidence for that, except whether they have been silent since the run began.
    pub(crate) fn declare_all(
        &mut self,
        observer: NodeId,
        entries: &EntrySet,
        is_since_start: bool,
        now: Time,
    ) {
        let evidence = SilenceEvidence { is_since_start, ..SilenceEvidence::default() };
        let entries = self.load_opinions(observer, entries);
        let needed = self.votes_needed_by_all();
        let (mut wrong, mut flaps, mut split_pairs) = (0, 0, self.split_brain.pairs());
        let mut unfinished = Vec::new();

        let opinions = self.opinions.of_observer(observer);
        for &entry in &entries {
            let subject = self.followed.member_at(entry);
            if needed.is_none() || self.open_crashes.contains(subject) {
                unfinished.push((subject, Left::Everything));
                continue;
            }
            let (pair, weight) = (Pair { observer, subject }, self.followed.weight_at(entry));
            let opinion = LastOpinion { belief: Belief::WronglyDead, since: now };
            match opinions.get_mut(column_of(entry)) {
                Some(last) => {
                    flaps += weight * u64::from(std::mem::replace(last, opinion).is_recent(now))
                }
                None => _ = opinions.insert(column_of(entry), opinion),
            }
            wrong += weight;

            self.votes.insert(pair);
            split_pairs += u64::from(self.votes.contains(pair.reversed()));
            if Some(self.votes.count(subject)) == needed {
                unfinished.push((subject, Left::Verdict));
            }
        }

        self.declaring_observers.get_or_default(observer);
        self.note_evidence(&evidence, now);
        self.split_brain.set_pairs(split_pairs, now);
        if now >= self.count_from {
            self.outcome.false_suspicions_without_cause += wrong;
            self.outcome.flaps += flaps;
            self.outcome.wrong_opinions_at_start += if is_since_start { wrong } else { 0 };
        }
        for (subject, left) in unfinished {
            match left {
                Left::Verdict => self.follow_verdicts(subject, now),
                Left::Everything => {
                    self.suspect(Pair { observer, subject }, now, &evidence);
                    self.declare(Pair { observer, subject }, now, &evidence);
                }
            }
        }
        self.scratch = entries;
    }

    /// An observer trusts subjects again that it has considered dead. Nobody wants evidence.
    pub(crate) fn trust_all(&mut self, observer: NodeId, entries: &EntrySet, now: Time) {
        let entries = self.load_opinions(observer, entries);
        let needed = self.votes_needed_by_all();
        let (mut wrong, mut nanos, mut split_pairs) = (0, 0, self.split_brain.pairs());
        let mut unfinished = Vec::new();

        let opinions = self.opinions.of_observer(observer);
        for &entry in &entries {
            let subject = self.followed.member_at(entry);
            let Some(last) = opinions.get_mut(column_of(entry)).filter(|last| {
                let is_counted = { last.since } > self.count_from;
                last.belief == Belief::WronglyDead && is_counted && needed.is_some()
            }) else {
                unfinished.push((subject, Left::Everything));
                continue;
            };
            let (pair, weight) = (Pair { observer, subject }, self.followed.weight_at(entry));
            let since =
                std::mem::replace(last, LastOpinion { belief: Belief::Trusted, since: now }).since;
            wrong += weight;
            nanos += u128::from(weight) * u128::from((now - since).nanos());
            if self.followed.is_sample() {
                self.subjects.get_or_default(subject).wrong_opinion_count += 1;
            }

            if Some(self.votes.count(subject)) == needed {
                unfinished.push((subject, Left::Verdict));
            }
            self.votes.remove(pair);
            split_pairs -= u64::from(self.votes.contains(pair.reversed()));
        }

        self.split_brain.set_pairs(split_pairs, now);
        self.outcome.add_wrong_opinions(wrong, nanos, WrongOpinionEnd::Corrected);
        self.outcome.wrong_opinions_without_cause += wrong;
        for (subject, left) in unfinished {
            match left {
                Left::Verdict => self.follow_verdicts(subject, now),
                Left::Everything => self.trust(Pair { observer, subject }, now),
            }
        }
        self.scratch = entries;
    }

    /// These entries as a list. Their opinions are all loaded into the processor's cache together,
    /// which is much faster than one after the other.
    #[inline(always)]
    fn load_opinions(&mut self, observer: NodeId, entries: &EntrySet) -> Vec<usize> {
        let mut list = std::mem::take(&mut self.scratch);
        list.clear();
        let opinions = self.opinions.of_observer(observer);
        for entry in entries.iter() {
            opinions.prefetch(column_of(entry));
            list.push(entry);
        }
        list
    }
}
