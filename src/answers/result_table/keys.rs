//! The keys that tell the rows of a table apart.
//!
//! The *label* of a row for a key is its value as text. For example, the key `timeout` can have the
//! labels `500ms` and `2s`. A key is *numeric* if all its labels are numbers, durations or rates.

use std::collections::BTreeSet;

use hbsim_base::units::{Frequency, Span, sort_by_number};
use hbsim_report::chart::NumberAxis;

use super::ResultRow;
use crate::answers::charts::{number_axis, time_axis};

/// Up to this factor between its ends, a linear axis is easier to read.
const MIN_LOGARITHMIC_RATIO: f64 = 25.0;
/// The axis of a key is crowded if its last value is more than this many times the middle one. A
/// result that is proportional to such a key therefore spans more than this factor, too.
pub(super) const WIDE_RANGE: f64 = 3.0;

/// A key, such as `timeout` or `topology`.
pub(crate) struct Key {
    pub name: String,
    /// Its position among the labels of a row.
    position: usize,
    pub is_numeric: bool,
    /// Its different labels. Numbers are in ascending order.
    pub values: Vec<String>,
    pub timing: Option<Timing>,
}

/// The keys that trade detection time for false positives, with the most direct one last.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Timing {
    Interval,
    /// Its kind, or any other of its keys.
    Detector,
    /// Also a number of misses, or a threshold.
    Timeout,
}

impl Key {
    pub(crate) fn new(name: &str, position: usize, rows: &[ResultRow]) -> Key {
        let mut seen = BTreeSet::new();
        let labels = rows.iter().map(|row| &row.labels[position]).filter(|label| !label.is_empty());
        let mut values = Vec::from_iter(labels.filter(|label| seen.insert(*label)).cloned());

        let is_numeric =
            !values.is_empty() && values.iter().all(|value| parse_number(value).is_finite());
        if is_numeric {
            sort_by_number(&mut values, |value| parse_number(value));
        }
        Key { name: name.to_owned(), position, is_numeric, values, timing: None }
    }

    pub(super) fn is_timeout(&self) -> bool {
        self.timing == Some(Timing::Timeout)
    }

    pub(super) fn is_interval(&self) -> bool {
        self.timing == Some(Timing::Interval)
    }

    /// Its value in a row; empty if the key does not apply there.
    pub(super) fn label<'a>(&self, row: &'a ResultRow) -> &'a str {
        &row.labels[self.position]
    }

    pub(crate) fn applies_to(&self, row: &ResultRow) -> bool {
        !self.label(row).is_empty()
    }

    /// Whether it has the same value in all rows.
    pub(crate) fn is_constant(&self, rows: &[ResultRow]) -> bool {
        self.values.len() == 1 && rows.iter().all(|row| self.applies_to(row))
    }

    /// Its value in a row, or NaN if that is no number. A timeout such as `3*interval` has the
    /// value that the formula gives.
    pub(super) fn number(&self, row: &ResultRow) -> f64 {
        match row.timeout {
            _ if self.is_numeric => parse_number(self.label(row)),
            Some(timeout) if self.is_timeout() && self.applies_to(row) => timeout.seconds(),
            _ => f64::NAN,
        }
    }

    /// A word speaks for itself, but a number, `true` or `false` needs the name of its key.
    pub(super) fn needs_name(&self, label: &str) -> bool {
        self.is_numeric || self.is_timeout() || label.parse::<bool>().is_ok()
    }

    /// The position of a row's value in `values`.
    pub(super) fn index_of(&self, row: &ResultRow) -> Option<usize> {
        self.values.iter().position(|value| value == self.label(row))
    }

    /// Its axis, for rows in which it is a number.
    pub(super) fn axis<'a>(&self, rows: impl Iterator<Item = &'a ResultRow>) -> NumberAxis {
        let name = if self.is_numeric { &self.name } else { "timeout" };
        let axis = if self.values.iter().all(|value| value.parse::<f64>().is_ok()) {
            number_axis(name)
        } else if self.values.iter().all(|value| value.parse::<Frequency>().is_ok()) {
            number_axis(format!("{name} per s"))
        } else {
            time_axis(name)
        };

        // Values such as 1, 10, 100, 1000 and 10,000 would crowd at one end of a linear axis.
        let mut numbers = Vec::from_iter(rows.map(|row| self.number(row)));
        sort_by_number(&mut numbers, |number| *number);
        numbers.dedup();
        let [first, .., last] = numbers[..] else { return axis };
        let middle = numbers[(numbers.len() - 1) / 2];
        let is_crowded = first > 0.0 && last > WIDE_RANGE * middle;
        // Results grow with the nodes on very different levels. Only if both axes are logarithmic
        // can all these lines be straight and apart.
        let is_wide = last >= MIN_LOGARITHMIC_RATIO * first || self.name == "nodes";
        NumberAxis { logarithmic: is_crowded && is_wide, ..axis }
    }
}

/// A label as a number, with durations in seconds and rates per second. It is NaN for a word.
fn parse_number(label: &str) -> f64 {
    if let Ok(rate) = label.parse::<Frequency>() {
        return rate.per_second();
    }
    label.parse::<Span>().map(Span::seconds).or_else(|_| label.parse()).unwrap_or(f64::NAN)
}

/// The values of some keys in a row: `gossip, timeout 10s`.
pub(super) fn name_of<'a>(keys: impl IntoIterator<Item = &'a Key>, row: &ResultRow) -> String {
    let mut parts = Vec::new();
    for key in keys.into_iter().filter(|key| key.applies_to(row)) {
        let label = key.label(row);
        parts.push(if key.needs_name(label) {
            format!("{} {label}", key.name)
        } else {
            label.to_owned()
        });
    }
    parts.join(", ")
}
