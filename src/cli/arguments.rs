//! The command-line arguments, and how a scenario is read from them.

mod compare;
mod log_files;
mod overrides;

use std::io::Read;
use std::path::{Path, PathBuf};

use clap::{Args, Parser, Subcommand, ValueEnum};

use super::error::{CliError, print, stdout};
use super::incident::IncidentArguments;
use super::list::ListArguments;
use super::measure::MeasureArguments;
use super::report::ReportArguments;
use super::schema::SchemaArguments;
use super::trace::TraceArguments;
use super::tune::TuneArguments;
use crate::config::{Document, InputFile, InputFiles, closest_match, printable};
use crate::output::write_csv;
use crate::report::{Report, to_text};
use crate::runner::{Experiment, Plan, PrecisionGoal, ScenarioText, Shard, available_memory};
use crate::scenario::Scenario;
use crate::scenario::built_in;
use crate::scenario::built_in::BuiltIn;
use crate::units::time::Span;
pub(super) use compare::{CompareArguments, ComparisonInput};
pub(super) use log_files::LogFiles;
pub(super) use overrides::Overrides;

/// A deterministic simulator of failure detection: how fast does a cluster notice that a node has crashed, and how often is it wrong?
#[derive(Debug, Parser)]
#[command(name = "hbsim", version, after_help = EXIT_CODES)]
pub(super) struct Cli {
    #[command(subcommand)]
    pub(super) command: Command,
}

const EXIT_CODES: &str = "Exit codes: 0 success, 1 a goal or an [[expect]] was not met, 2 invalid arguments or scenario, \
    3 input/output error or internal error, 4 parts of a sweep are missing or the budget was too small, 130 interrupted";

#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Simulate a scenario and report the results
    Run(Box<RunArguments>),
    /// Simulate a scenario with many combinations of settings
    Sweep(Box<SweepArguments>),
    /// Find the settings that meet your goals with the fewest messages
    Tune(Box<TuneArguments>),
    /// Turn ping and garbage collection logs into conditions for --in
    Measure(MeasureArguments),
    /// Combine the parts of a sweep that was split with --shard
    Merge(MergeArguments),
    /// Simulate several scenarios and compare each with the first; [[expect]] goals are ignored
    Compare(CompareArguments),
    /// Create an HTML report from results: charts and tables in a single file that works offline
    Report(ReportArguments),
    /// Explain one wrong opinion, or how one crash was detected, event by event
    Why(WhyArguments),
    /// Explain a real false positive with the logs of the node
    Incident(IncidentArguments),
    /// Write all events of one run, or a part of it: as JSON lines or for Perfetto
    Trace(Box<TraceArguments>),
    /// Show what theory predicts for a scenario, with formulas; with --run, compare it with the simulation
    Explain(ExplainArguments),
    /// Check a scenario for errors and estimate its cost, without simulating it
    Check(CheckArguments),
    /// Print a scenario
    Show(ShowArguments),
    /// List the built-in scenarios, and what theory predicts for real systems
    List(ListArguments),
    /// Write a commented scenario to start from
    New(NewArguments),
    /// Print a JSON schema of scenario files, for completion and help in editors
    Schema(SchemaArguments),
    /// Print completions for a shell
    Completions {
        /// The shell
        shell: clap_complete::Shell,
    },
    /// Print the manual page
    Man,
}

#[derive(Debug, Args)]
pub(super) struct RunArguments {
    #[command(flatten)]
    pub(super) source: ScenarioSource,
    #[command(flatten)]
    pub(super) options: ExperimentOptions,
    /// Also write traffic.csv: messages by kind for each simulated second
    #[arg(long, requires = "out")]
    pub(super) traffic: bool,
}

#[derive(Debug, Args)]
pub(super) struct SweepArguments {
    #[command(flatten)]
    pub(super) source: ScenarioSource,
    /// Values of a key: topology.interval=1s,2s,5s, or 'detector.timeout=1s..10s log 5'; can be repeated
    #[arg(long = "sweep", value_name = "PATH=VALUES")]
    pub(super) sweeps: Vec<String>,
    /// Only simulate cells that match this condition: 'detector.timeout >= 2 * topology.interval'; can be repeated
    #[arg(long = "where", value_name = "CONDITION")]
    pub(super) filters: Vec<String>,
    /// Add runs to each cell until its 95 % interval is this narrow: 5%, '5% of wrong_opinions_per_pair_day, at most 200 runs'
    #[arg(long, value_name = "SHARE", value_parser = PrecisionGoal::read)]
    pub(super) precision: Option<PrecisionGoal>,
    /// List the cells and their estimated cost, without simulating them
    #[arg(long, conflicts_with = "report")]
    pub(super) dry_run: bool,
    #[command(flatten)]
    pub(super) options: ExperimentOptions,
    /// Only simulate one part of the sweep, such as 3/16, and write it to DIR for hbsim merge
    #[arg(long, value_name = "I/N", requires = "out", conflicts_with = "report")]
    pub(super) shard: Option<Shard>,
}

