//! The keys that a sweep varies, and the lines that its cells form along one of them.

use std::collections::BTreeMap;

use crate::answers::alternatives::Alternative;
use crate::answers::charts::{number_axis, time_axis};
use crate::answers::formats::chart::NumberAxis;
use crate::base::units::numbers::sort_by_number;
use crate::base::units::time::Span;
use crate::model::scenario::NODES_KEY;
use crate::model::sweep::SweepAxis;

/// A logarithmic axis needs to span this factor to have useful ticks.
const MIN_LOGARITHMIC_RATIO: f64 = 10.0;

/// A key with several values.
pub(super) struct SweptKey<'a> {
    path: &'a str,
    /// The last part of its path, or the whole path if the last part would be unclear.
    pub name: &'a str,
    pub is_numeric: bool,
    /// Its value in each cell.
    pub labels: Vec<String>,
    /// Its different values, in order.
    pub values: Vec<String>,
}

impl SweptKey<'_> {
    /// Its axis, if it is numeric.
    pub(super) fn axis(&self) -> NumberAxis {
        let is_time = self.values.iter().any(|value| value.parse::<f64>().is_err());
        let axis = if is_time { time_axis(self.name) } else { number_axis(self.name) };
        // Values with about equal ratios would be crowded at the left end of a linear axis.
        let value = |position: usize| number(&self.values[position]);
        let [first, middle, last] = [0, self.values.len() / 2, self.values.len() - 1].map(value);
        let is_crowded =
            first > 0.0 && last >= MIN_LOGARITHMIC_RATIO * first && middle < last / 3.0;
        let axis = axis.fitted_to([first, last].into_iter());
        NumberAxis { logarithmic: axis.logarithmic || is_crowded, ..axis }
    }

    pub(super) fn is_size(&self) -> bool {
        self.path == NODES_KEY
    }

    /// Its value in a cell, if it is numeric.
    pub(super) fn number_at(&self, index: usize) -> f64 {
        number(&self.labels[index])
    }

    pub(super) fn varied<'a>(axes: &'a [SweepAxis], rows: &[Alternative]) -> Vec<SweptKey<'a>> {
        let last_part = |axis: &'a SweepAxis| axis.path.rsplit('.').next().unwrap_or_default();
        let (mut keys, mut columns) = (Vec::new(), 0..0);
        for axis in axes {
            // A swept table has several columns, which become one label: `phi 8 normal`.
            columns = columns.end..columns.end + axis.column_count();
            let label = |row: &Alternative| {
                row.labels[columns.clone()]
                    .join(" ")
                    .split_whitespace()
                    .collect::<Vec<_>>()
                    .join(" ")
            };
            let labels: Vec<String> = rows.iter().map(label).collect();
            let mut seen = std::collections::BTreeSet::new();
            let mut values: Vec<String> =
                labels.iter().filter(|label| seen.insert(*label)).cloned().collect();
            let is_numeric = values.iter().all(|value| number(value).is_finite());
            if is_numeric {
                sort_by_number(&mut values, |value| number(value));
            }
            let is_clear = axis.path.matches('.').count() == 1
                && axes.iter().filter(|other| last_part(other) == last_part(axis)).count() == 1;
            keys.push(SweptKey {
                path: &axis.path,
                name: if is_clear { last_part(axis) } else { &axis.path },
                is_numeric,
                labels,
                values,
            });
        }
        keys.retain(|key| key.values.len() > 1);
        keys
    }
}

/// A label as a number; durations in seconds.
fn number(label: &str) -> f64 {
    label.parse::<Span>().map(Span::seconds).or_else(|_| label.parse()).unwrap_or(f64::NAN)
}

/// The values of some keys in a cell: `interval 5s, timeout 10s`. The name of a case speaks for
/// itself.
pub(super) fn setting_name<'a>(
    keys: impl Iterator<Item = &'a SweptKey<'a>>,
    index: usize,
) -> Option<String> {
    let value = |key: &SweptKey<'_>| match key.path {
        SweepAxis::CASE_COLUMN => key.labels[index].clone(),
        _ => format!("{} {}", key.name, key.labels[index]),
    };
    keys.map(value).reduce(|name, more| format!("{name}, {more}"))
}

/// The key on the horizontal axis: the size of the cluster, or else the numeric key with the most
/// values. The interval comes last, because it is read best as one line for each value.
pub(super) fn horizontal_key<'k, 'a>(keys: &'k [SweptKey<'a>]) -> Option<&'k SweptKey<'a>> {
    let numeric = keys.iter().filter(|key| key.is_numeric);
    numeric.max_by_key(|key| (key.is_size(), key.path != "topology.interval", key.values.len()))
}

/// The name of the line through a cell: the values of all keys but `across`.
pub(super) fn line_name(
    keys: &[SweptKey<'_>],
    across: &SweptKey<'_>,
    index: usize,
) -> Option<String> {
    setting_name(keys.iter().filter(|key| key.path != across.path), index)
}

/// The cells of each line, ordered along `across`. Lines are in the order of their first cells.
pub(super) fn lines(keys: &[SweptKey<'_>], across: &SweptKey<'_>) -> Vec<(String, Vec<usize>)> {
    let mut lines: BTreeMap<String, Vec<usize>> = BTreeMap::new();
    for index in 0..across.labels.len() {
        let name = line_name(keys, across, index).unwrap_or_else(|| "simulated".to_owned());
        lines.entry(name).or_default().push(index);
    }
    let mut lines = Vec::from_iter(lines);
    lines.sort_by_key(|(_, indices)| indices[0]);
    for (_, indices) in &mut lines {
        sort_by_number(indices, |index| across.number_at(*index));
    }
    lines
}
