//! Data centres: where the machines are, what goes between them, and what a lost region causes.

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::hbsim_ok;

const NO_FAULTS: &str = "faults=[]";
const CRASH: &str = "faults=[{kind='crash',nodes='region:eu-central',at='1m'}]";
const CUT: &str = "faults=[{kind='partition',isolate='region:eu-central',at='1m',for='25s'}]";

/// Some results for the 200, 150 and 150 nodes of `data-centres`.
fn numbers<const N: usize>(faults: &str, changes: &str, columns: [&str; N]) -> [f64; N] {
    let mut arguments =
        vec!["run", "data-centres", "--replications=1", "--format=csv", "--all-columns"];
    for change in ["duration=200s", faults].into_iter().chain(changes.split_whitespace()) {
        arguments.extend(["--set", change]);
    }
    let table = CsvTable::parse(&hbsim_ok(&arguments).stdout);
    columns.map(|column| table.first().number(column).expect(column))
}

/// A node sends 0.5 heartbeats per second, and a coordinator 0.2 reports. The first region has 200
/// nodes.
#[test]
fn the_messages_within_and_between_regions_equal_a_count_by_hand() {
    for (changes, within, between) in [
        ("", 250.2, 0.4),
        ("topology=centralized", 100.0, 150.0),
        ("topology=centralized monitors_in=us-west", 75.0, 175.0),
        ("topology=centralized monitors=3", 250.0, 500.0),
        ("topology=pull topology.phase=aligned duration=199s warmup=1s", 200.0, 300.0),
    ] {
        let columns =
            ["messages_per_s", "messages_between_regions_per_s", "bytes_between_regions_per_s"];
        assert_eq!(
            numbers(NO_FAULTS, changes, columns),
            [within + between, between, 64.0 * between],
            "{changes}"
        );
    }
}

#[test]
fn each_design_pays_for_a_lost_region_in_its_own_way() {
    struct Case {
        faults: &'static str,
        changes: &'static str,
        detected: f64,
        false_positives: f64,
    }

    let cases = [
        Case { faults: CRASH, changes: "", detected: 0.0, false_positives: 0.0 },
        Case { faults: CUT, changes: "", detected: 0.0, false_positives: 0.0 },
        Case {
            faults: CRASH,
            changes: "silent_region=dead",
            detected: 150.0,
            false_positives: 0.0,
        },
        Case { faults: CUT, changes: "silent_region=dead", detected: 0.0, false_positives: 150.0 },
        Case {
            faults: CRASH,
            changes: "silent_region=dead monitors_in=eu-central",
            detected: 0.0,
            false_positives: 0.0,
        },
        Case {
            faults: CRASH,
            changes: "topology=centralized",
            detected: 150.0,
            false_positives: 0.0,
        },
        Case {
            faults: CUT,
            changes: "topology=centralized",
            detected: 0.0,
            false_positives: 150.0,
        },
        Case {
            faults: CUT,
            changes: "topology=centralized monitors_in=eu-central",
            detected: 0.0,
            false_positives: 350.0,
        },
        // On slow links, old votes would arrive after the partition, and add a few.
        Case {
            faults: CUT,
            changes: "topology=centralized monitors=3 quorum=2 between_regions={}",
            detected: 0.0,
            false_positives: 150.0,
        },
    ];
    for Case { faults, changes, detected, false_positives } in cases {
        let found = numbers(faults, changes, ["detected", "false_positives", "stuck_down_per_run"]);
        assert_eq!(found, [detected, false_positives, 0.0], "{faults} {changes}");
    }
}
