//! An iterator over the cells of a sweep that match the conditions of `where`.
//!
//! A *cell* is one combination of the swept values. The iterator skips a cell if a condition
//! excludes it, or if it is *impossible*, which means that its values contradict each other. All
//! other cells are *valid*.
//!
//! Three mistakes only show after the last cell, so a [`WholeSweepCheck`] keeps track of them:
//!
//! - No cell is left to simulate.
//! - A key applies to no cell, such as `topology.fanout` if no cell uses gossip.
//! - A condition has a path that no cell has, such as the misspelt `topology.intervl`.

use std::collections::BTreeSet;

use hbsim_base::config::formula::{Formula, FormulaError, PathLookup};
use hbsim_base::config::{Document, InputFiles, Value, closest_match};
use hbsim_base::error::{Diagnostics, Error, SourceLocation};

use super::{Cell, Combination, Sweep};
use crate::scenario::Scenario;

/// All valid cells with their positions. The iterator ends after the first error.
pub struct SweepCells<'a> {
    sweep: &'a Sweep,
    base: &'a Document,
    input_files: &'a InputFiles,
    next_position: u64,
    has_ended: bool,
    check: WholeSweepCheck,
}

/// What the cells so far have shown about the three mistakes.
#[derive(Default)]
struct WholeSweepCheck {
    has_valid_cell: bool,
    /// The error of the first impossible cell.
    first_contradiction: Option<Error>,
    /// The keys that have applied to no valid cell so far, each with its error.
    unused_keys: Vec<(String, Error)>,
    /// The keys that the errors of impossible cells blame. Such a key does apply somewhere, so it
    /// is no mistake if it is among `unused_keys`. For example, sweep the topology with a quorum
    /// of 3. Gossip has no quorum, but the quorum makes the cell with one monitor impossible.
    contradicted_keys: BTreeSet<String>,
    path_search: PathSearch,
}

/// What all conditions together say about the document of a cell.
#[derive(PartialEq)]
enum Match {
    /// All are true.
    Holds,
    /// At least one is false.
    Fails,
    /// None is false, but one needs a path that is not written, or has an error.
    Unknown,
}

/// Looks for the paths of the conditions in one cell after the other. The default looks for none.
#[derive(Default)]
pub(super) struct PathSearch {
    /// The paths that no cell has had so far.
    missing: Vec<MissingPath>,
    /// All paths of the cells, for suggestions. Collected only as long as a path is missing.
    known_paths: BTreeSet<String>,
}

struct MissingPath {
    steps: Vec<String>,
    /// Where a condition has this path.
    location: SourceLocation,
}

impl<'a> SweepCells<'a> {
    pub(super) fn new(
        sweep: &'a Sweep,
        base: &'a Document,
        input_files: &'a InputFiles,
    ) -> SweepCells<'a> {
        let path_search = PathSearch::new(&sweep.conditions);
        SweepCells {
            sweep,
            base,
            input_files,
            next_position: 0,
            has_ended: false,
            check: WholeSweepCheck { path_search, ..WholeSweepCheck::default() },
        }
    }

    /// Reports what is wrong with the sweep as a whole. It stops as soon as all three mistakes are
    /// ruled out, which is usually after the first cell.
    pub fn check(mut self) -> Result<(), Error> {
        while let Some(cell) = self.next() {
            cell?;
            // This cell is valid, which rules out the first mistake.
            if self.check.unused_keys.is_empty() && self.check.path_search.is_done() {
                break;
            }
        }
        Ok(())
    }

    fn next_cell(&mut self) -> Result<Option<(u64, Scenario)>, Error> {
        while self.next_position < self.sweep.combinations {
            let position = self.next_position;
            self.next_position += 1;
            let search = &mut self.check.path_search;
            let cell = selected_cell(self.sweep, self.base, self.input_files, position, search)?;
            let Some(cell) = cell else { continue };

            match cell.scenario {
                Ok(scenario) => {
                    self.check.record_valid_cell(cell.unused_keys);
                    return Ok(Some((position, scenario)));
                }
                Err(error) => {
                    let blamed_keys = error.misfits().map(|key| key.path.clone());
                    self.check.contradicted_keys.extend(blamed_keys);
                    self.check
                        .first_contradiction
                        .get_or_insert_with(|| self.sweep.with_cell_name(error, position));
                }
            }
        }
        self.check.finish(self.sweep, self.base)?;
        Ok(None)
    }
}

impl Iterator for SweepCells<'_> {
    type Item = Result<(u64, Scenario), Error>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.has_ended {
            return None;
        }
        let cell = self.next_cell().transpose();
        self.has_ended = !matches!(cell, Some(Ok(_)));
        cell
    }
}

impl WholeSweepCheck {
    /// A key only remains unused if every valid cell leaves it unused.
    fn record_valid_cell(&mut self, unused_here: Vec<(String, Error)>) {
        if self.has_valid_cell {
            self.unused_keys.retain(|(path, _)| unused_here.iter().any(|(other, _)| other == path));
        } else {
            self.unused_keys = unused_here;
        }
        self.has_valid_cell = true;
    }

