//! When a node cannot serve requests, and why.

use std::ops::Range;

use super::FailureCause;
use super::periods::{Periods, without_last};
use crate::base::units::time::{Span, Time};
use crate::engine::outcome::history::{Status, StopReason};

/// The end of everything that does not end in the run.
pub(super) const FOREVER: Time = Time::AFTER_ANY_RUN;

/// What a client sees instead of a reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Symptom {
    /// An error, at once.
    Refused,
    /// Nothing, because the process is gone.
    Lost,
    /// Nothing, until the node continues.
    Waiting,
}

/// Why a node does not serve requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Trouble {
    pub cause: FailureCause,
    pub symptom: Symptom,
}

pub(super) type Troubles = Periods<Trouble>;

/// The history of one node, as clients see it.
#[derive(Default)]
pub(super) struct NodeTimeline {
    /// Crashes, hangs and pauses.
    pub of_process: Troubles,
    /// The periods in which the process is gone, and why.
    pub down: Periods<FailureCause>,
    pub cut_off: Periods,
    /// Clients do not know the node yet.
    pub not_joined: Periods,
    /// Even a verdict that is withdrawn at once starts the actions, so these can be empty.
    pub marked_down: Vec<Range<Time>>,
    pub leading: Vec<Range<Time>>,
}

impl NodeTimeline {
    pub(super) fn of(periods: &[(Status, Range<Time>)]) -> NodeTimeline {
        let (mut timeline, mut pauses, mut failures) =
            (NodeTimeline::default(), Troubles::default(), Troubles::default());
        for (status, period) in periods.iter().cloned() {
            match status {
                Status::MarkedDown => timeline.marked_down.push(period),
                Status::Leading => timeline.leading.push(period),
                Status::CutOff => timeline.cut_off.push(period, ()),
                Status::Paused(_) => pauses.push(period, Trouble::PAUSE),
                Status::Hung => failures.push(period, Trouble::HANG),
                Status::Starting => failures.push(period, Trouble::START),
                Status::Crashed { refuses_connections, reason } => {
                    let trouble = Trouble::of_stop(refuses_connections, reason);
                    timeline
                        .not_joined
                        .extend((reason == StopReason::NotJoined).then(|| (period.clone(), ())));
                    timeline.down.push(period.clone(), trouble.cause);
                    failures.push(period, trouble);
                }
            }
        }
        NodeTimeline { of_process: pauses.under(failures), ..timeline }
    }

    /// The troubles of clients that a partition separates from the node.
    pub(super) fn seen_from_outside(&self) -> Troubles {
        self.cut_off.with_value(Trouble::PAUSE).under(self.of_process.clone())
    }
}

impl Trouble {
    pub(super) const PAUSE: Trouble = Trouble { cause: FailureCause::Pause, symptom: Symptom::Waiting };
    pub(super) const HANG: Trouble = Trouble { cause: FailureCause::Crash, symptom: Symptom::Waiting };
    pub(super) const START: Trouble = Trouble { cause: FailureCause::Deployment, symptom: Symptom::Refused };

    pub(super) fn of_stop(refuses_connections: bool, reason: StopReason) -> Trouble {
        let cause = match reason {
            StopReason::Failure => FailureCause::Crash,
            StopReason::FalsePositive => FailureCause::FalsePositive,
            StopReason::Left | StopReason::NotJoined => FailureCause::Deployment,
        };
        Trouble { cause, symptom: if refuses_connections { Symptom::Refused } else { Symptom::Lost } }
    }

    pub(super) fn refused(cause: FailureCause) -> Trouble {
        Trouble { cause, symptom: Symptom::Refused }
    }
}

/// The periods in which attempts fail. An attempt succeeds if the node continues within the timeout, and before `deadline`.
pub(super) fn failing_attempts(troubles: &Troubles, timeout: Span, deadline: Time) -> Troubles {
    let next_starts = troubles.iter().skip(1).map(|(next, _)| next.start).chain([Time::NEVER]);
    let failing = |((period, trouble), next_start): ((Range<Time>, Trouble), Time)| {
        let continues = trouble.symptom == Symptom::Waiting && period.end < deadline.min(next_start);
        (if continues { without_last(&period, timeout) } else { period }, trouble)
    };
    troubles.iter().zip(next_starts).map(failing).collect()
}

/// The periods of trouble without a break, each with its first trouble, and whether a crash or a hang is part of it.
pub(super) fn episodes(troubles: &Troubles) -> Vec<(Range<Time>, Trouble, bool)> {
    let mut episodes: Vec<(Range<Time>, Trouble, bool)> = Vec::new();
    for (period, trouble) in troubles.iter() {
        let is_failure = trouble.cause == FailureCause::Crash;
        match episodes.last_mut().filter(|(last, ..)| last.end == period.start) {
            Some((last, _, has_failure)) => {
                (last.end, *has_failure) = (period.end, *has_failure || is_failure)
            }
            None => episodes.push((period, trouble, is_failure)),
        }
    }
    episodes
}
