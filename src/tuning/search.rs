//! Chooses a setting. The goal for the detection time gives each interval its longest timeout. The longest interval that
//! then has few enough false positives sends the fewest messages.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use super::detection;
use super::disturbances::Disturbances;
use super::false_positives::{FalsePositiveSource, Risks};
use super::goals::{Bounds, DetectionGoal, FalsePositivesGoal, Goals};
use super::settings::{Setting, Settings};
use super::watch::Watch;
use crate::detectors::rounded_up;
use crate::engine::traits::MESSAGE_BYTES;
use crate::error::Error;
use crate::metrics::{Estimates, Metric, RunRecord};
use crate::scenario::{ParameterRole, Scenario, use_conditions};
use crate::statistics;
use crate::units::time::Span;

/// The result of a search.
pub(crate) struct Tuning {
    /// The goals.
    pub goals: Goals,
    /// The recommendation if it meets the goals, or else the setting that comes nearest.
    pub chosen: Candidate,
    /// The complete scenario with this setting.
    pub scenario: Scenario,
    /// The setting that the scenario had.
    pub current: Option<Candidate>,
    /// The next cheaper setting that is fast enough.
    pub cheaper: Option<Candidate>,
    /// If there are too many false positives: a slower setting that has few enough.
    pub slower: Option<Candidate>,
    /// If there are too many false positives: the recommendation without their main cause.
    pub without_cause: Option<Candidate>,
    /// The false positives of the chosen setting under the built-in conditions, by their name.
    pub elsewhere: Vec<(&'static str, f64)>,
    /// If the conditions lack rare events: the false positives that those of `zone` add, and a setting that tolerates them.
    pub rare_events: Option<(f64, Option<Candidate>)>,
    /// Some intervals, each with the longest timeout that is fast enough.
    pub by_interval: Vec<Candidate>,
}

/// A setting with what it delivers.
#[derive(Clone, Debug)]
pub(crate) struct Candidate {
    /// The setting.
    pub setting: Setting,
    /// The time between two heartbeats.
    pub interval: Span,
    /// The silence after which a node is suspected.
    pub timeout: Span,
    /// The detection time in seconds.
    pub detection: Bounds,
    /// The false positives in the unit of the goal.
    pub false_positives: Bounds,
    /// Their causes, largest first.
    pub causes: Vec<FalsePositiveSource>,
    /// How many heartbeats in a row must fail for a false positive.
    pub heartbeats: usize,
    /// How many nodes one paused or isolated observer can declare dead.
    pub at_once: u32,
    /// The messages of the cluster while all nodes are up.
    pub messages_per_s: f64,
    /// Their size.
    pub bytes_per_s: f64,
    /// If the detection time is simulated: the number of crashes, and the share that was never detected.
    pub simulated: Option<(usize, f64)>,
}

impl Candidate {
    /// Whether it is shown to detect crashes in time.
    pub(crate) fn meets_detection(&self, goals: &Goals) -> bool {
        goals.detection.is_none_or(|goal| self.detection.high < goal.limit.seconds())
    }

    /// Whether it is shown to have few enough false positives. No setting is that depends on a single heartbeat.
    pub(crate) fn meets_false_positives(&self, goals: &Goals) -> bool {
        self.heartbeats >= MIN_HEARTBEATS
            && self.false_positives.high < goals.false_positives.unwrap_or(FalsePositivesGoal::NONE).limit
    }

    /// Whether it is shown to meet all goals.
    pub(crate) fn meets(&self, goals: &Goals) -> bool {
        self.meets_detection(goals) && self.meets_false_positives(goals)
    }
}

const MIN_HEARTBEATS: usize = 2;
/// The most settings that a search simulates.
const MAX_SIMULATIONS: usize = 4;

/// A search.
pub(crate) struct Tuner {
    settings: Settings,
    goals: Goals,
    disturbances: Disturbances,
    /// The simulated detection time relative to the calculated one.
    correction: f64,
    /// The simulated size of a message.
    message_bytes: Option<f64>,
    /// The settings that were read, by their positions; `None` if they are invalid.
    trials: RefCell<BTreeMap<Positions, Option<Rc<Trial>>>>,
}

/// The positions of an interval and a timeout among all that are searched.
type Positions = (usize, usize);

/// A setting, prepared for calculations.
struct Trial {
    /// The position of its interval.
    position: usize,
    setting: Setting,
    watch: Watch,
    /// `None` if an observer is overloaded.
    risks: Option<Risks>,
    detection: Bounds,
}

impl Trial {
    fn interval(&self) -> f64 {
        self.setting.scenario.heartbeat_timing().interval.seconds()
    }

