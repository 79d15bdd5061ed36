//! Reviews an interval and a timeout, and changes them as little as the goals require.
//!
//! `settings` lists the values to try, `assessment` has them simulated, and `search` chooses.
//! `detection` measures the detection time in a `failure_experiment`. `cascade` tries what a false
//! positive does to the chosen setting.

mod assessment;
mod cascade;
mod detection;
mod failure_experiment;
mod goals;
mod search;
mod settings;
#[cfg(test)]
mod tests;

pub(crate) use assessment::{Candidate, Evaluator, Risks};
pub(crate) use cascade::CascadeRisk;
pub(super) use failure_experiment::FailureExperiment;
pub use goals::{DetectionGoal, FalsePositivesGoal, MessagesGoal, SurvivalGoal};
pub(crate) use goals::{GoalKind, Goals, Margin};
pub(crate) use search::{Advice, Tuning, tune};
pub(crate) use settings::{Setting, Settings};
