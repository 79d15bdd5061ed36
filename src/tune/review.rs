//! Reviews a setting: fills in its row of the table, and compares that row with the goals.
//!
//! A *cell* of the table is one result of many trials, such as "a dead machine is detected within
//! 12 s" or "a pause of 8 s does no harm". Cells are expensive, so the [`Reviewer`] only simulates
//! those that are asked for, and none twice. `recommendation` asks for single cells
//! while it tries settings, and for a whole [`Review`] of each setting that the answer may show.

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::error::Error;
use hbsim_base::statistics::Bounds;
use hbsim_base::units::Span;
use hbsim_sim::scenario::{RecordedHarm, Scenario};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::evidence::{recorded_detection, recorded_limit};
use super::goals::{Goals, Margin, SurvivalGoal};
use super::node_fault::NodeFault;
use super::trials::detection::{self, Detection};
use super::trials::survival::{self, KnownLengths};
use super::trials::takeover::{self, Takeover};
use super::trials::{Baseline, Effort, Trials, logs};
use crate::search::settings::{Setting, Settings};
use crate::search::workers::Workers;

/// Crashes must always be detected. Other faults, such as a stall, can go unnoticed by design.
const CRASHES: [NodeFault; 2] = [NodeFault::DeadMachine, NodeFault::Kill];

/// A setting with its figures. Times are in seconds.
#[derive(Clone, Debug)]
pub(crate) struct Review {
    pub setting: Setting,
    pub baseline: Baseline,
    /// Why this setting fails the trials; `None` if it does not.
    pub breakdown: Option<Breakdown>,
    /// The time that is compared with the goal; see [`Reviewer::slowest_detection`].
    pub detection: Bounds,
    pub detection_by_fault: BTreeMap<NodeFault, Detection>,
    /// Up to which length each fault does no harm; infinite if no length did harm.
    pub longest_survived: BTreeMap<NodeFault, f64>,
    /// The records of the real system that have shortened such a length.
    pub overruled_by: BTreeMap<NodeFault, RecordedHarm>,
    /// Also true without logs.
    pub survives_logs: bool,
    pub takeover: Option<Takeover>,
}

impl Review {
    pub(super) fn has_same_setting_as(&self, other: &Review) -> bool {
        let [own, other] = [self, other].map(|one| BTreeSet::from_iter(&one.setting.assignments));
        own == other
    }

    pub(super) fn is_advisable(&self, goals: &Goals) -> bool {
        self.meets(goals) && self.setting.warnings().is_empty()
    }

    pub(super) fn meets(&self, goals: &Goals) -> bool {
        self.is_fast_enough(goals) && self.survives(goals)
    }

    pub(super) fn is_fast_enough(&self, goals: &Goals) -> bool {
        goals.time_to_detect(Margin::None).is_none_or(|limit| self.detection.high <= limit)
    }

    pub(super) fn survives(&self, goals: &Goals) -> bool {
        self.breakdown.is_none()
            && self.survives_logs
            && self.survival_factors(goals.to_survive()).all(|(_, factor)| factor >= 1.0)
    }

    /// Whether it beats the goals that the user has given by their margin.
    pub(super) fn has_margin(&self, goals: &Goals) -> bool {
        // Single precision hides rounding errors, which could make 20 % seem less than 20 %.
        let is_enough = |(_, factor)| factor as f32 >= (1.0 + goals.margin) as f32;
        goals.time_to_detect(Margin::Full).is_none_or(|limit| self.detection.high <= limit)
            && self.survival_factors(goals.survival.into_iter()).all(is_enough)
    }

    /// How many times the longest fault in the logs it survives; `None` without logs.
    pub(super) fn log_factor(&self, goals: &Goals) -> Option<f64> {
        self.survival_factors(goals.logged.iter().copied())
            .map(|(_, factor)| factor)
            .reduce(f64::min)
    }

    /// For each fault of these goals, the survived length as a multiple of the required one.
    pub(super) fn survival_factors(
        &self,
        goals: impl Iterator<Item = SurvivalGoal>,
    ) -> impl Iterator<Item = (NodeFault, f64)> {
        let mut factors = Vec::new();
        for goal in goals {
            for fault in goal.faults() {
                let survived = self.longest_survived.get(&fault).copied().unwrap_or_default();
                factors.push((fault, survived / goal.length.seconds()));
            }
        }
        factors.into_iter()
    }
}

/// Why a setting fails the trials, and so meets no goal.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Breakdown {
    /// There is no leader for this share of the run without an injected fault.
    NoLeader(f64),
    /// A node is marked down for this share of the run without an injected fault.
    MarkedDown(f64),
    /// This share of the trials ended before their crash was detected.
    Undetected(NodeFault, f64),
    /// A node is killed again before it has started.
    RestartLoop,
}