    /// Whether a heartbeat is due exactly at the deadline, so that it is wasted.
    fn is_whole_multiple(&self) -> bool {
        let intervals = self.watch.timeout / self.watch.gap;
        self.watch.wait == 0.0 && self.watch.trips == 1.0 && (intervals - intervals.round()).abs() < 1e-6
    }

    fn heartbeats(&self) -> usize {
        self.risks.as_ref().map_or(0, |risks| risks.watch.heartbeats())
    }
}

impl Tuner {
    /// Prepares a search. Without a goal for the detection time, the interval stays as it is.
    pub(crate) fn new(mut settings: Settings, goals: Goals) -> Tuner {
        match goals.detection.map(|goal| goal.limit.seconds()) {
            // A parameter can be a multiple of the interval.
            Some(limit) => settings.intervals.narrow(limit / 100.0, 2.0 * limit),
            None => settings.intervals.keep_current(),
        }
        let disturbances = Disturbances::of(&settings.current);
        Tuner {
            settings,
            goals,
            disturbances,
            correction: 1.0,
            message_bytes: None,
            trials: RefCell::default(),
        }
    }

    /// Searches. `simulate` returns all runs of a scenario. It is only called where a formula is missing.
    pub(crate) fn search(
        mut self,
        mut simulate: impl FnMut(Scenario) -> Result<Vec<RunRecord>, Error>,
    ) -> Result<Tuning, Error> {
        let mut trial = self.choose()?;
        let current = &self.settings.current;
        if detection::has_formula(current) && !self.needs_own_faults() {
            return self.explain(&trial, self.candidate(&trial, &self.disturbances));
        }
        // Each simulation corrects the formula for the next choice.
        let mut simulated: Vec<(Rc<Trial>, Candidate, f64)> = Vec::new();
        while simulated.len() < MAX_SIMULATIONS
            && !simulated.iter().any(|(known, ..)| Rc::ptr_eq(known, &trial))
        {
            let candidate = self.with_runs(&trial, &simulate(self.experiment(&trial)?)?);
            let Bounds { value, high, .. } = candidate.detection;
            let is_close = self.goals.detection.is_none() || (0.9..1.0).contains(&(high / self.limit()));
            let is_done = is_close && candidate.meets(&self.goals);
            let time = [high, value].into_iter().find(|time| time.is_finite() && *time > 0.0);
            let correction = time.map(|time| time / trial.detection.high);
            simulated.push((trial, candidate, correction.unwrap_or(1.0)));
            if is_done {
                break;
            }
            // A growing margin keeps chance from making every attempt slightly too slow.
            self.correction =
                correction.unwrap_or(1.5 * self.correction) * (0.98 + 0.025 * simulated.len() as f64);
            trial = self.choose()?;
        }
        let rank = |candidate: &Candidate| match (
            candidate.meets(&self.goals),
            candidate.meets_detection(&self.goals),
        ) {
            (true, _) => [0.0, candidate.messages_per_s, candidate.false_positives.high],
            (_, true) => [1.0, candidate.false_positives.high, 0.0],
            _ => [2.0, candidate.detection.value.max(self.limit()), candidate.false_positives.high],
        };
        simulated.sort_by(|one, other| {
            rank(&one.1).partial_cmp(&rank(&other.1)).unwrap_or(std::cmp::Ordering::Equal)
        });
        let (trial, chosen, correction) = simulated.swap_remove(0);
        self.correction = correction;
        self.explain(&trial, chosen)
    }

    fn detection_goal(&self) -> DetectionGoal {
        self.goals.detection.unwrap_or(DetectionGoal::NONE)
    }

    fn limit(&self) -> f64 {
        self.detection_goal().limit.seconds()
    }

    /// Converts false positives per second to the unit of the goal.
    fn unit_factor(&self) -> f64 {
        self.goals
            .false_positives
            .unwrap_or(FalsePositivesGoal::NONE)
            .unit_factor(self.settings.current.cluster().members)
    }

    /// The recommendation, or what comes nearest.
    fn choose(&self) -> Result<Rc<Trial>, Error> {
        let chosen = self.recommend(&self.disturbances).or_else(|| self.safest()).or_else(|| self.fastest());
        chosen.ok_or_else(|| {
            let unknown =
                || Error::invalid("the timeout of this detector is unknown").with_help("change its keys");
            self.settings.at(0, 0).err().unwrap_or_else(unknown)
        })
    }

