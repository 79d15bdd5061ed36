//! Decides which settings the table shows, and what follows from them.
//!
//! The user's setting stays if it meets the goals. Otherwise the first of these that does is
//! recommended: the same setting with a raised limit, a step of the series, and the defaults.
//!
//! Results of trials are stored in the order in which they are needed, so that a command can be
//! resumed. If you change that order, increase `ENGINE_REVISION`, which refuses the stored results.

use hbsim_base::error::Error;
use hbsim_base::units::Span;

use super::choice::{self, Candidates};
use super::evidence;
use super::goals::{LOG_FACTOR, Margin};
use super::review::{Breakdown, Review, Reviewer, Steps};
use super::series::{defaults, raised_limits, series};
use super::trials::Effort;
use crate::search::settings::Setting;

/// If the user's setting survives their fault, another one is shown that waits this much longer.
const MORE_TOLERANT: f64 = 2.0;
/// If a fault lasts this many times as long as a detection may, a setting that survives it is of no
/// interest, and would take minutes to find.
const PLAIN_CONFLICT: f64 = 100.0;

/// The rows of the table, and the conclusion.
pub(crate) struct Tuning {
    pub current: Review,
    /// Only a real system has defaults. They can be the same setting as another row.
    pub defaults: Option<Review>,
    pub conclusion: Conclusion,
}

#[expect(clippy::large_enum_variant, reason = "a command has only one")]
pub(crate) enum Conclusion {
    NoGoals,
    /// A goal depends on something that is not simulated, which this sentence names.
    Unknown(String),
    /// The current setting meets the goals. That is no all-clear for a fault that the user has seen.
    Stay {
        more_tolerant: Option<Review>,
    },
    Change(Review),
    /// This setting meets the goals, but a rule warns against it.
    Risky(Review),
    /// The current setting misses a goal, and there is no timeout that could be changed.
    NothingToSet,
    /// No step meets the goals. These come nearest to the one for detection and for survival.
    OutOfReach {
        quick: Option<Review>,
        tolerant: Option<Review>,
    },
}

impl Tuning {
    pub(super) fn recommendation(&self) -> Option<&Review> {
        match &self.conclusion {
            Conclusion::Stay { .. } => Some(&self.current),
            Conclusion::Change(review) => Some(review),
            _ => None,
        }
    }

    /// The settings besides the user's and the defaults, with their names.
    pub(super) fn candidates(&self) -> Vec<(&'static str, &Review)> {
        let named = match &self.conclusion {
            Conclusion::Stay { more_tolerant } => vec![("tolerant", more_tolerant.as_ref())],
            Conclusion::Change(review) => vec![("advised", Some(review))],
            Conclusion::Risky(review) => vec![("risky", Some(review))],
            Conclusion::OutOfReach { quick, tolerant } => {
                vec![("quick", quick.as_ref()), ("tolerant", tolerant.as_ref())]
            }
            _ => Vec::new(),
        };
        named.into_iter().filter_map(|(name, review)| Some((name, review?))).collect()
    }

    /// Each setting once, under its first name.
    pub(super) fn rows(&self) -> Vec<(&'static str, &Review)> {
        let mut rows = vec![("yours", &self.current)];
        let defaults = self.defaults.as_ref().map(|review| ("defaults", review));
        for (name, review) in [Vec::from_iter(defaults), self.candidates()].concat() {
            if rows.iter().all(|(_, earlier)| !earlier.has_same_setting_as(review)) {
                rows.push((name, review));
            }
        }
        rows
    }
}

pub(super) fn tune(reviewer: &mut Reviewer<'_, impl Steps>) -> Result<Tuning, Error> {
    let settings = reviewer.settings;
    let current = reviewer.review(&settings.setting(&[])?)?;
    let defaults = reviewer.review_if_any(defaults(settings).as_ref())?;
    let conclusion = conclude(reviewer, &current, defaults.as_ref())?;
    Ok(Tuning { current, defaults, conclusion })
}