/// Stores the result of each step, so that a search can be resumed.
pub(crate) trait Steps {
    /// The result of the next step: the stored one, or else that of `simulate`.
    fn step<T: Serialize + DeserializeOwned>(
        &mut self,
        scenario: &Scenario,
        simulate: impl FnOnce(Workers<'_>) -> Result<T, Error>,
    ) -> Result<T, Error>;
}

/// A cell of the table. Each kind is filled by one method of the [`Reviewer`], and so always has a
/// value of the same type.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Cell {
    /// A [`Baseline`].
    Baseline,
    /// A [`Detection`].
    Detection(NodeFault),
    /// A `bool`: whether the fault does no harm up to this length.
    IsHarmlessUpTo(NodeFault, Span),
    /// An `f64`, in seconds.
    LongestSurvived(NodeFault),
    /// A `bool`.
    SurvivesLogs,
    /// An `Option<Takeover>`.
    Takeover,
}

/// Simulates cells on demand, and caches them by their setting and their effort.
pub(crate) struct Reviewer<'a, S> {
    pub settings: &'a Settings,
    pub goals: &'a Goals,
    steps: &'a mut S,
    /// A setting is identified by its assignments. [`Cell`] lists the types of the values.
    cells: BTreeMap<(BTreeSet<String>, Effort, Cell), Box<dyn Any>>,
}

impl<'a, S: Steps> Reviewer<'a, S> {
    pub(crate) fn new(settings: &'a Settings, goals: &'a Goals, steps: &'a mut S) -> Self {
        Reviewer { settings, goals, steps, cells: BTreeMap::new() }
    }

    pub(super) fn review_if_any(
        &mut self,
        setting: Option<&Setting>,
    ) -> Result<Option<Review>, Error> {
        setting.map(|setting| self.review(setting)).transpose()
    }

    pub(super) fn review(&mut self, setting: &Setting) -> Result<Review, Error> {
        let scenario = &setting.scenario_without_conditions;
        let effort = Effort::FULL;
        let mut review = Review {
            setting: setting.clone(),
            baseline: self.baseline(setting)?,
            breakdown: self.breakdown(setting, effort)?,
            detection: self.slowest_detection(setting, effort)?,
            detection_by_fault: BTreeMap::new(),
            longest_survived: BTreeMap::new(),
            overruled_by: BTreeMap::new(),
            survives_logs: self.survives_logs(setting, effort)?,
            takeover: self
                .cell(setting, effort, Cell::Takeover, |trials| takeover::measure(&trials))?,
        };

        let hang = NodeFault::Stall.own_limit_in(scenario).map(|_| NodeFault::Stall);
        for fault in CRASHES.into_iter().chain([NodeFault::Pause]).chain(hang) {
            if fault.unsimulated_in(scenario).is_none() {
                review.detection_by_fault.insert(fault, self.detection(setting, effort, fault)?);
            }
        }

        for fault in NodeFault::SURVIVABLE {
            let cannot_occur = fault == NodeFault::Start && scenario.restart_policy().is_none();
            if cannot_occur || fault.unsimulated_in(scenario).is_some() {
                continue;
            }
            let tried = self.goals.tried_as(fault);
            let mut length = self.longest_survived(setting, tried)?;
            if let Some((limit, harm)) = recorded_limit(scenario, tried)
                && limit < length
            {
                length = limit;
                review.overruled_by.insert(tried, harm);
            }
            review.longest_survived.insert(fault, length);
        }
        Ok(review)
    }

    /// The longest harmless length of a fault in the model.
    fn longest_survived(&mut self, setting: &Setting, fault: NodeFault) -> Result<f64, Error> {
        // In a cluster that is down already, a fault finds nothing to harm.
        if breakdown_without_faults(self.baseline(setting)?).is_some() {
            return Ok(0.0);
        }

        // Trials are random, so new ones could contradict those that have judged the goal. To rule
        // that out, begin with these: the goal with its margin, and if that does harm, without it.
        let mut known = KnownLengths::default();
        for margin in [Margin::Full, Margin::ExceptForLogs, Margin::None] {
            let length = self.goals.length_to_survive(fault, margin);
            if length.is_zero() || self.is_harmless_up_to(setting, Effort::FULL, fault, length)? {
                known.harmless = length.seconds();
                break;
            }
            known.harmful = Some(length.seconds());
        }
        self.cell(setting, Effort::FULL, Cell::LongestSurvived(fault), |trials| {
            survival::longest_survived(&trials, fault, known)
        })
    }

    /// Why a setting fails the trials; `None` if it does not.
    fn breakdown(&mut self, setting: &Setting, effort: Effort) -> Result<Option<Breakdown>, Error> {
        if let Some(breakdown) = breakdown_without_faults(self.baseline(setting)?) {
            return Ok(Some(breakdown));
        }
        for fault in CRASHES {
            let undetected = self.detection(setting, effort, fault)?.undetected;
            if undetected > 0.0 {
                return Ok(Some(Breakdown::Undetected(fault, undetected)));
            }
        }
        if !self.is_harmless_up_to(setting, effort, NodeFault::Start, self.goals.startup)? {
            return Ok(Some(Breakdown::RestartLoop));
        }
        Ok(None)
    }

