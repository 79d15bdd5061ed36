//! Counts crashes, leaves and joins, and how long it takes until they are known.
//!
//! A *failure* lasts while a node is not live. Its detection time ends with the first verdict, so
//! nothing that happens later can change it. Suppose that a node crashes at 10 s, and is marked
//! down at 12 s. A late heartbeat marks it up at 13 s, and it is marked down again at 16 s. The
//! detection time is 2 s, and the *undetected downtime* is 2 s + 3 s.

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::units::{Span, Time};

use super::gauge::Gauge;
use super::measurement::Measurement;
use super::opinions::Opinions;
use super::run_outcome::{CrashRecord, LeavesAndJoins, Outcome};
use crate::protocol::{NodeId, NodeMap, NodeRole, Pair};
use crate::truth::{Absence, Change, Condition};
use crate::verdicts::{VerdictNews, Verdicts};

pub(super) struct Failures {
    measurement: Measurement,
    open: NodeMap<Box<Failure>>,
    /// The failed nodes that some of their observers have detected, but not yet all.
    spreading: BTreeSet<NodeId>,
    /// The nodes whose observers have changed at this instant.
    outdated: Vec<NodeId>,
    /// Whether that applies to all of `spreading`.
    are_all_outdated: bool,
    /// The nodes that have joined but are still marked down, and since when.
    joining: BTreeMap<NodeId, Time>,

    crashes: Vec<CrashRecord>,
    leaves_and_joins: LeavesAndJoins,
    undetected_downtime_nanos: u128,
    longest_overlooked: Span,
}

struct Failure {
    kind: FailureKind,
    /// What is known so far.
    record: CrashRecord,
    /// How many of the observers that take part consider the node dead.
    informed: i32,
    /// 1 while the node is not marked down.
    undetected: Gauge,
    /// 1 while nobody can decide about it.
    undecidable: Gauge,
    /// See [`Outcome::longest_overlooked`].
    overlooked_since: Option<Time>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum FailureKind {
    /// A crash or a hang.
    Crash,
    Leave,
    /// An action has killed a live node, or the node has not joined yet.
    NotCounted,
}

impl Failures {
    pub(super) fn new(measurement: &Measurement) -> Failures {
        Failures {
            measurement: measurement.clone(),
            open: NodeMap::table(),
            spreading: BTreeSet::new(),
            outdated: Vec::new(),
            are_all_outdated: false,
            joining: BTreeMap::new(),
            crashes: Vec::new(),
            leaves_and_joins: LeavesAndJoins::default(),
            undetected_downtime_nanos: 0,
            longest_overlooked: Span::ZERO,
        }
    }

    pub(super) fn condition_changed(
        &mut self,
        change: Change,
        was_leader: bool,
        watched: &[NodeId],
        opinions: &Opinions,
        verdicts: &Verdicts,
        now: Time,
    ) {
        let Change { node, before, after } = change;

        // As an observer, the node only counts while it takes part.
        let difference = change.difference(Condition::takes_part);
        if difference != 0 {
            for subject in opinions.considered_dead_by(node) {
                if let Some(failure) = self.open.get_mut(subject) {
                    failure.informed += difference;
                    self.outdated.push(subject);
                }
            }
            self.outdated.extend(watched);
            let Measurement { properties, cluster, .. } = &self.measurement;
            self.are_all_outdated |= !properties.watches.are_individual()
                || !properties.counted_subjects(*cluster, node).is_empty();
        }
        if !self.measurement.is_subject(node) || (before.is_live() && after.is_live()) {
            return;
        }

        // If a node breaks when it was about to return, that is a failure of its own.
        if let Some(failure) = self.open.get(node) {
            // But a start without heartbeats does not interrupt a detection.
            let is_being_detected = failure.record.declared.is_none()
                && self.measurement.properties.process.needs_application();
            let was_returning =
                failure.kind != FailureKind::Crash || (before.is_starting() && !is_being_detected);
            if after.is_live() || (was_returning && change.begins(Condition::is_broken)) {
                self.close(node, Some(now), now);
            }
        }
        if !after.is_live() && !self.open.contains(node) {
            self.begin(change, was_leader, opinions, verdicts, now);
        }
        self.update_times(node, verdicts, now);

        let has_joined = before.absence.is_some() && after.absence.is_none() && !after.is_down();
        if has_joined && verdicts.is_marked_down(node) && self.measurement.counts(now) {
            self.joining.insert(node, now);
        } else if after.absence.is_some() {
            self.joining.remove(&node);
        }
    }

