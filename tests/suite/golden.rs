//! The result of each built-in scenario is stored in `tests/data/golden/`. Any changed digit makes
//! a test fail.
//!
//! If a change is intended, run `SNAPSHOTS=overwrite cargo test --release` and read the diff.

use std::path::Path;

use hbsim_test_support::built_in::scenarios;
use hbsim_test_support::snapshots::{difference, must_all_agree};
use hbsim_test_support::{files_in, project};

use crate::csv_table::CsvTable;
use crate::program::{hbsim, scratch, utf8};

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
        assert!(matches!(output.code, Some(0 | 1)), "{name}: {:?} {}", output.code, output.stderr);
        for line in output.stdout.lines() {
            assert!(line.chars().count() <= 80, "{name}: {} columns\n{line}", line.chars().count());
        }
        for row in CsvTable::read(&results, "summary.csv").rows() {
            for column in ["false_positives_per_day_high", "false_positives_per_node_day_high"] {
                assert!(row.number(column) > Some(0.0), "{name} has no {column}");
            }
        }
        let stored = project().join(format!("tests/data/golden/{name}.csv"));
        differences.extend(difference(&stored, &stored_lines(&results)));
    }
    must_all_agree(&differences);
}

/// The digest covers all events. The other columns show in a diff what has changed.
const STORED_COLUMNS: [&str; 10] = [
    "crashes",
    "undetected",
    "detected_s_mean",
    "detection_s_p99",
    "detection_all_s_mean",
    "false_positives",
    "wrong_opinions",
    "false_downtime_s",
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
