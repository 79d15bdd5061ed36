//! The cause of a silence is whatever kept away most of the heartbeats that were due.
//!
//! For example, the last heartbeat that an observer read was sent at 10 s, and it gives up at 15 s:
//!
//! ```text
//! due at     11 s     12 s     13 s      14 s      15 s
//! fate       lost     late     blocked   blocked   blocked      the cause is the partition
//! ```
//!
//! It would not do to count messages. A paused node may have only one timer, however long the pause
//! lasts, and one probe can be several messages.

use std::cmp::Reverse;
use std::ops::Range;

use hbsim_base::units::{Span, Time};

use super::causes::Causes;
use super::run_outcome::Cause;
use crate::protocol::NodeId;
use crate::protocol::properties::Heartbeats;

/// In a longer silence, each of these stands for several heartbeats.
const MOST_HEARTBEATS: usize = 64;

/// The heartbeats that were due during one silence.
pub(crate) struct DueHeartbeats<'a> {
    causes: &'a Causes,
    /// The first one was due one `interval` after this time.
    start: Time,
    interval: Span,
    gap_after_failure: Span,
    count: usize,
    fates: [Fate; MOST_HEARTBEATS],
}

/// What became of a heartbeat. If several fates apply, the first one counts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Fate {
    SubjectWasDown,
    KeptAway(Cause),
    /// It was probably not sent, because its sender still waited for an earlier one.
    HeldUp(Cause),
    Hindered(Cause),
    /// Nothing happened to it, so it was only late.
    Late,
}

impl DueHeartbeats<'_> {
    pub(super) fn new<'a>(
        causes: &'a Causes,
        heartbeats: &Heartbeats,
        subject: NodeId,
        silence: Range<Time>,
    ) -> DueHeartbeats<'a> {
        let length = silence.end.nanos().saturating_sub(silence.start.nanos());
        let interval = heartbeats.interval.nanos().max(length / MOST_HEARTBEATS as u64 + 1);
        let mut due = DueHeartbeats {
            causes,
            start: silence.start,
            interval: Span::from_nanos(interval),
            gap_after_failure: heartbeats.gap_after_failure,
            count: (length / interval).max(1) as usize,
            fates: [Fate::Late; MOST_HEARTBEATS],
        };
        for period in causes.downtimes.since(subject, silence.start) {
            due.mark(due.due_by(period.start)..due.due_by(period.end), Fate::SubjectWasDown);
        }
        due
    }

    /// A message that was sent at this time is lost, or waits in a queue.
    pub(crate) fn kept_away(&mut self, sent: Time, cause: Cause) {
        let position = self.nearest_to(sent);
        self.mark(position..position + 1, Fate::KeptAway(cause));
        self.held_up(sent..sent.saturating_add(self.gap_after_failure), cause);
    }

    /// No heartbeat of this period could get through.
    pub(crate) fn all_kept_away(&mut self, period: &Range<Time>, cause: Cause) {
        self.mark(self.due_by(period.start)..self.due_by(period.end), Fate::KeptAway(cause));
    }

    /// A node was paused when it should have sent or read a message of this time.
    pub(crate) fn met_pause(&mut self, node: NodeId, time: Time, cause: Cause) {
        match self.causes.pauses.since(node, time).first() {
            // A message can be on its way when the pause begins.
            Some(pause) if pause.start < time.saturating_add(self.interval) => {
                self.kept_away(time, cause);
                self.all_kept_away(pause, cause);
            }
            _ => self.hindered(time, cause),
        }
    }

    /// Something happened at this time that seldom costs a heartbeat, such as a brief pause.
    pub(crate) fn hindered(&mut self, time: Time, cause: Cause) {
        let position = self.nearest_to(time);
        self.mark(position..position + 1, Fate::Hindered(cause));
    }

    /// This cause explains the heartbeats of a period, unless more is known about them.
    pub(crate) fn held_up(&mut self, period: Range<Time>, cause: Cause) {
        // The heartbeat that is nearest to the end of the period is not held up any more.
        let end = Time::from_nanos(period.end.nanos().saturating_sub(self.interval.nanos() / 2));
        self.mark(self.nearest_to(period.start)..self.due_by(end), Fate::HeldUp(cause));
    }

    /// The most frequent cause, or the first of those in a tie. `None` if most were only late.
    pub(crate) fn main_cause(&self) -> Option<Cause> {
        let mut counts = [0_u8; Cause::ALL.len()];
        for fate in &self.fates[..self.count] {
            let cause = match *fate {
                Fate::SubjectWasDown => Cause::StartUp,
                Fate::KeptAway(cause) | Fate::HeldUp(cause) | Fate::Hindered(cause) => cause,
                Fate::Late => Cause::Latency,
            };
            counts[cause as usize] += 1;
        }
        let main = Cause::ALL.into_iter().min_by_key(|cause| Reverse(counts[*cause as usize]));
        main.filter(|cause| *cause != Cause::Latency)
    }

    fn mark(&mut self, positions: Range<usize>, fate: Fate) {
        for position in positions {
            self.fates[position] = self.fates[position].min(fate);
        }
    }

    /// How many of the heartbeats were due by this time.
    fn due_by(&self, time: Time) -> usize {
        let elapsed = time.nanos().saturating_sub(self.start.nanos());
        (elapsed / self.interval.nanos()).min(self.count as u64) as usize
    }

    /// The position of the heartbeat that was due nearest to this time.
    fn nearest_to(&self, time: Time) -> usize {
        let half_interval = Span::from_nanos(self.interval.nanos() / 2);
        self.due_by(time.saturating_add(half_interval)).saturating_sub(1)
    }
}
