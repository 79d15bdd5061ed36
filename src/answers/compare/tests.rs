//! Tests of the sentences about two scenarios whose results are known.

use std::path::Path;

use super::*;
use crate::answers::formats::DataFormat;
use crate::answers::tests::words;
use crate::base::config::Document;
use crate::base::units::time::Span;
use crate::engine::outcome::digest::Digest;
use crate::engine::outcome::message_counts::MessageCounts;
use crate::engine::outcome::run_outcome::{CrashRecord, Outcome};
use crate::model::metrics::{NoIntervalReason, PossibleEvents};

/// The results of a run.
#[derive(Clone)]
struct Run {
    /// The detection time of each crash in milliseconds; 0 if it was not detected.
    detection_ms: Vec<u64>,
    false_positives: u64,
    false_downtime_ms: u128,
    sent: u64,
}

const PLAIN: Run =
    Run { detection_ms: Vec::new(), false_positives: 0, false_downtime_ms: 0, sent: 1000 };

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
        clients: None,
        long_term: None,
        number: number as u32,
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
         topology = {{ kind = \"pairs\" }}\n\
         detector = {{ kind = \"timeout\", timeout = \"3s\" }}\n",
        runs.len()
    );
    let document = Document::parse("text.toml", &text).expect("it is TOML");
    let scenario = Scenario::read(&document, Path::new("")).expect("it is valid");
    let records: Vec<RunRecord> =
        runs.iter().enumerate().map(|(number, run)| record(number, run)).collect();
    ComparedScenario::of(&scenario, &records)
}

/// Ten runs that differ only in the argument of `of`, which is -1, 0 or 1.
fn ten_runs(of: impl Fn(i64) -> Run) -> Vec<Run> {
    [-1, 0, 1, 1, 0, -1, 0, 0, 1, -1].into_iter().map(of).collect()
}

/// The text of the comparison of two scenarios, with single spaces.
fn text_of(both: &[ComparedScenario; 2]) -> String {
    words(&comparison_report(both).to_text(false))
}

#[test]
fn differences_are_given_with_their_uncertainty() {
    let slow = ten_runs(|jitter| Run {
        false_positives: (10 + jitter) as u64,
        false_downtime_ms: 100,
        ..run(&[(12_000 + 1000 * jitter) as u64, 11_000])
    });
    let fast = ten_runs(|jitter| Run {
        false_positives: (40 + 2 * jitter) as u64,
        false_downtime_ms: 300,
        sent: 3000,
        ..run(&[(10_100 + 1100 * jitter) as u64, 9100])
    });
    let mirrored = ten_runs(|jitter| Run {
        false_positives: (10 - jitter) as u64,
        ..run(&[(12_000 - 1000 * jitter) as u64, 11_000])
    });
    let (none, mut one) = (vec![PLAIN; 10], vec![PLAIN; 10]);
    one[1].false_positives = 1;
    for (reference, other, expected) in [
        (&slow, &fast, "detection time 1.9 s earlier (1.87 … 1.93 s)"),
        (&fast, &slow, "detection time 1.9 s later (1.87 … 1.93 s)"),
        (&slow, &fast, "false positives 4 times as many (3.88 … 4.12)"),
        (&slow, &fast, "false downtime 3 times as much messages 3 times as many"),
        (&slow, &mirrored, "detection time no measurable difference ("),
        (&slow, &mirrored, "false positives no measurable difference (0."),
        (&slow, &slow, "detection time the same false positives the same"),
        (&none, &none, "false positives none in either"),
        (&none, &one, "false positives some instead of none, which may be due to chance"),
        (&slow, &none, "false positives none instead of some false downtime"),
        (&slow, &vec![run(&[0, 0]); 10], "not comparable, because some crashes are never detected"),
        (&vec![run(&[5000])], &vec![run(&[3500])], "detection time 1.5 s earlier (no interval)"),
    ] {
        let text = text_of(&[compared("A", 1, reference), compared("B", 1, other)]);
        assert!(text.contains(expected), "{expected}: {text}");
    }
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
        let page = text_of(&[compared("A", 1, &runs), other]);
        assert!(page.contains(&format!("not paired, {why})")), "{page}");
    }
}

#[test]
fn difference_rows_are_complete() {
    let reference = ten_runs(|jitter| run(&[(5000 + 100 * jitter) as u64]));
    let other = ten_runs(|jitter| run(&[(7000 + 110 * jitter) as u64]));
    let both = [compared("A", 1, &reference), compared("B", 1, &other)];
    let mut csv = Vec::new();
    differences_table(&both)
        .write(DataFormat::Csv { all_columns: true }, &mut csv)
        .expect("memory takes anything");
    let csv = String::from_utf8(csv).expect("it is text");
    let row = |metric: &str| {
        let begins = format!("B,A,{metric},");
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
    differences_table(&both).write(DataFormat::Json, &mut json).expect("memory takes anything");
    let json = String::from_utf8(json).expect("it is text");
    assert_eq!(json.matches("\"metric\": \"").count(), csv.lines().count() - 1);
    assert!(json.contains("\"method\": \"paired\",\n    \"note\": null"), "{json}");
}
