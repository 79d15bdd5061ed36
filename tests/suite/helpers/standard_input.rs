//! Runs commands for a scenario on standard input.

use std::assert_matches;

use serde_json::Value;

use super::program::hbsim_with_input;

pub(crate) const MONITOR: &str = "topology = { kind = 'centralized', interval = '1s' }
    detector = { kind = 'timeout', timeout = '3s' }";

/// The text of a command in one line. The scenario is on standard input.
pub(crate) fn text(scenario: &str, command: &str) -> String {
    let output = hbsim_with_input(scenario, &Vec::from_iter(command.split(' ')));
    assert_matches!(output.code, Some(0 | 1), "{command}\n{}", output.stderr);
    Vec::from_iter(output.stdout.split_whitespace()).join(" ")
}

/// The same for a command that must exit with 0. Its arguments may have spaces.
pub(crate) fn text_of_success(scenario: &str, arguments: &[&str]) -> String {
    let output = hbsim_with_input(scenario, arguments);
    assert_eq!(output.code, Some(0), "{arguments:?}\n{}", output.stderr);
    Vec::from_iter(output.stdout.split_whitespace()).join(" ")
}

pub(crate) fn json(scenario: &str, command: &str) -> Value {
    serde_json::from_str(&text(scenario, &format!("{command} --format json"))).expect("JSON")
}

pub(crate) fn number(value: &Value) -> f64 {
    value.as_f64().expect("a number")
}