#[derive(Debug, Args)]
pub(super) struct MergeArguments {
    /// The folder with the parts
    #[arg(value_name = "DIR")]
    pub(super) parts: PathBuf,
    #[command(flatten)]
    pub(super) output: OutputOptions,
}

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
    /// Stop after this time, such as 10m, and report the runs that are finished
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    pub(super) budget: Option<Span>,
    /// Send every heartbeat through the event queue; slower, with the same results
    #[arg(long)]
    pub(super) no_fast_path: bool,
}

pub(super) fn parse_time(text: &str) -> Result<Span, String> {
    text.parse().map_err(|error| format!("{error}"))
}

/// Where the results go.
#[derive(Clone, Debug, Args)]
pub(super) struct OutputOptions {
    /// Print all details, not only the answer and the main figures
    #[arg(long)]
    pub(super) all: bool,
    /// Write all metrics and their 95 % intervals to CSV tables, not only the main ones
    #[arg(long)]
    pub(super) all_columns: bool,
    /// Write the result tables to this folder
    #[arg(long, value_name = "DIR")]
    pub(super) out: Option<PathBuf>,
    /// Replace the results of another experiment in DIR
    #[arg(long, requires = "out")]
    pub(super) replace: bool,
    /// Also write an HTML report to this file
    #[arg(long, value_name = "FILE")]
    pub(super) report: Option<PathBuf>,
    /// The output format
    #[arg(long, value_enum, default_value_t = OutputFormat::Table)]
    pub(super) format: OutputFormat,
    /// Print only errors to standard error
    #[arg(long, short)]
    pub(super) quiet: bool,
}

impl OutputOptions {
    /// Prints a report in the requested format.
    pub(super) fn print(&self, report: &Report) -> Result<(), CliError> {
        match self.format {
            OutputFormat::Table if self.all => print(to_text(report, true)),
            OutputFormat::Table => {
                print(to_text(report, false) + "More with --all, charts with --report FILE.html.\n")
            }
            OutputFormat::Json => Ok(report.data.write_json(stdout())?),
            OutputFormat::Csv => Ok(write_csv(&report.data, self.all_columns, stdout())?),
        }
    }
}

#[derive(Debug, Args)]
pub(super) struct WhyArguments {
    #[command(flatten)]
    pub(super) source: ScenarioSource,
    /// The run: its number in the column `run` of the tables
    #[arg(long, value_name = "R", default_value_t = 0)]
    pub(super) run: u32,
    /// The wrong opinion: the number of its row for that run in wrong_opinions.csv, from 1 [default: the first]
    #[arg(long, value_name = "K", value_parser = clap::value_parser!(u32).range(1..), conflicts_with = "crash")]
    pub(super) wrong_opinion: Option<u32>,
    /// The crash: its number in that run, from 1 [default: the first, if there are no wrong opinions]
    #[arg(long, value_name = "K", value_parser = clap::value_parser!(u32).range(1..))]
    pub(super) crash: Option<u32>,
    /// The output format
    #[arg(long, value_enum, default_value_t = ExplanationFormat::Text)]
    pub(super) format: ExplanationFormat,
    /// Print only errors to standard error
    #[arg(long, short)]
    pub(super) quiet: bool,
}

#[derive(Debug, Args)]
pub(super) struct ExplainArguments {
    #[command(flatten)]
    pub(super) source: ScenarioSource,
    /// Also simulate the scenario, and check each prediction against the runs
    #[arg(long)]
    pub(super) run: bool,
    #[command(flatten)]
    pub(super) resources: Resources,
    /// The output format
    #[arg(long, value_enum, default_value_t = ExplanationFormat::Text)]
    pub(super) format: ExplanationFormat,
    /// Print only errors to standard error
    #[arg(long, short)]
    pub(super) quiet: bool,
}

/// The output format of an explanation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum ExplanationFormat {
    /// Readable text
    Text,
    /// A JSON object
    Json,
}

#[derive(Debug, Args)]
pub(super) struct CheckArguments {
    #[command(flatten)]
    pub(super) source: ScenarioSource,
    #[command(flatten)]
    pub(super) resources: Resources,
}

/// The threads and the memory for simulations.
#[derive(Debug, Default, Args)]
pub(super) struct Resources {
    /// The number of threads; does not affect the results [default: as many as cores and memory allow]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024))]
    threads: Option<u16>,
    /// The maximum memory for all runs, such as 8GB [default: all free memory]
    #[arg(long, value_name = "SIZE", value_parser = parse_memory_size)]
    memory: Option<f64>,
}

