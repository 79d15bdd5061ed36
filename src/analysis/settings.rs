//! The settings that a search can try. It varies the parameters of a real system, or else hbsim's
//! own keys.
//!
//! `why` and `tune` both vary a timeout in this way.
//!
//! - [`Settings`] is the space of a search. It has the axes, and makes lines and their settings.
//! - An [`Axis`] has the values to try for one key, such as all timeouts.
//! - A [`Line`] varies one axis, while the interval and any other changes stay fixed.
//! - A [`Setting`] is the candidate at one value of a line: the changes for `--set`, and the
//!   resulting scenario.
//!
//! For example, take the axis `detector.timeout` with the values 2, 3 and 4, and a line along it
//! with an interval of 0.5. Its setting at 3 has the assignments `topology.interval=0.5s` and
//! `detector.timeout=3s`. Intervals and other durations are in seconds.
//!
//! A *parameter* is a key of a real system under that system's name, such as Kafka's
//! `session.timeout.ms`. hbsim's *own keys*, such as `detector.timeout`, are derived from it.

pub(crate) mod axis;

use std::f64::consts::SQRT_2;

use hbsim_base::config::formula::{FormulaValue, PathLookup};
use hbsim_base::config::{Document, InputFiles, parse_path};
use hbsim_base::error::Error;
use hbsim_base::units::{Span, precise_number};
use hbsim_sim::scenario::{ParameterRole, Scenario};
use hbsim_sim::theory::is_overloaded;

use crate::analysis::search::first_large_enough;
use axis::Axis;

pub(crate) const INTERVAL: &str = "topology.interval";

/// The space of a search: a scenario, and the values that its interval and timeout may take.
#[derive(Clone)]
pub(crate) struct Settings {
    /// The scenario as it is.
    pub current: Scenario,
    /// Whether lines also have the settings that hbsim or the vendor warns against.
    pub allows_warnings: bool,
    pub document: Document,
    /// The document without its conditions, whose logs take long to read.
    without_conditions: Document,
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
    /// In seconds; `None` keeps the current interval.
    pub interval: Option<f64>,
    /// Further changes that all settings of the line have.
    pub fixed: Vec<String>,
}

impl Line {
    /// A line without an axis. Its only setting consists of the `fixed` changes.
    pub(crate) fn only(fixed: Vec<String>) -> Line {
        Line { axis: Axis::default(), interval: None, fixed }
    }
}

/// One candidate of a search: the scenario with another interval, timeout or other value.
#[derive(Clone, Debug)]
pub(crate) struct Setting {
    /// The changes to the scenario, as for `--set`.
    pub assignments: Vec<String>,
    /// For reading its values. [`Settings::scenario_with`] gives the scenario to simulate.
    pub scenario_without_conditions: Scenario,
    /// Its value on the axis of its line, by which a search aims. Zero on a fixed axis, whose line
    /// has no other setting.
    pub value: f64,
    /// Whether people would choose that number.
    pub is_round: bool,
}

impl Setting {
    /// Whether it is the user's setting, without any change.
    pub(crate) fn is_current(&self) -> bool {
        self.assignments.is_empty()
    }

    pub(crate) fn interval(&self) -> Span {
        self.scenario_without_conditions.heartbeat_timing().interval
    }

    /// The longest silence until a verdict, as far as the keys state it. A search takes it as its
    /// first guess of the detection time.
    pub(crate) fn longest_timeout(&self) -> f64 {
        self.scenario_without_conditions.time_scale().longest_timeout
    }

    /// Whether its timeout is longer than the other's. If they are equal, the limit for stalls
    /// decides, and any limit counts as longer than none.
    fn waits_longer_than(&self, other: &Setting) -> bool {
        let waits = |one: &Setting| {
            let process = one.scenario_without_conditions.topology_properties().process;
            (one.longest_timeout(), process.stall_limit)
        };
        waits(self) > waits(other)
    }

    /// Why the setting cannot work. Overload is calculated instead of simulated, because the queue
    /// of an overloaded monitor may take longer to fill than any trial lasts.
    pub(crate) fn timing_problems(&self) -> Vec<String> {
        let mut problems = self.scenario_without_conditions.timeout_warnings();
        if is_overloaded(&self.scenario_without_conditions) {
            problems.push("there are more heartbeats than the monitor can process".to_owned());
        }
        problems
    }
}

