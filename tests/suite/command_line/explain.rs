//! `hbsim explain`: theory, and whether simulations agree with it.

use hbsim_test_support::built_in::{scenarios, short_name};
use hbsim_test_support::project;
use hbsim_test_support::snapshots::{difference, must_all_agree};
use serde_json::Value;

use crate::program::{hbsim_ok, hbsim_with_input};

#[test]
fn explanations_are_as_stored_in_tests_explain() {
    let mut differences = Vec::new();
    for (name, arguments) in [
        ("first", &["first"][..]),
        ("first-with-run", &["first", "--run", "--replications", "10"]),
        ("rare-false-positives", &["rare-false-positives"]),
        ("pull", &["pull"]),
        ("swim", &["swim"]),
        ("hierarchical", &["hierarchical"]),
        ("leader", &["leader"]),
        ("overload", &["tests/data/why/overload.toml"]),
        ("bad-hour", &["bad-hour"]),
        ("json", &["ties", "--format", "json"]),
    ] {
        let output = hbsim_ok(&[&["explain", "--quiet"], arguments].concat());
        assert_eq!(output.stderr, "", "{name}");
        let fits = output.stdout.lines().all(|line| line.chars().count() <= 80);
        assert!(fits || name == "json", "{name}\n{}", output.stdout);
        differences.extend(difference(
            &project().join(format!("tests/data/explain/{name}.txt")),
            &output.stdout,
        ));
    }
    must_all_agree(&differences);
}

/// The claims of theory about a scenario, compared with a simulation of it.
struct Claims(Vec<Value>);

impl Claims {
    /// Reads the output of `hbsim explain --run --format json`.
    fn parse(json: &str) -> Claims {
        let mut explanation: Value = serde_json::from_str(json).expect("the output is JSON");
        match explanation["claims"].take() {
            Value::Array(claims) => Claims(claims),
            other => panic!("{other} is not a list of claims"),
        }
    }

    /// Runs a scenario that is given as text.
    fn of_text(scenario: &str) -> Claims {
        let arguments = ["explain", "-", "--run", "--quiet", "--format", "json"];
        let output = hbsim_with_input(scenario, &arguments);
        assert_eq!(output.code, Some(0), "{scenario}\n{}", output.stderr);
        Claims::parse(&output.stdout)
    }

    /// The number of claims about a topic that agree with the simulation. `None` means all topics.
    fn agreeing(&self, topic: Option<&str>) -> usize {
        let is_counted = |claim: &&Value| {
            claim["agreement"] == "agrees" && topic.is_none_or(|topic| claim["topic"] == topic)
        };
        self.0.iter().filter(is_counted).count()
    }

    #[track_caller]
    fn assert_none_disagrees(&self, scenario: &str) {
        let disagreeing: Vec<&Value> =
            self.0.iter().filter(|claim| claim["agreement"] == "disagrees").collect();
        assert!(disagreeing.is_empty(), "{scenario}\n{disagreeing:#?}");
    }
}

/// Changes that make long scenarios shorter.
const SHORTER: &[(&str, &[&str])] = &[
    (
        "retried-heartbeats",
        &["--set", "duration=30m", "--set", "faults.0.at.between=[\"2m\",\"28m\"]"],
    ),
    ("monitor-quorum", &["--set", "duration=20m", "--set", "faults.0.at.between=[\"2m\",\"18m\"]"]),
];

/// The smallest number of claims that agree. It shows that theory still makes claims about these
/// scenarios.
const MIN_AGREEING: &[(&str, usize)] = &[
    ("first", 5),
    ("scan", 5),
    ("timeout-or-misses", 4),
    ("pull", 5),
    ("hierarchical", 3),
    ("leader", 1),
    ("peers", 3),
    ("lossy-network", 3),
    ("gossip", 1),
    ("swim", 1),
];

#[test]
#[ignore = "long: run by .ci/all"]
fn theory_agrees_with_the_simulation_of_every_built_in_scenario() {
    for path in scenarios().iter().filter(|path| !path.starts_with("systems/")) {
        let name = short_name(path);
        let shorter =
            SHORTER.iter().find(|(long, _)| *long == name).map_or(&[][..], |(_, sets)| *sets);
        let run = ["explain", name, "--run", "--quiet", "--format", "json", "--replications", "6"];
        let claims = Claims::parse(&hbsim_ok(&[&run[..], shorter].concat()).stdout);
        claims.assert_none_disagrees(name);
        let min = MIN_AGREEING.iter().find(|(known, _)| *known == name).map_or(0, |(_, min)| *min);
        assert!(
            claims.agreeing(None) >= min,
            "{name}: {} claims agree, not {min}",
            claims.agreeing(None)
        );
    }
}

#[test]
fn theory_gives_the_number_of_messages_per_second_for_every_topology() {
    for (topology, nodes, messages) in [
        ("kind = 'centralized'", 500, 250.0),
        ("kind = 'centralized', acknowledge = true", 500, 500.0),
        ("kind = 'pull'", 500, 500.0),
        ("kind = 'peers', observers = 2", 100, 100.0),
        ("kind = 'peers', observers = 'all'", 100, 4950.0),
        ("kind = 'peers', observers = 2, direction = 'pull'", 100, 200.0),
        ("kind = 'gossip', fanout = 3", 100, 150.0),
        ("kind = 'gossip', fanout = 3, exchange = 'push-pull'", 100, 300.0),
        ("kind = 'swim', push_pull_interval = '0s'", 100, 100.0),
        ("kind = 'hierarchical', uplink = { interval = '5s' }", 500, 250.4),
    ] {
        let cluster = if topology.contains("hierarchical") {
            format!("regions = {{ a = {0}, b = {0} }}", nodes / 2)
        } else {
            format!("nodes = {nodes}")
        };
        let detector = if topology.contains("swim") {
            ""
        } else {
            "detector = { kind = 'timeout', timeout = '60s' }"
        };
        let scenario = format!(
            "replications = 3\nduration = '5m'\nwarmup = '1m'\ncluster.{cluster}\n\
             topology = {{ interval = '2s', {topology} }}\n{detector}\n\
             network.latency = {{ kind = 'constant', value = '1ms' }}"
        );
        let claim = &Claims::of_text(&scenario).0[0];
        assert_eq!(
            (&claim["metric"], &claim["agreement"]),
            (&"messages_per_s".into(), &"agrees".into())
        );
        assert_eq!(claim["value"].as_f64(), Some(messages), "{topology}");
    }
}

