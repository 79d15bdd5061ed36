//! One event counts once, and as what it is.

use hbsim_test_support::slice::is_exhaustive;

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{hbsim_with_input, scratch, utf8};

/// The text of a command in one line. The scenario is on standard input.
fn text(scenario: &str, arguments: &[&str]) -> String {
    let output = hbsim_with_input(scenario, arguments);
    assert_eq!(output.code, Some(0), "{arguments:?}\n{}", output.stderr);
    Vec::from_iter(output.stdout.split_whitespace()).join(" ")
}

/// The false positives in each of ten runs of gossip, for each of these timeouts.
fn false_positives(nodes: u32, faults: &[String], timeouts: &str) -> Vec<f64> {
    let scenario = format!(
        "duration = '3m'\nreplications = 10\ncluster.nodes = {nodes}
        topology = {{ kind = 'gossip', interval = '2s' }}
        detector = {{ kind = 'timeout', timeout = '18s' }}
        faults = [{}]",
        faults.join(", ")
    );
    let folder = scratch(&format!("one-event-{nodes}-{}", crc32fast::hash(scenario.as_bytes())));
    text(
        &scenario,
        &["sweep", "-", "--sweep", &format!("timeout={timeouts}"), "--out", utf8(&folder)],
    );
    let runs = CsvTable::read(&folder, "runs.csv");
    runs.rows().map(|run| run.number("false_positives").expect("a count")).collect()
}

fn pause(at: u32, length: u32) -> String {
    format!("{{ kind = 'pause', nodes = 'n2', at = '{at}s', for = '{length}s' }}")
}

fn outage(node: &str, at: u32, length: u32) -> String {
    format!("{{ kind = 'partition', isolate = '{node}', at = '{at}s', for = '{length}s' }}")
}

/// Where the timeout is about as long as the silence, the votes hover around one half.
#[test]
fn one_silence_is_at_most_one_false_positive_of_a_majority() {
    let sizes: &[u32] = if is_exhaustive() { &[4, 5, 12, 100, 500] } else { &[4, 5, 12, 100] };
    for &nodes in sizes {
        for fault in [pause(30, 20), outage("n2", 30, 20)] {
            let counts = false_positives(nodes, &[fault], "18s..24s step 500ms");
            assert!(counts.iter().all(|count| *count <= 1.0), "{nodes} nodes: {counts:?}");
            assert!(counts.contains(&0.0) && counts.contains(&1.0), "{nodes} nodes: {counts:?}");
        }
    }
}

#[test]
fn separate_silences_are_separate_false_positives() {
    for (faults, expected) in [
        (vec![pause(30, 30), pause(100, 30)], 2.0),
        (vec![pause(30, 30), pause(63, 30)], 2.0),
        // The votes of these nodes never end. Each of them is a false positive, too.
        (vec![pause(40, 30), pause(110, 30), outage("n8..n11", 10, 170)], 2.0 + 4.0),
    ] {
        for nodes in [12, 100] {
            assert_eq!(false_positives(nodes, &faults, "18s,20s"), [expected; 20], "{faults:?}");
        }
    }
}

/// Probation once seemed to cut the detection time from 5 s to 187 ms.
#[test]
fn a_crash_of_a_node_that_is_marked_down_has_no_detection_time() {
    let flapping = "replications = 10\ncluster.nodes = 10
        topology = { kind = 'centralized', interval = '2s' }
        detector = { kind = 'timeout', timeout = '6s' }
        faults = [{ kind = 'crash', nodes = 'n0', at = '1m', every = '20s', for = '10s' }]";
    let folder = scratch("already-dead");
    let sweep = ["sweep", "-", "--sweep", "probation=0s,30s", "--all-columns", "--detections"];
    let table = text(flapping, &[&sweep[..], &["--out", utf8(&folder)]].concat());
    assert!(table.contains("already"), "{table}");

    let summary = CsvTable::read(&folder, "summary.csv");
    assert_eq!(summary.column("already_dead"), ["0", "260"]);
    assert_eq!(summary.column("detected"), ["270", "10"]);
    for metric in ["detection_s_mean", "detected_s_mean", "detection_s_p50", "detection_all_s_mean"]
    {
        let mut times = summary.rows().map(|row| row.number(metric).expect("a time"));
        assert!(times.all(|time| (4.0..6.1).contains(&time)), "{metric}");
    }

    // Other definitions can be calculated from this file.
    let crashes = CsvTable::read(&folder, "detections.csv");
    let left_out = crashes.rows().filter(|crash| crash.text("outcome") == "already-dead");
    assert_eq!(Vec::from_iter(left_out.map(|crash| crash.number("detection_s"))), [Some(0.0); 260]);

    let answer = text(flapping, &["run", "-", "--set", "probation=30s", "--all"]);
    assert!(answer.contains("leaves out 260 of 270 crashes"), "{answer}");
    assert!(!answer.contains("DISAGREES"), "{answer}");

    for (command, words) in [
        ("why - --crash 2", "It was already marked down."),
        ("compare - --topologies pull", "mean detection time 5.2"),
        ("run - --set warmup=2m", "none, because no node that crashed was still trusted"),
    ] {
        let arguments = Vec::from_iter(command.split(' ').chain(["--set", "probation=30s"]));
        let answer = text(flapping, &arguments);
        assert!(answer.contains(words), "{command}: {answer}");
    }
}

/// The rate of the first scenario once fell to a quarter if the run was four times as long.
#[test]
fn the_start_of_a_run_is_no_daily_rate() {
    for protocol in [
        "detector = { kind = 'misses', misses = 1, margin = '10s' }
        [topology]
        kind = 'centralized'
        interval = '180s'
        jitter = [-0.33, 0.33]
        schedule = 'fixed-delay'
        acknowledge = true
        announce = true",
        "topology = { kind = 'gossip', interval = '10s' }
        detector = { kind = 'timeout', timeout = '25s' }",
    ] {
        let scenario = format!("replications = 2\ncluster.nodes = 250\n{protocol}");
        let csv = hbsim_with_input(&scenario, &["run", "-", "--format", "csv", "--all-columns"]);
        assert_eq!(csv.code, Some(0), "{}", csv.stderr);
        let table = CsvTable::parse(&csv.stdout);
        let number = |column| table.first().number(column).expect("a number");
        assert!(number("false_positives_at_start") > 10.0, "{protocol}");
        assert_eq!(number("false_positives"), 0.0, "{protocol}");
        assert_eq!(number("false_positives_per_day"), 0.0, "{protocol}");

        let answer = text(&scenario, &["run", "-"]);
        let (headline, after) = answer.split_once("That leaves out").expect("two sentences");
        assert!(headline.contains("No false positives in"), "{answer}");
        assert!(after.contains("the start of a run, when the cluster marks"), "{answer}");

        let sweep = ["sweep", "-", "--sweep", "warmup=0s,5m"];
        let table = hbsim_with_input(&scenario, &sweep).stdout;
        assert!(table.contains("With warmup 0s, false positives before the first"), "{table}");
    }
}
