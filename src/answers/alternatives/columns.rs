//! The metrics that tables and charts show of each alternative.

use hbsim_base::units::{byte_rate, short_duration};
use hbsim_sim::results::Metric;

use super::capitalised;
use crate::answers::clients::{availability_text, request_count};

/// A metric with its heading.
#[derive(Clone, Copy, PartialEq)]
pub(in crate::answers) struct Column {
    pub metric: Metric,
    /// Without "per run", which all totals get.
    name: &'static str,
    /// Intervals in all columns would make the usual table hard to read.
    pub has_interval: bool,
}

impl Column {
    const fn plain(metric: Metric, name: &'static str) -> Column {
        Column { metric, name, has_interval: false }
    }

    const fn with_interval(metric: Metric, name: &'static str) -> Column {
        Column { metric, name, has_interval: true }
    }

    /// A column with the name that `--show` and the CSV have for it.
    pub(super) fn of(metric: Metric) -> Column {
        Column::with_interval(metric, metric.name())
    }

    /// A chart may end up on a slide, so the usual metrics have their names in words.
    pub(super) fn for_chart(metric: Metric) -> Column {
        let name = match metric {
            Metric::DetectionMean => DETECTION.name,
            Metric::FalsePositives => "false positives",
            _ => {
                let usual = [DETECTION, MEDIAN, FALSE_POSITIVES, WRONG_OPINIONS, FALSE_DOWNTIME];
                let mut usual = usual.iter().chain(&FAILED_REQUESTS).chain(&COSTS);
                usual.find(|usual| usual.metric == metric).map_or(metric.name(), |usual| usual.name)
            }
        };
        Column::with_interval(metric, name)
    }

    /// The title of its chart. A name from the CSV stays as it is.
    pub(super) fn title(self) -> String {
        if self.name.contains('_') { self.label() } else { capitalised(&self.label()) }
    }

    pub(super) fn heading(self) -> String {
        let unit = if self.metric.formula().is_total() { "\nper run" } else { "" };
        format!("{}{unit}", self.name)
    }

    /// Its name in a sentence, or on an axis.
    pub(super) fn label(self) -> String {
        self.heading().replace('\n', " ")
    }

    pub(super) fn format(self, value: f64) -> String {
        match self.metric {
            metric if metric.is_duration() => short_duration(value),
            metric if metric.name().contains("bytes") => byte_rate(value),
            Metric::Availability | Metric::QueryAccuracy => availability_text(value),
            _ => request_count(value),
        }
    }
}

/// One undetected crash would make the mean of all infinite, so this is that of the others.
pub(super) const DETECTION: Column =
    Column::with_interval(Metric::DetectedMean, "mean detection time");
/// A table has room for one detection time: the first of these that has a goal, or else the mean.
pub(super) const DETECTION_TIMES: [Column; 5] = [
    Column::with_interval(Metric::DetectedMean, "mean\ndetection"),
    Column::with_interval(Metric::DetectionP50, "median\ndetection"),
    Column::with_interval(Metric::DetectionP90, "p90 of\ndetection"),
    Column::with_interval(Metric::DetectionP99, "p99 of\ndetection"),
    Column::with_interval(Metric::DetectionP999, "p99.9 of\ndetection"),
];
const MEDIAN: Column = Column::plain(Metric::DetectionP50, "median\ndetection time");
pub(super) const CRASHES: Column = Column::plain(Metric::Crashes, "crashes");
pub(super) const UNDETECTED: Column = Column::plain(Metric::Undetected, "undetected");
pub(super) const UNNOTICED: Column = Column::plain(Metric::Unnoticed, "back\nunnoticed");
pub(super) const ALREADY_DOWN: Column = Column::plain(Metric::AlreadyDead, "already\ndown");

pub(super) const FALSE_POSITIVES: Column =
    Column::with_interval(Metric::FalsePositivesPerRun, "false positives\nper run");
pub(super) const FALSE_POSITIVE_RATE: Column =
    Column::with_interval(Metric::FalsePositivesPerNodeDay, "false positives\nper node-day");
pub(super) const VERDICTS: Column = Column::plain(Metric::Verdicts, "verdicts");
pub(super) const AT_START: Column = Column::plain(Metric::FalsePositivesAtStart, "at the\nstart");
pub(super) const PER_NODE_DAY: Column =
    Column::plain(Metric::FalsePositivesPerNodeDay, "per\nnode-day");
pub(super) const WRONG_OPINIONS: Column = Column::plain(Metric::WrongOpinions, "wrong\nopinions");
pub(super) const FALSE_DOWNTIME: Column = Column::plain(Metric::FalseDowntime, "false\ndowntime");
pub(super) const ELECTIONS: Column = Column::plain(Metric::Elections, "elections");
pub(super) const FLAPS: Column = Column::plain(Metric::Flaps, "flaps");

/// The best unit comes first. A fault that happens only once gives no rate.
pub(super) const FAILED_REQUESTS: [Column; 2] = [
    Column::with_interval(Metric::FailedRequestsPerMonth, "failed requests\nper month"),
    Column::with_interval(Metric::FailedRequests, "failed requests"),
];

pub(super) const MESSAGES: Column = Column::plain(Metric::MessagesPerSecond, "messages\nper s");
pub(super) const BUSIEST: Column =
    Column::plain(Metric::BusiestNodeMessagesPerSecond, "busiest node:\nmessages/s");
pub(super) const BYTES: Column = Column::plain(Metric::BytesPerSecond, "bytes\nper s");
pub(in crate::answers) const COSTS: [Column; 4] = [
    MESSAGES,
    BYTES,
    BUSIEST,
    Column::plain(Metric::MessagesBetweenRegionsPerSecond, "messages/s\nbetween\nregions"),
];

/// What deployments and failures mean for clients, beside their failed requests.
pub(super) const CONSEQUENCES: [Column; 5] = [
    Column::plain(Metric::LeaveMean, "leave\nknown\nafter"),
    Column::plain(Metric::JoinMean, "join\nknown\nafter"),
    Column::plain(Metric::FailoverMean, "mean\nfailover\ntime"),
    Column::plain(Metric::UnfinishedFailovers, "unfinished\nfailovers"),
    Column::plain(Metric::ConflictingWrites, "conflicting\nwrites"),
];
