//! Every number of false positives is a count. Most of these scenarios once got an estimate that a
//! plain run contradicted.

use std::assert_matches;
use std::fs;

use serde_json::Value;

use crate::helpers::program::{hbsim_with_input, scratch, utf8};

const MONITOR: &str = "topology = { kind = 'centralized', interval = '1s' }
    detector = { kind = 'timeout', timeout = '3s' }";

/// The text of a command in one line. The scenario is on standard input.
fn text(scenario: &str, command: &str) -> String {
    let output = hbsim_with_input(scenario, &Vec::from_iter(command.split(' ')));
    assert_matches!(output.code, Some(0 | 1), "{command}\n{}", output.stderr);
    Vec::from_iter(output.stdout.split_whitespace()).join(" ")
}

fn json(scenario: &str, command: &str) -> Value {
    serde_json::from_str(&text(scenario, &format!("{command} --format json"))).expect("JSON")
}

fn number(value: &Value) -> f64 {
    value.as_f64().expect("a number")
}

/// The longer timeout once seemed to have a thousand times as many false positives.
#[test]
fn a_sweep_in_conditions_shows_what_its_runs_have_counted() {
    let world = "bfd --in wan --nodes 10 --set faults=[] --set latency=40ms --set duration=5d \
                 --replications 2";
    let rows = json("", &format!("sweep {world} --sweep detect-multiplier=3,10"));

    let [short, long] = [0, 1].map(|row| number(&rows[row]["false_positives"]));
    assert!(0.0 < long && long < short, "{rows}");
    // The preset does not measure the first 5 s of a run.
    let days = 2.0 * (5.0 - 5.0 / 86_400.0);
    for (row, count) in [(0, short), (1, long)] {
        let per_day = number(&rows[row]["false_positives_per_day"]);
        assert!((per_day * days / count - 1.0).abs() < 1e-8, "{rows}");
    }
}

#[test]
fn the_suggested_duration_is_long_enough_for_the_fault() {
    for (fault, name, duration) in [
        ("kind = 'pause', nodes = 'each', mtbf = '10m', for = '9s'", "", ""),
        ("kind = 'pause', nodes = 'n0', at = '1m', for = '9s'", "", ""),
        ("kind = 'pause', nodes = 'n0', every = '4m', for = '9s'", "", ""),
        ("kind = 'pause', nodes = 'each', mtbf = '1d', for = '9s'", "the pause", "2h"),
        ("kind = 'pause', nodes = 'm0', mtbf = '1d', for = '9s'", "the pause", "8h"),
        ("kind = 'partition', isolate = 'switch', mtbf = '1d', for = '9s'", "the partition", "8h"),
        ("kind = 'partition', isolate = 'n0..n2', mtbf = '1d', for = '9s'", "the partition", "8h"),
        (
            "kind = 'partition', groups = ['n0', 'm0'], mtbf = '1d', for = '9s'",
            "the partition",
            "8h",
        ),
        ("kind = 'partition', isolate = 'each', mtbf = '1d'", "the partition", "2h"),
        ("kind = 'crash', nodes = 'each', mtbf = '1d'", "the crash", "2h"),
        ("kind = 'crash', nodes = 'each', mtbf = '1d', for = '9s'", "the crash", "2h"),
        // Every run has this pause, but far more often than once a day.
        ("kind = 'pause', nodes = 'n0', at = '1m', every = '1d', for = '9s'", "the pause", "3d"),
        (
            "kind = 'replay', nodes = 'each', period = '1d', events = [{ kind = 'pause', at = \
             '1h', for = '9s' }]",
            "each event of the replay",
            "2h",
        ),
    ] {
        let scenario =
            format!("cluster.nodes = 4\nreplications = 10\n{MONITOR}\nfaults = [{{ {fault} }}]");
        let answer = text(&scenario, "run -");
        if name.is_empty() {
            assert!(!answer.contains("too short"), "{fault}: {answer}");
            continue;
        }

        let sentence = format!(
            "too short for {name} in faults.0 to occur a few times; with as many runs, that needs duration={duration}."
        );
        assert!(answer.contains(&sentence), "{fault}: {answer}");
        let longer = text(&scenario, &format!("run - --set duration={duration}"));
        assert!(!longer.contains("too short"), "{fault}: {longer}");
    }
}

