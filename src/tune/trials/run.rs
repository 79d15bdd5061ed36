//! One run with its injected faults. Times are in seconds.
//!
//! ```text
//! 0                       start
//! │ warm-up │ random phase │ up to a cycle │ injected fault │ TCP backoff │ reaction │
//!                          ╰──────────────────── measured ───────────────────────────╯
//!                                                                     end_of_recovery
//! ```
//!
//! A run has no fixed end. The caller says until when it is simulated, and may simulate it again
//! for longer, or without the injected faults.

use std::ops::Range;

use hbsim_base::error::Error;
use hbsim_base::units::{Span, Time};
use hbsim_sim::model::{
    FaultConfig, FaultEffect, FaultEvent, FaultTarget, Network, NodeId, Random, RandomPurpose,
    RandomStreams, Replay, RestartPolicy, plan_all,
};
use hbsim_sim::results::EngineOutput;
use hbsim_sim::single_run::{PlannedRun, run_planned};

use super::series::RunId;
use super::{NodesOfRole, TIMER_ERROR, Trials};
use crate::tune::node_fault::NodeFault;

pub(super) struct Run<'a> {
    trials: &'a Trials<'a>,
    streams: RandomStreams,
    /// For the choice of its faults.
    pub random: Random,
    /// When the measured time begins.
    pub start: f64,
    network: Network<'a>,
    /// How long a node needs to start.
    pub startup: Span,
    pub restart: Option<RestartPolicy>,
    /// What the faults of the scenario do in it.
    planned: Vec<(Time, FaultEvent)>,
    /// The faults from which these were planned.
    sources: Vec<FaultConfig>,
    /// The faults under trial, one for each trial in this run.
    pub injected: Vec<Injection>,
}

/// An effect on one target.
pub(super) struct Injection {
    /// Counted from [`Run::start`].
    pub during: Range<f64>,
    pub target: FaultTarget,
    effect: FaultEffect,
}

impl<'a> Run<'a> {
    /// A run that starts in a random phase of the heartbeats, of the checks, of the push-pulls, and
    /// of the `recurring` faults. A run that has such faults must not be measured for longer than
    /// `planned_length`, because they are only planned until then.
    pub(super) fn new(
        trials: &'a Trials<'a>,
        id: RunId,
        planned_length: f64,
        recurring: &[FaultConfig],
    ) -> Run<'a> {
        let scenario = trials.scenario;
        let streams = RandomStreams::new(scenario.seed, trials.effort.seed() ^ id.number);
        let mut random = streams.of(RandomPurpose::Trial).at(0, 0);

        // Faults at fixed times only show their long-term effect in a whole period.
        let fault_period =
            recurring.iter().filter_map(FaultConfig::fixed_period).max().map_or(0.0, Span::seconds);
        let start = trials.warmup
            + fault_period
            + random.fraction() * fault_period.max(trials.scale.push_pull)
            + random.fraction() * trials.scale.cycle;

