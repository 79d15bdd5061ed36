//! The rule of `hbsim tune`.
//!
//! 1. Settings that meet the goals stay.
//! 2. Otherwise the interval stays. The timeout becomes the longest one that is fast enough or, if
//!    speed is no goal, the shortest one that is safe enough.
//! 3. If that fails, the interval is halved.
//! 4. Each other parameter of a real system is tried alone. It wins if it gives up clearly less, or
//!    changes by a smaller factor.
//! 5. The interval only grows for a goal for messages, or if nothing else helps.
//!
//! A limit for stalls is independent of these values. If it is in the way, it is raised first.

use super::assessment::{Assessor, Candidate, Evaluator, PLENTY_OF_HEARTBEATS, Precision};
use super::cascade::CascadeRisk;
use super::goals::{GoalKind, Goals, Margin, SurvivalGoal};
use super::settings::{Setting, Settings};
use crate::base::error::Error;
use crate::base::units::time::Span;
use crate::model::metrics::{Disturbance, LongTermRate};
use crate::model::scenario::{ParameterRole, Scenario, TimeScale};

/// An interval is not simulated if its shortest timeout is this many times the goal for the
/// detection time.
const HOPELESS: f64 = 2.0;
/// With plenty of heartbeats, a search ends if a setting clearly misses the goals, and half the
/// interval has not even brought its false positives down to this share.
const TOO_LITTLE_PROGRESS: f64 = 0.7;
/// Rates and detection times that differ by less than these factors can do so by chance.
const CLEAR_FOR_RATES: f64 = 1.2;
const CLEAR_FOR_TIMES: f64 = 1.05;
/// Round values are about this factor apart. A smaller advantage of one parameter over another may
/// come from rounding.
const CLEAR_FOR_PARAMETERS: f64 = 1.1;
/// The interval shrinks until the goal for the detection time holds this many heartbeats. More only
/// cost messages.
const MOST_HEARTBEATS: f64 = 50.0;
/// It may shrink to this share without such a goal, and to the next one in any case.
const SHARE_WITHOUT_GOAL: f64 = 1.0 / 8.0;
const SHARE_IN_ANY_CASE: f64 = 1.0 / 4.0;
/// Timeouts are tried up to the longest of these: a multiple of the goals, of the current timeout
/// and of the interval, and the seconds that cover the usual faults of a machine.
const TIMES_GOAL: f64 = 4.0;
const TIMES_CURRENT: f64 = 32.0;
const TIMES_INTERVAL: f64 = 8.0;
const USUAL_FAULTS: f64 = 120.0;
/// A search for a safe timeout tries at most this multiple of one that is too short.
const LARGEST_STEP: f64 = 2.5;
/// A rough rate is good enough if its upper limit is below this multiple of the goal. The full one
/// is narrower.
const ROUGH_WIDTH: f64 = 3.0;
/// If the full rate misses the goal after all, the timeouts at these distances are tried.
const FURTHER_TIMEOUTS: [usize; 6] = [0, 1, 2, 4, 8, 16];

/// The result of a search.
pub(crate) struct Tuning {
    pub goals: Goals,
    pub advice: Advice,
    /// The recommendation, or else the setting that comes nearest.
    pub chosen: Candidate,
    /// The complete scenario with this setting.
    pub scenario: Scenario,
    /// What is enough if the goal means a stall of the application, and that has a limit of its
    /// own.
    pub for_stall: Option<Candidate>,
    /// The setting that the scenario had.
    pub current: Candidate,
    /// Without a recommendation: a setting that only misses the goal for the detection time.
    pub slower: Option<Candidate>,
    /// Without a recommendation: a setting that has warnings or changes a value of `--keep`. It
    /// meets all goals, or at least that for the detection time.
    pub excluded: Option<Candidate>,
    /// Without a recommendation: whether some settings were not tried, because that would take too
    /// long.
    pub is_cut_short: bool,
    /// The false positives of the chosen setting in other conditions, by their name.
    pub elsewhere: Vec<(&'static str, LongTermRate)>,
    /// Set if one false positive can take other nodes down with the chosen setting.
    pub cascade: Option<CascadeRisk>,
}

/// What to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Advice {
    /// The current setting meets all goals, or there are none.
    Keep,
    /// Another one does.
    Change,
    /// The current setting misses a goal, and there is nothing to vary. Or it has no goal, and does
    /// not work.
    CheckFailed,
    /// All settings miss a goal.
    NoSetting,
}

