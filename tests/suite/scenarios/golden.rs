//! The result of each built-in scenario is stored in `tests/data/golden/`. Any changed digit makes
//! a test fail.
//!
//! If a change is intended, run `SNAPSHOTS=overwrite cargo test --release` and read the diff.

use std::assert_matches;
use std::path::Path;

use hbsim_test_support::built_in::scenarios;
use hbsim_test_support::snapshots::{difference, must_all_agree};
use hbsim_test_support::{files_in, project};

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{hbsim, hbsim_ok, scratch, utf8};

/// Fewer runs than most scenarios have, so that the test is fast.
const REPLICATIONS: &str = "2";

/// One test, because simulating all scenarios takes long.
#[test]
fn built_in_scenarios_give_the_stored_results_and_reports_of_80_columns() {
    let folder = scratch("golden");
    let mut differences = Vec::new();
    for name in scenarios() {
        let file = format!("scenarios/{name}.toml");
        let results = folder.join(&name);
        let arguments = [
            "run",
            &file,
            "--replications",
            REPLICATIONS,
            "--quiet",
            "--all-columns",
            "--out",
            utf8(&results),
        ];
        let output = hbsim(&arguments);
        // With so few runs, an [[expect]] may not be met.
        assert_matches!(output.code, Some(0 | 1), "{name}: {}", output.stderr);
        // A command stays in one line, because the shells differ in how they continue one.
        for line in output.stdout.lines().filter(|line| !line.starts_with("hbsim ")) {
            assert!(line.chars().count() <= 80, "{name}: {} columns\n{line}", line.chars().count());
        }
        for row in CsvTable::read(&results, "summary.csv").rows() {
            for column in ["false_positives_per_day_high", "false_positives_per_node_day_high"] {
                assert!(row.number(column) > Some(0.0), "{name} has no {column}");
            }
        }
        let stored = project().join(format!("tests/data/golden/{name}.csv"));
        differences.extend(difference(&stored, &stored_lines(&results)));

        // This takes the stored runs, and writes the usual columns.
        let again = ["--resume", "--format=markdown", "--out", utf8(&results)];
        let markdown = hbsim(&[&arguments[..4], &again].concat()).stdout;
        assert_csv_has_numbers_of_table(&results, &markdown, &name);
    }
    must_all_agree(&differences);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_csv_of_each_built_in_sweep_has_the_numbers_of_its_table() {
    let folder = scratch("golden-sweeps");
    for name in files_in(&project().join("scenarios/sweeps"), "toml", "") {
        let results = folder.join(&name);
        let mut arguments =
            vec!["sweep", &name, "--replications=2", "--format=markdown", "--out", utf8(&results)];
        if name == "cluster-size" {
            arguments.push("--sweep=nodes=10,1000");
        }
        assert_csv_has_numbers_of_table(&results, &hbsim_ok(&arguments).stdout, &name);
    }
}

fn assert_csv_has_numbers_of_table(results: &Path, markdown: &str, name: &str) {
    /// These rows of `run` repeat the scenario.
    const NO_RESULTS: [&str; 3] = ["simulated", "message size", "followed"];

    let csv = CsvTable::read(results, "summary.csv");
    let last_table = markdown.rsplit("\n\n").find(|block| block.starts_with('|')).expect(name);
    let lines = Vec::from_iter(last_table.lines().skip(2));
    let is_single_scenario = csv.rows().len() == 1;

    for (number, line) in lines.iter().enumerate() {
        let row = csv.rows().nth(if is_single_scenario { 0 } else { number }).expect(name);
        let mut values =
            Vec::from_iter(csv.columns.iter().filter_map(|column| row.text(column).parse().ok()));
        values.extend(
            row.number("measured_s")
                .zip(row.number("replications"))
                .map(|(time, runs)| time * runs),
        );

        for cell in line.split('|').map(str::trim) {
            if NO_RESULTS.contains(&cell) {
                break;
            }
            // A goal repeats the scenario, too, and so can the name of a case.
            let is_goal = cell.contains(" below ") || cell.contains(" above ");
            let cell = cell.trim_start_matches('▸').trim();
            if !is_goal && !csv.columns.iter().any(|column| row.text(column) == cell) {
                assert_has_numbers_of(cell, &values, name);
            }
        }
    }
}

/// Each number in the text is among the values, but for its unit and for rounding.
fn assert_has_numbers_of(text: &str, values: &[f64], name: &str) {
    const UNITS: [(&str, f64); 12] = [
        ("us", 1e-6),
        ("ms", 1e-3),
        ("min", 60.0),
        ("h", 3600.0),
        ("days", 86_400.0),
        ("kB", 1e3),
        ("MB", 1e6),
        ("GB", 1e9),
        ("M", 1e6),
        ("million", 1e6),
        ("billion", 1e9),
        ("%", 0.01),
    ];

    // What follows these words is a definition, or the inverse of a number.
    let text = text.split(": an observer").next().and_then(|text| text.split("one in ").next());
    let text = text.unwrap_or_default().replace(',', "");
    // The rate of the clients repeats the scenario.
    let text = Vec::from_iter(text.split(' ').filter(|word| !is_rate(word))).join(" ");
    let words =
        Vec::from_iter(text.split([' ', '(', ')', '–', ';', '/']).filter(|word| !word.is_empty()));
    let mut factors = vec![1.0];
    factors.extend(UNITS.iter().filter(|(unit, _)| words.contains(unit)).map(|(_, factor)| factor));

    for (position, word) in words.iter().enumerate() {
        let Ok(number) = word.parse::<f64>() else { continue };
        // A share among words, such as that of a cause, is a quotient of two metrics.
        if words.get(position + 1) == Some(&"%")
            && position > 0
            && words[position - 1] != "availability"
        {
            continue;
        }
        // Limits are rounded outwards to two digits.
        let is_limit = [format!("({word}"), format!("–{word}"), format!("than {word}")]
            .iter()
            .any(|start| text.contains(start));
        let tolerance = if is_limit { 0.1 } else { 0.006 };
        let is_near = |value: &f64| {
            factors.iter().any(|factor| (number * factor - value).abs() <= tolerance * value)
        };
        assert!(values.iter().any(is_near), "{name}: the CSV lacks the {word} of `{text}`");
    }
}

/// The digest covers all events. The other columns show in a diff what has changed.
const STORED_COLUMNS: [&str; 10] = [
    "crashes",
    "undetected",
    "detected_s_mean",
    "detection_s_p99",
    "detection_all_s_mean",
    "false_positives",
    "wrong_opinions_per_run",
    "false_downtime_s_per_run",
    "messages_per_s",
    "digest",
];

/// All columns of these scenarios are stored.
const STORED_IN_FULL: [&str; 3] = ["bad-hour", "leader", "7-overload"];

/// The summary of one scenario as lines `column = value`.
fn stored_lines(results: &Path) -> String {
    let summary = CsvTable::read(results, "summary.csv");
    let row = summary.first();
    let in_full = STORED_IN_FULL.contains(&row.text("scenario"));
    let columns = summary
        .columns
        .iter()
        .filter(|column| in_full || STORED_COLUMNS.contains(&column.as_str()));
    columns.map(|column| format!("{column} = {}\n", row.text(column))).collect()
}

#[test]
fn each_stored_result_belongs_to_a_scenario() {
    let names = scenarios();
    for stored in files_in(&project().join("tests/data/golden"), "csv", "") {
        assert!(
            names.contains(&stored),
            "there is no scenario for tests/data/golden/{stored}.csv: delete it"
        );
    }
}

/// Whether a word is a rate without a unit, such as `100/s`.
fn is_rate(word: &str) -> bool {
    word.split_once('/').is_some_and(|(count, _)| count.parse::<f64>().is_ok())
}
