//! Crashes, hangs and restarts, and when observers detected them.

use std::collections::BTreeMap;

use hbsim_base::units::{Span, Time};

use super::Scorer;
use super::dissemination::{Dissemination, ObserverTimes};
use super::run_outcome::{CrashRecord, WrongOpinionEnd};
use crate::protocol::{Authority, NodeId, Pair};

/// The crash of a node that has not restarted.
///
/// A detection does not count if a late heartbeat withdraws it. It does count if it is only
/// forgotten, because an observer crashes or is replaced.
pub(super) struct OpenCrash {
    /// `declared` is set as soon as it is final.
    record: CrashRecord,
    pub(super) kind: FailureKind,
    /// Detections up to this time are final.
    final_until: Option<Time>,
    /// Final detections that their observers have forgotten.
    forgotten: BTreeMap<NodeId, Detection>,
    /// The time in which the node is not marked down.
    pub(super) marked_up: Stopwatch,
    /// The time in which no living observer can declare it dead.
    unobserved: Stopwatch,
}

/// Adds up the periods in which it runs.
#[derive(Default)]
pub(super) struct Stopwatch {
    running_since: Option<Time>,
    earlier_periods: Span,
}

impl Stopwatch {
    pub(super) fn set_running(&mut self, is_running: bool, now: Time) {
        self.earlier_periods = self.total(now);
        self.running_since = is_running.then_some(now);
    }

    fn total(&self, now: Time) -> Span {
        self.earlier_periods + self.running_since.map_or(Span::ZERO, |since| now - since)
    }
}

/// As what the results count it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FailureKind {
    Crash,
    Leave,
    /// An action has killed a node that had not failed, or the node has not joined yet.
    NotCounted,
}

/// When an observer started to watch a node, and when it detected its crash.
#[derive(Clone, Copy)]
struct Detection {
    watched_since: Time,
    at: Option<Time>,
}

impl Scorer {
    /// A node crashes. `pairs` pairs are no longer up, in addition to those in which an observer
    /// watches the node.
    pub(crate) fn node_crashed(&mut self, node: NodeId, pairs: u64, now: Time) {
        self.leave_split_brain(node, now);
        self.uptime.node_crashed(node, pairs, now);
        self.frozen.remove(&node);
        if let Some(recent_faults) = &mut self.recent_faults {
            recent_faults.end_all_pauses(node, now);
        }

        for subject in self.subjects_of(node) {
            let pair = Pair { observer: node, subject };
            self.end_wrong_opinion(pair, now, WrongOpinionEnd::ObserverCrashed);
            self.keep_detection_by(pair, now);
            // Its correct opinions stay. A wrong one also stays if no other observer is left to
            // correct it. But a majority only consists of the living.
            if !self.has_failed(subject) && !self.uptime.has_last_observer(subject) {
                self.drop_opinion(pair, now);
            } else if self.authority == Authority::Majority {
                self.end_verdict(pair, now);
            }
        }

        if self.counts(node) {
            self.node_failed(node, now);
            self.recount_majorities(now);
        }
        self.note_observers_after_change_of(node, now);
    }

    /// A node crashes or begins to hang. If it hangs already, that failure continues.
    pub(crate) fn node_failed(&mut self, node: NodeId, now: Time) {
        let kind = if self.restarts.is_killed(node) {
            FailureKind::NotCounted
        } else {
            FailureKind::Crash
        };
        self.open_failure(node, kind, now);
    }

    pub(super) fn open_failure(&mut self, node: NodeId, kind: FailureKind, now: Time) {
        if !self.counts(node) || self.open_crashes.contains(node) {
            return;
        }
        let already_declared = self.is_marked_down(node);
        if already_declared {
            self.add_verdict(node);
        }
        for observer in self.opinions.observers_of(node) {
            let pair = Pair { observer, subject: node };
            self.end_wrong_opinion(pair, now, WrongOpinionEnd::SubjectCrashed);
        }
        self.cut_off_false_downtime(node, now);

        let record = CrashRecord {
            node,
            at: now,
            restarted: None,
            already_declared,
            was_unobserved: false,
            first_detected: None,
            majority_detected: None,
            all_detected: None,
            declared: None,
        };
        let mut crash = OpenCrash {
            record,
            kind,
            final_until: None,
            forgotten: BTreeMap::new(),
            marked_up: Stopwatch::default(),
            unobserved: Stopwatch::default(),
        };
        crash.marked_up.set_running(!already_declared, now);
        self.open_crashes.insert(node, Box::new(crash));
        self.note_observers_of(node, now);
    }

