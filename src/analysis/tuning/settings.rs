//! The values that a search tries: one key for the interval, and one for the timeout. Any other
//! parameter of a real system can take the place of the timeout.

use crate::analysis::theory::is_overloaded;
use crate::base::config::formula::{FormulaValue, PathLookup};
use crate::base::config::{Assignment, Document, InputFiles, parse_path};
use crate::base::error::{Error, printable};
use crate::base::units::numbers::precise_number;
use crate::base::units::time::Span;
use crate::model::detectors::{DetectorKind, TimeoutKey, in_one_unit, rounded_up};
use crate::model::scenario::{Parameter, ParameterRole, Scenario};
use crate::model::topologies::DetectionModel;

/// A scenario with all its possible intervals and timeouts.
#[derive(Clone)]
pub(crate) struct Settings {
    /// The scenario as it is.
    pub(crate) current: Scenario,
    pub(crate) document: Document,
    /// The same without conditions, whose logs take long to read.
    cluster: Document,
    pub(crate) files: InputFiles,
    pub(crate) intervals: Axis,
    pub(crate) timeouts: Axis,
    /// The keys and parameters that must not change.
    kept: Vec<String>,
    /// Changes that every setting has.
    decided: Vec<String>,
}

/// An interval and a timeout.
#[derive(Clone, Debug)]
pub(crate) struct Setting {
    /// The changes to the scenario, as for `--set`.
    pub assignments: Vec<String>,
    /// The scenario with these changes, but without its conditions.
    pub scenario: Scenario,
    /// Whether its timeout is a number that people would choose.
    pub is_round: bool,
    /// Whether nothing speaks against the values that were varied.
    pub is_advisable: bool,
    /// Whether it has too few heartbeats, although the system allows more.
    lacks_heartbeats: bool,
}

impl Setting {
    /// The time between two heartbeats.
    pub(crate) fn interval(&self) -> Span {
        self.scenario.heartbeat_timing().interval
    }

    /// What users of a system call its timeout: the parameter, if that is most of the silence until
    /// a verdict.
    pub(crate) fn timeout(&self) -> Span {
        if let DetectorKind::Unanswered(detector) = &self.scenario.detector.kind {
            return detector.timeout;
        }
        let silence = rounded_up(Span::from_seconds(self.scenario.time_scale().timeout));
        let parameter =
            self.scenario.parameters.iter().find(|one| one.role == Some(ParameterRole::Timeout));
        let stated =
            parameter.and_then(|one| Some(Span::from_seconds(one.unit?.seconds() * one.value?)));
        stated.filter(|stated| stated.times(2) > silence).unwrap_or(silence)
    }

    pub(super) fn covers_enough_heartbeats(&self) -> bool {
        self.scenario.time_scale().heartbeats > MIN_HEARTBEATS - 1e-6
    }

    /// What is known to be wrong with its interval and its timeout.
    pub(crate) fn known_problems(&self) -> Vec<String> {
        [self.scenario.traps(), timing_problems(&self.scenario)].concat()
    }

    /// Everything that speaks against it.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let few = self
            .lacks_heartbeats
            .then(|| format!("the timeout covers fewer than {MIN_HEARTBEATS} heartbeats"));
        self.known_problems().into_iter().chain(few).collect()
    }
}

/// The values of one key.
#[derive(Clone)]
pub(crate) struct Axis {
    key: String,
    /// The seconds for which the number 1 stands, if the values are durations.
    unit: Option<f64>,
    /// The values in ascending order; durations in seconds. Without any, the key keeps its value.
    values: Vec<f64>,
    /// Whether the user has chosen the values.
    is_chosen: bool,
    /// Whether it is another parameter in the place of the timeout.
    replaces_timeout: bool,
    /// Its value in the scenario, if that is known.
    current: Option<f64>,
}

/// A recommended timeout covers at least this many heartbeats.
const MIN_HEARTBEATS: f64 = 3.0;
/// Whole misses and a margin make up a timeout.
const MISSES_AND_MARGIN: &str = "detector.margin";
const INTERVAL: &str = "topology.interval";
/// Durations are multiples of this many seconds.
const FINEST_DURATION: f64 = 1e-4;
const ELECTION_TIMEOUT: &str = "topology.election_timeout";

