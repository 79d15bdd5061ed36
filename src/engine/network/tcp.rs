//! TCP connections: lost messages are sent again, and messages are delivered in order.
//!
//! This module knows neither time nor events. The simulation sends a message, asks
//! [`NetworkState`](super::NetworkState) what happens to it, and reports the result here: the message
//! [`arrived`](TcpConnections::arrived), was [`refused`](TcpConnections::refused), or was lost and must be
//! [retransmitted later](TcpConnections::retransmit_after). After each report,
//! [`next_settled`](TcpConnections::next_settled) returns the messages that are now delivered or lost for
//! good.
//!
//! A sender that restarts opens new connections, so unfinished messages of the old process block nothing.

use super::{Link, derived_id};
use crate::engine::key_numbers::KeyNumbers;
use crate::units::time::Span;

/// All TCP connections of a run.
#[derive(Debug, Default)]
pub(crate) struct TcpConnections<M> {
    link_numbers: KeyNumbers,
    /// By link number.
    connections: Vec<TcpConnection>,
    /// The messages in transit, as linked lists: one per connection, and one of free entries that are used
    /// again.
    segments: Vec<Segment<M>>,
    /// The first free entry.
    free: Option<u32>,
}

/// The messages from one sender process to one receiver, in the order in which they were sent.
#[derive(Clone, Copy, Debug)]
struct TcpConnection {
    /// The first and the last segment.
    ends: Option<(u32, u32)>,
    /// How often the sender had restarted.
    sender_generation: u32,
    /// Whether the sender has given up a message. Later messages can never be delivered.
    is_broken: bool,
}

#[derive(Clone, Copy, Debug)]
struct Segment<M> {
    message: M,
    connection: u32,
    next: Option<u32>,
    /// How often the entry was used before. Makes old [`SegmentId`]s invalid.
    uses: u32,
    /// How often the message was sent and lost.
    failures: u8,
    /// A bit for each reason for which the message was dropped.
    drop_reasons: u8,
    state: SegmentState,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SegmentState {
    /// On its way, or waiting to be sent again.
    InTransit,
    /// It has reached this process of the receiver.
    Arrived { generation: u32 },
    /// The receiver was down.
    Refused,
    /// The sender will not send it again.
    GivenUp,
}

/// Identifies a message until it is delivered or lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SegmentId {
    connection: u32,
    segment: u32,
    uses: u32,
}

/// The final result for a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Settled<M> {
    /// It is delivered now.
    Delivered(M),
    /// It is lost for good.
    Lost(M),
}

impl<M: Copy> TcpConnections<M> {
    /// No connection is open.
    pub(crate) fn new() -> TcpConnections<M> {
        TcpConnections {
            link_numbers: KeyNumbers::default(),
            connections: Vec::new(),
            segments: Vec::new(),
            free: None,
        }
    }

    /// Sends a message. `generation` is how often the sender has restarted.
    pub(crate) fn send(&mut self, link: Link, channel: u8, generation: u32, message: M) -> SegmentId {
        let key = derived_id(link.stream_id(), u64::from(generation) << 8 | u64::from(channel));
        let (connection, is_new) = self.link_numbers.number(key);
        if is_new {
            self.connections.push(TcpConnection {
                ends: None,
                sender_generation: generation,
                is_broken: false,
            });
        }
        let segment = self.add_segment(connection as u32, message);
        let connection = &mut self.connections[connection];
        connection.ends = match connection.ends {
            None => Some((segment, segment)),
            Some((first, last)) => {
                self.segments[last as usize].next = Some(segment);
                Some((first, segment))
            }
        };
        let Segment { connection, uses, .. } = self.segments[segment as usize];
        SegmentId { connection, segment, uses }
    }

    /// The message, unless it was already delivered or lost.
    pub(crate) fn message(&self, segment_id: SegmentId) -> Option<M> {
        self.segment(segment_id).map(|segment| segment.message)
    }

    /// A message was lost in transit. Returns when to send it again, measured from the first attempt. The
    /// timeout starts at `rto` and doubles with each attempt.
    pub(crate) fn retransmit_after(&mut self, segment_id: SegmentId, rto: Span) -> Span {
        let Some(segment) = self.segment_mut(segment_id) else { return rto };
        segment.failures = segment.failures.saturating_add(1);
        rto.times((1 << segment.failures.min(63)) - 1)
    }

