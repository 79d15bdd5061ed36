//! `hbsim tune` for every real system, from its defaults and from random settings.

use std::fs;

use hbsim::built_in;
use hbsim_test_support::generated::Generated;
use hbsim_test_support::slice::slice;
use serde_json::{Value, json};

use super::promises::{Recommendation, assert_most_are_kept, promised_in};
use crate::helpers::program::{hbsim, hbsim_with_input, scratch, utf8};

const MAX_LINES: usize = 42;
/// The figures of a setting in JSON, each with a word of its heading in the table.
const COLUMNS: [(&str, &str); 6] = [
    ("survives_pause_s", "pause"),
    ("survives_outage_s", "outage"),
    ("survives_slow_s", "delay"),
    ("survives_start_s", "start"),
    ("harmful_takeovers", "monitor"),
    ("messages_per_s", "msg/s"),
];

#[test]
#[ignore = "long: run by .ci/all"]
fn both_goals_get_an_honest_answer_for_every_system() {
    let mut recommendations = 0;
    for (_, system) in systems() {
        let name = system.name();
        let ask = |goal: &str| {
            let out = scratch("tune-both-goals").join("out");
            let output = hbsim(&["tune", name, "--nodes=4", goal, "--out", utf8(&out)]);
            let json = fs::read_to_string(out.join("result.json")).expect(&output.stderr);
            (output, serde_json::from_str::<Value>(&json).expect("JSON"))
        };

        for goal in goals_beyond(&ask("--quiet").1["current"]) {
            let (output, answer) = ask(&goal);
            let text = &output.stdout;
            let [old, new] = [&answer["current"], &answer["recommendation"]];
            let has_lines = text.contains("\n    # ");
            assert_eq!([output.code == Some(0), has_lines], [new.is_object(); 2], "{text}");
            assert!(text.lines().count() <= MAX_LINES, "{text}");
            if new.is_null() {
                let reasons =
                    ["it is risky: ", "accepts no", "do not help", "Even with", "only reviews"];
                let headline = answer["answer"].as_str().expect("a text");
                assert!(reasons.iter().any(|reason| headline.contains(reason)), "{text}");
                continue;
            }

            recommendations += 1;
            assert_eq!([&new["misses"], &new["warnings"]], [&json!([]); 2], "{text}");
            let mut check = vec!["check", name, "--nodes=4", "--set=faults=[]"];
            let usual_warnings = hbsim(&check).stderr;
            for change in new["set"].as_array().expect("a list") {
                check.extend(["--set", change.as_str().expect("a text")]);
            }
            assert_eq!(hbsim(&check).stderr, usual_warnings, "{check:?}");

            assert!(text.contains("The price is"), "{text}");
            let table =
                String::from_iter(text.split("\n\n").filter(|part| part.contains("yours  ")));
            for (figure, heading) in COLUMNS {
                let (Some(old), Some(new)) = (old[figure].as_f64(), new[figure].as_f64()) else {
                    continue;
                };
                assert!(
                    (new - old).abs() <= 0.05 * old || table.contains(heading),
                    "{figure}: {text}"
                );
            }
        }
    }
    assert!(recommendations >= 80, "{recommendations}");
}

/// To detect a failure in half of the time, and to survive twice as long a fault. There are none for
/// a cluster that detects nothing, such as a tiny one of Eureka.
fn goals_beyond(review: &Value) -> Vec<String> {
    if review["detection"]["value"].is_null() {
        return Vec::new();
    }
    let seconds = |value: &Value| value.as_f64().expect("a time");
    let fault = if review["survives_outage_s"].as_f64() > Some(0.0) { "outage" } else { "pause" };
    vec![
        format!("--detect={:.2}s", seconds(&review["detection"]["value"]) / 2.0),
        format!("--survive={fault} {:.2}s", 2.0 * seconds(&review[format!("survives_{fault}_s")])),
    ]
}

#[test]
#[ignore = "long: run by .ci/all"]
fn plain_runs_keep_the_promises_of_a_recommendation_for_each_system() {
    let mut checked = 0;
    for (seed, system) in slice(4, systems()) {
        let generated = Generated::of_preset(system.text, seed);
        for goal in goals_beyond(&tune("goals", &generated, &[])["current"]) {
            let json = promised_in(&tune("goals", &generated, &[&goal]));
            if json.is_object() {
                for promise in (Recommendation { generated: generated.clone(), json }).try_times() {
                    let is_kept = promise.is_kept || promise.fails_by_chance;
                    assert!(is_kept, "{} {goal}: {}", system.name(), promise.what);
                    checked += 1;
                }
            }
        }
    }
    assert!(checked > 0);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn plain_runs_keep_the_promises_of_a_review_of_each_system() {
    let mut by_system = Vec::new();
    for (seed, system) in slice(8, systems()) {
        let generated = Generated::of_preset(system.text, seed);
        let json = promised_in(&tune("review", &generated, &[]));
        if json.is_object() {
            by_system.push(Recommendation { generated, json }.try_times());
        }
    }
    assert_most_are_kept(&by_system);
}

/// Each system with its seed.
fn systems() -> impl Iterator<Item = (u64, &'static built_in::BuiltIn)> {
    (0..).zip(built_in::all_scenarios().filter(|one| one.path.starts_with("systems/")))
}

/// The answer as JSON. Tests run at the same time, so each needs its own `folder`.
fn tune(folder: &str, generated: &Generated, goal: &[&str]) -> Value {
    let out = scratch(&format!("tune-{folder}-{}", generated.seed())).join("out");
    let output =
        hbsim_with_input(&generated.text(), &[&["tune", "-", "--out", utf8(&out)], goal].concat());
    let result = fs::read_to_string(out.join("result.json")).expect(&output.stderr);
    serde_json::from_str(&result).expect("JSON")
}
