//! What formulas can say about a hierarchy, and what simulating it costs.

use super::uplink::{Reporting, Uplink};
use super::{Coordinator, Global, Hierarchical};
use crate::protocol::Cluster;
use crate::topologies::{
    Cost, DetectionModel, EventTraffic, Initiator, Predictable, TopologyModel, TrafficPattern,
};

impl Predictable for Hierarchical {
    fn model(&self, cluster: Cluster) -> TopologyModel {
        let cost = self.cost(cluster);
        let largest = self.regions.iter().map(|members| members.len()).max().unwrap_or(0);
        let Uplink { interval, report, .. } = self.uplink;
        let detection = if self.globals > 1 {
            DetectionModel::Unknown("several global monitors learn of a crash at different times")
        } else if self.capacity.is_some() {
            DetectionModel::Unknown("heartbeats and reports wait in a queue")
        } else {
            DetectionModel::Reports { interval, waits_for_next: report == Reporting::Periodic }
        };

        TopologyModel {
            traffic: Some(TrafficPattern {
                initiator: Initiator::Subject,
                observer_initiated: cost.messages - 1.0,
                on_events: EventTraffic::More("coordinators report each change at once"),
                received_per_observer: Some(largest as f64),
                ..TrafficPattern::HEARTBEATS_ONLY
            }),
            detection,
            no_false_positive_formula: "coordinators and global monitors both detect failures",
            ..TopologyModel::new(self.heartbeat_schedule, cost)
        }
    }
}

impl Hierarchical {
    fn cost(&self, cluster: Cluster) -> Cost {
        let Cluster { members, coordinators, globals, .. } = cluster;
        let [members, coordinators, globals] = [members, coordinators, globals].map(f64::from);
        let (regions, per_region) = (self.regions.len() as f64, f64::from(self.coordinators));

        // Costs are per member and heartbeat interval. Reports have an interval of their own.
        let report_share =
            self.heartbeat_schedule.interval.seconds() / self.uplink.interval.seconds() / members;

        let voters = if self.quorum.needs_votes() { globals } else { 0.0 };
        let votes = voters * (globals - 1.0);
        let reports = (regions * (globals + per_region - 1.0) + votes) * report_share;
        let announcements = regions * (per_region - 1.0) / members;
        let messages = 1.0 + reports + announcements;

        let observer_bytes = coordinators * size_of::<Coordinator>() as f64
            + globals * (size_of::<Global>() as f64 + regions * Global::BYTES_PER_REGION);

        Cost {
            messages,
            timers: (2.0 * coordinators + voters + regions * globals) / members,
            watches: per_region,
            bytes: per_region + observer_bytes / members,
            ..Cost::default()
        }
    }
}
