//! Executes an experiment: simulates its runs and writes the results. All commands that simulate many runs use it.

#![allow(
    clippy::disallowed_types,
    reason = "the manifest contains the time and the duration; results do not depend on them"
)]

use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant, SystemTime};

use super::arguments::ExperimentOptions;
use super::error::{CliError, print_to_stderr};
use super::progress::Progress;
use super::signals::stop_on_interrupt;
use crate::config::printable;
use crate::engine::ENGINE_REVISION;
use crate::engine::simulation::RunControl;
use crate::files::{Manifest, OutputFile, ResultsFolder};
use crate::report::{Report, to_html};
use crate::runner::{
    CellResult, Experiment, Journal, Plan, PrecisionGoal, RunSink, Runner, RunnerError, Shard,
};

/// The file with all runs in a folder of results.
const RECORDS: &str = "records.part";

/// The time between two attempts to open a journal that another process is writing.
const RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// An experiment that is being executed, or whose results are being read.
pub(super) struct Execution<'a> {
    pub(super) experiment: Experiment,
    pub(super) control: RunControl,
    /// `None` if finished results are being read.
    options: Option<&'a ExperimentOptions>,
    shard: Shard,
    journal: Journal,
    folder: Option<ResultsFolder>,
    report: Option<OutputFile>,
    started: Instant,
    threads: usize,
    /// Whether the `--budget` ended before all runs were finished.
    is_partial: bool,
}

