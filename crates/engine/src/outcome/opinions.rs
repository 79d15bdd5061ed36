//! The last opinion of each observer about each subject that it has ever considered dead.
//!
//! The opinions form a sparse matrix. What n3 thinks of n7 is usually in row 7, column 3. In gossip
//! it is in row 3, and the column is the *entry* of n7: its position among the *followed* members,
//! whose heartbeats are simulated.

use std::rc::Rc;

use hbsim_base::units::Time;

use super::FLAP_WITHIN;
use crate::protocol::{FollowedMembers, NodeId, NodeMap, Pair};

/// Gossip has one for each of a million pairs, so it is packed into nine bytes.
#[derive(Clone, Copy, Debug)]
#[repr(Rust, packed)]
pub(super) struct LastOpinion {
    pub belief: Belief,
    pub since: Time,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Belief {
    Trusted,
    /// The observer considers the subject dead, which does not count as wrong: the subject had
    /// failed.
    Dead,
    /// The observer considers the subject dead, although it works.
    WronglyDead,
}

impl LastOpinion {
    #[inline]
    pub(super) fn dead_since(self) -> Option<Time> {
        (self.belief != Belief::Trusted).then_some(self.since)
    }

    #[inline]
    pub(super) fn became_wrong_after(self, time: Time) -> bool {
        let LastOpinion { belief, since } = self;
        belief == Belief::WronglyDead && since > time
    }

    /// For the belief `Trusted`: whether trust was restored so recently that it is a flap to
    /// declare the subject dead again now.
    #[inline]
    pub(super) fn would_flap(self, now: Time) -> bool {
        now - self.since <= FLAP_WITHIN
    }
}

/// The opinions of all pairs. Those that change together are stored in the same row, so that they
/// are in the processor's cache together.
pub(super) struct Opinions {
    rows: NodeMap<Box<NodeMap<LastOpinion>>>,
    row_of: RowOf,
    /// All observers that have ever had an opinion. Others can crash without a search.
    observers: NodeMap<()>,
}

/// Whose opinions a row has.
pub(super) enum RowOf {
    /// The opinions of all observers about one subject, as when it crashes.
    Subject,
    /// The opinions of one observer about all subjects, as when it receives a table of heartbeats.
    /// The columns are the entries of that table, so that those of a sample are close together.
    Observer(Rc<FollowedMembers>),
}

impl Opinions {
    pub(super) fn new(row_of: RowOf) -> Opinions {
        Opinions { rows: NodeMap::table(), row_of, observers: NodeMap::table() }
    }

    /// The row and the column of a pair. A subject that is not followed has none.
    #[inline]
    fn place_of(&self, Pair { observer, subject }: Pair) -> Option<(NodeId, NodeId)> {
        Some(match &self.row_of {
            RowOf::Subject => (subject, observer),
            RowOf::Observer(followed) => (observer, column_of(followed.entry_of(subject)?)),
        })
    }

    #[inline]
    pub(super) fn get(&self, pair: Pair) -> Option<LastOpinion> {
        let (row, column) = self.place_of(pair)?;
        self.rows.get(row)?.get(column).copied()
    }

    #[inline(always)]
    pub(super) fn get_mut(&mut self, pair: Pair) -> Option<&mut LastOpinion> {
        let (row, column) = self.place_of(pair)?;
        self.rows.get_mut(row)?.get_mut(column)
    }

    #[inline]
    pub(super) fn dead_since(&self, pair: Pair) -> Option<Time> {
        self.get(pair)?.dead_since()
    }

    /// In gossip: the opinions of one observer, by [`column_of`] their entry. Those of `entries`
    /// are loaded into the processor's cache together, which is much faster than one by one.
    #[inline(always)]
    pub(super) fn prefetched_row(
        &mut self,
        observer: NodeId,
        entries: &[usize],
    ) -> &mut NodeMap<LastOpinion> {
        assert!(matches!(self.row_of, RowOf::Observer(_)));
        let row = self.rows.get_or_default(observer);
        for &entry in entries {
            row.prefetch(column_of(entry));
        }
        row
    }

    pub(super) fn insert(&mut self, pair: Pair, opinion: LastOpinion) {
        let Some((row, column)) = self.place_of(pair) else { return };
        self.rows.get_or_default(row).insert(column, opinion);
        self.observers.get_or_default(pair.observer);
    }

    pub(super) fn remove(&mut self, pair: Pair) {
        let Some((row, column)) = self.place_of(pair) else { return };
        if let Some(opinions) = self.rows.get_mut(row) {
            opinions.remove(column);
        }
    }

    /// The observers that consider a subject dead, in the order of their numbers.
    pub(super) fn considering_dead(&self, subject: NodeId) -> Vec<NodeId> {
        let mut observers = match self.row_of {
            RowOf::Subject => self.columns_in(subject),
            RowOf::Observer(_) => self.rows.nodes(),
        };
        observers.retain(|&observer| self.dead_since(Pair { observer, subject }).is_some());
        observers
    }

    pub(super) fn considered_dead_by(&self, observer: NodeId) -> Vec<NodeId> {
        let mut subjects = self.subjects_of(observer);
        subjects.retain(|&subject| self.dead_since(Pair { observer, subject }).is_some());
        subjects
    }

    /// The subjects of which an observer may have an opinion.
    pub(super) fn subjects_of(&self, observer: NodeId) -> Vec<NodeId> {
        match &self.row_of {
            RowOf::Subject if self.observers.contains(observer) => self.rows.nodes(),
            RowOf::Subject => Vec::new(),
            RowOf::Observer(followed) => {
                let columns = self.columns_in(observer).into_iter();
                columns.map(|column| followed.member_at(column.index())).collect()
            }
        }
    }

    fn columns_in(&self, row: NodeId) -> Vec<NodeId> {
        self.rows.get(row).map_or_default(|opinions| opinions.nodes())
    }

    /// The pairs whose observer has a wrong opinion now.
    pub(super) fn wrong_pairs(&self) -> Vec<Pair> {
        let mut pairs = Vec::new();
        for (row, opinions) in self.rows.iter() {
            for (column, last) in opinions.iter() {
                if last.belief == Belief::WronglyDead {
                    pairs.push(match &self.row_of {
                        RowOf::Subject => Pair { observer: column, subject: row },
                        RowOf::Observer(followed) => {
                            Pair { observer: row, subject: followed.member_at(column.index()) }
                        }
                    });
                }
            }
        }
        pairs
    }
}

/// The column of an entry in the row of an observer. It is only a `NodeId` because rows are
/// `NodeMap`s, and does not name a node.
#[inline]
pub(super) fn column_of(entry: usize) -> NodeId {
    NodeId(entry as u32)
}