#[derive(Debug, Args)]
pub(super) struct ShowArguments {
    #[command(flatten)]
    pub(super) source: ScenarioSource,
    /// Include all defaults
    #[arg(long)]
    pub(super) resolved: bool,
}

#[derive(Debug, Args)]
pub(super) struct NewArguments {
    /// The file to write, or - for standard output
    #[arg(default_value = "scenario.toml")]
    pub(super) file: PathBuf,
}

/// A scenario, and the changes to it.
#[derive(Debug, Args)]
pub(super) struct ScenarioSource {
    /// A scenario file, the name of a built-in scenario, or - for standard input
    scenario: String,
    #[command(flatten)]
    pub(super) overrides: Overrides,
}

/// The output format of results.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum OutputFormat {
    /// A readable report
    Table,
    /// A JSON array with one object for each scenario
    Json,
    /// CSV with one row for each scenario
    Csv,
}

impl ScenarioSource {
    /// The scenario as named on the command line.
    pub(super) fn name(&self) -> &str {
        &self.scenario
    }

    /// The experiment of a command with this scenario. `options` are further options that affect the results.
    pub(super) fn experiment(
        &self,
        command: &str,
        text: &str,
        options: Vec<(String, String)>,
    ) -> Result<Experiment, CliError> {
        let given = [self.overrides.options(), options.clone()].concat();
        let stored = self.overrides.stored_options(self.file_name(), text).map_err(CliError::InvalidInput)?;
        let scenario =
            ScenarioText { name: self.file_name().to_owned(), text: text.to_owned(), files: Vec::new() };
        let command = command_line(&["hbsim", command, self.name()], &given);
        Ok(Experiment::new(command, [stored, options].concat(), vec![scenario]))
    }

    /// Whether the command line changes the scenario.
    pub(super) fn has_overrides(&self) -> bool {
        !self.overrides.is_empty()
    }

    /// The built-in scenario with this name, unless there is a file with the same name.
    fn built_in(&self) -> Option<&'static BuiltIn> {
        // A folder with this name may contain the results of the scenario, so only files take precedence.
        built_in::find(&self.scenario).filter(|_| !Path::new(&self.scenario).is_file())
    }

    /// The file of a built-in scenario with this name, unless the user has a file with the same name.
    pub(super) fn built_in_file(&self) -> Option<&'static str> {
        built_in::find_file(&self.scenario).filter(|_| !Path::new(&self.scenario).exists())
    }

    /// The built-in conditions with this name, unless the user has a file with the same name.
    pub(super) fn built_in_conditions(&self) -> Option<&'static BuiltIn> {
        built_in::find_conditions(&self.scenario).filter(|_| !Path::new(&self.scenario).exists())
    }

    /// The text of the scenario, without changes.
    pub(super) fn text(&self) -> Result<String, CliError> {
        if self.scenario == "-" {
            return self.read_text(std::io::stdin().lock());
        }
        if let Some(built_in) = self.built_in() {
            return Ok(built_in.text.to_owned());
        }
        match std::fs::File::open(&self.scenario) {
            Ok(file) => self.read_text(file),
            Err(error) => Err(self.not_found(&error)),
        }
    }

    fn read_text(&self, source: impl Read) -> Result<String, CliError> {
        let mut bytes = Vec::new();
        // One byte more than the limit is enough to detect files that are too large.
        let read = source.take(Document::MAX_BYTES as u64 + 1).read_to_end(&mut bytes);
        read.map_err(|error| CliError::System(format!("cannot read {}: {error}", self.file_name())))?;
        Document::decode_text(self.file_name(), &bytes).map_err(CliError::InvalidInput)
    }

    /// The name of the file in error messages.
    fn file_name(&self) -> &str {
        if self.scenario == "-" { "standard input" } else { &self.scenario }
    }

    /// Reads the scenario with all changes.
    pub(super) fn read(&self) -> Result<Scenario, CliError> {
        self.read_with(&self.text()?, None)
    }

    /// Reads the scenario from `text` with all changes, and optionally one more.
    pub(super) fn read_with(&self, text: &str, more: Option<&str>) -> Result<Scenario, CliError> {
        Scenario::read(&self.document(text, more)?, self.files()).map_err(CliError::InvalidInput)
    }

    /// Parses `text` and applies all changes, and optionally one more.
    pub(super) fn document(&self, text: &str, more: Option<&str>) -> Result<Document, CliError> {
        let mut document = Document::parse(self.file_name(), text).map_err(CliError::InvalidInput)?;
        self.overrides.apply(&mut document).map_err(CliError::InvalidInput)?;
        more.map_or(Ok(()), |more| document.set(more)).map_err(CliError::InvalidInput)?;
        Ok(document)
    }

    /// Where to find the files that the scenario names.
    pub(super) fn files(&self) -> InputFiles {
        match self.built_in() {
            Some(built_in) => built_in.input_files(),
            None => Path::new(&self.scenario).parent().unwrap_or(Path::new("")).into(),
        }
    }

    /// The files that are read for this scenario.
    pub(super) fn input_paths(&self, files: &[InputFile]) -> Vec<PathBuf> {
        let scenario = PathBuf::from(&self.scenario);
        let files = files.iter().map(|file| scenario.with_file_name(&file.name));
        std::iter::once(scenario.clone()).chain(files).chain(self.overrides.input_paths()).collect()
    }

    fn not_found(&self, error: &std::io::Error) -> CliError {
        let name = printable(&self.scenario);
        if error.kind() != std::io::ErrorKind::NotFound {
            return CliError::System(format!("cannot read {name}: {error}"));
        }
        let help = match closest_match(&name, built_in::all_names()) {
            _ if built_in::scenarios_in(&self.scenario).next().is_some() => {
                format!("{name} is a group of scenarios; to compare them, use hbsim compare {name}")
            }
            _ if self.built_in_conditions().is_some() => {
                format!("{name} are conditions; use hbsim run SCENARIO --in {name}")
            }
            Some(meant) => format!("did you mean {meant}?"),
            None => "hbsim list shows the built-in scenarios; hbsim new creates a new one".to_owned(),
        };
        CliError::InvalidInput(format!("error: there is no scenario {name}\n  = {help}"))
    }
}

