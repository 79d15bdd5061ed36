//! Simulates batches of runs, and gives each run a number, which selects its seed.
//!
//! The numbers count through all batches of a [`Series`]. If a batch of ten stops after its third
//! run, the next batch begins with number 4. So a change in how many runs one batch uses gives all
//! later batches of that series other seeds.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use hbsim_base::error::Error;

use crate::search::workers::Workers;

#[derive(Clone, Copy)]
pub(super) struct RunId {
    /// In the whole series, counted from 1.
    pub number: u64,
    /// In its batch, counted from 0.
    pub position: usize,
}

pub(super) struct Series<'a> {
    pub workers: Workers<'a>,
    /// Atomic only because the threads of a batch share the series. They never change it.
    runs_used: AtomicU64,
}

impl Series<'_> {
    pub(super) fn new(workers: Workers<'_>) -> Series<'_> {
        Series { workers, runs_used: AtomicU64::new(0) }
    }

    /// Uses up one number, for a run that the caller simulates itself.
    pub(super) fn next_id(&self) -> RunId {
        RunId { number: self.runs_used.fetch_add(1, Relaxed) + 1, position: 0 }
    }

    /// The results of `count` new runs.
    pub(super) fn simulate_all<T: Send>(
        &self,
        count: usize,
        simulate: impl Fn(RunId) -> Result<T, Error> + Sync,
    ) -> Result<Vec<T>, Error> {
        self.simulate_until(count, simulate, |_| false)
    }

    /// The position of the first of `count` new runs for which `simulate` is true.
    pub(super) fn position_of_first_true(
        &self,
        count: usize,
        simulate: impl Fn(RunId) -> Result<bool, Error> + Sync,
    ) -> Result<Option<usize>, Error> {
        Ok(self.simulate_until(count, simulate, |found| *found)?.iter().position(|found| *found))
    }

    /// Tries up to `count` new runs, and stops after the first result that `is_last`.
    fn simulate_until<T: Send>(
        &self,
        count: usize,
        simulate: impl Fn(RunId) -> Result<T, Error> + Sync,
        is_last: impl Fn(&T) -> bool + Sync,
    ) -> Result<Vec<T>, Error> {
        let first = self.runs_used.load(Relaxed) + 1;
        let at = |position| simulate(RunId { number: first + position as u64, position });
        let results = self.workers.until(count, at, is_last)?;
        self.runs_used.fetch_add(results.len() as u64, Relaxed);
        Ok(results)
    }
}
