//! The JSON schema for scenario files accepts all valid scenarios, and rejects most invalid ones.
//!
//! Some errors cannot be described by a schema. `not_in_schema.rs` lists them.

mod mutations;
mod not_in_schema;
mod pattern;
mod validator;

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use toml::{Table, Value};

use crate::program::{hbsim_ok, project};
use validator::Schema;

/// The schema that `hbsim schema` prints.
fn schema() -> &'static Schema {
    static SCHEMA: OnceLock<Schema> = OnceLock::new();
    SCHEMA.get_or_init(|| read_schema(&["schema"]))
}

fn read_schema(arguments: &[&str]) -> Schema {
    // TOML values, because the documents are TOML.
    Schema(serde_json::from_str(&hbsim_ok(arguments).stdout).expect("the schema is JSON"))
}

/// The TOML files in a folder and its subfolders.
fn files_in(folder: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).expect("the folder can be read") {
        let path = entry.expect("the folder can be read").path();
        if path.is_dir() {
            files.extend(files_in(&path));
        } else if path.extension().is_some_and(|extension| extension == "toml") {
            files.push(path);
        }
    }
    files.sort();
    files
}

fn text_of(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

fn table_of(path: &Path) -> Table {
    text_of(path).parse().unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

#[test]
fn valid_scenarios_and_sweeps_are_accepted() {
    let folders = ["scenarios", "tests/data/all-keys", "tests/data/sweeps", "results"];
    let mut files: Vec<PathBuf> =
        folders.iter().flat_map(|folder| files_in(&project().join(folder))).collect();
    files.retain(|path| !path.components().any(|part| part.as_os_str() == "conditions"));
    assert!(files.len() > 150, "{} files", files.len());
    files.retain(|path| !schema().allows(&Value::Table(table_of(path))));
    assert!(files.is_empty(), "{files:#?}");
}

#[test]
fn the_output_of_new_and_of_show_resolved_is_accepted() {
    let scenarios = crate::golden::scenarios();
    let resolved = scenarios.iter().map(|name| hbsim_ok(&["show", "--resolved", name]).stdout);
    for scenario in resolved.chain([hbsim_ok(&["new", "-"]).stdout]) {
        assert!(schema().allows(&Value::Table(scenario.parse().expect("TOML"))), "{scenario}");
    }
}

#[test]
fn the_examples_in_the_documentation_are_accepted() {
    let text = text_of(&project().join("docs/scenario.md"));
    let blocks: Vec<&str> =
        text.split("```toml\n").skip(1).filter_map(|rest| rest.split("```").next()).collect();
    assert!(blocks.len() >= 10, "{} examples", blocks.len());
    for block in blocks {
        let mut scenario: Table = block.parse().expect(block);
        // Examples may omit required tables.
        let required =
            "cluster = { nodes = 9 }\ntopology = { kind = 'centralized' }\ndetector = { kind = 'misses' }";
        for (key, value) in required.parse::<Table>().expect("TOML") {
            scenario.entry(key).or_insert(value);
        }
        assert!(schema().allows(&Value::Table(scenario)), "{block}");
    }
}

#[test]
fn invalid_scenarios_are_rejected_or_listed() {
    let cases = crate::bad_input::cases().into_iter();
    let accepted = cases.filter(|(_, text)| {
        text.parse::<Table>().is_ok_and(|scenario| schema().allows(&Value::Table(scenario)))
    });
    not_in_schema::assert_listed(not_in_schema::CASES, accepted.map(|(name, _)| name).collect());
}

#[test]
fn conditions_have_their_own_schema() {
    let schema = read_schema(&["schema", "conditions"]);
    let allows = |text: &str| schema.allows(&Value::Table(text.parse().expect("TOML")));
    for path in files_in(&project().join("scenarios/conditions")) {
        assert!(allows(&text_of(&path)), "{}", path.display());
    }
    for (text, is_valid) in [
        ("name = 'a'\nloss = 0.1", true),
        ("", false),
        ("name = 'a'\nloss = 2", false),
        ("name = 'a'\nduration = '1m'", false),
    ] {
        assert_eq!(allows(text), is_valid, "{text}");
    }
}

#[test]
fn the_schema_has_a_version_and_an_identifier() {
    let schema = hbsim_ok(&["schema"]).stdout;
    assert_eq!(schema, hbsim_ok(&["schema", "scenarios"]).stdout);
    assert!(!schema.contains("Not described yet."), "a key has no description");
    for line in
        ["\"$schema\": \"http://json-schema.org/draft-07/schema#\"", "\"$id\": \"urn:hbsim:scenario\""]
    {
        assert!(schema.contains(line), "{line}");
    }
    assert!(schema.lines().all(|line| !line.ends_with(' ')));
}

#[test]
fn descriptions_contain_the_values_and_the_default() {
    let Schema(schema) = schema();
    for (table, key, words) in [
        ("TopologyConfig", "catch_up", "\"one\" or \"none\" or \"all\". Default: `\"one\"`."),
        ("TopologyConfig", "fanout", "- kind `gossip`: How many nodes"),
        ("TopologyConfig", "interval", "Default: `\"1s\"`, for `leader` `\"50ms\"`."),
        ("TopologyConfig", "kind", "- `swim`: The SWIM protocol"),
        ("DetectorConfig", "timeout", "A duration above 0, such as `\"250ms\"`"),
        ("NetworkConfig", "loss", "A number from 0 to 1. Default: `0.0`."),
        ("LimitKeys", "alarm", "A number above 0 and up to 1."),
        ("FaultConfig", "drift", "Required."),
    ] {
        let description = schema["definitions"][table]["properties"][key]["description"].as_str();
        assert!(description.is_some_and(|text| text.contains(words)), "{table}.{key}: {description:?}");
    }
}
