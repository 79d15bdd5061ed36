//! How a member reacts to messages and timers.

use super::*;
use crate::topologies::DueTime;
use crate::topologies::recorder::Recorder;

const N0: NodeId = NodeId(0);
const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);
const N3: NodeId = NodeId(3);

/// The defaults of memberlist, but with aligned phases and without push-pull.
fn config(members: u32) -> Swim {
    Swim {
        heartbeat_schedule: HeartbeatSchedule::aligned(Span::SECOND),
        probe_timeout: Span::from_millis(500),
        indirect_probes: 3,
        order: ProbeOrder::Shuffled,
        gossip_interval: Span::from_millis(200),
        gossip_fanout: 3,
        retransmit_mult: 4,
        suspicion_mult: 4,
        detector_timeout: None,
        suspicion_max_mult: 6,
        lifeguard: true,
        push_pull_interval: Span::ZERO,
        gossip_to_dead: Span::from_secs(30),
        reconnect_interval: Span::ZERO,
        tcp_fallback: false,
        entry_bytes: 12,
        packet_bytes: 448,
        updates_per_message: 32,
        verdict_by: VerdictBy::First,
        members,
        shuffle: Shuffle::of(members - 1),
    }
}

/// SWIM as in the paper, where updates are only piggybacked.
fn paper(members: u32) -> Swim {
    Swim { lifeguard: false, gossip_interval: Span::ZERO, ..config(members) }
}

/// The member n0 without the engine.
struct TestNode {
    config: Swim,
    state: MemberState,
    recorder: Recorder<Update>,
}

impl TestNode {
    /// Starts n0, and drops the output of the start.
    fn of(config: Swim) -> TestNode {
        let mut recorder = Recorder::new(Cluster::of_peers(config.members), N0);
        let state = config.start(&mut recorder);
        recorder.take_output();
        TestNode { config, state, recorder }
    }

    /// Lets a timer expire at this time in milliseconds.
    fn timer(&mut self, millis: u64, timer: Timer) -> String {
        self.config.on_timer(&mut self.state, self.recorder.at(millis), timer);
        self.recorder.take_output()
    }

    fn receive(&mut self, millis: u64, from: NodeId, message: Message) -> String {
        self.config.on_message(&mut self.state, self.recorder.at(millis), from, time(0), message);
        self.recorder.take_output()
    }

    fn receive_updates(&mut self, millis: u64, from: NodeId, updates: &[Update]) -> String {
        let payload_id = self.recorder.payload_id(updates);
        self.receive(
            millis,
            from,
            Message::new(MessageKind::Gossip, 0).with_updates(payload_id, updates.len()),
        )
    }

    /// Starts a probe, and returns its target.
    fn start_probe(&mut self, millis: u64) -> NodeId {
        self.timer(millis, Timer::Probe(DueTime(time(millis))));
        self.state.probe.target
    }

    /// Lets a probe that started at `millis` fail.
    fn fail_probe(&mut self, millis: u64, number: u32) -> String {
        self.timer(millis + 500, Timer::IndirectProbe(number));
        self.timer(millis + 1_000, Timer::ProbeFailed(number))
    }
}

fn time(millis: u64) -> Time {
    Time::ZERO + Span::from_millis(millis)
}

fn update(member: NodeId, status: MemberStatus, incarnation: u64, from: NodeId) -> Update {
    Update { member, reported_by: from, status, incarnation }
}

fn ack(number: u32) -> Message {
    Message::new(MessageKind::Ack, number)
}

#[test]
fn a_member_starts_its_probe_and_push_pull_timers() {
    let mut recorder = Recorder::new(Cluster::of_peers(33), N0);
    let config = Swim { push_pull_interval: Span::from_secs(30), ..config(33) };
    config.start(&mut recorder);
    let expected = "wake at 0s and every 1s for Probe(DueTime(Time(0)))\nwake at 1m for PushPull";
    assert_eq!(recorder.take_output(), expected);
}

