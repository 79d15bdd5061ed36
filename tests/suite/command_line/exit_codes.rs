//! The exit codes.

use std::fs;
use std::process::Stdio;

use crate::program::{command, hbsim, run, wait};

#[test]
fn one_unmet_expectation_is_enough_for_code_1_and_quiet_prints_only_that() {
    let both =
        "expect=[{ metric = \"crashes\", above = 0 }, { metric = \"crashes\", above = 1000 }]";
    let run = ["run", "first", "--replications", "10", "--format", "csv", "--set", both];
    let output = hbsim(&run);
    assert_eq!((output.code, output.stderr.lines().count()), (Some(1), 2), "{}", output.stderr);
    let quiet = hbsim(&[&run[..], &["--quiet"]].concat());
    assert_eq!((quiet.code, quiet.stderr.lines().count()), (Some(1), 1), "{}", quiet.stderr);
    assert!(quiet.stderr.contains("above 1000"), "{}", quiet.stderr);
}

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
fn an_unreadable_file_gives_code_3() {
    let output = hbsim(&["run", "scenarios"]);
    assert_eq!(output.code, Some(3));
    assert!(output.stderr.starts_with("error: cannot read scenarios: "), "{}", output.stderr);
}
