//! Which observers have declared which subjects dead for the cluster.
//!
//! Unless the protocol has the [`Authority`](crate::protocol::Authority), each opinion that
//! a subject is dead is such a vote.
//!
//! Most topologies have few votes, and keep a set of voters for each subject. Gossip uses a matrix
//! of bits, with a row for each *followed* member: one whose heartbeats are simulated. For example,
//! the vote of n70 is bit 6 of the second 64-bit word in the row of its subject.

use std::rc::Rc;

use crate::protocol::entry_set::{ENTRIES_PER_WORD, SetBits, bit_of};
use crate::protocol::{FollowedMembers, NodeId, NodeMap, Pair};

/// The votes against all subjects.
pub(super) enum Votes {
    /// The voters against each subject that has had any.
    Sparse(NodeMap<Box<NodeMap<()>>>),
    /// Gossip can have millions of votes, which must fit into the processor's cache.
    Dense(VoteMatrix),
}

/// A row of bits for each followed member, with one bit for each observer.
pub(super) struct VoteMatrix {
    followed: Rc<FollowedMembers>,
    /// The number of bits in each row that are set.
    counts: Vec<u32>,
    words: Vec<u64>,
    words_per_row: usize,
}

impl Votes {
    pub(super) fn sparse() -> Votes {
        Votes::Sparse(NodeMap::table())
    }

    pub(super) fn dense(followed: Rc<FollowedMembers>, members: u32) -> Votes {
        let rows = followed.count(members);
        let words_per_row = (members as usize).div_ceil(ENTRIES_PER_WORD);
        let counts = vec![0; rows];
        let words = vec![0; rows * words_per_row];
        Votes::Dense(VoteMatrix { followed, counts, words, words_per_row })
    }

    #[inline(always)]
    pub(super) fn contains(&self, pair: Pair) -> bool {
        match self {
            Votes::Sparse(by_subject) => {
                by_subject.get(pair.subject).is_some_and(|voters| voters.contains(pair.observer))
            }
            Votes::Dense(matrix) => {
                matrix.place_of(pair).is_some_and(|(_, word, bit)| matrix.words[word] & bit != 0)
            }
        }
    }

    /// Returns whether the vote is new.
    #[inline(always)]
    pub(super) fn insert(&mut self, pair: Pair) -> bool {
        match self {
            Votes::Sparse(by_subject) => {
                by_subject.get_or_default(pair.subject).insert(pair.observer, ()).is_none()
            }
            Votes::Dense(matrix) => {
                let Some((row, word, bit)) = matrix.place_of(pair) else { return false };
                let is_new = matrix.words[word] & bit == 0;
                matrix.words[word] |= bit;
                matrix.counts[row] += u32::from(is_new);
                is_new
            }
        }
    }

    /// Returns whether there was such a vote.
    #[inline(always)]
    pub(super) fn remove(&mut self, pair: Pair) -> bool {
        match self {
            Votes::Sparse(by_subject) => by_subject
                .get_mut(pair.subject)
                .is_some_and(|voters| voters.remove(pair.observer).is_some()),
            Votes::Dense(matrix) => {
                let Some((row, word, bit)) = matrix.place_of(pair) else { return false };
                let had_voted = matrix.words[word] & bit != 0;
                matrix.words[word] &= !bit;
                matrix.counts[row] -= u32::from(had_voted);
                had_voted
            }
        }
    }

    /// The number of votes against a subject.
    #[inline(always)]
    pub(super) fn count(&self, subject: NodeId) -> u32 {
        match self {
            Votes::Sparse(by_subject) => {
                by_subject.get(subject).map_or(0, |voters| voters.len() as u32)
            }
            Votes::Dense(matrix) => {
                matrix.followed.entry_of(subject).map_or(0, |row| matrix.counts[row])
            }
        }
    }

    /// The observers that vote against a subject, in the order of their numbers.
    pub(super) fn voters(&self, subject: NodeId) -> Vec<NodeId> {
        match self {
            Votes::Sparse(by_subject) => {
                by_subject.get(subject).map_or(Vec::new(), |voters| voters.nodes())
            }
            Votes::Dense(matrix) => voters_in(matrix.row_of(subject)).collect(),
        }
    }

    /// The same as [`Self::voters`], but a row of the matrix is only read as far as needed.
    #[inline]
    pub(super) fn iter_voters(&self, subject: NodeId) -> impl Iterator<Item = NodeId> {
        // Both variants must return the same type of iterator: a chain with one empty part.
        let (listed, row) = match self {
            Votes::Sparse(_) => (self.voters(subject), &[][..]),
            Votes::Dense(matrix) => (Vec::new(), matrix.row_of(subject)),
        };
        listed.into_iter().chain(voters_in(row))
    }
}

#[inline]
fn voters_in(row: &[u64]) -> impl Iterator<Item = NodeId> {
    SetBits::of(row).map(|number| NodeId(number as u32))
}

impl VoteMatrix {
    /// The row of a subject is empty unless it is followed.
    #[inline]
    fn row_of(&self, subject: NodeId) -> &[u64] {
        match self.followed.entry_of(subject) {
            Some(row) => &self.words[row * self.words_per_row..][..self.words_per_row],
            None => &[],
        }
    }

    /// The row, the word and the bit of a pair, if its subject is followed.
    #[inline(always)]
    fn place_of(&self, Pair { observer, subject }: Pair) -> Option<(usize, usize, u64)> {
        let row = self.followed.entry_of(subject)?;
        let word = row * self.words_per_row + observer.index() / ENTRIES_PER_WORD;
        Some((row, word, bit_of(observer.index())))
    }
}
