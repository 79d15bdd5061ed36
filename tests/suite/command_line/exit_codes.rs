//! The exit codes.

use std::fs;
use std::process::Stdio;

use crate::program::{command, hbsim, run, wait};

#[test]
fn an_expectation_is_met_only_if_the_whole_95_percent_interval_meets_it() {
    // Each run has five crashes. Detecting one takes 10.1 s to 15.1 s, 12.6 s on average.
    let faults =
        "faults=[{ kind = \"crash\", nodes = \"random:5\", at = { between = [\"2m\", \"25m\"] } }]";
    struct Case {
        metric: &'static str,
        limit: &'static str,
        replications: &'static str,
        code: i32,
        words: &'static str,
    }

    let cases = [
        Case {
            metric: "detection_s_p99",
            limit: "below = \"20s\"",
            replications: "100",
            code: 0,
            words: "✓ detection_s_p99 below 20 s 15.0",
        },
        Case {
            metric: "detection_s_p99",
            limit: "below = \"14s\"",
            replications: "100",
            code: 1,
            words: "✗ detection_s_p99 below 14 s",
        },
        Case {
            metric: "detection_s_mean",
            limit: "above = 5, below = 20",
            replications: "20",
            code: 0,
            words: "✓ detection_s_mean above 5 s and below 20 s",
        },
        // The estimate meets these two, but its interval does not.
        Case {
            metric: "detection_s_mean",
            limit: "below = \"12700ms\"",
            replications: "4",
            code: 1,
            words: "interval contains the limit",
        },
        Case {
            metric: "detection_s_mean",
            limit: "above = \"12400ms\"",
            replications: "4",
            code: 1,
            words: "interval contains the limit",
        },
        // One run gives no interval for a mean. A count needs none.
        Case {
            metric: "detection_s_mean",
            limit: "below = \"1h\"",
            replications: "1",
            code: 1,
            words: "one run gives no interval",
        },
        Case {
            metric: "crashes",
            limit: "above = 4, below = 6",
            replications: "1",
            code: 0,
            words: "below 6 5",
        },
        // If nothing was seen, the upper limit of the rate counts.
        Case {
            metric: "false_positives_per_node_day",
            limit: "below = 1e-9",
            replications: "2",
            code: 1,
            words: " 0 (0–1.",
        },
        Case {
            metric: "false_positives_per_node_day",
            limit: "below = 10",
            replications: "2",
            code: 0,
            words: "below 10 0 (0–1.",
        },
        Case {
            metric: "wrong_opinions",
            limit: "below = 2",
            replications: "2",
            code: 1,
            words: "below 2 in all runs 0 (0–2.996)",
        },
        Case {
            metric: "wrong_opinion_recurrence_s_mean",
            limit: "above = \"1h\"",
            replications: "2",
            code: 0,
            words: "–∞)",
        },
        Case {
            metric: "good_period_s_mean",
            limit: "below = \"10000h\"",
            replications: "2",
            code: 1,
            words: "there is no upper limit: simulate longer",
        },
        // Some metrics have no limit. The message names one that has.
        Case {
            metric: "query_accuracy",
            limit: "above = 0.5",
            replications: "2",
            code: 1,
            words: "set an expectation for wrong_opinions_per_pair_day",
        },
        Case {
            metric: "detection_s_p99",
            limit: "below = \"1h\"",
            replications: "2",
            code: 1,
            words: "needs at least 368 detected crashes",
        },
        Case {
            metric: "detection_s_max",
            limit: "below = \"1h\"",
            replications: "100",
            code: 1,
            words: "the longest observed time is no upper limit",
        },
        Case {
            metric: "wrong_opinion_s_mean",
            limit: "below = \"1h\"",
            replications: "2",
            code: 1,
            words: "there is nothing to measure",
        },
    ];
    for Case { metric, limit, replications, code, words } in cases {
        let expect = format!("expect=[{{ metric = \"{metric}\", {limit} }}]");
        let sets = ["--set", "cluster.nodes=50", "--set", faults, "--set", &expect];
        let output =
            hbsim(&[&["run", "first", "--replications", replications], &sets[..]].concat());
        assert_eq!(output.code, Some(code), "{metric} {limit}: {}", output.stderr);
        let text = Vec::from_iter(output.stdout.split_whitespace()).join(" ");
        assert!(text.contains(words), "{metric} {limit}: {}", output.stdout);
        assert!(output.stdout.contains("\ndigest "), "the report is always printed");
    }
}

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
