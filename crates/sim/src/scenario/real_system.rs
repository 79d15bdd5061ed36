//! The real system that a preset stands for.

pub(super) mod not_simulated;
pub(super) mod parameters;
pub(super) mod samples;
