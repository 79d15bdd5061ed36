//! The keys that `[network]`, `[[network.links]]` and `[[network.channels]]` have in common.
//!
//! A key that a table leaves out is *inherited*: links and channels take it from `[network]`, and
//! `[network]` takes it from the conditions, or else from a quiet local network.

use hbsim_base::config::{Keyword, TableReader, optional};
use hbsim_base::units::Span;
use hbsim_engine::latencies::LatencyDistribution;
use hbsim_engine::network::{BurstLoss, LinkModel, Transport};
use hbsim_engine::protocol::Latency;
use serde::{Deserialize, Serialize};

use super::NetworkReadContext;

// `.or("…")` is only the text that the manual shows. The value of a field follows its `=>`.
hbsim_base::table! {
    /// Latency, packet loss and transport of a link or channel.
    pub struct DeliveryConfig(context: NetworkReadContext<'_>) {
        /// How long a message travels in one direction.
        pub latency: LatencyDistribution = optional::<LatencyDistribution>().or("1 ms")
            => latency.unwrap_or_else(|| context.inherited.latency.clone()),
        /// The probability that a packet is lost.
        pub loss: f64 = optional::<f64>().between(0, 1).or("`0.0`")
            => loss.unwrap_or(context.inherited.loss),
        /// Additional packet loss that comes in bursts (the Gilbert-Elliott model).
        pub(crate) bursts: Option<BurstLoss> = optional::<BurstLoss>()
            => bursts.or(context.inherited.bursts),
        /// The transport protocol. With UDP, a lost message is gone. TCP retransmits it, and later
        /// messages wait for it.
        transport: TransportKind = optional::<TransportKind>().or("`\"udp\"`")
            => transport.unwrap_or(context.inherited.transport),
        /// The first retransmission timeout. Only with `"tcp"`.
        rto: Option<Span> = optional::<Span>().above(0).or("the round trip + 204 ms, at least 208 ms")
            => rto.or(context.inherited.rto).filter(|_| transport == TransportKind::Tcp),
    }
    check DeliveryConfig::check;
}

/// The transport protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum TransportKind {
    /// Lost messages are gone.
    Udp,
    /// Lost messages are sent again.
    Tcp,
}

impl Keyword for TransportKind {}

impl DeliveryConfig {
    /// A quiet local network: 1 ms latency and no loss.
    pub(crate) const LOCAL_NETWORK: DeliveryConfig = DeliveryConfig {
        latency: LatencyDistribution::constant(Span::from_millis(1)),
        loss: 0.0,
        bursts: None,
        transport: TransportKind::Udp,
        rto: None,
    };

    fn check(&mut self, table: &TableReader<'_>, context: &NetworkReadContext<'_>) {
        // If `[network]` has errors, the transport that this table inherits is not known.
        if !context.inherited_is_valid && !table.has("transport") {
            return;
        }
        if table.has("rto") && !self.is_tcp() {
            let reason =
                "`rto` has no effect with transport = \"udp\", which never sends a message again";
            table.report_unused("rto", reason, "write transport = \"tcp\", or delete rto");
        }
    }

    /// The same link, but its loss rates apply to whole messages of `packets` packets each.
    pub(crate) fn of_messages(&self, packets: u64) -> DeliveryConfig {
        if packets == 1 {
            return self.clone();
        }
        let transport = self.transport();
        DeliveryConfig {
            loss: transport.message_loss(self.loss, packets),
            bursts: self.bursts.map(|bursts| bursts.of_messages(transport, packets)),
            ..self.clone()
        }
    }

    /// The share of lost messages, if each is one packet. TCP loses none, because it sends again.
    pub fn mean_loss(&self) -> f64 {
        if self.is_tcp() { 0.0 } else { self.packet_loss() }
    }

    /// The share of lost packets.
    pub fn packet_loss(&self) -> f64 {
        let in_bursts = self.bursts.map_or(0.0, |bursts| bursts.mean_loss());
        1.0 - (1.0 - self.loss) * (1.0 - in_bursts)
    }

    /// The link for the engine.
    pub(super) fn to_engine(&self) -> LinkModel<'_> {
        let DeliveryConfig { latency, loss, bursts, .. } = self;
        LinkModel {
            latency: latency.for_engine(),
            loss: *loss,
            bursts: *bursts,
            transport: self.transport(),
        }
    }

    /// Whether lost messages are sent again.
    pub(crate) fn is_tcp(&self) -> bool {
        self.transport == TransportKind::Tcp
    }

    /// The transport for the engine.
    fn transport(&self) -> Transport {
        if !self.is_tcp() {
            return Transport::Udp;
        }
        // The mean of a heavy tail can be infinite.
        let usual_latency = Span::from_seconds(self.latency.quantile(0.5));
        Transport::Tcp { rto: self.rto, usual_latency }
    }

    /// Whether a message can be lost on its way, even if TCP then sends it again.
    pub(crate) fn can_lose_messages(&self) -> bool {
        self.loss > 0.0 || self.bursts.is_some_and(|bursts| bursts.mean_loss() > 0.0)
    }
}
