//! `hbsim tune` finds a setting whenever changing a single parameter of a real system meets the goal.

use hbsim::internals::built_in;
use serde_json::{Value, json};

use crate::program::hbsim;

/// The changes of a parameter, as multiples of its default.
const FACTORS: [f64; 2] = [0.5, 3.0];
/// A goal is this much easier than what the changed setting delivers, because `tune` only tries round values.
const SLACK: f64 = 1.15;

#[test]
fn a_goal_that_one_changed_parameter_meets_gets_a_recommendation() {
    check(|system| system == "aws-target");
}

#[test]
#[ignore = "long: run by .ci/nightly"]
fn the_same_holds_for_all_other_systems() {
    check(|system| system != "aws-target");
}

/// `None` if the system refuses the settings.
fn tune(system: &str, options: &[&str]) -> Option<Value> {
    let output =
        hbsim(&[&["tune", system, "--nodes", "5", "--in", "quiet", "--format", "json"], options].concat());
    serde_json::from_str(&output.stdout).ok()
}

/// A review does not warn of too few heartbeats, but a search does. Then it offers its setting as an option.
fn finds_setting(result: &Value) -> bool {
    let option = &result["excluded"];
    let lacks_only_heartbeats = option["warnings"] == json!(["the timeout covers fewer than 3 heartbeats"]);
    result["recommendation"].is_object() || lacks_only_heartbeats && option["misses"] == json!([])
}

/// Arguments for `--set`, each of which changes one parameter of a system.
fn changes(text: &str) -> Vec<String> {
    let scenario: toml::Table = text.parse().expect("TOML");
    let number = |value: &toml::Value| value.as_float().or(value.as_integer().map(|whole| whole as f64));
    let of_parameter = |parameter: &toml::Value| {
        let (name, default) =
            (parameter["name"].as_str().expect("a name"), number(&parameter["default"]).expect("a number"));
        FACTORS.map(|factor| format!("{name}={}", (factor * default).ceil()))
    };
    scenario
        .get("parameters")
        .and_then(toml::Value::as_array)
        .into_iter()
        .flatten()
        .flat_map(of_parameter)
        .collect()
}

fn check(is_checked: fn(&str) -> bool) {
    let (mut goals_with_change, mut failures) = (0, Vec::new());
    for system in
        built_in::all_scenarios().filter(|one| one.path.starts_with("systems/") && is_checked(one.name()))
    {
        let Some(default) = tune(system.name(), &[]) else { continue };
        let figures = |review: &Value| {
            let survived = ["survives_pause_s", "survives_outage_s"]
                .map(|key| review["current"][key].as_f64().unwrap_or(f64::INFINITY));
            (
                review["current"]["detection"]["high"].as_f64().unwrap_or(f64::INFINITY),
                survived[0].min(survived[1]),
            )
        };
        let (usual_detection, usual_survival) = figures(&default);
        for change in changes(system.text) {
            let Some(review) = tune(system.name(), &["--set", &change]) else { continue };
            if review["recommendation"]["warnings"].as_array().is_none_or(|warnings| !warnings.is_empty()) {
                continue;
            }
            let (detection, survival) = figures(&review);
            let (detection, survival) = (detection * SLACK, survival / SLACK);
            let faster = (detection < usual_detection).then(|| format!("--detect={detection:.3}s"));
            let safer = (survival > usual_survival && survival.is_finite())
                .then(|| format!("--survive={survival:.3}s"));
            for goal in faster.into_iter().chain(safer) {
                goals_with_change += 1;
                if !finds_setting(&tune(system.name(), &[&goal]).expect("an answer")) {
                    failures.push(format!("{} {goal}, although {change} meets it", system.name()));
                }
            }
        }
    }
    assert!(goals_with_change > 0 && failures.is_empty(), "{goals_with_change} goals: {failures:#?}");
}