        let horizon = time_in_run(start + planned_length);
        let faults = [recurring, &trials.permanent].concat();
        let numbered_faults = Vec::from_iter(faults.iter().enumerate());
        Run {
            trials,
            streams,
            random,
            start,
            network: scenario.network.to_network(),
            startup: scenario.members.startup,
            restart: scenario.restart_policy(),
            planned: plan_all(&numbered_faults, &scenario.cluster(), horizon, streams),
            sources: faults,
            injected: Vec::new(),
        }
    }

    /// A run without recurring faults, in which no packet is lost by chance.
    pub(super) fn quiet(trials: &'a Trials<'a>, id: RunId) -> Run<'a> {
        let mut run = Run::new(trials, id, 0.0, &[]);
        run.network = run.network.without_loss();
        run.planned.retain(|(_, event)| !event.begins_chance_loss());
        run
    }

    /// Lets each clock gain a random part of a heartbeat interval at the beginning, so that the
    /// watchdogs of the observers no longer tick together.
    pub(super) fn shift_clocks(&mut self) {
        /// Far from the ids of both the planned and the injected faults.
        const FIRST_ID: u64 = u64::MAX / 4;
        /// So slowly that no heartbeat seems late. It takes at most ten intervals, as a warm-up does.
        const GAIN_PER_S: f64 = 0.1;

        for node in 0..self.trials.scenario.cluster().nodes() {
            let fault_id = FIRST_ID + u64::from(node);
            let target = FaultTarget::Node(NodeId(node));
            let effect = FaultEffect::ClockDrift { ppm: GAIN_PER_S * 1e6 };
            let end = time_in_run(self.random.fraction() * self.trials.scale.gap / GAIN_PER_S);
            self.planned.push((Time::ZERO, FaultEvent::Begin { fault_id, target, effect }));
            self.planned.push((end, FaultEvent::End { fault_id }));
        }
    }

    /// Gives the fault to `count` nodes that are far apart, each in a phase of its own.
    pub(super) fn inject(
        &mut self,
        fault: NodeFault,
        role: &NodesOfRole,
        length: f64,
        count: usize,
    ) {
        if fault == NodeFault::Slow {
            self.wait_for_full_history();
        }
        // A delay stays until the cluster has had time to react to the first late reply.
        let extension = match fault {
            NodeFault::Slow => self.trials.reaction + self.trials.time_to_relearn(),
            _ => 0.0,
        };

        for (target, begin, stretch) in self.draw_targets(role, count) {
            let during = begin..begin + stretch * length + extension;
            self.injected.push(Injection {
                during,
                target,
                effect: fault.effect(stretch * length),
            });
        }
    }

    /// The same for all events of a log.
    pub(super) fn replay(&mut self, log: &Replay, role: &NodesOfRole, count: usize) {
        self.wait_for_full_history();
        let cluster = self.trials.scenario.cluster();
        for (node, begin, stretch) in self.draw_targets(role, count) {
            for (during, target, effect) in log.silences_and_delays(node, cluster) {
                let [start, end] =
                    [during.start, during.end].map(|time| begin + stretch * time.seconds());
                self.injected.push(Injection { during: start..end, target, effect });
            }
        }
    }

    /// A delay or a log can cause several silences. A detector with a short history would learn
    /// enough from the first one to survive the next.
    fn wait_for_full_history(&mut self) {
        let Trials { scenario, scale, warmup, .. } = self.trials;
        let detector = scenario.detector.kind.implementation();
        let needed = detector.time_to_fill_history(Span::from_seconds(scale.gap)).seconds();
        self.start += (needed - warmup).max(0.0);
    }

    /// Each has the time at which its fault begins, and a factor for the length. Timers that all run
    /// 3 % fast act like a fault that is 3 % longer, so the length varies instead of the timers.
    fn draw_targets(&mut self, role: &NodesOfRole, count: usize) -> Vec<(FaultTarget, f64, f64)> {
        let first = self.random.below(role.len() as u32) as usize;
        let mut targets = Vec::new();
        for number in 0..count {
            let target = role[(first + number * role.len() / count) % role.len()];
            let begin = self.random.fraction() * self.trials.scale.cycle;
            let from_minus_one_to_one = 2.0 * self.random.fraction() - 1.0;
            targets.push((target, begin, 1.0 + TIMER_ERROR * from_minus_one_to_one));
        }
        targets
    }

    /// When the cluster has got over all injected faults.
    pub(super) fn end_of_recovery(&self) -> f64 {
        let reaction = self.trials.reaction;
        let mut end = self.start;
        for Injection { during, effect, .. } in &self.injected {
            // TCP doubles its timeouts, so it can wait as long again as packets were lost.
            let backs_off =
                self.trials.scenario.network.has_tcp() && !matches!(effect, FaultEffect::Pause(_));
            let backoff = if backs_off { (during.end - during.start).min(reaction) } else { 0.0 };
            end = end.max(self.start + during.end + backoff + reaction);
        }

        // A backlog of requests or messages can delay the heartbeats long after a fault.
        let scenario = self.trials.scenario;
        if scenario.load().is_some() || scenario.members.capacity.is_some() {
            end += self.trials.time_to_relearn().max(self.trials.longest_fault());
        }
        end
    }

    /// The time so many seconds after [`Run::start`].
    pub(super) fn time_after_start(&self, seconds: f64) -> Time {
        time_in_run(self.start + seconds)
    }

    /// Simulates the run from time 0, and measures from its start to `end`.
    pub(super) fn simulate_until(&self, end: f64) -> Result<EngineOutput, Error> {
        /// Far above the ids of the planned faults, so that none is used twice.
        const FIRST_ID: u64 = u64::MAX / 2;

        let mut faults = self.planned.clone();
        for (fault_id, Injection { during, target, effect }) in (FIRST_ID..).zip(&self.injected) {
            let begin = FaultEvent::Begin { fault_id, target: *target, effect: effect.clone() };
            faults.push((self.time_after_start(during.start), begin));
            faults.push((self.time_after_start(during.end), FaultEvent::End { fault_id }));
        }
        faults.sort_by_key(|(time, _)| *time);

        let sources = Vec::from_iter(self.sources.iter().enumerate());
        let planned = PlannedRun {
            faults,
            sources: &sources,
            measured: time_in_run(self.start)..time_in_run(end),
            network: &self.network,
            random_streams: self.streams,
            restart: self.restart.clone(),
            startup: self.startup,
        };
        run_planned(self.trials.scenario, planned, self.trials.series.workers.control)
    }
}

fn time_in_run(seconds: f64) -> Time {
    Time::ZERO + Span::from_seconds(seconds)
}
