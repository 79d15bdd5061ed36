//! Replaces the few failures of a scenario by enough for a percentile. Times are in seconds.
//!
//! Everything else that lasts stays: a slow clock or a monitor that pauses again and again delays
//! real verdicts, too.

use crate::base::units::range::MinMax;
use crate::base::units::time::Span;
use crate::engine::protocol::Latency;
use crate::model::faults::{Failure, FaultConfig, Target};
use crate::model::metrics::Statistic;
use crate::model::scenario::Scenario;
use crate::model::topologies::DetectionModel;

/// The interval of a percentile needs two runs. That of a mean compares whole runs, so it needs
/// more.
const RUNS_FOR_QUANTILE: u64 = 2;
const RUNS_FOR_MEAN: u64 = 8;
/// A run of an election has at least this many heartbeats, however short the timeout is.
const MIN_HEARTBEATS: f64 = 10.0;
/// The heartbeats between two rounds. The golden ratio in the fraction spreads the rounds evenly
/// over all phases.
const HEARTBEATS_BETWEEN_ROUNDS: f64 = 10.618;
/// A fault that recurs must do so this often in the experiment, so that its share of the time is
/// about right.
const RECURRENCES: f64 = 50.0;
/// A fault that meets fewer than one in this many failures cannot move a 99th percentile.
const TOO_RARE: f64 = 100.0;
/// The time of an election is very random. Small clusters are cheap, so they have more of them: up
/// to about this many heartbeats for each crash that is needed.
const HEARTBEATS_FOR_ELECTIONS: f64 = 400.0;

/// A verdict takes up to about this many heartbeats longer than the timeout: the last one may be on
/// its way, and news must spread.
const HEARTBEATS_TO_SPREAD: f64 = 5.0;
/// How long a failure lasts, in expected detection times. Split votes delay a new leader.
const USUAL_LENGTH: f64 = 1.5;
const LENGTH_WITH_ELECTION: f64 = 3.0;
/// The rest after it, in which a node finds the leader, or the news of its return spreads.
const REST_AFTER_ELECTION: f64 = 1.0;
const REST_AFTER_PROBES: f64 = 0.5;
/// Before the first failure, the first election ends, and the wrong verdicts of the start are
/// corrected.
const DETECTIONS_TO_SETTLE: f64 = 2.0;
/// One in this many members fails in a round. The others must pass on news, or keep the load of a
/// monitor up.
const ONE_IN: u32 = 10;
const ONE_IN_IF_INDEPENDENT: u32 = 2;

/// What to simulate.
#[derive(Clone, Copy)]
pub(crate) struct FailureExperiment {
    pub failure: Failure,
    /// The smallest number of failures.
    pub count: u64,
    /// They last this many times as long as a detection should need.
    pub longer_by: f64,
    pub statistic: Statistic,
}

/// The failures that happen together, again and again.
struct Rounds {
    nodes: Target,
    count: u64,
    /// How long a failure and the rest after it last, in detection times.
    length: f64,
    rest: f64,
}

/// The scenario's own faults that never end or that recur, for a run of any length. Failures of
/// members are replaced by the experiment, and faults that occur once are left out. Nodes that have
/// left can raise the alarm of a limit, so then repeated leaves stay.
pub(super) fn lasting_faults(scenario: &Scenario) -> Vec<FaultConfig> {
    let cluster = scenario.cluster();
    let lasting = |fault: &FaultConfig| {
        let is_replaced =
            fault.stops_nodes() && !fault.implementation().affects_observers(&cluster);
        let holds_up_verdicts = is_repeated_leave(fault) && limits_verdicts(scenario);
        let recurs =
            matches!(fault, FaultConfig::Replay(_)) || fault.long_term_rate(&cluster).is_some();
        fault
            .as_permanent(scenario.warmup..scenario.duration)
            .or_else(|| (recurs && !is_replaced || holds_up_verdicts).then(|| fault.clone()))
    };
    scenario
        .own_faults()
        .iter()
        .filter(|fault| !scenario.has_no_effect(fault))
        .filter_map(lasting)
        .collect()
}

fn is_repeated_leave(fault: &FaultConfig) -> bool {
    let repeats = fault.failure_timing().is_some_and(|timing| timing.period().is_some());
    matches!(fault, FaultConfig::Leave(_)) && fault.starts_nodes() && repeats
}

fn limits_verdicts(scenario: &Scenario) -> bool {
    scenario.verdict.policy.is_some_and(|policy| policy.limit.is_some())
}

