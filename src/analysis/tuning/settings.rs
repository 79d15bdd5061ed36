//! The settings that a search can try: those of a real system, or else the scenario's own keys.

use super::axis::Axis;
use super::goals::Goals;
use crate::analysis::sampling::TIMER_ERROR;
use crate::analysis::search::{boundary, side};
use crate::analysis::theory::is_overloaded;
use crate::base::config::formula::{FormulaValue, PathLookup};
use crate::base::config::{Assignment, Document, InputFiles, parse_path};
use crate::base::error::{Error, printable};
use crate::base::units::numbers::{precise_number, sort_by_number};
use crate::base::units::time::Span;
use crate::model::metrics::NodeFault;
use crate::model::scenario::{ParameterRole, Scenario};

/// A recommended timeout should cover this many heartbeats, so that one loss does no harm.
const ENOUGH_HEARTBEATS: f64 = 3.0;
/// Real processes reply more slowly than networks. So a probe keeps its time, or gets at least
/// this share of the interval.
const SHARE_TO_REPLY: f64 = 0.25;
/// A line ends at this multiple of the current timeout or, if that is longer, of the seconds that
/// the usual faults of a machine last. A time that must be reached counts with its square root.
const LARGEST_FACTOR: f64 = 32.0;
const USUAL_FAULT: f64 = 4.0;

const INTERVAL: &str = "topology.interval";
const HEARTBEATS_BY: &str = "cluster.heartbeats_by";

/// A scenario with all its possible intervals and timeouts.
#[derive(Clone)]
pub(crate) struct Settings {
    /// The scenario as it is.
    pub current: Scenario,
    /// Whether lines have settings of which hbsim or the vendor warns.
    pub allows_warnings: bool,
    document: Document,
    /// The same without conditions, whose logs take long to read.
    cluster: Document,
    files: InputFiles,
    pub(super) intervals: Axis,
    pub(super) timeouts: Axis,
    /// The keys and parameters that must not change.
    kept: Vec<String>,
}

/// Settings that differ in one value.
#[derive(Clone)]
pub(super) struct Line {
    pub axis: Axis,
    /// `None` keeps the interval.
    pub interval: Option<f64>,
    /// Further changes that all of them have.
    pub fixed: Vec<String>,
}

impl Line {
    /// A single setting.
    pub(super) fn only(fixed: Vec<String>) -> Line {
        Line { axis: Axis::default(), interval: None, fixed }
    }
}

/// An interval and a timeout.
#[derive(Clone, Debug)]
pub(crate) struct Setting {
    /// The changes to the scenario, as for `--set`.
    pub assignments: Vec<String>,
    /// The scenario with these changes, but without its conditions.
    pub scenario: Scenario,
    /// Its place on its line, and whether people would choose that number.
    pub(super) value: f64,
    pub(super) is_round: bool,
}

impl Setting {
    pub(crate) fn interval(&self) -> Span {
        self.scenario.heartbeat_timing().interval
    }

    /// The longest silence until a verdict, as far as the keys state it. A search begins with it.
    pub(super) fn wait(&self) -> f64 {
        self.scenario.time_scale().longest_timeout
    }

    /// By which factors its parameters differ from those of another one, as a sum of logarithms.
    pub(super) fn distance_to(&self, other: &Setting) -> f64 {
        self.scenario
            .parameters_unlike(&other.scenario)
            .filter_map(|(one, before)| Some(libm::log(one.value? / before).abs()))
            .sum()
    }

    /// Whether its timeout covers too few heartbeats, and fewer than before.
    pub(crate) fn has_few_heartbeats(&self, before: &Setting) -> bool {
        let [new, old] = [self, before].map(|one| one.scenario.time_scale().heartbeats as f32);
        new < old.min(ENOUGH_HEARTBEATS as f32)
    }

    /// What is known to be wrong with its interval and its timeout.
    pub(crate) fn warnings(&self) -> Vec<String> {
        [self.scenario.traps(), self.timing_problems()].concat()
    }

