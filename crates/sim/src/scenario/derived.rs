//! What follows from the settings without a simulation: timeouts, messages, the effects of faults,
//! and warnings.
//!
//! A question to a valid `Scenario` belongs here if its answer takes several tables or a longer
//! calculation. Most of these modules add methods to `Scenario`.

pub(super) mod bursts;
mod faults;
mod messages;
pub(super) mod other_timeouts;
pub(super) mod steady_state;
pub(super) mod time_scale;
pub(super) mod timeout_keys;
mod unused_links;
mod warnings;
