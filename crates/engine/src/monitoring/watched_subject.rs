//! What an observer knows of one subject. The header of `monitoring.rs` shows how that changes.

use hbsim_base::units::Time;

use crate::protocol::{Detector, Opinion};

/// What an observer knows of a subject. `H` is what the detector remembers of its heartbeats.
///
/// The observer *hears* of the subject through a heartbeat, or through the close of its connection.
/// A close counts as sent at the time of the crash.
pub(super) struct WatchedSubject<H> {
    pub history: H,
    /// If `was_heard`: when the newest heartbeat or close was sent. Otherwise: when watching began.
    pub newest_sent: Time,
    /// The pending check, or [`Time::NEVER`]. Any other scheduled check is outdated and does
    /// nothing.
    pub next_check: Time,
    pub opinion: Opinion,
    was_heard: bool,
    /// This struct exists for each pair that can be watched, even while it is not.
    pub is_watched: bool,
}

impl<H> WatchedSubject<H> {
    /// A trusted subject of which nothing has been heard since `start`.
    pub(super) fn new(history: H, start: Time) -> Self {
        WatchedSubject {
            history,
            newest_sent: start,
            next_check: Time::NEVER,
            opinion: Opinion::Trusted,
            was_heard: false,
            is_watched: true,
        }
    }

    pub(super) fn unwatched(detector: &impl Detector<History = H>) -> Self {
        WatchedSubject {
            is_watched: false,
            ..WatchedSubject::new(detector.start(Time::ZERO), Time::ZERO)
        }
    }

    #[inline(always)]
    pub(super) fn opinion_if_watched(&self) -> Option<Opinion> {
        self.is_watched.then_some(self.opinion)
    }

    /// The observer hears a heartbeat or a close that was sent at this time.
    #[inline(always)]
    pub(super) fn hear(&mut self, sent: Time) {
        self.newest_sent = sent;
        self.was_heard = true;
    }

    /// When the newest heartbeat or close was sent.
    #[inline(always)]
    pub(super) fn last_heard(&self) -> Option<Time> {
        self.was_heard.then_some(self.newest_sent)
    }

    /// Messages sent from this time on could have ended the silence.
    #[inline]
    pub(super) fn silent_from(&self) -> Time {
        if self.was_heard { self.newest_sent.just_after() } else { self.newest_sent }
    }

    /// Whether a heartbeat that was sent at this time is no newer than what the observer has heard.
    #[inline(always)]
    pub(super) fn is_overtaken(&self, sent: Time) -> bool {
        self.was_heard && sent <= self.newest_sent
    }

    /// Replaces the pending check. Always returns `Some(time)`, which is how the callers ask the
    /// event loop for a check.
    #[inline(always)]
    #[must_use = "the check only runs if the event loop learns of it"]
    pub(super) fn plan_check(&mut self, time: Time) -> Option<Time> {
        self.next_check = time;
        Some(time)
    }

    #[inline(always)]
    pub(super) fn cancel_check(&mut self) {
        self.next_check = Time::NEVER;
    }
}
