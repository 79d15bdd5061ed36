//! `hbsim compare --topologies`

use std::ops::ControlFlow;
use std::process::Command;
use std::sync::{Arc, Mutex};

use hbsim::{Request, ScenarioInput, Session};

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{ProgramOutput, hbsim_ok, hbsim_with_input, run, scratch, utf8};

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

#[test]
fn each_row_has_the_same_crashes_the_same_timeout_and_a_command_that_repeats_it() {
    let own = CsvTable::parse(
        &hbsim_with_input(CLUSTER, &["run", "-", "--format", "csv", "--all-columns"]).stdout,
    );
    let all = "centralized,pull,gossip,hierarchical,swim,peers,pairs";
    let rows = table(&["--topologies", all]);
    assert_eq!(
        rows.first().text("digest"),
        own.first().text("digest"),
        "the first row is unchanged"
    );
    assert_eq!(rows.column("topology").join(","), all);

    for row in rows.rows() {
        let kind = row.text("topology");
        assert_eq!(row.text("crashes"), own.first().text("crashes"), "{kind}");
        assert_eq!(row.text("timeout_s"), "6", "{kind}");

        let command = row.text("command").replace('"', "");
        let words: Vec<&str> =
            command.split(' ').skip(1).chain(["--format", "csv", "--all-columns"]).collect();
        let alone = CsvTable::parse(&hbsim_with_input(CLUSTER, &words).stdout);
        assert_eq!(alone.first().text("digest"), row.text("digest"), "{command}");
    }
}

#[test]
fn the_progress_of_a_comparison_never_goes_backwards() {
    let shares = Arc::new(Mutex::new(Vec::new()));
    let recorded = Arc::clone(&shares);
    let session = Session::new().threads(1).on_progress(move |progress| {
        recorded.lock().expect("no panic").push(progress.share_done);
        ControlFlow::Continue(())
    });
    let scenario = ScenarioInput::new("cluster", CLUSTER);
    let request = Request::CompareTopologies { scenario, topologies: Vec::new() };
    session.answer(&request).expect("a report");

    let shares = shares.lock().expect("no panic");
    assert!(shares.is_sorted(), "{shares:?}");
    assert!(shares[0] < 0.1 && shares[shares.len() - 1] > 0.5, "{shares:?}");
}

#[test]
fn stored_results_give_the_same_report() {
    let folder = scratch("topologies");
    let [out, page] = ["out", "page.html"].map(|name| folder.join(name));
    compare(&["--topologies", "pull", "--out", utf8(&out), "--report", utf8(&page)]);
    assert_eq!(CsvTable::read(&out, "runs.csv").rows().len(), 2 * 4);

    let stored_page = hbsim_ok(&["report", utf8(&out), "--report", "-"]).stdout;
    assert!(stored_page == std::fs::read_to_string(page).expect("the report"));
}

#[test]
fn the_added_crash_avoids_the_planned_faults() {
    for timing in ["at='30s',for='1m'", "at='40s'"] {
        let faults = format!("faults=[{{kind='partition',isolate='n0..n18',{timing}}}]");
        let rows = table(&["--set", &faults, "--replications", "10", "--topologies", "gossip"]);
        assert_eq!(rows.column("detected"), ["10", "10"], "{timing}");
    }
}

#[test]
fn a_fault_of_the_monitor_is_left_out_where_there_is_none() {
    let pause = "faults.2={kind='pause',nodes='m0',at='1m',for='9s'}";
    let output = compare(&["--set", pause, "--topologies", "pull,gossip", "--format", "csv"]);
    let notes = ["", "", "left out: pause of m0"];
    assert_eq!(CsvTable::parse(&output.stdout).column("note"), notes);
}

#[test]
fn the_worst_role_shows_a_single_point_of_failure() {
    for (kind, monitors, worst, undetected) in [
        ("centralized", 1, "m0", 1.0..=1.0),
        ("hierarchical", 1, "g0", 1.0..=1.0),
        ("hierarchical", 2, "c-0-0", 0.02..=0.4),
        ("swim", 1, "", 0.0..=0.0),
        ("pull", 2, "", 0.0..=0.0),
    ] {
        let rows =
            table(&["--topologies", kind, "--set", &format!("topology.monitors={monitors}")]);
        let row = rows.rows().next_back().expect("the row of the topology");
        let share = row.number("undetected_share_without_worst_node").expect("a share");
        assert_eq!(row.text("worst_node"), worst, "{kind}");
        assert!(undetected.contains(&share), "{kind}: {share}");
    }
}

