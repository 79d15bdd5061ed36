//! The rule by which `hbsim tune` chooses a setting. If the current setting meets the goals, it
//! stays. Otherwise a [`Search`] looks for the smallest change that meets them.
//!
//! - A *line* is a list of settings that differ in one value, in ascending order. The search tries
//!   the line of timeouts, then timeouts with other intervals, and then each other parameter.
//! - A setting is *safe* if it meets all goals except the one for the detection time.
//! - The *margin* is the share by which a setting beats the goals. A search prefers the full
//!   margin, but settles for half of it or none.
//! - On each line, a few trials *propose* a setting. Many trials with fresh seeds *confirm* it.
//!
//! Take `--detect 30s --survive 10s` with a margin of 20 %. The search proposes the longest round
//! timeout that detects a failure within 24 s, provided that it survives faults of 12 s. With
//! `--survive 10s` alone, it proposes the shortest round timeout that survives 12 s.
//!
//! Results of trials are stored by their position in the search, so that it can be resumed. If you
//! change the order of the trials, stored results no longer fit.

use std::mem::take;

use hbsim_base::error::Error;
use hbsim_base::units::{Span, sort_by_number};

use super::goals::{GoalKind, Goals};
use super::lines;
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
/// also has the settings that have warnings or ignore `--keep`. Those are never recommended, and
/// only offered as a compromise.
pub(crate) fn tune(
    reviewer: &mut Reviewer<'_, impl Steps>,
    unrestricted: &Settings,
) -> Result<Tuning, Error> {
    let settings = reviewer.settings;
    let goals = reviewer.goals;
    // The table compares the survived delay with that of the current setting, so ask for that row.
    let current = reviewer.review(&settings.unchanged()?, &[NodeFault::Slow])?;

    let current_suffices = current.misses(goals).is_empty() && lines::allows_current(settings);
    // If not one crash is detected, the cluster lacks something that no timeout gives it.
    let detects_no_crash = matches!(current.breakdown, Some(Breakdown::Undetected(_, 1.0)));
    let needs_search = !current_suffices && !detects_no_crash;
    let found = if needs_search { Search::new(reviewer, &current).recommend()? } else { None };

    let Compromises { faster, slower, excluded } = if needs_search && found.is_none() {
        find_compromises(reviewer, &current, unrestricted)?
    } else {
        Compromises::default()
    };

    // Without a recommendation, the tables show the first compromise that is nearer to the goals
    // than the current setting. If the monitor can be replaced, an inadvisable setting comes first,
    // so that the table shows how harmful it makes such a takeover.
    let inadvisable =
        excluded.as_ref().filter(|one| one.takeover.is_some() && one.is_inadvisable());
    let candidates = [inadvisable, faster.as_ref(), slower.as_ref()];
    let nearest = candidates
        .into_iter()
        .flatten()
        .find(|one| one.is_nearer_than(&current, goals))
        .unwrap_or(&current);
    let chosen = reviewer.review(found.as_ref().unwrap_or(&nearest.setting), &NodeFault::ALL)?;

    // A compromise can turn out to meet the goals, too. So judge by the final review, and not by
    // whether the search has found something.
    let is_current = chosen.setting.assignments.is_empty();
    let is_advisable = inadvisable.is_none() && !chosen.has_riskier_takeover;
    // The current setting can meet the goals, and still not be among the values of `--over`.
    let is_allowed = current_suffices || !is_current;
    let meets_goals =
        is_advisable && is_allowed && chosen.cluster_works() && chosen.misses(goals).is_empty();

    // If both are the same setting, the chosen one has the more complete table.
    let current = if is_current { chosen.clone() } else { current };
    Ok(Tuning { goals: goals.clone(), meets_goals, chosen, current, faster, slower, excluded })
}

/// What can be offered if no allowed setting meets all goals. [`Tuning`] describes the fields.
#[derive(Default)]
struct Compromises {
    faster: Option<Review>,
    slower: Option<Review>,
    excluded: Option<Review>,
}

