//! The effects of faults on a node, and of several faults at the same node.

use super::*;
use crate::protocol::{BlockedDirection, NetworkPartition, PauseEffect, PauseScope, ResumeOrder};

/// The lines about one node, from this second on.
fn of_node(lines: &[String], name: &str, from: u64) -> Vec<String> {
    let second =
        |line: &str| line.split('s').next().and_then(|second| second.parse().ok()).unwrap_or(0.0);
    let is_about_node =
        |line: &&String| line.split(' ').nth(1) == Some(name) && second(line) >= from as f64;
    lines.iter().filter(is_about_node).cloned().collect()
}

fn begin(fault_id: u64, node: u32, effect: FaultEffect) -> FaultEvent {
    FaultEvent::Begin { fault_id, target: FaultTarget::Node(NodeId(node)), effect }
}

fn end(fault_id: u64) -> FaultEvent {
    FaultEvent::End { fault_id }
}

fn pause() -> FaultEffect {
    FaultEffect::Pause(PauseEffect { scope: PauseScope::Process, on_resume: None })
}

const N0: u32 = 0;
const M0: u32 = 2;

#[test]
fn events_that_a_pause_delays_are_handled_in_order_when_the_process_resumes() {
    let fault_events = [(at(2), begin(1, M0, pause())), (at(6), end(1))];
    let (lines, result) = run(&fault_events, 7);
    let expected = [
        "6s m0 alarm",
        "6s m0 heartbeat",
        "6s m0 receives 0 from n0",
        "6s m0 receives 1 from n1",
        "6s m0 receives 0 from n0",
        "6s m0 receives 1 from n1",
        "7s m0 heartbeat",
        "7s m0 receives 0 from n0",
        "7s m0 receives 1 from n1",
    ];
    assert_eq!(
        of_node(&lines, "m0", 2),
        expected,
        "one of two missed heartbeats is sent late; the next one is on time"
    );
    assert_eq!(result.traffic.delivered, [3, 3]);
}

#[test]
fn a_block_and_a_pause_that_overlap_delay_the_same_events_as_one_pause() {
    let block = || FaultEffect::Pause(PauseEffect { scope: PauseScope::Io, on_resume: None });
    let lines_of =
        |fault_events: &[(Time, FaultEvent)]| of_node(&run(fault_events, 9).0, "m0", 2).join("\n");
    let expected = lines_of(&[(at(2), begin(1, M0, pause())), (at(8), end(1))]);
    for (first, second, ends) in [
        (block(), block(), [1, 2]),
        (block(), pause(), [1, 2]),
        (block(), pause(), [2, 1]),
        (pause(), block(), [1, 2]),
        (pause(), block(), [2, 1]),
    ] {
        let fault_events = [
            (at(2), begin(1, M0, first)),
            (at(4), begin(2, M0, second)),
            (at(6), end(ends[0])),
            (at(8), end(ends[1])),
        ];
        assert_eq!(lines_of(&fault_events), expected, "{fault_events:?}");
    }
}

#[test]
fn missed_timers_expire_once_or_never_or_as_often_as_they_were_missed() {
    for (missed, expected) in [
        (MissedTimers::One, &["8s n0 heartbeat", "9s n0 heartbeat"][..]),
        (MissedTimers::None, &["9s n0 heartbeat"]),
        (
            MissedTimers::All,
            &["8s n0 heartbeat", "8s n0 heartbeat", "8s n0 heartbeat", "9s n0 heartbeat"],
        ),
    ] {
        let topology = RecordingTopology { missed, ..RecordingTopology::new() };
        let fault_events = [(at(3), begin(1, N0, pause())), (at(8), end(1))];
        let result = simulate_topology(&topology, &fault_events, 9, &RunControl::default());
        assert!(result.is_some());
        assert_eq!(of_node(&topology.into_lines(), "n0", 3), expected);
    }
}

#[test]
fn a_process_resumes_when_all_pauses_have_ended() {
    let fault_events = [
        (at(2), begin(1, N0, pause())),
        (at(3), begin(2, N0, pause())),
        (at(4), end(1)),
        (at(6), end(2)),
    ];
    let (lines, _) = run(&fault_events, 7);
    assert_eq!(of_node(&lines, "n0", 2), ["6s n0 alarm", "6s n0 heartbeat", "7s n0 heartbeat"]);
}

#[test]
fn a_crash_ends_a_pause_and_a_crashed_process_cannot_be_paused() {
    let fault_events = [
        (at(2), begin(1, N0, pause())),
        (at(3), crash(2, N0, false)),
        (at(4), begin(3, N0, pause())),
        (at(5), end(2)),
        (at(9), end(1)),
        (at(9), end(3)),
    ];
    let (lines, _) = run(&fault_events, 10);
    let expected =
        ["5s n0 starts", "6s n0 heartbeat", "7s n0 alarm", "8s n0 heartbeat", "10s n0 heartbeat"];
    assert_eq!(of_node(&lines, "n0", 2), expected);
}

