//! The network: latency, packet loss, partitions and TCP.
//!
//! The fate of a message is a function of its link and its send time. It is not drawn from one
//! shared sequence of random numbers, where each additional message would change all later ones. So
//! two designs meet the same lost packets, and the fast path can calculate a message before it is
//! sent. TCP needs a state for each link, and limits the fast path.
//!
//! Links have no bandwidth, and there are no switches. Heartbeats are too small to fill a link, and
//! users can measure latency and loss, but hardly the queues that cause them.
//!
//! Two shortcuts need a simple network. On a *plain* network, the event loop decides about a
//! message without looking up its link. On a *stable* link, the fast path can calculate messages
//! before they are sent. A network with one model, UDP and independent losses is both:
//!
//! | with                                         | plain | stable |
//! |----------------------------------------------|-------|--------|
//! | overrides, regions, or an active degradation | no    | yes    |
//! | TCP                                          | no    | yes    |
//! | bursts of loss                               | no    | no     |
//! | redundant channels                           | no    | no     |

mod burst_loss;
mod degradation;
mod delivery;
pub(crate) mod key_numbers;
mod link_overrides;
pub(crate) mod packets;
pub(crate) mod partitions;
pub(crate) mod receive_queue;
mod stable_link;
pub(crate) mod tcp;

use std::ops::Range;

use hbsim_base::units::{Span, Time};

use super::protocol::cluster::Region;
use super::protocol::rng::mix;
use super::protocol::{Latency, NodeId};
pub use burst_loss::BurstLoss;
pub(crate) use degradation::LinkQuality;
pub(crate) use delivery::{NetworkState, SendAttempt};
use packets::loss_of_any;
pub use packets::{
    HEADER_BYTES, MAX_DATAGRAM_BYTES, SMALLEST_MTU, USUAL_MTU, exceeds_datagram, packet_count,
};
pub use partitions::Partitions;
pub use receive_queue::WaitTimes;
pub(crate) use stable_link::{Precision, StableLink};
pub use tcp::ConnectionPolicy;

/// The only channel, unless the network has redundant ones.
pub(crate) const FIRST_CHANNEL: u8 = 0;

/// The configuration of the network, shared by all runs.
#[derive(Debug)]
pub struct Network<'a> {
    /// All links without an override.
    pub default_link: LinkModel<'a>,
    /// Links with their own model, at most [`Network::MAX_OVERRIDES`]. If several match a link, the
    /// last one applies.
    pub overrides: Vec<LinkOverride<'a>>,
    /// The size of the largest packet.
    pub mtu: u32,
    /// The regions. Messages from one to another are counted separately.
    pub regions: &'a [Region],
    /// Redundant channels, at most [`Network::MAX_CHANNELS`]. Each message is sent over all of
    /// them. If empty, there is one channel with `default_link`.
    pub channels: Vec<LinkModel<'a>>,
    /// How many channels must be trusted for a subject to be trusted.
    pub required_channels: u32,
    /// How nodes use their TCP connections.
    pub connections: ConnectionPolicy,
}

/// How a link treats messages.
#[derive(Clone, Copy, Debug)]
pub struct LinkModel<'a> {
    /// How long messages travel.
    pub latency: &'a dyn Latency,
    /// The probability that a packet is lost, independently of all others.
    pub loss: f64,
    /// Losses in bursts, in addition to `loss`.
    pub bursts: Option<BurstLoss>,
    /// Whether lost messages are sent again.
    pub transport: Transport,
}

/// A model for certain links.
#[derive(Clone, Debug)]
pub struct LinkOverride<'a> {
    /// The senders.
    pub from: Vec<Range<u32>>,
    /// The receivers.
    pub to: Vec<Range<u32>>,
    /// The model of these links.
    pub link: LinkModel<'a>,
}

/// What a node does on the links of a [`LinkOverride`].
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct LinkEnds {
    sends: bool,
    receives: bool,
}

impl LinkOverride<'_> {
    pub(crate) fn ends_at(&self, node: NodeId) -> LinkEnds {
        let is_in = |ranges: &[Range<u32>]| ranges.iter().any(|range| range.contains(&node.0));
        LinkEnds { sends: is_in(&self.from), receives: is_in(&self.to) }
    }
}

/// What happens to a lost message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Transport {
    /// It is not sent again.
    Udp,
    /// It is sent again, and later messages wait for it: see `network/tcp.rs`.
    Tcp {
        /// The first retransmission timeout, unless it follows from the round trip.
        rto: Option<Span>,
        /// This direction's part of the round trip that senders have measured.
        usual_latency: Span,
    },
}

impl Transport {
    /// The probability that a message does not arrive with its first attempt.
    ///
    /// With TCP, later packets reveal a gap, which is then filled after a round trip. So the sender
    /// only needs its timer if the last packet is lost, or another one twice.
    #[inline]
    pub fn message_loss(self, loss: f64, packets: u64) -> f64 {
        match self {
            _ if packets == 1 || loss == 0.0 => loss,
            Transport::Udp => loss_of_any(loss, packets),
            Transport::Tcp { .. } => loss + (1.0 - loss) * loss_of_any(loss * loss, packets - 1),
        }
    }
}

