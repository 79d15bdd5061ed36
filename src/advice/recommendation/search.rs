//! Runs trials along the lines of a [`SearchSpace`], and picks one setting.
//!
//! A *line* is a list of settings in which one value rises, such as all timeouts with an interval
//! of 1 s. Lines that are equally welcome form a *group*.
//!
//! - A setting is *safe* if it meets all goals except the one for the detection time.
//! - The *margin* is the share by which a setting beats the goals. A search prefers the full
//!   margin, but settles for half of it or none.
//! - On each line, a few trials *propose* a setting. Many trials with fresh seeds *confirm* it.
//!
//! With `--detect 30s` and a margin of 20 %, for example, 50 trials may propose a timeout of 22 s.
//! If the full trials then need more than 24 s to detect a failure, 20 s are tried next.

use hbsim_base::error::Error;
use hbsim_base::units::sort_by_number;

use super::space::{Aim, SearchSpace, has_same_timeout};
use super::{NOTICEABLE_RATIO, ROUND_STEP};
use crate::advice::goals::GoalKind;
use crate::advice::lines;
use crate::advice::review::{Reviewer, Steps};
use crate::advice::trials::Effort;
use crate::analysis::search::first_large_enough;
use crate::analysis::settings::{Line, Setting, position_of_first};

/// One search for a setting. The reviewer remembers all results, so a second search repeats no
/// trial.
pub(super) struct Search<'s, 'a, S> {
    pub reviewer: &'s mut Reviewer<'a, S>,
    pub space: SearchSpace<'s>,
}

/// What a few trials suggest.
struct Proposal {
    /// The share by which the suggested setting stays away from the goals.
    margin: f64,
    /// The suggested setting, and then those that meet its goal with more room.
    settings: Vec<Setting>,
    /// The estimated detection time of the suggested setting.
    detection: f64,
}

impl<S: Steps> Search<'_, '_, S> {
    /// The first setting that is confirmed.
    ///
    /// The groups of lines are tried in *stages*. A new stage begins with each group that varies
    /// something other than the timeout. The order of preference is:
    ///
    /// 1. the full margin in the first stage, group by group;
    /// 2. half the margin in the first stage;
    /// 3. the same two for each further stage;
    /// 4. no margin, in any stage.
    ///
    /// Confirming is expensive, so a proposal is only confirmed when its turn has come.
    pub(super) fn recommend(&mut self) -> Result<Option<Setting>, Error> {
        let full_margin = self.space.goals.margin;
        let timeout_key = &self.space.settings.timeouts.key;
        let groups = self.space.groups_of_lines();
        let varies_timeout = |group: &[Line]| group[0].axis.key == *timeout_key;
        let stages = groups.chunk_by(|_, next_group| varies_timeout(next_group));

        let mut without_margin = Vec::new();
        for stage in stages {
            let mut with_half_margin = Vec::new();
            for group in stage {
                let mut with_full_margin = Vec::new();
                for line in group {
                    // If a line fails with one margin, a larger one is not worth trying.
                    let candidates = self.space.settings_along(line);
                    let Some(proposal) = self.propose(&candidates, 0.0)? else { continue };
                    without_margin.push(proposal);
                    let Some(proposal) = self.propose(&candidates, full_margin / 2.0)? else {
                        continue;
                    };
                    with_half_margin.push(proposal);
                    let Some(proposal) = self.propose(&candidates, full_margin)? else { continue };
                    with_full_margin.push(proposal);
                }
                if let Some(found) = self.smallest_confirmed(with_full_margin)? {
                    return Ok(Some(found));
                }
            }
            if let Some(found) = self.first_confirmed(with_half_margin)? {
                return Ok(Some(found));
            }
        }
        self.first_confirmed(without_margin)
    }

    /// Of the proposals that are about as fast as the fastest, the one that changes least. They
    /// are confirmed before they are compared, because a confirmation can enlarge a change.
    fn smallest_confirmed(
        &mut self,
        mut proposals: Vec<Proposal>,
    ) -> Result<Option<Setting>, Error> {
        sort_by_number(&mut proposals, |one| one.detection);
        let mut confirmed = Vec::new();
        let mut best_time = f64::INFINITY;
        for proposal in proposals {
            if proposal.detection <= NOTICEABLE_RATIO * best_time
                && let Some(setting) = self.confirm(proposal)?
            {
                let detection = self.detection_time(&setting, Effort::ROUGH)?;
                best_time = best_time.min(detection);
                confirmed.push((setting, detection));
            }
        }

        sort_by_number(&mut confirmed, |(one, _)| {
            lines::distance(one, &self.space.current.setting)
        });
        let smallest =
            confirmed.into_iter().find(|(_, time)| *time <= NOTICEABLE_RATIO * best_time);
        Ok(smallest.map(|(setting, _)| setting))
    }