    fn begin(
        &mut self,
        change: Change,
        was_leader: bool,
        opinions: &Opinions,
        verdicts: &Verdicts,
        now: Time,
    ) {
        let node = change.node;
        // A node that leaves only stops afterwards. So if it is down already, it has crashed.
        let after = change.after;
        let kind = match after.absence {
            Some(Absence::NotJoined) => FailureKind::NotCounted,
            _ if (after.is_down() || after.hangs) && !after.is_killed => FailureKind::Crash,
            Some(Absence::Left) => FailureKind::Leave,
            None => FailureKind::NotCounted,
        };
        let already_declared = verdicts.is_marked_down(node);
        let record = CrashRecord {
            already_declared,
            was_leader,
            declared: already_declared.then_some(now),
            ..CrashRecord::new(node, now)
        };

        // Observers that have wrongly considered the node dead are right from now on.
        let mut informed = opinions.considering_dead(node);
        informed.retain(|observer| self.measurement.facts.truth().of(*observer).takes_part());
        self.outdated.push(node);

        let count_from = self.measurement.options.count_from;
        let failure = Failure {
            kind,
            record,
            informed: informed.len() as i32,
            undetected: Gauge::new(0, count_from),
            undecidable: Gauge::new(0, count_from),
            overlooked_since: None,
        };
        self.open.insert(node, Box::new(failure));
    }

    pub(super) fn verdict_changed(
        &mut self,
        node: NodeId,
        news: VerdictNews,
        verdicts: &Verdicts,
        now: Time,
    ) {
        if news == VerdictNews::MarkedUp
            && let Some(since) = self.joining.remove(&node)
        {
            self.leaves_and_joins.joins.add(now - since);
        }

        let Some(failure) = self.open.get_mut(node) else { return };
        if failure.record.declared.is_none() {
            match news {
                VerdictNews::MarkedDown => failure.record.declared = Some(now),
                VerdictNews::Decidable(true) => failure.record.decidable_again = Some(now),
                VerdictNews::Decidable(false) | VerdictNews::MarkedUp => (),
            }
        }
        self.update_times(node, verdicts, now);
    }

    /// Starts or stops the clocks of a failure.
    fn update_times(&mut self, node: NodeId, verdicts: &Verdicts, now: Time) {
        let Some(failure) = self.open.get_mut(node) else { return };
        let condition = self.measurement.facts.truth().of(node);
        let counts_as_alive = !verdicts.is_marked_down(node);
        failure.undetected.set(counts_as_alive.into(), now);

        // No observer could see a hang through which the heartbeats continue, dead or alive.
        let process = &self.measurement.properties.process;
        let is_visible =
            condition.is_down() || process.needs_application() || process.stall_limit.is_some();
        failure.undecidable.set((is_visible && !verdicts.is_decidable(node)).into(), now);

        let is_in_detection_time =
            failure.record.declared.is_none() && self.measurement.counts(failure.record.at);
        if counts_as_alive && condition.is_broken() && !is_in_detection_time {
            failure.overlooked_since.get_or_insert(now);
        } else if let Some(since) = failure.overlooked_since.take() {
            self.count_overlooked(since, now);
        }
    }

    fn count_overlooked(&mut self, since: Time, now: Time) {
        self.longest_overlooked =
            self.longest_overlooked.max(self.measurement.counted_span(since, now));
    }

