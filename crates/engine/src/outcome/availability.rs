//! Which nodes are marked down for the cluster, and by which observers.

use hbsim_base::units::Time;

use super::Scorer;
use super::history::Status;
use super::run_outcome::DurationClass;
use super::uptime::counted_span;
use super::wrong_opinions::Reason;
use crate::protocol::{Authority, NodeId, Pair};

impl Scorer {
    /// An observer declares a subject dead for the cluster. The subject is marked down until all
    /// verdicts have been withdrawn, so a new leader continues the verdict of the previous one.
    pub(crate) fn declare_dead(&mut self, pair: Pair, now: Time) {
        self.declaring_observers.insert(pair.observer, ());
        self.subjects.get_or_default(pair.subject);
        self.add_vote(pair, now);
    }

    /// The verdict of one observer begins.
    #[inline(always)]
    pub(super) fn add_vote(&mut self, pair: Pair, now: Time) {
        if let Some(history) = &mut self.history
            && self.monitors.contains(&pair.observer.0)
        {
            history.note_verdict(pair, now);
        }
        if self.votes.insert(pair) && self.is_mutual(pair) {
            self.split_brain.set_pairs(self.split_brain.pairs() + 1, now);
        }
        self.follow_verdicts(pair.subject, now);
    }

    /// Marks a subject down if it has enough verdicts now, or up if it no longer has.
    #[inline]
    pub(super) fn follow_verdicts(&mut self, subject: NodeId, now: Time) {
        let Some(opinions) = self.subjects.get(subject) else { return };
        match (self.has_enough_votes(subject), opinions.marked_down_since) {
            (true, None) => self.mark_down(subject, now),
            (false, Some(_)) => self.mark_up(subject, now),
            _ => (),
        }
    }

    #[inline]
    fn has_enough_votes(&self, subject: NodeId) -> bool {
        let mut votes = self.votes.count(subject);
        if self.authority != Authority::Majority {
            return votes > 0;
        }

        // Only the other members vote, and only while their protocol runs.
        let is_down = self.uptime.is_down(subject);
        let mut voters = self.uptime.subjects_up.saturating_sub(u32::from(!is_down));
        for &observer in &self.frozen {
            if observer != subject {
                voters -= 1;
                votes -= u32::from(self.votes.contains(Pair { observer, subject }));
            }
        }

        if voters == 0 {
            // Nobody is left who could change the verdict on a crashed node.
            return is_down && self.is_marked_down(subject);
        }
        votes >= majority_of(voters)
    }

    /// How many votes mark a subject down that is up. `None` if that depends on the subject, because
    /// some members hang.
    #[inline]
    pub(super) fn votes_needed_by_all(&self) -> Option<u32> {
        let needed = match self.authority {
            Authority::Majority => majority_of(self.uptime.subjects_up - 1),
            Authority::FirstObserver | Authority::Protocol => 1,
        };
        self.frozen.is_empty().then_some(needed)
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
        if self.authority != Authority::Majority {
            return;
        }
        for subject in self.subjects.nodes() {
            // A detection stays valid if only the voters have changed.
            if self.is_marked_down(subject) && !self.has_enough_votes(subject) {
                self.keep_detection(subject, now);
            }
            self.follow_verdicts(subject, now);
        }
    }

    /// An observer withdraws its verdict. This also ends the verdicts of observers that have
    /// crashed.
    pub(crate) fn declare_alive(&mut self, pair: Pair, now: Time) {
        self.drop_votes_of_crashed(pair.subject);
        self.end_verdict(pair, now);
    }

    /// The verdict of one observer ends.
    #[inline]
    pub(super) fn end_verdict(&mut self, pair: Pair, now: Time) {
        let had_declared = self.votes.remove(pair);
        self.follow_verdicts(pair.subject, now);
        if had_declared && self.is_mutual(pair) {
            self.split_brain.set_pairs(self.split_brain.pairs() - 1, now);
        }
    }

    /// Whether both nodes are up and the subject has also marked the observer down.
    #[inline(always)]
    fn is_mutual(&self, pair: Pair) -> bool {
        let both_up = !self.uptime.is_down(pair.observer) && !self.uptime.is_down(pair.subject);
        both_up && pair.observer != pair.subject && self.votes.contains(pair.reversed())
    }

    /// A node crashes, which ends its part in a split brain.
    pub(super) fn leave_split_brain(&mut self, node: NodeId, now: Time) {
        let is_mutual =
            |observer: &NodeId| self.is_mutual(Pair { observer: *observer, subject: node });
        let pairs = self.votes.voters(node).into_iter().filter(is_mutual).count() as u64;
        self.split_brain.set_pairs(self.split_brain.pairs() - pairs, now);
    }

    /// Verdicts by crashed observers end.
    pub(super) fn drop_verdicts_of_crashed(&mut self, now: Time) {
        for subject in self.subjects.nodes() {
            self.drop_votes_of_crashed(subject);
            self.follow_verdicts(subject, now);
        }
    }

    fn drop_votes_of_crashed(&mut self, subject: NodeId) {
        for observer in self.votes.voters(subject) {
            if self.uptime.is_down(observer) {
                self.votes.remove(Pair { observer, subject });
            }
        }
    }

