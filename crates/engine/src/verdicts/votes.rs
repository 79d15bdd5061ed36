//! Which observers have declared which subjects dead for the cluster.
//!
//! Most topologies have few votes, and keep a set of voters for each subject. Gossip uses a matrix
//! of bits, with a row for each *followed* member: one whose heartbeats are simulated. For example,
//! the vote of n70 is bit 6 of the second 64-bit word in the row of its subject.

use std::rc::Rc;

use crate::protocol::entry_set::{ENTRIES_PER_WORD, SetBits, bit_of};
use crate::protocol::{FollowedMembers, NodeId, NodeMap, Pair};

/// The votes against all subjects.
pub(crate) struct Votes {
    store: Store,
    /// How many pairs of nodes vote against each other.
    mutual_pairs: u64,
}

enum Store {
    /// The voters against each subject that has had any.
    Sparse(NodeMap<Box<NodeMap<()>>>),
    /// Gossip can have millions of votes, which must fit into the processor's cache.
    Dense(VoteMatrix),
}

/// A row of bits for each followed member, with one bit for each observer.
struct VoteMatrix {
    followed: Rc<FollowedMembers>,
    /// The number of bits in each row that are set.
    counts: Vec<u32>,
    words: Vec<u64>,
    words_per_row: usize,
}

impl Votes {
    pub(super) fn sparse() -> Votes {
        Votes { store: Store::Sparse(NodeMap::table()), mutual_pairs: 0 }
    }

    pub(super) fn dense(followed: Rc<FollowedMembers>, members: u32) -> Votes {
        let rows = followed.count(members);
        let words_per_row = (members as usize).div_ceil(ENTRIES_PER_WORD);
        let counts = vec![0; rows];
        let words = vec![0; rows * words_per_row];
        let store = Store::Dense(VoteMatrix { followed, counts, words, words_per_row });
        Votes { store, mutual_pairs: 0 }
    }

    #[inline(always)]
    pub(super) fn contains(&self, pair: Pair) -> bool {
        match &self.store {
            Store::Sparse(by_subject) => {
                by_subject.get(pair.subject).is_some_and(|voters| voters.contains(pair.observer))
            }
            Store::Dense(matrix) => {
                matrix.place_of(pair).is_some_and(|(_, word, bit)| matrix.words[word] & bit != 0)
            }
        }
    }

    /// Returns how many votes there are against the subject now.
    #[inline(always)]
    pub(super) fn insert(&mut self, pair: Pair) -> u32 {
        let (is_new, count) = match &mut self.store {
            Store::Sparse(by_subject) => {
                let voters = by_subject.get_or_default(pair.subject);
                (voters.insert(pair.observer, ()).is_none(), voters.len() as u32)
            }
            Store::Dense(matrix) => {
                let Some((row, word, bit)) = matrix.place_of(pair) else { return 0 };
                let is_new = matrix.words[word] & bit == 0;
                matrix.words[word] |= bit;
                matrix.counts[row] += u32::from(is_new);
                (is_new, matrix.counts[row])
            }
        };
        if is_new && self.is_returned(pair) {
            self.mutual_pairs += 1;
        }
        count
    }

    #[inline(always)]
    pub(super) fn remove(&mut self, pair: Pair) {
        let had_voted = match &mut self.store {
            Store::Sparse(by_subject) => by_subject
                .get_mut(pair.subject)
                .is_some_and(|voters| voters.remove(pair.observer).is_some()),
            Store::Dense(matrix) => {
                let Some((row, word, bit)) = matrix.place_of(pair) else { return };
                let had_voted = matrix.words[word] & bit != 0;
                matrix.words[word] &= !bit;
                matrix.counts[row] -= u32::from(had_voted);
                had_voted
            }
        };
        if had_voted && self.is_returned(pair) {
            self.mutual_pairs -= 1;
        }
    }

    /// Whether the subject votes against the observer. The holder of a lease can be both.
    #[inline(always)]
    fn is_returned(&self, pair: Pair) -> bool {
        self.contains(pair.reversed()) && pair.observer != pair.subject
    }

    /// Whether any two nodes vote against each other.
    #[inline]
    pub(crate) fn are_any_mutual(&self) -> bool {
        self.mutual_pairs > 0
    }

    /// The subjects against which an observer votes.
    pub(super) fn subjects_of(&self, observer: NodeId) -> Vec<NodeId> {
        let mut subjects = match &self.store {
            Store::Sparse(by_subject) => by_subject.nodes(),
            Store::Dense(matrix) => {
                (0..matrix.counts.len()).map(|row| matrix.followed.member_at(row)).collect()
            }
        };
        subjects.retain(|&subject| self.contains(Pair { observer, subject }));
        subjects
    }

    /// The number of votes against a subject.
    #[inline(always)]
    pub(crate) fn count(&self, subject: NodeId) -> u32 {
        match &self.store {
            Store::Sparse(by_subject) => {
                by_subject.get(subject).map_or(0, |voters| voters.len() as u32)
            }
            Store::Dense(matrix) => {
                matrix.followed.entry_of(subject).map_or(0, |row| matrix.counts[row])
            }
        }
    }

    /// The observers that vote against a subject, in the order of their numbers.
    pub(crate) fn voters(&self, subject: NodeId) -> Vec<NodeId> {
        match &self.store {
            Store::Sparse(by_subject) => {
                by_subject.get(subject).map_or_default(|voters| voters.nodes())
            }
            Store::Dense(matrix) => voters_in(matrix.row_of(subject)).collect(),
        }
    }

    /// The same as [`Self::voters`], but a row of the matrix is only read as far as needed.
    #[inline]
    pub(crate) fn iter_voters(&self, subject: NodeId) -> impl Iterator<Item = NodeId> {
        // Both variants must return the same type of iterator: a chain with one empty part.
        let (listed, row) = match &self.store {
            Store::Sparse(_) => (self.voters(subject), &[][..]),
            Store::Dense(matrix) => (Vec::new(), matrix.row_of(subject)),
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
