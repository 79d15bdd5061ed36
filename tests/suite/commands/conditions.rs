//! `--in`, `--ping`, `--gc` and `hbsim show`.

use std::fs;
use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;

use crate::helpers::program::{hbsim, hbsim_ok, hbsim_with_input, scratch, utf8};

const LOGS: [&str; 4] =
    ["--ping", "scenarios/measured/ping.log", "--gc", "scenarios/measured/gc.log"];
const SMALL: [&str; 4] = ["--nodes", "20", "--replications", "2"];

fn resolved(arguments: &[&str]) -> toml::Table {
    hbsim_ok(&[&["show", "--resolved"], arguments].concat()).stdout.parse().expect("TOML")
}

#[test]
fn conditions_replace_the_network_of_a_scenario_but_not_a_setting() {
    for (arguments, loss) in [
        (&["lossy-network", "--in", "quiet"][..], 0.0),
        (&["lossy-network", "--in", "wan"], 0.001),
        (&["lossy-network", "--set", "network.loss=0.5", "--in", "wan"], 0.5),
        (&["cassandra", "--set", "conditions=rack"], 0.00001),
        (&["kubernetes-liveness", "--in", "wan"], 0.0),
    ] {
        assert_eq!(resolved(arguments)["network"]["loss"].as_float(), Some(loss), "{arguments:?}");
    }
}

#[test]
fn a_resolved_scenario_has_the_faults_of_its_conditions_once() {
    let text = hbsim_ok(&["show", "--resolved", "cassandra", "--in", "busy"]).stdout;
    assert_eq!(hbsim_with_input(&text, &["show", "--resolved", "-"]).stdout, text);
}

#[test]
fn a_file_of_measure_is_the_same_as_its_logs_and_is_not_overwritten() {
    let file = scratch("measure").join("mine.toml");
    let measure = [&["show", "--out", utf8(&file)], &LOGS[..]].concat();
    assert!(hbsim_ok(&measure).stderr.contains("ping.log: 180 pings"));
    assert_eq!(
        resolved(&["first", "--in", utf8(&file)]),
        resolved(&[&["first"], &LOGS[..]].concat())
    );
    assert_eq!(hbsim(&measure).code, Some(3));
}

#[test]
fn logs_replace_only_what_they_can_measure() {
    for base in ["rack", "zone", "busy", "wan", "crates/sim/conditions/wan.toml"] {
        let before = &resolved(&["first", "--in", base])["conditions"];
        for (log, keeps_network) in [(&LOGS[..2], false), (&LOGS[2..], true)] {
            let after = &resolved(&[&["first", "--in", base], log].concat())["conditions"];
            for key in ["latency", "loss"] {
                assert_eq!(
                    after[key] == before[key],
                    keeps_network,
                    "{key} of {base} with {log:?}"
                );
            }
            let mut faults = after["faults"].as_array().expect("a list").clone();
            assert_eq!(faults.pop().expect("a fault")["kind"].as_str(), Some("replay"));
            assert_eq!(Some(&faults), before["faults"].as_array(), "{base} with {log:?}");
        }
    }
}

#[test]
fn several_and_gzipped_logs_are_read() {
    let folder = scratch("several-logs");
    let text = fs::read(LOGS[3]).expect("the log");
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(&text).expect("it is in memory");
    let packed = encoder.finish().expect("it is in memory");
    let file = folder.join("gc.log.1.gz");
    fs::write(&file, &packed).expect("it can be written");
    for files in [&[LOGS[3], utf8(&file)][..], &[LOGS[3], "--gc", utf8(&file)]] {
        let notes = hbsim_ok(&[&["show", "--gc"], files].concat()).stderr;
        assert!(notes.starts_with("gc.log (and 1 more file): 236 pauses in 34.2 min."), "{notes}");
    }
    fs::write(&file, &packed[..packed.len() / 2]).expect("it can be written");
    let truncated = hbsim(&["show", "--gc", utf8(&file)]);
    assert!(
        truncated.code == Some(2) && truncated.stderr.contains("cannot read"),
        "{}",
        truncated.stderr
    );
}

