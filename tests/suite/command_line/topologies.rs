//! `hbsim compare --topologies`

use std::process::Command;

use crate::csv_table::CsvTable;
use crate::program::{ProgramOutput, hbsim, hbsim_ok, hbsim_with_input, run, scratch, shows, utf8};

/// Four of 40 nodes are cut off for longer than the timeout.
const CLUSTER: &str = r#"
    duration = "3m"
    replications = 4
    cluster.nodes = 40
    topology = { kind = "centralized", interval = "1s" }
    detector = { kind = "timeout", timeout = "6s" }
    network = { loss = 0.01, latency = { kind = "log-normal", median = "2ms", p99 = "40ms" } }
    faults = [
      { kind = "crash", nodes = "random:6", at = { between = ["10s", "40s"] } },
      { kind = "partition", isolate = "n0..n3", at = "100s", for = "20s" },
    ]"#;

fn compare(arguments: &[&str]) -> ProgramOutput {
    hbsim_with_input(CLUSTER, &[&["compare", "-", "-q"], arguments].concat())
}

fn table(arguments: &[&str]) -> CsvTable {
    let output = compare(&[arguments, &["--format", "csv", "--all-columns"]].concat());
    assert_eq!(output.code, Some(0), "{arguments:?}: {}", output.stderr);
    CsvTable::parse(&output.stdout)
}

