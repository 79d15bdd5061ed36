//! `hbsim explain --run`: no claim of theory disagrees with the simulation.

use std::ops::Range;

use crate::choices::Choices;
use crate::program::hbsim_with_input;

const HEARTBEATS: [&str; 11] = [
    "kind = 'centralized'",
    "kind = 'centralized', jitter = [-0.2, 0.2]",
    "kind = 'centralized', acknowledge = true",
    "kind = 'centralized', watch_monitors = true",
    "kind = 'centralized', monitors = 2",
    "kind = 'centralized', monitors = 3, quorum = 2",
    "kind = 'centralized', monitors = 2, redundancy = 'standby'",
    "kind = 'peers'",
    "kind = 'peers', observers = 'all', quorum = 2",
    "kind = 'pairs'",
    "kind = 'hierarchical'",
];

const OTHER_TOPOLOGIES: [&str; 6] = [
    "kind = 'pull'",
    "kind = 'pull', schedule = 'fixed-delay'",
    "kind = 'pull', watch_monitors = true",
    "kind = 'peers', direction = 'pull'",
    "kind = 'gossip'",
    "kind = 'swim'",
];

/// Only the first two are valid for probes.
const DETECTORS: [&str; 5] = [
    "kind = 'timeout', timeout = '2700ms'",
    "kind = 'misses', misses = 2",
    "kind = 'timeout', timeout = '1500ms', timestamp = 'sent'",
    "kind = 'misses', count_by = 'ticks'",
    "kind = 'misses', count_by = 'ticks', misses = 2, margin = '300ms', at_deadline = 'late'",
];

const CHECKS: [&str; 5] = [
    "'timer'",
    "'timer'",
    "{ every = '700ms' }",
    "{ every = '1s', phase = 'aligned' }",
    "{ bucket = '1500ms' }",
];

const LATENCIES: [&str; 4] = [
    "kind = 'constant', value = '1ms'",
    "kind = 'constant', value = '100ms'",
    "kind = 'uniform', min = '10ms', max = '300ms'",
    "kind = 'exponential', mean = '1s'",
];

/// A scenario with an interval of one second, in which `crashing` nodes crash.
fn scenario(seed: u64, [topology, detector, latency, loss, crashing]: [&str; 5]) -> String {
    let detector =
        if topology.contains("swim") { String::new() } else { format!("detector = {{ {detector} }}") };
    format!(
        "seed = {seed}\nduration = '150s'\nwarmup = '20s'\nreplications = 30\n\
         cluster.regions = {{ east = 4, west = 4 }}\ntopology = {{ {topology}, interval = '1s' }}\n{detector}\n\
         network = {{ loss = {loss}, latency = {{ {latency} }} }}\n\
         faults = [{{ kind = 'crash', nodes = '{crashing}', at = {{ between = ['40s', '100s'] }} }}]\n"
    )
}

fn random_scenario(seed: u64) -> String {
    let mut choices = Choices::new(seed);
    let (topology, detector) = match choices.happens(0.7) {
        true => (choices.pick(&HEARTBEATS), choices.pick(&DETECTORS)),
        false => (choices.pick(&OTHER_TOPOLOGIES), choices.pick(&DETECTORS[..2])),
    };
    let detector = format!("{detector}, check = {}", choices.pick(&CHECKS));
    let (latency, loss) = (choices.pick(&LATENCIES), choices.pick(&["0", "0", "0.05", "0.2"]));
    scenario(seed, [topology, &detector, latency, loss, choices.pick(&["n1", "random:4", "each", "all"])])
}

/// Fails if a claim disagrees. Returns the number of claims that agree.
fn agreeing_claims(scenarios: impl IntoIterator<Item = String>) -> usize {
    let (mut agreeing, mut disagreements) = (0, Vec::new());
    for text in scenarios {
        let output = hbsim_with_input(&text, &["explain", "-", "--run", "--format", "json"]);
        let json: serde_json::Value =
            serde_json::from_str(&output.stdout).unwrap_or_else(|_| panic!("{text}{}", output.stderr));
        for claim in json["claims"].as_array().expect("a list of claims") {
            match claim["agreement"].as_str().expect("a verdict") {
                "agrees" => agreeing += 1,
                "cannot tell" => (),
                _ => disagreements.push(format!("{text}{claim}\n")),
            }
        }
    }
    assert!(disagreements.is_empty(), "{}", disagreements.join("\n"));
    agreeing
}

fn check_random_scenarios(seeds: Range<u64>) {
    let agreeing = agreeing_claims(seeds.clone().map(random_scenario));
    assert!(agreeing > 2 * seeds.count(), "only {agreeing} claims could be decided");
}

#[test]
fn theory_agrees_with_random_scenarios() {
    check_random_scenarios(0..60);
}

#[test]
#[ignore = "long: run by .ci/nightly"]
fn theory_agrees_with_many_random_scenarios() {
    check_random_scenarios(60..800);
}

#[test]
fn theory_agrees_in_special_cases() {
    let ([timeout, _, since_sent, ..], [fast, .., slow]) = (DETECTORS, LATENCIES);
    for case in [
        // Heartbeats arrive after their own timeout.
        ["kind = 'centralized'", since_sent, slow, "0", "each"],
        ["kind = 'hierarchical'", since_sent, slow, "0", "each"],
        // Monitors are up longer than members.
        ["kind = 'centralized', watch_monitors = true", timeout, fast, "0.2", "each"],
        // Observers and subjects are down at the same time.
        ["kind = 'peers'", timeout, fast, "0.2", "all"],
        // Nodes are suspected before they crash.
        ["kind = 'swim'", "", "kind = 'uniform', min = '400ms', max = '700ms'", "0", "random:4"],
    ] {
        assert!(agreeing_claims([scenario(1, case)]) > 0, "{case:?}");
    }
}
