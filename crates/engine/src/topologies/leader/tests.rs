//! How a member reacts to messages and timers.

mod member_heartbeats;
mod whole_cluster;

use hbsim_base::units::Time;

use super::*;
use crate::topologies::recorder::Recorder;

const CLUSTER: Cluster = Cluster::of_peers(3);
const N0: NodeId = NodeId(0);
const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);

/// One heartbeat per second, and an election timeout of exactly three seconds.
fn config() -> Leader {
    let heartbeat_schedule =
        HeartbeatSchedule { phase: Phase::Random, ..HeartbeatSchedule::aligned(Span::SECOND) };
    Leader {
        heartbeat_schedule,
        election_timeout: MinMax { min: Span::from_secs(3), max: Span::from_secs(3) },
        pre_vote: false,
        check_quorum: false,
        heartbeats: HeartbeatSenders::Leader,
        tick: None,
        candidate: super::CandidateRule::First,
        election_delay: Span::ZERO,
        evict_followers: true,
        entry_bytes: 8,
    }
}

fn with_pre_vote() -> Leader {
    Leader { pre_vote: true, ..config() }
}

fn with_check_quorum() -> Leader {
    Leader { check_quorum: true, ..config() }
}

fn time(millis: u64) -> Time {
    Time::ZERO + Span::from_millis(millis)
}

/// One member without the engine.
struct TestNode {
    config: Leader,
    member: Recorder<NodeId>,
    state: MemberState,
}

impl TestNode {
    /// Starts the member `me`, and drops the output of the start.
    fn of(config: Leader, me: NodeId) -> TestNode {
        let mut member = Recorder::new(CLUSTER, me);
        let state = config.start(&mut member);
        member.take_output();
        TestNode { config, member, state }
    }

    /// Receives a message at this time in milliseconds, which was sent ten milliseconds before.
    fn receive(&mut self, millis: u64, from: NodeId, message: Message) -> String {
        let member = self.member.at(millis);
        self.config.on_message(&mut self.state, member, from, time(millis - 10), message);
        self.member.take_output()
    }

    /// Receives a heartbeat with a list of dead nodes.
    fn receive_dead_nodes(
        &mut self,
        millis: u64,
        from: NodeId,
        term: u32,
        dead: &[NodeId],
    ) -> String {
        let payload_id = self.member.payload_id(dead);
        self.receive(
            millis,
            from,
            Message::Heartbeat(term, Some(DeadNodes(payload_id, dead.len() as u32))),
        )
    }

    /// Lets a timer expire a nanosecond after this time in milliseconds.
    fn timer(&mut self, millis: u64, timer: Timer) -> String {
        let member = self.member.at(millis);
        member.now = member.now.just_after();
        self.config.on_timer(&mut self.state, member, timer);
        self.member.take_output()
    }

    /// Lets an election timeout expire that was started by another timer, and so ends two
    /// nanoseconds after this time.
    fn election_timeout(&mut self, millis: u64) -> String {
        self.member.now = time(millis).just_after().just_after();
        self.config.on_timer(&mut self.state, &mut self.member, Timer::ElectionTimeout);
        self.member.take_output()
    }

    /// Lets the heartbeat timer expire.
    fn heartbeat_timer(&mut self, millis: u64) -> String {
        let member = self.member.at(millis);
        self.config.on_timer(&mut self.state, member, Timer::Heartbeat(DueTime(time(millis))));
        self.member.take_output()
    }

    fn opinion(&mut self, subject: NodeId, opinion: Opinion) -> String {
        self.config.on_opinion(&mut self.state, &mut self.member, subject, opinion);
        self.member.take_output()
    }
}

/// n0, which became a candidate at 3 s and got the vote of n1 at 3.02 s.
fn leader(config: Leader) -> TestNode {
    let mut node = TestNode::of(config, N0);
    node.timer(3_000, Timer::ElectionTimeout);
    if node.state.in_pre_vote {
        node.receive(3_010, N1, Message::PreVote(1, true));
    }
    node.receive(3_020, N1, Message::Vote(1, true));
    node
}

/// n1, which follows n0 since a heartbeat of term 1 at 1 s.
fn follower(config: Leader) -> TestNode {
    let mut node = TestNode::of(config, N1);
    node.receive(1_000, N0, Message::Heartbeat(1, None));
    node
}

