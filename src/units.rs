//! Time, frequencies, ranges, and how numbers are written.

pub mod frequency;
pub mod numbers;
pub mod range;
pub mod time;
