//! Errors about keys and values lead to the next step.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use hbsim_base::config::{Document, Value, ValueKind, without_item_numbers};
use hbsim_base::error::Diagnostic;
use hbsim_test_support::project;

use super::ALL_KEYS;
use crate::scenario::Scenario;

/// Between them, its scenarios have all keys.
fn folder() -> PathBuf {
    project().join("tests/data/all-keys")
}

pub(crate) fn documents() -> Vec<Document> {
    let entries = fs::read_dir(folder()).expect("the folder can be read");
    let mut paths = Vec::from_iter(entries.map(|entry| entry.expect("an entry").path()));
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "toml"));
    paths.sort();
    let parse = |path| Document::parse("a.toml", &fs::read_to_string(path).expect("a text"));
    paths.iter().map(|path| parse(path).expect("it is TOML")).collect()
}

/// The paths of all keys below a value.
pub(crate) fn paths_in(value: &Value, start: &str) -> Vec<String> {
    let mut paths = Vec::new();
    match &value.kind {
        ValueKind::Table(entries) => {
            for (key, entry) in entries {
                paths.push(format!("{start}{key}"));
                paths.extend(paths_in(&entry.value, &format!("{start}{key}.")));
            }
        }
        ValueKind::List(items) => {
            for (number, item) in items.iter().enumerate() {
                paths.extend(paths_in(item, &format!("{start}{number}.")));
            }
        }
        _ => (),
    }
    paths
}

/// The errors that are located at a changed key.
pub(crate) fn errors_with(document: &Document, path: &str, value: &str) -> Vec<Diagnostic> {
    let mut document = document.clone();
    document.set(&format!("{path}={value}")).expect("it is TOML");
    let Err(error) = Scenario::read(&document) else { return Vec::new() };
    let is_at_key =
        |one: &&Diagnostic| one.source().is_some_and(|place| place.starts_with("--set"));
    error.diagnostics().iter().filter(is_at_key).cloned().collect()
}

/// The values in a help: all that follows `key = `, and all texts in quotes.
fn values_in(help: &str, key: &str) -> Vec<String> {
    let mut values = Vec::new();
    for rest in help.split(&format!("{key} = ")).skip(1) {
        let starts = rest.char_indices().map(|(end, _)| &rest[..end]).chain([rest]);
        let longest = starts.rev().find(|start| start.parse::<toml::Value>().is_ok());
        values.extend(longest.map(str::to_owned));
    }
    values.extend(help.split('"').skip(1).step_by(2).map(|text| format!("\"{text}\"")));
    values
}

#[test]
fn each_error_about_a_value_shows_one_that_the_key_accepts() {
    let wrong_values = ["'no such thing'", "-1", "0", "1e12", "true", "[]", "[true]", "'0s'"];
    let mut tried = BTreeSet::new();
    let mut failures = Vec::new();
    for document in documents() {
        for path in paths_in(document.root(), "") {
            let (table, name) = path.rsplit_once('.').unwrap_or(("", &path));
            let declared = without_item_numbers(&path);
            let kind = document.text_at(&format!("{table}.kind")).map(str::to_owned);
            // The help for a main table is about its heading.
            let is_key = ALL_KEYS.iter().any(|key| {
                key.path() == declared
                    && !(table.is_empty() && key.declaration.value_type.table().is_some())
            });
            if !is_key || !tried.insert((declared, kind)) {
                continue;
            }

            // A value may contradict other keys, which is another kind of error.
            let errors_of = |value: &str| {
                let mut errors = errors_with(&document, &path, value);
                errors.retain(|error| error.misfit.is_none());
                errors
            };
            for error in wrong_values.into_iter().flat_map(errors_of) {
                let help = error.help.unwrap_or_default();
                let is_valid = |value: &String| {
                    errors_of(value).is_empty() || errors_of(&format!("[{value}]")).is_empty()
                };
                if !values_in(&help, name).iter().any(is_valid) {
                    failures.push(format!("{path}: {}: {help}", error.reason));
                }
            }
        }
    }
    assert!(tried.len() > 300, "{}", tried.len());
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn the_likely_keys_of_the_same_table_are_offered_first() {
    let text = "cluster.nodes = 9\ntopology.kind = 'pull'\ndetector.kind = 'misses'\n\
        expect = [{ metric = 'flaps_per_run' }]";
    let document = Document::parse("a.toml", text).expect("it is TOML");
    for (path, likely) in [
        ("topology.timeout", "probe_timeout"),
        ("expect.0.max", "below"),
        ("expect.0.min", "above"),
        ("network.jitter", "latency"),
    ] {
        let error = errors_with(&document, path, "1").remove(0);
        let help = error.suggestion.or(error.help).expect("help");
        let first_sentence = help.split(['?', '.']).next().expect("a sentence");
        assert!(first_sentence.contains(likely), "{path}: {help}");
    }
}
