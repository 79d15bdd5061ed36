//! The keys that tell alternatives apart.
//!
//! An alternative is a row of a table, and its *label* for a key is its value as text. For example,
//! the key `timeout` can have the labels `500ms` and `2s`. A key is *numeric* if all its labels are
//! numbers or durations.

use std::collections::BTreeSet;

use hbsim_base::units::{Span, sort_by_number};
use hbsim_report::chart::NumberAxis;

use super::Alternative;
use crate::answers::charts::{number_axis, time_axis};

/// A logarithmic axis needs to span this factor to have useful ticks.
const MIN_LOGARITHMIC_RATIO: f64 = 10.0;
/// If half of the values are within this share of a linear axis, they are hard to tell apart.
const CROWDED_SHARE: f64 = 1.0 / 3.0;

/// A key, such as `timeout` or `topology`.
pub(crate) struct Key {
    pub name: String,
    /// Its position among the labels of an alternative.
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
    pub(crate) fn new(name: &str, position: usize, rows: &[Alternative]) -> Key {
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
    pub(super) fn label<'a>(&self, row: &'a Alternative) -> &'a str {
        &row.labels[self.position]
    }

    pub(crate) fn applies_to(&self, row: &Alternative) -> bool {
        !self.label(row).is_empty()
    }

    /// Whether it has the same value in all rows.
    pub(crate) fn is_constant(&self, rows: &[Alternative]) -> bool {
        self.values.len() == 1 && rows.iter().all(|row| self.applies_to(row))
    }

    /// Its value in a row. Only for a numeric key that applies to that row.
    pub(super) fn number(&self, row: &Alternative) -> f64 {
        parse_number(self.label(row))
    }

    /// The position of a row's value in `values`.
    pub(super) fn index_of(&self, row: &Alternative) -> Option<usize> {
        self.values.iter().position(|value| value == self.label(row))
    }

    /// Its axis. Only for a numeric key.
    pub(super) fn axis(&self) -> NumberAxis {
        let has_time_unit = self.values.iter().any(|value| value.parse::<f64>().is_err());
        let axis = if has_time_unit { time_axis(&self.name) } else { number_axis(&self.name) };

        // Values such as 1, 10, 100, 1000 and 10,000 would crowd at one end of a linear axis.
        let [first, middle, last] = [0, self.values.len() / 2, self.values.len() - 1]
            .map(|position| parse_number(&self.values[position]));
        let is_crowded =
            first > 0.0 && last >= MIN_LOGARITHMIC_RATIO * first && middle < CROWDED_SHARE * last;
        NumberAxis { logarithmic: is_crowded, ..axis }
    }
}

/// A label as a number, with durations in seconds. It is NaN for a word.
fn parse_number(label: &str) -> f64 {
    label.parse::<Span>().map(Span::seconds).or_else(|_| label.parse()).unwrap_or(f64::NAN)
}

/// The values of some keys in a row: `gossip, timeout 10s`. A word speaks for itself, but a
/// number, `true` or `false` needs the name of its key.
pub(super) fn name_of<'a>(keys: impl IntoIterator<Item = &'a Key>, row: &Alternative) -> String {
    let mut parts = Vec::new();
    for key in keys.into_iter().filter(|key| key.applies_to(row)) {
        let label = key.label(row);
        let needs_name = key.is_numeric || label.parse::<bool>().is_ok();
        parts.push(if needs_name { format!("{} {label}", key.name) } else { label.to_owned() });
    }
    parts.join(", ")
}