impl Settings {
    /// The parameters of the system if the scenario has any, or else its own keys.
    pub(crate) fn of(document: Document, files: InputFiles) -> Result<Settings, Error> {
        let current = Scenario::read(&document, files.clone())?;
        let of_parameter = |role| {
            let mut parameters = current.parameters.iter();
            parameters
                .find(|one| one.role == Some(role) && one.value.is_some())
                .map(Axis::of_parameter)
        };
        let own_intervals = Axis::of_intervals(&current);
        let (intervals, timeouts) =
            match (of_parameter(ParameterRole::Interval), of_parameter(ParameterRole::Timeout)) {
                (None, None) => (own_intervals, Axis::of_timeouts(&current)),
                (intervals, timeouts) => (
                    intervals.unwrap_or(Axis { values: Vec::new(), ..own_intervals }),
                    timeouts.unwrap_or(Axis { values: Vec::new(), ..Axis::of_timeouts(&current) }),
                ),
            };
        let mut cluster = document.clone();
        cluster.remove("conditions");
        Ok(Settings {
            current,
            document,
            cluster,
            files,
            intervals,
            timeouts,
            kept: Vec::new(),
            decided: Vec::new(),
        })
    }

    /// If this key overrules a parameter of the system, it is varied in its place.
    pub(crate) fn follow(&mut self, key: &str) {
        let own_timeouts = Axis::of_timeouts(&self.current);
        if key == INTERVAL {
            self.intervals = Axis::of_intervals(&self.current);
        } else if ["detector", "detector.kind"].contains(&key) || own_timeouts.is_timeout(key) {
            self.timeouts = own_timeouts;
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
        let key = self
            .current
            .parameters
            .iter()
            .find(|one| one.stands_for(key))
            .map_or(key, |one| &one.name);
        if [&*self.intervals.key, INTERVAL].contains(&key) {
            self.intervals.values.clear();
        } else if self.timeouts.is_timeout(key) {
            self.timeouts.values.clear();
        } else if self.current.parameters.iter().all(|one| one.name != key) {
            let mut names = Vec::from_iter(self.current.parameters.iter().map(|one| &*one.name));
            if names.is_empty() {
                names = vec![&self.intervals.key, &self.timeouts.key];
            }
            let reason =
                format!("--keep {}: this is not a setting that could change", printable(key));
            return Err(
                Error::invalid(reason).with_help(format!("name one of {}", names.join(", ")))
            );
        }
        self.kept.push(key.to_owned());
        Ok(())
    }

    /// For each parameter with this role, the settings in which only that parameter changes. With
    /// `--over`, there are none.
    pub(super) fn single_parameters(&self, role: Option<ParameterRole>) -> Vec<Settings> {
        let may_change = |one: &&Parameter| {
            let is_kept = self.kept.contains(&one.name)
                || role == Some(ParameterRole::Interval) && self.intervals.values.is_empty();
            one.role == role
                && one.value.is_some()
                && !is_kept
                && !self.intervals.is_chosen
                && !self.timeouts.is_chosen
        };
        let alone = |one: &Parameter| Settings {
            intervals: Axis { values: Vec::new(), ..self.intervals.clone() },
            timeouts: Axis { replaces_timeout: true, ..Axis::of_parameter(one) },
            ..self.clone()
        };
        self.current.parameters.iter().filter(may_change).map(alone).collect()
    }

    /// The same with the changes of a setting in all of them.
    pub(super) fn after(&self, setting: &Setting) -> Settings {
        Settings {
            current: setting.scenario.clone(),
            decided: setting.assignments.clone(),
            ..self.clone()
        }
    }

    /// The first round value of a parameter with which a stall of this length goes unnoticed, if
    /// the current one is too short.
    pub(super) fn with_stall_limit(&self, length: Span) -> Option<Setting> {
        let limit = |scenario: &Scenario| scenario.topology_properties().stall_limit;
        limit(&self.current).filter(|current| *current < length)?;
        self.single_parameters(None).iter().find_map(|alone| {
            let mut settings = alone.with_interval(None);
            settings.find(|setting| setting.is_round && limit(&setting.scenario) >= Some(length))
        })
    }

    /// The smallest change of one parameter of a real system that `helps`. Only round values count
    /// that make the system wait longer. Of changes to equally many values, that of the timeout is
    /// preferred.
    pub(crate) fn first_that_helps(&self, helps: impl Fn(&Setting) -> bool) -> Option<Setting> {
        let waits = |scenario: &Scenario| {
            (scenario.time_scale().longest_timeout, scenario.stall_noticed_after())
        };
        let current = waits(&self.current);
        let all =
            [self.single_parameters(Some(ParameterRole::Timeout)), self.single_parameters(None)]
                .concat();
        let of_each =
            all.iter().filter_map(|alone| {
                let mut longer: Vec<Setting> = alone.with_interval(None).collect();
                longer.retain(|one| one.is_round && waits(&one.scenario) > current);
                longer.last().filter(|longest| helps(longest))?;
                Some(longer.swap_remove(
                    longer[..longer.len() - 1].partition_point(|setting| !helps(setting)),
                ))
            });
        of_each.min_by_key(|setting| setting.assignments.len())
    }

    /// Tries only these values: `KEY=1s..5s` or `KEY=2,3,5`. Any other key than the interval
    /// replaces the timeout.
    pub(crate) fn restrict(&mut self, choice: &Assignment) -> Result<(), Error> {
        let error = |reason: &str| {
            let help = "write a range such as topology.interval=1s..5s, or a list such as \
                detector.misses=2,3,5";
            Error::invalid(format!("--over {}: {reason}", printable(&choice.to_string())))
                .with_help(help)
        };
        let Assignment { key, value: values } = choice;
        let (key, range) = (key.trim(), values.split_once(".."));
        let words: Vec<&str> =
            range.map_or(values.split(',').collect(), |(low, high)| vec![low, high]);
        let is_interval = [&*self.intervals.key, INTERVAL].contains(&key);
        let axis = if is_interval { &mut self.intervals } else { &mut self.timeouts };
        if self.kept.iter().any(|kept| kept == key) {
            return Err(error("--keep says that it must not change"));
        }
        if axis.is_chosen {
            return Err(error(&format!(
                "{} is varied already, and a search has one interval and one timeout",
                axis.key
            )));
        }
        if axis.key != key || axis.values.is_empty() {
            *axis = match words[0].trim() {
                word if word.parse::<u32>().is_ok() => Axis::new(key, None, 1.0, true),
                word if word.parse::<f64>().is_ok() => Axis::new(key, None, 0.1, true),
                _ => Axis::new(key, Some(1.0), FINEST_DURATION, !is_interval),
            };
        }
        let number = |word: &&str| match (
            word.trim().parse::<f64>(),
            word.trim().parse::<Span>(),
            axis.unit,
        ) {
            (Ok(number @ 0.0..1e9), _, unit) => Ok(rounded(number * unit.unwrap_or(1.0))),
            (_, Ok(span), Some(_)) => Ok(rounded(span.seconds())),
            _ => Err(error(&format!("`{}` is not a value of {}", printable(word), printable(key)))),
        };
        let mut numbers = words.iter().map(number).collect::<Result<Vec<f64>, Error>>()?;
        numbers.sort_unstable_by(f64::total_cmp);
        if range.is_some() {
            let within = numbers[0]..numbers[1];
            numbers
                .splice(1..1, axis.values.iter().copied().filter(|value| within.contains(value)));
        }
        numbers.dedup();
        (axis.values, axis.is_chosen) = (numbers, true);
        let written = self
            .current
            .to_document()?
            .root()
            .lookup(&parse_path(key).map_err(|reason| error(&reason))?);
        axis.current = axis.current.or(match written {
            Some(FormulaValue::Number(number)) => Some(number),
            Some(FormulaValue::Duration(nanos)) => Some(nanos / 1e9),
            _ => None,
        });
        let first = axis.assignment(axis.values[0]);
        if self
            .intervals
            .halves(0.0)
            .into_iter()
            .all(|interval| self.with_interval(interval).next().is_none())
        {
            self.read(&self.cluster, &[first])?;
            return Err(error("none of these values fits the other settings"));
        }
        Ok(())
    }

    /// Whether neither the interval nor the timeout can vary.
    pub(super) fn is_fixed(&self) -> bool {
        self.intervals.values.is_empty() && self.timeouts.values.is_empty()
    }

    /// Whether the current values are among those that the user wants to try.
    pub(super) fn allows_current(&self) -> bool {
        let allows = |axis: &Axis| {
            !axis.is_chosen || axis.current.is_some_and(|value| axis.values.contains(&value))
        };
        allows(&self.intervals) && allows(&self.timeouts)
    }

    /// The current setting.
    pub(super) fn unchanged(&self) -> Result<Setting, Error> {
        self.setting(None, None)
    }

    /// All values of the timeout, in ascending order.
    pub(crate) fn timeout_values(&self) -> &[f64] {
        &self.timeouts.values
    }

    /// The current interval with one of these values.
    pub(crate) fn with_timeout(&self, value: f64) -> Result<Setting, Error> {
        self.setting(None, Some(value))
    }

    /// The settings with this interval that can be deployed, the shortest timeout first. Timeouts
    /// have two digits.
    pub(super) fn with_interval(&self, interval: Option<f64>) -> impl Iterator<Item = Setting> {
        let axis = &self.timeouts;
        let values = axis
            .values
            .iter()
            .filter(|value| axis.is_chosen || leading_digits(**value).is_multiple_of(10));
        let timeouts = values.copied().map(Some).chain(axis.values.is_empty().then_some(None));
        let allows_enough_heartbeats = match axis.replaces_timeout {
            // It must not make things worse, but it need not make up for the timeout.
            true => self.unchanged().is_ok_and(|current| current.covers_enough_heartbeats()),
            // Some systems derive the interval from the timeout.
            false => {
                let mut longest_first = timeouts
                    .clone()
                    .rev()
                    .filter_map(|timeout| self.setting(interval, timeout).ok());
                !self.intervals.values.is_empty()
                    || longest_first
                        .next()
                        .is_some_and(|longest| longest.covers_enough_heartbeats())
            }
        };
        timeouts.filter_map(move |timeout| {
            let mut setting = self.setting(interval, timeout).ok()?;
            let scenario = &setting.scenario;
            let is_usable = self.intervals.has_effect(interval, scenario)
                && axis.has_effect(timeout, scenario)
                && self.leaves_time_to_reply(scenario)
                && self.has_kept_values(scenario);
            // A warning about values that stay is no reason against changing others.
            let keys = setting.assignments.iter().map(|set| key_of(set));
            let has_trap = scenario.has_trap_about(&Vec::from_iter(keys));
            setting.lacks_heartbeats =
                allows_enough_heartbeats && !setting.covers_enough_heartbeats();
            setting.is_advisable =
                !setting.lacks_heartbeats && !has_trap && timing_problems(scenario).is_empty();
            is_usable.then_some(setting)
        })
    }

    /// A system can derive a kept value from one that varies, such as the interval from the
    /// timeout.
    fn has_kept_values(&self, scenario: &Scenario) -> bool {
        let is_kept = |name: &str| self.kept.iter().any(|kept| kept == name);
        let has_other_interval =
            scenario.heartbeat_timing().interval != self.current.heartbeat_timing().interval;
        !(has_other_interval && is_kept(INTERVAL))
            && scenario
                .parameters_unlike(&self.current)
                .all(|(parameter, _)| !is_kept(&parameter.name))
    }

    /// Real processes reply more slowly than networks, so a probe never gets much less time than it
    /// had.
    fn leaves_time_to_reply(&self, scenario: &Scenario) -> bool {
        let (usual, new) = (
            self.current.heartbeat_timing().probe_timeout.unwrap_or_default(),
            scenario.heartbeat_timing(),
        );
        new.probe_timeout.is_none_or(|timeout| timeout >= usual.min(new.interval.scaled(0.25)))
    }

    /// A missing value stays as it is.
    fn setting(&self, interval: Option<f64>, timeout: Option<f64>) -> Result<Setting, Error> {
        let mut assignments =
            Vec::from_iter(interval.map(|value| self.intervals.assignment(value)));
        let changed = timeout.filter(|_| interval.is_some() || timeout != self.timeouts.current);
        let followers =
            self.follower_assignments([(&self.intervals, interval), (&self.timeouts, changed)]);
        let interval =
            interval.map_or(self.current.heartbeat_timing().interval, Span::from_seconds);
        assignments
            .extend(changed.map_or(Vec::new(), |value| self.timeout_assignments(interval, value)));
        assignments.extend(followers);
        let is_overruled = |set: &str| assignments.iter().any(|own| key_of(own) == key_of(set));
        assignments
            .extend(Vec::from_iter(self.decided.iter().filter(|set| !is_overruled(set)).cloned()));
        let scenario = self.read(&self.cluster, &assignments)?;
        let is_round = self.timeouts.is_list() || timeout.is_none_or(is_round);
        Ok(Setting { assignments, scenario, is_round, is_advisable: true, lacks_heartbeats: false })
    }

    /// The changes to parameters that must go with these new values, such as the deadline for
    /// renewing a lease.
    fn follower_assignments(&self, changes: [(&Axis, Option<f64>); 2]) -> Vec<String> {
        let changed = changes
            .map(|(axis, value)| Some((&*axis.key, rounded(value? / axis.unit.unwrap_or(1.0)))));
        let followers =
            self.current.following_parameters(&Vec::from_iter(changed.into_iter().flatten()));
        let free =
            followers.into_iter().filter(|(name, _)| self.kept.iter().all(|kept| kept != name));
        free.map(|(name, value)| format!("{name}={}", precise_number(value))).collect()
    }

    /// The complete scenario with changes.
    pub(crate) fn with(&self, assignments: &[String]) -> Result<Scenario, Error> {
        self.read(&self.document, assignments)
    }

    fn timeout_assignments(&self, interval: Span, value: f64) -> Vec<String> {
        let timeout = Span::from_seconds(value);
        let detector = self.current.detector.kind.implementation().timeout_key();
        match (&*self.timeouts.key, self.current.topology_model().detection) {
            (MISSES_AND_MARGIN, _)
                if detector == TimeoutKey::MissesAndMargin && !self.timeouts.is_chosen =>
            {
                let misses = timeout.nanos().checked_div(interval.nanos()).unwrap_or(0);
                vec![
                    format!("detector.misses={misses}"),
                    format!("detector.margin={}", in_one_unit(timeout - interval.times(misses))),
                ]
            }
            (ELECTION_TIMEOUT, DetectionModel::ElectionTimeout { min, max, .. }) => {
                let [min, max] =
                    [timeout, timeout.scaled(max.seconds() / min.seconds())].map(in_one_unit);
                vec![
                    format!("{ELECTION_TIMEOUT}=[\"{min}\",\"{max}\"]"),
                    format!("detector={{kind=\"timeout\",timeout=\"{max}\"}}"),
                ]
            }
            _ => vec![self.timeouts.assignment(value)],
        }
    }

    /// Reads a document with changes.
    pub(crate) fn read(
        &self,
        document: &Document,
        assignments: &[String],
    ) -> Result<Scenario, Error> {
        let mut document = document.clone();
        assignments.iter().try_for_each(|assignment| document.set(assignment))?;
        Scenario::read(&document, self.files.clone())
    }
}

impl Axis {
    /// Round values that are multiples of `step`. They have two digits. Fine ones have three if
    /// they start with 1 or 2.
    fn new(key: &str, unit: Option<f64>, step: f64, is_fine: bool) -> Axis {
        // Durations end before 10,000 s, and numbers before 1000.
        let decades = if unit.is_some() { -5..=1 } else { -3..=0 };
        let step = step * unit.unwrap_or(1.0);
        let digits = (100..1000).filter(|digits| digits % 10 == 0 || (is_fine && *digits < 300));
        let in_decade = |decade| {
            digits.clone().map(move |digits| f64::from(digits) * libm::exp10(f64::from(decade)))
        };
        let all = decades.flat_map(in_decade);
        let mut values: Vec<f64> =
            all.map(|value| rounded((value / step).round().max(1.0) * step)).collect();
        values.dedup();
        Axis {
            key: key.to_owned(),
            unit,
            values,
            is_chosen: false,
            replaces_timeout: false,
            current: None,
        }
    }

