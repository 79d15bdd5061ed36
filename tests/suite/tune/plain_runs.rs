//! What `tune` says of a setting agrees with plain runs and with the real systems.

use serde_json::Value;

use crate::helpers::program::{hbsim_with_input, json_of};

const MONITOR: &str = "topology = { kind = 'centralized', interval = '1s' }\n\
    detector = { kind = 'timeout', timeout = '5s' }";
/// Conditions of its own, so that `tune` adds no built-in ones.
const QUIET: &str = "tests/data/no-rare-faults.toml";
const CRASHES: &str = "{ kind = 'crash', nodes = 'random:10', at = { between = ['2m', '8m'] } }";
const LEFT_OUT: &str =
    "The detection times leave out recurring faults that hit a monitor or a coordinator";

fn number(value: &Value) -> f64 {
    value.as_f64().unwrap_or(f64::INFINITY)
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_detection_time_of_tune_is_that_of_plain_runs_with_the_faults_that_last() {
    let scenario_with = |fault| {
        format!("replications = 100\ncluster.nodes = 20\n{MONITOR}\nfaults = [{CRASHES}, {fault}]")
    };
    for fault in [
        "{ kind = 'clock', nodes = 'm0', at = '0s', drift = -300000 }",
        "{ kind = 'slow', nodes = 'm0', at = '0s', added_delay = '40ms' }",
    ] {
        assert_same_detection_time(&scenario_with(fault), "-", "");
    }

    // A fault of the monitor that comes and goes is left out, and the answer says so.
    let pause =
        "{ kind = 'pause', nodes = 'm0', every = '30s', for = '3s', on_resume = 'messages' }";
    let result = json_of(&scenario_with(pause), &format!("tune - --in {QUIET}"));
    let answer = result["answer"].as_str().expect("a text");
    assert!(answer.contains(&format!("{LEFT_OUT}, such as the pause in faults.1.")), "{answer}");
}

/// With such pauses, `tune` once promised a p99 of 2.5 s, and plain runs needed 120 s.
#[test]
fn a_goal_for_the_detection_has_no_verdict_if_a_fault_recurs_at_an_observer() {
    for (topology, nodes, has_verdict) in [
        ("centralized", "m0", false),
        ("centralized", "everybody", false),
        ("centralized", "n0", true),
        ("hierarchical", "c-0-0", false),
        ("hierarchical", "g0", false),
        ("hierarchical", "n0", true),
    ] {
        for kind in ["pause", "crash"] {
            for recurs in ["every", "mtbf"] {
                let scenario = format!(
                    "cluster.nodes = 6\n{}\n\
                    faults = [{{ kind = '{kind}', nodes = '{nodes}', {recurs} = '5m', for = '1m' }}]",
                    MONITOR.replace("centralized", topology)
                );
                let result = json_of(&scenario, &format!("tune - --in {QUIET} --detect 10s"));

                let answer = result["answer"].as_str().expect("a text");
                let verdict = if has_verdict { "met" } else { "unknown" };
                assert_eq!(result["verdict"], verdict, "{answer}\n{scenario}");
                assert_eq!(answer.contains(LEFT_OUT), !has_verdict, "{answer}\n{scenario}");
                assert!(!answer.contains("fail the trials"), "{answer}\n{scenario}");
            }
        }
    }
}

/// A CSV file has no headline, and a goal about a start is another reason for no verdict.
#[test]
fn each_output_of_tune_says_that_it_leaves_out_a_fault_of_the_monitor() {
    let scenario = format!(
        "cluster.nodes = 6\n{MONITOR}\n\
        faults = [{{ kind = 'pause', nodes = 'm0', every = '5m', for = '1m' }}]"
    );
    for options in ["--format csv", "--survive 2s", "--detect 10s --survive start=45s"] {
        let command = format!("tune - --in {QUIET} {options}");
        let output = hbsim_with_input(&scenario, &Vec::from_iter(command.split(' ')));
        let text = (output.stdout + &output.stderr).replace('\n', " ");
        assert_eq!(text.matches(LEFT_OUT).count(), 1, "{command}\n{text}");
    }
}

/// While half of the nodes are away, the alarm lets no verdict through.
#[test]
fn the_detection_time_of_tune_includes_the_wait_for_an_alarm_that_leaves_raise() {
    let scenario = format!(
        "replications = 400\ncluster.nodes = 8\n{MONITOR}\nverdict.limit.alarm = 0.5\n\
        faults = [{{ kind = 'crash', nodes = 'n0', at = {{ between = ['2m', '4m'] }} }},\n\
        {{ kind = 'leave', nodes = 'n1..n4', every = '1m', for = '30s' }}]"
    );
    let review = assert_same_detection_time(&scenario, "-", "");
    // A leave can end the pause of a trial. The next leave, a minute later, is no detection of it.
    assert!(number(&review["detection"]["high"]) < 40.0, "{review}");
}

/// In the long term, the timeout is 2.56 s + 2 s, and the last heartbeat can be 2 s old. After 100
/// heartbeats, the first estimate still adds about 3 s.
#[test]
#[ignore = "long: run by .ci/all"]
fn a_node_survives_as_much_as_when_phi_has_forgotten_its_first_estimate() {
    let scenario = "cluster.nodes = 4\ntopology = { kind = 'centralized', interval = '2s' }\n\
        detector = { kind = 'phi', first_estimate = '6s', acceptable_pause = '2s' }";
    let survived =
        number(&json_of(scenario, &format!("tune - --in {QUIET}"))["current"]["survives_pause_s"]);
    assert!((1.0..=2.56).contains(&survived), "far off: {survived} s");
    // No time that `tune` promises may be wrong by more than a tenth.
    assert!(survived >= 0.9 * 2.56, "too cautious: {survived} s");
}

/// The tail of this latency makes the timeout grow for minutes. A node that restarts begins again
/// with 2 s.
#[test]
fn the_detection_time_of_tune_is_that_of_observers_that_have_finished_learning() {
    let scenario = "replications = 400\nwarmup = '3m'\nduration = '5m'\ncluster.nodes = 2\n\
        topology.kind = 'pairs'\n\
        detector = { kind = 'percentile', timeout = '2s', max = '9s', hold = '20s', window = '30s' \
        }\n\
        network.latency = { kind = 'exponential', mean = '10ms' }\n\
        faults = [{ kind = 'crash', nodes = 'n0', at = { between = ['3m', '4m'] } }]";
    assert_same_detection_time(scenario, "-", "");
}

/// HDFS checks its nodes every 200 s here. Crashes that share a phase of this check all take the
/// same time.
#[test]
#[ignore = "long: run by .ci/all"]
fn the_trials_of_tune_meet_a_slow_periodic_check_in_every_phase() {
    let options = "--nodes 200 --set dfs.namenode.heartbeat.recheck-interval=200000";
    let review = assert_same_detection_time("", "hdfs-datanode", options);
    // The timeout is 430 s, and the last heartbeat can be 3 s old.
    let survived = number(&review["survives_pause_s"]);
    assert!((0.9 * 427.0..=427.0).contains(&survived), "{survived} s");
}

/// Returns what `tune` says of the current setting.
fn assert_same_detection_time(text: &str, name: &str, options: &str) -> Value {
    let review = json_of(text, &format!("tune {name} --in {QUIET} {options}"))["current"].clone();
    let run = json_of(text, &format!("run {name} --in {QUIET} {options}"));
    let promised = number(&review["detection"]["value"]);
    let counted = number(&run[0]["detection_s_p99"]);
    assert!(
        (promised / counted - 1.0).abs() < 0.05,
        "{promised} s, but {counted} s in plain runs of {name}\n{text}"
    );
    review
}

#[test]
#[ignore = "long: run by .ci/all"]
fn tune_meets_no_goal_if_some_failures_are_never_detected() {
    let pairs = "cluster.nodes = 5\ntopology.kind = 'pairs'\n\
        detector = { kind = 'timeout', timeout = '5s' }";
    for (text, command, reason) in [
        ("", "tune hung-node", "no upper limit for the detection time"),
        (pairs, "tune -", "of the crashes were still undetected"),
    ] {
        let arguments = format!("{command} --in {QUIET} --detect 10s");
        let output = hbsim_with_input(text, &arguments.split(' ').collect::<Vec<_>>());
        assert!(
            output.code == Some(1) && output.stdout.replace('\n', " ").contains(reason),
            "{}",
            output.stdout
        );
    }
}

/// The election timeout is shorter than a round trip of 90 ms.
#[test]
#[ignore = "long: run by .ci/all"]
fn a_cluster_that_does_not_work_without_faults_survives_nothing() {
    let settings = "--set heartbeat-interval=10 --set election-timeout=70";
    let latency = "--set network.latency={kind='constant',value='45ms'}";
    let result =
        json_of("", &format!("tune etcd-raft --nodes 3 --in {QUIET} {latency} {settings}"));
    let answer = result["answer"].as_str().expect("a text");
    assert!(
        answer.starts_with("Your settings fail the trials")
            && answer.contains("there was no leader for"),
        "{answer}"
    );
    assert!(
        result["recommendation"].is_null()
            && number(&result["current"]["survives_outage_s"]) == 0.0,
        "{result}"
    );
}

/// The followers notice that the leader was gone only when it is back. The fault hits the leader in
/// a third of the runs.
#[test]
#[ignore = "long: run by .ci/all"]
fn short_crashes_of_a_random_node_do_not_hide_the_detection_time() {
    let scenario = "cluster.nodes = 3\ndetector = { kind = 'timeout', timeout = '4500ms' }\n\
        topology = { kind = 'leader', interval = '1s', election_timeout = ['3s', '6s'], pre_vote = \
        true, candidate = 'highest' }\n\
        faults = [{ kind = 'crash', nodes = 'random:1', mtbf = '10m', for = { kind = 'uniform', \
        min = '300ms', max = '1400ms' } },{ kind = 'slow', nodes = 'n2', at = '0s', added_delay = \
        '20ms' }]";
    let review = &json_of(scenario, &format!("tune - --in {QUIET} --set duration=1s"))["current"];
    assert!(number(&review["detection"]["value"]).is_finite(), "{review}");
}

#[test]
fn tune_names_a_change_that_is_not_in_a_parameter_of_the_system() {
    // With another kind of detector, the preset no longer has the parameters of its system.
    let own_detector = "--set detector=misses --set detector.misses=9";
    let result =
        json_of("", &format!("tune vrrp --nodes 4 --in {QUIET} {own_detector} --detect 5s"));
    assert!(
        result["answer"].as_str().is_some_and(|text| text.starts_with("Use a timeout of 4")),
        "{result}"
    );
}

#[test]
#[ignore = "long: run by .ci/all"]
fn two_spellings_of_one_setting_get_the_same_advice() {
    // An option cannot give the key beside a goal, but a copy of the preset can.
    let preset = include_str!("../../../scenarios/systems/cassandra.toml");
    let copy = preset.replace("threshold = 8.0", "threshold = 12.0");
    let [by_parameter, by_key] =
        [(preset, " --set phi_convict_threshold=12"), (&copy, "")].map(|(scenario, setting)| {
            let result =
                json_of(scenario, &format!("tune - --nodes 3 --in {QUIET} --detect 15s{setting}"));
            assert_eq!(
                result["recommendation"]["misses"],
                serde_json::json!([]),
                "{setting}: {result}"
            );
            (result["answer"].clone(), number(&result["recommendation"]["detection"]["value"]))
        });
    assert!(
        by_parameter.0 == by_key.0 && (by_parameter.1 / by_key.1 - 1.0).abs() < 0.2,
        "{by_parameter:?} {by_key:?}"
    );
}

#[test]
fn one_node_of_many_that_is_always_marked_down_is_a_cluster_that_does_not_work() {
    let scenario = format!(
        "cluster.nodes = 100\n{MONITOR}\nnetwork.links = [{{ from = 'n7', to = 'm0', loss = 1.0 }}]"
    );
    let result = json_of(&scenario, &format!("tune - --in {QUIET}"));
    assert!(
        result["answer"]
            .as_str()
            .is_some_and(|text| text.starts_with("Your settings fail the trials")),
        "{result}"
    );
}
