//! An error in an argument names the argument as it was written.

use std::fs;

use super::{assert_rejected, cases};
use crate::helpers::program::{scratch, utf8};

#[test]
fn an_error_in_an_argument_names_the_argument() {
    for (option, value, words) in [
        ("--set", "topology.interval=5", "expected a duration above 0"),
        ("--set", "topology.interval=0s", "expected a duration above 0"),
        ("--set", "topology.intervall=5s", "did you mean `interval`?"),
        ("--set", "topology.kind=gosip", "is not a topology kind"),
        ("--set", "topology", "write --set path=value"),
        ("--set", "=3", "is not a path"),
        ("--set", "topology..interval=3s", "is not a path"),
        ("--set", "duration.minutes=3", "which is not a table"),
        ("--set", "faults.7.at=1m", "there is no item `7`: the list has 1 item,"),
        ("--set", "faults.first.at=1m", "counted from 0"),
        ("--set", "detector={ kind =", "is not a TOML value"),
        ("--set", "detector=3", "[detector] must be a table"),
        ("--set", "network.loss=2", "expected a number from 0 to 1"),
        ("--set", "network.latency=5", "expected a duration"),
        ("--set", "cluster.nodes=1e3", "expected a whole number"),
        ("--set", "name=\u{1b}[2J", "control characters"),
        ("--set", "a.b.c=1", "`a` is not a key of the scenario"),
        ("--replications", "0", "from 1 to"),
        ("--replications", "2000000", "from 1 to 1000000"),
        ("--seed", "18446744073709551615", "too many digits"),
    ] {
        let argument = format!("--> {option} {}\n", value.replace('\u{1b}', "\u{fffd}"));
        let stderr = assert_rejected(&argument, &["run", "first", option, value]).stderr;
        assert!(
            stderr.contains(&argument) && stderr.contains(words),
            "{argument}… {words}\n{stderr}"
        );
    }
}

#[test]
fn errors_in_the_file_and_in_arguments_are_reported_together() {
    let file = scratch("bad-input-and-arguments").join("no-nodes.toml");
    fs::write(&file, &cases()["nodes-is-zero"]).expect("the file can be written");
    let arguments =
        ["--set", "network.loss=2", "--set", "colour=red", "--seed", "18446744073709551615"];
    let stderr =
        assert_rejected("four errors", &[&["run", utf8(&file)], &arguments[..]].concat()).stderr;
    for words in [
        "no-nodes.toml:7:9\n",
        "--> --set network.loss=2\n",
        "--> --set colour=red\n",
        "--> --seed 18446744073709551615\n",
        "4 errors",
    ] {
        assert!(stderr.contains(words), "{words}\n{stderr}");
    }
}

#[test]
fn wrong_usage_is_rejected() {
    for arguments in [
        &[][..],
        &["fly"],
        &["run"],
        &["run", "first", "--format", "xml"],
        &["run", "first", "--threads", "0"],
        &["run", "first", "--threads", "1000000"],
        &["run", "first", "--memory", "much"],
        &["run", "first", "--memory", "-1GB"],
        &["run", "first", "--seed", "-1"],
        &["run", "first", "--replications", "many"],
        &["run", "first", "--traffic"],
        &["run", "first", "second"],
        &["run", "no-such-scenario"],
        &["run", "frist"],
        &["show", "first", "--set", "seed=2"],
        &["generate", "completions", "clam"],
    ] {
        let stderr = assert_rejected(&format!("{arguments:?}"), arguments).stderr;
        assert!(!stderr.is_empty(), "{arguments:?}");
        assert!(
            !arguments.contains(&"frist") || stderr.contains("did you mean first?"),
            "{stderr}"
        );
    }
}
