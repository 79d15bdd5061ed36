//! Lets a workspace write its runs and its tables to the disk.
//!
//! With `--out results`, each finished run is first added to the file `results.journal`, from which
//! `--resume` can continue. At the end, the runs move into the folder `results`, and the journal is
//! deleted. The folder also gets a *manifest*, which says how and when the results were made.

#![allow(
    clippy::disallowed_types,
    reason = "the manifest contains the time and the duration; results do not depend on them"
)]

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime};

use hbsim_base::error::Error;
use hbsim_base::files::{ResultsFolder, shown};
use hbsim_sim::runner::{Journal, JournalHeader, Shard};

use super::RECORDS;
use crate::commands::{Experiment, Workspace};

/// The time between two attempts to open a journal that another process is writing.
const RETRY_INTERVAL: Duration = Duration::from_millis(200);

/// Whether `--out` names one file for the summary. Then only the journal is kept here.
pub(crate) fn is_single_table(out: &Path) -> bool {
    out.to_string_lossy().to_ascii_lowercase().ends_with(".csv")
}

/// Where an experiment is stored.
pub(crate) struct Store<'a> {
    pub experiment: &'a Experiment,
    pub folder: &'a Path,
    /// Whether to continue an interrupted command.
    pub resume: bool,
    /// Whether to replace the results of another experiment.
    pub replace: bool,
    pub started: Instant,
    /// Tells the user at once why a command waits, or repeats runs.
    pub notify: fn(String),
}

impl Store<'_> {
    /// Opens the folder and its journal, so that errors are reported before the simulation.
    /// `inputs` are the files and folders that the command reads.
    pub(crate) fn open(&self, workspace: &mut Workspace, inputs: &[PathBuf]) -> Result<(), Error> {
        let mut name = self.folder.file_name().unwrap_or_default().to_os_string();
        name.push(".journal");
        if !is_single_table(self.folder) {
            workspace.folder = Some(ResultsFolder::create(self.folder, inputs)?);
        }
        self.open_journal(workspace, &self.folder.with_file_name(name), Shard::ALL)?;

        match self.earlier_runs()? {
            // Finished results are not simulated again.
            Some(mut earlier) if self.resume => workspace.journal.import(&mut earlier),
            _ => Ok(()),
        }
    }

    /// Opens only the file for the runs of a shard.
    pub(crate) fn open_part(&self, workspace: &mut Workspace, shard: Shard) -> Result<(), Error> {
        self.open_journal(
            workspace,
            &self.folder.join(format!("{}-of-{}.part", shard.number, shard.count)),
            shard,
        )
    }

    /// If another process is writing the journal, waits until that ends.
    fn open_journal(
        &self,
        workspace: &mut Workspace,
        path: &Path,
        shard: Shard,
    ) -> Result<(), Error> {
        let name = shown(path);
        if path.exists() && !self.resume {
            return Err(Error::invalid(format!("{name} is left from an interrupted command"))
                .with_help("use --resume to continue, or delete the file to start again"));
        }

        let mut is_waiting = false;
        workspace.journal = loop {
            if let Some(journal) = Journal::open_unless_locked(path, self.experiment, shard)? {
                break journal;
            }
            if !is_waiting {
                is_waiting = true;
                (self.notify)(format!("another process is writing {name}; waiting until it ends"));
            }
            std::thread::sleep(RETRY_INTERVAL);
            workspace.check_interrupted()?;
        };

        let lost = workspace.journal.lost_bytes();
        if lost > 0 {
            (self.notify)(format!(
                "note: the last {lost} bytes of {name} are incomplete or damaged; their runs are \
                 repeated"
            ));
        }
        Ok(())
    }

    /// Only checks that the results could be written. `inputs` are the files and folders that the
    /// command reads.
    pub(crate) fn check(&self, inputs: &[PathBuf]) -> Result<(), Error> {
        ResultsFolder::create(self.folder, inputs)?;
        self.earlier_runs().map(drop)
    }

    /// The runs in the folder, if they belong to this experiment. Those of another one are only
    /// replaced with `--replace`.
    fn earlier_runs(&self) -> Result<Option<Journal>, Error> {
        let records = self.folder.join(RECORDS);
        if !records.is_file() {
            return Ok(None);
        }
        let difference = match Journal::read(&records) {
            Ok(Some(stored)) => match self.experiment.difference(&stored.experiment) {
                None => return Ok(Some(stored.journal)),
                Some(difference) => difference,
            },
            _ => "its records cannot be read".to_owned(),
        };

        if self.replace {
            return Ok(None);
        }
        let reason = format!("it holds those of another experiment: {difference}");
        Err(Error::system(format!("cannot write results to {}: {reason}", shown(self.folder)))
            .with_help("use another folder, or --replace"))
    }

    /// Adds the runs and the manifest to the folder, and puts it in its place.
    pub(crate) fn finish(&self, workspace: &mut Workspace) -> Result<(), Error> {
        let Some(folder) = workspace.folder.take() else {
            workspace.journal.delete();
            return Ok(());
        };
        workspace.journal.write_in_order(self.experiment, &mut folder.file(RECORDS)?)?;

        let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH);
        workspace.add_to_manifest("version", self.experiment.version.as_str());
        workspace.add_to_manifest("engine_revision", self.experiment.engine_revision);
        workspace.add_to_manifest("command", self.experiment.command());
        workspace.add_to_manifest("finished_unix_s", now.map_or(0, |age| age.as_secs() as i64));
        workspace.add_to_manifest("wall_s", self.started.elapsed().as_secs_f64());
        workspace.add_to_manifest("threads", workspace.threads as i64);
        workspace.add_to_manifest("events", workspace.control.progress().events as i64);
        workspace.add_to_manifest(
            "machine",
            format!("{} {}", std::env::consts::ARCH, std::env::consts::OS),
        );

        folder.finish(std::mem::take(&mut workspace.manifest))?;
        workspace.journal.delete();
        Ok(())
    }
}

#[cfg(test)]
mod tests;