/// Searches again, and gives up another requirement each time.
fn find_compromises(
    reviewer: &mut Reviewer<'_, impl Steps>,
    current: &Review,
    unrestricted: &Settings,
) -> Result<Compromises, Error> {
    // Keep the goals, but allow more settings.
    let mut wider = Search { settings: unrestricted, ..Search::new(reviewer, current) };
    let mut excluded = wider.recommend()?;
    if current.takeover.is_some() {
        // Also allow a more harmful takeover, and take the result with fewer warnings.
        let riskier = Search { allows_riskier_takeover: true, ..wider }.recommend()?;
        excluded =
            [excluded, riskier].into_iter().flatten().min_by_key(|one| lines::warnings(one).len());
    }

    // Keep only the goal for the detection time, and then only the other goals.
    let mut faster = None;
    let mut slower = None;
    if let Some(goal) = reviewer.goals.detection {
        faster = Search::new(reviewer, current).fastest(goal.limit.seconds())?;
        if reviewer.goals.count() > 1 {
            slower =
                Search { aim: Aim::ShortestSafe, ..Search::new(reviewer, current) }.recommend()?;
        }
    }

    let [faster, slower, excluded] = [faster, slower, excluded]
        .map(|one| one.map(|setting| reviewer.review(&setting, &[])).transpose());
    Ok(Compromises { faster: faster?, slower: slower?, excluded: excluded? })
}

/// Which value a search picks from a line. Longer values are usually safer, but slower.
#[derive(Clone, Copy)]
enum Aim {
    /// The longest value that detects a failure within so many seconds. It must be safe, too.
    LongestWithin(f64),
    /// The shortest value that is safe, however slow it is.
    ShortestSafe,
}

/// One search for a setting. Its fields never change. The reviewer remembers all results, so a
/// second search repeats no trial.
struct Search<'s, 'a, S> {
    reviewer: &'s mut Reviewer<'a, S>,
    current: &'s Review,
    /// The settings that may be tried.
    settings: &'s Settings,
    aim: Aim,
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

impl<'s, 'a, S: Steps> Search<'s, 'a, S> {
    /// The search that the user has asked for, with all goals and restrictions.
    fn new(reviewer: &'s mut Reviewer<'a, S>, current: &'s Review) -> Self {
        let aim = match reviewer.goals.detection {
            Some(goal) => Aim::LongestWithin(goal.limit.seconds()),
            None => Aim::ShortestSafe,
        };
        Search {
            settings: reviewer.settings,
            reviewer,
            current,
            aim,
            allows_riskier_takeover: false,
        }
    }

    /// The first setting with the full margin, or else the first with half of it, or else the
    /// first that only just meets the goals.
    fn recommend(&mut self) -> Result<Option<Setting>, Error> {
        let full_margin = self.reviewer.goals.margin;
        // Confirming is expensive, so these second choices wait until they are needed.
        let mut with_half_margin = Vec::new();
        let mut without_margin = Vec::new();

        for group in self.groups_of_lines() {
            // Settle for half the margin before turning to a line of another parameter.
            let varies_timeout = group[0].axis.key == self.settings.timeouts.key;
            if !varies_timeout
                && let Some(found) = self.first_confirmed(take(&mut with_half_margin))?
            {
                return Ok(Some(found));
            }

            let mut with_full_margin = Vec::new();
            for line in &group {
                let all = self.settings_along(line);
                for (margin, proposals) in [
                    (0.0, &mut without_margin),
                    (full_margin / 2.0, &mut with_half_margin),
                    (full_margin, &mut with_full_margin),
                ] {
                    // If a line fails with one margin, a larger one is not worth trying.
                    let Some(proposal) = self.propose(&all, margin)? else { break };
                    proposals.push(proposal);
                }
            }
            if let Some(found) = self.smallest_confirmed(with_full_margin)? {
                return Ok(Some(found));
            }
        }
        self.first_confirmed(with_half_margin.into_iter().chain(without_margin).collect())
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
            if proposal.detection <= CLEAR_FACTOR * best_time
                && let Some(setting) = self.confirm(proposal)?
            {
                let detection = self.detection_time(&setting, Effort::ROUGH)?;
                best_time = best_time.min(detection);
                confirmed.push((setting, detection));
            }
        }

        sort_by_number(&mut confirmed, |(one, _)| lines::distance(one, &self.current.setting));
        let smallest = confirmed.into_iter().find(|(_, time)| *time <= CLEAR_FACTOR * best_time);
        Ok(smallest.map(|(setting, _)| setting))
    }