impl Tuning {
    /// Whether the chosen setting is a recommendation.
    pub(crate) fn meets_goals(&self) -> bool {
        matches!(self.advice, Advice::Keep | Advice::Change)
    }

    /// Whether the goal names no kind of fault, and a stall would have another answer than a pause.
    pub(crate) fn depends_on_kind_of_fault(&self) -> bool {
        let Tuning { goals, current, scenario, .. } = self;
        goals.survival.is_some_and(|goal| goal.disturbance.is_none())
            && current.meets(GoalKind::Survival, goals) == Some(false)
            && current.baseline.works()
            && scenario.stall_noticed_after() != Some(Span::ZERO)
    }
}

/// Which settings a search considers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Choice {
    /// Round ones without warnings, which leave the margin.
    Preferred,
    /// All without warnings.
    Advisable,
    /// All that the system accepts.
    Valid,
}

/// Reviews the current setting, and searches for another one if it misses a goal. `unrestricted`
/// are the same settings if the values that the user wants to keep may change.
pub(crate) fn tune(
    settings: &Settings,
    unrestricted: Option<&Settings>,
    goals: Goals,
    evaluator: &mut dyn Evaluator,
) -> Result<Tuning, Error> {
    let mut search = Search {
        settings: settings.clone(),
        goals,
        assessor: Assessor::new(settings, goals, evaluator),
        nearest: None,
        nearest_interval: None,
        is_cut_short: false,
    };
    let current = search.assessor.candidate(&settings.unchanged()?)?;
    let mut precision = Precision::Full;
    let (mut advice, setting) = if goals.count() == 0 {
        (
            if current.baseline.works() { Advice::Keep } else { Advice::CheckFailed },
            current.setting.clone(),
        )
    } else if current.misses(&goals).is_empty() && settings.allows_current() {
        (Advice::Keep, current.setting.clone())
    } else if let Some(found) = search.instead_of(&current)? {
        (Advice::Change, found)
    } else if settings.is_fixed() {
        (Advice::CheckFailed, current.setting.clone())
    } else {
        let nearest = search.nearest.take();
        // The shortest intervals take longest to simulate, and no rate could make up for the
        // detection time.
        if nearest.as_ref().is_some_and(|nearest| nearest.is_too_slow) {
            precision = Precision::Rough;
        }
        (
            Advice::NoSetting,
            nearest.map_or_else(|| current.setting.clone(), |nearest| nearest.setting),
        )
    };
    let chosen = search.assessor.candidate_with(&setting, precision)?;
    // The search has judged it by a rough rate.
    if advice == Advice::NoSetting
        && !setting.assignments.is_empty()
        && chosen.misses(&goals).is_empty()
    {
        advice = Advice::Change;
    }
    let scenario = settings.with(&setting.assignments)?;
    let mut tuning = Tuning {
        goals,
        advice,
        chosen,
        scenario,
        current,
        for_stall: None,
        slower: None,
        excluded: None,
        is_cut_short: false,
        elsewhere: Vec::new(),
        cascade: None,
    };
    if !tuning.meets_goals() && goals.count() > 0 {
        tuning.is_cut_short = search.is_cut_short;
        search.add_options(&mut tuning, unrestricted)?;
    }
    if tuning.depends_on_kind_of_fault() && settings.current.stall_noticed_after().is_some() {
        tuning.for_stall = search.for_stall(&tuning.current)?;
    }
    Ok(tuning)
}

