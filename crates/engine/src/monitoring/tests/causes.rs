//! Checks the cause of wrong opinions for sequences of events in which the cause is known. The
//! timeout is ten seconds, and so is the interval, so all events concern the same heartbeat.

use std::sync::Arc;

use super::*;
use crate::network::MissingReason;
use crate::outcome::{MissingCounts, WrongOpinion};
use crate::protocol::properties::Heartbeats;
use crate::protocol::{BlockedDirection, FaultId, NetworkPartition};

#[derive(Clone)]
struct TenSeconds;

impl Detector for TenSeconds {
    type History = Time;

    fn start(&self, now: Time) -> Time {
        now
    }

    fn heartbeat_received(&self, last: &mut Time, arrival: HeartbeatArrival) {
        *last = arrival.counts_from;
    }

    fn silent_since(&self, last: &Time) -> Time {
        *last
    }

    fn deadline(&self, last: &Time) -> Time {
        *last + Span::from_secs(10)
    }
}

/// The failure detector of three nodes.
fn failure_detector(
    policy: &MonitoringPolicy<TenSeconds>,
    properties: &Properties,
    channel_count: u8,
    required_channels: u32,
) -> FailureDetector<TenSeconds> {
    let cluster = Cluster::of_peers(3);
    FailureDetector::new(
        policy,
        RunFacts::plain(cluster),
        properties,
        channel_count,
        required_channels,
        RandomStreams::new(1, 0),
        ScoreOptions { lists_wrong_opinions: true, ..ScoreOptions::default() },
    )
}

/// An event. Times are in seconds.
#[derive(Clone, Copy, Debug)]
enum CauseTestEvent {
    /// A heartbeat sent at the first time arrives at the second.
    HeartbeatReceived(u64, u64),
    /// A message between two nodes is dropped for this reason. The last value is when it was sent.
    Dropped(u32, u32, MissingReason, u64),
    /// A node is paused when it should act.
    NodePaused(u32, u64),
    /// The same, but the pause is over at once.
    BrieflyPaused(u32, u64),
    /// A node is isolated until this time.
    NodeIsolated(u32, u64),
    /// The subject crashes and restarts immediately.
    SubjectRestarted(u64),
    /// The observer checks its deadlines until this time.
    DeadlineChecked(u64),
}

use CauseTestEvent::{
    BrieflyPaused, DeadlineChecked, Dropped, HeartbeatReceived, NodeIsolated, NodePaused,
    SubjectRestarted,
};
use MissingReason::{Blocked, Lost, Queued, ReceiverPaused};

/// How heartbeats reach the observer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ProtocolStyle {
    /// The subject sends them.
    Push,
    /// The observer sends requests.
    Pull,
    /// Other nodes can relay them.
    Gossip,
    /// The observer sends requests, and other nodes can do so on its behalf.
    Probe,
}

use ProtocolStyle::{Gossip, Probe, Pull, Push};

const HEARD_AT_5: CauseTestEvent = HeartbeatReceived(5, 5);

const SUBJECT: u32 = 0;
const OBSERVER: u32 = 1;
const OTHER: u32 = 2;
const PAIR: IndexPair = IndexPair { observer: NodeIndex(OBSERVER), subject: NodeIndex(SUBJECT) };

