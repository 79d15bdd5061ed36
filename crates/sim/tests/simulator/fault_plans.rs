//! The events that each fault plans, read from scenarios.

use hbsim_base::config::Document;
use hbsim_base::units::Time;
use hbsim_engine::faults::plan_all;
use hbsim_engine::protocol::{FaultEvent, FaultTarget, RandomStreams};
use hbsim_engine::topologies::TopologyConfig;
use hbsim_sim::scenario::Scenario;

const TIMEOUT: &str = "detector = { kind = 'timeout', timeout = '3s' }";
const MONITORED: &str = "topology = { kind = 'centralized', monitors = 2 }";
const REGIONS: &str = "cluster.regions = { eu = 4, us = 6 }";

/// A scenario of one hour with these faults, after the lines `head`.
fn scenario(head: &[&str], faults: &[&str]) -> Scenario {
    let tables: String = faults.iter().map(|fault| format!("[[faults]]\n{fault}\n")).collect();
    let text = format!("duration = '1h'\n{}\n{tables}", head.join("\n"));
    let document = Document::parse("faults", &text).expect("it is TOML");
    Scenario::read(&document).unwrap_or_else(|page| panic!("{page}"))
}

fn plan(scenario: &Scenario, run: u64) -> Vec<(Time, FaultEvent)> {
    let streams = RandomStreams::new(scenario.seed, run);
    plan_all(
        &scenario.numbered_faults(),
        &scenario.cluster(),
        Time::ZERO + scenario.duration,
        streams,
    )
}

/// The plan of one fault in a cluster of ten nodes in two regions, with two monitors.
fn plan_of(fault: &str) -> Vec<(Time, FaultEvent)> {
    plan(&scenario(&[REGIONS, MONITORED, TIMEOUT], &[fault]), 0)
}

fn starts(plan: &[(Time, FaultEvent)]) -> Vec<(Time, u64, FaultTarget, String)> {
    let start = |(time, event): &(Time, FaultEvent)| match event {
        FaultEvent::Begin { fault_id, target, effect } => {
            Some((*time, *fault_id, *target, format!("{effect:?}")))
        }
        FaultEvent::End { .. } => None,
    };
    plan.iter().filter_map(start).collect()
}

#[test]
fn each_fault_has_the_effect_that_its_keys_describe() {
    for (keys, target, effect) in [
        (
            "kind = 'pause'\nnodes = 'n3'",
            "Node(NodeId(3))",
            "Pause(PauseEffect { scope: Process, on_resume: None })",
        ),
        (
            "kind = 'pause'\nnodes = 'm1'\non_resume = 'messages'",
            "Node(NodeId(11))",
            "Pause(PauseEffect { scope: Process, on_resume: Some(MessagesFirst) })",
        ),
        (
            "kind = 'pause'\nnodes = 'n3'\nscope = 'application'",
            "Node(NodeId(3))",
            "Pause(PauseEffect { scope: Application, on_resume: None })",
        ),
        (
            "kind = 'slow'\nnodes = 'm0'\nadded_delay = '5ms'",
            "Node(NodeId(10))",
            "SlowProcessing(LatencyDistribution { distribution: Constant(",
        ),
        (
            "kind = 'slow'\nnodes = 'm0'\nadded_delay = { kind = 'exponential', mean = '5ms' }",
            "Node(NodeId(10))",
            "SlowProcessing(LatencyDistribution { distribution: Exponential(",
        ),
        (
            "kind = 'clock'\nnodes = 'n3'\ndrift = -150",
            "Node(NodeId(3))",
            "ClockDrift { ppm: -150.0 }",
        ),
        (
            "kind = 'partition'\ngroups = ['region:eu', ['n4..n5', 'n7', 'm1']]",
            "Network",
            "Partition(NetworkPartition { sides: [[0..4, 10..11], [4..6, 7..8, 11..12]], \
             direction: Both, channel: None })",
        ),
        (
            "kind = 'partition'\ngroups = ['n0', 'n1', 'monitors']",
            "Network",
            "Partition(NetworkPartition { sides: [[0..1], [1..2], [10..12]], direction: Both, channel: None })",
        ),
        (
            "kind = 'partition'\ngroups = ['n0', 'm0']\ndirection = 'out'",
            "Network",
            "Partition(NetworkPartition { sides: [[0..1], [10..11]], direction: Out, channel: None })",
        ),
        (
            "kind = 'partition'\nisolate = 'region:us'\ndirection = 'in'",
            "Network",
            "Partition(NetworkPartition { sides: [[4..10, 11..12]], direction: In, channel: None })",
        ),
        (
            "kind = 'degrade'\nnodes = 'region:us'\nloss = 0.2",
            "Network",
            "Degradation(Degradation { links: ToAndFrom([4..10, 11..12]), loss: 0.2, \
             latency_factor: 1.0, added_latency: Span(0), channel: None, affects_replies: false })",
        ),
        (
            "kind = 'degrade'\nlinks = { from = 'all', to = ['m0', 'm1'] }\nlatency_factor = 0.5",
            "Network",
            "Degradation(Degradation { links: Between([0..12], [10..12]), loss: 0.0, \
             latency_factor: 0.5, added_latency: Span(0), channel: None, affects_replies: false })",
        ),
    ] {
        let plan = plan_of(&format!("{keys}\nat = '2m'\nfor = '30s'"));
        let [
            (start, FaultEvent::Begin { fault_id, target: actual_target, effect: actual }),
            (end, FaultEvent::End { fault_id: ended }),
        ] = &plan[..]
        else {
            panic!("{keys}: {plan:?}");
        };
        assert_eq!((start.seconds(), end.seconds(), fault_id), (120.0, 150.0, ended), "{keys}");
        assert_eq!(format!("{actual_target:?}"), target, "{keys}");
        assert!(format!("{actual:?}").starts_with(effect), "{keys}: {actual:?}");
    }
}

