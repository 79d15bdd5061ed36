//! Splits an argument with several axes: `topology.interval=1s..5s,detector.timeout=2s,4s`.

/// The axes in an argument. A comma starts a new axis if `path=` follows, outside of brackets and
/// quotes.
pub fn split_axes(argument: &str) -> Vec<String> {
    let mut axes = Vec::new();
    let mut start = 0;
    let mut depth = 0u32;
    let mut quote = None;
    for (position, c) in argument.char_indices() {
        match (quote, c) {
            (Some(open), _) if open == c => quote = None,
            (None, '"' | '\'') => quote = Some(c),
            (None, '[' | '{') => depth += 1,
            (None, ']' | '}') => depth = depth.saturating_sub(1),
            (None, ',') if depth == 0 && starts_with_path(&argument[position + 1..]) => {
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
