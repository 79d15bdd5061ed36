//! The answer names the cause of false positives, also where a majority decides.

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{hbsim_ok, hbsim_with_input};

const GOSSIP: &str =
    "topology = { kind = 'gossip' }\ndetector = { kind = 'timeout', timeout = '8s' }";
const SWIM: &str = "topology = { kind = 'swim' }";
const MONITORS: &str = "topology = { kind = 'centralized', monitors = 3, quorum = 2 }
    detector = { kind = 'timeout', timeout = '8s' }";

/// The answer for 50 nodes that lose 1 % of their messages, and have many short pauses.
fn answer(protocol: &str, fault: &str) -> String {
    let scenario = format!(
        "duration = '3m'\nwarmup = '30s'\nreplications = 3\ncluster.nodes = 50\nnetwork.loss = 0.01
        {protocol}
        faults = [{{ kind = 'pause', nodes = 'each', mtbf = '5s', for = '20ms' }}, {fault}]"
    );
    let output = hbsim_with_input(&scenario, &["run", "-"]);
    assert_eq!(output.code, Some(0), "{}", output.stderr);
    Vec::from_iter(output.stdout.split_whitespace()).join(" ")
}

#[test]
fn the_answer_names_the_fault_that_has_caused_the_false_positives() {
    for (fault, cause) in [
        ("kind = 'pause', nodes = 'n7'", "pauses"),
        ("kind = 'partition', isolate = 'n7'", "partitions"),
        ("kind = 'partition', isolate = 'n0..n9'", "partitions"),
        ("kind = 'degrade', nodes = 'n7', loss = 1.0", "packet loss"),
    ] {
        for protocol in [GOSSIP, SWIM, MONITORS] {
            let answer = answer(protocol, &format!("{{ {fault}, at = '1m', for = '40s' }}"));
            assert!(answer.contains(&format!("because of {cause}")), "{fault}: {answer}");
        }
    }
}

/// The silence reaches most nodes only when the pause is over.
#[test]
fn a_pause_is_the_cause_even_if_it_has_ended_before_the_verdict() {
    let pause = "{ kind = 'pause', nodes = 'n7', at = '1m', for = '8s' }";
    assert!(answer(GOSSIP, pause).contains("because of pauses"));
}

#[test]
fn a_short_pause_within_a_long_one_does_not_hide_it() {
    let pauses = "{ kind = 'pause', nodes = 'n7', at = '1m', for = '40s' },
        { kind = 'pause', scope = 'io', nodes = 'n7', at = '61s', for = '100ms' }";
    assert!(answer(&GOSSIP.replace("8s", "20s"), pauses).contains("because of pauses"));
}

#[test]
fn a_false_positive_that_lasts_from_the_warm_up_keeps_its_cause() {
    let pause = "{ kind = 'pause', nodes = 'n7', at = '5s', for = '15s' }";
    for protocol in [GOSSIP, MONITORS] {
        let answer = answer(&format!("{protocol}\nverdict.probation = '1h'"), pause);
        assert!(answer.contains("because of pauses"), "{answer}");
    }
}

#[test]
fn a_verdict_that_was_only_reported_does_not_inherit_an_old_cause() {
    let faults = "faults=[{kind='pause',nodes='all',at='20s',for='15s'},\
        {kind='partition',isolate='region:eu-central',at='2m',for='25s'}]";
    let command = "run data-centres --replications 1 --set duration=200s --set warmup=60s \
        --set silent_region=dead --format csv --all-columns --set";
    let table =
        CsvTable::parse(&hbsim_ok(&Vec::from_iter(command.split(' ').chain([faults]))).stdout);
    assert!(table.first().number("false_positives") > Some(0.0));
    assert_eq!(table.column("false_positives_relay"), table.column("false_positives"));
}

#[test]
fn a_timeout_that_is_too_short_for_gossip_is_not_blamed_on_a_little_loss() {
    let answer = answer(&GOSSIP.replace("8s", "1100ms"), "");
    assert!(answer.contains("because of heartbeats that spread too slowly"), "{answer}");
}
