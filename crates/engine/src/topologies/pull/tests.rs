use hbsim_base::units::Span;

use super::*;
use crate::protocol::Traffic;
use crate::topologies::recorder::Recorder;
use crate::topologies::shared::failover::Failover;
use crate::topologies::shared::monitors::Monitors;
use crate::topologies::{HeartbeatSchedule, NodePart};

const CLUSTER: Cluster = Cluster::monitored(2, 1);
const N1: NodeId = NodeId(1);

fn config() -> Pull {
    let heartbeat_schedule = HeartbeatSchedule::aligned(Span::from_secs(5));
    let monitors = Monitors::one();
    Pull {
        leave_by: None,
        planned_leaves_by: None,
        heartbeat_schedule,
        monitors,
        probe_timeout: None,
        reply_wait: Span::from_secs(1),
        connect_within: None,
        retry_interval: None,
        answered_by: NodePart::Process,
    }
}

fn time(millis: u64) -> Time {
    Time::ZERO + Span::from_millis(millis)
}

/// The monitor at five seconds, when it has just probed n1.
fn probing() -> (Recorder, State) {
    let mut monitor: Recorder = Recorder::new(CLUSTER, CLUSTER.monitor(0));
    let mut state = config().start(&mut monitor);
    monitor.take_output();
    config().on_timer(&mut state, monitor.at(5_000), Timer::Probe(N1, DueTime(time(5_000))));
    (monitor, state)
}

#[test]
fn the_monitor_watches_and_probes_each_member() {
    let mut monitor: Recorder = Recorder::new(CLUSTER, CLUSTER.monitor(0));
    config().start(&mut monitor);
    let expected = "watch n0\nwatch n1\n\
        wake at 0s and every 5s for Probe(NodeId(0), DueTime(Time(0)))\n\
        wake at 0s and every 5s for Probe(NodeId(1), DueTime(Time(0)))";
    assert_eq!(monitor.take_output(), expected);
    let (mut monitor, _) = probing();
    let expected =
        "to n1: ProbeRequest\nwake at 6.000000001s for ProbeTimeout(NodeId(1), Time(5000000000))";
    assert_eq!(monitor.take_output(), expected);
}

#[test]
fn a_member_replies_to_a_probe() {
    let mut member: Recorder = Recorder::new(CLUSTER, N1);
    let mut state = config().start(&mut member);
    let monitor = CLUSTER.monitor(0);
    config().on_message(&mut state, member.at(5_100), monitor, time(5_000), Message::ProbeRequest);
    assert_eq!(member.take_output(), "to m0: ProbeReply(Time(5000000000))");
}

#[test]
fn a_reply_counts_until_the_probe_times_out() {
    for (times_out, arrives, expected) in [
        (false, 5_300, "reply from n1, requested 5s, sent 5.1s"),
        (true, 6_001, "late reply from n1"),
    ] {
        let (mut monitor, mut state) = probing();
        if times_out {
            config().on_timer(&mut state, monitor.at(6_000), Timer::ProbeTimeout(N1, time(5_000)));
        }
        monitor.take_output();
        let reply = Message::ProbeReply(time(5_000));
        config().on_message(&mut state, monitor.at(arrives), N1, time(5_100), reply);
        assert_eq!(monitor.take_output(), expected, "arriving at {arrives} ms");
    }
}

#[test]
fn a_probe_without_a_reply_is_missed_after_its_timeout() {
    for (replies, expected) in [(true, ""), (false, "no reply from n1 since 6s")] {
        let (mut monitor, mut state) = probing();
        if replies {
            let reply = Message::ProbeReply(time(5_000));
            config().on_message(&mut state, monitor.at(5_200), N1, time(5_100), reply);
        }
        monitor.take_output();
        config().on_timer(&mut state, monitor.at(6_000), Timer::ProbeTimeout(N1, time(5_000)));
        assert_eq!(monitor.take_output(), expected);
    }
}

