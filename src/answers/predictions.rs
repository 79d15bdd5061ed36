//! What theory predicts without a simulation: a table with the detection times and costs of several
//! real systems, or the detection time of one scenario, such as "2 s to 3 s, mean 2.5 s".

use std::collections::BTreeMap;

use hbsim_base::units::{
    MinMax, Span, format_number, format_seconds, format_seconds_in_one_unit, precise_number,
};
use hbsim_report::{Block, DataTable, Report, ReportTable, push_wrapped};
use hbsim_sim::results::DetectedBy;
use hbsim_sim::scenario::Scenario;
use hbsim_sim::theory::{PredictedValue, Prediction, timeout_range};

use super::summary::number_cell;

/// A table with a row for each of these names and scenarios.
pub(crate) fn predictions_report(systems: &[(&str, Scenario)]) -> Report {
    let mut rows = Vec::new();
    let mut data_rows = Vec::new();
    let mut names_by_evidence: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (name, scenario) in systems {
        let nodes = scenario.members.node_count();
        let interval = scenario.heartbeat_timing().interval;
        let timeout = timeout_range(scenario);
        let Prediction { earliest, mean, latest, messages_per_s, .. } = &Prediction::of(scenario);

        // The row for people.
        rows.push(vec![
            name.to_string(),
            format_number(nodes.into()),
            interval.to_string(),
            timeout.map_or(UNKNOWN.to_owned(), |MinMax { min, max }| format_range(min, max)),
            format_prediction(earliest, ColumnBound::Lower, format_seconds),
            format_prediction(mean, ColumnBound::Neither, format_seconds),
            format_prediction(latest, ColumnBound::Upper, format_seconds),
            format_prediction(messages_per_s, ColumnBound::Neither, format_number),
        ]);

        // The row for CSV and JSON.
        let mut cells = vec![
            name.to_string(),
            nodes.to_string(),
            precise_number(interval.seconds()),
            number_cell(timeout.map(|timeout| timeout.min.seconds())),
            number_cell(timeout.map(|timeout| timeout.max.seconds())),
        ];
        for value in [earliest, mean, latest, messages_per_s] {
            cells.push(number_cell(value.number()));
            cells.push(value_kind(value).to_owned());
        }
        cells.push(scenario.evidence.clone());
        data_rows.push(cells);

        names_by_evidence.entry(&scenario.evidence).or_default().push(name);
    }

    // Below the table, the systems are grouped by what their presets are based on.
    let mut groups = String::new();
    for (evidence, names) in names_by_evidence.iter().rev() {
        push_wrapped(&mut groups, "", &format!("{evidence}: {}", names.join(" ")));
    }

    let table = ReportTable::new(&HEADINGS, rows);
    let blocks = vec![Block::Table(table), Block::Lines(LEGEND.to_owned()), Block::Lines(groups)];
    Report { data: DataTable::new(&DATA_COLUMNS, data_rows), ..Report::of_blocks(blocks) }
}

/// Which bound the values of a column are.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ColumnBound {
    Lower,
    Upper,
    Neither,
}

/// Shown for unknown values.
const UNKNOWN: &str = "–";

/// Formats a value. A bound gets the sign ≥ or ≤, unless its whole column holds such bounds.
fn format_prediction(
    value: &PredictedValue,
    column: ColumnBound,
    format: fn(f64) -> String,
) -> String {
    match value {
        PredictedValue::Exactly(value) => format(*value),
        PredictedValue::AtLeast(value) if column == ColumnBound::Lower => format(*value),
        PredictedValue::AtMost(value) if column == ColumnBound::Upper => format(*value),
        PredictedValue::AtLeast(value) => format!("≥ {}", format(*value)),
        PredictedValue::AtMost(value) => format!("≤ {}", format(*value)),
        PredictedValue::Unknown(_) => UNKNOWN.to_owned(),
    }
}

