//! A number that changes during a run, and its sum over time.
//!
//! For example, if 10 nodes are up and one of them crashes after 60 s, the sum after 100 s is
//! 10 × 60 + 9 × 40 = 960 node-seconds.

use hbsim_base::units::Time;

pub(super) struct Gauge {
    value: u64,
    /// The sum up to `summed_until`.
    nanos: u128,
    summed_until: Time,
}

impl Gauge {
    /// The sum leaves out the warm-up, which ends at `count_from`.
    pub(super) fn new(value: u64, count_from: Time) -> Gauge {
        Gauge { value, nanos: 0, summed_until: count_from }
    }

    #[inline]
    pub(super) fn value(&self) -> u64 {
        self.value
    }

    #[inline]
    pub(super) fn set(&mut self, value: u64, now: Time) {
        if value != self.value {
            self.nanos = self.nanos_until(now);
            self.summed_until = self.summed_until.max(now);
            self.value = value;
        }
    }

    /// Raises the number from now on, or lowers it if `change` is negative.
    #[inline]
    pub(super) fn add(&mut self, change: i64, now: Time) {
        self.set(self.value.checked_add_signed(change).expect("no count is negative"), now);
    }

    /// The sum of the number over all nanoseconds until now.
    #[inline]
    pub(super) fn nanos_until(&self, now: Time) -> u128 {
        let elapsed = now.nanos().saturating_sub(self.summed_until.nanos());
        self.nanos + u128::from(self.value) * u128::from(elapsed)
    }
}
