//! The options that `run`, `sweep`, `merge`, `compare` and `tune` share: where results go, and how
//! to simulate.

#![allow(clippy::disallowed_types, reason = "the manifest says how long a command took")]

use std::path::PathBuf;
use std::time::Instant;

use clap::Args;
use hbsim_base::error::{Error, ErrorKind};
use hbsim_base::files::{OutputFile, Replaces, shown};
use hbsim_base::units::counted;
use hbsim_report::{Block, DataColumn, DataFormat, Presence, Report};
use hbsim_sim::results::Metric;
use hbsim_sim::runner::{Journal, Shard};

use super::inputs::paths_of;
use super::printing::{
    OutputFormat, Status, print, print_cost, print_report, print_to_stderr, print_warnings, screen,
    stdout,
};
use super::progress::clock;
use super::report_file::{ChartChoice, ReportFile, create_report};
use super::session::{Resources, with_progress};
use super::storage::is_single_table;
use crate::cli::storage::Store;
use crate::commands::{AnswerSoFar, Detail, Job, Request, Session, Workspace};

/// How to execute an experiment, and where the results go.
#[derive(Debug, Args)]
pub(super) struct ExperimentOptions {
    #[command(flatten)]
    pub(super) resources: Resources,
    #[command(flatten)]
    pub(super) output: OutputOptions,
    /// Continue an interrupted command; its finished runs are in DIR.journal
    #[arg(long, requires = "out")]
    pub(super) resume: bool,
    /// Send every heartbeat through the event queue; slower, with the same results
    #[arg(long)]
    pub(super) no_fast_path: bool,
}

/// Where the results go.
#[derive(Clone, Debug, Args)]
pub(super) struct OutputOptions {
    #[command(flatten)]
    pub(super) shown: ShownMetrics,
    /// Print all details; for several settings, every metric in which they differ
    #[arg(long)]
    pub(super) all: bool,
    /// Write all metrics and their 95 % intervals to CSV tables, not only the main ones
    #[arg(long)]
    pub(super) all_columns: bool,
    /// Write the result tables to this folder, or only the summary to a file that ends in .csv
    #[arg(long, value_name = "DIR")]
    pub(super) out: Option<PathBuf>,
    /// Also write detections.csv, with a row for each crash
    #[arg(long, requires = "out")]
    pub(super) detections: bool,
    /// Replace the results of another experiment in DIR, or an existing CSV file
    #[arg(long, requires = "out")]
    pub(super) replace: bool,
    /// Also write an HTML report to this file, or one chart to a file that ends in .svg;
    /// can be repeated
    #[arg(long, value_name = "FILE")]
    pub(super) report: Vec<PathBuf>,
    #[command(flatten)]
    chart: ChartChoice,
    /// The output format
    #[arg(long, value_enum, default_value_t = OutputFormat::Table)]
    pub(super) format: OutputFormat,
    /// Print only errors to standard error
    #[arg(long, short)]
    pub(super) quiet: bool,
}

/// The choice of columns.
#[derive(Clone, Debug, Args)]
pub(super) struct ShownMetrics {
    /// The metrics for the table and the charts, such as flaps,bytes_per_s; CSV gets them, too
    #[arg(long, value_name = "METRICS", value_delimiter = ',')]
    pub(super) show: Vec<String>,
}

impl ShownMetrics {
    pub(super) fn read(&self) -> Result<Vec<Metric>, Error> {
        let mut metrics = Vec::new();
        for name in &self.show {
            let metric = Metric::from_short_name(name.trim())?;
            if !metrics.contains(&metric) {
                metrics.push(metric);
            }
        }
        Ok(metrics)
    }
}

/// Where `--out` puts the runs and the tables. Both are `None` without that option.
struct Outputs<'a> {
    store: Option<Store<'a>>,
    /// Set if `--out` names a CSV file. The store then only keeps the journal.
    csv_file: Option<OutputFile>,
}

impl Outputs<'_> {
    fn finish(self, job: &Job, report: &Report, workspace: &mut Workspace) -> Result<(), Error> {
        if let Some(csv_file) = self.csv_file {
            job.write_data(report, workspace, workspace.csv, csv_file.content()?)?;
            csv_file.finish()?;
        }
        if let Some(store) = self.store {
            store.finish(workspace)?;
        }
        Ok(())
    }
}

/// A job that is simulated and stored, but not shown yet.
struct FinishedJob {
    report: Report,
    /// Nothing has been written to them yet.
    report_files: Vec<ReportFile>,
    workspace: Workspace,
}

impl ExperimentOptions {
    /// Prints what a job would cost.
    pub(super) fn dry_run(&self, job: &Job, session: &Session) -> Result<Status, Error> {
        let keeps_runs_in_memory = self.output.out.is_none();
        print_cost(job.cost(&self.resources.apply_to(session), keeps_runs_in_memory, clock)?)
    }

