//! A comparison of topologies either says why it is impossible, or has rows that plain runs and
//! sweeps repeat.

use hbsim_test_support::generated::{Generated, for_each_scenario};
use hbsim_test_support::slice::{is_exhaustive, slice};

use crate::csv_table::CsvTable;
use crate::program::hbsim_with_input;

const AS_TABLE: [&str; 3] = ["--format", "csv", "--all-columns"];

#[test]
#[ignore = "long: run by .ci/all"]
fn plain_runs_repeat_each_row() {
    assert_many_were_compared(&for_each_scenario(0..20, Generated::anywhere, compare));
}

#[test]
#[ignore = "long: run by .ci/all"]
fn plain_runs_repeat_each_row_in_many_more_scenarios() {
    let were_compared = for_each_scenario(slice(6, 20..200), Generated::anywhere, compare);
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
        assert!(output.stderr.contains("cannot have the topology"), "{}", output.stderr);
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

        let axis = format!("topology={}", row.text("topology"));
        let mut sweep = vec!["sweep", "-", "--sweep", &axis];
        sweep.extend(
            words
                .iter()
                .filter(|word| word.starts_with("faults") || word.starts_with("network"))
                .flat_map(|fault| ["--set", fault]),
        );
        sweep.extend(AS_TABLE);
        let swept = hbsim_with_input(&text, &sweep);
        assert_eq!(
            CsvTable::parse(&swept.stdout).first().text("digest"),
            row.text("digest"),
            "{sweep:?}"
        );
    }

    let answer = hbsim_with_input(&text, &["compare", "-", "--topologies", "pull"]).stdout;
    let suggested = answer.split("hbsim sweep").nth(1).and_then(|rest| rest.split("\n\n").next());
    let words = shell_words(
        &suggested
            .expect("it names a sweep")
            .replace("\\\n", "")
            .replace("--report curves.svg", "--dry-run"),
    );
    let mut sweep = vec!["sweep"];
    sweep.extend(words.iter().map(String::as_str).filter(|word| !word.is_empty()));
    let planned = hbsim_with_input(&text, &sweep);
    assert_eq!(planned.code, Some(0), "{sweep:?}: {}", planned.stderr);
    true
}

/// Splits a command at the spaces outside of single quotes.
fn shell_words(command: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut is_quoted = false;
    for character in command.chars() {
        match character {
            '\'' => is_quoted = !is_quoted,
            ' ' if !is_quoted => words.push(String::new()),
            other => words.last_mut().expect("there is a word").push(other),
        }
    }
    words
}
