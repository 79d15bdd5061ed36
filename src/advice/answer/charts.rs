//! The two charts of `tune`. `advice::curves` runs the trials for their points.

use hbsim_base::units::sort_by_number;
use hbsim_report::chart::{Chart, Curve, Drawing, VerticalLine};

use super::{Advice, table};
use crate::advice::curves::{HarmCurve, OtherTimeout};
use crate::advice::node_fault::NodeFault;
use crate::answers::charts::{number_axis, round_for_chart, time_axis};

/// Each timeout is a vertical line at its detection time. The curves cross it at the longest pause
/// and the longest outage that it survives.
pub(super) fn trade_off_chart(advice: &Advice) -> Option<Chart> {
    if advice.other_timeouts.is_empty() {
        return None;
    }
    let chosen = &advice.tuning.chosen;
    let chosen_detection = chosen.detection_by_fault[&NodeFault::DeadMachine].time.value;

    let mut curves = Vec::new();
    for (position, fault) in OtherTimeout::FAULTS.into_iter().enumerate() {
        let Some(&survived) = chosen.longest_survived.get(&fault) else { continue };
        let mut points = vec![[chosen_detection, survived]];
        points.extend(
            advice.other_timeouts.iter().map(|one| [one.detection, one.survived[position]]),
        );
        points.retain(|point| point.iter().all(|seconds| seconds.is_finite()));
        sort_by_number(&mut points, |[detection, _]| *detection);
        curves.push(Curve { name: table::row_name(fault).to_owned(), points, ..Curve::default() });
    }

    let mut vertical_lines = vec![VerticalLine {
        at: chosen_detection,
        until: None,
        label: table::name_of_chosen(advice).to_owned(),
    }];
    for OtherTimeout { setting, detection, .. } in &advice.other_timeouts {
        let mut changes = setting.assignments.clone();
        changes.retain(|change| !chosen.setting.assignments.contains(change));
        vertical_lines.push(VerticalLine { at: *detection, until: None, label: changes.join(" ") });
    }

    let statistic = advice.tuning.goals.detection_or_default().label();
    Some(Chart::new(
        "trade-off",
        "What other timeouts would survive, from a few trials each",
        "The longest harmless pause and outage, against the detection time.",
        Drawing::Curves {
            x: time_axis(format!("detection time of a dead machine ({statistic})")),
            y: time_axis("survived up to"),
            curves,
            vertical_lines,
        },
    ))
}

/// For the chosen setting, how often a fault does harm if it exceeds the survived length.
pub(super) fn harm_chart(advice: &Advice) -> Option<Chart> {
    if advice.curves.is_empty() {
        return None;
    }

    let mut curves = Vec::new();
    for HarmCurve { fault, points } in &advice.curves {
        let in_percent =
            points.iter().map(|&[length, share]| [length, 100.0 * share].map(round_for_chart));
        curves.push(Curve {
            name: table::row_name(*fault).to_owned(),
            points: in_percent.collect(),
            ..Curve::default()
        });
    }
    Some(Chart::new(
        "harm",
        "Harm against the length of a fault",
        "Each line begins at the survived length, and shows the worst role.",
        Drawing::Curves {
            x: time_axis("length of the fault"),
            y: number_axis("trials with harm (%)"),
            curves,
            vertical_lines: Vec::new(),
        },
    ))
}