/// No false positive in 1.4 node-days still allows two in a node-day.
#[test]
fn a_goal_for_a_rate_is_only_met_once_the_count_is_long_enough() {
    let scenario = format!(
        "conditions = 'rack'\ncluster.nodes = 20\nreplications = 10\n{MONITOR}\n\
         expect = [{{ metric = 'false_positives_per_node_day', below = 0.5 }}]"
    );
    for (duration, code) in [("10m", 1), ("3h", 0)] {
        let duration = format!("duration={duration}");
        let output = hbsim_with_input(&scenario, &["run", "-", "--set", &duration]);
        assert_eq!(output.code, Some(code), "{}{}", output.stdout, output.stderr);
    }
}

/// Half of the heartbeats are a little later than the one before.
#[test]
fn tune_says_first_that_a_cluster_has_false_positives_without_any_fault() {
    let scenario = "cluster.nodes = 1
        topology = { kind = 'centralized', interval = '60s' }
        detector = { kind = 'timeout', timeout = '60s' }";
    let counted = &json(scenario, "run - --set conditions=zone")[0]["false_positives"];

    for goal in ["", " --detect 2m"] {
        let result = json(scenario, &format!("tune -{goal}"));
        let answer = result["answer"].as_str().expect("a text");
        assert!(answer.contains(&format!("settings had {counted} false positives")), "{answer}");
        assert!(!answer.contains("Keep your settings"), "{answer}");
        for key in ["survives_pause_s", "survives_stall_s", "survives_outage_s"] {
            assert!(result["current"][key].as_f64().is_some_and(|length| length < 3.0), "{result}");
        }
    }
}

/// Each of these has false positives that its own duration is too short for. `tune` once promised
/// less than one in 100 years.
#[test]
#[ignore = "long: run by .ci/all"]
fn tune_claims_no_more_than_it_has_counted() {
    let pauses_that_meet = "cluster.nodes = 5
        detector = { kind = 'timeout', timeout = '6.5s' }
        topology = { kind = 'lease', interval = '1s', renew_deadline = '5.3s' }
        faults = [{ kind = 'pause', nodes = 'everybody', mtbf = '5m', for = { kind = 'uniform', \
        min = '1.8s', max = '3.6s' } }]";
    let two_monitors = "cluster.nodes = 100
        network.loss = 0.005
        detector = { kind = 'timeout', timeout = '3s' }
        topology = { kind = 'centralized', monitors = 2, interval = '1s' }";

    // The log has an outage of 3 s about every ten minutes. Elsewhere, two of them can meet.
    let log = scratch("counting-log").join("ping.log");
    let is_lost =
        |number: u32| (300..303).contains(&(number % 997)) || (7..10).contains(&(number % 1499));
    let reply = |number| format!("64 bytes from h: icmp_seq={number} time=1 ms\n");
    let replies: String = (1..43_200).filter(|number| !is_lost(*number)).map(reply).collect();
    fs::write(&log, replies).expect("the log can be written");
    let logged = format!("measured-network --nodes 60 --in quiet --ping {}", utf8(&log));
    let outages_that_meet = "measured-network --nodes 60 --in quiet --set \
        faults=[{kind='partition',isolate='each',mtbf='10m',for='3s'}]";

    for (scenario, world, goal, real_world, days) in [
        (pauses_that_meet, "- --in quiet", "--detect 15s", "- --in quiet", 60.0),
        (two_monitors, "- --set conditions=quiet", "--detect 15s", "- --set conditions=quiet", 5.0),
        ("", &logged, "--detect 8s", outages_that_meet, 2.0),
    ] {
        let command = format!("tune {world} {goal}");
        let claim = &json(scenario, &command)["recommendation"];
        let changes = claim["set"].as_array().expect("a list").iter();
        let changes: String =
            changes.map(|change| format!(" --set {}", change.as_str().expect("a text"))).collect();

        let plain = format!("run {world}{changes} --replications 1 --all-columns");
        let same_run = &json(scenario, &plain)[0];
        for key in ["false_positives", "false_positives_high"] {
            assert_eq!(claim[key], same_run[key], "{command}");
        }

        let limit_per_day =
            86_400.0 * number(&claim["false_positives_high"]) / number(&claim["simulated_s"]);
        let long = format!("run {real_world}{changes} --replications 1 --set duration={days}d");
        let per_day = number(&json(scenario, &long)[0]["false_positives"]) / days;
        assert!(0.0 < per_day && per_day < limit_per_day, "{command}: {per_day} a day");

        let text = text(scenario, &command);
        assert!(!text.contains("year") && !text.contains("month"), "{text}");
    }
}

