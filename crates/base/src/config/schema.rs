//! The JSON schema of a table, as editors use it for completion, descriptions and validation.
//!
//! Each table gets two definitions. For example, `Chen` says which keys that table can have, and
//! `Chen.required` says which keys it must have. They are separate because the second does not
//! apply to a scenario with `[sweep]`, where the sweep may set the required keys.
//!
//! Tables with kinds use `if` and `then` instead of `oneOf`, because editors then mark the wrong
//! key and not the whole table.

use std::collections::BTreeMap;
use std::ops::Bound;

use serde_json::{Map, Value, json};

use super::declaration::{DefaultValue, KeyDeclaration, KeySets, TableDeclaration};
use super::value_type::{Bounds, ValueType, is_share};

/// A number in a duration or a percentage.
const NUMBER_PATTERN: &str = r"([0-9]+(\.[0-9]*)?|\.[0-9]+)";
/// Such a number with a digit other than zero.
const POSITIVE_NUMBER_PATTERN: &str = r"([0-9]*[1-9][0-9]*(\.[0-9]*)?|[0-9]*\.[0-9]*[1-9][0-9]*)";
/// The units of durations.
const UNIT_PATTERN: &str = "(ns|us|µs|μs|ms|s|m|h|d)";
/// A duration that follows from other keys. Only the program can check such a formula.
const FORMULA_PATTERN: &str = r"\*|interval|timeout";
/// A rate: a number per unit of time.
const RATE_PATTERN: &str =
    r"^\s*([0-9]+(\.[0-9]*)?|\.[0-9]+)\s*/\s*(s|second|m|min|minute|h|hour|d|day)\s*$";

/// Both definitions of each table below this one.
pub fn definitions(table: &TableDeclaration) -> Map<String, Value> {
    let mut tables = BTreeMap::new();
    collect_tables(table, &mut tables);

    let mut definitions = Map::new();
    for table in tables.values() {
        definitions.insert(table.name.to_owned(), allowed_keys(table));
        definitions.insert(required_name(table), required_keys(table));
    }
    definitions
}

/// Finds the tables that are values of keys, at any depth. Parts and kinds are searched, too, but
/// get no definition of their own, because their keys stand in the table that has them.
fn collect_tables(table: &TableDeclaration, found: &mut BTreeMap<&'static str, TableDeclaration>) {
    for nested in table.keys.iter().filter_map(|key| key.value_type.table()) {
        let is_new = found.insert(nested.name, nested.clone()).is_none();
        if is_new {
            collect_tables(&nested, found);
        }
    }
    let kinds = table.kinds.iter().map(|(_, kind)| kind);
    for part in table.parts.iter().chain(kinds) {
        collect_tables(part, found);
    }
}

/// A reference to a definition.
pub fn reference(name: &str) -> Value {
    json!({ "$ref": format!("#/definitions/{name}") })
}

fn required_name(table: &TableDeclaration) -> String {
    format!("{}.required", table.name)
}

/// Which keys the table can have.
///
/// A key of a kind is written twice. Under `properties` it has only a description, and must be
/// there because all other keys are forbidden. Its type can differ between kinds, so that stands
/// under `then`. For a kind `a` with the key `x`, and a kind `b` with the key `y`, this is about:
///
/// ```text
/// { "properties": { "kind": { "enum": ["a", "b"] },
///                   "x": { "description": "- kind `a`: …" },
///                   "y": { "description": "- kind `b`: …" } },
///   "additionalProperties": false,
///   "if": <kind is "a">,
///   "then": { "properties": { "x": <type> }, "propertyNames": { "enum": ["kind", "x"] } },
///   "else": {
///     "if": <kind is "b">,
///     "then": { "properties": { "y": <type> }, "propertyNames": { "enum": ["kind", "y"] } },
///     "else": {} } }
/// ```
pub fn allowed_keys(table: &TableDeclaration) -> Value {
    let mut properties = properties_of(table);
    let kinds = table.all_kinds();
    if !kinds.is_empty() {
        let names: Vec<&str> = kinds.iter().map(|(kind, _)| *kind).collect();
        let about: Vec<String> =
            kinds.iter().map(|(kind, table)| format!("- `{kind}`: {}", table.about)).collect();
        properties
            .insert("kind".to_owned(), json!({ "enum": names, "description": about.join("\n") }));
    }

    // Each kind allows the common keys and its own.
    let mut conditions = Vec::new();
    let common: Vec<String> = properties.keys().cloned().collect();
    for (kind, declaration) in kinds {
        let own = properties_of(declaration);
        for (name, property) in &own {
            // Several kinds can have a key of this name. Each adds a line to its description.
            let description = &mut properties.entry(name).or_insert(json!({}))["description"];
            let earlier = description.as_str().unwrap_or_default();
            let about = property["description"].as_str().unwrap_or_default();
            *description = format!("{earlier}\n- kind `{kind}`: {about}").trim().into();
        }
        let names: Vec<&String> = common.iter().chain(own.keys()).collect();
        conditions.push((*kind, json!({ "properties": own, "propertyNames": { "enum": names } })));
    }

    let mut schema = conditional_on_kind(conditions);
    schema["type"] = json!("object");
    schema["description"] = json!(table.about);
    schema["properties"] = Value::Object(properties);
    schema["additionalProperties"] = json!(false);
    schema
}

