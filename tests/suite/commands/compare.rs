//! `hbsim compare`

use std::fs;

use hbsim_test_support::project;
use hbsim_test_support::snapshots::{difference, must_all_agree};

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{hbsim, hbsim_ok, hbsim_with_input, scratch, utf8};
use crate::helpers::small_scenario::{SCENARIO, folder_with_scenario, hbsim_in};

#[test]
fn a_row_equals_the_result_of_run_with_the_same_changes() {
    let changes =
        ["--set", "faults.0.nodes=n3", "--seed", "7", "--replications", "3", "--format", "csv"];
    let both = hbsim_ok(&[&["compare", "first", "timeout-or-misses"], &changes[..]].concat());
    let table = CsvTable::parse(&both.stdout);
    assert_eq!(table.rows().len(), 2);
    for (row, name) in table.rows().zip(["first", "timeout-or-misses"]) {
        // The table of `run` shows more, so its CSV has further columns.
        let alone = CsvTable::parse(&hbsim_ok(&[&["run", name], &changes[..]].concat()).stdout);
        for column in &table.columns {
            assert_eq!(alone.column(column), [row.text(column)], "{name}: {column}");
        }
    }
    assert!(both.stderr.contains("the same nodes crash at the same times"), "{}", both.stderr);
    let json =
        hbsim_ok(&["compare", "first", "pull", "--replications", "2", "--format", "json"]).stdout;
    assert_eq!(json.matches("\"digest\"").count(), 2);
}

#[test]
fn a_folder_contains_scenarios_in_the_order_of_their_names() {
    let folder = scratch("compare-folder");
    let small = "cluster = { nodes = 5 }\ntopology = { kind = \"pairs\" }\n\
                 detector = { kind = \"timeout\", timeout = \"3s\" }\n";
    for name in ["b.toml", "a.toml", "no-scenario.txt"] {
        fs::write(folder.join(name), small).expect("the file can be written");
    }
    let table = CsvTable::parse(&hbsim_ok(&["compare", utf8(&folder), "--format", "csv"]).stdout);
    assert_eq!(table.column("scenario"), ["a", "b"]);
    assert_eq!(hbsim_with_input(small, &["compare", "-"]).code, Some(0));
}

#[test]
fn comparisons_are_as_stored_in_tests_compare() {
    let mut differences = Vec::new();
    for (name, arguments) in [
        ("timeouts", &["tests/data/compare/timeouts"][..]),
        ("one-run", &["tests/data/compare/timeouts", "--replications", "1"]),
        ("no-crashes", &["tests/data/compare/timeouts", "--set", "faults=[]"]),
        (
            "no-false-positives",
            &["tests/data/compare/timeouts/stoic.toml", "tests/data/compare/timeouts/brisk.toml"],
        ),
        ("one-scenario", &["tests/data/compare/lonely.toml", "tests/data/compare/lonely.toml"]),
        ("different-crashes", &["first", "ties", "--replications", "2"]),
    ] {
        let report = hbsim_ok(&[&["compare", "--quiet", "--all"], arguments].concat()).stdout;
        assert!(report.lines().all(|line| line.chars().count() <= 80), "{name}\n{report}");
        differences
            .extend(difference(&project().join(format!("tests/data/compare/{name}.txt")), &report));
    }
    must_all_agree(&differences);
}

#[test]
fn the_output_folder_contains_the_table_and_a_manifest() {
    let out = scratch("compare-out").join("deep/out");
    let compare = ["compare", "tests/data/compare/timeouts", "--quiet", "--format"];
    let summary = hbsim_ok(&[&compare[..], &["csv", "--out", utf8(&out)]].concat()).stdout;
    let read = |file: &str| fs::read_to_string(out.join(file)).expect("the file was written");
    assert_eq!(read("summary.csv"), summary);
    let manifest = read("manifest.toml");
    for line in ["command = \"hbsim compare ", "engine_revision = ", "digests = ["] {
        assert!(manifest.lines().any(|found| found.starts_with(line)), "{line}\n{manifest}");
    }
    hbsim_ok(&["compare", "tests/data/compare/lonely.toml", "--out", utf8(&out), "--replace"]);
    assert_eq!(CsvTable::read(&out, "summary.csv").rows().len(), 1);
}

#[test]
fn a_results_folder_can_be_compared_without_simulating_again() {
    let out = scratch("compare-results").join("out");
    let scenario = "tests/data/compare/lonely.toml";
    hbsim_ok(&["run", scenario, "--out", utf8(&out), "--quiet"]);
    let simulated = hbsim_ok(&["compare", scenario, scenario, "--quiet"]).stdout;
    assert_eq!(hbsim_ok(&["compare", scenario, utf8(&out), "--quiet"]).stdout, simulated);
    let assert_rejected = |options: &[&str], words: &str| {
        let output = hbsim(&[&["compare", scenario, utf8(&out)], options].concat());
        assert_eq!((output.code, output.stdout.as_str()), (Some(2), ""), "{options:?}");
        assert!(output.stderr.contains(words), "{}", output.stderr);
        assert!(output.stderr.contains("/scenario.toml"), "{}", output.stderr);
    };
    assert_rejected(&["--seed", "2"], "cannot change the results");
    hbsim_ok(&["compare", utf8(&out.join("scenario.toml")), scenario, "--quiet"]);
}

#[test]
fn a_comparison_gives_the_notes_on_the_conditions_of_each_scenario() {
    let folder = folder_with_scenario("notes-on-conditions");
    let conditions = "conditions = { name = 'office', notes = ['Measured on a holiday.'] }";
    fs::write(folder.join("office.toml"), format!("{SCENARIO}{conditions}"))
        .expect("it can be written");
    let answer = hbsim_in(&folder, "compare b.toml office.toml --replications=1").stdout;
    assert!(answer.contains("For office: Measured on a holiday."), "{answer}");
}

#[test]
fn a_comparison_does_not_count_the_crash_of_a_node_that_is_marked_down_as_missed() {
    let folder = folder_with_scenario("already-down");
    let with_probation = format!("{SCENARIO}verdict.probation = '30s'");
    fs::write(folder.join("p.toml"), with_probation).expect("it can be written");
    let crashes = "--set=faults=[{kind='crash',nodes='n1',at='1s',every='10s',for='6s'}]";
    let answer = hbsim_in(&folder, &format!("compare b.toml p.toml {crashes}")).stdout;
    // The only share of the crashes that the answer gives is that of its caveat.
    let (_, reason) = answer.split_once("% of the crashes").expect(&answer);
    assert!(reason.starts_with(", because their nodes\nare already marked down."), "{answer}");
    assert!(!reason.contains("% of the crashes"), "{answer}");
}
