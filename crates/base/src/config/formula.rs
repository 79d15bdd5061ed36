//! Formulas of the keys of a scenario: the conditions of `where` in a sweep, and the formulas of
//! parameters.
//!
//! Not every cell of a sweep has every path: `detector.timeout` is missing if the detector is
//! `phi`. A comparison with a missing path is neither true nor false, and so is an expression that
//! depends on it. Only a condition that is false excludes a cell.
//!
//! A *cell* is one combination of the swept values. For example,
//! `detector.timeout >= 2 * topology.interval` excludes the cell with a timeout of 3 s and an
//! interval of 2 s. Evaluation has three outcomes: `Ok(Some(value))`, `Ok(None)` if a path is
//! missing, and `Err` for a mistake such as `5s + 1`.

mod parser;
mod tokens;
mod value;

use std::fmt;
use std::ops::Range;

use super::{FromValue, Value, ValueKind, ValuePosition, ValueType};
pub use value::FormulaValue;

/// The functions that `FormulaValue::call` implements. Each has two arguments of the same type, and
/// rounding is to a multiple of the second one: `round_up(7s, 5s)` is `10s`.
const FUNCTIONS: [&str; 4] = ["min", "max", "round_down", "round_up"];

/// A condition or a calculation.
#[derive(Clone)]
pub struct Formula {
    /// The text of the formula and its location.
    pub source: Value,
    /// The paths in the formula.
    pub paths: Vec<FormulaPath>,
    expression: Expression,
}

/// A path in a formula.
#[derive(Clone, Debug)]
pub struct FormulaPath {
    /// The parts between its dots.
    pub steps: Vec<String>,
    /// Its bytes in the formula.
    pub span: Range<usize>,
}

/// An error in a part of a formula.
#[derive(Clone, Debug, PartialEq)]
pub struct FormulaError {
    /// The bytes of the formula that are wrong.
    pub span: Range<usize>,
    /// What is wrong with them.
    pub reason: String,
    /// What to write instead.
    pub help: Option<String>,
}

/// A part of a formula, and its position in the text.
#[derive(Clone, Debug)]
struct Expression {
    span: Range<usize>,
    kind: ExpressionKind,
}

#[derive(Clone, Debug)]
enum ExpressionKind {
    Value(FormulaValue),
    /// An index into `Formula::paths`.
    Path(usize),
    Not(Box<Expression>),
    /// `and`, `or`, a comparison, arithmetic, or one of the `FUNCTIONS`.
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
            toml::Value::Array(items) => items.get(step.parse::<usize>().ok()?),
            _ => None,
        });
        found.map(FormulaValue::from_toml)
    }
}

impl Formula {
    /// Parses the formula `text`, which is the content of `value`.
    pub fn parse(value: &Value, text: &str) -> Result<Formula, FormulaError> {
        let (expression, paths) = parser::parse(text)?;
        Ok(Formula { source: value.clone(), paths, expression })
    }

    /// Whether the condition is true; `None` if that depends on missing paths.
    pub fn matches(&self, context: &dyn PathLookup) -> Result<Option<bool>, FormulaError> {
        self.evaluate_bool(&self.expression, context)
    }

    /// The result; `None` if it depends on missing paths.
    pub fn evaluate(&self, context: &dyn PathLookup) -> Result<Option<FormulaValue>, FormulaError> {
        self.evaluate_part(&self.expression, context)
    }

    /// The path, if the formula consists of nothing else.
    pub fn as_path(&self) -> Option<String> {
        match self.expression.kind {
            ExpressionKind::Path(index) => Some(self.paths[index].steps.join(".")),
            _ => None,
        }
    }

    /// Evaluates a part that must be true or false.
    fn evaluate_bool(
        &self,
        node: &Expression,
        context: &dyn PathLookup,
    ) -> Result<Option<bool>, FormulaError> {
        match self.evaluate_part(node, context)? {
            Some(FormulaValue::Bool(truth)) => Ok(Some(truth)),
            None => Ok(None),
            Some(other) => {
                let reason = format!("expected true or false, found {}", other.describe());
                Err(FormulaError::new(node.span.clone(), reason)
                    .with_help("compare it with a value"))
            }
        }
    }

    /// One side that is true decides an `or`, and one that is false decides an `and`, even if the
    /// other side depends on missing paths.
    fn evaluate_and_or(
        &self,
        operator: &str,
        [left, right]: &[Expression; 2],
        context: &dyn PathLookup,
    ) -> Result<Option<bool>, FormulaError> {
        let deciding = Some(operator == "or");
        let left = self.evaluate_bool(left, context)?;
        if left == deciding {
            return Ok(left);
        }
        let right = self.evaluate_bool(right, context)?;
        if right == deciding || left.is_some() { Ok(right) } else { Ok(None) }
    }

    /// The value of a part of the formula; `None` if it depends on missing paths.
    fn evaluate_part(
        &self,
        node: &Expression,
        context: &dyn PathLookup,
    ) -> Result<Option<FormulaValue>, FormulaError> {
        match &node.kind {
            ExpressionKind::Value(value) => Ok(Some(value.clone())),
            ExpressionKind::Path(index) => Ok(context.lookup(&self.paths[*index].steps)),
            ExpressionKind::Not(inner) => {
                let inner = self.evaluate_bool(inner, context)?;
                Ok(inner.map(|truth| FormulaValue::Bool(!truth)))
            }
            ExpressionKind::Operation(operator @ ("and" | "or"), sides) => {
                let truth = self.evaluate_and_or(operator, sides, context)?;
                Ok(truth.map(FormulaValue::Bool))
            }
            ExpressionKind::Operation(operator, sides) => {
                let left = self.evaluate_part(&sides[0], context)?;
                let right = self.evaluate_part(&sides[1], context)?;
                let (Some(left), Some(right)) = (left, right) else { return Ok(None) };
                apply(operator, &left, &right, &node.span).map(Some)
            }
        }
    }
}

/// Applies arithmetic, a function or a comparison. `span` is its place in the formula.
fn apply(
    operator: &str,
    left: &FormulaValue,
    right: &FormulaValue,
    span: &Range<usize>,
) -> Result<FormulaValue, FormulaError> {
    use FormulaValue::{Bool, Duration, Number};
    let result = match operator {
        "+" | "-" | "*" | "/" => left.calculate(operator, right),
        name if FUNCTIONS.contains(&name) => left.call(name, right),
        _ => left.compare(operator, right).map(Bool),
    };
    result.map_err(|reason| {
        let error = FormulaError::new(span.clone(), reason);
        match (left, right) {
            (Duration(_), Number(_)) | (Number(_), Duration(_)) => {
                error.with_help("write durations with a unit: 5s")
            }
            _ => error,
        }
    })
}

impl<C> FromValue<C> for Formula {
    fn value_type() -> ValueType {
        ValueType::Text { noun: "formula", pattern: None }
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, context: &C) -> Option<Formula> {
        let text: String = position.read(value, context)?;
        match Formula::parse(value, &text) {
            Ok(formula) => Some(formula),
            Err(FormulaError { span, reason, help }) => {
                position.diagnostics().add(&value.location_of(&span), reason, help);
                None
            }
        }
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
