//! Ranges of values, such as `1s..10s step 1s`.
//!
//! The reader of a sweep calls [`range_values`] for an axis that is a text instead of a list.
//! `1..4` gives 1, 2, 3, 4. `1s..2s step 500ms` gives 1 s, 1.5 s, 2 s. `1..100 log 3` gives 1, 10,
//! 100.
//!
//! Steps are exact: durations are whole nanoseconds, and numbers are decimal, so that steps of 0.1
//! give 0.1, 0.2, 0.3. Logarithmic values are rounded to three significant digits, or more if
//! needed to keep them different.

use std::ops::RangeInclusive;

use hbsim_base::config::ValueKind;
use hbsim_base::error::printable;
use hbsim_base::units::Span;

use super::Sweep;

/// An error message, and what to write instead.
#[derive(Debug, PartialEq)]
pub(super) struct RangeError {
    pub reason: String,
    pub help: String,
}

fn invalid<T>(reason: impl Into<String>, help: impl Into<String>) -> Result<T, RangeError> {
    Err(RangeError { reason: reason.into(), help: help.into() })
}

/// The type of a number. A range has the greatest type among its numbers, so a single float makes
/// all values floats.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum NumberKind {
    Integer,
    Float,
    Duration,
}

/// The decimal number `digits` × 10^-`decimals`. Durations are in nanoseconds.
#[derive(Clone, Copy)]
struct Decimal {
    digits: i128,
    decimals: u32,
    kind: NumberKind,
}

/// The maximum number of digits. Two such numbers can be converted to the same number of decimals
/// without overflow.
const MAX_DIGITS: u32 = 18;

/// The values of a range.
pub(super) fn range_values(range: &str) -> Result<Vec<ValueKind>, RangeError> {
    let shown = &printable(range.trim());
    let Some((first, rest)) = range.split_once("..") else {
        let help = format!(
            "write [\"{shown}\"] for a single value, or a range such as \"1s..10s step 1s\""
        );
        return invalid(format!("`{shown}` is not a range"), help);
    };
    let with_step = rest.split_once("step");
    let with_log = rest.split_once("log");
    let last = with_step.or(with_log).map_or(rest, |(last, _)| last);

    let first = parse_bound(first, shown)?;
    let last = parse_bound(last, shown)?;
    if (first.kind == NumberKind::Duration) != (last.kind == NumberKind::Duration) {
        return invalid(
            "the range mixes a duration and a number",
            "write both ends with a unit, or both without",
        );
    }
    if !is_less(first, last) {
        let reason =
            format!("a range must ascend, but {} is not above {}", last.to_text(), first.to_text());
        return invalid(reason, "write the smaller value first");
    }

    if let Some((_, step)) = with_step {
        linear_steps(first, last, parse_bound(step, shown)?)
    } else if let Some((_, count)) = with_log {
        logarithmic_steps(first, last, count.trim())
    } else if first.kind.max(last.kind) == NumberKind::Integer {
        linear_steps(first, last, Decimal { digits: 1, decimals: 0, kind: NumberKind::Integer })
    } else {
        let help =
            format!("write \"{shown} step …\", or \"{shown} log 5\" for five logarithmic steps");
        invalid("the range has no step", help)
    }
}

/// Parses an end or the step of a range: a number, a percentage or a duration. `range` is the whole
/// text, for error messages.
fn parse_bound(text: &str, range: &str) -> Result<Decimal, RangeError> {
    let text = text.trim();
    // `5%` is read as `5e-2`.
    let share = text.strip_suffix('%').map(|percent| format!("{}e-2", percent.trim_end()));
    if let Some(number) = parse_decimal(share.as_deref().unwrap_or(text)) {
        return Ok(number);
    }
    if text.is_empty() {
        return invalid("the range is incomplete", "write for example \"1s..10s step 1s\"");
    }

    let starts_with_digit = text.starts_with(|c: char| c.is_ascii_digit());
    match text.parse::<Span>() {
        Ok(span) => Ok(Decimal {
            digits: i128::from(span.nanos()),
            decimals: 0,
            kind: NumberKind::Duration,
        }),
        // A text such as `5sek` was meant as a duration, so the error about its unit helps most.
        Err(error) if starts_with_digit && text.ends_with(char::is_alphabetic) => {
            invalid(error.to_string(), "write for example \"1s..10s step 1s\"")
        }
        Err(_) => {
            let reason = format!("`{}` is neither a number nor a duration", printable(text));
            invalid(
                reason,
                format!("if \"{range}\" is one value, write it as a list: [\"{range}\"]"),
            )
        }
    }
}

