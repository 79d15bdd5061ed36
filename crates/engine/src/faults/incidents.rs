//! How often a random fault occurs and how long it lasts, calculated from its settings alone.
//!
//! An *incident* is one occurrence of a fault whose number or length differs from run to run. For
//! example, a monitor pauses about once an hour, usually for a second, but rarely for a minute.
//! One long pause gets every node declared dead, yet ten runs may contain none.
//!
//! The 95 % intervals must allow for that. So `scenario/bursts.rs` in the crate `sim` calls
//! [`Incidents::of`] for each fault, asks which share of the incidents is long enough to do harm,
//! and estimates how many false positives one of them can cause. The event loop does not use this.

use std::ops::Range;

use hbsim_base::logs::ReplayKind;
use hbsim_base::units::Span;

use super::{Degrade, FaultConfig, Replay, Target, all_nodes};
use crate::latencies::LatencyDistribution;
use crate::protocol::{Cluster, Latency, NodeRole};

/// Nobody hears from a node that has crashed, is paused or is cut off.
const TOTAL_LOSS: f64 = 1.0;

/// Random occurrences of a fault that are alike, such as the pauses of all monitors.
pub struct Incidents {
    /// The nodes of a typical incident; only their number and their roles are meaningful. If the
    /// fault hits each node on its own, the first node of a role stands for whichever one is hit.
    pub nodes: Vec<Range<u32>>,
    /// How many occur in a second, in the whole cluster.
    pub per_s: f64,
    /// The share of the messages of these nodes that are lost meanwhile.
    pub loss: f64,
    length: LatencyDistribution,
}

impl Incidents {
    /// The incidents of a fault in runs of this duration.
    ///
    /// There are none if the fault occurs equally often and equally long in every run. Faults such
    /// as `slow` and `surge` have none either, because their length does not tell what they do.
    pub fn of(fault: &FaultConfig, cluster: Cluster, run_duration: Span) -> Vec<Incidents> {
        let loss = match fault {
            FaultConfig::Replay(log) => return incidents_in_log(log, cluster),
            FaultConfig::Degrade(degrade) => degrade.loss,
            FaultConfig::Crash(_) | FaultConfig::Pause(_) | FaultConfig::Partition(_) => TOTAL_LOSS,
            _ => return Vec::new(),
        };

        let Some(timing) = fault.timing() else {
            return Vec::new();
        };
        // A fault without an end counts as lasting for the whole run.
        let length = timing.duration().unwrap_or(LatencyDistribution::constant(run_duration));
        let has_fixed_length = length.quantile(0.0) == length.quantile(1.0);
        if !timing.is_random() && has_fixed_length {
            return Vec::new();
        }

        // A fault that does not repeat occurs once in each run.
        let period = timing.period().unwrap_or(run_duration);
        if let Some(target) = fault.nodes_hit_separately() {
            return incidents_by_role(target, cluster, period, loss, &length);
        }

        let nodes = nodes_hit_together(fault, cluster);
        vec![Incidents { nodes, per_s: 1.0 / period.seconds(), loss, length }]
    }

    /// The share of the incidents that last longer than so many seconds.
    pub fn share_longer_than(&self, seconds: f64) -> f64 {
        self.length.tail(seconds)
    }

    /// By how much the longer incidents exceed `seconds` on average, within a run of this duration.
    pub fn mean_excess(&self, seconds: f64, run_duration: Span) -> f64 {
        // The two means differ by the mean excess of all incidents, where short ones count as 0.
        let excess =
            self.length.capped_mean(run_duration.seconds()) - self.length.capped_mean(seconds);
        (excess / self.share_longer_than(seconds)).clamp(0.0, run_duration.seconds())
    }
}

/// The nodes of a fault that hits all of them at the same time.
fn nodes_hit_together(fault: &FaultConfig, cluster: Cluster) -> Vec<Range<u32>> {
    if let Some(target) = fault.target() {
        target.candidates(cluster)
    } else if let FaultConfig::Degrade(Degrade { links: Some(links), .. }) = fault {
        links.from.ranges()
    } else {
        // In a partition between groups, each group can lose the others.
        all_nodes(cluster)
    }
}

/// Each event of a replayed log is an incident of a fixed length, which recurs with the log.
fn incidents_in_log(log: &Replay, cluster: Cluster) -> Vec<Incidents> {
    // With a fixed offset, all runs replay the same events.
    if log.offset.is_some() {
        return Vec::new();
    }

    let mut incidents = Vec::new();
    for event in &log.events {
        let loss = match event.kind {
            ReplayKind::Outage | ReplayKind::Pause => TOTAL_LOSS,
            ReplayKind::Loss | ReplayKind::Latency => event.loss.unwrap_or_default(),
        };
        let length = LatencyDistribution::constant(event.r#for);
        incidents.extend(incidents_by_role(&log.nodes, cluster, log.period, loss, &length));
    }
    incidents
}

/// The incidents of a fault that hits each of its nodes on its own, once in each period. There is
/// one entry for each role that has such nodes.
fn incidents_by_role(
    target: &Target,
    cluster: Cluster,
    period: Span,
    loss: f64,
    length: &LatencyDistribution,
) -> Vec<Incidents> {
    let mut incidents = Vec::new();
    for role in NodeRole::ALL {
        let count = cluster.count_in(&target.candidates(cluster), role).min(target.size(&cluster));
        if count > 0 {
            let stand_in = cluster.range(role).start;
            incidents.push(Incidents {
                nodes: std::iter::once(stand_in..stand_in + 1).collect(),
                per_s: f64::from(count) / period.seconds(),
                loss,
                length: length.clone(),
            });
        }
    }
    incidents
}
