//! Counts the verdicts on live nodes, and the *false downtime*: the time in which such a node is
//! marked down.
//!
//! An *episode* lasts from a verdict until the subject is marked up. But a majority can *flicker*:
//! it is lost and regained during one silence. Then the next verdict continues the same episode.
//!
//! An episode that begins while the subject is live is one false positive. It stays *open* until no
//! flicker can prolong it: until the next episode begins, the subject fails, or the run ends.

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::units::Time;

use super::causes::Causes;
use super::evidence::Reason;
use super::flicker::is_flicker;
use super::measurement::Measurement;
use super::opinions::Opinions;
use super::run_outcome::{Cause, DurationClass, Outcome};
use crate::protocol::{NodeId, NodeMap};
use crate::truth::{Change, Condition};
use crate::verdicts::Verdicts;

pub(super) struct FalsePositives {
    measurement: Measurement,
    /// The subjects that have ever been marked down.
    subjects: NodeMap<Box<Subject>>,

    by_duration: BTreeMap<(DurationClass, Cause), u64>,
    at_start: u64,
    first: Option<(Time, NodeId)>,
    downtime_nanos: u128,
    pub flickers: BTreeSet<(NodeId, Time)>,
}

/// A subject and its last episode.
#[derive(Default)]
struct Subject {
    start: Time,
    /// Set if the subject is marked up again.
    end: Option<Time>,
    /// Why it was marked down although it is live.
    reason: Option<Reason>,
    /// When the false positive began that has yet to be counted.
    open_false_positive: Option<Time>,
    falsely_down_since: Option<Time>,
    /// How many false positives about it have been counted. Only a sample needs that.
    count: u64,
}

impl FalsePositives {
    pub(super) fn new(measurement: &Measurement) -> FalsePositives {
        FalsePositives {
            measurement: measurement.clone(),
            subjects: NodeMap::table(),
            by_duration: BTreeMap::new(),
            at_start: 0,
            first: None,
            downtime_nanos: 0,
            flickers: BTreeSet::new(),
        }
    }

    pub(super) fn marked_down(
        &mut self,
        node: NodeId,
        causes: &Causes,
        opinions: &Opinions,
        verdicts: &Verdicts,
        now: Time,
    ) {
        let is_live = self.measurement.is_live(node);
        let last = self.subjects.get_or_default(node);
        let continues_episode = last.end.is_some_and(|end| {
            is_flicker(node, last.start..end, &self.measurement, opinions, verdicts, now)
        });

        if !continues_episode {
            self.count_if_open(node);
            let subject = self.subjects.get_or_default(node);
            subject.start = now;
            subject.reason = is_live.then(|| causes.of_false_positive(node, verdicts, now));
            subject.open_false_positive = (is_live && self.measurement.counts(now)).then_some(now);
        } else if self.measurement.facts.records_events() {
            self.flickers.insert((node, now));
        }

        let subject = self.subjects.get_or_default(node);
        subject.end = None;
        subject.falsely_down_since = is_live.then_some(now);
    }

    pub(super) fn marked_up(&mut self, node: NodeId, now: Time) {
        self.subjects.get_or_default(node).end = Some(now);
        self.end_downtime(node, now);
    }

    pub(super) fn condition_changed(
        &mut self,
        change: Change,
        causes: &Causes,
        verdicts: &Verdicts,
        now: Time,
    ) {
        let node = change.node;
        if change.ends(Condition::is_live) {
            self.close(node, now);
        } else if change.begins(Condition::is_live) && verdicts.is_marked_down(node) {
            let subject = self.subjects.get_or_default(node);
            subject.falsely_down_since = Some(now);
            subject.reason.get_or_insert_with(|| causes.of_false_positive(node, verdicts, now));
        }
    }

    /// The subject fails or the run ends, so all that is open is counted.
    fn close(&mut self, node: NodeId, now: Time) {
        let Some(subject) = self.subjects.get_mut(node) else { return };
        // A false positive from the warm-up counts if it has lasted until now. Otherwise a node
        // that is always marked down would have none.
        let count_from = self.measurement.options.count_from;
        if let Some(since) = subject.falsely_down_since
            && since < count_from
            && count_from < now
        {
            subject.open_false_positive = Some(since);
        }
        self.count_if_open(node);
        self.end_downtime(node, now);
    }

    fn count_if_open(&mut self, node: NodeId) {
        let subject = self.subjects.get_or_default(node);
        let Some(start) = subject.open_false_positive.take() else { return };
        subject.count += 1;

        let Reason { cause, is_at_start } = subject.reason.unwrap_or_default();
        let duration = match subject.end {
            Some(end) => DurationClass::of(end - start),
            None => DurationClass::NotCorrected,
        };
        let weight = self.measurement.weight_of(node);
        *self.by_duration.entry((duration, cause)).or_default() += weight;
        if is_at_start {
            self.at_start += weight;
        }
        if self.first.is_none_or(|first| (start, node) < first) {
            self.first = Some((start, node));
        }
    }

    fn end_downtime(&mut self, node: NodeId, now: Time) {
        if let Some(since) = self.subjects.get_or_default(node).falsely_down_since.take() {
            self.downtime_nanos += self.measurement.weighted_nanos(node, since, now);
        }
    }

    pub(super) fn count_about(&self, node: NodeId) -> u64 {
        self.subjects.get(node).map_or(0, |subject| subject.count)
    }

    pub(super) fn finish(&mut self, end: Time, outcome: &mut Outcome) {
        let measured = self.measurement.counted_span(Time::ZERO, end);
        for node in self.subjects.nodes() {
            // A live node is stuck if it has been marked down for the whole second half.
            if let Some(since) = self.subjects.get_or_default(node).falsely_down_since
                && self.measurement.counted_span(since, end).times(2) > measured
            {
                outcome.stuck_down += self.measurement.weight_of(node);
            }
            self.close(node, end);
        }

        for (&(_, cause), count) in &self.by_duration {
            outcome.false_positives += count;
            outcome.false_positives_by_cause[cause as usize] += count;
        }
        outcome.false_positives_by_duration = std::mem::take(&mut self.by_duration);
        outcome.false_positives_at_start = self.at_start;
        outcome.first_false_positive = self.first;
        outcome.false_downtime_nanos = self.downtime_nanos;
    }
}
