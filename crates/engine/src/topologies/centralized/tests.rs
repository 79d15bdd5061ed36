use hbsim_base::config::{Document, read_table};
use hbsim_base::error::Diagnostics;

use super::*;
use crate::topologies::recorder::Recorder;
use crate::topologies::shared::failover::Failover;
use crate::topologies::shared::monitors::Monitors;
use crate::topologies::shared::quorum::Vote;
use crate::topologies::{HeartbeatSchedule, TopologyConfig, TopologyReadContext};

const CLUSTER: Cluster = Cluster::monitored(2, 1);
const THREE: Cluster = Cluster::monitored(2, 3);
const N1: NodeId = NodeId(1);

fn config() -> Centralized {
    let heartbeat_schedule = HeartbeatSchedule::aligned(Span::from_secs(5));
    let monitors = Monitors::one();
    Centralized {
        has_leaves: false,
        heartbeat_schedule,
        monitors,
        acknowledge: false,
        ack_timeout: None,
        announce: false,
        expiry_is_final: false,
        stall_limit: None,
        connection_check: None,
        discovery_takes: None,
    }
}

/// Three monitors, of which two are standbys with a takeover timeout of ten seconds.
fn with_standbys() -> Centralized {
    let failover = Failover::without_election_delay(Span::from_secs(5), Span::from_secs(10));
    Centralized { monitors: Monitors::with_standbys(failover, 3), ..config() }
}

fn time(millis: u64) -> Time {
    Time::ZERO + Span::from_millis(millis)
}

/// One node without the engine.
struct TestNode {
    config: Centralized,
    recorder: Recorder,
    state: Node,
}

impl TestNode {
    fn start(config: Centralized, cluster: Cluster, me: NodeId, millis: u64) -> TestNode {
        let mut recorder: Recorder = Recorder::new(cluster, me);
        let state = config.start(recorder.at(millis));
        TestNode { config, recorder, state }
    }

    fn timer(&mut self, millis: u64) -> String {
        self.expire(millis, Timer::Heartbeat(DueTime(time(millis))))
    }

    fn expire(&mut self, millis: u64, timer: Timer) -> String {
        self.recorder.take_output();
        self.config.on_timer(&mut self.state, self.recorder.at(millis), timer);
        self.recorder.take_output()
    }

    fn receive(&mut self, millis: u64, from: NodeId, message: Message) -> String {
        self.recorder.take_output();
        let TestNode { config, recorder, state } = self;
        config.on_message(state, recorder.at(millis), from, time(millis - 10), message);
        recorder.take_output()
    }

    fn opinion(&mut self, subject: NodeId, opinion: Opinion) -> String {
        self.config.on_opinion(&mut self.state, &mut self.recorder, subject, opinion);
        self.recorder.take_output()
    }
}

fn vote_on(subject: NodeId, dead: bool) -> Message {
    Message::Monitor(MonitorMessage::Vote(Vote { subject, dead }))
}

fn role(active_node: NodeId) -> Message {
    Message::Monitor(MonitorMessage::ActiveMonitor(active_node))
}

#[test]
fn members_send_heartbeats_and_the_monitor_receives_them() {
    let mut member = TestNode::start(config(), CLUSTER, N1, 0);
    let expected = "wake at 0s and every 5s for Heartbeat(DueTime(Time(0)))";
    assert_eq!(member.recorder.take_output(), expected);
    assert_eq!(member.timer(5_000), "to m0: Heartbeat(0)");

    let mut monitor = TestNode::start(config(), CLUSTER, CLUSTER.monitor(0), 0);
    assert_eq!(monitor.recorder.take_output(), "watch n0\nwatch n1");
    assert_eq!(monitor.receive(7_000, N1, Message::Heartbeat(0)), "heartbeat from n1, sent 6.99s");
}

