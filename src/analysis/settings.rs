//! The settings that a search can try: those of a real system, or else the scenario's own keys.
//!
//! `why`, `compare --topologies` and `tune` all vary a timeout in this way.

pub(crate) mod axis;

use hbsim_base::config::{Document, InputFiles};
use hbsim_base::error::Error;
use hbsim_base::units::{Span, precise_number, round_with};
use hbsim_sim::scenario::{ParameterRole, Scenario};
use hbsim_sim::theory::is_overloaded;

use crate::analysis::search::{boundary, side};
use axis::Axis;

/// Real processes reply more slowly than networks. So a probe keeps its time, or gets at least
/// this share of the interval.
const SHARE_TO_REPLY: f64 = 0.25;
/// A line ends at this multiple of the current timeout or, if that is longer, of the seconds that
/// the usual faults of a machine last. A time that must be reached counts with its square root.
const LARGEST_FACTOR: f64 = 32.0;
const USUAL_FAULT: f64 = 4.0;

pub(crate) const INTERVAL: &str = "topology.interval";

/// A scenario with all its possible intervals and timeouts.
#[derive(Clone)]
pub(crate) struct Settings {
    /// The scenario as it is.
    pub current: Scenario,
    /// Whether lines have settings of which hbsim or the vendor warns.
    pub allows_warnings: bool,
    /// Rounds a time that follows from the timeout, such as the longest election timeout.
    pub round: fn(f64) -> f64,
    pub document: Document,
    /// The same without conditions, whose logs take long to read.
    cluster: Document,
    files: InputFiles,
    pub intervals: Axis,
    pub timeouts: Axis,
    /// The keys and parameters that must not change.
    pub kept: Vec<String>,
}

/// Settings that differ in one value.
#[derive(Clone)]
pub(crate) struct Line {
    pub axis: Axis,
    /// `None` keeps the interval.
    pub interval: Option<f64>,
    /// Further changes that all of them have.
    pub fixed: Vec<String>,
}

impl Line {
    /// A single setting.
    pub(crate) fn only(fixed: Vec<String>) -> Line {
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
    pub value: f64,
    pub is_round: bool,
}

impl Setting {
    pub(crate) fn interval(&self) -> Span {
        self.scenario.heartbeat_timing().interval
    }

    /// The longest silence until a verdict, as far as the keys state it. A search begins with it.
    pub(crate) fn wait(&self) -> f64 {
        self.scenario.time_scale().longest_timeout
    }

    /// The queue of an overloaded monitor may take longer to fill than any trial lasts.
    pub(crate) fn timing_problems(&self) -> Vec<String> {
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
            round: |seconds| round_with(seconds, 2, f64::ceil),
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

    pub(crate) fn is_kept(&self, key: &str) -> bool {
        self.kept.iter().any(|kept| kept == key)
    }

    pub(crate) fn has_chosen_values(&self) -> bool {
        self.intervals.is_chosen || self.timeouts.is_chosen
    }

    pub(crate) fn timeout_line(&self, interval: Option<f64>, fixed: &[String]) -> Line {
        Line { axis: self.timeouts.clone(), interval, fixed: fixed.to_vec() }
    }

    /// A line for each other value that may change. With `--over`, there are none.
    pub(crate) fn other_lines(&self, fixed: &[String]) -> Vec<Line> {
        let mut axes = self.other_axes();
        axes.retain(|axis| !self.is_kept(&axis.key) && !self.has_chosen_values());
        axes.into_iter().map(|axis| Line { axis, ..Line::only(fixed.to_vec()) }).collect()
    }

    pub(crate) fn other_axes(&self) -> Vec<Axis> {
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

    /// The smallest round increase of the timeout, or else of one other value, that `helps` against
    /// a silence of about this many seconds.
    pub(crate) fn first_that_helps(
        &self,
        silence: f64,
        helps: impl Fn(&Setting) -> bool,
    ) -> Result<Option<Setting>, Error> {
        let current = self.unchanged()?;
        let waits =
            |one: &Setting| (one.wait(), one.scenario.topology_properties().process.stall_limit);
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

    /// The settings of a line that can be deployed, in ascending order. They reach well beyond a
    /// time of `needed` seconds.
    pub(crate) fn along(&self, line: &Line, needed: f64) -> Vec<Setting> {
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

    pub(crate) fn unchanged(&self) -> Result<Setting, Error> {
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
                self.round,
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

    fn read(&self, document: &Document, assignments: &[String]) -> Result<Scenario, Error> {
        let mut document = document.clone();
        assignments.iter().try_for_each(|assignment| document.set(assignment))?;
        Scenario::read(&document, self.files.clone())
    }
}

/// The keys of the interval and of the timeout in hbsim's own words.
pub(crate) fn own_axes(scenario: &Scenario) -> [Axis; 2] {
    let timeouts = match scenario.timeout_key() {
        // Only the user knows which setting of the protocol is its timeout.
        _ if scenario.topology.own_timeout().is_some() => Axis::default(),
        (key, Some(step)) => Axis::new(key, None, step),
        (key, None) => Axis::of_durations(key, None),
    };
    [Axis::of_durations(INTERVAL, Some(scenario.heartbeat_timing().interval)), timeouts]
}

fn key_of(assignment: &str) -> &str {
    assignment.split_once('=').map_or(assignment, |(key, _)| key)
}
