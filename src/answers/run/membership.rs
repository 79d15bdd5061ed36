//! What planned leaves and joins add to the answer and to the main figures.

use hbsim_base::units::{counted, format_number, short_duration, short_number};
use hbsim_sim::results::Metric;

use super::RunReport;
use crate::answers::uncertainty::format_estimate;

impl RunReport<'_> {
    pub(super) fn has_leaves_or_joins(&self) -> bool {
        self.total(Metric::Leaves) + self.total(Metric::Joins) > 0.0
    }

    pub(super) fn membership_sentences(&self) -> Vec<String> {
        let (leaves, unnoticed) = (self.total(Metric::Leaves), self.total(Metric::UnnoticedLeaves));
        let unnoticed = (unnoticed > 0.0).then(|| {
            format!(
                "The cluster does not notice {} of {}.",
                format_number(unnoticed),
                counted(leaves, "leave")
            )
        });
        let leave = self.value(Metric::LeaveMean).map(short_duration).map(|known| {
            match self
                .value(Metric::LeaveAllMean)
                .map(short_duration)
                .filter(|to_all| *to_all != known)
            {
                Some(to_all) => {
                    format!(
                        "A leave is known after {known} on average, and to all observers after \
                        {to_all}."
                    )
                }
                None => format!("A leave is known after {known} on average."),
            }
        });
        let join = self
            .value(Metric::JoinMean)
            .map(|time| format!("A node that joins is marked up after {}.", short_duration(time)));
        [unnoticed, leave, join].into_iter().flatten().collect()
    }

    /// How many there are in a run, and how soon the cluster knows of one.
    pub(super) fn membership_fact(&self, count: Metric, time: Metric) -> Option<String> {
        let per_run = Some(self.total(count) / self.runs()).filter(|count| *count > 0.0)?;
        let time = self
            .summary
            .estimate(time)
            .map(|time| format!(", known after {}", format_estimate(time, short_duration)));
        Some(format!("{} per run{}", short_number(per_run), time.unwrap_or_default()))
    }
}