    /// The queue of an overloaded monitor may take longer to fill than any trial lasts.
    fn timing_problems(&self) -> Vec<String> {
        let overload = is_overloaded(&self.scenario)
            .then(|| "there are more heartbeats than the monitor can process".to_owned());
        self.scenario.timeout_warnings().into_iter().chain(overload).collect()
    }
}

impl Settings {
    pub(crate) fn of(document: Document, files: InputFiles) -> Result<Settings, Error> {
        let current = Scenario::read(&document, files.clone())?;
        let of_system = [ParameterRole::Interval, ParameterRole::Timeout].map(|role| {
            current
                .parameters
                .iter()
                .find(|one| one.role == Some(role) && one.value.is_some())
                .map(Axis::of_parameter)
        });
        let [intervals, timeouts] = match of_system {
            [None, None] => own_axes(&current),
            _ => of_system.map(Option::unwrap_or_default),
        };

        let mut cluster = document.clone();
        cluster.remove("conditions");
        Ok(Settings {
            current,
            allows_warnings: false,
            document,
            cluster,
            files,
            intervals,
            timeouts,
            kept: Vec::new(),
        })
    }

    /// If this key overrules a parameter of the system, it is varied in its place.
    pub(crate) fn follow(&mut self, key: &str) {
        let [intervals, timeouts] = own_axes(&self.current);
        if key == INTERVAL {
            self.intervals = intervals;
        } else if ["detector", "detector.kind"].contains(&key) || self.current.is_timeout_key(key) {
            self.timeouts = timeouts;
        }
        for axis in [&mut self.intervals, &mut self.timeouts] {
            if let Some(parameter) =
                self.current.parameters.iter().find(|one| one.stands_for(&axis.key))
            {
                axis.limit_to(parameter);
            }
        }
    }

    /// Does not vary this key or parameter.
    pub(crate) fn keep(&mut self, key: &str) -> Result<(), Error> {
        let parameters = &self.current.parameters;
        let key = parameters.iter().find(|one| one.stands_for(key)).map_or(key, |one| &one.name);
        let mut names = Vec::from_iter(parameters.iter().map(|one| one.name.clone()));
        if names.is_empty() {
            names.extend(
                own_axes(&self.current).into_iter().chain(self.other_axes()).map(|axis| axis.key),
            );
        }

        if [&*self.intervals.key, INTERVAL].contains(&key) {
            self.intervals.values.clear();
        } else if self.timeouts.key == key || self.current.is_timeout_key(key) {
            self.timeouts.values.clear();
        } else if names.iter().all(|name| name != key) {
            let reason =
                format!("--keep {}: this is not a setting that could change", printable(key));
            return Err(
                Error::invalid(reason).with_help(format!("name one of {}", names.join(", ")))
            );
        }
        self.kept.push(key.to_owned());
        Ok(())
    }

    /// Tries only these values. Any other key than the interval replaces the timeout.
    pub(crate) fn restrict(&mut self, choice: &Assignment) -> Result<(), Error> {
        let error = |reason: &str| {
            let help = "write a range such as topology.interval=1s..5s, or a list such as 2,3,5";
            Error::invalid(format!("--over {}: {reason}", printable(&choice.to_string())))
                .with_help(help)
        };
        let key = choice.key.trim();
        if self.is_kept(key) {
            return Err(error("--keep says that it must not change"));
        }

        let is_interval = [&*self.intervals.key, INTERVAL].contains(&key);
        let axis = if is_interval { &mut self.intervals } else { &mut self.timeouts };
        axis.choose(key, &choice.value).map_err(|reason| error(&reason))?;
        parse_path(key).map_err(|reason| error(&reason))?;
        axis.current = axis.current.or(value_of(&self.current, key).map(|(value, _)| value));

        // If no value is valid, the error of the first says why.
        let first = axis.assignment(axis.values[0]);
        let has_setting = |interval| !self.along(&self.timeout_line(interval, &[]), 0.0).is_empty();
        if !self.intervals.ladder(0.0, 0.0, 0.0).into_iter().any(has_setting) {
            self.with(&[first])?;
        }
        Ok(())
    }

    fn is_kept(&self, key: &str) -> bool {
        self.kept.iter().any(|kept| kept == key)
    }