    /// An observer begins or ceases to consider a subject dead.
    #[inline]
    pub(super) fn opinion_changed(
        &mut self,
        pair: Pair,
        is_dead: bool,
        verdicts: &Verdicts,
        now: Time,
    ) {
        if let Some(failure) = self.open.get_mut(pair.subject)
            && self.measurement.facts.truth().of(pair.observer).takes_part()
        {
            failure.informed += if is_dead { 1 } else { -1 };
            self.note_spread(pair.subject, verdicts, now);
        }
    }

    /// Observers may have failed, so that those who know are a majority now.
    pub(super) fn settle(&mut self, verdicts: &Verdicts, now: Time) {
        if std::mem::take(&mut self.are_all_outdated) {
            self.outdated.extend(&self.spreading);
        }
        while let Some(node) = self.outdated.pop() {
            self.note_spread(node, verdicts, now);
        }
    }

    /// Notes when one observer, most observers and all observers first consider a node dead.
    pub(super) fn note_spread(&mut self, node: NodeId, verdicts: &Verdicts, now: Time) {
        let Some(failure) = self.open.get_mut(node) else { return };
        let informed = u32::try_from(failure.informed).expect("no count is negative");
        if informed == 0 {
            return;
        }

        let record = &mut failure.record;
        if record.first_detected.is_none() {
            record.first_detected = Some(now);
            self.spreading.insert(node);
        }
        let observers = count_observers(&self.measurement, node, verdicts);
        if 2 * informed > observers {
            record.majority_detected.get_or_insert(now);
        }
        if informed >= observers {
            record.all_detected.get_or_insert(now);
            self.spreading.remove(&node);
        }
    }

    /// Counts a failure, because the node is `back` or the run ends.
    fn close(&mut self, node: NodeId, back: Option<Time>, now: Time) {
        let failure = self.open.remove(node).expect("the node has failed");
        self.spreading.remove(&node);
        if let Some(since) = failure.overlooked_since {
            self.count_overlooked(since, now);
        }
        if failure.kind == FailureKind::Crash {
            self.undetected_downtime_nanos += failure.undetected.nanos_until(now);
        }
        if !self.measurement.counts(failure.record.at) {
            return;
        }

        let length = now - failure.record.at;
        let was_unobserved = 2 * failure.undecidable.nanos_until(now) > length.nanos().into();
        let record = CrashRecord { restarted: back, was_unobserved, ..failure.record };
        match failure.kind {
            FailureKind::Crash => self.crashes.push(record),
            FailureKind::Leave => self.leaves_and_joins.add_leave(&record),
            FailureKind::NotCounted => (),
        }
    }

    pub(super) fn finish(mut self, end: Time, outcome: &mut Outcome) {
        for node in self.open.nodes() {
            self.close(node, None, end);
        }
        self.crashes.sort_by_key(|crash| (crash.at, crash.node));
        outcome.crashes = self.crashes;
        outcome.undetected_downtime_nanos = self.undetected_downtime_nanos;
        outcome.longest_overlooked = self.longest_overlooked;
        if self.measurement.options.has_planned_absences {
            outcome.leaves_and_joins = Some(self.leaves_and_joins);
        }
    }
}

/// How many observers should detect the failure of a subject now. With a monitor, those are the
/// nodes that watch it. Where news is passed on, they are all that can have an opinion.
fn count_observers(measurement: &Measurement, subject: NodeId, verdicts: &Verdicts) -> u32 {
    let Measurement { properties, cluster, facts, .. } = measurement;
    match properties.counted_observers(*cluster, subject) {
        None => verdicts.deciders.observers_of(subject),
        Some([observers, _]) if observers == cluster.range(NodeRole::Member) => {
            verdicts.deciders.members_besides(subject)
        }
        Some(ranges) => {
            let observers = ranges.into_iter().flatten().map(NodeId);
            observers.filter(|observer| facts.truth().of(*observer).takes_part()).count() as u32
        }
    }
}
