//! Random scenarios with many overlapping faults, under all topologies except `lease`. Each message is counted once,
//! and the counts by cause sum to the totals.

use std::panic::{AssertUnwindSafe, catch_unwind};

use hbsim::Metric;
use hbsim::internals::{Cause, Estimates, MissingCounts, RunRecord};

use super::{run, scenario};
use crate::choices::Choices;

const SCENARIOS: u64 = 200;

/// The keys of a topology, and nodes for its faults.
const TOPOLOGIES: [(&str, &[&str]); 18] = [
    ("kind = 'centralized'", &["m0"]),
    ("kind = 'centralized', phase = 'aligned', catch_up = 'all'", &["m0"]),
    ("kind = 'centralized', monitors = 3, quorum = 2, jitter = [-0.2, 0.2]", &["m0", "m1..m2", "monitors"]),
    (
        "kind = 'centralized', monitors = 2, redundancy = 'standby', acknowledge = true",
        &["m0", "m1", "monitors"],
    ),
    ("kind = 'centralized', acknowledge = true, schedule = 'fixed-delay'", &["m0"]),
    ("kind = 'centralized', capacity = { per_message = '80ms', queue = 6 }", &["m0"]),
    ("kind = 'pull', probe_timeout = '400ms'", &["m0"]),
    (
        "kind = 'pull', answered_by = 'application', schedule = 'fixed-delay', probe_timeout = '400ms'",
        &["m0"],
    ),
    ("kind = 'pull', monitors = 2, redundancy = 'standby', catch_up = 'none'", &["m0", "m1", "monitors"]),
    ("kind = 'peers', observers = 'all', quorum = 2", &["n4"]),
    ("kind = 'peers', observers = 2, direction = 'pull'", &["n4"]),
    ("kind = 'pairs'", &["n4"]),
    ("kind = 'gossip', fanout = 1", &["n4"]),
    ("kind = 'gossip', fanout = 2, exchange = 'pull'", &["n4"]),
    ("kind = 'swim'", &["n4"]),
    ("kind = 'swim', lifeguard = false, suspicion_mult = 1, gossip_interval = '0s'", &["n4"]),
    (
        "kind = 'hierarchical', coordinators = 2, globals = 2, quorum = 2, capacity = { per_message = '30ms' }",
        &["c-all-0", "coordinators", "globals"],
    ),
    ("kind = 'leader', pre_vote = true, check_quorum = true", &["leader", "n4"]),
];

const NETWORKS: [&str; 8] = [
    "latency = { kind = 'exponential', mean = '40ms' }",
    "loss = 0.1",
    "latency = { kind = 'pareto', scale = '5ms', shape = 1.2, cap = '1s' }, loss = 0.02",
    "latency = { kind = 'exponential', mean = '40ms' }, duplicate = 0.2, loss = 0.05",
    "bursts = { good_to_bad = 0.05, bad_to_good = 0.3 }, duplicate = 0.1",
    "transport = 'tcp', rto = '200ms', loss = 0.1, latency = { kind = 'exponential', mean = '40ms' }",
    "transport = 'tcp', rto = '1s', bursts = { good_to_bad = 0.05, bad_to_good = 0.3 }",
    "links = [{ from = 'n0..n1', to = 'all', transport = 'tcp', loss = 0.3 }, \
     { from = 'n2', to = 'n0', latency = { kind = 'constant', value = '900ms' } }]",
];

const CHANNELS: &str = "required_channels = 2, channels = [{ name = 'one', loss = 0.1 }, { name = 'two', transport = 'tcp' }, \
                        { name = 'three', duplicate = 0.2, latency = { kind = 'exponential', mean = '100ms' } }]";

const VERDICTS: [&str; 4] =
    ["confirm_after = '0s'", "confirm_after = '400ms'", "successes = 3", "local_pause_guard = '700ms'"];

/// All nodes crash at this second, so that no message is on its way at the end.
const END_S: usize = 45;