/// Parses a decimal number exactly; `None` if it is not a number or has too many digits.
fn parse_decimal(text: &str) -> Option<Decimal> {
    let (mantissa, exponent) = match text.split_once(['e', 'E']) {
        Some((mantissa, exponent)) => (mantissa, exponent.parse::<i32>().ok()?),
        None => (text, 0),
    };
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let unsigned = whole.trim_prefix(['-', '+']);
    // `.5` and `5.` are no numbers, as in TOML.
    if unsigned.is_empty() || mantissa.ends_with('.') {
        return None;
    }
    let too_many_digits = unsigned.len() + fraction.len() > MAX_DIGITS as usize;
    if too_many_digits || exponent.unsigned_abs() > MAX_DIGITS {
        return None;
    }

    // 1.5e-2 has the digits 15 and three decimals, 1.5e2 has the digits 150 and none.
    let mut digits: i128 = format!("{whole}{fraction}").parse().ok()?;
    let mut decimals = fraction.len() as i32 - exponent;
    while decimals < 0 {
        digits *= 10;
        decimals += 1;
    }
    let decimals = decimals as u32;
    if digits.abs() >= 10i128.pow(MAX_DIGITS) || decimals > MAX_DIGITS {
        return None;
    }

    let has_point_or_exponent = whole != text;
    let kind = if has_point_or_exponent { NumberKind::Float } else { NumberKind::Integer };
    Some(Decimal { digits, decimals, kind })
}

impl Decimal {
    /// Its digits if it is written with this many decimals, which must not be fewer than it has.
    fn digits_with(self, decimals: u32) -> i128 {
        self.digits * 10i128.pow(decimals - self.decimals)
    }

    /// The number as a TOML value.
    fn to_toml(self) -> ValueKind {
        match self.kind {
            NumberKind::Duration => ValueKind::Text(self.to_text()),
            NumberKind::Integer => ValueKind::Integer(i64::try_from(self.digits).ok()),
            NumberKind::Float => ValueKind::Float(self.to_f64()),
        }
    }

    fn to_text(self) -> String {
        if self.kind == NumberKind::Duration {
            return Span::from_nanos(u64::try_from(self.digits).unwrap_or(0)).to_string();
        }
        if self.decimals == 0 {
            return self.digits.to_string();
        }
        let sign = if self.digits < 0 { "-" } else { "" };
        let scale = 10i128.pow(self.decimals);
        let width = self.decimals as usize;
        format!("{sign}{}.{:0width$}", self.digits.abs() / scale, self.digits.abs() % scale)
    }

    /// Parsing a text gives the nearest float, which a division does not always do.
    fn to_f64(self) -> f64 {
        format!("{}e-{}", self.digits, self.decimals).parse().expect("it is a number")
    }
}

fn is_less(a: Decimal, b: Decimal) -> bool {
    let decimals = a.decimals.max(b.decimals);
    a.digits_with(decimals) < b.digits_with(decimals)
}

