//! Time, frequencies, ranges, and how numbers are written.

pub(crate) mod frequency;
pub(crate) mod numbers;
pub(crate) mod range;
pub(crate) mod time;

pub(crate) use range::MinMax;
pub(crate) use time::{Span, Time};
