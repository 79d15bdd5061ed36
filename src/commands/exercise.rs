//! An exercise is only solved by the changes that its task allows. Less packet loss or a shorter run
//! would meet many goals, too.

use std::collections::BTreeSet;

use hbsim_base::config::{Value, ValueKind};
use hbsim_base::error::Error;
use hbsim_sim::scenario::{Scenario, TOPOLOGY_KIND, is_within};

use super::ScenarioInput;

/// These may change, unless the task names some of them or of their keys.
const PROTOCOL: [&str; 3] = ["topology", "detector", "verdict"];
/// These make no exercise easier.
const HARMLESS: [&str; 4] = ["name", "about", "try", "seed"];

/// The paths of the keys that an option, or an edit of a built-in exercise, must not have changed.
pub(super) fn forbidden_changes(
    input: &ScenarioInput,
    scenario: &Scenario,
) -> Result<Vec<String>, Error> {
    if !scenario.is_exercise() {
        return Ok(Vec::new());
    }
    let document = input.document_before_kind_changes()?;
    let written = document.as_written();
    let original = match ScenarioInput::built_in(written.text_at("name").unwrap_or_default()) {
        Ok(built_in) if built_in.read_first_cell()?.is_exercise() => built_in.document()?,
        _ => written,
    };
    let task = original.text_at("try").unwrap_or_default();

    let mut paths = Vec::new();
    add_differences(Some(original.root()), Some(document.root()), "", &mut paths);
    let has_fewer_runs = matches!(original.at("replications").map(|runs| &runs.kind),
        Some(ValueKind::Integer(Some(runs))) if i64::from(scenario.replications) < *runs);
    paths.retain(
        |path| if path == "replications" { has_fewer_runs } else { !is_allowed(path, task) },
    );
    Ok(paths)
}

/// A task names a key as `detector.misses`, and a table as `[detector]`.
fn is_allowed(path: &str, task: &str) -> bool {
    let words = task.split_whitespace().map(|word| word.trim_end_matches([',', '.']));
    let mut named = Vec::from_iter(
        words.filter(|word| word.contains(['.', '['])).map(|word| word.trim_matches(['[', ']'])),
    );
    if !named.iter().any(|key| PROTOCOL.iter().any(|table| is_within(key, table))) {
        named.extend(PROTOCOL);
    }
    // Another topology is another exercise, so `[topology]` does not include it.
    let allows =
        |key: &&str| if path == TOPOLOGY_KIND { path == *key } else { is_within(path, key) };
    named.iter().chain(&HARMLESS).any(allows)
}

fn add_differences(old: Option<&Value>, new: Option<&Value>, path: &str, paths: &mut Vec<String>) {
    let [old_text, new_text] = [old, new].map(|value| value.map(|value| value.kind.to_string()));
    if old_text == new_text {
        return;
    }

    let mut keys = BTreeSet::new();
    for value in [old, new].into_iter().flatten() {
        match &value.kind {
            // Conditions come as a whole.
            ValueKind::Table(entries) if path != "conditions" => keys.extend(entries.keys()),
            _ => return paths.push(path.to_owned()),
        }
    }
    for key in keys {
        let [old, new] = [old, new].map(|table| table?.get(std::slice::from_ref(key)));
        add_differences(old, new, format!("{path}.{key}").trim_start_matches('.'), paths);
    }
}