#[test]
fn a_refused_connection_is_a_missed_reply_at_once_and_only_once() {
    let (mut monitor, mut state) = probing();
    monitor.take_output();
    config().on_connection(
        &mut state,
        monitor.at(5_020),
        N1,
        ConnectionEvent::Refused { sent: time(5_000), message: Message::ProbeRequest },
    );
    assert_eq!(monitor.take_output(), "no reply from n1 since 5.02s");
    config().on_timer(&mut state, monitor.at(6_000), Timer::ProbeTimeout(N1, time(5_000)));
    assert_eq!(monitor.take_output(), "");
}

#[test]
fn a_late_refusal_does_not_end_a_later_probe() {
    let (mut monitor, mut state) = probing();
    config().on_timer(&mut state, monitor.at(6_000), Timer::ProbeTimeout(N1, time(5_000)));
    config().on_timer(&mut state, monitor.at(10_000), Timer::Probe(N1, DueTime(time(10_000))));
    monitor.take_output();
    config().on_connection(
        &mut state,
        monitor.at(10_100),
        N1,
        ConnectionEvent::Refused { sent: time(5_000), message: Message::ProbeRequest },
    );
    assert_eq!(monitor.take_output(), "", "that probe has timed out already");
    config().on_timer(&mut state, monitor.at(11_000), Timer::ProbeTimeout(N1, time(10_000)));
    assert_eq!(
        monitor.take_output(),
        "no reply from n1 since 11s",
        "the newer probe is still open"
    );

    let mut restarted = config().start(monitor.at(20_000));
    monitor.take_output();
    config().on_connection(
        &mut restarted,
        monitor.at(20_100),
        N1,
        ConnectionEvent::Refused { sent: time(19_900), message: Message::ProbeRequest },
    );
    let reply = Message::ProbeReply(time(19_900));
    config().on_message(&mut restarted, monitor.at(20_100), N1, time(20_000), reply);
    assert_eq!(monitor.take_output(), "", "that probe was sent before the restart");
}

#[test]
fn with_a_fixed_delay_the_next_probe_waits_for_the_end_of_the_previous_one() {
    let config =
        Pull { heartbeat_schedule: config().heartbeat_schedule.with_fixed_delay(), ..config() };
    for (replies, expected) in [
        (
            true,
            "wake at 10.2s for Probe(NodeId(1), DueTime(Time(10200000000)))\n\
             reply from n1, requested 5s, sent 5.1s",
        ),
        (
            false,
            "wake at 11s for Probe(NodeId(1), DueTime(Time(11000000000)))\n\
             no reply from n1 since 6s",
        ),
    ] {
        let mut monitor: Recorder = Recorder::new(CLUSTER, CLUSTER.monitor(0));
        let mut state = config.start(&mut monitor);
        config.on_timer(&mut state, monitor.at(5_000), Timer::Probe(N1, DueTime(time(5_000))));
        monitor.take_output();
        if replies {
            let reply = Message::ProbeReply(time(5_000));
            config.on_message(&mut state, monitor.at(5_200), N1, time(5_100), reply);
        } else {
            config.on_timer(&mut state, monitor.at(6_000), Timer::ProbeTimeout(N1, time(5_000)));
        }
        assert_eq!(monitor.take_output(), expected);
    }
}

#[test]
fn a_standby_probes_no_member_until_it_takes_over() {
    const TWO: Cluster = Cluster::monitored(1, 2);
    let n0 = NodeId(0);
    let m0 = TWO.monitor(0);
    let m1 = TWO.monitor(1);
    let failover = Failover::without_election_delay(Span::from_secs(5), Span::from_secs(10));
    let config = Pull { monitors: Monitors::with_standbys(failover, 2), ..config() };
    let mut second: Recorder = Recorder::new(TWO, m1);
    let mut state = config.start(&mut second);
    assert_eq!(second.take_output(), "wake at 10.000000001s for Monitor");
    second.now = time(10_000).just_after();
    config.on_timer(&mut state, &mut second, Timer::Monitor);
    let expected = "wake at 15.000000001s for Monitor\nto m0: Monitor(ActiveMonitor(NodeId(2)))\n\
        watch n0\n\
        wake at 10.000000001s and every 5s for Probe(NodeId(0), DueTime(Time(10000000001)))";
    assert_eq!(second.take_output(), expected);
    let role = Message::Monitor(MonitorMessage::ActiveMonitor(m0));
    config.on_message(&mut state, second.at(12_000), m0, time(11_990), role);
    assert_eq!(second.take_output(), "wake at 22.000000001s for Monitor\nunwatch n0");
    config.on_timer(&mut state, second.at(15_000), Timer::Probe(n0, DueTime(time(15_000))));
    assert_eq!(second.take_output(), "", "the timers continue, but it does not probe");
}