/// Detection as in real systems: topology, detector, latency, the connections of a crashed node,
/// and the number of claims about the detection time that agree.
const DETECTION: &[(&str, &str, &str, &str, usize)] = &[
    // The next heartbeat is sent 10 s after the last ack. A periodic check notices a missing one.
    (
        "kind = 'centralized', interval = '10s', jitter = [0, 0.04], acknowledge = true, \
         schedule = 'fixed-delay'",
        "kind = 'timeout', timeout = '39.999s', timestamp = 'noticed', check = { every = '5s' }",
        "kind = 'uniform', min = '1ms', max = '500ms'",
        "time-out",
        3,
    ),
    // Latency without a maximum.
    (
        "kind = 'centralized', interval = '3500ms', acknowledge = true, schedule = 'fixed-delay'",
        "kind = 'timeout', timeout = '10s', check = { every = '500ms' }",
        "kind = 'log-normal', mean = '50ms', deviation = '20ms'",
        "time-out",
        2,
    ),
    (
        "kind = 'centralized', interval = '300ms', jitter = [-0.25, 0], schedule = 'fixed-delay'",
        "kind = 'timeout', timeout = '900ms'",
        "kind = 'constant', value = '5ms'",
        "time-out",
        3,
    ),
    (
        "kind = 'centralized', interval = '1s', jitter = [-0.3, 0.3]",
        "kind = 'timeout', timeout = '3s', timestamp = 'sent'",
        "kind = 'exponential', mean = '20ms'",
        "time-out",
        3,
    ),
    // The next probe is sent some time after the last reply.
    (
        "kind = 'pull', interval = '2s', probe_timeout = '2s', schedule = 'fixed-delay'",
        "kind = 'misses', misses = 3",
        "kind = 'uniform', min = '0ms', max = '400ms'",
        "time-out",
        3,
    ),
    (
        "kind = 'pull', interval = '1s', probe_timeout = '10s', schedule = 'fixed-delay'",
        "kind = 'misses', misses = 3",
        "kind = 'constant', value = '50ms'",
        "time-out",
        3,
    ),
    (
        "kind = 'pull', interval = '2s', probe_timeout = '2s', schedule = 'fixed-delay'",
        "kind = 'misses', misses = 3",
        "kind = 'constant', value = '100ms'",
        "refused",
        3,
    ),
    (
        "kind = 'pull', interval = '10s', probe_timeout = '1s'",
        "kind = 'misses', misses = 3, margin = '500ms'",
        "kind = 'constant', value = '100ms'",
        "refused",
        3,
    ),
    // Several observers probe or check at different times. If they vote, the mean is only
    // simulated.
    (
        "kind = 'pull', monitors = 3, quorum = 2, interval = '1s'",
        "kind = 'misses', misses = 1, margin = '29s'",
        "kind = 'constant', value = '50ms'",
        "time-out",
        2,
    ),
    (
        "kind = 'pull', monitors = 4, quorum = 3, interval = '2s'",
        "kind = 'misses', misses = 2, check = { every = '3s' }",
        "kind = 'constant', value = '400ms'",
        "time-out",
        2,
    ),
    (
        "kind = 'peers', observers = 9, direction = 'pull', interval = '1s'",
        "kind = 'phi', distribution = 'logistic', threshold = 8, acceptable_pause = '3s', check = \
         { every = '1s' }",
        "kind = 'constant', value = '1ms'",
        "time-out",
        3,
    ),
    (
        "kind = 'centralized', monitors = 5, quorum = 3, interval = '2s'",
        "kind = 'timeout', timeout = '6s', check = { every = '3s' }",
        "kind = 'constant', value = '400ms'",
        "time-out",
        2,
    ),
    (
        "kind = 'peers', observers = 4, interval = '2s', jitter = [-0.3, 0.3]",
        "kind = 'timeout', timeout = '6s', timestamp = 'noticed', check = { every = '3500ms' }",
        "kind = 'constant', value = '5ms'",
        "time-out",
        3,
    ),
];

#[test]
#[ignore = "long: run by .ci/all"]
fn theory_gives_the_detection_time_for_the_detection_of_real_systems() {
    for (topology, detector, latency, connections, agreeing) in DETECTION {
        let scenario = format!(
            "replications = 20\nduration = '6m'\nwarmup = '1m'\ncluster.nodes = 200\n\
             topology = {{ {topology} }}\n\
             detector = {{ {detector} }}\nnetwork.latency = {{ {latency} }}\n[[faults]]\n\
             kind = 'crash'\n\
             connections = '{connections}'\nnodes = 'random:8'\nat = {{ between = ['90s', '5m'] }}"
        );
        let claims = Claims::of_text(&scenario);
        claims.assert_none_disagrees(&scenario);
        assert_eq!(claims.agreeing(Some("detection of a crash")), *agreeing, "{scenario}");
    }
}
