//! An iterator over the cells of a sweep that match the conditions of `where`.

use std::collections::BTreeSet;

use hbsim_base::config::formula::{Formula, FormulaError, PathLookup};
use hbsim_base::config::{Document, InputFiles, Value, closest_match};
use hbsim_base::error::{Diagnostics, Error};

use super::{Cell, Combination, Sweep};
use crate::scenario::Scenario;

/// All selected cells with their positions. The iterator ends after the first error.
pub struct SweepCells<'a> {
    sweep: &'a Sweep,
    base: &'a Document,
    input_files: &'a InputFiles,
    next: u64,
    seen_paths: SeenPaths,
    /// Why the first cell that cannot be simulated is impossible.
    first_contradiction: Option<Error>,
    /// The keys that have made a cell impossible, and so apply to it.
    contradicted_keys: BTreeSet<String>,
    /// The keys that have applied to no cell so far, each with its error. `None` until a cell can
    /// be simulated.
    unused_keys: Option<Vec<(String, Error)>>,
}

/// The paths that were found in the cells so far. A path of a condition that is in no cell is
/// probably misspelt, but that is only known after all cells.
pub(super) struct SeenPaths {
    /// For each condition, whether each of its paths was found in any cell.
    found: Vec<Vec<bool>>,
    /// All paths of the cells, for suggestions. Collected only as long as a path is missing.
    known_paths: BTreeSet<String>,
}

impl<'a> SweepCells<'a> {
    pub(super) fn new(
        sweep: &'a Sweep,
        base: &'a Document,
        input_files: &'a InputFiles,
    ) -> SweepCells<'a> {
        let seen_paths = SeenPaths::new(&sweep.filters);

        SweepCells {
            sweep,
            base,
            input_files,
            next: 0,
            seen_paths,
            first_contradiction: None,
            contradicted_keys: BTreeSet::new(),
            unused_keys: None,
        }
    }

    /// Reports what is wrong with the sweep as a whole. That mostly takes only its first cell.
    pub fn check(mut self) -> Result<(), Error> {
        while let Some(cell) = self.next() {
            cell?;
            let uses_all_keys = self.unused_keys.as_ref().is_some_and(Vec::is_empty);
            if uses_all_keys && !self.seen_paths.has_missing_paths() {
                break;
            }
        }
        Ok(())
    }

    fn next_cell(&mut self) -> Result<Option<(u64, Scenario)>, Error> {
        while self.next < self.sweep.combinations {
            let position = self.next;
            self.next += 1;
            let seen = Some(&mut self.seen_paths);
            let Some(cell) =
                selected_cell(self.sweep, self.base, self.input_files, position, seen)?
            else {
                continue;
            };

            match cell.scenario {
                Ok(scenario) => {
                    self.note_unused_keys(cell.unused_keys);
                    return Ok(Some((position, scenario)));
                }
                Err(error) => {
                    self.contradicted_keys.extend(error.misfits().map(|key| key.path.clone()));
                    self.first_contradiction
                        .get_or_insert_with(|| self.sweep.with_cell_name(error, position));
                }
            }
        }
        self.check_whole_sweep()?;
        Ok(None)
    }

    /// Keeps only those unused keys that are unused in this cell, too.
    fn note_unused_keys(&mut self, here: Vec<(String, Error)>) {
        match &mut self.unused_keys {
            Some(keys) => keys.retain(|(path, _)| here.iter().any(|(other, _)| other == path)),
            None => self.unused_keys = Some(here),
        }
    }

    /// After the last cell: whether any can be simulated, and each key and path is in one of them.
    fn check_whole_sweep(&self) -> Result<(), Error> {
        let diagnostics = Diagnostics::default();
        let conditions = &self.sweep.filters;
        let Some(unused_keys) = &self.unused_keys else {
            // No cell can be simulated.
            if let Some(error) = &self.first_contradiction {
                return Err(error.clone());
            }
            let reason =
                format!("none of the {} cells matches the conditions", self.sweep.combinations);
            let help = Some("relax a condition".to_owned());
            diagnostics.add(&conditions[0].source.origin, reason, help);
            return Err(self.base.error(diagnostics));
        };

        for (path, error) in unused_keys {
            if !self.contradicted_keys.contains(path) {
                return Err(error.about_key(path));
            }
        }

        for (condition, found) in conditions.iter().zip(&self.seen_paths.found) {
            for (path, is_found) in condition.paths.iter().zip(found) {
                if *is_found {
                    continue;
                }
                let name = path.steps.join(".");
                let help = self.seen_paths.suggestion(&name);
                let reason = format!("no cell has `{name}`");
                diagnostics.add(&condition.source.location_of(&path.span), reason, Some(help));
            }
        }
        if diagnostics.count() > 0 { Err(self.base.error(diagnostics)) } else { Ok(()) }
    }
}

impl Iterator for SweepCells<'_> {
    type Item = Result<(u64, Scenario), Error>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.next == ENDED {
            return None;
        }
        let cell = self.next_cell().transpose();
        if !matches!(cell, Some(Ok(_))) {
            self.next = ENDED;
        }
        cell
    }
}

/// The next position of an iterator that has ended.
const ENDED: u64 = u64::MAX;

