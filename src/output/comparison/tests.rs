//! Tests of the sentences about two scenarios whose results are known.

use std::path::Path;

use super::*;
use crate::config::Document;
use crate::engine::digest::Digest;
use crate::engine::outcome::message_counts::MessageCounts;
use crate::engine::outcome::run_outcome::{CrashRecord, Outcome};
use crate::engine::time::Span;
use crate::metrics::{NoIntervalReason, PossibleEvents};

/// The results of a run.
#[derive(Clone)]
struct Run {
    /// The detection time of each crash in milliseconds; 0 if it was not detected.
    detection_ms: Vec<u64>,
    false_positives: u64,
    false_downtime_ms: u128,
    sent: u64,
}

const PLAIN: Run = Run { detection_ms: Vec::new(), false_positives: 0, false_downtime_ms: 0, sent: 1000 };

fn run(detection_ms: &[u64]) -> Run {
    Run { detection_ms: detection_ms.to_vec(), ..PLAIN }
}

fn record(number: usize, run: &Run) -> RunRecord {
    let ms = |ms: u64| Span::from_nanos(ms * 1_000_000);
    let at = Time::ZERO + ms(10_000);
    let crash = |detection_ms: &u64| {
        let detected = Some(at + ms(*detection_ms)).filter(|_| *detection_ms > 0);
        CrashRecord {
            node: NodeId(0),
            at,
            restarted: None,
            already_declared: false,
            first_detected: detected,
            majority_detected: detected,
            all_detected: detected,
            declared: detected,
        }
    };
    let mut outcome = Outcome {
        crashes: run.detection_ms.iter().map(crash).collect(),
        false_positives: run.false_positives,
        false_downtime_nanos: run.false_downtime_ms * 1_000_000,
        undetected_downtime_nanos: 7_000_000_000,
        pair_nanos: 100_000_000_000,
        node_nanos: 100_000_000_000,
        ..Outcome::default()
    };
    outcome.wrong_opinions_by_cause[0] = run.false_positives;
    let mut traffic = MessageCounts::new(&["heartbeat"], 0);
    traffic.sent = vec![run.sent];
    RunRecord {
        replication: number as u32,
        outcome,
        traffic,
        counted_s: 100.0,
        nodes: 4.0,
        possible: PossibleEvents::default(),
        digest: Digest::default(),
    }
}

fn compared(name: &str, seed: u32, runs: &[Run]) -> ComparedScenario {
    let text = format!(
        "name = \"{name}\"\nseed = {seed}\nreplications = {}\ncluster = {{ nodes = 4 }}\n\
         topology = {{ kind = \"pairs\" }}\ndetector = {{ kind = \"timeout\", timeout = \"3s\" }}\n",
        runs.len()
    );
    let document = Document::parse("text.toml", &text).expect("it is TOML");
    let scenario = Scenario::read(&document, Path::new("")).expect("it is valid");
    let records: Vec<RunRecord> = runs.iter().enumerate().map(|(number, run)| record(number, run)).collect();
    ComparedScenario::of(&scenario, &records)
}

/// The sentences that describe how B differs from A.
fn sentences(reference: &[Run], other: &[Run]) -> Vec<String> {
    sentences_of([compared("A", 1, reference), compared("B", 1, other)])
}

fn sentences_of(both: [ComparedScenario; 2]) -> Vec<String> {
    let page = comparison_text(&both);
    assert!(page.lines().all(|line| line.chars().count() <= 80), "{page}");
    let (_, sentences) = page.split_once("\nCompared with A").expect("B is compared with A");
    let (_, sentences) = sentences.split_once("\nB").expect("B has sentences");
    let (sentences, _) = sentences.split_once("\n\n").expect("the digests follow");
    // Joins wrapped lines.
    let lines = sentences.replace("\n    ", " ");
    lines.lines().skip(1).map(|line| line.trim_start().to_owned()).collect()
}

/// Ten runs that differ only in the argument of `of`, which is -1, 0 or 1.
fn ten_runs(of: impl Fn(i64) -> Run) -> Vec<Run> {
    [-1, 0, 1, 1, 0, -1, 0, 0, 1, -1].into_iter().map(of).collect()
}

