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
        let reasons = [
            "no detection time to match",
            "cannot have the topology",
            "too short for the timeouts",
        ];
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

        if row.text("setting") == "yours" {
            continue;
        }

        let axes = [
            format!("topology={}", row.text("topology")),
            "detector=timeout".to_owned(),
            format!("detector.timeout={}", timeout_in(&words)),
        ];
        let mut sweep = vec!["sweep", "-"];
        sweep.extend(
            words
                .iter()
                .filter(|word| word.starts_with("faults") || word.starts_with("network"))
                .flat_map(|fault| ["--set", fault]),
        );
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

mod exhaustive {
    use super::*;

    #[test]
    #[ignore = "very long: run by .ci/all --exhaustive"]
    #[expect(clippy::print_stdout, reason = "the share is worth knowing if the test passes, too")]
    fn with_100_crashes_95_percent_of_the_timeouts_move_by_less_than_a_tenth_with_another_seed() {
        let moves = for_each_scenario(0..48, Generated::anywhere, |generated| {
            moves_of_timeouts(&generated.text()).unwrap_or_default()
        })
        .concat();
        let steady = moves.iter().filter(|share| **share < 0.1).count();
        println!("{steady} of {} timeouts are steady", moves.len());
        assert!(moves.len() >= 60 && 100 * steady >= 95 * moves.len(), "{moves:.2?}");
    }

    /// By which share each timeout differs between two seeds. `None` if there are too few crashes,
    /// or if the scenario cannot be compared.
    fn moves_of_timeouts(text: &str) -> Option<Vec<f64>> {
        let table = |command: &str| {
            let output =
                hbsim_with_input(text, &Vec::from_iter(command.split(' ').chain(AS_TABLE)));
            assert!(matches!(output.code, Some(0..=2)), "{}", output.stderr);
            (output.code != Some(2)).then(|| CsvTable::parse(&output.stdout))
        };
        let in_ten_runs = table("run - --replications 10")?.sum("crashes").max(10.0);
        let runs = (1100.0 / in_ten_runs).ceil();
        let compared = |seed: u32| {
            table(&format!("compare - --topologies --replications {runs} --seed {seed}"))
                .filter(|rows| rows.first().number("crashes") >= Some(100.0))
        };

        // If nodes restart in a loop or stay marked down, the median hardly follows the timeout.
        // Very different timeouts then match it, and the row is marked.
        let works = |rows: &CsvTable| {
            !["restart loop", "stuck down"].contains(&rows.first().text("finding"))
        };
        let one = compared(1).filter(works)?;
        let other = compared(2)?;
        let moves = |column| {
            one.rows().zip(other.rows()).map(move |(one, other)| {
                Some((other.number(column)? / one.number(column)? - 1.0).abs())
            })
        };

        // If the median of the scenario itself moves so far, no timeout can match both within 5 %.
        moves("detection_s_p50").next()?.filter(|of_goal| *of_goal < 0.1)?;
        moves("timeout_s").skip(1).collect()
    }
}
