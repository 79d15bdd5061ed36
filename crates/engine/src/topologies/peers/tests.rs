//! What members send to their observers, and observers to each other.

use super::*;
use crate::topologies::recorder::Recorder;

const CLUSTER: Cluster = Cluster::of_peers(5);
const N: [NodeId; 5] = [NodeId(0), NodeId(1), NodeId(2), NodeId(3), NodeId(4)];

fn config(direction: HeartbeatDirection, quorum: u32) -> Peers {
    let probe_timeout = (direction == HeartbeatDirection::Pull).then(|| Span::from_millis(300));
    Peers {
        heartbeat_schedule: HeartbeatSchedule::aligned(Span::SECOND),
        observers: ObserversPerMember::Count(2),
        observer_choice: Some(ObserverChoice::Ring),
        direction,
        quorum: Quorum { size: quorum, repeat_interval: Span::SECOND },
        probe_timeout,
        reply_wait: probe_timeout,
        members: 5,
    }
}

fn time(millis: u64) -> Time {
    Time::ZERO + Span::from_millis(millis)
}

fn started(config: &Peers, me: NodeId) -> (Recorder, MemberState) {
    let mut member = Recorder::new(CLUSTER, me);
    let state = config.start(&mut member);
    (member, state)
}

#[test]
fn on_the_ring_members_send_heartbeats_to_the_next_and_watch_the_previous_ones() {
    let config = config(HeartbeatDirection::Push, 1);
    let (mut member, mut state) = started(&config, N[4]);
    let expected = "watch n3\nwatch n2\nwake at 0s and every 1s for Heartbeat(DueTime(Time(0)))";
    assert_eq!(member.take_output(), expected);
    config.on_timer(&mut state, &mut member, Timer::Heartbeat(DueTime(Time::ZERO)));
    assert_eq!(member.take_output(), "to n0: Heartbeat\nto n1: Heartbeat");
    config.on_message(&mut state, member.at(70), N[3], time(20), Message::Heartbeat);
    assert_eq!(member.take_output(), "heartbeat from n3, sent 20ms");
}

#[test]
fn with_direction_pull_members_probe_each_other() {
    let config = config(HeartbeatDirection::Pull, 1);
    let (mut member, mut state) = started(&config, N[2]);
    member.take_output();
    config.on_timer(&mut state, member.at(1_000), Timer::Heartbeat(DueTime(time(1_000))));
    let expected =
        "to n1: Request\nto n0: Request\nwake at 1.300000001s for ProbeTimeout(Time(1000000000))";
    assert_eq!(member.take_output(), expected);
    let reply = Message::Reply(time(1_000));
    config.on_message(&mut state, member.at(1_200), N[0], time(1_100), reply);
    assert_eq!(member.take_output(), "reply from n0, requested 1s, sent 1.1s");
    config.on_timer(&mut state, member.at(1_300), Timer::ProbeTimeout(time(1_000)));
    assert_eq!(member.take_output(), "no reply from n1 since 1.3s");
    config.on_message(&mut state, member.at(1_400), N[1], time(1_350), reply);
    assert_eq!(member.take_output(), "late reply from n1");
}

#[test]
fn a_refused_connection_is_a_missed_reply_at_once_and_only_once() {
    let config = config(HeartbeatDirection::Pull, 1);
    let (mut member, mut state) = started(&config, N[2]);
    member.take_output();
    for expected in ["no reply from n1 since 1.05s", ""] {
        config.on_connection(
            &mut state,
            member.at(1_050),
            N[1],
            ConnectionEvent::Refused { sent: time(1_000), message: Message::Request },
        );
        assert_eq!(member.take_output(), expected);
    }
}

#[test]
fn observers_exchange_votes_and_declare_a_member_dead_when_a_quorum_agrees() {
    let config = config(HeartbeatDirection::Push, 2);
    let (mut member, mut state) = started(&config, N[2]);
    member.take_output();
    config.on_opinion(&mut state, &mut member, N[1], Opinion::Dead);
    let vote = "Vote(Vote { subject: NodeId(1), dead: ";
    let expected = format!("to n3: {vote}true }})\nwake at 1s for RefreshVotes");
    assert_eq!(member.take_output(), expected, "n1 is watched by n2 and n3");
    let second_vote = Message::Vote(Vote { subject: N[1], dead: true });
    config.on_message(&mut state, &mut member, N[3], time(0), second_vote);
    assert_eq!(member.take_output(), "declare n1 dead");
    config.on_timer(&mut state, member.at(1_000), Timer::RefreshVotes);
    assert_eq!(member.take_output(), format!("wake at 2s for RefreshVotes\nto n3: {vote}true }})"));
    config.on_timer(&mut state, member.at(4_000), Timer::RefreshVotes);
    let expected = format!("wake at 5s for RefreshVotes\nto n3: {vote}true }})");
    assert_eq!(member.take_output(), expected, "the vote of n3 has expired, but was not revoked");
    config.on_message(&mut state, &mut member, N[3], time(0), second_vote);
    assert_eq!(member.take_output(), "", "n1 was declared dead already");
    config.on_opinion(&mut state, &mut member, N[1], Opinion::Trusted);
    let expected = format!("declare n1 alive\nto n3: {vote}false }})");
    assert_eq!(member.take_output(), expected);
}

#[test]
fn a_vote_that_arrives_after_its_withdrawal_does_not_count() {
    let config = config(HeartbeatDirection::Push, 2);
    let (mut member, mut state) = started(&config, N[2]);
    config.on_opinion(&mut state, &mut member, N[1], Opinion::Dead);
    member.take_output();
    for (sent, dead, expected) in
        [(200, false, ""), (100, true, ""), (300, true, "declare n1 dead")]
    {
        let vote = Message::Vote(Vote { subject: N[1], dead });
        config.on_message(&mut state, member.at(500), N[3], time(sent), vote);
        assert_eq!(member.take_output(), expected, "sent at {sent} ms");
    }
}

#[test]
fn all_members_choose_the_same_random_observers_and_each_has_as_many() {
    let config = Peers {
        observer_choice: Some(ObserverChoice::Random),
        ..config(HeartbeatDirection::Push, 1)
    };
    let mut heartbeats = Vec::new();
    let mut watched = Vec::new();
    for me in N {
        let (mut member, mut state) = started(&config, me);
        let output = member.take_output();
        watched.extend(
            output.lines().filter_map(|line| Some((line.strip_prefix("watch ")?.to_owned(), me))),
        );
        config.on_timer(&mut state, &mut member, Timer::Heartbeat(DueTime(Time::ZERO)));
        for number in 0..2 {
            heartbeats.push((CLUSTER.name(me).to_string(), config.observer(&state, me, number)));
        }
    }
    heartbeats.sort();
    watched.sort();
    assert_eq!(heartbeats, watched);
    assert!(
        watched.chunks(2).all(|two| two[0].0 == two[1].0 && two[0].1 != two[1].1),
        "{watched:?}"
    );
}
