//! Finds the busiest second of any monitor or coordinator. In a cluster without them, all nodes
//! count.
//!
//! For example, with a ring of 4 counters, seconds 1, 5 and 9 share counter 1. The counter
//! remembers which second it counts, so the first message of second 5 replaces the count of second
//! 1, and nothing ever needs to be cleared.

use hbsim_base::units::{Span, Time};

use crate::node_order::NodeIndex;
use crate::protocol::Cluster;

/// Counts the messages of each node in each second.
///
/// The fast path counts messages before they are due. So each node has a ring of counters for the
/// coming seconds.
pub(crate) struct PeakLoad {
    /// Nodes with a lower index are not counted.
    first_node: u32,
    /// The length of each ring, a power of two.
    seconds: usize,
    /// The rings of all nodes, one after the other. Each counter has its second in the upper 32
    /// bits, and the number of messages in the lower 32 bits.
    counters: Vec<u64>,
    /// The most messages that a node has sent and received in one second.
    pub peak: u32,
}

/// Limits the memory for all rings to 16 MB, unless there are more nodes than this.
const MAX_COUNTERS: usize = 1 << 21;
const MAX_SECONDS: usize = 1 << 13;

impl PeakLoad {
    /// Allows counting up to `seconds_ahead` in advance, as far as the memory limit permits.
    pub(crate) fn new(cluster: Cluster, seconds_ahead: u64) -> PeakLoad {
        // Monitors and coordinators are numbered after the members.
        let first_node = if cluster.nodes() > cluster.members { cluster.members } else { 0 };
        let nodes = (cluster.nodes() - first_node) as usize;
        let longest = (MAX_COUNTERS / nodes.next_power_of_two()).clamp(1, MAX_SECONDS);
        let seconds = (seconds_ahead as usize + 1).next_power_of_two().min(longest);
        PeakLoad { first_node, seconds, counters: vec![0; nodes * seconds], peak: 0 }
    }

    /// Only messages before this time can be counted `now`.
    pub(crate) fn horizon(&self, now: Time) -> Time {
        Time::from_nanos((now.second() + self.seconds as u64) * Span::SECOND.nanos())
    }

    /// A node sends or receives this many messages at each of these times.
    #[inline(always)]
    pub(crate) fn count(&mut self, node: NodeIndex, times: &[Time], messages: u32) {
        let Some(number) = node.0.checked_sub(self.first_node) else { return };

        // The indices cannot overflow, and checking that would be a large part of the work.
        let ring_start = (number as usize).wrapping_mul(self.seconds);
        let mask = self.seconds.wrapping_sub(1);

        let mut peak = self.peak;
        for time in times {
            let counter = &mut self.counters[ring_start | (time.second() as usize & mask)];
            // A counter of an earlier second is smaller, and starts again at zero.
            let empty_counter = time.second() << u32::BITS;
            *counter = (*counter).max(empty_counter).wrapping_add(u64::from(messages));
            peak = peak.max(*counter as u32);
        }
        self.peak = peak;
    }
}
