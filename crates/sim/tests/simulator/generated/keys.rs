//! The generator sets every key that affects the simulation, and uses every word that a key
//! accepts.

use std::collections::BTreeSet;

use hbsim_sim::scenario::scenario_schema;
use hbsim_test_support::generated::Generated;
use serde_json::Value;

/// Enough for the rarest combinations.
const SEEDS: u64 = 2_000;

/// Keys and words that change no run.
const WITHOUT_EFFECT: [&str; 18] = [
    // All faults share the keys for their timing, but a surge has no nodes, and rejects this one.
    "FaultConfig(surge).stagger",
    "Scenario.name",
    "Scenario.about",
    "Scenario.notice",
    "Scenario.try",
    "Scenario.also_show",
    "Scenario.evidence",
    "Scenario.samples",
    "Scenario.replications",
    "Scenario.expect",
    "Scenario.parameters",
    "Scenario.rules",
    "Scenario.not_simulated",
    "Scenario.sweep",
    "Conditions.about",
    "Conditions.notes",
    "Conditions.single_losses",
    "ReplayEvent.source",
];

/// Tables that have the keys of another one. It is enough to set such a key in either.
const SAME_KEYS: [(&str, &str); 5] = [
    ("DeliveryConfig", "NetworkConfig"),
    ("NamedFault", "FaultConfig"),
    ("Part", "LatencyDistribution"),
    ("LinkConfig", "NetworkConfig"),
    ("ChannelConfig", "NetworkConfig"),
];

/// Collects names such as `TopologyConfig(gossip).fanout` and `NetworkConfig.transport=tcp` with
/// the JSON schema.
struct Keys<'a> {
    schema: &'a Value,
    found: BTreeSet<String>,
}

impl<'a> Keys<'a> {
    /// Adds the keys of a table that a value sets, or without a value all that it can have.
    fn add_table(&mut self, name: &str, table: &'a Value, value: Option<&toml::Value>) {
        let name =
            SAME_KEYS.iter().find(|(same, _)| *same == name).map_or(name, |(_, other)| other);
        self.add_keys(name, table, value);
        // The keys of each kind are in a chain of `if` and `else`.
        let mut branch = table;
        while let Some(kind) = branch["if"]["properties"]["kind"]["enum"][0].as_str() {
            if value.is_none_or(|value| value["kind"].as_str() == Some(kind)) {
                self.add_keys(&format!("{name}({kind})"), &branch["then"], value);
            }
            branch = &branch["else"];
        }
    }

    fn add_keys(&mut self, table_name: &str, table: &'a Value, value: Option<&toml::Value>) {
        for (key, allowed) in table["properties"].as_object().into_iter().flatten() {
            let name = format!("{table_name}.{key}");
            let inner = value.and_then(|value| value.get(key));
            // Beside `kind`, the keys of all kinds are listed without a type.
            let has_type = ["type", "enum", "anyOf", "allOf", "$ref"]
                .iter()
                .any(|word| allowed.get(word).is_some());
            if has_type && !WITHOUT_EFFECT.contains(&&*name) && value.is_some() == inner.is_some() {
                let is_new = self.found.insert(name.clone());
                if is_new || value.is_some() {
                    self.add_value(&name, allowed, inner);
                }
            }
        }
    }

    fn add_value(&mut self, name: &str, allowed: &'a Value, value: Option<&toml::Value>) {
        let words = allowed["enum"].as_array().into_iter().flatten().filter_map(Value::as_str);
        for word in words.filter(|word| value.is_none_or(|value| value.as_str() == Some(word))) {
            let choice = format!("{name}={word}");
            if !WITHOUT_EFFECT.contains(&&*choice) {
                self.found.insert(choice);
            }
        }
        for alternative in
            ["anyOf", "allOf"].iter().filter_map(|word| allowed[word].as_array()).flatten()
        {
            self.add_value(name, alternative, value);
        }
        if let Some(item) = allowed.get("items") {
            match value {
                Some(list) => list
                    .as_array()
                    .into_iter()
                    .flatten()
                    .for_each(|one| self.add_value(name, item, Some(one))),
                None => self.add_value(name, item, None),
            }
        }
        let table = allowed["$ref"].as_str().and_then(|path| path.strip_prefix("#/definitions/"));
        if let Some(table) = table.filter(|_| value.is_none_or(toml::Value::is_table)) {
            self.add_table(table, &self.schema["definitions"][table], value);
        }
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_generator_sets_every_key_that_affects_the_simulation() {
    let schema: Value = serde_json::from_str(&scenario_schema()).expect("JSON");
    let [mut declared, mut set] =
        [(); 2].map(|()| Keys { schema: &schema, found: BTreeSet::new() });
    declared.add_keys("Scenario", &schema, None);
    assert!(declared.found.len() > 300, "{:#?}", declared.found);
    for seed in 0..SEEDS {
        set.add_keys("Scenario", &schema, Some(&Generated::anywhere(seed).table.into()));
        if set.found.is_superset(&declared.found) {
            return;
        }
    }
    let missing: Vec<&String> = declared.found.difference(&set.found).collect();
    panic!("add these to tests/support/src/generated/generator.rs: {missing:#?}");
}
