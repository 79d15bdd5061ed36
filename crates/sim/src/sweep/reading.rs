//! Reads the axes and conditions of a sweep from `[sweep]` and the command line, for
//! [`Sweep::extract`].
//!
//! ```text
//! [sweep]
//! interval = ["1s", "2s"]             an axis with a list, like --sweep interval=1s,2s
//! timeout = "2s..8s step 2s"          an axis with a range
//! where = "timeout > 2 * interval"    a condition, like --where
//! cases.lossy = { loss = 0.1 }        a named case
//! ```
//!
//! All axes are first collected as [`RawAxis`], and their short names are expanded. Their values
//! are only parsed after that, because an argument can still replace an axis of the file.

use std::collections::BTreeSet;
use std::mem::take;

use hbsim_base::config::formula::Formula;
use hbsim_base::config::{Assignment, Document, TableEntry, Value, ValueKind, parse_path};
use hbsim_base::error::{Diagnostics, SourceLocation, printable};
use hbsim_engine::topologies::TopologyConfig;

use super::axis::{SweepAxis, normalized};
use super::cases::{self, NamedCase};
use super::{Sweep, ranges};
use crate::scenario::{DETECTOR_KIND, TOPOLOGY_KIND, TriedKinds, full_path, with_kind};

/// What has been collected from the file and the arguments so far.
struct RawSweep<'a> {
    /// The scenario in which names are looked up; see [`without_swept_topology`].
    name_context: Document,
    axes: Vec<RawAxis>,
    conditions: Vec<Formula>,
    cases: Vec<NamedCase>,
    diagnostics: &'a Diagnostics,
}

/// An axis whose values are not parsed yet.
struct RawAxis {
    /// The path, split at its dots.
    steps: Vec<String>,
    /// Where the path is written.
    key: SourceLocation,
    /// A list of values, or the text of a range.
    value: Value,
}

/// Help for invalid values.
const VALUES_EXAMPLE: &str =
    "write a list such as [\"1s\", \"2s\"], or a range such as \"1s..10s step 1s\"";

/// Removes `[sweep]` from `document` and reads it, together with the arguments of `--sweep`
/// and `--where`. Errors are added to `diagnostics`, so the result is only valid if there are none.
pub(super) fn extract_sweep(
    document: &mut Document,
    sweep_arguments: &[Assignment],
    where_arguments: &[String],
    diagnostics: &Diagnostics,
) -> Option<Sweep> {
    let table = document.remove("sweep");
    let mut raw = RawSweep {
        name_context: without_swept_topology(document, table.as_ref(), sweep_arguments),
        axes: Vec::new(),
        conditions: Vec::new(),
        cases: Vec::new(),
        diagnostics,
    };

    // The file comes first, because an argument replaces its axis with the same path.
    if let Some(table) = &table {
        raw.read_table(table);
    }
    for argument in sweep_arguments {
        raw.add_sweep_argument(argument);
    }
    for argument in where_arguments {
        raw.add_where_argument(argument);
    }

    // These steps need all axes.
    raw.expand_condition_paths();
    raw.select_cases();
    raw.report_if_empty(table.as_ref());
    raw.into_sweep(table.as_ref())
}