#[test]
fn at_the_start_a_member_waits_for_a_leader() {
    let mut member: Recorder<NodeId> = Recorder::new(CLUSTER, N0);
    config().start(&mut member);
    assert_eq!(member.take_output(), "wake at 3.000000001s for ElectionTimeout");
}

#[test]
fn after_the_election_timeout_a_member_becomes_a_candidate_in_a_new_term() {
    let mut node = TestNode::of(config(), N0);
    let expected = "role Candidate\nwake at 6.000000002s for ElectionTimeout\n\
                    to n1: VoteRequest(1)\nto n2: VoteRequest(1)";
    assert_eq!(node.timer(3_000, Timer::ElectionTimeout), expected);
}

#[test]
fn a_candidate_with_a_majority_of_all_members_becomes_leader() {
    let mut node = TestNode::of(config(), N0);
    node.timer(3_000, Timer::ElectionTimeout);
    let expected = "watch n1\nwatch n2\nrole Leader\nto n1: Heartbeat(1, None)\n\
        to n2: Heartbeat(1, None)\n\
        wake at 4.02s for Heartbeat(DueTime(Time(4020000000)))";
    assert_eq!(node.receive(3_020, N1, Message::Vote(1, true)), expected);
    assert_eq!(
        node.receive(3_030, N2, Message::Vote(1, true)),
        "heartbeat from n2, sent 3.02s",
        "it is the leader already"
    );
}

#[test]
fn a_vote_counts_once_and_only_in_its_term() {
    let five = Cluster::of_peers(5);
    let mut node = TestNode { member: Recorder::new(five, N0), ..TestNode::of(config(), N0) };
    node.timer(3_000, Timer::ElectionTimeout);
    node.receive(3_010, N1, Message::Vote(1, true));
    assert_eq!(node.receive(3_020, N1, Message::Vote(1, true)), "", "the same vote twice");
    node.election_timeout(6_000);
    assert_eq!(node.receive(6_010, N1, Message::Vote(1, true)), "", "a vote of the previous term");
    assert_eq!(node.receive(6_020, N2, Message::Vote(2, false)), "", "the vote is not granted");
    assert_eq!(node.receive(6_030, N2, Message::Vote(2, true)), "");
    assert!(
        node.receive(6_040, NodeId(3), Message::Vote(2, true)).contains("role Leader"),
        "three of five"
    );
}

#[test]
fn after_a_split_vote_a_new_term_starts() {
    let mut node = TestNode::of(config(), N0);
    node.timer(3_000, Timer::ElectionTimeout);
    assert_eq!(
        node.receive(3_010, N1, Message::VoteRequest(1)),
        "to n1: Vote(1, false)",
        "it has voted for itself"
    );
    let output = node.election_timeout(6_000);
    assert!(
        output.starts_with("role Candidate\n") && output.ends_with("to n2: VoteRequest(2)"),
        "{output}"
    );
}

#[test]
fn a_member_votes_once_per_term_and_then_restarts_its_election_timeout() {
    let mut node = TestNode::of(config(), N1);
    assert_eq!(node.receive(2_000, N0, Message::VoteRequest(1)), "to n0: Vote(1, true)");
    assert_eq!(node.state.election_deadline, time(5_000));
    assert_eq!(node.receive(2_100, N2, Message::VoteRequest(1)), "to n2: Vote(1, false)");
    assert_eq!(
        node.receive(2_200, N2, Message::VoteRequest(2)),
        "to n2: Vote(2, true)",
        "a new term, a new vote"
    );
    assert_eq!(
        node.receive(2_300, N0, Message::VoteRequest(1)),
        "to n0: Vote(2, false)",
        "an old term"
    );
}

#[test]
fn a_heartbeat_is_answered_and_restarts_the_election_timeout() {
    let mut node = TestNode::of(config(), N1);
    assert_eq!(node.receive(1_000, N0, Message::Heartbeat(1, None)), "to n0: HeartbeatReply(1)");
    assert_eq!(
        node.timer(3_000, Timer::ElectionTimeout),
        "wake at 4.000000001s for ElectionTimeout"
    );
    assert_eq!(
        node.receive(4_000, N0, Message::Heartbeat(1, None)),
        "to n0: HeartbeatReply(1)",
        "exactly at the timeout is in time"
    );
    assert_eq!(
        node.timer(4_000, Timer::ElectionTimeout),
        "wake at 7.000000001s for ElectionTimeout"
    );
}

