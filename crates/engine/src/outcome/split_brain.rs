//! Counts the periods in which two nodes vote against each other, while a partition keeps a live
//! node marked down.
//!
//! If another fault has caused the verdict, the partition must outlast the timeout. A shorter one
//! would have split nothing by itself.

use hbsim_base::units::{Span, Time};

use super::measurement::Measurement;

#[derive(Default)]
pub(super) struct SplitBrains {
    pub count: u64,
    pub total: Span,
    since: Option<Time>,
    /// Whether a partition has caused a verdict of the present period.
    is_by_partition: bool,
}

impl SplitBrains {
    #[inline]
    pub(super) fn begin_or_continue(&mut self, is_by_partition: bool, now: Time) {
        self.since.get_or_insert(now);
        self.is_by_partition |= is_by_partition;
    }

    #[inline]
    pub(super) fn end(&mut self, measurement: &Measurement, now: Time) {
        let Some(since) = self.since.take() else { return };
        if self.is_by_partition || now - since > measurement.options.timeout {
            self.count += 1;
            self.total += measurement.counted_span(since, now);
        }
        self.is_by_partition = false;
    }
}
