//! One axis of a sweep: a path and its values.

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::config::{Value, ValueKind, kind_first};
use hbsim_base::error::SourceLocation;
use hbsim_base::units::Span;

use super::cases::NamedCase;
use crate::scenario::with_kind;

/// A path in the scenario and its values.
#[derive(Clone, Debug)]
pub struct SweepAxis {
    /// The path with dots, such as `topology.interval`.
    pub path: String,
    /// Its values, all different.
    pub(crate) values: Vec<Value>,
    effect: AxisEffect,
    /// Where the path comes from.
    pub(super) key: SourceLocation,
    /// The columns of its values in tables.
    pub columns: Vec<String>,
}

/// How the values of an axis change a scenario.
#[derive(Clone, Debug)]
enum AxisEffect {
    /// They are set at this path.
    Path(Vec<String>),
    /// They are names of cases with several settings each.
    Cases(Vec<NamedCase>),
}

/// A value to set in the document of a cell.
pub(super) struct CellSetting<'a> {
    /// The path, split at its dots.
    pub(super) steps: &'a [String],
    /// Where the path comes from.
    pub(super) key: &'a SourceLocation,
    pub(super) value: &'a Value,
}

impl SweepAxis {
    /// The column of named cases.
    pub(crate) const CASE_COLUMN: &'static str = "case";

    pub(super) fn new(steps: Vec<String>, key: SourceLocation, values: Vec<Value>) -> SweepAxis {
        let path = steps.join(".");
        let mut columns = Vec::new();
        let mut known = BTreeSet::new();
        for value in &values {
            visit_leaves(&path, &value.kind, &mut |column, _| {
                if known.insert(column.to_owned()) {
                    columns.push(column.to_owned());
                }
            });
        }
        SweepAxis { path, values, effect: AxisEffect::Path(steps), key, columns }
    }

    /// The axis of named cases, located at `key`.
    pub(super) fn of_cases(cases: Vec<NamedCase>, key: SourceLocation) -> SweepAxis {
        let name = |case: &NamedCase| Value {
            kind: ValueKind::Text(case.name.clone()),
            origin: case.key.clone(),
        };
        SweepAxis {
            path: SweepAxis::CASE_COLUMN.to_owned(),
            values: cases.iter().map(name).collect(),
            effect: AxisEffect::Cases(cases),
            key,
            columns: vec![SweepAxis::CASE_COLUMN.to_owned()],
        }
    }

    /// The path, split at its dots; empty for named cases.
    pub(super) fn steps(&self) -> &[String] {
        match &self.effect {
            AxisEffect::Path(steps) => steps,
            AxisEffect::Cases(_) => &[],
        }
    }

    /// The settings for the value `index`.
    pub(super) fn settings(&self, index: usize) -> Vec<CellSetting<'_>> {
        match &self.effect {
            AxisEffect::Path(steps) => {
                vec![CellSetting { steps, key: &self.key, value: &self.values[index] }]
            }
            AxisEffect::Cases(cases) => {
                let settings = cases[index].settings.iter();
                settings
                    .map(|setting| CellSetting {
                        steps: &setting.steps,
                        key: &setting.key,
                        value: &setting.value,
                    })
                    .collect()
            }
        }
    }

    /// The values that the axis sets at `path`, as texts and without duplicates.
    pub(super) fn words_at(&self, path: &str) -> BTreeSet<String> {
        let settings = (0..self.values.len()).flat_map(|index| self.settings(index));
        settings
            .filter(|setting| with_kind(setting.steps.to_vec(), setting.value).join(".") == path)
            .map(|setting| cell_text(&setting.value.kind))
            .collect()
    }

    /// Whether it changes only failure detection. Then all its values share the same traffic,
    /// unless the traffic depends on verdicts.
    pub(crate) fn changes_detection_only(&self) -> bool {
        match &self.effect {
            AxisEffect::Path(steps) => is_detection_setting(steps),
            AxisEffect::Cases(cases) => cases
                .iter()
                .flat_map(|case| &case.settings)
                .all(|setting| is_detection_setting(&setting.steps)),
        }
    }

    /// Appends the labels of the value `index` to `labels`, one for each column of the axis.
    pub(super) fn add_labels(&self, index: usize, labels: &mut Vec<String>) {
        let value = &self.values[index].kind;
        if self.columns.len() == 1 && !matches!(value, ValueKind::Table(_)) {
            labels.push(cell_text(value));
            return;
        }

        let mut texts = BTreeMap::new();
        visit_leaves(&self.path, value, &mut |column, value| {
            texts.insert(column.to_owned(), cell_text(value));
        });
        labels.extend(self.columns.iter().map(|column| texts.remove(column).unwrap_or_default()));
    }
}

/// Whether a path belongs to failure detection.
fn is_detection_setting(steps: &[String]) -> bool {
    steps.first().is_some_and(|step| step == "detector" || step == "verdict")
}

/// Calls `visit` with every value of a table and its nested tables, and its path.
fn visit_leaves(path: &str, value: &ValueKind, visit: &mut dyn FnMut(&str, &ValueKind)) {
    match value {
        ValueKind::Table(entries) if !entries.is_empty() => {
            for (key, entry) in kind_first(entries) {
                visit_leaves(&format!("{path}.{key}"), &entry.value.kind, visit);
            }
        }
        other => visit(path, other),
    }
}

/// A value as the text of a table cell.
fn cell_text(value: &ValueKind) -> String {
    match value {
        ValueKind::Text(text) => text.clone(),
        // Write `8` instead of TOML's `8.0`. Very large and very small numbers keep the notation
        // of TOML, because they would have too many digits.
        ValueKind::Float(number) if *number == 0.0 || (1e-9..1e15).contains(&number.abs()) => {
            number.to_string()
        }
        other => other.to_string(),
    }
}

/// The value in a form that is the same for equal values: `1000ms` and `1s`, `8` and `8.0`.
pub(super) fn normalized(value: &ValueKind) -> ValueKind {
    match value {
        ValueKind::Text(text) => match text.parse::<Span>() {
            Ok(span) => ValueKind::Text(span.to_string()),
            Err(_) => value.clone(),
        },
        // Larger whole numbers cannot all be represented as floats.
        ValueKind::Integer(Some(number)) if number.unsigned_abs() < 1 << 53 => {
            ValueKind::Float(*number as f64)
        }
        // The pattern matches -0.0, too.
        ValueKind::Float(0.0) => ValueKind::Float(0.0),
        ValueKind::List(items) => {
            let normalized_item = |item: &Value| Value {
                kind: normalized(&item.kind),
                origin: SourceLocation::Document,
            };
            ValueKind::List(items.iter().map(normalized_item).collect())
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
