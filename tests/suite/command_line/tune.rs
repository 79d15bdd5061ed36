//! `hbsim tune`

use std::fs;

use serde_json::{Value, json};

use crate::program::{ProgramOutput, hbsim, hbsim_ok, scratch, utf8};

fn tune(arguments: &str) -> ProgramOutput {
    hbsim(&format!("tune {arguments}").split(' ').collect::<Vec<_>>())
}

/// The result as JSON. The exit code must be 0 exactly if it has a recommendation.
fn result(arguments: &str) -> Value {
    let output = tune(&format!("{arguments} --format json"));
    let result: Value = serde_json::from_str(&output.stdout).expect(&output.stderr);
    assert_eq!(output.code, Some(result["recommendation"].is_null().into()), "{arguments}");
    assert_ne!(result["recommendation"].is_null(), result["best"].is_null(), "{arguments}");
    result
}

#[test]
fn a_recommendation_has_settings_to_paste_and_limits_that_meet_the_goals() {
    let result = result("kafka-consumer --detect 45s --false-positives 1/month");
    assert_eq!(result["conditions"], "in a cloud zone");
    let recommendation = &result["recommendation"];
    assert_eq!([&recommendation["interval"], &recommendation["timeout"]], ["17s", "45s"]);
    assert!(recommendation["settings"].to_string().contains("session.timeout.ms=45000"));
    for (goal, text, limit) in [("detection", "p99 < 45s", 45.0), ("false_positives", "< 1/month", 1.0)] {
        let [low, value, high] = ["low", "value", "high"].map(|key| recommendation[goal][key].as_f64());
        assert!([Some(0.0), low, value, high, Some(limit)].is_sorted(), "{recommendation}");
        assert_eq!(
            (&recommendation[goal]["goal"], &recommendation[goal]["met"]),
            (&json!(text), &json!(true))
        );
    }
}

#[test]
fn without_a_recommendation_the_missed_goal_and_a_way_out_are_named() {
    let tune = |detect: f64| result(&format!("kubernetes-node --detect {detect}s --false-positives 1/week"));
    let impossible = tune(30.0);
    assert_eq!(impossible["best"]["misses"], json!(["false_positives"]));
    assert_eq!(impossible["best"]["causes"][0]["name"], "host updates");
    let slower = impossible["slower"]["detection"]["high"].as_f64().expect("a slower setting");
    assert!(tune(slower.ceil())["recommendation"].is_object());
}

#[test]
fn goals_that_are_not_shown_are_not_met() {
    for (arguments, reason) in [
        (
            "monitor-dies --detect 16s --over detector.misses=3,4 --nodes 50 --replications 4",
            "of the crashes are never detected",
        ),
        (
            "first --detect 10s --nodes 50 --replications 4 --set faults.0.for=1ms --over topology.interval=1s",
            "100 % of the crashes",
        ),
        (
            "first --false-positives 1/day --set topology.capacity.per_message=1s --nodes 30",
            "than the monitor can process",
        ),
        (
            "first --detect 10s --false-positives 1/day --set network.loss=1.0 --over topology.interval=1s",
            "heartbeats in a row",
        ),
        ("swim --nodes 10 --detect max<1m --over topology.interval=1s", "no simulation shows a maximum"),
        ("kubernetes-node --detect 30s --false-positives 1/week", "HTTP/2"),
        ("kubernetes-node --detect 2s", "The fastest setting that was found needs"),
    ] {
        let output = tune(arguments);
        let text = output.stdout.replace('\n', " ");
        assert!(
            output.code == Some(1) && text.starts_with("No ") && text.contains(reason),
            "{arguments}\n{text}{}",
            output.stderr
        );
    }
}