fn conclude(
    reviewer: &mut Reviewer<'_, impl Steps>,
    current: &Review,
    defaults: Option<&Review>,
) -> Result<Conclusion, Error> {
    let Reviewer { settings, goals, .. } = *reviewer;
    if goals.count() == 0 {
        return Ok(Conclusion::NoGoals);
    }
    if let Some(reason) = evidence::reason_for_no_verdict(&settings.current, goals) {
        return Ok(Conclusion::Unknown(reason));
    }

    let system = &settings.current.real_system;
    let has_timeout = !settings.timeouts.values.is_empty()
        && (system.evidence.is_empty() || !system.parameters.is_empty());
    let all_steps = if has_timeout { series(settings, goals) } else { Vec::new() };
    let mut steps = all_steps.clone();
    steps.retain(|step| step.warnings().is_empty());

    let suffices = |review: &Review| {
        review.is_advisable(goals) && review.log_factor(goals).is_none_or(|one| one >= LOG_FACTOR)
    };
    if suffices(current) || (!has_timeout && current.is_advisable(goals)) {
        return stay(reviewer, current, &steps);
    }
    if !has_timeout {
        return Ok(Conclusion::NothingToSet);
    }
    // If no failure is ever detected, the cluster lacks something that no timeout gives it.
    if matches!(current.breakdown, Some(Breakdown::Undetected(_, 1.0))) {
        return Ok(Conclusion::OutOfReach { quick: None, tolerant: None });
    }

    let limits = raised_limits(settings, &[], |fault| goals.length_to_survive(fault, Margin::Full));
    if let Ok(raised) = settings.setting(&settings.with_followers(&limits))
        && reviewer.survives(&raised, Effort::FULL, Margin::Full)?
    {
        let review = reviewer.review(&raised)?;
        if suffices(&review) {
            return Ok(Conclusion::Change(review));
        }
    }

    let chosen = Trying { reviewer, steps: &steps }.choose()?;
    let chosen = chosen.or(defaults.filter(|review| review.is_advisable(goals)).cloned());
    if current.is_advisable(goals) {
        // It only lacks the margin for a log, so another setting must have more of that.
        let factor = chosen.as_ref().and_then(|review| review.log_factor(goals));
        if factor <= current.log_factor(goals) {
            return stay(reviewer, current, &steps);
        }
    }
    if let Some(review) = chosen {
        return Ok(Conclusion::Change(review));
    }

    if current.meets(goals) {
        return Ok(Conclusion::Risky(current.clone()));
    }
    match (Trying { reviewer, steps: &all_steps }).choose()? {
        Some(review) if review.is_advisable(goals) => Ok(Conclusion::Change(review)),
        Some(review) => Ok(Conclusion::Risky(review)),
        None => Trying { reviewer, steps: &steps }.nearest(),
    }
}

fn stay(
    reviewer: &mut Reviewer<'_, impl Steps>,
    current: &Review,
    steps: &[Setting],
) -> Result<Conclusion, Error> {
    let Reviewer { settings, goals, .. } = *reviewer;
    if goals.longest_fault().is_none() || steps.is_empty() {
        return Ok(Conclusion::Stay { more_tolerant: None });
    }

    // If the user's fault has a limit of its own, a longer timeout would not help.
    let limits = raised_limits(settings, &[], |fault| match current.longest_survived.get(&fault) {
        Some(length) if goals.names_fault(fault) && length.is_finite() => {
            Span::from_seconds(MORE_TOLERANT * length)
        }
        _ => Span::ZERO,
    });
    let setting = if limits.is_empty() {
        let timeout = current.setting.longest_timeout();
        let distance = |step: &Setting| (step.longest_timeout() - MORE_TOLERANT * timeout).abs();
        let longer = steps.iter().filter(|step| step.longest_timeout() > timeout);
        longer.min_by(|one, other| distance(one).total_cmp(&distance(other))).cloned()
    } else {
        settings.setting(&settings.with_followers(&limits)).ok()
    };
    Ok(Conclusion::Stay { more_tolerant: reviewer.review_if_any(setting.as_ref())? })
}

/// Tries steps in the simulator. The reviewer remembers all results, so no trial is repeated.
struct Trying<'r, 'a, S> {
    reviewer: &'r mut Reviewer<'a, S>,
    steps: &'r [Setting],
}

impl<S: Steps> Trying<'_, '_, S> {
    fn choose(mut self) -> Result<Option<Review>, Error> {
        let goals = self.reviewer.goals;
        let step = choice::choose(&mut self, goals)?;
        self.reviewer.review_if_any(step.map(|step| &self.steps[step]))
    }

    /// Reviews the step that meets each goal alone, or else the end of the series on its side.
    fn nearest(mut self) -> Result<Conclusion, Error> {
        let goals = self.reviewer.goals;
        let mut quick = None;
        if let Some(limit) = goals.time_to_detect(Margin::None) {
            let step = choice::most_tolerant_within(&mut self, limit)?;
            quick = self.reviewer.review_if_any(self.steps.get(step.unwrap_or(0)))?;
        }

        let needs_row = match goals.longest_fault() {
            Some(fault) => {
                fault.seconds() < PLAIN_CONFLICT * goals.detection_or_default().limit.seconds()
            }
            None => quick.as_ref().is_some_and(|one| !one.survives_logs),
        };
        let mut tolerant = None;
        if needs_row {
            let step = choice::quickest_that_survives(&mut self, Margin::None)?;
            let setting = step.map(|step| &self.steps[step]).or(self.steps.last());
            tolerant = self.reviewer.review_if_any(setting)?;
        }

        // A few trials may have rejected a step by chance. Its full review overrules them.
        for review in [&quick, &tolerant] {
            if let Some(review) = review
                && review.is_advisable(goals)
            {
                return Ok(Conclusion::Change(review.clone()));
            }
        }
        Ok(Conclusion::OutOfReach { quick, tolerant })
    }
}

impl<S: Steps> Candidates for Trying<'_, '_, S> {
    fn timeouts(&self) -> Vec<f64> {
        self.steps.iter().map(Setting::longest_timeout).collect()
    }

    fn detection_time(&mut self, step: usize, effort: Effort) -> Result<f64, Error> {
        Ok(effort.decisive(self.reviewer.slowest_detection(&self.steps[step], effort)?))
    }

    fn survives(&mut self, step: usize, effort: Effort, margin: Margin) -> Result<bool, Error> {
        self.reviewer.survives(&self.steps[step], effort, margin)
    }
}
