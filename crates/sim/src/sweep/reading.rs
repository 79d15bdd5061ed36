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
//! An axis begins as a [`Setting`] whose value is the whole list or range. That value is parsed
//! last, because an argument can still replace an axis of the file.

use std::collections::BTreeSet;

use hbsim_base::config::formula::Formula;
use hbsim_base::config::{Assignment, Document, TableEntry, Value, ValueKind, parse_path};
use hbsim_base::error::{Diagnostics, SourceLocation, printable};
use hbsim_engine::topologies::TopologyConfig;

use super::arguments::values_of_argument;
use super::cases::{NamedCase, read_cases, select_cases};
use super::conditions::{expand_names, report_other_words};
use super::{Setting, Sweep, SweepAxis};
use crate::scenario::{NODES_KEY, TOPOLOGY_KIND};

/// The content of `[sweep]` and of the arguments, before the values of the axes are parsed.
#[derive(Default)]
struct WrittenSweep {
    axes: Vec<Setting>,
    conditions: Vec<Formula>,
    cases: Vec<NamedCase>,
}

/// Removes `[sweep]` from `document` and reads it, together with the arguments of `--sweep` and
/// `--where`. Returns the axes and the conditions, which are invalid if an error was reported.
pub(super) fn read_sweep(
    document: &mut Document,
    sweep_arguments: &[Assignment],
    where_arguments: &[String],
    diagnostics: &Diagnostics,
) -> (Vec<SweepAxis>, Vec<Formula>) {
    let table = document.remove("sweep");
    let at_table = table.as_ref().map(|table| &table.key);
    let for_lookup = &without_swept_topology(document, table.as_ref(), sweep_arguments);

    let mut written = match &table {
        Some(table) => read_table(table, for_lookup, diagnostics),
        None => WrittenSweep::default(),
    };
    written.add_arguments(sweep_arguments, where_arguments, for_lookup, diagnostics);
    let case_names = Vec::from_iter(written.cases.iter().map(|case| case.name.as_str()));
    for condition in &mut written.conditions {
        expand_names(condition, for_lookup, diagnostics);
        if !case_names.is_empty() {
            report_other_words(condition, SweepAxis::CASE_COLUMN, &case_names, diagnostics);
        }
    }
    written.apply_case_selection(diagnostics);
    written.report_missing_values(at_table, diagnostics);
    report_invalid_paths(&written.axes, for_lookup, diagnostics);

    let axes = parse_axes(written.axes, written.cases, diagnostics);
    report_too_many_combinations(&axes, at_table.unwrap_or(&SourceLocation::Document), diagnostics);
    (axes, written.conditions)
}

impl WrittenSweep {
    /// An axis from an argument replaces an earlier axis with the same path.
    fn add_arguments(
        &mut self,
        sweep_arguments: &[Assignment],
        where_arguments: &[String],
        document: &Document,
        diagnostics: &Diagnostics,
    ) {
        for argument in sweep_arguments {
            let Some(axis) = read_argument(argument, document, diagnostics) else { continue };
            match self.axes.iter_mut().find(|other| other.steps == axis.steps) {
                Some(other) => *other = axis,
                None => self.axes.push(axis),
            }
        }
        for argument in where_arguments {
            let origin = SourceLocation::Argument(format!("--where {argument}").into());
            let value = Value { kind: ValueKind::Text(argument.clone()), origin };
            read_conditions(&value, &mut self.conditions, diagnostics);
        }
    }

    /// `--sweep case=a,b` is not an axis, but selects among the named cases.
    fn apply_case_selection(&mut self, diagnostics: &Diagnostics) {
        if let Some(index) =
            self.axes.iter().position(|axis| axis.steps == [SweepAxis::CASE_COLUMN])
        {
            self.cases = select_cases(&self.cases, &self.axes.remove(index), diagnostics);
        }
    }

