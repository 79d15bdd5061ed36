//! `pairs.csv`: the measures of each pair of observer and subject.

use std::fs;
use std::path::PathBuf;

use crate::csv_table::CsvTable;
use crate::program::{hbsim, hbsim_ok, scratch, utf8};

/// Runs a scenario, and returns its results folder.
fn results(test: &str, scenario: &str) -> PathBuf {
    let folder = scratch(test);
    let (file, out) = (folder.join("scenario.toml"), folder.join("out"));
    fs::write(&file, scenario).expect("the scenario can be written");
    hbsim_ok(&["run", utf8(&file), "--quiet", "--all-columns", "--out", utf8(&out)]);
    out
}

/// Half of all heartbeats are lost, so that each pair has wrong opinions. Some of them end with the warm-up, with a crash
/// of the observer or with the run.
fn lossy_scenario(topology: &str, observer: &str) -> String {
    format!(
        "duration = '10m'\nwarmup = '30s'\nreplications = 3\ncluster.nodes = 5\ntopology = {{ {topology} }}\n\
         detector = {{ kind = 'timeout', timeout = '2500ms' }}\nnetwork.loss = 0.5\n\
         [[faults]]\nkind = 'crash'\nnodes = 'n1'\nat = '2m'\nfor = '30s'\n\
         [[faults]]\nkind = 'crash'\nnodes = '{observer}'\nat = '135s'\nfor = '1m'\n"
    )
}

#[test]
fn the_measures_of_the_summary_follow_from_those_of_all_pairs() {
    for (kind, topology, observer, pairs) in [
        ("centralized", "kind = 'centralized', monitors = 2", "m0", 10),
        ("pull", "kind = 'pull'", "m0", 5),
        ("peers", "kind = 'peers', observers = 'all'", "n2", 20),
        ("gossip", "kind = 'gossip', fanout = 1", "n2", 20),
        ("hierarchical", "kind = 'hierarchical'", "c-all-0", 10),
    ] {
        let out = results(&format!("pairs-{kind}"), &lossy_scenario(topology, observer));
        let (table, summary) = (CsvTable::read(&out, "pairs.csv"), CsvTable::read(&out, "summary.csv"));
        assert_eq!(table.rows().len(), 3 * pairs, "{kind}: each pair has wrong opinions in each run");
        let [watched, wrong, opinions, censored] =
            ["watched_s", "wrong_s", "wrong_opinions", "wrong_opinions_censored"].map(|name| table.sum(name));
        assert!(censored > 0.0, "{kind}");
        // The number of opinions whose duration is known.
        let ended: f64 = table
            .rows()
            .filter_map(|row| Some((row.number("wrong_s")? / row.number("wrong_opinion_s_mean")?).round()))
            .sum();
        for (column, expected) in [
            ("wrong_opinions", opinions),
            ("wrong_opinions_censored", censored),
            ("wrong_opinions_per_pair_day", opinions / watched * 86_400.0),
            ("wrong_opinion_s_mean", wrong / ended),
            ("wrong_opinion_recurrence_s_mean", watched / opinions),
            ("good_period_s_mean", (watched - wrong) / opinions),
            ("query_accuracy", 1.0 - wrong / watched),
        ] {
            let found = summary.first().number(column).expect("a number");
            assert!((found / expected - 1.0).abs() < 1e-8, "{kind} {column}: {found}, not {expected}");
        }
    }
}

#[test]
fn a_row_agrees_with_the_other_tables() {
    let out = results("pairs-rows", &lossy_scenario("kind = 'centralized', monitors = 2", "m0"));
    let [pairs, opinions] = ["pairs.csv", "wrong_opinions.csv"].map(|name| CsvTable::read(&out, name));
    for row in pairs.rows() {
        let pair = ["replication", "observer", "subject"];
        let is_same = |other: &crate::csv_table::Row| {
            pair.map(|name| other.text(name)) == pair.map(|name| row.text(name))
        };
        assert_eq!(
            row.number("wrong_opinions"),
            Some(opinions.rows().filter(is_same).count() as f64),
            "{row:?}"
        );
        // The run is measured for 570 s. n1 is down for 30 s of it and m0 for 60 s; 15 s of that overlap.
        let (watched, crashes) = match (row.text("observer"), row.text("subject")) {
            ("m0", "n1") => (495.0, 1.0),
            ("m0", _) => (510.0, 0.0),
            (_, "n1") => (540.0, 1.0),
            _ => (570.0, 0.0),
        };
        assert_eq!(
            (row.number("watched_s"), row.number("crashes")),
            (Some(watched), Some(crashes)),
            "{row:?}"
        );
        let outcomes = ["detected", "missed", "pending"].map(|name| row.number(name).unwrap_or(0.0));
        assert_eq!(outcomes.iter().sum::<f64>(), crashes, "{row:?}");
    }
}

