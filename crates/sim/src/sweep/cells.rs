//! An iterator over the cells of a sweep that match the conditions of `where`.
//!
//! A *cell* is one combination of the swept values. The iterator skips a cell if a condition
//! excludes it, or if it is *impossible*, which means that its values contradict each other. All
//! other cells are *valid*.
//!
//! Three mistakes only show after the last cell, and are then the last item:
//!
//! - No cell is left to simulate.
//! - A key applies to no cell, such as `topology.fanout` if no cell uses gossip.
//! - A condition has a path that no cell has, such as the misspelt `topology.intervl`.

use std::collections::BTreeSet;
use std::ops::Range;

use hbsim_base::config::formula::{FormulaError, PathLookup};
use hbsim_base::config::{Document, InputFiles, closest_match};
use hbsim_base::error::{Diagnostics, Error, SourceLocation};

use super::{Cell, Combination, Sweep};
use crate::scenario::Scenario;

// The results of a condition. The third is `None`, if the condition needs a key that is missing.
const HOLDS: Option<bool> = Some(true);
const FAILS: Option<bool> = Some(false);

/// All valid cells with their positions. The iterator ends after the first error.
pub struct SweepCells<'a> {
    sweep: &'a Sweep,
    base: &'a Document,
    input_files: &'a InputFiles,
    /// The positions that have not been read yet.
    positions: Range<u64>,
    has_ended: bool,
    /// The error of the first impossible cell.
    first_contradiction: Option<Error>,
    /// The keys that have applied to no valid cell so far, each with its error. `None` until there
    /// is a valid cell.
    never_used_keys: Option<Vec<(String, Error)>>,
    /// The keys that the errors of impossible cells blame. Such a key does apply somewhere, so it
    /// is no mistake if it is among `never_used_keys`. For example, sweep the topology with a
    /// quorum of 3. Gossip has no quorum, but the quorum makes a cell with one monitor impossible.
    contradicted_keys: BTreeSet<String>,
    path_search: PathSearch,
}

impl<'a> SweepCells<'a> {
    pub(super) fn new(
        sweep: &'a Sweep,
        base: &'a Document,
        input_files: &'a InputFiles,
    ) -> SweepCells<'a> {
        let mut path_search = PathSearch::default();
        for condition in &sweep.conditions {
            for path in &condition.paths {
                let location = condition.source.location_of(&path.span);
                path_search.missing.push((path.steps.clone(), location));
            }
        }
        SweepCells {
            sweep,
            base,
            input_files,
            positions: 0..sweep.combinations(),
            has_ended: false,
            first_contradiction: None,
            never_used_keys: None,
            contradicted_keys: BTreeSet::new(),
            path_search,
        }
    }

    /// Reports what is wrong with the sweep as a whole. It stops as soon as all three mistakes are
    /// ruled out, which is usually after the first cell.
    pub fn check(mut self) -> Result<(), Error> {
        while self.next_valid_cell()?.is_some() {
            let all_keys_apply = self.never_used_keys.as_ref().is_some_and(Vec::is_empty);
            if all_keys_apply && self.path_search.missing.is_empty() {
                break;
            }
        }
        Ok(())
    }

    fn next_valid_cell(&mut self) -> Result<Option<(u64, Scenario)>, Error> {
        for position in &mut self.positions {
            let search = &mut self.path_search;
            let cell = selected_cell(self.sweep, self.base, self.input_files, position, search)?;
            let Some(Cell { scenario, unused_keys, .. }) = cell else { continue };

            match scenario {
                Ok(scenario) => {
                    // Keep the keys that are unused in this cell and in all earlier ones.
                    let never_used =
                        self.never_used_keys.get_or_insert_with(|| unused_keys.clone());
                    never_used
                        .retain(|(path, _)| unused_keys.iter().any(|(other, _)| other == path));
                    return Ok(Some((position, scenario)));
                }
                Err(error) => {
                    self.contradicted_keys.extend(error.misfits().map(|key| key.path.clone()));
                    self.first_contradiction
                        .get_or_insert_with(|| self.sweep.with_cell_name(error, position));
                }
            }
        }
        match self.mistake_after_last_cell() {
            Some(mistake) => Err(mistake),
            None => Ok(None),
        }
    }

    fn mistake_after_last_cell(&self) -> Option<Error> {
        let diagnostics = Diagnostics::default();
        let Some(unused_keys) = &self.never_used_keys else {
            if self.first_contradiction.is_some() {
                return self.first_contradiction.clone();
            }
            // No cell is valid and none is impossible, so conditions have excluded them all.
            diagnostics.add(
                &self.sweep.conditions[0].source.origin,
                format!("none of the {} cells matches the conditions", self.sweep.combinations()),
                Some("relax a condition".to_owned()),
            );
            return Some(self.base.error(diagnostics));
        };

        for (path, error) in unused_keys {
            if !self.contradicted_keys.contains(path) {
                return Some(error.about_key(path));
            }
        }

        for (steps, location) in &self.path_search.missing {
            let name = steps.join(".");
            let help = self.path_search.suggestion(&name);
            diagnostics.add(location, format!("no cell has `{name}`"), Some(help));
        }
        (diagnostics.count() > 0).then(|| self.base.error(diagnostics))
    }
}

