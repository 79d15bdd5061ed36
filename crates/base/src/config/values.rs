//! Reads the values of keys: durations, rates, numbers, words, lists.
//!
//! Each type that a key can have implements [`FromValue`]. For example, a field of the type
//! `Vec<Span>` accepts `["1s", "250ms"]`. For anything else, an error is reported through the
//! [`ValuePosition`], whose methods for errors return `None`.

use std::ops::{Bound, RangeBounds};

use serde::de::value::{Error, StrDeserializer};
use serde::de::{DeserializeOwned, Deserializer, Visitor};

use super::document::{Value, ValueKind};
use super::table_reader::ValuePosition;
use super::value_type::{Bounds, UNBOUNDED, ValueType, is_share};
use crate::error::printable;
use crate::units::frequency::Frequency;
use crate::units::{MinMax, Span};

/// A type that can be the value of a key. `Context` is what it needs to know about the rest of the
/// scenario.
pub trait FromValue<Context = ()>: Sized {
    /// What the value can be.
    fn value_type() -> ValueType;

    /// Reads the value, or reports an error and returns `None`.
    fn from_value(value: &Value, position: &ValuePosition<'_>, context: &Context) -> Option<Self>;

    /// Whether the value is within the bounds of its key.
    fn is_within(&self, _: Bounds) -> bool {
        true
    }
}

/// An enum whose variants are the possible words of a key, with the names that serde gives them.
pub trait Keyword: DeserializeOwned {}

/// The maximum of every count in a scenario: nodes, runs, misses.
pub const MAX_COUNT: u32 = 100_000_000;

impl<C> FromValue<C> for Span {
    fn value_type() -> ValueType {
        ValueType::Duration(UNBOUNDED)
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, _: &C) -> Option<Span> {
        match &value.kind {
            // The error quotes the text, so it is made safe to print first. No valid duration is
            // changed by that.
            ValueKind::Text(text) => match printable(text).parse() {
                Ok(span) => Some(span),
                Err(error) => position.report_invalid(value, error.to_string()),
            },
            _ => position.mismatch(value, ValueType::Duration(UNBOUNDED)),
        }
    }

    fn is_within(&self, bounds: Bounds) -> bool {
        bounds.contains(&self.seconds())
    }
}

impl<C> FromValue<C> for Frequency {
    fn value_type() -> ValueType {
        ValueType::Rate
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, _: &C) -> Option<Frequency> {
        match &value.kind {
            ValueKind::Text(text) => match printable(text).parse() {
                Ok(frequency) => Some(frequency),
                Err(reason) => position.report_invalid(value, reason),
            },
            _ => position.mismatch(value, ValueType::Rate),
        }
    }
}

impl<C> FromValue<C> for f64 {
    fn value_type() -> ValueType {
        ValueType::Number(UNBOUNDED)
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, _: &C) -> Option<f64> {
        match value.kind {
            ValueKind::Float(number) if number.is_finite() => Some(number),
            ValueKind::Integer(Some(number)) => Some(number as f64),
            ValueKind::Text(_) if is_share(position.bounds) && value.kind.as_share().is_some() => {
                value.kind.as_share()
            }
            _ => position.mismatch(value, ValueType::Number(UNBOUNDED)),
        }
    }

    fn is_within(&self, bounds: Bounds) -> bool {
        bounds.contains(self)
    }
}

impl<C> FromValue<C> for u32 {
    fn value_type() -> ValueType {
        ValueType::Integer((Bound::Included(0.0), Bound::Included(f64::from(MAX_COUNT))))
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, _: &C) -> Option<u32> {
        match value.kind {
            ValueKind::Integer(Some(number)) if (0..=i64::from(MAX_COUNT)).contains(&number) => {
                Some(number as u32)
            }
            _ => position.mismatch(value, <u32 as FromValue>::value_type()),
        }
    }

    fn is_within(&self, bounds: Bounds) -> bool {
        bounds.contains(&f64::from(*self))
    }
}

impl<C> FromValue<C> for u64 {
    fn value_type() -> ValueType {
        ValueType::Integer((Bound::Included(0.0), Bound::Unbounded))
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, _: &C) -> Option<u64> {
        match value.kind {
            ValueKind::Integer(Some(number @ 0..)) => Some(number as u64),
            _ => position.mismatch(value, <u64 as FromValue>::value_type()),
        }
    }

