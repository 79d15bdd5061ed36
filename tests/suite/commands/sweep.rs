//! `hbsim sweep`: the many scenarios of a `[sweep]`, and the values that the command chooses
//! itself.
//!
//! `sweep_combinations.rs` tests those that cannot be run, and `answers/csv_columns.rs` the CSV.

use std::collections::BTreeSet;
use std::fs;

use hbsim::built_in;
use hbsim_base::config::Document;
use hbsim_sim::sweep::Sweep;
use hbsim_test_support::project;

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{hbsim, hbsim_for_results, hbsim_ok, shows};
use crate::helpers::small_scenario::{SCENARIO, folder_with_scenario, hbsim_in};

/// The files in `tests/data/sweeps`, with the number of combinations before and after the condition
/// `where`.
const SWEEPS: [(&str, u64, usize); 4] = [
    ("all-ways-to-write", 72, 48),
    ("cases", 14, 12),
    ("faults", 36, 36),
    ("many-small-cells", 100_000, 74_850),
];

fn read_sweep(name: &str) -> (Document, Sweep) {
    let text = fs::read_to_string(project().join(format!("tests/data/sweeps/{name}.toml")))
        .expect("the sweep");
    let mut document = Document::parse(name, &text).expect("TOML");
    let sweep = Sweep::extract(&mut document, &[], &[]).unwrap_or_else(|error| panic!("{error}"));
    (document, sweep)
}

#[test]
fn each_combination_is_a_valid_scenario_with_its_own_label() {
    let files = fs::read_dir(project().join("tests/data/sweeps")).expect("the folder can be read");
    assert_eq!(files.count(), SWEEPS.len(), "SWEEPS contains all files");
    assert_valid_with_own_labels(&SWEEPS[..3]);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn each_combination_of_a_huge_sweep_is_a_valid_scenario_with_its_own_label() {
    assert_valid_with_own_labels(&SWEEPS[3..]);
}

fn assert_valid_with_own_labels(sweeps: &[(&str, u64, usize)]) {
    for &(name, all, selected) in sweeps {
        let (document, sweep) = read_sweep(name);
        let columns = sweep.columns();
        assert_eq!(
            columns.iter().collect::<BTreeSet<_>>().len(),
            columns.len(),
            "{name}: {columns:?}"
        );
        assert_eq!(sweep.combinations(), all, "{name}");
        let mut labels = BTreeSet::new();
        for cell in sweep.cells(&document) {
            let (number, _) = cell.unwrap_or_else(|error| panic!("{error}"));
            let label = sweep.labels(number);
            assert_eq!(label.len(), columns.len(), "{name}: {label:?}");
            assert!(labels.insert(label), "{name}: two combinations have the same label");
        }
        assert_eq!(labels.len(), selected, "{name}");
    }
}

#[test]
fn a_sweep_has_a_column_for_each_key() {
    let (_, sweep) = read_sweep("all-ways-to-write");
    let columns = [
        "topology.interval",
        "faults.0.at",
        "faults.0.at.between",
        "detector.kind",
        "detector.misses",
        "detector.timeout",
        "detector.distribution",
        "detector.threshold",
        "detector.check",
        "detector.check.every",
        "network.loss",
    ];
    assert_eq!(sweep.columns(), columns);
    for (number, label) in [
        (0, "1s|4m||misses|3||||timer||0.001"),
        (7, "1s|4m||timeout||2s|||timer||0.01"),
        (71, "3s||[\"2m\", \"8m\"]|phi|||logistic|8||1s|0.1"),
    ] {
        assert_eq!(sweep.labels(number).join("|"), label);
    }
}

#[test]
fn commands_for_one_scenario_reject_a_sweep() {
    let file = "tests/data/sweeps/faults.toml";
    for arguments in [&["run"][..], &["why"], &["check"], &["compare"], &["show", "--resolved"]] {
        let output = hbsim(&[arguments, &[file]].concat());
        assert_eq!(
            (output.code, output.stdout.as_str()),
            (Some(2), ""),
            "{arguments:?}: {}",
            output.stderr
        );
        for words in [
            "faults.toml:10:2: this file is a sweep, but a single scenario is needed",
            "use hbsim sweep tests/data/sweeps/faults.toml",
        ] {
            assert!(shows(&output.stderr, words), "{arguments:?}: {}", output.stderr);
        }
    }
    let text = fs::read_to_string(project().join(file)).expect("the sweep");
    assert_eq!(hbsim_ok(&["show", file]).stdout, text);
}

fn answer(command: &str) -> String {
    hbsim_for_results(&Vec::from_iter(command.split_whitespace())).stdout
}

#[test]
fn the_command_that_names_the_chosen_values_gives_the_same_table() {
    for options in ["", "--set count_by=ticks", "--set detector=phi"] {
        let command =
            format!("sweep first --nodes 2 --set faults.0.nodes=n1 --replications 2 {options}");
        let text = answer(&command);
        let named = text.lines().find_map(|line| line.strip_prefix("hbsim ")).expect(&text);
        assert_eq!(named.matches("--sweep").count(), 2, "{named}");
        let [table, again] = [&command, named].map(|line| answer(&format!("{line} --format csv")));
        assert_eq!(table, again);
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_sweep_of_any_built_in_scenario_marks_a_row_with_its_own_results() {
    for name in built_in::all_scenarios().map(|scenario| scenario.name()) {
        let options = format!("{name} --replications 1 --set expect=[] --set sweep={{}}");
        let text = answer(&format!("sweep {options} --format markdown"));
        let rows = Vec::from_iter(text.lines().filter(|line| line.starts_with('|')).skip(2));
        assert!(rows.len() > 1 && !text.contains("impossible"), "{text}");

        let marked = rows.iter().position(|row| row.contains('▸')).expect(&text);
        let [sweep, run] = ["sweep", "run"].map(|command| {
            CsvTable::parse(&answer(&format!("{command} {options} --format csv --all-columns")))
        });
        assert_eq!(sweep.column("digest")[marked], run.first().text("digest"), "{text}");
    }
}

#[test]
fn a_stored_sweep_keeps_its_name() {
    let folder = folder_with_scenario("stored-sweep");
    let sweep = format!("{SCENARIO}sweep.'detector.timeout' = ['2s', '3s']");
    fs::write(folder.join("s.toml"), sweep).expect("it can be written");
    let first = hbsim_in(&folder, "sweep s.toml --out=out --format=csv");
    assert_eq!(hbsim_in(&folder, "sweep out/scenario.toml --format=csv").stdout, first.stdout);
}