#[test]
fn a_follower_considers_a_silent_leader_dead_until_its_next_message() {
    let mut node = follower(config());
    node.timer(3_000, Timer::ElectionTimeout);
    let output = node.timer(4_000, Timer::ElectionTimeout);
    assert!(output.starts_with("consider n0 dead, silent since 990ms\nrole Candidate"), "{output}");
    assert_eq!(
        node.receive(4_100, N0, Message::Heartbeat(1, None)),
        "trust n0\nto n0: HeartbeatReply(2)",
        "with the newer term"
    );
}

#[test]
fn a_higher_term_turns_candidates_and_leaders_into_followers() {
    let mut candidate = TestNode::of(config(), N0);
    candidate.timer(3_000, Timer::ElectionTimeout);
    assert_eq!(candidate.receive(3_010, N1, Message::Vote(7, false)), "role Follower");
    let mut leader = leader(config());
    leader.election_timeout(6_000);
    let expected = "heartbeat from n2, sent 6.49s\nrole Follower\nunwatch n1\nunwatch n2\n\
                    wake at 9.500000001s for ElectionTimeout";
    assert_eq!(leader.receive(6_500, N2, Message::HeartbeatReply(2)), expected);
    assert_eq!(leader.heartbeat_timer(4_020), "", "it sends no more heartbeats");
}

#[test]
fn a_candidate_follows_the_leader_of_its_term() {
    let mut node = TestNode::of(config(), N1);
    node.timer(3_000, Timer::ElectionTimeout);
    assert_eq!(
        node.receive(3_100, N0, Message::Heartbeat(1, None)),
        "role Follower\nto n0: HeartbeatReply(1)"
    );
}

#[test]
fn a_leader_sends_heartbeats_and_counts_replies_as_heartbeats() {
    let mut node = leader(config());
    let expected = "to n1: Heartbeat(1, None)\nto n2: Heartbeat(1, None)\n\
                    wake at 5.02s for Heartbeat(DueTime(Time(5020000000)))";
    assert_eq!(node.heartbeat_timer(4_020), expected);
    assert_eq!(
        node.receive(4_040, N1, Message::HeartbeatReply(1)),
        "heartbeat from n1, sent 4.03s"
    );
    assert_eq!(node.heartbeat_timer(4_020), "", "an outdated timer");
    assert_eq!(node.timer(6_000, Timer::ElectionTimeout), "", "a leader has no election timeout");
}

#[test]
fn heartbeats_of_the_leader_contain_the_dead_nodes() {
    let mut node = leader(config());
    assert_eq!(node.opinion(N2, Opinion::Dead), "declare n2 dead");
    assert!(
        node.heartbeat_timer(4_020).starts_with(
            "to n1: Heartbeat(1, Some(DeadNodes(PayloadId(0), 1))) with [NodeId(2)]\n"
        )
    );
    assert_eq!(
        node.receive(4_100, N2, Message::HeartbeatReply(1)),
        "heartbeat from n2, sent 4.09s",
        "its detector decides"
    );
    assert_eq!(node.opinion(N2, Opinion::Trusted), "declare n2 alive");
    assert!(node.heartbeat_timer(5_020).starts_with("to n1: Heartbeat(1, None)\n"));
}

#[test]
fn followers_take_over_the_list_of_dead_nodes() {
    let mut node = follower(config());
    let output = node.receive_dead_nodes(2_000, N0, 1, &[N1, N2]);
    assert_eq!(
        output, "consider n2 dead, reported by others\nto n0: HeartbeatReply(1)",
        "except for themselves"
    );
    assert_eq!(
        node.receive_dead_nodes(3_000, N0, 1, &[N2]),
        "to n0: HeartbeatReply(1)",
        "no change"
    );
    assert_eq!(
        node.receive(3_100, N2, Message::VoteRequest(1)),
        "trust n2\nto n2: Vote(1, false)",
        "a message from n2 itself"
    );
    assert_eq!(
        node.receive_dead_nodes(4_000, N0, 1, &[N2]),
        "consider n2 dead, reported by others\nto n0: HeartbeatReply(1)"
    );
    assert_eq!(
        node.receive(5_000, N0, Message::Heartbeat(1, None)),
        "trust n2\nto n0: HeartbeatReply(1)"
    );
}

