//! Payloads: message contents of variable length, such as the membership table in a gossip message.
//!
//! A payload is stored once for all messages that carry it. Its buffer is reused when no message
//! carries it any more, so a running simulation does not allocate memory.

/// A message content of variable length, which is stored beside the message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PayloadId(pub u32);

/// All payloads of a run.
pub(crate) struct Payloads<I> {
    buffers: Vec<Vec<I>>,
    /// How many messages in flight carry each payload.
    reference_counts: Vec<u32>,
    /// The ids whose buffers can be used again.
    free_ids: Vec<u32>,
    /// The payload that was stored last. It has one extra reference until the next one is stored,
    /// because a node may still send it.
    last_stored: Option<PayloadId>,
}

impl<I: Copy> Payloads<I> {
    pub(crate) fn new() -> Payloads<I> {
        Payloads {
            buffers: Vec::new(),
            reference_counts: Vec::new(),
            free_ids: Vec::new(),
            last_stored: None,
        }
    }

    /// Stores a payload. It is dropped if no message carries it when the next one is stored.
    #[inline]
    pub(crate) fn store(&mut self, items: &[I]) -> PayloadId {
        if let Some(last) = self.last_stored {
            self.release(last);
        }
        let id = self.free_ids.pop().unwrap_or_else(|| {
            self.buffers.push(Vec::new());
            self.reference_counts.push(0);
            (self.buffers.len() - 1) as u32
        });
        let buffer = &mut self.buffers[id as usize];
        buffer.clear();
        buffer.extend_from_slice(items);
        self.reference_counts[id as usize] = 1;
        self.last_stored = Some(PayloadId(id));
        PayloadId(id)
    }

    /// The content of a payload.
    pub(crate) fn get(&self, payload_id: PayloadId) -> &[I] {
        &self.buffers[payload_id.0 as usize]
    }

    /// A message that carries the payload is sent.
    pub(crate) fn add_reference(&mut self, payload_id: PayloadId) {
        self.reference_counts[payload_id.0 as usize] += 1;
    }

    /// Panics unless each reference belongs to one of the messages with these payloads.
    pub(crate) fn assert_only_referenced_by(&self, carried: &[PayloadId]) {
        let mut expected = vec![0; self.reference_counts.len()];
        for PayloadId(id) in carried.iter().chain(&self.last_stored) {
            expected[*id as usize] += 1;
        }
        assert!(self.reference_counts == expected, "a payload is neither released nor on its way");
        let unused = expected.iter().filter(|count| **count == 0).count();
        assert_eq!(self.free_ids.len(), unused, "the buffer of a released payload is not free");
    }

    /// A message that carried the payload has been handled or lost.
    #[inline]
    pub(crate) fn release(&mut self, PayloadId(id): PayloadId) {
        let count = &mut self.reference_counts[id as usize];
        *count -= 1;
        if *count == 0 {
            self.free_ids.push(id);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_buffer_is_reused_when_no_message_carries_it() {
        let mut payloads = Payloads::new();
        let first = payloads.store(&[1, 2]);
        payloads.add_reference(first);
        payloads.add_reference(first);
        let second = payloads.store(&[3]);
        assert_ne!(first, second);
        payloads.release(first);
        assert_eq!(payloads.get(first), [1, 2], "one message still carries it");
        payloads.release(first);
        let third = payloads.store(&[4, 5, 6]);
        assert_eq!(payloads.get(third), [4, 5, 6]);
        assert!(
            third == first || third == second,
            "the second was never sent, the first has arrived"
        );
        assert_eq!(payloads.buffers.len(), 2);
    }

    #[test]
    fn the_last_payload_is_kept_when_its_first_message_is_lost() {
        let mut payloads = Payloads::new();
        let payload_id = payloads.store(&[7]);
        payloads.add_reference(payload_id);
        payloads.release(payload_id); // Lost, but the node sends the same payload to other nodes.
        payloads.add_reference(payload_id);
        assert_eq!(payloads.get(payload_id), [7]);
        payloads.release(payload_id);
        assert_eq!(payloads.store(&[8]), payload_id, "no message carries it any more");
        assert_eq!(payloads.buffers.len(), 1);
    }
}