    /// A message was dropped for this reason. Returns whether it is the first time.
    pub(crate) fn record_drop(&mut self, segment_id: SegmentId, drop_reason: u8) -> bool {
        let Some(segment) = self.segment_mut(segment_id) else { return true };
        let is_new = segment.drop_reasons & 1 << drop_reason == 0;
        segment.drop_reasons |= 1 << drop_reason;
        is_new
    }

    /// Sends a message again. Returns the message and how often it was sent before, or `None` if it is
    /// already settled. If the sender has crashed since, the message is given up. `sender` is the sender's
    /// current generation, or `None` if it is down.
    pub(crate) fn retransmit(&mut self, segment_id: SegmentId, sender: Option<u32>) -> Option<(M, u8)> {
        let generation = self.connections[segment_id.connection as usize].sender_generation;
        let segment = self.segment_mut(segment_id)?;
        if sender == Some(generation) {
            return Some((segment.message, segment.failures));
        }
        segment.state = SegmentState::GivenUp;
        None
    }

    /// A message has arrived. `generation` is how often the receiver has restarted.
    pub(crate) fn arrived(&mut self, segment_id: SegmentId, generation: u32) {
        if let Some(segment) = self.segment_mut(segment_id) {
            segment.state = SegmentState::Arrived { generation };
        }
    }

    /// A message has arrived while the receiver was down. It is lost, but does not block later messages.
    pub(crate) fn refused(&mut self, segment_id: SegmentId) -> Option<M> {
        let segment = self.segment_mut(segment_id)?;
        segment.state = SegmentState::Refused;
        Some(segment.message)
    }

    /// The next message on this connection that is delivered or lost for good, or `None` if all others must
    /// wait. `receiver` is the receiver's current generation, or `None` if it is down. Messages that waited
    /// in an earlier process of the receiver are lost.
    pub(crate) fn next_settled(
        &mut self,
        segment_id: SegmentId,
        receiver: Option<u32>,
    ) -> Option<Settled<M>> {
        let connection = segment_id.connection as usize;
        loop {
            let (first, last) = self.connections[connection].ends?;
            let Segment { message, next, state, .. } = self.segments[first as usize];
            if state == SegmentState::GivenUp {
                self.connections[connection].is_broken = true;
            }
            let settled = match state {
                SegmentState::Refused => None,
                _ if self.connections[connection].is_broken => Some(Settled::Lost(message)),
                SegmentState::Arrived { generation } if receiver == Some(generation) => {
                    Some(Settled::Delivered(message))
                }
                SegmentState::Arrived { .. } => Some(Settled::Lost(message)),
                SegmentState::InTransit | SegmentState::GivenUp => return None,
            };
            self.connections[connection].ends = next.map(|next| (next, last));
            self.free_segment(first);
            if settled.is_some() {
                return settled;
            }
        }
    }

    fn segment(&self, segment_id: SegmentId) -> Option<&Segment<M>> {
        let segment = self.segments.get(segment_id.segment as usize)?;
        (segment.uses == segment_id.uses).then_some(segment)
    }

    fn segment_mut(&mut self, segment_id: SegmentId) -> Option<&mut Segment<M>> {
        let segment = self.segments.get_mut(segment_id.segment as usize)?;
        (segment.uses == segment_id.uses && segment.state == SegmentState::InTransit).then_some(segment)
    }

    fn add_segment(&mut self, connection: u32, message: M) -> u32 {
        let new_segment = |uses| Segment {
            message,
            connection,
            next: None,
            uses,
            failures: 0,
            drop_reasons: 0,
            state: SegmentState::InTransit,
        };
        match self.free {
            Some(free) => {
                let segment = &mut self.segments[free as usize];
                self.free = segment.next;
                *segment = new_segment(segment.uses);
                free
            }
            None => {
                self.segments.push(new_segment(0));
                self.segments.len() as u32 - 1
            }
        }
    }

    fn free_segment(&mut self, number: u32) {
        let segment = &mut self.segments[number as usize];
        segment.uses = segment.uses.wrapping_add(1);
        segment.next = self.free;
        self.free = Some(number);
    }
}

#[cfg(test)]
mod tests;
