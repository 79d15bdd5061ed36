//! Sentences about what the rows do not have in common, besides their keys. Tables and charts use the
//! same ones, because a chart may end up on a slide without its table.

use hbsim_base::units::{percent, short_duration, short_number};
use hbsim_sim::results::Metric;

use super::{Alternative, Alternatives};
use crate::answers::setup::{list_text, range_text};

/// More sentences about one topic would not be read. The CSV has a note for each row.
const MAX_SENTENCES: usize = 4;

/// What a chart of detection times or false positives must say.
pub(super) fn of_verdicts(rows: &Alternatives) -> Vec<String> {
    let mut sentences = of_faults(rows);
    if matches!(&rows.keys[..], [only] if only.name == "topology")
        && rows.shared(|one| one.timeout).is_none()
    {
        sentences.extend(about_each(rows, |one| {
            Some(format!("the timeout is {}", short_duration(one.timeout?.seconds())))
        }));
    }
    sentences.extend(deciders(rows));
    sentences.extend(out_of_sight(rows));
    sentences.extend(of_designs(rows));
    let at_start =
        |one: &Alternative| one.value(Metric::FalsePositivesAtStart).filter(|count| *count > 0.0);
    sentences.extend(about_range(rows, at_start, short_number, |count| {
        format!("{count} more false positives come from the start of a run")
    }));
    sentences
}

/// The rows in which a part of the scenario does not act.
pub(super) fn of_faults(rows: &Alternatives) -> Vec<String> {
    about_each(rows, |one| {
        Some(format!("the scenario is incomplete ({})", one.world.basis.inactive.as_ref()?))
    })
}

/// Where the monitors stand, what becomes of large messages, and which further timeouts some
/// topologies have.
pub(super) fn of_designs(rows: &Alternatives) -> Vec<String> {
    let mut sentences = about_each(rows, |one| one.world.basis.sides.clone());
    if rows.shared(|one| one.topology).is_none() {
        sentences.extend(about_each(rows, |one| one.world.basis.other_timeouts.clone()));
    }
    sentences.extend(about_each(rows, |one| one.world.basis.large_messages.map(str::to_owned)));
    sentences.extend(about_range(
        rows,
        |one| one.world.basis.loss_of_large_messages,
        percent,
        |share| format!("UDP loses {share} of the messages, because each needs several packets"),
    ));
    sentences
}

pub(super) fn out_of_sight(rows: &Alternatives) -> Option<String> {
    let seconds =
        |one: &Alternative| one.value(Metric::OutOfSight).filter(|seconds| *seconds > 0.0);
    about_range(rows, seconds, short_duration, |time| {
        format!(
            "a region is out of sight for {time} per run, so its live and dead nodes look alike"
        )
    })
}

/// Who decides, unless that is the same real machine in all rows.
fn deciders(rows: &Alternatives) -> Vec<String> {
    let is_the_same = rows.shared(|one| one.world.basis.decided_by).is_some();
    let wrong_opinions = |one: &Alternative| {
        one.value(Metric::WrongOpinions).filter(|_| one.world.basis.is_by_majority())
    };

    let mut sentences = about_each(rows, |one| {
        (!is_the_same && !one.world.basis.is_by_majority())
            .then(|| format!("{} decides", one.world.basis.decided_by))
    });
    sentences.extend(about_range(rows, wrong_opinions, short_number, |count| {
        format!("the simulator counts a majority; single nodes are wrong {count} times per run")
    }));
    sentences
}

/// A sentence for each different clause.
fn about_each(rows: &Alternatives, clause: impl Fn(&Alternative) -> Option<String>) -> Vec<String> {
    let mut clauses = Vec::new();
    for text in rows.simulated().filter_map(&clause) {
        if clauses.len() < MAX_SENTENCES && !clauses.contains(&text) {
            clauses.push(text);
        }
    }
    clauses.iter().map(|text| about(rows, |one| clause(one).as_ref() == Some(text), text)).collect()
}

/// One sentence about all rows that have this value.
fn about_range(
    rows: &Alternatives,
    value: impl Fn(&Alternative) -> Option<f64>,
    format: fn(f64) -> String,
    clause: fn(String) -> String,
) -> Option<String> {
    let values = rows.simulated().filter_map(&value);
    let range = range_text(values.clone().reduce(f64::min)?, values.reduce(f64::max)?, format);
    Some(about(rows, |one| value(one).is_some(), &clause(range)))
}

/// `With gossip, …`, if one key tells for which rows the clause holds.
fn about(rows: &Alternatives, holds: impl Fn(&Alternative) -> bool, clause: &str) -> String {
    let (meant, others): (Vec<_>, Vec<_>) = rows.simulated().partition(|one| holds(one));
    if others.is_empty() {
        return format!("In each {}, {clause}.", rows.noun);
    }
    for key in &rows.keys {
        let mut labels = key.values.clone();
        labels.retain(|label| meant.iter().any(|one| key.label(one) == label));
        let is_named = |one: &&Alternative| labels.iter().any(|label| label == key.label(one));
        if meant.iter().all(is_named) && !others.iter().any(is_named) {
            let name = if key.is_numeric { format!("{} ", key.name) } else { String::new() };
            return format!("With {name}{}, {clause}.", list_text(&labels));
        }
    }
    format!("In {} of the {}s, {clause}.", meant.len(), rows.noun)
}