/// The number of probes from one probe of a member to the next. For n other members, the mean is n,
/// the standard deviation is √((n² − 1) / 6), and the maximum is 2n − 1.
#[test]
fn the_time_between_two_probes_of_a_member_is_limited() {
    for (members, deviation) in [(4, 1.154_701), (8, 2.828_427), (32, 12.649_11)] {
        const GAPS: u32 = 4_000;
        let mut node = TestNode::of(paper(members));
        let others = members - 1;
        let mut seen = Vec::new();
        for number in 1..=GAPS * others {
            if node.start_probe(u64::from(number) * 1_000) == N1 {
                seen.push(number);
            }
            node.receive(u64::from(number) * 1_000 + 1, N1, ack(number));
        }
        let gaps: Vec<f64> =
            seen.array_windows().map(|[earlier, later]| f64::from(later - earlier)).collect();
        let mean = gaps.iter().sum::<f64>() / gaps.len() as f64;
        let square =
            gaps.iter().map(|gap| (gap - mean) * (gap - mean)).sum::<f64>() / gaps.len() as f64;
        let max = gaps.iter().copied().fold(0.0, f64::max);
        assert!(
            (mean - f64::from(others)).abs() < 0.002 * mean,
            "{members} members: {mean} on average"
        );
        assert!(
            (square.sqrt() / deviation - 1.0).abs() < 0.05,
            "{members} members: {}",
            square.sqrt()
        );
        assert!(max <= f64::from(2 * others - 1), "{members} members: at most {max}");
        assert!(members > 8 || max > f64::from(2 * others) - 1.5, "{members} members: {max}");
    }
}

#[test]
fn each_pass_probes_all_others_once() {
    let mut node = TestNode::of(config(5));
    node.state.cursor.position = 0;
    for pass in 0..3 {
        let mut targets = Vec::new();
        for number in pass * 4 + 1..=pass * 4 + 4 {
            let millis = u64::from(number) * 1_000;
            targets.push(node.start_probe(millis));
            node.receive(millis + 1, targets[0], ack(number));
        }
        targets.sort_unstable();
        assert_eq!(targets, [N1, N2, N3, NodeId(4)]);
    }
}

#[test]
fn an_acknowledged_probe_needs_no_indirect_probes() {
    let mut node = TestNode::of(config(2));
    let output = node.timer(1_000, Timer::Probe(DueTime(time(1_000))));
    assert_eq!(output, "to n1: Ping 1\nwake at 1.500000001s for IndirectProbe(1)");
    assert_eq!(node.receive(1_020, N1, ack(1)), "");
    assert_eq!(node.timer(1_500, Timer::IndirectProbe(1)), "");
}

#[test]
fn a_member_acknowledges_direct_and_indirect_pings() {
    let mut node = TestNode::of(config(3));
    assert_eq!(node.receive(7, N1, Message::new(MessageKind::Ping, 3)), "to n1: Ack 3");
    assert_eq!(
        node.receive(8, N1, Message::indirect(MessageKind::IndirectPing, N2, 4)),
        "to n1: IndirectAck n2 4"
    );
}

#[test]
fn without_an_ack_helpers_are_asked_and_their_ack_counts() {
    let mut node = TestNode::of(config(4));
    let target = node.start_probe(1_000);
    let output = node.timer(1_500, Timer::IndirectProbe(1));
    for helper in [N1, N2, N3] {
        let asked = output.contains(&format!("to n{}: PingReq n{} 1", helper.0, target.0));
        assert_eq!(asked, helper != target, "{output}");
    }
    assert!(output.ends_with("wake at 2s for ProbeFailed(1)"), "{output}");
    assert_eq!(node.receive(1_600, N3, ack(1)), "");
    assert_eq!(node.timer(2_000, Timer::ProbeFailed(1)), "");
}

#[test]
fn a_target_is_suspected_if_no_ack_arrives_within_the_interval() {
    for ends_with_next in [false, true] {
        let mut node = TestNode::of(config(2));
        node.start_probe(1_000);
        assert_eq!(
            node.timer(1_500, Timer::IndirectProbe(1)),
            "wake at 2s for ProbeFailed(1)",
            "there are no helpers"
        );
        let suspects =
            "wake at 2.2s for Gossip\nsuspect n1\nwake at 6s for SuspicionTimeout(NodeId(1))";
        if ends_with_next {
            // The next probe can start before the timer for the failure expires. Its ping contains
            // the suspicion.
            let output = node.timer(2_000, Timer::Probe(DueTime(time(2_000))));
            let next = "to n1: Ping 2 with [n1 Suspect 0 from n0]\n\
                wake at 2.500000001s for IndirectProbe(2)";
            assert_eq!(output, format!("{suspects}\n{next}"));
            assert_eq!(node.timer(2_000, Timer::ProbeFailed(1)), "");
        } else {
            assert_eq!(node.timer(2_000, Timer::ProbeFailed(1)), suspects);
        }
    }
}

