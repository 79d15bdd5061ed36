//! The replay, from which the playground draws, is the first run of a scenario.

use hbsim::{Assignment, Report, Request, ScenarioInput, Session};
use serde_json::{Value, json};

use crate::helpers::program::hbsim_ok;

fn built_in(name: &str) -> ScenarioInput {
    ScenarioInput::built_in(name).expect(name)
}

fn answer(request: &Request) -> (Report, Value) {
    let report = Session::new().answer(request).expect("it is valid");
    let json = serde_json::from_str(&report.to_json()).expect("it is JSON");
    (report, json)
}

fn replay(scenario: ScenarioInput) -> (Report, Value) {
    answer(&Request::Replay { scenario, window: None })
}

fn list<'a>(json: &'a Value, key: &str) -> &'a [Value] {
    json[key].as_array().expect(key)
}

fn seconds(json: &Value, key: &str) -> f64 {
    json[key].as_f64().expect(key)
}

#[test]
fn its_command_gives_the_same_digest() {
    for name in ["game", "gc-pauses", "swim", "isolated-leader", "fencing"] {
        let (report, recording) = replay(built_in(name).set("seed", 7));
        let words: Vec<&str> =
            report.command.split(' ').skip(1).map(|word| word.trim_matches('"')).collect();
        assert!(
            hbsim_ok(&[&words[..], &["--all"]].concat())
                .stdout
                .contains(recording["digest"].as_str().expect("a digest")),
            "{name}"
        );
    }
}

#[test]
fn a_sample_of_followed_nodes_has_as_many_verdicts_as_its_metrics_count() {
    let scenario = built_in("gossip")
        .set("topology.follow", "sample")
        .set("warmup", "0s")
        .set("duration", "1m")
        .set("faults", "[{kind='partition',isolate='n0..n39',at='10s',for='45s'}]");
    let (_, recording) = replay(scenario);
    let verdicts = list(&recording, "nodes").iter().flat_map(|node| list(node, "verdicts"));
    assert_eq!(verdicts.count(), 40);
    assert_eq!(recording["metrics"]["false_positives"], 40.0);
}

#[test]
fn each_heartbeat_has_the_deadline_of_its_detector() {
    let timeouts = |scenario| -> Vec<f64> {
        let timeout = |heartbeat: &Value| seconds(heartbeat, "deadline") - seconds(heartbeat, "at");
        list(&replay(scenario).1, "heartbeats").iter().map(timeout).collect()
    };
    let fixed = timeouts(built_in("game"));
    assert!(
        fixed.len() > 250 && fixed.iter().all(|timeout| (timeout - 2.5).abs() < 1e-6),
        "{fixed:?}"
    );
    let learned = timeouts(built_in("phi-learns"));
    assert!(learned.iter().any(|timeout| (timeout - learned[0]).abs() > 0.01), "{learned:?}");
}

#[test]
fn an_added_fault_leaves_the_past_as_it_was() {
    let heartbeats = |scenario, until: f64| -> Vec<Value> {
        list(&replay(scenario).1, "heartbeats")
            .iter()
            .filter(|one| seconds(one, "at") < until)
            .cloned()
            .collect()
    };
    for fault in [
        "kind='crash',nodes='n5'",
        "kind='pause',nodes='m0',for='5s'",
        "kind='partition',isolate='n5',for='5s'",
    ] {
        let changed = built_in("game").set("faults.5", format!("{{{fault},at='30s'}}"));
        assert_eq!(
            heartbeats(changed.clone(), 30.0),
            heartbeats(built_in("game"), 30.0),
            "{fault}"
        );
        assert_ne!(heartbeats(changed, 40.0), heartbeats(built_in("game"), 40.0), "{fault}");
    }
}

#[test]
fn why_explains_the_wrong_opinion_with_the_same_number() {
    let recording = replay(built_in("game")).1;
    assert_eq!(list(&recording, "wrong_opinions").len(), 3);
    for wrong in list(&recording, "wrong_opinions") {
        let wrong_opinion = Some(seconds(wrong, "number") as u32);
        let why = answer(&Request::Why {
            first: None,
            scenario: built_in("game"),
            run: 0,
            wrong_opinion,
            crash: None,
        })
        .0;
        assert!(
            why.answer.contains(&format!(
                "considered {} dead",
                wrong["subject"].as_str().expect("a name")
            )),
            "{why}"
        );
    }
}

#[test]
fn a_window_outside_of_the_run_is_an_error() {
    for window in [[-1.0, 5.0], [5.0, 5.0], [60.0, 70.0], [f64::NAN, 1.0]] {
        let request = Request::Replay { scenario: built_in("game"), window: Some(window) };
        let error = Session::new().answer(&request).expect_err("it is outside").to_string();
        assert!(error.contains("between 0 and 60"), "{error}");
    }
}

#[test]
fn a_description_has_the_time_of_all_cells_of_a_sweep() {
    let describe = |scenario, axes| answer(&Request::Describe { scenario, axes }).1;
    let one = describe(built_in("gc-pauses"), Vec::new());
    let three = describe(built_in("gc-pauses"), vec![Assignment::new("seed", "1..3")]);
    assert_eq!(
        (&one["swept"], &three["swept"], &one["faults"]),
        (&json!([]), &json!(["seed"]), &json!(2))
    );
    assert!((seconds(&three, "messages") / seconds(&one, "messages") - 3.0).abs() < 1e-9);
    assert_eq!(
        describe(built_in("interval-timeout").set("sweep", "{}"), Vec::new())["swept"],
        json!([])
    );
}