#[test]
fn only_a_probe_of_the_application_needs_the_application() {
    let request = Pull::message_kind(&Message::ProbeRequest);
    for (answered_by, kind) in [(NodePart::Process, None), (NodePart::Application, Some(request))] {
        let config = Pull { answered_by, ..config() };
        assert_eq!(config.properties(CLUSTER).process.application_message, kind, "{answered_by:?}");
    }
}

fn with_watched_monitors() -> Pull {
    Pull { monitors: Monitors::one().watched_by_members(), ..config() }
}

#[test]
fn a_member_that_watches_the_monitors_probes_them() {
    let mut member: Recorder = Recorder::new(CLUSTER, N1);
    let mut state = with_watched_monitors().start(&mut member);
    let m0 = CLUSTER.monitor(0);
    let expected = "watch m0\nwake at 0s and every 5s for Probe(NodeId(2), DueTime(Time(0)))";
    assert_eq!(member.take_output(), expected);
    with_watched_monitors().on_timer(
        &mut state,
        member.at(5_000),
        Timer::Probe(m0, DueTime(time(5_000))),
    );
    let expected =
        "to m0: ProbeRequest\nwake at 6.000000001s for ProbeTimeout(NodeId(2), Time(5000000000))";
    assert_eq!(member.take_output(), expected);

    // It replies to the monitor while its own probe is open.
    with_watched_monitors().on_message(
        &mut state,
        member.at(5_100),
        m0,
        time(5_000),
        Message::ProbeRequest,
    );
    assert_eq!(member.take_output(), "to m0: ProbeReply(Time(5000000000))");
    with_watched_monitors().on_timer(
        &mut state,
        member.at(6_000),
        Timer::ProbeTimeout(m0, time(5_000)),
    );
    assert_eq!(member.take_output(), "no reply from m0 since 6s");
    with_watched_monitors().on_message(
        &mut state,
        member.at(6_001),
        m0,
        time(5_900),
        Message::ProbeReply(time(5_000)),
    );
    assert_eq!(member.take_output(), "late reply from m0");
}

#[test]
fn a_monitor_replies_to_members_that_watch_it() {
    let mut monitor: Recorder = Recorder::new(CLUSTER, CLUSTER.monitor(0));
    let mut state = with_watched_monitors().start(&mut monitor);
    monitor.take_output();
    with_watched_monitors().on_message(
        &mut state,
        monitor.at(100),
        N1,
        time(50),
        Message::ProbeRequest,
    );
    assert_eq!(monitor.take_output(), "to n1: ProbeReply(Time(50000000))");
    let properties = with_watched_monitors().properties(CLUSTER);
    assert_eq!(properties.watches.subjects_in_group(N1), 2..3);
    assert_eq!(properties.watches.subjects_in_group(CLUSTER.monitor(0)), 0..2);
    assert_eq!(
        (properties.subjects(CLUSTER), config().properties(CLUSTER).subjects(CLUSTER)),
        (3, 2)
    );
}

#[test]
fn members_do_not_need_a_quorum_to_declare_a_monitor_dead() {
    for (quorum, dead, alive) in [(1, "", ""), (2, "declare m0 dead", "declare m0 alive")] {
        let cluster = Cluster::monitored(2, 3);
        let config =
            Pull { monitors: Monitors::with_quorum(quorum, 3).watched_by_members(), ..config() };
        let mut member: Recorder = Recorder::new(cluster, N1);
        let mut state = config.start(&mut member);
        member.take_output();
        for (opinion, expected) in
            [(Opinion::Suspected, ""), (Opinion::Dead, dead), (Opinion::Trusted, alive)]
        {
            config.on_opinion(&mut state, &mut member, cluster.monitor(0), opinion);
            assert_eq!(member.take_output(), expected, "{opinion:?}");
        }
    }
}
