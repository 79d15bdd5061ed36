//! `interval` stands for `topology.interval`.

use crate::csv_table::CsvTable;
use crate::program::{hbsim, hbsim_ok, shows};

#[test]
fn a_short_name_does_the_same_as_its_path() {
    for (command, option, short, path, value) in [
        ("run first --nodes 30", "--set", "interval", "topology.interval", "2s"),
        ("run first --nodes 30", "--set", "misses", "detector.misses", "5"),
        ("run first --nodes 30", "--set", "loss", "network.loss", "0.2"),
        ("run first", "--set", "nodes", "cluster.nodes", "30"),
        ("run swim --nodes 30", "--set", "suspicion_mult", "topology.suspicion_mult", "2"),
        ("sweep first --nodes 30", "--sweep", "interval", "topology.interval", "1s,2s"),
        ("sweep first", "--sweep", "nodes", "cluster.nodes", "30,40"),
        ("sweep interval-timeout --nodes 30", "--sweep", "timeout", "detector.timeout", "9s,20s"),
    ] {
        let [short, path] = [short, path].map(|key| {
            let line = format!("{command} {option} {key}={value} --replications 2 --format csv");
            hbsim_ok(&line.split(' ').collect::<Vec<_>>()).stdout
        });
        assert_eq!(short, path, "{command} {option}");
    }
}

#[test]
fn a_natural_guess_does_the_same_as_what_it_stands_for() {
    for (command, guess, meant) in [
        ("run first --set ?", "latency=90ms", "latency={kind='constant',value='90ms'}"),
        ("run first --set ?", "loss=5%", "loss=0.05"),
        ("run first --set latency={kind='normal',mean='9ms',?='2ms'}", "stddev", "deviation"),
        ("run first --set ?", "topology=pull", "topology.kind=pull"),
        ("run first --set ?", "regions={a=1,b=2}", "cluster={regions={a=1,b=2}}"),
        ("sweep first --sweep ?", "loss=0.7%,5%", "loss=0.007,0.05"),
        ("sweep first --sweep ?", "loss=1%..2%step1%", "loss=0.01,0.02"),
        ("sweep first --sweep ?=timeout,phi", "detector", "detector.kind"),
        (
            "sweep first --sweep detector=?",
            "{kind='phi'},{kind='misses'}",
            "[{kind='phi'},{kind='misses'}]",
        ),
        ("? first pull", "run", "compare"),
    ] {
        let [guessed, expected] = [guess, meant].map(|words| {
            let line = command.replace('?', words)
                + " --nodes 50 --replications 1 --format csv --all-columns";
            hbsim_ok(&line.split(' ').collect::<Vec<_>>()).stdout
        });
        assert_eq!(guessed, expected, "{guess}");
    }
}

#[test]
fn a_short_name_that_is_ambiguous_or_does_not_fit_is_an_error_that_says_what_to_write() {
    for (line, words) in [
        ("run first --set kind=pull", "write topology.kind or detector.kind"),
        ("sweep first --sweep kind=pull,peers", "write topology.kind or detector.kind"),
        ("sweep first --sweep timeout=3s,4s", "set detector.kind to \"timeout\""),
        (
            "run game --set clients.rate=1/s --set timeout=9s",
            "write detector.timeout or clients.timeout",
        ),
    ] {
        let output = hbsim(&line.split(' ').collect::<Vec<_>>());
        assert!(
            output.code == Some(2) && shows(&output.stderr, words),
            "{line}: {}",
            output.stderr
        );
    }
}

#[test]
fn every_way_to_change_the_size_keeps_the_regions() {
    let messages = |arguments: &[&str]| {
        let table = CsvTable::parse(
            &hbsim_ok(&[arguments, &["--replications", "2", "--format", "csv"]].concat()).stdout,
        );
        table.first().text("messages_per_s").to_owned()
    };
    let expected = messages(&["run", "hierarchical", "--nodes", "30"]);
    assert_ne!(messages(&["run", "hierarchical", "--nodes", "40"]), expected);
    assert_eq!(messages(&["run", "hierarchical", "--set", "nodes=30"]), expected);
    assert_eq!(messages(&["sweep", "hierarchical", "--sweep", "nodes=30,40"]), expected);
}