#[test]
fn nodes_that_are_affected_one_by_one_have_separate_network_faults() {
    for (keys, effect) in [
        (
            "kind = 'partition'\nisolate",
            "Partition(NetworkPartition { sides: [], direction: Both, channel: None })",
        ),
        (
            "kind = 'degrade'\nloss = 0.5\nnodes",
            "Degradation(Degradation { links: ToAndFrom([]), loss: 0.5, latency_factor: 1.0, \
             added_latency: Span(0), channel: None, affects_replies: false })",
        ),
    ] {
        let each =
            starts(&plan_of(&format!("{keys} = 'each'\nat = {{ between = ['1m', '50m'] }}")));
        assert_eq!(each.len(), 10);
        let mut nodes: Vec<String> =
            each.iter().map(|(_, _, target, _)| format!("{target:?}")).collect();
        nodes.sort_unstable();
        nodes.dedup();
        assert_eq!(nodes.len(), 10, "each once: {nodes:?}");
        assert!(each.array_windows().all(|[one, next]| one.0 < next.0), "at ten moments: {each:?}");
        let random = starts(&plan_of(&format!("{keys} = 'random:4'\nat = '1m'\nevery = '10m'")));
        assert_eq!(random.len(), 6 * 4, "four of them, six times");
        assert!(each.iter().chain(&random).all(|(_, _, _, actual)| actual == effect), "{effect}");
    }
    let elected = scenario(
        &["cluster.nodes = 5", "topology = { kind = 'leader' }", TIMEOUT],
        &["kind = 'partition'\nisolate = 'leader'\nat = '1m'"],
    );
    let starts = starts(&plan(&elected, 0));
    let [(_, _, FaultTarget::Leader, effect)] = &starts[..] else { panic!("{starts:?}") };
    assert_eq!(effect, "Partition(NetworkPartition { sides: [], direction: Both, channel: None })");
}

#[test]
fn everybody_adds_the_monitors_and_keeps_the_times_of_the_members() {
    for timing in ["mtbf = '10m'\nfor = '5s'", "at = { between = ['1m', '9m'] }\nevery = '10m'"] {
        let of = |target: &str| {
            let plan = plan_of(&format!("kind = 'pause'\nnodes = '{target}'\n{timing}"));
            let when = |(time, _, target, _): (Time, u64, FaultTarget, String)| {
                (time, format!("{target:?}"))
            };
            starts(&plan).into_iter().map(when).collect::<Vec<_>>()
        };
        let mut all = of("everybody");
        let each = of("each");
        for monitor in ["Node(NodeId(10))", "Node(NodeId(11))"] {
            assert!(
                all.iter().filter(|(_, target)| target == monitor).count() > 2,
                "{monitor}: {all:?}"
            );
        }
        all.retain(|(_, target)| {
            !["Node(NodeId(10))", "Node(NodeId(11))"].contains(&target.as_str())
        });
        assert_eq!(all, each);
    }
}

