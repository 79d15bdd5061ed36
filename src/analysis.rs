//! Many runs, and what follows from them.

pub(crate) mod cost;
pub(crate) mod runner;
pub(crate) mod sampling;
pub(crate) mod single_run;
pub(crate) mod theory;
pub(crate) mod tuning;