impl RawSweep<'_> {
    /// Reads the table `[sweep]` of the file.
    fn read_table(&mut self, table: &TableEntry) {
        let diagnostics = self.diagnostics;
        let ValueKind::Table(entries) = &table.value.kind else {
            let reason = format!("[sweep] must be a table, found {}", table.value.kind.describe());
            let help = "write [sweep] with single brackets";
            return diagnostics.add(&table.key, reason, Some(help.to_owned()));
        };

        let mut axes = Vec::new();
        let of_axes = entries.iter().filter(|(key, _)| !["where", "cases"].contains(&key.as_str()));
        collect_axes(of_axes, &[], &mut axes, diagnostics);
        if let Some(entry) = entries.get("where") {
            read_conditions(&entry.value, &mut self.conditions, diagnostics);
        }
        if let Some(entry) = entries.get("cases") {
            self.cases = cases::read_sweep_cases(entry, &self.name_context, diagnostics);
        }

        // The keys of a table are sorted by name, so the order of the file is restored here.
        axes.sort_by_key(|axis| match axis.value.origin {
            SourceLocation::File { start, .. } => (0, start),
            // Axes that are not written in the file come after all that are.
            _ => (1, 0),
        });
        self.axes = axes.into_iter().filter_map(|axis| self.with_full_path(axis)).collect();
        remove_duplicates(&mut self.axes, diagnostics);
    }

    /// Adds the axis of an argument `path=values`, or replaces the one with the same path.
    fn add_sweep_argument(&mut self, argument: &Assignment) {
        let key = SourceLocation::Argument(format!("--sweep {argument}").into());
        let Assignment { key: path, value: text } = argument;
        let (steps, value) = match (parse_path(path), values_of_argument(text, &key)) {
            (Ok(steps), Ok(value)) => (steps, value),
            (Err(reason), _) | (_, Err(reason)) => return self.diagnostics.add(&key, reason, None),
        };

        let Some(axis) = self.with_full_path(RawAxis { steps, key, value }) else { return };
        match self.axes.iter_mut().find(|other| other.steps == axis.steps) {
            Some(other) => *other = axis,
            None => self.axes.push(axis),
        }
    }

    fn add_where_argument(&mut self, argument: &str) {
        let origin = SourceLocation::Argument(format!("--where {argument}").into());
        let value = Value { kind: ValueKind::Text(argument.to_owned()), origin };
        read_conditions(&value, &mut self.conditions, self.diagnostics);
    }

    /// Expands the short name of an axis. `None` after it has reported an error.
    fn with_full_path(&self, axis: RawAxis) -> Option<RawAxis> {
        let RawAxis { steps, key, value } = &axis;
        // The step `0` leads to the first item of a list. A range has no items.
        let first_value = value.get(&["0".to_owned()]).unwrap_or(value);
        let steps = full_steps(steps, first_value, key, &self.name_context, self.diagnostics)?;
        Some(RawAxis { steps, ..axis })
    }

    /// Expands the short names in conditions, but only to keys that exist. Any other word may be a
    /// text that lacks its quotes, which has an error of its own.
    fn expand_condition_paths(&mut self) {
        for path in self.conditions.iter_mut().flat_map(|condition| &mut condition.paths) {
            if let Ok(full) = full_path(&self.name_context, &path.steps.join("."))
                && let Ok(steps) = parse_path(&full)
                && (self.axes.iter().any(|axis| axis.steps == steps)
                    || self.name_context.root().get(&steps).is_some())
            {
                path.steps = steps;
            }
        }
    }

    /// `--sweep case=a,b` is not an axis, but selects among the named cases.
    fn select_cases(&mut self) {
        let is_selection = |axis: &RawAxis| axis.steps == [SweepAxis::CASE_COLUMN];
        if let Some(index) = self.axes.iter().position(is_selection) {
            let RawAxis { key, value, .. } = self.axes.remove(index);
            self.cases = cases::select_cases(take(&mut self.cases), &key, &value, self.diagnostics);
        }
    }

    /// `[sweep]` or `--where` without any axis is a mistake. Having neither is fine.
    fn report_if_empty(&self, table: Option<&TableEntry>) {
        if !self.axes.is_empty() || !self.cases.is_empty() || self.diagnostics.count() > 0 {
            return;
        }
        let of_table = table.map(|table| &table.key);
        let of_condition = self.conditions.first().map(|condition| &condition.source.origin);
        if let Some(location) = of_table.or(of_condition) {
            let help = "write a path and its values: \"topology.interval\" = [\"1s\", \"2s\"]";
            self.diagnostics.add(location, "the sweep has no values", Some(help.to_owned()));
        }
    }

    /// Parses the values, and checks the axes against each other. `None` if there are too many
    /// combinations.
    fn into_sweep(self, table: Option<&TableEntry>) -> Option<Sweep> {
        let diagnostics = self.diagnostics;
        report_invalid_paths(&self.axes, &self.name_context, diagnostics);
        let mut axes =
            Vec::from_iter(self.axes.into_iter().filter_map(|one| one.read(diagnostics)));
        report_overlaps(&axes, diagnostics);

        // The named cases are the first axis.
        for case in &self.cases {
            case.report_overlaps(&axes, diagnostics);
        }
        if let Some(first) = self.cases.first() {
            let key = first.key.clone();
            axes.insert(0, SweepAxis::of_cases(self.cases, key));
        }

        let combinations = count_combinations(&axes, table, diagnostics)?;
        Some(Sweep { kinds: tried_kinds(&axes), axes, conditions: self.conditions, combinations })
    }
}