#[test]
fn the_list_of_dead_nodes_in_an_overtaken_heartbeat_is_ignored() {
    let mut node = follower(config());
    node.receive_dead_nodes(3_000, N0, 1, &[N2]);
    let member = node.member.at(3_005);
    node.config.on_message(&mut node.state, member, N0, time(2_000), Message::Heartbeat(1, None));
    assert_eq!(node.member.take_output(), "to n0: HeartbeatReply(1)");
}

/// n1, which considers its leader n0 dead and is a candidate.
fn candidate_after_leader() -> TestNode {
    let mut node = follower(config());
    node.timer(3_000, Timer::ElectionTimeout);
    node.timer(4_000, Timer::ElectionTimeout);
    node
}

#[test]
fn a_new_leader_declares_the_old_one_dead() {
    let mut node = candidate_after_leader();
    let expected = "declare n0 dead\nwatch n2\nrole Leader\n\
                    to n0: Heartbeat(2, Some(DeadNodes(PayloadId(0), 1))) with [NodeId(0)]\n\
                    to n2: Heartbeat(2, Some(DeadNodes(PayloadId(0), 1))) with [NodeId(0)]\n\
                    wake at 5.02s for Heartbeat(DueTime(Time(5020000000)))";
    assert_eq!(node.receive(4_020, N2, Message::Vote(2, true)), expected);
    let expected = "trust n0\ndeclare n0 alive\nwatch n0\nheartbeat from n0, sent 4.49s";
    assert_eq!(
        node.receive(4_500, N0, Message::HeartbeatReply(2)),
        expected,
        "n0 is alive after all"
    );
    assert!(node.heartbeat_timer(5_020).starts_with("to n0: Heartbeat(2, None)\n"));
}

#[test]
fn declared_deaths_stay_in_force_until_there_is_another_leader() {
    let mut node = candidate_after_leader();
    node.receive(4_020, N2, Message::Vote(2, true));
    node.opinion(N2, Opinion::Dead);
    let output = node.receive(5_000, N0, Message::VoteRequest(3));
    let expected = "trust n0\ndeclare n0 alive\nwatch n0\nheartbeat from n0, sent 4.99s\n\
                    role Follower\nunwatch n0\nto n0: Vote(3, true)";
    assert_eq!(output, expected, "n2 stays dead");
    let output = node.receive_dead_nodes(5_020, N0, 3, &[N2]);
    assert_eq!(output, "declare n2 alive\nto n0: HeartbeatReply(3)", "now n0 is responsible");
    assert_eq!(
        node.receive(6_000, N0, Message::Heartbeat(3, None)),
        "trust n2\nunwatch n2\nto n0: HeartbeatReply(3)"
    );
}

#[test]
fn a_former_leader_revokes_a_death_when_the_node_sends_a_message() {
    let mut node = leader(config());
    node.opinion(N2, Opinion::Dead);
    node.receive(5_000, N1, Message::VoteRequest(2));
    let expected = "trust n2\ndeclare n2 alive\nunwatch n2\nto n2: Vote(2, false)";
    assert_eq!(node.receive(5_500, N2, Message::VoteRequest(2)), expected);
}

#[test]
fn with_pre_vote_a_new_term_needs_a_majority_of_pre_votes() {
    let mut node = TestNode::of(with_pre_vote(), N0);
    let expected = "wake at 6.000000002s for ElectionTimeout\nto n1: PreVoteRequest(1)\n\
        to n2: PreVoteRequest(1)";
    assert_eq!(node.timer(3_000, Timer::ElectionTimeout), expected);
    assert_eq!(node.receive(3_010, N2, Message::PreVote(0, false)), "");
    assert_eq!((node.state.term, node.state.in_pre_vote), (0, true));
    let output = node.receive(3_020, N1, Message::PreVote(1, true));
    assert!(
        output.starts_with("role Candidate\n") && output.ends_with("to n2: VoteRequest(1)"),
        "{output}"
    );
}

#[test]
fn a_follower_with_a_working_leader_grants_no_pre_vote() {
    let mut node = follower(with_pre_vote());
    assert_eq!(
        node.receive(4_000, N2, Message::PreVoteRequest(2)),
        "to n2: PreVote(1, false)",
        "exactly at the minimum election timeout"
    );
    assert_eq!(node.receive(4_001, N2, Message::PreVoteRequest(2)), "to n2: PreVote(2, true)");
    assert_eq!(node.state.term, 1, "a pre-vote request does not change the term");
    assert_eq!(
        leader(with_pre_vote()).receive(9_000, N2, Message::PreVoteRequest(2)),
        "heartbeat from n2, sent 8.99s\nto n2: PreVote(1, false)"
    );
}

