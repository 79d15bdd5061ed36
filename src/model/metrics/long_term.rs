//! The results of fault sampling.

use serde::{Deserialize, Serialize};

use crate::base::statistics::Bounds;

/// How fast a count grows in the whole cluster, in a time that is long enough for all rare faults.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LongTermRate {
    /// The rate per second.
    pub per_s: Bounds,
    /// The part of it that comes from the formula for coincidences.
    pub calculated_per_s: f64,
    /// Its causes, the largest first.
    pub causes: Vec<RateCause>,
    /// About the most that one fault adds, among the main causes.
    pub at_once: f64,
    /// How many faults were simulated.
    pub faults: u64,
    /// The number of members of the cluster.
    pub members: u32,
}

/// A cause of a rate.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RateCause {
    /// Its name: `host updates`.
    pub name: String,
    /// Its share of the rate.
    pub share: f64,
}

/// The longest faults of one node that cause no false positive, in seconds. They are infinite if no length does.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Survival {
    pub pause: f64,
    pub outage: f64,
}

impl Survival {
    /// What is survived of both kinds.
    pub(crate) fn shorter(self) -> f64 {
        self.pause.min(self.outage)
    }
}

impl LongTermRate {
    /// The rate of the cluster in this many days.
    pub(crate) fn in_days(&self, days: f64) -> Bounds {
        self.per_s.times(days * 86_400.0)
    }
}