impl<'a> Network<'a> {
    /// The maximum number of overrides, so that a bit set of them fits into one word.
    pub const MAX_OVERRIDES: usize = 64;
    /// The maximum number of channels.
    pub const MAX_CHANNELS: usize = 8;

    /// A network in which all links have the same model.
    #[cfg(test)]
    pub(crate) fn uniform(link_model: LinkModel<'a>) -> Network<'a> {
        Network {
            default_link: link_model,
            overrides: Vec::new(),
            mtu: packets::USUAL_MTU,
            regions: &[],
            channels: Vec::new(),
            required_channels: 1,
            connections: ConnectionPolicy::KERNEL,
        }
    }

    /// The same network without packet loss.
    pub fn without_loss(mut self) -> Network<'a> {
        let overrides = self.overrides.iter_mut().map(|other| &mut other.link);
        for link in overrides.chain(&mut self.channels).chain([&mut self.default_link]) {
            link.loss = 0.0;
            link.bursts = None;
        }
        self
    }

    /// Whether the fast path can calculate the links without an override: there are no redundant
    /// channels, and no bursts of loss.
    pub fn is_stable(&self) -> bool {
        self.channels.is_empty() && self.default_link.is_stable()
    }

    /// How many channels each message is sent over.
    pub fn channel_count(&self) -> u8 {
        self.channels.len().max(1) as u8
    }
}

impl<'a> LinkModel<'a> {
    /// A link without packet loss.
    #[cfg(test)]
    pub(crate) fn lossless(latency: &'a dyn Latency) -> LinkModel<'a> {
        LinkModel { latency, loss: 0.0, bursts: None, transport: Transport::Udp }
    }

    /// Whether all messages have the same chances as long as none is lost. That also holds with TCP,
    /// but not with bursts.
    fn is_stable(&self) -> bool {
        self.bursts.is_none()
    }
}

/// What happens to a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Delivery {
    /// It arrives after this time.
    Arrives(Span),
    /// It is lost.
    Lost,
}

/// Why a message is missing: it will never arrive, or it still waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum MissingReason {
    /// The network lost it.
    Lost,
    /// It waits in a receive queue, or was dropped because the queue was full.
    Queued,
    /// The receiver is paused: the message waits.
    ReceiverPaused,
    /// A partition blocked it.
    Blocked,
}

/// A link between two nodes, given by the ids of their random streams.
#[derive(Clone, Copy)]
pub(crate) struct Link {
    /// The sender.
    pub from: u64,
    /// The receiver.
    pub to: u64,
}

impl Link {
    /// The id of the link's random streams.
    #[inline]
    pub(crate) fn stream_id(self) -> u64 {
        self.from << 32 | self.to
    }
}

/// Distinguishes a message from all others on its link.
#[derive(Clone, Copy)]
pub(crate) struct MessageKey {
    /// When it is sent.
    pub time: Time,
    /// The index of its message kind.
    pub kind: usize,
    /// How many messages the sender has already sent while handling the same event.
    pub position: u32,
}

impl MessageKey {
    /// The index of the message in the link's random streams:
    /// `time ^ (kind % 8 | position << 3).reverse_bits()`. So the time grows from the lowest bit
    /// upwards, and kind and position from the highest bit downwards:
    ///
    /// ```text
    /// bit 63                                          bit 0
    /// | kind (3 bits) | position →                   ← time |
    /// ```
    ///
    /// The times of an hour need 42 bits, which leaves 19 for the position. Where the two overlap,
    /// different messages can get the same index. So can kinds that differ by a multiple of 8. TCP
    /// uses the kinds 6 and 7 for its own packets (`CONTROL_KIND` and `CLOSE_KIND`).
    #[inline]
    fn stream_index(self) -> u64 {
        /// A cache of `u64::reverse_bits` for 0 to 255, which covers most messages.
        static REVERSED: [u64; 256] = {
            let mut reversed = [0; 256];
            let mut byte = 0;
            while byte < 256 {
                reversed[byte] = (byte as u64).reverse_bits();
                byte += 1;
            }
            reversed
        };
        const KIND_BITS: u32 = 3;

        let kind = REVERSED[self.kind % (1 << KIND_BITS)];
        // Both arms are the same, because a shift to the left becomes one to the right if reversed.
        let position = match REVERSED.get(self.position as usize) {
            Some(reversed) => reversed >> KIND_BITS,
            None => u64::from(self.position << KIND_BITS).reverse_bits(),
        };
        self.time.nanos() ^ (kind | position)
    }
}

/// The id of the random streams of one part of an entity, such as one channel of a link. Part 0
/// keeps the id of the entity.
fn derived_id(entity: u64, part: u64) -> u64 {
    if part == 0 { entity } else { mix(entity ^ mix(part)) }
}
