//! Keys that contradict the settings of a real system. Options cannot give both. Otherwise there is
//! a warning, which must never come with a system's own settings, and always before a false line of
//! configuration.

use std::collections::BTreeSet;

use hbsim_base::config::formula::{FormulaValue, PathLookup};
use hbsim_base::config::{Assignment, Document};
use hbsim_base::units::Span;
use hbsim_test_support::built_in;
use toml::Value;

use super::read;
use crate::scenario::real_system::parameters::NODES;
use crate::scenario::{Parameter, Scenario, is_within, set_from_argument};
use crate::sweep::Sweep;

/// Most of these give odd values, so that formulas have to round.
const FACTORS: [f64; 8] = [0.0, 0.013, 0.37, 0.5, 0.9, 1.3, 2.0, 7.7];

fn has_warning(scenario: &Scenario) -> bool {
    let is_contradiction = |text: &String| {
        text.contains("not what you get by setting") || text.contains("cannot tell the value of")
    };
    scenario.warnings().iter().any(is_contradiction)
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
        for settings in own_settings(&unchanged.real_system.parameters) {
            let Ok(scenario) = read(system.path, &settings) else { continue };
            valid += 1;
            assert!(!has_warning(&scenario), "{} {settings}", system.path);

            // Results and recommendations are stored as keys, without the settings that gave them.
            let stored =
                Scenario::read(&scenario.to_document().expect(&settings)).expect(&settings);
            assert!(!has_warning(&stored), "{} {settings}, stored", system.path);
        }
        assert!(valid > unchanged.real_system.parameters.len(), "{}", system.path);
    }
}

/// The keys that the settings of a system stand for or set. Redis Cluster also has a key in `sets`
/// that only follows the number of nodes.
fn keys_of_settings(parameters: &[Parameter]) -> BTreeSet<&str> {
    let mut keys = BTreeSet::new();
    for parameter in parameters {
        keys.extend(parameter.equals.paths.iter().map(|path| path.name.as_str()));
        for dependent in &parameter.sets {
            let mut paths = dependent.formulas().flat_map(|formula| &formula.paths);
            if paths.any(|path| path.name != NODES) {
                keys.insert(&dependent.key);
            }
        }
    }
    keys
}

/// For each parameter, a valid argument of `--set` that changes it.
fn changed_settings(system: &str, parameters: &[Parameter]) -> Vec<String> {
    let mut settings = Vec::new();
    for parameter in parameters {
        let changes_it = |choice: &String| {
            let Ok(scenario) = read(system, choice) else { return false };
            let mut changed =
                scenario.real_system.parameters.iter().filter(|one| one.changed_value().is_some());
            changed.any(|one| one.name == parameter.name)
        };
        settings.extend(choices(parameter).into_iter().rfind(changes_it));
    }
    settings
}

#[test]
fn a_setting_beside_a_key_that_it_sets_is_refused() {
    let mut refused = 0;
    for system in built_in::systems() {
        let unchanged = read(system.path, "").expect(system.path);
        let old_keys = unchanged.to_document().expect(system.path);
        for setting in changed_settings(system.path, &unchanged.real_system.parameters) {
            let changed = read(system.path, &setting).expect(&setting);
            let new_keys = changed.to_document().expect(&setting);

            for key in keys_of_settings(&unchanged.real_system.parameters) {
                let [old, new] =
                    [&old_keys, &new_keys].map(|keys| Some(keys.at(key)?.kind.to_string()));
                let Some(value) = new.filter(|new| Some(new) != old.as_ref()) else { continue };

                // Even the value that the setting gives is refused.
                let direct = format!("{key}={value}");
                let expected = format!("sets {key}, which is also set directly");
                for (set, swept) in [
                    (vec![&setting, &direct], vec![]),
                    (vec![&direct, &setting], vec![]),
                    (vec![&setting], vec![&direct]),
                    (vec![&direct], vec![&setting]),
                    (vec![], vec![&setting, &direct]),
                ] {
                    let error = check_sweep(system.text, &set, &swept).err().unwrap_or_default();
                    assert!(
                        error.contains(&expected),
                        "{} {set:?} {swept:?}: {error}",
                        system.path
                    );
                }
                refused += 1;
            }
        }
    }
    assert!(refused > 150, "{refused}");
}

/// Checks a scenario with these arguments of `--set` and `--sweep`.
fn check_sweep(text: &str, set: &[&String], swept: &[&String]) -> Result<(), String> {
    let mut document = Document::parse("preset", text)?;
    for argument in set {
        let Assignment { key, value } = Assignment::parse("--set", argument)?;
        set_from_argument(&mut document, argument, &key, &value)?;
    }
    let mut axes = Vec::new();
    for argument in swept {
        axes.push(Assignment::parse("--sweep", argument)?);
    }
    let sweep = Sweep::extract(&mut document, &axes, &[])?;
    Ok(sweep.cells(&document).check()?)
}

/// The valid scenarios in which a key of a system has a multiple of its value, beside a `setting`
/// unless that is empty. Each change is made twice: with an option, and in a copy of the file.
fn with_changed_key(text: &str, key: &str, setting: &str) -> Vec<(String, Scenario)> {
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
        scenarios.extend(as_option_and_copy(with_option, &change, setting));
    }
    scenarios
}