#[test]
fn results_do_not_need_their_logs() {
    let folder = scratch("results-without-logs");
    let [log, out, report] = ["ping.log", "out", "report.html"].map(|name| folder.join(name));
    fs::copy(LOGS[1], &log).expect("the log can be copied");
    hbsim_ok(
        &[
            &["run", "game", "--ping", utf8(&log), "--out", utf8(&out), "--report", utf8(&report)],
            &SMALL[..],
        ]
        .concat(),
    );
    fs::remove_file(&log).expect("the log can be deleted");
    assert!(
        hbsim_ok(&["report", utf8(&out), "--report", "-"]).stdout
            == fs::read_to_string(report).expect("a report")
    );
}

/// With heartbeats every second and a timeout of 3.5 s, an outage of 2.5 s contains three
/// heartbeats half of the time.
#[test]
fn each_node_meets_each_event_of_a_log_once_in_a_period() {
    for (event, share) in [
        ("kind = 'outage', for = '2.5s'", 0.5),
        ("kind = 'loss', for = '3s', loss = 0.5", 0.125),
        ("kind = 'pause', for = '2.75s'", 0.25),
        ("kind = 'latency', for = '5s', latency = '2.6s'", 1.0),
        ("kind = 'latency', for = '5s', latency = '2.4s'", 0.0),
    ] {
        let scenario = format!(
            "duration = '311s'\nwarmup = '10s'\ncluster.nodes = 200\n\
             topology = {{ kind = 'centralized', interval = '1s' }}\n\
             detector = {{ kind = 'timeout', timeout = '3.5s' }}\n\
             faults = [{{ kind = 'replay', nodes = 'each', period = '30.1s', events = [{{ at = \
             '9s', {event} }}] }}]"
        );
        let output = hbsim_with_input(&scenario, &["run", "-", "--format", "json"]);
        let json: serde_json::Value = serde_json::from_str(&output.stdout).expect(&output.stderr);
        let found = json[0]["false_positives"].as_f64().expect("a count") / 2000.0;
        assert!((found - share).abs() < 0.03, "{event}: {found}");
    }
}

#[test]
fn no_fault_of_the_built_in_conditions_has_a_fixed_or_bounded_length() {
    for name in ["rack", "zone", "busy", "wan"] {
        let conditions: toml::Table = hbsim_ok(&["show", name]).stdout.parse().expect("TOML");
        for fault in conditions["faults"].as_array().expect("a list") {
            assert_eq!(
                fault["for"].get("kind").and_then(toml::Value::as_str),
                Some("log-normal"),
                "{name}: {fault}"
            );
        }
    }
}

/// Each row has a preset of four nodes, its only fault, and the false positives of a run.
#[test]
fn a_fault_harms_the_nodes_that_share_it_unless_their_observer_stands_still_too() {
    for (system, fault, expected) in [
        ("kubernetes-liveness", "kind='pause',nodes='all',for='50s'", "4"),
        ("kubernetes-liveness", "kind='pause',nodes='hosts',for='50s'", "0"),
        // Nobody can replace the coordinator, but a controller of Kubernetes exits.
        ("kafka-consumer", "kind='partition',isolate='m0',for='50s'", "0"),
        ("kafka-consumer", "kind='partition',isolate='switch',for='50s'", "4"),
        ("kubernetes-node", "kind='partition',isolate='switch',for='70s'", "0"),
        // A consumer that was paused has not polled either.
        ("kafka-consumer --set session.timeout.ms=10m", "kind='pause',nodes='all',for='290s'", "0"),
        ("kafka-consumer --set session.timeout.ms=10m", "kind='pause',nodes='all',for='310s'", "4"),
    ] {
        let command = format!(
            "run {system} --nodes 4 --replications 1 --set faults=[{{{fault},at='2m'}}] --format \
             json --all-columns"
        );
        let rows: serde_json::Value =
            serde_json::from_str(&hbsim_ok(&command.split(' ').collect::<Vec<_>>()).stdout)
                .expect("JSON");
        assert_eq!(rows[0]["false_positives"].to_string(), expected, "{command}");
    }
}

#[test]
fn the_warning_about_a_replaced_latency_shortens_its_long_list() {
    let warnings = hbsim_ok(&["check", "measured-network", "--in", "quiet"]).stderr;
    assert!(warnings.contains("values = [177 values]"), "{warnings}");
}
