//! Lets a workspace write its runs and its tables to the disk.
//!
//! With `--out results`, each finished run is first added to the file `results.journal`, from which
//! `--resume` can continue. At the end, the runs move into the folder `results`, and the journal is
//! deleted. The folder also gets a *manifest*, which says how and when the results were made.
//!
//! With `--out summary.csv`, there is only the journal. The caller writes the CSV file.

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

/// Whether `--out` names a file for the summary, instead of a folder.
pub(crate) fn is_csv_file(out: &Path) -> bool {
    out.to_string_lossy().to_ascii_lowercase().ends_with(".csv")
}

/// Where an experiment is stored.
pub(crate) struct Store<'a> {
    pub experiment: &'a Experiment,
    /// The value of `--out`: a folder, or a CSV file.
    pub out: &'a Path,
    /// Whether to continue an interrupted command.
    pub resume: bool,
    /// Whether to replace the results of another experiment.
    pub replace: bool,
    pub started: Instant,
    /// Tells the user at once why a command waits, or repeats runs.
    pub notify: fn(String),
}

/// What the folder already contains.
enum EarlierResults {
    Nothing,
    SameExperiment(Journal),
    OtherExperiment { difference: String },
}

impl Store<'_> {
    /// Opens the folder and its journal, so that errors are reported before the simulation.
    /// `inputs` are the files and folders that the command reads.
    pub(crate) fn open(&self, workspace: &mut Workspace, inputs: &[PathBuf]) -> Result<(), Error> {
        let mut journal_name = self.out.file_name().unwrap_or_default().to_os_string();
        journal_name.push(".journal");
        if !is_csv_file(self.out) {
            workspace.folder = Some(ResultsFolder::create(self.out, inputs)?);
        }
        self.open_journal(workspace, &self.out.with_file_name(journal_name), Shard::ALL)?;

        match self.earlier_results() {
            // Finished results are not simulated again.
            EarlierResults::SameExperiment(mut runs) if self.resume => {
                workspace.journal.import(&mut runs)
            }
            earlier => self.check_may_replace(earlier),
        }
    }

    /// Opens only the file for the runs of a shard.
    pub(crate) fn open_part(&self, workspace: &mut Workspace, shard: Shard) -> Result<(), Error> {
        self.open_journal(
            workspace,
            &self.out.join(format!("{}-of-{}.part", shard.number, shard.count)),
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

        let mut has_notified = false;
        workspace.journal = loop {
            if let Some(journal) = Journal::open_unless_locked(path, self.experiment, shard)? {
                break journal;
            }
            if !has_notified {
                has_notified = true;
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

    /// Checks that the results could be written, by creating their temporary folder and dropping it
    /// again. `inputs` are the files and folders that the command reads.
    pub(crate) fn check_writable(&self, inputs: &[PathBuf]) -> Result<(), Error> {
        drop(ResultsFolder::create(self.out, inputs)?);
        self.check_may_replace(self.earlier_results())
    }

    fn earlier_results(&self) -> EarlierResults {
        let records = self.out.join(RECORDS);
        if !records.is_file() {
            return EarlierResults::Nothing;
        }
        let Ok(Some(stored)) = Journal::read(&records) else {
            let difference = "its records cannot be read".to_owned();
            return EarlierResults::OtherExperiment { difference };
        };
        match self.experiment.difference(&stored.experiment) {
            None => EarlierResults::SameExperiment(stored.journal),
            Some(difference) => EarlierResults::OtherExperiment { difference },
        }
    }

    /// The results of another experiment are only replaced with `--replace`.
    fn check_may_replace(&self, earlier: EarlierResults) -> Result<(), Error> {
        match earlier {
            EarlierResults::OtherExperiment { difference } if !self.replace => {
                let reason = format!("it holds those of another experiment: {difference}");
                Err(Error::system(format!("cannot write results to {}: {reason}", shown(self.out)))
                    .with_help("use another folder, or --replace"))
            }
            _ => Ok(()),
        }
    }

    /// Adds the runs and the manifest to the folder, and gives it its final name. Also deletes the
    /// journal, which is all there is to do for a CSV file.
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
        workspace.add_to_manifest("threads", workspace.most_threads_used as i64);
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