    fn of_parameter(parameter: &Parameter) -> Axis {
        let unit = parameter.unit.map(Span::seconds);
        let mut axis = Axis::new(
            &parameter.name,
            unit,
            parameter.step,
            parameter.role == Some(ParameterRole::Timeout),
        );
        axis.limit_to(parameter);
        axis.current = parameter.value.map(|value| rounded(value * unit.unwrap_or(1.0)));
        axis
    }

    /// Removes the values that a real system refuses.
    fn limit_to(&mut self, parameter: &Parameter) {
        let range = parameter.min.unwrap_or(0.0)..=parameter.max.unwrap_or(f64::INFINITY);
        self.values.retain(|value| {
            range.contains(&rounded(value / parameter.unit.map_or(1.0, Span::seconds)))
        });
    }

    fn of_intervals(scenario: &Scenario) -> Axis {
        let current = Some(scenario.heartbeat_timing().interval.seconds());
        Axis { current, ..Axis::new(INTERVAL, Some(1.0), FINEST_DURATION, false) }
    }

    fn of_timeouts(scenario: &Scenario) -> Axis {
        let durations = |key| Axis::new(key, Some(1.0), FINEST_DURATION, true);
        match (
            scenario.topology_model().detection,
            scenario.detector.kind.implementation().timeout_key(),
        ) {
            _ if scenario.protocol_timeout.is_some() => durations("detector.timeout"),
            (DetectionModel::Probes { .. }, _) => {
                Axis::new("topology.suspicion_mult", None, 1.0, true)
            }
            (DetectionModel::ElectionTimeout { .. }, _) => durations(ELECTION_TIMEOUT),
            (_, TimeoutKey::MissesAndMargin) => durations(MISSES_AND_MARGIN),
            (_, TimeoutKey::Duration(key)) => durations(key),
            (_, TimeoutKey::Number { key, step }) => Axis::new(key, None, step, true),
        }
    }

