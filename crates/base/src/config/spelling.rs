//! Suggestions for misspelt words.

use strsim::osa_distance;

/// The most similar word among `known`, if any is similar enough to be what the user meant.
pub fn closest_match<'a>(word: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let word = normalized(word);
    known
        .into_iter()
        .map(|candidate| (osa_distance(&word, &normalized(candidate)), candidate))
        .filter(|(distance, candidate)| *distance <= 1 + candidate.len().min(word.len()) / 4)
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, candidate)| candidate)
}

/// Ignores case and the difference between `-` and `_`.
fn normalized(word: &str) -> String {
    word.chars().take(64).map(|c| if c == '-' { '_' } else { c.to_ascii_lowercase() }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_closest_match_is_the_intended_word() {
        let known =
            ["interval", "timeout", "phase", "schedule", "jitter", "message_bytes", "log-normal"];
        for (typed, meant) in [
            ("intervall", Some("interval")),
            ("Interval", Some("interval")),
            ("timout", Some("timeout")),
            ("tiemout", Some("timeout")),
            ("message-bytes", Some("message_bytes")),
            ("lognormal", Some("log-normal")),
            ("log_normal", Some("log-normal")),
            ("colour", None),
            ("x", None),
            ("", None),
        ] {
            assert_eq!(closest_match(typed, known), meant, "{typed}");
        }
    }
}
