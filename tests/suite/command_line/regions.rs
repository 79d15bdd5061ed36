//! Data centres: where the machines are, what goes between them, and what a lost region causes.

use crate::csv_table::CsvTable;
use crate::program::hbsim_ok;

const NO_FAULTS: &str = "faults=[]";
const CRASH: &str = "faults=[{kind='crash',nodes='region:eu-central',at='1m'}]";
const CUT: &str = "faults=[{kind='partition',isolate='region:eu-central',at='1m',for='25s'}]";

/// A command for the 200, 150 and 150 nodes of `data-centres`.
fn output(command: &str, faults: &str, changes: &str) -> String {
    let mut arguments =
        Vec::from_iter(command.split(' ').chain(["data-centres", "--replications", "1"]));
    for change in ["duration=200s", faults].into_iter().chain(changes.split_whitespace()) {
        arguments.extend(["--set", change]);
    }
    hbsim_ok(&arguments).stdout
}

fn numbers<const N: usize>(faults: &str, changes: &str, columns: [&str; N]) -> [f64; N] {
    let table = CsvTable::parse(&output("run --format csv --all-columns", faults, changes));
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
        let found = numbers(faults, changes, ["detected", "false_positives", "stuck_down"]);
        assert_eq!(found, [detected, false_positives, 0.0], "{faults} {changes}");
    }
}

#[test]
fn the_answer_says_where_the_monitors_are_and_who_decides() {
    const GOSSIP: &str = "topology=gossip timeout=15s nodes=20";
    const HALVES: &str = "topology=gossip timeout=15s regions={eu-central=9,us=9}";
    for (command, faults, changes, words) in [
        ("run", CUT, "", "g0 is in us-east"),
        ("run", CRASH, "", "notices a silent region after 15 s, and keeps its nodes marked up"),
        ("run", CUT, "silent_region=dead", "after 15 s, and declares its nodes dead"),
        ("run", CUT, "silent_region=dead", "or after 15 s without a report of its region"),
        ("why", CRASH, "", "only topology.silent_region"),
        ("why", CUT, GOSSIP, "A partition separated"),
        ("run", NO_FAULTS, "cluster.capacity.per_message=20ms", "in an overloaded machine"),
        (
            "run",
            CRASH,
            "topology=centralized network.between_regions.loss=1",
            "Each node that fails is already marked down",
        ),
        ("why", CUT, "silent_region=dead", "because its region was silent"),
        (
            "run",
            NO_FAULTS,
            "topology=centralized network.between_regions.loss=1",
            "300 living nodes per run stay marked down",
        ),
        ("run", CUT, GOSSIP, "declared dead 6 times per run"),
        ("run", CUT, GOSSIP, "per run: one observer considers a living node dead"),
        ("run", CUT, GOSSIP, "a split brain"),
        ("run", CUT, GOSSIP, "if most nodes agree"),
        ("why", CUT, GOSSIP, "Most nodes agreed"),
        ("run", CUT, HALVES, "no side has a majority"),
    ] {
        let text = Vec::from_iter(output(command, faults, changes).split_whitespace()).join(" ");
        assert!(text.contains(words), "{changes}: {words}\n{text}");
        assert_eq!(text.contains("no side"), changes == HALVES, "{text}");
    }
}
