use hbsim_base::config::{Document, Table, read_table};
use hbsim_base::error::Diagnostics;
use hbsim_base::units::Span;

use super::uplink::Reporting;
use super::*;
use crate::topologies::recorder::Recorder;
use crate::topologies::{HeartbeatSchedule, TopologyReadContext};

/// Two regions: n0 and n1, and n2.
const MEMBERS: u32 = 3;

/// The configuration with these keys, a heartbeat interval of 2 s, and two regions.
fn config(keys: &str) -> Hierarchical {
    let text = format!("interval = '2s'\nphase = 'aligned'\n{keys}");
    let document = Document::parse("a.toml", &text).expect("TOML");
    let diagnostics = Diagnostics::default();
    let regions = [("eu".to_owned(), 0..2), ("us".to_owned(), 2..3)];
    let config = read_table(document.root(), "topology", &diagnostics, |table| {
        let heartbeat_schedule = HeartbeatSchedule::read(table, &()).expect("it is valid");
        let plain = TopologyReadContext::of(Some(MEMBERS));
        let context = TopologyReadContext { heartbeat_schedule, regions: &regions, ..plain };
        Hierarchical::read(table, &context)
    });
    let errors: Vec<String> =
        diagnostics.into_sorted().into_iter().map(|diagnostic| diagnostic.reason).collect();
    assert_eq!(errors, [""; 0]);
    config.expect("the keys are valid")
}

const UPLINK: &str = "uplink = { interval = '5s' }";
const PERIODIC: &str = "uplink = { interval = '5s', report = 'periodic' }";
const TWO_COORDINATORS: &str =
    "coordinators = 2\ntakeover_timeout = '6s'\nelection_delay = '1s'\nuplink.interval = '5s'";
const TWO_GLOBALS: &str = "globals = 2\nquorum = 2\nuplink = { interval = '5s' }";

fn time(millis: u64) -> Time {
    Time::ZERO + Span::from_millis(millis)
}

/// One node without the engine.
struct TestNode {
    config: Hierarchical,
    recorder: Recorder<NodeId>,
    node: Node,
}

impl TestNode {
    /// Starts the node with this name.
    fn start(keys: &str, name: &str, millis: u64) -> TestNode {
        let config = config(keys);
        let me = named(&config, name);
        let mut recorder = Recorder::new(config.cluster(MEMBERS), me);
        let node = config.start(recorder.at(millis));
        TestNode { config, recorder, node }
    }

    fn receive(&mut self, millis: u64, from: &str, message: Message) -> &mut TestNode {
        let from = named(&self.config, from);
        let sent = time(millis - 10);
        self.config.on_message(&mut self.node, self.recorder.at(millis), from, sent, message);
        self
    }

    /// Receives a list of dead members.
    fn receive_list(
        &mut self,
        millis: u64,
        from: &str,
        dead: &[NodeId],
        complete: bool,
    ) -> &mut TestNode {
        let list =
            DeadList { dead: self.recorder.payload_id(dead), count: dead.len() as u32, complete };
        self.receive(
            millis,
            from,
            if from.starts_with('g') { Message::VoteList(list) } else { Message::Report(list) },
        )
    }

    fn timer(&mut self, millis: u64, timer: Timer) -> &mut TestNode {
        self.config.on_timer(&mut self.node, self.recorder.at(millis), timer);
        self
    }

    fn opinion(&mut self, millis: u64, member: NodeId, opinion: Opinion) -> &mut TestNode {
        self.config.on_opinion(&mut self.node, self.recorder.at(millis), member, opinion);
        self
    }

    /// What it did since the last call, in one line.
    fn output(&mut self) -> String {
        self.recorder.take_output().replace('\n', "; ")
    }
}

fn named(config: &Hierarchical, name: &str) -> NodeId {
    let cluster = config.cluster(MEMBERS);
    (0..cluster.nodes())
        .map(NodeId)
        .find(|node| cluster.name(*node).to_string() == name)
        .expect("it exists")
}

const N0: NodeId = NodeId(0);
const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);
const PERIODIC_TIMER: Timer = Timer::Periodic(DueTime(Time::ZERO));

