//! The JSON schema describes all keys. `.ci/schema` checks with real validators what it accepts.

use crate::helpers::program::hbsim_ok;

#[test]
fn the_schema_has_a_version_and_an_identifier() {
    let schema = hbsim_ok(&["generate", "schema"]).stdout;
    assert_eq!(schema, hbsim_ok(&["generate", "schema", "scenarios"]).stdout);
    assert!(!schema.contains("Not described yet."), "a key has no description");
    for line in [
        "\"$schema\": \"http://json-schema.org/draft-07/schema#\"",
        "\"$id\": \"urn:hbsim:scenario\"",
    ] {
        assert!(schema.contains(line), "{line}");
    }
    assert!(schema.lines().all(|line| !line.ends_with(' ')));
}

#[test]
fn descriptions_contain_the_values_and_the_default() {
    let schema: serde_json::Value =
        serde_json::from_str(&hbsim_ok(&["generate", "schema"]).stdout).expect("JSON");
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
        assert!(
            description.is_some_and(|text| text.contains(words)),
            "{table}.{key}: {description:?}"
        );
    }
}