    /// Reports the three mistakes that only show after the last cell.
    fn finish(&self, sweep: &Sweep, base: &Document) -> Result<(), Error> {
        let diagnostics = Diagnostics::default();
        if !self.has_valid_cell {
            if let Some(error) = &self.first_contradiction {
                return Err(error.clone());
            }
            // No cell is valid and none is impossible, so conditions have excluded them all.
            let reason = format!("none of the {} cells matches the conditions", sweep.combinations);
            let help = Some("relax a condition".to_owned());
            diagnostics.add(&sweep.conditions[0].source.origin, reason, help);
            return Err(base.error(diagnostics));
        }

        for (path, error) in &self.unused_keys {
            if !self.contradicted_keys.contains(path) {
                return Err(error.about_key(path));
            }
        }

        for path in &self.path_search.missing {
            let name = path.steps.join(".");
            let help = self.path_search.suggestion(&name);
            diagnostics.add(&path.location, format!("no cell has `{name}`"), Some(help));
        }
        if diagnostics.count() > 0 { Err(base.error(diagnostics)) } else { Ok(()) }
    }
}

/// The cell at a position; `None` if a condition excludes it. The cell's paths are ticked off in
/// `search`.
///
/// The conditions are first tried on the *document*, which only has the written keys. So a cell
/// that they exclude may even have errors. If necessary, they are tried again on the *resolved*
/// scenario, which also has all defaults.
///
/// | on the document | the cell is | result                                                 |
/// |-----------------|-------------|--------------------------------------------------------|
/// | `Fails`         | anything    | excluded                                               |
/// | otherwise       | impossible  | selected, because it has no resolved scenario          |
/// | `Holds`         | possible    | selected; but as `Unknown` while `search` lacks a path |
/// | `Unknown`       | possible    | the resolved scenario decides                          |
pub(super) fn selected_cell(
    sweep: &Sweep,
    base: &Document,
    input_files: &InputFiles,
    position: u64,
    search: &mut PathSearch,
) -> Result<Option<Cell>, Error> {
    let combination = Combination::at(position as u32);
    let in_cell = |error| sweep.with_cell_name(error, position);
    let read = || sweep.read(base, input_files, combination).map_err(in_cell);
    if sweep.conditions.is_empty() {
        return read().map(Some);
    }

    let document = sweep.document(base, combination).map_err(in_cell)?;
    search.tick_off_written(document.root());
    let on_document = match_document(&sweep.conditions, &document);
    if on_document == Match::Fails {
        // A path that is still missing may be among this cell's defaults, and is then not misspelt.
        if !search.is_done()
            && let Ok(resolved) = read().and_then(|cell| resolved_toml(&cell.scenario?))
        {
            search.tick_off_resolved(&resolved);
        }
        return Ok(None);
    }

    let cell = read()?;
    let Ok(scenario) = &cell.scenario else { return Ok(Some(cell)) };
    if on_document == Match::Holds && search.is_done() {
        return Ok(Some(cell));
    }

    let resolved = resolved_toml(scenario).map_err(in_cell)?;
    search.tick_off_resolved(&resolved);
    let is_selected = selects_resolved(&sweep.conditions, &resolved, base).map_err(in_cell)?;
    Ok(is_selected.then_some(cell))
}

/// This reports no error in a condition. That is left to [`selects_resolved`].
fn match_document(conditions: &[Formula], document: &Document) -> Match {
    let mut result = Match::Holds;
    for condition in conditions {
        match condition.matches(document.root()) {
            Ok(Some(true)) => (),
            Ok(Some(false)) => return Match::Fails,
            Ok(None) | Err(_) => result = Match::Unknown,
        }
    }
    result
}

/// Whether no condition is false. One that needs a path which the scenario lacks excludes nothing.
fn selects_resolved(
    conditions: &[Formula],
    resolved: &toml::Value,
    base: &Document,
) -> Result<bool, Error> {
    let mut is_selected = true;
    let diagnostics = Diagnostics::default();
    for condition in conditions {
        match condition.matches(resolved) {
            Ok(holds) => is_selected &= holds != Some(false),
            Err(FormulaError { span, reason, help }) => {
                diagnostics.add(&condition.source.location_of(&span), reason, help);
            }
        }
    }
    if diagnostics.count() > 0 { Err(base.error(diagnostics)) } else { Ok(is_selected) }
}

/// The scenario with all defaults.
fn resolved_toml(scenario: &Scenario) -> Result<toml::Value, Error> {
    let value = toml::Value::try_from(scenario);
    value.map_err(|error| Error::system(format!("the scenario cannot be written as TOML: {error}")))
}

impl PathSearch {
    fn new(conditions: &[Formula]) -> PathSearch {
        let mut search = PathSearch::default();
        for condition in conditions {
            for path in &condition.paths {
                let location = condition.source.location_of(&path.span);
                search.missing.push(MissingPath { steps: path.steps.clone(), location });
            }
        }
        search
    }

    fn is_done(&self) -> bool {
        self.missing.is_empty()
    }

    /// Stops looking for the paths that the document of a cell has.
    fn tick_off_written(&mut self, root: &Value) {
        self.missing.retain(|path| root.get(&path.steps).is_none());
    }

    /// Stops looking for the paths that the scenario of a cell has, including its defaults.
    fn tick_off_resolved(&mut self, root: &toml::Value) {
        if !self.is_done() && self.known_paths.len() < MAX_KNOWN_PATHS {
            collect_paths("", root, &mut self.known_paths);
        }
        self.missing.retain(|path| root.lookup(&path.steps).is_none());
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