    pub(crate) fn has_chosen_values(&self) -> bool {
        self.intervals.is_chosen || self.timeouts.is_chosen
    }

    /// Whether the current values are among those that the user wants to try.
    pub(super) fn allows_current(&self) -> bool {
        [&self.intervals, &self.timeouts].iter().all(|axis| {
            !axis.is_chosen || axis.current.is_some_and(|value| axis.values.contains(&value))
        })
    }

    pub(super) fn timeout_line(&self, interval: Option<f64>, fixed: &[String]) -> Line {
        Line { axis: self.timeouts.clone(), interval, fixed: fixed.to_vec() }
    }

    pub(super) fn interval_line(&self, fixed: &[String]) -> Line {
        let axis = if self.timeouts.is_chosen { Axis::default() } else { self.intervals.clone() };
        Line { axis, ..Line::only(fixed.to_vec()) }
    }

    /// A line for each other value that may change. With `--over`, there are none.
    pub(super) fn other_lines(&self, fixed: &[String]) -> Vec<Line> {
        let mut axes = self.other_axes();
        axes.retain(|axis| !self.is_kept(&axis.key) && !self.has_chosen_values());
        axes.into_iter().map(|axis| Line { axis, ..Line::only(fixed.to_vec()) }).collect()
    }

    fn other_axes(&self) -> Vec<Axis> {
        if self.current.parameters.is_empty() {
            return self
                .current
                .other_deadlines()
                .map(|(key, value)| Axis::of_durations(key, Some(value)))
                .collect();
        }
        self.current
            .parameters
            .iter()
            .filter(|one| one.role.is_none() && one.value.is_some() && one.words.is_empty())
            .map(Axis::of_parameter)
            .collect()
    }

    /// A stall and a start can have limits of their own, which do not delay the detection of a
    /// crash. These changes raise those that are below the goals.
    pub(super) fn raised_limits(&self, goals: &Goals) -> Vec<String> {
        let stall = goals.length_of(NodeFault::Stall).max(goals.length_of(NodeFault::Pause));
        let start = goals.length_of(NodeFault::Start).max(self.current.members.startup);

        let mut changes = Vec::new();
        for (fault, length) in [(NodeFault::Stall, stall), (NodeFault::Start, start)] {
            let needed = length.scaled((1.0 + goals.margin) * (1.0 + TIMER_ERROR));
            if self.current.own_limit_of(fault).is_some_and(|limit| limit < needed) {
                let mut all = self
                    .other_lines(&[])
                    .into_iter()
                    .flat_map(|line| self.along(&line, needed.seconds()));
                let raised = all
                    .find(|one| one.is_round && one.scenario.own_limit_of(fault) >= Some(needed));
                changes.extend(raised.into_iter().flat_map(|one| one.assignments));
            }
        }
        changes
    }

    /// The smallest round increase of the timeout, or else of one other value, that `helps` against
    /// a silence of about this many seconds.
    pub(crate) fn first_that_helps(
        &self,
        silence: f64,
        helps: impl Fn(&Setting) -> bool,
    ) -> Result<Option<Setting>, Error> {
        let current = self.unchanged()?;
        let waits = |one: &Setting| (one.wait(), one.scenario.own_limit_of(NodeFault::Stall));
        let mut found = Vec::new();
        for line in [self.timeout_line(None, &[])].into_iter().chain(self.other_lines(&[])) {
            let mut longer = self.along(&line, silence);
            longer.retain(|one| one.is_round && waits(one) > waits(&current));
            let values = Vec::from_iter(longer.iter().map(|one| one.value));
            let first = boundary(&values, 0.0, |position| Ok(side(helps(&longer[position]))))?;
            found.extend(longer.into_iter().nth(first));
        }
        Ok(found
            .into_iter()
            .min_by_key(|one| one.scenario.parameters_unlike(&self.current).count()))
    }