/// The text in one line.
fn sentences(output: &ProgramOutput) -> String {
    assert_eq!(output.code, Some(0), "{}", output.stderr);
    output.stdout.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn each_row_has_the_same_crashes_no_more_false_positives_and_a_command_that_repeats_it() {
    let own = CsvTable::parse(&hbsim_with_input(CLUSTER, &["run", "-", "--format", "csv"]).stdout);
    let all = "centralized,pull,gossip,hierarchical,swim,peers,pairs";
    let rows = table(&["--topologies", all]);
    assert_eq!(rows.column("scenario").join(","), all);
    for row in rows.rows() {
        let kind = row.text("scenario");
        assert_eq!(row.text("crashes"), own.first().text("crashes"), "{kind}");
        let [limit, found] = [own.first(), row].map(|row| row.number("false_positives_per_run"));
        assert!(found <= limit, "{kind}: {found:?}");
        let command = row.text("command").replace('\'', "");
        let words: Vec<&str> =
            command.split(' ').skip(1).chain(["--format", "csv", "--all-columns"]).collect();
        let alone = CsvTable::parse(&hbsim_with_input(CLUSTER, &words).stdout);
        assert_eq!(alone.first().text("digest"), row.text("digest"), "{command}");
    }
}

#[test]
fn a_row_has_the_shortest_timeout_of_its_curve_that_meets_the_target() {
    let folder = scratch("topologies").join("out");
    let first = compare(&["--topologies", "centralized,gossip", "--out", utf8(&folder)]);
    let [summary, curves] = ["summary.csv", "curves.csv"].map(|name| CsvTable::read(&folder, name));
    let own = CsvTable::parse(&hbsim_with_input(CLUSTER, &["run", "-", "--format", "csv"]).stdout);
    for row in summary.rows() {
        let curve: Vec<_> =
            curves.rows().filter(|point| point.text("scenario") == row.text("scenario")).collect();
        assert!(curve.len() >= 4, "{}", row.text("scenario"));
        let shorter =
            curve.iter().rfind(|point| point.number("timeout_s") < row.number("timeout_s"));
        assert!(shorter.is_none_or(
            |point| point.number("false_positives") > own.first().number("false_positives")
        ));
    }
    let page = hbsim_ok(&["report", utf8(&folder), "-o", "-"]).stdout;
    assert!(page.contains(first.stdout.lines().next().expect("an answer")));
}

#[test]
fn the_headline_names_only_clear_winners_and_losers() {
    let text = sentences(&compare(&["--topologies"]));
    for words in [
        "worst at spreading the load",
        "worst at bytes",
        "centralized is best at messages and bytes; among the best at detection time",
        "among the worst at fault tolerance",
        "With gossip and swim, a node counts as dead when most others agree.",
        "worst at extra nodes",
    ] {
        assert!(text.contains(words), "{words}\n{text}");
    }
    // A monitor is as fast whether it probes or not.
    let text = sentences(&compare(&["--topologies", "centralized,pull"]));
    assert!(
        text.contains(
            "centralized is best at messages, bytes and spreading the load. pull is worst at"
        ),
        "{text}"
    );
    let text = sentences(&compare(&["--topologies", "centralized,pull", "--replications", "1"]));
    assert!(text.contains("too few to name a winner") && !text.contains("best at"), "{text}");
}

#[test]
fn the_crash_of_the_busiest_node_shows_who_depends_on_it() {
    let standby = ["--set", "topology.monitors=2"];
    for (kind, changes, busiest, undetected) in [
        ("centralized", &[][..], "m0", 1.0..=1.0),
        ("hierarchical", &[], "c-", 0.02..=0.4),
        ("swim", &[], "n", 0.0..=0.0),
        ("pull", &standby, "m", 0.0..=0.0),
    ] {
        let rows = table(&[&["--topologies", kind], changes].concat());
        let share = rows.first().number("undetected_share_without_busiest_node").expect("a share");
        assert!(rows.first().text("busiest_node").starts_with(busiest), "{kind}");
        assert!(undetected.contains(&share), "{kind}: {share}");
    }
}

#[test]
fn unusual_scenarios_get_a_result_that_says_what_was_changed() {
    let two_nodes =
        ["--nodes", "2", "--set", "faults=[{kind='crash',nodes='n1',at='1m'}]", "--topologies"];
    for (arguments, words) in [
        (&two_nodes[..], "c-0-0"),
        (
            &["--set", "topology={kind='gossip',fanout=2}", "--topologies", "pull"],
            "dropped topology.fanout",
        ),
        (&["--set", "topology.monitors=2", "--topologies", "pull"], "--set topology.monitors=2"),
        (
            &["--set", "detector={kind='misses',misses=5}", "--topologies", "pull"],
            "chose detector.kind=timeout",
        ),
        (&["--set", "clients.rate=10/s", "--topologies", "pull"], "--set clients.rate=10/s"),
        (&["--set", "cluster={regions={eu=20,us=20}}", "--topologies", "hierarchical"], " c-"),
        (&["--set", "timeout=2m", "--topologies", "pull"], "no false positives"),
        (&["--set", "quorum=2", "--topologies", "pull,peers"], "dropped topology.quorum"),
        (&["--topologies", "leader"], "topology.election_timeout="),
    ] {
        let text = sentences(&compare(arguments));
        assert!(text.contains(words), "{arguments:?}: {words}\n{text}");
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_settings_of_a_real_system_carry_over_into_the_commands() {
    let faults = "faults=[{kind='crash',nodes='n1',at='2m'},{kind='partition',isolate='n0',at='1m',for='8s'}]";
    let changes = [
        "--set",
        "broker.heartbeat.interval.ms=500",
        "--set",
        "loss=0.05",
        "--set",
        faults,
        "--replications",
        "2",
    ];
    let as_table = ["--format", "csv", "--all-columns"];
    let compare = ["compare", "kafka-broker-kraft", "--topologies", "centralized"];
    let rows = CsvTable::parse(&hbsim_ok(&[&compare[..], &changes, &as_table].concat()).stdout);
    let command = rows.first().text("command").replacen("hbsim", env!("CARGO_BIN_EXE_hbsim"), 1);
    assert!(command.contains("broker.heartbeat.interval.ms=500"), "{command}");
    if cfg!(unix) {
        let alone =
            run(Command::new("sh").args(["-c", &format!("{command} {}", as_table.join(" "))]));
        assert_eq!(
            CsvTable::parse(&alone.stdout).first().text("digest"),
            rows.first().text("digest")
        );
    }
}

#[test]
fn errors_say_what_cannot_be_compared() {
    for (arguments, words) in [
        (
            &["--set", "faults.2={kind='pause',nodes='m0',at='1m',for='9s'}", "--topologies"][..],
            "cannot have the topology gossip",
        ),
        (&["--topologies", "gosip"], "did you mean gossip?"),
        (
            &["--set", "faults=[{kind='crash',nodes='m0',at='1m'}]", "--topologies", "pull"],
            "without a crash",
        ),
        (&["--set", "faults=[]", "--topologies"], "without a crash"),
        (&["--set", "interval=1m", "--topologies"], "too short for the timeouts"),
    ] {
        let output = compare(arguments);
        assert!(
            output.code == Some(2) && shows(&output.stderr, words),
            "{arguments:?}: {}",
            output.stderr
        );
    }
    for arguments in
        [&["compare", "first", "pull", "--topologies"][..], &["compare", "--topologies", "first"]]
    {
        assert!(shows(&hbsim(arguments).stderr, "name one scenario first"), "{arguments:?}");
    }
}

#[test]
fn with_a_majority_only_the_side_that_is_cut_off_counts_as_false_positives() {
    let gossip =
        ["topology={kind='gossip'}", "timeout=12s", "faults.0={kind='crash',nodes='n9',at='150s'}"];
    let run_with = |by: &str| {
        let sets = gossip.into_iter().chain([by]).flat_map(|set| ["--set", set]);
        let arguments: Vec<&str> =
            ["run", "-", "--format", "csv", "--all-columns"].into_iter().chain(sets).collect();
        CsvTable::parse(&hbsim_with_input(CLUSTER, &arguments).stdout)
    };
    let [first, majority] = ["verdict_by=first", "verdict_by=majority"].map(run_with);
    let (first, majority) = (first.first(), majority.first());
    assert!(
        first.number("false_positives_per_run") >= Some(40.0),
        "the four declare all others dead"
    );
    assert_eq!(majority.number("false_positives_per_run"), Some(4.0));
    assert_eq!(first.number("detection_s_mean"), first.number("detection_first_s_mean"));
    assert_eq!(majority.number("detection_s_mean"), first.number("detection_majority_s_mean"));
    for unchanged in ["wrong_opinions", "messages_sent"] {
        assert_eq!(majority.number(unchanged), first.number(unchanged), "{unchanged}");
    }
}

#[test]
fn a_minority_becomes_the_majority_when_the_others_crash() {
    // 24 of the 40 are paused before they can notice the first crash.
    let faults = "faults=[{kind='crash',nodes='n39',at='60s'},{kind='pause',nodes='n0..n23',at='61s',for='1m'},{kind='crash',nodes='n0..n23',at='100s'}]";
    let changes = [
        "--set",
        "topology={kind='gossip',verdict_by='majority'}",
        "--set",
        "timeout=20s",
        "--set",
        faults,
    ];
    let output = hbsim_with_input(
        CLUSTER,
        &[&["run", "-", "--format", "csv", "--all-columns"][..], &changes].concat(),
    );
    assert_eq!(CsvTable::parse(&output.stdout).first().number("detection_s_max"), Some(40.0));
}