/// The outcome of a run with these events, which ends at 100 s.
fn run(protocol: ProtocolStyle, verdict: VerdictPolicy, events: &[CauseTestEvent]) -> Outcome {
    let policy = MonitoringPolicy { verdict, ..policy_with(TenSeconds) };
    let cluster = Cluster::of_peers(3);
    let properties = Properties {
        watches: Watches::group(0..3, 0..3),
        heartbeats: Heartbeats {
            interval: Span::from_secs(10),
            are_replies: matches!(protocol, Pull | Probe),
            are_relayed: matches!(protocol, Gossip | Probe),
            ..Heartbeats::default()
        },
        ..Properties::default()
    };
    let mut detector = failure_detector(&policy, &properties, 1, 1);
    let mut checks: Vec<Time> = detector.watch(PAIR, Time::ZERO).into_iter().collect();

    for event in events {
        if let NodePaused(node, second) | Dropped(_, node, ReceiverPaused, second) = *event {
            let pauses = &mut detector.observers.consequences.scorer.causes.pauses;
            pauses.begin(NodeId(node), at(second));
            pauses.end(NodeId(node), at(second + 1));
        }
        match *event {
            HeartbeatReceived(sent, now) => {
                checks.extend(detector.heartbeat_received(PAIR, 0, at(sent), at(sent), at(now)))
            }
            Dropped(from, to, reason, sent) => {
                evidence::message_missing(
                    &mut detector,
                    NodeIndex(from),
                    NodeIndex(to),
                    reason,
                    at(sent),
                );
            }
            NodeIsolated(node, until) => {
                let partition = Arc::new(NetworkPartition {
                    channel: None,
                    sides: Vec::new(),
                    direction: BlockedDirection::Both,
                });
                let mut partitions = detector.observers.facts.partitions.borrow_mut();
                partitions.start(FaultId(1), &partition, cluster, Some(NodeId(node)), Time::ZERO);
                partitions.end(FaultId(1), at(until));
            }
            NodePaused(node, due) | BrieflyPaused(node, due) => {
                evidence::action_delayed(&mut detector, NodeIndex(node), at(due))
            }
            SubjectRestarted(now) => restart(&mut detector, NodeId(SUBJECT), at(now), at(now)),
            DeadlineChecked(until) => {
                while let Some(slot) = checks.iter().position(|check| *check <= at(until)) {
                    let now = checks.swap_remove(slot);
                    checks.extend(detector.check_deadline(PAIR, now));
                }
            }
        }
    }
    detector.observers.consequences.finish(at(100))
}

/// The only wrong opinion of a run.
fn wrong_opinion(protocol: ProtocolStyle, events: &[CauseTestEvent]) -> WrongOpinion {
    let outcome =
        run(protocol, VerdictPolicy::IMMEDIATE, &[events, &[DeadlineChecked(50)]].concat());
    assert_eq!(outcome.wrong_opinions.len(), 1, "{events:?}");
    outcome.wrong_opinions[0]
}

