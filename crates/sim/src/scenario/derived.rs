//! What follows from the settings without a simulation: timeouts, messages, the effects of faults,
//! and warnings.
//!
//! A question to a valid `Scenario` belongs here if its answer takes several tables or a longer
//! calculation. Most of these modules add methods to `Scenario`.

pub(super) mod bursts;
pub(super) mod other_timeouts;
pub(super) mod steady_state;
pub(super) mod time_scale;
pub(super) mod timeout_keys;
pub(super) mod unused_links;
pub(super) mod warnings;
