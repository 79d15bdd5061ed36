//! The times that the settings of a scenario state, in seconds.
//!
//! They say how long an experiment must be, where a search begins, and what counts as long. No time
//! in a result is calculated from them, because only the engine knows which timeout expires first.

use hbsim_base::units::{MinMax, Span};
use hbsim_engine::monitoring::{HeartbeatTimestamp, VerdictPolicy};
use hbsim_engine::protocol::Properties;
use hbsim_engine::topologies::{DetectionModel, IntervalMode, TopologyConfig, WaitsFor};

use crate::scenario::Scenario;

/// A detector that states no timeout is assumed to wait for this many heartbeats, as most systems
/// do.
const USUAL_HEARTBEATS: u64 = 3;
/// After this many heartbeats, every observer has heard from every node.
const WARMUP_HEARTBEATS: f64 = 10.0;
/// A rate limit on verdicts starts full, so it allows more verdicts at first than in the long term.
/// The warm-up therefore lasts this many times as long as it takes to refill the whole burst.
const REFILLS_IN_WARMUP: f64 = 4.0;
/// A warm-up does not wait longer for that, nor for a *push-pull*, in which two members of SWIM
/// exchange all that they know. Either can take hours.
const MOST_HEARTBEATS_TO_SETTLE: f64 = 200.0;
/// A clock that drifts shifts its heartbeats against the schedule that others expect. If it is off
/// by a tenth or more, the pattern repeats within this many cycles.
const CYCLES_WITH_DRIFT: f64 = 10.0;
/// Experiments do not wait for a restart that takes longer. A node that is fenced may never return.
const LONGEST_RESTART_S: f64 = 600.0;

/// How long a node may be silent before an observer gives up on it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Timeout {
    /// The key `detector.timeout`, or what other keys such as `misses` amount to.
    Fixed(Span),
    /// An election timeout is drawn from a range, and a suspicion of SWIM shrinks within one. The
    /// silence of `misses` varies if it counts ticks or announced intervals.
    Between(MinMax<Span>),
    /// The detector learns it from the heartbeats.
    Learned,
}

impl Timeout {
    /// The one number that tables show for it.
    pub fn shortest(self) -> Option<Span> {
        match self {
            Timeout::Fixed(timeout) | Timeout::Between(MinMax { min: timeout, .. }) => {
                Some(timeout)
            }
            Timeout::Learned => None,
        }
    }
}

/// How long things take in a cluster, in seconds.
#[derive(Clone, Copy, Debug)]
pub struct TimeScale {
    /// The mean time from a heartbeat that arrives to the next one.
    pub gap: f64,
    /// The time after which the phases of heartbeats and of periodic checks have all occurred.
    pub cycle: f64,
    /// The time between two push-pulls of a member, but at most `MOST_HEARTBEATS_TO_SETTLE`
    /// heartbeats. Zero if there are none.
    pub push_pull: f64,
    /// The silence after which a node is declared dead. If that varies, this is the shortest.
    pub timeout: f64,
    /// The longest timeout, with the wait for a periodic check.
    pub longest_timeout: f64,
    /// How long it takes until everything is as before, once heartbeats arrive again.
    pub recovery: f64,
    /// How long a node is away after a verdict, if an action restarts it. `None` if it may not come
    /// back.
    pub restart: Option<f64>,
    /// How long a cluster runs until its detectors behave as in the long term.
    pub warmup: f64,
    /// How many heartbeats or probes the timeout covers.
    pub heartbeats: f64,
}

