//! The rows of `pairs.csv`: detection and wrong opinions of single pairs.

use crate::engine::outcome::run_outcome::PairStats;
use crate::scenario::Scenario;
use crate::units::numbers::{exact_seconds, precise_number};
use crate::units::time::Span;

/// The names of the columns. A column that `summary.csv` has too is calculated in the same way, for one pair.
pub(in crate::output) const PAIR_COLUMNS: [&str; 17] = [
    "replication",
    "observer",
    "subject",
    "watched_s",
    "wrong_s",
    "wrong_opinions",
    "wrong_opinions_per_pair_day",
    "wrong_opinions_censored",
    "wrong_opinion_s_mean",
    "wrong_opinion_recurrence_s_mean",
    "good_period_s_mean",
    "query_accuracy",
    "crashes",
    "detected",
    "missed",
    "pending",
    "detection_s_mean",
];

/// The row of a pair.
pub(in crate::output) fn pair_cells(
    scenario: &Scenario,
    replication: &str,
    stats: &PairStats,
) -> [String; PAIR_COLUMNS.len()] {
    let PairStats { pair, watched, wrong_opinions, censored, wrong_opinion_ends, wrong_opinion_time, .. } =
        *stats;
    let per = |time: Option<Span>, count: u64| {
        let mean = time.filter(|_| count > 0).map(|time| time.seconds() / count as f64);
        mean.map_or(String::new(), precise_number)
    };
    let per_watched = |share: fn(f64, f64, f64) -> f64| {
        let watched = watched.map(Span::seconds).filter(|watched| *watched > 0.0);
        watched.map_or(String::new(), |watched| {
            precise_number(share(wrong_opinions as f64, wrong_opinion_time.seconds(), watched))
        })
    };
    let right =
        watched.and_then(|watched| (watched >= wrong_opinion_time).then(|| watched - wrong_opinion_time));
    [
        replication.to_owned(),
        scenario.node_name(pair.observer),
        scenario.node_name(pair.subject),
        watched.map_or(String::new(), exact_seconds),
        exact_seconds(wrong_opinion_time),
        wrong_opinions.to_string(),
        per_watched(|wrong_opinions, _, watched| wrong_opinions / watched * 86_400.0),
        censored.to_string(),
        per(Some(wrong_opinion_time), wrong_opinion_ends),
        per(watched, wrong_opinions),
        per(right, wrong_opinions),
        per_watched(|_, wrong, watched| 1.0 - wrong / watched),
        stats.crashes.to_string(),
        stats.detected.to_string(),
        stats.missed.to_string(),
        stats.pending().to_string(),
        per(Some(stats.detection), stats.detected),
    ]
}
