//! Why a setting does not work. Its detection time and its false positives alone would mislead.

use crate::analysis::theory;
use crate::model::faults::FaultConfig;
use crate::model::metrics::{Estimates, Metric};
use crate::model::scenario::Scenario;

/// A reason why a setting does not work.
#[derive(Debug)]
pub(crate) struct Problem {
    /// What tables and the column `problem` say.
    pub mark: &'static str,
    /// What a note below the table says.
    pub meaning: &'static str,
    applies: fn(&Scenario, &Estimates) -> bool,
}

pub(crate) const TOO_LARGE: &str = "too large";

/// Causes come before their consequences, because a row only names its first problem.
pub(super) static PROBLEMS: [Problem; 8] = [
    Problem {
        mark: TOO_LARGE,
        meaning: "UDP cannot carry its messages, so there is no result; network.transport=tcp can",
        applies: |_, results| results.get(Metric::MessagesSent).is_none(),
    },
    Problem {
        mark: "overload",
        meaning: "a node gets more messages than it can handle",
        applies: is_overloaded,
    },
    Problem {
        mark: "too short",
        meaning: "observers reach the timeout between two heartbeats",
        applies: |scenario, _| scenario.has_too_short_timeout(),
    },
    Problem {
        mark: "collapse",
        meaning: "most requests fail for a while in some runs",
        applies: |_, results| results.total(Metric::CollapsedRuns) > 0.0,
    },
    Problem {
        mark: "restart loop",
        meaning: "nodes are restarted again before they are back",
        applies: |_, results| results.total(Metric::RepeatedRestarts) > 0.0,
    },
    Problem {
        mark: "split brain",
        meaning: "two leaders accept writes at the same time",
        applies: |_, results| results.total(Metric::ConflictingWrites) > 0.0,
    },
    Problem {
        mark: "stuck down",
        meaning: "living nodes stay marked down",
        applies: |_, results| results.total(Metric::StuckDown) > 0.0,
    },
    Problem {
        mark: "undetected",
        meaning: "some crashes are never detected; a mean is that of the others",
        applies: |_, results| results.total(Metric::Undetected) > 0.0,
    },
];

impl Problem {
    pub(super) fn of(scenario: &Scenario, results: &Estimates) -> Option<&'static Problem> {
        PROBLEMS.iter().find(|problem| (problem.applies)(scenario, results))
    }
}

/// Just above the limit, a queue may take longer than a run to fill, so the calculated load counts.
/// It leaves out slow nodes, which show in the runs: most messages wait, and for long. But a
/// pause has that effect, too.
fn is_overloaded(scenario: &Scenario, estimates: &Estimates) -> bool {
    let is_above = |metric, limit: f64| estimates.value(metric).is_some_and(|value| value > limit);
    let interval = scenario.heartbeat_timing().interval.seconds();
    let has_backlog = is_above(Metric::QueuedShare, 0.5)
        && (is_above(Metric::QueueWaitMean, interval) || is_above(Metric::MessagesDropped, 0.0));
    let has_pauses = scenario.faults.iter().any(|fault| matches!(fault, FaultConfig::Pause(_)));
    theory::is_overloaded(scenario) || has_backlog && !has_pauses
}
