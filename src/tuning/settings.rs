//! The values that a search tries: one key for the interval, and one for the timeout.

use crate::config::{Assignment, Document, InputFiles};
use crate::detectors::{TimeoutKey, in_one_unit};
use crate::error::{Error, printable};
use crate::scenario::{ParameterRole, Scenario};
use crate::topologies::DetectionModel;
use crate::units::numbers::precise_number;
use crate::units::time::Span;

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
}

/// An interval and a timeout.
#[derive(Clone, Debug)]
pub(crate) struct Setting {
    /// The changes to the scenario, as for `--set`.
    pub assignments: Vec<String>,
    /// The scenario with these changes, but without its conditions.
    pub scenario: Scenario,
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
}

/// Whole misses and a margin make up a timeout.
const MISSES_AND_MARGIN: &str = "detector.margin";
const ELECTION_TIMEOUT: &str = "topology.election_timeout";

impl Settings {
    /// The parameters of the system if the scenario has any, or else its own keys.
    pub(crate) fn of(document: Document, files: InputFiles) -> Result<Settings, Error> {
        let current = Scenario::read(&document, files.clone())?;
        let of_parameter = |role| {
            let parameter =
                current.parameters.iter().find(|one| one.role == Some(role) && one.value.is_some())?;
            let unit = parameter.unit.map(Span::seconds);
            let mut axis = Axis::new(&parameter.name, unit, parameter.step, role == ParameterRole::Timeout);
            let range = parameter.min.unwrap_or(0.0)..=parameter.max.unwrap_or(f64::INFINITY);
            axis.values.retain(|value| range.contains(&rounded(value / unit.unwrap_or(1.0))));
            Some(axis)
        };
        let own_intervals = Axis::new("topology.interval", Some(1.0), 1e-4, false);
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
        Ok(Settings { current, document, cluster, files, intervals, timeouts })
    }

    /// Does not vary the interval or the timeout, if this key sets it.
    pub(crate) fn keep(&mut self, key: &str) {
        if [&*self.intervals.key, "topology.interval"].contains(&key) {
            self.intervals.values.clear();
        } else if [&*self.timeouts.key, "detector.timeout", "detector.misses"].contains(&key) {
            self.timeouts.values.clear();
        } else if key == "detector" {
            // The parameters of a system belong to the detector that was replaced.
            self.timeouts = Axis::of_timeouts(&self.current);
        }
    }

    /// Tries only these values: `KEY=1s..5s` or `KEY=2,3,5`. Any other key than the interval replaces the timeout.
    pub(crate) fn restrict(&mut self, choice: &Assignment) -> Result<(), Error> {
        let error = |reason: &str| {
            let help =
                "write a range such as topology.interval=1s..5s, or a list such as detector.misses=2,3,5";
            Error::invalid(format!("--over {}: {reason}", printable(&choice.to_string()))).with_help(help)
        };
        let Assignment { key, value: values } = choice;
        let (key, range) = (key.trim(), values.split_once(".."));
        let words: Vec<&str> = range.map_or(values.split(',').collect(), |(low, high)| vec![low, high]);
        let is_interval = [&*self.intervals.key, "topology.interval"].contains(&key);
        let axis = if is_interval { &mut self.intervals } else { &mut self.timeouts };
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
                _ => Axis::new(key, Some(1.0), 1e-4, !is_interval),
            };
        }
        let number = |word: &&str| match (word.trim().parse::<f64>(), word.trim().parse::<Span>(), axis.unit)
        {
            (Ok(number @ 0.0..1e9), _, unit) => Ok(rounded(number * unit.unwrap_or(1.0))),
            (_, Ok(span), Some(_)) => Ok(rounded(span.seconds())),
            _ => Err(error(&format!("`{}` is not a value of {}", printable(word), printable(key)))),
        };
        let mut numbers = words.iter().map(number).collect::<Result<Vec<f64>, Error>>()?;
        numbers.sort_unstable_by(f64::total_cmp);
        if range.is_some() {
            let within = numbers[0]..numbers[1];
            numbers.splice(1..1, axis.values.iter().copied().filter(|value| within.contains(value)));
        }
        numbers.dedup();
        (axis.values, axis.is_chosen) = (numbers, true);
        Ok(())
    }

    /// The setting with the values at these positions. It is an error if the system refuses them.
    pub(crate) fn at(&self, interval: usize, timeout: usize) -> Result<Setting, Error> {
        let (interval, timeout) = (self.intervals.values.get(interval), self.timeouts.values.get(timeout));
        let mut assignments: Vec<String> =
            interval.iter().map(|value| self.intervals.assignment(**value)).collect();
        let interval =
            interval.map_or(self.current.heartbeat_timing().interval, |seconds| Span::from_seconds(*seconds));
        assignments.extend(timeout.map_or(Vec::new(), |value| self.timeout_assignments(interval, *value)));
        let scenario = self.read(&self.cluster, &assignments)?;
        Ok(Setting { assignments, scenario })
    }

    fn timeout_assignments(&self, interval: Span, value: f64) -> Vec<String> {
        let timeout = Span::from_seconds(value);
        let detector = self.current.detector.kind.implementation().timeout_key();
        match (&*self.timeouts.key, self.current.topology_model().detection) {
            (MISSES_AND_MARGIN, _) if detector == TimeoutKey::MissesAndMargin && !self.timeouts.is_chosen => {
                let misses = timeout.nanos().checked_div(interval.nanos()).unwrap_or(0);
                vec![
                    format!("detector.misses={misses}"),
                    format!("detector.margin={}", in_one_unit(timeout - interval.times(misses))),
                ]
            }
            (ELECTION_TIMEOUT, DetectionModel::ElectionTimeout { min, max, .. }) => {
                let [min, max] = [timeout, timeout.scaled(max.seconds() / min.seconds())].map(in_one_unit);
                vec![
                    format!("{ELECTION_TIMEOUT}=[\"{min}\",\"{max}\"]"),
                    format!("detector={{kind=\"timeout\",timeout=\"{max}\"}}"),
                ]
            }
            _ => vec![self.timeouts.assignment(value)],
        }
    }

    /// Reads a document with changes.
    pub(crate) fn read(&self, document: &Document, assignments: &[String]) -> Result<Scenario, Error> {
        let mut document = document.clone();
        assignments.iter().try_for_each(|assignment| document.set(assignment))?;
        Scenario::read(&document, self.files.clone())
    }
}

