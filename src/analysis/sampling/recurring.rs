//! The faults of a scenario that occur again and again, from a distribution or from a log.
//!
//! The occurrences of a fault are ordered by their size. The *tail* of one is the share of those
//! that are larger.

use super::trials::{Injection, Trials, one_by_one};
use crate::base::units::numbers::sort_by_number;
use crate::engine::protocol::cluster::Cluster;
use crate::engine::protocol::{FaultEffect, FaultTarget, Latency};
use crate::engine::rng::RandomStreams;
use crate::model::faults::FaultConfig;
use crate::model::faults::replay::{Replay, ReplayEvent};
use crate::model::latencies::LatencyDistribution;

/// A fault at the targets of one role.
pub(super) struct Recurring {
    /// Its position in the scenario.
    pub position: usize,
    /// The targets of one item are affected together.
    pub targets: Vec<Vec<FaultTarget>>,
    /// The mean time after which it returns to the same targets.
    pub period: f64,
    pub occurrences: Occurrences,
}

#[derive(Clone)]
pub(super) enum Occurrences {
    Drawn {
        effect: FaultEffect,
        lengths: LatencyDistribution,
    },
    /// The series of a log whose largest events are of one kind, the largest series first.
    Logged(Vec<Series>),
}

/// Events of a log that follow each other closely. A flapping link is worse than chance.
#[derive(Clone)]
pub(super) struct Series {
    pub events: Vec<ReplayEvent>,
    pub size: f64,
}

impl Trials<'_> {
    /// Faults that occur only once are left out, and so are crashes at fixed times.
    pub(super) fn recurring_faults(&self) -> Vec<Recurring> {
        let (cluster, seed) = (self.scenario.cluster(), self.scenario.seed);
        let mut all = Vec::new();
        for (position, fault) in self.scenario.faults.iter().enumerate() {
            if let FaultConfig::Replay(log) = fault {
                let nodes = one_by_one(log.nodes(cluster, RandomStreams::new(seed, 0)));
                let mut series = self.series_of(log);
                sort_by_number(&mut series, |one| -one.size);
                series.sort_by_key(|one| one.largest().kind.word());
                for of_kind in
                    series.chunk_by(|one, other| one.largest().kind == other.largest().kind)
                {
                    all.push(Recurring {
                        position,
                        targets: nodes.clone(),
                        period: log.period.seconds() / of_kind.len() as f64,
                        occurrences: Occurrences::Logged(of_kind.to_vec()),
                    });
                }
            } else if let Some(one) = fault.recurrence(cluster, seed) {
                let occurrences = Occurrences::Drawn { effect: one.effect, lengths: one.lengths };
                for targets in self.by_role(&one.targets) {
                    all.push(Recurring {
                        position,
                        targets,
                        period: one.period.seconds(),
                        occurrences: occurrences.clone(),
                    });
                }
            }
        }
        all.retain(|fault| !fault.targets.is_empty());
        all
    }

    /// Divides a log where it is quiet for longer than the timeout. Parts that are too long for a
    /// trial are divided at their longest quiet time.
    fn series_of(&self, log: &Replay) -> Vec<Series> {
        let mut events = log.events.clone();
        events.sort_by_key(|event| event.at);

        let (mut series, mut undivided) = (Vec::new(), vec![&events[..]]);
        while let Some(part @ [first, ..]) = undivided.pop() {
            let (mut end, mut quiet, mut cut) = (first.end(), 0.0, 0);
            for (position, event) in part.iter().enumerate() {
                if event.at.seconds() - end > quiet {
                    (quiet, cut) = (event.at.seconds() - end, position);
                }
                end = end.max(event.end());
            }

            if quiet > self.scale.timeout
                || cut > 0 && end - first.at.seconds() > self.longest_fault()
            {
                undivided.extend([&part[cut..], &part[..cut]]);
            } else {
                // Several events are worse than one of them, but not as bad as their sum.
                let size = part.iter().map(size_of).fold(0.0, libm::hypot);
                series.push(Series { events: part.to_vec(), size });
            }
        }
        series
    }
}

impl Series {
    pub(super) fn largest(&self) -> &ReplayEvent {
        let largest =
            self.events.iter().max_by(|one, other| size_of(one).total_cmp(&size_of(other)));
        largest.expect("a series has events")
    }
}

/// The seconds of heartbeats that an event holds up.
fn size_of(event: &ReplayEvent) -> f64 {
    event.length() * event.loss.unwrap_or(1.0)
}

impl Recurring {
    /// How often it occurs in the cluster.
    pub(super) fn rate(&self) -> f64 {
        self.targets.len() as f64 / self.period
    }

    pub(super) fn size_at(&self, tail: f64) -> f64 {
        match &self.occurrences {
            Occurrences::Drawn { lengths, .. } => lengths.quantile(1.0 - tail.max(f64::EPSILON)),
            Occurrences::Logged(all) => series_at(all, tail).size,
        }
    }

    pub(super) fn tail_of(&self, size: f64) -> f64 {
        match &self.occurrences {
            Occurrences::Drawn { lengths, .. } => lengths.tail(size),
            Occurrences::Logged(all) => {
                all.partition_point(|series| series.size > size) as f64 / all.len() as f64
            }
        }
    }

    /// What the occurrence with this tail does to some targets, from time zero on.
    pub(super) fn injections(
        &self,
        tail: f64,
        targets: &[FaultTarget],
        cluster: Cluster,
    ) -> Vec<Injection> {
        match &self.occurrences {
            Occurrences::Drawn { effect, .. } => {
                let length = self.size_at(tail);
                targets
                    .iter()
                    .map(|target| Injection {
                        during: 0.0..length,
                        target: *target,
                        effect: effect.clone(),
                    })
                    .collect()
            }
            Occurrences::Logged(all) => {
                let [FaultTarget::Node(node)] = *targets else {
                    unreachable!("a log belongs to a node")
                };
                let events = &series_at(all, tail).events;
                let start = events[0].at.seconds();
                let injection = |event: &ReplayEvent| {
                    let (target, effect) = event.effect_on(node, cluster);
                    Injection {
                        during: event.at.seconds() - start..event.end() - start,
                        target,
                        effect,
                    }
                };
                events.iter().map(injection).collect()
            }
        }
    }
}

pub(super) fn series_at(all: &[Series], tail: f64) -> &Series {
    &all[((tail * all.len() as f64) as usize).min(all.len() - 1)]
}
