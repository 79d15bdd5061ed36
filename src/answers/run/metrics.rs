//! The table of metrics: name, estimate and 95 % interval.

use hbsim_base::units::{format_number, format_seconds};
use hbsim_report::{Block, ReportTable};
use hbsim_sim::results::Metric;

use super::RunReport;
use crate::answers::causes::CAUSES;
use crate::answers::clients::FAILURE_CAUSES;
use crate::answers::uncertainty::{format_estimate, limit_of_zeros};

/// The labels and the metrics. Indented rows are details, which are left out if they are zero or
/// repeat the row that they belong to.
const ROWS: [(&str, Metric); 59] = [
    ("crashes", Metric::Crashes),
    ("  detected", Metric::Detected),
    ("  already marked down", Metric::AlreadyDead),
    ("  back before it was noticed", Metric::Unnoticed),
    ("  without a living observer", Metric::Unobserved),
    ("  not detected by the end", Metric::Pending),
    ("detection time, mean", Metric::DetectionMean),
    ("  of detected crashes", Metric::DetectedMean),
    ("  by the first observer", Metric::DetectionFirstMean),
    ("  by the majority", Metric::DetectionMajorityMean),
    ("  by all observers", Metric::DetectionAllMean),
    ("detection time, p50", Metric::DetectionP50),
    ("detection time, p99", Metric::DetectionP99),
    ("detection time, max", Metric::DetectionMax),
    ("undetected downtime", Metric::UndetectedDowntime),
    ("unmonitored node time", Metric::Unmonitored),
    ("false positives", Metric::FalsePositives),
    ("false positives per node and day", Metric::FalsePositivesPerNodeDay),
    ("false downtime", Metric::FalseDowntime),
    ("wrong opinions", Metric::WrongOpinions),
    ("  mean duration", Metric::WrongOpinionMean),
    ("flaps", Metric::Flaps),
    ("split brain", Metric::SplitBrain),
    ("time without a leader", Metric::Leaderless),
    ("time with several leaders", Metric::TwoLeaders),
    ("elections", Metric::Elections),
    ("unnecessary elections", Metric::UnnecessaryElections),
    ("restarts", Metric::Restarts),
    ("  of working nodes", Metric::UnnecessaryRestarts),
    ("  before the node was back", Metric::RepeatedRestarts),
    ("downtime by restarts", Metric::RestartDowntime),
    ("leaves", Metric::Leaves),
    ("  not noticed", Metric::UnnoticedLeaves),
    ("time until a leave is known, mean", Metric::LeaveMean),
    ("  to all observers", Metric::LeaveAllMean),
    ("joins", Metric::Joins),
    ("time until a join is known, mean", Metric::JoinMean),
    ("failovers", Metric::Failovers),
    ("failover time, mean", Metric::FailoverMean),
    ("failover time, max", Metric::FailoverMax),
    ("failed requests", Metric::FailedRequests),
    ("failed requests per month", Metric::FailedRequestsPerMonth),
    ("runs with a collapse", Metric::CollapsedRuns),
    ("runs that end in one", Metric::UnrecoveredRuns),
    ("start of the first collapse, mean", Metric::CollapseStartMean),
    ("time in collapse", Metric::Collapsed),
    ("requests that needed a retry", Metric::RetriedRequests),
    ("conflicting writes", Metric::ConflictingWrites),
    ("writes that fencing tokens rejected", Metric::RejectedWrites),
    ("messages per second", Metric::MessagesPerSecond),
    ("  busiest node, busiest second", Metric::MessagesPeakPerSecond),
    ("  between regions", Metric::MessagesBetweenRegionsPerSecond),
    ("bytes per second", Metric::BytesPerSecond),
    ("  between regions", Metric::BytesBetweenRegionsPerSecond),
    ("load of busiest / average node", Metric::LoadImbalance),
    ("messages blocked by a partition", Metric::MessagesBlocked),
    ("messages dropped by full queues", Metric::MessagesDropped),
    ("queue wait, mean", Metric::QueueWaitMean),
    ("queue wait, max", Metric::QueueWaitMax),
];

impl RunReport<'_> {
    /// The metrics that apply to this scenario.
    pub(super) fn metrics(&self) -> Vec<Block> {
        let (mut rows, mut above) = (Vec::new(), None);
        for (label, metric) in ROWS {
            let value = self.value(metric);
            if !label.starts_with(' ') {
                above = value;
            } else if value == Some(0.0) || value == above {
                continue;
            }
            let is_about_opinions =
                matches!(metric, Metric::WrongOpinions | Metric::WrongOpinionMean);
            if is_about_opinions && !self.has_other_wrong_opinions() {
                continue;
            }
            rows.extend(self.row(label, metric));
            match metric {
                Metric::FalsePositives => {
                    rows.extend(self.causes(&CAUSES.map(|(cause, count, _)| (cause, count))))
                }
                Metric::WrongOpinions => {
                    rows.extend(self.causes(&CAUSES.map(|(cause, _, count)| (cause, count))))
                }
                Metric::FailedRequests => {
                    rows.extend(self.causes(&FAILURE_CAUSES.map(|cause| (cause.name, cause.total))))
                }
                Metric::MessagesPerSecond => rows.extend(self.message_kinds()),
                _ => (),
            }
        }
        let table = Block::Table(ReportTable::new(&["", "#estimate (95 % interval)"], rows));

        let totals = ROWS.iter().filter(|(_, metric)| metric.formula().is_total());
        let limit = limit_of_zeros(totals.filter_map(|(_, metric)| self.summary.shown(*metric)));
        let note = limit.map(|limit| format!("A count of 0 has an upper limit of {limit}."));
        [table].into_iter().chain(note.map(Block::Note)).collect()
    }

    fn row(&self, label: &str, metric: Metric) -> Option<Vec<String>> {
        let estimate = self.summary.shown(metric)?;
        let format = if metric.is_duration() { format_seconds } else { format_number };
        let value = if estimate.value.is_finite() {
            format_estimate(estimate, format)
        } else {
            "never".to_owned()
        };
        Some(vec![label.to_owned(), value])
    }

    fn causes(&self, causes: &[(&str, Metric)]) -> Vec<Vec<String>> {
        let causes = causes.iter().filter(|(_, metric)| self.total(*metric) > 0.0);
        causes
            .filter_map(|(cause, metric)| self.row(&format!("  because of {cause}"), *metric))
            .collect()
    }

    /// The messages per second of each kind, if there are several.
    fn message_kinds(&self) -> Vec<Vec<String>> {
        let row = |(kind, name): (usize, &&str)| {
            let rate = self.sum_over_runs(|run| run.traffic.sent[kind] as f64)
                / self.sum_over_runs(|run| run.counted_s);
            (rate > 0.0)
                .then(|| vec![format!("  of kind {}", name.replace('_', " ")), format_number(rate)])
        };
        let rows: Vec<_> =
            self.scenario.topology.message_kinds().iter().enumerate().filter_map(row).collect();
        if rows.len() > 1 { rows } else { Vec::new() }
    }
}
