//! For how long a hierarchy has lost sight of a region.
//!
//! A global monitor that hears nothing of a region may keep its nodes marked up. That causes no false
//! positive, but it is no success either: a crash in that region would go unnoticed.

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::units::Time;

use super::gauge::Gauge;
use super::measurement::Measurement;
use crate::protocol::{NodeId, NodeRole};

pub(super) struct Sight {
    measurement: Measurement,
    /// For each silent region, the global monitors that miss its reports.
    missed_by: BTreeMap<u32, BTreeSet<NodeId>>,
    /// 1 while too few of them hear of some region to decide about it.
    pub is_lost: Gauge,
}

impl Sight {
    pub(super) fn new(measurement: &Measurement) -> Sight {
        let is_lost = Gauge::new(0, measurement.options.count_from);
        Sight { measurement: measurement.clone(), missed_by: BTreeMap::new(), is_lost }
    }

    pub(super) fn set_silent(&mut self, global: NodeId, region: u32, is_silent: bool, now: Time) {
        let globals = self.missed_by.entry(region).or_default();
        if is_silent {
            globals.insert(global);
        } else {
            globals.remove(&global);
        }
        self.update(now);
    }

    /// Must follow each crash and restart, too.
    pub(super) fn update(&mut self, now: Time) {
        if self.missed_by.is_empty() {
            return;
        }
        let Measurement { cluster, properties, facts, .. } = &self.measurement;
        let is_running = |global: &NodeId| !facts.truth().of(*global).is_down();
        self.missed_by.retain(|_, globals| {
            globals.retain(is_running);
            !globals.is_empty()
        });

        let running = cluster.nodes_with_role(NodeRole::Global).filter(is_running).count();
        let quorum = properties.needed_to_decide.of_role.map_or(1, |(count, _)| count as usize);
        let is_lost = self.missed_by.values().any(|globals| running - globals.len() < quorum);
        self.is_lost.set(is_lost.into(), now);
    }
}
