//! `hbsim tune`: shows what the user's settings, the defaults and their neighbours detect and survive.
//!
//! - A [`question`] has a scenario and the [`goals`].
//! - [`trials`] are short runs with one [`node_fault`] each, on all cores. They show how soon a
//!   fault is detected, and up to which length it does no harm.
//! - A [`review`] has these figures for one setting, as far as the [`evidence`] allows.
//! - If the user's setting misses a goal, [`recommendation`] makes a [`choice`] from a [`series`] of
//!   settings.
//! - [`count`] has the false positives of plain runs, and [`answer`] puts all that into words.
//!
//! This folder is a leaf: only `commands/tune.rs` imports it, so no other command depends on it.
//! It picks from one series, because varying each parameter alone would find odd settings, and miss
//! those in which several values must move together. Times are in seconds.

mod answer;
mod choice;
mod count;
mod evidence;
mod goals;
mod independence;
mod node_fault;
mod question;
mod recommendation;
mod review;
mod series;
mod trials;

pub(crate) use count::FollowUpSweep;
pub(crate) use goals::Goals;
pub use goals::{DetectionGoal, SurvivalGoal};
pub(crate) use question::Question;
pub(crate) use review::Steps;