#[test]
fn a_helper_pings_the_target_and_replies_with_an_ack_or_a_nack() {
    let request = Message::indirect(MessageKind::PingReq, N2, 9);
    let answer = Message::indirect(MessageKind::IndirectAck, N1, 9);
    let mut helper = TestNode::of(config(3));
    let helps = "to n2: IndirectPing n1 9\n\
        wake at 1.500000001s for HelperTimeout { origin: NodeId(1), probe_number: 9 }";
    assert_eq!(helper.receive(1_000, N1, request), helps);
    assert_eq!(helper.receive(1_100, N2, answer), "to n1: Ack 9");
    assert_eq!(helper.timer(1_500, Timer::HelperTimeout { origin: N1, probe_number: 9 }), "");
    helper.receive(2_000, N1, request);
    assert_eq!(
        helper.timer(2_500, Timer::HelperTimeout { origin: N1, probe_number: 9 }),
        "to n1: Nack 9"
    );
    assert_eq!(helper.receive(2_600, N2, answer), "", "too late, the nack was sent");

    let mut helper = TestNode::of(paper(3));
    assert_eq!(helper.receive(1_000, N1, request), "to n2: IndirectPing n1 9");
    assert_eq!(helper.receive(1_100, N2, answer), "to n1: Ack 9");
}

/// A member whose first probe started at one second and has had no direct ack.
fn start_tcp_fallback(members: u32) -> (TestNode, String) {
    let probe_timeout = Span::from_millis(300);
    let mut node = TestNode::of(Swim { tcp_fallback: true, probe_timeout, ..config(members) });
    node.start_probe(1_000);
    let output = node.timer(1_300, Timer::IndirectProbe(1));
    (node, output)
}

#[test]
fn without_a_direct_ack_the_target_is_also_pinged_over_tcp() {
    let (mut node, output) = start_tcp_fallback(4);
    assert_eq!(output.matches("PingReq").count(), 2, "{output}");
    let target = node.state.probe.target;
    let stream = format!(
        "to n{}: TcpPing 1\n\
         wake at 1.5s for RetryTcp {{ probe_number: 1, next_wait: Span(400000000) }}",
        target.0
    );
    assert!(output.ends_with(&stream), "{output}");
    assert_eq!(node.receive(1_350, target, Message::new(MessageKind::TcpAck, 1)), "");
    assert_eq!(
        node.timer(1_500, Timer::RetryTcp { probe_number: 1, next_wait: Span::from_millis(400) }),
        "",
        "an ack has arrived"
    );
    assert_eq!(node.timer(2_000, Timer::ProbeFailed(1)), "");
}

#[test]
fn a_ping_over_tcp_is_repeated_until_the_probe_ends() {
    let (mut node, _) = start_tcp_fallback(2);
    let again = |wait| Timer::RetryTcp { probe_number: 1, next_wait: Span::from_millis(wait) };
    let output = node.timer(1_500, again(400));
    assert_eq!(
        output,
        "to n1: TcpPing 1\n\
         wake at 1.9s for RetryTcp { probe_number: 1, next_wait: Span(800000000) }"
    );
    assert_eq!(node.timer(1_900, again(800)), "to n1: TcpPing 1", "the next would be too late");
    assert!(node.timer(2_000, Timer::ProbeFailed(1)).contains("suspect n1"));
    assert_eq!(node.receive(2_050, N1, Message::new(MessageKind::TcpAck, 1)), "", "too late");
}

#[test]
fn a_ping_over_tcp_is_acknowledged_over_tcp_without_updates() {
    let mut node = TestNode::of(config(3));
    node.receive_updates(100, N1, &[update(N2, MemberStatus::Suspect, 0, N1)]);
    assert_eq!(node.receive(200, N1, Message::new(MessageKind::TcpPing, 3)), "to n1: TcpAck 3");
}

