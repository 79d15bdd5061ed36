//! The timeouts that are in force besides that of the detector.
//!
//! The description of a scenario names them, confidence intervals allow for faults that outlast
//! one, and `tune` varies some.

use hbsim_base::units::Span;
use hbsim_engine::topologies::TopologyConfig;

use crate::scenario::Scenario;

/// What a timeout limits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OtherTimeout {
    /// The wait for the reply to a probe.
    Probe,
    /// The wait for the connection of a probe.
    Connection,
    /// The life of a connection that carries a single heartbeat.
    Request,
    /// The wait for the acknowledgement of a heartbeat.
    Acknowledgement,
    /// The attempts to renew a lease.
    Renewal,
    /// The wait for a reply, after which the connection is replaced.
    Reconnection,
    /// The time in which an application does no work.
    Stall,
    /// The silence of an active monitor or coordinator, after which a standby takes over.
    Takeover,
    /// The silence of a monitor, after which a new one replaces it.
    Replacement,
    /// The isolation of a monitor, after which it exits.
    Isolation,
    /// The silence of a region, after which its nodes are declared dead.
    Region,
}

impl OtherTimeout {
    /// The key that sets it.
    pub fn key(self) -> &'static str {
        match self {
            OtherTimeout::Probe => "topology.probe_timeout",
            OtherTimeout::Connection => "topology.connect_within",
            OtherTimeout::Request => "topology.interval",
            OtherTimeout::Acknowledgement => "topology.ack_timeout",
            OtherTimeout::Renewal => "topology.renew_deadline",
            OtherTimeout::Reconnection => "network.reconnect_after",
            OtherTimeout::Stall => "topology.stall_limit",
            OtherTimeout::Takeover => "topology.takeover_timeout",
            OtherTimeout::Replacement => "topology.replaced_after",
            OtherTimeout::Isolation => "topology.exits_after",
            OtherTimeout::Region => "topology.uplink.detector",
        }
    }
}

impl Scenario {
    /// The timeouts that are in force besides [`Scenario::timeout`] and its confirmation.
    pub fn other_timeouts(&self) -> Vec<(OtherTimeout, Span)> {
        use OtherTimeout::*;

        // Going through TOML finds a key by its name, whichever kind of topology has it.
        let topology = toml::Value::try_from(&self.topology).ok();
        let of_topology = |timeout: OtherTimeout| {
            topology.as_ref()?.get(timeout.key().strip_prefix("topology.")?)?.as_str()?.parse().ok()
        };
        let cluster = self.cluster();
        let has_standby =
            cluster.monitors > 1 || cluster.coordinators as usize > self.members.groups.len();
        let connections = self.network.connections();

        let mut timeouts = Vec::new();
        for timeout in [
            Probe,
            Connection,
            Request,
            Acknowledgement,
            Renewal,
            Reconnection,
            Stall,
            Takeover,
            Replacement,
            Isolation,
            Region,
        ] {
            let length = match (timeout, &self.topology) {
                (Probe, _) if self.waits_for_any_reply() => None,
                (Probe, TopologyConfig::Pull(pull)) => Some(pull.reply_wait),
                (Probe, TopologyConfig::Peers(_)) => self.heartbeat_timing().probe_timeout,
                (Reconnection, _) if connections.gives_up_on_late_reply => {
                    Some(connections.reconnect_after)
                }
                (Region, TopologyConfig::Hierarchical(hierarchy)) => hierarchy.region_timeout(),
                (Request, _) if !self.next_request_ends_wait() => None,
                (Takeover, _) if !has_standby => None,
                _ => of_topology(timeout),
            };
            timeouts.extend(length.map(|length| (timeout, length)));
        }
        timeouts
    }
}
