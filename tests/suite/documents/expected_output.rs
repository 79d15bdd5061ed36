//! Compares the output in a document, which omits some lines, with the real output.

/// The line that stands for omitted lines.
const OMITTED: &str = "…";
/// The smallest similarity, in percent, of two versions of the same line.
const MIN_SIMILARITY: u32 = 40;
/// The bonus for two neighbouring lines that are still neighbours.
const NEIGHBOUR_BONUS: u32 = 15;

/// Whether a line of the document agrees with a line of the output.
fn matches(shown: &str, line: &str) -> bool {
    match shown.strip_suffix(" …") {
        Some(start) => line.starts_with(start) || line == shown,
        None => shown.trim_end() == line,
    }
}

/// The first difference between the document and the output, if any.
pub(super) fn first_difference(shown: &[String], lines: &[&str]) -> Option<String> {
    // The possible numbers of output lines that the document has covered so far. Omitted lines
    // allow several.
    let mut reached = vec![0];
    for (at, one) in shown.iter().enumerate() {
        reached = match one == OMITTED {
            true => (reached[0]..=lines.len()).collect(),
            false => {
                let next =
                    |so_far: &usize| lines.get(*so_far).is_some_and(|line| matches(one, line));
                reached.iter().filter(|so_far| next(so_far)).map(|so_far| so_far + 1).collect()
            }
        };
        if reached.is_empty() {
            return Some(format!("line {} is not in the output: {one}", at + 1));
        }
    }
    let is_all = reached.last() == Some(&lines.len());
    (!is_all).then(|| format!("the output continues with: {}", lines[reached[reached.len() - 1]]))
}

/// The text for the document: the current versions of its lines, with the same lines omitted. If no
/// line is similar, the whole output.
pub(super) fn update(shown: &[String], lines: &[&str]) -> Vec<String> {
    let mut now: Vec<String> = Vec::new();
    let mut from = 0;
    let pairs = similar_lines(shown, lines);
    if pairs.is_empty() {
        return lines.iter().map(|line| (*line).to_owned()).collect();
    }
    let mut is_omitted = false;
    for (one, at) in shown.iter().zip(0..) {
        if one == OMITTED {
            is_omitted = true;
            continue;
        }
        let Some((_, line_number)) = pairs.iter().find(|(of, _)| *of == at) else { continue };
        now.extend(between(is_omitted, &lines[from..*line_number]));
        now.push(shortened(one, lines[*line_number]));
        (from, is_omitted) = (line_number + 1, false);
    }
    now.extend(between(is_omitted, &lines[from..]));
    now
}

/// The text for the lines between two lines of the document.
fn between(is_omitted: bool, lines: &[&str]) -> Vec<String> {
    match is_omitted && !lines.is_empty() {
        true => vec![OMITTED.to_owned()],
        false => lines.iter().map(|line| (*line).to_owned()).collect(),
    }
}

/// The line of the output, shortened to as many words as the line of the document.
fn shortened(shown: &str, line: &str) -> String {
    let Some(start) = shown.strip_suffix(" …") else { return line.to_owned() };
    let mut rest = line;
    for _ in start.split_whitespace() {
        rest = rest.trim_start();
        rest = &rest[rest.find(char::is_whitespace).unwrap_or(rest.len())..];
    }
    format!("{} …", &line[..line.len() - rest.len()])
}

/// Pairs of a document line and the most similar output line, in order.
fn similar_lines(shown: &[String], lines: &[&str]) -> Vec<(usize, usize)> {
    let width = lines.len() + 1;
    // The best score for the first lines of both texts, and the best that pairs the last two lines.
    let mut best = vec![vec![0u32; width]; shown.len() + 1];
    let mut paired = vec![vec![0u32; width]; shown.len() + 1];
    for (at, one) in shown.iter().enumerate() {
        for (to, line) in lines.iter().enumerate() {
            let alike = if one == OMITTED { 0 } else { similarity(one, line) };
            if alike > 0 {
                let before = paired[at][to];
                paired[at + 1][to + 1] =
                    alike + best[at][to].max(if before > 0 { before + NEIGHBOUR_BONUS } else { 0 });
            }
            best[at + 1][to + 1] =
                best[at + 1][to].max(best[at][to + 1]).max(paired[at + 1][to + 1]);
        }
    }
    let mut pairs = Vec::new();
    let mut at = shown.len();
    let mut to = lines.len();
    let mut is_bound = false;
    while at > 0 && to > 0 {
        if is_bound || best[at][to] == paired[at][to] && paired[at][to] > 0 {
            pairs.push((at - 1, to - 1));
            let before = paired[at - 1][to - 1];
            is_bound = before > 0 && before + NEIGHBOUR_BONUS > best[at - 1][to - 1];
            (at, to) = (at - 1, to - 1);
        } else if best[at][to] == best[at - 1][to] {
            at -= 1;
        } else {
            to -= 1;
        }
    }
    pairs.reverse();
    pairs
}

