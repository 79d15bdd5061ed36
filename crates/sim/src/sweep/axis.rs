//! One axis of a sweep: a path and the values to try there, such as `interval = ["1s", "2s"]`.
//!
//! In the results, an axis has a column, in which each value has a *label*. If the values are
//! tables, such as `detector = [{ kind = "phi", threshold = 8 }]`, each key has its own column.

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::config::{Value, ValueKind, kind_first};
use hbsim_base::error::{Diagnostics, SourceLocation, printable, without_control_chars};
use hbsim_base::units::Span;

use super::cases::NamedCase;
use super::ranges::{RangeError, range_values};
use super::{Setting, Sweep};
use crate::scenario::with_kind;

/// Help for invalid values.
const VALUES_EXAMPLE: &str =
    "write a list such as [\"1s\", \"2s\"], or a range such as \"1s..10s step 1s\"";

/// A path in the scenario and its values.
#[derive(Clone, Debug)]
pub struct SweepAxis {
    /// The path with dots, such as `topology.interval`.
    pub path: String,
    /// The path, split at its dots.
    pub(super) steps: Vec<String>,
    /// Where the path is written.
    pub(super) key: SourceLocation,
    /// Its values, all different.
    pub(crate) values: Vec<Value>,
    /// The columns of its values in tables.
    pub columns: Vec<String>,
    /// On the axis `case`, the cases that the values name.
    pub(super) cases: Option<Vec<NamedCase>>,
    /// The range that the values come from.
    pub(super) range: Option<String>,
}

impl SweepAxis {
    /// The column of named cases.
    pub(crate) const CASE_COLUMN: &str = "case";

    /// Parses a list or a range. Reports an error if it has no values, too many, or duplicates.
    pub(super) fn read(written: Setting, diagnostics: &Diagnostics) -> Option<SweepAxis> {
        let origin = &written.value.origin;
        let fail = |origin: &SourceLocation, reason: &str, help: &str| {
            diagnostics.add(origin, reason, Some(help.to_owned()));
            None
        };

        let mut range = None;
        let mut values = match written.value.kind {
            ValueKind::List(items) => items,
            ValueKind::Text(text) => match range_values(&text) {
                Ok(kinds) => {
                    range = Some(text);
                    kinds.into_iter().map(|kind| Value { kind, origin: origin.clone() }).collect()
                }
                Err(RangeError { reason, help }) => return fail(origin, &reason, &help),
            },
            other => {
                let reason = format!("expected several values, found {}", other.describe());
                return fail(origin, &reason, VALUES_EXAMPLE);
            }
        };
        if values.is_empty() {
            return fail(origin, "the list of values is empty", VALUES_EXAMPLE);
        }
        if values.len() > Sweep::MAX_VALUES {
            let reason =
                format!("{} values are more than the limit of {}", values.len(), Sweep::MAX_VALUES);
            return fail(origin, &reason, "use fewer values");
        }

        let mut seen = BTreeSet::new();
        for Value { kind, origin: value_origin } in &mut values {
            // Tables and charts need percentages such as "5%" as numbers.
            if let Some(share) = kind.as_share() {
                *kind = ValueKind::Float(share);
            }
            if !seen.insert(normalized(kind).to_string()) {
                let reason = format!("{} appears twice", printable(&kind.to_string()));
                return fail(value_origin, &reason, "every value must be different");
            }
        }
        Some(SweepAxis { range, ..SweepAxis::new(written.steps, written.key, values) })
    }

    /// The axis of one or more named cases.
    pub(super) fn of_cases(cases: Vec<NamedCase>) -> SweepAxis {
        let names = cases.iter().map(|case| Value {
            kind: ValueKind::Text(case.name.clone()),
            origin: case.key.clone(),
        });
        let steps = vec![SweepAxis::CASE_COLUMN.to_owned()];
        let axis = SweepAxis::new(steps, SourceLocation::Document, names.collect());
        SweepAxis { cases: Some(cases), ..axis }
    }

