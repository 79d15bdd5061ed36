//! When a node cannot serve requests, and why.
//!
//! A *disruption* is a period in which a node does not reply at once. Not every attempt in it
//! fails: if a node is paused from 10 s to 15 s and clients wait for 1 s, only the attempts from
//! 10 s to 14 s fail. An *episode* is a series of disruptions without a break, such as a crash and
//! the start that follows it.

use std::ops::Range;

use hbsim_base::units::{Span, Time};

use super::FailureCause;
use super::links::{FailureShares, either, failing_until_healed};
use super::periods::{Periods, without_last};
use crate::history::Status;
use crate::protocol::NodeId;
use crate::truth::StopReason;

/// The end of everything that does not end in the run.
pub(super) const FOREVER: Time = Time::AFTER_ANY_RUN;
pub(super) const ALWAYS: Range<Time> = Time::ZERO..FOREVER;

/// What a client sees instead of a reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Symptom {
    /// An error, at once.
    Refused,
    /// Nothing, because the process is gone, or the request arrives too late.
    Lost,
    /// Nothing, until the node continues.
    Waiting,
}

/// Why a node does not serve requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Disruption {
    pub cause: FailureCause,
    pub symptom: Symptom,
}

pub(super) type Disruptions = Periods<Disruption>;

/// The history of one node, as clients see it.
#[derive(Default)]
pub(super) struct NodeTimeline {
    /// `None` for a standby, which is not simulated.
    pub id: Option<NodeId>,
    /// Crashes, hangs and pauses.
    pub of_process: Disruptions,
    /// The periods in which the process is gone, and why.
    pub down: Periods<FailureCause>,
    /// When a partition separates the node from the rest of the cluster.
    pub cut_off: Periods,
    /// When the node's links are so degraded that every attempt fails.
    pub unreachable: Disruptions,
    /// When only some attempts fail on its links, and which share.
    pub degraded: Periods<f64>,
    /// The share of requests that never arrive while the node is unreachable or degraded.
    pub lost_requests: Periods<f64>,
    /// How much later than usual the other requests arrive.
    pub added_latency: Periods<Span>,
    /// Clients do not know the node yet.
    pub not_joined: Periods,
    /// When the cluster has marked the node down. These are no `Periods`, because empty ranges must
    /// be kept: even a verdict that is withdrawn at once starts the actions.
    pub marked_down: Vec<Range<Time>>,
    /// When the node considers itself the leader.
    pub leading: Vec<Range<Time>>,
    /// When it reaches too few members to store a write. Only elected leaders have such periods.
    pub without_majority: Disruptions,
}

impl NodeTimeline {
    pub(super) fn of(
        node: NodeId,
        periods: &[(Status, Range<Time>)],
        link_failures: &Periods<FailureShares>,
    ) -> NodeTimeline {
        let mut timeline = NodeTimeline::default();
        let mut pauses = Disruptions::default();
        let mut failures = Disruptions::default();
        for (status, period) in periods.iter().cloned() {
            match status {
                Status::MarkedDown => timeline.marked_down.push(period),
                Status::Leading => timeline.leading.push(period),
                Status::CutOff => timeline.cut_off.push(period, ()),
                // What several degradations do together is known only to `Links`.
                Status::Degraded(_) => (),
                Status::Paused(_) => pauses.push(period, Disruption::PAUSE),
                Status::Hung => failures.push(period, Disruption::HANG),
                Status::Starting => failures.push(period, Disruption::START),
                Status::Crashed { refuses_connections, reason } => {
                    let disruption = Disruption::of_stop(refuses_connections, reason);
                    if reason == StopReason::NotJoined {
                        timeline.not_joined.push(period.clone(), ());
                    }
                    timeline.down.push(period.clone(), disruption.cause);
                    // Even a process that restarts at once loses the requests that wait for it, so
                    // the period must not be empty.
                    let end = period.end.max(period.start.just_after());
                    failures.push(period.start..end, disruption);
                }
            }
        }

        for (period, shares) in link_failures.iter() {
            timeline.lost_requests.push(period.clone(), shares.lost);
            timeline.added_latency.push(period.clone(), shares.latency);
            if let Some(disruption) = Disruption::of_links(shares) {
                timeline.unreachable.push(period, disruption);
            }
        }
        timeline.degraded =
            failing_until_healed(link_failures).iter().filter(|(_, share)| *share < 1.0).collect();
        NodeTimeline { id: Some(node), of_process: pauses.overlaid_with(failures), ..timeline }
    }

    /// Lets these shares of the attempts fail, too, except while the node has no majority anyway.
    pub(super) fn degrade_further(&mut self, shares: &Periods<f64>) {
        let mut further = Periods::default();
        let mut both = Periods::default();
        for (period, share) in shares.iter() {
            for part in self.without_majority.gaps(period) {
                further.push(part.clone(), share);
                for (common, own_share) in self.degraded.within(part) {
                    both.push(common, either(own_share, share));
                }
            }
        }
        self.degraded =
            std::mem::take(&mut self.degraded).overlaid_with(further).overlaid_with(both);
    }

