//! What a key can be, for error messages, the JSON schema and the manual.
//!
//! For example, a packet loss is a `Number` with the bounds 0 and 1. From that follow the error
//! "expected a number from 0 to 1", an example value, and the help "write loss = 0.05 for 5 %".

use std::fmt::{self, Display, Formatter};
use std::ops::{Bound, RangeBounds};

use super::declaration::TableDeclaration;
use super::document::ValueKind;

/// The type of a value.
#[derive(Clone, Debug)]
pub enum ValueType {
    /// A string.
    Text {
        /// What it is called, such as "text".
        noun: &'static str,
        /// A regular expression that it must match.
        pattern: Option<&'static str>,
    },
    /// A duration such as `"250ms"`, limited in seconds.
    Duration(Bounds),
    /// A rate such as `"6/m"`.
    Rate,
    /// A number.
    Number(Bounds),
    /// A whole number.
    Integer(Bounds),
    /// True or false.
    Boolean,
    /// One of these strings.
    OneOf(Vec<&'static str>),
    /// A list of two values.
    Pair(Box<ValueType>),
    /// A list whose length is within these bounds.
    List(Box<ValueType>, Bounds),
    /// A table.
    Table(fn() -> TableDeclaration),
    /// A table with keys chosen by the user, at least one.
    Map {
        /// A regular expression for the keys.
        pattern: &'static str,
        /// The type of the values.
        item: Box<ValueType>,
        /// How many keys there can be.
        size: Bounds,
    },
    /// A table from paths such as `network.loss` to values.
    Settings,
    /// Any of these types.
    AnyOf(Vec<ValueType>),
}

/// The lowest and the highest number.
pub(crate) type Bounds = (Bound<f64>, Bound<f64>);

/// Any number.
pub(crate) const UNBOUNDED: Bounds = (Bound::Unbounded, Bound::Unbounded);

/// Whether a number with these bounds can be written in percent. A number that can be at most 1
/// is taken to be a share, such as a probability.
pub(super) fn is_share((_, high): Bounds) -> bool {
    high == Bound::Included(1.0)
}

impl ValueType {
    /// Any string.
    pub const TEXT: ValueType = ValueType::Text { noun: "text", pattern: None };

    /// A list of at least `min` values of this type.
    pub fn list(self, min: u32) -> ValueType {
        ValueType::List(Box::new(self), (Bound::Included(f64::from(min)), Bound::Unbounded))
    }

    /// This type with other bounds for its numbers, or for the length of its list. An end that
    /// `new` leaves unbounded keeps its old bound.
    pub fn with_bounds(self, new: Bounds) -> ValueType {
        let (low, high) = new;
        let merged = |(own_low, own_high): Bounds| {
            let low = if low == Bound::Unbounded { own_low } else { low };
            let high = if high == Bound::Unbounded { own_high } else { high };
            (low, high)
        };
        match self {
            ValueType::Duration(bounds) => ValueType::Duration(merged(bounds)),
            ValueType::Number(bounds) => ValueType::Number(merged(bounds)),
            ValueType::Integer(bounds) => ValueType::Integer(merged(bounds)),
            ValueType::Pair(item) => ValueType::Pair(Box::new(item.with_bounds(new))),
            ValueType::List(item, bounds) => ValueType::List(item, merged(bounds)),
            ValueType::Map { pattern, item, size } => {
                ValueType::Map { pattern, item, size: merged(size) }
            }
            ValueType::AnyOf(types) => {
                ValueType::AnyOf(types.into_iter().map(|each| each.with_bounds(new)).collect())
            }
            other => other,
        }
    }

    /// The declaration of the table, or of the tables in the list.
    pub fn table(&self) -> Option<TableDeclaration> {
        match self {
            ValueType::Table(declaration) => Some(declaration()),
            ValueType::List(item, _) | ValueType::Pair(item) => item.table(),
            ValueType::AnyOf(types) => types.iter().find_map(ValueType::table),
            _ => None,
        }
    }

    /// What to write instead of `found`, if it is clear what was meant. `prefix` stands before each
    /// value, as in `timeout = `.
    pub(super) fn correction(&self, prefix: &str, found: &ValueKind) -> Option<String> {
        Some(match (self, found) {
            (ValueType::Duration(_), ValueKind::Integer(Some(number @ 1..))) => {
                format!("write {prefix}\"{number}s\" or {prefix}\"{number}ms\"")
            }
            (ValueType::Rate, ValueKind::Integer(Some(number @ 1..))) => {
                format!("write {prefix}\"{number}/s\" or {prefix}\"{number}/m\"")
            }
            (ValueType::Number(bounds), ValueKind::Integer(Some(percent @ 2..=100)))
                if is_share(*bounds) =>
            {
                format!("write {prefix}{} for {percent} %", *percent as f64 / 100.0)
            }
            (ValueType::Number(bounds), ValueKind::Float(percent @ 2.0..=100.0))
                if is_share(*bounds) =>
            {
                format!("write {prefix}{} for {percent} %", percent / 100.0)
            }
            // A number in quotes, perhaps with a unit: `"3"`, `"50ppm"` or `"2x"`.
            (ValueType::Number(bounds), _) => {
                let number = ["", "ppm", "x"].iter().find_map(|unit| found.number_with_unit(unit));
                format!("write {prefix}{}", number.filter(|number| bounds.contains(number))?)
            }
            (ValueType::Boolean, _) => {
                format!("write {prefix}true or {prefix}false, without quotes")
            }
            _ => return None,
        })
    }