#[test]
fn an_announced_heartbeat_is_sent_when_the_monitor_expects_it() {
    let document = Document::parse(
        "announce",
        "kind = 'centralized'\njitter = [-0.1, 0.1]\ninterval = '5s'\n\
         schedule = 'fixed-delay'\nacknowledge = true\nannounce = true",
    )
    .expect("it is TOML");
    let diagnostics = Diagnostics::default();
    let topology = read_table(document.root(), "topology", &diagnostics, |table| {
        TopologyConfig::read_for(table, TopologyReadContext::of(Some(2)))
    });
    let Some(TopologyConfig::Centralized(config)) = topology else { panic!("it is valid") };
    let monitor = CLUSTER.monitor(0);
    let mut monitor_state = TestNode::start(config.clone(), CLUSTER, monitor, 0);
    let mut member = TestNode::start(config, CLUSTER, N1, 0);
    // The monitor replies at 7 s to a heartbeat of 6.99 s. The reply arrives at 7.01 s.
    let output = monitor_state.receive(7_000, N1, Message::Heartbeat(1));
    let [received, announced, reply] = output.lines().collect::<Vec<_>>()[..] else {
        panic!("{output}")
    };
    assert_eq!((received, reply), ("heartbeat from n1, sent 6.99s", "to n1: Reply(1)"));
    let period = announced
        .strip_prefix("next heartbeat from n1 ")
        .and_then(|rest| rest.strip_suffix(" after 6.99s"))
        .and_then(|period| period.parse().ok());
    let period: Span = period.expect("it is a time span");
    assert!((Span::from_millis(4_500)..=Span::from_millis(5_500)).contains(&period), "{period}");
    let Node::Member(known) = &member.state else { panic!("it is a member that gets replies") };
    let first_timer = known.next_timer;
    assert_eq!(member.expire(6_990, first_timer).lines().next(), Some("to m0: Heartbeat(1)"));
    let next = time(7_010) + period;
    assert_eq!(
        member.receive(7_010, monitor, Message::Reply(1)),
        format!("wake at {next} for Heartbeat(DueTime({next:?}))")
    );
}

#[test]
fn monitors_declare_a_member_dead_when_a_quorum_agrees() {
    let config = || Centralized { monitors: Monitors::with_quorum(2, 3), ..config() };
    let m0 = THREE.monitor(0);
    let m1 = THREE.monitor(1);
    let m2 = THREE.monitor(2);
    let mut member = TestNode::start(config(), THREE, N1, 0);
    assert_eq!(
        member.timer(5_000),
        "to m0: Heartbeat(0)\nto m1: Heartbeat(0)\nto m2: Heartbeat(0)"
    );

    let mut first = TestNode::start(config(), THREE, m0, 0);
    first.recorder.take_output();
    let vote = "Monitor(Vote(Vote { subject: NodeId(1), dead: true }))";
    let refresh = "wake at 1s for Monitor";
    assert_eq!(
        first.opinion(N1, Opinion::Dead),
        format!("to m1: {vote}\nto m2: {vote}\n{refresh}")
    );
    assert_eq!(first.receive(9_000, m1, vote_on(N1, true)), "declare n1 dead");
    assert_eq!(first.receive(9_001, m2, vote_on(N1, true)), "");
    assert_eq!(first.receive(9_002, m1, vote_on(N1, false)), "");
    assert_eq!(
        first.receive(9_003, m2, Message::Monitor(MonitorMessage::RoleRequest)),
        format!("to m2: {vote}"),
        "m2 has restarted and needs the vote of m0; without its own vote the death stays declared"
    );

    let mut restarted = TestNode::start(config(), THREE, m2, 9_000);
    let requests = "to m0: Monitor(RoleRequest)\nto m1: Monitor(RoleRequest)\nwatch n0\nwatch n1";
    assert_eq!(restarted.recorder.take_output(), requests);
}