#[test]
fn a_newer_term_ends_a_pre_vote() {
    let mut node = TestNode::of(with_pre_vote(), N0);
    node.timer(3_000, Timer::ElectionTimeout);
    assert_eq!(node.receive(3_010, N2, Message::PreVote(4, false)), "");
    assert_eq!((node.state.term, node.state.in_pre_vote), (4, false));
    assert_eq!(node.receive(3_020, N1, Message::PreVote(1, true)), "", "an outdated pre-vote");
}

#[test]
fn with_check_quorum_a_follower_with_a_working_leader_ignores_candidates() {
    let mut node = follower(with_check_quorum());
    assert_eq!(
        node.receive(4_000, N2, Message::VoteRequest(2)),
        "",
        "exactly at the minimum election timeout"
    );
    assert_eq!(node.state.term, 1);
    assert_eq!(node.receive(4_001, N2, Message::VoteRequest(2)), "to n2: Vote(2, true)");
    assert_eq!(
        leader(with_check_quorum()).receive(3_500, N2, Message::VoteRequest(2)),
        "heartbeat from n2, sent 3.49s"
    );
}

#[test]
fn with_check_quorum_a_leader_steps_down_if_no_majority_replies() {
    let mut node = leader(with_check_quorum());
    assert_eq!(node.state.next_quorum_check, time(6_020).just_after());
    node.receive(4_040, N1, Message::HeartbeatReply(1));
    node.receive(5_050, N2, Message::HeartbeatReply(1));
    assert_eq!(
        node.timer(6_020, Timer::CheckQuorum),
        "wake at 8.050000001s for CheckQuorum",
        "the reply of one follower is enough"
    );
    node.receive(8_050, N1, Message::HeartbeatReply(1));
    assert_eq!(
        node.timer(8_050, Timer::CheckQuorum),
        "wake at 11.050000001s for CheckQuorum",
        "exactly at the timeout is in time"
    );
    node.election_timeout(6_000);
    let expected =
        "role Follower\nunwatch n1\nunwatch n2\nwake at 14.050000002s for ElectionTimeout";
    assert_eq!(node.timer(11_050, Timer::CheckQuorum), expected);
    assert_eq!(node.heartbeat_timer(11_120), "");
}

#[test]
fn replies_of_another_term_do_not_count() {
    let mut node = leader(with_check_quorum());
    node.receive(5_000, N1, Message::HeartbeatReply(0));
    assert!(node.timer(6_020, Timer::CheckQuorum).starts_with("role Follower"));
}

#[test]
fn a_restarted_member_remembers_its_term_and_its_vote() {
    for (before, answer_in_same_term) in [
        (Message::VoteRequest(5), "to n2: Vote(5, false)"),
        (Message::Heartbeat(5, None), "to n2: Vote(5, false)"),
        // It has only heard of the term.
        (Message::HeartbeatReply(5), "to n2: Vote(5, true)"),
    ] {
        let mut node = TestNode::of(config(), N1);
        node.receive(1_000, N0, before);

        node.state = node.config.start(node.member.at(2_000));

        assert_eq!(node.member.take_output(), "wake at 5.000000001s for ElectionTimeout");
        assert_eq!(node.receive(2_000, N2, Message::VoteRequest(4)), "to n2: Vote(5, false)");
        assert_eq!(node.receive(2_000, N2, Message::VoteRequest(5)), answer_in_same_term);
        assert_eq!(node.receive(2_000, N2, Message::VoteRequest(6)), "to n2: Vote(6, true)");
    }
}

#[test]
fn a_single_member_becomes_leader_without_votes() {
    let alone = Cluster::of_peers(1);
    let mut node =
        TestNode { member: Recorder::new(alone, N0), ..TestNode::of(with_check_quorum(), N0) };
    let output = node.timer(3_000, Timer::ElectionTimeout);
    assert!(output.contains("role Leader"), "{output}");
    assert_eq!(node.timer(6_000, Timer::CheckQuorum), "");
    assert_eq!(node.state.role, ElectionRole::Leader);
}
