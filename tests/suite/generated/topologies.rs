//! A comparison of topologies either says why it is impossible, or has rows that plain runs and
//! sweeps repeat.

use super::{Generated, for_each_scenario};
use crate::csv_table::CsvTable;
use crate::program::hbsim_with_input;
use crate::slice::{is_exhaustive, slice};

const AS_TABLE: [&str; 3] = ["--format", "csv", "--all-columns"];

#[test]
#[ignore = "long: run by .ci/all"]
fn plain_runs_repeat_each_row() {
    assert_many_were_compared(&for_each_scenario(0..20, Generated::anywhere, compare));
}

/// The search for timeouts began at zero, and never ended.
#[test]
fn swim_without_suspicion_can_be_compared() {
    let generated = Generated::new(106);
    assert!(generated.text().contains("suspicion_mult = 0") && compare(&generated));
}

#[test]
#[ignore = "long: run by .ci/all"]
fn plain_runs_repeat_each_row_in_many_more_scenarios() {
    let were_compared = for_each_scenario(slice(30, 20..200), Generated::anywhere, compare);
    assert!(were_compared.contains(&true));
    if is_exhaustive() {
        assert_many_were_compared(&were_compared);
    }
}

fn assert_many_were_compared(were_compared: &[bool]) {
    let compared = were_compared.iter().filter(|was_compared| **was_compared).count();
    assert!(
        5 * compared >= were_compared.len(),
        "only {compared} of {} were compared",
        were_compared.len()
    );
}

/// Returns whether the scenario could be compared.
fn compare(generated: &Generated) -> bool {
    let text = generated.text();
    let output =
        hbsim_with_input(&text, &[&["compare", "-", "--topologies"][..], &AS_TABLE].concat());
    if output.code == Some(2) {
        let reasons = ["without a crash", "cannot have the topology", "too short for the timeouts"];
        assert!(reasons.iter().any(|reason| output.stderr.contains(reason)), "{}", output.stderr);
        return false;
    }
    assert_eq!(output.code, Some(0), "{}", output.stderr);
    for row in CsvTable::parse(&output.stdout).rows() {
        let words = shell_words(row.text("command"));
        let arguments: Vec<&str> =
            words.iter().skip(1).map(String::as_str).chain(AS_TABLE).collect();
        let alone = hbsim_with_input(&text, &arguments);
        assert_eq!(
            CsvTable::parse(&alone.stdout).first().text("digest"),
            row.text("digest"),
            "{arguments:?}"
        );

        let axes = [
            format!("topology={}", row.text("scenario")),
            "detector=timeout".to_owned(),
            format!("detector.timeout={}", timeout_in(&words)),
        ];
        let mut sweep = vec!["sweep", "-"];
        sweep.extend(axes.iter().flat_map(|axis| ["--sweep", axis]).chain(AS_TABLE));
        let swept = hbsim_with_input(&text, &sweep);
        assert_eq!(
            CsvTable::parse(&swept.stdout).first().text("digest"),
            row.text("digest"),
            "{sweep:?}"
        );
    }
    true
}

fn timeout_in(words: &[String]) -> &str {
    words.iter().find_map(|word| word.strip_prefix("detector.timeout=")).expect("each row has one")
}

/// Splits a command at the spaces outside of single quotes.
fn shell_words(command: &str) -> Vec<String> {
    let (mut words, mut is_quoted) = (vec![String::new()], false);
    for character in command.chars() {
        match character {
            '\'' => is_quoted = !is_quoted,
            ' ' if !is_quoted => words.push(String::new()),
            other => words.last_mut().expect("there is a word").push(other),
        }
    }
    words
}