    pub(super) fn is_standby(&self) -> bool {
        self.id.is_none()
    }

    /// Why the node is marked down in this period.
    pub(super) fn cause_of_verdict(&self, verdict: &Range<Time>) -> FailureCause {
        if let Some((_, disruption)) = self.of_process.at(verdict.start)
            && disruption.cause.justifies_verdict()
        {
            return disruption.cause;
        }
        // A node that leaves is marked down while it drains, and only stops afterwards.
        match self.down.overlapping(verdict.clone()).next() {
            Some((_, FailureCause::Deployment)) => FailureCause::Deployment,
            _ => FailureCause::FalsePositive,
        }
    }

    /// The disruptions in a period that are the same on both sides of a partition.
    pub(super) fn seen_by_all(&self, period: Range<Time>) -> Disruptions {
        let unreachable = Disruptions::from_iter(self.unreachable.within(period.clone()));
        unreachable.overlaid_with(self.of_process.within(period).collect())
    }

    /// The disruptions of clients that a partition separates from the node.
    pub(super) fn seen_from_outside(&self) -> Disruptions {
        self.cut_off.with_value(Disruption::OUTAGE).overlaid_with(self.seen_by_all(ALWAYS))
    }
}

impl Disruption {
    pub(super) const PAUSE: Disruption =
        Disruption { cause: FailureCause::Pause, symptom: Symptom::Waiting };
    /// Clients cannot tell a node that they do not reach from a paused one.
    pub(super) const OUTAGE: Disruption = Disruption::PAUSE;
    /// Requests travel for longer than the timeout, so it does not help them if the links heal.
    pub(super) const DELAY: Disruption =
        Disruption { cause: FailureCause::NETWORK, symptom: Symptom::Lost };
    /// The wait for the first election counts as a pause, too.
    pub(super) const NO_LEADER: Disruption = Disruption::PAUSE;
    pub(super) const HANG: Disruption =
        Disruption { cause: FailureCause::Crash, symptom: Symptom::Waiting };
    pub(super) const START: Disruption =
        Disruption { cause: FailureCause::Deployment, symptom: Symptom::Refused };

    pub(super) fn of_stop(refuses_connections: bool, reason: StopReason) -> Disruption {
        let symptom = if refuses_connections { Symptom::Refused } else { Symptom::Lost };
        Disruption { cause: FailureCause::of_stop(reason), symptom }
    }

    /// `None` unless every attempt fails on these links.
    pub(super) fn of_links(shares: FailureShares) -> Option<Disruption> {
        if shares.failing < 1.0 {
            None
        } else if shares.spared == Span::ZERO {
            Some(Disruption::DELAY)
        } else {
            Some(Disruption::OUTAGE)
        }
    }

    pub(super) fn refused(cause: FailureCause) -> Disruption {
        Disruption { cause, symptom: Symptom::Refused }
    }
}

/// The periods in which attempts fail. An attempt succeeds if the node continues within
/// `longest_wait`, and before `deadline`.
pub(super) fn failing_attempts(
    disruptions: &Disruptions,
    longest_wait: Span,
    deadline: Time,
) -> Disruptions {
    let mut failing: Vec<(Range<Time>, Disruption)> = disruptions.iter().collect();

    // `served_at` is when a request from this period gets its reply. A request goes on waiting if
    // another disruption follows at once, so the loop runs from the last period to the first.
    let mut next_start = Time::NEVER;
    let mut served_at = Time::NEVER;
    for (period, disruption) in failing.iter_mut().rev() {
        served_at = match disruption.symptom {
            Symptom::Waiting if period.end == next_start => served_at,
            Symptom::Waiting => period.end,
            Symptom::Refused | Symptom::Lost => Time::NEVER,
        };
        next_start = period.start;

        // Attempts in the last `longest_wait` before the node continues still get their reply.
        if served_at < deadline {
            let too_early = without_last(&(period.start..served_at), longest_wait);
            period.end = period.end.min(too_early.end);
        }
    }
    failing.into_iter().collect()
}

/// Disruptions that follow each other without a break.
pub(super) struct Episode {
    pub period: Range<Time>,
    pub first: Disruption,
    /// Whether one of the disruptions is a crash or a hang.
    pub has_crash: bool,
}

pub(super) fn episodes(disruptions: &Disruptions) -> Vec<Episode> {
    let mut episodes: Vec<Episode> = Vec::new();
    for (period, disruption) in disruptions.iter() {
        let has_crash = disruption.cause == FailureCause::Crash;
        if let Some(last) = episodes.last_mut()
            && last.period.end == period.start
        {
            last.period.end = period.end;
            last.has_crash |= has_crash;
        } else {
            episodes.push(Episode { period, first: disruption, has_crash });
        }
    }
    episodes
}