impl Axis {
    /// Round values that are multiples of `step`. They have two digits. Fine ones have three if they start with 1 or 2.
    fn new(key: &str, unit: Option<f64>, step: f64, is_fine: bool) -> Axis {
        // Durations end before 10,000 s, and numbers before 1000.
        let decades = if unit.is_some() { -5..=1 } else { -3..=0 };
        let step = step * unit.unwrap_or(1.0);
        let digits = (100..1000).filter(|digits| digits % 10 == 0 || (is_fine && *digits < 300));
        let in_decade =
            |decade| digits.clone().map(move |digits| f64::from(digits) * libm::exp10(f64::from(decade)));
        let all = decades.flat_map(in_decade);
        let mut values: Vec<f64> = all.map(|value| rounded((value / step).round().max(1.0) * step)).collect();
        values.dedup();
        Axis { key: key.to_owned(), unit, values, is_chosen: false }
    }

    fn of_timeouts(scenario: &Scenario) -> Axis {
        let durations = |key| Axis::new(key, Some(1.0), 1e-4, true);
        match (scenario.topology_model().detection, scenario.detector.kind.implementation().timeout_key()) {
            (DetectionModel::Probes { .. }, _) => Axis::new("topology.suspicion_mult", None, 1.0, true),
            (DetectionModel::ElectionTimeout { .. }, _) => durations(ELECTION_TIMEOUT),
            (_, TimeoutKey::MissesAndMargin) => durations(MISSES_AND_MARGIN),
            (_, TimeoutKey::Duration(key)) => durations(key),
            (_, TimeoutKey::Number { key, step }) => Axis::new(key, None, step, true),
        }
    }

    /// Keeps the durations in this range, and the nearest one if there is none. Those of the user all stay.
    pub(crate) fn narrow(&mut self, low: f64, high: f64) {
        if let (false, Some(first), Some(last)) =
            (self.is_chosen || self.unit.is_none(), self.values.first(), self.values.last())
        {
            let range = low.min(*last)..=high.max(*first);
            self.values.retain(|value| range.contains(value));
        }
    }

    /// Keeps the value of the scenario, unless the user has chosen others.
    pub(crate) fn keep_current(&mut self) {
        if !self.is_chosen {
            self.values.clear();
        }
    }

    /// The number of positions.
    pub(crate) fn count(&self) -> usize {
        self.values.len().max(1)
    }

    fn assignment(&self, value: f64) -> String {
        format!("{}={}{}", self.key, precise_number(value), if self.unit.is_some() { "s" } else { "" })
    }
}

/// Removes the errors of floating-point arithmetic.
fn rounded(value: f64) -> f64 {
    (value * 1e9).round() / 1e9
}
