//! Times for simcore, which uses seconds as floats.

use crate::random::SECOND;

pub use crate::random::in_seconds;

/// Rounds to the nearest nanosecond.
pub fn in_nanoseconds(seconds: f64) -> u64 {
    (seconds * SECOND as f64 + 0.5) as u64
}
