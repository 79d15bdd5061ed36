//! Runs with a topology that records in which order events happen.

mod faults;

use std::sync::{Arc, Mutex};

use hbsim_base::units::{Span, Time};

use super::*;
use crate::latencies::LatencyDistribution;
use crate::monitoring::{AtDeadline, CheckSchedule, HeartbeatTimestamp, VerdictPolicy};
use crate::network::{LinkModel, Network};
use crate::outcome::message_counts::MessageCounts;
use crate::protocol::properties::Process;
use crate::protocol::{
    Cluster, ConnectionEvent, Context, ElectionRole, FaultEffect, FaultEvent, FaultTarget,
    HeartbeatArrival, MissedTimers, NodeId, RandomStreams, Shortcuts, Topology, Traffic,
};

/// Two members and a monitor, at which all events happen at whole seconds.
struct RecordingTopology {
    lines: Mutex<Vec<String>>,
    missed: MissedTimers,
}

impl RecordingTopology {
    fn new() -> RecordingTopology {
        RecordingTopology { lines: Mutex::new(Vec::new()), missed: MissedTimers::One }
    }

    fn into_lines(self) -> Vec<String> {
        self.lines.into_inner().expect("no test thread panicked")
    }

    fn record(&self, context: &impl Context<RecordingTopology>, action: &str) {
        let line = format!("{} {} {action}", context.now(), context.cluster().name(context.me()));
        self.lines.lock().expect("no test thread panicked").push(line);
    }
}

impl Topology for RecordingTopology {
    type Node = ();
    type Message = u8;
    type Timer = &'static str;
    type PayloadItem = ();

    fn properties(&self, _: Cluster) -> Properties {
        Properties {
            process: Process { application_message: Some(1), ..Process::default() },
            ..Properties::default()
        }
    }

    fn start(&self, context: &mut impl Context<Self>) {
        self.record(context, "starts");
        let now = context.now();
        context.wake_at(now + Span::from_secs(2), "alarm");
        context.wake_every(now + Span::SECOND, Span::from_secs(2), self.missed, "heartbeat");
    }

    fn on_message(
        &self,
        _: &mut (),
        context: &mut impl Context<Self>,
        from: NodeId,
        _: Time,
        message: u8,
    ) {
        let from = context.cluster().name(from);
        self.record(context, &format!("receives {message} from {from}"));
    }

    fn on_timer(&self, _: &mut (), context: &mut impl Context<Self>, timer: &'static str) {
        self.record(context, timer);
        if timer == "heartbeat" && context.cluster().is_member(context.me()) {
            let monitor = context.cluster().monitor(0);
            context.send(monitor, context.me().0 as u8);
        }
    }

    fn on_connection(
        &self,
        _: &mut (),
        context: &mut impl Context<Self>,
        peer: NodeId,
        event: ConnectionEvent<u8>,
    ) {
        if let ConnectionEvent::Refused { message, .. } = event {
            let to = context.cluster().name(peer);
            self.record(context, &format!("receives refusal of {message} from {to}"));
        }
    }
}

impl Traffic for RecordingTopology {
    fn message_kinds(&self) -> &'static [&'static str] {
        &["from n0", "from n1"]
    }

    fn message_kind(message: &u8) -> usize {
        usize::from(*message)
    }
}

impl Shortcuts for RecordingTopology {}

#[derive(Clone)]
struct NeverSuspects;

impl Detector for NeverSuspects {
    type History = ();
    fn start(&self, _: Time) {}
    fn heartbeat_received(&self, _: &mut (), _: HeartbeatArrival) {}
    fn deadline(&self, _: &()) -> Time {
        Time::NEVER
    }

    fn silent_since(&self, _: &()) -> Time {
        Time::ZERO
    }
}

static TWO_SECONDS: LatencyDistribution = LatencyDistribution::constant(Span::from_secs(2));

fn at(seconds: u64) -> Time {
    Time::ZERO + Span::from_secs(seconds)
}