impl<'a> Execution<'a> {
    /// Opens all files that the command writes, so that errors are reported before the simulation. `inputs` are the files and
    /// folders that it reads. A shard writes only a part file.
    pub(super) fn start(
        experiment: Experiment,
        options: &'a ExperimentOptions,
        inputs: &[PathBuf],
        shard: Option<Shard>,
    ) -> Result<Execution<'a>, CliError> {
        let mut execution = Execution::new(experiment, Journal::in_memory(), Some(options));
        execution.shard = shard.unwrap_or(Shard::ALL);
        if let (Some(report), Some(folder)) = (&options.output.report, &options.output.out)
            && report.starts_with(folder)
        {
            return Err(CliError::InvalidInput(format!(
                "error: --report {} is inside the folder of --out, which is replaced as a whole\n  = put the report \
                 beside the folder",
                printable(&report.to_string_lossy())
            )));
        }
        execution.report = options.output.report.as_deref().map(create_report).transpose()?;
        match (&options.output.out, shard) {
            (None, _) => {}
            (Some(parts), Some(Shard { number, count })) => {
                execution.open_journal(&parts.join(format!("{number}-of-{count}.part")))?;
            }
            (Some(target), None) => {
                let mut name = target.file_name().unwrap_or_default().to_os_string();
                name.push(".journal");
                execution.folder = Some(ResultsFolder::create(target, inputs)?);
                execution.open_journal(&target.with_file_name(name))?;
                execution.use_earlier_results(target)?;
            }
        }
        Ok(execution)
    }

    /// Opens the results in a folder.
    pub(super) fn of_results(folder: &Path) -> Result<Execution<'a>, CliError> {
        let path = folder.join(RECORDS);
        let name = printable(&path.to_string_lossy());
        let damaged = || CliError::System(format!("{name} is damaged\n  = run the simulation again"));
        let (experiment, _, journal) = Journal::read(&path)?.ok_or_else(damaged)?;
        if experiment.engine_revision != ENGINE_REVISION {
            return Err(CliError::InvalidInput(format!(
                "error: {name} was made by version {} (engine revision {}), but this is version {} (engine revision \
                 {ENGINE_REVISION})\n  = run the simulation again",
                printable(&experiment.version),
                experiment.engine_revision,
                env!("CARGO_PKG_VERSION"),
            )));
        }
        if journal.lost_bytes() > 0 {
            return Err(damaged());
        }
        Ok(Execution::new(experiment, journal, None))
    }

    fn new(
        experiment: Experiment,
        journal: Journal,
        options: Option<&'a ExperimentOptions>,
    ) -> Execution<'a> {
        let no_fast_path = options.is_some_and(|options| options.no_fast_path);
        let control = RunControl { no_fast_path, ..RunControl::default() };
        // Set up before any file is created, so that an interruption leaves nothing behind.
        stop_on_interrupt(&control);
        Execution {
            experiment,
            control,
            options,
            shard: Shard::ALL,
            journal,
            folder: None,
            report: None,
            started: Instant::now(),
            threads: 1,
            is_partial: false,
        }
    }

    /// Opens the journal. If another process is writing it, waits until that ends.
    fn open_journal(&mut self, path: &Path) -> Result<(), CliError> {
        let name = printable(&path.to_string_lossy());
        if path.exists() && !self.options.is_some_and(|options| options.resume) {
            return Err(CliError::InvalidInput(format!(
                "error: {name} is left from an interrupted command\n  = use --resume to continue, or delete \
                 the file to start again"
            )));
        }
        let mut is_waiting = false;
        self.journal = loop {
            if let Some(journal) = Journal::open(path, &self.experiment, self.shard)? {
                break journal;
            }
            if !std::mem::replace(&mut is_waiting, true) {
                print_to_stderr(format_args!("another process is writing {name}; waiting until it ends"));
            }
            std::thread::sleep(RETRY_INTERVAL);
            self.check_interrupted()?;
        };
        let lost = self.journal.lost_bytes();
        if lost > 0 {
            print_to_stderr(format_args!(
                "note: the last {lost} bytes of {name} are incomplete or damaged; their runs are repeated"
            ));
        }
        Ok(())
    }

    /// With `--resume`, finished results are not simulated again. The same holds with `--budget`, which could replace
    /// them by fewer runs. Results of another experiment are only replaced with `--replace`.
    fn use_earlier_results(&mut self, target: &Path) -> Result<(), CliError> {
        let records = target.join(RECORDS);
        let Some(options) = self.options.filter(|_| records.is_file()) else { return Ok(()) };
        let (difference, journal) = match Journal::read(&records) {
            Ok(Some((there, _, journal))) => (self.experiment.difference(&there), Some(journal)),
            _ => (Some("its records cannot be read".to_owned()), None),
        };
        match (difference, journal) {
            (Some(difference), _) if !options.output.replace => Err(CliError::System(format!(
                "cannot write results to {}: it holds those of another experiment: {difference}\n  = use another folder, or \
                 --replace",
                printable(&target.to_string_lossy())
            ))),
            (None, Some(mut journal)) if options.resume || options.budget.is_some() => {
                Ok(self.journal.import(&mut journal)?)
            }
            _ => Ok(()),
        }
    }

    /// The folder for the results, if there is one.
    pub(super) fn folder(&self) -> Option<&ResultsFolder> {
        self.folder.as_ref()
    }

    /// The finished runs.
    pub(super) fn journal(&mut self) -> &mut Journal {
        &mut self.journal
    }

    /// The requested precision.
    pub(super) fn precision(&self) -> Result<Option<PrecisionGoal>, CliError> {
        let precision = self.experiment.values("--precision").next().map(PrecisionGoal::read);
        precision.transpose().map_err(CliError::InvalidInput)
    }

    /// Simulates all runs that are not finished yet. If the budget ends before, the finished runs are the result.
    pub(super) fn simulate(&mut self, plan: &Plan, sinks: &mut [&mut dyn RunSink]) -> Result<(), CliError> {
        let precision = self.precision()?;
        let mut runner = Runner { plan, shard: self.shard, precision, threads: 1, by_run: false };
        let Some(options) = self.options else {
            return Ok(runner.deliver_finished(&mut self.journal, sinks)?);
        };
        runner.threads = options.resources.threads(plan, !self.journal.is_on_disk())?;
        runner.by_run = options.budget.is_some();
        self.threads = self.threads.max(runner.threads);
        let deadline = options.budget.map(|budget| self.started + Duration::from_nanos(budget.nanos()));
        let progress = Progress::start(&self.control, !options.output.quiet, deadline)?;
        let result = runner.run(&mut self.journal, &self.control, sinks);
        drop(progress);
        let is_over = deadline.is_some_and(|deadline| deadline <= Instant::now());
        if is_over {
            self.control.stop.store(false, Ordering::Relaxed);
        }
        match result {
            Err(RunnerError::Interrupted) if is_over => self.is_partial = true,
            result => result.map_err(|error| self.to_cli_error(error))?,
        }
        Ok(())
    }

    /// If the budget ended before all runs were finished, says how many are. Without any, there is no result.
    pub(super) fn report_budget(&self, finished: u64, planned: u64, what: &str) -> Result<(), CliError> {
        let Some(options) = self.options.filter(|_| self.is_partial) else { return Ok(()) };
        let budget = options.budget.unwrap_or_default();
        if finished == 0 {
            return Err(CliError::Incomplete(format!(
                "no results after {budget}\n  = use a longer --budget, fewer nodes or a shorter duration"
            )));
        }
        let resume = if options.output.out.is_some() { "; --resume adds the others" } else { "" };
        // With `--precision`, there can be more runs than were planned.
        let of_planned = if finished < planned { format!(" of {planned}") } else { String::new() };
        print_to_stderr(format_args!(
            "note: stopped after {budget} with {finished}{of_planned} {what}{resume}"
        ));
        Ok(())
    }

    /// The runs of a cell.
    pub(super) fn result(&mut self, plan: &Plan, cell: u32) -> Result<CellResult, CliError> {
        self.check_interrupted()?;
        Ok(CellResult::read(plan, cell, self.precision()?.as_ref(), &mut self.journal)?)
    }

    /// Returns an error after Ctrl-C.
    fn check_interrupted(&self) -> Result<(), CliError> {
        match self.control.stop.load(Ordering::Relaxed) {
            true => Err(self.to_cli_error(RunnerError::Interrupted)),
            false => Ok(()),
        }
    }

    /// The error of the runner. After an interruption it says where the finished runs are.
    fn to_cli_error(&self, error: RunnerError) -> CliError {
        match (error, self.journal.path(), self.journal.runs().len()) {
            (RunnerError::Interrupted, Some(path), 1..) => CliError::Interrupted(Some(format!(
                "interrupted; {} finished runs are saved in {}: continue with --resume",
                self.journal.runs().len(),
                printable(&path.to_string_lossy())
            ))),
            (error, ..) => error.into(),
        }
    }

    /// Writes the HTML report, if requested.
    pub(super) fn write_report(&mut self, report: &Report) -> Result<(), CliError> {
        self.report.take().map_or(Ok(()), |file| Ok(file.write(&to_html(report))?))
    }

    /// Adds the runs and the manifest to the folder of results, and puts it in its place. `facts` go into the manifest.
    pub(super) fn finish_folder<const N: usize>(
        &mut self,
        facts: [(&str, toml::Value); N],
    ) -> Result<(), CliError> {
        let Some(folder) = self.folder.take() else { return Ok(()) };
        self.journal.write_in_order(&self.experiment, &mut folder.file(RECORDS)?)?;
        let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH);
        let mut manifest: Manifest = facts.into_iter().map(|(key, value)| (key.to_owned(), value)).collect();
        manifest.extend([
            ("version".to_owned(), env!("CARGO_PKG_VERSION").into()),
            ("engine_revision".to_owned(), ENGINE_REVISION.into()),
            ("command".to_owned(), self.experiment.command.clone().into()),
            ("finished_unix_s".to_owned(), now.map_or(0, |age| age.as_secs() as i64).into()),
            ("wall_s".to_owned(), self.started.elapsed().as_secs_f64().into()),
            ("threads".to_owned(), (self.threads as i64).into()),
            ("events".to_owned(), (self.control.events.load(Ordering::Relaxed) as i64).into()),
            ("machine".to_owned(), format!("{} {}", std::env::consts::ARCH, std::env::consts::OS).into()),
        ]);
        folder.finish(manifest)?;
        if !self.is_partial {
            // The results are complete, so the journal is no longer needed.
            std::mem::replace(&mut self.journal, Journal::in_memory()).delete();
        }
        Ok(())
    }
}

/// Prepares the file of `--report`.
fn create_report(path: &Path) -> Result<OutputFile, CliError> {
    if path == Path::new("-") {
        let reason = "error: --report -: standard output already contains the result\n  = name a file, or use hbsim \
                      report RESULTS -o -";
        return Err(CliError::InvalidInput(reason.to_owned()));
    }
    Ok(OutputFile::create(path, REPORT_SIGNATURE, REPORT_HELP)?)
}

/// Each HTML report contains this text.
pub(super) const REPORT_SIGNATURE: &str = "<meta name=\"generator\" content=\"hbsim\">";
/// What to use instead of a file that cannot be replaced.
pub(super) const REPORT_HELP: &str = "use another name, such as report.html";
