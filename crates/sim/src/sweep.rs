//! Sweeps: one file that describes many scenarios, a cell for each combination of values.
//!
//! An *axis* is a key with the values to try. The axes `interval = ["1s", "2s"]` and
//! `nodes = [10, 20, 30]` give six combinations. Their *positions* count from 0, and the last axis
//! changes fastest, so position 4 is an interval of 2 s with 20 nodes.
//!
//! The table `[sweep]` is removed from the document, so that the rest is an ordinary scenario. The
//! document of a cell is a copy with some values replaced. Each value keeps its location, so that
//! errors point to the axis that caused them. Cells are created on demand, so the number of cells
//! does not affect memory.
//!
//! Not every key applies to every combination: phi has no timeout. Such a key is left out, and the
//! combination is read again. If its values contradict each other, it is impossible. Neither is an
//! error, as long as the key applies and the values fit somewhere in the sweep. So reading a
//! position has four outcomes:
//!
//! | the combination is | example                        | `Sweep::cell` returns                |
//! |--------------------|--------------------------------|--------------------------------------|
//! | ready              |                                | a `Cell` with its scenario           |
//! | impossible         | a quorum of 3 with one monitor | a `Cell` whose `scenario` is `Err`   |
//! | excluded           | `where` does not hold          | `Ok(None)`                           |
//! | invalid            | an unknown key                 | `Err`, which ends the whole sweep    |
//!
//! In the runner's plan, only the ready ones count as cells, and get numbers of their own.

mod arguments;
mod axis;
mod cases;
mod cells;
mod ranges;
mod reading;

use hbsim_base::config::formula::Formula;
use hbsim_base::config::{Assignment, Document, InputFiles};
use hbsim_base::error::{Diagnostics, Error, MisfitCause, printable};

use crate::scenario::{
    Scenario, TriedKinds, change_kinds, is_within, remove_empty_tables, set_key,
};
pub use arguments::split_axes;
use axis::CellSetting;
pub use axis::SweepAxis;
pub(crate) use cells::SweepCells;

/// The axes of a sweep, and the conditions that select cells from all combinations.
#[derive(Clone, Debug)]
pub struct Sweep {
    axes: Vec<SweepAxis>,
    /// From `where` and `--where`.
    conditions: Vec<Formula>,
    combinations: u64,
    /// The kinds of topologies and detectors among the values, and the paths of all axes.
    kinds: TriedKinds,
}

/// One value of each axis that applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Combination {
    /// Its position in the product of all axes. Positions are counted as `u64`, but are below
    /// [`Sweep::MAX_COMBINATIONS`], and so are stored as `u32`.
    pub position: u32,
    /// A bit for each axis that does not apply.
    unused_axes: u32,
}

impl Combination {
    /// The combination in which all axes apply.
    pub(crate) fn at(position: u32) -> Combination {
        Combination { position, unused_axes: 0 }
    }

    fn uses(self, axis: usize) -> bool {
        self.unused_axes & (1 << axis) == 0
    }
}

/// A combination that was read, and is either ready or impossible.
pub(crate) struct Cell {
    pub combination: Combination,
    /// The error says why the combination is impossible.
    pub scenario: Result<Scenario, Error>,
    /// The paths of the keys that do not apply, each with the error that says why. Unlike
    /// `Combination::unused_axes`, they include keys that are not swept.
    unused_keys: Vec<(String, Error)>,
}

impl Sweep {
    /// The maximum number of axes.
    pub(crate) const MAX_AXES: usize = 16;
    /// The maximum number of values of one axis.
    pub(crate) const MAX_VALUES: usize = 100_000;
    /// The maximum number of combinations.
    pub(crate) const MAX_COMBINATIONS: u64 = 10_000_000;

    /// Removes `[sweep]` from the document and adds the arguments of `--sweep` and `--where`. An
    /// axis on the command line replaces the one with the same path in the file. Without any axis,
    /// there is one combination.
    pub fn extract(
        document: &mut Document,
        sweeps: &[Assignment],
        conditions: &[String],
    ) -> Result<Sweep, Error> {
        let diagnostics = Diagnostics::default();
        let sweep = reading::extract_sweep(document, sweeps, conditions, &diagnostics);
        match sweep {
            Some(sweep) if diagnostics.count() == 0 => Ok(sweep),
            _ => Err(document.error(diagnostics)),
        }
    }