#[test]
fn a_pair_without_wrong_opinions_and_crashes_has_no_row() {
    let out = results(
        "pairs-one",
        "duration = '5m'\ncluster.nodes = 9\ntopology.kind = 'centralized'\n\
         detector = { kind = 'timeout', timeout = '3s' }\n\
         faults = [{ kind = 'crash', nodes = 'n4', at = '1m' }]\n",
    );
    let pairs = CsvTable::read(&out, "pairs.csv");
    assert_eq!(pairs.rows().len(), 1);
    let row = pairs.first();
    for (column, value) in [
        ("observer", "m0"),
        ("subject", "n4"),
        ("watched_s", "60"),
        ("wrong_opinions", "0"),
        ("query_accuracy", "1"),
        ("crashes", "1"),
        ("detected", "1"),
        ("good_period_s_mean", ""),
    ] {
        assert_eq!(row.text(column), value, "{column}");
    }
    let detection = CsvTable::read(&out, "detections.csv").first().number("detection_s").expect("a time");
    let mean = row.number("detection_s_mean").expect("a time");
    assert!((mean - detection).abs() < 1e-8, "{mean} s, not {detection} s");
}

#[test]
fn a_standby_monitor_that_takes_over_has_no_watched_time() {
    let out = results(
        "pairs-standby",
        "duration = '5m'\nwarmup = '30s'\ncluster.nodes = 4\nnetwork.loss = 0.5\n\
         topology = { kind = 'centralized', monitors = 2, redundancy = 'standby', takeover_timeout = '20s' }\n\
         detector = { kind = 'timeout', timeout = '2500ms' }\n\
         faults = [{ kind = 'crash', nodes = 'm0', at = '1m' }]\n",
    );
    let pairs = CsvTable::read(&out, "pairs.csv");
    for row in pairs.rows() {
        match row.text("observer") {
            "m0" => assert_eq!(row.text("watched_s"), "30"),
            _ => assert_eq!((row.text("watched_s"), row.text("good_period_s_mean")), ("", "")),
        }
    }
    assert_eq!(pairs.column("observer").iter().filter(|name| **name == "m1").count(), 4);
    assert!(pairs.sum("wrong_opinions") > 40.0, "the wrong opinions of m1 are counted");
}

#[test]
fn the_table_has_at_most_100_000_pairs_and_a_note_says_what_is_missing() {
    let folder = scratch("pairs-many");
    let (file, out) = (folder.join("lossy.toml"), folder.join("out"));
    // All messages are lost, so each of 330 nodes declares the 329 others dead: 108,570 pairs.
    let scenario = "duration = '10s'\ncluster.nodes = 330\ntopology = { kind = 'gossip', interval = '5s' }\n\
                    detector = { kind = 'timeout', timeout = '3s' }\nnetwork.loss = 1.0\n";
    fs::write(&file, scenario).expect("the scenario can be written");
    let run = ["run", utf8(&file), "--out", utf8(&out)];
    let output = hbsim(&run);
    let note = "note: 8570 wrong opinions and crashes were counted but are not listed in pairs.csv, which is limited \
                to 100000 pairs per run\n";
    assert!(output.code == Some(0) && output.stderr.contains(note), "{}", output.stderr);
    let table = CsvTable::read(&out, "pairs.csv");
    assert_eq!((table.rows().len(), table.sum("wrong_opinions")), (100_000, 100_000.0));
    let manifest = fs::read_to_string(out.join("manifest.toml")).expect("the manifest");
    assert!(manifest.contains("\npairs_left_out = 8570\n"), "{manifest}");
    assert_eq!(hbsim(&[&run[..], &["--quiet"]].concat()).stderr, "");
}