fn verdict_on(subject: NodeId, dead: bool) -> Message {
    Message::Change(Vote { subject, dead })
}

#[test]
fn a_member_sends_heartbeats_to_the_coordinator_of_its_region() {
    for (member, coordinator) in [("n0", "c0"), ("n1", "c0"), ("n2", "c1")] {
        let mut member = TestNode::start(UPLINK, member, 0);
        assert_eq!(member.output(), "wake at 0s and every 2s for Periodic(DueTime(Time(0)))");
        assert_eq!(
            member.timer(0, PERIODIC_TIMER).output(),
            format!("to {coordinator}: Heartbeat")
        );
    }
}

#[test]
fn a_coordinator_reports_a_dead_member_at_once_or_with_the_next_report() {
    for (keys, at_once) in
        [(UPLINK, "to g0: Change(Vote { subject: NodeId(1), dead: true })"), (PERIODIC, "")]
    {
        let mut coordinator = TestNode::start(keys, "c0", 0);
        assert_eq!(
            coordinator.output(),
            "watch n0; watch n1; wake at 0s and every 5s for Periodic(DueTime(Time(0)))"
        );
        assert_eq!(
            coordinator.receive(100, "n0", Message::Heartbeat).output(),
            "heartbeat from n0, sent 90ms"
        );
        assert_eq!(coordinator.opinion(6_001, N1, Opinion::Dead).output(), at_once);
        let report = "to g0: Report(DeadList { dead: PayloadId(0), count: 1, complete: true }) \
            with [NodeId(1)]";
        assert_eq!(coordinator.timer(10_000, PERIODIC_TIMER).output(), report);
        coordinator.opinion(12_000, N1, Opinion::Trusted).output();
        let report =
            "to g0: Report(DeadList { dead: PayloadId(1), count: 0, complete: true }) with []";
        assert_eq!(coordinator.timer(15_000, PERIODIC_TIMER).output(), report);
    }
}

#[test]
fn a_report_is_complete_when_every_member_has_sent_a_heartbeat_or_is_considered_dead() {
    let mut coordinator = TestNode::start(PERIODIC, "c0", 0);
    let is_complete = |coordinator: &mut TestNode| {
        coordinator.output();
        coordinator.timer(5_000, PERIODIC_TIMER).output().contains("complete: true")
    };
    assert!(!is_complete(&mut coordinator));
    assert!(!is_complete(coordinator.receive(5_100, "n0", Message::Heartbeat)));
    assert!(is_complete(coordinator.opinion(6_001, N1, Opinion::Dead)));
    assert!(is_complete(coordinator.opinion(6_002, N0, Opinion::Dead)));
}

#[test]
fn a_global_monitor_declares_members_dead_according_to_the_newest_report() {
    let mut global = TestNode::start(UPLINK, "g0", 0);
    assert_eq!(
        global.output(),
        "wake at 15.000000001s for ReportTimeout(0); wake at 15.000000001s for ReportTimeout(1)"
    );
    let dead = "consider n1 dead, reported by others; declare n1 dead";
    let alive = "trust n1; declare n1 alive";
    assert_eq!(global.receive(2_000, "c0", verdict_on(N1, true)).output(), dead);
    assert_eq!(global.receive_list(2_500, "c0", &[N1], true).output(), "", "no change");
    assert_eq!(
        global.receive_list(2_600, "c1", &[], true).output(),
        "",
        "a report about another region"
    );
    assert_eq!(global.receive_list(3_000, "c0", &[], true).output(), alive);
    assert_eq!(global.receive(2_900, "c0", verdict_on(N1, true)).output(), "", "an old verdict");
    assert_eq!(
        global.receive_list(8_000, "c0", &[N1], true).output(),
        dead,
        "the verdict was lost"
    );
    assert_eq!(global.receive_list(13_000, "c0", &[], false).output(), "", "an incomplete report");
    assert_eq!(global.receive(13_500, "c0", verdict_on(N1, false)).output(), alive);
}

