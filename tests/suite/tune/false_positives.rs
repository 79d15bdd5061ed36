//! The false positives that `tune` reports are counted, as in a plain run.

use std::fs;

use serde_json::Value;

use crate::helpers::program::{hbsim_with_input, scratch, utf8};
use crate::helpers::standard_input::{MONITOR, json, number, text};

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
        (pauses_that_meet, "- --in quiet", "--survive 3s", "- --in quiet", 60.0),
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
