//! The answer of a job that is not finished, for the progress display and after Ctrl-C.
//!
//! If one setting has finished its first 5 runs and another its first 3, this is the answer of the
//! same job with `--replications 3`. It is made from the journal of finished runs.

use std::collections::BTreeMap;

use hbsim_base::units::counted;
use hbsim_report::Report;
use hbsim_sim::results::Metric;
use hbsim_sim::runner::{Journal, RunId};

use super::{Detail, Job, Request, Session, Workspace};
use crate::answers::setup::list_text;

/// A sentence names this many of the unfinished settings.
const MAX_NAMES: usize = 4;

pub(crate) struct AnswerSoFar {
    pub report: Report,
    /// How many runs of each setting the report is based on.
    pub runs: u32,
    /// The names of the settings without a finished run.
    unfinished: Vec<String>,
}

impl AnswerSoFar {
    /// `None` before the first run is finished, and for `tune`, whose trials are no answer yet.
    pub(crate) fn of(
        job: &Job,
        journal: &Journal,
        shown: &[Metric],
        detail: Detail,
        session: &Session,
    ) -> Option<AnswerSoFar> {
        let mut request = job.experiment.request.clone();
        if matches!(request, Request::Tune { .. }) {
            return None;
        }
        let runs = common_runs(journal.runs())?;
        for scenario in request.scenarios_mut() {
            scenario.replications = Some(runs);
        }

        let mut workspace = Workspace {
            journal: journal.reader(),
            is_read_only: true,
            unfinished: Some(Vec::new()),
            detail,
            shown_metrics: shown.to_vec(),
            ..Workspace::new(session)
        };
        let report = Job::prepare(request, session).ok()?.execute(&mut workspace).ok()?;
        Some(AnswerSoFar { report, runs, unfinished: workspace.unfinished? })
    }

    /// A sentence about the settings that the report lacks; empty if it has all.
    pub(crate) fn missing_settings_text(&self) -> String {
        if self.unfinished.is_empty() {
            return String::new();
        }
        let mut names = self.unfinished.clone();
        if names.len() > MAX_NAMES {
            let others = names.drain(MAX_NAMES..).count();
            names.push(counted(others as f64, "other setting"));
        }
        format!("There is no finished run of {}.", list_text(&names))
    }
}

/// The largest number n for which each setting has finished its first n runs. Settings that lack
/// even their first run do not count. `finished` must be sorted.
fn common_runs(finished: impl Iterator<Item = RunId>) -> Option<u32> {
    let mut counts = BTreeMap::new();
    for RunId { combination, run } in finished {
        let runs_without_gap = counts.entry(combination).or_insert(0);
        if run == *runs_without_gap {
            *runs_without_gap += 1;
        }
    }
    counts.into_values().filter(|count| *count > 0).min()
}

#[cfg(test)]
mod tests;