    /// The cheapest setting that meets the goals. If it costs little, 1 % of the detection time stays in reserve,
    /// and the timeout is no multiple of the interval.
    fn recommend(&self, disturbances: &Disturbances) -> Option<Rc<Trial>> {
        if self.goals.detection.is_none() {
            return (0..self.settings.intervals.count())
                .rev()
                .find_map(|interval| self.shortest_safe(interval, disturbances));
        }
        let is_safe = |trial: &Rc<Trial>| self.is_safe(trial, disturbances);
        let cheapest = self.fast_enough(self.limit()).find(is_safe)?;
        let with_reserve = (0..=cheapest.position)
            .rev()
            .map_while(|interval| self.longest_within(interval, 0.99 * self.limit()));
        let shortest = cheapest.interval() * if cheapest.is_whole_multiple() { 0.9 } else { 0.95 };
        let mut as_cheap = with_reserve.take_while(|trial| trial.interval() > shortest);
        as_cheap.find(|trial| !trial.is_whole_multiple() && is_safe(trial)).or(Some(cheapest))
    }

    /// The cheapest setting that is fast enough and has nearly the fewest false positives.
    fn safest(&self) -> Option<Rc<Trial>> {
        let trials = self.fast_enough(self.limit()).filter(|trial| trial.heartbeats() >= MIN_HEARTBEATS);
        let rated: Vec<_> =
            trials.map(|trial| (self.highest_rate(&trial, &self.disturbances), trial)).collect();
        let fewest = rated.iter().map(|(rate, _)| *rate).fold(f64::INFINITY, f64::min);
        rated.into_iter().find(|(rate, _)| *rate <= 1.2 * fewest).map(|(_, trial)| trial)
    }

    /// The fastest setting, if possible one that does not depend on a single heartbeat.
    fn fastest(&self) -> Option<Rc<Trial>> {
        [MIN_HEARTBEATS, 0].into_iter().find_map(|heartbeats| {
            let shortest = |interval| self.divide(interval, |trial| trial.heartbeats() >= heartbeats).1;
            (0..self.settings.intervals.count()).find_map(shortest)
        })
    }

    /// Each interval with its longest timeout that detects crashes within `limit`, cheapest first.
    fn fast_enough(&self, limit: f64) -> impl Iterator<Item = Rc<Trial>> {
        (0..self.settings.intervals.count())
            .rev()
            .filter_map(move |interval| self.longest_within(interval, limit))
    }

    fn longest_within(&self, interval: usize, limit: f64) -> Option<Rc<Trial>> {
        self.divide(interval, |trial| trial.detection.high * self.correction >= limit).0
    }

    fn shortest_safe(&self, interval: usize, disturbances: &Disturbances) -> Option<Rc<Trial>> {
        self.divide(interval, |trial| self.is_safe(trial, disturbances)).1
    }

    /// The last timeout of an interval that is not long, and the first that is.
    fn divide(
        &self,
        interval: usize,
        is_long: impl Fn(&Trial) -> bool,
    ) -> (Option<Rc<Trial>>, Option<Rc<Trial>>) {
        // Systems refuse timeouts at both ends. One that is refused is too short if it is below a valid one.
        let count = self.settings.timeouts.count();
        let mut samples = (0..count).rev().step_by(count.div_ceil(32));
        let Some(valid) = samples.find(|timeout| self.trial(interval, *timeout).is_some()) else {
            return (None, None);
        };
        let (mut range, mut found) = (0..count, (None, None));
        while !range.is_empty() {
            let middle = usize::midpoint(range.start, range.end);
            let trial = self.trial(interval, middle);
            if trial.as_deref().map_or(middle > valid, &is_long) {
                (range.end, found.1) = (middle, trial.or(found.1));
            } else {
                (range.start, found.0) = (middle + 1, trial.or(found.0));
            }
        }
        found
    }

    fn trial(&self, interval: usize, timeout: usize) -> Option<Rc<Trial>> {
        let read = || self.prepare(interval, self.settings.at(interval, timeout).ok()?).map(Rc::new);
        self.trials.borrow_mut().entry((interval, timeout)).or_insert_with(read).clone()
    }

