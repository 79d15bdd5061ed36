//! The problems of nodes and the opinions about them, as periods of time.

use std::collections::BTreeSet;
use std::ops::Range;

use hbsim_base::units::{Time, TimeRange, format_number};
use hbsim_report::chart::NodeCondition;
use hbsim_sim::events::{ActiveFault, Event, OpinionChange, Period, RecordedEvents};
use hbsim_sim::model::{
    Degradation, DegradedLinks, ElectionRole, FaultEffect, NodeId, Pair, PauseScope,
};

/// A period of time in which a value applied.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::answers) struct Lasting<X> {
    pub from: Time,
    pub until: Time,
    pub value: X,
}

impl<X> Lasting<X> {
    /// The start and the end in seconds.
    pub(super) fn seconds(&self) -> TimeRange {
        TimeRange { from: self.from.seconds(), until: self.until.seconds() }
    }
}

/// A problem of a node.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::answers) struct NodeProblem {
    pub node: NodeId,
    pub condition: NodeCondition,
    /// The problem in words, such as `the process is paused`.
    pub note: String,
    /// Whether an action of the cluster has caused it, such as a restart after a verdict.
    pub by_action: bool,
}

/// The problems, opinions and leaders of a run, ordered by their beginning.
#[derive(Debug, Default)]
pub(in crate::answers) struct NodeHistories {
    /// The problems of the requested nodes.
    pub problems: Vec<Lasting<NodeProblem>>,
    /// The opinions that a node is suspected or dead.
    pub opinions: Vec<Lasting<OpinionChange>>,
    /// The periods in which an observer had declared a subject dead for the cluster.
    pub verdicts: Vec<Lasting<Pair>>,
    /// The periods in which a node was the leader.
    pub leadership: Vec<Lasting<NodeId>>,
}

impl NodeHistories {
    /// Finds the periods in a window of time. `nodes` are those whose problems are wanted.
    pub(in crate::answers) fn of(
        event_log: &RecordedEvents,
        nodes: &BTreeSet<NodeId>,
        window: TimeRange<Time>,
    ) -> NodeHistories {
        let mut histories = NodeHistories::default();
        for Period { event, from, until } in event_log.periods(window.until) {
            let from = from.max(window.from);
            match event {
                // A planned stop is part of an absence, which has a period of its own.
                Event::FaultStarted(ActiveFault {
                    as_planned: true,
                    effect: FaultEffect::Crash { .. },
                    ..
                }) => (),
                Event::FaultStarted(fault) => {
                    let (condition, note) = describe(&fault);
                    for node in affected_nodes(&fault, nodes) {
                        let value = NodeProblem {
                            node,
                            condition,
                            note: note.clone(),
                            by_action: fault.by_action,
                        };
                        histories.problems.push(Lasting { from, until, value });
                    }
                }
                Event::OpinionChanged(value) => {
                    histories.opinions.push(Lasting { from, until, value })
                }
                Event::DeclaredDead(value) => {
                    histories.verdicts.push(Lasting { from, until, value })
                }
                Event::ElectionRoleChanged { node: value, role: ElectionRole::Leader } => {
                    histories.leadership.push(Lasting { from, until, value });
                }
                _ => (),
            }
        }
        histories
    }
}

/// The condition of a node that is affected by a fault, and a note about it.
fn describe(fault: &ActiveFault) -> (NodeCondition, String) {
    let (condition, note) = match &fault.effect {
        FaultEffect::Leave { .. } => {
            (NodeCondition::Away, "the node drains its requests, and stops as planned")
        }
        FaultEffect::NotJoined => (NodeCondition::Away, "the node has not joined yet"),
        FaultEffect::Hang if fault.as_planned => {
            (NodeCondition::Away, "the application is starting")
        }
        FaultEffect::Crash { .. } => (NodeCondition::Crashed, "the process is gone"),
        FaultEffect::Hang => {
            (NodeCondition::Crashed, "the application hangs, but the process runs")
        }
        FaultEffect::Pause(pause) => match pause.scope {
            PauseScope::Process => (NodeCondition::Paused, "the process is paused"),
            PauseScope::Io => {
                (NodeCondition::Paused, "input and output are blocked, but timers go on")
            }
            PauseScope::Application => {
                (NodeCondition::Paused, "the application is paused, but the process runs")
            }
        },
        FaultEffect::Partition(partition) if partition.channel.is_some() => {
            (NodeCondition::Degraded, "one of its channels is blocked")
        }
        FaultEffect::Partition(_) => {
            (NodeCondition::Partitioned, "messages from or to other nodes are blocked")
        }
        FaultEffect::SlowProcessing(_) => {
            (NodeCondition::Degraded, "the node handles messages slowly")
        }
        FaultEffect::Surge { .. } => (NodeCondition::Degraded, "clients send more requests"),
        FaultEffect::ClockDrift { ppm } => {
            let direction = if *ppm < 0.0 { "slow" } else { "fast" };
            let note = format!("its clock runs {} ppm {direction}", format_number(ppm.abs()));
            return (NodeCondition::Degraded, note);
        }
        FaultEffect::Degradation(degradation) => {
            return (
                NodeCondition::Degraded,
                format!("its links {}", degradation_text(degradation)),
            );
        }
    };
    (condition, note.to_owned())
}

/// What degraded links do: `lose another 5 % of messages and take 2 times as long`.
pub(in crate::answers) fn degradation_text(degradation: &Degradation) -> String {
    let mut effects = Vec::new();
    if degradation.loss > 0.0 {
        effects.push(format!(
            "lose another {} % of messages",
            format_number(degradation.loss * 100.0)
        ));
    }
    if degradation.latency_factor != 1.0 {
        effects.push(format!("take {} times as long", format_number(degradation.latency_factor)));
    }
    if degradation.added_latency.nanos() > 0 {
        effects.push(format!("take {} longer", degradation.added_latency));
    }
    effects.join(" and ")
}

/// Those of `nodes` that are affected by a fault.
fn affected_nodes(fault: &ActiveFault, nodes: &BTreeSet<NodeId>) -> Vec<NodeId> {
    if let FaultEffect::Partition(partition) = &fault.effect {
        return partition
            .cut_off(fault.node)
            .into_iter()
            .filter(|node| nodes.contains(node))
            .collect();
    }

    let contains =
        |ranges: &[Range<u32>], node: NodeId| ranges.iter().any(|range| range.contains(&node.0));
    let is_affected = |node: &NodeId| match &fault.effect {
        FaultEffect::Degradation(degradation) => match &degradation.links {
            // An empty list stands for the node that the fault is about.
            DegradedLinks::ToAndFrom(ranges) if ranges.is_empty() => fault.node == Some(*node),
            DegradedLinks::ToAndFrom(ranges) => contains(ranges, *node),
            DegradedLinks::Between(from, to) => contains(from, *node) || contains(to, *node),
        },
        FaultEffect::Surge { .. } => true,
        _ => fault.node == Some(*node),
    };
    nodes.iter().copied().filter(is_affected).collect()
}
