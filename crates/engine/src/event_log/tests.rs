//! Which events a log records.

use std::assert_matches;
use std::sync::Arc;

use super::*;
use crate::protocol::fault_effect::{BlockedDirection, NetworkPartition, PauseEffect};
use crate::protocol::{FaultId, PauseScope};

const N0: NodeId = NodeId(0);
const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);

fn at(nanos: u64) -> Time {
    Time::from_nanos(nanos)
}

/// An opinion of the observer about a subject that is up.
fn opinion(observer: NodeId, subject: NodeId, opinion: Opinion) -> Event {
    Event::OpinionChanged(OpinionChange::new(Pair { observer, subject }, opinion, false))
}

fn fault(id: u64, node: NodeId, effect: FaultEffect) -> ActiveFault {
    ActiveFault { by_action: false, id: FaultId(id), node: Some(node), effect }
}

fn crash(node: NodeId) -> ActiveFault {
    fault(0, node, FaultEffect::Crash { refuses_connections: false })
}

fn pause(node: NodeId) -> ActiveFault {
    let scope = PauseScope::Process;
    let on_resume = None;
    fault(1, node, FaultEffect::Pause(PauseEffect { scope, on_resume }))
}

fn partition(id: u64, node: NodeId) -> ActiveFault {
    let partition =
        NetworkPartition { channel: None, sides: Vec::new(), direction: BlockedDirection::Both };
    fault(id, node, FaultEffect::Partition(Arc::new(partition)))
}

/// Records what matches the filter, from 10 ns to 100 ns.
fn record(
    max_events: usize,
    selects: impl Fn(&Event) -> bool + Send + Sync + 'static,
    events: Vec<(u64, Event)>,
) -> RecordedEvents {
    let selects: EventSelector = Arc::new(selects);
    let mut event_log =
        EventLog::new(EventFilter { from: at(10), until: at(100), max_events, selects });
    events.into_iter().for_each(|(time, event)| event_log.log(at(time), event));
    event_log.finish()
}

/// The times of events.
fn times(events: &[TimedEvent]) -> Vec<u64> {
    events.iter().map(|logged| logged.at.nanos()).collect()
}

#[test]
fn events_outside_the_time_window_or_beyond_the_maximum_are_not_recorded() {
    let events = [9, 10, 20, 30, 100, 101].map(|time| (time, Event::ActionDelayed(N0)));
    let recorded = record(2, |_| true, events.into());
    assert_eq!((times(&recorded.events), recorded.omitted), (vec![10, 20], 2));
}

#[test]
fn only_changes_of_opinions_are_recorded() {
    let recorded = record(
        99,
        |_| true,
        vec![
            (20, opinion(N1, N0, Opinion::Trusted)),
            (21, opinion(N1, N0, Opinion::Dead)),
            (22, opinion(N1, N0, Opinion::Dead)),
            (23, opinion(N1, N0, Opinion::Suspected)),
            (24, opinion(N1, N0, Opinion::Trusted)),
            (25, opinion(N1, N0, Opinion::Suspected)),
        ],
    );
    assert_eq!(times(&recorded.events), [21, 24, 25]);
}

#[test]
fn earlier_events_are_recorded_if_their_effect_lasts() {
    let recorded = record(
        99,
        |_| true,
        vec![
            (1, Event::FaultStarted(pause(N0))),
            (2, opinion(N0, N1, Opinion::Dead)),
            (3, Event::FaultStarted(crash(N0))),
            (4, Event::FaultStarted(partition(7, N1))),
            (5, Event::FaultStarted(partition(8, N1))),
            (6, Event::FaultEnded(partition(7, N1))),
            (7, opinion(N1, N0, Opinion::Suspected)),
            (8, opinion(N1, N0, Opinion::Dead)),
            (9, opinion(N2, N0, Opinion::Dead)),
            (9, Event::WatchingEnded(Pair { observer: N2, subject: N0 })),
        ],
    );
    assert_eq!(
        times(&recorded.active_before),
        [3, 5, 8],
        "the crash ends the pause and the opinion of n0"
    );
    assert!(recorded.events.is_empty());
}

#[test]
fn earlier_events_take_at_most_half_of_the_maximum_and_opinions_are_omitted_first() {
    let mut events: Vec<(u64, Event)> =
        (1..6).map(|time| (time, opinion(NodeId(10 + time as u32), N0, Opinion::Dead))).collect();
    events
        .extend([(8, Event::FaultStarted(crash(N1))), (9, Event::FaultStarted(partition(2, N2)))]);
    events.extend((20..30).map(|time| (time, Event::ActionDelayed(N0))));
    let recorded = record(6, |_| true, events);
    assert_eq!(times(&recorded.active_before), [1, 8, 9]);
    assert_eq!(
        (recorded.omitted_before, times(&recorded.events), recorded.omitted),
        (4, vec![20, 21, 22], 7)
    );
}

#[test]
fn the_end_of_opinions_is_recorded_if_the_crash_of_the_observer_is_not() {
    let recorded = record(
        99,
        |event| event.subject() == Some(N0),
        vec![
            (20, opinion(N1, N0, Opinion::Dead)),
            (21, Event::FaultStarted(crash(N1))),
            (22, Event::FaultEnded(crash(N1))),
            (23, opinion(N1, N0, Opinion::Dead)),
        ],
    );
    assert_matches!(recorded.events[1].event, Event::WatchingEnded(pair) if pair.observer == N1);
    assert_eq!(times(&recorded.events), [20, 21, 23]);
}

#[test]
fn periods_end_with_the_event_that_ends_them_or_with_the_log() {
    let recorded = record(
        99,
        |_| true,
        vec![
            (5, Event::FaultStarted(partition(7, N1))),
            (20, opinion(N1, N0, Opinion::Suspected)),
            (30, opinion(N1, N0, Opinion::Dead)),
            (40, Event::FaultStarted(pause(N1))),
            (50, Event::FaultStarted(crash(N1))),
            (60, Event::FaultEnded(partition(7, N1))),
        ],
    );
    let periods = recorded.periods(at(100));
    let periods: Vec<[u64; 2]> =
        periods.iter().map(|period| [period.from, period.until].map(Time::nanos)).collect();
    assert_eq!(periods, [[5, 60], [20, 30], [30, 50], [40, 50], [50, 100]]);
}

#[test]
fn a_vote_ends_with_the_crash_of_its_node() {
    for shows_crash in [true, false] {
        let events = vec![
            (1, Event::DeclaredDead { pair: Pair { observer: N1, subject: N0 }, is_wrong: true }),
            (2, Event::FaultStarted(crash(N1))),
            (3, Event::FaultEnded(crash(N1))),
        ];
        let recorded = record(99, move |event| shows_crash || event.subject() == Some(N0), events);
        assert!(recorded.active_before.is_empty(), "{shows_crash}");
    }
}
