//! What formulas can say about a central monitor, and what simulating it costs.

use super::{Centralized, Role};
use crate::protocol::Cluster;
use crate::topologies::{Cost, Initiator, Predictable, TopologyModel, TrafficPattern, WaitsFor};

impl Predictable for Centralized {
    fn model(&self, cluster: Cluster) -> TopologyModel {
        let traffic = self.monitors.traffic_pattern(cluster, Initiator::Subject);
        let active = f64::from(self.monitors.active_count());
        TopologyModel {
            has_single_observer: self.monitors.active_count() == 1 && !self.monitors.are_watched(),
            longest_delay: self
                .connection_check
                .map(|check| check - self.heartbeat_schedule.interval),
            announced_interval: self.announce.then(|| self.heartbeat_schedule.interval_range()),
            next_heartbeat_waits_for: self.ack_timeout.map_or(WaitsFor::Nothing, WaitsFor::Reply),
            traffic: Some(TrafficPattern {
                replies: if self.acknowledge { active } else { 0.0 },
                // Monitors send heartbeats to all members, whether they are up or not.
                observer_initiated: traffic.observer_initiated + self.monitors.watches_per_member()
                    - active,
                ..traffic
            }),
            detection: self.monitors.detection_model(false),
            ..TopologyModel::new(self.heartbeat_schedule, self.cost(cluster))
        }
    }
}

impl Centralized {
    fn cost(&self, cluster: Cluster) -> Cost {
        let members = f64::from(cluster.members);
        let active = f64::from(self.monitors.active_count());
        let standbys = f64::from(self.monitors.standby_count());

        let handled = self.monitors.handled_share(members, self.heartbeat_schedule.interval);
        let replies = if self.acknowledge { active * handled.unwrap_or(1.0) } else { 0.0 };
        // From the active monitor to the standbys.
        let announcements = standbys / members;
        let watches = self.monitors.watches_per_member();

        Cost {
            messages: watches + replies + announcements,
            timers: if self.ack_timeout.is_some() { 2.0 } else { 0.0 },
            bytes: if self.is_plain() { 0.0 } else { size_of::<Role>() as f64 },
            watches,
            reserved_watches: standbys,
            ..Cost::default()
        }
    }
}
