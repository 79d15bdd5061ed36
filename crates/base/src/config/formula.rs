//! Formulas of the keys of a scenario: the conditions of `where` in a sweep, and the formulas of
//! parameters.
//!
//! Not every cell has every path: `detector.timeout` is missing if the detector is `phi`. A
//! comparison with a missing path is neither true nor false, and so is an expression that depends
//! on it. Only a condition that is false excludes a cell.

mod parser;
mod tokens;
mod value;

use std::fmt;
use std::ops::Range;

use super::{FromValue, Value, ValueKind, ValuePosition, ValueType};
pub use value::FormulaValue;

/// Each has two arguments of the same type. Rounding is to a multiple of the second one.
const FUNCTIONS: [&str; 4] = ["min", "max", "round_down", "round_up"];

/// A condition or a calculation.
#[derive(Clone)]
pub struct Formula {
    /// The text of the condition and its location.
    pub source: Value,
    /// The paths in the condition.
    pub paths: Vec<FormulaPath>,
    expression: Expression,
}

/// A path in a condition.
#[derive(Clone, Debug)]
pub struct FormulaPath {
    /// The parts between its dots.
    pub steps: Vec<String>,
    /// Its bytes in the formula.
    pub span: Range<usize>,
}

/// An error in a part of a condition.
#[derive(Clone, Debug, PartialEq)]
pub struct FormulaError {
    /// The bytes of the formula that are wrong.
    pub span: Range<usize>,
    /// What is wrong with them.
    pub reason: String,
    /// What to write instead.
    pub help: Option<String>,
}

/// A part of a condition, and its position in the text.
#[derive(Clone, Debug)]
struct Expression {
    span: Range<usize>,
    kind: ExpressionKind,
}

#[derive(Clone, Debug)]
enum ExpressionKind {
    Value(FormulaValue),
    /// The index of a path.
    Path(usize),
    Not(Box<Expression>),
    /// `and`, `or`, a comparison, or arithmetic.
    Operation(&'static str, Box<[Expression; 2]>),
}

/// Looks up the value at a path.
pub trait PathLookup {
    /// The value at a path, if there is one.
    fn lookup(&self, steps: &[String]) -> Option<FormulaValue>;
}

/// Looks up values in a document.
impl PathLookup for Value {
    fn lookup(&self, steps: &[String]) -> Option<FormulaValue> {
        Value::get(self, steps).map(|value| FormulaValue::from_document(&value.kind))
    }
}

/// Looks up values in a scenario with all defaults.
impl PathLookup for toml::Value {
    fn lookup(&self, steps: &[String]) -> Option<FormulaValue> {
        let found = steps.iter().try_fold(self, |value, step| match value {
            toml::Value::Table(table) => table.get(step),
            toml::Value::Array(items) => {
                step.parse().ok().and_then(|index: usize| items.get(index))
            }
            _ => None,
        });
        found.map(FormulaValue::from_toml)
    }
}

impl Formula {
    /// Whether the condition is true; `None` if that depends on missing paths.
    pub fn matches(&self, context: &dyn PathLookup) -> Result<Option<bool>, FormulaError> {
        self.evaluate_bool(&self.expression, context)
    }

    /// The result; `None` if it depends on missing paths.
    pub fn evaluate(&self, context: &dyn PathLookup) -> Result<Option<FormulaValue>, FormulaError> {
        self.value(&self.expression, context)
    }

    /// The path, if the formula consists of nothing else.
    pub fn as_path(&self) -> Option<String> {
        matches!(self.expression.kind, ExpressionKind::Path(_))
            .then(|| self.paths[0].steps.join("."))
    }

    /// Evaluates a part that must be true or false.
    fn evaluate_bool(
        &self,
        node: &Expression,
        context: &dyn PathLookup,
    ) -> Result<Option<bool>, FormulaError> {
        match self.value(node, context)? {
            Some(FormulaValue::Bool(truth)) => Ok(Some(truth)),
            None => Ok(None),
            Some(other) => {
                let reason = format!("expected true or false, found {}", other.describe());
                Err(FormulaError::new(node.span.clone(), reason)
                    .with_help("compare it with a value"))
            }
        }
    }

    fn value(
        &self,
        node: &Expression,
        context: &dyn PathLookup,
    ) -> Result<Option<FormulaValue>, FormulaError> {
        let truth = |truth: Option<bool>| Ok(truth.map(FormulaValue::Bool));
        match &node.kind {
            ExpressionKind::Value(value) => Ok(Some(value.clone())),
            ExpressionKind::Path(number) => Ok(context.lookup(&self.paths[*number].steps)),
            ExpressionKind::Not(inner) => {
                truth(self.evaluate_bool(inner, context)?.map(|truth| !truth))
            }
            ExpressionKind::Operation(operator @ ("and" | "or"), sides) => {
                // One side is enough if it is false in `and`, or true in `or`.
                let deciding = Some(*operator == "or");
                let left = self.evaluate_bool(&sides[0], context)?;
                if left == deciding {
                    return truth(left);
                }
                let right = self.evaluate_bool(&sides[1], context)?;
                truth(if right == deciding || left.is_some() { right } else { None })
            }
            ExpressionKind::Operation(operator, sides) => {
                let [left, right] =
                    [self.value(&sides[0], context)?, self.value(&sides[1], context)?];
                let (Some(left), Some(right)) = (left, right) else { return Ok(None) };
                let are_mixed = matches!(
                    (&left, &right),
                    (FormulaValue::Duration(_), FormulaValue::Number(_))
                        | (FormulaValue::Number(_), FormulaValue::Duration(_))
                );
                let result = match *operator {
                    "+" | "-" | "*" | "/" => left.calculate(operator, &right),
                    name if FUNCTIONS.contains(&name) => left.call(name, &right),
                    _ => left.compare(operator, &right).map(FormulaValue::Bool),
                };
                result.map(Some).map_err(|reason| {
                    let error = FormulaError::new(node.span.clone(), reason);
                    if are_mixed {
                        error.with_help("write durations with a unit: 5s")
                    } else {
                        error
                    }
                })
            }
        }
    }
}

impl<C> FromValue<C> for Formula {
    fn value_type() -> ValueType {
        ValueType::Text { noun: "formula", pattern: None }
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, context: &C) -> Option<Formula> {
        let text: String = position.read(value, context)?;
        let report = |error: FormulaError| {
            position.diagnostics().add(&value.location_of(&error.span), error.reason, error.help)
        };
        Formula::parse(value, &text).map_err(report).ok()
    }
}

impl fmt::Debug for Formula {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.source.kind)
    }
}

impl serde::Serialize for Formula {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.source.kind {
            ValueKind::Text(text) => serializer.serialize_str(text),
            other => serializer.collect_str(other),
        }
    }
}

impl FormulaError {
    fn new(span: Range<usize>, reason: impl Into<String>) -> FormulaError {
        FormulaError { span, reason: reason.into(), help: None }
    }

    fn with_help(self, help: impl Into<String>) -> FormulaError {
        FormulaError { help: Some(help.into()), ..self }
    }

    /// The same error, moved by a number of bytes.
    fn shifted_by(self, offset: usize) -> FormulaError {
        FormulaError { span: self.span.start + offset..self.span.end + offset, ..self }
    }
}
