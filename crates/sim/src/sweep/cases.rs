//! Named cases: several settings under one name.
//!
//! ```text
//! [sweep.cases.lossy]
//! "network.loss" = 0.1
//! "topology.interval" = "500ms"
//! ```
//!
//! All cases together are the first axis of a sweep, so each is combined with all values of the
//! other axes. `--sweep case=lossy` selects some of them.

use hbsim_base::config::{Document, TableEntry, Value, ValueKind, closest_match, parse_path};
use hbsim_base::error::{Diagnostics, Error, SourceLocation, printable};

use super::{Setting, SweepAxis};
use crate::scenario::{full_path, has_only_cases, is_within};

/// A name and its settings.
#[derive(Clone, Debug)]
pub(super) struct NamedCase {
    pub name: String,
    /// Where the name comes from.
    pub key: SourceLocation,
    pub settings: Vec<Setting>,
}

/// Help for invalid cases.
const EXAMPLE: &str =
    "write [sweep.cases.NAME] and below it the values of the case: \"network.loss\" = 0.1";

/// Turns a file that has only cases into its first case, and notes that.
pub fn take_first_case(document: &mut Document) -> Result<(), Error> {
    let cases = only_cases(document)?;
    let Some(first) = cases.first() else { return Ok(()) };
    first.replace_all_in(document)?;
    document.notes.push(format!("this is only the first case of the file, \"{}\"", first.name));
    Ok(())
}

/// Whoever sets or sweeps a key of the cases wants their own values instead. So if a case sets one of
/// these paths, only the first case remains, as a plain scenario.
pub fn replace_cases_that_set(paths: &[&str], document: &mut Document) -> Result<(), Error> {
    // Invalid cases are reported later, unless an option repairs or removes them.
    let cases = only_cases(document).unwrap_or_default();
    let is_set = |path: &String| {
        let mut keys = cases.iter().flat_map(|case| &case.settings).map(Setting::path);
        keys.any(|key| is_within(&key, path) || is_within(path, &key))
    };
    let Some(path) = paths.iter().filter_map(|path| full_path(document, path).ok()).find(is_set)
    else {
        return Ok(());
    };
    cases[0].replace_all_in(document)?;
    if !cases[0].settings.is_empty() {
        let name = &cases[0].name;
        document
            .notes
            .push(format!("the cases set {path}, too, so only the first remains, \"{name}\""));
    }
    Ok(())
}

/// Empty unless the document [`has_only_cases`].
fn only_cases(document: &Document) -> Result<Vec<NamedCase>, Error> {
    if !has_only_cases(document) {
        return Ok(Vec::new());
    }
    let entry = document.clone().remove("sweep.cases").expect("it has cases");
    let diagnostics = Diagnostics::default();
    let cases = read_cases(&entry, document, &diagnostics);
    if diagnostics.count() == 0 { Ok(cases) } else { Err(document.error(diagnostics)) }
}

/// Reads `cases`, a table with one table for each case, in the order of the file.
pub(super) fn read_cases(
    entry: &TableEntry,
    document: &Document,
    diagnostics: &Diagnostics,
) -> Vec<NamedCase> {
    let ValueKind::Table(entries) = &entry.value.kind else {
        let reason = format!(
            "`cases` must be a table of named cases, found {}",
            entry.value.kind.describe()
        );
        diagnostics.add(&entry.key, reason, Some(EXAMPLE.to_owned()));
        return Vec::new();
    };
    if entries.is_empty() {
        diagnostics.add(&entry.key, "there are no cases", Some(EXAMPLE.to_owned()));
    }

    let mut named = Vec::from_iter(entries);
    // The keys of a table are sorted by name, so the order of the file is restored here.
    named.sort_by_key(|(_, entry)| entry.position);
    let cases: Vec<NamedCase> = named
        .into_iter()
        .filter_map(|(name, entry)| read_case(name, entry, document, diagnostics))
        .collect();

    report_useless_arguments(&cases, document, diagnostics);
    cases
}

fn read_case(
    name: &str,
    entry: &TableEntry,
    document: &Document,
    diagnostics: &Diagnostics,
) -> Option<NamedCase> {
    if name.trim().is_empty() || name.contains(char::is_control) {
        let help = "use a short name, such as \"GC pauses\"";
        diagnostics.add(&entry.key, "this is not a valid name for a case", Some(help.to_owned()));
        return None;
    }
    let the_case = format!("the case `{}`", printable(name));
    let ValueKind::Table(entries) = &entry.value.kind else {
        let reason = format!("{the_case} must be a table, found {}", entry.value.kind.describe());
        diagnostics.add(&entry.key, reason, Some(EXAMPLE.to_owned()));
        return None;
    };

    let mut written = Vec::new();
    for (key, entry) in entries {
        if parse_path(key).is_ok_and(|steps| steps[0] == "sweep") {
            let help = "name a key of the scenario, such as network.loss";
            diagnostics.add(&entry.key, "a sweep cannot sweep itself", Some(help.to_owned()));
        } else {
            // A table in braces replaces the whole table of the scenario.
            written.extend(Setting::all_in(key, entry, Value::is_inline_table, diagnostics));
        }
    }

    let mut settings = Vec::new();
    for setting in written {
        if let Some(steps) = setting.full_steps(&setting.value, document, diagnostics) {
            settings.push(Setting { steps, ..setting });
        }
    }
    report_duplicates(&settings, &the_case, diagnostics);
    Some(NamedCase { name: name.to_owned(), key: entry.key.clone(), settings })
}

