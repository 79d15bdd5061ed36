//! Formulas of the keys of a scenario, such as `detector.timeout >= 2 * topology.interval`. A sweep
//! uses them as conditions in `where`, and parameters use them to compute values.
//!
//! A scenario need not have every path: `detector.timeout` is missing if the detector is `phi`. A
//! comparison with a missing path is neither true nor false, like one with `NULL` in SQL. So an
//! evaluation has three outcomes: `Ok(Some(value))`, `Ok(None)` if the value depends on a missing
//! path, and `Err` for a mistake such as `5s + 1`.

mod parser;
mod tokens;
mod value;

use std::fmt;
use std::ops::Range;

use super::{FromValue, Value, ValueKind, ValuePosition, ValueType};
pub use value::FormulaValue;
use value::FormulaValue::{Bool, Duration, Number};

/// The functions that `FormulaValue::apply` implements. Each has two arguments of the same type,
/// and rounding is to a multiple of the second one: `round_up(7s, 5s)` is `10s`.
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
    /// The path as it is written.
    pub name: String,
    /// The parts between its dots. They are replaced if the path is a short name.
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
    Operation(&'static str, Box<Expression>, Box<Expression>),
}

/// Looks up the value at a path.
pub trait PathLookup {
    /// The value at a path, if there is one.
    fn lookup(&self, steps: &[String]) -> Option<FormulaValue>;
}

impl<F: Fn(&[String]) -> Option<FormulaValue>> PathLookup for F {
    fn lookup(&self, steps: &[String]) -> Option<FormulaValue> {
        self(steps)
    }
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
        let mut value = self;
        for step in steps {
            value = match value {
                toml::Value::Array(items) => items.get(step.parse::<usize>().ok()?)?,
                other => other.get(step)?,
            };
        }
        Some(FormulaValue::from_toml(value))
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

    /// The texts with which the formula compares a path, each with its bytes in the formula.
    pub fn texts_compared_with(&self, path: &str) -> Vec<(&str, Range<usize>)> {
        let mut texts = Vec::new();
        let mut unvisited = vec![&self.expression];
        while let Some(part) = unvisited.pop() {
            match &part.kind {
                ExpressionKind::Not(inner) => unvisited.push(inner),
                ExpressionKind::Operation(_, left, right) => {
                    for (one, other) in [(left, right), (right, left)] {
                        if let ExpressionKind::Path(index) = one.kind
                            && self.paths[index].steps.join(".") == path
                            && let ExpressionKind::Value(FormulaValue::Text(text)) = &other.kind
                        {
                            texts.push((text.as_str(), other.span.clone()));
                        }
                        unvisited.push(one);
                    }
                }
                ExpressionKind::Value(_) | ExpressionKind::Path(_) => {}
            }
        }
        texts
    }

    /// Evaluates a part that must be true or false.
    fn evaluate_bool(
        &self,
        part: &Expression,
        context: &dyn PathLookup,
    ) -> Result<Option<bool>, FormulaError> {
        match self.evaluate_part(part, context)? {
            Some(Bool(truth)) => Ok(Some(truth)),
            None => Ok(None),
            Some(other) => {
                let reason = format!("expected true or false, found {}", other.describe());
                Err(FormulaError::new(part.span.clone(), reason)
                    .with_help("compare it with a value"))
            }
        }
    }

    /// The value of a part of the formula; `None` if it depends on missing paths.
    fn evaluate_part(
        &self,
        part: &Expression,
        context: &dyn PathLookup,
    ) -> Result<Option<FormulaValue>, FormulaError> {
        match &part.kind {
            ExpressionKind::Value(value) => Ok(Some(value.clone())),
            ExpressionKind::Path(index) => Ok(context.lookup(&self.paths[*index].steps)),
            ExpressionKind::Not(inner) => {
                let inner = self.evaluate_bool(inner, context)?;
                Ok(inner.map(|truth| Bool(!truth)))
            }
            ExpressionKind::Operation(operator @ ("and" | "or"), left, right) => {
                // One true side decides an `or`, and one false side decides an `and`, even if the
                // other side is unknown.
                let deciding_value = *operator == "or";
                let mut are_both_known = true;
                for side in [left, right] {
                    match self.evaluate_bool(side, context)? {
                        Some(truth) if truth == deciding_value => return Ok(Some(Bool(truth))),
                        Some(_) => {}
                        None => are_both_known = false,
                    }
                }
                Ok(are_both_known.then_some(Bool(!deciding_value)))
            }
            ExpressionKind::Operation(operator, left, right) => {
                let left = self.evaluate_part(left, context)?;
                let right = self.evaluate_part(right, context)?;
                let (Some(left), Some(right)) = (left, right) else { return Ok(None) };

                let error = match left.apply(operator, &right) {
                    Ok(value) => return Ok(Some(value)),
                    Err(reason) => FormulaError::new(part.span.clone(), reason),
                };
                if let (Duration(_), Number(_)) | (Number(_), Duration(_)) = (left, right) {
                    return Err(error.with_help("write durations with a unit: 5s"));
                }
                Err(error)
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
}
