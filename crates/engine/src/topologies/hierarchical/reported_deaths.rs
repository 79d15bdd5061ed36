//! The members that another node considers dead, from single changes and from lists.
//!
//! Messages can be lost or overtake each other. For each member, the message that was sent last
//! counts. So a list also replaces changes that were lost.
//!
//! For example, in the order of arrival:
//!
//! ```text
//! message               sent at   dead afterwards
//! n1 is dead            5 s       n1
//! complete list [n2]    4 s       n1, n2    the news about n1 is newer than the list
//! complete list [n2]    6 s       n2
//! ```
//!
//! An incomplete list names both dead and live members, and says nothing about the others.

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::units::Time;

use super::{Hierarchical, Message};
use crate::protocol::{Context, NodeId};
use crate::topologies::shared::quorum::Vote;

/// The members that another node considers dead.
#[derive(Clone, Default)]
pub(super) struct ReportedDeaths {
    dead: BTreeSet<NodeId>,
    /// When the newest complete list was sent.
    complete_list_at: Option<Time>,
    /// When the newest change of each member was sent, if that was after the complete list.
    changed_at: BTreeMap<NodeId, Time>,
}

impl ReportedDeaths {
    /// Applies a message with a single change or with a list. Returns what is new in it.
    #[inline]
    pub(super) fn apply(
        &mut self,
        context: &impl Context<Hierarchical>,
        sent: Time,
        message: Message,
    ) -> Vec<Vote> {
        match message {
            Message::Change(vote) | Message::Vote(vote) => {
                let is_new = self.apply_change(sent, vote.subject, vote.dead);
                if is_new { vec![vote] } else { Vec::new() }
            }
            Message::Report(list) | Message::VoteList(list) => {
                let (dead, alive) = context.payload(list.dead).split_at(list.count as usize);
                let mut changes = self.apply_list(sent, dead, list.complete);
                for &subject in alive {
                    if self.dead.contains(&subject) && self.apply_change(sent, subject, false) {
                        changes.push(Vote { subject, dead: false });
                    }
                }
                changes
            }
            _ => Vec::new(),
        }
    }

    /// Applies a change on one member. Returns whether its status has changed.
    fn apply_change(&mut self, sent: Time, subject: NodeId, dead: bool) -> bool {
        let newest = self.changed_at.get(&subject).copied().or(self.complete_list_at);
        if newest.is_some_and(|newest| sent < newest) {
            return false;
        }
        self.changed_at.insert(subject, sent);
        if dead { self.dead.insert(subject) } else { self.dead.remove(&subject) }
    }

    /// Applies a list of dead members, which must be sorted by id. If it is `complete`, all other
    /// members are alive. Returns the changes.
    pub(super) fn apply_list(&mut self, sent: Time, list: &[NodeId], complete: bool) -> Vec<Vote> {
        if self.complete_list_at.is_some_and(|newest| sent < newest) {
            return Vec::new(); // A newer list has arrived first.
        }

        let is_list_newer_for =
            |subject| self.changed_at.get(&subject).is_none_or(|newest| *newest < sent);
        let mut changes = Vec::new();
        for &subject in &self.dead {
            if complete && list.binary_search(&subject).is_err() && is_list_newer_for(subject) {
                changes.push(Vote { subject, dead: false });
            }
        }
        for &subject in list {
            if !self.dead.contains(&subject) && is_list_newer_for(subject) {
                changes.push(Vote { subject, dead: true });
            }
        }

        for vote in &changes {
            self.apply_change(sent, vote.subject, vote.dead);
        }

        // The time of a complete list stands for all members, so older times are no longer needed.
        if complete {
            self.complete_list_at = Some(sent);
            self.changed_at.retain(|_, newest| *newest > sent);
        }
        changes
    }

    /// Whether a complete list has arrived.
    pub(super) fn has_complete_list(&self) -> bool {
        self.complete_list_at.is_some()
    }

    /// The dead members, sorted by id.
    pub(super) fn dead(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.dead.iter().copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const A: NodeId = NodeId(1);
    const B: NodeId = NodeId(2);

    fn at(nanos: u64) -> Time {
        Time::from_nanos(nanos)
    }

    #[test]
    fn the_message_that_was_sent_last_counts() {
        let mut reported_deaths = ReportedDeaths::default();
        assert!(reported_deaths.apply_change(at(10), A, true));
        assert!(!reported_deaths.apply_change(at(10), A, true), "no change");
        assert!(!reported_deaths.apply_change(at(9), A, false), "an old verdict");
        let changes = reported_deaths.apply_list(at(8), &[B], true);
        assert_eq!(
            changes,
            [Vote { subject: B, dead: true }],
            "the verdict on A is newer than the list"
        );
        assert_eq!(
            reported_deaths.apply_list(at(10), &[A], true),
            [Vote { subject: B, dead: false }]
        );
        assert!(!reported_deaths.apply_change(at(9), B, true), "the list is newer");
        assert_eq!(reported_deaths.apply_list(at(9), &[B], true), [], "an old list");
        assert!(
            reported_deaths.apply_change(at(10), A, false),
            "sent at the same time, but arrived later"
        );
        let changes = reported_deaths.apply_list(at(11), &[A, B], true);
        assert_eq!(
            changes,
            [Vote { subject: A, dead: true }, Vote { subject: B, dead: true }],
            "the list replaces lost verdicts"
        );
        assert_eq!(reported_deaths.dead().collect::<Vec<_>>(), [A, B]);
    }

    #[test]
    fn an_incomplete_list_does_not_change_other_members() {
        let mut reported_deaths = ReportedDeaths::default();
        reported_deaths.apply_change(at(1), A, true);
        assert_eq!(
            reported_deaths.apply_list(at(5), &[B], false),
            [Vote { subject: B, dead: true }]
        );
        assert_eq!(
            reported_deaths.apply_list(at(6), &[B], true),
            [Vote { subject: A, dead: false }]
        );
    }
}
