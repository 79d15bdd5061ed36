//! What a fault does in the long term, whatever the duration of a run.

use std::ops::Range;

use super::{FaultConfig, FaultTiming, StartTimes, plan_all};
use crate::base::units::time::{Span, Time};
use crate::engine::protocol::cluster::Cluster;
use crate::engine::protocol::{FaultEffect, FaultEvent, FaultTarget, Latency};
use crate::engine::rng::RandomStreams;
use crate::model::latencies::LatencyDistribution;

/// The random nodes of this many runs stand for those of all.
const RUNS_FOR_TARGETS: u64 = 32;

/// A fault that occurs again and again.
pub(crate) struct Recurrence {
    pub effect: FaultEffect,
    /// The targets of each item are affected together, and independently of the others.
    pub targets: Vec<Vec<FaultTarget>>,
    /// The mean time after which it returns to the same targets.
    pub period: Span,
    pub lengths: LatencyDistribution,
}

impl FaultConfig {
    /// The timing of a fault that occurs again and again. Failures at fixed times are only
    /// examples.
    pub(crate) fn recurring_timing(&self) -> Option<&FaultTiming> {
        let of_failure = self
            .failure_timing()
            .filter(|timing| timing.is_random() && timing.duration().is_some());
        of_failure.or(self.disturbance_timing()).filter(|timing| timing.period().is_some())
    }

    /// The mean time after which it occurs again, also for a log.
    pub(crate) fn period(&self) -> Option<Span> {
        match self {
            FaultConfig::Replay(log) => Some(log.period),
            _ => self.recurring_timing()?.period(),
        }
    }

    /// The same, if it occurs at the same times in every run.
    pub(crate) fn fixed_period(&self) -> Option<Span> {
        match self {
            FaultConfig::Replay(log) => log.offset.and(Some(log.period)),
            _ => self
                .failure_timing()
                .or(self.disturbance_timing())
                .filter(|timing| !timing.is_random())?
                .period(),
        }
    }

    /// Whether a measured time contains it about as often as the long term does. All runs have
    /// fixed times in common, so more runs do not make up for a difference.
    pub(crate) fn is_typical_in(&self, measured: Range<Span>) -> bool {
        /// That is the usual precision of a rate.
        const TOLERANCE: f64 = 0.1;
        let length = (measured.end - measured.start).seconds();
        let starts =
            self.failure_timing().or(self.disturbance_timing()).map(FaultTiming::start_times);
        match (self, starts) {
            (FaultConfig::Replay(log), _) => {
                log.offset.is_none() || log.period.seconds() <= TOLERANCE * length
            }
            (_, Some(StartTimes::Scheduled { first, every: Some(every) })) => {
                let (first, every) =
                    (first.min.seconds().midpoint(first.max.seconds()), every.seconds());
                let before = |time: Span| ((time.seconds() - first) / every).ceil().max(0.0);
                ((before(measured.end) - before(measured.start)) * every / length - 1.0).abs()
                    <= TOLERANCE
            }
            _ => true,
        }
    }

    /// The same fault in the same phase, without the periods before its first start.
    pub(crate) fn in_first_period(&self) -> FaultConfig {
        let earlier =
            self.recurring_timing().and_then(|timing| self.with_timing(timing.in_first_period()));
        earlier.unwrap_or_else(|| self.clone())
    }

    /// `None` for logs, and for faults that do not recur.
    pub(crate) fn recurrence(&self, cluster: Cluster, seed: u64) -> Option<Recurrence> {
        let timing = self.recurring_timing()?;
        // `mtbf` is the time between the end of one and the start of the next.
        let length = timing
            .duration()
            .filter(|_| timing.is_random())
            .map_or(0.0, |lengths| lengths.quantile(0.5));
        let period = timing.period()? + Span::from_seconds(length);
        let first = self.with_timing(timing.only_first_start())?;
        let (mut effect, mut by_run): (_, Vec<Vec<Vec<FaultTarget>>>) = (None, Vec::new());
        for run in 0..RUNS_FOR_TARGETS {
            let (end, mut starts) = (Time::ZERO + timing.latest_start(), Vec::new());
            for (time, event) in
                plan_all(std::slice::from_ref(&first), &cluster, end, RandomStreams::new(seed, run))
            {
                if let FaultEvent::Begin { target, effect: its_effect, .. } = event {
                    effect.get_or_insert(its_effect);
                    starts.push((time, target));
                }
            }
            let have_own_times = timing.is_random() && !self.hits_all_at_once();
            let together = starts.chunk_by(|one, other| one.0 == other.0 && !have_own_times);
            by_run.push(
                together.map(|starts| starts.iter().map(|(_, target)| *target).collect()).collect(),
            );
        }
        // Each run chooses its own `random` nodes, and it can matter which: one of them may be the
        // leader.
        let has_same_nodes = |targets: &Vec<Vec<FaultTarget>>| {
            let (all, first) = (targets.concat(), by_run[0].concat());
            all.len() == first.len()
                && (all == first || all.iter().all(|target| first.contains(target)))
        };
        let runs = if by_run.iter().all(has_same_nodes) { 1 } else { by_run.len() };
        Some(Recurrence {
            effect: effect?,
            targets: by_run[..runs].concat(),
            period: period.times(runs as u64),
            lengths: timing.duration().unwrap_or(LatencyDistribution::constant(Span::LONGEST)),
        })
    }

    /// If it lasts for the whole measured time: the same fault for a run of any duration.
    pub(crate) fn as_permanent(&self, measured: Range<Span>) -> Option<FaultConfig> {
        self.disturbance_timing()
            .filter(|timing| timing.period().is_none() && !timing.is_one_off(measured))?;
        self.with_timing(FaultTiming::ALWAYS)
    }

    fn with_timing(&self, timing: FaultTiming) -> Option<FaultConfig> {
        let mut fault = self.clone();
        match &mut fault {
            FaultConfig::Crash(crash) => crash.schedule.timing = timing,
            FaultConfig::Hang(hang) => hang.schedule.timing = timing,
            FaultConfig::Leave(leave) => leave.schedule.timing = timing,
            FaultConfig::Pause(pause) => pause.schedule.timing = timing,
            FaultConfig::Slow(slow) => slow.schedule.timing = timing,
            FaultConfig::ClockDrift(drift) => drift.schedule.timing = timing,
            FaultConfig::Partition(partition) => partition.timing = timing,
            FaultConfig::Degrade(degrade) => degrade.timing = timing,
            _ => return None,
        }
        Some(fault)
    }
}
