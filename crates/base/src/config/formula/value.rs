//! The values in a formula: numbers, durations, texts and booleans.
//!
//! Units are checked: `2 * 5s` is `10s` and `10s / 5s` is `2`, but `5s + 1` is an error.

use self::FormulaValue::{Bool, Compound, Duration, Number, Text};
use super::FUNCTIONS;
use crate::config::ValueKind;
use crate::error::printable;
use crate::units::{Frequency, Span};

/// A value in a formula.
#[derive(Clone, Debug, PartialEq)]
pub enum FormulaValue {
    /// A number without a unit.
    Number(f64),
    /// Nanoseconds. Intermediate results can be negative.
    Duration(f64),
    /// A word or a text.
    Text(String),
    /// The result of a comparison.
    Bool(bool),
    /// A list, a table or another value that cannot be written in a formula. Only its description
    /// for error messages is kept, such as "a table".
    Compound(&'static str),
}

/// Numbers with a smaller relative difference are equal, so that 0.1 + 0.2 == 0.3.
const RELATIVE_TOLERANCE: f64 = 1e-12;

impl FormulaValue {
    /// What a text in a scenario stands for. `5%` is the number 0.05, and a rate such as `6/m` is
    /// the number of events per second.
    pub(super) fn from_text(text: &str) -> FormulaValue {
        if let Ok(span) = text.parse::<Span>() {
            return Duration(span.nanos() as f64);
        }
        if let Ok(rate) = text.parse::<Frequency>() {
            return Number(rate.per_second());
        }
        let value = ValueKind::Text(text.to_owned());
        let millionths = value.number_with_unit("ppm").map(|number| number / 1e6);
        match value.as_share().or(millionths).or(value.number_with_unit("x")) {
            Some(number) => Number(number),
            None => Text(text.to_owned()),
        }
    }

    /// A value from a document.
    pub(super) fn from_document(kind: &ValueKind) -> FormulaValue {
        match kind {
            ValueKind::Table(_) => Compound("a table"),
            ValueKind::List(_) => Compound("a list"),
            ValueKind::Text(text) => FormulaValue::from_text(text),
            ValueKind::Integer(Some(number)) => Number(*number as f64),
            ValueKind::Integer(None) => Compound("a number with too many digits"),
            ValueKind::Float(number) => Number(*number),
            ValueKind::Bool(truth) => Bool(*truth),
            ValueKind::Date => Compound("a date"),
        }
    }

    /// A value from a scenario with all defaults.
    pub(super) fn from_toml(value: &toml::Value) -> FormulaValue {
        match value {
            toml::Value::Table(_) => Compound("a table"),
            toml::Value::Array(_) => Compound("a list"),
            toml::Value::String(text) => FormulaValue::from_text(text),
            toml::Value::Integer(number) => Number(*number as f64),
            toml::Value::Float(number) => Number(*number),
            toml::Value::Boolean(truth) => Bool(*truth),
            toml::Value::Datetime(_) => Compound("a date"),
        }
    }

    /// The value in words.
    pub(super) fn describe(&self) -> String {
        match self {
            Number(number) => format!("the number {number}"),
            Duration(nanos) if *nanos >= 0.0 => {
                format!("the duration {}", Span::from_seconds(nanos / 1e9))
            }
            Duration(_) => "a duration below zero".to_owned(),
            Text(text) => format!("the text '{}'", printable(text)),
            Bool(truth) => truth.to_string(),
            Compound(what) => (*what).to_owned(),
        }
    }

    /// A number, a duration or a text as the value of a key, or why it cannot be one.
    pub fn into_toml(self) -> Result<ValueKind, String> {
        match self {
            Number(number) if whole_if_close(number).fract() == 0.0 => {
                Ok(ValueKind::Integer(Some(libm::round(number) as i64)))
            }
            // Round to 15 significant digits, so that 1 - 0.85 gives exactly 0.15.
            Number(number) => {
                Ok(ValueKind::Float(format!("{number:.14e}").parse().unwrap_or(number)))
            }
            Duration(nanos @ 0.0..) => {
                // Rounding up would make three times `timeout / 3` longer than the timeout.
                let nanos = libm::floor(whole_if_close(nanos)) as u64;
                Ok(ValueKind::Text(Span::from_nanos(nanos).min(Span::LONGEST).to_string()))
            }
            Text(text) => Ok(ValueKind::Text(text)),
            other => Err(format!("the result is {}", other.describe())),
        }
    }

    fn type_mismatch(&self, operator: &str, other: &FormulaValue) -> String {
        format!("`{operator}` cannot be used with {} and {}", self.describe(), other.describe())
    }

    /// The result of arithmetic, a function or a comparison, or why there is none.
    pub(super) fn apply(
        &self,
        operator: &str,
        other: &FormulaValue,
    ) -> Result<FormulaValue, String> {
        match operator {
            "+" | "-" | "*" | "/" => self.calculate(operator, other),
            name if FUNCTIONS.contains(&name) => self.call(name, other),
            _ => self.compare(operator, other).map(Bool),
        }
    }