    /// The axes: first the named cases, then the others in the order of the file. The last one
    /// changes fastest.
    pub(crate) fn axes(&self) -> &[SweepAxis] {
        &self.axes
    }

    /// The number of combinations, including those that conditions exclude.
    pub fn combinations(&self) -> u64 {
        self.combinations
    }

    /// For each axis, the index of its value in the combination `position`.
    pub(crate) fn value_indices(&self, position: u64) -> Vec<usize> {
        let mut remaining = position;
        let mut indices = vec![0; self.axes.len()];
        for (index, axis) in indices.iter_mut().zip(&self.axes).rev() {
            let count = axis.values.len() as u64;
            *index = (remaining % count) as usize;
            remaining /= count;
        }
        indices
    }

    /// The names of the columns that identify a cell. An axis with plain values has one column, an
    /// axis with tables has one for each key in them.
    pub fn columns(&self) -> Vec<String> {
        self.axes.iter().flat_map(|axis| axis.columns.iter().cloned()).collect()
    }

    /// The texts in these columns for a combination; empty if a table does not have the key.
    pub fn labels(&self, position: u64) -> Vec<String> {
        self.labels_of(Combination::at(position as u32))
    }

    /// The labels of a combination, with empty texts for the axes that do not apply.
    pub(crate) fn labels_of(&self, combination: Combination) -> Vec<String> {
        let mut labels = Vec::new();
        let indices = self.value_indices(combination.position.into());
        for (number, (axis, index)) in self.axes.iter().zip(indices).enumerate() {
            if combination.uses(number) {
                axis.add_labels(index, &mut labels)
            } else {
                labels.resize(labels.len() + axis.columns.len(), String::new())
            }
        }
        labels
    }

    /// What a combination changes, as `--set` would.
    pub(crate) fn assignments(&self, combination: Combination) -> Vec<Assignment> {
        let settings = self.settings(combination).into_iter();
        settings.map(|one| Assignment::new(&one.steps.join("."), &one.value.kind)).collect()
    }