#[test]
fn each_cause_is_recognized() {
    let lost = Dropped(SUBJECT, OBSERVER, Lost, 6);
    let pause = NodePaused(SUBJECT, 6);
    let blocked = Dropped(SUBJECT, OBSERVER, Blocked, 7);
    let queued = Dropped(SUBJECT, OBSERVER, Queued, 7);
    let waiting = Dropped(SUBJECT, OBSERVER, ReceiverPaused, 8);
    for (protocol, events, cause) in [
        // A partition blocks a heartbeat, a request or a relayed message.
        (Push, &[HEARD_AT_5, blocked][..], Cause::Partition),
        (Pull, &[HEARD_AT_5, Dropped(OBSERVER, SUBJECT, Blocked, 6)], Cause::Partition),
        (
            Gossip,
            &[HEARD_AT_5, NodeIsolated(SUBJECT, 7), Dropped(SUBJECT, OTHER, Blocked, 6)],
            Cause::Partition,
        ),
        (Push, &[blocked], Cause::Partition),
        (Push, &[HEARD_AT_5, lost, pause, blocked, waiting, queued], Cause::Partition),
        // The subject is paused: it sends no heartbeat, or a request waits for it.
        (Push, &[HEARD_AT_5, pause], Cause::Pause),
        (Pull, &[HEARD_AT_5, pause, NodePaused(OBSERVER, 7)], Cause::Pause),
        (Gossip, &[HEARD_AT_5, pause, lost], Cause::Pause),
        (Pull, &[HEARD_AT_5, Dropped(OBSERVER, SUBJECT, ReceiverPaused, 6)], Cause::Pause),
        (Probe, &[HEARD_AT_5, Dropped(OTHER, SUBJECT, ReceiverPaused, 6), lost], Cause::Pause),
        (Push, &[pause], Cause::Pause),
        // The observer is paused: a heartbeat waits, or it sends no request.
        (Push, &[HEARD_AT_5, waiting], Cause::ObserverPause),
        (Push, &[HEARD_AT_5, lost, waiting, queued], Cause::ObserverPause),
        (
            Pull,
            &[HEARD_AT_5, NodePaused(OBSERVER, 6), NodePaused(OBSERVER, 7)],
            Cause::ObserverPause,
        ),
        (Probe, &[HEARD_AT_5, NodePaused(OBSERVER, 6)], Cause::ObserverPause),
        (Gossip, &[HEARD_AT_5, Dropped(OTHER, OBSERVER, ReceiverPaused, 6)], Cause::ObserverPause),
        // A full queue.
        (Push, &[HEARD_AT_5, queued], Cause::Overload),
        (Push, &[queued], Cause::Overload),
        (Gossip, &[HEARD_AT_5, lost, Dropped(OTHER, OBSERVER, Queued, 6)], Cause::Overload),
        // A heartbeat, the very first heartbeat or a request is lost.
        (Push, &[HEARD_AT_5, lost], Cause::Loss),
        (Push, &[lost], Cause::Loss),
        (Push, &[Dropped(SUBJECT, OBSERVER, Lost, 0)], Cause::Loss),
        (Pull, &[HEARD_AT_5, Dropped(OBSERVER, SUBJECT, Lost, 6)], Cause::Loss),
        (Gossip, &[HEARD_AT_5, Dropped(SUBJECT, OTHER, Lost, 6)], Cause::Loss),
        // No heartbeat has arrived since the start, and no message went missing.
        (Push, &[], Cause::StartUp),
        (Push, &[HEARD_AT_5, SubjectRestarted(6)], Cause::StartUp),
        (Gossip, &[NodePaused(OTHER, 3)], Cause::StartUp),
        // No message went missing since the last heartbeat.
        (Push, &[HEARD_AT_5], Cause::Latency),
        (Push, &[HEARD_AT_5, SubjectRestarted(6), HeartbeatReceived(7, 7)], Cause::Latency),
        (Push, &[blocked, queued, lost, pause, waiting, HeartbeatReceived(9, 9)], Cause::Latency),
        (Pull, &[NodePaused(OBSERVER, 3), HEARD_AT_5], Cause::Latency),
    ] {
        assert_eq!(wrong_opinion(protocol, events).cause, cause, "{protocol:?} {events:?}");
    }
}

#[test]
fn irrelevant_events_are_no_cause() {
    for (protocol, event) in [
        (Push, Dropped(SUBJECT, OTHER, Blocked, 6)),
        (Push, Dropped(OBSERVER, SUBJECT, Blocked, 6)),
        (Push, Dropped(OBSERVER, SUBJECT, Lost, 6)),
        (Gossip, Dropped(SUBJECT, OTHER, Blocked, 6)), // No partition separates the two nodes.
        (Push, Dropped(OTHER, OBSERVER, Lost, 6)),
        (Push, NodePaused(OTHER, 6)),
        (Push, NodePaused(OBSERVER, 6)), // It was paused, but no heartbeat had to wait for it.
        (Gossip, NodePaused(OBSERVER, 6)),
        (Push, Dropped(OBSERVER, SUBJECT, ReceiverPaused, 6)), // It needs no requests.
        (Gossip, Dropped(OTHER, SUBJECT, ReceiverPaused, 6)),
        (Gossip, Dropped(SUBJECT, OTHER, ReceiverPaused, 6)),
        (Probe, Dropped(SUBJECT, OTHER, ReceiverPaused, 6)),
        (Pull, Dropped(OTHER, OBSERVER, ReceiverPaused, 6)),
    ] {
        assert_eq!(
            wrong_opinion(protocol, &[HEARD_AT_5, event]).cause,
            Cause::Latency,
            "{protocol:?} {event:?}"
        );
    }
}