    /// The round settings whose timeouts are nearest to these multiples of that of `setting`.
    pub(crate) fn around(&self, setting: &Setting, factors: &[f64]) -> Vec<Setting> {
        let mut all = self.along(&self.timeout_line(None, &setting.assignments), setting.wait());
        all.retain(|one| one.is_round && one.wait() != setting.wait());

        let mut nearest = Vec::new();
        for factor in factors {
            sort_by_number(&mut all, |one| (one.wait() - factor * setting.wait()).abs());
            nearest.extend(all.first().cloned());
        }
        nearest.dedup_by_key(|one| one.value);
        nearest
    }

    /// The key of the timeout, with its value in a setting and twice that value.
    pub(super) fn timeout_and_twice_that(&self, setting: &Setting) -> Option<Assignment> {
        let key = self.timeouts.key.replace("detector.margin", "detector.misses");
        let (value, unit) = match setting.scenario.parameters.iter().find(|one| one.name == key) {
            Some(parameter) => (parameter.value?, ""),
            None => value_of(&setting.scenario, &key)?,
        };

        let [once, twice] = [value, 2.0 * value].map(|value| precise_number(value) + unit);
        let longer = [&setting.assignments[..], &[format!("{key}={twice}")]].concat();
        let is_valid = value > 0.0 && self.read(&self.cluster, &longer).is_ok();
        is_valid.then(|| Assignment::new(&key, format!("{once},{twice}")))
    }

    /// The settings of a line that can be deployed, in ascending order. They reach well beyond a
    /// time of `needed` seconds.
    pub(super) fn along(&self, line: &Line, needed: f64) -> Vec<Setting> {
        let scale = self.current.time_scale();
        let longest = (LARGEST_FACTOR * scale.longest_timeout.max(USUAL_FAULT))
            .max(LARGEST_FACTOR.sqrt() * needed);

        let mut all = Vec::new();
        for value in
            line.axis.with_two_digits().map(Some).chain(line.axis.values.is_empty().then_some(None))
        {
            let Ok(setting) = self.setting(line, value) else { continue };
            let new = setting.scenario.time_scale();
            let seconds = line.axis.unit.and(value).unwrap_or_default();
            if !line.axis.is_chosen
                && seconds.max(new.longest_timeout).max(new.recovery - scale.recovery) > longest
            {
                break;
            }
            let is_excluded = setting.assignments.is_empty() && value.is_none();
            if !is_excluded && self.is_usable(&setting) && self.has_values(&setting, line, value) {
                all.push(setting);
            }
        }
        all
    }

    fn is_usable(&self, setting: &Setting) -> bool {
        let scenario = &setting.scenario;
        let [old, new] = [&self.current, scenario].map(Scenario::heartbeat_timing);
        let can_reply =
            new.probe_timeout >= old.probe_timeout.min(Some(new.interval.scaled(SHARE_TO_REPLY)));

        // A system can derive a kept value from one that varies.
        let changes_kept = new.interval != old.interval && self.is_kept(INTERVAL)
            || scenario.parameters_unlike(&self.current).any(|(one, _)| self.is_kept(&one.name));

        // A warning about values that stay is no reason against changing others.
        let keys = Vec::from_iter(setting.assignments.iter().map(|set| key_of(set)));
        can_reply
            && !changes_kept
            && setting.timing_problems().is_empty()
            && (self.allows_warnings || !scenario.has_trap_about(&keys))
    }

    /// A system may round a parameter, or another key may overrule it.
    fn has_values(&self, setting: &Setting, line: &Line, value: Option<f64>) -> bool {
        self.in_own_units(line, value).into_iter().all(|(name, value)| {
            let parameter = setting.scenario.parameters.iter().find(|one| one.name == name);
            parameter.and_then(|one| one.value).is_none_or(|actual| actual as f32 == value as f32)
        })
    }

