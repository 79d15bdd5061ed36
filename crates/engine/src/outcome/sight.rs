//! For how long a hierarchy has lost sight of a region.
//!
//! A global monitor that hears nothing of a region may keep its nodes marked up. That causes no false
//! positive, but it is no success either: a crash in that region would go unnoticed.
//!
//! A silence counts from when a report is due. It only counts if it outlasts the timeout of the
//! detector, because a single monitor would not have reacted to a shorter one either.

use std::ops::Range;

use hbsim_base::units::{Span, Time};

use super::measurement::Measurement;
use crate::protocol::{NodeId, NodeRole, ProcessPart};
use crate::truth::{Change, Condition};

pub(super) struct Sight {
    measurement: Measurement,
    /// For each region and global monitor, when the next report is due.
    due: Vec<Vec<Time>>,
    /// For each global monitor that is down or paused, since when. That is no silence of a region.
    stopped_since: Vec<Option<Time>>,
    /// When one of them last stopped or went on.
    changed_at: Time,
    /// Those of several regions can overlap.
    silences: Vec<Range<Time>>,
    /// For each region, the earlier parts of a silence that has not outlasted the timeout yet.
    pending: Vec<Vec<Range<Time>>>,
}

impl Sight {
    pub(super) fn new(measurement: &Measurement) -> Sight {
        Sight {
            measurement: measurement.clone(),
            due: Vec::new(),
            stopped_since: vec![None; measurement.cluster.globals as usize],
            changed_at: Time::ZERO,
            silences: Vec::new(),
            pending: Vec::new(),
        }
    }

    pub(super) fn expect_report(&mut self, global: NodeId, region: usize, due: Time, now: Time) {
        if region >= self.due.len() {
            self.due.resize(region + 1, vec![due; self.stopped_since.len()]);
            self.pending.resize(region + 1, Vec::new());
        }
        let global = self.measurement.cluster.number(global) as usize;
        if self.is_long_overdue(self.due[region][global], now) {
            self.note_silence(region, now);
        }
        self.due[region][global] = due;
        if !self.pending[region].is_empty()
            && self.deciding_due(region).is_some_and(|due| due >= now)
        {
            self.pending[region].clear();
        }
    }

    pub(super) fn condition_changed(&mut self, change: Change, now: Time) {
        let cluster = self.measurement.cluster;
        if cluster.role(change.node) != NodeRole::Global {
            return;
        }
        self.note_all_silences(now);
        self.changed_at = now;

        let is_stopped = |condition: Condition| {
            condition.is_down() || condition.halted.contains(ProcessPart::Whole)
        };
        let global = cluster.number(change.node) as usize;
        if change.begins(is_stopped) {
            self.stopped_since[global] = Some(now);
        } else if change.ends(is_stopped)
            && let Some(since) = self.stopped_since[global].take()
        {
            for of_region in &mut self.due {
                of_region[global] += now - since;
            }
        }
    }

    /// The measured time in which any region was out of sight.
    pub(super) fn finish(mut self, end: Time) -> Span {
        self.note_all_silences(end);
        self.silences.sort_by_key(|silence| silence.start);

        let mut total = Span::ZERO;
        let mut counted_until = Time::ZERO;
        for silence in self.silences {
            total += self.measurement.counted_span(silence.start.max(counted_until), silence.end);
            counted_until = counted_until.max(silence.end);
        }
        total
    }

    fn note_all_silences(&mut self, now: Time) {
        for region in 0..self.due.len() {
            self.note_silence(region, now);
        }
    }

    fn note_silence(&mut self, region: usize, now: Time) {
        let Some(since) = self.deciding_due(region).filter(|due| *due < now) else { return };
        self.pending[region].push(since.max(self.changed_at)..now);
        if self.is_long_overdue(since, now) {
            self.silences.append(&mut self.pending[region]);
        }
    }

    /// A region is in sight as long as a quorum of the global monitors hears of it.
    fn deciding_due(&self, region: usize) -> Option<Time> {
        let of_all = self.due[region].iter().zip(&self.stopped_since);
        let mut due =
            Vec::from_iter(of_all.filter(|(_, stopped)| stopped.is_none()).map(|(due, _)| *due));
        due.sort_unstable();

        let quorum =
            self.measurement.properties.needed_to_decide.of_role.map_or(1, |(count, _)| count);
        due.into_iter().nth_back(quorum as usize - 1)
    }

    fn is_long_overdue(&self, due: Time, now: Time) -> bool {
        now > due.saturating_add(self.measurement.options.timeout)
    }
}
