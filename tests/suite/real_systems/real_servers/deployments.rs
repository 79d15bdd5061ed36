//! Rolling restarts behind HAProxy, and leaves and joins of Serf.

use hbsim_engine::metrics::RunRecord;
use hbsim_engine::outcome::{Durations, LeavesAndJoins};

use super::agreement::{Estimate, Measured};
use super::{Comparison, Experiment};

/// A rolling restart is over by then. So is the push-pull that repairs gossip which has missed a
/// member.
pub(super) const LONGEST_S: f64 = 70.0;

impl Experiment<'_> {
    pub(super) fn is_deployment(&self) -> bool {
        ["leave", "join", "rolling-leave", "rolling-kill"].contains(&self.fault.as_str())
    }

    pub(super) fn deployment(&self, runs: &[RunRecord]) -> Vec<Comparison> {
        let mean = |of_run: &dyn Fn(&RunRecord) -> f64| {
            Estimate::mean(&Vec::from_iter(runs.iter().map(of_run)))
        };
        let time = |metric, column, of_run: fn(LeavesAndJoins) -> Durations| Comparison {
            metric,
            real: Measured::Mean(self.real(column)),
            simulated: mean(&|run| {
                let (seconds, count) = of_run(run.leaves_and_joins()).seconds_and_count();
                assert_eq!(count, 1.0, "the news reaches every member");
                seconds
            }),
        };
        match self.fault.as_str() {
            "leave" => vec![
                time("mean", |sample| sample.dead_s, |all| all.known),
                time("mean until all know", |sample| sample.all_s, |all| all.known_to_all),
            ],
            "join" => vec![time("mean until all know", |sample| sample.all_s, |all| all.joins)],
            _ => vec![Comparison {
                metric: "failed requests",
                real: Measured::Requests(self.real(|sample| sample.failed)),
                simulated: mean(&|run| run.clients().failed_total()),
            }],
        }
    }
}
