//! How many nodes one random fault can evict at once.
//!
//! Ten runs may contain fifty pauses of the monitor, but no long one. Their count of false positives
//! is then zero, and only the settings tell that a long pause would evict every node. So these
//! figures are generous guesses. They only widen intervals, and never change a value.

use hbsim_engine::faults::{FaultConfig, Incidents};
use hbsim_engine::metrics::PossibleBursts;
use hbsim_engine::protocol::{Authority, NodeRole};
use hbsim_engine::topologies::{SilentRegion, TopologyConfig};

use super::Scenario;

/// TCP doubles its timeouts, so a silence can last this many times as long as its fault.
const SILENCE_WITH_TCP: f64 = 2.0;

/// Occurrences of a fault that are long enough to evict living nodes.
struct Evictions {
    /// The position of the fault.
    fault: usize,
    /// How many nodes each can evict.
    nodes: u32,
    /// How many occur in an average run.
    per_run: f64,
    /// About how long the nodes stay marked down.
    seconds: f64,
}

impl Scenario {
    /// What one occurrence of a random fault can cause.
    pub(crate) fn possible_bursts(&self) -> PossibleBursts {
        let mut bursts = PossibleBursts::default();
        for Evictions { nodes, per_run, seconds, .. } in self.evictions() {
            let nodes = f64::from(nodes);
            bursts.false_positives.add(nodes, per_run);
            bursts.wrong_opinions.add(nodes * f64::from(self.observers_per_node()), per_run);
            bursts.false_downtime_s.add(nodes * seconds, per_run);
        }
        bursts
    }

    /// The fault whose bursts can cause the most false positives, and the nodes in one burst.
    pub fn worst_burst(&self) -> Option<(String, u32)> {
        let harm = |one: &Evictions| f64::from(one.nodes) * one.per_run;
        let bursts = self.evictions().into_iter().filter(|one| one.nodes > 1);
        let worst = bursts.max_by(|one, other| harm(one).total_cmp(&harm(other)))?;
        Some((self.fault_name(worst.fault), worst.nodes))
    }

    fn evictions(&self) -> Vec<Evictions> {
        let mut evictions = Vec::new();
        for (position, fault) in self.faults.iter().enumerate() {
            if fault.stops_nodes() && !self.declares_silent_regions_dead() {
                continue;
            }
            let mut all_incidents = fault.random_incidents(self.cluster(), self.duration);
            if fault.stops_nodes() {
                // A crash only evicts living nodes if it makes their region silent.
                all_incidents
                    .retain(|one| self.cluster().count_in(&one.nodes, NodeRole::Coordinator) > 0);
            }
            if all_incidents.is_empty() || self.has_no_effect(fault) {
                continue;
            }

            let scale = self.time_scale();
            let harmless = self.harmless_seconds(fault, scale.timeout, scale.gap);
            let measured = (self.duration - self.warmup).seconds();
            for incidents in all_incidents {
                let long_ones = incidents.per_s * measured * incidents.share_longer_than(harmless);
                if long_ones == 0.0 {
                    continue;
                }

                // Each heartbeat of an incident can begin a series of losses that is long enough.
                let excess = incidents.mean_excess(harmless, self.duration);
                let series = libm::pow(incidents.loss, (harmless / scale.gap).ceil().max(1.0));
                let chance = (series * (1.0 + excess / scale.gap)).min(1.0);
                evictions.push(Evictions {
                    fault: position,
                    nodes: self.most_evicted_by(&incidents),
                    per_run: long_ones * chance,
                    seconds: excess + scale.recovery,
                });
            }
        }
        evictions
    }

    fn declares_silent_regions_dead(&self) -> bool {
        matches!(&self.topology, TopologyConfig::Hierarchical(one) if one.silent_region == SilentRegion::Dead)
    }

    /// Up to this length, a fault evicts nobody, even if the last heartbeat is as old as it can be.
    fn harmless_seconds(&self, fault: &FaultConfig, timeout: f64, gap: f64) -> f64 {
        let properties = self.topology_properties();
        let age_of_heartbeat = match properties.has_tables() {
            true => properties.time_to_spread(self.cluster()).seconds(),
            false => gap,
        };

        let harmless = (timeout - age_of_heartbeat).max(0.0);
        if fault.is_between_hosts() && self.network.has_tcp() {
            return harmless / SILENCE_WITH_TCP;
        }
        harmless
    }

    /// The nodes that an incident hits, and those that it lets their observers declare dead.
    fn most_evicted_by(&self, incidents: &Incidents) -> u32 {
        let cluster = self.cluster();
        let hit = |role| cluster.count_in(&incidents.nodes, role);
        if hit(NodeRole::Monitor) + hit(NodeRole::Global) > 0 {
            return self.watched_nodes();
        }

        let members_decide = cluster.non_members() == 0
            && self.topology_properties().authority != Authority::Majority;
        // Members watch about as many others as they have observers.
        let by_member = if members_decide { 1 + self.observers_per_node() } else { 1 };
        let groups = self.members.groups.iter().map(|(_, members)| members.len() as u32);
        let by_coordinator = groups.max().unwrap_or(0);

        let of_members = hit(NodeRole::Member).saturating_mul(by_member);
        let of_coordinators = hit(NodeRole::Coordinator).saturating_mul(by_coordinator);
        of_members.saturating_add(of_coordinators).min(cluster.members)
    }

    /// How many observers can have a wrong opinion of one node.
    fn observers_per_node(&self) -> u32 {
        let properties = self.topology_properties();
        let cluster = self.cluster();
        if cluster.non_members() == 0 && (properties.relays_opinions || properties.has_tables()) {
            return cluster.members - 1;
        }
        self.topology_model().cost.watches.ceil() as u32
    }
}