    /// Looks for a setting along one line that meets the goals with this margin, in a few trials.
    fn propose(&mut self, candidates: &[Setting], margin: f64) -> Result<Option<Proposal>, Error> {
        let mut settings = candidates.to_vec();
        if margin > 0.0 {
            settings.retain(|one| self.space.is_natural(one));
        }

        // Put the suggestion first. After it come the settings that `confirm` falls back on.
        if let Aim::LongestWithin(limit) = self.space.aim
            && !has_same_timeout(candidates)
        {
            // The longest value that is fast enough, and then the shorter ones.
            settings.truncate(self.count_fast_enough(&settings, (1.0 - margin) * limit)?);
            settings.reverse();
        } else {
            // Speed does not matter, or all values are about equally fast. So take the shortest
            // value that is safe, and then the longer ones.
            let first_safe =
                position_of_first(&settings, |one| self.is_safe(one, Effort::ROUGH, margin))?;
            settings.drain(..first_safe);
        }

        let Some(first) = settings.first() else { return Ok(None) };
        if !self.is_safe(first, Effort::ROUGH, margin)?
            || self.reviewer.breakdown(first, Effort::ROUGH)?.is_some()
        {
            return Ok(None);
        }
        let detection = self.detection_time(first, Effort::ROUGH)?;
        let is_fast_enough = match self.space.aim {
            Aim::LongestWithin(limit) => detection <= (1.0 - margin) * limit,
            Aim::ShortestSafe => true,
        };
        Ok(is_fast_enough.then_some(Proposal { margin, settings, detection }))
    }

    /// How many of these ascending settings seem to detect a failure within `limit`.
    fn count_fast_enough(&mut self, settings: &[Setting], limit: f64) -> Result<usize, Error> {
        let timeouts = Vec::from_iter(settings.iter().map(Setting::longest_timeout));
        // The position of the first setting that reaches the limit is the number of faster ones.
        let first_guess = limit;
        first_large_enough(&timeouts, first_guess, |position| {
            Ok(self.detection_time(&settings[position], Effort::ROUGH)? - limit)
        })
    }

    /// The confirmed setting of the first proposal that has one.
    fn first_confirmed(&mut self, proposals: Vec<Proposal>) -> Result<Option<Setting>, Error> {
        for proposal in proposals {
            if let Some(setting) = self.confirm(proposal)? {
                return Ok(Some(setting));
            }
        }
        Ok(None)
    }

    /// Checks a proposal with the full number of trials. These can show that the suggested setting
    /// is too slow or unsafe after all. Then the later settings of the proposal are tried.
    fn confirm(&mut self, proposal: Proposal) -> Result<Option<Setting>, Error> {
        let Proposal { margin, settings, .. } = proposal;
        let goals = self.space.goals;
        let mut position = 0;
        while let Some(setting) = settings.get(position) {
            // Each attempt is expensive, so the steps grow: 0, 1, 2, 4, 7, 11, …
            position += 1 + position / 2;

            match self.space.aim {
                // The first setting that is fast enough decides, because the later ones are
                // usually shorter, and so no safer.
                Aim::LongestWithin(limit) => {
                    if self.detection_time(setting, Effort::FULL)? > (1.0 - margin) * limit {
                        continue;
                    }
                    let is_confirmed = self.is_safe(setting, Effort::FULL, margin)?
                        && self.reviewer.review(setting, &[])?.misses(goals).is_empty();
                    return Ok(is_confirmed.then(|| setting.clone()));
                }
                // The first safe setting decides. It may miss the goal for the detection time.
                Aim::ShortestSafe => {
                    if !self.is_safe(setting, Effort::FULL, margin)? {
                        continue;
                    }
                    let missed = self.reviewer.review(setting, &[])?.misses(goals);
                    let is_confirmed = matches!(missed[..], [] | [GoalKind::Detection]);
                    return Ok(is_confirmed.then(|| setting.clone()));
                }
            }
        }
        Ok(None)
    }

    /// The first round setting that detects a failure within `limit`, or else the fastest of all.
    /// The cluster must work with it, but the other goals are ignored.
    pub(super) fn fastest(&mut self, limit: f64) -> Result<Option<Setting>, Error> {
        // Only a few trials judge these settings, so stay about 5 % below the limit.
        let half_a_round_step = ROUND_STEP.sqrt();
        let cautious_limit = limit / half_a_round_step;

        // An earlier line only gives way to one that is clearly faster. The current setting has no
        // such preference, so the factor is cancelled for it.
        let mut fastest = None;
        let mut time_to_beat = NOTICEABLE_RATIO * self.space.current.detection.value;
        for line in self.space.groups_of_lines().iter().flatten() {
            let mut candidates = self.space.settings_along(line);
            candidates.retain(|one| one.is_round);

            // Take the longest value that is fast enough, or else the shortest of the line.
            let fast_enough = self.count_fast_enough(&candidates, cautious_limit)?;
            let Some(setting) = candidates.get(fast_enough.saturating_sub(1)) else { continue };
            if self.reviewer.breakdown(setting, Effort::ROUGH)?.is_some() {
                continue;
            }
            if fast_enough > 0 {
                return Ok(Some(setting.clone()));
            }
            let time = self.detection_time(setting, Effort::ROUGH)?;
            if NOTICEABLE_RATIO * time < time_to_beat {
                fastest = Some(setting.clone());
                time_to_beat = time;
            }
        }
        Ok(fastest)
    }

    /// Whether a setting is safe. A riskier takeover makes it unsafe, unless that is allowed.
    fn is_safe(&mut self, setting: &Setting, effort: Effort, margin: f64) -> Result<bool, Error> {
        Ok(self.reviewer.meets_goals_except_detection(setting, effort, margin)?
            && (self.space.allows_riskier_takeover
                || !self.reviewer.has_riskier_takeover(setting)?))
    }

    /// The number that is compared with the goal for the detection time.
    fn detection_time(&mut self, setting: &Setting, effort: Effort) -> Result<f64, Error> {
        Ok(effort.decisive(self.reviewer.slowest_detection(setting, effort)?))
    }
}