#[test]
fn options_choose_what_is_varied() {
    for (options, interval, timeout) in [
        ("--detect 10s", "4.9s", "9.9s"),
        ("--detect 10s --set topology.interval=2s", "2s", "9.9s"),
        ("--detect 10s --set detector.timeout=6s", "2.9s", "6s"),
        ("--detect 10s --over topology.interval=1s..3s,detector.timeout=5s,7s,11s", "3s", "7s"),
        ("--false-positives 1/month", "1s", "2.02s"),
    ] {
        let result = result(&format!("measured-network --in quiet {options}"));
        assert_eq!(
            [&result["recommendation"]["interval"], &result["recommendation"]["timeout"]],
            [interval, timeout],
            "{options}"
        );
    }
}

#[test]
fn the_recommended_scenario_can_be_run() {
    let out = scratch("tune-out").join("found");
    let output =
        hbsim_ok(&["tune", "kafka-consumer", "--detect", "45s", "--format", "json", "--out", utf8(&out)]);
    assert_eq!(fs::read_to_string(out.join("result.json")).expect("the result"), output.stdout);
    let goal = "expect=[{metric='detection_s_p50',above='30s',below='38s'}]";
    hbsim_ok(&["run", utf8(&out.join("recommended.toml")), "--set", goal]);
}

#[test]
fn simulated_results_do_not_depend_on_the_threads() {
    let [one, two] =
        [1, 2].map(|threads| result(&format!("cassandra --nodes 6 --detect 30s --threads {threads}")));
    assert_eq!(one, two);
}

#[test]
fn invalid_searches_are_rejected() {
    for (arguments, message) in [
        ("first", "--detect"),
        ("first --detect 9s --over topology.interval", "`=` is missing"),
        ("first --detect 9s --over topology.interval=1s..soon", "`soon` is not a value of topology.interval"),
        ("first --detect 9s --over detector.mises=2,3", "did you mean `misses`?"),
        (
            "first --detect 9s --over detector.misses=2,3 --over detector.margin=1s",
            "detector.misses is varied already",
        ),
    ] {
        let output = tune(arguments);
        assert!(output.code == Some(2) && output.stderr.contains(message), "{arguments}\n{}", output.stderr);
    }
}

#[test]
fn events_of_a_log_that_come_close_together_are_not_averaged_away() {
    let pings = |is_lost: fn(u32) -> bool| -> String {
        let reply = |number| {
            format!(
                "[{}.000500] 64 bytes from 192.0.2.1: icmp_seq={number} ttl=57 time=0.5 ms\n",
                1_700_000_000 + number
            )
        };
        (1..40_000).filter(|number| !is_lost(*number)).map(reply).collect()
    };
    let pauses = |distance: f64| -> String {
        let pause = |end: f64| {
            format!("[{end:.3}s][info][gc] GC(1) Pause Full (Allocation Failure) 9M->8M(9M) 4000.000ms\n")
        };
        (0..6).map(|number| 100.0 + distance * f64::from(number)).chain([40_000.0]).map(pause).collect()
    };
    let file = scratch("tune-close-events").join("log");
    for (arguments, spread, close) in [
        (
            "measured-network --detect 10s --ping",
            pings(|n| n % 1300 == 0),
            pings(|n| n % 120 == 0 && n < 3700),
        ),
        (
            "measured-network --detect 10s --ping",
            pings(|n| n % 7000 == 0),
            pings(|n| n % 3 == 0 && n / 15 == 9),
        ),
        ("measured-network --detect 10s --gc", pauses(1000.0), pauses(4.001)),
        ("kubernetes-liveness --detect 20s --gc", pauses(1000.0), pauses(4.05)),
    ] {
        let [spread, close] = [spread, close].map(|log| {
            fs::write(&file, log).expect("the log can be written");
            let result = result(&format!("--nodes 60 --false-positives 1/year {arguments} {}", utf8(&file)));
            let interval = result["recommendation"]["interval"].as_str().unwrap_or("0s");
            interval.parse::<hbsim::Span>().expect("a duration")
        });
        assert!(close < spread, "{arguments}: intervals of {close} and {spread}");
    }
}
