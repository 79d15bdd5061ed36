//! What conditions and changed parameters mean for a cluster. Short runs contain too few rare
//! faults to show it.

use super::long_term::RateBasis;
use crate::analysis::theory::{PredictedValue, Prediction};
use crate::answers::formats::{Block, ReportTable};
use crate::base::units::numbers::short_duration;
use crate::model::metrics::LongTermRate;
use crate::model::scenario::Scenario;

/// What the logs contain, and what they cannot show.
pub(crate) fn conditions_notes(scenario: &Scenario) -> impl Iterator<Item = Block> {
    scenario
        .conditions
        .iter()
        .flat_map(|conditions| &conditions.notes)
        .cloned()
        .map(Block::Paragraph)
}

/// The false positives of a system in some conditions, before and after a change of its parameters.
pub(crate) struct RateChange {
    /// The name of the conditions.
    pub conditions: String,
    pub basis: RateBasis,
    /// With the defaults, and with the changed parameters.
    pub rates: [LongTermRate; 2],
}

/// What a change of parameters does.
pub(super) fn before_and_after(scenario: &Scenario, changes: &[RateChange]) -> Option<Block> {
    let detection = |one: &Scenario| match Prediction::of(one).mean {
        PredictedValue::Exactly(mean) => Some(short_duration(mean)),
        _ => None,
    };
    let times = detection(&scenario.with_default_parameters().ok()?).zip(detection(scenario));
    let mut rows = Vec::from_iter(
        times.map(|(before, after)| vec!["mean detection time".to_owned(), before, after]),
    );
    for RateChange { conditions, basis, rates } in changes {
        let [before, after] = rates.each_ref().map(|rate| basis.how_often(rate.in_days(1.0)));
        rows.push(vec![format!("false positives in {conditions}"), before, after]);
    }
    (!rows.is_empty()).then(|| {
        Block::Table(ReportTable::new(&["estimated, per cluster", "defaults", "changed"], rows))
    })
}
