//! Chooses the nodes that a timeline shows.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use hbsim_base::units::Time;
use hbsim_sim::events::{Event, EventFilter};
use hbsim_sim::model::{
    DegradedLinks, FaultEffect, FaultEvent, FaultTarget, NodeId, RandomStreams, plan_all,
};
use hbsim_sim::results::Outcome;
use hbsim_sim::scenario::Scenario;

/// The maximum number of nodes.
pub(super) const MAX_LANES: usize = 10;
/// The number of nodes that only watch, unless there are fewer nodes in all.
const MAX_OBSERVERS: usize = 3;
/// The maximum number of recorded events.
const MAX_EVENTS: usize = 200_000;

/// Chooses nodes that only watch, and then in turn those that crashed, had another fault, or were
/// wrongly considered dead.
pub(super) fn choose(
    scenario: &Scenario,
    run: u32,
    outcome: &Outcome,
    at_most: usize,
) -> Vec<NodeId> {
    let cluster = scenario.cluster();
    let all = || (0..cluster.nodes()).map(NodeId);
    let lists = [
        distinct(outcome.crashes.iter().map(|crash| crash.node)),
        faulty_nodes(&fault_targets(scenario, run)),
        most_often_wrongly_suspected(outcome),
    ];
    let in_turn = (0..MAX_LANES)
        .flat_map(|position| lists.iter().filter_map(move |nodes| nodes.get(position).copied()));
    let mut nodes = distinct(
        all().skip(cluster.members as usize).take(MAX_OBSERVERS).chain(in_turn).chain(all()),
    );
    nodes.truncate(at_most);
    nodes.sort_by_key(|node| (cluster.is_member(*node), *node));
    nodes
}

/// Selects what happens to these nodes, and what others believe about them. It also selects the
/// last heartbeats before the first crash.
pub(super) fn event_filter(
    scenario: &Scenario,
    nodes: &[NodeId],
    outcome: &Outcome,
) -> EventFilter {
    let nodes = nodes.to_vec();
    let (crash, before) =
        (outcome.crashes.first().copied(), scenario.heartbeat_timing().interval.times(4));
    let selects = move |event: &Event| match event {
        Event::DeadlineSet { pair, silence } => crash.is_some_and(|crash| {
            pair.subject == crash.node
                && silence.since + before > crash.at
                && Some(silence.since) < crash.declared
        }),
        Event::FaultStarted(_)
        | Event::FaultEnded(_)
        | Event::WatchingStarted(_)
        | Event::WatchingEnded(_)
        | Event::OpinionChanged(_)
        | Event::DeclaredDead(_)
        | Event::DeclaredAlive(_)
        | Event::ElectionRoleChanged { .. } => {
            event.nodes().last().is_none_or(|(_, node)| nodes.contains(&node))
        }
        _ => false,
    };
    EventFilter {
        from: Time::ZERO,
        until: Time::NEVER,
        max_events: MAX_EVENTS,
        selects: Arc::new(selects),
    }
}

/// The nodes without repetitions, in the order in which they first occur.
fn distinct(nodes: impl Iterator<Item = NodeId>) -> Vec<NodeId> {
    let mut known = BTreeSet::new();
    nodes.filter(|node| known.insert(*node)).take(MAX_LANES).collect()
}

/// The nodes that were most often wrongly considered dead.
fn most_often_wrongly_suspected(outcome: &Outcome) -> Vec<NodeId> {
    let mut counts: BTreeMap<NodeId, u64> = BTreeMap::new();
    outcome
        .wrong_opinions
        .iter()
        .for_each(|wrong_opinion| *counts.entry(wrong_opinion.pair.subject).or_default() += 1);
    let mut counts: Vec<(NodeId, u64)> = counts.into_iter().collect();
    counts.sort_by_key(|(node, count)| (std::cmp::Reverse(*count), *node));
    counts.into_iter().map(|(node, _)| node).take(MAX_LANES).collect()
}

/// The range that contains only this node.
fn node_range(node: NodeId) -> Range<u32> {
    node.0..node.0 + 1
}

/// The nodes affected by each fault, ordered by time.
fn fault_targets(scenario: &Scenario, run: u32) -> Vec<Vec<Range<u32>>> {
    let streams = RandomStreams::new(scenario.seed, u64::from(run));
    let end = Time::ZERO + scenario.duration;
    let changes = plan_all(&scenario.faults, &scenario.cluster(), end, streams);
    let targets = changes.iter().filter_map(|(_, change)| match change {
        FaultEvent::Begin { target: FaultTarget::Node(node), .. } => Some(vec![node_range(*node)]),
        FaultEvent::Begin { effect: FaultEffect::Partition(partition), .. } => {
            partition.sides.first().cloned()
        }
        FaultEvent::Begin { effect: FaultEffect::Degradation(degradation), .. } => {
            match &degradation.links {
                DegradedLinks::ToAndFrom(ranges) | DegradedLinks::Between(ranges, _) => {
                    Some(ranges.clone())
                }
            }
        }
        FaultEvent::Begin { .. } | FaultEvent::End { .. } => None,
    });
    targets.collect()
}

/// The nodes with faults. Only a few nodes are taken from a fault that affects many.
fn faulty_nodes(targets: &[Vec<Range<u32>>]) -> Vec<NodeId> {
    let few =
        |ranges: &Vec<Range<u32>>| ranges.clone().into_iter().flatten().take(MAX_NODES_PER_FAULT);
    distinct(targets.iter().flat_map(few).map(NodeId))
}

/// The maximum number of nodes taken from one fault.
const MAX_NODES_PER_FAULT: usize = 4;
