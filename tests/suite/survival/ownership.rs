//! What is already at the place of a result is only replaced if nothing is lost by that.
#![cfg(unix)]

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::process::Stdio;
use std::thread::sleep;
use std::time::Duration;

use super::interruptions::send_signal;
use super::{SINGLE, TestFolder, files_in};
use crate::helpers::program::wait;

const RUN: &str = "hbsim run small.toml --quiet";

#[test]
fn a_folder_that_must_stay_is_refused_with_a_command_that_works() {
    let unknown =
        "it holds those of an unknown experiment, because records.bin is missing or cannot be read";
    for (change, options, reason, suggested) in [
        ("rm out/records.bin", "", unknown, "out-2"),
        ("rm out/records.bin; touch out-2.journal", " --resume", unknown, "out-3"),
        (
            "touch out/a",
            " --replace",
            "it holds a, which does not belong to earlier results",
            "out-2",
        ),
        (
            "mkdir out/a",
            " --replace",
            "it holds a, which does not belong to earlier results",
            "out-2",
        ),
        (
            "mv out/runs.csv .; ln -s ../runs.csv out",
            " --replace",
            "it holds runs.csv, which was changed after hbsim wrote it",
            "out-2",
        ),
        (
            "rm out/*; touch out/a",
            "",
            "it holds a, which does not belong to earlier results",
            "out/results",
        ),
        ("rm -r out; touch out", "", "it is not a folder", "out-2"),
        ("rm -r out; ln -s nowhere out", "", "it is a link to a missing folder", "out-2"),
    ] {
        let folder = TestFolder::with_scenario("ownership-refused", SINGLE);
        assert_eq!(folder.shell(&format!("{RUN} --out out; {change}")).code, Some(0));
        let listing = || folder.shell("ls -AiR").stdout;
        let before = listing();

        let output = folder.shell(&format!("{RUN} --out out{options}"));

        let works = format!("{RUN}{options} --out {suggested}");
        let lines = Vec::from_iter(output.stderr.lines());
        assert_eq!(lines[0], format!("error: cannot write results to out: {reason}"));
        assert_eq!(lines[2], format!("  = this would work: {works}"));
        assert_eq!((output.code, output.stdout.as_str()), (Some(3), ""), "{change}");
        assert_eq!(listing(), before, "{change}");
        assert_eq!(folder.shell(&works).code, Some(0), "{works}");
    }
}

#[test]
fn results_that_appear_during_the_simulation_stay_and_no_run_is_lost() {
    let folder = TestFolder::new("ownership-meanwhile");
    let sweep = "sweep small.toml --threads 1 --out out";
    // On a busy machine, the sweep may end before it is stopped. Then it is repeated.
    let (other, output) = loop {
        folder.clear();
        folder.hbsim_ok("run small.toml --set sweep={} --out other");
        let other = folder.results("other");
        let mut child = folder.command(sweep).stdout(Stdio::piped()).spawn().expect("it starts");
        while folder.runs("out.journal") == 0 && !folder.path("out").exists() {
            sleep(Duration::from_millis(1));
        }
        send_signal("STOP", &child);
        let is_in_time = folder.runs("out.journal") < super::RUNS
            && fs::rename(folder.path("other"), folder.path("out")).is_ok();
        send_signal("CONT", &child);
        if is_in_time {
            break (other, wait(child));
        }
        child.wait().expect("it ends");
    };

    let message = "note: all runs are saved in out.journal, so --resume need not repeat them\n\
        error: cannot write results to out: it holds those of another experiment: command run \
        there, sweep here\n  = use another folder, or --replace\n";
    assert!(output.stderr.ends_with(message), "{}", output.stderr);
    assert!(folder.results("out") == other);
    assert_eq!(folder.runs("out.journal"), super::RUNS);
    assert_eq!(output.stdout, folder.shell(&format!("hbsim {sweep} --resume --replace")).stdout);
}

#[test]
fn only_real_results_are_restored_after_a_kill() {
    let folder = TestFolder::with_scenario("ownership-restored", SINGLE);
    folder.hbsim_ok("run small.toml --out out");
    let earlier = folder.results("out");
    folder.shell("mv out .out.7.earlier; mkdir out .out.7.partial; echo x >.a.csv.7.earlier");
    folder.shell("mkdir .a.csv.8.earlier");

    assert_eq!(folder.hbsim("run small.toml --seed 2 --out out").code, Some(3));
    assert!(folder.results("out") == earlier);
    folder.hbsim_ok("run small.toml --out a.csv");
    assert_eq!(folder.names(), ["a.csv", "out", "small.toml"]);
}

#[test]
fn nobody_else_can_write_to_unfinished_results() {
    let folder = TestFolder::new("ownership-unfinished");
    folder.shell("mkdir -m 777 out");
    let child = folder.start("sweep small.toml --replications 10000 --out out");
    while folder.runs("out.journal") == 0 {
        sleep(Duration::from_millis(1));
    }
    let partial = folder.path(&format!(".out.{}.partial", child.id())).metadata();
    send_signal("TERM", &child);
    wait(child);
    assert_eq!(partial.expect("it exists").permissions().mode() & 0o777, 0o700);
}

#[test]
fn replaced_results_keep_their_permissions() {
    let folder = TestFolder::with_scenario("ownership-permissions", SINGLE);
    let mode_of = |name| folder.path(name).metadata().expect(name).permissions().mode() & 0o777;
    let modes = [("out", 0o750), ("out/runs.csv", 0o600), ("page.html", 0o640), ("a.csv", 0o666)];
    let write_all = format!("{RUN} --out out --report page.html; {RUN} --out a.csv --replace");
    assert_eq!(folder.shell(&write_all).code, Some(0));
    for (name, mode) in modes {
        fs::set_permissions(folder.path(name), Permissions::from_mode(mode)).expect(name);
    }

    assert_eq!(folder.shell(&write_all).code, Some(0));
    assert_eq!(modes.map(|(name, _)| (name, mode_of(name))), modes);

    // A limit for the size of files leaves the journal behind.
    folder.shell(&format!("ulimit -f 8; {RUN} --out out --replace --replications 99"));
    assert_eq!(mode_of("out.journal"), 0o640);
}

#[test]
fn a_failed_write_leaves_no_part_of_a_file() {
    let folder = TestFolder::with_scenario("ownership-failed-write", SINGLE);
    folder.hbsim_ok("run small.toml --report page.html");
    let before = files_in(&folder.0);
    for command in ["new a.toml", "show etcd-raft -o a.toml", "run small.toml --report page.html"] {
        assert_eq!(
            folder.shell(&format!("ulimit -f 1; hbsim {command}")).code,
            Some(3),
            "{command}"
        );
        assert!(files_in(&folder.0) == before, "{command}");
    }
}

#[test]
fn a_missing_chart_is_refused_at_once_or_costs_no_other_file() {
    for (command, names) in [
        ("sweep small.toml --sweep timeout=2s,3s --chart heat-map", &["small.toml"][..]),
        ("sweep small.toml --chart timeline", &["small.toml"]),
        // Only the runs show that there is no crash to draw.
        ("run small.toml --chart crash", &["a.html", "out", "small.toml"]),
    ] {
        let folder = TestFolder::with_scenario("ownership-chart", SINGLE);
        let output = folder.hbsim(&format!("{command} --report a.svg --report a.html --out out"));
        assert_eq!(output.code, Some(2), "{command}");
        assert_eq!(folder.names(), names, "{command}");
    }
}
