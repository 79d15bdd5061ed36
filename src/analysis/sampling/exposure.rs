//! What a fault does, and to nodes of which role.

use std::rc::Rc;

use super::trials::{Trial, TrialEvent};
use crate::engine::protocol::cluster::{NodeId, NodeRole};
use crate::engine::protocol::{FaultEffect, FaultTarget, PauseScope};
use crate::model::metrics::Disturbance;
use crate::model::scenario::Scenario;

/// If one of this many members has a fault, the others hardly lack its votes and the news that it
/// would pass on.
const MEMBERS_PER_TARGET: usize = 16;
/// More faults at once could set off a limit on verdicts.
const MAX_TARGETS: usize = 8;
/// Of this many nodes, one is in about every phase of the heartbeats.
pub(super) const NODES_FOR_ALL_PHASES: u32 = 8;

/// An effect, and the targets that it can have. These have the same role, and are equally likely.
#[derive(Clone)]
pub(super) struct Exposure {
    effect: FaultEffect,
    /// The targets of each item are affected together.
    targets: Rc<[Vec<FaultTarget>]>,
    /// `None` for groups of nodes, and for links.
    pub role: Option<NodeRole>,
}

impl Exposure {
    /// A pause and an outage of a node of each role, and a stall of a member if anybody can notice
    /// that.
    pub(super) fn disturbances(scenario: &Scenario) -> Vec<Exposure> {
        let cluster = scenario.cluster();
        let nodes: Vec<_> =
            (0..cluster.nodes()).map(|node| vec![FaultTarget::Node(NodeId(node))]).collect();
        let can_stall = scenario.stall_noticed_after().map_or(0, |_| cluster.members as usize);
        let effects = [
            (FaultEffect::pause(PauseScope::Process), &nodes[..]),
            (FaultEffect::outage(), &nodes[..]),
            (FaultEffect::pause(PauseScope::Application), &nodes[..can_stall]),
        ];
        effects
            .iter()
            .flat_map(|(effect, nodes)| Exposure::by_role(effect, nodes, scenario))
            .collect()
    }

    /// Divides the targets of a fault by their role. Leading is a role, too.
    pub(super) fn by_role(
        effect: &FaultEffect,
        targets: &[Vec<FaultTarget>],
        scenario: &Scenario,
    ) -> Vec<Exposure> {
        let cluster = scenario.cluster();
        let role_of = |targets: &Vec<FaultTarget>| match targets[..] {
            [FaultTarget::Node(node)] => Some(cluster.role(node)),
            [FaultTarget::Leader] => Some(NodeRole::Member),
            _ => None,
        };
        let mut exposures = Vec::new();
        for role in NodeRole::ALL.map(Some).into_iter().chain([None]) {
            let exposure = |targets| Exposure { effect: effect.clone(), targets, role };
            let of_role: Rc<[_]> =
                targets.iter().filter(|targets| role_of(targets) == role).cloned().collect();
            if of_role.len() == cluster.members as usize
                && scenario.topology_properties().elects_leader
            {
                let followers =
                    (0..cluster.members - 1).map(|number| vec![FaultTarget::Follower(number)]);
                exposures.extend([
                    exposure(Rc::new([vec![FaultTarget::Leader]])),
                    exposure(followers.collect()),
                ]);
            } else {
                exposures.push(exposure(of_role));
            }
        }
        exposures.retain(|exposure| exposure.count() > 0);
        exposures
    }

    /// The number of its targets.
    pub(super) fn count(&self) -> usize {
        self.targets.len()
    }

    /// Whether both are the same pause or the same partition of the same nodes.
    pub(super) fn is_same(&self, other: &Exposure) -> bool {
        let has_same_effect = match (&self.effect, &other.effect) {
            (FaultEffect::Pause(one), FaultEffect::Pause(other)) => one == other,
            (FaultEffect::Partition(one), FaultEffect::Partition(other)) => one == other,
            _ => false,
        };
        has_same_effect && self.targets == other.targets
    }

    /// What it is for a node, if it can be survived.
    pub(super) fn disturbance(&self) -> Option<Disturbance> {
        match self.effect {
            FaultEffect::Pause(pause) if pause.scope == PauseScope::Application => {
                Some(Disturbance::Stall)
            }
            FaultEffect::Pause(_) => Some(Disturbance::Pause),
            FaultEffect::Partition(_) => Some(Disturbance::Outage),
            _ => None,
        }
    }

    /// Whether it silences many nodes at once, as a fault of their switch does. One trial then has
    /// nodes in every phase, and can be far more work than an ordinary run.
    pub(super) fn silences_many(&self) -> bool {
        self.disturbance().is_some() && self.targets[0].len() >= NODES_FOR_ALL_PHASES as usize
    }

    /// Whether each second of it is another chance for a false positive. A silent node is only
    /// declared dead once.
    pub(super) fn harms_repeatedly(&self) -> bool {
        match &self.effect {
            FaultEffect::Degradation(degradation) => degradation.loss < 1.0,
            effect => {
                matches!(effect, FaultEffect::SlowProcessing(_) | FaultEffect::ClockDrift { .. })
            }
        }
    }

    /// How many targets can have a fault at the same time, and hardly change whether another one
    /// survives its own.
    pub(super) fn independent_targets(&self) -> usize {
        if self.role == Some(NodeRole::Member) {
            (self.count() / MEMBERS_PER_TARGET).clamp(1, MAX_TARGETS)
        } else {
            1
        }
    }

    /// Faults of that many targets, which are far apart. They start in different phases of an
    /// `interval`.
    pub(super) fn simultaneous_trials(&self, number: usize, length: f64, interval: f64) -> Trial {
        let count = self.independent_targets();
        let trial = |other: usize| {
            let start = interval * other as f64 / count as f64;
            let events = self.trial(number + other * self.count() / count, length);
            events.into_iter().map(move |event| TrialEvent { start, ..event })
        };
        (0..count).flat_map(trial).collect()
    }

    /// A fault of this length. Consecutive numbers choose different targets.
    pub(super) fn trial(&self, number: usize, length: f64) -> Trial {
        let event = |target: &FaultTarget| TrialEvent {
            start: 0.0,
            length,
            target: *target,
            effect: self.effect.clone(),
        };
        self.targets[number % self.count()].iter().map(event).collect()
    }
}
