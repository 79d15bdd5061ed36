//! What a setting delivers. Everything is simulated, and nothing twice.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::detection::{self, Detection};
use super::goals::{GoalKind, Goals, SurvivalGoal};
use super::settings::{Setting, Settings};
use crate::analysis::sampling::{Effort, FaultSampler};
use crate::base::error::Error;
use crate::base::statistics::Bounds;
use crate::base::units::time::Span;
use crate::model::metrics::{Disturbance, LongTermRate, Metric, RunRecord, Survival};
use crate::model::scenario::Scenario;

/// The first election can take several timeouts.
const TIMEOUTS_TO_SETTLE: f64 = 4.0;
/// With this many heartbeats of each node, one more or less changes the messages by a third of a
/// percent.
const BASELINE_HEARTBEATS: f64 = 300.0;
/// A rough count is rarely this many times too high, however wide its interval is. So a setting
/// that misses a goal by more only gets the full effort if it is the nearest.
const ROUGH_ERROR: f64 = 3.0;
/// A first look that takes this many estimated seconds is most of the full effort.
const SLOW_FIRST_LOOK: f64 = 0.25;
/// With this many heartbeats in a timeout, chance losses no longer matter.
pub(super) const PLENTY_OF_HEARTBEATS: f64 = 10.0;

/// Simulates for a search.
pub(crate) trait Evaluator {
    /// All runs of a scenario.
    fn runs(&mut self, scenario: Scenario) -> Result<Vec<RunRecord>, Error>;

    /// What fault sampling shows.
    fn risks(&mut self, scenario: &Scenario, effort: Effort) -> Result<Risks, Error>;

    /// Roughly whether every node survives what a goal names.
    fn survives(&mut self, scenario: &Scenario, goal: SurvivalGoal) -> Result<bool, Error>;
}

/// Whether results are precise enough for a recommendation. The limits of rough ones hold too, but
/// are wider.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Precision {
    Rough,
    Full,
}

/// What faults do to living nodes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Risks {
    pub false_positives: LongTermRate,
    pub survival: Survival,
    /// The estimated CPU time that it took, in seconds.
    pub cost: f64,
    /// The part of it that no lower effort could save.
    first_look: f64,
}

impl Risks {
    /// Samples the faults.
    pub(crate) fn of(mut sampler: FaultSampler<'_>) -> Result<Risks, Error> {
        let (false_positives, survival) = (sampler.rate()?, sampler.survival()?);
        Ok(Risks {
            false_positives,
            survival,
            cost: sampler.spent(),
            first_look: sampler.first_look,
        })
    }

    /// Whether a search should sample as few settings as it can.
    pub(crate) fn is_expensive(&self) -> bool {
        /// Users wait for a search of a few steps that take this many seconds, but not for a dozen.
        const SLOW: f64 = 10.0;
        self.cost > SLOW
    }
}

/// What the cluster does without faults.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Baseline {
    pub messages_per_s: f64,
    pub bytes_per_s: f64,
    /// The share of the time without a leader.
    pub leaderless: f64,
    /// The share of the time in which a node is marked down.
    pub marked_down: f64,
}

impl Baseline {
    /// Whether the cluster works at all. Otherwise a fault finds nothing to harm, and seems to be
    /// survived.
    pub(crate) fn works(&self) -> bool {
        /// Heavy packet loss costs a working cluster a few percent of its time. The rate of false
        /// positives shows that.
        const TOLERATED_SHARE_LOST: f64 = 0.05;
        self.leaderless.max(self.marked_down) < TOLERATED_SHARE_LOST
    }
}

/// A setting with what it delivers.
#[derive(Clone, Debug)]
pub(crate) struct Candidate {
    pub setting: Setting,
    pub detection: Detection,
    pub risks: Risks,
    pub baseline: Baseline,
}

impl Candidate {
    /// The false positives in the unit of the goal.
    pub(crate) fn false_positives(&self, goals: &Goals) -> Bounds {
        let rate = &self.risks.false_positives;
        rate.per_s.times(goals.rate_or_default().unit_factor(rate.members))
    }

    /// Whether it is shown to meet a goal; `None` if there is no such goal. A cluster that does not
    /// work meets none.
    pub(crate) fn meets(&self, kind: GoalKind, goals: &Goals) -> Option<bool> {
        let is_within_limit = match kind {
            GoalKind::Detection => self.detection.time.high < goals.detection?.limit.seconds(),
            GoalKind::FalsePositives => {
                self.false_positives(goals).high < goals.false_positives?.limit
            }
            GoalKind::Survival => {
                let SurvivalGoal { disturbance, length } = goals.survival?;
                self.risks.survival.of(disturbance) >= length.seconds()
            }
            GoalKind::Messages => goals.messages?.allows(self.baseline.messages_per_s),
        };
        Some(is_within_limit && self.baseline.works())
    }

