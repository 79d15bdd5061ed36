//! Which nodes are marked down for the cluster, and by which observers.

use super::Scorer;
use crate::base::units::time::Time;
use crate::engine::outcome::history::Status;
use crate::engine::protocol::Authority;
use crate::engine::protocol::cluster::{NodeId, Pair};

/// A split brain: nodes that are up have marked each other down.
#[derive(Debug, Default)]
pub(super) struct SplitBrain {
    /// The number of such pairs.
    pairs: u64,
    counted_until: Time,
}

impl Scorer {
    /// An observer declares a subject dead for the cluster. The subject is marked down until all
    /// verdicts have been withdrawn, so a new leader continues the verdict of the previous one.
    pub(crate) fn declare_dead(&mut self, pair: Pair, now: Time) {
        self.declaring_observers.insert(pair.observer, ());
        let opinions = self.subjects.get_or_default(pair.subject);
        if opinions.declared_by.insert(pair.observer, ()).is_none() && self.is_mutual(pair) {
            self.add_split_brain_time(now);
            self.split_brain.pairs += 1;
        }
        self.follow_verdicts(pair.subject, now);
    }

    /// Marks a subject down if it has enough verdicts now, or up if it no longer has.
    fn follow_verdicts(&mut self, subject: NodeId, now: Time) {
        let Some(opinions) = self.subjects.get(subject) else { return };
        let needed = match self.authority {
            Authority::Majority => {
                let cannot_vote =
                    |node: &&NodeId| **node != subject && !opinions.declared_by.contains(**node);
                let others_up = self.subjects_up - u32::from(!self.down[subject.index()]);
                (others_up - self.frozen.iter().filter(cannot_vote).count() as u32) / 2 + 1
            }
            Authority::FirstObserver | Authority::Protocol => 1,
        };
        match (opinions.declared_by.len() >= needed as usize, opinions.marked_down_since) {
            (true, None) => self.mark_down(subject, now),
            (false, Some(_)) => self.mark_up(subject, now),
            _ => (),
        }
    }

    /// The whole protocol of a node hangs, or works again.
    pub(crate) fn set_frozen(&mut self, node: NodeId, is_frozen: bool, now: Time) {
        let has_changed =
            if is_frozen { self.frozen.insert(node) } else { self.frozen.remove(&node) };
        if has_changed {
            self.recount_majorities(now);
        }
    }

    /// A member has failed or works again, which changes how many are a majority.
    pub(super) fn recount_majorities(&mut self, now: Time) {
        if self.authority == Authority::Majority {
            self.subjects
                .nodes()
                .into_iter()
                .for_each(|subject| self.follow_verdicts(subject, now));
        }
    }

    /// An observer withdraws its verdict. This also ends the verdicts of observers that have
    /// crashed.
    pub(crate) fn declare_alive(&mut self, pair: Pair, now: Time) {
        if let Some(opinions) = self.subjects.get_mut(pair.subject) {
            opinions.drop_verdicts_of(&self.down);
        }
        self.end_verdict(pair, now);
    }

    /// The verdict of one observer ends.
    pub(super) fn end_verdict(&mut self, pair: Pair, now: Time) {
        let Some(opinions) = self.subjects.get_mut(pair.subject) else { return };
        let had_declared = opinions.declared_by.remove(pair.observer).is_some();
        self.follow_verdicts(pair.subject, now);
        if had_declared && self.is_mutual(pair) {
            self.add_split_brain_time(now);
            self.split_brain.pairs -= 1;
        }
    }

    /// Whether both nodes are up and the subject has also marked the observer down.
    fn is_mutual(&self, Pair { observer, subject }: Pair) -> bool {
        let both_up = !self.down[observer.index()] && !self.down[subject.index()];
        both_up
            && observer != subject
            && self
                .subjects
                .get(observer)
                .is_some_and(|opinions| opinions.declared_by.contains(subject))
    }

    /// A node crashes, which ends its part in a split brain.
    pub(super) fn leave_split_brain(&mut self, node: NodeId, now: Time) {
        let Some(opinions) = self.subjects.get(node) else { return };
        let marked_down_by = opinions.declared_by.nodes().into_iter().filter(|observer| {
            self.subjects.get(*observer).is_some_and(|opinions| opinions.declared_by.contains(node))
        });
        let is_other_and_up = |observer: &NodeId| *observer != node && !self.down[observer.index()];
        let pairs = marked_down_by.filter(is_other_and_up).count() as u64;
        self.add_split_brain_time(now);
        self.split_brain.pairs -= pairs;
    }

