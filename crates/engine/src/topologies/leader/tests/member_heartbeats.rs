//! With `heartbeats = "all"`, all members send heartbeats to each other.

use super::*;

fn all_send() -> Leader {
    Leader { heartbeats: HeartbeatSenders::All, ..config() }
}

#[test]
fn members_send_heartbeats_from_the_start() {
    let mut member: Recorder<NodeId> = Recorder::new(CLUSTER, N0);
    let heartbeat_schedule = HeartbeatSchedule::aligned(Span::SECOND);
    Leader { heartbeat_schedule, ..all_send() }.start(&mut member);
    let expected = "wake at 3.000000001s for ElectionTimeout\n\
        wake at 0s and every 1s for Heartbeat(DueTime(Time(0)))";
    assert_eq!(member.take_output(), expected);
}

#[test]
fn heartbeats_of_the_leader_differ_from_those_of_other_members() {
    let mut node = follower(all_send());
    assert_eq!(node.heartbeat_timer(2_000), "to n0: MemberHeartbeat(1)\nto n2: MemberHeartbeat(1)");
    let mut node = leader(all_send());
    assert_eq!(node.heartbeat_timer(4_000), "to n1: Heartbeat(1, None)\nto n2: Heartbeat(1, None)");
}

#[test]
fn a_new_leader_sends_a_heartbeat_at_once_and_keeps_its_schedule() {
    let mut node = TestNode::of(all_send(), N0);
    node.timer(3_000, Timer::ElectionTimeout);
    let expected =
        "watch n1\nwatch n2\nrole Leader\nto n1: Heartbeat(1, None)\nto n2: Heartbeat(1, None)";
    assert_eq!(node.receive(3_020, N1, Message::Vote(1, true)), expected);
}

#[test]
fn replies_of_the_leader_differ_from_those_of_other_members() {
    let mut node = leader(all_send());
    let expected = "heartbeat from n2, sent 3.49s\nto n2: LeaderReply(1)";
    assert_eq!(node.receive(3_500, N2, Message::MemberHeartbeat(1)), expected);
    let mut node = follower(all_send());
    assert_eq!(node.receive(1_500, N2, Message::MemberHeartbeat(1)), "to n2: HeartbeatReply(1)");
    assert_eq!(
        node.receive(1_600, N2, Message::MemberHeartbeat(2)),
        "to n2: HeartbeatReply(2)",
        "with the newer term"
    );
}

#[test]
fn a_reply_of_the_leader_restarts_the_election_timeout() {
    let mut node = follower(all_send());
    assert_eq!(node.receive(2_000, N0, Message::LeaderReply(1)), "");
    // The old timer expires, and a new one is set.
    assert_eq!(
        node.timer(4_000, Timer::ElectionTimeout),
        "wake at 5.000000001s for ElectionTimeout"
    );
    let output = node.timer(5_000, Timer::ElectionTimeout);
    assert!(output.starts_with("consider n0 dead, silent since 1.99s"), "{output}");
}

#[test]
fn no_other_message_of_a_member_restarts_the_election_timeout() {
    for (from, message) in [
        (N2, Message::HeartbeatReply(1)),
        (N2, Message::MemberHeartbeat(1)),
        (N0, Message::HeartbeatReply(1)),
        (N0, Message::LeaderReply(0)),
        (N0, Message::Heartbeat(1, None)),
    ] {
        let mut node = follower(all_send());
        node.receive(2_000, from, message);
        let output = node.timer(4_000, Timer::ElectionTimeout);
        assert!(
            output.starts_with("consider n0 dead, silent since 990ms"),
            "{message:?}: {output}"
        );
    }
    let mut node = TestNode::of(all_send(), N1);
    node.receive(1_000, N0, Message::LeaderReply(0));
    assert_eq!(node.state.leader, None, "only a heartbeat establishes a leader");
}

#[test]
fn the_list_of_dead_nodes_counts_even_if_a_reply_overtook_the_heartbeat() {
    let mut node = follower(all_send());
    node.receive(2_000, N0, Message::LeaderReply(1));
    // Sent at 1.9 s, before that reply.
    let payload_id = node.member.payload_id(&[N2]);
    let message = Message::Heartbeat(1, Some(DeadNodes(payload_id, 1)));
    let member = node.member.at(2_005);
    node.config.on_message(&mut node.state, member, N0, time(1_900), message);
    let output = node.member.take_output();
    assert!(output.contains("consider n2 dead, reported by others"), "{output}");
}

#[test]
fn the_opinion_of_the_leader_counts_more_than_received_heartbeats() {
    let mut node = follower(all_send());
    node.receive_dead_nodes(2_000, N0, 1, &[N2]);
    assert_eq!(node.receive(2_100, N2, Message::MemberHeartbeat(1)), "to n2: HeartbeatReply(1)");
    assert!(node.state.deaths.contains(N2));
    // Without a leader, received messages count.
    node.timer(5_000, Timer::ElectionTimeout);
    let output = node.receive(5_100, N2, Message::HeartbeatReply(1));
    assert_eq!(output, "trust n2");
}

#[test]
fn heartbeats_count_as_replies_for_the_quorum_check() {
    let mut node = leader(Leader { check_quorum: true, ..all_send() });
    node.receive(5_000, N2, Message::MemberHeartbeat(1));
    let output = node.timer(6_020, Timer::CheckQuorum);
    assert_eq!(output, "wake at 8.000000001s for CheckQuorum");
    assert!(node.timer(8_000, Timer::CheckQuorum).contains("role Follower"));
}
