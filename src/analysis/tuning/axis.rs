//! The values that a search tries for one key.

use crate::base::error::printable;
use crate::base::units::numbers::precise_number;
use crate::base::units::time::Span;
use crate::model::scenario::Parameter;

/// Durations are multiples of this many seconds.
const FINEST_DURATION: f64 = 1e-4;
/// Up to this many values of `--over` are all tried, even if they are not round.
const LONGEST_LIST: usize = 10;
/// The first three digits of the intervals that people choose.
const USUAL_INTERVALS: [u32; 7] = [100, 150, 200, 250, 300, 400, 500];

/// The values of one key.
#[derive(Clone, Default)]
pub(super) struct Axis {
    pub key: String,
    /// The seconds for which the number 1 stands, if the values are durations.
    pub unit: Option<f64>,
    /// In ascending order; durations in seconds. Without any, the key keeps its value.
    pub values: Vec<f64>,
    /// Whether the user has chosen the values.
    pub is_chosen: bool,
    /// Its value in the scenario, if that is known.
    pub current: Option<f64>,
}

impl Axis {
    /// Multiples of `step` with two digits, or with three if they start with 1 or 2.
    pub(super) fn new(key: &str, unit: Option<f64>, step: f64) -> Axis {
        // Durations end before 10,000 s, and numbers before 1000.
        let decades = if unit.is_some() { -5..=1 } else { -3..=0 };
        let step = step * unit.unwrap_or(1.0);
        let mut values = Vec::new();
        for decade in decades {
            for digits in (100..300).chain((300..1000).step_by(10)) {
                let value = f64::from(digits) * libm::exp10(f64::from(decade));
                values.push(rounded((value / step).round().max(1.0) * step));
            }
        }
        values.dedup();
        Axis { key: key.to_owned(), unit, values, ..Axis::default() }
    }

    pub(super) fn of_durations(key: &str, current: Option<Span>) -> Axis {
        Axis { current: current.map(Span::seconds), ..Axis::new(key, Some(1.0), FINEST_DURATION) }
    }

    pub(super) fn of_parameter(parameter: &Parameter) -> Axis {
        let unit = parameter.unit.map(Span::seconds);
        let mut axis = Axis::new(&parameter.name, unit, parameter.step);
        axis.limit_to(parameter);
        axis.current = parameter.value.map(|value| rounded(value * unit.unwrap_or(1.0)));
        axis
    }

    /// Removes the values that a real system refuses.
    pub(super) fn limit_to(&mut self, parameter: &Parameter) {
        let range = parameter.min.unwrap_or(0.0)..=parameter.max.unwrap_or(f64::INFINITY);
        let unit = parameter.unit.map_or(1.0, Span::seconds);
        self.values.retain(|value| range.contains(&rounded(value / unit)));
    }

    /// Takes the values of `--over`: a range such as `1s..5s`, or a list such as `2,3,5`.
    pub(super) fn choose(&mut self, key: &str, values: &str) -> Result<(), String> {
        if self.is_chosen {
            return Err(format!(
                "{} is varied already, and a search has one interval and one timeout",
                self.key
            ));
        }

        let range = values.split_once("..");
        let words: Vec<&str> =
            range.map_or(values.split(',').collect(), |(low, high)| vec![low, high]);
        if self.key != key || self.values.is_empty() {
            *self = match words[0].trim() {
                word if word.parse::<u32>().is_ok() => Axis::new(key, None, 1.0),
                word if word.parse::<f64>().is_ok() => Axis::new(key, None, 0.1),
                _ => Axis::of_durations(key, None),
            };
        }

        let mut numbers = Vec::new();
        for word in words {
            numbers.push(rounded(
                match (word.trim().parse::<f64>(), word.trim().parse::<Span>(), self.unit) {
                    (Ok(number @ 0.0..1e9), _, unit) => number * unit.unwrap_or(1.0),
                    (_, Ok(span), Some(_)) => span.seconds(),
                    _ => {
                        return Err(format!(
                            "`{}` is not a value of {}",
                            printable(word),
                            printable(key)
                        ));
                    }
                },
            ));
        }
        numbers.sort_unstable_by(f64::total_cmp);
        if range.is_some() {
            let within = numbers[0]..numbers[1];
            numbers
                .splice(1..1, self.values.iter().copied().filter(|value| within.contains(value)));
        }
        numbers.dedup();
        (self.values, self.is_chosen) = (numbers, true);
        Ok(())
    }

    fn is_list(&self) -> bool {
        self.is_chosen && self.values.len() <= LONGEST_LIST
    }

    /// Whether people would choose a value: 12, 25, 38 or 55, but not 12.5, 23 or 57.
    pub(super) fn is_round(&self, value: f64) -> bool {
        let digits = leading_digits(value);
        self.is_list()
            || digits.is_multiple_of(50)
            || digits < 200 && digits.is_multiple_of(10)
            || digits < 400 && digits.is_multiple_of(20)
    }

    /// The values that are worth a trial.
    pub(super) fn with_two_digits(&self) -> impl Iterator<Item = f64> {
        self.values
            .iter()
            .copied()
            .filter(|value| self.is_chosen || leading_digits(*value).is_multiple_of(10))
    }

    /// The intervals to try; `None` is the current one. The first is the nearest from `cheap` on.
    /// Then they are halved down to `shortest`, and doubled up to `longest`.
    pub(super) fn ladder(&self, shortest: f64, longest: f64, cheap: f64) -> Vec<Option<f64>> {
        let (Some(current), Some(smallest)) = (self.current, self.values.first()) else {
            return vec![None];
        };
        let first = if cheap > current {
            *self
                .values
                .iter()
                .find(|value| **value >= cheap && self.is_round(**value))
                .unwrap_or(smallest)
        } else if self.is_chosen {
            *self.values.iter().rfind(|value| **value <= current).unwrap_or(smallest)
        } else {
            current
        };

        let mut ladder = vec![first];
        let shorter = self
            .values
            .iter()
            .rev()
            .filter(|value| **value < first && (self.is_chosen || **value >= shortest));
        let longer = self
            .values
            .iter()
            .filter(|value| **value > first && (self.is_chosen || **value <= longest));
        for value in shorter.chain(longer) {
            let is_apart = ladder.iter().all(|other| value.max(*other) >= 2.0 * value.min(*other));
            if self.is_list()
                || value == smallest
                || is_apart && USUAL_INTERVALS.contains(&leading_digits(*value))
            {
                ladder.push(*value);
            }
        }
        ladder.into_iter().map(|value| (value != current).then_some(value)).collect()
    }

    /// A value as the real system counts it.
    pub(super) fn in_own_unit(&self, value: f64) -> f64 {
        rounded(value / self.unit.unwrap_or(1.0))
    }

    pub(super) fn assignment(&self, value: f64) -> String {
        format!("{}={}{}", self.key, precise_number(value), self.unit.map_or("", |_| "s"))
    }
}

/// Removes the errors of floating-point arithmetic.
fn rounded(value: f64) -> f64 {
    (value * 1e9).round() / 1e9
}

/// The first three digits of a positive number.
fn leading_digits(value: f64) -> u32 {
    (value / libm::exp10((libm::log10(value) + 1e-9).floor() - 2.0)).round() as u32
}
