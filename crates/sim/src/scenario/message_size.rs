//! How large the usual messages of a scenario are, and whether UDP can carry them.

use hbsim_base::error::{Error, ErrorKind};
use hbsim_engine::network::{
    HEADER_BYTES, MAX_DATAGRAM_BYTES, Transport, exceeds_datagram, packet_count,
};

use super::{DeliveryConfig, Scenario};

impl Scenario {
    /// The size of the largest message without faults, and the number of its packets.
    pub fn message_size(&self) -> (u64, u64) {
        let bytes = self.topology_properties().heartbeats.bytes + self.topology_model().table_bytes;
        (bytes, packet_count(bytes, self.network.mtu))
    }

    /// The default link, with the losses of such messages instead of packets.
    pub fn message_delivery(&self) -> DeliveryConfig {
        self.network.default.of_messages(self.message_size().1)
    }

    /// The error if even these are too large for a link. Lists of dead nodes only grow in a run.
    pub fn too_large_message(&self) -> Option<Error> {
        let (bytes, _) = self.message_size();
        let has_udp = self.network.deliveries().any(|link| link.transport() == Transport::Udp);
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
}
