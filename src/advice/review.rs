//! Reviews a setting: fills in its table of faults, and compares that table with the goals.
//!
//! A *cell* of the table is one result of many trials, such as "a dead machine is detected within
//! 12 s" or "a pause of 8 s does no harm". Cells are expensive, so the [`Reviewer`] only simulates
//! those that are asked for, and none twice. The search in `recommendation` asks for single cells
//! while it tries settings, and for a whole [`Review`] of each setting that the answer may show.

use std::any::Any;
use std::collections::BTreeMap;

use hbsim_base::error::Error;
use hbsim_base::statistics::Bounds;
use hbsim_base::units::Span;
use hbsim_sim::scenario::Scenario;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::goals::{GoalKind, Goals, SurvivalGoal};
use super::lines;
use super::node_fault::NodeFault;
use super::stalls;
use super::trials::detection::{self, Detection};
use super::trials::survival::{self, KnownLengths};
use super::trials::takeover::{self, Takeover};
use super::trials::{Baseline, Effort, Trials};
use crate::analysis::settings::{Setting, Settings};
use crate::analysis::workers::Workers;

/// Crashes must always be detected. Other faults, such as a stall, can go unnoticed by design.
const CRASHES: [NodeFault; 2] = [NodeFault::DeadMachine, NodeFault::Kill];

/// A setting with its table. Times are in seconds.
#[derive(Clone, Debug)]
pub(crate) struct Review {
    pub setting: Setting,
    pub baseline: Baseline,
    /// Why the cluster does not work at all with this setting; `None` if it works.
    pub breakdown: Option<Breakdown>,
    /// The time that is compared with the goal; see [`Reviewer::slowest_detection`].
    pub detection: Bounds,
    /// The detection time of each fault whose row was asked for.
    pub detection_by_fault: BTreeMap<NodeFault, Detection>,
    /// Up to which length each fault does no harm; infinite if no length did harm.
    pub longest_survived: BTreeMap<NodeFault, f64>,
    pub takeover: Option<Takeover>,
    /// Whether a takeover evicts clearly more nodes than with the current setting.
    pub has_riskier_takeover: bool,
}

impl Review {
    /// Whether the cluster works at all with this setting: it has no [`Breakdown`].
    pub(crate) fn cluster_works(&self) -> bool {
        self.breakdown.is_none()
    }

    pub(super) fn has_same_setting_as(&self, other: &Review) -> bool {
        self.setting.assignments == other.setting.assignments
    }

    /// Whether something speaks against it, whatever the goals are.
    pub(super) fn is_inadvisable(&self) -> bool {
        self.has_riskier_takeover || !lines::warnings(&self.setting).is_empty()
    }

    /// The length up to which all faults of a goal are survived. If a pause is survived up to 8 s
    /// and an outage up to 6 s, that is 6 s for a goal about both.
    pub(crate) fn longest_survived_for(&self, goal: SurvivalGoal) -> f64 {
        goal.faults().iter().map(|fault| self.longest_survived[fault]).fold(f64::INFINITY, f64::min)
    }

    /// Like [`Self::shortfall`], but for one of several goals for survival.
    pub(crate) fn survival_shortfall(&self, goal: SurvivalGoal) -> f64 {
        goal.length.seconds() / self.longest_survived_for(goal)
    }

    /// The factor by which it misses a goal; `None` without that goal. Up to 1, the goal is met.
    pub(crate) fn shortfall(&self, kind: GoalKind, goals: &Goals) -> Option<f64> {
        let factor = match kind {
            GoalKind::Detection => self.detection.high / goals.detection?.limit.seconds(),
            GoalKind::Survival => {
                goals.to_survive().map(|goal| self.survival_shortfall(goal)).reduce(f64::max)?
            }
            GoalKind::Messages => goals.messages?.shortfall(self.baseline.messages_per_s),
        };
        Some(if self.cluster_works() { factor } else { f64::INFINITY })
    }

