//! `hbsim merge`: combines the parts of a sweep that was split with `--shard`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use super::arguments::{ExperimentOptions, MergeArguments, Resources};
use super::error::{CliError, print_to_stderr};
use super::execution::Execution;
use super::sweep;
use super::sweep_results::SweepResults;
use crate::config::{InputFiles, printable};
use crate::files::file_error;
use crate::runner::{Experiment, Journal, Plan, Runner, Shard};

pub(super) fn merge(arguments: &MergeArguments) -> Result<(), CliError> {
    let paths = part_files(&arguments.parts)?;
    let first = paths.iter().find_map(|path| ShardFile::read(path).transpose()).transpose()?;
    let first = first.ok_or_else(|| no_parts(&arguments.parts))?;
    let mut experiment = first.experiment.clone();
    let files = InputFiles::from_files(experiment.scenarios[0].files.clone());
    let plan = sweep::plan(&mut experiment, files)?;
    let (resources, output) = (Resources::default(), arguments.output.clone());
    let options = ExperimentOptions { resources, output, resume: true, budget: None, no_fast_path: false };
    let mut execution = Execution::start(experiment, &options, std::slice::from_ref(&arguments.parts), None)?;
    // One file after the other, because a process can open only a limited number.
    for path in &paths {
        if let Some(mut part) = ShardFile::read(path)? {
            part.check_belongs_to(&first)?;
            part.warn_about_damage(arguments.output.quiet);
            execution.journal().import(&mut part.journal)?;
        }
    }
    let missing = unfinished_shards(&plan, &mut execution, first.shard.count)?;
    if !missing.is_empty() {
        return Err(CliError::Incomplete(unfinished_message(
            &execution.experiment,
            &missing,
            &arguments.parts,
        )));
    }
    SweepResults { plan: &plan, output: &options.output }.write(&mut execution)
}

/// The part files in a folder, sorted by name.
fn part_files(folder: &Path) -> Result<Vec<PathBuf>, CliError> {
    let entries = std::fs::read_dir(folder).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    let entries = entries.map_err(|error| file_error("read", folder, &error))?;
    let mut paths: Vec<PathBuf> = entries.into_iter().map(|entry| entry.path()).collect();
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "part"));
    paths.sort();
    Ok(paths)
}

fn no_parts(folder: &Path) -> CliError {
    CliError::InvalidInput(format!(
        "error: there are no part files in {}",
        printable(&folder.to_string_lossy())
    ))
}

/// A file with the runs of a shard.
struct ShardFile {
    name: String,
    experiment: Experiment,
    shard: Shard,
    journal: Journal,
}

impl ShardFile {
    /// Opens a part; `None` if it has no runs yet.
    fn read(path: &Path) -> Result<Option<ShardFile>, CliError> {
        let name = printable(&path.to_string_lossy());
        let part = |(experiment, shard, journal)| ShardFile { name, experiment, shard, journal };
        Ok(Journal::read(path)?.map(part))
    }

    fn check_belongs_to(&self, first: &ShardFile) -> Result<(), CliError> {
        let (name, other) = (&self.name, &first.name);
        let text = match self.experiment.difference(&first.experiment) {
            Some(difference) => {
                format!("error: {name} belongs to another experiment than {other}: {difference}")
            }
            None if self.shard.count != first.shard.count => {
                format!("error: {name} is part {}, but {other} is part {}", self.shard, first.shard)
            }
            None => return Ok(()),
        };
        Err(CliError::InvalidInput(text))
    }

    fn warn_about_damage(&self, quiet: bool) {
        let (name, lost) = (&self.name, self.journal.lost_bytes());
        if lost > 0 && !quiet {
            print_to_stderr(format_args!(
                "note: the last {lost} bytes of {name} are incomplete or damaged, and are ignored"
            ));
        }
    }
}

/// The shards with missing runs.
fn unfinished_shards(
    plan: &Plan,
    execution: &mut Execution<'_>,
    count: u32,
) -> Result<BTreeSet<Shard>, CliError> {
    let precision = execution.precision()?;
    let runner = Runner { plan, shard: Shard::ALL, precision, threads: 1, by_run: false };
    let mut missing = BTreeSet::new();
    for group in 0..plan.groups() {
        let units = runner.missing_units(group, execution.journal())?.into_iter();
        missing.extend(units.map(|unit| plan.shard_of(unit, count, precision.is_some())));
    }
    Ok(missing)
}

fn unfinished_message(experiment: &Experiment, missing: &BTreeSet<Shard>, parts: &Path) -> String {
    let parts = super::arguments::quote_for_shell(&parts.to_string_lossy());
    let command = |shard| format!("\n  {} --shard {shard} --out {parts} --resume", experiment.command);
    let count = match missing.len() {
        1 => "1 shard is".to_owned(),
        count => format!("{count} shards are"),
    };
    format!("{count} not finished; to finish, run:{}", missing.iter().map(command).collect::<String>())
}