#[test]
fn the_coordinator_that_watches_most_nodes_is_the_worst_to_lose() {
    for (regions, worst) in [
        ("{edge=4,main=36}", "c-main-0"),
        ("{core=36,edge=4}", "c-core-0"),
        ("{a=2,b=36,c=2}", "c-b-0"),
    ] {
        let cluster = format!("cluster={{regions={regions}}}");
        let rows = table(&["--topologies", "hierarchical", "--set=monitors=2", "--set", &cluster]);
        let row = rows.rows().next_back().expect("the row of the hierarchy");
        let share = row.number("undetected_share_without_worst_node").expect("a share");
        assert_eq!(row.text("worst_node"), worst, "{regions}");
        assert!((0.8..1.0).contains(&share), "{regions}: {share}");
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
    let row = rows.rows().next_back().expect("a row");
    let command = row.text("command").replacen("hbsim", env!("CARGO_BIN_EXE_hbsim"), 1);
    assert!(command.contains("broker.heartbeat.interval.ms=500"), "{command}");
    if cfg!(unix) {
        let alone =
            run(Command::new("sh").args(["-c", &format!("{command} {}", as_table.join(" "))]));
        assert_eq!(CsvTable::parse(&alone.stdout).first().text("digest"), row.text("digest"));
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
    let first = first.first();
    let majority = majority.first();
    assert!(
        first.number("false_positives_per_run") >= Some(40.0),
        "the four declare all others dead"
    );
    assert_eq!(majority.number("false_positives_per_run"), Some(4.0));
    assert_eq!(first.number("detection_s_mean"), first.number("detection_first_s_mean"));
    assert_eq!(majority.number("detection_s_mean"), first.number("detection_majority_s_mean"));
    for unchanged in ["wrong_opinions_per_run", "messages_sent_per_run"] {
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

#[test]
fn the_worst_node_to_lose_agrees_with_plain_runs_without_each_role() {
    for (topology, roles) in [
        ("kind = 'centralized'", &["n0", "m0"][..]),
        ("kind = 'centralized', monitors = 2, quorum = 2", &["n0", "m0"]),
        ("kind = 'pull', monitors = 3, quorum = 2", &["n0", "m0"]),
        ("kind = 'centralized', monitors = 2, redundancy = 'standby'", &["n0", "m0"]),
        ("kind = 'gossip'", &["n0"]),
        ("kind = 'hierarchical'", &["n0", "c-a-0", "g0"]),
        ("kind = 'hierarchical', globals = 3, quorum = 2", &["n0", "c-a-0", "g0"]),
    ] {
        let scenario = format!(
            "duration = '3m'\nreplications = 50\ncluster.regions = {{ a = 10, b = 10 }}
            topology = {{ {topology} }}\ndetector = {{ kind = 'timeout', timeout = '8s' }}
            faults = [{{ kind = 'crash', nodes = 'random:4', at = '1m' }}]"
        );
        let table = |command: &[&str]| {
            CsvTable::parse(
                &hbsim_with_input(&scenario, &[command, &["--format", "csv"]].concat()).stdout,
            )
        };
        let mut worst = 0.0_f64;
        for node in roles {
            let dead = format!("faults.1={{kind='crash',nodes='{node}',at='1s'}}");
            let plain = table(&["run", "-", "--all-columns", "--set", &dead]);
            worst = worst.max(plain.sum("undetected") / plain.sum("crashes"));
        }
        let compared = table(&["compare", "-", "--topologies", "centralized,pull"]);
        let share =
            compared.first().number("undetected_share_without_worst_node").expect("it has a share");
        assert!((share - worst).abs() < 0.1, "{topology}: {share}, not {worst}");
    }
}

/// The hierarchy once seemed cheapest, because it alone sent no acknowledgements.
#[test]
fn no_topology_has_acknowledgements_if_one_cannot_have_them() {
    for preset in ["mqtt", "zookeeper-session", "kafka-broker-kraft", "kubernetes-node"] {
        let command = ["compare", preset, "--topologies", "centralized,hierarchical"];
        let command = [&command[..], &["--nodes", "20", "--replications", "1"]].concat();

        let answer = hbsim_ok(&command).stdout.replace('\n', " ");
        assert!(answer.contains("all are compared without topology.acknowledge"), "{answer}");
        assert!(!answer.contains("is your setting"), "{answer}");

        let csv = hbsim_ok(&[&command[..], &["--format", "csv"]].concat()).stdout;
        let table = CsvTable::parse(&csv);
        let messages = Vec::from_iter(table.rows().map(|row| row.number("messages_per_s")));
        assert!(messages[0] < messages[1], "{preset}: {messages:?}");
    }
}