#[test]
fn a_vote_that_is_not_repeated_expires() {
    let config = Centralized { monitors: Monitors::with_quorum(2, 3), ..config() };
    let m0 = THREE.monitor(0);
    let m1 = THREE.monitor(1);
    let m2 = THREE.monitor(2);
    let mut first = TestNode::start(config, THREE, m0, 0);
    first.recorder.take_output();
    let refresh = |at: &str| format!("wake at {at} for Monitor");
    assert_eq!(first.receive(1_000, m1, vote_on(N1, true)), refresh("2s"));

    // Two votes are enough, even without its own.
    assert_eq!(first.receive(1_500, m2, vote_on(N1, true)), "declare n1 dead");
    assert_eq!(
        first.expire(4_000, Timer::Monitor),
        refresh("5s"),
        "exactly three intervals are over"
    );
    let revoked = format!("declare n1 alive\n{}", refresh("5.001s"));
    assert_eq!(
        first.expire(4_001, Timer::Monitor),
        revoked,
        "m1 has fallen silent, and one vote is not enough"
    );
    assert_eq!(first.expire(4_600, Timer::Monitor), "", "m2 has, too, so no vote is left");
    let vote = "Monitor(Vote(Vote { subject: NodeId(1), dead: true }))";
    let own_vote = format!("to m1: {vote}\nto m2: {vote}\n{}", refresh("5.6s"));
    assert_eq!(first.opinion(N1, Opinion::Dead), own_vote, "expired votes do not count again");
}

#[test]
fn with_a_fixed_delay_the_next_heartbeat_waits_for_the_reply() {
    let fixed_rate = Centralized { acknowledge: true, ..config() };
    let mut member = TestNode::start(fixed_rate, CLUSTER, N1, 0);
    assert_eq!(member.timer(5_000), "to m0: Heartbeat(1)");
    assert_eq!(
        member.receive(5_020, CLUSTER.monitor(0), Message::Reply(1)),
        "",
        "a fixed rate does not wait"
    );
    let heartbeat_schedule = config().heartbeat_schedule.with_fixed_delay();
    let lease = || Centralized {
        heartbeat_schedule,
        acknowledge: true,
        ack_timeout: Some(Span::from_secs(2)),
        ..config()
    };
    let mut member = TestNode::start(lease(), CLUSTER, N1, 0);
    let timeout = member.timer(0);
    assert!(
        timeout.starts_with("to m0: Heartbeat(1)\nwake at 2.000000001s for AckTimeout"),
        "{timeout}"
    );
    let next = "wake at 5.02s for Heartbeat(DueTime(Time(5020000000)))";
    assert_eq!(member.receive(20, CLUSTER.monitor(0), Message::Reply(1)), next);
    assert_eq!(
        member.receive(25, CLUSTER.monitor(0), Message::Reply(1)),
        "",
        "the same reply again"
    );
    let timeout = Timer::AckTimeout(DueTime(time(2_000).just_after()));
    assert_eq!(member.expire(2_001, timeout), "", "the timeout is outdated");
    assert!(member.timer(5_020).starts_with("to m0: Heartbeat(2)"));
    assert_eq!(
        member.receive(5_030, CLUSTER.monitor(0), Message::Reply(1)),
        "",
        "a reply to the previous one"
    );

    let mut monitor = TestNode::start(lease(), CLUSTER, CLUSTER.monitor(0), 0);
    assert_eq!(
        monitor.receive(7_000, N1, Message::Heartbeat(3)),
        "heartbeat from n1, sent 6.99s\nto n1: Reply(3)"
    );
}

