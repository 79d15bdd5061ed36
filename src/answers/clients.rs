//! Failed requests and their causes in words.

use hbsim_base::units::{format_number, short_number};
use hbsim_sim::results::{FailureCause, Metric};

/// A cause of failed requests.
#[derive(Clone, Copy)]
pub(super) struct CauseOfFailures {
    pub name: &'static str,
    /// The same above a column.
    pub heading: &'static str,
    /// The metric that counts them.
    pub total: Metric,
    pub per_month: Metric,
}

pub(super) const FAILURE_CAUSES: [CauseOfFailures; FailureCause::ALL.len()] = [
    CauseOfFailures {
        name: "crashed or hung nodes",
        heading: "by crashed\nor hung\nnodes",
        total: Metric::FailedRequestsCrash,
        per_month: Metric::FailedRequestsPerMonthCrash,
    },
    CauseOfFailures {
        name: "pauses and outages",
        heading: "by pauses\nand\noutages",
        total: Metric::FailedRequestsPause,
        per_month: Metric::FailedRequestsPerMonthPause,
    },
    CauseOfFailures {
        name: "false positives",
        heading: "by false\npositives",
        total: Metric::FailedRequestsFalsePositive,
        per_month: Metric::FailedRequestsPerMonthFalsePositive,
    },
    CauseOfFailures {
        name: "overload",
        heading: "by\noverload",
        total: Metric::FailedRequestsOverload,
        per_month: Metric::FailedRequestsPerMonthOverload,
    },
    CauseOfFailures {
        name: "nodes that leave or start",
        heading: "by nodes\nthat leave\nor start",
        total: Metric::FailedRequestsDeployment,
        per_month: Metric::FailedRequestsPerMonthDeployment,
    },
];

/// The end of a sentence that names the cause of most failed requests. It is empty if there is
/// none.
pub(super) fn main_cause_text(count: impl Fn(Metric) -> f64) -> String {
    let share = |cause: &CauseOfFailures| count(cause.total) / count(Metric::FailedRequests);
    match FAILURE_CAUSES.iter().find(|cause| share(cause) > 0.5) {
        Some(cause) if share(cause) > 0.995 => format!(", because of {}", cause.name),
        Some(cause) => format!(", mostly because of {}", cause.name),
        None => String::new(),
    }
}

/// A number of requests: `4800`, `22.2 million`.
pub(super) fn request_count(count: f64) -> String {
    match count {
        999_500_000.0.. => format!("{} billion", short_number(count / 1e9)),
        999_500.0.. => format!("{} million", short_number(count / 1e6)),
        _ => short_number(count),
    }
}

/// A share close to one, with two digits after its nines: `99.9954 %`.
pub(super) fn availability_text(share: f64) -> String {
    let missing = 100.0 * (1.0 - share);
    if missing >= 1.0 || missing == 0.0 {
        return format!("{} %", format_number((1000.0 * share).floor() / 10.0));
    }
    let decimals = (1.0 - libm::log10(missing).floor()).min(10.0) as usize;
    format!("{:.decimals$} %", 100.0 * share)
}
