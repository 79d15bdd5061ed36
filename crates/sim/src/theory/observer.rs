//! When an observer suspects a node that has stopped sending heartbeats.
//!
//! Take a heartbeat every 1 s, a timeout of 3 s and a latency of 0.1 s. The observer suspects the
//! node 3.1 s after the last heartbeat was sent. At the crash, that heartbeat has an *age* of 0 to
//! 1 s. So the detection time is 2.1 s at the earliest, 2.6 s on average and 3.1 s at the latest.
//!
//! An *obstacle* is something in the scenario that these formulas do not cover. The user then sees
//! the text of the first obstacle instead of a prediction.

use hbsim_base::units::Span;
use hbsim_engine::detectors::DetectorKind;
use hbsim_engine::faults::FaultConfig;
use hbsim_engine::monitoring::{CheckSchedule, HeartbeatTimestamp};
use hbsim_engine::protocol::Latency;
use hbsim_engine::topologies::Phase;

use super::heartbeat_gap::HeartbeatGap;
use super::sum::Sum;
use super::timeout::{TimeoutModel, TimeoutStart};
use super::{MinMeanMax, expected_crashes, latency_range};
use crate::scenario::{Scenario, steady_heartbeats};

/// The parts of the detection time of one observer, in seconds:
///
/// detection time = timeout + latency of the last heartbeat − its age at the crash + wait for the
/// next check
pub(super) struct Observer<'a> {
    scenario: &'a Scenario,
    pub(super) timeout: TimeoutModel,
    /// The minimum, mean and maximum latency.
    pub(super) latency: MinMeanMax,
    /// The time between two heartbeats.
    pub(super) gap: HeartbeatGap,
    /// The time between two checks; 0 if a timer expires exactly at the deadline.
    pub(super) check_interval: f64,
    /// How long a suspicion must last before the node is declared dead.
    pub(super) confirmation: f64,
    /// The longest random time that is added to `confirmation`.
    pub(super) confirmation_jitter: f64,
    /// The probability that a heartbeat is lost, or a probe or its reply.
    pub(super) loss: f64,
}