/// The kinds of topologies and detectors that the axes try, and the paths of all axes. A cell needs
/// them, because a key of an option only has to fit one of these kinds.
fn tried_kinds(axes: &[SweepAxis]) -> TriedKinds {
    let words_at = |path| axes.iter().flat_map(|axis| axis.words_at(path)).collect();
    TriedKinds {
        topologies: words_at(TOPOLOGY_KIND),
        detectors: words_at(DETECTOR_KIND),
        swept: axes.iter().map(|axis| axis.path.clone()).collect(),
    }
}

/// A copy of the document in which to look up short names. If the topology is swept, the copy lacks
/// the kind of topology from the file, because that kind says nothing about which keys are meant.
fn without_swept_topology(
    document: &Document,
    table: Option<&TableEntry>,
    sweep_arguments: &[Assignment],
) -> Document {
    let is_swept = |key: &str| {
        sweep_arguments.iter().any(|axis| axis.key == key)
            || table.is_some_and(|table| table.value.get(&[key.to_owned()]).is_some())
    };
    // A kind from an option such as `--set` stays.
    let is_from_option = document.is_given(TOPOLOGY_KIND);
    // So does the name of a protocol of the user's own, through which its keys are found.
    let is_built_in =
        document.text_at(TOPOLOGY_KIND).is_some_and(|kind| TopologyConfig::KINDS.contains(&kind));

    let mut document = document.clone();
    if (is_swept("topology") || is_swept(TOPOLOGY_KIND)) && !is_from_option && is_built_in {
        document.remove(TOPOLOGY_KIND);
    }
    document
}

/// Collects the axes of a table. A nested table continues the path.
fn collect_axes<'a>(
    entries: impl IntoIterator<Item = (&'a String, &'a TableEntry)>,
    prefix: &[String],
    raw_axes: &mut Vec<RawAxis>,
    diagnostics: &Diagnostics,
) {
    for (key, entry) in entries {
        let path = [prefix, std::slice::from_ref(key)].concat().join(".");
        let steps = match parse_path(&path) {
            Ok(steps) => steps,
            Err(reason) => {
                diagnostics.add(&entry.key, reason, None);
                continue;
            }
        };
        match &entry.value.kind {
            ValueKind::Table(inner) if !inner.is_empty() => {
                collect_axes(inner, &steps, raw_axes, diagnostics)
            }
            _ => {
                raw_axes.push(RawAxis { steps, key: entry.key.clone(), value: entry.value.clone() })
            }
        }
    }
}

/// Reports paths that appear twice, and keeps the first.
fn remove_duplicates(raw_axes: &mut Vec<RawAxis>, diagnostics: &Diagnostics) {
    let mut seen = BTreeSet::new();
    raw_axes.retain(|axis| {
        let is_new = seen.insert(axis.steps.clone());
        if !is_new {
            let reason = format!("`{}` is swept twice", printable(&axis.steps.join(".")));
            diagnostics.add(&axis.key, reason, Some("write all its values in one list".to_owned()));
        }
        is_new
    });
}

