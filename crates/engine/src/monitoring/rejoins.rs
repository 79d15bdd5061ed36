//! Subjects that have left or restarted, and that observers expect to join again.
//!
//! A subject that has left counts as dead, because a separate state would need its own votes,
//! reports and gossip in every topology. So it is trusted again like any dead subject, when its
//! heartbeats arrive. A node that is deployed goes through these steps:
//!
//! 1. It begins to leave. Its old process may still send heartbeats,
//!    which must not revive it. Real observers tell processes apart by a number in the heartbeat.
//! 2. Its new process starts. Heartbeats count again if they are
//!    sent after the initial delay, which is `initialDelaySeconds` in Kubernetes.
//! 3. If an action restarts dead nodes, each observer then gives the new process one timeout to
//!    answer ([`Rejoins::begin_startup_timeouts`]). If that expires, the node is restarted again.

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::units::{Span, Time};

use crate::node_order::{IndexPair, NodeIndex};
use crate::truth::{Change, Condition};

/// The subjects that have left, or have started again.
pub(crate) struct Rejoins {
    /// How long observers ignore a new process.
    pub initial_delay: Span,
    by_subject: BTreeMap<NodeIndex, Rejoin>,
}

struct Rejoin {
    /// Heartbeats that were sent before this time do not count.
    ignored_until: Time,
    /// The observers whose startup timeout for this subject is running.
    waiting_observers: BTreeSet<NodeIndex>,
}

impl Rejoin {
    fn new(ignored_until: Time) -> Rejoin {
        Rejoin { ignored_until, waiting_observers: BTreeSet::new() }
    }
}

impl Rejoins {
    pub(super) fn new(initial_delay: Span) -> Rejoins {
        Rejoins { initial_delay, by_subject: BTreeMap::new() }
    }

    pub(crate) fn has_initial_delay(&self) -> bool {
        self.initial_delay > Span::ZERO
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.by_subject.is_empty()
    }

    /// Whether a subject is away as planned at this time, or within the initial delay.
    #[inline]
    pub(crate) fn is_awaited(&self, subject: NodeIndex, time: Time) -> bool {
        self.by_subject.get(&subject).is_some_and(|rejoin| time < rejoin.ignored_until)
    }

    /// A member has a new condition.
    pub(super) fn condition_changed(&mut self, subject: NodeIndex, change: Change, now: Time) {
        if change.after.absence.is_some() {
            self.by_subject.insert(subject, Rejoin::new(Time::NEVER));
        } else if change.ends(Condition::is_down) {
            // After an ordinary crash without an initial delay, there is nothing to ignore.
            if self.has_initial_delay() || self.by_subject.contains_key(&subject) {
                self.by_subject.insert(subject, Rejoin::new(now + self.initial_delay));
            }
        } else if change.before.absence.is_some() {
            // It should be back, but is down. From now on, it is like any crashed node.
            self.by_subject.remove(&subject);
        }
    }

    /// These observers now wait for the new process of a subject to answer.
    pub(super) fn begin_startup_timeouts(
        &mut self,
        subject: NodeIndex,
        observers: BTreeSet<NodeIndex>,
    ) {
        let nothing_ignored = Rejoin::new(Time::ZERO);
        let rejoin = self.by_subject.entry(subject).or_insert(nothing_ignored);
        rejoin.waiting_observers = observers;
    }

    pub(super) fn has_startup_timeout(&self, pair: IndexPair) -> bool {
        let Some(rejoin) = self.by_subject.get(&pair.subject) else { return false };
        rejoin.waiting_observers.contains(&pair.observer)
    }

    /// The subject has answered, or its time is up. Returns whether the observer was waiting.
    #[inline]
    pub(super) fn end_startup_timeout(&mut self, pair: IndexPair) -> bool {
        let Some(rejoin) = self.by_subject.get_mut(&pair.subject) else { return false };
        rejoin.waiting_observers.remove(&pair.observer)
    }
}
