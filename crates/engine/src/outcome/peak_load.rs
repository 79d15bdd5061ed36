//! Finds the busiest second of any monitor or coordinator. In a cluster without them, all nodes
//! count.
//!
//! The fast path counts messages before they are due, so one counter for the present second is not
//! enough. Each node has a ring of counters for the coming seconds.
//!
//! For example, with a ring of 4 counters, seconds 1, 5 and 9 share counter 1. The counter
//! remembers which second it counts, so the first message of second 5 replaces the count of second
//! 1, and nothing ever needs to be cleared.

use hbsim_base::units::{Span, Time};

use crate::node_order::NodeIndex;
use crate::protocol::Cluster;

/// Counts the messages of each node in each second.
pub(crate) struct PeakLoad {
    /// Nodes with a lower index are not counted.
    first_node: u32,
    /// The length of each ring, a power of two.
    ring_length: usize,
    /// The rings of all nodes, one after the other. Each counter has its second in the upper 32
    /// bits, and the number of messages in the lower 32 bits.
    counters: Vec<u64>,
    /// The most messages that a node has sent and received in one second.
    pub peak: u32,
}

/// Limits the memory for all rings to 16 MB, unless there are more nodes than this.
const MAX_COUNTERS: usize = 1 << 21;
/// A little over two hours.
const MAX_RING_LENGTH: usize = 1 << 13;

impl PeakLoad {
    /// Allows counting up to `seconds_ahead` in advance, as far as the memory limit permits.
    pub(crate) fn new(cluster: Cluster, seconds_ahead: u64) -> PeakLoad {
        // Monitors and coordinators are numbered after the members.
        let first_node = if cluster.nodes() > cluster.members { cluster.members } else { 0 };
        let nodes = (cluster.nodes() - first_node) as usize;
        let longest_ring = (MAX_COUNTERS / nodes.next_power_of_two()).clamp(1, MAX_RING_LENGTH);
        let ring_length = (seconds_ahead as usize + 1).next_power_of_two().min(longest_ring);
        PeakLoad { first_node, ring_length, counters: vec![0; nodes * ring_length], peak: 0 }
    }

    /// Only messages before this time can be counted `now`.
    pub(crate) fn horizon(&self, now: Time) -> Time {
        Time::from_nanos((now.second() + self.ring_length as u64) * Span::SECOND.nanos())
    }

    /// A node sends or receives this many messages at each of these times.
    #[inline(always)]
    pub(crate) fn count(&mut self, node: NodeIndex, times: &[Time], messages: u32) {
        let Some(ring) = node.0.checked_sub(self.first_node) else { return };

        // The indices cannot overflow, and checking that would be a large part of the work.
        let ring_start = (ring as usize).wrapping_mul(self.ring_length);
        let mask = self.ring_length.wrapping_sub(1);

        let mut peak = self.peak;
        for time in times {
            // The index is `ring_start + second % ring_length`, without a division.
            let counter = &mut self.counters[ring_start | (time.second() as usize & mask)];
            // A counter of an earlier second is smaller, and starts again at zero.
            let empty_counter = time.second() << u32::BITS;
            *counter = (*counter).max(empty_counter).wrapping_add(u64::from(messages));
            peak = peak.max(*counter as u32);
        }
        self.peak = peak;
    }
}