    /// Simulates a job, stores its results and prints its report.
    pub(super) fn execute(&self, job: &Job, session: &Session) -> Result<Status, Error> {
        self.execute_with(job, session, Vec::new(), &mut |_| Ok(()))
    }

    /// Like [`Self::execute`], but `add_runs` first adds finished runs from the folders `inputs`.
    pub(super) fn execute_with(
        &self,
        job: &Job,
        session: &Session,
        mut inputs: Vec<PathBuf>,
        add_runs: &mut dyn FnMut(&mut Workspace) -> Result<(), Error>,
    ) -> Result<Status, Error> {
        let metrics = self.output.shown.read()?;
        self.output.chart.check(&self.output.report, &metrics)?;
        print_warnings(&job.warnings(), self.output.quiet);
        inputs.extend(job.experiment.request.scenarios().iter().flat_map(paths_of));

        let FinishedJob { report, report_files, mut workspace } =
            self.simulate(job, session, &metrics, &inputs, add_runs)?;

        // The result is printed even if a report could not be written.
        let written = self.output.write_report_files(report_files, &report);
        let printed = self.output.print(job, &report, &mut workspace);
        written.and(printed)
    }

    /// Simulates a job and stores its results. After Ctrl-C, it prints the answer so far, and
    /// returns the error.
    fn simulate(
        &self,
        job: &Job,
        session: &Session,
        metrics: &[Metric],
        inputs: &[PathBuf],
        add_runs: &mut dyn FnMut(&mut Workspace) -> Result<(), Error>,
    ) -> Result<FinishedJob, Error> {
        let detail_so_far = if self.output.all { Detail::Sections } else { Detail::Overview };
        let so_far =
            |journal: &Journal| AnswerSoFar::of(job, journal, metrics, detail_so_far, session);
        // Set when the simulation begins. This view of the journal outlives the workspace, so that
        // the finished runs can still be shown after Ctrl-C.
        let mut finished_runs = None;

        // `with_progress` also catches Ctrl-C. All files are created inside it, so that an
        // interruption leaves no half-written file behind.
        let limited = self.resources.apply_to(session);
        let result = with_progress(limited, self.output.quiet, |watched_session, display| {
            let mut workspace = self.workspace(watched_session)?;

            // All files are opened first, so that a wrong path is found before the long wait.
            let report_files = self.output.create_report_files()?;
            let outputs = self.open_outputs(job, inputs, &mut workspace)?;
            add_runs(&mut workspace)?;

            let journal: &Journal = finished_runs.insert(workspace.journal.reader());
            let report = display.with_table(|| so_far(journal), || job.execute(&mut workspace))?;
            outputs.finish(job, &report, &mut workspace)?;
            Ok::<_, Error>(FinishedJob { report, report_files, workspace })
        });

        if result.as_ref().is_err_and(|error| error.kind() == ErrorKind::Interrupted)
            && let Some(journal) = &finished_runs
            && let Some(answer) = so_far(journal)
        {
            // The terminal may be gone, and that must not change the exit code.
            _ = self.output.print_interrupted(answer);
        }
        result
    }

    fn open_outputs<'a>(
        &'a self,
        job: &'a Job,
        inputs: &[PathBuf],
        workspace: &mut Workspace,
    ) -> Result<Outputs<'a>, Error> {
        let store = self.store(job);
        let csv_file = self.output.create_csv_file(job, inputs)?;
        if let Some(store) = &store {
            store.open(workspace, inputs)?;
        }
        Ok(Outputs { store, csv_file })
    }

    /// Only simulates one shard of a sweep, and stores its runs.
    pub(super) fn simulate_shard(
        &self,
        job: &Job,
        shard: Shard,
        session: &Session,
    ) -> Result<Status, Error> {
        if self.output.out.as_deref().is_some_and(is_single_table) {
            return Err(needs_folder("--shard"));
        }
        with_progress(self.resources.apply_to(session), self.output.quiet, |session, _| {
            let mut workspace = self.workspace(session)?;
            self.store(job).expect("--shard requires --out").open_part(&mut workspace, shard)?;
            job.as_sweep()?.simulate_shard(shard, &mut workspace)?;
            Ok(Status::Success)
        })
    }

    /// Only checks that the results of a job could be stored.
    pub(super) fn check_folder(&self, job: &Job) -> Result<(), Error> {
        let inputs: Vec<_> = job.experiment.request.scenarios().iter().flat_map(paths_of).collect();
        self.store(job).map_or(Ok(()), |store| store.check(&inputs))
    }

    fn store<'a>(&'a self, job: &'a Job) -> Option<Store<'a>> {
        Some(Store {
            experiment: &job.experiment,
            folder: self.output.out.as_deref()?,
            resume: self.resume,
            replace: self.output.replace,
            started: Instant::now(),
            notify: print_to_stderr,
        })
    }

    fn workspace(&self, session: &Session) -> Result<Workspace, Error> {
        let workspace = Workspace::new(session);
        Ok(Workspace {
            shown_metrics: self.output.shown.read()?,
            control: workspace.control.with_fast_path(!self.no_fast_path),
            detail: self.output.detail(),
            csv: DataFormat::Csv { all_columns: self.output.all_columns },
            lists_detections: self.output.detections,
            ..workspace
        })
    }
}