    /// An observer starts to watch a subject.
    pub(crate) fn watched(&mut self, subject: NodeId, now: Time) {
        self.uptime.watched(subject, now);
        self.note_observers_of(subject, now);
    }

    /// An observer stops watching a subject.
    pub(crate) fn unwatched(&mut self, subject: NodeId, now: Time) {
        self.uptime.unwatched(subject, now);
        self.note_observers_of(subject, now);
    }

    /// If a node has failed, records whether it has a living observer from now on.
    fn note_observers_of(&mut self, node: NodeId, now: Time) {
        if let Some(crash) = self.open_crashes.get_mut(node) {
            // No observer could see a hang through which the heartbeats continue, dead or alive.
            let is_visible = self.hangs_are_visible || self.uptime.is_down(node);
            crash.unobserved.set_running(is_visible && !self.uptime.has_living_observer(node), now);
        }
    }

    /// A node has crashed or restarted.
    fn note_observers_after_change_of(&mut self, node: NodeId, now: Time) {
        self.note_observers_of(node, now);
        if self.uptime.may_be_last_observer(node) {
            for failed in self.open_crashes() {
                self.note_observers_of(failed, now);
            }
        }
    }

    /// A node restarts, and with it `pairs` pairs, as in [`Scorer::node_crashed`]. `observers` are
    /// those that count for this node.
    pub(crate) fn node_restarted(
        &mut self,
        node: NodeId,
        pairs: u64,
        observers: &[NodeId],
        now: Time,
    ) {
        self.reset_opinions_of(node, now);
        self.uptime.node_restarted(node, pairs, now);
        self.restarted.insert(node, now);
        self.restarts.node_runs(node, now);

        if self.counts(node) {
            self.node_recovered(node, observers, now);
            self.recount_majorities(now);
        }
        self.note_observers_after_change_of(node, now);
    }

    /// A node works again, after a crash or a hang, unless it is leaving or starting.
    pub(crate) fn node_recovered(&mut self, node: NodeId, observers: &[NodeId], now: Time) {
        if self.absent.contains(&node) || self.starting.contains(&node) {
            return;
        }
        let Some(mut crash) = self.open_crashes.remove(node) else { return };
        crash.record.restarted = Some(now);
        self.close_crash(&crash, observers, now);
        if let Some(opinions) = self.subjects.get_mut(node) {
            opinions.watched_since.clear();
        }
        if !self.uptime.is_unwatched(node) {
            for observer in self.opinions.observers_of(node) {
                if self.uptime.is_down(observer) {
                    self.drop_opinion(Pair { observer, subject: node }, now);
                }
            }
        }
        if let Some(opinions) =
            self.subjects.get_mut(node).filter(|opinions| opinions.marked_down_since.is_some())
        {
            opinions.falsely_down_since = Some(now);
        }
    }

    /// The nodes that are down or hang.
    pub(crate) fn open_crashes(&self) -> Vec<NodeId> {
        self.open_crashes.nodes()
    }

    /// An observer is about to lose what it knows. If it has detected a crash of the subject, that
    /// is final.
    pub(super) fn keep_detection_by(&mut self, pair: Pair, now: Time) {
        if self.votes.contains(pair) || self.considered_dead_since(pair).is_some() {
            self.keep_detection(pair.subject, now);
        }
    }

    /// If the node is down, all detections so far are final.
    pub(super) fn keep_detection(&mut self, node: NodeId, now: Time) {
        let declared = self.marked_down_since(node);
        if let Some(crash) = self.open_crashes.get_mut(node) {
            crash.final_until = Some(now);
            crash.record.declared = crash.record.declared.or(declared);
        }
    }