/// The values `first`, `first + step` and so on, up to `last`.
fn linear_steps(
    first: Decimal,
    last: Decimal,
    step: Decimal,
) -> Result<Vec<ValueKind>, RangeError> {
    if (step.kind == NumberKind::Duration) != (first.kind == NumberKind::Duration) {
        let (expected, help) = match first.kind {
            NumberKind::Duration => ("duration", "write the step with a unit: step 1s"),
            _ => ("number", "write the step without a unit: step 1"),
        };
        return invalid(format!("the step must be a {expected}, like the ends of the range"), help);
    }
    if step.digits <= 0 {
        let reason = format!("the step must be above zero, found {}", step.to_text());
        return invalid(reason, "write a larger step");
    }

    let decimals = first.decimals.max(last.decimals).max(step.decimals);
    let kind = first.kind.max(last.kind).max(step.kind);
    let [first, last, step] = [first, last, step].map(|number| number.digits_with(decimals));

    let steps = (last - first) / step;
    if steps >= Sweep::MAX_VALUES as i128 {
        let reason =
            format!("{} values are more than the limit of {}", steps + 1, Sweep::MAX_VALUES);
        return invalid(reason, "use a larger step");
    }
    let values =
        (0..=steps).map(|count| Decimal { digits: first + count * step, decimals, kind }.to_toml());
    Ok(values.collect())
}

/// Up to `count` values from `first` to `last` with about equal ratios. There are fewer if rounding
/// makes some of them equal: `1..3 log 10` only gives the integers 1, 2 and 3.
fn logarithmic_steps(
    first: Decimal,
    last: Decimal,
    count_text: &str,
) -> Result<Vec<ValueKind>, RangeError> {
    /// The precisions that are tried. An `f64` has no more than 15 reliable digits.
    const SIGNIFICANT_DIGITS: RangeInclusive<usize> = 3..=15;

    let count = match count_text.parse() {
        Ok(count) if (2..=Sweep::MAX_VALUES).contains(&count) => count,
        _ => {
            let limit = Sweep::MAX_VALUES;
            let found = printable(count_text);
            let reason =
                format!("expected a number of values from 2 to {limit} after log, found `{found}`");
            return invalid(reason, "write for example \"1s..100s log 5\"");
        }
    };
    if first.digits <= 0 {
        let reason = format!("a range with log must start above zero, found {}", first.to_text());
        return invalid(reason, "start above zero, or use step instead of log");
    }

    // The two ends stay as they are written. Only the values between them are calculated.
    let low = first.to_f64();
    let high = last.to_f64();
    let growth = libm::log(high / low) / (count - 1) as f64;
    let inner: Vec<f64> =
        (1..count - 1).map(|position| low * libm::exp(growth * position as f64)).collect();

    // Rounding can make an inner value equal to its neighbour, and it is then dropped. So look for
    // the fewest digits that keep the most values. `100.0..101.0 log 4` has the inner values 100.33
    // and 100.67. Three digits would turn them into the two ends, but four digits keep both.
    let kind = first.kind.max(last.kind);
    let mut most_kept = Vec::new();
    for precision in SIGNIFICANT_DIGITS {
        let mut kept = Vec::new();
        for number in inner.iter().filter_map(|value| round_to_digits(*value, precision, kind)) {
            let previous = *kept.last().unwrap_or(&first);
            if is_less(previous, number) && is_less(number, last) {
                kept.push(number);
            }
        }
        if kept.len() > most_kept.len() {
            most_kept = kept;
        }
        if most_kept.len() == inner.len() {
            break;
        }
    }

    let all = [first].into_iter().chain(most_kept).chain([last]);
    Ok(all.map(|number| Decimal { kind, ..number }.to_toml()).collect())
}

/// Rounds `value` to `precision` significant digits, and to a whole number unless it is a `Float`.
/// `None` if the result has too many digits for a [`Decimal`].
fn round_to_digits(value: f64, precision: usize, kind: NumberKind) -> Option<Decimal> {
    // Formatting does the rounding: with three digits, 12345.6 becomes `1.23e4`.
    let text = format!("{value:.*e}", precision - 1);
    if kind == NumberKind::Float {
        return parse_decimal(&text);
    }

    // Integers and nanoseconds must be whole. If a fraction is left, start again from `value`,
    // because rounding twice would turn 7.499 into 7.5 and then into 8.
    let rounded: f64 = text.parse().ok()?;
    let whole = if rounded == libm::round(rounded) { rounded } else { libm::round(value) };
    Some(Decimal { digits: whole as i128, decimals: 0, kind })
}
