//! The commands whose runs can be stored and resumed: `run`, `sweep`, `compare` and `tune`.
//!
//! They have two steps, so that a caller can open its files after the request was checked, and before the first run.

use std::io::Write;

use super::compare::CompareJob;
use super::run::RunJob;
use super::sweep::SweepJob;
use super::tune::TuneJob;
use super::{Execution, Experiment, Request};
use crate::analysis::tuning::Goals;
use crate::answers::formats::{DataFormat, Report};
use crate::base::error::Error;

/// A request that is valid and ready to be simulated.
pub(crate) struct Job {
    /// The request, with the content of all files that it names.
    pub experiment: Experiment,
    kind: JobKind,
}

#[expect(clippy::large_enum_variant, reason = "there is only one job at a time")]
enum JobKind {
    Run(RunJob),
    Sweep(SweepJob),
    Compare(CompareJob),
    Tune(TuneJob),
}

impl Job {
    /// Reads all scenarios, and reports their errors.
    pub(crate) fn prepare(mut request: Request) -> Result<Job, Error> {
        let kind = match &mut request {
            Request::Run { scenario, traffic } => JobKind::Run(RunJob::prepare(scenario, *traffic)?),
            Request::Sweep { scenario, axes, filters, precision } => {
                JobKind::Sweep(SweepJob::prepare(scenario, axes, filters, *precision)?)
            }
            Request::Compare { scenarios, .. } => JobKind::Compare(CompareJob::prepare(scenarios)?),
            Request::Tune { scenario, detect, false_positives, survive, messages, over } => {
                let goals = Goals {
                    detection: *detect,
                    false_positives: *false_positives,
                    survival: *survive,
                    messages: *messages,
                };
                JobKind::Tune(TuneJob::prepare(scenario, goals, over)?)
            }
            _ => return Err(Error::invalid("only run, sweep, compare and tune have stored results")),
        };
        Ok(Job { experiment: Experiment::new(request), kind })
    }

    /// What is doubtful about the scenarios.
    pub(crate) fn warnings(&self) -> Vec<String> {
        match &self.kind {
            JobKind::Run(run) => run.warnings(),
            JobKind::Compare(compare) => compare.warnings(),
            JobKind::Sweep(sweep) => sweep.warnings(),
            JobKind::Tune(_) => Vec::new(),
        }
    }

    /// Simulates the missing runs and makes the report. If the execution has a folder, it receives the tables.
    pub(crate) fn execute(&self, execution: &mut Execution) -> Result<Report, Error> {
        let command = self.experiment.command();
        let report = match &self.kind {
            JobKind::Run(run) => run.execute(execution),
            JobKind::Sweep(sweep) => sweep.execute(execution, &command),
            JobKind::Compare(compare) => compare.execute(execution),
            JobKind::Tune(tune) => tune.execute(execution),
        };
        Ok(Report { command, warnings: self.warnings(), ..report? })
    }

    /// Writes the numbers of its report, even if they would not fit into memory.
    pub(crate) fn write_data(
        &self,
        report: &Report,
        execution: &mut Execution,
        format: DataFormat,
        to: impl Write,
    ) -> Result<(), Error> {
        match &self.kind {
            JobKind::Sweep(sweep) => sweep.write_rows(execution, report.data.writer(format, to)?),
            _ => Ok(report.write_data(format, to)?),
        }
    }

    /// The job as a sweep, which alone has shards and a dry run.
    pub(crate) fn as_sweep(&self) -> Result<&SweepJob, Error> {
        match &self.kind {
            JobKind::Sweep(sweep) => Ok(sweep),
            _ => {
                Err(Error::invalid("these are not the runs of a sweep")
                    .with_help("use hbsim report to see them"))
            }
        }
    }
}