    /// The share by which it beats the goal for detection or that for survival, whichever is less.
    /// `None` without these goals.
    pub(super) fn smallest_margin(&self, goals: &Goals) -> Option<f64> {
        // Detected in 24 s with a goal of 30 s: the shortfall is 24/30, and the margin 20 %.
        let detection = self.shortfall(GoalKind::Detection, goals).map(|factor| 1.0 - factor);
        // Survives 12 s with a goal of 10 s: the shortfall is 10/12, and the margin 20 %.
        let survival = self.shortfall(GoalKind::Survival, goals).map(|factor| 1.0 / factor - 1.0);
        detection.into_iter().chain(survival).reduce(f64::min)
    }

    /// Whether this setting improves on a goal that `other` misses, and misses no goal by more.
    pub(super) fn is_nearer_than(&self, other: &Review, goals: &Goals) -> bool {
        let mut is_nearer = false;
        for kind in GoalKind::ALL {
            if let Some(new) = self.shortfall(kind, goals)
                && let Some(old) = other.shortfall(kind, goals)
            {
                let is_no_worse = new <= old.max(1.0);
                if !is_no_worse {
                    return false;
                }
                is_nearer |= old > 1.0 && new < old;
            }
        }
        is_nearer
    }

    /// The goals that it is not shown to meet.
    pub(crate) fn misses(&self, goals: &Goals) -> Vec<GoalKind> {
        GoalKind::ALL
            .into_iter()
            .filter(|kind| self.shortfall(*kind, goals).is_some_and(|factor| factor > 1.0))
            .collect()
    }
}

/// Why the cluster does not work at all with a setting, which then meets no goal.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Breakdown {
    /// There is no leader for this share of the time, even without faults.
    NoLeader(f64),
    /// A node is marked down for this share of the time, even without faults.
    MarkedDown(f64),
    /// A crash is never detected in this share of the trials.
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
    /// An `Option<Takeover>`.
    Takeover,
}

/// Simulates cells on demand, and caches them by their setting and their effort.
pub(crate) struct Reviewer<'a, S> {
    pub settings: &'a Settings,
    pub goals: &'a Goals,
    steps: &'a mut S,
    /// A setting is identified by its assignments. [`Cell`] lists the types of the values.
    cells: BTreeMap<(Vec<String>, Effort, Cell), Box<dyn Any>>,
}

impl<'a, S: Steps> Reviewer<'a, S> {
    pub(crate) fn new(settings: &'a Settings, goals: &'a Goals, steps: &'a mut S) -> Self {
        Reviewer { settings, goals, steps, cells: BTreeMap::new() }
    }

    /// Fills in the cells that the goals need, and also the rows of the faults in `extra_rows`.
    pub(super) fn review(
        &mut self,
        setting: &Setting,
        extra_rows: &[NodeFault],
    ) -> Result<Review, Error> {
        let goals = self.goals;
        let effort = Effort::FULL;
        let mut review = Review {
            setting: setting.clone(),
            baseline: self.baseline(setting)?,
            breakdown: self.breakdown(setting, effort)?,
            detection: self.slowest_detection(setting, effort)?,
            detection_by_fault: BTreeMap::new(),
            longest_survived: BTreeMap::new(),
            takeover: self.takeover(setting)?,
            has_riskier_takeover: self.has_riskier_takeover(setting)?,
        };

        for fault in NodeFault::ALL {
            if fault.unsimulated_in(&self.settings.current).is_some() {
                continue;
            }
            if extra_rows.contains(&fault) && fault.needs_detection() {
                review.detection_by_fault.insert(fault, self.detection(setting, effort, fault)?);
            }
            let required_length = goals.length_of(fault);
            if !required_length.is_zero() || (extra_rows.contains(&fault) && fault.is_survivable())
            {
                review
                    .longest_survived
                    .insert(fault, self.longest_survived(setting, fault, required_length)?);
            }
        }
        Ok(review)
    }

    /// The longest harmless length of a fault. `required_length` is zero if no goal is about it.
    fn longest_survived(
        &mut self,
        setting: &Setting,
        fault: NodeFault,
        required_length: Span,
    ) -> Result<f64, Error> {
        // In a cluster that is down already, a fault finds nothing to harm.
        if breakdown_without_faults(self.baseline(setting)?).is_some() {
            return Ok(0.0);
        }

        // Trials are random, so new ones could contradict those that have judged the goal. To rule
        // that out, begin with these: the goal with its margin, and if that does harm, without it.
        let mut known = KnownLengths::default();
        if !required_length.is_zero() {
            for length in [required_length.scaled(1.0 + self.goals.margin), required_length] {
                if self.is_harmless_up_to(setting, Effort::FULL, fault, length)? {
                    known.harmless = length.seconds();
                    break;
                }
                known.harmful = Some(length.seconds());
            }
        }
        self.cell(setting, Effort::FULL, Cell::LongestSurvived(fault), |trials| {
            survival::longest_survived(&trials, fault, known)
        })
    }

