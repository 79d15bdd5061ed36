//! CSV tables can be plotted as they are.

use crate::csv_table::CsvTable;
use crate::program::{hbsim_ok, scratch, utf8};

const SMALL: [&str; 4] = ["--nodes", "50", "--replications", "2"];

/// The table that a command prints. Its arguments are separated by spaces.
fn table(command: &str) -> CsvTable {
    let arguments: Vec<&str> = command.split(' ').chain(SMALL).chain(["--format", "csv"]).collect();
    CsvTable::parse(&hbsim_ok(&arguments).stdout)
}

#[test]
fn tables_have_few_columns_unless_all_are_requested_and_none_is_empty() {
    for command in [
        "run first",
        "run gc-pauses",
        "compare first pull",
        "sweep first --sweep detector.misses=2,3",
    ] {
        let [main, all] = [table(command), table(&format!("{command} --all-columns"))];
        assert!(
            main.columns.len() <= 12 && all.columns.len() > 60,
            "{command}: {:?}",
            main.columns
        );
        for name in &main.columns {
            assert_eq!(main.column(name), all.column(name), "{command}: {name}");
        }
        for name in &all.columns {
            assert!(
                !name.contains('.') && !all.column(name).concat().is_empty(),
                "{command}: {name}"
            );
        }
    }
}

#[test]
fn swept_values_have_plain_names_and_durations_are_also_in_seconds() {
    for (axes, column, cells) in [
        ("topology.interval=2500ms,1m", "interval", ["2500ms", "1m"]),
        ("topology.interval=2500ms,1m", "interval_s", ["2.5", "60"]),
        ("network.loss=0,0.1", "loss", ["0", "0.1"]),
        ("faults.0.for=1m,2m", "faults_0_for_s", ["60", "120"]),
        ("topology.kind=centralized,pull", "topology_kind", ["centralized", "pull"]),
        ("seed=7,8", "seed", ["7", "8"]),
        (
            "detector.phase=1s,2s --sweep topology.phase=aligned --set detector.count_by=ticks",
            "detector_phase_s",
            ["1", "2"],
        ),
    ] {
        assert_eq!(table(&format!("sweep first --sweep {axes}")).column(column), cells, "{axes}");
    }
}

#[test]
fn undetected_crashes_and_stuck_nodes_show_in_the_main_columns() {
    let undetected = table("run monitor-dies");
    assert_eq!(undetected.column("detection_s_mean"), ["inf"]);
    assert!(undetected.sum("undetected") > 0.0 && undetected.sum("detected_s_mean") < 15.1);
    assert_eq!(table("run first --set network.loss=1.0").column("stuck_down"), ["50"]);
}

#[test]
fn no_cell_is_a_formula_for_a_spreadsheet() {
    for (name, cell) in
        [("=1+1", "'=1+1"), ("@SUM(A1)", "'@SUM(A1)"), ("-A1", "'-A1"), ("-2.5", "-2.5")]
    {
        let (out, setting) = (scratch("csv-formulas").join("out"), format!("name='{name}'"));
        hbsim_ok(&[&["run", "first", "--set", &setting, "--out", utf8(&out)], &SMALL[..]].concat());
        for file in ["summary.csv", "runs.csv"] {
            assert_eq!(CsvTable::read(&out, file).first().text("scenario"), cell, "{file}");
        }
    }
}
