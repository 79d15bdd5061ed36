//! Suspects a node after several missed heartbeats, or several unanswered probes, in a row.
//!
//! What counts as a miss depends on the protocol and on the settings:
//!
//! - Heartbeats, `count_by = "elapsed"`: a timeout of `misses` intervals since the last arrival.
//! - Heartbeats, `count_by = "ticks"`: a watchdog ticks once per interval, and counts the ticks
//!   before which nothing arrived.
//! - Probes: a miss is a probe that timed out. A reply resets the count (`on_success = "reset"`),
//!   or reduces it by one (`"decrement"`). With `"decrement"`, a node that fails more often than it
//!   replies is found, too.
//!
//! For example, take 3 misses, an interval of 1 s, and a last heartbeat at 10.2 s. By elapsed time,
//! the deadline is 13.2 s. With ticks at whole seconds, the tick at 11 s still sees that heartbeat,
//! so the deadline is 14 s. If the next heartbeat was announced to come after 2 s, that replaces
//! the interval, and the deadline is 16.2 s. `margin` is added to each of them.
//!
//! In the code, `count_by` is set where nodes send heartbeats, and `probe_timeout` and `on_success`
//! are set where nodes are probed.

#[cfg(test)]
mod tests;

use hbsim_base::config::{Keyword, TableReader, default, optional};
use hbsim_base::units::{MinMax, Span, Time};
use serde::{Deserialize, Serialize};

use super::{
    DetectorFacts, HeartbeatTiming, SilenceBeforeSuspicion, SilenceStart, SteadyHeartbeats,
    TimeoutKey,
};
use crate::monitoring::grid_at_or_after;
use crate::protocol::{Detector, HeartbeatArrival, MissedReply};

hbsim_base::table! {
    /// A number of missed heartbeats or failed probes in a row.
    pub struct Misses(heartbeats: HeartbeatTiming) {
        /// How many in a row. Each one more tolerates one more loss and delays detection by an
        /// interval.
        pub misses: u32 = default(3).at_least(1),
        /// Additional time for a late heartbeat.
        pub margin: Span = default(Span::ZERO),
        /// Counts intervals since the last heartbeat, or ticks of a watchdog without one. Not where
        /// nodes are probed.
        count_by: Option<MissCounting> = default(MissCounting::Elapsed) => match count_by {
            _ if heartbeats.probe_timeout.is_some() => None,
            MissCounting::Elapsed if heartbeats.announced.is_some() =>
                Some(MissCounting::Announced),
            _ => Some(count_by),
        },
        /// The time of the first tick after watching starts. Only with `"ticks"`.
        phase: Option<Span> = optional(),
        /// A reply resets the number of failed probes, or reduces it by one. Only where nodes are
        /// probed.
        on_success: Option<OnSuccess> = default(OnSuccess::Reset)
            => heartbeats.probe_timeout.is_some().then_some(on_success),
        #[serde(skip)]
        interval: Span => heartbeats.interval,
        /// How long a reply may take, where nodes are probed.
        #[serde(skip)]
        probe_timeout: Option<Span> => heartbeats.probe_timeout,
        /// The shortest and longest time to the next heartbeat, where heartbeats announce it.
        #[serde(skip)]
        announced: Option<MinMax<Span>> => heartbeats.announced,
    }
    check Misses::check;
}

/// How missed heartbeats are counted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum MissCounting {
    /// By the time since the last arrival.
    Elapsed,
    /// By the ticks of a watchdog.
    Ticks,
    /// By the time since the last arrival, in units of the announced interval.
    #[serde(rename(serialize = "elapsed"), skip_deserializing)]
    Announced,
}

impl Keyword for MissCounting {}

/// What a reply does to the count of misses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum OnSuccess {
    Reset,
    Decrement,
}

impl Keyword for OnSuccess {}

/// What is remembered of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(Rust, packed(4))] // Saves 8 bytes for each pair.
pub struct History {
    /// One field serves two ways of counting, because there is a history for each pair of nodes:
    ///
    /// - `Ticks`: the start of monitoring, from which the ticks are counted.
    /// - `Announced`: the current timeout, stored as `Time::ZERO + timeout`.
    reference: Time,
    /// The last heartbeat. Where nodes are probed: the last reply, or the miss that reached the
    /// limit.
    last: Time,
    /// Unanswered probes that still count, at most [`Misses::misses`].
    misses: u32,
}

impl Misses {
    fn check(&mut self, table: &TableReader<'_>, heartbeats: &HeartbeatTiming) {
        let reject_if_given = |key: &str, reason: &str, help: &str| {
            if table.has(key) {
                table.report(key, format!("`{key}` {reason}"), help);
            }
        };
        if heartbeats.probe_timeout.is_some() {
            for key in ["count_by", "phase"] {
                let help = "leave it out: a miss is a probe that timed out";
                reject_if_given(key, "has no meaning where nodes are probed", help);
            }
            return;
        }

        let help = "leave it out: each heartbeat resets the count of misses";
        reject_if_given("on_success", "has no meaning where nodes send heartbeats", help);
        match self.count_by {
            Some(MissCounting::Ticks) if heartbeats.announced.is_some() => {
                let reason = "ticks are periodic, but here each heartbeat announces when the next \
                    one is due";
                table.report("count_by", reason, "write count_by = \"elapsed\", or leave it out");
            }
            Some(MissCounting::Ticks) => {}
            _ => reject_if_given(
                "phase",
                "needs count_by = \"ticks\"",
                "write count_by = \"ticks\", or leave phase out",
            ),
        }
    }