/// Reads one condition or a list of conditions.
fn read_conditions(value: &Value, conditions: &mut Vec<Formula>, diagnostics: &Diagnostics) {
    match &value.kind {
        ValueKind::Text(text) => match Formula::parse(value, text) {
            Ok(condition) => conditions.push(condition),
            Err(error) => {
                diagnostics.add(&value.location_of(&error.span), error.reason, error.help)
            }
        },
        ValueKind::List(items)
            if !items.is_empty()
                && items.iter().all(|item| matches!(item.kind, ValueKind::Text(_))) =>
        {
            for item in items {
                read_conditions(item, conditions, diagnostics);
            }
        }
        other => {
            let reason = format!("expected a condition in quotes, found {}", other.describe());
            let help = "write where = \"detector.timeout >= 2 * topology.interval\", or a list of \
                conditions";
            diagnostics.add(&value.origin, reason, Some(help.to_owned()));
        }
    }
}

/// The values in an argument: a TOML list, a range, or plain values with commas between them.
fn values_of_argument(text: &str, origin: &SourceLocation) -> Result<Value, String> {
    let value = match Value::from_argument(text, origin) {
        // Tables with commas between them only lack the brackets of a list.
        Err(_) if text.starts_with('{') => Value::from_argument(&format!("[{text}]"), origin)?,
        parsed => parsed?,
    };

    let list_of = |items| Ok(Value { kind: ValueKind::List(items), origin: origin.clone() });
    match &value.kind {
        ValueKind::List(_) => Ok(value),
        ValueKind::Text(bare) => {
            // A text in quotes is never split, as in the file. A range is expanded later.
            let was_quoted = bare != text.trim();
            let is_range = bare.contains("..") && !bare.contains(',');
            if was_quoted || is_range {
                return Ok(value);
            }

            // Plain values, such as `1s,2s`.
            if bare.split(',').any(|item| item.trim().is_empty()) {
                return Err("a value is missing".to_owned());
            }
            let items: Result<Vec<Value>, String> =
                bare.split(',').map(|item| Value::from_argument(item, origin)).collect();
            list_of(items?)
        }
        ValueKind::Table(_) => {
            Err(format!("expected several values, found a single table; {VALUES_EXAMPLE}"))
        }
        _ => list_of(vec![value]),
    }
}

/// Reports axes with invalid paths, and too many axes.
fn report_invalid_paths(raw_axes: &[RawAxis], document: &Document, diagnostics: &Diagnostics) {
    if let Some(axis) = raw_axes.get(Sweep::MAX_AXES) {
        let reason =
            format!("{} axes are more than the limit of {}", raw_axes.len(), Sweep::MAX_AXES);
        diagnostics.add(&axis.key, reason, Some("sweep fewer keys".to_owned()));
    }
    for RawAxis { steps, key, .. } in raw_axes {
        let path = printable(&steps.join("."));
        if steps[0] == "sweep" {
            let help = "name a key of the scenario, such as topology.interval";
            diagnostics.add(key, "a sweep cannot sweep itself", Some(help.to_owned()));
        } else if let Some(argument) = document.root().get(steps).and_then(argument_that_set) {
            let reason = format!("`{}` has no effect: `{path}` is swept", printable(argument));
            let help = format!("to use a single value, write --sweep {path}=VALUE");
            diagnostics.add(key, reason, Some(help));
        }
    }
}

/// The command-line argument that set `value` or a part of it.
pub(super) fn argument_that_set(value: &Value) -> Option<&str> {
    match (&value.origin, &value.kind) {
        (SourceLocation::Argument(argument), _) => Some(argument),
        (_, ValueKind::Table(entries)) => {
            entries.values().find_map(|entry| argument_that_set(&entry.value))
        }
        (_, ValueKind::List(items)) => items.iter().find_map(argument_that_set),
        _ => None,
    }
}

