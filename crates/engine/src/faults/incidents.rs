//! How often a random fault occurs and how long it lasts, calculated from its settings alone.
//!
//! An *incident* is one occurrence of a fault. Their number or length can differ from run to run. For
//! example, a monitor pauses about once an hour, usually for a second, but rarely for a minute.
//! One long pause gets every node declared dead, yet ten runs may contain none.
//!
//! The 95 % confidence intervals must allow for that. So `scenario/derived/bursts.rs` in the crate
//! `sim` calls [`Incidents::of`] for each fault, asks which share of the incidents is long enough
//! to do harm, and estimates how many false positives one of them can cause. The event loop does
//! not use this.

use std::ops::Range;

use hbsim_base::logs::ReplayKind;
use hbsim_base::units::Span;

use super::{Degrade, FaultConfig, Replay, Target, all_nodes};
use crate::latencies::LatencyDistribution;
use crate::protocol::{Cluster, Latency, NodeRole};

/// Unless a fault says how much it loses and delays, it is taken to silence its nodes.
const TOTAL_LOSS: f64 = 1.0;

/// Occurrences of a fault that are alike, such as the pauses of all monitors.
#[derive(Clone)]
pub struct Incidents {
    /// The nodes of a typical incident; only their number and their roles are meaningful. If the
    /// fault hits each node on its own, the first node of a role stands for whichever one is hit.
    pub nodes: Vec<Range<u32>>,
    /// How many occur in a second, in the whole cluster.
    pub per_s: f64,
    /// The share of the messages of these nodes that are lost meanwhile.
    pub loss: f64,
    /// The other messages take this many times as long.
    pub latency_factor: f64,
    /// And then they take this much longer.
    pub added_latency: Span,
    /// For how many seconds the silence can go on after the fault.
    pub aftermath_s: f64,
    /// Whether their number or their length differs from run to run.
    pub is_random: bool,
    length: LatencyDistribution,
}

impl Incidents {
    /// The incidents of a fault in runs of this duration.
    pub fn of(fault: &FaultConfig, cluster: Cluster, run_duration: Span) -> Vec<Incidents> {
        let timing = match (fault, fault.timing()) {
            (FaultConfig::Replay(log), _) => return incidents_in_log(log, cluster),
            // These do not keep a node from sending and reading.
            (FaultConfig::Surge(_) | FaultConfig::ClockDrift(_) | FaultConfig::Join(_), _)
            | (_, None) => return Vec::new(),
            (_, Some(timing)) => timing,
        };

        // A fault without an end counts as lasting for the whole run, and one that does not repeat
        // occurs once in each run.
        let length = timing.duration().unwrap_or(LatencyDistribution::constant(run_duration));
        let mut incidents = Incidents {
            is_random: timing.is_random() || length.quantile(0.0) < length.quantile(1.0),
            ..Incidents::of_silence(length, timing.period().unwrap_or(run_duration))
        };
        if let FaultConfig::Degrade(Degrade { loss, latency_factor, added_latency, .. }) = *fault {
            incidents = Incidents { loss, latency_factor, added_latency, ..incidents };
        }
        if let FaultConfig::Slow(slow) = fault {
            // The node finishes its last slow message, which may be one of the slowest.
            const NEARLY_ALL: f64 = 0.99;
            incidents.aftermath_s = slow.added_delay.distribution().quantile(NEARLY_ALL);
        }

        match fault.nodes_hit_separately() {
            Some(target) => incidents.by_role(target, cluster),
            None => vec![Incidents { nodes: nodes_hit_together(fault, cluster), ..incidents }],
        }
    }

    /// A silence in each period, still without its nodes.
    pub(super) fn of_silence(length: LatencyDistribution, period: Span) -> Incidents {
        Incidents {
            nodes: Vec::new(),
            per_s: 1.0 / period.seconds(),
            loss: TOTAL_LOSS,
            latency_factor: 1.0,
            added_latency: Span::ZERO,
            aftermath_s: 0.0,
            is_random: true,
            length,
        }
    }

    /// Gives each node of the target these incidents. There is one entry for each of their roles.
    pub(super) fn by_role(&self, target: &Target, cluster: Cluster) -> Vec<Incidents> {
        let mut incidents = Vec::new();
        for role in NodeRole::ALL {
            let count =
                cluster.count_in(&target.candidates(cluster), role).min(target.size(&cluster));
            if count > 0 {
                let stand_in = cluster.range(role).start;
                incidents.push(Incidents {
                    nodes: std::iter::once(stand_in..stand_in + 1).collect(),
                    per_s: f64::from(count) * self.per_s,
                    ..self.clone()
                });
            }
        }
        incidents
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
    let mut incidents = Vec::new();
    for event in &log.events {
        let loss = match event.kind {
            ReplayKind::Outage | ReplayKind::Pause => TOTAL_LOSS,
            ReplayKind::Loss | ReplayKind::Latency => event.loss.unwrap_or_default(),
        };
        let of_one_node = Incidents {
            loss,
            added_latency: event.latency.unwrap_or_default(),
            // With a fixed offset, all runs replay the same events.
            is_random: log.offset.is_none(),
            ..Incidents::of_silence(LatencyDistribution::constant(event.r#for), log.period)
        };
        incidents.extend(of_one_node.by_role(&log.nodes, cluster));
    }
    incidents
}