    fn is_within(&self, bounds: Bounds) -> bool {
        bounds.contains(&(*self as f64))
    }
}

impl<C> FromValue<C> for bool {
    fn value_type() -> ValueType {
        ValueType::Boolean
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, _: &C) -> Option<bool> {
        match value.kind {
            ValueKind::Bool(flag) => Some(flag),
            _ => position.mismatch(value, ValueType::Boolean),
        }
    }
}

impl<C> FromValue<C> for String {
    fn value_type() -> ValueType {
        ValueType::TEXT
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, _: &C) -> Option<String> {
        match &value.kind {
            // In a terminal, the carriage return of a Windows line break can overwrite its line.
            ValueKind::Text(text) => Some(text.replace('\r', "")),
            other => position.report_invalid(
                value,
                format!("expected a text in quotes, found {}", other.describe()),
            ),
        }
    }
}

impl<C, T: FromValue<C>> FromValue<C> for Option<T> {
    fn value_type() -> ValueType {
        T::value_type()
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, context: &C) -> Option<Option<T>> {
        T::from_value(value, position, context).map(Some)
    }

    fn is_within(&self, bounds: Bounds) -> bool {
        self.as_ref().is_none_or(|value| value.is_within(bounds))
    }
}

impl<C, T: FromValue<C>> FromValue<C> for Vec<T> {
    fn value_type() -> ValueType {
        T::value_type().list(0)
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, context: &C) -> Option<Vec<T>> {
        match &value.kind {
            ValueKind::List(items) => {
                // All items are read before the result is collected, so that every error is
                // reported.
                let of_items = &position.of_items();
                let values: Vec<_> =
                    items.iter().map(|item| T::from_value(item, of_items, context)).collect();
                values.into_iter().collect()
            }
            _ => position.mismatch(value, Self::value_type()),
        }
    }

    fn is_within(&self, bounds: Bounds) -> bool {
        bounds.contains(&(self.len() as f64))
    }
}

impl<C, T: FromValue<C>> FromValue<C> for MinMax<T> {
    fn value_type() -> ValueType {
        ValueType::Pair(Box::new(T::value_type()))
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, context: &C) -> Option<MinMax<T>> {
        match &value.kind {
            ValueKind::List(items) if items.len() == 2 => {
                let min = position.read(&items[0], context);
                let max = position.read(&items[1], context);
                Some(MinMax { min: min?, max: max? })
            }
            _ => position.mismatch(value, Self::value_type()),
        }
    }
}

impl<C, T: Keyword> FromValue<C> for T {
    fn value_type() -> ValueType {
        ValueType::OneOf(words::<T>().to_vec())
    }

    fn from_value(value: &Value, position: &ValuePosition<'_>, _: &C) -> Option<T> {
        let what = format!("a valid value of `{}`", position.key());
        let word = position.read_word(value, words::<T>(), &what, "")?;
        T::deserialize(StrDeserializer::<Error>::new(word)).ok()
    }
}

/// All words of an enum. Serde has no function that lists them, so this starts to deserialise the
/// enum, notes the names that serde offers, and ignores the failure that follows.
fn words<T: Keyword>() -> &'static [&'static str] {
    /// Serde passes the names of the variants to the deserializer, which remembers them.
    struct VariantNames(&'static [&'static str]);

    impl<'de> Deserializer<'de> for &mut VariantNames {
        type Error = Error;

        fn deserialize_enum<V: Visitor<'de>>(
            self,
            _: &'static str,
            names: &'static [&'static str],
            visitor: V,
        ) -> Result<V::Value, Error> {
            self.0 = names;
            self.deserialize_any(visitor)
        }

        fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
            Err(serde::de::Error::custom("there is no value"))
        }

        serde::forward_to_deserialize_any! {
            bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit
            unit_struct newtype_struct seq tuple tuple_struct map struct identifier ignored_any
        }
    }

    let mut names = VariantNames(&[]);
    let _ = T::deserialize(&mut names);
    names.0
}