/// With 3 % loss, two heartbeats in a row are often lost.
#[test]
fn tune_keeps_the_packet_loss_of_the_file() {
    let lossy = |keys| format!("cluster.nodes = 30\n{MONITOR}\n{keys}");
    let independent = lossy("network.loss = 0.03");
    let bursts = lossy("network.bursts = { mean_good = '90s', mean_bad = '3s' }");
    for (scenario, options, has_loss) in [
        (&independent, "", true),
        (&independent, " --in quiet", true),
        (&bursts, " --in rack", true),
        (&independent, " --in quiet --set network.loss=0", false),
    ] {
        let command = format!("tune - --set timeout=2.5s --format json{options}");
        let output = hbsim_with_input(scenario, &Vec::from_iter(command.split(' ')));
        let result: Value = serde_json::from_str(&output.stdout).expect(&output.stderr);
        let count = number(&result["current"]["false_positives"]);
        assert_eq!(count > 0.0, has_loss, "{command}: {count}");
        assert!(!output.stderr.contains("replace"), "{command}: {}", output.stderr);
    }
}

/// The first row of the sweep has the interval and the timeout that `tune` has chosen.
#[test]
#[cfg(unix)]
#[ignore = "long: run by .ci/all"]
fn the_sweep_that_tune_prints_counts_the_same_setting_for_longer() {
    use std::process::Command;

    use hbsim::Span;

    use crate::helpers::program::run;

    for question in [
        "kafka-consumer --nodes 4 --detect 40s",
        "kubernetes-leader-election --survive outage=60s",
        "haproxy --nodes 3 --in rack --detect 10s",
        "first --nodes 30 --detect 10s",
        "first --nodes 30 --set misses=5",
        "lossy-network --nodes 100 --in zone --set timeout=7s --detect 5s",
        "swim --nodes 8",
        "leader --nodes 3 --survive 500ms",
        "measured-network --nodes 20 --gc scenarios/measured/gc.log --detect 1m",
    ] {
        let command = format!("tune {question} --set duration=1h");
        let result = json("", &command);
        let sweep = result["sweep"].as_str().expect("a command");
        // Crashes are only examples. But the consumer also stalls again and again, and that stays.
        assert_eq!(sweep.contains(r#""faults=[]""#), !question.starts_with("kafka"), "{sweep}");

        // With the crashes, the duration and the one run of `tune`, it has the same count.
        let duration = sweep.split(' ').find(|word| word.starts_with("duration="));
        let script = sweep
            .replacen("hbsim", "\"$0\"", 1)
            .replace(duration.expect("it has a duration"), "duration=1h")
            .replace(r#" --set "faults=[]""#, "")
            .replace("--replications 10", "--replications 1 --format json");
        let output = run(Command::new("sh").args(["-c", &script, env!("CARGO_BIN_EXE_hbsim")]));
        let rows: Value = serde_json::from_str(&output.stdout).expect(&output.stderr);

        let has_advice = !result["recommendation"].is_null();
        let chosen = &result[if has_advice { "recommendation" } else { "current" }];
        assert_eq!(rows[0]["false_positives"], chosen["false_positives"], "{sweep}");
        for (column, key) in [("interval_s", "interval"), ("timeout_s", "timeout")] {
            let stated: Span = chosen[key].as_str().expect("a text").parse().expect("a duration");
            let swept = number(&rows[0][column]);
            assert!((swept / stated.seconds() - 1.0).abs() < 1e-3, "{key} is {swept} in {sweep}");
        }
    }
}