impl Scenario {
    /// How long things take in this scenario.
    pub fn time_scale(&self) -> TimeScale {
        let topology = self.topology_model();
        // A topology that detects failures itself has no policy, and so waits for nothing.
        let no_waits = VerdictPolicy { successes: 0, ..VerdictPolicy::IMMEDIATE };
        let policy = self.verdict.policy.unwrap_or(no_waits);
        let interval = topology.heartbeat_schedule.interval.seconds();
        let (gap, gap_after_failure) = gaps(self);

        // The timeout lasts until the node is declared dead, so it includes the confirmation.
        let MinMax { min, max } = seconds_to_first_suspicion(self);
        let mut timeout = min + policy.confirm_after.seconds();
        let mut heartbeats = timeout / interval;
        let detector = self.detector.kind.implementation();
        if let Some(probes) = detector.probes_to_miss()
            && let Some(probe_timeout) = topology.probe_timeout
        {
            let probes = f64::from(probes);
            // The timeout includes the wait for the last reply, which is not a further probe.
            if !self.detector.counts_late_replies() {
                heartbeats -= probe_timeout.seconds() / interval;
            }
            // The detector assumes one interval for each probe. Use the real gaps instead: the
            // first missed probe follows a success, and each further one follows a failure.
            timeout += gap + (probes - 1.0) * gap_after_failure - probes * interval;
        }

        // To be trusted again, a node may have to wait for the pause guard, its probation and a
        // number of successful heartbeats.
        let hold = policy.local_pause_guard.map_or(0.0, |guard| guard.hold.seconds());
        let recovery = hold + policy.probation.seconds() + f64::from(policy.successes) * gap;

        let check_period = self.detector.check.period().seconds();
        // A heartbeat that only counts from the next check waits for one, too.
        let checks = if self.detector.timestamp == HeartbeatTimestamp::Noticed { 2.0 } else { 1.0 };
        let jitter = policy.confirm_jitter.seconds();
        let longest_timeout = timeout + (max - min) + jitter + checks * check_period;

        let push_pull = topology.push_pull_interval.seconds().min(MOST_HEARTBEATS_TO_SETTLE * gap);
        let warmup = seconds_to_settle(self, policy, gap).max(push_pull);

        let restart_time =
            self.restart_policy().map_or(0.0, |restart| (restart.after + restart.takes).seconds());
        let restart = (restart_time <= LONGEST_RESTART_S)
            .then_some(restart_time + self.time_to_start().seconds());

        let cycles = if self.has_clock_drift() { CYCLES_WITH_DRIFT } else { 1.0 };
        TimeScale {
            gap,
            cycle: gap.max(check_period) * cycles,
            push_pull,
            timeout,
            longest_timeout,
            recovery,
            restart,
            warmup,
            heartbeats,
        }
    }

    /// The timeout that the settings state.
    pub fn timeout(&self) -> Timeout {
        if let Some(timeout) = timeout_of_topology(self) {
            return timeout;
        }
        let detector = self.detector.kind.implementation();
        match detector.timeout() {
            Some(timeout) => Timeout::Fixed(timeout),
            None if detector.learns() => Timeout::Learned,
            None => {
                let confirmation =
                    self.verdict.policy.map_or(Span::ZERO, |policy| policy.confirm_after);
                let min = Span::from_seconds(self.time_scale().timeout - confirmation.seconds());
                match self.detector_silence() {
                    Some(silence) if silence.min < silence.max => {
                        Timeout::Between(MinMax { min, max: min + (silence.max - silence.min) })
                    }
                    _ => Timeout::Fixed(min),
                }
            }
        }
    }

    /// The time that the settings allow for a detection. News that members pass on needs time, too.
    pub fn time_to_detect(&self) -> Span {
        let scale = self.time_scale();
        let properties = self.topology_properties();
        // A leader can wait longer for its followers than they wait for it.
        let of_detector = match self.detector_silence() {
            Some(silence) if !self.detector.is_disabled() => silence.max,
            _ => Span::ZERO,
        };
        let timeout = Span::from_seconds(scale.longest_timeout).max(of_detector);
        if properties.heartbeats.are_relayed {
            return timeout + properties.time_to_spread(self.cluster());
        }
        let wait_for_report = match self.topology_model().detection {
            DetectionModel::Reports { interval, waits_for_next: true } => interval,
            _ => Span::ZERO,
        };
        timeout + Span::from_seconds(scale.gap) + wait_for_report
    }
}

/// The time until the detector has learned, a rate limit on verdicts has settled, and every
/// observer has heard from every node.
fn seconds_to_settle(scenario: &Scenario, policy: VerdictPolicy, gap: f64) -> f64 {
    let learning = time_to_learn(scenario).seconds();
    let one_refill = time_to_refill(policy).seconds();
    let all_refills = (REFILLS_IN_WARMUP * one_refill).min(MOST_HEARTBEATS_TO_SETTLE * gap);
    learning.max(all_refills).max(WARMUP_HEARTBEATS * gap)
}

/// How long a rate limit on verdicts needs to allow a whole burst again.
fn time_to_refill(policy: VerdictPolicy) -> Span {
    let rate = policy.limit.and_then(|limit| limit.steady_rate);
    rate.map_or(Span::ZERO, |rate| rate.interval().times(rate.burst.into()))
}