impl Iterator for SweepCells<'_> {
    type Item = Result<(u64, Scenario), Error>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.has_ended {
            return None;
        }
        let cell = self.next_valid_cell().transpose();
        self.has_ended = !matches!(cell, Some(Ok(_)));
        cell
    }
}

/// The cell at a position; `None` if a condition excludes it. The paths that the cell has are
/// removed from `search`.
pub(super) fn selected_cell(
    sweep: &Sweep,
    base: &Document,
    input_files: &InputFiles,
    position: u64,
    search: &mut PathSearch,
) -> Result<Option<Cell>, Error> {
    let in_cell = |error| sweep.with_cell_name(error, position);
    let read = || sweep.read(base, input_files, position as u32).map_err(in_cell);
    if sweep.conditions.is_empty() {
        return read().map(Some);
    }

    // First try the conditions on the written keys, so that they can exclude a cell with errors.
    let document = sweep.document(base, Combination::at(position as u32)).map_err(in_cell)?;
    let written = document.root();
    search.missing.retain(|(steps, _)| written.get(steps).is_none());
    let results =
        Vec::from_iter(sweep.conditions.iter().map(|condition| condition.matches(written)));
    if results.contains(&Ok(FAILS)) {
        // A path that is still missing may be among this cell's defaults, and is then not misspelt.
        if !search.missing.is_empty()
            && let Ok(resolved) = read().and_then(|cell| resolved_toml(&cell.scenario?))
        {
            search.look_in(&resolved);
        }
        return Ok(None);
    }

    let cell = read()?;
    let Ok(scenario) = &cell.scenario else { return Ok(Some(cell)) };
    if search.missing.is_empty() && results.iter().all(|result| *result == Ok(HOLDS)) {
        return Ok(Some(cell));
    }

    // Try them again with all defaults. A condition that still lacks a key excludes nothing.
    let resolved = resolved_toml(scenario).map_err(in_cell)?;
    search.look_in(&resolved);
    let mut is_selected = true;
    let diagnostics = Diagnostics::default();
    for condition in &sweep.conditions {
        match condition.matches(&resolved) {
            Ok(result) => is_selected &= result != FAILS,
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

/// Looks for the paths of the conditions in one cell after the other. The default looks for none.
#[derive(Default)]
pub(super) struct PathSearch {
    /// The paths that no cell has had so far, each with its place in a condition.
    missing: Vec<(Vec<String>, SourceLocation)>,
    /// All paths of the cells, for suggestions. Collected only as long as a path is missing.
    known_paths: BTreeSet<String>,
}

impl PathSearch {
    fn look_in(&mut self, scenario: &toml::Value) {
        const MAX_KNOWN_PATHS: usize = 10_000;
        if !self.missing.is_empty() && self.known_paths.len() < MAX_KNOWN_PATHS {
            collect_paths("", scenario, &mut self.known_paths);
        }
        self.missing.retain(|(steps, _)| scenario.lookup(steps).is_none());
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