#[test]
fn missing_nacks_worsen_the_local_health_and_make_probes_longer() {
    for (nacks, health_score) in [(0, 3), (1, 2), (3, 0), (4, 0)] {
        let mut node = TestNode::of(config(9));
        node.start_probe(1_000);
        node.timer(1_500, Timer::IndirectProbe(1));
        for _ in 0..nacks {
            node.receive(1_900, N3, Message::new(MessageKind::Nack, 1));
        }
        node.timer(2_000, Timer::ProbeFailed(1));
        assert_eq!(node.state.health_score, health_score, "after {nacks} nacks");
    }

    let mut node = TestNode::of(config(9));
    node.state.health_score = 2;
    node.start_probe(1_000);
    assert_eq!(node.timer(2_000, Timer::Probe(DueTime(time(2_000)))), "", "this probe is skipped");
    let output = node.timer(1_500, Timer::IndirectProbe(1));
    assert!(
        output.ends_with("wake at 4s for ProbeFailed(1)"),
        "three intervals, and the same probe timeout: {output}"
    );
    node.receive(3_000, N1, ack(1));
    assert_eq!(node.state.health_score, 1, "an ack improves the health");
    for number in 2..5 {
        node.state.health_score = 6;
        node.start_probe(u64::from(number) * 10_000);
        node.fail_probe(u64::from(number) * 10_000 + 7_000, number);
        assert_eq!(node.state.health_score, 7, "the maximum");
    }

    let mut node = TestNode::of(Swim { lifeguard: false, ..config(9) });
    node.start_probe(1_000);
    node.fail_probe(1_000, 1);
    assert_eq!(node.state.health_score, 0);
}

#[test]
fn confirmations_shorten_a_suspicion() {
    let mut node = TestNode::of(config(5));
    let output = node.receive_updates(0, N1, &[update(N3, MemberStatus::Suspect, 0, N1)]);
    assert_eq!(
        output,
        "wake at 200ms for Gossip\nsuspect n3, reported by others\n\
         wake at 24s for SuspicionTimeout(NodeId(3))"
    );

    // Only another member can confirm. The confirmation is spread, too.
    assert_eq!(node.receive_updates(100, N2, &[update(N3, MemberStatus::Suspect, 0, N1)]), "");
    assert_eq!(
        node.receive_updates(1_000, N2, &[update(N3, MemberStatus::Suspect, 0, N2)]),
        "wake at 11.381s for SuspicionTimeout(NodeId(3))"
    );
    let output = node.timer(1_200, Timer::Gossip);
    assert!(output.contains("with [n3 Suspect 0 from n2]"), "{output}");
    assert_eq!(node.receive_updates(1_300, N2, &[update(N3, MemberStatus::Suspect, 0, N2)]), "");

    // The last confirmation comes so late that the shorter timeout is over.
    let output =
        node.receive_updates(9_000, N1, &[update(N3, MemberStatus::Suspect, 0, NodeId(4))]);
    assert_eq!(output, "consider n3 dead, reported by others");
    assert_eq!(node.timer(11_381, Timer::SuspicionTimeout(N3)), "");
}

#[test]
fn without_lifeguard_confirmations_do_not_shorten_a_suspicion() {
    let mut node = TestNode::of(paper(5));
    let output = node.receive_updates(0, N1, &[update(N3, MemberStatus::Suspect, 0, N1)]);
    assert_eq!(
        output,
        "suspect n3, reported by others\nwake at 4s for SuspicionTimeout(NodeId(3))"
    );
    assert_eq!(node.receive_updates(1_000, N2, &[update(N3, MemberStatus::Suspect, 0, N2)]), "");
    assert_eq!(
        node.timer(4_000, Timer::SuspicionTimeout(N3)),
        "consider n3 dead, reported by others"
    );
}

#[test]
fn a_suspect_is_declared_dead_when_the_suspicion_times_out() {
    let mut node = TestNode::of(paper(2));
    node.start_probe(1_000);
    node.fail_probe(1_000, 1);
    assert_eq!(node.timer(5_999, Timer::SuspicionTimeout(N1)), "", "not yet");
    assert_eq!(node.timer(6_000, Timer::SuspicionTimeout(N1)), "consider n1 dead, silent since 1s");
    assert_eq!(
        node.timer(7_000, Timer::Probe(DueTime(time(7_000)))),
        "",
        "dead members are not probed"
    );
}

#[test]
fn without_suspicions_a_failed_probe_declares_the_target_dead() {
    let mut node = TestNode::of(Swim { suspicion_mult: 0, ..config(2) });
    node.start_probe(1_000);
    let output = node.fail_probe(1_000, 1);
    assert_eq!(output, "wake at 2.2s for Gossip\nconsider n1 dead, silent since 1s");
}