    /// Whether this key sets the same timeout.
    fn is_timeout(&self, key: &str) -> bool {
        [&*self.key, "detector.timeout", "detector.misses"].contains(&key)
    }

    /// Whether it has a few values that the user has named.
    fn is_list(&self) -> bool {
        self.is_chosen && self.values.len() <= 10
    }

    /// The current value (`None`), and then round values of at most half of the one before, down to
    /// this share of it. Of the values that the user has chosen, the nearest comes first.
    pub(super) fn halves(&self, smallest_share: f64) -> Vec<Option<f64>> {
        let (Some(current), Some(smallest)) = (self.current, self.values.first()) else {
            return vec![None];
        };
        let nearest = self.values.iter().rfind(|value| **value <= current).unwrap_or(smallest);
        let mut last = if self.is_chosen { *nearest } else { current };
        let mut halves = vec![Some(last).filter(|first| *first != current)];
        for value in self
            .values
            .iter()
            .rev()
            .filter(|value| self.is_list() || **value >= smallest_share * current)
        {
            let is_half = 2.0 * value <= last
                && [100, 150, 200, 250, 300, 400, 500].contains(&leading_digits(*value));
            if *value < last && (is_half || self.is_list() || value == smallest) {
                last = *value;
                halves.push(Some(last));
            }
        }
        halves
    }

