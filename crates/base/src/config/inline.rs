//! Writes values as inline TOML: lists in brackets, tables in braces.

use std::fmt::{self, Display, Formatter};

use super::document::{TableEntry, ValueKind};

impl Display for ValueKind {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            ValueKind::Table(entries) if entries.is_empty() => f.write_str("{}"),
            ValueKind::Table(entries) => {
                f.write_str("{ ")?;
                for (index, (key, entry)) in kind_first(entries).enumerate() {
                    let separator = if index == 0 { "" } else { ", " };
                    let value = &entry.value.kind;
                    if is_bare_key(key) {
                        write!(f, "{separator}{key} = {value}")?;
                    } else {
                        write!(f, "{separator}{} = {value}", QuotedText(key))?;
                    }
                }
                f.write_str(" }")
            }
            ValueKind::List(items) => {
                f.write_str("[")?;
                for (index, item) in items.iter().enumerate() {
                    write!(f, "{}{}", if index == 0 { "" } else { ", " }, item.kind)?;
                }
                f.write_str("]")
            }
            ValueKind::Text(text) => QuotedText(text).fmt(f),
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
pub fn kind_first<'a>(
    entries: impl IntoIterator<Item = (&'a String, &'a TableEntry)> + Clone,
) -> impl Iterator<Item = (&'a String, &'a TableEntry)> {
    let kind = entries.clone().into_iter().filter(|(key, _)| *key == "kind");
    kind.chain(entries.into_iter().filter(|(key, _)| *key != "kind"))
}

fn is_bare_key(key: &str) -> bool {
    !key.is_empty() && key.chars().all(|c| c.is_ascii_alphanumeric() || c == '-' || c == '_')
}

/// A string in quotes, with escapes where TOML needs them.
struct QuotedText<'a>(&'a str);

impl Display for QuotedText<'_> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str("\"")?;
        for c in self.0.chars() {
            match c {
                '"' | '\\' => write!(f, "\\{c}")?,
                '\n' => f.write_str("\\n")?,
                '\t' => f.write_str("\\t")?,
                '\r' => f.write_str("\\r")?,
                c if c.is_control() => write!(f, "\\u{:04X}", u32::from(c))?,
                c => write!(f, "{c}")?,
            }
        }
        f.write_str("\"")
    }
}

#[cfg(test)]
mod tests {
    use crate::config::Document;

    #[test]
    fn written_values_can_be_read_again() {
        for (written, inline) in [
            ("a=1", "{ a = 1 }"),
            ("a.z='x'\na.kind='phi'", "{ a = { kind = \"phi\", z = \"x\" } }"),
            (
                "a=[1.0,1e-9,-inf,nan,true]\n\"b c\"={}",
                "{ a = [1.0, 1e-9, -inf, nan, true], \"b c\" = {} }",
            ),
            ("\"\"=\"\\u0001\\n\\\"\\\\\"", "{ \"\" = \"\\u0001\\n\\\"\\\\\" }"),
        ] {
            let document = Document::parse("a.toml", written).expect("TOML");
            assert_eq!(document.root().kind.to_string(), inline, "{written}");
            let again = Document::parse("a.toml", &format!("all = {inline}")).expect(inline);
            let all = again.root().get(&["all".to_owned()]).expect("the key that was written");
            assert_eq!(all.kind.to_string(), inline);
        }
    }
}
