//! The data of the charts, and what the playground draws its forms and animations from.
//!
//! `tests/data/drawings/cases.toml` has the requests. The result of each is stored beside it.

use std::collections::BTreeMap;

use hbsim::{Assignment, Request, ScenarioInput, Session};
use hbsim_sim::results::Digest;
use hbsim_test_support::project;
use hbsim_test_support::snapshots::{difference, must_all_agree};
use serde::Deserialize;
use serde_json::{Value, json};

const SMALL: &str = "duration = '1m'\nreplications = 3\ncluster.nodes = 4
    topology = { kind = 'centralized', interval = '1s' }
    detector = { kind = 'timeout', timeout = '2500ms' }
    faults = [{ kind = 'crash', nodes = 'n1', at = { between = ['20s', '30s'] } }]";

/// A longer value is spread over several lines.
const WIDTH: usize = 200;
/// The further items of a list are only stored as a digest.
const SHOWN_ITEMS: usize = 3;

#[derive(Default, Deserialize)]
#[serde(default)]
struct Case {
    /// Replaces [`SMALL`].
    built_in: Option<String>,
    set: Vec<String>,
    sweep: Vec<String>,
    /// Further fields of the request.
    #[serde(flatten)]
    fields: serde_json::Map<String, Value>,
}

impl Case {
    fn into_request(self, kind: &str) -> Request {
        let assignment = |text: &String| {
            let (key, value) = text.split_once('=').expect("KEY=VALUE");
            Assignment::new(key, value)
        };
        let mut scenario = match &self.built_in {
            Some(name) => ScenarioInput::built_in(name).expect("it is built in"),
            None => ScenarioInput::new("small.toml", SMALL),
        };
        scenario.set.extend(self.set.iter().map(assignment));

        let mut fields = Value::Object(self.fields);
        fields["scenario"] = json!(scenario);
        if !self.sweep.is_empty() {
            fields["axes"] = json!(Vec::from_iter(self.sweep.iter().map(assignment)));
        }
        serde_json::from_value(json!({ kind: fields })).expect("a request")
    }
}

#[test]
fn charts_replays_and_descriptions_are_as_stored() {
    let folder = project().join("tests/data/drawings");
    let cases = std::fs::read_to_string(folder.join("cases.toml")).expect("it can be read");
    let cases: BTreeMap<String, BTreeMap<String, Case>> = toml::from_str(&cases).expect("TOML");

    let mut differences = Vec::new();
    for (kind, cases) in cases {
        let mut text = String::new();
        for (name, case) in cases {
            let report = Session::new().answer(&case.into_request(&kind));
            let report = json!(report.unwrap_or_else(|error| panic!("{kind}.{name}: {error}")));
            text += &format!("==> {name} <==\n");
            if ["describe", "replay"].contains(&&*kind) {
                for key in ["title", "answer", "command", "warnings", "object"] {
                    text += &outline(key, &report[key], 0);
                }
            }
            text += &(charts(&report["overview"]) + &charts(&report["details"]));
        }
        differences.extend(difference(&folder.join(format!("{kind}.txt")), &text));
    }
    must_all_agree(&differences);
}

/// The outlines of the charts in a part of a report.
fn charts(part: &Value) -> String {
    match part {
        Value::Array(parts) => parts.iter().map(charts).collect(),
        _ if part["kind"] == "chart" => outline("chart", &part["content"], 0),
        _ => part.get("blocks").map_or_default(charts),
    }
}

/// A value as indented lines, which are shorter and easier to read in a diff than JSON.
fn outline(name: &str, value: &Value, depth: usize) -> String {
    if is_empty(value) {
        return String::new();
    }
    let start = " ".repeat(depth) + name;
    let line = one_line(value);
    let mut text = format!("{start}\n");
    match value {
        Value::Object(fields) if line.len() > WIDTH => {
            text.extend(fields.iter().map(|(key, field)| outline(key, field, depth + 1)));
        }
        Value::Array(items) if line.len() > WIDTH => {
            text.extend(items.iter().take(SHOWN_ITEMS).map(|item| outline("-", item, depth + 1)));
            if items.len() > SHOWN_ITEMS {
                let all = format!("{} in all, digest {}", items.len(), Digest::from_text(&line));
                text += &outline("…", &all.into(), depth + 1);
            }
        }
        _ => return format!("{start} {line}\n"),
    }
    text
}

fn one_line(value: &Value) -> String {
    match value {
        Value::Object(fields) => {
            let fields = fields.iter().filter(|(_, field)| !is_empty(field));
            let fields = fields.map(|(key, field)| format!("{key}={}", one_line(field)));
            format!("{{{}}}", Vec::from_iter(fields).join(" "))
        }
        Value::Array(items) => {
            format!("[{}]", Vec::from_iter(items.iter().map(one_line)).join(" "))
        }
        Value::Number(number) => (number.as_f64().expect("a number") as f32).to_string(),
        _ => value.to_string(),
    }
}

fn is_empty(value: &Value) -> bool {
    value.is_null() || value == false || value == "" || value.as_array().is_some_and(Vec::is_empty)
}