    /// If misses are counted by ticks, one of the deadlines. All others are whole intervals later.
    pub fn tick_deadline(&self) -> Option<Time> {
        self.counts_ticks().then(|| self.deadline(&self.start(Time::ZERO)))
    }

    /// Whether it counts the ticks of a watchdog.
    pub fn counts_ticks(&self) -> bool {
        self.count_by == Some(MissCounting::Ticks)
    }

    #[inline]
    fn missed_time(&self) -> Span {
        self.missed_time_of(self.interval)
    }

    /// The time in which `misses` heartbeats are missed, if they are due every `period`.
    #[inline]
    fn missed_time_of(&self, period: Span) -> Span {
        period.times(u64::from(self.misses))
    }
}

impl Detector for Misses {
    type History = History;

    fn start(&self, now: Time) -> History {
        let reference = match self.count_by {
            Some(MissCounting::Announced) => Time::ZERO + self.missed_time() + self.margin,
            _ => now,
        };
        History { reference, last: now, misses: 0 }
    }

    #[inline]
    fn heartbeat_received(&self, history: &mut History, arrival: HeartbeatArrival) {
        history.last = arrival.counts_from;
        history.misses = match self.on_success {
            None | Some(OnSuccess::Reset) => 0,
            Some(OnSuccess::Decrement) => history.misses.saturating_sub(1),
        };
    }

    fn next_heartbeat_announced(&self, history: &mut History, period: Span) {
        if self.count_by == Some(MissCounting::Announced) {
            history.reference = Time::ZERO + self.missed_time_of(period) + self.margin;
        }
    }

    #[inline]
    fn reply_missed(&self, history: &mut History, missed: MissedReply) {
        if history.misses < self.misses {
            history.misses += 1;
            if history.misses == self.misses {
                history.last = missed.since;
            }
        }
    }

    fn trusted_again(&self, history: &mut History) {
        history.misses = 0;
    }

    fn has_fixed_timeout(&self) -> bool {
        // If a reply resets the count, the deadline does not depend on earlier replies.
        self.count_by == Some(MissCounting::Elapsed) || self.on_success == Some(OnSuccess::Reset)
    }

    fn silent_since(&self, history: &History) -> Time {
        history.last
    }

    #[inline]
    fn deadline(&self, history: &History) -> Time {
        // Where nodes are probed, only failed probes lead to a suspicion, and silence does not.
        if self.probe_timeout.is_some() {
            return if history.misses < self.misses {
                Time::NEVER
            } else {
                history.last + self.margin
            };
        }

        let counted_from = match self.count_by {
            None | Some(MissCounting::Elapsed) => history.last,
            Some(MissCounting::Announced) => return history.last + history.reference.since_start(),
            Some(MissCounting::Ticks) => {
                let first_tick = history.reference + self.phase.unwrap_or(Span::ZERO);
                grid_at_or_after(first_tick.since_start(), self.interval, history.last)
            }
        };
        counted_from + self.missed_time() + self.margin
    }
}

impl DetectorFacts for Misses {
    fn probes_to_miss(&self) -> Option<u32> {
        self.probe_timeout.map(|_| self.misses)
    }

    fn resets_on_reply(&self) -> bool {
        self.on_success != Some(OnSuccess::Decrement)
    }

    fn time_to_suspicion(&self, _: &SteadyHeartbeats) -> Option<SilenceBeforeSuspicion> {
        let mut silence = SilenceBeforeSuspicion::of(self.missed_time() + self.margin);
        if let Some(probe_timeout) = self.probe_timeout {
            // The last probe only counts as a miss once it has timed out.
            silence.since = SilenceStart::LastAnsweredRequest;
            silence.min += probe_timeout;
            silence.max += probe_timeout;
        } else if self.counts_ticks() {
            // Counting starts with the next tick, which is up to an interval away.
            silence.max += self.interval;
        } else if self.count_by == Some(MissCounting::Announced)
            && let Some(announced) = self.announced
        {
            silence.min = self.missed_time_of(announced.min) + self.margin;
            silence.max = self.missed_time_of(announced.max) + self.margin;
        }
        Some(silence)
    }

    fn timeout_key(&self) -> TimeoutKey {
        match (self.probe_timeout, self.count_by) {
            (None, None | Some(MissCounting::Elapsed)) => TimeoutKey::MissesAndMargin,
            _ => TimeoutKey::Number { key: "detector.misses", step: 1.0 },
        }
    }
}
