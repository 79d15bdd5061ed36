//! Time, frequencies, ranges, and how numbers are written.

pub(crate) mod frequency;
pub(crate) mod numbers;
pub(crate) mod range;
pub(crate) mod time;

pub use frequency::Frequency;
pub use numbers::{
    byte_rate, counted, exact_seconds, format_bytes, format_number, format_seconds,
    format_seconds_in_one_unit, how_often, how_often_at_most, percent, precise_number,
    rough_duration, round_with, short_duration, short_number, sort_by_number,
};
pub use range::{MinMax, TimeRange};
pub use time::{ParseSpanError, Span, Time};