#[test]
fn comparison_with_significant_differences() {
    let reference = ten_runs(|jitter| Run {
        false_positives: (10 + jitter) as u64,
        false_downtime_ms: 100,
        ..run(&[(12_000 + 1000 * jitter) as u64, 11_000])
    });
    let other = ten_runs(|jitter| Run {
        false_positives: (40 + 2 * jitter) as u64,
        false_downtime_ms: 300,
        sent: 3000,
        ..run(&[(10_100 + 1100 * jitter) as u64, 9100])
    });
    assert_eq!(
        sentences(&reference, &other),
        [
            "detects crashes 1.9 s earlier (1.871 … 1.929 s; pairing narrows this 15 times)",
            "has 4 times as many false positives (3.88 … 4.12; pairing narrows this 2.2 times)",
            "has 3 times as much false downtime in every run",
            "sends 3 times as many messages in every run",
        ]
    );
    assert_eq!(
        sentences(&other, &reference),
        [
            "detects crashes 1.9 s later (1.871 … 1.929 s; pairing narrows this 15 times)",
            "has 0.25 times as many false positives (0.2428 … 0.2574; pairing narrows this 2.2 times)",
            "has 0.3333 times as much false downtime in every run",
            "sends 0.3333 times as many messages in every run",
        ]
    );
    let unpaired = sentences_of([compared("A", 1, &reference), compared("B", 2, &other)]);
    assert_eq!(
        unpaired[0], "detects crashes 1.9 s earlier (1.5 … 2.3 s)",
        "the interval is wider, and there is nothing to say about pairing"
    );
}

#[test]
fn comparison_without_significant_difference() {
    let reference = ten_runs(|jitter| Run {
        false_positives: (10 + jitter) as u64,
        ..run(&[(3000 + 100 * jitter) as u64])
    });
    let other = ten_runs(|jitter| Run {
        false_positives: (10 - jitter) as u64,
        sent: (1000 - 10 * jitter) as u64,
        ..run(&[(3000 - 100 * jitter) as u64])
    });
    let sentences = sentences(&reference, &other);
    for (sentence, begins, ends) in [
        (
            &sentences[0],
            "shows no difference in detection time in 10 runs (",
            " ms later; pairing widens this 1.4 times)",
        ),
        (
            &sentences[1],
            "shows no difference in false positives in 10 runs (0.",
            " times as many false positives; pairing widens this 1.4 times)",
        ),
        (&sentences[2], "shows no difference in messages in 10 runs (0.99", " times as many messages)"),
    ] {
        assert!(sentence.starts_with(begins) && sentence.ends_with(ends), "{sentence}");
    }
    let same = self::sentences(&reference, &reference);
    assert_eq!(
        same,
        ["detects crashes equally fast", "has as many false positives", "sends as many messages"]
    );
}

#[test]
fn comparison_with_zero_false_positives() {
    let none = vec![PLAIN; 3];
    let mut some = none.clone();
    some[1] = Run { false_positives: 12, false_downtime_ms: 2500, ..PLAIN };
    assert_eq!(
        sentences(&none, &some),
        [
            "has 12 false positives where A has none (at least 3.5 times as many)",
            "has 2.5 s of false downtime, A has none",
            "sends as many messages",
        ]
    );
    assert_eq!(
        sentences(&some, &none),
        [
            "has none where A has 12 false positives (at most 0.28 times as many)",
            "has no false downtime, A has 2.5 s",
            "sends as many messages",
        ]
    );
    assert_eq!(sentences(&none, &none), ["has no false positives either", "sends as many messages"]);
    some[1].false_positives = 1;
    assert_eq!(
        sentences(&none, &some)[0],
        "has one false positive where A has none (at least 0.053 times as many)"
    );
}

#[test]
fn undetected_crashes_are_reported_first() {
    let reference = ten_runs(|jitter| run(&[(5000 + 10 * jitter) as u64, 9000]));
    let other = ten_runs(|jitter| run(&[(5000 + 10 * jitter) as u64, 0]));
    assert_eq!(
        sentences(&reference, &other),
        [
            "detects 10 of 20 crashes, while A detects 20 of 20 crashes",
            "detects crashes 2 s earlier (1.997 … 2.003 s; pairing narrows this 2.2 times)",
            "has no false positives either",
            "has as much undetected downtime",
            "sends as many messages",
        ]
    );
}

