//! The values that a search tries for one key.
//!
//! Each power of ten has the same values, so short and long timeouts are equally precise. There are
//! three degrees of fineness:
//!
//! - all [`Axis::values`]: 1, 1.01, 1.02, …, 2.99, 3, 3.1, …, 9.9, 10, 10.1, …
//! - those with two digits, which are [`Axis::worth_trying`]: 1, 1.1, 1.2, …, 9.9, 10, 11, …
//! - the *round* ones, which people would choose: 1, 1.1, …, 2, 2.2, 2.4, 2.5, …, 4, 4.5, 5, …

use hbsim_base::units::{Span, precise_number};
use hbsim_sim::scenario::Parameter;

/// Durations are multiples of this many seconds.
const FINEST_DURATION: f64 = 1e-4;
/// Up to this many values of `--over` are all tried, even if they are not round.
const LONGEST_LIST: usize = 10;

/// The values of one key.
#[derive(Clone, Default)]
pub(crate) struct Axis {
    pub key: String,
    /// The seconds for which the number 1 stands, if the values are durations: 0.001 for
    /// `session.timeout.ms`. `None` for plain numbers.
    pub unit: Option<f64>,
    /// In ascending order; durations in seconds. Without any, the key keeps its value.
    pub values: Vec<f64>,
    /// Whether the user has given the values with `--over`.
    pub is_from_user: bool,
    /// Its value in the scenario, if that is known.
    pub current: Option<f64>,
}

impl Axis {
    /// Multiples of `step` with two digits, or with three if they start with 1 or 2.
    pub(crate) fn new(key: &str, unit: Option<f64>, step: f64) -> Axis {
        // Each value is three digits, from 100 to 990, times a power of ten. So durations run from
        // 1 ms to 9900 s, and numbers from 0.1 to 990, before they are rounded to the step.
        let decades = if unit.is_some() { -5..=1 } else { -3..=0 };
        let scaled_step = step * unit.unwrap_or(1.0);

        let mut values = Vec::new();
        for decade in decades {
            for digits in (100..300).chain((300..1000).step_by(10)) {
                let value = f64::from(digits) * libm::exp10(f64::from(decade));
                values.push(without_float_error(
                    (value / scaled_step).round().max(1.0) * scaled_step,
                ));
            }
        }
        values.dedup();
        Axis { key: key.to_owned(), unit, values, ..Axis::default() }
    }

    pub(crate) fn of_durations(key: &str, current: Option<Span>) -> Axis {
        Axis { current: current.map(Span::seconds), ..Axis::new(key, Some(1.0), FINEST_DURATION) }
    }

    pub(crate) fn of_parameter(parameter: &Parameter) -> Axis {
        let unit = parameter.unit.map(Span::seconds);
        let mut axis = Axis::new(&parameter.name, unit, parameter.step);
        axis.limit_to(parameter);
        axis.current =
            parameter.value.map(|value| without_float_error(value * unit.unwrap_or(1.0)));
        axis
    }

    /// Removes the values that a real system refuses.
    pub(crate) fn limit_to(&mut self, parameter: &Parameter) {
        let range = parameter.min.unwrap_or(0.0)..=parameter.max.unwrap_or(f64::INFINITY);
        let unit = parameter.unit.map_or(1.0, Span::seconds);
        self.values.retain(|value| range.contains(&without_float_error(value / unit)));
    }

    /// Keeps the key from varying.
    pub(crate) fn fix(&mut self) {
        self.values.clear();
    }

    /// Whether the key keeps its value, or there is no key at all.
    pub(crate) fn is_fixed(&self) -> bool {
        self.values.is_empty()
    }

    /// Whether the user has listed so few values that all are tried.
    pub(crate) fn is_short_list_from_user(&self) -> bool {
        self.is_from_user && self.values.len() <= LONGEST_LIST
    }

    /// Whether people would choose a value: 12, 25, 38 or 55, but not 12.5, 23 or 57.
    pub(crate) fn is_round(&self, value: f64) -> bool {
        let digits = leading_digits(value);
        self.is_short_list_from_user()
            || digits.is_multiple_of(50)
            || digits < 200 && digits.is_multiple_of(10)
            || digits < 400 && digits.is_multiple_of(20)
    }

    /// The values with two digits, or all if the user has chosen them.
    pub(crate) fn worth_trying(&self) -> impl Iterator<Item = f64> {
        self.values
            .iter()
            .copied()
            .filter(|value| self.is_from_user || leading_digits(*value).is_multiple_of(10))
    }

    /// A value as the real system counts it.
    pub(crate) fn in_own_unit(&self, value: f64) -> f64 {
        without_float_error(value / self.unit.unwrap_or(1.0))
    }

    /// The change for `--set`, such as `detector.timeout=2.5s`.
    pub(crate) fn assignment(&self, value: f64) -> String {
        format!("{}={}{}", self.key, precise_number(value), self.unit.map_or("", |_| "s"))
    }
}

/// Removes the errors of floating-point arithmetic.
pub(crate) fn without_float_error(value: f64) -> f64 {
    (value * 1e9).round() / 1e9
}

/// The first three digits of a positive number: 250 for 2.5 and for 0.025.
pub(crate) fn leading_digits(value: f64) -> u32 {
    // The small addition keeps a power of ten from falling into the decade below.
    let exponent = (libm::log10(value) + 1e-9).floor();
    (value / libm::exp10(exponent - 2.0)).round() as u32
}