/// The verdicts of all nodes, each with the name of its node and whether it is wrong.
fn verdicts(recording: &Value) -> Vec<(&str, bool)> {
    let nodes = list(recording, "nodes").iter();
    let all =
        nodes.flat_map(|node| list(node, "verdicts").iter().map(move |verdict| (node, verdict)));
    all.map(|(node, verdict)| (node["name"].as_str().expect("a name"), verdict["wrong"] == true))
        .collect()
}

#[test]
fn the_wrong_verdicts_are_the_false_positives() {
    let split = "{kind='partition',isolate='n100..n1099',at='10s',for='20s'}";
    for (scenario, expected) in [
        (built_in("game"), 3),
        // A restart that follows at once does not make its verdict right.
        (
            built_in("game")
                .set("actions.restart.takes", "2s")
                .set("faults", "[{kind='pause',nodes='n1',at='7s',for='5s'}]"),
            1,
        ),
        (
            built_in("split-brain")
                .set("duration", "5m")
                .set("topology.observers", "4")
                .set("topology.quorum", "3"),
            2,
        ),
        (
            built_in("game")
                .set("cluster.nodes", 5000)
                .set("network.loss", 0)
                .set("faults", format!("[{split}]")),
            1000,
        ),
    ] {
        let recording = replay(scenario).1;
        let wrong = verdicts(&recording).into_iter().filter(|(_, is_wrong)| *is_wrong).count();
        assert_eq!(
            (wrong, seconds(&recording["metrics"], "false_positives")),
            (expected, expected as f64)
        );
    }
}

#[test]
fn a_verdict_that_began_before_the_window_stays_right_or_wrong() {
    let cut_off = "{kind='partition',isolate='n1',at='10s'}";
    for kind in ["centralized", "gossip", "hierarchical"] {
        for (crash, is_wrong) in [("at='40s'", true), ("at='9s',for='30s'", false)] {
            let scenario = built_in("game")
                .set("topology.kind", kind)
                .set("duration", "1m")
                .set("faults", format!("[{cut_off},{{kind='crash',nodes='n1',{crash}}}]"));
            let (_, recording) = answer(&Request::Replay { scenario, window: Some([50.0, 55.0]) });

            let node = list(&recording, "nodes").iter().find(|node| node["name"] == "n1");
            for periods in ["verdicts", "opinions"] {
                let periods = list(node.expect("it is listed"), periods);
                assert!(!periods.is_empty(), "{kind} {crash}");
                assert!(periods.iter().all(|one| one["wrong"] == is_wrong), "{kind} {crash}");
            }
        }
    }
}

#[test]
fn a_large_cluster_has_all_its_nodes_and_a_fair_sample_of_its_messages() {
    for kind in ["centralized", "pull", "gossip"] {
        let large = built_in("game")
            .set("topology.kind", kind)
            .set("cluster.nodes", 5000)
            .set("duration", "20s");
        let recording = replay(large.set("detector.timeout", "10s").set("faults", "[]")).1;
        assert_eq!(
            list(&recording, "nodes").iter().filter(|node| node["role"] == "member").count(),
            5000
        );
        let estimate =
            list(&recording, "messages").len() as f64 / seconds(&recording, "message_share");
        let ratio = estimate / seconds(&recording["metrics"], "messages_sent_per_run");
        // The messages of the detailed nodes come on top of the sample.
        assert!((0.9..1.25).contains(&ratio), "{kind}: {ratio}");
        assert_eq!(recording["has_fixed_links"], kind != "gossip");
    }
}

#[test]
fn a_coordinator_has_the_region_of_the_nodes_that_it_hears() {
    let recording = replay(built_in("hierarchical").set("topology.coordinators", 2)).1;
    let region_of = |name: &Value| {
        &list(&recording, "nodes").iter().find(|node| node["name"] == *name).expect("it is listed")
            ["region"]
    };
    assert_eq!(region_of(&json!("c-europe-1")), "europe");
    assert!(!list(&recording, "heartbeats").is_empty());
    for heartbeat in list(&recording, "heartbeats") {
        assert_eq!(region_of(&heartbeat["observer"]), region_of(&heartbeat["subject"]));
    }
}

/// Two of three nodes get 135 requests a second and serve 100, so their wait grows by 0.35 s each
/// second.
#[test]
fn the_wait_in_a_backlog_grows_with_the_excess_of_requests() {
    let recording =
        answer(&Request::Replay { scenario: built_in("cascade"), window: Some([60.0, 70.0]) }).1;
    let [paused, other] = [0, 1].map(|number| &list(&recording, "nodes")[number]);
    let waits = list(other, "waits");
    let removed = seconds(&list(paused, "verdicts")[0], "from");
    let first = waits[0].as_f64().expect("a wait");
    let last = waits[waits.len() - 1].as_f64().expect("a wait");
    assert!(
        first == 0.0 && (last - 0.35 * (70.0 - removed)).abs() < 0.02,
        "{first} s, then {last} s"
    );
}

#[test]
fn a_long_failure_that_is_missed_is_not_also_too_short_to_notice() {
    let hang = "[{kind='hang',nodes='n1',at='70s',for='1m'}]";
    let (report, _) = replay(built_in("first").set("duration", "3m").set("faults", hang));
    assert_eq!(report.answer, "1 crash not detected, no false positives.");
}