#[test]
fn a_silent_coordinator_is_considered_dead_but_its_members_are_not() {
    let mut global = TestNode::start(UPLINK, "g0", 0);
    global.receive_list(5_000, "c0", &[N1], true).output();
    assert_eq!(
        global.timer(15_001, Timer::ReportTimeout(0)).output(),
        "wake at 20.000000001s for ReportTimeout(0)"
    );
    assert_eq!(
        global.timer(20_001, Timer::ReportTimeout(0)).output(),
        "consider c0 dead, silent since 5s"
    );
    let expected = "wake at 45.000000001s for ReportTimeout(0); trust c0";
    assert_eq!(global.receive_list(30_000, "c0", &[N1], false).output(), expected);
}

#[test]
fn global_monitors_exchange_votes_and_declare_a_member_dead_when_a_quorum_agrees() {
    let mut global = TestNode::start(TWO_GLOBALS, "g0", 0);
    assert!(global.output().starts_with("wake at 0s and every 5s for Periodic"));
    let vote = "consider n1 dead, reported by others; to g1: Vote(Vote { subject: NodeId(1), dead: \
        true })";
    assert_eq!(global.receive(2_000, "c0", verdict_on(N1, true)).output(), vote);
    let second_vote = Message::Vote(Vote { subject: N1, dead: true });
    assert_eq!(global.receive(2_010, "g1", second_vote).output(), "declare n1 dead");
    assert_eq!(
        global.receive_list(5_000, "g1", &[N1, N2], true).output(),
        "",
        "there is only one vote for n2"
    );
    let list = "to g1: VoteList(DeadList { dead: PayloadId(1), count: 1, complete: false }) with \
        [NodeId(1)]";
    assert_eq!(
        global.timer(5_000, PERIODIC_TIMER).output(),
        list,
        "no complete report has arrived yet"
    );
    global.receive_list(5_500, "c0", &[N1], true).receive_list(5_600, "c1", &[], true).output();
    assert!(global.timer(10_000, PERIODIC_TIMER).output().contains("complete: true"));
    let expected = "declare n1 alive";
    assert_eq!(global.receive_list(10_010, "g1", &[], true).output(), expected);
}

#[test]
fn a_standby_takes_over_and_members_send_their_heartbeats_to_it() {
    let mut second = TestNode::start(TWO_COORDINATORS, "c1", 0);
    let expected =
        "wake at 6.000000001s for Failover; wake at 0s and every 5s for Periodic(DueTime(Time(0)))";
    assert_eq!(second.output(), expected);
    let c0 = named(&second.config, "c0");
    let c1 = named(&second.config, "c1");
    second.receive(10, "c0", Message::ActiveCoordinator(c0));
    assert_eq!(second.timer(5_000, PERIODIC_TIMER).output(), "", "a standby does not report");
    assert_eq!(
        second.receive(5_010, "n0", Message::Heartbeat).output(),
        format!("to n0: ActiveCoordinator({c0:?})")
    );
    assert_eq!(
        second.receive(5_020, "n0", Message::HeartbeatQuery).output(),
        "",
        "c0 answers queries"
    );
    assert_eq!(
        second.receive(5_030, "c0", verdict_on(N1, true)).output(),
        "consider n1 dead, reported by others"
    );

    second.recorder.now = time(6_000).just_after();
    second.config.on_timer(&mut second.node, &mut second.recorder, Timer::Failover);
    assert_eq!(second.output(), "wake at 6.010000001s for Failover");
    for (nanos, expected) in [
        (6_010_000_001, "wake at 7.010000001s for Failover".to_owned()),
        (
            7_010_000_001,
            format!(
                "wake at 9.010000001s for Failover; watch n0; watch n1; consider n1 dead, reported \
                 by others; to c0: ActiveCoordinator({c1:?}); to n0: ActiveCoordinator({c1:?}); to \
                 n1: ActiveCoordinator({c1:?})"
            ),
        ),
    ] {
        second.recorder.now = Time::from_nanos(nanos);
        second.config.on_timer(&mut second.node, &mut second.recorder, Timer::Failover);
        assert_eq!(second.output(), expected);
    }
    assert_eq!(
        second.receive(8_000, "n0", Message::Heartbeat).output(),
        "heartbeat from n0, sent 7.99s"
    );
    let list = "Report(DeadList { dead: PayloadId(0), count: 1, complete: false }) with \
        [NodeId(1), NodeId(0)]";
    let report = format!("to g0: {list}; to c0: {list}; to n1: ActiveCoordinator({c1:?})");
    assert_eq!(second.timer(10_000, PERIODIC_TIMER).output(), report);
    let verdict = "Change(Vote { subject: NodeId(1), dead: false })";
    let expected =
        format!("heartbeat from n1, sent 10.19s; trust n1; to g0: {verdict}; to c0: {verdict}");
    assert_eq!(
        second.receive(10_200, "n1", Message::Heartbeat).output(),
        expected,
        "n1 is alive after all"
    );
    second.receive(10_500, "c0", Message::ActiveCoordinator(c0));
    assert!(second.output().ends_with("unwatch n0; unwatch n1"), "c0 has priority");
}

