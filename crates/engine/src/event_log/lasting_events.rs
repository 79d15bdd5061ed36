//! Events whose effects last: faults, opinions, verdicts and roles.
//!
//! For example, a pause of n1 starts the state `Paused` of that node. The event is kept here until
//! the pause ends or n1 crashes. So a log that begins in the middle of a run can still tell what
//! was going on at that moment.

use std::collections::BTreeMap;

use super::{Event, OpinionChange, TimedEvent};
use crate::protocol::{ElectionRole, FaultEffect, FaultId, NodeId, Opinion, Pair, PauseScope};

/// What an event changes for a while.
///
/// The order matters, because states are keys of a sorted map: a crash ends the range from `Paused`
/// up to `Crashed`. So a state that ends with its process belongs between these two.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum State {
    Paused(PauseScope),
    Hung,
    ElectionRole,
    /// The opinion about this subject.
    Opinion(NodeId),
    /// The rate limit delays the verdict that this subject is dead.
    VerdictDelayed(NodeId),
    Crashed,
    Absent,
    OtherFault(FaultId),
    /// The verdict for the cluster that this subject is dead.
    DeclaredDead(NodeId),
}

/// A state and the node that it belongs to; `None` if it affects the network.
type StateOfNode = (Option<NodeId>, State);

/// The state that an event starts or ends, and whether it starts it.
fn state_change(event: &Event) -> Option<(StateOfNode, bool)> {
    let of_pair =
        |pair: Pair, state: fn(NodeId) -> State| (Some(pair.observer), state(pair.subject));
    let change = match event {
        Event::FaultStarted(fault) | Event::FaultEnded(fault) => {
            let state = match &fault.effect {
                FaultEffect::Crash { .. } => State::Crashed,
                FaultEffect::Hang => State::Hung,
                FaultEffect::Leave { .. } | FaultEffect::NotJoined => State::Absent,
                FaultEffect::Pause(pause) => State::Paused(pause.scope),
                _ => State::OtherFault(fault.id),
            };
            ((fault.node, state), matches!(event, Event::FaultStarted(_)))
        }
        Event::OpinionChanged(change) => {
            (of_pair(change.pair, State::Opinion), change.opinion != Opinion::Trusted)
        }
        Event::WatchingStarted(pair) | Event::WatchingEnded(pair) => {
            (of_pair(*pair, State::Opinion), false)
        }
        Event::VerdictDelayed(pair) => (of_pair(*pair, State::VerdictDelayed), true),
        Event::DeclaredDead(pair) => (of_pair(*pair, State::DeclaredDead), true),
        Event::DeclaredAlive(pair) => (of_pair(*pair, State::DeclaredDead), false),
        Event::ElectionRoleChanged { node, role } => {
            ((Some(*node), State::ElectionRole), *role != ElectionRole::Follower)
        }
        Event::Message { .. }
        | Event::Printed { .. }
        | Event::ActionDelayed(_)
        | Event::ActionQueued(_)
        | Event::ConnectionClosed(_)
        | Event::DeadlineSet { .. }
        | Event::HeartbeatReceived { .. } => return None,
    };
    Some(change)
}

/// Everything that lasts at one moment, each with the event that started it.
#[derive(Debug, Default)]
pub(super) struct LastingEvents(BTreeMap<StateOfNode, TimedEvent>);

impl LastingEvents {
    /// Applies an event. Returns the earlier events whose effects end now.
    pub(super) fn update(&mut self, logged_event: &TimedEvent) -> Vec<TimedEvent> {
        let Some(((node, state), starts)) = state_change(&logged_event.event) else {
            return Vec::new();
        };

        // An event replaces the previous one of its state, and can end other states, too.
        let mut ended = vec![(node, state)];
        match state {
            State::Opinion(subject) => ended.push((node, State::VerdictDelayed(subject))),
            State::Crashed if starts => {
                // All states of the process: see the order of `State`.
                let first = (node, State::Paused(PauseScope::Process));
                ended.extend(self.0.range(first..(node, State::Crashed)).map(|(state, _)| *state));
            }
            _ => (),
        }

        let ended = ended.into_iter().filter_map(|state| self.0.remove(&state)).collect();
        if starts {
            self.0.insert((node, state), logged_event.clone());
        }
        ended
    }

    pub(super) fn into_events(self) -> impl Iterator<Item = TimedEvent> {
        self.0.into_values()
    }

    /// Whether an observer already has this opinion. A detector may also suspect a node that the
    /// protocol considers dead, which changes nothing.
    pub(super) fn has_opinion(&self, OpinionChange { pair, opinion, .. }: OpinionChange) -> bool {
        let present = self.0.get(&(Some(pair.observer), State::Opinion(pair.subject)));
        let present = match present.map(|logged_event| &logged_event.event) {
            Some(Event::OpinionChanged(change)) => change.opinion,
            _ => Opinion::Trusted,
        };
        present == opinion || (present, opinion) == (Opinion::Dead, Opinion::Suspected)
    }

    /// The pairs in which `observer` does not trust the subject.
    pub(super) fn opinions_of(&self, observer: NodeId) -> Vec<Pair> {
        // The opinions of one observer are adjacent in the map.
        let first = (Some(observer), State::Opinion(NodeId(0)));
        let mut pairs = Vec::new();
        for (&(node, state), _) in self.0.range(first..) {
            match state {
                State::Opinion(subject) if node == Some(observer) => {
                    pairs.push(Pair { observer, subject })
                }
                _ => break,
            }
        }
        pairs
    }

    /// At most `max_events` of the events in order, and the number of omitted ones. Opinions are
    /// omitted first, because faults and leaders explain more of what follows.
    pub(super) fn most_important(&self, max_events: usize) -> (Vec<TimedEvent>, u64) {
        let mut events: Vec<&TimedEvent> = self.0.values().collect();
        let is_about_pair = |event: &Event| event.nodes().count() > 1;
        events.sort_by_key(|logged_event| (is_about_pair(&logged_event.event), logged_event.at));

        let omitted = events.len().saturating_sub(max_events) as u64;
        events.truncate(max_events);
        events.sort_by_key(|logged_event| logged_event.at);
        (events.into_iter().cloned().collect(), omitted)
    }
}
