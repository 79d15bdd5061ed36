//! Why a live node seems dead.
//!
//! Usually, the cause is whatever kept away most of the `due_heartbeats`. In gossip, a heartbeat
//! takes many paths, so a missing message explains nothing. There, the cause is the recent fault that
//! has silenced the node for longest.

use std::cmp::Reverse;
use std::ops::Range;

use hbsim_base::units::{Span, Time};

use super::due_heartbeats::DueHeartbeats;
use super::evidence::{Reason, SilenceEvidence};
use super::interruptions::Interruptions;
use super::measurement::Measurement;
use super::recent_faults::RecentFaults;
use super::run_outcome::Cause;
use crate::protocol::{NodeId, NodeMap, Pair, ProcessPart};
use crate::truth::{Change, Condition};
use crate::verdicts::Verdicts;

pub(crate) struct Causes {
    measurement: Measurement,
    /// If a subject has no silence, the cause of its verdict is a report from another node.
    last_silences: NodeMap<Box<Silence>>,
    pub pauses: Interruptions,
    /// When nodes were not live.
    pub(super) downtimes: Interruptions,
    /// In gossip, a pause or a partition must last this long to be a cause.
    shortest_fault: Span,
    /// Only gossip keeps these.
    pub recent_faults: Option<RecentFaults>,
    /// When an observer last gave up on a subject of which it had not heard in the whole run.
    gave_up_on_unheard_at: Option<Time>,
}

/// Observers have found a subject silent while it was alive.
#[derive(Default)]
struct Silence {
    /// That of the last observer.
    reason: Reason,
    /// Those that still find it silent.
    observers: NodeMap<()>,
    /// When one of them last ceased to.
    ended: Time,
}

impl Causes {
    pub(super) fn new(measurement: &Measurement) -> Causes {
        let negligible = measurement.properties.heartbeats.negligible_delay;
        Causes {
            measurement: measurement.clone(),
            last_silences: NodeMap::table(),
            shortest_fault: Span::ZERO,
            pauses: Interruptions::new(negligible),
            downtimes: Interruptions::new(negligible),
            recent_faults: measurement.is_gossip.then(|| RecentFaults::new(measurement)),
            gave_up_on_unheard_at: None,
        }
    }

    /// In gossip, an observer has waited this long for a heartbeat, and gives up. A fault that covers
    /// less than half of that time is not the main reason for the silence.
    pub(crate) fn waited_in_vain(&mut self, waited: Span) {
        self.shortest_fault = waited.fraction(0.5);
    }

    pub(super) fn condition_changed(&mut self, change: Change, now: Time) {
        let needs_application = self.measurement.properties.process.needs_application();
        let is_paused = |Condition { halted, .. }| {
            halted.contains(ProcessPart::Whole)
                || halted.contains(ProcessPart::Io)
                || (needs_application && halted.contains(ProcessPart::Application))
        };
        if change.begins(is_paused) {
            self.pauses.begin(change.node, now);
        } else if change.ends(is_paused) {
            self.pauses.end(change.node, now);
        }

        if change.ends(Condition::is_live) {
            self.downtimes.begin(change.node, now);
        } else if change.begins(Condition::is_live) {
            self.downtimes.end(change.node, now);
        }
    }

    /// The heartbeats of a silence. Its observer adds what it knows of their fates.
    pub(crate) fn due_heartbeats(
        &self,
        subject: NodeId,
        silence: Range<Time>,
    ) -> DueHeartbeats<'_> {
        let heartbeats = &self.measurement.properties.heartbeats;
        let start = silence.start;
        let mut due = DueHeartbeats::new(self, heartbeats, subject, silence);