    /// A value of this type as TOML, to show its form. It need not be valid: it ignores patterns,
    /// and a list always has one item. Numbers are arbitrary round ones, within the bounds if
    /// possible.
    pub(super) fn example(&self) -> String {
        match self {
            ValueType::Text { noun, .. } => format!("\"{noun}\""),
            ValueType::Duration(bounds) => format!("\"{}s\"", first_within(bounds, &[2.0, 0.5])),
            ValueType::Rate => "\"100/s\"".to_owned(),
            ValueType::Number(bounds) => first_within(bounds, &[0.1, 2.0]).to_string(),
            ValueType::Integer(bounds) => first_within(bounds, &[3.0, 1.0, 1000.0]).to_string(),
            ValueType::Boolean => "true".to_owned(),
            ValueType::OneOf(words) => format!("\"{}\"", words[0]),
            ValueType::Pair(item) => format!("[{0}, {0}]", item.example()),
            ValueType::List(item, _) => format!("[{}]", item.example()),
            ValueType::Table(declaration) => declaration().example(),
            ValueType::Map { item, .. } => format!("{{ name = {} }}", item.example()),
            ValueType::Settings => "{ interval = [\"1s\", \"2s\"] }".to_owned(),
            ValueType::AnyOf(types) => types[0].example(),
        }
    }

    /// Its name in the plural.
    fn plural(&self) -> String {
        match self {
            ValueType::Text { noun, .. } => format!("{noun}s"),
            ValueType::Duration(_) => "durations".to_owned(),
            ValueType::Number(_) | ValueType::Integer(_) => "numbers".to_owned(),
            ValueType::Table(_) => "tables".to_owned(),
            _ => "values".to_owned(),
        }
    }
}

/// The first of these numbers that is within the bounds, or the very first if none is.
fn first_within(bounds: &Bounds, numbers: &[f64]) -> f64 {
    numbers.iter().copied().find(|number| bounds.contains(number)).unwrap_or(numbers[0])
}

/// Sentences do not list more words than this.
pub(super) const MAX_LISTED_WORDS: usize = 12;

impl Display for ValueType {
    /// Writes the type as in "expected a number from 0 to 1".
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            ValueType::Text { noun, .. } => write!(f, "a {noun}"),
            ValueType::Duration(bounds) => write_with_bounds(f, "a duration", *bounds),
            ValueType::Rate => f.write_str("a rate"),
            ValueType::Number(bounds) => write_with_bounds(f, "a number", *bounds),
            ValueType::Integer(bounds) => write_with_bounds(f, "a whole number", *bounds),
            ValueType::Boolean => f.write_str("true or false"),
            ValueType::OneOf(words) if words.len() > MAX_LISTED_WORDS => {
                write!(f, "one of {} words", words.len())
            }
            ValueType::OneOf(words) => write!(f, "\"{}\"", words.join("\" or \"")),
            ValueType::Pair(item) => write!(f, "two {}", item.plural()),
            ValueType::List(item, (_, Bound::Included(max))) => {
                write!(f, "a list of up to {max} {}", item.plural())
            }
            ValueType::List(item, _) => write!(f, "a list of {}", item.plural()),
            ValueType::Table(_) | ValueType::Map { .. } | ValueType::Settings => {
                f.write_str("a table")
            }
            ValueType::AnyOf(types) => {
                let types: Vec<String> = types.iter().map(ValueType::to_string).collect();
                f.write_str(&types.join(" or "))
            }
        }
    }
}

/// Writes "a number from 0 to 1".
fn write_with_bounds(f: &mut Formatter<'_>, noun: &str, (low, high): Bounds) -> fmt::Result {
    f.write_str(noun)?;
    match low {
        Bound::Included(low) => write!(f, " from {low}")?,
        Bound::Excluded(low) => write!(f, " above {low}")?,
        Bound::Unbounded => {}
    }
    match (low, high) {
        (Bound::Included(_), Bound::Included(high)) => write!(f, " to {high}"),
        (Bound::Excluded(_), Bound::Included(high)) => write!(f, " and up to {high}"),
        (_, Bound::Included(high)) => write!(f, " up to {high}"),
        (Bound::Unbounded, Bound::Excluded(high)) => write!(f, " below {high}"),
        (_, Bound::Excluded(high)) => write!(f, " and below {high}"),
        (_, Bound::Unbounded) => Ok(()),
    }
}