/// The full path for `steps`, which may be a short name. The path can depend on the `value` that is
/// set there: with a text such as `gossip`, `topology` becomes `topology.kind`. `None` after it has
/// reported an error.
pub(super) fn full_steps(
    steps: &[String],
    value: &Value,
    origin: &SourceLocation,
    document: &Document,
    diagnostics: &Diagnostics,
) -> Option<Vec<String>> {
    match full_path(document, &steps.join(".")).and_then(|path| parse_path(&path)) {
        Ok(path) => Some(with_kind(path, value)),
        Err(reason) => {
            diagnostics.add(origin, reason, None);
            None
        }
    }
}

impl RawAxis {
    /// Parses the values. Reports an error if there are none, too many, or duplicates.
    fn read(self, diagnostics: &Diagnostics) -> Option<SweepAxis> {
        let RawAxis { steps, key, value } = self;
        let origin = value.origin.clone();
        let fail = |origin: &SourceLocation, reason: String, help: String| -> Option<SweepAxis> {
            diagnostics.add(origin, reason, Some(help));
            None
        };

        let mut values = match value.kind {
            ValueKind::List(items) => items,
            ValueKind::Text(text) => match ranges::range_values(&text) {
                Ok(kinds) => {
                    kinds.into_iter().map(|kind| Value { kind, origin: origin.clone() }).collect()
                }
                Err(ranges::RangeError { reason, help }) => return fail(&origin, reason, help),
            },
            other => {
                let reason = format!("expected several values, found {}", other.describe());
                return fail(&origin, reason, VALUES_EXAMPLE.to_owned());
            }
        };

        // Convert percentages such as "5%" to numbers, which tables and charts need.
        for value in &mut values {
            if let Some(share) = value.kind.as_share() {
                value.kind = ValueKind::Float(share);
            }
        }

        if values.is_empty() {
            return fail(
                &origin,
                "the list of values is empty".to_owned(),
                VALUES_EXAMPLE.to_owned(),
            );
        }
        if values.len() > Sweep::MAX_VALUES {
            let reason =
                format!("{} values are more than the limit of {}", values.len(), Sweep::MAX_VALUES);
            return fail(&origin, reason, "use fewer values".to_owned());
        }
        let mut seen = BTreeSet::new();
        if let Some(duplicate) =
            values.iter().find(|value| !seen.insert(normalized(&value.kind).to_string()))
        {
            let reason = format!("{} appears twice", printable(&duplicate.kind.to_string()));
            return fail(&duplicate.origin, reason, "every value must be different".to_owned());
        }
        Some(SweepAxis::new(steps, key, values))
    }
}

/// Reports axes of which one would overwrite the values of another.
fn report_overlaps(axes: &[SweepAxis], diagnostics: &Diagnostics) {
    for whole in axes {
        for part in axes {
            if let Some(inner) = part.steps().strip_prefix(whole.steps())
                && !inner.is_empty()
                && whole.values.iter().any(|value| value.get(inner).is_some())
            {
                let part_path = printable(&part.path);
                let whole_path = printable(&whole.path);
                let reason = format!(
                    "`{part_path}` is swept and also contained in the values of `{whole_path}`"
                );
                diagnostics.add(&part.key, reason, Some("keep one of them".to_owned()));
            }
        }
    }
}

/// The number of combinations; reports an error if there are too many.
fn count_combinations(
    axes: &[SweepAxis],
    table: Option<&TableEntry>,
    diagnostics: &Diagnostics,
) -> Option<u64> {
    let counts = axes.iter().map(|axis| axis.values.len() as u64);
    if let Some(combinations) = counts.clone().try_fold(1u64, u64::checked_mul)
        && combinations <= Sweep::MAX_COMBINATIONS
    {
        return Some(combinations);
    }

    let factors = counts.map(|count| count.to_string()).collect::<Vec<_>>().join(" × ");
    let reason =
        format!("{factors} combinations are more than the limit of {}", Sweep::MAX_COMBINATIONS);
    let origin = table.map_or(&SourceLocation::Document, |table| &table.key);
    diagnostics.add(origin, reason, Some("use fewer values, or sweep fewer keys".to_owned()));
    None
}