impl Resources {
    /// The number of threads for a plan. Returns an error if its runs need too much time or memory. `keeps_runs` says
    /// whether all finished runs stay in memory.
    pub(super) fn threads(&self, plan: &Plan, keeps_runs: bool) -> Result<usize, CliError> {
        let memory = self.memory.unwrap_or_else(available_memory);
        let units = plan.units().count() as u32;
        let kept = if keeps_runs { units } else { 0 };
        let fitting = |group: u32| plan.cost(group).max_parallel_runs(kept, memory);
        let fitting = (0..plan.groups()).map(fitting).min().unwrap_or(1);
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let threads = self.threads.map_or(cores.min(fitting), usize::from).clamp(1, units.max(1) as usize);
        for group in 0..plan.groups() {
            let name = || {
                plan.scenario(plan.cells_in_group(group)[0]).map_or(String::new(), |scenario| scenario.name)
            };
            if let Some(reason) = plan.cost(group).too_many_events() {
                return Err(CliError::InvalidInput(format!("error: {}: {reason}", name())));
            }
            if let Some(reason) = plan.cost(group).too_much_memory(kept, threads, memory) {
                // Without --memory, this is a limit of the system and not a mistake in the input.
                return Err(match self.memory {
                    Some(_) => CliError::InvalidInput(format!("error: {}: {reason}", name())),
                    None => CliError::System(format!("{}: {reason}", name())),
                });
            }
        }
        Ok(threads)
    }
}

/// A command line with its options.
pub(super) fn command_line(words: &[&str], options: &[(String, String)]) -> String {
    // An option without a value is a flag.
    let options =
        options.iter().flat_map(|(name, value)| [name.as_str(), value]).filter(|word| !word.is_empty());
    words.iter().copied().chain(options).map(quote_for_shell).collect::<Vec<_>>().join(" ")
}

/// Quotes a word for a shell if necessary.
pub(super) fn quote_for_shell(word: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./=,:%+@".contains(c);
    if !word.is_empty() && word.chars().all(is_plain) {
        return word.to_owned();
    }
    format!("'{}'", word.replace('\'', "'\\''"))
}

fn parse_memory_size(text: &str) -> Result<f64, String> {
    let error =
        || format!("`{text}` is not an amount of memory; write a number and a unit, such as 500MB or 8GB");
    let digits = text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len());
    let (number, unit) = text.split_at(digits);
    let factor = match unit.trim().to_ascii_uppercase().as_str() {
        "B" => 1.0,
        "KB" => 1e3,
        "MB" => 1e6,
        "GB" => 1e9,
        "TB" => 1e12,
        _ => return Err(error()),
    };
    number.parse::<f64>().map(|number| number * factor).map_err(|_| error())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_quoted_for_the_shell() {
        for (word, quoted) in [
            ("topology.interval=1s,2s", "topology.interval=1s,2s"),
            ("a b", "'a b'"),
            ("it's", "'it'\\''s'"),
            ("detector={ kind = \"phi\" }", "'detector={ kind = \"phi\" }'"),
            ("", "''"),
        ] {
            assert_eq!(quote_for_shell(word), quoted);
        }
    }
}
