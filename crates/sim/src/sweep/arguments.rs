//! Parses the arguments of `--sweep`, such as `topology.interval=1s..5s,detector.timeout=2s,4s`.

use hbsim_base::config::{Value, ValueKind};
use hbsim_base::error::SourceLocation;

use super::axis::VALUES_EXAMPLE;

/// The axes in an argument. A comma starts a new axis if `path=` follows, outside of brackets and
/// quotes.
pub fn split_axes(argument: &str) -> Vec<String> {
    let mut axes = Vec::new();
    let mut start = 0;
    let mut open_brackets = 0u32;
    let mut open_quote = None;
    for (position, c) in argument.char_indices() {
        match (open_quote, c) {
            (Some(open), _) if open == c => open_quote = None,
            (None, '"' | '\'') => open_quote = Some(c),
            (None, '[' | '{') => open_brackets += 1,
            (None, ']' | '}') => open_brackets = open_brackets.saturating_sub(1),
            (None, ',') if open_brackets == 0 && starts_with_path(&argument[position + 1..]) => {
                axes.push(argument[start..position].to_owned());
                start = position + 1;
            }
            _ => {}
        }
    }
    axes.push(argument[start..].to_owned());
    axes
}

/// Whether a text begins with a path and an equals sign.
fn starts_with_path(text: &str) -> bool {
    text.split_once('=').is_some_and(|(path, _)| {
        let path = path.trim();
        !path.is_empty() && path.chars().all(|c| c.is_alphanumeric() || "._-".contains(c))
    })
}

/// The values in an argument: a TOML list, a range, or plain values with commas between them.
pub(super) fn values_of_argument(text: &str, origin: &SourceLocation) -> Result<Value, String> {
    let value = match Value::from_argument(text, origin) {
        // Tables with commas between them only lack the brackets of a list.
        Err(_) if text.starts_with('{') => Value::from_argument(&format!("[{text}]"), origin)?,
        parsed => parsed?,
    };

    let list_of = |items| Ok(Value { kind: ValueKind::List(items), origin: origin.clone() });
    match &value.kind {
        ValueKind::List(_) => Ok(value),
        ValueKind::Text(bare) => {
            // A text in quotes is never split, as in the file. A range is expanded later.
            let was_quoted = bare != text.trim();
            let is_range = bare.contains("..") && !bare.contains(',');
            if was_quoted || is_range {
                return Ok(value);
            }

            // Plain values, such as `1s,2s`.
            if bare.split(',').any(|item| item.trim().is_empty()) {
                return Err("a value is missing".to_owned());
            }
            let items: Result<Vec<Value>, String> =
                bare.split(',').map(|item| Value::from_argument(item, origin)).collect();
            list_of(items?)
        }
        ValueKind::Table(_) => {
            Err(format!("expected several values, found a single table; {VALUES_EXAMPLE}"))
        }
        _ => list_of(vec![value]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
