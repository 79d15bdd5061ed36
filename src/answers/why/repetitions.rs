//! Collapses repeated events into one line.
//!
//! A *pattern* is a short sequence of lines that repeats, such as a probe and its reply. Ten of
//! these pairs become the first pair, and the line "and the same 9 more times, until 10.002 s".

use std::collections::BTreeMap;

use hbsim_base::units::Time;

use super::{IncidentEvent, format_time};

/// A line about an event, before repetitions are collapsed.
pub(super) struct EventLine {
    pub at: Time,
    /// What the event counts as in a summary, such as `lost message`, or [`IMPORTANT`].
    pub group: &'static str,
    /// Lines of the same group with the same key count as repetitions.
    pub key: String,
    pub text: String,
}

/// The group of the lines that must not be collapsed.
pub(super) const IMPORTANT: &str = "";
/// The maximum number of lines in a repeated pattern.
const MAX_PATTERN_LENGTH: usize = 4;
/// The minimum number of repetitions to collapse a pattern.
const MIN_REPETITIONS: usize = 4;

/// Collapses repeated patterns. If more than `max_lines` lines remain, collapses all lines between
/// the important ones instead, and then leaves out lines in the middle.
pub(super) fn collapse(lines: &[EventLine], max_lines: usize) -> Vec<IncidentEvent> {
    let mut collapsed = collapse_patterns(lines);
    if collapsed.len() > max_lines {
        collapsed = collapse_unimportant(lines);
    }
    if collapsed.len() > max_lines {
        // The summary needs one of the lines itself.
        let omitted = collapsed.len() - max_lines + 1;
        let middle = max_lines / 2;
        collapsed
            .splice(middle..middle + omitted, [summary(format!("{omitted} lines are left out"))]);
    }
    collapsed
}

fn is_important(line: &EventLine) -> bool {
    line.group == IMPORTANT
}

fn event(line: &EventLine) -> IncidentEvent {
    IncidentEvent { at: Some(line.at), text: line.text.clone() }
}

/// A line that stands for several events, and so has no time.
fn summary(text: String) -> IncidentEvent {
    IncidentEvent { at: None, text }
}

fn collapse_patterns(lines: &[EventLine]) -> Vec<IncidentEvent> {
    let mut collapsed = Vec::new();
    let mut rest = lines;
    while !rest.is_empty() {
        let Some((length, count)) = repeated_pattern_at_start(rest) else {
            collapsed.push(event(&rest[0]));
            rest = &rest[1..];
            continue;
        };
        let (repeated, after) = rest.split_at(length * count);

        collapsed.extend(repeated[..length].iter().map(event));
        let until = format_time(repeated[repeated.len() - 1].at);
        collapsed.push(summary(match length {
            1 => format!("and {} more like this, until {until}", count - 1),
            _ => format!("and the same {} more times, until {until}", count - 1),
        }));
        rest = after;
    }
    collapsed
}

/// The length of the shortest pattern that repeats often enough, and how often it occurs.
fn repeated_pattern_at_start(lines: &[EventLine]) -> Option<(usize, usize)> {
    (1..=MAX_PATTERN_LENGTH)
        .map(|length| (length, repetitions(lines, length)))
        .find(|(_, count)| *count >= MIN_REPETITIONS)
}

/// How often the first `length` lines follow each other.
fn repetitions(lines: &[EventLine], length: usize) -> usize {
    let Some(pattern) = lines.get(..length) else { return 0 };
    if pattern.iter().any(is_important) {
        return 0;
    }
    lines
        .chunks_exact(length)
        .take_while(|chunk| {
            chunk.iter().zip(pattern).all(|(a, b)| a.group == b.group && a.key == b.key)
        })
        .count()
}

/// Replaces all lines between two important ones by their number in each group.
fn collapse_unimportant(lines: &[EventLine]) -> Vec<IncidentEvent> {
    let mut collapsed = Vec::new();
    for chunk in lines.chunk_by(|one, next| is_important(one) == is_important(next)) {
        if is_important(&chunk[0]) || chunk.len() == 1 {
            collapsed.extend(chunk.iter().map(event));
            continue;
        }

        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        for line in chunk {
            *counts.entry(line.group).or_default() += 1;
        }
        let counts: Vec<String> =
            counts.iter().map(|(group, count)| format!("{count} × {group}")).collect();
        let text =
            format!("{}, until {}", counts.join(", "), format_time(chunk[chunk.len() - 1].at));
        collapsed.push(summary(text));
    }
    collapsed
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Creates a line for each letter. `!` is an important event.
    fn collapsed(letters: &str, max_lines: usize) -> String {
        let line = |(position, letter): (usize, char)| EventLine {
            at: Time::from_nanos(position as u64 * 1_000_000_000),
            group: if letter == '!' { IMPORTANT } else { "letter" },
            key: letter.to_string(),
            text: letter.to_string(),
        };
        let lines: Vec<EventLine> = letters.chars().enumerate().map(line).collect();
        let texts: Vec<String> =
            collapse(&lines, max_lines).into_iter().map(|event| event.text).collect();
        texts.join(" ")
    }

    #[test]
    fn repeated_patterns_are_collapsed() {
        for (letters, expected) in [
            ("", ""),
            ("aaa", "a a a"),
            ("aaaab", "a and 3 more like this, until 3.000 s b"),
            ("!!!!!", "! ! ! ! !"),
            ("xabcabcabcabcab", "x a b c and the same 3 more times, until 12.000 s a b"),
            ("abab!abab", "a b a b ! a b a b"),
        ] {
            assert_eq!(collapsed(letters, 60), expected, "{letters}");
        }
    }

    #[test]
    fn long_lists_keep_important_events() {
        assert_eq!(collapsed("abc!d!", 5), "3 × letter, until 2.000 s ! d !");
        assert_eq!(collapsed("!!!!!!!!!", 5), "! ! 5 lines are left out ! !");
    }
}
