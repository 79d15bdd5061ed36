//! What conditions and changed parameters mean for a cluster. Short runs contain too few rare faults to show it.

use crate::report::{Block, ReportTable};
use crate::scenario::Scenario;
use crate::theory::{PredictedValue, Prediction};
use crate::tuning::false_positives_per_day;
use crate::units::numbers::{how_often_at_most, short_duration};

/// What the logs contain, and what they cannot show.
pub(crate) fn conditions_notes(scenario: &Scenario) -> impl Iterator<Item = Block> {
    scenario.conditions.iter().flat_map(|conditions| &conditions.notes).cloned().map(Block::Paragraph)
}

/// The calculated false positives, before and after a change of parameters, and the notes of the conditions.
pub(super) fn long_term_blocks(scenario: &Scenario) -> Vec<Block> {
    let has_rare_faults = scenario.own_faults().len() < scenario.faults.len();
    let calculated = if !scenario.changed_parameters().is_empty() {
        before_and_after(scenario)
    } else if has_rare_faults {
        rate_text(scenario).map(|rate| {
            Block::Paragraph(format!(
                "Calculated with all rare events, the cluster has a false positive {rate}."
            ))
        })
    } else {
        None
    };
    calculated.into_iter().chain(conditions_notes(scenario)).collect()
}

fn before_and_after(scenario: &Scenario) -> Option<Block> {
    let before = scenario.with_default_parameters().ok()?;
    let row = |label: String, cell: &dyn Fn(&Scenario) -> Option<String>| {
        Some(vec![label, cell(&before)?, cell(scenario)?])
    };
    let detection = |one: &Scenario| match Prediction::of(one).mean {
        PredictedValue::Exactly(mean) => Some(short_duration(mean)),
        _ => None,
    };
    let mut rows = vec![row("mean detection time".to_owned(), &detection)];
    // On a quiet network, every setting looks safe.
    if scenario.conditions.as_ref().is_some_and(|conditions| conditions.name == "quiet") {
        rows.extend(["zone", "busy"].map(|name| {
            row(format!("false positives in {name}"), &|one| rate_text(&one.in_conditions(name).ok()?))
        }));
    } else {
        rows.push(row("false positives".to_owned(), &rate_text));
    }
    let rows: Vec<Vec<String>> = rows.into_iter().flatten().collect();
    (!rows.is_empty())
        .then(|| Block::Table(ReportTable::new(&["calculated, per cluster", "defaults", "changed"], rows)))
}

/// The upper limit of the false positives of the cluster.
fn rate_text(scenario: &Scenario) -> Option<String> {
    const ONCE_A_CENTURY: f64 = 1.0 / 36_525.0;
    let limit = false_positives_per_day(scenario)?.high;
    limit.is_finite().then(|| how_often_at_most(limit.max(ONCE_A_CENTURY)))
}
