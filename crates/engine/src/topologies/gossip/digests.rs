//! Gossip with digests: two members compare their counters, and send each other only the entries
//! that are newer.
//!
//! ```text
//! n0 has [8 3 5], and n1 has [7 4 5]
//! n0 ──Digest───────▶ n1    [8 3 5]
//! n0 ◀──DigestReply── n1    [WANTED INCLUDED SAME] [0 4 0]
//! n0 ──Delta────────▶ n1    [8 0 0]
//! ```
//!
//! The reply begins with a *mark* for each member, which is the result of the comparison. In the
//! simulation, every payload is a whole table. Entries that a real system would leave out are zero,
//! so merging ignores them. The size of a message on the network follows from its [`EntryCount`].

use std::cmp::Ordering;

use super::counters::{Counters, counter_in};
use super::{Gossip, Message, my_entry};
use crate::protocol::{Context, FollowedMembers, NodeId, PayloadId};

// The marks: what a reply says about an entry.
/// Both members have the same counter.
const SAME: u16 = 0;
/// The counter in the digest is higher, so the replying member asks for it.
const WANTED: u16 = 1;
/// The replying member has the higher counter, and sends it along.
const INCLUDED: u16 = 2;

/// How many entries a message has, in three bytes. This keeps messages small, and is enough for
/// 16 million members.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct EntryCount([u8; 3]);

impl EntryCount {
    pub(super) fn new(number: usize) -> EntryCount {
        let [low, middle, high, _] = (number as u32).to_le_bytes();
        EntryCount([low, middle, high])
    }

    pub(super) fn get(self) -> u64 {
        let [low, middle, high] = self.0;
        u64::from(u32::from_le_bytes([low, middle, high, 0]))
    }
}

/// Replies to a digest with the entries that are newer here, and a list of those that are newer
/// there.
pub(super) fn reply_to_digest(
    counters: &mut Counters,
    context: &mut impl Context<Gossip>,
    from: NodeId,
    digest: PayloadId,
) {
    let len = counters.len();
    let theirs = context.payload(digest);
    // After a restart, the others know a higher counter of this member. It continues from there.
    if let Some(entry) = my_entry(context) {
        counters.set(entry, counters.get(entry).max(counter_in(theirs, len, entry)));
    }

    let mark_of = |entry| match counters.get(entry).cmp(&counter_in(theirs, len, entry)) {
        Ordering::Less => WANTED,
        Ordering::Equal => SAME,
        Ordering::Greater => INCLUDED,
    };
    let marks: Vec<u16> = (0..len).map(mark_of).collect();

    let differing = count_marks(context.followed(), &marks, |mark| mark != SAME);
    let newer = marked_entries(counters, &marks, INCLUDED);
    let payload_id = context.store_payload(&[marks, newer].concat());
    context.send(from, Message::DigestReply(EntryCount::new(differing), payload_id));
}

/// Sends the entries that the other member wants, if any.
pub(super) fn send_wanted_entries(
    counters: &Counters,
    context: &mut impl Context<Gossip>,
    to: NodeId,
    reply: PayloadId,
) {
    let marks = &context.payload(reply)[..counters.len()];
    // In a large cluster, tables only have entries for a sample of the members. If this member is
    // not among them, no mark asks for its latest counter, but a real system would send it.
    let at_least = if my_entry(context).is_none() { 1 } else { 0 };
    let wanted = count_marks(context.followed(), marks, |mark| mark == WANTED).max(at_least);
    if wanted > 0 {
        let payload_id = context.store_payload(&marked_entries(counters, marks, WANTED));
        context.send(to, Message::Delta(EntryCount::new(wanted), payload_id));
    }
}

/// How many entries of a full table have a mark for which `is_counted` is true.
fn count_marks(
    followed: &FollowedMembers,
    marks: &[u16],
    is_counted: impl Fn(u16) -> bool,
) -> usize {
    if !followed.is_sample() {
        return marks.iter().filter(|mark| is_counted(**mark)).count();
    }

    // An entry of a sample stands for several members.
    let mut count = 0;
    for (entry, mark) in marks.iter().enumerate() {
        // Multiplying by 0 or 1 avoids a branch that the processor could not predict.
        count += usize::from(is_counted(*mark)) * followed.weight_at(entry) as usize;
    }
    count
}

/// A table with only the entries that have the mark `selected`.
fn marked_entries(counters: &Counters, marks: &[u16], selected: u16) -> Vec<u16> {
    let mut table = counters.words().to_vec();
    // The lower halves of the counters come first, and then the upper halves, if there are any.
    for words in table.chunks_mut(marks.len()) {
        for (word, mark) in words.iter_mut().zip(marks) {
            *word = if *mark == selected { *word } else { 0 };
        }
    }
    table
}