    /// Whether it stays far enough from the goals for times.
    pub(crate) fn has_margin(&self, goals: &Goals) -> bool {
        let survival = goals.survival_with_margin();
        (goals.detection.is_none()
            || self.detection.time.high < goals.detection_limit_with_margin())
            && self.meets(GoalKind::Survival, &Goals { survival, ..*goals }) != Some(false)
    }

    /// The goals that it is not shown to meet.
    pub(crate) fn misses(&self, goals: &Goals) -> Vec<GoalKind> {
        GoalKind::ALL.into_iter().filter(|kind| self.meets(*kind, goals) == Some(false)).collect()
    }
}

/// Has settings simulated, and remembers the results by their assignments.
pub(super) struct Assessor<'a> {
    settings: &'a Settings,
    /// The goal for survival can change during a search. Results depend on the others.
    pub goals: Goals,
    evaluator: &'a mut dyn Evaluator,
    detections: BTreeMap<Vec<String>, Detection>,
    risks: BTreeMap<(Vec<String>, Precision), Risks>,
    survivals: BTreeMap<(Vec<String>, SurvivalGoal), bool>,
    baselines: BTreeMap<Vec<String>, Baseline>,
}

impl<'a> Assessor<'a> {
    pub(super) fn new(
        settings: &'a Settings,
        goals: Goals,
        evaluator: &'a mut dyn Evaluator,
    ) -> Assessor<'a> {
        let (detections, risks, survivals, baselines) = Default::default();
        Assessor { settings, goals, evaluator, detections, risks, survivals, baselines }
    }

    /// The setting that the scenario has.
    pub(super) fn current(&self) -> Result<Setting, Error> {
        self.settings.unchanged()
    }

    pub(super) fn candidate(&mut self, setting: &Setting) -> Result<Candidate, Error> {
        self.candidate_with(setting, Precision::Full)
    }

    pub(super) fn candidate_with(
        &mut self,
        setting: &Setting,
        precision: Precision,
    ) -> Result<Candidate, Error> {
        let (detection, mut risks) = (self.detection(setting)?, self.risks(setting, precision)?);
        let baseline = self.baseline(setting)?;
        if !baseline.works() {
            risks.survival = Survival::default();
        }
        Ok(Candidate { setting: setting.clone(), detection, risks, baseline })
    }

    pub(super) fn detection(&mut self, setting: &Setting) -> Result<Detection, Error> {
        remembered(&mut self.detections, setting.assignments.clone(), || {
            detection::simulate(self.settings, setting, &self.goals, self.evaluator)
        })
    }

    /// Whether the search for a rate has taken so long that it should end with what it has.
    pub(super) fn has_spent_enough(&self) -> bool {
        /// In estimated seconds of CPU time. With the rest of an answer, that is about a minute.
        const BUDGET: f64 = 10.0;
        let costs = self
            .risks
            .values()
            .map(|risks| risks.cost)
            .chain(self.detections.values().map(|one| one.cost));
        self.goals.false_positives.is_some() && costs.sum::<f64>() > BUDGET
    }

    /// The false positives per second that the goal allows.
    fn rate_limit(&self) -> Option<f64> {
        let goal = self.goals.false_positives?;
        Some(goal.limit / goal.unit_factor(self.settings.current.cluster().members))
    }

    fn risks(&mut self, setting: &Setting, precision: Precision) -> Result<Risks, Error> {
        let limit = self.rate_limit();
        // In a large cluster, even the fewest runs take long, so a rough result is hardly faster.
        // With a goal for the detection time, most settings would need the full one after it.
        let is_slow = self.risks.get(&(Vec::new(), Precision::Full)).is_some_and(|current| {
            current.is_expensive()
                || self.goals.detection.is_some() && current.first_look > SLOW_FIRST_LOOK
        });
        let is_known = self.risks.contains_key(&(setting.assignments.clone(), Precision::Full));
        let precision = if is_slow || is_known { Precision::Full } else { precision };
        let effort = match precision {
            Precision::Full => Effort::FULL,
            Precision::Rough => Effort::ROUGH,
        };
        remembered(&mut self.risks, (setting.assignments.clone(), precision), || {
            self.evaluator
                .risks(&self.settings.with(&setting.assignments)?, Effort { limit, ..effort })
        })
    }

    fn survives(&mut self, setting: &Setting, goal: SurvivalGoal) -> Result<bool, Error> {
        remembered(&mut self.survivals, (setting.assignments.clone(), goal), || {
            let scale = setting.scenario.time_scale();
            let is_possible = goal.disturbance == Some(Disturbance::Stall)
                || goal.length.seconds() < scale.longest_timeout + scale.gap;
            Ok(is_possible
                && self.evaluator.survives(&self.settings.with(&setting.assignments)?, goal)?)
        })
    }

    fn baseline(&mut self, setting: &Setting) -> Result<Baseline, Error> {
        remembered(&mut self.baselines, setting.assignments.clone(), || {
            let scale = setting.scenario.time_scale();
            let warmup = Span::from_seconds(TIMEOUTS_TO_SETTLE * scale.longest_timeout + scale.gap);
            let duration = warmup + Span::from_seconds(BASELINE_HEARTBEATS * scale.gap);
            let scenario = self.settings.with(&setting.assignments)?;
            let without_faults =
                Scenario { faults: Vec::new(), replications: 1, warmup, duration, ..scenario };
            let run = &self.evaluator.runs(without_faults)?[0];
            let [messages_per_s, bytes_per_s] =
                [run.sent(), run.traffic.bytes].map(|sum| sum as f64 / run.counted_s);
            // One node that is always marked down would hardly show in the average of many.
            let nodes = Some(run.outcome.stuck_down)
                .filter(|stuck| *stuck > 0)
                .unwrap_or(self.settings.current.watched_nodes().into());
            let marked_down =
                (run.outcome.false_downtime_nanos as f64 / 1e9 / (nodes as f64 * run.counted_s))
                    .min(1.0);
            let leaderless = Metric::Leaderless.total_in(run) / run.counted_s;
            Ok(Baseline { messages_per_s, bytes_per_s, leaderless, marked_down })
        })
    }

    /// Whether it meets the goal for messages, or there is none.
    pub(super) fn is_cheap(&mut self, setting: &Setting) -> Result<bool, Error> {
        let Some(goal) = self.goals.messages else { return Ok(true) };
        Ok(goal.allows(self.baseline(setting)?.messages_per_s))
    }

    /// Roughly by which factor it misses the goals for false positives and survival. Up to 1, it
    /// seems to meet them.
    pub(super) fn shortfall(&mut self, setting: &Setting) -> Result<Bounds, Error> {
        let mut factor = Bounds { low: 0.0, value: 0.0, high: 0.0 };
        if let Some(limit) = self.rate_limit() {
            let LongTermRate { mut per_s, mut extrapolated_per_s, .. } =
                self.risks(setting, Precision::Rough)?.false_positives;
            // A rough extrapolation over so many heartbeats is far too high. The full one comes
            // before any recommendation.
            if setting.scenario.time_scale().heartbeats >= PLENTY_OF_HEARTBEATS {
                (per_s.value, extrapolated_per_s) = (per_s.value - extrapolated_per_s, 0.0);
                per_s.high = per_s.value;
            }
            per_s.low = per_s.low.max((per_s.value - extrapolated_per_s) / ROUGH_ERROR);
            factor = per_s.times(1.0 / limit);
        }
        if let Some(goal) = self.goals.survival {
            let needed = match self.survives(setting, goal)? {
                true => 0.0,
                false => 1.0 + goal.length.seconds() / setting.scenario.time_scale().timeout,
            };
            let [low, value, high] =
                [factor.low, factor.value, factor.high].map(|end| end.max(needed));
            factor = Bounds { low, value, high };
        }
        Ok(factor)
    }

    /// Whether it is shown to meet all goals except that for the detection time.
    pub(super) fn is_safe(&mut self, setting: &Setting) -> Result<bool, Error> {
        let may_be_safe = self.baseline(setting)?.works()
            && self.is_cheap(setting)?
            && self.shortfall(setting)?.low <= 1.0;
        let is_about_faults = self.goals.false_positives.is_some() || self.goals.survival.is_some();
        Ok(may_be_safe
            && (!is_about_faults
                || self
                    .candidate(setting)?
                    .misses(&Goals { detection: None, ..self.goals })
                    .is_empty()))
    }
}

fn remembered<K: Ord, T: Clone>(
    known: &mut BTreeMap<K, T>,
    key: K,
    simulate: impl FnOnce() -> Result<T, Error>,
) -> Result<T, Error> {
    match known.get(&key) {
        Some(result) => Ok(result.clone()),
        None => Ok(known.entry(key).or_insert(simulate()?).clone()),
    }
}
