//! The messages of a scenario: their connections and sizes, and whether another scenario has the
//! same ones.

use hbsim_base::error::{Error, ErrorKind};
use hbsim_engine::detectors::DetectorConfig;
use hbsim_engine::network::{HEADER_BYTES, MAX_DATAGRAM_BYTES, exceeds_datagram, packet_count};
use hbsim_engine::topologies::TopologyConfig;

use crate::scenario::{DeliveryConfig, RealSystem, Scenario, VerdictConfig};

impl Scenario {
    /// Whether each heartbeat or probe waits for a TCP handshake.
    pub fn has_handshakes(&self) -> bool {
        self.network.connections().is_per_request
            && self.topology_properties().process.host_message.is_none()
    }

    /// Whether each heartbeat has its own connection, which no stated timeout closes before the
    /// next heartbeat does.
    pub fn next_request_ends_wait(&self) -> bool {
        self.network.connections().is_per_request
            && !matches!(self.topology, TopologyConfig::Lease(_))
            && (self.heartbeat_timing().probe_timeout.is_none() || self.waits_for_any_reply())
    }

    /// The size of the largest message without faults, and the number of its packets.
    pub fn message_size(&self) -> (u64, u64) {
        let bytes = self.topology_properties().heartbeats.bytes + self.topology_model().table_bytes;
        (bytes, packet_count(bytes, self.network.mtu))
    }

    /// The default link, with the probability of losing a whole message instead of a packet.
    pub fn message_delivery(&self) -> DeliveryConfig {
        let (_, packets) = self.message_size();
        self.network.default.of_messages(packets)
    }

    /// Whether the messages only arrive because TCP carries them.
    pub fn needs_its_tcp(&self) -> bool {
        self.network.has_tcp() && exceeds_datagram(self.message_size().0)
    }

    /// The error to report if messages are too large for UDP from the start. A message that grows
    /// with a list of dead nodes can only be checked during a run.
    pub fn too_large_message(&self) -> Option<Error> {
        let (bytes, _) = self.message_size();
        let has_udp = self.network.deliveries().any(|link| !link.is_tcp());
        (has_udp && exceeds_datagram(bytes)).then(|| self.too_large_error(bytes))
    }

    /// The error for a message of this size over UDP.
    pub(crate) fn too_large_error(&self, bytes: u64) -> Error {
        let reason = format!(
            "with {} nodes, {} sends a message of {} bytes, but UDP carries at most {}",
            self.cluster().members,
            self.topology.kind(),
            bytes - u64::from(HEADER_BYTES),
            MAX_DATAGRAM_BYTES - HEADER_BYTES,
        );
        Error::new(ErrorKind::MessageTooLarge, reason).with_help(
            "use TCP with --set network.transport=tcp, or make the message smaller: with fewer \
             nodes, or in a built-in topology with a lower heartbeat_bytes or entry_bytes",
        )
    }

    /// A text that is only equal for two scenarios if they have the same traffic. It can differ
    /// despite the same traffic, for example in `replications`. `None` if the traffic depends on
    /// verdicts.
    pub(crate) fn traffic_key(&self) -> Option<String> {
        if self.topology_properties().reacts_to_opinions
            || self.restart_policy().is_some()
            || self.load().is_some()
        {
            return None;
        }
        let without_detection = Scenario {
            name: String::new(),
            about: String::new(),
            notice: String::new(),
            suggestion: String::new(),
            also_show: Vec::new(),
            detector: DetectorConfig::disabled(),
            verdict: VerdictConfig { policy: None },
            actions: None,
            clients: None,
            expectations: Vec::new(),
            real_system: RealSystem::default(),
            ..self.clone()
        };
        let mut text = without_detection.to_resolved_toml().ok()?;
        if let Some(cutoff) = self.detector.cutoff
            && self.topology_properties().has_tables()
        {
            // A member of gossip does not pass on what it has ignored.
            text += &format!("cutoff = {}\n", cutoff.nanos());
        }
        Some(text)
    }

    /// Whether one simulation can serve this scenario and another, because they differ only in
    /// failure detection and clients.
    pub fn shares_traffic_with(&self, other: &Scenario) -> bool {
        self.traffic_key().is_some_and(|traffic| other.traffic_key() == Some(traffic))
    }
}
