//! Tests with known crashes and wrong opinions.

use std::path::Path;

use super::*;
use crate::config::Document;
use crate::engine::cluster::{NodeId, Pair};
use crate::engine::outcome::message_counts::MessageCounts;
use crate::engine::outcome::run_outcome::{Cause, CrashRecord, MissingCounts, Outcome, WrongOpinionEnd};

fn at(seconds: u64) -> Time {
    Time::ZERO + Span::from_secs(seconds)
}

fn over_time(duration: &str) -> EventsOverTime {
    let text = format!(
        "duration = \"{duration}\"\nwarmup = \"0s\"\ncluster = {{ nodes = 8 }}\ntopology = {{ kind = \"centralized\" }}\n\
         detector = {{ kind = \"timeout\", timeout = \"6s\" }}"
    );
    let document = Document::parse("a.toml", &text).expect("it is TOML");
    EventsOverTime::of(&Scenario::read(&document, Path::new("")).unwrap_or_else(|page| panic!("{page}")))
}

/// A run with crashes at these seconds, each detected six seconds later, and with wrong opinions from second to second.
fn run(crashes: &[u64], wrong_opinions: &[(u64, u64)]) -> RunRecord {
    let crash = |second: &u64| CrashRecord {
        node: NodeId(1),
        at: at(*second),
        restarted: None,
        already_declared: false,
        first_detected: Some(at(second + 6)),
        majority_detected: None,
        all_detected: None,
        declared: Some(at(second + 6)),
    };
    let wrong_opinion = |(from, to): &(u64, u64)| WrongOpinion {
        pair: Pair { observer: NodeId(0), subject: NodeId(1) },
        start: at(*from),
        end: at(*to),
        ending: WrongOpinionEnd::Corrected,
        cause: Cause::Loss,
        last_heartbeat: None,
        missing: MissingCounts::default(),
        late: None,
    };
    let mut outcome = Outcome {
        crashes: crashes.iter().map(crash).collect(),
        wrong_opinions: wrong_opinions.iter().map(wrong_opinion).collect(),
        ..Outcome::default()
    };
    outcome.wrong_opinions_by_cause[0] = wrong_opinions.len() as u64;
    RunRecord {
        replication: 0,
        outcome,
        traffic: MessageCounts::default(),
        counted_s: 1.0,
        nodes: 9.0,
        possible: Default::default(),
        digest: Default::default(),
    }
}

#[test]
fn rows_show_events_over_time_and_their_maximum() {
    let mut over_time = over_time("10m");
    over_time.add(&run(&[60, 65, 300], &[(120, 180), (120, 150), (150, 240)])).expect("it cannot fail");
    over_time.add(&run(&[300], &[])).expect("it cannot fail");
    assert_eq!(over_time.lines(), "", "two crashes at once may be random");
    over_time.add(&run(&[60; 4], &[])).expect("it cannot fail");
    let expected = "
events over time in all 3 runs, in steps of 15s
                    0                                    10m                 max
  crashes               █               ▃                                      6
  detections            █               ▃                                      6
  wrong opinions            ████▄▄▄▄                              0.6667 at once
";
    assert_eq!(over_time.lines(), expected, "\n{}", over_time.lines());
}

#[test]
fn instant_wrong_opinions_are_shown_at_their_start() {
    let mut over_time = over_time("20s");
    over_time.add(&run(&[], &[(5, 5); 9])).expect("it cannot fail");
    let lines = over_time.lines();
    assert!(
        lines.contains("  wrong opinions ") && lines.contains("█  ") && !lines.contains("at once"),
        "{lines}"
    );
}

#[test]
fn uniform_activity_is_not_shown() {
    let mut steady = over_time("10m");
    steady.add(&run(&(0..600).collect::<Vec<u64>>(), &[])).expect("it cannot fail");
    assert_eq!(steady.lines(), "");
    let mut quiet = over_time("10m");
    quiet.add(&run(&[], &[])).expect("it cannot fail");
    assert_eq!(quiet.lines(), "");
    let mut short = over_time("1ms");
    short.add(&run(&[], &[])).expect("it cannot fail");
    assert_eq!(short.lines(), "");
}

#[test]
fn wrong_opinions_are_weighted_by_duration() {
    let mut over_time = over_time("10m");
    over_time.add(&run(&[], &[(0, 600), (14, 16), (599, 600), (31, 31)])).expect("it cannot fail");
    let wrong = over_time.mean_wrong_opinions();
    let mean = wrong.iter().sum::<f64>() * 15.0;
    assert!((mean - 603.0).abs() < 1e-6, "{wrong:?}");
    assert!((wrong[0] - (1.0 + 1.0 / 15.0)).abs() < 1e-9 && wrong[3] == 1.0, "{wrong:?}");
}

#[test]
fn rows_fit_80_columns() {
    for duration in ["90s", "10m", "17m", "72000s", "3650d"] {
        let mut over_time = over_time(duration);
        let many: Vec<(u64, u64)> =
            (0..2000).map(|_| (0, over_time.length.nanos() / 1_000_000_000)).collect();
        let mut one = run(&[0; 3000], &many);
        one.outcome.wrong_opinions_by_cause[0] += 123_456_789;
        (0..3).for_each(|_| over_time.add(&one).expect("it cannot fail"));
        let lines = over_time.lines();
        assert!(lines.lines().all(|line| line.chars().count() <= WIDTH), "{lines}");
        assert!(!lines.contains('\u{1b}') && lines.contains("max"), "{lines}");
        assert!(lines.contains("3.70e8 later wrong opinions"), "{lines}");
    }
}
