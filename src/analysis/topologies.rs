//! Prepares a comparison of topologies at the same mean detection time.
//!
//! The same timeout would not be fair: gossip needs time to spread, and SWIM needs a failed probe
//! first. But a detection time is nearly the timeout plus a constant. So short runs with many
//! crashes measure that constant for each topology, and no search is needed.
//!
//! For example, the user's scenario detects a crash after 10 s, which is the [`Goal`]. If gossip
//! needs 13 s with a timeout of 10 s, it is compared with a timeout of 7 s.

mod variant;

use hbsim_base::config::Assignment;
use hbsim_base::error::Error;
use hbsim_sim::cell::CellResult;
use hbsim_sim::model::{FaultConfig, NodeRole};
use hbsim_sim::results::{Estimates, Metric};
use hbsim_sim::runner::{Journal, Plan, Runner};
use hbsim_sim::scenario::Scenario;
use hbsim_sim::short_runs::short_runs;
use serde::{Deserialize, Serialize};

use crate::analysis::workers::Workers;
pub(crate) use variant::Variant;

/// The classic designs. The others elect a leader or watch only a few nodes, so they solve another
/// problem. SWIM is only compared on request, because its time grows with the square of the nodes.
pub(crate) const USUAL_TOPOLOGIES: [&str; 4] = ["centralized", "pull", "gossip", "hierarchical"];

/// A timeout stays if its detection time is within this share of the goal. With packet loss, false
/// positives jump at each multiple of the interval, and noise must not move a timeout across one.
const TOLERANCE: f64 = 0.03;

/// One correction of the timeout is enough, unless it is so short that observers often consider
/// living nodes dead. Those mistakes also speed up the detection of a crash.
const MAX_TRIES: usize = 3;

/// Short runs in which one node stays dead last this many times as long, so that a slow detection
/// does not count as none.
const LONGER_WITH_DEAD_NODE: f64 = 2.0;

/// What all compared topologies aim at, in seconds.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Goal {
    /// The mean detection time of the scenario itself in short runs.
    detection: f64,
    /// The timeout that the other topologies try first.
    first_timeout: f64,
}

/// What short runs have found out about a topology.
#[derive(Serialize, Deserialize)]
pub(crate) struct Calibration {
    /// In seconds; `None` for the scenario itself, which keeps its detector.
    pub timeout: Option<f64>,
    pub worst_node: Option<DeadNode>,
}

/// What happens while one node is dead.
#[derive(Serialize, Deserialize)]
pub(crate) struct DeadNode {
    pub node: String,
    pub role: String,
    /// The share of the other crashes that are not detected.
    pub undetected: f64,
}

/// A topology with its results.
pub(crate) struct ComparedTopology<'a> {
    pub variant: &'a Variant,
    /// The values for `--set` with which `hbsim run` has the same result.
    pub changes: Vec<Assignment>,
    pub result: CellResult,
    pub worst_node: Option<DeadNode>,
}

impl Goal {
    pub(crate) fn of(own: &Scenario, workers: Workers<'_>) -> Result<Goal, Error> {
        let Some(detection) = detection_time(own, workers)? else {
            let reason =
                "there is no detection time to match, because the scenario detects no crash";
            let help = "hbsim run shows why; to compare at the same timeout, use hbsim sweep \
                --sweep topology=centralized,gossip";
            return Err(Error::invalid(reason).with_help(help));
        };
        // Where news must spread, the own timeout can be too short for any other topology.
        let own_timeout = own.timeout().shortest().unwrap_or_default().seconds();
        Ok(Goal { detection, first_timeout: own_timeout.max(detection) })
    }

    /// Finds the timeout that gives a topology this detection time, and the worst node to lose.
    pub(crate) fn calibrate(
        self,
        variant: &Variant,
        workers: Workers<'_>,
    ) -> Result<Calibration, Error> {
        let timeout = self.find_timeout(variant, workers)?;
        let (scenario, _) = variant.with_timeout(timeout)?;
        let worst_node = worst_dead_node(&scenario, workers)?;
        Ok(Calibration { timeout, worst_node })
    }

    fn find_timeout(self, variant: &Variant, workers: Workers<'_>) -> Result<Option<f64>, Error> {
        let Some(mut timeout) = variant.timeout_near(self.first_timeout) else { return Ok(None) };
        let mut last_try: Option<(f64, f64)> = None;
        for _ in 0..MAX_TRIES {
            let excess = self.excess(variant, timeout, workers)?;
            // The detection time changes at least as much as the timeout.
            let slope = last_try.map_or(1.0, |(last_timeout, last_excess)| {
                ((excess - last_excess) / (timeout - last_timeout)).max(1.0)
            });
            let corrected = variant.timeout_near(timeout - excess / slope).unwrap_or(timeout);
            if corrected == timeout {
                break;
            }
            last_try = Some((timeout, excess));
            timeout = corrected;
        }
        Ok(Some(timeout))
    }

    /// By how much the detection time exceeds the goal; 0 if it is near enough, or unknown.
    fn excess(self, variant: &Variant, timeout: f64, workers: Workers<'_>) -> Result<f64, Error> {
        let (scenario, _) = variant.with_timeout(Some(timeout))?;
        let excess = detection_time(&scenario, workers)?.map_or(0.0, |time| time - self.detection);
        Ok(if excess.abs() > TOLERANCE * self.detection { excess } else { 0.0 })
    }
}

fn detection_time(scenario: &Scenario, workers: Workers<'_>) -> Result<Option<f64>, Error> {
    Ok(simulate(short_runs(scenario, /* longer_by */ 1.0), workers)?.value(Metric::DetectedMean))
}

/// The node without which most crashes stay undetected. It tries the first node of each role.
fn worst_dead_node(scenario: &Scenario, workers: Workers<'_>) -> Result<Option<DeadNode>, Error> {
    let mut dead_nodes = Vec::new();
    for role in NodeRole::ALL {
        let Some(id) = scenario.cluster().nodes_with_role(role).next() else { continue };
        let node = scenario.node_name(id);
        let mut with_dead_node = short_runs(scenario, LONGER_WITH_DEAD_NODE);
        with_dead_node.faults.push(FaultConfig::dead_for(
            id,
            node.clone(),
            with_dead_node.duration,
        ));

        let results = simulate(with_dead_node, workers)?;
        let crashes = results.total(Metric::Crashes);
        if crashes > 0.0 {
            let undetected = results.total(Metric::Undetected) / crashes;
            dead_nodes.push(DeadNode { node, role: role.noun().to_owned(), undetected });
        }
    }
    Ok(dead_nodes.into_iter().max_by(|one, other| one.undetected.total_cmp(&other.undetected)))
}

/// The results of short runs. The runs themselves are not kept.
fn simulate(
    short: Scenario,
    Workers { control, threads }: Workers<'_>,
) -> Result<Estimates, Error> {
    let runs = short.replications;
    let plan = Plan::of_scenarios(vec![short]);
    let mut journal = Journal::in_memory();
    Runner { threads, ..preview(&plan, runs) }.run(&mut journal, control, &mut [])?;
    Ok(Estimates::of(&CellResult::read(&plan, 0, &mut journal)?.records))
}

/// Simulates this many runs of each cell before the main work, so they do not count as progress.
///
/// A message that is too large only leaves its variant without a result, and does not end the
/// comparison. [`Runner::new`] only chooses that for several cells, but this plan can have one.
pub(crate) fn preview(plan: &Plan, runs: u32) -> Runner<'_> {
    Runner { preview: Some(runs), tolerates_oversized_messages: true, ..Runner::new(plan) }
}
