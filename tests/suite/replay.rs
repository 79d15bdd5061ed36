//! The replay, from which the playground draws, is the first run of a scenario.

use hbsim::{Assignment, Report, Request, ScenarioInput, Session};
use serde_json::{Value, json};

use crate::program::hbsim_ok;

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
        let words: Vec<&str> = report.command.split(' ').skip(1).collect();
        assert!(hbsim_ok(&words).stdout.contains(recording["digest"].as_str().expect("a digest")), "{name}");
    }
}

#[test]
fn each_heartbeat_has_the_deadline_of_its_detector() {
    let timeouts = |scenario| -> Vec<f64> {
        let timeout = |heartbeat: &Value| seconds(heartbeat, "deadline") - seconds(heartbeat, "at");
        list(&replay(scenario).1, "heartbeats").iter().map(timeout).collect()
    };
    let fixed = timeouts(built_in("game"));
    assert!(fixed.len() > 250 && fixed.iter().all(|timeout| (timeout - 2.5).abs() < 1e-6), "{fixed:?}");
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
        assert_eq!(heartbeats(changed.clone(), 30.0), heartbeats(built_in("game"), 30.0), "{fault}");
        assert_ne!(heartbeats(changed, 40.0), heartbeats(built_in("game"), 40.0), "{fault}");
    }
}

#[test]
fn why_explains_the_wrong_opinion_with_the_same_number() {
    let recording = replay(built_in("game")).1;
    assert_eq!(list(&recording, "wrong_opinions").len(), 3);
    for wrong in list(&recording, "wrong_opinions") {
        let wrong_opinion = Some(seconds(wrong, "number") as u32);
        let why = answer(&Request::Why { scenario: built_in("game"), run: 0, wrong_opinion, crash: None }).0;
        assert!(
            why.answer.contains(&format!("considered {} dead", wrong["subject"].as_str().expect("a name"))),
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
    assert_eq!((&one["swept"], &three["swept"], &one["faults"]), (&json!([]), &json!(["seed"]), &json!(1)));
    assert!((seconds(&three, "time_s") / seconds(&one, "time_s") - 3.0).abs() < 1e-9);
    assert_eq!(describe(built_in("interval-timeout").set("sweep", "{}"), Vec::new())["swept"], json!([]));
}
