//! Where a majority decides, one silence of a node is one false positive.

use hbsim_test_support::slice::is_exhaustive;

use crate::helpers::csv_table::CsvTable;
use crate::helpers::program::{scratch, utf8};
use crate::helpers::standard_input::text_of_success;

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
    text_of_success(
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