    /// `[sweep]` or `--where` without any axis is a mistake. Having neither is fine.
    fn report_missing_values(&self, at_table: Option<&SourceLocation>, diagnostics: &Diagnostics) {
        let at_condition = self.conditions.first().map(|condition| &condition.source.origin);
        if self.axes.is_empty()
            && self.cases.is_empty()
            && diagnostics.count() == 0
            && let Some(location) = at_table.or(at_condition)
        {
            let help = "write a path and its values: \"topology.interval\" = [\"1s\", \"2s\"]";
            diagnostics.add(location, "the sweep has no values", Some(help.to_owned()));
        }
    }
}

/// Parses the lists and ranges. The named cases become a further axis, which comes first.
fn parse_axes(
    written: Vec<Setting>,
    cases: Vec<NamedCase>,
    diagnostics: &Diagnostics,
) -> Vec<SweepAxis> {
    let mut axes: Vec<_> =
        written.into_iter().filter_map(|axis| SweepAxis::read(axis, diagnostics)).collect();
    report_overlaps(&axes, diagnostics);
    for case in &cases {
        case.report_overlaps(&axes, diagnostics);
    }
    if !cases.is_empty() {
        axes.insert(0, SweepAxis::of_cases(cases));
    }
    report_resized_regions(&axes, diagnostics);
    axes
}

fn report_too_many_combinations(
    axes: &[SweepAxis],
    location: &SourceLocation,
    diagnostics: &Diagnostics,
) {
    let counts = axes.iter().map(|axis| axis.values.len() as u64);
    if counts.clone().fold(1, u64::saturating_mul) > Sweep::MAX_COMBINATIONS {
        let factors = Vec::from_iter(counts.map(|count| count.to_string())).join(" × ");
        diagnostics.add(
            location,
            format!(
                "{factors} combinations are more than the limit of {}",
                Sweep::MAX_COMBINATIONS
            ),
            Some("use fewer values, or sweep fewer keys".to_owned()),
        );
    }
}

/// Reads the table `[sweep]` of the file.
fn read_table(table: &TableEntry, document: &Document, diagnostics: &Diagnostics) -> WrittenSweep {
    let mut sweep = WrittenSweep::default();
    let ValueKind::Table(entries) = &table.value.kind else {
        let reason = format!("[sweep] must be a table, found {}", table.value.kind.describe());
        diagnostics.add(&table.key, reason, Some("write [sweep] with single brackets".to_owned()));
        return sweep;
    };

    let mut with_short_names = axes_in(table, diagnostics);
    if let Some(entry) = entries.get("where") {
        read_conditions(&entry.value, &mut sweep.conditions, diagnostics);
    }
    if let Some(entry) = entries.get("cases") {
        sweep.cases = read_cases(entry, document, diagnostics);
    }

    // The keys of a table are sorted by name, so restore the order of the file. Axes that are not
    // from the file come last.
    with_short_names.sort_by_key(|axis| match axis.value.origin {
        SourceLocation::File { start, .. } => start,
        _ => usize::MAX,
    });
    for axis in with_short_names {
        sweep.axes.extend(with_full_path(axis, document, diagnostics));
    }

    let mut seen = BTreeSet::new();
    for duplicate in sweep.axes.extract_if(.., |axis| !seen.insert(axis.path())) {
        let reason = format!("`{}` is swept twice", printable(&duplicate.path()));
        diagnostics.add(
            &duplicate.key,
            reason,
            Some("write all its values in one list".to_owned()),
        );
    }
    sweep
}

/// The axes in `[sweep]`, with their names as they are written.
fn axes_in(table: &TableEntry, diagnostics: &Diagnostics) -> Vec<Setting> {
    let ValueKind::Table(entries) = &table.value.kind else { return Vec::new() };

    // Each key of a nested table is an axis. But an empty table counts as an axis itself, so that
    // it gets an error about its missing values.
    let is_axis_itself =
        |nested: &Value| matches!(&nested.kind, ValueKind::Table(keys) if keys.is_empty());
    let mut axes = Vec::new();
    for (key, entry) in entries {
        if key != "where" && key != "cases" {
            axes.extend(Setting::all_in(key, entry, is_axis_itself, diagnostics));
        }
    }
    axes
}

