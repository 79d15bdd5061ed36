//! Short runs with enough crashes for a median. Times are in seconds.
//!
//! They have no other faults. These hardly move a median, but would need long runs to occur.

use hbsim_base::units::{MinMax, Span};
use hbsim_engine::faults::{FaultConfig, Target};
use hbsim_engine::topologies::DetectionModel;

use crate::scenario::Scenario;

/// These give a median within a few percent.
const CRASHES: u64 = 200;
/// The interval of a percentile needs two runs.
const RUNS: u64 = 2;
/// A run of an election has at least this many heartbeats, however short the timeout is.
const MIN_HEARTBEATS: f64 = 10.0;
/// The heartbeats between two rounds. The golden ratio in the fraction spreads the rounds evenly
/// over all phases.
const HEARTBEATS_BETWEEN_ROUNDS: f64 = 10.618;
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

/// The failures that happen together, again and again.
struct Rounds {
    nodes: Target,
    count: u64,
    /// How long a failure and the rest after it last, in detection times.
    length: f64,
    rest: f64,
}

/// The scenario with crashes that last `longer_by` times as long as their detection should need.
pub fn short_runs(scenario: &Scenario, longer_by: f64) -> Scenario {
    let (rounds, scale) = (rounds(scenario, longer_by), scenario.time_scale());
    let expected = longer_by * (scale.longest_timeout + HEARTBEATS_TO_SPREAD * scale.gap);

    // A node that an action has killed would not be back for another crash. And a detector that
    // recovers slowly would need a whole warm-up after each.
    let (runs, rounds_per_run) =
        if scale.restart.is_none() || scenario.detector.kind.implementation().recovers_slowly() {
            (rounds.count.min(CRASHES), 1)
        } else {
            (RUNS, rounds.count.div_ceil(RUNS))
        };

    let interval = scenario.heartbeat_timing().interval.seconds();
    // A crash that ended by itself would shorten the failover.
    let failover =
        scenario.clients.map_or(0.0, |clients| expected + clients.delay_after_verdict().seconds());
    let length = (rounds.length * expected).max(failover);
    let recovery = scale.recovery + scale.restart.unwrap_or(0.0);
    // Crashes in the same phase would all have the same detection time.
    let window = interval.max(scenario.detector.check.period().seconds());
    let busy = length + recovery + rounds.rest * expected + (window - interval);
    let every = ((busy / interval).ceil() + HEARTBEATS_BETWEEN_ROUNDS) * interval;
    let warmup = DETECTIONS_TO_SETTLE * expected + scale.warmup;
    let duration = warmup + every * rounds_per_run as f64 - interval;

    let [warmup, window, every, length, duration] =
        [warmup, window, every, length, duration].map(Span::from_seconds);
    let first = MinMax { min: warmup, max: warmup + window };
    let faults = vec![FaultConfig::repeated_crash(rounds.nodes, first, every, length)];
    // So many failures would overload the other nodes, which then would be marked down before
    // their turn.
    let clients = scenario.clients.map(|clients| clients.with_backlog(None));
    Scenario {
        faults,
        empty_faults: Vec::new(),
        conditions: None,
        clients,
        replications: runs as u32,
        warmup,
        duration,
        ..scenario.clone()
    }
}

/// As many nodes fail together as can without affecting each other.
fn rounds(scenario: &Scenario, longer_by: f64) -> Rounds {
    let (cluster, properties) = (scenario.cluster(), scenario.topology_properties());
    let one_by_one =
        Rounds { nodes: Target::random(1), count: CRASHES, length: USUAL_LENGTH, rest: 0.0 };
    match scenario.topology_model().detection {
        _ if properties.elects_leader => {
            let heartbeats = longer_by
                * f64::from(cluster.members)
                * scenario.time_scale().heartbeats.max(MIN_HEARTBEATS);
            let count = CRASHES * ((HEARTBEATS_FOR_ELECTIONS / heartbeats) as u64).max(1);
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
        _ if scenario.limits_verdicts() => one_by_one,
        detection => {
            let are_independent =
                cluster.non_members() > 0 && properties.process.capacity.is_none();
            let share = if are_independent { ONE_IN_IF_INDEPENDENT } else { ONE_IN };
            let at_once = u64::from(cluster.members / share).clamp(1, CRASHES / RUNS);
            let rest = if matches!(detection, DetectionModel::Probes { .. }) {
                REST_AFTER_PROBES
            } else {
                0.0
            };
            Rounds {
                nodes: Target::random(at_once as u32),
                count: CRASHES.div_ceil(at_once),
                rest,
                ..one_by_one
            }
        }
    }
}