/// A scenario with a few nodes and many faults.
fn random_scenario(number: u64) -> String {
    let mut choices = Choices::new(number);
    let (topology, special_nodes) = TOPOLOGIES[(number % TOPOLOGIES.len() as u64) as usize];
    let mut lines = vec![
        format!("seed = {number}"),
        format!("duration = '{}s'", 2 * END_S + 10),
        "replications = 2".to_owned(),
        format!("cluster = {{ nodes = {} }}", 5 + choices.below(8)),
        format!("topology = {{ {topology} }}"),
    ];
    if !topology.contains("'swim'") {
        let (min, max) = if topology.contains("'leader'") { (100, 600) } else { (900, 4000) };
        lines.push(format!("detector = {{ kind = 'timeout', timeout = '{}ms' }}", choices.millis(min, max)));
        lines.push(format!("verdict = {{ {} }}", choices.pick(&VERDICTS)));
    }
    let can_have_channels = topology == TOPOLOGIES[0].0 || topology == TOPOLOGIES[9].0;
    let network = if can_have_channels && choices.happens(0.5) { CHANNELS } else { choices.pick(&NETWORKS) };
    lines.push(format!("network = {{ {network} }}"));
    for _ in 0..4 + choices.below(8) {
        lines.push(format!("[[faults]]\n{}", random_fault(&mut choices, special_nodes)));
    }
    let roles = ["monitors", "coordinators", "globals"];
    let roles = roles
        .into_iter()
        .filter(|role| special_nodes.contains(role) || *role == "monitors" && special_nodes[0] == "m0");
    let all: Vec<&str> = ["all"].into_iter().chain(roles).collect();
    lines.push(format!("[[faults]]\nkind = 'crash'\nnodes = {all:?}\nat = '{END_S}s'"));
    lines.join("\n")
}

