//! The fast path counts heartbeats instead of simulating them. That changes no result.

use std::collections::BTreeMap;
use std::ops::Range;

use hbsim::internals::{
    Document, EngineOutput, FileLoader, Random, RandomPurpose, RandomStreams, RunControl, Scenario, built_in,
    is_plausible, run_alone, simulate_scenarios,
};

use crate::shared_traffic::DETECTORS;

/// Simulates with and without the fast path, and compares the results. Returns those of the fast path.
fn compare_both_ways(scenario: &Scenario, description: &str) -> EngineOutput {
    let [fast, slow] = [true, false].map(|is_used| {
        let control = RunControl::default().with_fast_path(is_used);
        simulate_scenarios(&[scenario], None, true, None, 0, &control).expect("nothing stops it").remove(0)
    });
    assert_eq!(slow.counted_messages, 0);
    assert_eq!(fast.digest, slow.digest, "{description}");
    assert!(fast.traffic == slow.traffic, "the messages per second differ: {description}");
    fast
}

/// Built-in scenarios in which the fast path counts most heartbeats.
const MOSTLY_COUNTED: [&str; 13] = [
    "first",
    "kubernetes-node",
    "kafka-consumer",
    "haproxy",
    "haproxy-http",
    "elasticsearch",
    "redis-sentinel",
    "bfd",
    "docker-swarm",
    "akka-remote",
    "peers",
    "hierarchical",
    "leader",
];

#[test]
fn built_in_scenarios_have_the_same_results_and_most_heartbeats_are_counted() {
    compare_built_in_scenarios(|name| MOSTLY_COUNTED.contains(&name));
}

#[test]
#[ignore = "long: run by .ci/nightly"]
fn all_built_in_scenarios_have_the_same_results() {
    compare_built_in_scenarios(|_| true);
}

fn compare_built_in_scenarios(is_compared: fn(&str) -> bool) {
    let mut counted_shares = BTreeMap::new();
    for built_in in built_in::all_scenarios().filter(|built_in| is_compared(built_in.name())) {
        let document = Document::parse(built_in.path, built_in.text).expect("it is TOML");
        let scenario = Scenario::read(&document, built_in.input_files()).expect("it is valid");
        if !scenario.topology_properties().has_exchanges {
            continue; // The switch has no effect.
        }
        let result = compare_both_ways(&scenario, built_in.path);
        let share = result.counted_messages as f64 / result.traffic.sent.iter().sum::<u64>() as f64;
        counted_shares.insert(built_in.name(), share);
    }
    for name in MOSTLY_COUNTED {
        assert!(counted_shares[name] > 0.7, "{name}: {counted_shares:#?}");
    }
}

/// `<a|b>` is a random choice.
const TOPOLOGIES: &[&str] = &[
    "kind = 'centralized'<|, monitors = 2|, monitors = 3, quorum = 2><||, watch_monitors = true>",
    "kind = 'centralized', acknowledge = true<||, ack_timeout = '300ms'|, ack_timeout = '3s'><|, monitors = 2>\
     <|||, watch_monitors = true>",
    "kind = 'centralized', acknowledge = true, announce = true",
    "kind = 'centralized', acknowledge = true<|, expiry_is_final = true>, <replaced_after|exits_after> = '2500ms'",
    "kind = 'pull'<|, probe_timeout = '200ms'><|, monitors = 3, quorum = 2><||, watch_monitors = true>\
     <|, answered_by = 'application'|, answered_by = 'host'>",
    "kind = 'pairs'",
    "kind = 'peers', observers = <2|2, observer_choice = 'random'|'all'><|, quorum = 2>",
    "kind = 'peers', direction = 'pull', observers = <2|'all'><|, probe_timeout = '200ms'><|, quorum = 2>",
    "kind = 'hierarchical'<|, globals = 3, quorum = 2><|, uplink = { interval = '5s', report = 'periodic' }>",
    "kind = 'leader', election_timeout = <['3s', '6s']|['1500ms', '2500ms']|['3s', '3s']><|, pre_vote = true>\
     <|, check_quorum = true><|, tick = '500ms'><|, evict_followers = false><||, election_delay = '200ms'>\
     <|||, candidate = 'highest'>",
    WITHOUT_FAST_PATH,
];

const WITHOUT_FAST_PATH: &str = "kind = <'gossip'|'swim'|'hierarchical', coordinators = 2|'pull', monitors = 2, \
                                 redundancy = 'standby'|'centralized', capacity = { per_message = '30ms', queue = 8 }>";