fn time_to_learn(scenario: &Scenario) -> Span {
    let detector = scenario.detector.kind.implementation();
    let (gap, _) = gaps(scenario);
    if detector.learns() { detector.time_to_learn(Span::from_seconds(gap)) } else { Span::ZERO }
}

/// The timeout that the topology sets; `None` if it leaves that to the detector.
fn timeout_of_topology(scenario: &Scenario) -> Option<Timeout> {
    match scenario.topology_model().detection {
        DetectionModel::Probes { suspicion_timeout, .. } => {
            Some(Timeout::Between(suspicion_timeout))
        }
        DetectionModel::ElectionTimeout { min, max } => Some(Timeout::Between(MinMax { min, max })),
        _ => scenario.topology.own_timeout().map(Timeout::Fixed),
    }
}

/// The seconds of silence after which an observer first gives up, at the least and at the most.
fn seconds_to_first_suspicion(scenario: &Scenario) -> MinMax {
    let interval = scenario.heartbeat_timing().interval;
    let of_detector = scenario.detector.kind.implementation().shortest_time_to_suspicion(interval);
    let usual = interval.times(USUAL_HEARTBEATS);
    let (min, max) = match (timeout_of_topology(scenario), of_detector) {
        (Some(Timeout::Between(range)), _) => (range.min, range.max),
        (Some(Timeout::Fixed(timeout)), _) => (timeout, timeout),
        (_, Some(silence)) => (silence.min, silence.max),
        (_, None) => (usual, usual),
    };
    MinMax { min: min.seconds(), max: max.seconds() }
}

/// The mean time until the next heartbeat: after one that arrives, and after one that fails.
fn gaps(scenario: &Scenario) -> (f64, f64) {
    let topology = scenario.topology_model();
    let schedule = topology.heartbeat_schedule;
    let gap = schedule.interval.seconds() * (1.0 + schedule.mean_jitter());
    if schedule.schedule == IntervalMode::FixedRate {
        return (gap, gap.max(topology.probe_timeout.unwrap_or_default().seconds()));
    }

    // With a fixed delay, the interval only begins when a heartbeat is complete.
    match topology.next_heartbeat_waits_for {
        WaitsFor::Reply(timeout) if topology.probe_timeout.is_none() => (gap, timeout.seconds()),
        WaitsFor::Reply(timeout) => {
            (gap, topology.retry_interval.map_or(gap, Span::seconds) + timeout.seconds())
        }
        WaitsFor::ReplyTimeout(timeout) => (gap + timeout.seconds(), gap + timeout.seconds()),
        WaitsFor::Nothing => (gap, gap),
    }
}

/// After a heartbeat that fails, the next one is sent and arrives within this time.
pub(crate) fn longest_gap_after_failure(scenario: &Scenario) -> Span {
    let topology = scenario.topology_model();
    // The gap is unknown if a failure can make the sender wait, connect again, or step down.
    if matches!(scenario.topology, TopologyConfig::Lease(_) | TopologyConfig::Swim(_))
        || topology.has_irregular_probes
        || topology.announced_interval.is_some()
        || scenario.network.connections().gives_up_on_late_reply
    {
        return Span::LONGEST;
    }

    let (_, mean_gap) = gaps(scenario);
    let MinMax { min, max } = topology.heartbeat_schedule.interval_range();
    Span::from_seconds(mean_gap) + (max - min) + scenario.usual_round_trip()
}

/// A wait that is far too short for a heartbeat or a probe to be missed.
pub(crate) fn negligible_delay(scenario: &Scenario) -> Span {
    const FAR_SHORTER: f64 = 0.1;
    let timing = scenario.heartbeat_timing();
    timing.interval.min(timing.probe_timeout.unwrap_or(Span::LONGEST)).fraction(FAR_SHORTER)
}

/// Without a fault, the news that a node has started reaches the cluster well within this time.
pub(crate) fn time_to_first_heartbeat(scenario: &Scenario, properties: &Properties) -> Span {
    /// This allows for a handshake, or for one lost heartbeat.
    const MARGIN: u64 = 2;
    let topology = scenario.topology_model();
    let passing_on = match topology.detection {
        DetectionModel::Reports { interval, .. } => interval,
        _ if properties.heartbeats.are_relayed => properties.time_to_spread(scenario.cluster()),
        _ => Span::ZERO,
    };
    (topology.heartbeat_schedule.interval_range().max + scenario.usual_round_trip() + passing_on)
        .times(MARGIN)
}
