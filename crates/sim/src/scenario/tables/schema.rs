//! The JSON schemas of scenario files and conditions files.
//!
//! Most of a schema is generated from the declarations of the tables, in two parts: which keys are
//! allowed, and which are required. This file adds the rules that span several tables, and
//! `[sweep]`. A rule with `"additionalProperties": true` leaves all other keys alone.

use hbsim_base::config::schema::{
    allowed_keys, definitions, duration_pattern, has_kind, reference, required_keys,
};
use hbsim_base::config::{Document, Table};
use hbsim_engine::topologies::TopologyConfig;
use serde_json::{Value, json};

use crate::scenario::{Conditions, Scenario};

/// The schema of a scenario file, as JSON.
pub fn scenario_schema() -> String {
    let declaration = Scenario::declaration();
    let mut schema = allowed_keys(&declaration);
    schema["properties"]["sweep"] = reference("sweep");

    // `[detector]` is required, unless the topology detects failures itself. In that case, the
    // table may only have a timeout.
    let mut required = required_keys(&declaration);
    let without_detector = json!({
        "properties": { "topology": has_kind(&kinds_without_detector()) },
        "required": ["topology"],
        "additionalProperties": true,
    });
    required["if"] = without_detector;
    let mut only_timeout = has_kind(&["timeout"]);
    only_timeout["propertyNames"] = json!({ "enum": ["kind", "timeout"] });
    required["then"] =
        json!({ "properties": { "detector": only_timeout }, "additionalProperties": true });
    required["else"] = json!({ "required": ["detector"], "additionalProperties": true });

    // An empty table stands for no clients.
    let with_clients = required["properties"]["clients"].take();
    required["properties"]["clients"] = json!({ "anyOf": [with_clients, { "maxProperties": 0 }] });

    let mut definitions = definitions(&declaration);
    definitions.insert("scenario.required".to_owned(), required);
    definitions.insert("sweep".to_owned(), sweep());
    definitions.insert("axis".to_owned(), axis());

    // Keys are only required without a sweep, because a sweep may set them.
    schema["if"] = json!({ "required": ["sweep"], "additionalProperties": true });
    schema["then"] = json!({ "additionalProperties": true });
    schema["else"] = reference("scenario.required");
    schema["definitions"] = Value::Object(definitions);
    with_header(schema, "scenario", "hbsim scenario")
}

/// The schema of a conditions file, as JSON.
pub fn conditions_schema() -> String {
    let declaration = Conditions::declaration();
    let mut schema = allowed_keys(&declaration);
    schema["required"] = required_keys(&declaration)["required"].take();
    schema["definitions"] = Value::Object(definitions(&declaration));
    with_header(schema, "conditions", "hbsim conditions")
}

fn with_header(mut schema: Value, id: &str, title: &str) -> String {
    schema["$schema"] = json!("http://json-schema.org/draft-07/schema#");
    schema["$id"] = json!(format!("urn:hbsim:{id}"));
    schema["title"] = json!(title);
    format!("{schema:#}\n")
}

/// The kinds of topologies that need no `[detector]`.
/// They are found by reading a small scenario of each kind.
fn kinds_without_detector() -> Vec<&'static str> {
    let is_valid_without_detector = |kind: &&str| {
        let text = format!("cluster.nodes = 9\ntopology.kind = '{kind}'");
        let document = Document::parse("kind", &text).expect("it is TOML");
        Scenario::read(&document).is_ok()
    };
    TopologyConfig::KINDS.iter().copied().filter(is_valid_without_detector).collect()
}

fn non_blank() -> Value {
    json!({ "type": "string", "pattern": r"\S" })
}

/// `[sweep]`, whose keys are paths in the scenario.
fn sweep() -> Value {
    let case = json!({
        "type": "object",
        "description": "The values of this case, such as `\"network.loss\" = 0.1`.",
        "additionalProperties": true,
    });
    json!({
        "type": "object",
        "description": "Values to try. Each key is a path such as `\"topology.interval\"`, and \
            every combination of values is simulated.",
        "minProperties": 1,
        "properties": {
            "where": {
                "description": "A condition for the combinations to simulate, such as \
                    `\"detector.timeout >= 2 * topology.interval\"`; or a list of conditions.",
                "anyOf": [non_blank(), { "type": "array", "items": non_blank(), "minItems": 1 }],
            },
            "cases": {
                "type": "object",
                "description": "Named cases: `[sweep.cases.NAME]`, and below it the values that \
                    are set together.",
                "minProperties": 1,
                "propertyNames": { "pattern": r"\S" },
                "additionalProperties": case,
            },
        },
        "additionalProperties": reference("axis"),
    })
}

/// The values of one path.
fn axis() -> Value {
    json!({
        "description": "The values of one path: a list such as `[\"1s\", \"2s\", \"5s\"]`, or a \
            range such as `\"1s..10s step 1s\"`, `\"1..5\"` or `\"100ms..10s log 5\"`.",
        "anyOf": [
            { "type": "array", "items": true, "minItems": 1 },
            { "type": "string", "pattern": range_pattern() },
            { "type": "object", "minProperties": 1, "additionalProperties": reference("axis") },
        ],
    })
}

/// A pattern for ranges: two numbers or two durations, and the steps between them.
fn range_pattern() -> String {
    let number = r"[-+]?[0-9]+(\.[0-9]+)?([eE][-+]?[0-9]+|\s*%)?";
    let must_be_positive = false;
    let anchored = duration_pattern(must_be_positive);
    let duration = anchored.trim_start_matches('^').trim_end_matches('$');
    let integer = r"[-+]?[0-9]+";
    let integers = format!(r"({integer})\s*\.\.\s*({integer})");
    let numbers = format!(r"({number})\s*\.\.\s*({number})\s*(step\s*({number})|log\s*[0-9]+)");
    let durations = format!(r"{duration}\.\.{duration}(step{duration}|log\s*[0-9]+)");
    format!(r"^\s*({integers}|{numbers}|{durations})\s*$")
}