#[test]
fn a_brief_pause_is_no_cause_if_the_delayed_poll_then_fails() {
    let paused = [HEARD_AT_5, BrieflyPaused(OBSERVER, 6)];
    for (protocol, dropped, cause) in [
        (Pull, Dropped(OBSERVER, SUBJECT, Lost, 8), Cause::Loss),
        (Pull, Dropped(SUBJECT, OBSERVER, Queued, 8), Cause::Overload),
        (Probe, Dropped(SUBJECT, OBSERVER, Lost, 8), Cause::Loss),
        (Probe, Dropped(OTHER, OBSERVER, Lost, 8), Cause::ObserverPause),
        (Pull, Dropped(OBSERVER, SUBJECT, Lost, 6), Cause::Loss),
        (Pull, Dropped(SUBJECT, OBSERVER, ReceiverPaused, 8), Cause::ObserverPause),
    ] {
        assert_eq!(
            wrong_opinion(protocol, &[paused[0], paused[1], dropped]).cause,
            cause,
            "{protocol:?} {dropped:?}"
        );
    }
}

#[test]
fn a_restart_that_takes_no_time_hides_no_cause() {
    for (earlier, cause) in
        [(Dropped(SUBJECT, OBSERVER, Lost, 6), Cause::Loss), (NodePaused(SUBJECT, 6), Cause::Pause)]
    {
        assert_eq!(wrong_opinion(Push, &[HEARD_AT_5, earlier, SubjectRestarted(7)]).cause, cause);
    }
    let events = [HEARD_AT_5, SubjectRestarted(7), Dropped(SUBJECT, OBSERVER, Lost, 7)];
    assert_eq!(wrong_opinion(Push, &events).cause, Cause::Loss);
}

#[test]
fn missing_messages_are_counted_since_the_last_heartbeat() {
    let events = [
        Dropped(SUBJECT, OBSERVER, Lost, 3),
        HEARD_AT_5,
        Dropped(SUBJECT, OBSERVER, Lost, 6),
        Dropped(SUBJECT, OBSERVER, Lost, 7),
        Dropped(SUBJECT, OBSERVER, Blocked, 8),
        Dropped(SUBJECT, OBSERVER, Queued, 9),
        Dropped(SUBJECT, OBSERVER, ReceiverPaused, 10),
        NodePaused(SUBJECT, 11),
        NodePaused(SUBJECT, 12),
        NodePaused(SUBJECT, 13),
    ];
    let wrong_opinion = wrong_opinion(Push, &events);
    let missing = MissingCounts { lost: 2, blocked: 1, queued: 1, receiver_paused: 1, not_sent: 3 };
    assert_eq!((wrong_opinion.missing, wrong_opinion.missing.waiting()), (missing, 2));
    assert_eq!((wrong_opinion.last_heartbeat, wrong_opinion.late), (Some(at(5)), None));
}

#[test]
fn the_delay_of_a_late_heartbeat_is_recorded() {
    let declared = at(15).just_after();
    for (back, successes, late) in [
        (&[HeartbeatReceived(14, 18)][..], 1, Some(at(18) - declared)),
        (&[HeartbeatReceived(16, 18)], 1, None), // Sent after the verdict.
        (&[], 1, None),
        (
            &[HeartbeatReceived(14, 18), HeartbeatReceived(15, 19), HeartbeatReceived(20, 20)],
            3,
            Some(at(18) - declared),
        ),
    ] {
        let verdict = VerdictPolicy { successes, ..VerdictPolicy::IMMEDIATE };
        let events =
            [&[HEARD_AT_5, DeadlineChecked(16)][..], back, &[DeadlineChecked(24)]].concat();
        let outcome = run(Push, verdict, &events);
        assert_eq!(outcome.wrong_opinions[0].late, late, "{back:?}");
    }
}

#[test]
fn decisions_of_the_protocol_have_causes_too() {
    for (reason, cause) in [
        (SuspicionReason::ReportedByOther, Cause::ReportedByOther),
        (SuspicionReason::Silence(at(6)), Cause::Loss), // The request sent at this time was lost.
        (SuspicionReason::Silence(at(7)), Cause::Latency),
    ] {
        let policy = policy_with(TenSeconds);
        let properties = Properties {
            heartbeats: Heartbeats {
                are_relayed: true,
                interval: Span::from_secs(10),
                ..Heartbeats::default()
            },
            ..Properties::default()
        };
        let mut detector = failure_detector(&policy, &properties, 1, 1);
        evidence::message_missing(&mut detector, PAIR.observer, PAIR.subject, Lost, at(6));
        detector.opinion_of_protocol(PAIR, Opinion::Suspected, reason, at(8));
        detector.opinion_of_protocol(PAIR, Opinion::Dead, reason, at(9));
        let outcome = detector.observers.consequences.finish(at(20));
        assert_eq!(outcome.wrong_opinions[0].cause, cause);
    }
}

