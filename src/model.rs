//! What a scenario can describe, and what can be measured of it.
//!
//! [`topologies`], [`detectors`], [`faults`] and [`latencies`] have one file for each kind, with
//! its keys and its behaviour. [`scenario`] combines them, and [`sweep`] varies a scenario.
//! [`logs`] turns real measurements into conditions. [`metrics`] and [`clients`] define what is
//! calculated from a finished run.
//!
//! It uses `engine` and `base`, but never starts a simulation. So reading and checking a scenario
//! is always quick.
//!
//! Keys and behaviour share a file on purpose. With a separate layer for settings, a new kind would
//! be spread over several places, and a key could be read without having an effect.

pub(crate) mod clients;
pub(crate) mod detectors;
pub(crate) mod faults;
pub(crate) mod latencies;
pub(crate) mod logs;
pub(crate) mod metrics;
pub(crate) mod scenario;
pub(crate) mod sweep;
pub(crate) mod topologies;
