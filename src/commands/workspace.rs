//! Where the runs of an experiment are kept, and where its tables go. All commands that need many
//! runs ask it for them, and it has the missing ones simulated.

use std::sync::Arc;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::Session;
use crate::analysis::runner::{CellResult, Journal, Plan, PrecisionGoal, RunId, Runner};
use crate::answers::formats::{DataFormat, Remark};
use crate::base::error::{Error, ErrorKind, printable};
use crate::base::files::{Manifest, ResultsFolder};
use crate::base::units::time::Span;
use crate::engine::control::RunControl;
use crate::model::metrics::RunSink;
use crate::model::scenario::Scenario;

/// The runs of one experiment, and what to make of them. By default, everything stays in memory.
pub(crate) struct Workspace {
    pub session: Session,
    pub control: RunControl,
    /// The finished runs.
    pub journal: Journal,
    /// Whether missing runs stay missing, because stored results are being shown.
    pub is_read_only: bool,
    pub budget: Option<Budget>,
    pub detail: Detail,
    /// The folder for the tables, and their format.
    pub folder: Option<ResultsFolder>,
    pub csv: DataFormat,
    /// What the command has to say for the manifest of this folder.
    pub manifest: Manifest,
    /// The largest number of threads that were used.
    pub threads: usize,
    /// Whether the budget ended before all runs were finished.
    pub is_partial: bool,
}

/// A time after which the finished runs are the result.
#[derive(Clone)]
pub(crate) struct Budget {
    pub length: Span,
    pub is_over: Arc<dyn Fn() -> bool + Send + Sync>,
}

/// How much of a report is needed. Each level includes those before it, and takes more time or
/// memory.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Detail {
    /// What CSV and JSON need.
    Data,
    /// The answer and the main figures.
    Overview,
    /// All sections and charts.
    Sections,
    /// Also the rows of a sweep, which are otherwise calculated while they are written.
    Everything,
}

impl Workspace {
    pub(crate) fn new(session: &Session) -> Workspace {
        Workspace {
            session: session.clone(),
            control: session.control(),
            journal: Journal::in_memory(),
            is_read_only: false,
            budget: None,
            detail: Detail::Everything,
            folder: None,
            csv: DataFormat::Csv { all_columns: false },
            manifest: Manifest::new(),
            threads: 1,
            is_partial: false,
        }
    }

    /// Simulates all runs that are not finished yet. If the budget ends before, the finished runs
    /// are the result.
    pub(super) fn simulate(
        &mut self,
        mut runner: Runner<'_>,
        sinks: &mut [&mut dyn RunSink],
    ) -> Result<(), Error> {
        if self.is_read_only {
            return runner.deliver_finished(&mut self.journal, sinks);
        }
        runner.threads = self.session.threads_for(runner.plan, !self.journal.is_on_disk())?;
        runner.by_run = self.budget.is_some();
        self.threads = self.threads.max(runner.threads);
        let control = self.control_within_budget();
        match runner.run(&mut self.journal, &control, sinks) {
            Err(error) if error.kind() == ErrorKind::Interrupted => {
                self.is_partial = true;
                self.check_interrupted()
            }
            result => result,
        }
    }

    /// Samples faults of a scenario, unless the result is stored under this `id`.
    pub(super) fn sample<T: Serialize + DeserializeOwned>(
        &mut self,
        id: RunId,
        scenario: &Scenario,
        simulate: impl FnOnce(&RunControl) -> Result<T, Error>,
    ) -> Result<T, Error> {
        if let Some(result) = self.journal.other_result(id)? {
            return Ok(result);
        }
        if self.is_read_only {
            return Err(self.no_results());
        }
        self.session.control_single_runs(scenario, 0)?;
        let result = simulate(&self.control_within_budget());
        self.check_interrupted()?;
        let result = result.map_err(|_| self.no_results())?;
        self.journal.add(id, &result)?;
        Ok(result)
    }

    fn control_within_budget(&self) -> RunControl {
        let budget = self.budget.clone();
        self.control.until(move || budget.as_ref().is_some_and(|budget| (budget.is_over)()))
    }

    /// The runs of a cell.
    pub(super) fn result(
        &mut self,
        plan: &Plan,
        cell: u32,
        precision: Option<&PrecisionGoal>,
    ) -> Result<CellResult, Error> {
        self.check_interrupted()?;
        CellResult::read(plan, cell, precision, &mut self.journal)
    }

    /// If the budget ended before all runs were finished, says how many are. Without any, there is
    /// no result.
    pub(super) fn count_finished(
        &self,
        finished: u64,
        planned: u64,
        what: &str,
    ) -> Result<Option<Remark>, Error> {
        if finished == 0 {
            return Err(self.no_results());
        }
        let Some(budget) = self.budget.as_ref().filter(|_| self.is_partial) else {
            return Ok(None);
        };
        let resume = if self.journal.is_on_disk() { "; --resume adds the others" } else { "" };
        // With a precision goal, there can be more runs than were planned.
        let of_planned = if finished < planned { format!(" of {planned}") } else { String::new() };
        let text = format!(
            "note: stopped after {} with {finished}{of_planned} {what}{resume}",
            budget.length
        );
        Ok(Some(Remark { is_important: true, ..Remark::new(text) }))
    }

    /// An error if the budget has stopped a simulation that is of no use in part.
    pub(crate) fn check_complete(&self) -> Result<(), Error> {
        let Some(budget) = self.budget.as_ref().filter(|_| self.is_partial) else { return Ok(()) };
        let reason = format!("not all runs are finished after {}", budget.length);
        Err(Error::new(ErrorKind::Incomplete, reason)
            .with_help("run the command again with --resume"))
    }

    /// The error if too few runs are finished.
    pub(super) fn no_results(&self) -> Error {
        match &self.budget {
            Some(budget) => {
                Error::new(ErrorKind::Incomplete, format!("no results after {}", budget.length))
                    .with_help("use a longer --budget, fewer nodes or a shorter duration")
            }
            None => Error::invalid("runs are missing in the stored results")
                .with_help("run the simulation again"),
        }
    }

    /// Returns an error if the user has cancelled the request. It says where the finished runs are.
    pub(crate) fn check_interrupted(&self) -> Result<(), Error> {
        if !self.control.must_stop() {
            return Ok(());
        }
        let runs = self.journal.runs().len();
        let saved = self.journal.path().filter(|_| runs > 0 && !self.is_read_only);
        let path = printable(&saved.ok_or_else(Error::interrupted)?.to_string_lossy());
        let reason = format!(
            "interrupted; {runs} finished runs are saved in {path}: continue with --resume"
        );
        Err(Error::new(ErrorKind::Interrupted, reason))
    }

    pub(crate) fn add_to_manifest(&mut self, key: &str, value: impl Into<toml::Value>) {
        self.manifest.insert(key.to_owned(), value.into());
    }
}
