//! Alternatives with clients: which has the fewest failed requests, and why the others have more.

use super::{Alternatives, Criterion};
use crate::answers::charts::with_margin;
use crate::answers::clients::{FAILURE_CAUSES, main_cause_text, request_count};
use crate::answers::formats::ReportTable;
use crate::answers::setup::list_text;
use crate::base::units::numbers::short_duration;
use crate::model::metrics::Metric;

pub(in crate::answers) const FAILED_PER_MONTH: Criterion = Criterion {
    metric: Metric::FailedRequestsPerMonth,
    label: "failed requests per month",
    format: request_count,
};
const FAILED_PER_RUN: Criterion = Criterion {
    metric: Metric::FailedRequests,
    label: "failed requests per run",
    format: request_count,
};
const FAILOVER: Criterion =
    Criterion { metric: Metric::FailoverMean, label: "mean failover time", format: short_duration };
const LEAVE: Criterion =
    Criterion { metric: Metric::LeaveMean, label: "mean time of a leave", format: short_duration };
const JOIN: Criterion =
    Criterion { metric: Metric::JoinMean, label: "mean time of a join", format: short_duration };

impl Alternatives {
    fn all_have(&self, metric: Metric) -> bool {
        self.all.iter().all(|one| one.metrics.estimate(metric).is_some())
    }

    /// Whether failed requests are the answer. In runs with chosen faults, they would only reflect
    /// that choice.
    pub(in crate::answers) fn is_about_failed_requests(&self) -> bool {
        self.all_have(FAILED_PER_MONTH.metric) && self.all.len() > 1
    }

    /// Whether requests can pile up, so that more nodes mean less load.
    pub(in crate::answers) fn have_backlogs(&self) -> bool {
        self.all_have(Metric::CollapsedRuns)
    }

    /// The minimum, and what happens on both sides of it.
    pub(in crate::answers) fn fewest_failed_sentences(&self) -> Vec<String> {
        let Some([fewest, _]) = self.extremes(FAILED_PER_MONTH, &self.indices()) else {
            return Vec::new();
        };
        if !self.varies(FAILED_PER_MONTH) {
            let range = self.range(FAILED_PER_MONTH, request_count).unwrap_or_default();
            return vec![format!("The number of failed requests per month is {range}.")];
        }
        let failed =
            |index: usize| self.all[index].metrics.value(FAILED_PER_MONTH.metric).unwrap_or(0.0);
        let (best, close): (Vec<usize>, Vec<usize>) =
            fewest.members.iter().partition(|index| failed(**index) == fewest.value);
        let mut sentences = vec![format!(
            "The fewest requests fail with {}: {} per month.",
            self.names(&best),
            request_count(fewest.value)
        )];
        if !close.is_empty() {
            let names: Vec<&str> =
                close.iter().map(|index| self.all[*index].name.as_str()).collect();
            let names = if names.len() <= 3 && !names[0].contains(',') {
                list_text(&names)
            } else {
                self.names(&close)
            };
            sentences.push(format!("The result is not measurably worse with {names}."));
        }
        for end in [0, self.all.len() - 1].into_iter().filter(|end| !fewest.members.contains(end)) {
            let one = &self.all[end];
            let cause = main_cause_text(|metric| one.metrics.value(metric).unwrap_or(0.0));
            sentences.push(format!(
                "With {}, {} fail{cause}.",
                one.name,
                request_count(failed(end))
            ));
        }
        sentences
    }

    /// What differs in deployments and for the clients, if all alternatives have these.
    pub(super) fn client_sentences(&self) -> Vec<String> {
        let warning = |metric, text: &str| {
            let affected = self.matching(|metrics| metrics.has_any(metric));
            (!affected.is_empty()).then(|| format!("{text} ({}).", self.names(&affected)))
        };
        let range = |criterion: Criterion| {
            self.range(criterion, criterion.format)
                .filter(|_| self.all_have(criterion.metric) && self.varies(criterion))
        };
        let has_collapse = self.all.iter().any(|one| one.metrics.has_any(Metric::CollapsedRuns));
        let sentences = [
            range(LEAVE).map(|range| format!("A leave is known on average after {range}.")),
            range(JOIN).map(|range| format!("A node that joins is marked up after {range}.")),
            warning(Metric::RepeatedRestarts, "Nodes are restarted again before they are back"),
            warning(Metric::ConflictingWrites, "An old leader accepts conflicting writes"),
            range(FAILED_PER_RUN)
                .map(|range| format!("The number of failed requests per run is {range}.")),
            range(FAILOVER)
                .filter(|_| !has_collapse)
                .map(|range| format!("Requests succeed again on average after {range}.")),
        ];
        sentences.into_iter().flatten().collect()
    }

    /// Failover time, failed requests by cause, and conflicting writes, for those that have
    /// clients.
    pub(super) fn clients_table(&self, shown: &[usize]) -> Option<ReportTable> {
        let has_clients = |index: &usize| self.estimate(*index, FAILED_PER_RUN).is_some();
        let shown: Vec<usize> = shown.iter().copied().filter(has_clients).collect();
        if shown.is_empty() {
            return None;
        }
        let per_month = self.all_have(FAILED_PER_MONTH.metric);
        let (failed, period) = if per_month {
            (FAILED_PER_MONTH.metric, "month")
        } else {
            (Metric::FailedRequests, "run")
        };
        let mut counts: Vec<(&str, Metric)> = FAILURE_CAUSES
            .iter()
            .map(|cause| (cause.heading, if per_month { cause.per_month } else { cause.total }))
            .collect();
        counts.push(("#conflicting\nwrites\nper run", Metric::ConflictingWrites));
        counts.retain(|(_, metric)| self.all.iter().any(|one| one.metrics.has_any(*metric)));
        let total = format!("#failed\nrequests\nper {period}");
        let columns = ["#failover\ntime, mean", &total]
            .into_iter()
            .chain(counts.iter().map(|(name, _)| *name));
        Some(self.table(&shown, &columns.collect::<Vec<_>>(), |one| {
            let is_unfinished = one.metrics.has_any(Metric::UnfinishedFailovers)
                && !one.metrics.has_any(Metric::Failovers);
            let mut cells = vec![
                if is_unfinished {
                    "never".to_owned()
                } else {
                    one.cell(FAILOVER.metric, |mean| short_duration(mean.value))
                },
                one.cell(failed, |count| with_margin(count, request_count)),
            ];
            cells.extend(
                counts
                    .iter()
                    .map(|(_, metric)| one.cell(*metric, |count| request_count(count.value))),
            );
            cells
        }))
    }
}