    /// Adds up the time with a split brain until `now`.
    pub(super) fn add_split_brain_time(&mut self, now: Time) {
        let since = std::mem::replace(&mut self.split_brain.counted_until, now);
        let nanos = u128::from(self.counted_span(since, now).nanos());
        if let Some(split_brain_nanos) = &mut self.outcome.split_brain_nanos
            && self.split_brain.pairs > 0
        {
            *split_brain_nanos += nanos;
        }
    }

    /// Verdicts by crashed observers end.
    pub(super) fn drop_verdicts_of_crashed(&mut self, now: Time) {
        for subject in self.subjects.nodes() {
            self.subjects.get_or_default(subject).drop_verdicts_of(&self.down);
            self.follow_verdicts(subject, now);
        }
    }

    /// The cluster marks a node down. If the node is up, this is a false positive.
    fn mark_down(&mut self, subject: NodeId, now: Time) {
        self.record(subject, Status::MarkedDown, true, now);
        self.add_verdict(subject);
        let opinions = self.subjects.get_or_default(subject);
        opinions.marked_down_since = Some(now);
        if let Some(crash) = self.open_crashes.get_mut(&subject) {
            crash.marked_down(now);
        } else if !self.down[subject.index()] {
            opinions.falsely_down_since = Some(now);
            if self.counts(subject) && now >= self.count_from {
                self.count_false_positive(subject);
            }
        }
    }

    fn count_false_positive(&mut self, subject: NodeId) {
        self.subjects.get_or_default(subject).false_positives += 1;
        self.outcome.false_positives += self.followed.weight_of(subject);
    }

    /// Whether the cluster has marked a node down.
    pub(crate) fn is_marked_down(&self, node: NodeId) -> bool {
        self.marked_down_since(node).is_some()
    }

    pub(super) fn marked_down_since(&self, node: NodeId) -> Option<Time> {
        self.subjects.get(node)?.marked_down_since
    }

    fn mark_up(&mut self, subject: NodeId, now: Time) {
        self.subjects.get_or_default(subject).marked_down_since = None;
        self.record(subject, Status::MarkedDown, false, now);
        self.count_if_joined(subject, now);
        if let Some(crash) = self.open_crashes.get_mut(&subject) {
            crash.marked_up(now);
        }
        self.end_false_downtime(subject, now);
    }

    /// Since when a node whose crashes count has been marked down although it is up.
    fn falsely_down_since(&self, subject: NodeId) -> Option<Time> {
        self.subjects.get(subject).filter(|_| self.counts(subject))?.falsely_down_since
    }

    /// Counts a living node that has been marked down for the second half of the measured time, or
    /// longer.
    pub(super) fn count_if_stuck_down(&mut self, subject: NodeId, end: Time) {
        let Some(since) = self.falsely_down_since(subject) else { return };
        let is_stuck = self.counted_span(since, end).times(2) > self.counted_span(Time::ZERO, end);
        self.outcome.stuck_down += self.followed.weight_of(subject) * u64::from(is_stuck);
    }

    /// The node crashes or the run ends. A false positive from the warm-up counts if it has lasted
    /// until now. Otherwise a node that is always marked down would have none.
    pub(super) fn cut_off_false_downtime(&mut self, subject: NodeId, now: Time) {
        let is_from_warm_up =
            self.falsely_down_since(subject).is_some_and(|since| since < self.count_from);
        if is_from_warm_up && now > self.count_from {
            self.count_false_positive(subject);
        }
        self.end_false_downtime(subject, now);
    }

    fn end_false_downtime(&mut self, subject: NodeId, now: Time) {
        let Some(since) =
            self.subjects.get_mut(subject).and_then(|opinions| opinions.falsely_down_since.take())
        else {
            return;
        };
        let weight = u128::from(self.followed.weight_of(subject));
        self.outcome.false_downtime_nanos +=
            weight * u128::from(self.counted_span(since, now).nanos());
    }
}