impl Settings {
    pub(crate) fn of(document: Document, files: InputFiles) -> Result<Settings, Error> {
        let current = Scenario::read(&document, files.clone())?;

        // A real system is tuned by its own parameters, even if it has only one of the two.
        let axis_of = |role| {
            let mut parameters = current.parameters.iter();
            parameters
                .find(|one| one.role == Some(role) && one.value.is_some())
                .map(Axis::of_parameter)
        };
        let [intervals, timeouts] =
            match [ParameterRole::Interval, ParameterRole::Timeout].map(axis_of) {
                [None, None] => own_axes(&current),
                of_system => of_system.map(Option::unwrap_or_default),
            };

        let mut without_conditions = document.clone();
        without_conditions.remove("conditions");
        Ok(Settings {
            current,
            allows_warnings: false,
            document,
            without_conditions,
            files,
            intervals,
            timeouts,
            kept: Vec::new(),
        })
    }

    /// Takes note that a key was set directly. If it overrules a parameter of the real system, the
    /// search varies hbsim's own key instead, but within the limits of that parameter.
    pub(crate) fn adapt_to_override(&mut self, key: &str) {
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

    /// Whether the user has listed the values to try.
    pub(crate) fn has_values_from_user(&self) -> bool {
        self.intervals.is_from_user || self.timeouts.is_from_user
    }

    pub(crate) fn timeout_line(&self, interval: Option<f64>, fixed: &[String]) -> Line {
        Line { axis: self.timeouts.clone(), interval, fixed: fixed.to_vec() }
    }

    /// A line for each other value that may change. With `--over`, there are none.
    pub(crate) fn other_lines(&self, fixed: &[String]) -> Vec<Line> {
        let mut axes = self.other_axes();
        axes.retain(|axis| !self.is_kept(&axis.key) && !self.has_values_from_user());
        axes.into_iter().map(|axis| Line { axis, ..Line::only(fixed.to_vec()) }).collect()
    }

    /// The numbers that can vary besides the interval and the timeout.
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
            // A parameter with a role is the interval or the timeout. One with words is no number.
            .filter(|one| one.role.is_none() && one.value.is_some() && one.words.is_empty())
            .map(Axis::of_parameter)
            .collect()
    }

    /// The settings of a line that can be deployed, in ascending order. They reach well beyond a
    /// time of `needed` seconds.
    pub(crate) fn along(&self, line: &Line, needed: f64) -> Vec<Setting> {
        /// A line ends at this multiple of the current timeout, or of `USUAL_FAULT_S` if longer.
        const LARGEST_FACTOR: f64 = 32.0;
        /// The seconds that the usual faults of a machine last.
        const USUAL_FAULT_S: f64 = 4.0;
        /// A line reaches at least this multiple of `needed`: about 5.7.
        const FACTOR_BEYOND_NEEDED: f64 = 4.0 * SQRT_2;

        let mut values = Vec::from_iter(line.axis.worth_trying().map(Some));
        if line.axis.is_fixed() {
            // Such a line has a single setting, with only its interval and its fixed changes.
            values.push(None);
        }

        let current = self.current.time_scale();
        let usual_limit = LARGEST_FACTOR * current.longest_timeout.max(USUAL_FAULT_S);
        let limit = usual_limit.max(FACTOR_BEYOND_NEEDED * needed);

        let mut settings = Vec::new();
        for value in values {
            let Ok(setting) = self.setting(line, value) else { continue };

            // The line ends when the value itself, the timeout or the added recovery gets too long.
            let new = setting.scenario_without_conditions.time_scale();
            let seconds = if line.axis.unit.is_some() { setting.value } else { 0.0 };
            let longest = seconds.max(new.longest_timeout).max(new.recovery - current.recovery);
            if longest > limit && !line.axis.is_from_user {
                break;
            }

            // The single setting on a fixed axis only counts if it changes something else.
            let changes_nothing = value.is_none() && setting.is_current();
            if !changes_nothing
                && self.is_usable(&setting)
                && self.took_effect(&setting, line, value)
            {
                settings.push(setting);
            }
        }
        settings
    }

