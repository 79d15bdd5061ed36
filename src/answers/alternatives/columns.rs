//! The metrics that tables and charts show of each alternative.

use crate::answers::clients::{FAILURE_CAUSES, request_count};
use crate::base::units::numbers::{byte_rate, short_duration};
use crate::model::metrics::Metric;

/// A metric with its heading.
#[derive(Clone, Copy)]
pub(in crate::answers) struct Column {
    pub metric: Metric,
    pub heading: &'static str,
    pub format: fn(f64) -> String,
}

impl Column {
    const fn time(metric: Metric, heading: &'static str) -> Column {
        Column { metric, heading, format: short_duration }
    }

    const fn count(metric: Metric, heading: &'static str) -> Column {
        Column { metric, heading, format: request_count }
    }

    /// Its name in a sentence, or on an axis.
    pub(in crate::answers) fn label(self) -> String {
        self.heading.replace('\n', " ")
    }
}

/// One undetected crash would make the mean of all infinite, so this is that of the others.
pub(super) const DETECTION: Column = Column::time(Metric::DetectedMean, "mean\ndetection\ntime");
pub(in crate::answers) const MEDIAN: Column =
    Column::time(Metric::DetectionP50, "median\ndetection time");
pub(super) const P99: Column = Column::time(Metric::DetectionP99, "p99");

/// The best unit comes first. A fault that happens only once gives no rate.
pub(super) const FALSE_POSITIVES: [Column; 2] = [
    Column::count(Metric::FalsePositivesPerNodeDay, "false\npositives\nper node-day"),
    Column::count(Metric::FalsePositivesPerRun, "false\npositives\nper run"),
];
pub(super) const FAILED_REQUESTS: [Column; 2] = [
    Column::count(Metric::FailedRequestsPerMonth, "failed\nrequests\nper month"),
    Column::count(Metric::FailedRequests, "failed\nrequests\nper run"),
];

pub(super) const MESSAGES: Column = Column::count(Metric::MessagesPerSecond, "messages\nper s");
pub(super) const BUSIEST: Column =
    Column::count(Metric::BusiestNodeMessagesPerSecond, "at busiest\nnode");
pub(in crate::answers) const COSTS: [Column; 4] = [
    MESSAGES,
    BUSIEST,
    Column::count(Metric::MessagesBetweenRegionsPerSecond, "between\nregions"),
    Column { metric: Metric::BytesPerSecond, heading: "bytes\nin all", format: byte_rate },
];

pub(super) const CRASHES: [Column; 4] = [
    Column::count(Metric::Crashes, "crashes"),
    Column::count(Metric::Undetected, "undetected"),
    P99,
    Column::time(Metric::DetectionAllMean, "all\nknow,\nmean"),
];
pub(super) const FALSE_DOWNTIME: Column =
    Column::time(Metric::FalseDowntime, "false\ndowntime\nper run");

/// What deployments and failures mean for clients, beside their failed requests.
pub(super) const CONSEQUENCES: [Column; 5] = [
    Column::time(Metric::LeaveMean, "leave\nknown\nafter"),
    Column::time(Metric::JoinMean, "join\nknown\nafter"),
    Column::time(Metric::FailoverMean, "mean\nfailover\ntime"),
    Column::count(Metric::UnfinishedFailovers, "unfinished\nfailovers"),
    Column::count(Metric::ConflictingWrites, "conflicting\nwrites\nper run"),
];

/// The causes of failed requests, in the same unit.
pub(super) fn causes_of(failed: Column) -> [Column; FAILURE_CAUSES.len()] {
    let is_per_run = failed.metric == Metric::FailedRequests;
    FAILURE_CAUSES.map(|cause| {
        Column::count(if is_per_run { cause.total } else { cause.per_month }, cause.heading)
    })
}

pub(super) fn shown_metrics() -> impl Iterator<Item = Metric> {
    let columns = [
        &[DETECTION, MEDIAN, FALSE_DOWNTIME][..],
        &CRASHES,
        &FALSE_POSITIVES,
        &COSTS,
        &CONSEQUENCES,
        &FAILED_REQUESTS,
        FAILED_REQUESTS.map(causes_of).as_flattened(),
    ]
    .concat();
    columns
        .into_iter()
        .map(|column| column.metric)
        .chain([Metric::FollowedNodes, Metric::QueueWaitMean])
}
