//! Reports fit 80 columns, and have no colours outside a terminal.

use crate::helpers::program::{command, hbsim_ok, run};

#[test]
fn reports_with_long_names_and_numbers_fit_80_columns() {
    let name = format!("name={}", "very-long-".repeat(50));
    let about = format!("about={}", "a few words and oneverylong".repeat(40));
    for sets in [
        &[&name[..], &about][..],
        &["faults.0.nodes=each", "faults.0.every=61s", "faults.0.for=59s", "duration=3h"],
        &["topology.interval=7s 123456789ns", "duration=1h 59m 59s 999999999ns"],
        &["network.latency.value=1s 234567891ns", "topology.interval=17s 123456789ns"],
        &["network.loss=0.4", "duration=5m", "faults.0.at=3m"],
    ] {
        let mut arguments =
            vec!["run", "first", "--all", "--replications", "2", "--set", "cluster.nodes=200"];
        sets.iter().for_each(|set| arguments.extend(["--set", set]));
        for line in hbsim_ok(&arguments).stdout.lines() {
            assert!(
                line.chars().count() <= 80,
                "{sets:?}: {} columns\n{line}",
                line.chars().count()
            );
        }
    }
}

#[test]
fn output_into_a_pipe_has_no_escape_sequences() {
    for arguments in [
        &["run", "first", "--replications", "2"][..],
        &["run", "first", "--replications", "2", "--set", "topology.interval=5"],
        &["check", "first"],
        &["list"],
        &["--help"],
        &["run", "--help"],
        &["flly"],
    ] {
        let output = run(command(arguments).env_remove("NO_COLOR").env("TERM", "xterm-256color"));
        let text = output.stdout + &output.stderr;
        assert!(!text.is_empty() && !text.contains('\u{1b}'), "{arguments:?}\n{text}");
    }
}

/// `which-topology` is the README's file.
const SWEEP_OF_README: &str =
    "sweep which-topology --sweep interval=500ms,1s,2s --sweep timeout=3s,5s,8s,12s";

#[test]
fn the_answers_of_the_readme_fit_on_one_screen() {
    for command in ["run lossy-network", "run which-topology", SWEEP_OF_README, "tune etcd-raft"] {
        let text = hbsim_ok(&Vec::from_iter(command.split_whitespace())).stdout;
        let result = text.split("\nNotice: ").next().expect("a text");
        assert!(result.lines().count() <= 24, "{text}");
        assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
    }
}
