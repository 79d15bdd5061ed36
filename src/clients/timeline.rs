//! When a node cannot serve requests, and why.

use std::ops::Range;

use rangemap::{RangeMap, RangeSet};

use super::FailureCause;
use crate::engine::history::Status;
use crate::units::time::{Span, Time};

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

pub(super) type Troubles = RangeMap<Time, Trouble>;

/// The history of one node, as clients see it.
#[derive(Default)]
pub(super) struct NodeTimeline {
    /// Crashes, hangs and pauses.
    pub of_process: Troubles,
    /// The periods in which the process is gone.
    pub down: RangeSet<Time>,
    pub cut_off: RangeSet<Time>,
    pub marked_down: Vec<Range<Time>>,
    pub leading: Vec<Range<Time>>,
}

impl NodeTimeline {
    pub(super) fn of(periods: &[(Status, Range<Time>)]) -> NodeTimeline {
        let mut timeline = NodeTimeline::default();
        let mut failures = Vec::new();
        for (status, period) in periods.iter().cloned() {
            match status {
                // Even a verdict that is withdrawn at once starts the actions.
                Status::MarkedDown => timeline.marked_down.push(period),
                _ if period.is_empty() => (),
                Status::Leading => timeline.leading.push(period),
                Status::CutOff => timeline.cut_off.insert(period),
                Status::Paused(_) => timeline.of_process.insert(period, Trouble::PAUSE),
                Status::Hung => {
                    failures.push((period, Trouble { cause: FailureCause::Crash, ..Trouble::PAUSE }))
                }
                Status::Crashed { refuses_connections, by_mistake } => {
                    let cause = if by_mistake { FailureCause::FalsePositive } else { FailureCause::Crash };
                    let symptom = if refuses_connections { Symptom::Refused } else { Symptom::Lost };
                    timeline.down.insert(period.clone());
                    failures.push((period, Trouble { cause, symptom }));
                }
            }
        }
        // A pause does not matter while the node hangs.
        timeline.of_process.extend(failures);
        timeline
    }

    /// The troubles of clients that a partition separates from the node.
    pub(super) fn seen_from_outside(&self) -> Troubles {
        let mut troubles: Troubles =
            self.cut_off.iter().map(|period| (period.clone(), Trouble::PAUSE)).collect();
        troubles.extend(self.of_process.clone());
        troubles
    }
}

impl Trouble {
    pub(super) const PAUSE: Trouble = Trouble { cause: FailureCause::Pause, symptom: Symptom::Waiting };

    pub(super) fn refused(cause: FailureCause) -> Trouble {
        Trouble { cause, symptom: Symptom::Refused }
    }
}

/// The periods in which attempts fail. An attempt succeeds if the node continues within the timeout, and before `deadline`.
pub(super) fn failing_attempts(troubles: &Troubles, timeout: Span, deadline: Time) -> Troubles {
    let failing = |(period, trouble): (&Range<Time>, &Trouble)| {
        let continues = trouble.symptom == Symptom::Waiting
            && period.end < deadline
            && !troubles.contains_key(&period.end);
        let period = if continues { without_last(period, timeout) } else { period.clone() };
        (!period.is_empty()).then_some((period, *trouble))
    };
    troubles.iter().filter_map(failing).collect()
}

/// The periods without a break, whatever their causes.
pub(super) fn episodes(troubles: &Troubles) -> RangeSet<Time> {
    troubles.iter().map(|(period, _)| period.clone()).collect()
}

/// A period that is shorter by `span`, or empty.
pub(super) fn without_last(period: &Range<Time>, span: Span) -> Range<Time> {
    let length = period.end - period.start;
    period.start..period.start + (length - span.min(length))
}

/// What two periods have in common. It can be empty.
pub(super) fn overlap(one: &Range<Time>, other: &Range<Time>) -> Range<Time> {
    one.start.max(other.start)..one.end.min(other.end)
}

/// The troubles within a period, cut at its ends.
pub(super) fn within<'a>(
    troubles: &'a Troubles,
    period: &'a Range<Time>,
) -> impl Iterator<Item = (Range<Time>, Trouble)> + 'a {
    let parts = troubles.overlapping(period).map(|(other, trouble)| (overlap(other, period), *trouble));
    parts.filter(|(part, _)| !part.is_empty())
}