impl OutputOptions {
    /// How much the final report needs.
    fn detail(&self) -> Detail {
        match self.format {
            _ if !self.report.is_empty() => Detail::Charts,
            OutputFormat::Json | OutputFormat::Csv => Detail::Data,
            _ if self.all => Detail::Sections,
            _ => Detail::Overview,
        }
    }

    /// Prepares the files of `--report`, unless the folder of `--out` would replace one.
    fn create_report_files(&self) -> Result<Vec<ReportFile>, Error> {
        let mut files = Vec::new();
        for path in &self.report {
            if self.out.as_ref().is_some_and(|folder| path.starts_with(folder)) {
                let reason = format!(
                    "--report {} is inside the folder of --out, which is replaced as a whole",
                    shown(path)
                );
                return Err(Error::invalid(reason).with_help("put the report beside the folder"));
            }
            files.push(create_report(path)?);
        }
        Ok(files)
    }

    fn write_report_files(&self, files: Vec<ReportFile>, report: &Report) -> Result<(), Error> {
        for (file, format) in files {
            file.write(&self.chart.text_of(report, format)?)?;
        }
        Ok(())
    }

    /// Prepares the file of `--out`, if that names no folder.
    fn create_csv_file(&self, job: &Job, inputs: &[PathBuf]) -> Result<Option<OutputFile>, Error> {
        let Some(path) = self.out.as_deref().filter(|out| is_single_table(out)) else {
            return Ok(None);
        };
        if self.detections {
            return Err(needs_folder("--detections"));
        }
        if let Request::Run { traffic: true, .. } = job.experiment.request {
            return Err(needs_folder("--traffic"));
        }

        let is_input = path.canonicalize().is_ok_and(|target| {
            inputs.iter().any(|input| input.canonicalize().is_ok_and(|input| input == target))
        });

        // A report has a signature by which hbsim recognises it as its own. A CSV file has no place
        // for one, so an existing file is only replaced on request.
        let (replaces, help) = if is_input {
            (Replaces::Nothing, "the scenario reads it, so use another name")
        } else if self.replace {
            (Replaces::Anything, "use another name")
        } else {
            (Replaces::Nothing, "use another name, or --replace")
        };
        Ok(Some(OutputFile::create(path, replaces, help)?))
    }

    /// Prints the answer so far, and marks it so that nobody takes it for the whole.
    fn print_interrupted(&self, so_far: AnswerSoFar) -> Result<(), Error> {
        let mark = format!(
            "Interrupted after {}; --replications {} repeats these numbers. {}",
            counted(so_far.runs.into(), "run"),
            so_far.runs,
            so_far.missing()
        );
        let mut report = so_far.report;
        report.grade.insert(0, Block::Paragraph(mark.trim_end().to_owned()));
        report.data.columns.push(DataColumn::new("interrupted", Presence::Always));
        for row in &mut report.data.rows {
            row.push(true.to_string());
        }

        print(match self.format {
            OutputFormat::Table => report.on_screen(screen(), self.all),
            OutputFormat::Markdown => report.to_markdown(self.all),
            OutputFormat::Json => report.to_json(),
            OutputFormat::Csv => report.to_csv(self.all_columns),
        })?;
        if matches!(self.format, OutputFormat::Json | OutputFormat::Csv) {
            print_to_stderr(mark.trim_end());
        }
        Ok(())
    }

    fn print(
        &self,
        job: &Job,
        report: &Report,
        workspace: &mut Workspace,
    ) -> Result<Status, Error> {
        match self.format {
            OutputFormat::Table => _ = print_report(report, self.all)?,
            OutputFormat::Markdown => _ = print(report.to_markdown(self.all))?,
            OutputFormat::Json => job.write_data(report, workspace, DataFormat::Json, stdout())?,
            OutputFormat::Csv => job.write_data(report, workspace, workspace.csv, stdout())?,
        }

        for remark in &report.remarks {
            let is_repeated = remark.is_in_text
                && matches!(self.format, OutputFormat::Table | OutputFormat::Markdown);
            if !is_repeated && (remark.is_important || !self.quiet) {
                print_to_stderr(&remark.text);
            }
        }
        Ok(Status::of(report))
    }
}

fn needs_folder(option: &str) -> Error {
    Error::invalid(format!("{option} needs a folder, but --out names a single CSV file"))
        .with_help("write --out without .csv")
}