const SCHEDULE: &str = "interval = <'1s'|'1s'|'500ms'|'730ms'><|, phase = 'aligned'><|, schedule = 'fixed-delay'>\
                        <|||, jitter = [-0.1, 0.2]|, jitter = [-0.9, 0.9]|, catch_up = 'all'|, catch_up = 'none'>";

/// Constant latencies make many events simultaneous.
const LATENCIES: &[&str] = &[
    "kind = 'constant', value = <'0s'|'1ms'|'100ms'|'500ms'|'1s'>",
    "kind = 'constant', value = '100ms'",
    "kind = 'log-normal', median = '20ms', p99 = <'50ms'|'400ms'|'3s'><|||, floor = '30ms'>",
    "kind = 'exponential', mean = <'10ms'|'250ms'>",
];

const NETWORK: &str = "loss = <0.0|0.0|0.01|0.05|0.2><||||||, duplicate = 0.1|, transport = 'tcp', rto = '700ms'\
                       |, transport = 'tcp', on_disconnect = 'suspect'\
                       |, transport = 'tcp', on_disconnect = 'probe', reconnect_delay = ['0s', '1s']\
                       |, transport = 'tcp', connection = 'per-request'\
                       |, transport = 'tcp', reconnect_after = '1s', connect_timeout = '2s'\
                       |, links = [{ from = 'n0..n1', to = 'all', loss = 0.1, transport = 'tcp' }]\
                       |, links = [{ from = 'all', to = 'n1', bursts = { good_to_bad = 0.1, bad_to_good = 0.3 } }]>";

const FAULTS: &[&str] = &[
    "kind = 'crash', nodes = NODES<||, connections = 'refused'>",
    "kind = 'crash', nodes = NODES",
    "kind = 'pause', nodes = NODES<|, on_resume = 'messages'><||, receive_buffer = 2>",
    "kind = 'pause', nodes = NODES<|, scope = 'application'>",
    "kind = 'partition', <isolate = NODES|groups = ['n0', 'n1..n2']><|, direction = 'in'|, direction = 'out'>",
    "kind = 'degrade', nodes = NODES, <loss = 0.3|latency_factor = 4>",
    "kind = 'slow', nodes = NODES, added_delay = { kind = 'exponential', mean = '300ms' }",
    "kind = 'clock', nodes = NODES, drift = <-90000|70000>",
];

const NODES: &str = "<'n0'|'n1'|'random:2'|'each'|'all'|'everybody'|'m0'|'m0'|'leader'|'leader'>";

const TIMING: &str = "<at = '20s'|at = '23s'|at = '50.1s'|at = { between = ['0s', '2m'] }|mtbf = '1m'|every = '31s'>, \
                      for = <'100ms'|'2s'|'2.9s'|'7s'|'25s'|{ kind = 'exponential', mean = '4s' }>";

fn pick<T: Copy>(random: &mut Random, items: &[T]) -> T {
    items[random.below(items.len() as u32) as usize]
}

/// Replaces each `<a|b>` by one of its choices.
fn choose(random: &mut Random, template: &str) -> String {
    let mut parts = template.split(['<', '>']);
    let mut text = parts.next().unwrap_or_default().to_owned();
    while let (Some(choices), Some(rest)) = (parts.next(), parts.next()) {
        text += pick(random, &choices.split('|').collect::<Vec<_>>());
        text += rest;
    }
    text
}

/// The text of a random scenario, which may be invalid.
fn random_text(random: &mut Random, topology: &str, fault_count: u32) -> String {
    let topology = choose(random, topology);
    let (seed, latency) = (random.below(1_000_000), pick(random, LATENCIES));
    let mut text = format!(
        "seed = {seed}\nduration = '150s'\nwarmup = <'0s'|'10s'>\ncluster.nodes = <3|5|8>\n\
         topology = {{ {topology}, {SCHEDULE} }}\nnetwork = {{ latency = {{ {latency} }}, {NETWORK} }}\n"
    );
    if !topology.contains("swim") {
        let ((detector, _), (_, verdict)) = (pick(random, DETECTORS), pick(random, DETECTORS));
        text += &format!("detector = {{ {detector} }}\nverdict = {{ {verdict} }}\n");
    }
    text += "faults = [\n";
    for _ in 0..fault_count {
        let fault = pick(random, FAULTS).replace("NODES", &choose(random, NODES));
        text += &format!("  {{ {fault}, {TIMING} }},\n");
    }
    choose(random, &(text + "]"))
}

