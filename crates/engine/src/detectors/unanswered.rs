//! Suspects a node if a probe has been unanswered for a fixed time, as Ceph, Redis Cluster and
//! websockets do.
//!
//! Any reply ends the wait, even one after the `probe_timeout` of the topology. So that key only
//! says when the detector hears of a missing reply.
//!
//! For example, with a timeout of 20 s, the probe of 10 s is answered and that of 15 s is not. The
//! node is suspected at 35 s, however many probes follow.

use hbsim_base::config::{TableReader, required};
use hbsim_base::units::{Span, Time};

use super::{
    DetectorFacts, HeartbeatTiming, SilenceBeforeSuspicion, SilenceStart, SteadyHeartbeats,
    TimeoutKey,
};
use crate::protocol::{Detector, HeartbeatArrival, MissedReply};

hbsim_base::table! {
    /// A fixed timeout after the first probe without a reply. A late reply still ends it.
    pub struct Unanswered(heartbeats: HeartbeatTiming) {
        /// The time from the first unanswered probe until the node is suspected; at least the
        /// `probe_timeout` of the topology.
        pub timeout: Span = required("20s").above(0),
        #[serde(skip)]
        interval: Span => heartbeats.interval,
    }
    check Unanswered::check;
}

/// What is remembered of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum History {
    /// When the last reply arrived.
    Answered(Time),
    /// When the first probe after that was sent.
    Waiting(Time),
}

impl Unanswered {
    fn check(&mut self, table: &TableReader<'_>, heartbeats: &HeartbeatTiming) {
        match heartbeats.probe_timeout {
            None => table.report(
                "kind",
                "this topology sends no probes that could be unanswered",
                "write kind = \"timeout\", or use a topology that probes: \"pull\", or \"peers\" \
                 with direction = \"pull\"",
            ),
            Some(probe_timeout) if probe_timeout > self.timeout => table.report(
                "timeout",
                format!(
                    "a missing reply is only noticed after the probe_timeout of \
                    {probe_timeout}"
                ),
                format!("write probe_timeout = \"{}\" in [topology]", self.timeout),
            ),
            Some(_) => (),
        }
    }
}

impl Detector for Unanswered {
    type History = History;

    fn start(&self, now: Time) -> History {
        History::Answered(now)
    }

    fn heartbeat_received(&self, history: &mut History, arrival: HeartbeatArrival) {
        *history = History::Answered(arrival.counts_from);
    }

    fn reply_missed(&self, history: &mut History, missed: MissedReply) {
        if let History::Answered(_) = history {
            *history = History::Waiting(missed.requested_at);
        }
    }

    fn counts_late_replies(&self) -> bool {
        true
    }

    /// After a reply, the deadline is always `NEVER`, so earlier replies do not matter.
    fn has_fixed_timeout(&self) -> bool {
        true
    }

    fn silent_since(&self, history: &History) -> Time {
        let (History::Answered(time) | History::Waiting(time)) = *history;
        time
    }

    fn deadline(&self, history: &History) -> Time {
        match *history {
            History::Answered(_) => Time::NEVER,
            History::Waiting(requested_at) => requested_at + self.timeout,
        }
    }
}

impl DetectorFacts for Unanswered {
    fn probes_to_miss(&self) -> Option<u32> {
        Some(1)
    }

    fn time_to_suspicion(&self, _: &SteadyHeartbeats) -> Option<SilenceBeforeSuspicion> {
        // The first unanswered probe is sent one interval after the last answered one.
        let silence = self.interval + self.timeout;
        Some(SilenceBeforeSuspicion {
            since: SilenceStart::LastAnsweredRequest,
            min: silence,
            max: silence,
        })
    }

    fn timeout(&self) -> Option<Span> {
        Some(self.timeout)
    }

    fn timeout_key(&self) -> TimeoutKey {
        TimeoutKey::Duration("detector.timeout")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_timeout_starts_with_the_first_probe_after_the_last_reply() {
        let at = |second| Time::ZERO + Span::from_secs(second);
        let detector = Unanswered { timeout: Span::from_secs(10), interval: Span::SECOND };
        // There is one probe per second: `+` is a reply, and `-` a miss.
        for (probes, deadline) in [
            ("++", Time::NEVER),
            ("+-", at(12)),
            ("+---", at(12)),
            ("--+", Time::NEVER),
            ("-+--", at(13)),
        ] {
            let mut history = detector.start(Time::ZERO);
            for (second, probe) in (1..).zip(probes.chars()) {
                let sent = at(second);
                let end = at(second + 1);
                if probe == '+' {
                    let arrival = HeartbeatArrival {
                        sent,
                        arrived: end,
                        counts_from: end,
                        exchange_started: sent,
                    };
                    detector.heartbeat_received(&mut history, arrival);
                } else {
                    detector
                        .reply_missed(&mut history, MissedReply { requested_at: sent, since: end });
                }
            }
            assert_eq!(detector.deadline(&history), deadline, "{probes}");
        }
    }
}