        // Each renewal of a lease passes through the store, whoever waits for it.
        if heartbeats.need_confirmation {
            let store = self.measurement.cluster.monitor(0);
            for interruptions in [&self.downtimes, &self.pauses] {
                for period in interruptions.since(store, start) {
                    due.held_up(period.clone(), Cause::ObserverPause);
                }
            }
        }
        due
    }

    /// An observer considers a subject dead.
    #[inline]
    pub(super) fn gave_up(&mut self, evidence: &SilenceEvidence, now: Time) {
        if evidence.is_since_start {
            self.gave_up_on_unheard_at = Some(now);
        }
    }

    /// Finds the cause of a silence, and remembers it in case the cluster marks the subject down
    /// soon. A report from another node is no cause of its own, so it leaves the original one.
    #[inline]
    pub(super) fn note_silence(
        &mut self,
        pair: Pair,
        evidence: &SilenceEvidence,
        now: Time,
    ) -> Cause {
        let cause = self.of_silence(pair, evidence, now);
        if cause != Cause::ReportedByOther {
            let silence = self.last_silences.get_or_default(pair.subject);
            silence.reason = Reason::new(cause, evidence);
            silence.observers.insert(pair.observer, ());
        }
        cause
    }

    #[inline]
    pub(super) fn last_silence(&self, subject: NodeId, now: Time) -> Reason {
        let Some(silence) = self.last_silences.get(subject) else { return Reason::default() };

        // A report of the silence can still be on its way. In SWIM, others keep a suspicion for much
        // longer, but no verdict comes without a silence.
        let Measurement { properties, options, time_to_spread, .. } = &self.measurement;
        let may_be_reported = properties.detects_failures_itself()
            || now - silence.ended <= options.timeout.max(*time_to_spread);
        if may_be_reported || !silence.observers.is_empty() {
            silence.reason
        } else {
            Reason::default()
        }
    }

    /// An observer trusts a subject again, or has forgotten it.
    #[inline]
    pub(super) fn end_silence(&mut self, pair: Pair, now: Time) {
        if let Some(silence) = self.last_silences.get_mut(pair.subject)
            && silence.observers.remove(pair.observer).is_some()
        {
            silence.ended = now;
        }
    }

    /// A silence that is over explains no further verdict.
    pub(super) fn marked_up(&mut self, subject: NodeId) {
        if self.last_silences.get(subject).is_some_and(|silence| silence.observers.is_empty()) {
            self.last_silences.remove(subject);
        }
    }

    /// Why an observer finds a live subject silent.
    #[inline]
    fn of_silence(&self, pair: Pair, evidence: &SilenceEvidence, now: Time) -> Cause {
        if evidence.reported_by_other {
            return Cause::ReportedByOther;
        }
        let truth = self.measurement.facts.truth();

        if let Some(recent_faults) = &self.recent_faults {
            // In gossip, a fault or a restart matters until later heartbeats could have spread.
            let recent_from = self.measurement.spreading_since(now);
            let has_restarted = |node| truth.last_started(node) > recent_from;
            let is_starting = evidence.is_since_start
                || has_restarted(pair.subject)
                || has_restarted(pair.observer);
            let without_fault = if is_starting { Cause::StartUp } else { Cause::Latency };
            return self.longest_fault(recent_faults, pair, now).unwrap_or(without_fault);
        }

        // Heartbeats from before a restart do not count.
        let was_heard =
            evidence.last_heartbeat.is_some_and(|sent| sent >= truth.last_started(pair.subject));
        let without_fault = if was_heard { Cause::Latency } else { Cause::StartUp };
        evidence.cause.unwrap_or(without_fault)
    }

    /// In gossip: the fault that has kept a subject from an observer for longest. It must be so
    /// recent that later heartbeats may not have spread yet.
    fn longest_fault(&self, recent: &RecentFaults, pair: Pair, now: Time) -> Option<Cause> {
        let Pair { observer, subject } = pair;
        let from = self.measurement.spreading_since(now);
        let longest = |periods: &[Range<Time>]| {
            periods
                .iter()
                .map(|period| period.end.min(now) - period.start)
                .filter(|length| *length >= self.shortest_fault)
                .fold(Span::ZERO, Span::max)
        };
        let of_either = |silenced: fn(&RecentFaults, NodeId, Time) -> Span| {
            silenced(recent, observer, now).max(silenced(recent, subject, now))
        };
        // The backoff of TCP blocks messages long after the end of a partition.
        let mut separated_from = from;
        if recent.was_blocked(subject, now) && recent.was_blocked(observer, now) {
            let timeout = self.measurement.options.timeout;
            separated_from = Time::from_nanos(from.nanos().saturating_sub(timeout.nanos()));
        }
        let separations = self.measurement.facts.partitions.borrow().separations(
            observer,
            subject,
            separated_from,
        );

        let lengths = [
            (Cause::Partition, longest(&separations)),
            (Cause::Pause, longest(self.pauses.since(subject, from))),
            (Cause::ObserverPause, longest(self.pauses.since(observer, from))),
            (Cause::Overload, of_either(RecentFaults::silenced_by_queues)),
            (Cause::Loss, of_either(RecentFaults::silenced_by_loss)),
            (Cause::StartUp, longest(self.downtimes.since(subject, from))),
        ];
        let (cause, length) = lengths.into_iter().min_by_key(|(_, length)| Reverse(*length))?;
        // A shorter fault delays a heartbeat less than the choice of partners does.
        (length > Span::ZERO && length >= recent.half_intervals(1)).then_some(cause)
    }

    /// Why a live subject is marked down now.
    pub(super) fn of_false_positive(
        &self,
        subject: NodeId,
        verdicts: &Verdicts,
        now: Time,
    ) -> Reason {
        if !self.measurement.is_gossip {
            return self.last_silence(subject, now);
        }

        // One voter stands for all. If a partition separates most of them from the subject, the
        // middle one is probably among these.
        let voters = verdicts.votes.voters(subject);
        let observer = match voters.get(voters.len() / 2) {
            Some(&middle_voter) => middle_voter,
            None => subject, // No voter is left, so only the faults of the subject itself count.
        };

        let is_since_start = self.gave_up_on_unheard_at == Some(now);
        let evidence = SilenceEvidence { is_since_start, ..SilenceEvidence::default() };
        Reason::new(self.of_silence(Pair { observer, subject }, &evidence, now), &evidence)
    }
}
