//! The exit codes.

use std::process::Stdio;

use crate::helpers::program::{command, wait};
use crate::helpers::small_scenario::{folder_with_scenario, hbsim_in};

/// Commands that print to standard output.
const PRINTING: [&[&str]; 12] = [
    &["list"],
    &["show", "first"],
    &["show", "--resolved", "first"],
    &["check", "first"],
    &["generate", "man"],
    &["generate", "completions", "bash"],
    &["new", "-"],
    &["run", "first", "--replications", "2"],
    &["run", "first", "--replications", "2", "--quiet", "--format", "csv"],
    &["run", "first", "--replications", "2", "--quiet", "--format", "json"],
    &["compare", "first", "--replications", "2"],
    &["compare", "first", "--replications", "2", "--quiet", "--format", "csv"],
];

#[test]
fn a_closed_output_pipe_gives_code_0_and_no_message() {
    for arguments in PRINTING {
        let mut command = command(arguments);
        let mut child =
            command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("it starts");
        drop(child.stdout.take());
        let output = wait(child);
        assert_eq!((output.code, output.stderr.as_str()), (Some(0), ""), "{arguments:?}");
    }
}

#[test]
fn a_closed_error_pipe_does_not_change_the_code() {
    let mut child = command(&["run", "first", "--set", "seed=x"])
        .stderr(Stdio::piped())
        .spawn()
        .expect("it starts");
    drop(child.stderr.take());
    assert_eq!(child.wait().expect("it ends").code(), Some(2));
}

#[test]
#[cfg(target_os = "linux")]
fn a_full_disk_gives_code_3() {
    use std::fs;

    use crate::helpers::program::run;

    for arguments in PRINTING {
        let full =
            fs::OpenOptions::new().write(true).open("/dev/full").expect("Linux has /dev/full");
        let output = run(command(arguments).stdout(full).stderr(Stdio::piped()));
        assert_eq!(output.code, Some(3), "{arguments:?}");
        let message = "error: cannot write to standard output: ";
        assert!(output.stderr.starts_with(message), "{arguments:?}: {}", output.stderr);
    }
}

#[test]
fn a_missed_goal_fails_a_run_of_several_scenarios_but_no_comparison() {
    let folder = folder_with_scenario("exit-code");
    for (verb, limit, code) in [("run", 1, 1), ("run", 100, 0), ("compare", 1, 0)] {
        let goal = format!("--set=expect=[{{metric='messages_per_s',below={limit}}}]");
        let line = format!("{verb} b.toml b.toml {goal}");
        assert_eq!(hbsim_in(&folder, &line).code, Some(code), "{line}");
    }
}
