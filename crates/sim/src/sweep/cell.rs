//! Reads one combination of a sweep.
//!
//! Not every key applies to every combination: phi has no timeout. Such a key is left out, and the
//! combination is read again. If its values contradict each other, it is impossible. Neither is an
//! error, as long as the key applies and the values fit somewhere in the sweep.

use hbsim_base::config::{Document, InputFiles};
use hbsim_base::error::{Error, Misfit, MisfitCause};

use super::Sweep;
use crate::scenario::{Scenario, change_kinds, is_within};

/// One value of each axis that applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Combination {
    /// Its position in the product of all axes.
    pub position: u32,
    /// A bit for each axis that does not apply.
    unused_axes: u32,
}

impl Combination {
    /// The combination in which all axes apply.
    pub(crate) fn at(position: u32) -> Combination {
        Combination { position, unused_axes: 0 }
    }

    pub(super) fn uses(self, axis: usize) -> bool {
        self.unused_axes & 1 << axis == 0
    }
}

/// A combination that was read.
pub(crate) struct Cell {
    pub combination: Combination,
    /// The error says why the combination is impossible.
    pub scenario: Result<Scenario, Error>,
    /// The paths of the keys that do not apply, each with the error that says why.
    pub(super) unused_keys: Vec<(String, Error)>,
}

impl Sweep {
    /// It is an error if a key is unknown, or if a value is wrong whatever the others are.
    pub(crate) fn read(
        &self,
        base: &Document,
        files: &InputFiles,
        mut combination: Combination,
    ) -> Result<Cell, Error> {
        let mut unused_keys: Vec<(String, Error)> = Vec::new();
        let scenario = loop {
            let error = match self.read_without(&unused_keys, base, files, &mut combination) {
                Ok(scenario) => break Ok(scenario),
                Err(error) => error,
            };
            let is_new = |path: &String| unused_keys.iter().all(|(known, _)| known != path);
            let is_unused = |key: &&Misfit| key.cause == MisfitCause::Unused && is_new(&key.path);
            let unused = error.misfits().find(is_unused).map(|key| key.path.clone());
            let Some(path) = unused else { break Err(error) };
            self.mark_unused(&path, &mut combination);
            unused_keys.push((path, error));
        };

        match scenario {
            Err(error) if !is_contradiction(&error) => Err(error),
            scenario => Ok(Cell { combination, scenario, unused_keys }),
        }
    }

    fn read_without(
        &self,
        unused_keys: &[(String, Error)],
        base: &Document,
        files: &InputFiles,
        combination: &mut Combination,
    ) -> Result<Scenario, Error> {
        let mut change = change_kinds(self.document(base, *combination)?, files, &self.kinds)?;
        for fault in change.dropped.iter().filter(|path| path.starts_with("faults.")) {
            self.mark_unused(fault, combination);
        }
        for (path, _) in unused_keys {
            // For a swept key, the empty place in its column says so.
            if change.document.remove(path).is_some() && self.axes_within(path).next().is_none() {
                change.document.left_out.push(path.clone());
            }
        }
        Scenario::read(&change.document, files.clone())
    }

    fn mark_unused(&self, path: &str, combination: &mut Combination) {
        for axis in self.axes_within(path) {
            combination.unused_axes |= 1 << axis;
        }
    }

    fn axes_within(&self, path: &str) -> impl Iterator<Item = usize> {
        (0..self.axes.len()).filter(move |axis| is_within(&self.axes[*axis].path, path))
    }

    /// The same for all combinations that only differ in axes which do not apply.
    pub(crate) fn identity(&self, combination: Combination) -> Combination {
        let indices = self.value_indices(combination.position.into());
        let mut position = 0;
        for (number, (axis, index)) in self.axes.iter().zip(indices).enumerate() {
            position =
                position * axis.values.len() + if combination.uses(number) { index } else { 0 };
        }
        Combination { position: position as u32, ..combination }
    }
}

/// Whether each key would be right in another combination.
fn is_contradiction(error: &Error) -> bool {
    let contradictions = error.misfits().filter(|misfit| misfit.cause != MisfitCause::Unknown);
    contradictions.count() == error.diagnostics().len()
}