#[test]
fn nodes_that_share_a_switch_or_a_host_have_its_faults_at_the_same_times() {
    let one_host = "cluster.one_host = true";
    for (nodes, cluster, together) in
        [("switch", "", 12), ("hosts", one_host, 12), ("hosts", "", 1)]
    {
        let fault = format!(
            "kind = 'pause'\nnodes = '{nodes}'\nmtbf = '10m'\n\
             for = {{ kind = 'exponential', mean = '5s' }}"
        );
        let plan = plan(&scenario(&[REGIONS, cluster, MONITORED, TIMEOUT], &[&fault]), 0);
        let sizes: Vec<usize> =
            plan.chunk_by(|one, other| one.0 == other.0).map(<[_]>::len).collect();
        assert!(
            sizes.len() > 2 && sizes.iter().all(|size| *size == together),
            "{nodes} {cluster}: {sizes:?}"
        );
    }
}

/// All faults that can affect members, with all kinds of timing.
const MIXED: [&str; 10] = [
    "kind = 'pause'\nnodes = 'each'\nmtbf = '10m'\nfor = { kind = 'exponential', mean = '3s' }",
    "kind = 'pause'\nnodes = 'random:3'\nat = { between = ['1m', '9m'] }\nevery = '10m'\n\
     for = '5s'",
    "kind = 'slow'\nnodes = 'n2..n5'\nadded_delay = '5ms'\nat = { between = ['1m', '50m'] }",
    "kind = 'clock'\nnodes = 'each'\ndrift = 300\nat = '0s'",
    // Groups of all members would also get the monitors: see `generated::same_world`.
    "kind = 'partition'\ngroups = ['n0..n4', 'n5..n8']\nmtbf = '7m'\n\
     for = { kind = 'gamma', mean = '1m', shape = 2 }",
    "kind = 'partition'\nisolate = 'n1..n3'\nevery = '4m'\nfor = '6m'",
    "kind = 'partition'\nisolate = 'each'\nmtbf = '20m'\nfor = '10s'\ndirection = 'in'",
    "kind = 'degrade'\nnodes = 'random:20%'\nevery = '9m'\nloss = 0.3\nfor = '1m'",
    "kind = 'degrade'\nlinks = { from = 'n0', to = 'n1' }\nmtbf = '5m'\nlatency_factor = 8\n\
     for = '30s'",
    "kind = 'crash'\nnodes = 'each'\nmtbf = '30m'\nfor = '1m'",
];

#[test]
fn the_plan_does_not_depend_on_topology_or_detector() {
    let mut plans = Vec::new();
    for kind in TopologyConfig::KINDS {
        for detector in [TIMEOUT, "detector = { kind = 'misses', misses = 4 }"] {
            let topology = format!("topology.kind = '{kind}'");
            let mut head = vec!["cluster.nodes = 10", topology.as_str()];
            // SWIM detects failures itself.
            if *kind != "swim" {
                head.push(detector);
            }
            let scenario = scenario(&head, &MIXED);
            plans.push((format!("{kind}, {detector}"), format!("{:?}", plan(&scenario, 3))));
        }
    }
    let (_, first) = &plans[0];
    assert!(first.matches("Begin").count() > 100, "enough events to compare: {first}");
    for (name, plan) in &plans {
        assert_eq!(plan, first, "{name}");
    }
}