/// Lets a schema accept the keys that it does not name, because it describes only a part of a
/// table. JSON Schema does so by default, but the strict mode of the editor tool Tombi warns of
/// such keys unless the schema says so.
fn with_other_keys(mut schema: Value) -> Value {
    schema["additionalProperties"] = json!(true);
    schema
}

fn properties_of(table: &TableDeclaration) -> Map<String, Value> {
    table.all_keys().into_iter().map(|key| (key.name.to_owned(), property(key))).collect()
}

/// The type and the description of a key.
fn property(key: &KeyDeclaration) -> Value {
    // The type begins a sentence, so "a duration" becomes "A duration".
    let mut type_name = key.value_type.to_string();
    let initial = type_name.remove(0).to_uppercase();
    let example =
        if matches!(key.value_type, ValueType::Duration(_)) { ", such as `\"250ms\"`" } else { "" };
    let mut text = format!("{}\n\n{initial}{type_name}{example}.", key.about);

    let mut schema = type_schema(&key.value_type);
    match &key.default {
        DefaultValue::Required => text.push_str(" Required."),
        DefaultValue::None => {}
        DefaultValue::Computed(default) => text.push_str(&format!(" Default: {default}.")),
        DefaultValue::Value(default) => {
            text.push_str(&format!(" Default: `{default}`."));
            schema["default"] = default.clone();
        }
    }
    if let Some(other) = key.needs {
        text.push_str(&format!(" Only with `{other}`."));
    }
    schema["description"] = Value::from(text);
    schema
}

/// Which keys the table must have.
pub fn required_keys(table: &TableDeclaration) -> Value {
    let mut schema = requirements(table);
    let kinds = table.all_kinds();
    if !kinds.is_empty() {
        let of_kinds = kinds.iter().map(|(kind, table)| (*kind, requirements(table))).collect();
        let needs_kind = with_other_keys(json!({ "required": ["kind"] }));
        schema = json!({ "allOf": [schema, needs_kind, conditional_on_kind(of_kinds)] });
    }
    with_other_keys(schema)
}

/// The required keys that do not depend on `kind`.
fn requirements(table: &TableDeclaration) -> Value {
    let mut required = Vec::new();
    let mut nested = BTreeMap::new();
    let mut dependencies = BTreeMap::new();
    for key in table.all_keys() {
        if key.default == DefaultValue::Required {
            required.push(key.name);
        }
        if let Some(requirements) = nested_requirements(&key.value_type) {
            nested.insert(key.name, requirements);
        }
        if let Some(other) = key.needs {
            dependencies.insert(key.name, [other]);
        }
    }
    let alternatives = Vec::from_iter(table.all_key_sets().into_iter().map(one_key_set));

    let mut schema = json!({
        "required": required,
        "properties": nested,
        "dependencies": dependencies,
        "allOf": alternatives,
    });
    // Leave out the keywords that require nothing.
    if let Value::Object(parts) = &mut schema {
        parts.retain(|_, part| *part != json!([]) && *part != json!({}));
    }
    with_other_keys(schema)
}

/// The required keys of the tables in a value, if there are any.
fn nested_requirements(value_type: &ValueType) -> Option<Value> {
    match value_type {
        ValueType::List(item, _) => Some(json!({ "items": nested_requirements(item)? })),
        // Requirements have no effect on values that are no tables.
        _ => value_type.table().map(|table| reference(&required_name(&table))),
    }
}

/// Applies a schema to each kind of a table, as a chain of `if`, `then` and `else`.
fn conditional_on_kind(schemas: Vec<(&str, Value)>) -> Value {
    let mut chain = json!({});
    for (kind, then) in schemas.into_iter().rev() {
        chain = json!({ "if": has_kind(&[kind]), "then": with_other_keys(then), "else": chain });
    }
    chain
}

