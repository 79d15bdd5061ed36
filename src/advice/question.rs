//! What the user asks of `tune`, and the steps that answer it.
//!
//! [`Question::new`] checks the goals and the options without simulating anything.
//! [`Question::answer`] then searches for a setting, and tries it in longer runs.

use hbsim_base::config::{Assignment, Document, InputFiles};
use hbsim_base::error::Error;
use hbsim_base::units::{short_duration, short_number};
use hbsim_sim::cell::CellResult;
use hbsim_sim::scenario::{Scenario, full_path, main_key};

use super::answer::Advice;
use super::cascade::CascadeRisk;
use super::count::{Count, FollowUpSweep};
use super::goals::Goals;
use super::recommendation::tune;
use super::review::{Reviewer, Steps};
use super::trials::Trials;
use super::{restrictions, stalls};
use crate::analysis::settings::Settings;

/// Trials that wait for fewer heartbeats than this are never refused. The timeouts of the presets
/// cover up to 600.
const MANY_HEARTBEATS: f64 = 1000.0;
/// With even more heartbeats, a table of faults is refused if it needs more messages than this,
/// because it would take minutes.
const MOST_MESSAGES: f64 = 5e8;
/// On the fast path, about this many times more messages take as long.
const FAST_PATH_SPEEDUP: f64 = 4.0;

/// The settings that may be tried, and the goals.
pub(crate) struct Question {
    pub settings: Settings,
    /// A wider choice, which ignores `--keep` and includes settings with warnings.
    unrestricted: Settings,
    pub goals: Goals,
}

impl Question {
    /// `set`, `keep` and `over` are the options of these names. The document already has the
    /// changes of `set`, whose keys must be full paths.
    pub(crate) fn new(
        document: Document,
        files: InputFiles,
        set: &[Assignment],
        mut goals: Goals,
        keep: &[String],
        over: &[Assignment],
    ) -> Result<Question, Error> {
        if goals.count() == 0 && !(over.is_empty() && keep.is_empty()) {
            let help = "add a goal such as --detect 30s, or review one setting with --set";
            return Err(
                Error::invalid("--keep and --over have no effect without a goal").with_help(help)
            );
        }

        let mut settings = Settings::of(document.clone(), files)?;
        let topology = &settings.current.topology;
        if topology.own_timeout().is_some() && goals.count() > 0 && over.is_empty() {
            let kind = topology.kind();
            let reason = format!("tune does not know which setting of {kind} is its timeout");
            let help =
                "name it with --over topology.KEY=2s..20s, or leave out the goals for a review";
            return Err(Error::invalid(reason).with_help(help));
        }

        goals.adapt_to(&settings.current)?;
        check_length_of_trials(&settings.current, &goals)?;
        for change in set {
            settings.adapt_to_override(&change.key);
        }

        let mut unrestricted = settings.clone();
        unrestricted.allows_warnings = true;
        let full_key = |key: &str| match full_path(&document, key) {
            Ok(path) => Ok(path),
            // Fall back on hbsim's own key, for which a parameter of the real system may stand.
            Err(reason) => main_key(key).map(str::to_owned).ok_or(Error::invalid(reason)),
        };
        for key in keep {
            restrictions::keep(&mut settings, &full_key(key)?)?;
        }
        for choice in over {
            let choice = Assignment::new(&full_key(&choice.key)?, &choice.value);
            restrictions::restrict(&mut settings, &choice)?;
            restrictions::restrict(&mut unrestricted, &choice)?;
        }
        Ok(Question { settings, unrestricted, goals })
    }

    /// Chooses a setting, and counts its false positives. The caller provides two things that only
    /// `commands` can do: `plain_runs` simulates and stores ordinary runs of a scenario, and
    /// `command_of_sweep` writes the command line of the follow-up sweep.
    pub(crate) fn answer<S: Steps>(
        &self,
        steps: &mut S,
        plain_runs: impl FnOnce(&mut S, &Scenario) -> Result<CellResult, Error>,
        command_of_sweep: impl FnOnce(FollowUpSweep) -> String,
    ) -> Result<Advice, Error> {
        let mut reviewer = Reviewer::new(&self.settings, &self.goals, steps);
        let tuning = tune(&mut reviewer, &self.unrestricted)?;
        let chosen = &tuning.chosen;
        let scenario = self.settings.scenario_with(&chosen.setting.assignments)?;

        let cascade = steps.step(&scenario, |workers| {
            CascadeRisk::find(&scenario, chosen.detection.value, workers)
        })?;
        let count = Count::of(&plain_runs(steps, &scenario)?);
        let sweep_command =
            command_of_sweep(FollowUpSweep::of(&self.settings, &chosen.setting, &scenario, &count));

        Ok(Advice {
            tuning,
            scenario,
            count,
            sweep_command,
            cascade,
            assumes_worse_stall: stalls::leaves_stalls_open(&self.settings),
            has_values_from_user: self.settings.has_values_from_user(),
            curves: Vec::new(),
            other_timeouts: Vec::new(),
        })
    }
}

/// Refuses a question whose answer would take minutes or hours. Each trial must wait for the
/// timeout, or for the fault that is to be survived, and that wait can cover very many heartbeats.
fn check_length_of_trials(scenario: &Scenario, goals: &Goals) -> Result<(), Error> {
    let scale = scenario.time_scale();
    let longest_fault = goals.longest_fault().unwrap_or_default().seconds();
    let wait = scale.longest_timeout.max(longest_fault);
    let heartbeats = wait / scale.gap;

    let has_fast_path =
        scenario.topology_properties().speed.has_exchanges && scenario.restart_policy().is_none();
    let most_messages = MOST_MESSAGES * if has_fast_path { FAST_PATH_SPEEDUP } else { 1.0 };
    if heartbeats < MANY_HEARTBEATS || Trials::messages_of_table(scenario, wait) < most_messages {
        return Ok(());
    }

    let is_logged = goals.logged.iter().any(|goal| goal.length.seconds() == wait);
    let (what, remedy) = if longest_fault <= scale.longest_timeout {
        ("the time until a verdict", "shorten the timeout")
    } else if is_logged {
        ("the longest fault in the logs", "cut it out of the log")
    } else {
        ("the fault to survive", "choose a shorter one")
    };
    let reason = format!(
        "the trials would take too long: {what} is {}, so each must simulate {} heartbeats of \
         every node",
        short_duration(wait),
        short_number(heartbeats.round())
    );
    let fewer = if scenario.cluster().members > 1 { ", or try fewer --nodes" } else { "" };
    let help = format!("{remedy}, or lengthen the interval{fewer}; hbsim run has no such limit");
    Err(Error::invalid(reason).with_help(help))
}