#[test]
fn later_faults_and_more_nodes_do_not_change_the_times_of_a_fault() {
    let head = |nodes: &'static str| [nodes, MONITORED, TIMEOUT];
    let all = starts(&plan(&scenario(&head("cluster.nodes = 10"), &MIXED), 0));
    for count in 1..MIXED.len() {
        let some = starts(&plan(&scenario(&head("cluster.nodes = 10"), &MIXED[..count]), 0));
        let mut remaining = all.clone();
        remaining.retain(|(_, fault_id, ..)| (fault_id >> 32) < count as u64);
        assert_eq!(some, remaining, "the first {count}");
    }
    let each = &MIXED[..1];
    let ten_nodes = starts(&plan(&scenario(&head("cluster.nodes = 10"), each), 0));
    let mut twenty_nodes = starts(&plan(&scenario(&head("cluster.nodes = 20"), each), 0));
    twenty_nodes
        .retain(|(_, _, target, _)| matches!(target, FaultTarget::Node(node) if node.0 < 10));
    let start_times = |starts: &[(Time, u64, FaultTarget, String)]| -> Vec<(Time, FaultTarget)> {
        starts.iter().map(|(time, _, target, _)| (*time, *target)).collect()
    };
    assert_eq!(start_times(&ten_nodes), start_times(&twenty_nodes));
}

#[test]
fn fault_ids_are_unique_and_each_end_has_a_start() {
    let scenario = scenario(&["cluster.nodes = 10", MONITORED, TIMEOUT], &MIXED);
    let mut open = std::collections::BTreeSet::new();
    let mut numbers = std::collections::BTreeSet::new();
    for (_, event) in plan(&scenario, 0) {
        match event {
            FaultEvent::Begin { fault_id, .. } => {
                assert!(numbers.insert(fault_id), "{fault_id} is new");
                open.insert(fault_id);
            }
            FaultEvent::End { fault_id } => {
                assert!(open.remove(&fault_id), "{fault_id} has started")
            }
        }
    }
}

/// If a fault starts again at the time at which it ends, the end comes first.
#[test]
fn a_partition_may_start_again_before_it_ends() {
    let times = |lasts: &str| -> Vec<(f64, bool)> {
        let fault = format!(
            "kind = 'partition'\nisolate = 'n1'\nat = '10m'\nevery = '20m'\nfor = '{lasts}'"
        );
        let plan = plan_of(&fault);
        plan.iter()
            .map(|(time, event)| (time.seconds() / 60.0, matches!(event, FaultEvent::Begin { .. })))
            .collect()
    };
    let starts = true;
    let ends = false;
    assert_eq!(
        times("20m"),
        [(10.0, starts), (30.0, ends), (30.0, starts), (50.0, ends), (50.0, starts), (70.0, ends)]
    );
    assert_eq!(
        times("30m"),
        [(10.0, starts), (30.0, starts), (40.0, ends), (50.0, starts), (60.0, ends), (80.0, ends)]
    );
}

#[test]
fn all_faults_read_back_from_their_resolved_form() {
    let more = [
        "kind = 'pause'\nnodes = ['n1', 'n3']\nscope = 'application'\nat = '1m'",
        "kind = 'pause'\nnodes = 'm0'\non_resume = 'messages'\nat = '1m'",
        "kind = 'slow'\nnodes = 'm0'\n\
         added_delay = { kind = 'uniform', min = '1ms', max = '2ms', floor = '1ms' }\nat = '1m'",
        "kind = 'partition'\ngroups = ['n0', ['n1', 'monitors']]\ndirection = 'in'\n\
         at = { between = ['1m', '2m'] }",
        "kind = 'degrade'\nlinks = { from = ['n0', 'n3..n5'], to = 'm0' }\nloss = 0.25\nat = '1m'",
        "kind = 'pause'\nnodes = 'everybody'\nmtbf = '5m'\nfor = '1s'",
    ];
    let head = [REGIONS, MONITORED, TIMEOUT];
    let first = scenario(&head, &[&MIXED[..], &more[..]].concat());
    let resolved = first.to_resolved_toml().expect("it can be written");
    let document = Document::parse("faults", &resolved).expect("it is TOML");
    let second = Scenario::read(&document).unwrap_or_else(|page| panic!("{page}\n{resolved}"));
    assert_eq!(second.to_resolved_toml().expect("it can be written"), resolved);
    assert_eq!(format!("{:?}", plan(&second, 0)), format!("{:?}", plan(&first, 0)));
}