/// Simulates a run with these faults. Returns the recorded lines, and the result unless the run was
/// stopped.
fn run_with_control(
    fault_events: &[(Time, FaultEvent)],
    end: u64,
    control: &RunControl,
) -> (Vec<String>, Option<EngineOutput>) {
    let topology = RecordingTopology::new();
    let result = simulate_topology(&topology, fault_events, end, control);
    (topology.into_lines(), result)
}

fn simulate_topology<T: FullTopology>(
    topology: &T,
    fault_events: &[(Time, FaultEvent)],
    end: u64,
    control: &RunControl,
) -> Option<EngineOutput> {
    let verdict = VerdictPolicy {
        confirm_jitter: Span::ZERO,
        initial_delay: Span::ZERO,
        confirm_after: Span::ZERO,
        probation: Span::ZERO,
        successes: 1,
        local_pause_guard: None,
        limit: None,
    };
    let policy = MonitoringPolicy {
        detector: NeverSuspects,
        check: CheckSchedule::Timer,
        at_deadline: AtDeadline::InTime,
        timestamp: HeartbeatTimestamp::Arrival,
        max_latency: Span::LONGEST,
        usual_timeout: Span::ZERO,
        accepts_late_replies: false,
        verdict,
    };
    let run = RunSetup {
        cluster: Cluster::monitored(2, 1),
        network: &Network::uniform(LinkModel::lossless(&TWO_SECONDS)),
        faults: fault_events,
        random_streams: RandomStreams::new(1, 0),
        count_from: Time::ZERO,
        // The tests also look at what happens at `end`.
        end: at(end).just_after(),
        details: RunDetails { messages_by_second: end < 100, ..RunDetails::ALL },
        keeps_history: false,
        restart: None,
        load: None,
        startup: Span::ZERO,
        planned_end: at(end).just_after(),
        event_filter: None,
    };
    simulate_run(topology, topology.properties(run.cluster), &run, &[policy], control)?.pop()
}

fn crash(fault_id: u64, node: u32, refuses_connections: bool) -> FaultEvent {
    FaultEvent::Begin {
        fault_id,
        target: FaultTarget::Node(NodeId(node)),
        effect: FaultEffect::Crash { refuses_connections },
    }
}

fn run(fault_events: &[(Time, FaultEvent)], end: u64) -> (Vec<String>, EngineOutput) {
    let (lines, result) = run_with_control(fault_events, end, &RunControl::default());
    (lines, result.expect("the run is not stopped"))
}

/// At 3 s, the periodic timers expire before the messages arrive that were sent at 1 s. These
/// messages arrive in the order in which they were sent.
#[test]
fn at_the_same_time_faults_come_first_then_periodic_timers_then_all_other_events() {
    let crash = crash(1, 1, false);
    let (lines, _) = run(&[(at(3), crash)], 3);
    let expected = [
        "0s n0 starts",
        "0s n1 starts",
        "0s m0 starts",
        "1s n0 heartbeat",
        "1s n1 heartbeat",
        "1s m0 heartbeat",
        "2s n0 alarm",
        "2s n1 alarm",
        "2s m0 alarm",
        "3s n0 heartbeat",
        "3s m0 heartbeat",
        "3s m0 receives 0 from n0",
        "3s m0 receives 1 from n1",
    ];
    assert_eq!(
        lines, expected,
        "n1 crashes at 3 s before it sends a heartbeat; its earlier message still arrives"
    );
}

#[test]
fn timers_that_were_set_before_a_crash_do_not_expire() {
    let fault_events = [(at(1), crash(1, 0, false)), (at(4), FaultEvent::End { fault_id: 1 })];
    let (lines, _) = run(&fault_events, 8);
    let lines_of_n0: Vec<&String> = lines.iter().filter(|line| line.contains("n0 ")).collect();
    assert_eq!(
        lines_of_n0,
        ["0s n0 starts", "4s n0 starts", "5s n0 heartbeat", "6s n0 alarm", "7s n0 heartbeat"]
    );
}