    /// The interval and the value of a setting, with their keys.
    fn in_own_units<'a>(&'a self, line: &'a Line, value: Option<f64>) -> Vec<(&'a str, f64)> {
        let both = [(&self.intervals, line.interval), (&line.axis, value)].into_iter();
        both.filter_map(|(axis, value)| Some((&*axis.key, axis.in_own_unit(value?)))).collect()
    }

    pub(super) fn unchanged(&self) -> Result<Setting, Error> {
        self.setting(&Line::only(Vec::new()), None)
    }

    /// All values of the timeout, in ascending order.
    pub(crate) fn timeout_values(&self) -> &[f64] {
        &self.timeouts.values
    }

    /// The current interval with one of these values.
    pub(crate) fn with_timeout(&self, value: f64) -> Result<Setting, Error> {
        self.setting(&self.timeout_line(None, &[]), Some(value))
    }

    fn setting(&self, line: &Line, value: Option<f64>) -> Result<Setting, Error> {
        let Line { axis, interval, fixed } = line;
        let mut assignments =
            Vec::from_iter(interval.map(|value| self.intervals.assignment(value)));
        let changed = value.filter(|_| interval.is_some() || value != axis.current);
        if let Some(value) = changed {
            let several = self.current.keys_of_timeout(
                &axis.key,
                Span::from_seconds(value),
                interval.map(Span::from_seconds),
                axis.is_chosen,
            );
            assignments.extend(several.unwrap_or_else(|| vec![axis.assignment(value)]));
        }

        // Some parameters must go with others, such as the deadline for renewing a lease.
        let followers = self.current.following_parameters(&self.in_own_units(line, changed));
        let followers =
            followers.into_iter().map(|(name, value)| format!("{name}={}", precise_number(value)));
        for set in followers.chain(fixed.iter().cloned()) {
            if !self.is_kept(key_of(&set))
                && assignments.iter().all(|own| key_of(own) != key_of(&set))
            {
                assignments.push(set);
            }
        }

        let scenario = self.read(&self.cluster, &assignments)?;
        let is_round = value.is_none_or(|value| axis.is_round(value));
        Ok(Setting { assignments, scenario, value: value.unwrap_or_default(), is_round })
    }

    /// The complete scenario with changes.
    pub(crate) fn with(&self, assignments: &[String]) -> Result<Scenario, Error> {
        self.read(&self.document, assignments)
    }

    /// Whether it is the user's own scenario, and does not say who sends or answers heartbeats.
    pub(crate) fn leaves_stalls_open(&self) -> bool {
        self.current.evidence.is_empty()
            && self.current.stall_noticed_after().is_none()
            && self.document.at(HEARTBEATS_BY).is_none()
    }

    /// The scenario in which a fault must be survived. In doubt, a stall stops the heartbeats.
    pub(crate) fn worse_case(
        &self,
        setting: &Setting,
        fault: NodeFault,
    ) -> Result<Scenario, Error> {
        let mut assignments = setting.assignments.clone();
        if fault == NodeFault::Stall && self.leaves_stalls_open() {
            assignments.push(format!("{HEARTBEATS_BY}=application"));
        }
        self.with(&assignments)
    }

    fn read(&self, document: &Document, assignments: &[String]) -> Result<Scenario, Error> {
        let mut document = document.clone();
        assignments.iter().try_for_each(|assignment| document.set(assignment))?;
        Scenario::read(&document, self.files.clone())
    }
}

/// The keys of the interval and of the timeout in hbsim's own words.
fn own_axes(scenario: &Scenario) -> [Axis; 2] {
    let timeouts = match scenario.timeout_key() {
        // Only the user knows which setting of the protocol is its timeout.
        _ if scenario.topology.own_timeout().is_some() => Axis::default(),
        (key, Some(step)) => Axis::new(key, None, step),
        (key, None) => Axis::of_durations(key, None),
    };
    [Axis::of_durations(INTERVAL, Some(scenario.heartbeat_timing().interval)), timeouts]
}

/// The value of a key with its unit, if it is a number or a duration.
fn value_of(scenario: &Scenario, key: &str) -> Option<(f64, &'static str)> {
    match scenario.to_document().ok()?.root().lookup(&parse_path(key).ok()?)? {
        FormulaValue::Number(number) => Some((number, "")),
        FormulaValue::Duration(nanos) => Some((nanos / 1e9, "s")),
        _ => None,
    }
}

fn key_of(assignment: &str) -> &str {
    assignment.split_once('=').map_or(assignment, |(key, _)| key)
}