#[test]
fn single_runs_are_compared_without_intervals() {
    let both = [compared("A", 1, &[run(&[5000])]), compared("B", 1, &[run(&[3500])])];
    let page = comparison_text(&both);
    let heading = "\nCompared with A (one run shows no spread, so only counts have 95 % intervals):\n";
    assert!(page.contains(heading), "{page}");
    assert_eq!(
        sentences_of(both),
        ["detects crashes 1.5 s earlier", "has no false positives either", "sends as many messages"]
    );
}

#[test]
fn scenarios_without_crashes_can_be_compared() {
    let (none, one) = (vec![PLAIN; 10], vec![run(&[4000]); 10]);
    assert_eq!(sentences(&none, &none), ["has no false positives either", "sends as many messages"]);
    assert_eq!(sentences(&none, &one)[0], "detects 10 of 10 crashes, while A has no crash to detect");
}

#[test]
fn unpaired_comparison_gives_the_reason() {
    let runs = ten_runs(|jitter| run(&[(5000 + 10 * jitter) as u64]));
    let mut others = runs.clone();
    others[3] = run(&[5000, 5000]);
    for (other, why) in [
        (compared("B", 2, &runs), "the seeds differ"),
        (compared("B", 1, &runs[..9]), "the numbers of runs differ"),
        (compared("B", 1, &others), "the crashes differ"),
    ] {
        let page = comparison_text(&[compared("A", 1, &runs), other]);
        assert!(page.contains(&format!("\nB (runs cannot be paired with those of A: {why})\n")), "{page}");
    }
}

#[test]
fn long_scenario_names_fit_80_columns() {
    let long = "a-scenario-with-a-name-that-is-longer-than-any-line-that-was-ever-printed-or-read-by-anybody";
    let runs = ten_runs(|jitter| run(&[(5000 + 10 * jitter) as u64]));
    let mut rare_errors = runs.clone();
    rare_errors[0].false_positives = 3;
    let page = sentences::sentences(&[compared(long, 1, &runs), compared(&long[1..], 2, &rare_errors)]);
    assert!(page.lines().all(|line| line.chars().count() <= 80), "{page}");
    assert_eq!(sentences::sentences(&[compared(long, 1, &runs)]), "\n");
}

#[test]
fn difference_rows_are_complete() {
    let reference = ten_runs(|jitter| run(&[(5000 + 100 * jitter) as u64]));
    let other = ten_runs(|jitter| run(&[(7000 + 110 * jitter) as u64]));
    let both = [compared("A", 1, &reference), compared("B", 1, &other)];
    let mut csv = Vec::new();
    write_differences_csv(&both, &mut csv).expect("memory takes anything");
    let csv = String::from_utf8(csv).expect("it is text");
    let row = |measure: &str| {
        let begins = format!("B,A,{measure},");
        csv.lines().find(|line| line.starts_with(&begins)).map(str::to_owned)
    };
    let mean = row("detection_s_mean").expect("a row");
    assert!(mean.starts_with("B,A,detection_s_mean,7,5,2,1.994"), "{mean}");
    assert!(mean.ends_with(",221,paired,,10"), "{mean}");
    let open = row("detection_s_p99").expect("a row");
    let reason = NoIntervalReason::OpenInterval.describe();
    assert!(open.ends_with(&format!(",7.11,5.1,2.01,,,1.39411765,,,,,{reason},10")), "{open}");
    assert_eq!(row("elections"), None, "neither scenario can have elections");
    let mut json = Vec::new();
    write_differences_json(&both, &mut json).expect("memory takes anything");
    let json = String::from_utf8(json).expect("it is text");
    assert_eq!(json.matches("\"measure\": \"").count(), csv.lines().count() - 1);
    assert!(json.contains("\"method\": \"paired\",\n    \"note\": null"), "{json}");
}