impl NamedCase {
    /// Removes `[sweep]` from a document, and makes the changes of this case.
    fn replace_all_in(&self, document: &mut Document) -> Result<(), Error> {
        document.remove("sweep");
        Setting::apply_all(self.settings.clone(), document)
    }

    fn sets(&self, steps: &[String]) -> bool {
        self.settings.iter().any(|setting| setting.steps == steps)
    }

    /// Reports settings that are also swept by an axis.
    pub(super) fn report_overlaps(&self, axes: &[SweepAxis], diagnostics: &Diagnostics) {
        for setting in &self.settings {
            if let Some(axis) = axes.iter().find(|axis| overlaps(setting, axis)) {
                let path = printable(&axis.path);
                let name = printable(&self.name);
                let reason = format!("`{path}` is swept and also set in the case `{name}`");
                diagnostics.add(&setting.key, reason, Some("keep one of them".to_owned()));
            }
        }
    }
}

/// Whether a setting and an axis set the same key. Either may set it as part of a whole table.
fn overlaps(setting: &Setting, axis: &SweepAxis) -> bool {
    // The axis sweeps this key or a table around it: `network`, for a setting `network.loss`.
    if let Some(inner) = setting.steps.strip_prefix(&axis.steps[..]) {
        return axis.values.iter().any(|value| value.get(inner).is_some());
    }
    // The other way round: the setting is a table around the key of the axis.
    axis.steps
        .strip_prefix(&setting.steps[..])
        .is_some_and(|inner| setting.value.get(inner).is_some())
}

/// Reports paths that are set twice. `the_case` is how the error message names their case.
fn report_duplicates(settings: &[Setting], the_case: &str, diagnostics: &Diagnostics) {
    for (index, setting) in settings.iter().enumerate() {
        let is_duplicate = settings.iter().enumerate().any(|(other_index, other)| {
            match setting.steps.strip_prefix(&other.steps[..]) {
                // If the same path is set twice, only the second one is reported.
                Some([]) => other_index < index,
                // The other setting may be a whole table that contains this key.
                Some(inner) => other.value.get(inner).is_some(),
                None => false,
            }
        });
        if is_duplicate {
            let path = printable(&setting.path());
            let reason = format!("`{path}` is set twice in {the_case}");
            diagnostics.add(&setting.key, reason, Some("keep one of them".to_owned()));
        }
    }
}

/// Reports arguments such as `--set loss=0.2` that have no effect, because every case overwrites
/// their key.
fn report_useless_arguments(cases: &[NamedCase], document: &Document, diagnostics: &Diagnostics) {
    let Some((first, others)) = cases.split_first() else { return };
    for setting in &first.settings {
        if others.iter().all(|case| case.sets(&setting.steps))
            && let Some(argument) = setting.overwritten_argument(document)
        {
            let path = printable(&setting.path());
            let reason =
                format!("`{}` has no effect: every case sets `{path}`", printable(argument));
            diagnostics.add(
                &setting.key,
                reason,
                Some("delete the argument, or change the cases".to_owned()),
            );
        }
    }
}

/// The cases that a selection such as `case = ["a", "b"]` names, in that order.
pub(super) fn select_cases(
    cases: &[NamedCase],
    Setting { key, value, .. }: &Setting,
    diagnostics: &Diagnostics,
) -> Vec<NamedCase> {
    if cases.is_empty() {
        diagnostics.add(key, "this sweep has no cases", Some(EXAMPLE.to_owned()));
        return Vec::new();
    }
    let names = match &value.kind {
        ValueKind::List(items) if !items.is_empty() => items.as_slice(),
        _ => std::slice::from_ref(value),
    };

    let mut selected: Vec<NamedCase> = Vec::new();
    for name in names {
        let requested = name.kind.without_quotes().trim().to_owned();
        let Some(case) = cases.iter().find(|case| case.name == requested) else {
            let all_names = Vec::from_iter(cases.iter().map(|case| case.name.as_str()));
            let help = match closest_match(&requested, all_names.iter().copied()) {
                Some(meant) => format!("did you mean `{}`?", printable(meant)),
                None => format!("the cases are {}", printable(&all_names.join(", "))),
            };
            let reason = format!("there is no case `{}`", printable(&requested));
            diagnostics.add(&name.origin, reason, Some(help));
            continue;
        };

        if selected.iter().any(|earlier| earlier.name == requested) {
            let reason = format!("`{}` appears twice", printable(&requested));
            diagnostics.add(&name.origin, reason, Some("every value must be different".to_owned()));
        } else {
            selected.push(case.clone());
        }
    }
    selected
}
