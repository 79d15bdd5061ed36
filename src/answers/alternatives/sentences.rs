//! The sentences above a table of alternatives: the answer, and what was simulated.
//!
//! An *alternative* is one row of a sweep or a comparison. `rows.noun` is what a sentence calls it,
//! such as "setting".

use std::collections::BTreeSet;

use hbsim_base::units::{counted, format_number, short_duration};
use hbsim_report::MET;

use super::columns::{BYTES, MESSAGES, cost_columns};
use super::{Alternative, Alternatives};
use crate::answers::expectations::Grade;
use crate::answers::findings::Finding;
use crate::answers::rare_faults::too_short_sentence;
use crate::answers::setup::{list_text, range_text, with_noun};

/// A sentence for each kind of finding that marks a row: `In 2 settings (overload), a node gets
/// more messages than it can handle.`
pub(super) fn finding_sentences(rows: &Alternatives) -> Vec<String> {
    let mut sentences = Vec::new();
    for finding in rows.findings() {
        let mark = finding.mark();
        let marked = rows.all.iter().filter(|one| one.finding.map(Finding::mark) == Some(mark));
        let which = match &Vec::from_iter(marked)[..] {
            [only] if rows.noun == "case" => format!("the case \"{}\"", only.labels[0]),
            several => counted(several.len() as f64, rows.noun),
        };
        sentences.push(format!("In {which} ({mark}), {}.", finding.meaning()));
    }
    sentences
}

/// How many rows meet their goals. The goals are listed if all rows have the same.
pub(super) fn goals_sentence(rows: &Alternatives) -> Option<String> {
    let grades = Vec::from_iter(rows.all.iter().filter_map(|one| Grade::of_all(&one.goals)));
    if grades.is_empty() {
        return None;
    }

    let met = grades.iter().filter(|grade| **grade == Grade::Met).count();
    let verb = if met == 1 { "is" } else { "are" };
    let common_goals =
        rows.shared(|one| list_text(&Vec::from_iter(one.goals.iter().map(|result| &result.goal))));
    Some(format!(
        "{met} of {} {verb} shown to meet the goals ({MET}){}.",
        counted(grades.len() as f64, rows.noun),
        common_goals.map_or(String::new(), |goals| format!(": {goals}"))
    ))
}

/// What was simulated: `200 nodes, 20 runs of 30 min each, with pauses.`
pub(crate) fn setup_sentence(rows: &Alternatives) -> String {
    let plural = |count: &str| if count == "1" { "" } else { "s" };
    let nodes = range_over(rows, |one| one.nodes.into(), format_number);
    let runs = range_over(rows, |one| one.runs.into(), format_number);
    let duration = range_over(rows, |one| one.duration.seconds(), short_duration);

    // Describe the conditions as exactly as all rows agree on them.
    let conditions = rows
        .shared(|one| one.world.conditions.clone())
        .or_else(|| rows.shared(|one| one.world.conditions_without_lengths.clone()))
        .unwrap_or_else(|| different_conditions(rows));
    format!(
        "{nodes} node{}, {runs} run{} of {duration} for each {}, {conditions}.",
        plural(&nodes),
        plural(&runs),
        rows.noun
    )
}

/// `10 to 200`. The zero of a row that had no runs does not count as the lowest value.
fn range_over(
    rows: &Alternatives,
    of_row: fn(&Alternative) -> f64,
    format: fn(f64) -> String,
) -> String {
    let values = rows.all.iter().filter(|one| one.why_no_result.is_none()).map(of_row);
    let low = values.clone().filter(|value| *value > 0.0).reduce(f64::min).unwrap_or(0.0);
    range_text(low, values.fold(0.0, f64::max), format)
}

fn different_conditions(rows: &Alternatives) -> String {
    let faults = BTreeSet::from_iter(rows.all.iter().flat_map(|one| &one.world.faults));
    if faults.is_empty() {
        return "in different conditions".to_owned();
    }
    format!("with {} in some or all of them", list_text(&Vec::from_iter(faults)))
}

/// The cost, if it needs no column and the user has not chosen other metrics with `--show`.
pub(super) fn common_cost_sentence(rows: &Alternatives) -> Option<String> {
    if !rows.chosen.is_empty() || !cost_columns(rows).is_empty() {
        return None;
    }
    let first = rows.visible_rows().next()?;
    Some(format!(
        "Each {} sends {}/s, or about {}.",
        rows.noun,
        with_noun(&first.cell(MESSAGES), "message"),
        first.cell(BYTES)
    ))
}

/// Names the faults for which the runs of any alternative are too short.
pub(super) fn rare_faults_sentence(rows: &Alternatives) -> Option<String> {
    too_short_sentence(rows.all.iter().flat_map(|one| &one.rare_faults))
}