/// The similarity of two lines in percent; 0 if it is too small. Two different numbers are half
/// similar.
fn similarity(shown: &str, line: &str) -> u32 {
    let words = |line: &str| line.split_whitespace().map(str::to_owned).collect::<Vec<_>>();
    let mut one = words(shown);
    let mut other = words(line);
    if shown.ends_with(" …") {
        one.pop();
        other.truncate(one.len());
    }
    if one.is_empty() || other.is_empty() {
        return u32::from(one.is_empty() && other.is_empty());
    }
    let has_digit = |word: &str| word.contains(|c: char| c.is_ascii_digit());
    let mut common = vec![vec![0u32; other.len() + 1]; one.len() + 1];
    for (i, a) in one.iter().enumerate() {
        for (k, b) in other.iter().enumerate() {
            let alike = if a == b { 2 } else { u32::from(has_digit(a) && has_digit(b)) };
            common[i + 1][k + 1] =
                (common[i][k] + alike).max(common[i + 1][k]).max(common[i][k + 1]);
        }
    }
    let share = 100 * common[one.len()][other.len()] / (2 * one.len().max(other.len()) as u32);
    if share < MIN_SIMILARITY { 0 } else { share }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(text: &str) -> Vec<String> {
        text.lines().map(str::to_owned).collect()
    }

    #[test]
    fn omitted_lines_are_not_compared() {
        for (shown, output, is_equal) in [
            ("a\nb", "a\nb", true),
            ("a\nb", "a\nc", false),
            ("a", "a\nb", false),
            ("a\nb", "a", false),
            ("", "", true),
            ("", "a", false),
            ("…", "", true),
            ("…", "a\nb", true),
            ("a\n…", "a\nb\nc", true),
            ("…\nc", "a\nb\nc", true),
            ("…\nb", "a\nb\nc", false),
            ("a\n…\nc\n…\ne", "a\nb\nc\nd\ne", true),
            ("a\n…\nc\n…\ne", "a\nc\ne", true),
            ("…\nx\ny\n…", "x\nx\ny", true), // The second x is meant.
            ("…\ne\n…\nc", "a\nb\nc\nd\ne", false),
            ("one …", "one two three", true),
            ("one …", "two one", false),
            ("from 1 … 2", "from 1 … 2", true),
            ("from 1 … 2", "from 1 or 2", false),
        ] {
            let difference = first_difference(&lines(shown), &output.lines().collect::<Vec<_>>());
            assert_eq!(difference.is_none(), is_equal, "{shown:?} {output:?}: {difference:?}");
        }
    }

    #[test]
    fn an_update_omits_the_same_lines() {
        let output: Vec<&str> =
            "name     time\nfirst   2.5 s\nsecond   3 s\nthird   4 s\n\ndigest 77"
                .lines()
                .collect();
        for (shown, now) in [
            // Numbers changed.
            (
                "name  time\n…\nsecond 9 s\n…\ndigest 1",
                "name     time\n…\nsecond   3 s\n…\ndigest 77",
            ),
            // A new line between neighbours is added.
            (
                "first 1 s\nthird 9 s\n…",
                "name     time\nfirst   2.5 s\nsecond   3 s\nthird   4 s\n…",
            ),
            // A line that no longer exists is deleted.
            ("…\nsecond 1 s\nnowhere to be found\n…", "…\nsecond   3 s\n…"),
            // A shortened line stays short.
            ("…\nfirst 2.4 …\n…", "…\nfirst   2.5 …\n…"),
            // If no line is similar, the whole output is used.
            ("", "name     time\nfirst   2.5 s\nsecond   3 s\nthird   4 s\n\ndigest 77"),
            ("else", "name     time\nfirst   2.5 s\nsecond   3 s\nthird   4 s\n\ndigest 77"),
        ] {
            let now: Vec<String> = lines(now);
            assert_eq!(update(&lines(shown), &output), now, "{shown:?}");
            assert_eq!(first_difference(&now, &output), None, "{shown:?}");
        }
    }
}