    fn new(steps: Vec<String>, key: SourceLocation, values: Vec<Value>) -> SweepAxis {
        let path = steps.join(".");
        let mut columns = Vec::new();
        let mut seen = BTreeSet::new();
        for (column, _) in values.iter().flat_map(|value| columns_and_labels(&path, value)) {
            if seen.insert(column.clone()) {
                columns.push(column);
            }
        }
        SweepAxis { path, steps, key, values, columns, cases: None, range: None }
    }

    /// What the value at `index` changes in the scenario.
    pub(super) fn settings(&self, index: usize) -> Vec<Setting> {
        if let Some(cases) = &self.cases {
            return cases[index].settings.clone();
        }
        let value = self.values[index].clone();
        vec![Setting { steps: self.steps.clone(), key: self.key.clone(), value }]
    }

    fn all_settings(&self) -> impl Iterator<Item = Setting> {
        (0..self.values.len()).flat_map(|index| self.settings(index))
    }

    /// The values that the axis sets at `path`, as texts and without duplicates.
    pub(super) fn labels_at(&self, path: &str) -> BTreeSet<String> {
        self.all_settings()
            .filter(|setting| with_kind(setting.steps.clone(), &setting.value).join(".") == path)
            .map(|setting| label(&setting.value.kind))
            .collect()
    }

    /// Whether it changes only failure detection. Then all its values share the same traffic,
    /// unless the traffic depends on verdicts.
    pub(crate) fn changes_detection_only(&self) -> bool {
        self.all_settings().all(|setting| matches!(&*setting.steps[0], "detector" | "verdict"))
    }

    /// The label of the value at `index` in each column; empty where a table lacks the key.
    pub(super) fn labels(&self, index: usize) -> Vec<String> {
        let mut labels = BTreeMap::from_iter(columns_and_labels(&self.path, &self.values[index]));
        self.columns.iter().map(|column| labels.remove(column).unwrap_or_default()).collect()
    }
}

/// The columns that a value at `path` fills, each with its label.
fn columns_and_labels(path: &str, value: &Value) -> Vec<(String, String)> {
    match &value.kind {
        ValueKind::Table(entries) if !entries.is_empty() => kind_first(entries)
            .into_iter()
            .flat_map(|(key, entry)| columns_and_labels(&format!("{path}.{key}"), &entry.value))
            .collect(),
        other => vec![(with_kind(vec![path.to_owned()], value).join("."), label(other))],
    }
}

fn label(value: &ValueKind) -> String {
    match value {
        // Write `8` instead of TOML's `8.0`. Very large and very small numbers keep the notation
        // of TOML, because they would have too many digits.
        ValueKind::Float(number) if *number == 0.0 || (1e-9..1e15).contains(&number.abs()) => {
            number.to_string()
        }
        other => without_control_chars(&other.without_quotes()),
    }
}

/// The value in a form that is the same for equal values: `1000ms` and `1s`, `8` and `8.0`.
fn normalized(value: &ValueKind) -> ValueKind {
    match value {
        ValueKind::Text(text) => match text.parse::<Span>() {
            Ok(span) => ValueKind::Text(span.to_string()),
            Err(_) => value.clone(),
        },
        // Larger whole numbers cannot all be represented as floats.
        ValueKind::Integer(Some(number)) if number.unsigned_abs() < 1 << 53 => {
            ValueKind::Float(*number as f64)
        }
        // This turns -0.0 into 0.0, because the pattern matches both.
        ValueKind::Float(0.0) => ValueKind::Float(0.0),
        ValueKind::List(items) => {
            let mut items = items.clone();
            for item in &mut items {
                item.kind = normalized(&item.kind);
            }
            ValueKind::List(items)
        }
        ValueKind::Table(entries) => {
            let mut entries = entries.clone();
            for entry in entries.values_mut() {
                entry.value.kind = normalized(&entry.value.kind);
            }
            ValueKind::Table(entries)
        }
        other => other.clone(),
    }
}
