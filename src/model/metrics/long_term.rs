//! The results of fault sampling.

use serde::{Deserialize, Serialize};

use super::RunRecord;
use crate::base::statistics::{self, Bounds, Interval, TAIL};
use crate::engine::protocol::{FaultEffect, PauseScope};

/// How fast a count grows in the whole cluster, in a time that is long enough for all rare faults.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LongTermRate {
    /// The rate per second.
    pub per_s: Bounds,
    /// Set if long runs of this many seconds had no coincidence. Rarer ones are not in the rate.
    pub no_coincidence_in_s: Option<f64>,
    /// Whether it includes rarer coincidences on one link after all, from likelihood ratios.
    pub has_weighted_losses: bool,
    /// Its causes, the largest first.
    pub causes: Vec<RateCause>,
    /// About the most that one fault adds, among the main causes.
    pub at_once: f64,
    /// How it was found.
    pub source: RateSource,
    /// The number of members of the cluster.
    pub members: u32,
}

/// How a rate was found.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RateSource {
    /// By fault sampling.
    Sampled {
        /// How many faults were simulated.
        faults: u64,
        /// Whether the runs of the scenario have no fault that the rate leaves out. Then they can
        /// show that it is too low.
        covers_runs: bool,
        /// Whether they can have every fault of the rate, with its whole effect. Then they can show
        /// that it is too high.
        is_covered_by_runs: bool,
    },
    /// The runs have counted false positives that contradict fault sampling.
    Counted,
}

/// A cause of a rate.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RateCause {
    /// Its name: `host updates`.
    pub name: String,
    /// Its share of the rate.
    pub share: f64,
}

/// What can happen to one node: the rows of a review.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum NodeFault {
    /// The process is gone, and its host refuses connections.
    Kill,
    /// Nothing answers.
    DeadMachine,
    /// The whole process is frozen.
    Pause,
    /// The application does no work, but the process runs.
    Stall,
    /// The node is cut off from all others.
    Outage,
    /// The process was killed, and its application starts again.
    Start,
}

impl NodeFault {
    pub(crate) const ALL: [NodeFault; 6] = [
        NodeFault::Kill,
        NodeFault::DeadMachine,
        NodeFault::Pause,
        NodeFault::Stall,
        NodeFault::Outage,
        NodeFault::Start,
    ];

    /// Whether it ends by itself, so that a node can survive it.
    pub(crate) fn is_temporary(self) -> bool {
        !matches!(self, NodeFault::Kill | NodeFault::DeadMachine)
    }

    pub(crate) fn effect(self) -> FaultEffect {
        match self {
            NodeFault::Kill | NodeFault::Start => FaultEffect::Crash { refuses_connections: true },
            NodeFault::DeadMachine => FaultEffect::Crash { refuses_connections: false },
            NodeFault::Pause => FaultEffect::pause(PauseScope::Process),
            NodeFault::Stall => FaultEffect::pause(PauseScope::Application),
            NodeFault::Outage => FaultEffect::outage(),
        }
    }
}

impl LongTermRate {
    /// The rate that the first run carries, unless the runs have refuted it. A plain run overrules
    /// every shortcut.
    pub(crate) fn of_runs(records: &[RunRecord]) -> Option<LongTermRate> {
        /// A cluster that is out of service for more of the time has fewer false positives for that
        /// reason.
        const NEGLIGIBLE_SHARE_LOST: f64 = 0.1;
        /// One false positive in a short run says little. So a count must be this unlikely to
        /// refute a rate.
        const BEYOND_DOUBT: f64 = 0.001;
        let sampled = records.first()?.long_term.as_deref()?;
        let (RateSource::Sampled { covers_runs, is_covered_by_runs, .. }, Some(counted)) =
            (sampled.source, sampled.counted_in(records, BEYOND_DOUBT))
        else {
            return Some(sampled.clone());
        };
        let is_in_service = records
            .iter()
            .all(|run| run.share_out_of_service(sampled.members) < NEGLIGIBLE_SHARE_LOST);
        let is_too_low = covers_runs && counted.low > sampled.per_s.high;
        let is_too_high = is_covered_by_runs && is_in_service && counted.high < sampled.per_s.low;
        let source = RateSource::Counted;
        Some(match is_too_low || is_too_high {
            true => LongTermRate {
                per_s: sampled.counted_in(records, TAIL)?,
                no_coincidence_in_s: None,
                causes: Vec::new(),
                source,
                ..*sampled
            },
            false => sampled.clone(),
        })
    }

    /// The false positives per second in these runs, with an interval that leaves out `tail` on
    /// each side. Those that one fault causes at once say no more than one.
    fn counted_in(&self, records: &[RunRecord], tail: f64) -> Option<Bounds> {
        let at_once = self.at_once.max(1.0);
        let bursts = |run: &RunRecord| {
            ((run.outcome.false_positives as f64 / at_once).ceil() as u64, run.counted_s)
        };
        let bursts: Vec<(u64, f64)> = records.iter().map(bursts).collect();
        let Interval { low, high } = statistics::expected_total_interval(&bursts, tail)?;
        let (count, time) = bursts
            .iter()
            .fold((0.0, 0.0), |(count, time), run| (count + run.0 as f64, time + run.1));
        let false_positives: u64 = records.iter().map(|run| run.outcome.false_positives).sum();
        let per_burst = if count == 0.0 { at_once } else { false_positives as f64 / count };
        Some(Bounds { low, value: count, high }.times(per_burst / time))
    }

    /// The rate of the cluster in this many days.
    pub(crate) fn in_days(&self, days: f64) -> Bounds {
        self.per_s.times(days * 86_400.0)
    }
}
