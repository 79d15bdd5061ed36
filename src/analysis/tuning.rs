//! Reviews an interval and a timeout, and changes them as little as the goals require.
//!
//! `settings` lists what can be tried along each `axis`. A `review` reads the table of faults of
//! one setting, and compares it with the `goals`. `recommendation` searches. `cascade` tries what
//! a false positive does to the chosen setting.

mod axis;
mod cascade;
mod count;
mod goals;
mod recommendation;
mod review;
mod settings;

pub(crate) use cascade::CascadeRisk;
pub(crate) use count::{Count, LongerCount};
pub use goals::{DetectionGoal, MessagesGoal, SurvivalGoal};
pub(crate) use goals::{GoalKind, Goals};
pub(crate) use recommendation::{Tuning, tune};
pub(crate) use review::{Breakdown, Review, Reviewer, Steps};
pub(crate) use settings::{Setting, Settings};