#[test]
fn a_standby_takes_over_and_announces_that_to_all_members() {
    let m0 = THREE.monitor(0);
    let m1 = THREE.monitor(1);
    let mut first = TestNode::start(with_standbys(), THREE, m0, 0);
    let expected = "wake at 5s for Monitor\nto m1: Monitor(ActiveMonitor(NodeId(2)))\n\
                    to m2: Monitor(ActiveMonitor(NodeId(2)))\nwatch n0\nwatch n1";
    assert_eq!(
        first.recorder.take_output(),
        expected,
        "at the start, members know that m0 is active"
    );

    let mut second = TestNode::start(with_standbys(), THREE, m1, 0);
    assert_eq!(second.recorder.take_output(), "wake at 10.000000001s for Monitor");
    assert_eq!(
        second.receive(4_000, N1, Message::Heartbeat(1)),
        "to n1: Monitor(ActiveMonitor(NodeId(2)))",
        "it redirects the member to m0"
    );

    second.recorder.now = time(10_000).just_after();
    second.config.on_timer(&mut second.state, &mut second.recorder, Timer::Monitor);
    let announcement = "Monitor(ActiveMonitor(NodeId(3)))";
    let expected = format!(
        "wake at 15.000000001s for Monitor\nto m0: {announcement}\nto m2: {announcement}\n\
         watch n0\nwatch n1\nto n0: {announcement}\nto n1: {announcement}"
    );
    assert_eq!(second.recorder.take_output(), expected);
    assert_eq!(second.receive(11_000, N1, Message::Heartbeat(1)), "heartbeat from n1, sent 10.99s");

    second.recorder.now = time(15_000).just_after();
    second.config.on_timer(&mut second.state, &mut second.recorder, Timer::Monitor);
    let expected = format!(
        "wake at 20.000000001s for Monitor\nto m0: {announcement}\nto m2: {announcement}\n\
         to n0: {announcement}"
    );
    assert_eq!(second.recorder.take_output(), expected, "n0 has not sent a heartbeat yet");
    assert_eq!(
        second.receive(15_500, N1, Message::Monitor(MonitorMessage::RoleRequest)),
        format!("to n1: {announcement}")
    );

    assert_eq!(second.opinion(N1, Opinion::Dead), "");
    second.recorder.now = time(20_000).just_after();
    second.config.on_timer(&mut second.state, &mut second.recorder, Timer::Monitor);
    let expected = format!(
        "wake at 25.000000001s for Monitor\nto m0: {announcement}\nto m2: {announcement}\n\
         to n0: {announcement}\nto n1: {announcement}"
    );
    assert_eq!(second.recorder.take_output(), expected, "n1 may follow another monitor by now");

    let expected = "wake at 31.000000001s for Monitor\nunwatch n0\nunwatch n1";
    assert_eq!(second.receive(21_000, m0, role(m0)), expected, "m0 has priority");
    assert_eq!(
        second.receive(21_500, N1, Message::Monitor(MonitorMessage::RoleRequest)),
        "",
        "only the active monitor answers"
    );
}

#[test]
fn members_send_heartbeats_to_the_active_monitor() {
    let m1 = THREE.monitor(1);
    let mut member = TestNode::start(with_standbys(), THREE, N1, 0);
    assert_eq!(member.timer(0), "to m0: Heartbeat(0)");
    assert_eq!(member.receive(10_050, m1, role(m1)), "");
    assert_eq!(member.timer(15_000), "to m1: Heartbeat(0)");
    let requests =
        "to m0: Monitor(RoleRequest)\nto m1: Monitor(RoleRequest)\nto m2: Monitor(RoleRequest)";
    let mut restarted = TestNode::start(with_standbys(), THREE, N1, 20_000);
    let expected =
        format!("wake at 20s and every 5s for Heartbeat(DueTime(Time(20000000000)))\n{requests}");
    assert_eq!(restarted.recorder.take_output(), expected);
    let acknowledged = Centralized { acknowledge: true, ..with_standbys() };
    let mut member = TestNode::start(acknowledged, THREE, N1, 0);
    assert_eq!(member.timer(0), "to m0: Heartbeat(1)");
    assert_eq!(member.timer(5_000), format!("{requests}\nto m0: Heartbeat(2)"), "without a reply");
}

#[test]
fn monitors_that_members_watch_send_heartbeats_to_all_of_them() {
    for acknowledge in [false, true] {
        let config = || Centralized {
            monitors: Monitors::one().watched_by_members(),
            acknowledge,
            ..config()
        };
        let m0 = CLUSTER.monitor(0);
        let mut monitor = TestNode::start(config(), CLUSTER, m0, 0);
        let expected =
            "watch n0\nwatch n1\nwake at 0s and every 5s for Heartbeat(DueTime(Time(0)))";
        assert_eq!(monitor.recorder.take_output(), expected);
        assert_eq!(monitor.timer(5_000), "to n0: Heartbeat(0)\nto n1: Heartbeat(0)");
        let mut member = TestNode::start(config(), CLUSTER, N1, 0);
        let expected = "wake at 0s and every 5s for Heartbeat(DueTime(Time(0)))\nwatch m0";
        assert_eq!(member.recorder.take_output(), expected);
        assert_eq!(
            member.receive(5_010, m0, Message::Heartbeat(0)),
            "heartbeat from m0, sent 5s",
            "without a reply"
        );
    }
}
