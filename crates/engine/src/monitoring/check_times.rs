//! When an observer notices that a deadline has passed.
//!
//! The [`CheckSchedule`] has three modes. For a deadline at 10 s:
//!
//! - `Timer`: just after 10 s.
//! - `Scan`: with the observer's next scan. Each observer can have its own *phase*: one that scans
//!   every 4 s from 1 s on notices it at 13 s.
//! - `Bucket`: at the next multiple of a width, which is the same moment for all observers. With a
//!   width of 3 s, that is 12 s.

use hbsim_base::units::{Span, Time};

use super::policy::{CheckSchedule, grid_at_or_after};
use crate::node_order::{NodeIndex, NodeOrder};
use crate::protocol::{RandomPurpose, RandomStreams};

pub(super) struct CheckTimes {
    schedule: CheckSchedule,
    /// The time of each observer's first scan, measured from the start of the run. Empty unless
    /// deadlines are checked by scans.
    phases: Vec<Span>,
    random_streams: RandomStreams,
}

impl CheckTimes {
    pub(super) fn new(schedule: CheckSchedule, nodes: u32, random_streams: RandomStreams) -> Self {
        let scanners = if matches!(schedule, CheckSchedule::Scan { .. }) { nodes } else { 0 };
        CheckTimes { schedule, phases: vec![Span::ZERO; scanners as usize], random_streams }
    }

    /// An observer has started. `generation` counts its restarts.
    pub(super) fn observer_started(
        &mut self,
        node_order: &NodeOrder,
        observer: NodeIndex,
        generation: u32,
        now: Time,
    ) {
        let CheckSchedule::Scan { interval, phase } = self.schedule else { return };

        // Without a fixed phase, each new process draws its own.
        self.phases[observer] = match phase {
            Some(phase) => phase,
            None => {
                let streams = self.random_streams.of(RandomPurpose::Scan);
                let mut random =
                    streams.at(node_order.random_stream_id(observer), u64::from(generation));
                (now + interval.fraction(random.fraction())).since_start()
            }
        };
    }

    /// When the observer first notices that `deadline` has passed.
    pub(super) fn first_check_after(&self, observer: NodeIndex, deadline: Time) -> Time {
        match self.schedule {
            CheckSchedule::Timer => deadline.just_after(),
            CheckSchedule::Scan { .. } => self.scan_at_or_after(observer, deadline.just_after()),
            CheckSchedule::Bucket(width) => {
                grid_at_or_after(Span::ZERO, width, deadline.just_after())
            }
        }
    }

    /// The first scan of an observer that is not before `time`. Without scans, that is `time`.
    pub(super) fn scan_at_or_after(&self, observer: NodeIndex, time: Time) -> Time {
        let CheckSchedule::Scan { interval, .. } = self.schedule else { return time };
        grid_at_or_after(self.phases[observer], interval, time)
    }
}