    fn settings(&self, combination: Combination) -> Vec<CellSetting<'_>> {
        let mut settings: Vec<CellSetting<'_>> = Vec::new();
        let indices = self.value_indices(combination.position.into());
        for (number, (axis, index)) in self.axes.iter().zip(indices).enumerate() {
            if combination.uses(number) {
                settings.extend(axis.settings(index));
            }
        }
        // Whole tables are set before their keys.
        settings.sort_by_key(|setting| setting.steps.len());
        settings
    }

    /// The document of a combination.
    fn document(&self, base: &Document, combination: Combination) -> Result<Document, Error> {
        let mut document = base.clone();
        for CellSetting { steps, key, value } in self.settings(combination) {
            set_key(&mut document, steps, value.clone(), key).map_err(|reason| {
                let diagnostics = Diagnostics::default();
                diagnostics.add(key, reason, None);
                base.error(diagnostics)
            })?;
        }
        remove_empty_tables(&mut document);
        Ok(document)
    }

    /// The cell at a position; `None` if a condition excludes it.
    ///
    /// If the document alone decides the conditions, an excluded scenario may be invalid. Otherwise
    /// the scenario is read, and the conditions are checked with all defaults.
    pub(crate) fn cell(
        &self,
        base: &Document,
        input_files: &InputFiles,
        position: u64,
    ) -> Result<Option<Cell>, Error> {
        cells::selected_cell(self, base, input_files, position, &mut cells::PathSearch::default())
    }

    /// All selected cells that can be simulated, with their positions. The iterator ends after the
    /// first error.
    ///
    /// At the end, it reports what is wrong with the sweep as a whole: that no cell is left, or
    /// that a key applies to none.
    pub fn cells<'a>(&'a self, base: &'a Document, input_files: &'a InputFiles) -> SweepCells<'a> {
        SweepCells::new(self, base, input_files)
    }

    /// Reads the scenario of a combination. It is an error if a key is unknown, or if a value is
    /// wrong whatever the other values are.
    ///
    /// A combination with `detector = "phi"` and `timeout = "5s"` takes two passes. In the first,
    /// phi refuses the timeout, so its axis is marked as unused. The second pass reads phi alone.
    pub(crate) fn read(
        &self,
        base: &Document,
        files: &InputFiles,
        mut combination: Combination,
    ) -> Result<Cell, Error> {
        let mut unused_keys = Vec::new();
        let scenario = loop {
            let change = self
                .document(base, combination)
                .and_then(|document| change_kinds(document, files, &self.kinds));
            // If the topology leaves nothing of a fault, the axes of that fault do not apply.
            if let Ok(change) = &change {
                for fault in &change.dropped_faults {
                    combination = self.without_axes_within(fault, combination);
                }
            }
            let scenario =
                change.and_then(|change| self.read_without(&unused_keys, change.document, files));

            // Leave out one more key that does not apply, and try again. No key is left out twice,
            // so the loop ends.
            let Err(error) = scenario else { break scenario };
            let Some(path) = next_unused_key(&error, &unused_keys) else { break Err(error) };
            combination = self.without_axes_within(&path, combination);
            unused_keys.push((path, error));
        };

        match scenario {
            Err(error) if !is_contradiction(&error) => Err(error),
            scenario => Ok(Cell { combination, scenario, unused_keys }),
        }
    }

    /// Reads a document without `unused_keys`, which it may still have from the file or an option.
    fn read_without(
        &self,
        unused_keys: &[(String, Error)],
        mut document: Document,
        files: &InputFiles,
    ) -> Result<Scenario, Error> {
        for (path, _) in unused_keys {
            let was_written = document.remove(path).is_some();
            // The user is told what was left out. A swept key needs no such note, because its
            // column is empty in this row.
            let is_swept = self.axes_within(path).next().is_some();
            if was_written && !is_swept {
                document.left_out.push(path.clone());
            }
        }
        Scenario::read(&document, files.clone())
    }

    /// The same combination, in which the axes of this key or table do not apply.
    fn without_axes_within(&self, path: &str, mut combination: Combination) -> Combination {
        for axis in self.axes_within(path) {
            combination.unused_axes |= 1 << axis;
        }
        combination
    }

    /// The numbers of the axes that sweep this key, or a key in this table.
    fn axes_within(&self, path: &str) -> impl Iterator<Item = usize> {
        (0..self.axes.len()).filter(move |axis| is_within(&self.axes[*axis].path, path))
    }

    /// A combination that stands for all those which only differ in axes that do not apply. It has
    /// the first value of each such axis, so phi with any timeout becomes phi with the first one.
    pub(crate) fn identity(&self, combination: Combination) -> Combination {
        let indices = self.value_indices(combination.position.into());
        let mut position = 0;
        for (number, (axis, index)) in self.axes.iter().zip(indices).enumerate() {
            let index = if combination.uses(number) { index } else { 0 };
            position = position * axis.values.len() + index;
        }
        Combination { position: position as u32, ..combination }
    }

    /// Adds the name of the cell to an error message.
    fn with_cell_name(&self, error: Error, position: u64) -> Error {
        if self.axes.is_empty() {
            return error;
        }
        let cells = self.columns().into_iter().zip(self.labels(position));
        let labelled = cells.filter(|(_, label)| !label.is_empty());
        let texts: Vec<String> = labelled
            .map(|(column, label)| format!("{} = {}", printable(&column), printable(&label)))
            .collect();
        error.with_context(format!("the error is in the cell {}", texts.join(", ")))
    }
}

/// The path of the first key that does not apply according to `error`, and is not yet `left_out`.
fn next_unused_key(error: &Error, left_out: &[(String, Error)]) -> Option<String> {
    for misfit in error.misfits() {
        let is_left_out = left_out.iter().any(|(path, _)| *path == misfit.path);
        if misfit.cause == MisfitCause::Unused && !is_left_out {
            return Some(misfit.path.clone());
        }
    }
    None
}

/// Whether an error only makes one combination impossible, and not the whole sweep invalid. For
/// that, all its diagnostics must be about known keys that do not fit the other values, such as a
/// quorum of 3 with one monitor.
fn is_contradiction(error: &Error) -> bool {
    error.diagnostics().iter().all(|diagnostic| {
        diagnostic.misfit.as_ref().is_some_and(|misfit| misfit.cause != MisfitCause::Unknown)
    })
}

#[cfg(test)]
mod tests;