fn random_scenario(number: u64, topology: &str) -> (Scenario, String) {
    let mut random = RandomStreams::new(number, 0).of(RandomPurpose::PeerChoice).at(0, 0);
    let fault_count = random.below(5);
    loop {
        let text = random_text(&mut random, topology, fault_count);
        let document = Document::parse("random.toml", &text).unwrap_or_else(|error| panic!("{error}"));
        if let Ok(scenario) = Scenario::read(&document, FileLoader::default()) {
            return (scenario, text);
        }
    }
}

fn compare_random_scenarios(numbers: Range<u64>) {
    // For each topology, detector and fault: counted messages and wrong opinions.
    let mut totals: BTreeMap<&str, (u64, u64)> = BTreeMap::new();
    for (number, topology) in numbers.zip(TOPOLOGIES.iter().cycle()) {
        let (scenario, text) = random_scenario(number, topology);
        let result = compare_both_ways(&scenario, &format!("number {number}\n{text}"));
        let record = run_alone(&scenario, 0, &RunControl::default());
        assert!(is_plausible(&record.expect("nothing stops it"), &scenario), "a journal would reject {text}");
        let faults = scenario.faults.iter().map(|fault| fault.kind());
        for feature in faults.chain([topology, scenario.detector.kind.kind()]) {
            let (counted, wrong_opinions) = totals.entry(feature).or_default();
            *counted += result.counted_messages;
            *wrong_opinions += result.outcome.wrong_opinions_total();
        }
    }
    let (kinds_of_detectors, kinds_of_faults) = (6, 6);
    assert_eq!(totals.len(), TOPOLOGIES.len() + kinds_of_detectors + kinds_of_faults, "{totals:#?}");
    for (feature, (counted, wrong_opinions)) in totals {
        assert_eq!(counted > 1000, feature != WITHOUT_FAST_PATH, "{feature}: {counted} counted messages");
        assert!(wrong_opinions > 0, "{feature}");
    }
}

#[test]
fn random_scenarios_have_the_same_results() {
    compare_random_scenarios(0..300);
}

#[test]
#[ignore = "long: run by .ci/nightly"]
fn many_more_random_scenarios_have_the_same_results() {
    compare_random_scenarios(300..20_900);
}

#[test]
fn a_reply_that_arrives_after_counted_rounds_has_the_same_effect() {
    let text = r"
        seed = 299649
        duration = '150s'
        warmup = '0s'
        cluster.nodes = 8
        topology = { kind = 'centralized', acknowledge = true, announce = true, interval = '1s', schedule = 'fixed-delay', jitter = [-0.9, 0.9] }
        network = { latency = { kind = 'log-normal', median = '20ms', p99 = '50ms', floor = '30ms' }, loss = 0.0, links = [{ from = 'n0..n1', to = 'all', loss = 0.1, transport = 'tcp' }] }
        detector = { kind = 'chen', margin = '2s', check = { every = '1s' }, late_heartbeats = 'count' }
        verdict = { successes = 3 }
        faults = [
          { kind = 'crash', nodes = 'each', every = '31s', for = '2.9s' },
          { kind = 'pause', nodes = 'random:2', on_resume = 'messages', at = { between = ['0s', '2m'] }, for = { kind = 'exponential', mean = '4s' } },
          { kind = 'pause', nodes = 'm0', at = '23s', for = '25s' },
          { kind = 'crash', nodes = 'all', every = '31s', for = { kind = 'exponential', mean = '4s' } },
        ]";
    let document = Document::parse("late.toml", text).expect("it is TOML");
    compare_both_ways(&Scenario::read(&document, FileLoader::default()).expect("it is valid"), text);
}

#[test]
fn what_a_scan_finds_after_a_pause_does_not_depend_on_earlier_checks() {
    for start in 20..28 {
        let text = format!(
            "duration = '60s'\ncluster.nodes = 1000\ntopology = {{ kind = 'centralized', interval = '1s' }}\n\
             detector = {{ kind = 'timeout', timeout = '3s', check = {{ every = '2s', phase = 'aligned' }} }}\n\
             faults = [{{ kind = 'pause', nodes = 'm0', at = '{start}.1s', for = '2.9s' }}]"
        );
        let document = Document::parse("pause.toml", &text).expect("it is TOML");
        let scenario = Scenario::read(&document, FileLoader::default()).expect("it is valid");
        // The missed scan runs after the pause. Nine of ten nodes have been silent for more than 3 s then.
        assert_eq!(compare_both_ways(&scenario, &text).outcome.wrong_opinions_total(), 897, "{text}");
    }
}