#[test]
fn messages_that_wait_for_a_paused_process_are_lost_when_it_crashes() {
    let fault_events =
        [(at(2), begin(1, M0, pause())), (at(6), crash(2, M0, false)), (at(6), end(1))];
    let (lines, result) = run(&fault_events, 6);
    assert!(of_node(&lines, "m0", 2).is_empty());
    assert_eq!([result.traffic.delivered, result.traffic.lost], [[0, 0], [2, 2]]);
}

#[test]
fn a_process_can_read_its_messages_first_when_it_resumes() {
    let effect = FaultEffect::Pause(PauseEffect {
        scope: PauseScope::Process,
        on_resume: Some(ResumeOrder::MessagesFirst),
    });
    let (lines, result) = run(&[(at(2), begin(1, M0, effect)), (at(6), end(1))], 6);
    let expected = [
        "6s m0 receives 0 from n0",
        "6s m0 receives 1 from n1",
        "6s m0 receives 0 from n0",
        "6s m0 receives 1 from n1",
        "6s m0 alarm",
        "6s m0 heartbeat",
    ];
    assert_eq!(of_node(&lines, "m0", 2), expected, "messages come first, as `on_resume` says");
    assert_eq!([result.traffic.delivered, result.traffic.dropped], [[2, 2], [0, 0]]);
}

#[test]
fn a_paused_application_delays_only_messages_that_need_it() {
    let effect =
        FaultEffect::Pause(PauseEffect { scope: PauseScope::Application, on_resume: None });
    let (lines, _) = run(&[(at(2), begin(1, M0, effect)), (at(6), end(1))], 6);
    let expected = [
        "2s m0 alarm",
        "3s m0 heartbeat",
        "3s m0 receives 0 from n0",
        "5s m0 heartbeat",
        "5s m0 receives 0 from n0",
        "6s m0 receives 1 from n1",
        "6s m0 receives 1 from n1",
    ];
    assert_eq!(of_node(&lines, "m0", 2), expected);
}

#[test]
fn a_partition_blocks_messages_that_are_sent_or_arrive_while_it_lasts() {
    let partition = |direction| {
        FaultEffect::Partition(Arc::new(NetworkPartition {
            channel: None,
            sides: vec![vec![N0..N0 + 1]],
            direction,
        }))
    };
    let begin = |direction| FaultEvent::Begin {
        fault_id: 1,
        target: FaultTarget::Network,
        effect: partition(direction),
    };
    for (direction, received) in
        [(BlockedDirection::Both, 2), (BlockedDirection::Out, 2), (BlockedDirection::In, 4)]
    {
        // Heartbeats are sent at 1, 3, 5 and 7 s and travel for two seconds. The partition blocks
        // those of 1 s and 3 s.
        let (lines, result) = run(&[(at(2), begin(direction)), (at(4), end(1))], 9);
        let heartbeats_of_n0 =
            lines.iter().filter(|line| line.ends_with("receives 0 from n0")).count();
        assert_eq!(heartbeats_of_n0, received);
        assert_eq!(result.traffic.blocked, [4 - received as u64, 0]);
        let MessageCounts { sent, delivered, lost, blocked, dropped, .. } = &result.traffic;
        let in_flight = 1; // The one that was sent at 9 s.
        assert_eq!(
            sent[0],
            delivered[0] + lost[0] + blocked[0] + dropped[0] + in_flight,
            "all messages are accounted for"
        );
    }
}

#[test]
fn a_slow_node_handles_messages_one_by_one_until_the_fault_ends() {
    let slow = FaultEffect::SlowProcessing(Arc::new(TWO_SECONDS.clone()));
    let (lines, result) = run(&[(at(2), begin(1, M0, slow)), (at(6), end(1))], 14);
    let received: Vec<String> =
        of_node(&lines, "m0", 2).into_iter().filter(|line| line.contains("receives")).collect();
    let expected = [
        "5s m0 receives 0 from n0",
        "7s m0 receives 1 from n1",
        "7s m0 receives 0 from n0",
        "7s m0 receives 1 from n1",
        "7s m0 receives 0 from n0",
        "7s m0 receives 1 from n1",
        "9s m0 receives 0 from n0",
    ];
    assert_eq!(
        received[..7],
        expected,
        "messages that it begins after the fault take no extra time"
    );
    let wait_times = result.traffic.wait_times.expect("some messages had to wait");
    assert_eq!((wait_times.waited, wait_times.longest), (3, Span::from_secs(2)));
}

#[test]
fn timers_follow_the_clock_of_the_node_that_sets_them() {
    let (lines, _) =
        run(&[(at(0), begin(1, N0, FaultEffect::ClockDrift { ppm: 1e6 })), (at(6), end(1))], 11);
    let seconds: Vec<String> = of_node(&lines, "n0", 0)
        .into_iter()
        .filter_map(|line| line.strip_suffix(" n0 heartbeat").map(str::to_owned))
        .collect();
    assert_eq!(
        seconds,
        ["500ms", "1.5s", "2.5s", "3.5s", "4.5s", "5.5s", "7s", "9s", "11s"],
        "the clock runs twice as fast until 6 s, and they are due when it shows 1 s, 3 s, 5 s and so on"
    );
}
