//! Simulates trials on all cores, with the results that one core would give.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use hbsim_base::error::{Error, ErrorKind};
use hbsim_sim::runner::{RunControl, lock, on_threads};

/// The threads that simulate, and what stops them.
#[derive(Clone, Copy)]
pub(crate) struct Workers<'a> {
    pub control: &'a RunControl,
    pub threads: usize,
}

impl Workers<'_> {
    /// Simulates the trials `0..count`, and returns their results in that order. It stops after the
    /// first result for which `is_last` is true, or with the first error. Other threads may have
    /// begun later trials by then, whose results are dropped.
    pub(crate) fn until<T: Send>(
        self,
        count: usize,
        trial: impl Fn(usize) -> Result<T, Error> + Sync,
        is_last: impl Fn(&T) -> bool + Sync,
    ) -> Result<Vec<T>, Error> {
        let next = AtomicUsize::new(0);
        let first_unneeded = AtomicUsize::new(count);
        let results = Mutex::new(BTreeMap::new());

        on_threads(self.threads.min(count), || {
            loop {
                let number = next.fetch_add(1, Relaxed);
                if number >= first_unneeded.load(Relaxed) {
                    return;
                }
                let result = trial(number);
                if result.is_err() || result.as_ref().is_ok_and(&is_last) {
                    first_unneeded.fetch_min(number + 1, Relaxed);
                }
                lock(&results).insert(number, result);
            }
        });

        let results = std::mem::take(&mut *lock(&results));
        let needed: Result<_, Error> =
            results.into_values().take(first_unneeded.into_inner()).collect();
        // Only now is it known which failure of a protocol is the first.
        if let Err(error) = &needed
            && error.kind() == ErrorKind::InvalidInput
        {
            self.control.fail(error.clone());
        }
        needed
    }
}