    /// Why the cluster does not work at all with a setting; `None` if it works.
    pub(crate) fn breakdown(
        &mut self,
        setting: &Setting,
        effort: Effort,
    ) -> Result<Option<Breakdown>, Error> {
        if let Some(breakdown) = breakdown_without_faults(self.baseline(setting)?) {
            return Ok(Some(breakdown));
        }
        for fault in CRASHES {
            let undetected = self.detection(setting, effort, fault)?.undetected;
            if undetected > 0.0 {
                return Ok(Some(Breakdown::Undetected(fault, undetected)));
            }
        }
        if !self.can_start(setting, effort)? {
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

    /// Whether a setting survives the faults of the goals, lengthened by `margin`, stays within
    /// the limit for messages, and lets nodes start and stay up. A search checks these together,
    /// because all of them call for longer timeouts or intervals. Only the goal for the detection
    /// time calls for shorter ones.
    pub(super) fn meets_goals_except_detection(
        &mut self,
        setting: &Setting,
        effort: Effort,
        margin: f64,
    ) -> Result<bool, Error> {
        for goal in self.goals.to_survive() {
            let length = goal.length.scaled(1.0 + margin);
            for fault in goal.faults() {
                if !self.is_harmless_up_to(setting, effort, fault, length)? {
                    return Ok(false);
                }
            }
        }

        let baseline = self.baseline(setting)?;
        let sends_too_much =
            self.goals.messages.is_some_and(|goal| goal.shortfall(baseline.messages_per_s) > 1.0);
        Ok(!sends_too_much
            && breakdown_without_faults(baseline).is_none()
            && self.can_start(setting, effort)?)
    }

    pub(super) fn has_riskier_takeover(&mut self, setting: &Setting) -> Result<bool, Error> {
        let Some(new) = self.takeover(setting)? else { return Ok(false) };
        let old = self.takeover(&self.settings.unchanged()?)?;
        Ok(old.is_some_and(|old| new.is_clearly_worse_than(old)))
    }

    fn takeover(&mut self, setting: &Setting) -> Result<Option<Takeover>, Error> {
        self.cell(setting, Effort::FULL, Cell::Takeover, |trials| takeover::measure(&trials))
    }

    fn baseline(&mut self, setting: &Setting) -> Result<Baseline, Error> {
        self.cell(setting, Effort::FULL, Cell::Baseline, |trials| trials.baseline())
    }

    pub(crate) fn detection(
        &mut self,
        setting: &Setting,
        effort: Effort,
        fault: NodeFault,
    ) -> Result<Detection, Error> {
        let goal = self.goals.detection_or_default();
        // The result will be compared with the goal, without and with its margin: 30 s and 24 s,
        // say. Trials are added while it is unclear on which side of these times the result lies.
        let thresholds = [1.0, 1.0 - self.goals.margin].map(|share| share * goal.limit.seconds());
        self.cell(setting, effort, Cell::Detection(fault), |trials| {
            detection::measure(trials, fault, goal.detected_by, goal.statistic, &thresholds)
        })
    }

    /// Whether a restarted node can finish its start before it is killed again.
    fn can_start(&mut self, setting: &Setting, effort: Effort) -> Result<bool, Error> {
        let startup = setting.scenario_without_conditions.members.startup;
        self.is_harmless_up_to(setting, effort, NodeFault::Start, startup)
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
        let key = (setting.assignments.clone(), effort, cell);
        if let Some(value) = self.cells.get(&key).and_then(|value| value.downcast_ref::<T>()) {
            return Ok(*value);
        }

        let scenario = match cell {
            Cell::IsHarmlessUpTo(fault, _) | Cell::LongestSurvived(fault) => {
                stalls::worse_case(self.settings, setting, fault)?
            }
            _ => self.settings.scenario_with(&setting.assignments)?,
        };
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
