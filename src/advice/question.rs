//! What the user asks, and the steps that answer it.

use hbsim_base::config::{Assignment, Document, InputFiles};
use hbsim_base::error::Error;
use hbsim_base::units::{short_duration, short_number};
use hbsim_sim::cell::CellResult;
use hbsim_sim::scenario::{Scenario, full_path, main_key};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::answer::{Advice, HarmCurve, OtherTimeout};
use super::cascade::CascadeRisk;
use super::count::{Count, FollowUpSweep};
use super::goals::Goals;
use super::node_fault::NodeFault;
use super::recommendation::tune;
use super::review::{Reviewer, Steps};
use super::trials::survival::{self, KnownLengths};
use super::trials::{Effort, Trials};
use super::workers::Workers;
use super::{other_timeouts, restrictions, stalls};
use crate::analysis::settings::Settings;

/// The chart of the trade-off has these multiples of the timeout. People rarely change it by more.
const OTHER_TIMEOUTS: [f64; 4] = [0.5, 0.75, 1.5, 2.0];
/// Trials that wait for fewer heartbeats than this are never refused. The timeouts of the presets
/// cover up to 600.
const MANY_HEARTBEATS: f64 = 1000.0;
/// With even more heartbeats, a table of faults is refused if it needs more messages than this,
/// because it would take minutes.
const MOST_MESSAGES: f64 = 5e8;
/// On the fast path, about this many times more messages take as long.
const WITH_FAST_PATH: f64 = 4.0;

/// The settings that may be tried, and the goals.
pub(crate) struct Question {
    settings: Settings,
    /// A wider choice, which ignores `--keep` and includes settings with warnings.
    unrestricted: Settings,
    goals: Goals,
}

impl Question {
    /// The document already has the changes of `set`, whose keys are full paths.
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

        goals.margin = Goals::margin_for(&settings.current);
        goals.check_faults_of(&settings.current)?;
        goals.add_logs_of(&settings.current);
        check_length_of_trials(&settings.current, &goals)?;
        for change in set {
            settings.adapt_to_override(&change.key);
        }

        let mut unrestricted = settings.clone();
        unrestricted.allows_warnings = true;
        let full_key = |key: &str| match full_path(&document, key) {
            Ok(path) => Ok(path),
            // The search finds the setting of a real system that stands for this key.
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

    /// The scenario with its current settings.
    pub(crate) fn scenario(&self) -> &Scenario {
        &self.settings.current
    }

    /// Chooses a setting, and counts its false positives. The caller provides two things that only
    /// `commands` can do: `plain_runs` simulates and stores ordinary runs of a scenario, and
    /// `sweep_command` writes the command line of the follow-up sweep.
    pub(crate) fn answer<S: Steps>(
        &self,
        steps: &mut S,
        plain_runs: impl FnOnce(&mut S, &Scenario) -> Result<CellResult, Error>,
        sweep_command: impl FnOnce(FollowUpSweep) -> String,
    ) -> Result<Advice, Error> {
        let mut reviewer = Reviewer::new(&self.settings, &self.goals, steps);
        let tuning = tune(&mut reviewer, &self.unrestricted)?;
        let chosen = &tuning.chosen;
        let scenario = self.settings.with(&chosen.setting.assignments)?;

        let cascade = steps.step(&scenario, |workers| {
            CascadeRisk::find(&scenario, chosen.detection.value, workers)
        })?;
        let count = Count::of(&plain_runs(steps, &scenario)?);
        let sweep =
            sweep_command(FollowUpSweep::of(&self.settings, &chosen.setting, &scenario, &count));

        Ok(Advice {
            tuning,
            scenario,
            count,
            sweep,
            cascade,
            assumes_worse_stall: stalls::leaves_stalls_open(&self.settings),
            has_chosen_values: self.settings.has_chosen_values(),
            curves: Vec::new(),
            other_timeouts: Vec::new(),
        })
    }

    /// Tries faults that are longer than the survived ones.
    pub(crate) fn harm_curves(
        &self,
        advice: &Advice,
        workers: Workers<'_>,
    ) -> Result<Vec<HarmCurve>, Error> {
        let review = &advice.tuning.chosen;
        let mut curves = Vec::new();
        for (&fault, &survived) in &review.longest_survived {
            if survived.is_finite() {
                let scenario = stalls::worse_case(&self.settings, &review.setting, fault)?;
                let mut trials = Trials::new(&scenario, Effort::ROUGH, workers);
                let points = survival::harm_by_length(&mut trials, fault, survived)?;
                curves.push(HarmCurve { fault, points });
            }
        }
        Ok(curves)
    }

    /// Tries shorter and longer timeouts than the chosen one.
    pub(crate) fn other_timeouts(
        &self,
        advice: &Advice,
        workers: Workers<'_>,
    ) -> Result<Vec<OtherTimeout>, Error> {
        let mut steps = UnstoredSteps(workers);
        let mut reviewer = Reviewer::new(&self.settings, &self.goals, &mut steps);
        let mut others = Vec::new();
        let chosen = &advice.tuning.chosen.setting;
        for setting in other_timeouts::around(&self.settings, chosen, &OTHER_TIMEOUTS) {
            // A cluster that does not work can seem fast, and safe from further harm.
            if reviewer.breakdown(&setting, Effort::ROUGH)?.is_some() {
                continue;
            }
            let detection = reviewer.detection(&setting, Effort::ROUGH, NodeFault::DeadMachine)?;

            let scenario = self.settings.with(&setting.assignments)?;
            let mut trials = Trials::new(&scenario, Effort::ROUGH, workers);
            let mut survived = Vec::new();
            for fault in OtherTimeout::FAULTS {
                let known = KnownLengths::default();
                survived.push(survival::longest_survived(&mut trials, fault, known)?);
            }
            others.push(OtherTimeout { setting, detection: detection.time.value, survived });
        }
        Ok(others)
    }
}

/// Refuses a question whose answer would take minutes or hours. Each trial must wait for the
/// timeout, or for the fault that is to be survived, and that wait can cover very many heartbeats.
fn check_length_of_trials(scenario: &Scenario, goals: &Goals) -> Result<(), Error> {
    let scale = scenario.time_scale();
    let fault = goals.longest_fault().unwrap_or_default().seconds();
    let wait = scale.longest_timeout.max(fault);
    let heartbeats = wait / scale.gap;

    let has_fast_path =
        scenario.topology_properties().speed.has_exchanges && scenario.restart_policy().is_none();
    let most_messages = MOST_MESSAGES * if has_fast_path { WITH_FAST_PATH } else { 1.0 };
    if heartbeats < MANY_HEARTBEATS || Trials::messages_of_table(scenario, wait) < most_messages {
        return Ok(());
    }

    let is_logged = goals.logged.iter().any(|goal| goal.length.seconds() == wait);
    let (what, remedy) = if fault <= scale.longest_timeout {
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

/// Steps whose results are not stored. Charts use them, because a report can add charts to
/// finished results, which are read-only.
struct UnstoredSteps<'a>(Workers<'a>);

impl Steps for UnstoredSteps<'_> {
    fn step<T: Serialize + DeserializeOwned>(
        &mut self,
        _: &Scenario,
        simulate: impl FnOnce(Workers<'_>) -> Result<T, Error>,
    ) -> Result<T, Error> {
        simulate(self.0)
    }
}
