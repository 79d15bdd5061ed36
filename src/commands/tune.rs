//! `tune`: reviews an interval and a timeout, and recommends others if they miss a goal.

use super::{ConditionsInput, ScenarioInput, Workspace};
use crate::analysis::runner::{Plan, RunId, Runner};
use crate::analysis::sampling::{Effort, FaultSampler};
use crate::analysis::tuning::{
    CascadeRisk, Evaluator, GoalKind, Goals, Margin, Risks, Settings, SurvivalGoal, Tuning, tune,
};
use crate::answers::formats::Report;
use crate::answers::{RateBasis, tuning_report, write_tuning};
use crate::base::config::Assignment;
use crate::base::error::Error;
use crate::model::metrics::RunRecord;
use crate::model::scenario::{Scenario, built_in, full_path};

/// A rough extrapolation can be ten times too high. It must not change the one digit that is shown
/// of a rate.
const MAX_SHARE_EXTRAPOLATED: f64 = 0.3;
/// After a search, other conditions are only added if one rate takes at most this many seconds.
/// They take six times as long.
const MAX_COST_AFTER_SEARCH: f64 = 2.0;

pub(super) struct TuneCommand {
    input: ScenarioInput,
    settings: Settings,
    /// The same without the limits of `--keep`, if there are any.
    unrestricted: Option<Settings>,
    goals: Goals,
}

impl TuneCommand {
    pub(super) fn prepare(
        input: &mut ScenarioInput,
        goals: Goals,
        keep: &[String],
        over: &[Assignment],
    ) -> Result<TuneCommand, Error> {
        goals.check(!over.is_empty() || !keep.is_empty())?;
        let (mut document, files) = (input.document()?, input.input_files());
        let scenario = Scenario::read(&document, files.clone())?;
        let is_asked_for =
            input.conditions.is_some() || input.set.iter().any(|set| set.key == "conditions");
        if !is_asked_for && scenario.conditions.is_none_or(|conditions| conditions.name == "quiet")
        {
            // Unlike with --in, latency and packet loss that the scenario states itself stay.
            document.set("conditions=zone")?;
        }
        let in_full = |short: &Assignment| {
            Ok(Assignment::new(
                &full_path(&document, &short.key).map_err(Error::invalid)?,
                &short.value,
            ))
        };
        let [sets, over] = [&input.set[..], over]
            .map(|all| all.iter().map(in_full).collect::<Result<Vec<_>, Error>>());
        let (sets, over) = (sets?, over?);
        let keep = keep.iter().map(|key| full_path(&document, key).map_err(Error::invalid));
        let keep = keep.collect::<Result<Vec<_>, _>>()?;
        let mut all = Settings::of(document, files)?;
        sets.iter().for_each(|set| all.follow(&set.key));
        check_claim(&goals, &all.current)?;
        let goals = Goals {
            margin: if all.current.is_measured() { Margin::Small } else { goals.margin },
            ..goals
        };
        let mut settings = all.clone();
        keep.iter().try_for_each(|key| settings.keep(key))?;
        over.iter().try_for_each(|choice| settings.restrict(choice))?;
        input.files = scenario.files;
        let unrestricted = (!keep.is_empty() && over.is_empty()).then_some(all);
        Ok(TuneCommand { input: input.clone(), settings, unrestricted, goals })
    }

    pub(super) fn warnings(&self) -> Vec<String> {
        self.settings.current.replaced.clone()
    }

    pub(super) fn execute(&self, workspace: &mut Workspace) -> Result<Report, Error> {
        let mut steps = Steps { workspace, count: 0 };
        let mut tuning = tune(&self.settings, self.unrestricted.as_ref(), self.goals, &mut steps)?;
        self.add_other_conditions(&mut tuning, &mut steps)?;
        let (scenario, detection_s) = (&tuning.scenario, tuning.chosen.detection.time.value);
        if CascadeRisk::applies_to(scenario) && detection_s.is_finite() {
            let id = RunId { combination: steps.count + 1, run: 0 };
            tuning.cascade = workspace.sample(id, scenario, |control| {
                CascadeRisk::find(scenario, detection_s, control)
            })?;
        }
        workspace.check_interrupted()?;
        let report = tuning_report(&tuning);
        if let Some(folder) = &workspace.folder {
            write_tuning(folder, &tuning, &report)?;
        }
        Ok(report)
    }

