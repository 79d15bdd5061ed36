//! The topologies of a comparison, and the trials that look for their single points of failure.

mod variant;

use std::cmp::Reverse;

use hbsim_base::error::Error;
use hbsim_sim::cell::CellResult;
use hbsim_sim::model::{FaultConfig, NodeId, NodeRole, Watches};
use hbsim_sim::results::{Estimates, Metric};
use hbsim_sim::runner::{Journal, Plan, Runner};
use hbsim_sim::scenario::Scenario;
use hbsim_sim::short_runs::short_runs;
use serde::{Deserialize, Serialize};

use crate::search::workers::Workers;
pub(crate) use variant::Variant;

/// The classic designs. The others elect a leader or watch only a few nodes, so they solve another
/// problem. SWIM is only compared on request, because its time grows with the square of the nodes.
pub(crate) const USUAL_TOPOLOGIES: [&str; 4] = ["centralized", "pull", "gossip", "hierarchical"];

/// Short runs in which one node stays dead last this many times as long, so that a slow detection
/// does not count as none.
pub(crate) const LONGER_WITH_DEAD_NODE: f64 = 2.0;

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
    pub result: CellResult,
    pub worst_node: Option<DeadNode>,
}

/// The node without which most crashes stay undetected. It tries one node of each role.
pub(crate) fn worst_dead_node(
    scenario: &Scenario,
    workers: Workers<'_>,
) -> Result<Option<DeadNode>, Error> {
    let mut dead_nodes = Vec::new();
    for role in NodeRole::ALL {
        let Some(id) = node_to_lose(scenario, role) else { continue };
        let node = scenario.node_name(id);
        let mut with_dead_node = short_runs(scenario, LONGER_WITH_DEAD_NODE);
        with_dead_node.faults.push(FaultConfig::dead_for(
            id,
            node.clone(),
            with_dead_node.duration,
        ));

        let results = simulate(with_dead_node, workers)?;
        let crashes = results.total(Metric::Crashes);
        let undetected = if crashes > 0.0 {
            results.total(Metric::Undetected) / crashes
        } else if results.total(Metric::Leaderless) > 0.0 {
            // Without this node nobody leads, so there is no leader to crash, nor to replace one.
            1.0
        } else {
            continue;
        };
        let is_store = role == NodeRole::Monitor && scenario.topology.kind() == "lease";
        let role = if is_store { "store" } else { role.noun() };
        dead_nodes.push(DeadNode { node, role: role.to_owned(), undetected });
    }
    Ok(dead_nodes.into_iter().max_by(|one, other| one.undetected.total_cmp(&other.undetected)))
}

/// The first node of a role. Regions can differ in size, so among the coordinators it is the one
/// that watches most nodes.
fn node_to_lose(scenario: &Scenario, role: NodeRole) -> Option<NodeId> {
    let first = scenario.cluster().nodes_with_role(role).next()?;
    if role == NodeRole::Coordinator
        && let Watches::Groups(regions) = scenario.topology_properties().watches
    {
        let largest = regions.iter().min_by_key(|region| Reverse(region.subjects.len()))?;
        return Some(NodeId(largest.observers.start));
    }
    Some(first)
}

/// The results of short runs. The runs themselves are not kept.
fn simulate(
    short: Scenario,
    Workers { control, threads }: Workers<'_>,
) -> Result<Estimates, Error> {
    let plan = Plan::of_scenarios(vec![short]);
    let mut journal = Journal::in_memory();
    // A message that is too large only leaves its topology without a result.
    let runner = Runner {
        threads,
        counts_as_progress: false,
        tolerates_oversized_messages: true,
        ..Runner::new(&plan)
    };
    runner.run(&mut journal, control, &mut [])?;
    Ok(Estimates::of(&CellResult::read(&plan, 0, &mut journal)?.records))
}
