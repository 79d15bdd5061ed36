//! Time, frequencies, and how numbers are written.

pub mod frequency;
pub mod numbers;
pub mod time;
