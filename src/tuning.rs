//! Finds the interval and the timeout that meet goals with the fewest messages.
//!
//! False positives are far too rare to count, so they are calculated: `disturbances` lists what can silence a living
//! node, `watch` calculates how often that misleads one observer, and `false_positives` adds up the cluster.
//! `detection` calculates or simulates the detection time. `settings` lists the values to try, and `search` chooses.

mod detection;
mod disturbances;
mod false_positives;
mod goals;
mod replay;
mod search;
mod settings;
#[cfg(test)]
mod tests;
mod watch;

pub(crate) use false_positives::false_positives_per_day;
pub use goals::Bounds;
pub use goals::DetectionGoal;
pub use goals::FalsePositivesGoal;
pub(crate) use goals::Goals;
pub(crate) use search::{Candidate, Tuner, Tuning};
pub(crate) use settings::{Setting, Settings};
