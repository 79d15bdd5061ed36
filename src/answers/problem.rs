//! What was observed in the runs of a setting that its detection time and its false positives do
//! not show.

use hbsim_sim::model::FaultConfig;
use hbsim_sim::results::{Estimates, Metric};
use hbsim_sim::scenario::Scenario;
use hbsim_sim::theory;

/// Something for which a row is marked.
#[derive(Debug)]
pub(crate) struct Problem {
    /// What tables and the column `problem` say.
    pub mark: &'static str,
    /// What a note below the table says.
    pub meaning: &'static str,
    applies: fn(&Scenario, &Estimates) -> bool,
}

pub(crate) const TOO_LARGE: &str = "too large";
/// The mark of a combination whose values contradict each other.
pub(super) const IMPOSSIBLE: &str = "impossible";

/// What a table shows instead of the results of such a combination.
pub(crate) fn impossible_text(reason: &str) -> String {
    format!("{IMPOSSIBLE}: {reason}")
}

/// Causes come before their consequences, because a row only names its first problem.
pub(super) static PROBLEMS: [Problem; 7] = [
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

/// Most messages have waited in a queue. That is overload if they waited long, and no pause explains
/// it. Just above its limit, a queue grows too slowly for that, so the load of the node counts, too.
fn is_overloaded(scenario: &Scenario, estimates: &Estimates) -> bool {
    let is_above = |metric, limit: f64| estimates.value(metric).is_some_and(|value| value > limit);
    let interval = scenario.heartbeat_timing().interval.seconds();
    let has_backlog =
        is_above(Metric::QueueWaitMean, interval) || is_above(Metric::MessagesDropped, 0.0);
    let has_pauses = scenario.faults.iter().any(|fault| matches!(fault, FaultConfig::Pause(_)));
    is_above(Metric::QueuedShare, 0.5)
        && (has_backlog && !has_pauses || theory::is_overloaded(scenario))
}
