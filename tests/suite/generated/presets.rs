//! From random settings of a real system, `hbsim tune` finds a change whenever a single parameter
//! meets the goal. Its answer is short, and plain runs confirm it.

use std::fs;

use hbsim::built_in;
use hbsim_test_support::generated::Generated;
use hbsim_test_support::slice::slice;
use serde_json::{Value, json};

use super::promises::{Recommendation, assert_most_are_kept};
use crate::program::{hbsim_with_input, scratch, utf8};

/// A goal is this much easier than what the changed setting delivers, because `tune` only tries
/// round values.
const SLACK: f64 = 1.15;
const MAX_LINES: usize = 42;

#[test]
#[ignore = "long: run by .ci/all"]
fn a_goal_that_one_changed_parameter_meets_gets_a_recommendation_that_holds() {
    assert!(check(systems().filter(|(_, system)| system.name() == "aws-target")) > 0);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_same_holds_for_all_other_systems() {
    let goals = check(slice(2, systems().filter(|(_, system)| system.name() != "aws-target")));
    assert!(goals > 0);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn plain_runs_keep_the_promises_of_a_review_of_each_system() {
    let mut by_system = Vec::new();
    for (seed, system) in slice(8, systems()) {
        let generated = Generated::of_preset(system.text, seed);
        let json = tune("review", &generated, &[]).1["recommendation"].clone();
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

/// The answer as text and as JSON. Tests run at the same time, so each needs its own `folder`.
fn tune(folder: &str, generated: &Generated, goal: &[&str]) -> (String, Value) {
    let out = scratch(&format!("tune-{folder}-{}", generated.seed())).join("out");
    let output =
        hbsim_with_input(&generated.text(), &[&["tune", "-", "--out", utf8(&out)], goal].concat());
    let result = fs::read_to_string(out.join("result.json")).expect(&output.stderr);
    (output.stdout, serde_json::from_str(&result).expect("JSON"))
}

/// The goals that the changed settings meet without a warning, and the current ones miss.
fn goals_between(current: &Value, changed: &Value) -> Vec<String> {
    if changed["recommendation"]["warnings"] != json!([]) {
        return Vec::new();
    }
    let seconds = |value: &Value| value.as_f64().unwrap_or(f64::INFINITY);
    let [before, after] =
        [current, changed].map(|review| seconds(&review["current"]["detection"]["high"]));
    let mut goals =
        Vec::from_iter((SLACK * after < before).then(|| format!("--detect={:.3}s", SLACK * after)));
    for (goal, kinds) in [("", &["stall", "pause", "outage"][..]), ("stall ", &["stall"])] {
        let survived = |review: &Value| {
            let of_kinds =
                kinds.iter().map(|kind| seconds(&review["current"][format!("survives_{kind}_s")]));
            of_kinds.fold(f64::INFINITY, f64::min)
        };
        let before = survived(current);
        let after = survived(changed) / SLACK;
        goals.extend(
            (after > before && after.is_finite()).then(|| format!("--survive={goal}{after:.3}s")),
        );
    }
    goals
}

/// Returns the number of goals.
fn check(systems: impl IntoIterator<Item = (u64, &'static built_in::BuiltIn)>) -> usize {
    let mut goals = 0;
    let mut failures = Vec::new();
    for (seed, system) in systems {
        let generated = Generated::of_preset(system.text, seed);
        let (_, review) = tune("goals", &generated, &[]);
        for changed in generated.with_each_parameter_changed() {
            for goal in goals_between(&review, &tune("goals", &changed, &[]).1) {
                goals += 1;
                let (text, result) = tune("goals", &generated, &[&goal]);
                let recommendation = Some(result["recommendation"].clone())
                    .filter(Value::is_object)
                    .map(|json| Recommendation { generated: generated.clone(), json });
                let problem = match recommendation.map(|found| found.try_times()) {
                    None => Some("has no recommendation".to_owned()),
                    Some(_) if text.lines().count() > MAX_LINES => {
                        Some("has too many lines".to_owned())
                    }
                    Some(promises) => {
                        promises.into_iter().find(|one| !one.is_kept).map(|one| one.what)
                    }
                };
                let [now, better] =
                    [&generated, &changed].map(|one| one.scenario.lines_to_paste().join("; "));
                failures.extend(problem.map(|problem| {
                    format!("{goal}: {problem}\nfrom: {now}\nmet by: {better}\n{text}")
                }));
            }
        }
    }
    assert!(failures.is_empty(), "{} of {goals} goals:\n{}", failures.len(), failures.join("\n"));
    goals
}
