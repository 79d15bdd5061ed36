//! Estimates how long runs will take on this machine, by timing their beginning.
//!
//! For example, if the progress grows by 1 % in 0.2 s, all runs take 20 s.

use std::ops::ControlFlow;
use std::sync::{Arc, OnceLock};

use hbsim_base::error::Error;
use hbsim_sim::runner::{Plan, Progress, RunControl, RunDetails};
use hbsim_sim::single_run::run_together;

/// The first moments say little about the rest, because the nodes and their memory are set up.
const WARM_UP_S: f64 = 0.1;
/// Long enough to even out the noise of a busy machine, and too short to feel like waiting.
const TIMED_S: f64 = 0.2;
/// Fine enough for the progress in a tiny piece of a very long run.
const WORK_OF_A_RUN: u64 = 1 << 40;

/// Seconds since any moment. Only the command line has a clock, so no result can depend on one.
pub(crate) type Clock = fn() -> f64;

/// The seconds that all runs of a group take on one thread.
pub(super) fn seconds_of(plan: &Plan, group: u32, clock: Clock) -> Result<f64, Error> {
    let scenarios = plan.scenarios_of(group)?;
    let runs = plan.replications(group);

    // After the warm-up, `watch` measures how fast the progress grows, extrapolates that
    // to all runs, and stops them.
    let started = clock();
    let after_warm_up = OnceLock::new();
    let estimate = Arc::new(OnceLock::new());
    let estimate_in_callback = Arc::clone(&estimate);
    let watch = move |Progress { share_done, .. }| {
        let now = clock() - started;
        if now < WARM_UP_S {
            return ControlFlow::Continue(());
        }
        let (timed_since, share_before) = *after_warm_up.get_or_init(|| (now, share_done));
        if now - timed_since < TIMED_S || share_done == share_before {
            return ControlFlow::Continue(());
        }
        _ = estimate_in_callback.set((now - timed_since) / (share_done - share_before));
        ControlFlow::Break(())
    };

    let control = RunControl::new(Some(Arc::new(watch))).with_work(WORK_OF_A_RUN);
    control.plan(u64::from(runs) * WORK_OF_A_RUN);
    for run in 0..runs {
        let records =
            run_together(&Vec::from_iter(&scenarios), None, RunDetails::NONE, run, &control);
        if records.is_none() {
            // Either `watch` has stopped the run and left an estimate, or the run has failed.
            return estimate.get().copied().ok_or_else(|| control.reason_to_stop());
        }
    }

    // The runs were so short that all of them have finished.
    Ok(clock() - started)
}