#[test]
fn a_node_restarts_when_all_crash_faults_have_ended() {
    let end = |fault_id| FaultEvent::End { fault_id };
    let fault_events = [
        (at(1), crash(1, 0, false)),
        (at(2), crash(2, 0, false)),
        (at(3), end(1)),
        (at(5), end(2)),
    ];
    let (lines, result) = run(&fault_events, 9);
    assert!(
        lines.contains(&"5s n0 starts".to_owned()) && !lines.contains(&"3s n0 starts".to_owned())
    );
    assert_eq!(result.outcome.crashes.len(), 1, "overlapping faults are one crash");
}

#[test]
fn a_message_to_a_crashed_node_is_lost_and_refused_only_if_the_host_is_up() {
    for refuses_connections in [false, true] {
        let monitor = Cluster::monitored(2, 1).monitor(0);
        let (lines, result) = run(&[(at(2), crash(1, monitor.0, refuses_connections))], 5);
        assert_eq!(
            lines.contains(&"5s n0 receives refusal of 0 from m0".to_owned()),
            refuses_connections
        );
        let MessageCounts { sent, delivered, lost, .. } = result.traffic;
        assert_eq!([sent, delivered, lost], [[3, 3], [0, 0], [2, 2]]);
    }
}

#[test]
fn messages_are_counted_by_second_and_by_node() {
    let (_, result) = run(&[], 6);
    let none = [0, 0];
    let one_of_each = [1, 1];
    assert_eq!(
        result.traffic.by_second,
        [none, one_of_each, none, one_of_each, none, one_of_each, none]
    );
    assert_eq!(result.traffic.delivered, [2, 2]);
    assert_eq!(result.traffic.busiest_node_messages, 4);
}

#[test]
fn a_stopped_run_has_no_result() {
    let control = RunControl::default();
    control.stop();
    let (_, result) = run_with_control(&[], 1_000_000, &control);
    assert!(result.is_none());
}

/// n0 leads from 2 s on, and n1 also leads from 4 s on.
struct LeaderWithoutElection;

impl Topology for LeaderWithoutElection {
    type Node = ();
    type Message = u8;
    type Timer = ();
    type PayloadItem = ();

    fn properties(&self, _: Cluster) -> Properties {
        Properties { elects_leader: true, ..Properties::default() }
    }

    fn start(&self, context: &mut impl Context<Self>) {
        if context.now() == Time::ZERO {
            context.wake_at(at(2 + 2 * u64::from(context.me().0)), ());
        }
    }

    fn on_message(&self, _: &mut (), _: &mut impl Context<Self>, _: NodeId, _: Time, _: u8) {}

    fn on_timer(&self, _: &mut (), context: &mut impl Context<Self>, (): ()) {
        let me = context.me();
        let now = context.now();
        context.succession().take_over(me, 0, now);
        context.set_election_role(ElectionRole::Leader);
    }
}

impl Traffic for LeaderWithoutElection {}

impl Shortcuts for LeaderWithoutElection {}

#[test]
fn a_fault_at_the_leader_ends_at_the_node_where_it_started() {
    let effect = FaultEffect::Crash { refuses_connections: false };
    let crash = |fault_id| FaultEvent::Begin {
        fault_id,
        target: FaultTarget::Leader,
        effect: effect.clone(),
    };
    let restart = |fault_id| FaultEvent::End { fault_id };
    let fault_events = [
        (at(1), crash(1)), // There is no leader yet.
        (at(3), restart(1)),
        (at(5), crash(2)), // n1, which became the leader last.
        (at(6), crash(3)), // n0.
        (at(7), crash(4)), // There is no leader left.
        (at(8), restart(2)),
        (at(9), restart(3)),
        (at(9), restart(4)),
    ];
    let result =
        simulate_topology(&LeaderWithoutElection, &fault_events, 10, &RunControl::default())
            .expect("the run is not stopped");
    let crashes = result.outcome.crashes.iter();
    let affected: Vec<_> = crashes.map(|crash| (crash.node, crash.at, crash.restarted)).collect();
    assert_eq!(affected, [(NodeId(1), at(5), Some(at(8))), (NodeId(0), at(6), Some(at(9)))]);
}
