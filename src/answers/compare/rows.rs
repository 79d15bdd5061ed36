//! The table `differences.csv`: a row for each metric of each scenario but the first, which is the
//! reference.

use super::ComparedScenario;
use crate::answers::formats::DataTable;
use crate::base::statistics::ComparisonEstimate;
use crate::base::units::numbers::precise_number;
use crate::model::metrics::{IntervalMethod, MetricDifference, NoIntervalReason};

/// The names of the columns.
const COLUMNS: [&str; 15] = [
    "scenario",
    "reference",
    "metric",
    "value",
    "reference_value",
    "difference",
    "difference_low",
    "difference_high",
    "ratio",
    "ratio_low",
    "ratio_high",
    "variance_ratio",
    "method",
    "note",
    "replications",
];

/// The differences of all scenarios from the first.
pub(crate) fn differences_table(compared: &[ComparedScenario]) -> DataTable {
    DataTable::new(&COLUMNS, rows(compared))
}

fn rows(compared: &[ComparedScenario]) -> Vec<Vec<String>> {
    let Some((reference, others)) = compared.split_first() else { return Vec::new() };
    let of = |other: &ComparedScenario| -> Vec<Vec<String>> {
        let differences = other.differences(reference).into_iter();
        // A metric that neither scenario has gets no row.
        let exists =
            |difference: &MetricDifference| difference.value.or(difference.reference).is_some();
        differences.filter(exists).map(|difference| cells(reference, other, &difference)).collect()
    };
    others.iter().flat_map(of).collect()
}

fn cells(
    reference: &ComparedScenario,
    other: &ComparedScenario,
    difference: &MetricDifference,
) -> Vec<String> {
    let value = |value: Option<f64>| value.map_or(String::new(), precise_number);
    let mut cells = vec![
        other.summary.name.clone(),
        reference.summary.name.clone(),
        difference.metric.name().to_owned(),
        value(difference.value),
        value(difference.reference),
    ];
    for estimate in [difference.difference, difference.ratio] {
        cells.push(value(estimate.map(|estimate| estimate.estimate.value)));
        let ends = estimate.and_then(|estimate| estimate.estimate.interval);
        cells.push(value(ends.map(|ends| ends.low)));
        cells.push(value(ends.map(|ends| ends.high)));
    }
    let of_difference = |estimate: ComparisonEstimate| estimate.variance_ratio;
    cells.push(value(difference.difference.and_then(of_difference)));
    cells.push(difference.method.map_or(String::new(), |method| method.word().to_owned()));
    cells.push(note(
        difference.method,
        difference.no_interval_reason,
        other.unpaired_reason(reference),
    ));
    cells.push(other.summary.replications.to_string());
    cells
}

/// Why the interval is missing or wider than it could be.
fn note(
    method: Option<IntervalMethod>,
    reason: Option<NoIntervalReason>,
    unpaired: Option<super::UnpairedReason>,
) -> String {
    match (reason, unpaired) {
        (Some(reason), _) => reason.describe().to_owned(),
        (None, Some(why)) if method.is_some() => format!("not paired: {why}"),
        (None, _) => String::new(),
    }
}
