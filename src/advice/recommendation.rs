//! The rule of `hbsim tune`. Settings that meet the goals stay. Otherwise one value is varied after
//! the other: the timeout, the timeout with other intervals, and each other parameter.
//!
//! Along each of these lines, the answer is the longest value that is fast enough or, if speed is
//! no goal, the shortest one that is safe enough. A few trials first find one without a margin,
//! and then improve it. Many trials with fresh seeds confirm it.

use hbsim_base::error::Error;
use hbsim_base::units::{Span, sort_by_number};

use super::goals::{GoalKind, Goals};
use super::node_fault::NodeFault;
use super::review::{Breakdown, Review, Reviewer, Steps};
use super::trials::Effort;
use crate::analysis::search::{boundary, side};
use crate::analysis::settings::{Line, Setting, Settings};

/// Round values are about this factor apart. A smaller advantage may come from rounding.
const CLEAR_FACTOR: f64 = 1.1;
/// The interval shrinks until the detection time holds this many heartbeats. More only cost
/// messages.
const MOST_HEARTBEATS: f64 = 50.0;
/// Many systems give a reply one interval. The intervals that are tried double, so one of those up
/// to this multiple of a delay covers it with a margin.
const INTERVAL_PER_DELAY: f64 = 3.0;

/// The result of a search.
pub(crate) struct Tuning {
    pub goals: Goals,
    pub meets_goals: bool,
    /// The recommendation, or else the nearest setting. Only its table is complete.
    pub chosen: Review,
    pub current: Review,
    /// Without a recommendation: the setting that comes nearest to the goal for the detection time.
    pub faster: Option<Review>,
    /// Without a recommendation: a setting that meets all other goals.
    pub slower: Option<Review>,
    /// Without a recommendation: a setting that meets the goals, but has warnings or changes a
    /// value of `--keep`.
    pub excluded: Option<Review>,
}

/// Reviews the current setting, and searches for another one if it misses a goal. `unrestricted`
/// has the settings that are only named as an option.
pub(crate) fn tune(
    reviewer: &mut Reviewer<'_, impl Steps>,
    unrestricted: &Settings,
) -> Result<Tuning, Error> {
    let settings = reviewer.settings;
    let goals = reviewer.goals;
    let current = reviewer.review(&settings.unchanged()?, &[NodeFault::Slow])?;
    let mut search = Recommender {
        reviewer,
        current: &current,
        detection_limit: goals.detection.map(|goal| goal.limit.seconds()),
        allows_riskier_takeover: false,
    };

    let is_kept = current.misses(goals).is_empty() && settings.allows_current();
    // If not one crash is detected, the cluster lacks something that no timeout gives it.
    let needs_search =
        !is_kept && !matches!(current.breakdown, Some(Breakdown::Undetected(_, 1.0)));
    let found = if needs_search { search.recommend(settings)? } else { None };

    // If no setting meets all goals, look for compromises to offer.
    let mut faster = None;
    let mut slower = None;
    let mut excluded = None;
    if needs_search && found.is_none() {
        excluded = search.recommend(unrestricted)?;
        if current.takeover.is_some() {
            search.allows_riskier_takeover = true;
            let riskier = search.recommend(unrestricted)?;
            search.allows_riskier_takeover = false;
            excluded = excluded.into_iter().chain(riskier).min_by_key(|one| one.warnings().len());
        }

        faster = search.fastest(settings)?;
        if search.detection_limit.is_some() && goals.count() > 1 {
            search.detection_limit = None;
            slower = search.recommend(settings)?;
        }
    }
    let [faster, slower, excluded] = [faster, slower, excluded]
        .map(|one| one.map(|setting| reviewer.review(&setting, &[])).transpose());
    let faster = faster?;
    let slower = slower?;
    let excluded = excluded?;

    // Where the monitor can be lost, the table shows what the goal would cost.
    let inadvisable =
        excluded.as_ref().filter(|one| one.takeover.is_some() && one.is_inadvisable());
    let candidates = [inadvisable, faster.as_ref(), slower.as_ref()];
    let nearest = candidates
        .into_iter()
        .flatten()
        .find(|one| one.is_nearer_than(&current, goals))
        .unwrap_or(&current);
    let chosen = reviewer.review(found.as_ref().unwrap_or(&nearest.setting), &NodeFault::ALL)?;

    let is_current = chosen.setting.assignments.is_empty();
    let meets_goals = chosen.breakdown.is_none()
        && inadvisable.is_none()
        && !chosen.has_riskier_takeover
        && chosen.misses(goals).is_empty()
        && (is_kept || !is_current);
    let current = if is_current { chosen.clone() } else { current };
    Ok(Tuning { goals: goals.clone(), meets_goals, chosen, current, faster, slower, excluded })
}