/// A fault of any kind. Faults often overlap, because only a few nodes are chosen.
fn random_fault(choices: &mut Choices, special_nodes: &[&'static str]) -> String {
    let nodes = match choices.below(3) {
        0 => special_nodes[choices.below(special_nodes.len())],
        1 => choices.pick(&["n0", "n0", "n1", "n0..n2"]),
        _ => choices.pick(&["random:2", "n1..n3", "all", "each"]),
    };
    let fault = match choices.below(9) {
        0 | 1 => format!(
            "kind = 'crash'\nnodes = '{nodes}'\nconnections = '{}'",
            choices.pick(&["time-out", "refused"])
        ),
        2 => format!(
            "kind = 'pause'\nnodes = '{nodes}'\non_resume = '{}'",
            choices.pick(&["timers", "messages"])
        ),
        3 => format!("kind = 'pause'\nnodes = '{nodes}'\nreceive_buffer = {}", choices.below(4)),
        4 => format!(
            "kind = 'slow'\nnodes = '{nodes}'\nadded_delay = {{ kind = 'exponential', mean = '{}ms' }}",
            choices.millis(1, 400)
        ),
        5 if nodes != "all" => format!(
            "kind = 'partition'\nisolate = '{nodes}'\ndirection = '{}'",
            choices.pick(&["both", "in", "out"])
        ),
        5 | 6 => "kind = 'partition'\ngroups = ['n0..n1', 'n2..n3']".to_owned(),
        7 => format!(
            "kind = 'degrade'\nnodes = '{nodes}'\nloss = 0.{}\nlatency_factor = {}.5",
            choices.below(10),
            choices.below(3)
        ),
        _ => format!(
            "kind = 'clock'\nnodes = '{nodes}'\ndrift = {}",
            choices.pick(&["-500000", "-200", "900", "3000000", "9000000"])
        ),
    };
    let start = match choices.below(4) {
        0 if nodes == "each" => format!("mtbf = '{}ms'", choices.millis(8000, 60_000)),
        0 => format!("every = '{}ms'", choices.millis(3000, 20_000)),
        1 => format!("at = {{ between = ['1s', '{}ms'] }}", choices.millis(2000, 40_000)),
        _ => format!("at = '{}ms'", choices.millis(0, 40_000)),
    };
    let length = match choices.below(3) {
        0 => format!("for = {{ kind = 'exponential', mean = '{}ms' }}", choices.millis(500, 8000)),
        _ => format!("for = '{}ms'", choices.millis(300, 9000)),
    };
    format!("{fault}\n{start}\n{length}")
}

/// Each message was delivered, lost, blocked or dropped. A duplicated message counts once or twice.
fn assert_all_messages_are_counted(run: &RunRecord, has_duplicates: bool) {
    let traffic = &run.traffic;
    for (kind, name) in traffic.kinds.iter().enumerate() {
        let ends = [&traffic.delivered, &traffic.lost, &traffic.blocked, &traffic.dropped];
        let (sent, ended) = (traffic.sent[kind], ends.iter().map(|counts| counts[kind]).sum::<u64>());
        let most = if has_duplicates { 2 * sent } else { sent };
        assert!((sent..=most).contains(&ended), "{name}: {sent} sent, {ended} counted: {traffic:?}");
    }
}

fn assert_causes_sum_to_totals(run: &RunRecord) {
    let outcome = &run.outcome;
    let mut causes = [0; Cause::ALL.len()];
    for opinion in &outcome.wrong_opinions {
        causes[opinion.cause as usize] += 1;
        let is_explained = match opinion.cause {
            Cause::ReportedByOther => opinion.missing == MissingCounts::default(),
            cause => opinion.missing.cause().is_none_or(|missing| missing == cause),
        };
        assert!(is_explained, "{opinion:?}");
        assert!(opinion.start <= opinion.end && opinion.last_heartbeat <= Some(opinion.start), "{opinion:?}");
        assert!(opinion.late.is_none_or(|late| late <= opinion.end - opinion.start), "{opinion:?}");
    }
    assert_eq!(causes, outcome.wrong_opinions_by_cause);
    assert!(outcome.false_positives <= outcome.wrong_opinions_total(), "{outcome:?}");
    assert!(outcome.wrong_opinion_nanos <= outcome.pair_nanos, "{outcome:?}");
    let estimates = Estimates::of(std::slice::from_ref(run));
    let value =
        |name: &str| estimates.get(Metric::from_name(name).expect("a metric")).map(|estimate| estimate.value);
    for (total, sum) in [
        ("wrong_opinions", outcome.wrong_opinions_total()),
        ("false_suspicions", outcome.false_suspicions_total()),
    ] {
        // A cause that is impossible in the scenario has no column.
        let by_cause = Cause::ALL
            .map(|cause| value(&format!("{total}_{}", cause.name().replace('-', "_"))).unwrap_or(0.0));
        assert_eq!(value(total), Some(sum as f64), "{total}");
        assert_eq!(by_cause.iter().sum::<f64>(), sum as f64, "{total}: {by_cause:?}");
    }
    let accuracy = value("query_accuracy").unwrap_or(1.0);
    assert!((0.0..=1.0).contains(&accuracy), "{accuracy}");
}

#[test]
fn all_counts_are_complete() {
    let mut failures = Vec::new();
    for number in 0..SCENARIOS {
        let text = random_scenario(number);
        let result = catch_unwind(AssertUnwindSafe(|| {
            let scenario = scenario(&text);
            for run in &run(&scenario) {
                assert_all_messages_are_counted(run, text.contains("duplicate"));
                assert_causes_sum_to_totals(run);
            }
        }));
        if result.is_err() {
            failures.push(number);
        }
    }
    let texts: Vec<String> = failures.iter().take(3).map(|number| random_scenario(*number)).collect();
    assert!(
        failures.is_empty(),
        "scenarios {failures:?} fail; the reasons are above\n{}",
        texts.join("\n\n")
    );
}

#[test]
fn both_copies_of_a_duplicated_message_are_counted() {
    let runs = run(&scenario(
        r#"
            duration = "20500ms"
            network.duplicate = 1.0
            detector = { kind = "timeout", timeout = "3s" }
            faults = [
                { kind = "partition", isolate = "n0", at = "5s", for = "4500ms" },
                { kind = "pause", nodes = "m0", receive_buffer = 2, at = "11500ms", for = "1s" },
            ]"#,
    ));
    let traffic = &runs[0].traffic;
    // Three nodes send at 0 s, 1 s … 20 s. The partition blocks five heartbeats before they are duplicated. The
    // receive buffer has room for two of six copies.
    let counts =
        [traffic.sent[0], traffic.delivered[0], traffic.lost[0], traffic.blocked[0], traffic.dropped[0]];
    assert_eq!(counts, [63, 2 * (63 - 5) - 4, 0, 5, 4]);
}
