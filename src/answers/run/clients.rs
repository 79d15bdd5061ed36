//! What clients and restarts add to the table.

use hbsim_base::units::{counted, short_duration, short_number};
use hbsim_sim::results::Metric;

use super::RunReport;
use crate::answers::clients::{FAILURE_CAUSES, availability_text, request_count};
use crate::answers::uncertainty::format_estimate;

impl RunReport<'_> {
    pub(super) fn collapse_fact(&self) -> Option<String> {
        // Where a backlog could make the cluster collapse, it is news that it does not.
        if self.value(Metric::CollapsedRuns)? == 0.0 {
            return Some("in no run".to_owned());
        }
        let start =
            format_estimate(self.summary.estimate(Metric::CollapseStartMean)?, short_duration);
        let length =
            short_duration(self.total(Metric::Collapsed) / self.total(Metric::CollapsedRuns));
        let at_least = if self.total(Metric::UnrecoveredRuns) > 0.0 { "at least " } else { "" };
        let retries =
            if self.scenario.clients?.retries > 0 { "; retries add to the load" } else { "" };
        Some(format!(
            "most requests fail from {start} on; it lasts {at_least}{length} on average{retries}"
        ))
    }

    /// What became of the writes of an old leader, where it can have any. Conflicts are a finding.
    pub(super) fn writes_fact(&self) -> Option<String> {
        let can_conflict =
            self.scenario.clients?.need_leader() && self.total(Metric::FalsePositives) > 0.0;
        if self.total(Metric::ConflictingWrites) > 0.0 {
            return None;
        }
        match self.per_run(Metric::RejectedWrites) {
            0.0 => can_conflict.then(|| "none conflict".to_owned()),
            rejected => Some(format!(
                "none conflict; fencing tokens reject {} late writes per run",
                request_count(rejected)
            )),
        }
    }

    pub(super) fn failover_fact(&self) -> Option<String> {
        let mut parts = Vec::new();
        if let Some(mean) = self.summary.estimate(Metric::FailoverMean) {
            let max = short_duration(self.value(Metric::FailoverMax)?);
            parts.push(format!("mean {}, max {max}", format_estimate(mean, short_duration)));
            if self.scenario.clients?.local_share > 0.0 {
                parts.push("local clients stay with the old leader".to_owned());
            }
        }
        let unfinished = self.total(Metric::UnfinishedFailovers);
        if unfinished > 0.0 {
            let faults = counted(unfinished, "fault");
            parts.push(format!("after {faults}, requests fail until the run ends"));
        }
        (!parts.is_empty()).then(|| parts.join("; "))
    }

    pub(super) fn failed_requests_fact(&self) -> Option<String> {
        let (rate, failed) =
            (self.scenario.clients?.rate, self.summary.estimate(Metric::FailedRequests)?);
        let retried = match self.total(Metric::RetriedRequests) {
            0.0 => String::new(),
            retried => format!("; {} per run need a retry", request_count(retried / self.runs())),
        };
        if failed.value == 0.0 {
            return Some(format!("none at {rate}{retried}"));
        }
        let (estimate, period) = match self.summary.estimate(Metric::FailedRequestsPerMonth) {
            Some(per_month) => (per_month, "month"),
            None => (failed.scaled(1.0 / self.runs()), "run"),
        };
        let shares =
            FAILURE_CAUSES.iter().map(|cause| (cause.name, self.total(cause.total) / failed.value));
        let shares = shares.filter(|(_, share)| *share >= 0.005);
        let causes: String =
            shares.map(|(name, share)| format!("; {:.0} % from {name}", 100.0 * share)).collect();
        let availability = availability_text(self.value(Metric::Availability)?);
        Some(format!(
            "{} per {period} at {rate}, availability {availability}{causes}{retried}",
            format_estimate(estimate, request_count)
        ))
    }

    pub(super) fn restarts_fact(&self) -> Option<String> {
        let [all, unnecessary, downtime] =
            [Metric::Restarts, Metric::UnnecessaryRestarts, Metric::RestartDowntime]
                .map(|metric| self.per_run(metric));
        (all > 0.0).then(|| {
            let [all, unnecessary, downtime] = [all, unnecessary, downtime].map(short_number);
            format!(
                "{all} per run, {unnecessary} of working nodes; {downtime} node-seconds of downtime"
            )
        })
    }
}