#[test]
fn a_suspected_member_refutes_in_its_ack() {
    for (status, incarnation, refutes_with) in [
        (MemberStatus::Suspect, 0, Some(1)),
        (MemberStatus::Dead, 4, Some(5)),
        (MemberStatus::Alive, 3, None),
    ] {
        let mut node = TestNode::of(paper(3));
        let payload_id = node.recorder.payload_id(&[update(N0, status, incarnation, N1)]);
        let output =
            node.receive(50, N1, Message::new(MessageKind::Ping, 3).with_updates(payload_id, 1));
        let update = refutes_with.map(|higher| format!(" with [n0 Alive {higher} from n0]"));
        assert_eq!(output, format!("to n1: Ack 3{}", update.unwrap_or_default()));
    }

    let mut node = TestNode::of(config(3));
    node.receive_updates(50, N1, &[update(N0, MemberStatus::Suspect, 0, N1)]);
    node.receive_updates(60, N2, &[update(N0, MemberStatus::Suspect, 0, N2)]);
    assert_eq!(
        (node.state.incarnation, node.state.health_score),
        (1, 1),
        "only the first suspicion is refuted"
    );
}

#[test]
fn updates_with_a_higher_incarnation_win() {
    let mut node = TestNode::of(paper(5));
    for (received, expected) in [
        (update(N3, MemberStatus::Alive, 0, N3), ""),
        (
            update(N3, MemberStatus::Suspect, 0, N1),
            "suspect n3, reported by others\nwake at 4s for SuspicionTimeout(NodeId(3))",
        ),
        (update(N3, MemberStatus::Alive, 0, N3), ""),
        (update(N3, MemberStatus::Alive, 1, N3), "trust n3"),
        (update(N3, MemberStatus::Suspect, 0, N2), ""),
        (update(N3, MemberStatus::Dead, 0, N2), ""),
        (update(N3, MemberStatus::Alive, 2, N3), ""),
        (update(N3, MemberStatus::Dead, 2, N2), "consider n3 dead, reported by others"),
        (update(N3, MemberStatus::Dead, 2, N1), ""),
        (update(N3, MemberStatus::Suspect, 2, N1), ""),
        (update(N3, MemberStatus::Alive, 2, N3), ""),
        (update(N3, MemberStatus::Alive, 3, N3), "trust n3"),
        (
            update(N3, MemberStatus::Suspect, 3, N3),
            "suspect n3, reported by others\nwake at 4s for SuspicionTimeout(NodeId(3))",
        ),
        (update(N3, MemberStatus::Dead, 3, N1), "consider n3 dead, reported by others"),
    ] {
        assert_eq!(node.receive_updates(0, N1, &[received]), expected, "{received:?}");
    }
    assert_eq!(node.timer(4_000, Timer::SuspicionTimeout(N3)), "", "the suspicion is over");
}

#[test]
fn a_failed_probe_suspects_the_incarnation_that_was_probed() {
    let mut node = TestNode::of(paper(2));
    node.start_probe(1_000);
    node.timer(1_500, Timer::IndirectProbe(1));
    node.receive_updates(1_600, N1, &[update(N1, MemberStatus::Alive, 1, N1)]);
    assert_eq!(node.timer(2_000, Timer::ProbeFailed(1)), "", "it has a new incarnation");
}

#[test]
fn gossip_stops_when_each_update_was_sent_often_enough() {
    let mut node = TestNode::of(config(5));
    let output = node.receive_updates(130, N1, &[update(N3, MemberStatus::Dead, 0, N1)]);
    assert_eq!(output, "wake at 200ms for Gossip\nconsider n3 dead, reported by others");
    let count = |output: &str| output.matches("with [n3 Dead 0 from n1]").count();
    let first = node.timer(200, Timer::Gossip);
    assert_eq!(count(&first), 3, "three members: {first}");
    assert!(first.ends_with("wake at 400ms for Gossip"), "{first}");
    let second = node.timer(400, Timer::Gossip);
    assert_eq!(count(&second), 1, "the fourth time: {second}");
    assert!(!second.contains("wake"), "no update is left: {second}");
}

