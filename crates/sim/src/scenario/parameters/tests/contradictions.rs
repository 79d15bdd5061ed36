//! The warning that the keys of a scenario are not those of its parameters. It must never come with
//! a system's own settings, and always before a false line of configuration.

use std::collections::BTreeSet;

use hbsim_base::config::Document;
use hbsim_base::config::formula::{FormulaValue, PathLookup};
use hbsim_base::units::Span;
use hbsim_test_support::built_in;
use toml::Value;

use super::read;
use crate::scenario::{Parameter, Scenario};

/// Most of these give odd values, so that formulas have to round.
const FACTORS: [f64; 8] = [0.0, 0.013, 0.37, 0.5, 0.9, 1.3, 2.0, 7.7];

fn has_warning(scenario: &Scenario) -> bool {
    scenario.warnings().iter().any(|text| text.contains("is not what you get by setting"))
}

/// An argument of `--set` for each of the [`FACTORS`], or for each word of the parameter.
fn choices(parameter: &Parameter) -> Vec<String> {
    /// For a parameter that is off by default.
    const USUAL_VALUE: f64 = 1000.0;

    let name = parameter.name_in_formulas();
    if !parameter.words.is_empty() {
        return parameter.words.iter().map(|one| format!("{name}={}", one.names[0].0)).collect();
    }
    let usual = if parameter.default == 0.0 { USUAL_VALUE } else { parameter.default };
    let step = if parameter.written_unit().is_empty() { parameter.step } else { 0.001 };
    let choice = |factor: f64| {
        let value = libm::round(factor * usual / step) * step;
        format!("{name}={}", value.max(parameter.min.unwrap_or(step)))
    };
    FACTORS.map(choice).into()
}

/// Each value of each parameter alone, in some pairs, and beside values of all others.
fn own_settings(parameters: &[Parameter]) -> BTreeSet<String> {
    let all_choices = Vec::from_iter(parameters.iter().map(choices));
    let mut settings = BTreeSet::from_iter(all_choices.concat());

    // Each parameter goes through its values at another pace, so that they meet in many ways.
    for round in 0..2 * FACTORS.len() {
        let mut chosen = Vec::new();
        for (position, choices) in all_choices.iter().enumerate() {
            chosen.push(choices[(round + position * (round / 2)) % choices.len()].as_str());
        }
        settings.extend(chosen.windows(2).map(|pair| pair.join(" ")));
        settings.insert(chosen.join(" "));
        settings.insert(format!("{} cluster.nodes=7", chosen.join(" ")));
    }
    settings
}

#[test]
fn the_settings_of_a_system_never_cause_the_warning() {
    for system in built_in::systems() {
        let unchanged = read(system.path, "").expect(system.path);
        assert!(!has_warning(&unchanged), "{}", system.path);

        let mut valid = 0;
        for settings in own_settings(&unchanged.parameters) {
            let Ok(scenario) = read(system.path, &settings) else { continue };
            valid += 1;
            assert!(!has_warning(&scenario), "{} {settings}", system.path);

            // Results and recommendations are stored as keys, without the settings that gave them.
            let stored =
                Scenario::read(&scenario.to_document().expect(&settings)).expect(&settings);
            assert!(!has_warning(&stored), "{} {settings}, stored", system.path);
        }
        assert!(valid > unchanged.parameters.len(), "{}", system.path);
    }
}

/// The valid scenarios in which a key of a system has a multiple of its value. Each change is made
/// twice: with an option, and in a copy of the file.
fn with_changed_key(text: &str, key: &str) -> Vec<(String, Scenario)> {
    let unchanged = Document::parse("preset", text).expect("it is TOML");
    let mut scenarios = Vec::new();
    for factor in FACTORS {
        let change = match unchanged.at(key).and_then(|value| value.lookup(&[])) {
            Some(FormulaValue::Number(number)) => format!("{key}={}", factor * number),
            Some(FormulaValue::Duration(nanos)) => format!("{key}={:.0}ns", factor * nanos),
            _ => continue,
        };
        let mut with_option = unchanged.clone();
        with_option.set(&change).expect(&change);
        let copy = Document::parse("copy", &with_option.to_toml()).expect(&change);

        for (place, document) in [("option", with_option), ("copy", copy)] {
            if let Ok(scenario) = Scenario::read(&document) {
                scenarios.push((format!("{change} ({place})"), scenario));
            }
        }
    }
    scenarios
}

/// The settings of [`Scenario::lines_to_paste`], as arguments of `--set`.
fn named_settings(scenario: &Scenario) -> String {
    let mut settings = Vec::new();
    for parameter in &scenario.parameters {
        if let Some(value) = parameter.usable_value()
            && (parameter.role.is_some() || parameter.changed_value().is_some())
        {
            settings.push(format!("{}={}", parameter.name_in_formulas(), parameter.format(value)));
        }
    }
    settings.join(" ")
}

/// Whether two resolved scenarios, or parts of them, differ at most by rounding.
fn are_alike(one: &Value, other: &Value) -> bool {
    let number = |value: &Value| match value {
        Value::String(text) => text.parse().map(Span::seconds).ok(),
        _ => value.as_float(),
    };
    match (one, other) {
        (Value::Table(one), Value::Table(other)) => {
            one.keys().eq(other.keys()) && one.iter().all(|(key, one)| are_alike(one, &other[key]))
        }
        (Value::Array(one), Value::Array(other)) => {
            one.len() == other.len() && one.iter().zip(other).all(|(a, b)| are_alike(a, b))
        }
        _ => match (number(one), number(other)) {
            (Some(one), Some(other)) => (one - other).abs() <= 1e-6 * one.abs(),
            _ => one == other,
        },
    }
}

fn resolved_keys(scenario: &Scenario) -> Value {
    Value::Table(scenario.to_resolved_toml().expect("it can be written").parse().expect("TOML"))
}

#[test]
fn a_changed_key_causes_the_warning_unless_the_named_settings_give_the_same_keys() {
    let mut false_settings = Vec::new();
    let mut warned = 0;
    let mut compared = 0;
    for system in built_in::systems() {
        let parameters = read(system.path, "").expect(system.path).parameters;
        for key in BTreeSet::from_iter(parameters.iter().flat_map(Parameter::keys)) {
            // `inter` also sets this key, and an option takes precedence without a warning.
            if system.name() == "haproxy" && key == "topology.probe_timeout" {
                continue;
            }
            for (change, scenario) in with_changed_key(system.text, key) {
                if has_warning(&scenario) {
                    warned += 1;
                    continue;
                }
                // `run` names no settings then. That happens if the key amounts to 2.5 retries.
                if scenario.changed_parameters().is_empty() {
                    continue;
                }

                let settings = named_settings(&scenario);
                // The system can refuse them.
                let Ok(pasted) = read(system.path, &settings) else { continue };
                compared += 1;
                if !are_alike(&resolved_keys(&scenario), &resolved_keys(&pasted)) {
                    false_settings.push(format!("{} {change}: {settings}", system.name()));
                }
            }
        }
    }

    // etcd rounds this setting down to whole ticks, which gives 900 ms. There is no warning, because
    // the option is also a dependent key.
    let rounded = "etcd-raft topology.election_timeout.0=810000000ns (option): \
        heartbeat-interval=100 election-timeout=1090";
    false_settings.retain(|case| case != rounded);
    assert!(false_settings.is_empty(), "{}", false_settings.join("\n"));
    assert!(warned > 100 && compared > 100, "{warned} warned, {compared} compared");
}