#[test]
fn a_member_follows_the_newest_announcement_and_asks_all_coordinators_after_a_restart() {
    let mut member = TestNode::start(TWO_COORDINATORS, "n0", 0);
    let c0 = named(&member.config, "c0");
    let c1 = named(&member.config, "c1");
    member.output();
    assert_eq!(member.timer(0, PERIODIC_TIMER).output(), "to c0: Heartbeat");
    assert_eq!(
        member
            .receive(5_000, "c1", Message::ActiveCoordinator(c1))
            .timer(6_000, PERIODIC_TIMER)
            .output(),
        "to c1: Heartbeat"
    );
    assert_eq!(
        member
            .receive(4_000, "c0", Message::ActiveCoordinator(c0))
            .timer(8_000, PERIODIC_TIMER)
            .output(),
        "to c1: Heartbeat"
    );

    let mut restarted = TestNode::start(TWO_COORDINATORS, "n0", 20_000);
    restarted.output();
    assert_eq!(
        restarted.timer(20_500, PERIODIC_TIMER).output(),
        "to c0: HeartbeatQuery; to c1: HeartbeatQuery"
    );
    assert_eq!(
        restarted
            .receive(20_600, "c1", Message::ActiveCoordinator(c1))
            .timer(22_500, PERIODIC_TIMER)
            .output(),
        "to c1: Heartbeat"
    );

    let mut active_node = TestNode::start(TWO_COORDINATORS, "c0", 0);
    active_node.output();
    let expected = format!("heartbeat from n0, sent 90ms; to n0: ActiveCoordinator({c0:?})");
    assert_eq!(active_node.receive(100, "n0", Message::HeartbeatQuery).output(), expected);
}

#[test]
fn coordinators_of_the_region_and_global_monitors_observe_a_member() {
    let config = config("coordinators = 2\nglobals = 3");
    let cluster = config.cluster(MEMBERS);
    assert_eq!((cluster.coordinators, cluster.globals), (4, 3));
    let properties = config.properties(cluster);
    assert_eq!(properties.counted_observers(cluster, N1), Some([3..5, 7..10]));
    assert_eq!(properties.counted_observers(cluster, N2), Some([5..7, 7..10]));
    assert_eq!(properties.watches.subjects_in_group(named(&config, "c3")), 2..3);
    assert_eq!(properties.watches.subjects_in_group(named(&config, "g0")), 0..0);
}

#[test]
fn the_report_timeout_is_a_number_of_intervals_or_a_fixed_time() {
    for (keys, timeout) in [
        ("", 6),
        (UPLINK, 15),
        ("uplink = { detector = { kind = 'misses', misses = 2, margin = '1s' } }", 5),
        ("uplink = { detector = { kind = 'timeout', timeout = '7s' } }", 7),
    ] {
        assert_eq!(config(keys).uplink.report_timeout(), Span::from_secs(timeout), "{keys}");
    }
    assert_eq!(config(PERIODIC).uplink.report, Reporting::Periodic);
    assert_eq!(config("").uplink.report, Reporting::Event);
}