#[test]
fn updates_are_piggybacked_on_all_messages() {
    let mut node = TestNode::of(Swim { lifeguard: true, ..paper(5) });
    let update_text = " with [n3 Dead 0 from n1]";
    assert_eq!(
        node.receive_updates(0, N1, &[update(N3, MemberStatus::Dead, 0, N1)]),
        "consider n3 dead, reported by others"
    );
    assert_eq!(
        node.receive(1, N1, Message::new(MessageKind::Ping, 1)),
        format!("to n1: Ack 1{update_text}")
    );
    let output = node.receive(2, N1, Message::indirect(MessageKind::PingReq, N2, 1));
    assert!(output.starts_with(&format!("to n2: IndirectPing n1 1{update_text}")), "{output}");
    assert_eq!(
        node.timer(502, Timer::HelperTimeout { origin: N1, probe_number: 1 }),
        format!("to n1: Nack 1{update_text}")
    );
    let output = node.timer(1_000, Timer::Probe(DueTime(time(1_000))));
    assert!(output.contains(update_text), "{output}");
    assert_eq!(
        node.receive(1_100, N1, Message::new(MessageKind::Ping, 2)),
        "to n1: Ack 2",
        "four times in all"
    );
}

#[test]
fn dead_members_receive_gossip_for_a_while_and_count_as_members_as_long() {
    let sent = |millis| {
        let mut node = TestNode::of(config(3));
        node.receive_updates(0, N1, &[update(N2, MemberStatus::Dead, 0, N1)]);
        while node.state.gossip_scheduled {
            node.timer(200, Timer::Gossip);
        }
        node.receive_updates(millis, N1, &[update(N1, MemberStatus::Alive, 1, N1)]);
        let output = node.timer(millis, Timer::Gossip);
        node.start_probe(millis);
        node.receive(millis, N1, ack(1));
        node.start_probe(millis);
        (output.contains("to n2"), node.state.remembered_members)
    };
    assert_eq!(sent(29_000), (true, 3));
    assert_eq!(sent(31_000), (false, 2));
}

#[test]
fn push_pull_exchanges_the_full_state_and_turns_deaths_into_suspicions() {
    let config = Swim { push_pull_interval: Span::from_secs(30), ..config(4) };
    let mut node = TestNode::of(config);
    let output = node.timer(30_000, Timer::PushPull);
    assert!(
        output.contains(": PushPullRequest\n") && output.ends_with("wake at 1m for PushPull"),
        "{output}"
    );
    node.receive_updates(31_000, N1, &[update(N1, MemberStatus::Alive, 7, N1)]);
    let received = [
        update(N2, MemberStatus::Dead, 0, N3),
        update(N1, MemberStatus::Alive, 8, N3),
        update(N0, MemberStatus::Suspect, 0, N3),
    ];
    let payload_id = node.recorder.payload_id(&received);
    let output = node.receive(
        32_000,
        N3,
        Message::new(MessageKind::PushPullRequest, 0).with_updates(payload_id, 3),
    );
    let expected = "to n3: PushPullReply with [n0 Alive 0 from n0, n1 Alive 7 from n0]\n\
        suspect n2, reported by others\n\
        wake at 56s for SuspicionTimeout(NodeId(2))";
    assert_eq!(output, expected);
    assert_eq!((node.state.incarnation_of(N1), node.state.incarnation), (8, 1));
    let large = Message::new(MessageKind::PushPullRequest, 0);
    assert_eq!(node.config.extra_bytes(&large), 4 * 12, "an entry for every member");
}

#[test]
fn a_push_pull_fails_if_it_has_to_wait_for_more_than_ten_seconds() {
    use MessageKind::{PushPullReply, PushPullRequest};
    // The wait begins at 1 s.
    for (case, kind, sent, received, is_merged) in [
        ("the output of the sender was blocked shortly", PushPullRequest, 11_000, 11_000, true),
        ("it was blocked for too long", PushPullRequest, 11_001, 11_001, false),
        (
            "the receiver was paused, and its kernel has kept the request",
            PushPullRequest,
            1000,
            60_000,
            true,
        ),
        ("the reply is just in time", PushPullReply, 2000, 11_000, true),
        ("the reply is late", PushPullReply, 2000, 11_001, false),
    ] {
        let TestNode { config, mut state, mut recorder } = TestNode::of(config(4));
        let payload_id = recorder.payload_id(&[update(N2, MemberStatus::Suspect, 0, N1)]);
        let message = Message::push_pull(kind, time(1000)).with_updates(payload_id, 1);
        config.on_message(&mut state, recorder.at(received), N1, time(sent), message);
        assert_eq!(recorder.take_output().contains("suspect n2"), is_merged, "{case}");
    }
}

