//! Parses the arguments of `--sweep`, such as `topology.interval=1s..5s,detector.timeout=2s,4s`.

use hbsim_base::config::{Value, ValueKind};
use hbsim_base::error::SourceLocation;

/// The axes in an argument. A comma starts a new axis if `path=` follows.
pub fn split_axes(argument: &str) -> Vec<String> {
    let mut axes: Vec<String> = Vec::new();
    for item in split_at_commas(argument) {
        match axes.last_mut() {
            Some(axis) if !starts_with_path(item) => *axis += &format!(",{item}"),
            _ => axes.push(item.to_owned()),
        }
    }
    axes
}

/// Splits a text at the commas outside of quotes and brackets, so `1s,max(2s,3s)` has two items.
fn split_at_commas(text: &str) -> Vec<&str> {
    let mut items = Vec::new();
    let mut start = 0;
    let mut open_brackets = 0u32;
    let mut open_quote = None;
    let mut chars = text.char_indices();
    while let Some((position, c)) = chars.next() {
        let is_within_word = text[..position].ends_with(char::is_alphanumeric);
        match (open_quote, c) {
            // The escaped character may be a quote.
            (Some('"'), '\\') => _ = chars.next(),
            (Some(open), _) if open == c => open_quote = None,
            (None, '"' | '\'') if !is_within_word => open_quote = Some(c),
            (None, '[' | '{' | '(') => open_brackets += 1,
            (None, ']' | '}' | ')') => open_brackets = open_brackets.saturating_sub(1),
            (None, ',') if open_brackets == 0 => {
                items.push(&text[start..position]);
                start = position + 1;
            }
            _ => {}
        }
    }
    items.push(&text[start..]);
    items
}

/// Whether a text begins with a path and an equals sign.
fn starts_with_path(text: &str) -> bool {
    text.split_once('=').is_some_and(|(path, _)| {
        let path = path.trim();
        !path.is_empty() && path.chars().all(|c| c.is_alphanumeric() || "._-".contains(c))
    })
}

/// The values in an argument: a TOML list, a range, or values with commas between them, each as
/// `--set` takes it. The result is a list, or the text of a range.
pub fn values_of_argument(text: &str, origin: &SourceLocation) -> Result<Value, String> {
    let mut values = Vec::new();
    for item in split_at_commas(text) {
        if item.trim().is_empty() {
            return Err("a value is missing".to_owned());
        }
        values.push(Value::from_argument(item, origin)?);
    }

    if let [only] = &values[..] {
        match &only.kind {
            ValueKind::List(_) => return Ok(only.clone()),
            ValueKind::Text(text) if is_range(text) => return Ok(only.clone()),
            _ => {}
        }
    }
    Ok(Value { kind: ValueKind::List(values), origin: origin.clone() })
}

/// The nodes `n0..n9` and the file `../gc.log` are single values.
fn is_range(text: &str) -> bool {
    text.contains("..") && !text.starts_with(char::is_alphabetic) && !text.contains("../")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_value_is_read_as_it_would_be_alone() {
        let origin = SourceLocation::Document;
        let alone = |text| Value::from_argument(text, &origin).expect("a value").kind;
        let values = [
            "100ms",
            "0.5",
            "max(3s, 3*interval)",
            "{kind='exponential',mean='100ms'}",
            "['1s','2s']",
            "'a,b'",
            r#""a\",b""#,
            "Bob's",
            "n0..n9",
            "../gc.log",
        ];
        for first in values {
            for second in values {
                let both = values_of_argument(&format!("{first},{second}"), &origin).expect(first);
                assert_eq!(both.kind.to_string(), format!("[{}, {}]", alone(first), alone(second)));
            }
            if !first.starts_with('[') {
                let single = values_of_argument(first, &origin).expect(first);
                assert_eq!(single.kind.to_string(), format!("[{}]", alone(first)));
            }
        }
    }

    #[test]
    fn a_comma_before_a_path_starts_another_axis() {
        for (argument, axes) in [
            ("a.b=1s..5s", &["a.b=1s..5s"][..]),
            ("a.b=1s,2s,c=3", &["a.b=1s,2s", "c=3"]),
            ("a.b=1s, c.0.d=1..3", &["a.b=1s", " c.0.d=1..3"]),
            ("d=[{kind=\"phi\",threshold=8}],a=1", &["d=[{kind=\"phi\",threshold=8}]", "a=1"]),
            ("name=\"x,y=z\",a=1", &["name=\"x,y=z\"", "a=1"]),
            ("a", &["a"]),
        ] {
            assert_eq!(split_axes(argument), axes, "{argument}");
        }
    }
}