    /// The result of `+`, `-`, `*` or `/`, or why there is none.
    fn calculate(&self, operator: &str, other: &FormulaValue) -> Result<FormulaValue, String> {
        let result = match (self, operator, other) {
            (_, "/", Number(0.0) | Duration(0.0)) => return Err("division by zero".to_owned()),
            (Number(a), "+", Number(b)) => Number(a + b),
            (Duration(a), "+", Duration(b)) => Duration(a + b),
            (Number(a), "-", Number(b)) => Number(a - b),
            (Duration(a), "-", Duration(b)) => Duration(a - b),
            (Number(a), "*", Number(b)) => Number(a * b),
            (Number(a), "*", Duration(b)) | (Duration(a), "*", Number(b)) => Duration(a * b),
            (Number(a), "/", Number(b)) | (Duration(a), "/", Duration(b)) => Number(a / b),
            (Duration(a), "/", Number(b)) => Duration(a / b),
            _ => return Err(self.type_mismatch(operator, other)),
        };
        match result {
            Number(value) | Duration(value) if !value.is_finite() => {
                Err("the result is too large".to_owned())
            }
            result => Ok(result),
        }
    }

    /// The result of one of the [`FUNCTIONS`], or why there is none.
    fn call(&self, function: &str, other: &FormulaValue) -> Result<FormulaValue, String> {
        let result = |a: f64, b: f64| match function {
            "round_down" => libm::floor(whole_if_close(a / b)) * b,
            "round_up" => libm::ceil(whole_if_close(a / b)) * b,
            "max" => a.max(b),
            "min" => a.min(b),
            _ => unreachable!("{function} is no function"),
        };
        match (self, other) {
            (_, Number(0.0) | Duration(0.0)) if function.starts_with("round") => {
                Err("nothing can be rounded to a multiple of zero".to_owned())
            }
            (Number(a), Number(b)) => Ok(Number(result(*a, *b))),
            (Duration(a), Duration(b)) => Ok(Duration(result(*a, *b))),
            _ => Err(self.type_mismatch(function, other)),
        }
    }

    /// Whether a comparison holds, or why nothing can be said.
    fn compare(&self, operator: &str, other: &FormulaValue) -> Result<bool, String> {
        let tests_equality = matches!(operator, "==" | "!=");
        let order = match (self, other) {
            (Number(a), Number(b)) | (Duration(a), Duration(b)) => {
                let is_close = (a - b).abs() <= RELATIVE_TOLERANCE * a.abs().max(b.abs());
                if is_close { Some(std::cmp::Ordering::Equal) } else { a.partial_cmp(b) }
            }
            (Text(a), Text(b)) if tests_equality => Some(a.cmp(b)),
            (Bool(a), Bool(b)) if tests_equality => Some(a.cmp(b)),
            // A number in quotes is a mistake, and not a word.
            (Number(_), Text(text)) | (Text(text), Number(_)) if text.parse::<f64>().is_ok() => {
                return Err(self.type_mismatch(operator, other));
            }
            // Some keys take a word, or else a table or a number: `check = "timer"`, `observers =
            // "all"`. So it is no error to test those for equality.
            (Compound(_) | Text(_), _) | (_, Compound(_) | Text(_)) if tests_equality => {
                return Ok(operator == "!=");
            }
            _ => return Err(self.type_mismatch(operator, other)),
        };
        let Some(order) = order else { return Err("the result is not a number".to_owned()) };
        Ok(match operator {
            "<" => order.is_lt(),
            "<=" => order.is_le(),
            ">" => order.is_gt(),
            ">=" => order.is_ge(),
            "==" => order.is_eq(),
            "!=" => order.is_ne(),
            _ => unreachable!("{operator} is no comparison"),
        })
    }
}

/// Removes the error of binary fractions before a number is rounded up or down. Without that,
/// 1.1 × 30 would be 33.000000000000004, and be rounded up to 34.
fn whole_if_close(number: f64) -> f64 {
    /// An hour has so many nanoseconds that the relative tolerance alone would hide real fractions.
    const MAX_ERROR: f64 = 0.01;

    let whole = libm::round(number);
    let tolerance = (RELATIVE_TOLERANCE * number.abs()).min(MAX_ERROR);
    if (number - whole).abs() <= tolerance { whole } else { number }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn a_rounding_error_does_not_make_a_whole_number_a_fraction() {
        assert_matches!(Number(100.0 * 0.07).into_toml(), Ok(ValueKind::Integer(Some(7))));
        assert_matches!(Number(100.0 * 0.29).into_toml(), Ok(ValueKind::Integer(Some(29))));
        assert_matches!(Number(1e-15).into_toml(), Ok(ValueKind::Float(1e-15)));
    }
}