/// A schema that matches the tables with one of these kinds.
pub fn has_kind(kinds: &[&str]) -> Value {
    with_other_keys(json!({ "properties": { "kind": { "enum": kinds } }, "required": ["kind"] }))
}

/// Requires exactly one of these sets of keys, without the keys of the others.
fn one_key_set(sets: KeySets) -> Value {
    let mut alternatives = Vec::new();
    for set in sets {
        // The schema `false` forbids a key.
        let others = sets.concat().into_iter().filter(|key| !set.contains(key));
        let forbidden = BTreeMap::from_iter(others.map(|key| (key, false)));
        alternatives.push(with_other_keys(json!({ "required": set, "properties": forbidden })));
    }
    json!({ "anyOf": alternatives })
}

/// The JSON schema of a type.
fn type_schema(value_type: &ValueType) -> Value {
    match value_type {
        ValueType::Text { pattern: None, .. } => json!({ "type": "string" }),
        ValueType::Text { pattern: Some(pattern), .. } => {
            json!({ "type": "string", "pattern": pattern })
        }
        ValueType::Duration((low, _)) => {
            let must_be_positive = matches!(low, Bound::Excluded(_));
            let pattern = duration_pattern(must_be_positive);
            json!({ "type": "string", "pattern": format!("{pattern}|{FORMULA_PATTERN}") })
        }
        ValueType::Rate => json!({ "type": "string", "pattern": RATE_PATTERN }),
        ValueType::Number(bounds) => {
            let number = bounded(json!({ "type": "number" }), *bounds, "minimum", "maximum");
            if !is_share(*bounds) {
                return number;
            }
            let percent = format!(r"^\s*{NUMBER_PATTERN}\s*%\s*$");
            json!({ "anyOf": [number, { "type": "string", "pattern": percent }] })
        }
        ValueType::Integer(bounds) => {
            bounded(json!({ "type": "integer" }), *bounds, "minimum", "maximum")
        }
        ValueType::Boolean => json!({ "type": "boolean" }),
        ValueType::OneOf(words) => json!({ "type": "string", "enum": words }),
        ValueType::Pair(item) => {
            json!({ "type": "array", "items": type_schema(item), "minItems": 2, "maxItems": 2 })
        }
        ValueType::List(item, length) => bounded(
            json!({ "type": "array", "items": type_schema(item) }),
            *length,
            "minItems",
            "maxItems",
        ),
        ValueType::Table(declaration) => reference(declaration().name),
        ValueType::Map { pattern, item, size } => {
            let map = json!({
                "type": "object",
                "propertyNames": { "pattern": pattern },
                "additionalProperties": type_schema(item),
            });
            bounded(map, *size, "minProperties", "maxProperties")
        }
        ValueType::Settings => with_other_keys(json!({ "type": "object" })),
        ValueType::AnyOf(types) => {
            json!({ "anyOf": types.iter().map(type_schema).collect::<Vec<_>>() })
        }
    }
}

/// Adds bounds to a schema. The keywords are those for inclusive bounds, such as
/// `minItems` and `maxItems`. Only numbers can have exclusive bounds.
fn bounded(mut schema: Value, (low, high): Bounds, min_keyword: &str, max_keyword: &str) -> Value {
    for (bound, inclusive, exclusive) in
        [(low, min_keyword, "exclusiveMinimum"), (high, max_keyword, "exclusiveMaximum")]
    {
        match bound {
            // Whole numbers are written without a decimal point, because `minItems` requires that.
            Bound::Included(limit) if limit.fract() == 0.0 => {
                schema[inclusive] = json!(limit as i64)
            }
            Bound::Included(limit) => schema[inclusive] = json!(limit),
            Bound::Excluded(limit) => schema[exclusive] = json!(limit),
            Bound::Unbounded => {}
        }
    }
    schema
}

/// A pattern for durations such as `1m 30s`. With `positive`, at least one of the numbers must not
/// be zero. The pattern also accepts durations that are too long or too precise.
pub fn duration_pattern(positive: bool) -> String {
    let term = format!(r"{NUMBER_PATTERN}\s*{UNIT_PATTERN}\s*");
    if positive {
        format!(r"^\s*({term})*{POSITIVE_NUMBER_PATTERN}\s*{UNIT_PATTERN}\s*({term})*$")
    } else {
        format!(r"^\s*({term})+$")
    }
}
