//! Events whose effects last: faults, opinions, verdicts and roles.
//!
//! For example, a pause of n1 starts the state `Paused` of that node. The event is kept here until
//! the pause ends or n1 crashes. So a log that begins in the middle of a run can still tell what
//! was going on at that moment.

use std::collections::BTreeMap;

use super::{Event, OpinionChange, TimedEvent};
use crate::protocol::{ElectionRole, FaultEffect, FaultId, NodeId, Opinion, Pair, PauseScope};

/// What an event changes for a while.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum State {
    Paused(PauseScope),
    Hung,
    Starting,
    ElectionRole,
    /// The opinion about this subject.
    Opinion(NodeId),
    /// The rate limit delays the verdict that this subject is dead.
    VerdictDelayed(NodeId),
    Down,
    Absent,
    OtherFault(FaultId),
    /// The verdict for the cluster that this subject is dead.
    DeclaredDead(NodeId),
}

impl State {
    /// The smallest value, at which a search in a sorted map can begin.
    const MIN: State = State::Paused(PauseScope::Process);

    fn ends_with_crash(self) -> bool {
        !matches!(self, State::Down | State::Absent | State::OtherFault(_))
    }
}

/// A state and the node that it belongs to; `None` if it affects the network.
type StateOfNode = (Option<NodeId>, State);

/// The state that an event starts or ends, if any.
fn affected_state(event: &Event) -> Option<StateOfNode> {
    let of_pair =
        |pair: Pair, state: fn(NodeId) -> State| (Some(pair.observer), state(pair.subject));
    let affected = match event {
        Event::FaultStarted(fault) | Event::FaultEnded(fault) => {
            let state = match &fault.effect {
                FaultEffect::Crash { .. } | FaultEffect::Stopped => State::Down,
                FaultEffect::Starting => State::Starting,
                FaultEffect::Hang => State::Hung,
                FaultEffect::Leave { .. } | FaultEffect::NotJoined => State::Absent,
                FaultEffect::Pause(pause) => State::Paused(pause.scope),
                _ => State::OtherFault(fault.id),
            };
            (fault.node, state)
        }
        Event::OpinionChanged(change) => of_pair(change.pair, State::Opinion),
        Event::WatchingStarted(pair) | Event::WatchingEnded(pair) => of_pair(*pair, State::Opinion),
        Event::VerdictDelayed(pair) => of_pair(*pair, State::VerdictDelayed),
        Event::DeclaredDead { pair, .. } | Event::DeclaredAlive(pair) => {
            of_pair(*pair, State::DeclaredDead)
        }
        Event::ElectionRoleChanged { node, .. } => (Some(*node), State::ElectionRole),
        Event::Message { .. }
        | Event::Printed { .. }
        | Event::ActionDelayed(_)
        | Event::ActionQueued(_)
        | Event::ConnectionClosed(_)
        | Event::DeadlineSet { .. }
        | Event::HeartbeatReceived { .. } => return None,
    };
    Some(affected)
}

/// Whether an event starts its state. Trusting and following are normal, and so are not kept.
fn starts_state(event: &Event) -> bool {
    match event {
        Event::FaultStarted(_) | Event::VerdictDelayed(_) | Event::DeclaredDead { .. } => true,
        Event::OpinionChanged(change) => change.opinion != Opinion::Trusted,
        Event::ElectionRoleChanged { role, .. } => *role != ElectionRole::Follower,
        _ => false,
    }
}

/// Everything that lasts at one moment, each with the event that started it.
#[derive(Debug, Default)]
pub(super) struct LastingEvents(BTreeMap<StateOfNode, TimedEvent>);

impl LastingEvents {
    /// Applies an event. Returns the earlier events whose effects end now.
    pub(super) fn update(&mut self, logged_event: &TimedEvent) -> Vec<TimedEvent> {
        let Some((node, state)) = affected_state(&logged_event.event) else {
            return Vec::new();
        };

        // An event replaces the previous one of its state, and can end other states, too.
        let mut ended_states = vec![state];
        if let State::Opinion(subject) = state {
            ended_states.push(State::VerdictDelayed(subject));
            if matches!(logged_event.event, Event::WatchingEnded(_)) {
                ended_states.push(State::DeclaredDead(subject));
            }
        } else if logged_event.event.ends_process() {
            ended_states.extend(self.states_of(node).filter(|state| state.ends_with_crash()));
        }

        let ended_events =
            ended_states.into_iter().filter_map(|state| self.0.remove(&(node, state))).collect();
        if starts_state(&logged_event.event) {
            self.0.insert((node, state), logged_event.clone());
        }
        ended_events
    }

    fn states_of(&self, node: Option<NodeId>) -> impl Iterator<Item = State> {
        self.0
            .range((node, State::MIN)..)
            .map_while(move |(&(owner, state), _)| (owner == node).then_some(state))
    }

    pub(super) fn into_events(self) -> impl Iterator<Item = TimedEvent> {
        self.0.into_values()
    }

    /// Whether an observer already has this opinion. A detector may also suspect a node that the
    /// protocol considers dead, which changes nothing.
    pub(super) fn has_opinion(&self, OpinionChange { pair, opinion, .. }: OpinionChange) -> bool {
        let last_change = self.0.get(&(Some(pair.observer), State::Opinion(pair.subject)));
        let present = match last_change.map(|logged_event| &logged_event.event) {
            Some(Event::OpinionChanged(change)) => change.opinion,
            _ => Opinion::Trusted,
        };
        present == opinion || (present, opinion) == (Opinion::Dead, Opinion::Suspected)
    }

    /// The pairs in which `observer` does not trust the subject, or has declared it dead.
    pub(super) fn opinions_of(&self, observer: NodeId) -> Vec<Pair> {
        let mut pairs = Vec::new();
        for state in self.states_of(Some(observer)) {
            if let State::Opinion(subject) | State::DeclaredDead(subject) = state {
                pairs.push(Pair { observer, subject });
            }
        }
        pairs.sort_by_key(|pair| pair.subject);
        pairs.dedup();
        pairs
    }

    /// At most `max_events` of the events in order, and the number of omitted ones. Opinions are
    /// omitted first, because faults and leaders explain more of what follows.
    pub(super) fn most_important(&self, max_events: usize) -> (Vec<TimedEvent>, u64) {
        let mut events: Vec<&TimedEvent> = self.0.values().collect();
        let is_about_pair = |event: &Event| event.subject().is_some();
        events.sort_by_key(|logged_event| (is_about_pair(&logged_event.event), logged_event.at));

        let omitted = events.len().saturating_sub(max_events) as u64;
        events.truncate(max_events);
        events.sort_by_key(|logged_event| logged_event.at);
        (events.into_iter().cloned().collect(), omitted)
    }
}