impl Observer<'_> {
    /// The observer of a scenario, or why there is no formula.
    pub(super) fn of(scenario: &Scenario) -> Result<Observer<'_>, String> {
        let gap = HeartbeatGap::of(scenario)?;
        let policy = scenario.verdict.policy.ok_or("the protocol has its own failure detection")?;
        let observer = Observer {
            scenario,
            timeout: TimeoutModel::of(scenario)?,
            latency: latency_range(scenario),
            gap,
            check_interval: scenario.detector.check.period().seconds(),
            confirmation: policy.confirm_after.seconds(),
            confirmation_jitter: policy.confirm_jitter.seconds(),
            loss: steady_heartbeats(scenario).loss,
        };

        if let Some(why) = observer.network_obstacle().or_else(|| observer.detector_obstacle()) {
            return Err(why.to_owned());
        }
        if let Some(why) = observer.fault_obstacle() {
            return Err(why);
        }
        Ok(observer)
    }

    /// The minimum detection time of a node that was trusted when it crashed.
    pub(super) fn earliest(&self) -> Sum {
        Sum::of(self.timeout.formula, self.timeout.min)
            .plus("latency", self.latency_term().min)
            .minus(self.gap.name(), self.gap.max)
            .plus("jitter", self.jitter_term().min)
            .plus("confirmation", self.confirmation)
    }

    /// The maximum detection time.
    pub(super) fn latest(&self) -> Sum {
        Sum::of(self.timeout.formula, self.timeout.max)
            .plus("latency", self.latency_term().max)
            .plus("jitter", self.jitter_term().max)
            .plus("check interval", self.check_interval)
            .plus("confirmation", self.confirmation + self.confirmation_jitter)
    }

    /// The mean detection time, or why it is not known. It is a lower limit if nodes may already be
    /// marked down when they crash, because their detection time is zero and not negative.
    pub(super) fn mean(&self) -> Result<Sum, &'static str> {
        // The formula below only covers losses that are independent of each other, and an observer
        // that forgets all of them with the next heartbeat.
        let is_memoryless = self.scenario.detector.kind.implementation().resets_on_reply()
            && self.scenario.network.default.bursts.is_none()
            && !self.scenario.verdict.policy.is_some_and(|policy| policy.requires_recovery());
        if !is_memoryless && !self.trusts_live_nodes() {
            return Err("heartbeats that were lost long before the crash may still count");
        }

        let mut crashes = self.scenario.faults.iter().filter(|fault| fault.is_crash());
        if let Some(why) = crashes.find_map(|crash| self.crash_time_obstacle(crash)) {
            return Err(why);
        }

        // A heartbeat is as good as lost if its timeout has expired when it arrives.
        let mut loss = self.loss;
        if self.scenario.detector.timestamp == HeartbeatTimestamp::Sent
            && self.latency.max > self.timeout.min
        {
            loss += (1.0 - loss) * self.scenario.network.default.latency.tail(self.timeout.min);
        }
        if loss >= 1.0 {
            return Err("every heartbeat arrives after its timeout");
        }

        let age_name = if self.gap.equals_interval {
            "interval / 2"
        } else {
            "mean age of the last heartbeat"
        };
        let (wait_name, wait) = match self.wait_after_tick() {
            Some(wait) => ("time from a tick to the next check", wait),
            None => ("check interval / 2", self.check_interval / 2.0),
        };

        // On average, loss / (1 − loss) heartbeats in a row are lost just before the crash. Each
        // makes the timeout start one interval sooner.
        Ok(Sum::of(self.timeout.formula, f64::midpoint(self.timeout.min, self.timeout.max))
            .plus("latency", self.latency_term().mean)
            .minus(age_name, self.gap.mean_age)
            .plus("jitter", self.jitter_term().mean)
            .minus("interval × loss / (1 − loss)", self.gap.mean * loss / (1.0 - loss))
            .plus(wait_name, wait)
            .plus("confirmation", self.confirmation + self.confirmation_jitter / 2.0))
    }

    /// Whether heartbeats are neither lost nor so late that a live node is suspected.
    pub(super) fn trusts_live_nodes(&self) -> bool {
        /// Less than the nanosecond by which `at_deadline = "late"` shortens the timeout.
        const ROUNDING_ERROR: f64 = 0.5e-9;
        // In the worst case, a heartbeat with the shortest latency starts the timeout, and the next
        // one follows after the longest gap and has the longest latency. It is still in time if
        //
        //     timeout + shortest latency − longest gap ≥ longest latency
        //
        // The left side is `earliest`, which also has the terms for probes and for a confirmation.
        self.loss == 0.0 && self.earliest().value + ROUNDING_ERROR >= self.latency.max
    }

    /// Whether the timeout that starts with the run may expire before any heartbeat has arrived.
    pub(super) fn may_miss_first_heartbeat(&self) -> bool {
        let is_probed = self.scenario.heartbeat_timing().probe_timeout.is_some();
        let latencies = if is_probed { 2.0 } else { 1.0 };
        self.gap.max + latencies * self.latency.max > self.timeout.min + self.confirmation
    }

    /// The time from the sending of the last heartbeat to the start of the timeout. It is negative
    /// if the timeout starts with a probe, which is sent one latency before its reply.
    ///
    /// A handshake delays the last answered probe by a round trip, but at a fixed rate the next
    /// probe does not begin any later. So the start of the timeout moves two latencies back:
    ///
    /// ```text
    /// latencies    −3          −2          −1           0           1
    /// observer   connects              sends probe              gets reply
    /// node                   accepts                 replies
    ///
    /// ProbeSent     ●◄──────────────────────○
    /// HeartbeatArrived                      ●◄──────────────────────○
    /// ```
    fn latency_term(&self) -> MinMeanMax {
        const LATENCIES_OF_HANDSHAKE: f64 = 2.0;

        let MinMeanMax { min, mean, max } = self.latency;
        if self.scenario.has_handshakes() && self.gap.equals_interval {
            let latencies = self.timeout.start.latencies_after_heartbeat() - LATENCIES_OF_HANDSHAKE;
            return MinMeanMax::constant(latencies * mean);
        }

        match self.timeout.start {
            TimeoutStart::ProbeSent => MinMeanMax { min: -max, mean: -mean, max: -min },
            TimeoutStart::HeartbeatSent => MinMeanMax::constant(0.0),
            TimeoutStart::HeartbeatArrived => self.latency,
        }
    }

    /// What jitter adds for a detector that counts missed probes. The three fields are corrections
    /// to `earliest`, `mean` and `latest`, so `min` need not be the smallest.
    ///
    /// Its timeout assumes whole intervals from the last answered probe to the *deciding* probe,
    /// whose failure causes the suspicion. With jitter, that time is longer if the answered probe
    /// was sent early, or if the deciding probe is sent late.
    fn jitter_term(&self) -> MinMeanMax {
        let has_jitter = self.scenario.topology_model().heartbeat_schedule.jitter.is_some();
        let misses = self.scenario.detector.kind.implementation().probes_to_miss();
        if !has_jitter || misses.is_none() {
            return MinMeanMax::constant(0.0);
        }

        // A crash tends to fall into a long gap. So on average, the probe before the crash is early
        // by this much, and the probe after the crash is late by as much.
        let mean_shift = self.gap.mean_age - self.gap.mean / 2.0;
        let jitter_range = self.gap.max - self.gap.mean;
        if misses == Some(1) {
            // The probe right after the crash decides, so both shifts count in the mean.
            //
            // For `min`, take an interval of 1 s, gaps of up to 1.2 s and a probe timeout of 0.3 s.
            // A crash just before a probe is detected after 0.3 s. But `earliest` subtracts the
            // longest gap from a timeout of 1.3 s, which leaves 0.1 s. The range adds the rest.
            MinMeanMax { min: jitter_range, mean: 2.0 * mean_shift, max: jitter_range }
        } else {
            // A later probe decides. Its jitter has nothing to do with the time of the crash.
            MinMeanMax { min: 0.0, mean: mean_shift, max: jitter_range }
        }
    }

    /// The mean time from a deadline to the next check, if both happen at fixed times; otherwise
    /// `None`. Deadlines are fixed if misses are counted by a timer that *ticks* once per interval.
    ///
    /// Only a few waits are possible then. With deadlines at 0.25 s, 2.25 s, 4.25 s and so on, and
    /// checks at 3 s, 6 s and so on, the waits repeat as 2.75 s, 0.75 s and 1.75 s. They lie 1 s
    /// apart, which is the greatest common divisor of the two periods.
    pub(super) fn wait_after_tick(&self) -> Option<f64> {
        let detector = &self.scenario.detector;
        let DetectorKind::Misses(misses) = &detector.kind else { return None };
        let tick = misses.tick_deadline()?.since_start();
        let deadline = detector.at_deadline.longest_tolerated(tick).nanos();
        let (period, phase) = match detector.check {
            CheckSchedule::Scan { interval, phase: Some(phase) } => {
                (interval.nanos(), phase.nanos())
            }
            CheckSchedule::Bucket(width) => (width.nanos(), 0),
            // Scans in a random phase have no fixed times, and a timer causes no wait.
            CheckSchedule::Scan { phase: None, .. } | CheckSchedule::Timer => return None,
        };

        let step =
            greatest_common_divisor(period, self.scenario.heartbeat_timing().interval.nanos());
        // This is (deadline − phase) modulo step, without a negative number on the way.
        let offset = (deadline % step + step - phase % step) % step;
        // The waits go from `shortest` to `shortest + period − step`, and are equally likely.
        let shortest = step - offset;
        Some(Span::from_nanos(shortest + (period - step) / 2).seconds())
    }

    /// Why the time of a crash prevents a formula for the mean, if it does.
    fn crash_time_obstacle(&self, crash: &FaultConfig) -> Option<&'static str> {
        /// If crashes are spread over so many periods, one unusual period hardly changes the mean.
        const MANY_PERIODS: f64 = 10.0;

        let window = crash.crash_profile().start_window;
        let is_short_for = |period_s: f64| window.seconds() < MANY_PERIODS * period_s;
        let earliest_s = crash.timing()?.latest_start().seconds() - window.seconds();
        if earliest_s < self.gap.max && is_short_for(self.gap.max) {
            return Some("a node may crash before its first heartbeat");
        }

        let period = match self.scenario.detector.check {
            CheckSchedule::Scan { interval, phase: Some(_) } => interval,
            CheckSchedule::Bucket(width) => width,
            CheckSchedule::Scan { phase: None, .. } | CheckSchedule::Timer => return None,
        };
        let has_whole_periods = window >= period && window.nanos().is_multiple_of(period.nanos());
        if !has_whole_periods && is_short_for(period.seconds()) {
            return Some("crashes do not fall evenly between two checks");
        }
        None
    }

    /// Why the network prevents a formula, if it does.
    fn network_obstacle(&self) -> Option<&'static str> {
        let network = &self.scenario.network;
        let detector = &self.scenario.detector;
        let is_tcp = network.default.is_tcp();

        if network.has_special_links() {
            Some("links differ")
        } else if !network.channels.is_empty() {
            Some("heartbeats are sent on several channels")
        } else if self.loss >= 1.0 {
            Some("no heartbeat ever arrives")
        } else if !self.latency.mean.is_finite() {
            Some("the latency has no mean")
        } else if is_tcp && network.can_lose_messages() {
            Some("lost messages are sent again and arrive late")
        } else if is_tcp && self.latency.max - self.latency.min > self.gap.min {
            Some("a heartbeat may arrive after the next one, or delay it")
        } else if detector.cutoff.is_some_and(|cutoff| self.latency.max > cutoff.seconds()) {
            Some("heartbeats with a latency above the cutoff are ignored")
        } else {
            None
        }
    }

    /// Why the detector and the schedule of heartbeats prevent a formula, if they do.
    fn detector_obstacle(&self) -> Option<&'static str> {
        let scenario = self.scenario;
        let detector = scenario.detector.kind.implementation();
        let topology = scenario.topology_model();
        let arrivals_vary = self.loss > 0.0 || self.latency.varies();
        let observed_gaps_vary = arrivals_vary
            || !self.gap.equals_interval
            || scenario.detector.timestamp == HeartbeatTimestamp::Noticed;
        let probe_timeout = scenario.heartbeat_timing().probe_timeout;
        // A handshake adds a round trip to that of the probe.
        let latencies_per_probe = if scenario.has_handshakes() { 4.0 } else { 2.0 };
        let reply_may_be_late = probe_timeout
            .is_some_and(|timeout| latencies_per_probe * self.latency.max > timeout.seconds());
        // A crash whose random start is spread over less than one gap does not fall evenly between
        // two heartbeats.
        let has_planned_time =
            |fault: &FaultConfig| fault.crash_profile().start_window.seconds() < self.gap.mean;

        if scenario.members.capacity.is_some() {
            Some("heartbeats wait in a queue")
        } else if self.confirmation_jitter > 0.0 && !topology.has_single_observer {
            Some("each observer confirms its suspicion after another random time")
        } else if detector.learns() && observed_gaps_vary {
            Some("the detector learns its timeout from the heartbeats")
        } else if detector.starts_with_other_interval(scenario.heartbeat_timing().interval) {
            Some("the detector still has to unlearn its first estimate")
        } else if scenario.has_handshakes() && (arrivals_vary || !detector.counts_probes()) {
            Some("a handshake delays each message")
        } else if reply_may_be_late {
            Some("a reply may arrive after the probe timeout")
        } else if topology.longest_delay.is_some_and(|delay| self.latency.max > delay.seconds()) {
            Some("a late heartbeat may end the connection")
        } else if probe_timeout.is_some() && !detector.counts_probes() && self.latency.varies() {
            Some("the latency of a probe also delays its reply")
        } else if topology.heartbeat_schedule.phase == Phase::Aligned {
            Some("all nodes send heartbeats at the same time")
        } else if !self.gap.equals_interval && scenario.faults.iter().any(has_planned_time) {
            Some("crashes come at planned times, so the age of the last heartbeat is not random")
        } else {
            None
        }
    }

    /// Why the faults prevent a formula, if they do.
    fn fault_obstacle(&self) -> Option<String> {
        let scenario = self.scenario;
        let cluster = scenario.cluster();
        for fault in scenario.faults.iter().filter(|fault| !scenario.has_no_effect(fault)) {
            if !fault.is_crash() {
                return Some(format!(
                    "a fault of kind {} may delay or lose heartbeats",
                    fault.kind()
                ));
            }
            if fault.crash_profile().refuses_connections && scenario.network.reacts_to_close() {
                return Some("a closed connection reveals the crash before the timeout".to_owned());
            }
            if fault.crash_profile().refuses_connections && scenario.topology_model().only_pings {
                return Some("the machine of a crashed process still answers".to_owned());
            }
            if fault.implementation().affects_observers(&cluster) {
                return Some("observers crash, too".to_owned());
            }
        }

        if scenario.load().is_some() && !scenario.faults.is_empty() {
            return Some("a backlog of requests may delay replies".to_owned());
        }

        if self.may_reach_verdict_limit() {
            return Some(
                "the number of nodes that can be declared dead at a time is limited".to_owned(),
            );
        }
        None
    }

    /// Whether `verdict.limit` may delay a verdict, because crashes or wrong opinions use it up.
    fn may_reach_verdict_limit(&self) -> bool {
        let scenario = self.scenario;
        let Some(limit) = scenario.verdict.policy.and_then(|policy| policy.limit) else {
            return false;
        };
        // A single observer watches all members. Of several, one may watch as few as one member.
        let fewest_watched = if scenario.topology_model().has_single_observer {
            scenario.cluster().members
        } else {
            1
        };
        let undelayed_verdicts = f64::from(limit.max_burst(fewest_watched));
        expected_crashes(scenario) > undelayed_verdicts || !self.trusts_live_nodes()
    }
}

fn greatest_common_divisor(a: u64, b: u64) -> u64 {
    if b == 0 { a } else { greatest_common_divisor(b, a % b) }
}