    /// The cluster marks a node down. If the node is up, this is a false positive.
    fn mark_down(&mut self, subject: NodeId, now: Time) {
        self.record(subject, Status::MarkedDown, true, now);
        self.add_verdict(subject);
        let is_new_event = !self.is_flicker(subject, now);
        if is_new_event {
            self.close_false_positive(subject);
        } else if let Some(history) = &mut self.history {
            history.flickers.insert((subject, now));
        }

        let is_alive = !self.has_failed(subject);
        let reason =
            (is_alive && is_new_event).then(|| self.reason_for_false_positive(subject, now));
        let opinions = self.subjects.get_or_default(subject);
        opinions.marked_down_since = Some(now);
        if is_new_event {
            opinions.last_verdict = Some(now);
            opinions.last_false_positive = reason;
        }
        if is_alive {
            opinions.falsely_down_since = Some(now);
        } else if let Some(crash) = self.open_crashes.get_mut(subject) {
            crash.marked_up.set_running(false, now);
        }
        if reason.is_some() && self.counts(subject) && now >= self.count_from {
            self.count_false_positive(subject, now);
        }
    }

    /// Whether a majority that forms now only continues the last one.
    ///
    /// The start and the end of a silence reach the observers one after the other. So some already
    /// trust the subject again while others only begin to miss it, and the votes can cross one half
    /// several times. It is the same event as long as votes for the last verdict still stand.
    ///
    /// An observer that is cut off never withdraws its vote, and would hide all later events. So a
    /// single vote only counts until both the start and the end of a silence had time to spread.
    /// Older ones count if they make up most of the majority, as at the end of a long partition.
    fn is_flicker(&self, subject: NodeId, now: Time) -> bool {
        let Some(opinions) = self.subjects.get(subject) else { return false };
        if self.authority != Authority::Majority
            || opinions.marked_up_at < Some(self.spreading_since(now))
        {
            return false;
        }

        let recent = self.spreading_since(self.spreading_since(now));
        let mut old_votes = 0;
        let has_recent_vote = self.votes.has_voter(subject, |observer| {
            let voted = self.considered_dead_since(Pair { observer, subject });
            let is_for_last_verdict = voted.is_some() && voted <= opinions.last_verdict;
            old_votes += u32::from(is_for_last_verdict);
            is_for_last_verdict && voted >= Some(recent)
        });
        has_recent_vote || 2 * old_votes > self.votes.count(subject)
    }

    fn count_false_positive(&mut self, subject: NodeId, now: Time) {
        let opinions = self.subjects.get_or_default(subject);
        opinions.false_positives += 1;
        let case = (opinions.falsely_down_since.unwrap_or(now), subject);
        let first = self.outcome.first_false_positive.get_or_insert(case);
        *first = case.min(*first);

        // A node that has stayed marked down after its restart has no reason yet.
        let Reason { cause, is_at_start } = opinions
            .last_false_positive
            .unwrap_or_else(|| self.reason_for_false_positive(subject, now));

        let weight = self.followed.weight_of(subject);
        self.outcome.false_positives += weight;
        self.outcome.false_positives_by_cause[cause as usize] += weight;
        self.outcome.false_positives_at_start += weight * u64::from(is_at_start);
        self.subjects.get_or_default(subject).open_false_positive = Some(cause);
    }

    /// Counts how long the last false positive of a subject has lasted.
    fn close_false_positive(&mut self, subject: NodeId) {
        let Some(opinions) = self.subjects.get_mut(subject) else { return };
        let Some(cause) = opinions.open_false_positive.take() else { return };

        let duration = match (opinions.last_verdict, opinions.marked_up_at) {
            (Some(start), Some(end)) if opinions.marked_down_since.is_none() => {
                DurationClass::of(end - start)
            }
            _ => DurationClass::NotCorrected,
        };
        let count = self.outcome.false_positives_by_duration.entry((duration, cause)).or_default();
        *count += self.followed.weight_of(subject);
    }

    /// Whether the cluster has marked a node down.
    pub(crate) fn is_marked_down(&self, node: NodeId) -> bool {
        self.marked_down_since(node).is_some()
    }

    pub(super) fn marked_down_since(&self, node: NodeId) -> Option<Time> {
        self.subjects.get(node)?.marked_down_since
    }

    fn mark_up(&mut self, subject: NodeId, now: Time) {
        let opinions = self.subjects.get_or_default(subject);
        opinions.marked_down_since = None;
        opinions.marked_up_at = Some(now);
        opinions.last_silence = None;
        self.record(subject, Status::MarkedDown, false, now);
        self.count_if_joined(subject, now);
        if let Some(crash) = self.open_crashes.get_mut(subject) {
            crash.marked_up.set_running(true, now);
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
        let is_stuck = counted_span(self.count_from, since, end).times(2)
            > counted_span(self.count_from, Time::ZERO, end);
        self.outcome.stuck_down += self.followed.weight_of(subject) * u64::from(is_stuck);
    }

    /// The node crashes or the run ends. A false positive from the warm-up counts if it has lasted
    /// until now. Otherwise a node that is always marked down would have none.
    pub(super) fn cut_off_false_downtime(&mut self, subject: NodeId, now: Time) {
        let is_from_warm_up =
            self.falsely_down_since(subject).is_some_and(|since| since < self.count_from);
        if is_from_warm_up && now > self.count_from {
            self.count_false_positive(subject, now);
        }
        self.close_false_positive(subject);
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
            weight * u128::from(counted_span(self.count_from, since, now).nanos());
    }
}

#[inline]
fn majority_of(voters: u32) -> u32 {
    voters / 2 + 1
}