    /// An observer trusts a subject that it has considered dead since `detected`.
    pub(super) fn withdraw_detection(&mut self, pair: Pair, detected: Time) {
        let detection = Detection { watched_since: self.watched_since(pair), at: Some(detected) };
        if let Some(crash) = self.open_crashes.get_mut(pair.subject)
            && crash.final_until.is_some_and(|until| detected <= until)
        {
            crash.forgotten.entry(pair.observer).or_insert(detection);
        }
    }

    pub(super) fn considered_dead_since(&self, pair: Pair) -> Option<Time> {
        self.opinions.get(pair)?.dead_since()
    }

    /// When an observer started, or started to watch a subject that is down.
    fn watched_since(&self, Pair { observer, subject }: Pair) -> Time {
        let since =
            self.subjects.get(subject).and_then(|opinions| opinions.watched_since.get(&observer));
        since.copied().unwrap_or_else(|| self.last_started(observer))
    }

    /// The observers that count for a crash: those that have detected it, even if they have crashed
    /// since, and those of `observers` that are up.
    fn detections(&self, crash: &OpenCrash, observers: &[NodeId]) -> BTreeMap<NodeId, Detection> {
        let subject = crash.record.node;
        let detection = |observer: &NodeId| {
            let pair = Pair { observer: *observer, subject };
            (
                *observer,
                Detection {
                    watched_since: self.watched_since(pair),
                    at: self.considered_dead_since(pair),
                },
            )
        };
        let with_opinion = self.opinions.observers_of(subject).into_iter();
        let detected = with_opinion
            .map(|observer| detection(&observer))
            .filter(|(_, detection)| detection.at.is_some());
        let works = |observer: &&NodeId| {
            !self.uptime.is_down(**observer) && !self.frozen.contains(observer)
        };
        let up = observers.iter().filter(works).map(detection);
        let mut detections: BTreeMap<_, _> = detected.chain(up).collect();
        detections.extend(&crash.forgotten);
        detections
    }

    /// How the news of a crash spread among its observers.
    fn dissemination(&self, crash: &OpenCrash, observers: &[NodeId]) -> Dissemination {
        let mut times = ObserverTimes::default();
        for (observer, detection) in self.detections(crash, observers) {
            times.started.push(detection.watched_since);
            let Some(detected) = detection.at else { continue };

            let detected = detected.max(crash.record.at);
            times.detected.push(detected);
            if let Some(own_crash) = self.open_crashes.get(observer)
                && self.uptime.is_down(observer)
            {
                times.crashed.push(own_crash.record.at.max(detected));
            }
        }
        Dissemination::of(times)
    }

    /// The results of a failure that ends now.
    pub(super) fn close_crash(&mut self, open: &OpenCrash, observers: &[NodeId], now: Time) {
        let mut crash = open.record;
        if crash.at < self.count_from || open.kind == FailureKind::NotCounted {
            return;
        }

        let Dissemination { first, majority, all } = self.dissemination(open, observers);
        crash.first_detected = first;
        crash.majority_detected = majority;
        crash.all_detected = all;

        let declared = crash.declared.or(self.marked_down_since(crash.node));
        crash.declared = declared.map(|time| time.max(crash.at));
        // If a late heartbeat has withdrawn that verdict, the crash had to be detected after all.
        crash.already_declared &= crash.declared == Some(crash.at);
        if open.kind == FailureKind::Leave {
            return self.count_leave(&crash);
        }

        crash.was_unobserved = open.unobserved.total(now).times(2) > now - crash.at;
        self.outcome.undetected_downtime_nanos += u128::from(open.marked_up.total(now).nanos());
        self.outcome.crashes.push(crash);
    }

    /// The run ends. The failures stay open, because an observer's own crash matters to the others.
    pub(super) fn close_all_crashes(&mut self, observers_by_node: &[Vec<NodeId>], end: Time) {
        for (node, observers) in self.open_crashes().into_iter().zip(observers_by_node) {
            if let Some(crash) = self.open_crashes.remove(node) {
                self.close_crash(&crash, observers, end);
                self.open_crashes.insert(node, crash);
            }
        }
    }
}