impl FailureExperiment {
    /// The scenario with these failures.
    pub(crate) fn in_scenario(self, scenario: &Scenario) -> Scenario {
        let (rounds, lasting, scale) =
            (self.rounds(scenario), lasting_faults(scenario), scenario.time_scale());
        let unnoticed = scenario
            .stall_noticed_after()
            .filter(|_| self.failure == Failure::Hang)
            .unwrap_or_default();
        let expected = self.longer_by
            * (unnoticed.seconds() + scale.longest_timeout + HEARTBEATS_TO_SPREAD * scale.gap);
        let (runs, rounds_per_run) = match self.statistic {
            // A node that an action has killed would not be back for another crash. And a detector
            // that recovers slowly would need a whole warm-up after each, with a result that
            // depends on the phases of its run.
            _ if scale.restart.is_none()
                || scenario.detector.kind.implementation().recovers_slowly() =>
            {
                (rounds.count.min(self.count), 1)
            }
            Statistic::Mean => (RUNS_FOR_MEAN, rounds.count.div_ceil(RUNS_FOR_MEAN)),
            Statistic::Quantile(_) => (RUNS_FOR_QUANTILE, rounds.count.div_ceil(RUNS_FOR_QUANTILE)),
        };
        let interval = scenario.heartbeat_timing().interval.seconds();
        // A crash that ended by itself would shorten the failover.
        let failover = scenario
            .clients
            .map_or(0.0, |clients| expected + clients.delay_after_verdict().seconds());
        let length = (rounds.length * expected).max(failover);
        let recovery = scale.recovery + scale.restart.unwrap_or(0.0);
        let window = start_window(scenario, &lasting, length, runs * rounds_per_run);
        let busy = length + recovery + rounds.rest * expected + (window - interval);
        let every = ((busy / interval).ceil() + HEARTBEATS_BETWEEN_ROUNDS) * interval;
        let warmup = DETECTIONS_TO_SETTLE * expected + scale.warmup;
        let duration = warmup + every * rounds_per_run as f64 - interval;

        let [warmup, window, every, length, duration] =
            [warmup, window, every, length, duration].map(Span::from_seconds);
        let first = MinMax { min: warmup, max: warmup + window };
        let failures =
            FaultConfig::repeated_failure(self.failure, rounds.nodes, first, every, length);
        let of_conditions = &scenario.faults[scenario.own_faults().len()..];
        let faults = [&[failures], &lasting[..], of_conditions].concat();
        // So many failures would overload the other nodes, which then would be marked down before
        // their turn.
        let clients = scenario.clients.map(|clients| clients.with_backlog(None));
        Scenario {
            faults,
            clients,
            replications: runs as u32,
            warmup,
            duration,
            ..scenario.clone()
        }
    }

    /// As many nodes fail together as can without affecting each other.
    fn rounds(self, scenario: &Scenario) -> Rounds {
        let (cluster, properties) = (scenario.cluster(), scenario.topology_properties());
        let one_by_one =
            Rounds { nodes: Target::random(1), count: self.count, length: USUAL_LENGTH, rest: 0.0 };
        match scenario.topology_model().detection {
            _ if properties.elects_leader => {
                let heartbeats = self.longer_by
                    * f64::from(cluster.members)
                    * scenario.time_scale().heartbeats.max(MIN_HEARTBEATS);
                let count = self.count * ((HEARTBEATS_FOR_ELECTIONS / heartbeats) as u64).max(1);
                Rounds {
                    nodes: Target::leader(),
                    count,
                    length: LENGTH_WITH_ELECTION,
                    rest: REST_AFTER_ELECTION,
                }
            }
            // Peers watch each other.
            DetectionModel::Observers { .. } if cluster.monitors == 0 => one_by_one,
            // A limit for the verdicts would let crashes wait for each other.
            _ if limits_verdicts(scenario) => one_by_one,
            detection => {
                let are_independent = cluster.non_members() > 0 && properties.capacity.is_none();
                let share = if are_independent { ONE_IN_IF_INDEPENDENT } else { ONE_IN };
                let at_once =
                    u64::from(cluster.members / share).clamp(1, self.count / RUNS_FOR_QUANTILE);
                let rest = if matches!(detection, DetectionModel::Probes { .. }) {
                    REST_AFTER_PROBES
                } else {
                    0.0
                };
                Rounds {
                    nodes: Target::random(at_once as u32),
                    count: self.count.div_ceil(at_once),
                    rest,
                    ..one_by_one
                }
            }
        }
    }
}

/// The time within which the failures of a round start. It covers everything periodic, because
/// failures in the same phase would have the same detection time, and hundreds of them would say no
/// more than one.
fn start_window(scenario: &Scenario, lasting: &[FaultConfig], length: f64, rounds: u64) -> f64 {
    let for_fault = |fault: &FaultConfig| {
        let lasts = match fault {
            FaultConfig::Replay(log) => log.events.iter().map(|event| event.r#for.seconds()).sum(),
            _ => fault.recurring_timing()?.duration()?.quantile(0.5),
        };
        let period = fault.period()?.seconds();
        (period < TOO_RARE * (length + lasts)).then_some(RECURRENCES * period / rounds as f64)
    };
    let periods = scenario.heartbeat_timing().interval.max(scenario.detector.check.period());
    lasting.iter().filter_map(for_fault).fold(periods.seconds(), f64::max)
}