    fn prepare(&self, position: usize, setting: Setting) -> Option<Trial> {
        let watch = Watch::of(&setting.scenario)?;
        // Real processes reply more slowly than networks, so a probe never gets much less time than it had.
        let usual = self.settings.current.heartbeat_timing().probe_timeout.unwrap_or_default().seconds();
        if watch.probe_timeout.is_some_and(|timeout| timeout < usual.min(watch.gap / 4.0)) {
            return None;
        }
        let detection = detection::calculated(
            &setting.scenario,
            &watch,
            &self.disturbances.latency,
            &self.detection_goal(),
        );
        Some(Trial { position, risks: Risks::of(&setting.scenario, watch), setting, watch, detection })
    }

    fn highest_rate(&self, trial: &Trial, disturbances: &Disturbances) -> f64 {
        trial
            .risks
            .as_ref()
            .map_or(f64::INFINITY, |risks| risks.highest_rate(disturbances) * self.unit_factor())
    }

    fn rate(&self, trial: &Trial, disturbances: &Disturbances) -> Bounds {
        trial.risks.as_ref().map_or(None.into(), |risks| risks.rate(disturbances).times(self.unit_factor()))
    }

    fn is_safe(&self, trial: &Trial, disturbances: &Disturbances) -> bool {
        trial.heartbeats() >= MIN_HEARTBEATS
            && self
                .goals
                .false_positives
                .is_none_or(|goal| self.highest_rate(trial, disturbances) < goal.limit)
    }

    fn candidate(&self, trial: &Trial, disturbances: &Disturbances) -> Candidate {
        let scenario = &trial.setting.scenario;
        let topology = scenario.topology_model();
        let senders = f64::from(scenario.cluster().members) * scenario.network.channels.len().max(1) as f64;
        let messages_per_s = senders * topology.cost.messages / trial.watch.mean_gap;
        let overload = || {
            vec![FalsePositiveSource {
                name: "more heartbeats than the monitor can process".to_owned(),
                share: 1.0,
            }]
        };
        Candidate {
            setting: trial.setting.clone(),
            interval: topology.heartbeat_schedule.interval,
            timeout: stated_timeout(scenario, trial.watch.nominal_timeout),
            detection: trial.detection.times(self.correction),
            false_positives: self.rate(trial, disturbances),
            causes: trial.risks.as_ref().map_or_else(overload, |risks| risks.causes(disturbances)),
            heartbeats: trial.heartbeats(),
            at_once: trial.risks.as_ref().map_or(0, |risks| risks.at_once(disturbances)),
            messages_per_s,
            bytes_per_s: messages_per_s * self.message_bytes.unwrap_or(MESSAGE_BYTES as f64),
            simulated: None,
        }
    }

    /// Whether the scenario has faults without a formula, so that it must be simulated as it is.
    fn needs_own_faults(&self) -> bool {
        self.disturbances.has_other_faults || detection::has_special_crashes(&self.settings.current)
    }

    /// The scenario whose runs judge a setting.
    fn experiment(&self, trial: &Trial) -> Result<Scenario, Error> {
        let Setting { assignments, scenario } = &trial.setting;
        let mut changes = assignments.clone();
        if !self.needs_own_faults() {
            let expected = (trial.detection.high + trial.watch.gap) * self.correction.max(1.0);
            changes.extend(detection::crash_experiment(scenario, &self.detection_goal(), expected));
        }
        self.settings.read(&self.settings.document, &changes)
    }

    /// A candidate with what its runs show.
    fn with_runs(&mut self, trial: &Trial, records: &[RunRecord]) -> Candidate {
        let estimates = Estimates::of(records);
        let rates = estimates.value(Metric::BytesPerSecond).zip(estimates.value(Metric::MessagesPerSecond));
        // Gossip may be simulated with fewer members, and so with smaller tables.
        let scenario = &trial.setting.scenario;
        let with_tables = records.first().filter(|_| scenario.topology_model().cost.tables > 0.0);
        let growth = with_tables.map_or(1.0, |run| f64::from(scenario.cluster().nodes()) / run.nodes);
        self.message_bytes =
            rates.map(|(bytes, messages)| growth * bytes / messages).filter(|bytes| bytes.is_finite());
        let mut candidate = self.candidate(trial, &self.disturbances);
        let crashes = records.iter().map(|run| run.outcome.crashes.len()).sum();
        let (time, undetected) = detection::simulated(scenario, records, &self.detection_goal());
        (candidate.detection, candidate.simulated) = (time, Some((crashes, undetected)));
        let counts: Vec<u64> = records.iter().map(|run| run.outcome.false_positives).collect();
        let seconds: f64 = records.iter().map(|run| run.counted_s).sum();
        let counted = Bounds::from(Some(statistics::count(&counts))).times(self.unit_factor() / seconds);
        let rate = &mut candidate.false_positives;
        if self.disturbances.has_other_faults || (self.needs_own_faults() && counted.low > rate.high) {
            if counted.high > rate.high {
                let name = "faults of the scenario that can only be simulated".to_owned();
                candidate.causes = vec![FalsePositiveSource { name, share: 1.0 }];
            }
            let high = if estimates.total(Metric::StuckDown) > 0.0 {
                f64::INFINITY
            } else {
                counted.high.max(rate.high)
            };
            *rate = Bounds { low: counted.low, value: counted.value.max(rate.value), high };
        }
        candidate
    }

