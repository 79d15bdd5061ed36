//! Turns a scenario into a short experiment that measures its median detection time.
//!
//! A median needs many crashes, but a scenario usually has few. So its faults are replaced by
//! *rounds* of crashes. In each round some nodes crash, stay down until they should have been
//! detected, and come back:
//!
//! ```text
//! │ warm-up │ downtime │ recovery, rest │ downtime │ recovery, rest │ …
//!           └───────── round 1 ─────────┴───────── round 2 ─────────┘
//! ```
//!
//! Other faults are left out, because they hardly move a median, and would need long runs to occur.
//!
//! The times in this file are generous guesses, in seconds. They only lay out the experiment, in
//! which the engine then measures the detection time.

use hbsim_base::units::{MinMax, Span};
use hbsim_engine::faults::{FaultConfig, Target};
use hbsim_engine::topologies::DetectionModel;

use crate::scenario::Scenario;

/// This many crashes give a median within a few percent.
const CRASHES: u64 = 200;
/// The 95 % confidence interval of a percentile needs two runs.
const RUNS: u64 = 2;

/// A verdict takes up to about this many heartbeats longer than the timeout: the last one may be on
/// its way, and news must spread.
const HEARTBEATS_TO_SPREAD: f64 = 5.0;
/// The warm-up includes this many detection times, in which the first election ends, and the wrong
/// verdicts of the start are corrected.
const DETECTIONS_TO_SETTLE: f64 = 2.0;
/// The heartbeats between two rounds. The golden ratio in the fraction spreads the rounds evenly
/// over all phases.
const HEARTBEATS_BETWEEN_ROUNDS: f64 = 10.618;

/// The scenario with rounds of crashes instead of its faults.
///
/// `longer_by` multiplies the guess of the detection time. With more than 1, nodes stay down for
/// longer, so that unusually slow detections are measured, too.
pub fn short_runs(scenario: &Scenario, longer_by: f64) -> Scenario {
    let rounds = Rounds::of(scenario, longer_by);
    let scale = scenario.time_scale();
    let interval = scenario.heartbeat_timing().interval.seconds();
    let detection_time = longer_by * (scale.longest_timeout + HEARTBEATS_TO_SPREAD * scale.gap);

    // A node stays down until its clients have failed over, too. If it came back sooner, that would
    // shorten the measured failover time.
    let mut downtime = rounds.downtime_in_detections * detection_time;
    if let Some(clients) = scenario.clients {
        downtime = downtime.max(detection_time + clients.delay_after_verdict().seconds());
    }

    // Each node crashes at its own time within a window, because crashes in the same phase of
    // heartbeats and checks would all have the same detection time.
    let crash_window = interval.max(scenario.detector.check.period().seconds());

    // The next round begins when the cluster is back to normal.
    let recovery = scale.recovery + scale.restart.unwrap_or(0.0);
    let rest = rounds.rest_in_detections * detection_time;
    // The first interval of the window fits into the heartbeats between two rounds.
    let until_normal = downtime + recovery + rest + (crash_window - interval);
    let round_length = ((until_normal / interval).ceil() + HEARTBEATS_BETWEEN_ROUNDS) * interval;

    // A node that an action has killed would not be back for another crash. And a detector that
    // recovers slowly would need a whole warm-up after each.
    let may_not_return = scale.restart.is_none();
    let needs_run_per_round =
        may_not_return || scenario.detector.kind.implementation().recovers_slowly();
    let runs = if needs_run_per_round { rounds.count.min(CRASHES) } else { RUNS };
    let rounds_per_run = if needs_run_per_round { 1 } else { rounds.count.div_ceil(RUNS) };

    // A run ends just before another round would begin.
    let warmup_s = DETECTIONS_TO_SETTLE * detection_time + scale.warmup;
    let duration = Span::from_seconds(warmup_s + round_length * rounds_per_run as f64 - interval);
    let warmup = Span::from_seconds(warmup_s);

    let crashes = FaultConfig::repeated_crash(
        rounds.nodes,
        MinMax { min: warmup, max: warmup + Span::from_seconds(crash_window) },
        Span::from_seconds(round_length),
        Span::from_seconds(downtime),
    );
    Scenario {
        faults: vec![crashes],
        empty_faults: Vec::new(),
        conditions: None,
        // With a backlog, so many crashes would overload the other nodes, which then would be
        // marked down before their turn.
        clients: scenario.clients.map(|clients| clients.with_backlog(None)),
        replications: runs as u32,
        warmup,
        duration,
        ..scenario.clone()
    }
}

/// Who crashes, how often, and for how long.
struct Rounds {
    /// The nodes that crash in each round.
    nodes: Target,
    /// The number of rounds in all runs together.
    count: u64,
    /// How long the nodes stay down, as a multiple of the detection time.
    downtime_in_detections: f64,
    /// How long the protocol needs to take them back, as a multiple of the detection time.
    rest_in_detections: f64,
}

impl Rounds {
    /// Crashes as many nodes in a round as is possible without the crashes affecting each other.
    fn of(scenario: &Scenario, longer_by: f64) -> Rounds {
        let properties = scenario.topology_properties();
        if properties.elects_leader {
            return Rounds::of_leader(scenario, longer_by);
        }

        let cluster = scenario.cluster();
        let detection = scenario.topology_model().detection;
        let mut rounds = Rounds {
            nodes: Target::random(1),
            count: CRASHES,
            downtime_in_detections: 1.5,
            rest_in_detections: 0.0,
        };

        // Nodes crash one by one if they may be each other's observers, or if a limit would make
        // their verdicts wait for each other.
        let peers_observe =
            matches!(detection, DetectionModel::Observers { .. }) && cluster.monitors == 0;
        if peers_observe || scenario.limits_verdicts() {
            return rounds;
        }

        // Half of the members can crash at once. But only a tenth can if the others must pass on
        // the news, or keep up the load of a monitor.
        let are_independent = cluster.non_members() > 0 && properties.process.capacity.is_none();
        let dispensable = if are_independent { cluster.members / 2 } else { cluster.members / 10 };
        let crashes_per_round = u64::from(dispensable).clamp(1, CRASHES / RUNS);
        rounds.nodes = Target::random(crashes_per_round as u32);
        rounds.count = CRASHES.div_ceil(crashes_per_round);

        if let DetectionModel::Probes { .. } = detection {
            // In SWIM, the news that a node is back must spread.
            rounds.rest_in_detections = 0.5;
        }
        rounds
    }

    /// Crashes the leader in each round.
    ///
    /// The time of an election varies widely, so more than [`CRASHES`] rounds are welcome. Small
    /// clusters can afford them, because their elections take few heartbeats to simulate.
    fn of_leader(scenario: &Scenario, longer_by: f64) -> Rounds {
        /// About this many heartbeats may be simulated for each of the [`CRASHES`].
        const HEARTBEAT_BUDGET: f64 = 400.0;
        /// A round takes at least this many heartbeats, however short the timeout is.
        const MIN_HEARTBEATS_PER_MEMBER: f64 = 10.0;

        let per_member = scenario.time_scale().heartbeats.max(MIN_HEARTBEATS_PER_MEMBER);
        let heartbeats_per_round = longer_by * f64::from(scenario.cluster().members) * per_member;
        let repetitions = (HEARTBEAT_BUDGET / heartbeats_per_round) as u64;
        Rounds {
            nodes: Target::leader(),
            count: CRASHES * repetitions.max(1),
            // Split votes can delay the new leader.
            downtime_in_detections: 3.0,
            // The node that comes back must find the new leader.
            rest_in_detections: 1.0,
        }
    }
}
