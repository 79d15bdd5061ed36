//! Reports the progress of runs, and stops them.
//!
//! The engine calls back after a number of events, not after some time. It must not read a clock,
//! and a browser has no second thread that could watch it.
//!
//! Runs end early for two reasons. The user can *interrupt* them, which stops all. Or one run
//! *fails*, which stops those that come after it in the *plan*, the list of all runs of a request.

use std::ops::ControlFlow;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex, MutexGuard};

use hbsim_base::error::Error;

/// How far the simulations of a request are.
#[derive(Clone, Copy, Debug, PartialEq, serde::Serialize)]
pub struct Progress {
    /// The share of the planned work that is done, from 0 to 1. In `tune`, it falls if more runs
    /// become necessary.
    pub share_done: f64,
    /// How many events have been simulated.
    pub events: u64,
}

/// Receives the progress, and says whether to continue.
pub type ProgressCallback = Arc<dyn Fn(Progress) -> ControlFlow<()> + Send + Sync>;

/// Counts the progress of runs, and can stop them. Clones share the counters, and stop together.
#[derive(Clone, Default)]
pub struct RunControl {
    counters: Arc<Counters>,
    is_interrupted: Arc<AtomicBool>,
    /// Why the runs were stopped, unless the user has asked for it.
    failure: Arc<Mutex<Option<Failure>>>,
    /// The run that this clone controls, if it belongs to a plan.
    run: Option<RunOfCell>,
    callback: Option<ProgressCallback>,
    /// The work of one run, in the same unit as the argument of [`RunControl::plan`].
    work_per_run: u64,
    /// See [`RunControl::with_fast_path`].
    pub(crate) no_fast_path: bool,
}

/// A run of a *cell*, which is one of the settings that are compared.
#[derive(Clone, Copy)]
pub struct RunOfCell {
    /// The number of the setting, from 0.
    pub cell: u32,
    /// The number of the run, from 0.
    pub run: u32,
    /// How many runs a single thread would simulate before this one.
    pub position: usize,
}

struct Failure {
    error: Error,
    run: Option<RunOfCell>,
}

#[derive(Default)]
struct Counters {
    events: AtomicU64,
    planned_work: AtomicU64,
    /// A run counts in proportion to its simulated time.
    done_work: AtomicU64,
}

impl RunControl {
    /// The runs call `callback` from time to time.
    pub fn new(callback: Option<ProgressCallback>) -> RunControl {
        RunControl { callback, ..RunControl::default() }
    }

    /// Without the fast path, every message goes through the event queue. This is slower, and gives
    /// the same results.
    pub fn with_fast_path(self, is_used: bool) -> RunControl {
        RunControl { no_fast_path: !is_used, ..self }
    }

    /// The control of runs that each do this much work.
    pub fn with_work(&self, work: u64) -> RunControl {
        RunControl { work_per_run: work, ..self.clone() }
    }

    /// The same control for one run, which is remembered if it fails.
    pub fn for_run(self, run: RunOfCell) -> RunControl {
        RunControl { run: Some(run), ..self }
    }

    /// The first of the runs that have failed. `None` after [`stop`](Self::stop), because an
    /// earlier run might still have failed.
    pub fn failed_run(&self) -> Option<RunOfCell> {
        if self.is_interrupted.load(Relaxed) {
            return None;
        }
        self.lock_failure().as_ref()?.run
    }

    /// Adds work that will be done. Its unit is up to the caller, because only shares are reported.
    pub fn plan(&self, work: u64) {
        self.counters.planned_work.fetch_add(work, Relaxed);
    }

    /// What all runs have done so far.
    pub fn progress(&self) -> Progress {
        let Counters { events, planned_work, done_work } = &*self.counters;
        let share_done = done_work.load(Relaxed) as f64 / planned_work.load(Relaxed).max(1) as f64;
        Progress { share_done: share_done.min(1.0), events: events.load(Relaxed) }
    }

    /// Interrupts all runs.
    pub fn stop(&self) {
        self.is_interrupted.store(true, Relaxed);
    }

    /// Stops the other runs because this one has failed.
    ///
    /// The runs before it in the plan go on, because one of them may fail, too. Its error then
    /// replaces this one. So the same failure is reported with any number of threads.
    pub fn fail(&self, error: Error) {
        let mut failure = self.lock_failure();
        if failure.as_ref().is_none_or(|other| self.precedes(other)) {
            *failure = Some(Failure { error, run: self.run });
        }
    }

    /// Why the runs were stopped.
    pub fn reason_to_stop(&self) -> Error {
        match &*self.lock_failure() {
            Some(failure) if !self.is_interrupted.load(Relaxed) => failure.error.clone(),
            _ => Error::interrupted(),
        }
    }

    /// Reports the progress, and returns whether the runs must stop.
    pub fn must_stop(&self) -> bool {
        if self.lock_failure().as_ref().is_some_and(|failure| !self.precedes(failure)) {
            return true;
        }

        if !self.is_interrupted.load(Relaxed)
            && let Some(callback) = &self.callback
            && callback(self.progress()).is_break()
        {
            self.stop();
        }
        self.is_interrupted.load(Relaxed)
    }

    fn lock_failure(&self) -> MutexGuard<'_, Option<Failure>> {
        self.failure.lock().expect("nothing panics with the lock")
    }

    /// Whether the plan has this run before the one that has failed.
    fn precedes(&self, failure: &Failure) -> bool {
        match (self.run, failure.run) {
            (Some(own), Some(failed)) => own.position < failed.position,
            _ => false,
        }
    }
}

/// After this many events, a run reports its progress and checks whether it must stop.
const EVENTS_BETWEEN_REPORTS: u64 = 1 << 16;

/// What one run has added to the [`RunControl`] so far.
#[derive(Default)]
pub(crate) struct ReportedProgress {
    events: u64,
    work: u64,
}

impl ReportedProgress {
    /// Whether a run that has handled so many events should report again.
    #[inline(always)]
    pub(crate) fn is_outdated(&self, events: u64) -> bool {
        events - self.events >= EVENTS_BETWEEN_REPORTS
    }

    /// Adds the progress since the last report to `control`. `events` is the total of the run so
    /// far, and `share` is the share of its simulated time that has passed.
    pub(crate) fn update(&mut self, events: u64, share: f64, control: &RunControl) {
        let work = (share * control.work_per_run as f64) as u64;
        control.counters.events.fetch_add(events - self.events, Relaxed);
        control.counters.done_work.fetch_add(work - self.work, Relaxed);
        *self = ReportedProgress { events, work };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_error_is_that_of_the_first_run_in_the_plan_even_if_a_later_run_fails_sooner() {
        let all = RunControl::default();
        let [first, second, third] = [0, 1, 2]
            .map(|run| all.clone().for_run(RunOfCell { cell: 0, run, position: run as usize }));

        second.fail(Error::invalid("second"));
        assert!(!first.must_stop());
        assert!(third.must_stop() && all.must_stop());

        first.fail(Error::invalid("first"));
        third.fail(Error::invalid("third"));
        assert_eq!(all.reason_to_stop(), Error::invalid("first"));

        all.stop();
        assert_eq!(all.reason_to_stop(), Error::interrupted());
    }
}
