//! The section about detection times: their distribution, compared with theory.

use super::distribution::{confidence_band, cumulative_steps};
use super::page::RunPage;
use crate::metrics::{CrashDuration, DetectedBy};
use crate::numbers::{format_number, format_seconds};
use crate::output::Section;
use crate::output::charts::{format_estimate, round_for_chart, section, share_axis, table, time_axis};
use crate::output::comparison::COLUMN_EXPLANATIONS;
use crate::output::run::{observers_text, predicted_detection};
use crate::report::ReportTable;
use crate::report::chart::{Chart, Curve, Drawing, VerticalLine};
use crate::statistics::PooledSamples;
use crate::theory::{PredictedValue, Prediction};

/// The quantiles in the table.
const QUANTILES: [(f64, &str); 9] = [
    (0.01, "p1"),
    (0.1, "p10"),
    (0.25, "p25"),
    (0.5, "p50"),
    (0.75, "p75"),
    (0.9, "p90"),
    (0.99, "p99"),
    (0.999, "p99.9"),
    (1.0, "max"),
];

/// The detection times by one group of observers.
struct DetectionTimes {
    class: DetectedBy,
    times: Vec<f64>,
    pooled: PooledSamples,
}

/// The section about detection times; `None` if no crash was detected.
pub(in crate::output) fn detection(page: &RunPage<'_>) -> Option<Section> {
    let detected = times_by_class(page);
    let by_cluster = detected.first()?;
    let scenario = page.report.scenario;
    let title = format!("Detection times of {} crashes", format_number(by_cluster.times.len() as f64));
    let summary = format!(
        "Half of the crashes were detected within {}, the last one after {}.",
        format_seconds(by_cluster.pooled.quantile(0.5)?.value),
        format_seconds(by_cluster.pooled.quantile(1.0)?.value)
    );
    let drawing = Drawing::Curves {
        x: time_axis("time since the crash"),
        y: share_axis("share of crashes detected"),
        curves: detected.iter().map(DetectionTimes::curve).collect(),
        vertical_lines: theory_lines(&Prediction::of(scenario)),
    };
    let mut text = vec![
        "The curve shows which share of the crashes was detected within which time. The band is the 95 % confidence \
        interval at each point."
            .to_owned(),
    ];
    text.extend(predicted_detection(scenario).map(|theory| format!("Theory: {theory}.")));
    let mut notes: Vec<String> = page.undetected_crashes_note().into_iter().collect();
    if detected.len() > 1 {
        notes.push(COLUMN_EXPLANATIONS[0].to_owned());
    }
    Some(Section {
        charts: vec![Chart { title, summary, drawing }],
        table: Some(quantiles(&detected)),
        notes,
        ..section("Detection time", text)
    })
}

/// The detection times by each group of observers. Groups with the same times as an earlier one are left out.
fn times_by_class(page: &RunPage<'_>) -> Vec<DetectionTimes> {
    let mut detected: Vec<DetectionTimes> = Vec::new();
    for class in DetectedBy::ALL {
        let runs: Vec<Vec<f64>> =
            page.report.records.iter().map(|run| CrashDuration::Detection(class).seconds(run)).collect();
        let mut times = runs.concat();
        times.sort_unstable_by(f64::total_cmp);
        if !times.is_empty() && detected.iter().all(|other| other.times != times) {
            detected.push(DetectionTimes { class, times, pooled: PooledSamples::new(runs) });
        }
    }
    detected
}

impl DetectionTimes {
    fn curve(&self) -> Curve {
        let is_cluster = self.class == DetectedBy::Authority;
        Curve {
            name: observers_text(self.class).to_owned(),
            stepped: true,
            points: cumulative_steps(&self.times),
            band: if is_cluster { confidence_band(&self.pooled) } else { Vec::new() },
        }
    }
}

/// Vertical lines for the predicted limits and the predicted mean.
fn theory_lines(prediction: &Prediction) -> Vec<VerticalLine> {
    let Prediction { earliest, mean, latest, .. } = prediction;
    let lines = [(earliest, "earliest"), (mean, "mean"), (latest, "latest")];
    let line = |(value, label): (&PredictedValue, &str)| {
        Some(VerticalLine { at: round_for_chart(value.number()?), label: format!("theory, {label}") })
    };
    lines.into_iter().filter_map(line).collect()
}

fn quantiles(groups: &[DetectionTimes]) -> ReportTable {
    let mut columns = vec![""];
    columns.extend(groups.iter().map(|group| observers_text(group.class)));
    let names: Vec<String> =
        columns.iter().enumerate().map(|(position, name)| numeric_column(position, name)).collect();
    let row = |(level, label): (f64, &str)| {
        let cell = |group: &DetectionTimes| {
            group
                .pooled
                .quantile(level)
                .map_or_else(String::new, |estimate| format_estimate(estimate, format_seconds))
        };
        std::iter::once(label.to_owned()).chain(groups.iter().map(cell)).collect()
    };
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    table(&names, QUANTILES.into_iter().map(row).collect())
}

/// Marks all columns but the first as numeric.
fn numeric_column(position: usize, name: &str) -> String {
    if position == 0 { name.to_owned() } else { format!("#{name}") }
}
