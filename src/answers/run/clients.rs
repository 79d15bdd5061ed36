//! What clients and restarts add to the answer and to the main figures.

use hbsim_base::units::{counted, percent, short_duration, short_number};
use hbsim_sim::results::Metric;

use super::RunReport;
use crate::answers::clients::{FAILURE_CAUSES, availability_text, main_cause_text, request_count};
use crate::answers::uncertainty::format_estimate;

impl RunReport<'_> {
    /// Whether the scenario is about the consequences of verdicts. A preset is about its timeouts
    /// first.
    pub(super) fn is_about_clients(&self) -> bool {
        self.scenario.clients.is_some() && self.scenario.parameters.is_empty()
    }

    /// The sentences about clients, the most important first.
    pub(super) fn client_sentences(&self) -> Vec<String> {
        if self.scenario.clients.is_none() {
            return Vec::new();
        }
        let failed = self.is_about_clients().then(|| self.failed_sentence());
        let (writes, failover) = (self.writes_sentence(), self.failover_sentence());
        let sentences = if self.has_leaves_or_joins() {
            [writes, failed, failover]
        } else {
            [writes, failover, failed]
        };
        sentences.into_iter().flatten().collect()
    }

    /// Where a backlog could make the cluster collapse, it is news that it does not.
    pub(super) fn no_collapse_sentence(&self) -> Option<String> {
        let has_held = self.value(Metric::CollapsedRuns) == Some(0.0);
        has_held.then(|| "The cluster does not collapse.".to_owned())
    }

    pub(super) fn collapse_fact(&self) -> Option<String> {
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

    fn writes_sentence(&self) -> Option<String> {
        let per_run = |metric| request_count(self.total(metric) / self.runs());
        // Conflicts are a finding.
        if self.total(Metric::ConflictingWrites) > 0.0 || !self.is_about_clients() {
            None
        } else if self.total(Metric::RejectedWrites) > 0.0 {
            let rejected = per_run(Metric::RejectedWrites);
            Some(format!(
                "No writes conflict: fencing tokens reject {rejected} late writes per run."
            ))
        } else {
            let can_conflict =
                self.scenario.clients?.need_leader() && self.total(Metric::FalsePositives) > 0.0;
            let is_killed = self.total(Metric::UnnecessaryRestarts) > 0.0;
            let reason = if is_killed { ": the old leader is stopped in time" } else { "" };
            can_conflict.then(|| format!("No writes conflict{reason}."))
        }
    }

    fn failover_sentence(&self) -> Option<String> {
        // Clients turn to other nodes, but that does not help them.
        if self.total(Metric::CollapsedRuns) > 0.0 {
            return None;
        }
        let (finished, unfinished) =
            (self.total(Metric::Failovers), self.total(Metric::UnfinishedFailovers));
        if finished == 0.0 {
            return (unfinished > 0.0)
                .then(|| "After a fault, requests fail until the run ends.".to_owned());
        }
        let requests = match self.scenario.clients?.local_share {
            0.0 => "Requests",
            1.0 => return None,
            _ => "The requests of clients that are not local",
        };
        let start = match self.value(Metric::FailoverMean)? {
            0.0 => "After a fault, retries go to another node at once".to_owned(),
            mean => format!(
                "{requests} succeed again {} after a fault on average",
                short_duration(mean)
            ),
        };
        // A few faults are only too close to the end of the run.
        Some(match unfinished > 0.1 * finished {
            true => format!(
                "{start}, but not after {} of the faults.",
                percent(unfinished / (finished + unfinished))
            ),
            false => format!("{start}."),
        })
    }

    fn failed_sentence(&self) -> String {
        let (failed, cause) =
            (self.total(Metric::FailedRequests), main_cause_text(|metric| self.total(metric)));
        // A leave can also overload the other nodes.
        let by_leaves = self.total(Metric::FailedRequestsDeployment)
            + self.total(Metric::FailedRequestsOverload);
        let others = if self.total(Metric::Leaves) > 0.0 && by_leaves == 0.0 {
            "Planned leaves cost no requests, but "
        } else {
            ""
        };
        match self.value(Metric::FailedRequestsPerMonth) {
            _ if failed == 0.0 && self.summary.rare_faults.is_empty() => {
                "No request fails.".to_owned()
            }
            _ if failed == 0.0 => "No request fails in these runs.".to_owned(),
            Some(per_month) => {
                format!("{others}{} requests fail per month{cause}.", request_count(per_month))
            }
            None => format!(
                "{others}{} requests fail per run{cause}.",
                request_count(failed / self.runs())
            ),
        }
    }

    pub(super) fn failover_fact(&self) -> Option<String> {
        let times =
            self.summary.estimate(Metric::FailoverMean).zip(self.value(Metric::FailoverMax));
        let times = times.map(|(mean, max)| {
            format!("mean {}, max {}", format_estimate(mean, short_duration), short_duration(max))
        });
        let unfinished = Some(self.total(Metric::UnfinishedFailovers)).filter(|count| *count > 0.0);
        let unfinished = unfinished
            .map(|count| format!("{} lasted until the end of the run", counted(count, "fault")));
        [times, unfinished]
            .into_iter()
            .flatten()
            .reduce(|times, unfinished| format!("{times}; {unfinished}"))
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
        let shares = shares.filter(|(_, share)| (0.005..0.995).contains(share));
        let causes: String =
            shares.map(|(name, share)| format!("; {:.0} % {name}", 100.0 * share)).collect();
        let availability = availability_text(self.value(Metric::Availability)?);
        Some(format!(
            "{} per {period} at {rate}, availability {availability}{causes}{retried}",
            format_estimate(estimate, request_count)
        ))
    }

    pub(super) fn restarts_fact(&self) -> Option<String> {
        let [all, unnecessary, downtime] =
            [Metric::Restarts, Metric::UnnecessaryRestarts, Metric::RestartDowntime]
                .map(|metric| self.total(metric) / self.runs());
        (all > 0.0).then(|| {
            let [all, unnecessary, downtime] = [all, unnecessary, downtime].map(short_number);
            format!(
                "{all} per run, {unnecessary} of working nodes; {downtime} node-seconds of downtime"
            )
        })
    }
}