    /// Adds the alternatives that explain a choice.
    fn explain(&self, trial: &Trial, chosen: Candidate) -> Result<Tuning, Error> {
        let Tuner { settings, disturbances, .. } = self;
        let candidate = |trial: Rc<Trial>| self.candidate(&trial, disturbances);
        let is_safe = self.is_safe(trial, disturbances);
        let fast_enough: Vec<Rc<Trial>> = match self.goals.detection {
            Some(_) => self.fast_enough(self.limit()).filter(|other| other.heartbeats() > 0).collect(),
            None => Vec::new(),
        };
        let cheaper = fast_enough
            .iter()
            .rev()
            .find(|other| other.position > trial.position && !self.is_safe(other, disturbances));
        // An interval of a tenth of the detection time hardly adds to it.
        let short = fast_enough
            .iter()
            .find(|other| other.position <= trial.position && other.interval() <= self.limit() / 10.0);
        let slower = (!is_safe)
            .then(|| self.shortest_safe(short.map_or(trial.position, |short| short.position), disturbances));
        let without_cause = chosen.causes.first().filter(|_| !is_safe).and_then(|cause| {
            let rest = disturbances.without(&cause.name);
            self.recommend(&rest).map(|trial| self.candidate(&trial, &rest))
        });
        let current =
            self.prepare(0, Setting { assignments: Vec::new(), scenario: settings.current.clone() });
        let elsewhere = |name| Some((name, self.rate(trial, &self.built_in(name)?).value));
        Ok(Tuning {
            goals: self.goals,
            scenario: settings.read(&settings.document, &trial.setting.assignments)?,
            current: current.map(Rc::new).map(candidate),
            cheaper: cheaper.filter(|_| is_safe).cloned().map(candidate),
            slower: slower.flatten().map(candidate),
            without_cause,
            elsewhere: ["rack", "zone", "busy", "wan"].into_iter().filter_map(elsewhere).collect(),
            rare_events: self.rare_events(trial),
            by_interval: fast_enough
                .iter()
                .step_by(fast_enough.len().div_ceil(16).max(1))
                .cloned()
                .map(candidate)
                .collect(),
            chosen,
        })
    }

    /// Built-in conditions instead of the conditions and faults of the scenario.
    fn built_in(&self, name: &str) -> Option<Disturbances> {
        let mut document = self.settings.document.clone();
        document.remove("faults");
        use_conditions(&mut document, name).ok()?;
        Some(Disturbances::of(&self.settings.read(&document, &[]).ok()?))
    }

    /// What the outages and pauses of `zone` add, if the conditions have none or only those of a log.
    fn rare_events(&self, trial: &Trial) -> Option<(f64, Option<Candidate>)> {
        if self.disturbances.logs.is_empty() && !self.disturbances.sources.is_empty() {
            return None;
        }
        let mut both = self.disturbances.clone();
        both.sources.extend(self.built_in("zone")?.sources);
        let added = self.rate(trial, &both).value - self.rate(trial, &self.disturbances).value;
        let tolerant = self.shortest_safe(trial.position, &both).filter(|_| !self.is_safe(trial, &both));
        added.is_finite().then(|| (added, tolerant.map(|trial| self.candidate(&trial, &both))))
    }
}

/// What users of a system call its timeout: the parameter, if that is most of the silence until a suspicion.
fn stated_timeout(scenario: &Scenario, silence: Span) -> Span {
    let parameter =
        scenario.parameters.iter().find(|parameter| parameter.role == Some(ParameterRole::Timeout));
    let stated = parameter
        .and_then(|parameter| Some(Span::from_seconds(parameter.unit?.seconds() * parameter.value?)));
    stated.filter(|stated| stated.times(2) > silence).unwrap_or(rounded_up(silence))
}
