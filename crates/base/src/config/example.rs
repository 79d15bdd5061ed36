//! A valid value for each key. Errors and `hbsim help` show it.
//!
//! Most follow from the default or from the type, so a declaration only needs an example of its own
//! where those would say too little.

use std::ops::RangeBounds;

use super::value_type::Bounds;
use super::{DefaultValue, KeyDeclaration, TableDeclaration, Value, ValueType};
use crate::error::SourceLocation;

impl KeyDeclaration {
    /// The key with a value that it accepts, as a line of TOML.
    pub fn example(&self) -> String {
        let value = self.own_example.map(as_toml).or_else(|| self.telling_default());
        format!("{} = {}", self.name, value.unwrap_or_else(|| self.value_type.example()))
    }

    /// The default, unless it only turns something off, or is a table with all of its keys.
    fn telling_default(&self) -> Option<String> {
        let DefaultValue::Value(default) = &self.default else { return None };
        let text =
            toml::Value::try_from(default).ok().filter(|value| !value.is_table())?.to_string();
        let is_off = ["0", "0.0", "\"0s\"", "false", "\"\"", "[]"].contains(&text.as_str());
        (!is_off).then_some(text)
    }
}

impl ValueType {
    fn example(&self) -> String {
        match self {
            ValueType::Text { noun, .. } => format!("\"{noun}\""),
            ValueType::Duration(bounds) => format!("\"{}s\"", first_within(bounds, &[2.0, 0.5])),
            ValueType::Rate => "\"100/s\"".to_owned(),
            ValueType::Number(bounds) => first_within(bounds, &[0.1, 2.0]).to_string(),
            ValueType::Integer(bounds) => first_within(bounds, &[3.0, 1.0, 1000.0]).to_string(),
            ValueType::Boolean => "true".to_owned(),
            ValueType::OneOf(words) => format!("\"{}\"", words[0]),
            ValueType::Pair(item) => format!("[{0}, {0}]", item.example()),
            ValueType::List(item, _) => format!("[{}]", item.example()),
            ValueType::Table(declaration) => declaration().example(),
            ValueType::Map { item, .. } => format!("{{ name = {} }}", item.example()),
            ValueType::Settings => "{ interval = [\"1s\", \"2s\"] }".to_owned(),
            ValueType::AnyOf(types) => types[0].example(),
        }
    }
}

impl TableDeclaration {
    /// The table with the keys that it needs, or else with its first key.
    fn example(&self) -> String {
        let mut lines = self.needed_lines();
        if let Some((kind, of_kind)) = self.all_kinds().first() {
            lines.push(format!("kind = \"{kind}\""));
            lines.extend(of_kind.needed_lines());
        }
        if lines.is_empty() {
            lines.extend(self.all_keys().first().map(|key| key.example()));
        }
        format!("{{ {} }}", lines.join(", "))
    }

    fn needed_lines(&self) -> Vec<String> {
        let alternatives = self.all_key_sets();
        let mut keys = self.all_keys();
        keys.retain(|key| {
            key.default == DefaultValue::Required
                || alternatives.iter().any(|sets| sets[0].contains(&key.name))
        });
        keys.into_iter().map(KeyDeclaration::example).collect()
    }
}

fn first_within(bounds: &Bounds, numbers: &[f64]) -> f64 {
    numbers.iter().copied().find(|number| bounds.contains(number)).unwrap_or(numbers[0])
}

/// In a declaration, as on the command line, a text needs no quotes.
pub(super) fn as_toml(example: &str) -> String {
    let value = Value::from_argument(example, &SourceLocation::Document);
    value.map_or(example.to_owned(), |value| value.kind.to_string())
}