    /// Adds what the same command would say with another `--in`, unless the conditions are the
    /// user's own, or that takes too long. Two answers, or an option with its warnings, leave no
    /// room for it.
    fn add_other_conditions(
        &self,
        tuning: &mut Tuning,
        steps: &mut Steps<'_>,
    ) -> Result<(), Error> {
        let own = tuning.scenario.conditions.as_ref().map_or("", |conditions| &conditions.name);
        let has_two_answers =
            tuning.for_stall.as_ref().is_some_and(|other| !other.setting.assignments.is_empty());
        let misses_rate = tuning.chosen.meets(GoalKind::FalsePositives, &self.goals) == Some(false);
        if !(tuning.meets_goals() || misses_rate)
            || tuning.chosen.risks.is_expensive()
            || self.goals.count() > 0 && tuning.chosen.risks.cost > MAX_COST_AFTER_SEARCH
            || tuning.is_cut_short
            || tuning.excluded.is_some()
            || has_two_answers && self.goals.false_positives.is_none()
            || built_in::find_conditions(own).is_none()
        {
            return Ok(());
        }
        for name in ["rack", "zone", "busy", "wan"].into_iter().filter(|name| *name != own) {
            let mut input = self.input.clone();
            input.conditions = Some(ConditionsInput::BuiltIn(name.to_owned()));
            input.set.retain(|set| !set.key.starts_with("conditions"));
            let changed =
                |document| self.settings.read(&document, &tuning.chosen.setting.assignments);
            // A value of --set may only fit the scenario's own network.
            let Ok(scenario) = input.document().and_then(changed) else { continue };
            let mut rate = steps.risks(&scenario, Effort::VALUE_ONLY)?.false_positives;
            let is_shown = rate.in_days(1.0).value >= RateBasis::Estimated.lowest_per_day();
            if is_shown && rate.extrapolated_per_s > MAX_SHARE_EXTRAPOLATED * rate.per_s.value {
                rate =
                    steps.risks(&scenario, Effort { proof: 0.0, ..Effort::FULL })?.false_positives;
            }
            tuning.elsewhere.push((name, rate));
        }
        Ok(())
    }
}

/// Returns an error if a goal asks for fewer false positives than estimates can show.
fn check_claim(goals: &Goals, scenario: &Scenario) -> Result<(), Error> {
    let (Some(goal), basis @ RateBasis::Estimated) =
        (goals.false_positives, RateBasis::of(scenario))
    else {
        return Ok(());
    };
    if 86_400.0 * goal.limit / goal.unit_factor(scenario.cluster().members)
        >= basis.lowest_per_day()
    {
        return Ok(());
    }
    let reason = format!(
        "the goal {goal} is less than one false positive in {} years, which estimated fault \
         frequencies cannot show",
        basis.longest_years()
    );
    Err(Error::invalid(reason)
        .with_help("use a goal of at least 0.1/year, or name the longest fault to survive"))
}

/// Simulates for the search. Each step is stored under its number, so that a search can be resumed.
struct Steps<'a> {
    workspace: &'a mut Workspace,
    count: u32,
}

impl Evaluator for Steps<'_> {
    fn runs(&mut self, scenario: Scenario) -> Result<Vec<RunRecord>, Error> {
        self.count += 1;
        let plan = Plan::of_step(self.count, vec![scenario]);
        self.workspace.simulate(Runner { samples_faults: false, ..Runner::new(&plan) }, &mut [])?;
        Ok(self.workspace.result(&plan, 0)?.records)
    }

    fn risks(&mut self, scenario: &Scenario, effort: Effort) -> Result<Risks, Error> {
        self.count += 1;
        self.workspace.sample(RunId { combination: self.count, run: 0 }, scenario, |control| {
            Risks::of(FaultSampler::new(scenario, effort, control))
        })
    }

    fn survives(&mut self, scenario: &Scenario, goal: SurvivalGoal) -> Result<bool, Error> {
        self.count += 1;
        self.workspace.sample(RunId { combination: self.count, run: 0 }, scenario, |control| {
            FaultSampler::new(scenario, Effort::FULL, control)
                .survives(goal.disturbance, goal.length.seconds())
        })
    }
}
