//! `--set topology=gossip` and `--sweep detector=timeout,phi`

use hbsim::{Request, ScenarioInput, Session, built_in};

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{ProgramOutput, hbsim_with_input};
use crate::helpers::small_scenario::{folder_with_scenario, hbsim_in};

const USUAL: &str = "centralized,pull,gossip,hierarchical,swim";

const CLUSTER: &str = "duration = '1m'
cluster = { nodes = 20, heartbeats_by = 'application' }
topology = { kind = 'centralized', monitors = 3, quorum = 2 }
detector = { kind = 'misses', misses = 6 }
network.loss = 0.01
faults = [{ kind = 'hang', nodes = 'n1', at = '20s' }]";

fn hbsim(text: &str, line: &str) -> ProgramOutput {
    hbsim_with_input(text, &Vec::from_iter(line.split(' ')))
}

#[test]
fn one_line_names_what_was_dropped_chosen_or_replaced() {
    for (options, line) in [
        ("--set topology=pull", ""),
        ("--set topology=gossip", "for gossip: dropped topology.monitors, topology.quorum"),
        ("--set topology=hierarchical", "for hierarchical: chose topology.globals=3"),
        ("--set misses=8 --set detector=misses", ""),
        (
            "--set interval=2s --set topology=swim",
            "for swim: dropped topology.monitors, topology.quorum, detector.misses; chose \
             detector.kind=timeout, detector.timeout=12s",
        ),
        ("--set detector=phi", "for phi: dropped detector.misses"),
        ("--set detector=chen", "for chen: dropped detector.misses; chose detector.margin=5s"),
        ("--set timeout=9s --set detector=timeout", "for timeout: dropped detector.misses"),
        ("--in quiet", "the conditions quiet replace network.loss = 0.01"),
    ] {
        let output = hbsim(CLUSTER, &format!("check - {options}"));
        assert_eq!(
            (output.code, output.stderr.trim().trim_start_matches("warning: ")),
            (Some(0), line),
            "{options}"
        );
    }
}

#[test]
fn a_key_must_fit_the_kind_of_its_file_or_one_of_the_new_kinds() {
    let with_fanout = &*CLUSTER.replace("quorum", "fanout");
    let without_timeout = "cluster.nodes = 4\ntopology.kind = 'centralized'
        detector = { kind = 'timeout', fanout = 3 }";
    for (text, line, is_valid) in [
        (without_timeout, "run - --set topology=pull --set timeout=3s", false),
        (with_fanout, "run - --set topology=gossip", false),
        (with_fanout, "sweep - --sweep topology=pull,swim", false),
        (CLUSTER, "run - --set fanout=2 --set topology=gossip", true),
        (CLUSTER, "run - --set fanout=2 --set topology=pull", false),
        (CLUSTER, "sweep - --set fanout=2 --sweep topology=centralized,gossip", true),
        (CLUSTER, "sweep - --set fanout=2 --sweep topology=centralized,pull", false),
        (CLUSTER, "sweep - --sweep fanout=2,0 --sweep topology=centralized,gossip", false),
        (CLUSTER, "sweep - --sweep fanout=2,50 --sweep topology=centralized,gossip", true),
        (CLUSTER, "compare - --set fanout=2 --topologies pull,gossip", true),
        (CLUSTER, "compare - --set fanout=2 --topologies pull", false),
    ] {
        let output = hbsim(text, line);
        assert_eq!(output.code, Some(if is_valid { 0 } else { 2 }), "{line}: {}", output.stderr);
        assert!(is_valid || output.stderr.contains("fanout"), "{line}: {}", output.stderr);
    }
}

#[test]
fn one_sweep_covers_five_topologies_and_each_detects_a_hung_node_after_its_timeout() {
    let line = format!(
        "sweep - --sweep topology={USUAL} --sweep timeout=8s,16s --format \
         csv"
    );
    let table = CsvTable::parse(&hbsim(CLUSTER, &line).stdout);
    let times = Vec::from_iter(table.rows().filter_map(|row| row.number("detection_s_mean")));
    assert_eq!(times.len(), 10);
    assert!(times.chunks(2).all(|pair| (7.5..8.5).contains(&(pair[1] - pair[0]))), "{times:?}");
}

#[test]
fn a_node_that_hangs_neither_votes_nor_leads() {
    for (changes, column, expected) in [
        ("topology=swim --set faults.0.nodes=n0..n11", "undetected", 0.0..0.5),
        ("topology=leader --set faults.0.nodes=leader", "two_leaders_s_per_run", 0.0..0.5),
        ("topology=leader --set faults.0.nodes=leader", "leaderless_s_per_run", 10.0..30.0),
    ] {
        let output = hbsim(
            CLUSTER,
            &format!("run - --format csv --all-columns --set duration=5m --set {changes}"),
        );
        let found = CsvTable::parse(&output.stdout).first().number(column).expect(column);
        assert!(expected.contains(&found), "{changes}: {column} is {found}");
    }
}

#[test]
fn every_built_in_scenario_can_have_each_usual_topology_unless_it_names_a_missing_role() {
    const MISSING_ROLES: [&str; 3] =
        ["this topology has no", "there is no node `m", "there is no node `g"];
    // Nothing is simulated, so the free memory of this machine must not matter.
    let session = Session::new().memory(u64::MAX);
    let mut failures = String::new();
    for name in built_in::all_scenarios().map(|built_in| built_in.name()) {
        for kind in USUAL.split(',') {
            let mut scenario =
                ScenarioInput::built_in(name).expect("it is built in").set("topology", kind);
            // Its only node would have nobody to gossip with.
            if name == "fencing" {
                scenario = scenario.set("nodes", "3");
            }
            let Err(error) = session.answer(&Request::Check { scenario }) else { continue };
            let names_role = error.diagnostics().iter().all(|one| {
                one.help.is_some() && MISSING_ROLES.iter().any(|words| one.reason.contains(words))
            });
            if !names_role {
                failures += &format!("{name} as {kind}: {error}\n");
            }
        }
    }
    assert!(failures.is_empty(), "{failures}");
}

#[test]
fn a_dropped_key_is_not_blamed_on_the_topology_if_the_detector_is_new_too() {
    let folder = folder_with_scenario("dropped-key");
    let warnings =
        hbsim_in(&folder, "check b.toml --set=topology=gossip --set=detector=phi").stderr;
    assert!(warnings.contains("for gossip with phi: dropped detector.timeout"), "{warnings}");
}
