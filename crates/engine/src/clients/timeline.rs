//! When a node cannot serve requests, and why.

use std::ops::Range;

use hbsim_base::units::{Span, Time};

use super::FailureCause;
use super::links::Shares;
use super::periods::{Periods, without_last};
use crate::outcome::history::{Status, StopReason};
use crate::protocol::NodeId;

/// The end of everything that does not end in the run.
pub(super) const FOREVER: Time = Time::AFTER_ANY_RUN;
pub(super) const ALWAYS: Range<Time> = Time::ZERO..FOREVER;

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
    /// `None` for a standby, which is not simulated.
    pub node: Option<NodeId>,
    /// Crashes, hangs and pauses.
    pub of_process: Troubles,
    /// The periods in which the process is gone, and why.
    pub down: Periods<FailureCause>,
    pub cut_off: Periods,
    /// Its links are so degraded that every attempt fails.
    pub unreachable: Troubles,
    /// Otherwise, the share of attempts that fail on its degraded links.
    pub degraded: Periods<f64>,
    /// In both cases, the share of requests that never arrive.
    pub lost_requests: Periods<f64>,
    /// Clients do not know the node yet.
    pub not_joined: Periods,
    /// Even a verdict that is withdrawn at once starts the actions, so these can be empty.
    pub marked_down: Vec<Range<Time>>,
    pub leading: Vec<Range<Time>>,
}

impl NodeTimeline {
    pub(super) fn of(
        node: NodeId,
        periods: &[(Status, Range<Time>)],
        of_links: &Periods<Shares>,
    ) -> NodeTimeline {
        let (mut timeline, mut pauses, mut failures) =
            (NodeTimeline::default(), Troubles::default(), Troubles::default());
        for (status, period) in periods.iter().cloned() {
            match status {
                Status::MarkedDown => timeline.marked_down.push(period),
                Status::Leading => timeline.leading.push(period),
                Status::CutOff => timeline.cut_off.push(period, ()),
                // What several of them do together is known only to `Links`.
                Status::Degraded(_) => (),
                Status::Paused(_) => pauses.push(period, Trouble::PAUSE),
                Status::Hung => failures.push(period, Trouble::HANG),
                Status::Starting => failures.push(period, Trouble::START),
                Status::Crashed { refuses_connections, reason } => {
                    let trouble = Trouble::of_stop(refuses_connections, reason);
                    timeline
                        .not_joined
                        .extend((reason == StopReason::NotJoined).then(|| (period.clone(), ())));
                    timeline.down.push(period.clone(), trouble.cause);
                    // A process that starts again at once still loses the requests that wait for
                    // it.
                    failures.push(period.start..period.end.max(period.start.just_after()), trouble);
                }
            }
        }

        for (period, Shares { failing, lost }) in of_links.iter() {
            timeline.lost_requests.push(period.clone(), lost);
            match failing {
                1.0 => timeline.unreachable.push(period, Trouble::PAUSE),
                _ => timeline.degraded.push(period, failing),
            }
        }
        NodeTimeline { node: Some(node), of_process: pauses.under(failures), ..timeline }
    }

    /// The troubles in a period that are the same on both sides of a partition.
    pub(super) fn seen_by_all(&self, period: Range<Time>) -> Troubles {
        let unreachable = Troubles::from_iter(self.unreachable.within(period.clone()));
        unreachable.under(self.of_process.within(period).collect())
    }

    /// The troubles of clients that a partition separates from the node.
    pub(super) fn seen_from_outside(&self) -> Troubles {
        self.cut_off.with_value(Trouble::PAUSE).under(self.seen_by_all(ALWAYS))
    }
}

impl Trouble {
    pub(super) const PAUSE: Trouble =
        Trouble { cause: FailureCause::Pause, symptom: Symptom::Waiting };
    pub(super) const HANG: Trouble =
        Trouble { cause: FailureCause::Crash, symptom: Symptom::Waiting };
    pub(super) const START: Trouble =
        Trouble { cause: FailureCause::Deployment, symptom: Symptom::Refused };

    pub(super) fn of_stop(refuses_connections: bool, reason: StopReason) -> Trouble {
        let cause = match reason {
            StopReason::Failure => FailureCause::Crash,
            StopReason::FalsePositive => FailureCause::FalsePositive,
            StopReason::Left | StopReason::NotJoined => FailureCause::Deployment,
        };
        Trouble {
            cause,
            symptom: if refuses_connections { Symptom::Refused } else { Symptom::Lost },
        }
    }

    pub(super) fn refused(cause: FailureCause) -> Trouble {
        Trouble { cause, symptom: Symptom::Refused }
    }
}

/// The periods in which attempts fail. An attempt succeeds if the node continues within the
/// timeout, and before `deadline`.
pub(super) fn failing_attempts(troubles: &Troubles, timeout: Span, deadline: Time) -> Troubles {
    let mut failing: Vec<(Range<Time>, Trouble)> = troubles.iter().collect();
    // A request goes on waiting if another trouble follows at once. So this goes back in time.
    let (mut next_start, mut served_at) = (Time::NEVER, Time::NEVER);
    for (period, trouble) in failing.iter_mut().rev() {
        served_at = match trouble.symptom {
            Symptom::Waiting if period.end == next_start => served_at,
            Symptom::Waiting => period.end,
            Symptom::Refused | Symptom::Lost => Time::NEVER,
        };
        next_start = period.start;
        if served_at < deadline {
            period.end = period.end.min(without_last(&(period.start..served_at), timeout).end);
        }
    }
    failing.into_iter().collect()
}

/// The periods of trouble without a break, each with its first trouble, and whether a crash or a
/// hang is part of it.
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