struct Search<'a> {
    settings: Settings,
    goals: Goals,
    assessor: Assessor<'a>,
    nearest: Option<Nearest>,
    /// The interval with which a preferred setting was fast enough and missed the other goals
    /// least.
    nearest_interval: Option<Option<f64>>,
    is_cut_short: bool,
}

/// The best setting so far among those that miss a goal.
struct Nearest {
    setting: Setting,
    is_too_slow: bool,
    /// Its detection time if it is too slow, or else the factor by which it misses the other goals.
    distance: f64,
}

impl Search<'_> {
    /// A recommendation. Without one, only a setting that is clearly better than the current one is
    /// the nearest.
    fn instead_of(&mut self, current: &Candidate) -> Result<Option<Setting>, Error> {
        if self.settings.allows_current()
            && current.misses(&self.goals) == [GoalKind::FalsePositives]
        {
            let distance =
                current.false_positives(&self.goals).value / self.goals.rate_or_default().limit;
            self.note(Nearest { setting: current.setting.clone(), is_too_slow: false, distance });
        }
        self.best_change(current)
    }

    /// Whether the search should give up. It always tries the current interval with the timeout
    /// that the rule prefers.
    fn gives_up(&mut self) -> bool {
        self.is_cut_short |= self.assessor.has_spent_enough();
        self.is_cut_short
    }

    /// The setting for a stall of the length that the goal names. That can be the current one.
    fn for_stall(&mut self, current: &Candidate) -> Result<Option<Candidate>, Error> {
        let goal = self.goals.survival.map(SurvivalGoal::of_stall);
        self.with_survival_goal(goal, |search| {
            if current.misses(&search.goals).is_empty() {
                return Ok(Some(current.clone()));
            }
            search
                .best_change(current)?
                .map(|setting| search.assessor.candidate(&setting))
                .transpose()
        })
    }

    /// Searches with another goal for survival, and then returns to its own.
    fn with_survival_goal<T>(
        &mut self,
        goal: Option<SurvivalGoal>,
        search: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let own = self.goals.survival;
        (self.goals.survival, self.assessor.goals.survival) = (goal, goal);
        let result = search(self);
        (self.goals.survival, self.assessor.goals.survival) = (own, own);
        result
    }

    /// Of the changes that meet all goals, the one that the rule prefers.
    fn best_change(&mut self, current: &Candidate) -> Result<Option<Setting>, Error> {
        let with_margin = self.goals.survival_with_margin();
        match self.with_survival_goal(with_margin, |search| {
            search.best_change_with_stall_limit(current)
        })? {
            None if with_margin != self.goals.survival => {
                self.best_change_with_stall_limit(current)
            }
            found => Ok(found),
        }
    }

    fn best_change_with_stall_limit(
        &mut self,
        current: &Candidate,
    ) -> Result<Option<Setting>, Error> {
        let stops_work =
            self.goals.survival.filter(|goal| goal.disturbance != Some(Disturbance::Outage));
        let needed = stops_work.map(|goal| goal.length.scaled(CLEAR_FOR_PARAMETERS));
        let Some(raised) = needed.and_then(|length| self.settings.with_stall_limit(length)) else {
            return self.best_change_of_timing(current);
        };
        if self.assessor.is_safe(&raised)?
            && self.assessor.candidate(&raised)?.misses(&self.goals).is_empty()
        {
            return Ok(Some(raised));
        }
        self.among(self.settings.after(&raised), |search| search.best_change_of_timing(current))
    }

    fn best_change_of_timing(&mut self, current: &Candidate) -> Result<Option<Setting>, Error> {
        let mut best = if self.settings.is_fixed() { None } else { self.advisable()? };
        // Each search for a rate samples faults many times. That is only worth it if there is no
        // answer yet.
        let is_slow = self.goals.false_positives.is_some() || current.risks.is_expensive();
        for alone in self.settings.single_parameters(None) {
            if best.is_some() && (is_slow || !changes_time(&alone, |scale| scale.timeout)) {
                continue;
            }
            let Some(found) = self.only_changing(alone)? else { continue };
            best = Some(match best {
                Some(other) if !self.is_better(&found, &other)? => other,
                _ => found,
            });
        }
        if best.is_none()
            && self.goals.false_positives.is_none()
            && let Some(interval) =
                self.settings.single_parameters(Some(ParameterRole::Interval)).pop()
        {
            best = self.only_changing(interval)?;
        }
        if best.is_some() { Ok(best) } else { self.with_longer_interval() }
    }

    /// Some systems limit the number of misses. Then a long fault also needs a longer interval.
    fn with_longer_interval(&mut self) -> Result<Option<Setting>, Error> {
        let (Some(fault), None) = (self.goals.survival, self.goals.detection) else {
            return Ok(None);
        };
        let outlasts_fault = |interval: &f64| {
            let longest = self
                .settings
                .with_interval(Some(*interval))
                .last()
                .map(|setting| setting.scenario.time_scale());
            longest.is_some_and(|scale| {
                scale.timeout - scale.gap > CLEAR_FOR_PARAMETERS * fault.length.seconds()
            })
        };
        let interval = self.settings.intervals.longer().find(outlasts_fault);
        match interval {
            Some(interval) => self.shortest_safe(&self.timeouts(Some(interval), Choice::Preferred)),
            None => Ok(None),
        }
    }

    /// A recommendation among settings in which a single parameter varies.
    fn only_changing(&mut self, alone: Settings) -> Result<Option<Setting>, Error> {
        // A rate takes long to find, and a parameter that changes no time is unlikely to be the
        // answer.
        if self.goals.false_positives.is_some()
            && !changes_time(&alone, |scale| scale.longest_timeout)
            || self.gives_up()
        {
            return Ok(None);
        }
        self.among(alone, |search| {
            if let Some(goal) = search.goals.detection
                && let Some(shortest) = search.timeouts(None, Choice::Advisable).first()
                && (search.is_hopeless(shortest)?
                    || search.assessor.detection(shortest)?.time.high >= goal.limit.seconds())
            {
                return Ok(None);
            }
            search.advisable()
        })
    }

    /// Searches among other settings, and then returns to its own.
    fn among<T>(&mut self, others: Settings, search: impl FnOnce(&mut Self) -> T) -> T {
        let own = (std::mem::replace(&mut self.settings, others), self.nearest_interval.take());
        let result = search(self);
        (self.settings, self.nearest_interval) = own;
        result
    }

    /// Both settings meet all goals. One that is fast enough should wait as long as it can, and any
    /// other should be fast.
    fn is_better(&mut self, new: &Setting, old: &Setting) -> Result<bool, Error> {
        let mut loss = |setting: &Setting| match self.goals.detection {
            Some(_) => Ok(1.0 / setting.scenario.time_scale().timeout),
            None => self.assessor.detection(setting).map(|detection| detection.time.value),
        };
        let (new_loss, old_loss) = (loss(new)?, loss(old)?);
        let change = |setting: &Setting| -> f64 {
            let changed = setting.scenario.parameters_unlike(&self.settings.current);
            changed
                .filter_map(|(parameter, before)| Some(libm::log(parameter.value? / before).abs()))
                .sum()
        };
        Ok(CLEAR_FOR_PARAMETERS * new_loss < old_loss
            || new_loss < CLEAR_FOR_PARAMETERS * old_loss && change(new) < change(old))
    }

    fn advisable(&mut self) -> Result<Option<Setting>, Error> {
        match self.find(Choice::Preferred)? {
            None if self.goals.detection.is_some() && !self.gives_up() => {
                self.find(Choice::Advisable)
            }
            found => Ok(found),
        }
    }

    /// Adds what it would take to meet the goals.
    fn add_options(
        &mut self,
        tuning: &mut Tuning,
        unrestricted: Option<&Settings>,
    ) -> Result<(), Error> {
        let mut excluded = None;
        if let Some(unrestricted) = unrestricted.filter(|_| !self.gives_up()) {
            excluded =
                self.among(unrestricted.clone(), |search| search.best_change(&tuning.current))?;
        }
        if excluded.is_none() && tuning.advice == Advice::NoSetting && !self.gives_up() {
            let found = self.find(Choice::Valid)?;
            let is_too_slow = tuning.chosen.meets(GoalKind::Detection, &self.goals) == Some(false);
            let faster = self.nearest.take().filter(|nearest| is_too_slow && !nearest.is_too_slow);
            excluded = found
                .or(faster.map(|nearest| nearest.setting))
                .filter(|setting| !setting.warnings().is_empty());
        }
        tuning.excluded = excluded.map(|setting| self.assessor.candidate(&setting)).transpose()?;
        if self.goals.detection.is_some()
            && tuning.chosen.misses(&self.goals) != [GoalKind::Detection]
        {
            let interval = self.intervals()?[0];
            let slower = self.shortest_safe(&self.timeouts(interval, Choice::Preferred))?;
            tuning.slower = slower.map(|setting| self.assessor.candidate(&setting)).transpose()?;
            tuning.slower.take_if(|slower| slower.misses(&self.goals).is_empty());
        }
        Ok(())
    }

    /// The setting that the rule chooses, if one meets all goals.
    fn find(&mut self, choice: Choice) -> Result<Option<Setting>, Error> {
        let (mut before, mut lowest) = (f64::INFINITY, f64::INFINITY);
        let mut intervals = self.intervals()?;
        // A slightly longer timeout can only help where the preferred settings came nearest.
        if let Some(nearest) = self.nearest_interval.filter(|_| choice != Choice::Preferred) {
            let first = intervals[0];
            intervals.retain(|interval| [first, nearest].contains(interval));
        }
        let mut fastest_hopeless = None;
        for interval in intervals {
            let timeouts = self.timeouts(interval, choice);
            if let Some(shortest) = timeouts.first()
                && self.is_hopeless(shortest)?
            {
                fastest_hopeless = Some(shortest.clone());
                continue;
            }
            let best = match self.goals.detection {
                Some(_) if choice == Choice::Preferred => {
                    self.longest_within(&timeouts, self.goals.detection_limit_with_margin())?
                }
                Some(goal) => self.longest_within(&timeouts, goal.limit.seconds())?,
                None => self.shortest_safe(&timeouts)?.or_else(|| timeouts.last().cloned()),
            };
            let Some(best) = best else { continue };
            if self.assessor.is_safe(&best)? {
                let gives_up_margin =
                    choice == Choice::Advisable && self.goals.margin == Margin::Large;
                return if gives_up_margin {
                    self.with_most_margin(timeouts, best)
                } else {
                    Ok(Some(best))
                };
            }
            let (shortfall, heartbeats) =
                (self.assessor.shortfall(&best)?.value, best.scenario.time_scale().heartbeats);
            self.note(Nearest { setting: best, is_too_slow: false, distance: shortfall });
            if choice == Choice::Preferred && shortfall < lowest {
                (lowest, self.nearest_interval) = (shortfall, Some(interval));
            }
            // Even more heartbeats do not help against faults that are longer than the timeout.
            if heartbeats >= PLENTY_OF_HEARTBEATS
                && shortfall > CLEAR_FOR_RATES
                && shortfall > TOO_LITTLE_PROGRESS * before
                || self.gives_up()
            {
                break;
            }
            before = shortfall;
        }
        if let Some(setting) = fastest_hopeless.filter(|_| self.nearest.is_none()) {
            let distance = self.assessor.detection(&setting)?.time.high;
            self.note(Nearest { setting, is_too_slow: true, distance });
        }
        Ok(None)
    }

    /// A large margin is not given up as a whole. `longest` meets all goals, and so may a shorter
    /// timeout.
    fn with_most_margin(
        &mut self,
        mut timeouts: Vec<Setting>,
        longest: Setting,
    ) -> Result<Option<Setting>, Error> {
        let timeout = |setting: &Setting| setting.scenario.time_scale().timeout;
        let shorter = (1.0 - self.goals.margin.share()) * timeout(&longest)..timeout(&longest);
        timeouts.retain(|setting| setting.is_round && shorter.contains(&timeout(setting)));
        Ok(self.shortest_safe(&timeouts)?.or(Some(longest)))
    }

    /// Whether a setting is far too slow. The current one shows whether crashes can be noticed
    /// before the timeout.
    fn is_hopeless(&mut self, setting: &Setting) -> Result<bool, Error> {
        let Some(goal) = self.goals.detection else { return Ok(false) };
        let current = self.settings.unchanged()?;
        let share =
            self.assessor.detection(&current)?.time.value / current.scenario.time_scale().timeout;
        Ok(share.min(1.0) * setting.scenario.time_scale().timeout > HOPELESS * goal.limit.seconds())
    }

    /// Keeps a setting if it is clearly nearer to the goals than all earlier ones, which change
    /// less.
    fn note(&mut self, new: Nearest) {
        let clearly = if new.is_too_slow { CLEAR_FOR_TIMES } else { CLEAR_FOR_RATES };
        let is_nearer = |old: &Nearest| {
            (new.is_too_slow, clearly * new.distance) < (old.is_too_slow, old.distance)
        };
        if self.nearest.as_ref().is_none_or(is_nearer) {
            self.nearest = Some(new);
        }
    }

    /// The intervals to try, in this order. `None` is the current one.
    fn intervals(&mut self) -> Result<Vec<Option<f64>>, Error> {
        let (intervals, current) = (
            self.settings.intervals.clone(),
            self.settings.current.heartbeat_timing().interval.seconds(),
        );
        let smallest_share = self
            .goals
            .detection
            .map_or(SHARE_WITHOUT_GOAL, |goal| goal.limit.seconds() / MOST_HEARTBEATS / current);
        let halves = intervals.halves(smallest_share.min(SHARE_IN_ANY_CASE));
        if self.goals.messages.is_none() {
            return Ok(halves);
        }
        let mut cheap = Vec::new();
        for interval in &halves {
            cheap.extend(self.has_cheap_setting(*interval)?.then_some(*interval));
        }
        if cheap.is_empty() {
            for interval in intervals.longer() {
                if self.has_cheap_setting(Some(interval))? {
                    return Ok(vec![Some(interval)]);
                }
            }
            cheap.push(halves[0]);
        }
        Ok(cheap)
    }

    fn has_cheap_setting(&mut self, interval: Option<f64>) -> Result<bool, Error> {
        let usual = self
            .settings
            .with_interval(interval)
            .find(|setting| setting.covers_enough_heartbeats());
        usual.map_or(Ok(false), |setting| self.assessor.is_cheap(&setting))
    }

    /// The settings with an interval, from the shortest timeout to one that no goal can need.
    fn timeouts(&self, interval: Option<f64>, choice: Choice) -> Vec<Setting> {
        let goals = [
            self.goals.detection.map(|goal| goal.limit),
            self.goals.survival.map(|goal| goal.length),
        ];
        let longest_goal = goals.into_iter().flatten().max().unwrap_or_default().seconds();
        let longest = (TIMES_GOAL * longest_goal)
            .max(TIMES_CURRENT * self.settings.current.time_scale().timeout)
            .max(USUAL_FAULTS);
        let is_useful = |setting: &Setting| {
            let scale = setting.scenario.time_scale();
            scale.timeout <= longest.max(TIMES_INTERVAL * scale.gap)
        };
        let mut timeouts: Vec<Setting> =
            self.settings.with_interval(interval).take_while(is_useful).collect();
        timeouts.retain(|setting| match choice {
            Choice::Preferred => setting.is_round && setting.is_advisable,
            Choice::Advisable => setting.is_advisable,
            Choice::Valid => !setting.scenario.has_too_short_timeout(),
        });
        timeouts
    }

    /// The last setting that detects a crash within `limit`. Each simulation corrects the guess for
    /// the next one.
    fn longest_within(
        &mut self,
        timeouts: &[Setting],
        limit: f64,
    ) -> Result<Option<Setting>, Error> {
        /// Guesses mostly end the search in two steps. If they do not, a bisection is faster.
        const GUESSES: usize = 4;
        let expected = |setting: &Setting| setting.scenario.time_scale().timeout;
        // A much longer timeout only seems fast enough if living nodes are marked down already.
        let plausible = timeouts.partition_point(|setting| expected(setting) <= TIMES_GOAL * limit);
        let (mut open, mut correction) = (0..plausible.max(1).min(timeouts.len()), 1.0);
        let current = self.assessor.candidate(&self.assessor.current()?)?;
        let trusts_guess = current.risks.is_expensive();
        if trusts_guess && current.detection.time.high.is_finite() {
            correction = current.detection.time.high / expected(&current.setting);
        }
        for attempt in 0.. {
            if open.is_empty() {
                break;
            }
            let guess = timeouts
                .partition_point(|setting| correction * expected(setting) <= limit)
                .saturating_sub(1);
            // In a large cluster, it is not worth a simulation to show that the next timeout is too
            // long.
            if trusts_guess && guess < open.start {
                break;
            }
            let next = if attempt < GUESSES {
                guess.clamp(open.start, open.end - 1)
            } else {
                open.start.midpoint(open.end)
            };
            let time = self.assessor.detection(&timeouts[next])?.time.high;
            correction = time / expected(&timeouts[next]);
            open = if time < limit { next + 1..open.end } else { open.start..next };
            if self.goals.detection.is_some_and(|goal| time >= goal.limit.seconds()) && next == 0 {
                self.note(Nearest {
                    setting: timeouts[0].clone(),
                    is_too_slow: true,
                    distance: time,
                });
            }
        }
        Ok(timeouts[..open.start].last().cloned())
    }

    /// The first setting that meets all goals except that for the detection time. Rough results
    /// find where to begin.
    fn shortest_safe(&mut self, timeouts: &[Setting]) -> Result<Option<Setting>, Error> {
        let timeout = |setting: &Setting| setting.scenario.time_scale().timeout;
        let current = self.settings.current.time_scale().timeout;
        // Without a goal for the detection time, there is no reason to shorten the timeout.
        let shortest =
            self.goals.detection.map_or(current, |goal| current.min(goal.limit.seconds() / 2.0));
        let first = timeouts.partition_point(|setting| timeout(setting) < shortest);
        let mut open = first.min(timeouts.len().saturating_sub(1))..timeouts.len();
        while !open.is_empty() {
            // With a goal for the detection time, this only looks for an option or for a wider
            // margin.
            if self.goals.detection.is_some() && self.gives_up() {
                return Ok(None);
            }
            // Long timeouts take long to simulate, so the search works its way up.
            let near = timeouts.partition_point(|setting| {
                timeout(setting) <= LARGEST_STEP * timeout(&timeouts[open.start])
            });
            let next = open.start.midpoint(open.end).min(near).max(open.start);
            let shortfall = self.assessor.shortfall(&timeouts[next])?;
            let seems_safe = shortfall.value <= 1.0
                && shortfall.high < ROUGH_WIDTH
                && self.assessor.is_cheap(&timeouts[next])?;
            open = if seems_safe { open.start..next } else { next + 1..open.end };
        }
        for setting in
            FURTHER_TIMEOUTS.into_iter().filter_map(|further| timeouts.get(open.start + further))
        {
            if self.assessor.is_safe(setting)? {
                return Ok(Some(setting.clone()));
            }
        }
        Ok(None)
    }
}

/// Whether the values of a parameter clearly change one of the times of a scenario.
fn changes_time(alone: &Settings, time: fn(TimeScale) -> f64) -> bool {
    let current = time(alone.current.time_scale());
    let mut others = alone.with_interval(None).map(|setting| time(setting.scenario.time_scale()));
    others.any(|other| other.max(current) > CLEAR_FOR_PARAMETERS * other.min(current))
}
