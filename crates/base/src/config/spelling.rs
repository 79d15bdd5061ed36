//! Suggestions for misspelt words.

use strsim::osa_distance;

/// The most similar word among `known`, if any is similar enough to be what the user meant.
pub fn closest_match<'a>(word: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let word = normalized(word);
    let mut similar = Vec::new();
    for candidate in known {
        // One typo, and one more for every four letters of the shorter word.
        let allowed_typos = 1 + candidate.len().min(word.len()) / 4;
        let spelling = normalized(candidate);
        // The distance is slow to compute, and never less than the difference in length.
        if word.chars().count().abs_diff(spelling.chars().count()) > allowed_typos {
            continue;
        }
        let typos = osa_distance(&word, &spelling);
        if typos <= allowed_typos {
            similar.push((typos, candidate));
        }
    }
    let (_, closest) = similar.into_iter().min_by_key(|(typos, _)| *typos)?;
    Some(closest)
}

/// The word in lower case, with `_` for `-`. Only its first 64 characters are kept, because long
/// words are slow to compare.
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
