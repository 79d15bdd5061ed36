//! The numbers and labels of the charts of `run` and `why`. Transcripts show few of them.

use hbsim::{FirstFailure, Request, ScenarioInput, Session};
use hbsim_test_support::project;
use hbsim_test_support::snapshots::assert_stored;

const TINY: &str = "duration = '20s'\nreplications = 2\ncluster.nodes = 3
    topology = { kind = 'centralized', interval = '1s' }
    detector = { kind = 'timeout', timeout = '2s' }
    network.latency = '10ms'
    faults = [
        { kind = 'partition', isolate = 'n0', at = '5s', for = '3s' },
        { kind = 'crash', nodes = 'n1', at = '14s' },
    ]";

fn tiny(topology: &str) -> ScenarioInput {
    ScenarioInput::new("tiny", TINY).set("topology", topology)
}

/// Compares the charts of an answer with their stored JSON, which has a line for each item.
fn assert_charts(name: &str, request: &Request) {
    let report = Session::new().answer(request).expect("the request is valid");
    let json = serde_json::to_string(&Vec::from_iter(report.charts())).expect("charts are data");
    let lines = json.replace("[{", "[\n{").replace("},{", "},\n{") + "\n";
    assert_stored(&project().join(format!("tests/data/charts/{name}.json")), &lines);
}

#[test]
fn the_charts_of_runs_are_as_stored() {
    let lost_monitor = tiny("centralized")
        .set("faults.0", "{kind='crash',nodes='n0',at='5s',for='4s'}")
        .set("faults.2", "{kind='crash',nodes='m0',at='13s'}");
    let peers = tiny("peers").set("topology.direction", "pull").set("confirm_after", "500ms");
    for (name, scenario) in [("run-lost-monitor", lost_monitor), ("run-peers", peers)] {
        assert_charts(name, &Request::Run { scenario, traffic: true });
    }
}

#[test]
fn the_diagrams_of_incidents_are_as_stored() {
    let two_leaders = Some(FirstFailure::TwoLeaders);
    let leader = tiny("leader")
        .set("faults.0", "{kind='partition',isolate='leader',at='5s'}")
        .set("election_timeout", "['2s','3s']");
    for (name, scenario, wrong_opinion, crash, first) in [
        ("why-crash", tiny("pull"), None, Some(1), None),
        ("why-relayed", tiny("hierarchical"), Some(2), None, None),
        ("why-gossip", tiny("gossip").set("cluster.nodes", 6), None, None, None),
        ("why-two-leaders", leader, None, None, two_leaders),
    ] {
        assert_charts(name, &Request::Why { scenario, run: 0, wrong_opinion, crash, first });
    }
}