/// The same for a key that is removed. An option does that by replacing a table around the key.
fn without_key(text: &str, key: &str, setting: &str) -> Vec<(String, Scenario)> {
    let unchanged = Document::parse("preset", text).expect("it is TOML");
    let ends_of_steps = || key.match_indices('.').map(|(end, _)| end);

    let mut scenarios = Vec::new();
    // `detector.check.every` goes alone, or with all of `detector.check`.
    for removed in ends_of_steps().skip(1).chain([key.len()]).map(|end| &key[..end]) {
        let mut rest = unchanged.clone();
        if rest.remove(removed).is_none() {
            continue;
        }
        let (table, _) = removed.rsplit_once('.').expect("a key is in a table");
        let keys = rest.at(table).map_or("{}".to_owned(), |keys| keys.kind.to_string());
        let change = format!("{table}={keys}");
        let mut with_option = unchanged.clone();
        with_option.set(&change).expect(&change);
        scenarios.extend(as_option_and_copy(with_option, &format!("no {removed}"), setting));
    }
    scenarios
}

/// The valid scenarios of a document with a `change`, and of a copy of it, each beside a `setting`.
fn as_option_and_copy(
    with_option: Document,
    change: &str,
    setting: &str,
) -> Vec<(String, Scenario)> {
    let copy = Document::parse("copy", &with_option.to_toml()).expect(change);
    let mut scenarios = Vec::new();
    for (place, mut document) in [("option", with_option), ("copy", copy)] {
        if let Some((name, value)) = setting.split_once('=') {
            set_from_argument(&mut document, setting, name, value).expect(setting);
        }
        if let Ok(scenario) = Scenario::read(&document) {
            scenarios.push((format!("{change} ({place}) {setting}"), scenario));
        }
    }
    scenarios
}

/// The settings of `RealSystem::lines_to_paste`, as arguments of `--set`.
fn named_settings(scenario: &Scenario) -> String {
    let mut settings = Vec::new();
    for parameter in &scenario.real_system.parameters {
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
        let parameters = read(system.path, "").expect(system.path).real_system.parameters;
        let settings = [vec![String::new()], changed_settings(system.path, &parameters)].concat();
        for key in keys_of_settings(&parameters) {
            let scenarios =
                settings.iter().flat_map(|setting| with_changed_key(system.text, key, setting));
            for (change, scenario) in scenarios {
                if has_warning(&scenario) {
                    warned += 1;
                    continue;
                }
                // `run` has no line for a key that amounts to 2.5 retries, and no lines at all if no
                // setting has changed.
                let lacks_line = scenario.real_system.parameters.iter().any(|one| {
                    one.equals.as_path().as_deref() == Some(key) && one.usable_value().is_none()
                });
                if lacks_line || scenario.real_system.changed_parameters().is_empty() {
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

    assert!(false_settings.is_empty(), "{}", false_settings.join("\n"));
    assert!(warned > 100 && compared > 100, "{warned} warned, {compared} compared");
}

#[test]
fn without_one_of_their_keys_settings_are_only_named_if_they_still_give_the_scenario() {
    let mut false_settings = Vec::new();
    let mut unnamed = 0;
    let mut compared = 0;
    for system in built_in::systems() {
        let parameters = read(system.path, "").expect(system.path).real_system.parameters;
        let settings = [vec![String::new()], changed_settings(system.path, &parameters)].concat();
        for key in keys_of_settings(&parameters) {
            let scenarios =
                settings.iter().flat_map(|setting| without_key(system.text, key, setting));
            for (change, scenario) in scenarios {
                // Then no command prints a line of configuration, or starts a search.
                if !scenario.real_system.may_name_settings() {
                    unnamed += 1;
                    continue;
                }

                let settings = named_settings(&scenario);
                compared += 1;
                let is_same = read(system.path, &settings).is_ok_and(|pasted| {
                    are_alike(&resolved_keys(&scenario), &resolved_keys(&pasted))
                });
                if !is_same {
                    false_settings.push(format!("{} {change}: {settings}", system.name()));
                }
            }
        }
    }

    assert!(false_settings.is_empty(), "{}", false_settings.join("\n"));
    assert!(unnamed > 100 && compared > 100, "{unnamed} unnamed, {compared} compared");
}

/// The rows of options in the text of `try`, as the playground turns them into buttons.
fn suggested_options(text: &str) -> Vec<Vec<&str>> {
    let mut rows = Vec::new();
    let mut row = Vec::new();
    let mut words = text.split_whitespace();
    while let Some(word) = words.next() {
        if word == "--set" {
            let option = words.next().expect("an argument");
            row.push(option.trim_end_matches([',', '.']).trim_matches('"'));
        } else {
            rows.push(std::mem::take(&mut row));
        }
    }
    rows.push(row);
    rows.retain(|row| !row.is_empty());
    rows
}

/// In the playground, such a key would collide with the slider of its setting.
#[test]
fn no_suggestion_names_a_key_of_a_setting_or_causes_the_warning() {
    let mut mistakes = Vec::new();
    let mut tried = 0;
    for system in built_in::systems() {
        let unchanged = read(system.path, "").expect(system.path);
        let keys = keys_of_settings(&unchanged.real_system.parameters);
        for options in suggested_options(&unchanged.suggestion) {
            let scenario = read(system.path, &options.join(" ")).expect(system.path);
            let names_key = options.iter().any(|option| {
                let (path, _) = option.split_once('=').expect(option);
                keys.iter().any(|key| is_within(key, path))
            });
            if names_key || has_warning(&scenario) {
                mistakes.push(format!("{} {options:?}", system.name()));
            }
            tried += 1;
        }
    }
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
    assert!(tried > 80, "{tried}");
}