    /// The longest of the detection times of a crash, of a pause if the check can see it, and of a
    /// hang if the scenario has one.
    pub(super) fn slowest_detection(
        &mut self,
        setting: &Setting,
        effort: Effort,
    ) -> Result<Bounds, Error> {
        let mut faults = CRASHES.to_vec();
        faults.push(NodeFault::Pause);
        if setting.scenario_without_conditions.faults.iter().any(|fault| fault.kind() == "hang") {
            // The table has no row for a hang. A trial of the detection time injects a fault that
            // does not end, so a stall can stand in for it: in both, the application does no work.
            faults.push(NodeFault::Stall);
        }

        let mut times = Vec::new();
        for fault in faults {
            let Detection { time, undetected } = self.detection(setting, effort, fault)?;
            let is_invisible_pause = fault == NodeFault::Pause && undetected >= 1.0;
            if !is_invisible_pause {
                times.push(time);
            }
        }
        Ok(times.into_iter().reduce(Bounds::max).expect("crashes count"))
    }

    /// Whether the cluster works with a setting, and survives the faults of the goals and the logs.
    pub(super) fn survives(
        &mut self,
        setting: &Setting,
        effort: Effort,
        margin: Margin,
    ) -> Result<bool, Error> {
        for fault in NodeFault::SURVIVABLE.map(|fault| self.goals.tried_as(fault)) {
            let length = self.goals.length_to_survive(fault, margin);
            if length.is_zero() {
                continue;
            }
            let recorded = recorded_limit(&setting.scenario_without_conditions, fault);
            if recorded.is_some_and(|(limit, _)| limit < length.seconds())
                || !self.is_harmless_up_to(setting, effort, fault, length)?
            {
                return Ok(false);
            }
        }
        Ok(self.survives_logs(setting, effort)? && self.breakdown(setting, effort)?.is_none())
    }

    fn survives_logs(&mut self, setting: &Setting, effort: Effort) -> Result<bool, Error> {
        self.cell(setting, effort, Cell::SurvivesLogs, |trials| logs::are_harmless(&trials))
    }

    fn baseline(&mut self, setting: &Setting) -> Result<Baseline, Error> {
        self.cell(setting, Effort::FULL, Cell::Baseline, |trials| trials.baseline())
    }

    fn detection(
        &mut self,
        setting: &Setting,
        effort: Effort,
        fault: NodeFault,
    ) -> Result<Detection, Error> {
        let goal = self.goals.detection_or_default();
        // The result will be compared with the goal, without and with its margin: 30 s and 24 s,
        // say. Trials are added while it is unclear on which side of these times the result lies.
        let thresholds = [1.0, 1.0 - self.goals.margin].map(|share| share * goal.limit.seconds());
        let mut detection = self.cell(setting, effort, Cell::Detection(fault), |trials| {
            detection::measure(trials, fault, goal.detected_by, goal.statistic, &thresholds)
        })?;
        if let Some((time, _)) = recorded_detection(&setting.scenario_without_conditions) {
            detection.time = detection.time.max(Bounds { low: 0.0, value: time, high: time });
        }
        Ok(detection)
    }

    fn is_harmless_up_to(
        &mut self,
        setting: &Setting,
        effort: Effort,
        fault: NodeFault,
        length: Span,
    ) -> Result<bool, Error> {
        self.cell(setting, effort, Cell::IsHarmlessUpTo(fault, length), |trials| {
            survival::is_harmless_up_to(&trials, fault, length.seconds())
        })
    }

    /// The value of a cell. It is only simulated when it is asked for the first time.
    fn cell<T>(
        &mut self,
        setting: &Setting,
        effort: Effort,
        cell: Cell,
        simulate: impl FnOnce(Trials<'_>) -> Result<T, Error>,
    ) -> Result<T, Error>
    where
        T: Copy + Serialize + DeserializeOwned + 'static,
    {
        let key = (BTreeSet::from_iter(setting.assignments.clone()), effort, cell);
        if let Some(value) = self.cells.get(&key).and_then(|value| value.downcast_ref::<T>()) {
            return Ok(*value);
        }

        let scenario = self.settings.scenario_with(&setting.assignments)?;
        let result = self
            .steps
            .step(&scenario, |workers| simulate(Trials::new(&scenario, effort, workers)))?;
        self.cells.insert(key, Box::new(result));
        Ok(result)
    }
}

/// A cluster that is without a leader, or has a node marked down, for this share of the time does
/// not work. The limit is above zero, because heavy packet loss costs even a working cluster a few
/// percent. The user sees such a smaller loss in the answer's count of false positives.
const TOLERATED_SHARE_LOST: f64 = 0.05;

fn breakdown_without_faults(
    Baseline { leaderless, marked_down, .. }: Baseline,
) -> Option<Breakdown> {
    if leaderless >= TOLERATED_SHARE_LOST {
        return Some(Breakdown::NoLeader(leaderless));
    }
    (marked_down >= TOLERATED_SHARE_LOST).then_some(Breakdown::MarkedDown(marked_down))
}