    /// The lines in the order in which they are tried. Lines in one group have the same rank, and
    /// [`Self::smallest_confirmed`] chooses between them. Most groups have a single line.
    fn groups_of_lines(&self) -> Vec<Vec<Line>> {
        let settings = self.settings;
        let intervals = self.intervals();
        // Deadlines that are too short for the goals, such as a stall limit, rise on all lines.
        let raised = lines::raised_limits(settings, self.reviewer.goals);
        let timeouts_with = |interval| vec![settings.timeout_line(interval, &raised)];
        let mut others = settings.other_lines(&raised);

        // Perhaps it is enough to raise those deadlines.
        let mut groups = vec![vec![Line::only(raised.clone())]];
        match self.aim {
            // Try the timeouts with each interval, and only then the other parameters.
            Aim::LongestWithin(_) => {
                groups.extend(intervals.iter().copied().map(timeouts_with));
                others.retain(|line| !self.settings_along(line).is_empty());
                for interval in intervals {
                    groups
                        .extend(others.iter().map(|line| vec![Line { interval, ..line.clone() }]));
                }
            }
            // The other parameters compete with the timeouts at the preferred interval.
            Aim::ShortestSafe => {
                let (preferred, further) = intervals.split_first().expect("there is an interval");
                groups.push([timeouts_with(*preferred), others].concat());
                groups.extend(further.iter().copied().map(timeouts_with));
            }
        }
        groups.push(vec![lines::interval_line(settings, &raised)]);
        groups
    }

    /// The intervals to try, with the preferred one first. `None` keeps the current interval.
    fn intervals(&self) -> Vec<Option<f64>> {
        let goals = self.reviewer.goals;

        // The number of messages is inversely proportional to the interval. If the current one
        // sends twice as many as the goal allows, an interval must be at least twice as long.
        let Review { baseline, setting, .. } = self.current;
        let excess = goals.messages.map_or(0.0, |goal| goal.shortfall(baseline.messages_per_s));
        let cheap_enough = excess * setting.interval().seconds();

        let covers_delay = INTERVAL_PER_DELAY * goals.length_of(NodeFault::Slow).seconds();
        let (detection_time, longest) = match self.aim {
            Aim::LongestWithin(limit) => (limit, covers_delay),
            Aim::ShortestSafe => (
                self.settings.current.time_scale().longest_timeout,
                covers_delay.max(goals.longest_fault().unwrap_or_default().seconds()),
            ),
        };
        let shortest = (detection_time / MOST_HEARTBEATS).max(cheap_enough);
        lines::interval_ladder(&self.settings.intervals, shortest, longest, cheap_enough)
    }

    /// The settings of a line that could help.
    fn settings_along(&self, line: &Line) -> Vec<Setting> {
        let goals = self.reviewer.goals;
        let detection = goals.detection.map(|goal| goal.limit);
        let survival = goals.longest_fault();
        let mut all =
            self.settings.along(line, detection.max(survival).unwrap_or_default().seconds());

        // A shorter interval must not put needlessly many heartbeats into the timeout.
        let current = &self.current.setting;
        let heartbeats = |one: &Setting| one.longest_timeout() / one.interval().seconds();
        all.retain(|one| {
            one.interval() >= current.interval()
                || heartbeats(one) <= MOST_HEARTBEATS.max(heartbeats(current))
        });

        // Values that the user has listed with --over are tried even if they seem useless.
        if line.axis.is_chosen {
            return all;
        }

        // A parameter that changes no timeout cannot speed up the detection. It only helps if it is
        // a deadline that a fault must not miss.
        let is_too_slow =
            matches!(self.aim, Aim::LongestWithin(limit) if self.current.detection.high > limit);
        let deadline_could_help = survival.is_some() && !is_too_slow;
        if has_same_timeout(&all) && !deadline_could_help {
            return Vec::new();
        }

        // Safety is no reason to shorten the timeout. A compromise that gives up the goal for the
        // detection time may still come down to that goal.
        if let Aim::ShortestSafe = self.aim {
            let shortest =
                current.longest_timeout().min(detection.map_or(f64::INFINITY, Span::seconds));
            all.retain(|one| one.is_round && one.longest_timeout() >= shortest);
        }
        all
    }