/// The cell at a position, if the conditions select it. Paths found on the way are added to
/// `seen`.
pub(super) fn selected_cell(
    sweep: &Sweep,
    base: &Document,
    input_files: &InputFiles,
    position: u64,
    mut seen: Option<&mut SeenPaths>,
) -> Result<Option<Cell>, Error> {
    let combination = Combination::at(position as u32);
    let in_cell = |error| sweep.with_cell_name(error, position);
    let read = || sweep.read(base, input_files, combination).map_err(in_cell);
    if sweep.filters.is_empty() {
        return read().map(Some);
    }

    // First try the conditions on the document, so that an excluded cell need not be valid.
    let document = sweep.document(base, combination).map_err(in_cell)?;
    if let Some(seen) = &mut seen {
        seen.add_document(&sweep.filters, document.root());
    }
    let results: Vec<_> =
        sweep.filters.iter().map(|condition| condition.matches(document.root())).collect();
    if results.contains(&Ok(Some(false))) {
        // The cell is excluded, but its defaults may still contain a missing path.
        if let Some(seen) = seen.filter(|seen| seen.has_missing_paths())
            && let Ok(resolved) = read().and_then(|cell| resolved_toml(&cell.scenario?))
        {
            seen.add_resolved(&sweep.filters, &resolved);
        }
        return Ok(None);
    }

    let cell = read()?;
    let Ok(scenario) = &cell.scenario else { return Ok(Some(cell)) };
    let is_decided = results.iter().all(|result| *result == Ok(Some(true)));
    if is_decided && !seen.as_ref().is_some_and(|seen| seen.has_missing_paths()) {
        return Ok(Some(cell));
    }

    // A condition can also be about a default, which only the whole scenario has.
    let resolved = resolved_toml(scenario).map_err(in_cell)?;
    if let Some(seen) = seen {
        seen.add_resolved(&sweep.filters, &resolved);
    }
    let mut is_selected = true;
    let diagnostics = Diagnostics::default();
    for condition in &sweep.filters {
        match condition.matches(&resolved) {
            Ok(holds) => is_selected &= holds != Some(false),
            Err(FormulaError { span, reason, help }) => {
                diagnostics.add(&condition.source.location_of(&span), reason, help);
            }
        }
    }
    if diagnostics.count() > 0 {
        return Err(in_cell(base.error(diagnostics)));
    }
    Ok(is_selected.then_some(cell))
}

/// The scenario with all defaults.
fn resolved_toml(scenario: &Scenario) -> Result<toml::Value, Error> {
    let value = toml::Value::try_from(scenario);
    value.map_err(|error| Error::system(format!("the scenario cannot be written as TOML: {error}")))
}

impl SeenPaths {
    fn new(conditions: &[Formula]) -> SeenPaths {
        let found = conditions.iter().map(|condition| vec![false; condition.paths.len()]).collect();
        SeenPaths { found, known_paths: BTreeSet::new() }
    }

    fn has_missing_paths(&self) -> bool {
        self.found.iter().flatten().any(|is_found| !is_found)
    }

    /// Adds the paths in the document of a cell.
    fn add_document(&mut self, conditions: &[Formula], root: &Value) {
        if self.has_missing_paths() {
            self.mark_found(conditions, |steps| Value::get(root, steps).is_some());
        }
    }

    /// Adds the paths in the scenario of a cell, including defaults.
    fn add_resolved(&mut self, conditions: &[Formula], root: &toml::Value) {
        if self.has_missing_paths() {
            if self.known_paths.len() < MAX_KNOWN_PATHS {
                collect_paths("", root, &mut self.known_paths);
            }
            self.mark_found(conditions, |steps| root.lookup(steps).is_some());
        }
    }

    fn mark_found(&mut self, conditions: &[Formula], exists: impl Fn(&[String]) -> bool) {
        for (condition, is_found) in conditions.iter().zip(&mut self.found) {
            for (path, is_found) in condition.paths.iter().zip(is_found) {
                *is_found = *is_found || exists(&path.steps);
            }
        }
    }

    /// Help for a path that no cell has.
    fn suggestion(&self, name: &str) -> String {
        let full_path = self.known_paths.iter().find(|path| path.ends_with(&format!(".{name}")));
        match (closest_match(name, self.known_paths.iter().map(String::as_str)), full_path) {
            (Some(meant), _) => format!("did you mean `{meant}`?"),
            (None, Some(path)) => {
                format!("write {path}, or write '{name}' in quotes if it is a text")
            }
            (None, None) if !name.contains('.') => format!("write texts in quotes: '{name}'"),
            (None, None) => "hbsim show --resolved lists all paths of a scenario".to_owned(),
        }
    }
}

/// The maximum number of paths that are collected for suggestions.
const MAX_KNOWN_PATHS: usize = 10_000;

/// Collects the paths of all values that are not tables.
fn collect_paths(prefix: &str, value: &toml::Value, paths: &mut BTreeSet<String>) {
    let path_to =
        |step: &str| if prefix.is_empty() { step.to_owned() } else { format!("{prefix}.{step}") };
    match value {
        toml::Value::Table(table) => {
            for (key, value) in table {
                collect_paths(&path_to(key), value, paths);
            }
        }
        toml::Value::Array(items) if items.iter().any(toml::Value::is_table) => {
            for (number, item) in items.iter().enumerate() {
                collect_paths(&path_to(&number.to_string()), item, paths);
            }
        }
        _ => {
            paths.insert(prefix.to_owned());
        }
    }
}