/// Reads the axis of `--sweep path=values`. `None` after an error was reported.
fn read_argument(
    argument: &Assignment,
    document: &Document,
    diagnostics: &Diagnostics,
) -> Option<Setting> {
    let key = SourceLocation::Argument(format!("--sweep {argument}").into());
    match (parse_path(&argument.key), values_of_argument(&argument.value, &key)) {
        (Ok(steps), Ok(value)) => {
            with_full_path(Setting { steps, key, value }, document, diagnostics)
        }
        (Err(reason), _) | (_, Err(reason)) => {
            diagnostics.add(&key, reason, None);
            None
        }
    }
}

/// Expands the short name of an axis. `None` after an error was reported.
fn with_full_path(
    axis: Setting,
    document: &Document,
    diagnostics: &Diagnostics,
) -> Option<Setting> {
    // `topology` only stands for `topology.kind` if none of its values is a whole table.
    let is_table = |value: &&Value| matches!(value.kind, ValueKind::Table(_));
    let example = match &axis.value.kind {
        ValueKind::List(items) if !items.is_empty() => {
            items.iter().find(is_table).unwrap_or(&items[0])
        }
        _ => &axis.value,
    };
    Some(Setting { steps: axis.full_steps(example, document, diagnostics)?, ..axis })
}

/// A copy of the document in which to look up short names. If the topology is swept, the copy lacks
/// the kind of topology from the file, because that kind says nothing about which keys are meant.
fn without_swept_topology(
    document: &Document,
    table: Option<&TableEntry>,
    sweep_arguments: &[Assignment],
) -> Document {
    let mut swept = Vec::from_iter(sweep_arguments.iter().map(|axis| axis.key.clone()));
    if let Some(table) = table {
        // Errors are reported when the table is read.
        swept.extend(axes_in(table, &Diagnostics::default()).iter().map(Setting::path));
    }
    let is_swept = |key: &str| swept.iter().any(|path| path == key);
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

/// Reports axes with invalid paths, and too many axes.
fn report_invalid_paths(axes: &[Setting], document: &Document, diagnostics: &Diagnostics) {
    if let Some(axis) = axes.get(Sweep::MAX_AXES) {
        let reason = format!("{} axes are more than the limit of {}", axes.len(), Sweep::MAX_AXES);
        diagnostics.add(&axis.key, reason, Some("sweep fewer keys".to_owned()));
    }
    for axis in axes {
        let path = printable(&axis.path());
        if axis.steps[0] == "sweep" {
            let help = "name a key of the scenario, such as topology.interval";
            diagnostics.add(&axis.key, "a sweep cannot sweep itself", Some(help.to_owned()));
        } else if let Some(argument) = axis.overwritten_argument(document) {
            let reason = format!("`{}` has no effect: `{path}` is swept", printable(argument));
            let help = format!("to use a single value, write --sweep {path}=VALUE");
            diagnostics.add(&axis.key, reason, Some(help));
        }
    }
}

/// Reports axes of which one would overwrite the values of another.
fn report_overlaps(axes: &[SweepAxis], diagnostics: &Diagnostics) {
    for whole in axes {
        for part in axes {
            if let Some(inner) = part.steps.strip_prefix(&whole.steps[..])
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

/// Reports axes with the size of one region, if the number of nodes would change that size again.
fn report_resized_regions(axes: &[SweepAxis], diagnostics: &Diagnostics) {
    for region in axes.iter().filter(|axis| axis.path.starts_with("cluster.regions.")) {
        if axes.iter().any(|axis| !axis.labels_at(NODES_KEY).is_empty()) {
            let path = printable(&region.path);
            let reason = format!("`{path}` is swept, but `{NODES_KEY}` resizes all regions");
            diagnostics.add(&region.key, reason, Some("keep one of them".to_owned()));
        }
    }
}