    /// Whether the setting can work, and changes nothing that the user wants to keep.
    fn is_usable(&self, setting: &Setting) -> bool {
        /// Real processes reply more slowly than networks. So a probe keeps its timeout, or gets at
        /// least this share of the interval.
        const SHARE_TO_REPLY: f64 = 0.25;

        let scenario = &setting.scenario_without_conditions;
        let old = self.current.heartbeat_timing();
        let new = scenario.heartbeat_timing();
        let can_reply = old.probe_timeout.is_none_or(|old_timeout| {
            let shortest = old_timeout.min(new.interval.scaled(SHARE_TO_REPLY));
            new.probe_timeout.is_some_and(|timeout| timeout >= shortest)
        });

        // A system can derive a kept value from one that varies.
        let changes_kept = new.interval != old.interval && self.is_kept(INTERVAL)
            || scenario.parameters_unlike(&self.current).any(|(one, _)| self.is_kept(&one.name));

        // A *trap* is a warning about certain values. It only counts if it is about a key that this
        // setting changes.
        let keys = Vec::from_iter(setting.assignments.iter().map(|set| key_of(set)));
        can_reply
            && !changes_kept
            && setting.timing_problems().is_empty()
            && (self.allows_warnings || !scenario.has_trap_about(&keys))
    }

    /// Whether the setting really has the values that were asked for. A system may round a
    /// parameter, or another key may overrule it.
    fn took_effect(&self, setting: &Setting, line: &Line, value: Option<f64>) -> bool {
        self.changed_keys(line, value).into_iter().all(|(name, value)| {
            let parameter =
                setting.scenario_without_conditions.parameters.iter().find(|one| one.name == name);
            // The low precision ignores errors of floating-point arithmetic.
            parameter.and_then(|one| one.value).is_none_or(|actual| actual as f32 == value as f32)
        })
    }

