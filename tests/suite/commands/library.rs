//! The library gives the same answers as the command line, from texts in memory.

use std::ops::ControlFlow;
use std::path::Path;
use std::process::Command;
use std::sync::{Arc, Mutex};

use hbsim::{Error, ErrorKind, Report, ScenarioInput, Session};
use serde_json::{Value, json};

use crate::helpers::program::{hbsim, hbsim_with_input, run};
use crate::helpers::results::summary_with;

const SMALL: &str = "duration = '5m'\nreplications = 10\ncluster.nodes = 20\nnetwork.loss = 0.1\n\
    topology.kind = 'centralized'\ndetector = { kind = 'timeout', timeout = '3500ms' }\n\
    faults = [{ kind = 'crash', nodes = 'n0', at = { between = ['1m', '2m'] } }]\n";

fn input(text: &str) -> Value {
    json!({ "name": "standard input", "text": text })
}

fn answer(request: &Value, session: &Session) -> Result<Report, Error> {
    session.answer(&serde_json::from_value(request.clone()).expect("it is a request"))
}

/// Commands that simulate, each with its request.
fn simulating_requests() -> [(&'static str, Value); 4] {
    let scenario = input(SMALL);
    let axis = json!({ "key": "detector.timeout", "value": "2s,4s" });
    [
        ("run -", json!({ "run": { "scenario": scenario } })),
        (
            "sweep - --sweep detector.timeout=2s,4s",
            json!({ "sweep": { "scenario": scenario, "axes": [axis] } }),
        ),
        ("compare -", json!({ "compare": { "scenarios": [scenario] } })),
        (
            "why - --run 2 --crash 1",
            json!({ "why": { "scenario": scenario, "run": 2, "crash": 1 } }),
        ),
    ]
}

#[test]
#[ignore = "long: run by .ci/all"]
fn a_request_gives_the_same_bytes_as_its_command() {
    let tune = (
        "tune - --detect 20s --survive 2s",
        json!({ "tune": { "scenario": input(SMALL), "detect": "20s", "survive": "2s" } }),
    );
    for (command, request) in simulating_requests().into_iter().chain([tune]) {
        let report = answer(&request, &Session::new()).expect(command);
        let mut formats = vec![("", report.to_string()), ("--format json", report.to_json())];
        if !command.starts_with("why") {
            formats
                .extend([("--all", report.to_text(true)), ("--format csv", report.to_csv(false))]);
        }
        for (options, text) in formats {
            let words: Vec<&str> = command.split(' ').chain(options.split_whitespace()).collect();
            assert_eq!(text, hbsim_with_input(SMALL, &words).stdout, "{words:?}");
        }
        assert_eq!(
            serde_json::to_value(&report).expect("it can be serialised")["answer"],
            report.answer
        );
    }
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_example_prints_the_same_bytes_as_hbsim_tune() {
    let example = Path::new(env!("CARGO_BIN_EXE_hbsim")).with_file_name("examples").join("tune");
    let example = example.with_extension(std::env::consts::EXE_EXTENSION);
    assert!(
        example.exists(),
        "cargo test builds the examples only without a filter; use cargo build --examples"
    );
    let command = hbsim(&["tune", "kafka-consumer", "--detect", "< 90s", "--survive", "pause 60s"]);
    assert!(command.stdout.starts_with("Use "), "{}", command.stdout);
    assert_eq!(run(&mut Command::new(example)).stdout, command.stdout);
}

#[test]
fn a_simulation_has_the_digest_of_hbsim_run() {
    let digest = summary_with(ScenarioInput::new("small", SMALL), &["seed=5"]).digest();
    assert!(
        hbsim_with_input(SMALL, &["run", "-", "--seed", "5", "--all"]).stdout.contains(&digest)
    );
}

#[test]
fn the_progress_grows_from_0_to_1_and_can_cancel() {
    for (command, request) in simulating_requests() {
        let shares = Arc::new(Mutex::new(Vec::new()));
        let seen = Arc::clone(&shares);
        let watching = Session::new().threads(1).on_progress(move |progress| {
            seen.lock().expect("no panic").push(progress.share_done);
            ControlFlow::Continue(())
        });
        answer(&request, &watching).expect(command);
        let shares = shares.lock().expect("no panic");
        assert!(
            shares.is_sorted() && shares[0] == 0.0 && shares.last() == Some(&1.0),
            "{command}: {shares:?}"
        );

        let cancelling = Session::new().on_progress(|_| ControlFlow::Break(()));
        assert_eq!(
            answer(&request, &cancelling).expect_err(command).kind(),
            ErrorKind::Interrupted
        );
    }
}

#[test]
fn each_diagnostic_has_the_bytes_that_are_wrong() {
    let text = format!("# Größe\n{}", SMALL.replace("'5m'", "'5 parsecs'").replace("loss", "los"));
    let request = json!({ "run": { "scenario": input(&text) } });
    let error = answer(&request, &Session::new()).expect_err("it has two errors");
    let marked: Vec<&str> =
        error.diagnostics().iter().map(|one| &text[one.range().expect("a range")]).collect();
    assert_eq!(marked, ["'5 parsecs'", "los"]);
    assert_eq!(json!(error)["diagnostics"][1]["range"]["start"], json!(text.find("los")));
}

#[test]
fn requests_that_the_command_line_cannot_express_get_a_clear_error() {
    let scenario = input(SMALL);
    for (request, reason) in [
        (json!({ "compare": { "scenarios": [] } }), "there is nothing to compare"),
        (json!({ "measure": {} }), "there is no log"),
        (json!({ "why": { "scenario": scenario, "crash": 0 } }), "they are numbered from 1"),
        (
            json!({ "why": { "scenario": scenario, "crash": 1, "wrong_opinion": 1 } }),
            "only one event",
        ),
    ] {
        let error = answer(&request, &Session::new()).expect_err(reason);
        assert!(
            error.kind() == ErrorKind::InvalidInput && error.to_string().contains(reason),
            "{error}"
        );
    }
}
