//! `hbsim run --trace`: the events of one run as JSON lines.

use std::fs;

use hbsim_test_support::project;
use hbsim_test_support::snapshots::assert_stored;
use serde_json::Value;

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{hbsim, hbsim_ok, scratch, utf8};

/// A small scenario whose region names contain special characters.
const TINY: &str = "tests/data/trace/tiny.toml";

/// Runs `hbsim run --trace`, which must print no notes.
fn trace(arguments: &[&str]) -> String {
    let output = hbsim_ok(&[&["run", "--trace=-"], arguments].concat());
    assert_eq!(output.stderr, "", "{arguments:?}");
    output.stdout
}

fn parse_lines(text: &str) -> Vec<Value> {
    text.lines().map(|line| serde_json::from_str(line).expect("a JSON object")).collect()
}

#[test]
fn the_trace_of_a_small_scenario_is_the_stored_one() {
    assert_stored(&project().join("tests/data/trace/tiny.jsonl"), &trace(&[TINY]));
}

#[test]
fn a_trace_contains_all_messages_and_wrong_opinions_of_the_run() {
    for name in
        ["all-that-goes-wrong", "everybody-pauses", "tcp-by-default", "gossip-both-ways", "probing"]
    {
        let scenario = format!("tests/data/all-keys/{name}.toml");
        let options = ["--set", "warmup=0s", "--replications", "1", "-q"];
        let events = parse_lines(&trace(
            &[&[&scenario[..], "--max-events", "10000000"][..], &options].concat(),
        ));
        let count = |steps: &[&str]| {
            let has_step = |event: &&Value| steps.iter().any(|step| event["step"] == *step);
            events.iter().filter(has_step).count() as f64
        };
        let out = scratch(&format!("trace-{name}"));
        hbsim_ok(&[&["run", &scenario, "--out", utf8(&out)][..], &options].concat());
        let messages = CsvTable::read(&out, "messages.csv");
        for (steps, column) in [
            (&["sent"][..], "messages_sent"),
            (&["received"], "messages_delivered"),
            (&["lost", "receiver-down", "discarded-unread"], "messages_lost"),
            (&["blocked"], "messages_blocked"),
            (&["queue-full"], "messages_dropped"),
        ] {
            assert_eq!(count(steps), messages.sum(column), "{name}: {steps:?}");
        }
        // The table contains only opinions about members.
        let is_wrong_opinion = |event: &&Value| {
            event["opinion"] == "dead"
                && event["wrong"] == true
                && event["subject"].as_str().is_some_and(|subject| subject.starts_with('n'))
        };
        let wrong_opinions = CsvTable::read(&out, "wrong_opinions.csv").rows().len();
        assert_eq!(events.iter().filter(is_wrong_opinion).count(), wrong_opinions, "{name}");
    }
}

#[test]
fn options_select_a_time_and_nodes() {
    let all = parse_lines(&trace(&[TINY]));
    let is_between = |event: &&Value| (3.0..=9.5).contains(&event["t_s"].as_f64().unwrap_or(-1.0));
    let part = parse_lines(&trace(&[TINY, "--from", "3s", "--until", "9500ms"]));
    let selected = part.iter().filter(|event| event["t_s"].is_number() && event["before"] != true);
    assert!(selected.eq(all.iter().filter(is_between)));
    // Earlier events that describe the state at the start are marked with `before`.
    let is_crash = |event: &&Value| event["fault"] == "crash" && event["node"] == "n0";
    assert!(part.iter().filter(|event| event["before"] == true).any(|event| is_crash(&event)));

    let concerns = |event: &&Value, node: &str| {
        ["from", "to", "node", "observer", "subject"].iter().any(|key| event[key] == node)
    };
    let is_message = |event: &&Value| event["kind"].is_string();
    let of_n0 = parse_lines(&trace(&[TINY, "--of", "n0"]));
    let messages = all.iter().filter(is_message).filter(|event| concerns(event, "n0"));
    assert!(of_n0.iter().filter(is_message).eq(messages) && of_n0[0]["nodes"] == "of n0");
    let among = parse_lines(&trace(&[TINY, "--among", "n0,region:end,coordinators"]));
    assert!(among.iter().any(|event| concerns(&event, "n0") && concerns(&event, "c-end-0")));
    assert!(!among.iter().any(|event| concerns(&event, "n1")));
}

#[test]
fn a_probe_that_begins_while_the_output_is_blocked_leaves_when_the_pause_ends() {
    let pause = "faults=[{kind='pause', scope='io', nodes='n0', at='20s', for='5s'}]";
    let events = parse_lines(&trace(&[
        "swim-lifeguard",
        "--set",
        pause,
        "--of",
        "n0",
        "--from",
        "20s",
        "--until",
        "26s",
    ]));
    let mut sent = events.iter().filter(|event| event["from"] == "n0" && event["step"] == "sent");
    let first = sent.next().expect("n0 sends again");
    assert_eq!((first["kind"].as_str(), first["t_s"].as_f64()), (Some("ping"), Some(25.0)));
}

#[test]
fn out_writes_a_complete_file_or_none() {
    let folder = scratch("trace-file");
    let [file, in_missing_folder] =
        ["trace.json", "missing/trace.json"].map(|name| folder.join(name));
    for _ in 0..2 {
        assert_eq!(hbsim_ok(&["run", TINY, "--trace", utf8(&file)]).stdout, "");
        assert_eq!(fs::read_to_string(&file).expect("the file"), trace(&[TINY]));
    }
    for path in [&in_missing_folder, &folder] {
        let output = hbsim(&["run", TINY, "--trace", utf8(path)]);
        assert_eq!(output.code, Some(3), "{}", output.stderr);
        assert!(output.stderr.starts_with("error: cannot write "), "{}", output.stderr);
    }
    assert_eq!(fs::read_dir(&folder).expect("the folder can be read").count(), 1);
}