    /// The keys that a setting changes, with their new values as the real system counts them. For
    /// example, 45 s become `("session.timeout.ms", 45000)`.
    fn changed_keys<'a>(&'a self, line: &'a Line, value: Option<f64>) -> Vec<(&'a str, f64)> {
        let mut changes = Vec::new();
        if let Some(interval) = line.interval {
            changes.push((&*self.intervals.key, self.intervals.in_own_unit(interval)));
        }
        if let Some(value) = value {
            changes.push((&*line.axis.key, line.axis.in_own_unit(value)));
        }
        changes
    }

    /// The current scenario as a setting without assignments.
    pub(crate) fn unchanged(&self) -> Result<Setting, Error> {
        self.setting(&Line::only(Vec::new()), None)
    }

    /// The setting at a value of the line's axis. With `None`, the key of that axis stays as it is.
    fn setting(&self, line: &Line, value: Option<f64>) -> Result<Setting, Error> {
        // The current value needs no assignment, unless the interval changes, because a timeout
        // can depend on the interval.
        let is_current_value = line.interval.is_none() && value == line.axis.current;
        let assignments = self.assignments(line, if is_current_value { None } else { value });
        Ok(Setting {
            scenario_without_conditions: self.read(&self.without_conditions, &assignments)?,
            assignments,
            value: value.unwrap_or(0.0),
            is_round: value.is_none_or(|value| line.axis.is_round(value)),
        })
    }

    /// The arguments of `--set` for one value of a line.
    fn assignments(&self, line: &Line, value: Option<f64>) -> Vec<String> {
        let mut assignments = Vec::new();
        if let Some(interval) = line.interval {
            assignments.push(self.intervals.assignment(interval));
        }

        // Some timeouts consist of several keys. With an interval of 1 s, for example, a detector
        // that counts misses gets a timeout of 3.5 s as 3 misses and a margin of 500 ms.
        if let Some(value) = value {
            let Axis { key, is_from_user, .. } = &line.axis;
            let timeout = Span::from_seconds(value);
            let interval = line.interval.map(Span::from_seconds);
            // If the user has chosen `--over detector.margin=…`, only the margin is meant.
            match self.current.keys_of_timeout(key, timeout, interval, *is_from_user) {
                Some(keys) => assignments.extend(keys),
                None => assignments.push(line.axis.assignment(value)),
            }
        }

        // Some parameters must change with others, such as the deadline for renewing a lease.
        let changed = self.changed_keys(line, value);
        let mut further = Vec::new();
        for (name, value) in self.current.following_parameters(&changed) {
            further.push(format!("{name}={}", precise_number(value)));
        }
        further.extend_from_slice(&line.fixed);

        // These further changes give way to an earlier assignment of their key, and to the user.
        for assignment in further {
            let key = key_of(&assignment);
            let is_assigned = assignments.iter().any(|earlier| key_of(earlier) == key);
            if !is_assigned && !self.is_kept(key) {
                assignments.push(assignment);
            }
        }
        assignments
    }

    /// The smallest round increase of the timeout, or else of one other value, that `helps` against
    /// a silence of about this many seconds.
    pub(crate) fn first_that_helps(
        &self,
        silence: f64,
        helps: impl Fn(&Setting) -> bool,
    ) -> Result<Option<Setting>, Error> {
        let current = self.unchanged()?;

        let mut found = Vec::new();
        for line in [self.timeout_line(None, &[])].into_iter().chain(self.other_lines(&[])) {
            let mut longer = self.along(&line, silence);
            longer.retain(|one| one.is_round && one.waits_longer_than(&current));
            let first = position_of_first(&longer, |one| Ok(helps(one)))?;
            // If no value of this line helps, `first` is beyond its end.
            found.extend(longer.into_iter().nth(first));
        }

        // Prefer the setting that changes the fewest parameters.
        Ok(found.into_iter().min_by_key(|one| {
            one.scenario_without_conditions.parameters_unlike(&self.current).count()
        }))
    }

    /// The complete scenario with changes, including its conditions.
    pub(crate) fn scenario_with(&self, assignments: &[String]) -> Result<Scenario, Error> {
        self.read(&self.document, assignments)
    }

    fn read(&self, document: &Document, assignments: &[String]) -> Result<Scenario, Error> {
        let mut document = document.clone();
        for assignment in assignments {
            document.set(assignment)?;
        }
        Scenario::read(&document, self.files.clone())
    }
}

/// The position of the first of these ascending settings that `is_enough`, found by bisection. If
/// none is, the result is `line.len()`.
pub(crate) fn position_of_first(
    line: &[Setting],
    mut is_enough: impl FnMut(&Setting) -> Result<bool, Error>,
) -> Result<usize, Error> {
    let values = Vec::from_iter(line.iter().map(|one| one.value));
    let first_guess = 0.0;
    first_large_enough(&values, first_guess, |position| {
        // An infinite excess gives the search nothing to aim at, so it bisects.
        Ok(if is_enough(&line[position])? { f64::INFINITY } else { f64::NEG_INFINITY })
    })
}

/// The axes of the interval and of the timeout, with hbsim's own keys instead of parameters.
pub(crate) fn own_axes(scenario: &Scenario) -> [Axis; 2] {
    let key = scenario.timeout_key();
    let timeouts = match key.step {
        // Only the user knows which setting of the protocol is its timeout.
        _ if scenario.topology.own_timeout().is_some() => Axis::default(),
        // Only a plain number, such as a threshold, has a step.
        Some(step) => Axis::new(key.path, None, step),
        None => Axis::of_durations(key.path, None),
    };
    [Axis::of_durations(INTERVAL, Some(scenario.heartbeat_timing().interval)), timeouts]
}

/// The value of a key with its unit, if it is a number or a duration.
pub(crate) fn value_of(scenario: &Scenario, key: &str) -> Option<(f64, &'static str)> {
    match scenario.to_document().ok()?.root().lookup(&parse_path(key).ok()?)? {
        FormulaValue::Number(number) => Some((number, "")),
        FormulaValue::Duration(nanos) => Some((nanos / 1e9, "s")),
        _ => None,
    }
}

fn key_of(assignment: &str) -> &str {
    assignment.split_once('=').map_or(assignment, |(key, _)| key)
}
