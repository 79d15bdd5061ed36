//! What formulas can say about gossip, and what simulating it costs.

use super::Gossip;
use super::keys::{ExchangeMode, ExcludedPartners};
use crate::protocol::Cluster;
use crate::topologies::{
    Cost, DetectionModel, EventTraffic, Predictable, TopologyModel, TrafficPattern, WaitsFor,
};

impl Predictable for Gossip {
    fn model(&self, cluster: Cluster) -> TopologyModel {
        let on_events = match (self.avoid, self.exchange) {
            (ExcludedPartners::Dead, _) => {
                EventTraffic::Other("opinions change how many partners a member contacts")
            }
            (ExcludedPartners::Nobody, ExchangeMode::PushPullAck | ExchangeMode::Digests) => {
                EventTraffic::Fewer(
                    "an exchange ends early if a reply is lost, or contains no request",
                )
            }
            _ => EventTraffic::Nothing,
        };
        TopologyModel {
            table_bytes: u64::from(cluster.members) * u64::from(self.entry_bytes),
            next_heartbeat_waits_for: WaitsFor::Nothing,
            traffic: Some(TrafficPattern {
                replies: self.partners_per_round() * self.replies_per_message(),
                on_events,
                ..TrafficPattern::HEARTBEATS_ONLY
            }),
            detection: DetectionModel::Unknown("the time that gossip needs to spread is random"),
            no_false_positive_formula: "other members pass heartbeats on",
            ..TopologyModel::new(self.heartbeat_schedule, self.cost(cluster))
        }
    }
}

impl Gossip {
    /// How many members a member contacts in each round, on average.
    fn partners_per_round(&self) -> f64 {
        f64::from(self.fanout) + self.seeds().extra_contact_probability(self.fanout)
    }

    /// How many replies follow a first message, without packet loss and if both sides have newer
    /// entries.
    fn replies_per_message(&self) -> f64 {
        match self.exchange {
            ExchangeMode::Push => 0.0,
            ExchangeMode::Pull | ExchangeMode::PushPull => 1.0,
            ExchangeMode::PushPullAck | ExchangeMode::Digests => 2.0,
        }
    }

    fn cost(&self, cluster: Cluster) -> Cost {
        let partners = self.partners_per_round();
        let messages = partners * (1.0 + self.replies_per_message());
        let entries = f64::from(cluster.members);
        let bytes = entries * size_of::<u16>() as f64;
        // Replies also say which entries are wanted.
        let payload_bytes =
            if self.exchange == ExchangeMode::Digests { 2.0 * bytes } else { bytes };
        let directions = match self.exchange {
            ExchangeMode::Push | ExchangeMode::Pull => 1.0,
            ExchangeMode::PushPull | ExchangeMode::PushPullAck | ExchangeMode::Digests => 2.0,
        };

        Cost {
            messages,
            timers: 1.0,
            tables: partners * directions,
            table_entries: entries,
            bytes,
            payload_bytes,
            ..Cost::default()
        }
    }
}