/// How a value is known, for machine-readable output.
fn value_kind(value: &PredictedValue) -> &'static str {
    match value {
        PredictedValue::Exactly(_) => "exact",
        PredictedValue::AtLeast(_) => "at least",
        PredictedValue::AtMost(_) => "at most",
        PredictedValue::Unknown(_) => "unknown",
    }
}

/// Formats one duration, or a range in one unit: `3 s`, `150–300 ms`.
fn format_range(min: Span, max: Span) -> String {
    if min == max {
        return format_seconds(min.seconds());
    }
    let visible_step = min.seconds() / 10.0;
    let ([low, high], unit) =
        format_seconds_in_one_unit([min, max].map(Span::seconds), visible_step);
    if low == high {
        return format!("{low} {unit}");
    }
    format!("{low}–{high} {unit}")
}

/// The predicted detection time, if theory knows its limits.
pub(crate) fn predicted_detection(scenario: &Scenario) -> Option<String> {
    let Prediction { detected_by, earliest, mean, latest, .. } = Prediction::of(scenario);
    let earliest = format_seconds(earliest.number()?);
    let limits = match latest.number() {
        Some(latest) => format!("{earliest} to {}", format_seconds(latest)),
        None => format!("at least {earliest}"),
    };
    let mean = match mean {
        PredictedValue::Exactly(mean) => format!(", mean {}", format_seconds(mean)),
        PredictedValue::AtLeast(mean) => format!(", mean at least {}", format_seconds(mean)),
        PredictedValue::AtMost(mean) => format!(", mean at most {}", format_seconds(mean)),
        PredictedValue::Unknown(_) => String::new(),
    };
    let observer = if detected_by == DetectedBy::First { " by the first observer" } else { "" };
    Some(format!("{limits}{mean}{observer}"))
}

/// A `#` marks a column of numbers.
const HEADINGS: [&str; 8] = [
    "scenario",
    "#nodes",
    "#heartbeat interval",
    "#timeout",
    "#detection best",
    "#mean",
    "#worst",
    "#messages per s",
];

const DATA_COLUMNS: [&str; 14] = [
    "scenario",
    "nodes",
    "interval_s",
    "silence_s_min",
    "silence_s_max",
    "detection_s_best",
    "detection_s_best_known",
    "detection_s_mean",
    "detection_s_mean_known",
    "detection_s_worst",
    "detection_s_worst_known",
    "messages_per_s",
    "messages_per_s_known",
    "evidence",
];

/// The explanation below the table of predictions.
const LEGEND: &str = "\
These values are predicted, not simulated, for the faults in each scenario.
Best and worst are limits of the detection time. ≥ and ≤ mark bounds, – means unknown.
With a leader, it ends when the first follower notices the crash. The election follows.
hbsim explain NAME shows the formulas, hbsim run NAME simulates the system.
";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bounds_are_marked_with_a_sign() {
        for (value, column, text) in [
            (PredictedValue::Exactly(2.5), ColumnBound::Lower, "2.5 s"),
            (PredictedValue::AtLeast(2.5), ColumnBound::Lower, "2.5 s"),
            (PredictedValue::AtLeast(2.5), ColumnBound::Neither, "≥ 2.5 s"),
            (PredictedValue::AtMost(2.5), ColumnBound::Neither, "≤ 2.5 s"),
            (PredictedValue::AtMost(2.5), ColumnBound::Upper, "2.5 s"),
            (PredictedValue::AtLeast(2.5), ColumnBound::Upper, "≥ 2.5 s"),
            (PredictedValue::Unknown("random".to_owned()), ColumnBound::Upper, "–"),
        ] {
            assert_eq!(format_prediction(&value, column, format_seconds), text, "{value:?}");
        }
    }

    #[test]
    fn ranges_use_one_unit() {
        let ms = Span::from_millis;
        for (min, max, text) in [
            (ms(3000), ms(3000), "3 s"),
            (ms(150), ms(300), "150–300 ms"),
            (ms(8000), ms(48_000), "8–48 s"),
            (ms(500), ms(2500), "0.5–2.5 s"),
        ] {
            assert_eq!(format_range(min, max), text);
        }
    }
}