/// Searches the lines of settings for one that meets the goals.
struct Recommender<'s, 'a, S> {
    reviewer: &'s mut Reviewer<'a, S>,
    current: &'s Review,
    /// The seconds within which a failure must be detected.
    detection_limit: Option<f64>,
    /// Whether a setting may make the loss of the monitor more harmful.
    allows_riskier_takeover: bool,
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

impl<S: Steps> Recommender<'_, '_, S> {
    /// The first setting that has the full margin, or else the first with most of it.
    fn recommend(&mut self, settings: &Settings) -> Result<Option<Setting>, Error> {
        let full_margin = self.reviewer.goals.margin;
        let mut proposals = Vec::<Proposal>::new();
        for group in self.groups_of_lines(settings) {
            // More margin is no reason to change something else than the timeout and the interval.
            if group[0].axis.key != settings.timeouts.key {
                let with_margin = Vec::from_iter(proposals.extract_if(.., |one| one.margin > 0.0));
                if let Some(found) = self.first_confirmed(with_margin)? {
                    return Ok(Some(found));
                }
            }

            for line in &group {
                let all = self.settings_along(settings, line);
                for margin in [0.0, full_margin / 2.0, full_margin] {
                    let Some(proposal) = self.propose(&all, margin)? else { break };
                    proposals.push(proposal);
                }
            }

            let best = Vec::from_iter(proposals.extract_if(.., |one| one.margin == full_margin));
            if let Some(found) = self.smallest_confirmed(best)? {
                return Ok(Some(found));
            }
        }
        self.first_confirmed(proposals)
    }

    /// Of the proposals that are about as fast as the fastest, the one that changes least. They
    /// are confirmed before they are compared, because a confirmation can enlarge a change.
    fn smallest_confirmed(
        &mut self,
        mut proposals: Vec<Proposal>,
    ) -> Result<Option<Setting>, Error> {
        sort_by_number(&mut proposals, |one| one.detection);
        let mut confirmed = Vec::new();
        let mut fastest = f64::INFINITY;
        for proposal in proposals {
            if proposal.detection <= CLEAR_FACTOR * fastest
                && let Some(setting) = self.confirm(proposal)?
            {
                let detection = self.detection(&setting, Effort::ROUGH)?;
                fastest = fastest.min(detection);
                confirmed.push((setting, detection));
            }
        }

        sort_by_number(&mut confirmed, |(one, _)| one.distance_to(&self.current.setting));
        let smallest = confirmed.into_iter().find(|(_, time)| *time <= CLEAR_FACTOR * fastest);
        Ok(smallest.map(|(setting, _)| setting))
    }

