//! A sweep runs what can be run.

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{hbsim, hbsim_ok, shows};

const SMALL: &str = "sweep game --replications 2 --set duration=100s --set faults=[]";

fn words(line: &str) -> Vec<&str> {
    line.split_whitespace().collect()
}

/// These columns of each row, with commas between them.
fn rows(line: &str, columns: &[&str]) -> Vec<String> {
    let table = CsvTable::parse(&hbsim_ok(&words(&format!("{line} --format csv"))).stdout);
    let cells = |row: crate::helpers::csv_table::Row<'_>| {
        Vec::from_iter(columns.iter().map(|column| row.text(column))).join(",")
    };
    table.rows().map(cells).collect()
}

#[test]
fn an_impossible_combination_is_a_row_with_its_reason() {
    let line = format!("{SMALL} --sweep monitors=1,3 --sweep quorum=1,3");
    assert_eq!(
        rows(&line, &["monitors", "quorum", "replications", "finding"]),
        ["1,1,2,", "1,3,0,impossible", "3,1,2,", "3,3,2,"]
    );
    assert!(rows(&line, &["note"])[1].contains("cannot reach a quorum of 3"));
    let plan = hbsim_ok(&words(&format!("{line} --dry-run"))).stdout;
    assert_eq!(plan.matches("impossible: 1 monitor cannot").count(), 1, "{plan}");
    assert!(plan.contains("\n3 cells in "), "{plan}");

    let line = format!("{SMALL} --set quorum=3 --sweep topology=centralized,gossip");
    assert_eq!(rows(&line, &["topology", "finding"]), ["centralized,impossible", "gossip,"]);
    // An election has the swept timeout, too, or cannot be simulated.
    let line = format!("{SMALL} --sweep topology=leader --sweep timeout=500ms,2s");
    assert_eq!(rows(&line, &["timeout_s", "replications"]), ["0.5,0", "2,2"]);

    // The swept size is a core column, which no scenario fills here.
    assert_eq!(
        rows("sweep first --replications 1 --sweep nodes=10,30", &["nodes", "finding"]),
        ["10,impossible", "30,"]
    );
}

#[test]
fn a_key_that_does_not_apply_is_empty_and_copies_are_merged() {
    for (axes, columns, expected) in [
        (
            "detector=timeout,phi timeout=2s,3s threshold=4,8",
            &["detector_kind", "timeout_s", "threshold"][..],
            &["timeout,2,", "timeout,3,", "phi,,4", "phi,,8"][..],
        ),
        ("topology=pull,hierarchical groups=2,3", &["groups"], &["", "2", "3"]),
        ("rto=1s,2s transport=udp,tcp", &["rto_s", "transport"], &[",udp", "1,tcp", "2,tcp"]),
        (
            "topology=pull,gossip fanout=1,2",
            &["topology", "fanout"],
            &["pull,", "gossip,1", "gossip,2"],
        ),
        (
            "topology=swim,pull probation=0s,9s",
            &["topology", "probation_s"],
            &["swim,", "pull,0", "pull,9"],
        ),
    ] {
        let line = format!("{SMALL} --sweep {}", axes.replace(' ', " --sweep "));
        assert_eq!(rows(&line, columns), expected, "{axes}");
    }
}

#[test]
fn a_row_does_not_depend_on_a_key_that_is_empty_in_it() {
    let digests = ["2s,9s", "9s,2s"].map(|timeouts| {
        let line = format!(
            "sweep game --all-columns --sweep detector=misses,timeout --sweep timeout={timeouts}"
        );
        rows(&line, &["digest"]).remove(0)
    });
    let alone = rows("run game --all-columns --set detector=misses", &["digest"]).remove(0);
    assert_eq!(digests, [alone.clone(), alone]);
}

#[test]
fn what_a_row_cannot_have_is_left_out_and_the_row_says_so() {
    for (fault, part) in [
        ("kind='crash',nodes='m0'", "crash of m0"),
        ("kind='pause',nodes='monitors'", "pause of monitors"),
        ("kind='crash',nodes=['n1','m0']", "m0 in crash"),
        ("kind='partition',groups=['n1','m0']", "partition of m0"),
        ("kind='partition',groups=['n1','n2','m0']", "m0 in partition"),
    ] {
        let faults = format!("--set faults=[{{{fault},at='30s',for='9s'}}]");
        let line = format!("{SMALL} {faults} --sweep topology=centralized,gossip");
        assert_eq!(rows(&line, &["note"]), ["", &format!("left out: {part}")]);
        let sentence = format!("With gossip, a part of the scenario is left out ({part}).");
        assert!(hbsim_ok(&words(&line)).stdout.contains(&sentence), "{fault}");
    }
    // This partition keeps both of its groups, so it lacks nothing.
    let faults = "--set faults=[{kind='partition',groups=['n1',['n2','m0']],at='30s'}]";
    let line = format!("{SMALL} {faults} --sweep topology=centralized,gossip");
    assert!(!hbsim_ok(&words(&line)).stdout.contains("left out"));

    let line = format!("{SMALL} --set rto=1s --sweep transport=udp,tcp");
    assert_eq!(rows(&line, &["note"]), ["left out: network.rto", ""]);
}

#[test]
fn it_is_an_error_if_nothing_can_run_or_a_key_never_applies() {
    for (options, error) in [
        ("--sweep quorum=2,3", "cannot reach a quorum of 2"),
        ("--sweep quorom=1,2", "[topology] can have `quorum = 1`"),
        ("--sweep topology=pull,gossip --sweep topology.fanuot=1,2", "`fanuot` is not a key"),
        ("--sweep topology=pull,centralized --sweep fanout=1,2", "set topology.kind to \"gossip\""),
        ("--sweep interval=1s,2s --set rto=1s", "`rto` has no effect"),
        ("--sweep loss=0.1,7", "expected a number from 0 to 1"),
    ] {
        let output = hbsim(&words(&format!("{SMALL} {options}")));
        assert!(output.code == Some(2) && shows(&output.stderr, error), "{}", output.stderr);
    }
}
