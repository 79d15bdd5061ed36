//! Counts messages.
//!
//! Each protocol names its *kinds* of messages, and the lists here have one count for each. With
//! the kinds `["ping", "ack"]`, `lost[1]` is the number of lost acks.

use hbsim_base::units::Time;

use crate::network::receive_queue::WaitTimes;
use crate::protocol::NodeId;

/// What happened to the messages of a run, by kind.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct MessageCounts {
    /// The names of the kinds.
    #[serde(skip)]
    pub kinds: &'static [&'static str],
    /// Messages sent.
    pub sent: Vec<u64>,
    /// Messages that arrived at a running process.
    pub delivered: Vec<u64>,
    /// Messages that the network lost, or that arrived at a node that was down.
    pub lost: Vec<u64>,
    /// Messages dropped because a receive queue was full.
    pub dropped: Vec<u64>,
    /// Messages that a partition blocked.
    pub blocked: Vec<u64>,
    /// How long messages waited in receive queues; `None` if handling a message takes no time.
    pub wait_times: Option<WaitTimes>,
    /// Bytes sent.
    pub bytes: u64,
    /// The size of the first message that UDP could not carry. Then the run has no valid result.
    pub too_large: Option<u64>,
    /// Messages sent from one region to another.
    pub between_regions: u64,
    /// The bytes of these messages.
    pub bytes_between_regions: u64,
    /// Messages sent in each simulated second, by kind; empty if not requested.
    pub by_second: Vec<Vec<u64>>,
    /// The node that has sent and received the most messages.
    pub busiest_node: Option<NodeId>,
    /// Messages sent and received by that node.
    pub busiest_node_messages: u64,
    /// The bytes of these messages.
    pub busiest_node_bytes: u64,
}

impl MessageCounts {
    /// All counts are zero. `seconds` is the length of `by_second`.
    pub fn new(kinds: &'static [&'static str], seconds: usize) -> MessageCounts {
        let zeros = vec![0; kinds.len()];
        MessageCounts {
            kinds,
            sent: zeros.clone(),
            delivered: zeros.clone(),
            lost: zeros.clone(),
            dropped: zeros.clone(),
            blocked: zeros.clone(),
            by_second: vec![zeros; seconds],
            ..MessageCounts::default()
        }
    }

    /// Counts messages of the same size that are sent at these times.
    #[inline(always)]
    pub(crate) fn count_sent(&mut self, kind: usize, bytes: u64, times: &[Time]) {
        self.sent[kind] += times.len() as u64;
        self.bytes += bytes * times.len() as u64;
        if !self.by_second.is_empty() {
            for time in times {
                self.by_second[time.second() as usize][kind] += 1;
            }
        }
    }
}