    /// The lines in the order of the rule. Of those in one group, the fastest setting wins, or
    /// else the smallest change.
    fn groups_of_lines(&self, settings: &Settings) -> Vec<Vec<Line>> {
        let goals = self.reviewer.goals;
        let scale = settings.current.time_scale();

        // The number of messages is inversely proportional to the interval. From `cheap` on,
        // intervals meet the goal for messages.
        let Review { baseline, setting, .. } = self.current;
        let excess = goals.messages.map_or(0.0, |goal| goal.shortfall(baseline.messages_per_s));
        let cheap = excess * setting.interval().seconds();
        let shortest = self.detection_limit.unwrap_or(scale.longest_timeout) / MOST_HEARTBEATS;
        let mut longest = INTERVAL_PER_DELAY * goals.length_of(NodeFault::Slow).seconds();
        if self.detection_limit.is_none() {
            longest = longest.max(goals.longest_fault().unwrap_or_default().seconds());
        }
        let intervals = settings.intervals.ladder(shortest.max(cheap), longest, cheap);

        // First try the raised limits alone, and then the timeouts with each interval.
        let fixed = settings.raised_limits(goals);
        let mut groups = vec![vec![Line::only(fixed.clone())]];
        for &interval in &intervals {
            groups.push(vec![settings.timeout_line(interval, &fixed)]);
        }

        let mut others = settings.other_lines(&fixed);
        if self.detection_limit.is_some() {
            others.retain(|line| !self.settings_along(settings, line).is_empty());
            for interval in intervals {
                groups.extend(others.iter().map(|line| vec![Line { interval, ..line.clone() }]));
            }
        } else {
            // If speed is no goal, the other parameters compete with the first line of timeouts.
            groups[1].extend(others);
        }

        groups.push(vec![settings.interval_line(&fixed)]);
        groups
    }

    /// The settings of a line that could help.
    fn settings_along(&self, settings: &Settings, line: &Line) -> Vec<Setting> {
        let goals = self.reviewer.goals;
        let detection = goals.detection.map(|goal| goal.limit);
        let survival = goals.longest_fault();
        let mut all = settings.along(line, detection.max(survival).unwrap_or_default().seconds());

        // A shorter interval must not put needlessly many heartbeats into the timeout.
        let current = &self.current.setting;
        let heartbeats = |one: &Setting| one.wait() / one.interval().seconds();
        all.retain(|one| {
            one.interval() >= current.interval()
                || heartbeats(one) <= MOST_HEARTBEATS.max(heartbeats(current))
        });

        // A parameter that changes no timeout can still be a deadline that a fault must not miss.
        let is_too_slow =
            self.detection_limit.is_some_and(|limit| self.current.detection.high > limit);
        if has_same_wait(&all) && (survival.is_none() || is_too_slow) && !line.axis.is_chosen {
            all.clear();
        }

        // Without a goal for speed, there is no reason to shorten anything.
        if self.detection_limit.is_none() && !line.axis.is_chosen {
            let shortest =
                self.current.setting.wait().min(detection.map_or(f64::INFINITY, Span::seconds));
            all.retain(|one| one.is_round && one.wait() >= shortest);
        }
        all
    }

    /// Looks for a setting along one line that meets the goals with this margin, in a few trials.
    fn propose(&mut self, all: &[Setting], margin: f64) -> Result<Option<Proposal>, Error> {
        let mut settings = all.to_vec();
        if margin > 0.0 {
            // With a margin, only settings count that people would choose.
            settings.retain(|one| one.is_round && !one.has_few_heartbeats(&self.current.setting));
        }

        let limit = self.detection_limit.map(|limit| (1.0 - margin) * limit);
        if let Some(limit) = limit
            && !has_same_wait(all)
        {
            // Begin with the longest value that is fast enough, and continue with shorter ones.
            settings.truncate(self.count_fast_enough(&settings, limit)?);
            settings.reverse();
        } else {
            // Begin with the shortest value that is safe, and continue with longer ones.
            let values = Vec::from_iter(settings.iter().map(|one| one.value));
            let first_safe = boundary(&values, 0.0, |position| {
                self.is_safe(&settings[position], Effort::ROUGH, margin).map(side)
            })?;
            settings.drain(..first_safe);
        }

        let Some(first) = settings.first() else { return Ok(None) };
        if !self.is_safe(first, Effort::ROUGH, margin)?
            || self.reviewer.breakdown(first, Effort::ROUGH)?.is_some()
        {
            return Ok(None);
        }
        let detection = self.detection(first, Effort::ROUGH)?;
        let is_fast_enough = limit.is_none_or(|limit| detection <= limit);
        Ok(is_fast_enough.then_some(Proposal { margin, settings, detection }))
    }

