//! The compromises that `tune` offers if no setting meets all goals. For example: "Option:
//! accept a detection time of 41 s, with a timeout of 38 s."

use hbsim_base::units::{round_with, short_duration};

use super::changes::changes_text;
use super::warnings::objections_to;
use super::{Advice, table};
use crate::advice::goals::GoalKind;
use crate::advice::recommendation::{Compromises, Tuning};
use crate::advice::review::Review;

/// The tables show times with this many digits.
const DIGITS_OF_TIMES: i32 = 3;

/// What it would take to meet the goals.
pub(super) fn options(advice: &Advice) -> Vec<String> {
    let goals = &advice.tuning.goals;
    let mut options = Vec::new();
    for compromise in compromises(&advice.tuning) {
        let mut drawbacks = Vec::new();
        for kind in compromise.misses(goals) {
            let figure = table::figure_for_goal(advice, kind, compromise);
            drawbacks.push(match kind {
                GoalKind::Detection => {
                    format!(
                        "a detection time of {}",
                        short_duration(offered_detection_goal(compromise))
                    )
                }
                GoalKind::Survival => format!("harm by faults above {figure}"),
                GoalKind::Messages => format!("messages of {figure}"),
            });
        }
        let changes = changes_text(advice, compromise);
        if drawbacks.is_empty() {
            options.push(format!("Option: {changes} would meet the goals."));
        } else {
            options.push(format!("Option: accept {}, with {changes}.", drawbacks.join(" and ")));
        }
        for warning in objections_to(advice, compromise) {
            options.push(format!("Warning: {warning}."));
        }
    }
    options
}

/// The settings that are worth offering.
fn compromises(tuning: &Tuning) -> Vec<&Review> {
    let Compromises { faster, slower, excluded } = &tuning.compromises;
    if tuning.meets_goals {
        return Vec::new();
    }

    // `tune` can choose an inadvisable setting, to show how it behaves in a takeover by another
    // monitor. The answer has then said all about it, so it is not repeated as an option.
    let is_explained = |one: &Review| {
        one.has_same_setting_as(&tuning.chosen) && one.takeover.is_some() && one.is_inadvisable()
    };
    let mut compromises = Vec::from_iter([faster, slower, excluded].into_iter().flatten());
    compromises.retain(|one| one.cluster_works() && !is_explained(one));
    compromises.dedup_by_key(|one| &one.setting.assignments);
    compromises
}

/// The round goal for the detection time that a setting meets. The playground has a button for it.
pub(super) fn offered_detection_goal(review: &Review) -> f64 {
    round_with(review.detection.high, DIGITS_OF_TIMES, f64::ceil)
}