    /// The round values above the current one.
    pub(super) fn longer(&self) -> impl Iterator<Item = f64> {
        self.values
            .iter()
            .copied()
            .filter(|value| Some(*value) > self.current && (self.is_list() || is_round(*value)))
    }

    /// Whether a parameter really has the value that it was given. A system may round it, or
    /// another key may overrule it.
    fn has_effect(&self, value: Option<f64>, scenario: &Scenario) -> bool {
        let actual =
            scenario.parameters.iter().find(|one| one.name == self.key).and_then(|one| one.value);
        value.zip(actual).is_none_or(|(value, actual)| {
            (actual * self.unit.unwrap_or(1.0) / value - 1.0).abs() < 1e-6
        })
    }

    fn assignment(&self, value: f64) -> String {
        format!(
            "{}={}{}",
            self.key,
            precise_number(value),
            if self.unit.is_some() { "s" } else { "" }
        )
    }
}

/// The problems that do not depend on a real system. The queue of an overloaded monitor may take
/// longer to fill than any simulation lasts.
fn timing_problems(scenario: &Scenario) -> Vec<String> {
    let overload = is_overloaded(scenario)
        .then(|| "there are more heartbeats than the monitor can process".to_owned());
    scenario.timeout_warnings().into_iter().chain(overload).collect()
}

fn key_of(assignment: &str) -> &str {
    assignment.split_once('=').map_or(assignment, |(key, _)| key)
}

/// Removes the errors of floating-point arithmetic.
fn rounded(value: f64) -> f64 {
    (value * 1e9).round() / 1e9
}

/// The first three digits of a positive number.
fn leading_digits(value: f64) -> u32 {
    (value / libm::exp10((libm::log10(value) + 1e-9).floor() - 2.0)).round() as u32
}

/// Whether people would choose a number: 12, 25, 38 or 55, but not 12.5, 23 or 57.
fn is_round(value: f64) -> bool {
    let digits = leading_digits(value);
    digits.is_multiple_of(50)
        || digits < 200 && digits.is_multiple_of(10)
        || digits < 400 && digits.is_multiple_of(20)
}
