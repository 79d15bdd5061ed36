//! The occurrences of a fault that differ from run to run. A single one can get many living nodes
//! declared dead, so the 95 % intervals must allow for such an incident even if no run had one.

use std::ops::Range;

use hbsim_base::logs::ReplayKind;
use hbsim_base::units::Span;

use super::{Degrade, FaultConfig, Replay, Target};
use crate::latencies::LatencyDistribution;
use crate::protocol::{Cluster, Latency, NodeRole};

/// Random occurrences of a fault that are alike, such as the pauses of all monitors.
pub struct Incidents {
    /// The nodes that one incident hits.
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
    pub fn of(fault: &FaultConfig, cluster: Cluster, duration: Span) -> Vec<Incidents> {
        let loss = match fault {
            FaultConfig::Replay(log) => return incidents_in_log(log, cluster),
            FaultConfig::Degrade(degrade) => degrade.loss,
            FaultConfig::Crash(_) | FaultConfig::Pause(_) | FaultConfig::Partition(_) => 1.0,
            _ => return Vec::new(),
        };

        let Some(timing) = fault.disturbance_timing().or(fault.failure_timing()) else {
            return Vec::new();
        };
        let length = timing.duration().unwrap_or(LatencyDistribution::constant(duration));
        let has_fixed_length = length.quantile(0.0) == length.quantile(1.0);
        if !timing.is_random() && has_fixed_length {
            return Vec::new();
        }

        let period = timing.period().unwrap_or(duration);
        let nodes = match (fault, fault.target()) {
            (_, Some(target)) if !fault.hits_all_at_once() => {
                return by_role(target, cluster, period, loss, &length);
            }
            (_, Some(target)) => target.candidates(cluster),
            (FaultConfig::Degrade(Degrade { links: Some(links), .. }), None) => links.from.ranges(),
            // Each group of a partition can lose the others.
            (_, None) => std::iter::once(0..cluster.nodes()).collect(),
        };
        vec![Incidents { nodes, per_s: 1.0 / period.seconds(), loss, length }]
    }

    /// The share of the incidents that last longer than so many seconds.
    pub fn share_longer_than(&self, seconds: f64) -> f64 {
        self.length.tail(seconds)
    }

    /// By how much the longer incidents exceed `seconds` on average, within a run of this duration.
    pub fn mean_excess(&self, seconds: f64, duration: Span) -> f64 {
        let excess = self.length.capped_mean(duration.seconds()) - self.length.capped_mean(seconds);
        (excess / self.share_longer_than(seconds)).clamp(0.0, duration.seconds())
    }
}

fn incidents_in_log(log: &Replay, cluster: Cluster) -> Vec<Incidents> {
    // With a fixed offset, all runs replay the same events.
    if log.offset.is_some() {
        return Vec::new();
    }

    let mut incidents = Vec::new();
    for event in &log.events {
        let loss = match event.kind {
            ReplayKind::Outage | ReplayKind::Pause => 1.0,
            ReplayKind::Loss | ReplayKind::Latency => event.loss.unwrap_or_default(),
        };
        let length = LatencyDistribution::constant(event.r#for);
        incidents.extend(by_role(&log.nodes, cluster, log.period, loss, &length));
    }
    incidents
}

/// The incidents of a fault that hits each of its nodes on its own, once in each period. There is
/// one entry for each role that has such nodes.
fn by_role(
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
            // The first node of the role stands for whichever one is hit.
            let example = cluster.range(role).start;
            incidents.push(Incidents {
                nodes: std::iter::once(example..example + 1).collect(),
                per_s: f64::from(count) / period.seconds(),
                loss,
                length: length.clone(),
            });
        }
    }
    incidents
}
