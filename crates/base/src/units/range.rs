//! Ranges whose ends have names.

use serde::{Serialize, Serializer};

/// The values from `min` to `max`. Files contain it as `[min, max]`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MinMax<T = f64> {
    /// The lowest value.
    pub min: T,
    /// The highest value.
    pub max: T,
}

impl<T: Serialize> Serialize for MinMax<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        [&self.min, &self.max].serialize(serializer)
    }
}

/// A period of time, by default in seconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimeRange<T = f64> {
    /// Its start.
    pub from: T,
    /// Its end.
    pub until: T,
}