    /// How many of these settings seem to detect a failure within `limit`.
    fn count_fast_enough(&mut self, settings: &[Setting], limit: f64) -> Result<usize, Error> {
        let waits = Vec::from_iter(settings.iter().map(Setting::wait));
        boundary(&waits, limit, |position| {
            Ok(self.detection(&settings[position], Effort::ROUGH)? - limit)
        })
    }

    /// The confirmed setting of the first proposal that has one. Larger margins come first.
    fn first_confirmed(&mut self, mut proposals: Vec<Proposal>) -> Result<Option<Setting>, Error> {
        sort_by_number(&mut proposals, |one| -one.margin);
        for proposal in proposals {
            if let Some(setting) = self.confirm(proposal)? {
                return Ok(Some(setting));
            }
        }
        Ok(None)
    }

    /// Checks a proposal with the full number of trials. They can find what a few have missed, and
    /// then the later settings of the proposal are tried, in growing steps.
    fn confirm(&mut self, proposal: Proposal) -> Result<Option<Setting>, Error> {
        let mut position = 0;
        while let Some(setting) = proposal.settings.get(position) {
            position += 1 + position / 2;

            if let Some(limit) = self.detection_limit
                && self.detection(setting, Effort::FULL)? > (1.0 - proposal.margin) * limit
            {
                continue;
            }
            if self.is_safe(setting, Effort::FULL, proposal.margin)? {
                let mut missed = self.reviewer.review(setting, &[])?.misses(self.reviewer.goals);
                if self.detection_limit.is_none() {
                    missed.retain(|kind| *kind != GoalKind::Detection);
                }
                return Ok(missed.is_empty().then(|| setting.clone()));
            }
            // With a goal for speed, the later settings are usually shorter, and so no safer.
            if self.detection_limit.is_some() {
                break;
            }
        }
        Ok(None)
    }

    /// The first round setting that is fast enough, or else the fastest of all.
    fn fastest(&mut self, settings: &Settings) -> Result<Option<Setting>, Error> {
        let Some(limit) = self.detection_limit else { return Ok(None) };
        let mut fastest = None;
        let mut shortest = CLEAR_FACTOR * self.current.detection.value;
        for line in self.groups_of_lines(settings).iter().flatten() {
            let mut all = self.settings_along(settings, line);
            all.retain(|one| one.is_round);

            // Take the longest value that is fast enough, or else the shortest of the line.
            let count = self.count_fast_enough(&all, limit / CLEAR_FACTOR.sqrt())?;
            let Some(setting) = all.get(count.saturating_sub(1)) else { continue };
            if self.reviewer.breakdown(setting, Effort::ROUGH)?.is_some() {
                continue;
            }
            if count > 0 {
                return Ok(Some(setting.clone()));
            }

            let time = self.detection(setting, Effort::ROUGH)?;
            if CLEAR_FACTOR * time < shortest {
                fastest = Some(setting.clone());
                shortest = time;
            }
        }
        Ok(fastest)
    }

    fn is_safe(&mut self, setting: &Setting, effort: Effort, margin: f64) -> Result<bool, Error> {
        Ok(self.reviewer.is_safe(setting, effort, margin)?
            && (self.allows_riskier_takeover || !self.reviewer.has_riskier_takeover(setting)?))
    }

    fn detection(&mut self, setting: &Setting, effort: Effort) -> Result<f64, Error> {
        Ok(effort.decisive(self.reviewer.slowest_detection(setting, effort)?))
    }
}

/// Whether the values of a line hardly change the time until a verdict.
fn has_same_wait(line: &[Setting]) -> bool {
    matches!(line, [first, .., last] if last.wait() < CLEAR_FACTOR * first.wait())
}