/// n0 of three, which has forgotten n2.
fn having_forgotten(config: Swim) -> TestNode {
    let mut node = TestNode::of(config);
    node.receive_updates(0, N1, &[update(N2, MemberStatus::Dead, 5, N1)]);
    node.state.forget_long_dead(3, node.config.gossip_to_dead, time(31_000));
    node
}

#[test]
fn a_forgotten_member_returns_if_a_full_state_has_it_alive() {
    let sender = update(N1, MemberStatus::Alive, 0, N1);
    for (case, about_it, knows_cluster, returns) in [
        ("it has no record", None, true, true),
        ("its incarnation is lower than before", Some(MemberStatus::Alive), true, true),
        ("it is dead there", Some(MemberStatus::Dead), true, false),
        ("it is forgotten there", Some(MemberStatus::Forgotten), true, false),
        ("the sender has just restarted", None, false, false),
    ] {
        let mut node = having_forgotten(paper(3));
        let mut updates = vec![sender];
        updates.extend(about_it.map(|status| update(N2, status, 1, N1)));
        let payload_id = node.recorder.payload_id(&updates);
        let mut reply = Message::push_pull(MessageKind::PushPullReply, time(40_000))
            .with_updates(payload_id, updates.len());
        reply.knows_cluster = knows_cluster;
        let expected = if returns { ("trust n2", 3) } else { ("", 2) };
        assert_eq!(
            (&*node.receive(40_000, N1, reply), node.state.remembered_members),
            expected,
            "{case}"
        );
    }
}

#[test]
fn a_member_tries_to_reconnect_for_ten_seconds_and_then_waits_for_an_interval() {
    let mut node = having_forgotten(Swim { reconnect_interval: Span::from_secs(30), ..paper(3) });
    node.state.connecting_to = Some(N2);
    assert_eq!(
        node.timer(45_000, Timer::RetryConnect(5)),
        "to n2: Connect\nwake at 47s for RetryConnect(6)"
    );
    assert_eq!(
        node.timer(47_000, Timer::RetryConnect(6)),
        "to n2: Connect\nwake at 50s for RetryConnect(7)"
    );
    assert_eq!(node.timer(50_000, Timer::RetryConnect(7)), "wake at 1m 20s for Reconnect");
    let accept = Message::new(MessageKind::Accept, 0);
    assert_eq!(node.receive(51_000, N2, accept), "", "it is too late");
    node.state.connecting_to = Some(N2);
    assert!(node.receive(52_000, N2, accept).starts_with("to n2: PushPullRequest"));
}

#[test]
fn a_restarted_member_announces_a_higher_incarnation() {
    let config = Swim { push_pull_interval: Span::from_secs(30), ..config(2) };
    let mut recorder: Recorder<Update> = Recorder::new(Cluster::of_peers(2), N0);
    let mut state = config.start(recorder.at(90_000));
    config.on_timer(&mut state, &mut recorder, Timer::Join);
    let output = recorder.take_output();
    assert!(
        output.contains("to n1: PushPullRequest with [n0 Alive 90000000000 from n0]"),
        "{output}"
    );

    let mut other = TestNode::of(paper(4));
    other.receive_updates(0, N1, &[update(N3, MemberStatus::Dead, 5, N1)]);
    assert_eq!(
        other.receive_updates(0, N3, &[update(N3, MemberStatus::Alive, 90_000_000_000, N3)]),
        "trust n3"
    );
}

#[test]
fn the_size_of_a_message_depends_on_its_updates() {
    let mut node = TestNode::of(config(5));
    let ping = Message::new(MessageKind::Ping, 1);
    let updates = [update(N3, MemberStatus::Dead, 0, N1); 2];
    let payload_id = node.recorder.payload_id(&updates);
    assert_eq!(node.config.extra_bytes(&ping), 0);
    assert_eq!(node.config.extra_bytes(&ping.with_updates(payload_id, 2)), 2 * 12);
    assert_eq!(
        (size_of::<Message>(), size_of::<Update>()),
        (16, 20),
        "small, because there are many of them"
    );
}

#[test]
fn a_single_member_probes_nobody() {
    let mut node = TestNode::of(Swim { shuffle: Shuffle::of(1), ..config(2) });
    node.recorder = Recorder::new(Cluster::of_peers(1), N0);
    assert_eq!(node.timer(1_000, Timer::Probe(DueTime(time(1_000)))), "");
    assert_eq!(node.timer(1_000, Timer::PushPull), "");
}
