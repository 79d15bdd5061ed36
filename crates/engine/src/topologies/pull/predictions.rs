//! What formulas can say about pull, and what simulating it costs.

use super::Pull;
use crate::protocol::Cluster;
use crate::topologies::shared::probes::Probes;
use crate::topologies::{
    Cost, EventTraffic, Initiator, NodePart, Predictable, TopologyModel, TrafficPattern, WaitsFor,
};

impl Predictable for Pull {
    fn model(&self, cluster: Cluster) -> TopologyModel {
        let longer_timeout = self.probe_timeout.max(self.timeout_of_request());
        TopologyModel {
            has_single_observer: self.monitors.active_count() == 1 && !self.monitors.are_watched(),
            probe_timeout: Some(longer_timeout),
            has_irregular_probes: self.has_irregular_probes(),
            only_pings: self.answered_by == NodePart::Machine,
            retry_interval: self.retry_interval,
            next_heartbeat_waits_for: WaitsFor::Reply(longer_timeout),
            traffic: Some(self.traffic_pattern(cluster)),
            detection: self.monitors.detection_model(true),
            ..TopologyModel::new(self.heartbeat_schedule, self.cost(cluster))
        }
    }
}

impl Pull {
    fn cost(&self, cluster: Cluster) -> Cost {
        let members = f64::from(cluster.members);
        // If members also probe the monitors, there is twice as much traffic.
        let watches = self.monitors.watches_per_member();
        let standbys = f64::from(self.monitors.standby_count());
        // From the active monitor to the standbys.
        let announcements = standbys / members;

        Cost {
            messages: 2.0 * watches + announcements,
            timers: watches,
            bytes: size_of::<Probes>() as f64 * (watches + standbys),
            watches,
            reserved_watches: standbys,
            ..Cost::default()
        }
    }

    fn traffic_pattern(&self, cluster: Cluster) -> TrafficPattern {
        let replies = self.monitors.watches_per_member();
        let traffic = self.monitors.traffic_pattern(cluster, Initiator::Observer);
        if !self.monitors.are_watched() {
            return TrafficPattern { replies, ..traffic };
        }
        TrafficPattern {
            replies,
            received_per_observer: traffic.received_per_observer.map(|messages| 2.0 * messages),
            on_events: EventTraffic::Other(
                "members also probe the monitors, but only while they are up",
            ),
            ..traffic
        }
    }
}
