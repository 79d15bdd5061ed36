//! The rows of the table about leaders and elections, and times that are given per fault.

use hbsim_base::units::{percent, short_duration, short_number};
use hbsim_sim::model::FaultConfig;
use hbsim_sim::results::Metric;

use super::RunReport;

impl RunReport<'_> {
    pub(super) fn elections_fact(&self) -> Option<String> {
        let elections = self.value(Metric::Elections).filter(|count| *count > 0.0)?;
        let unnecessary = match self.total(Metric::UnnecessaryElections) {
            0.0 => "none".to_owned(),
            count => percent(count / elections),
        };
        let per_run = short_number(elections / self.runs());
        Some(format!("{per_run} per run, {unnecessary} of them while the leader is alive"))
    }

    /// How long the cluster has no leader, and how long it has two.
    pub(super) fn leaders_fact(&self) -> Option<String> {
        let two = match self.value(Metric::TwoLeaders)? {
            0.0 => "never two at once".to_owned(),
            total => format!("two at once for {}", self.time_per_fault(total)),
        };
        Some(match self.leaderless_by_faults() {
            0.0 => two,
            total => format!("missing for {}; {two}", self.time_per_fault(total)),
        })
    }

    /// The time without a leader. If only crashes can cause it, the first election is left out: it
    /// belongs to none.
    fn leaderless_by_faults(&self) -> f64 {
        self.sum_over_runs(|run| {
            let leadership = run.leadership();
            let at_start =
                if self.only_crashes_matter() { leadership.first_election_nanos } else { 0 };
            leadership.leaderless_nanos.saturating_sub(at_start) as f64 / 1e9
        })
    }

    fn only_crashes_matter(&self) -> bool {
        self.total(Metric::Crashes) > 0.0 && self.total(Metric::WrongOpinions) == 0.0
    }

    /// A total time per partition or crash if nothing else can cause it, and otherwise as a share
    /// of all time.
    pub(super) fn time_per_fault(&self, total: f64) -> String {
        /// A smaller share has too many zeros to be read.
        const SMALLEST_SHARE: f64 = 1e-5;
        let (crashes, share) =
            (self.total(Metric::Crashes), total / self.sum_over_runs(|run| run.counted_s));
        if self.has_only_partitions()
            && self.partitions() > 0.0
            && !self.scenario.network.can_lose_messages()
        {
            format!("{} per partition", short_duration(total / self.partitions()))
        } else if self.only_crashes_matter() {
            format!("{} per crash", short_duration(total / crashes))
        } else if share < SMALLEST_SHARE {
            format!("{} per run", short_duration(total / self.runs()))
        } else {
            format!("{} of the time", percent(share))
        }
    }

    /// Whether there are faults, and all are partitions.
    fn has_only_partitions(&self) -> bool {
        let faults = &self.scenario.faults;
        !faults.is_empty() && faults.iter().map(FaultConfig::kind).all(|kind| kind == "partition")
    }

    /// The number of partitions that began after the warm-up, in all runs.
    pub(super) fn partitions(&self) -> f64 {
        self.sum_over_runs(|run| run.outcome.partitions as f64)
    }
}