    /// Looks for a setting along one line that meets the goals with this margin, in a few trials.
    fn propose(&mut self, all: &[Setting], margin: f64) -> Result<Option<Proposal>, Error> {
        let mut settings = all.to_vec();
        if margin > 0.0 {
            // With a margin, only settings count that people would choose.
            settings.retain(|one| {
                one.is_round && !lines::has_few_heartbeats(one, &self.current.setting)
            });
        }

        // If all values are about equally fast, only safety can choose between them.
        if let Aim::LongestWithin(limit) = self.aim
            && !has_same_timeout(all)
        {
            // Begin with the longest value that is fast enough, and continue with shorter ones.
            settings.truncate(self.count_fast_enough(&settings, (1.0 - margin) * limit)?);
            settings.reverse();
        } else {
            // Begin with the shortest value that is safe, and continue with longer ones.
            let values = Vec::from_iter(settings.iter().map(|one| one.value));
            let first_guess = 0.0;
            let first_safe = boundary(&values, first_guess, |position| {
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
        let detection = self.detection_time(first, Effort::ROUGH)?;
        let is_fast_enough = match self.aim {
            Aim::LongestWithin(limit) => detection <= (1.0 - margin) * limit,
            Aim::ShortestSafe => true,
        };
        Ok(is_fast_enough.then_some(Proposal { margin, settings, detection }))
    }

    /// How many of these settings seem to detect a failure within `limit`.
    fn count_fast_enough(&mut self, settings: &[Setting], limit: f64) -> Result<usize, Error> {
        let timeouts = Vec::from_iter(settings.iter().map(Setting::longest_timeout));
        boundary(&timeouts, limit, |position| {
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
    fn confirm(
        &mut self,
        Proposal { margin, settings, .. }: Proposal,
    ) -> Result<Option<Setting>, Error> {
        let goals = self.reviewer.goals;
        let mut position = 0;
        while let Some(setting) = settings.get(position) {
            // Each attempt is expensive, so the steps grow: 0, 1, 2, 4, 7, 11, …
            position += 1 + position / 2;

            match self.aim {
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
    fn fastest(&mut self, limit: f64) -> Result<Option<Setting>, Error> {
        // Only a few trials judge these settings, so leave some room below the limit. The square
        // root is half a step between two round values, or about 5 %.
        let cautious_limit = limit / CLEAR_FACTOR.sqrt();

        // A setting must be clearly faster than the best so far. With this starting value, the
        // first one only needs to beat the current setting.
        let mut time_to_beat = CLEAR_FACTOR * self.current.detection.value;
        let mut fastest = None;
        for line in self.groups_of_lines().iter().flatten() {
            let mut all = self.settings_along(line);
            all.retain(|one| one.is_round);

            // Take the longest value that is fast enough, or else the shortest of the line.
            let count = self.count_fast_enough(&all, cautious_limit)?;
            let Some(setting) = all.get(count.saturating_sub(1)) else { continue };
            if self.reviewer.breakdown(setting, Effort::ROUGH)?.is_some() {
                continue;
            }
            if count > 0 {
                return Ok(Some(setting.clone()));
            }

            let time = self.detection_time(setting, Effort::ROUGH)?;
            if CLEAR_FACTOR * time < time_to_beat {
                fastest = Some(setting.clone());
                time_to_beat = time;
            }
        }
        Ok(fastest)
    }

    /// Whether it meets the goals other than the detection time, with no forbidden takeover risk.
    fn is_safe(&mut self, setting: &Setting, effort: Effort, margin: f64) -> Result<bool, Error> {
        Ok(self.reviewer.meets_goals_except_detection(setting, effort, margin)?
            && (self.allows_riskier_takeover || !self.reviewer.has_riskier_takeover(setting)?))
    }

    /// The number that is compared with the goal for the detection time.
    fn detection_time(&mut self, setting: &Setting, effort: Effort) -> Result<f64, Error> {
        Ok(effort.decisive(self.reviewer.slowest_detection(setting, effort)?))
    }
}

/// Whether the values of a line hardly change the time until a verdict.
fn has_same_timeout(line: &[Setting]) -> bool {
    let [first, .., last] = line else { return false };
    last.longest_timeout() < CLEAR_FACTOR * first.longest_timeout()
}