/// For random events, every wrong opinion and every suspicion has exactly one cause.
#[test]
fn counts_by_cause_sum_to_the_total() {
    use crate::protocol::rng::RandomPurpose;
    for seed in 0..200 {
        let mut random = RandomStreams::new(seed, 0).of(RandomPurpose::PeerChoice).at(1, 1);
        let mut draw = |below: f64| (random.fraction() * below) as u64;
        let mut events = Vec::new();
        for second in 1..90_u64 {
            let node = [SUBJECT, OBSERVER, OTHER][draw(3.0) as usize];
            events.push(match draw(12.0) {
                0 => HeartbeatReceived(second.saturating_sub(draw(4.0)), second),
                1 => SubjectRestarted(second),
                2 => NodePaused(node, second),
                kind @ 3..7 => {
                    let reason = [Lost, Blocked, Queued, ReceiverPaused][kind as usize - 3];
                    Dropped(node, (node + 1 + draw(2.0) as u32) % 3, reason, second)
                }
                _ => DeadlineChecked(second),
            });
        }

        let protocol = [Push, Pull, Gossip, Probe][(seed % 4) as usize];
        let verdict =
            VerdictPolicy { confirm_after: Span::from_secs(seed % 3), ..VerdictPolicy::IMMEDIATE };
        let outcome = run(protocol, verdict, &events);

        let mut by_cause = [0; Cause::ALL.len()];
        for opinion in &outcome.wrong_opinions {
            by_cause[opinion.cause as usize] += 1;
        }
        assert_eq!(outcome.wrong_opinions_by_cause, by_cause);
        assert_eq!(outcome.wrong_opinions_total(), outcome.wrong_opinions.len() as u64);
        assert!(outcome.wrong_opinions.iter().all(|wrong_opinion| {
            match wrong_opinion.cause {
                Cause::Latency => wrong_opinion.last_heartbeat.is_some(),
                Cause::Loss => wrong_opinion.missing.lost > 0,
                Cause::Partition => wrong_opinion.missing.blocked > 0,
                _ => true,
            }
        }));
    }
}

/// If both channels must be trusted, a message lost on one of them is the cause while the other
/// still works.
#[test]
fn messages_missing_on_a_silent_channel_are_a_cause() {
    for (required_channels, received_until, cause) in [(2, 20, Cause::Loss), (1, 9, Cause::Latency)]
    {
        let policy = policy_with(TenSeconds);
        let properties = Properties {
            watches: Watches::group(0..3, 0..3),
            heartbeats: Heartbeats { interval: Span::from_secs(10), ..Heartbeats::default() },
            ..Properties::default()
        };
        let mut detector = failure_detector(&policy, &properties, 2, required_channels);
        let mut check = detector.watch(PAIR, Time::ZERO);

        for second in 1..50 {
            while let Some(now) = check.filter(|check| *check < at(second)) {
                check = detector.check_deadline(PAIR, now);
            }
            if second < 6 {
                check = detector
                    .heartbeat_received(PAIR, 1, at(second), at(second), at(second))
                    .or(check);
            } else if second < 9 {
                evidence::message_missing(
                    &mut detector,
                    PAIR.subject,
                    PAIR.observer,
                    Lost,
                    at(second),
                );
            }
            if second <= received_until {
                check = detector
                    .heartbeat_received(PAIR, 0, at(second), at(second), at(second))
                    .or(check);
            }
        }
        assert_eq!(
            detector.observers.consequences.finish(at(50)).wrong_opinions[0].cause,
            cause,
            "{required_channels}"
        );
    }
}
