//! `hbsim tune`: reviews an interval and a timeout, and changes them as little as the goals require.
//!
//! - A [`question`] has the settings that may be tried, with their [`restrictions`], and the
//!   [`goals`].
//! - [`trials`] are short runs with one [`node_fault`] each, on all cores. They make the
//!   table of faults: how soon each fault is detected, and up to which length it does no harm.
//! - A [`review`] compares that table with the goals, and [`recommendation`] searches along
//!   [`lines`] of settings for one that meets them.
//! - [`count`] has the false positives of the chosen setting, and [`cascade`] tries what one of them
//!   does to the other nodes. [`curves`] has further trials for the charts.
//! - [`answer`] puts all that into words.
//!
//! This folder is a leaf: only `commands/tune.rs` imports it, so no other command depends on it.
//! Its method is frozen. A rare scenario in which the trials miss some harm is a known limit, and no
//! reason for a new rule. `docs/internals/tuning.md` explains the method. Times are in seconds.

mod answer;
mod cascade;
mod count;
mod curves;
mod goals;
mod independence;
mod lines;
mod node_fault;
mod question;
mod recommendation;
mod restrictions;
mod review;
mod stalls;
mod trials;

pub(crate) use count::FollowUpSweep;
pub(crate) use curves::{harm_curves, other_timeouts};
pub(crate) use goals::Goals;
pub use goals::{DetectionGoal, MessagesGoal, SurvivalGoal};
pub(crate) use question::Question;
pub(crate) use review::Steps;
