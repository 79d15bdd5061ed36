//! What conditions and changed parameters mean for a cluster.

use hbsim_base::units::short_duration;
use hbsim_report::{Block, ReportTable};
use hbsim_sim::scenario::Scenario;
use hbsim_sim::theory::{PredictedValue, Prediction};

/// What the logs contain, and what they cannot show.
pub(crate) fn conditions_notes(scenario: &Scenario) -> impl Iterator<Item = Block> {
    scenario.conditions_notes().iter().cloned().map(Block::Paragraph)
}

/// What a change of parameters does to the detection time, if there is a formula for it.
pub(super) fn before_and_after(scenario: &Scenario) -> Option<Block> {
    let detection = |one: &Scenario| match Prediction::of(one).mean {
        PredictedValue::Exactly(mean) => Some(short_duration(mean)),
        _ => None,
    };
    let before = detection(&scenario.with_default_parameters().ok()?)?;
    let row = vec!["mean detection time".to_owned(), before, detection(scenario)?];
    Some(Block::Table(ReportTable::new(&["by formula", "defaults", "changed"], vec![row])))
}
