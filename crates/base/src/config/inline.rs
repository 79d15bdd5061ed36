//! Writes values as inline TOML: lists in brackets, tables in braces.

use std::collections::BTreeMap;
use std::fmt::{self, Display, Formatter};

use serde::{Serialize, Serializer};

use super::document::{TableEntry, Value, ValueKind};

/// Unlike `Display`, this keeps the order of the keys, which decides how regions are numbered.
impl Serialize for Value {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.kind {
            ValueKind::Table(entries) => {
                let mut entries = Vec::from_iter(entries);
                entries.sort_by_key(|(_, entry)| entry.position);
                serializer.collect_map(entries.into_iter().map(|(key, entry)| (key, &entry.value)))
            }
            ValueKind::List(items) => serializer.collect_seq(items),
            ValueKind::Integer(Some(integer)) => serializer.serialize_i64(*integer),
            ValueKind::Float(float) => serializer.serialize_f64(*float),
            ValueKind::Bool(truth) => serializer.serialize_bool(*truth),
            text => serializer.serialize_str(&text.without_quotes()),
        }
    }
}

impl Display for ValueKind {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            ValueKind::Table(entries) if entries.is_empty() => f.write_str("{}"),
            ValueKind::Table(entries) => {
                let mut assignments = Vec::new();
                for (key, entry) in kind_first(entries) {
                    let key = if is_bare_key(key) { key } else { &quoted(key) };
                    assignments.push(format!("{key} = {}", entry.value.kind));
                }
                write!(f, "{{ {} }}", assignments.join(", "))
            }
            ValueKind::List(items) => {
                let items = Vec::from_iter(items.iter().map(|item| item.kind.to_string()));
                write!(f, "[{}]", items.join(", "))
            }
            ValueKind::Text(text) => f.write_str(&quoted(text)),
            ValueKind::Integer(Some(integer)) => integer.fmt(f),
            ValueKind::Float(float) if float.is_nan() => f.write_str("nan"),
            ValueKind::Float(float) => write!(f, "{float:?}"),
            ValueKind::Bool(truth) => truth.fmt(f),
            // No scenario key accepts these, so they are never written to a file.
            ValueKind::Integer(None) | ValueKind::Date => f.write_str(&self.describe()),
        }
    }
}

/// The entries of a table, with `kind` first.
pub fn kind_first(entries: &BTreeMap<String, TableEntry>) -> Vec<(&String, &TableEntry)> {
    let mut entries = Vec::from_iter(entries);
    entries.sort_by_key(|(key, _)| *key != "kind");
    entries
}

fn is_bare_key(key: &str) -> bool {
    !key.is_empty() && key.chars().all(|c| c.is_ascii_alphanumeric() || c == '-' || c == '_')
}

/// A string in quotes, with escapes where TOML needs them.
fn quoted(text: &str) -> String {
    let mut escaped = String::new();
    for c in text.chars() {
        match c {
            '"' => escaped += "\\\"",
            '\\' => escaped += "\\\\",
            '\n' => escaped += "\\n",
            '\t' => escaped += "\\t",
            '\r' => escaped += "\\r",
            c if c.is_control() => escaped += &format!("\\u{:04X}", u32::from(c)),
            c => escaped.push(c),
        }
    }
    format!("\"{escaped}\"")
}

/// Shortens each long list in a TOML value, such as measured durations, to `[1000 values]`.
pub fn with_short_lists(text: &str) -> String {
    /// About two lines.
    const MOST_ITEMS: usize = 16;

    let mut short = String::new();
    for piece in text.split_inclusive(']') {
        let (before, list) = piece.rsplit_once('[').unwrap_or((piece, ""));
        let items = list.trim_end_matches([']', ',', ' ', '\n']).split(',').count();
        let has_tables = list.contains('{');
        if items > MOST_ITEMS && !has_tables {
            short += &format!("{before}[{items} values]");
        } else {
            short += piece;
        }
    }
    short
}

#[cfg(test)]
mod tests {
    use crate::config::Document;

    /// No file can have one, but a program can put one into a value.
    #[test]
    fn a_control_character_is_escaped() {
        assert_eq!(super::quoted("\u{1}"), r#""\u0001""#);
    }

    #[test]
    fn written_values_can_be_read_again() {
        for (written, inline) in [
            ("a=1", "{ a = 1 }"),
            ("a.z='x'\na.kind='phi'", "{ a = { kind = \"phi\", z = \"x\" } }"),
            (
                "a=[1.0,1e-9,-inf,nan,true]\n\"b c\"={}",
                "{ a = [1.0, 1e-9, -inf, nan, true], \"b c\" = {} }",
            ),
            ("\"\".about=\"\\n\\\"\\\\\"", "{ \"\" = { about = \"\\n\\\"\\\\\" } }"),
        ] {
            let document = Document::parse("a.toml", written).expect("TOML");
            assert_eq!(document.root().kind.to_string(), inline, "{written}");
            let again = Document::parse("a.toml", &format!("all = {inline}")).expect(inline);
            let all = again.root().get(&["all".to_owned()]).expect("the key that was written");
            assert_eq!(all.kind.to_string(), inline);
        }
    }
}
