//! Simulates chosen faults: several after one warm-up, and for several timeouts on the same
//! traffic.

use std::collections::BTreeMap;

use super::bad_luck::BadLuck;
use crate::analysis::cost::RunCost;
use crate::analysis::single_run::{run_planned, with_monitor_lease};
use crate::base::error::Error;
use crate::base::units::time::{Span, Time};
use crate::engine::control::RunControl;
use crate::engine::outcome::run_outcome::{Cause, WrongOpinion};
use crate::engine::protocol::{FaultEffect, FaultEvent, FaultTarget};
use crate::engine::rng::{Random, RandomPurpose, RandomStreams, mix};
use crate::engine::simulation::RunSetup;
use crate::model::faults::{FaultConfig, plan_all};
use crate::model::metrics::{Metric, RunRecord};
use crate::model::scenario::Scenario;

/// The most trials after one warm-up.
const TRIALS_PER_RUN: usize = 4;
/// TCP tries again after at most this time.
const LONGEST_BACKOFF: f64 = 120.0;
/// Beyond its timeout, a cluster needs about this many heartbeats: the last one, a vote, a report,
/// and one that corrects it.
const HEARTBEATS_TO_REACT: f64 = 4.0;
/// Split votes rarely delay a leader for more rounds.
const ROUNDS_OF_FIRST_ELECTION: f64 = 3.0;
/// If a fault leaves traces, a run disturbs only one of this many nodes.
const NODES_PER_TRIAL: usize = 8;
/// The CPU time that it takes to start a node.
const START_COST: f64 = 1e-6;
/// The rest of the start of a run takes as long as this many nodes.
const NODES_TO_START_RUN: u32 = 20;
/// The CPU time that it takes to begin and to end a fault at a node.
const FAULT_COST: f64 = 1e-6;
/// The CPU time of a message beyond the usual ones. Above all these are suspicions that SWIM
/// spreads.
const EXTRA_MESSAGE_COST: f64 = 1e-6;
/// Events take this many times longer with bad luck: latencies take longer to draw, and nodes are
/// suspected.
const SLOWDOWN_BY_BAD_LUCK: f64 = 2.0;

/// One fault, or events of a log that belong together.
pub(super) type Trial = Vec<TrialEvent>;

/// An effect on one target.
pub(super) struct TrialEvent {
    /// The time since the start of its trial.
    pub start: f64,
    pub length: f64,
    pub target: FaultTarget,
    pub effect: FaultEffect,
}

impl TrialEvent {
    /// What remains after time zero if its trial begins at this time, which can be negative.
    pub(super) fn delayed_by(self, time: f64) -> Option<TrialEvent> {
        let (start, end) = ((time + self.start).max(0.0), time + self.start + self.length);
        (end > start).then_some(TrialEvent { start, length: end - start, ..self })
    }
}

/// The time from the start of a trial to the end of its last event.
pub(super) fn length_of(trial: &Trial) -> f64 {
    trial.iter().map(|event| event.start + event.length).fold(0.0, f64::max)
}

/// How far apart trials must be. The times are rounded up, so that similar timeouts have the same.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Spacing {
    pub warmup: f64,
    /// The time in which a cluster reacts to a fault, or recovers from it.
    pub reaction: f64,
    /// The time within which a trial starts, so that it meets heartbeats and checks in every phase.
    cycle: f64,
    /// Whether a fault leaves traces: a detector has learned from it, a node is gone, or requests
    /// have piled up.
    remembers: bool,
}

impl Spacing {
    pub(super) fn of(scenario: &Scenario) -> Spacing {
        let scale = scenario.time_scale();
        let reaction = scale.longest_timeout
            + scale.recovery
            + scale.restart.unwrap_or(0.0)
            + HEARTBEATS_TO_REACT * scale.gap;
        // The next power of the square root of 2.
        let reaction = libm::exp2((2.0 * libm::log2(reaction)).ceil() / 2.0);
        let elections = if scenario.topology_properties().elects_leader {
            ROUNDS_OF_FIRST_ELECTION
        } else {
            0.0
        };
        let remembers = scale.restart.is_none()
            || scenario.load().is_some()
            || scenario.detector.kind.implementation().learns();
        Spacing {
            warmup: elections * reaction + scale.warmup,
            reaction,
            cycle: scale.cycle,
            remembers,
        }
    }
}

/// Identifies a run, and selects its random numbers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RunKey {
    number: u64,
    /// Whether other timeouts are likely to need the same run.
    pub is_common: bool,
    /// Whether it has no packet loss.
    pub is_lossless: bool,
}

impl RunKey {
    pub(super) const COMMON: RunKey =
        RunKey { number: u64::MAX, is_common: true, is_lossless: false };

    /// Adds something that the run depends on.
    pub(super) fn with(self, part: u64) -> RunKey {
        RunKey { number: mix(self.number.wrapping_add(part)), ..self }
    }
}

/// What happened in a run.
#[derive(Clone, Copy)]
pub(super) struct Observation {
    /// The value of the metric.
    pub value: f64,
    /// The share of the time in which the cluster was out of service.
    pub share_lost: f64,
    /// The share of the wrong opinions that a pause or a partition took part in.
    pub share_with_faults: f64,
    /// How many messages were sent.
    messages: f64,
    /// Whether a living node was declared dead, or a living leader was challenged in an election.
    is_harmful: bool,
    /// Whether a trial began before the cluster had recovered from another one.
    has_overlap: bool,
}

/// The faults of a run.
pub(super) struct Schedule<'a> {
    pub trials: &'a [(f64, &'a Trial)],
    /// Faults that occur at their own times.
    pub frequent: &'a [FaultConfig],
    /// Further events, with their times in the run.
    pub background: &'a [TrialEvent],
    pub luck: Option<&'a BadLuck>,
    pub warmup: f64,
    pub end: f64,
}

/// Simulates the trials of one scenario after the other.
pub(super) struct Trials<'a> {
    /// The current scenario and the following ones. They have the same traffic and the same
    /// spacing.
    scenarios: Vec<&'a Scenario>,
    metric: Metric,
    control: &'a RunControl,
    pub spacing: Spacing,
    /// The faults that never end.
    permanent: Vec<FaultConfig>,
    /// The estimated CPU time of a simulated second.
    cost: f64,
    /// The same without the fast path.
    plain_cost: f64,
    /// The messages per second that the estimate expects.
    usual_messages: f64,
    spent: f64,
    faults: u64,
    /// What each scenario observed in common runs, the last scenario first.
    known: BTreeMap<RunKey, Vec<Observation>>,
}

impl<'a> Trials<'a> {
    pub(super) fn new(
        scenarios: Vec<&'a Scenario>,
        metric: Metric,
        control: &'a RunControl,
    ) -> Trials<'a> {
        let scenario = scenarios[0];
        // A trial has faults of its own, and not those of the scenario.
        let cost = RunCost { update_seconds: 0.0, ..RunCost::of(scenario) };
        let per_second = |cost: RunCost| cost.seconds(1, 1) / scenario.duration.seconds();
        let measured = scenario.warmup..scenario.duration;
        Trials {
            metric,
            control,
            spacing: Spacing::of(scenario),
            permanent: scenario
                .faults
                .iter()
                .filter_map(|fault| fault.as_permanent(measured.clone()))
                .collect(),
            cost: per_second(cost),
            plain_cost: per_second(RunCost { fast_path_saving: 0.0, ..cost }),
            usual_messages: cost.messages / scenario.duration.seconds(),
            spent: 0.0,
            faults: 0,
            known: BTreeMap::new(),
            scenarios,
        }
    }

    pub(super) fn for_next_scenario(mut self) -> Option<Trials<'a>> {
        let rest = self.scenarios.split_off(1);
        (!rest.is_empty())
            .then(|| Trials { known: self.known, ..Trials::new(rest, self.metric, self.control) })
    }

    pub(super) fn scenario(&self) -> &'a Scenario {
        self.scenarios[0]
    }

    pub(super) fn metric(&self) -> Metric {
        self.metric
    }

    /// The estimated CPU time of all runs of this scenario, as if it were alone.
    pub(super) fn spent(&self) -> f64 {
        self.spent
    }

    /// Whether the estimates count on the fast path.
    pub(super) fn expects_fast_path(&self) -> bool {
        self.cost < self.plain_cost
    }

    /// The number of its trials.
    pub(super) fn faults(&self) -> u64 {
        self.faults
    }

    /// The simulated time that takes about this CPU time. It is rounded, so that similar timeouts
    /// have the same.
    pub(super) fn affordable(&self, cpu_seconds: f64) -> f64 {
        nearest_power_of_two(cpu_seconds / self.cost)
    }

    /// The same during a fault, which may keep all messages off the fast path.
    pub(super) fn affordable_in_fault(&self, cpu_seconds: f64) -> f64 {
        nearest_power_of_two(cpu_seconds / self.plain_cost)
    }

    /// The estimated CPU time of a simulated second with bad luck, in which this many faults begin.
    pub(super) fn cost_with_bad_luck(&self, faults: f64) -> f64 {
        SLOWDOWN_BY_BAD_LUCK * self.plain_cost + faults * FAULT_COST
    }

    pub(super) fn control(&self) -> &'a RunControl {
        self.control
    }

    /// Adds the CPU time of runs that others have simulated for this scenario.
    pub(super) fn add_spent(&mut self, seconds: f64) {
        self.spent += seconds;
    }

    /// How many trials a run has. If they leave traces, they must affect few of the nodes.
    pub(super) fn per_run(&self, targets: usize) -> usize {
        if self.spacing.remembers {
            (targets / NODES_PER_TRIAL).clamp(1, TRIALS_PER_RUN)
        } else {
            TRIALS_PER_RUN
        }
    }

    /// Random numbers that choose the trials of a run.
    pub(super) fn random(&self, key: RunKey) -> Random {
        self.streams(key).of(RandomPurpose::FaultSample).at(0, 0)
    }

    fn streams(&self, key: RunKey) -> RandomStreams {
        RandomStreams::new(self.scenario().seed, key.number)
    }

    /// Whether any of these trials causes a false positive or an unnecessary election.
    pub(super) fn is_harmful(&mut self, key: RunKey, trials: &[Trial]) -> Result<bool, Error> {
        let timed = self.with_times(key, trials);
        Ok(self.observe(key, 0, &self.schedule(&timed))?.is_harmful)
    }

    /// What a trial adds to the metric on average. If that `has_background`, the same run without
    /// trials is subtracted.
    pub(super) fn mean_effect(
        &mut self,
        key: RunKey,
        trials: &[Trial],
        has_background: bool,
    ) -> Result<f64, Error> {
        let timed = self.with_times(key, trials);
        let mut together = self.effect(key, 0, &timed, has_background)?;
        if together.has_overlap {
            // The same faults at the same times: other ones would favour the harmless.
            together.value = 0.0;
            for (variant, alone) in (1..).zip(timed.chunks(1)) {
                together.value += self.effect(key, variant, alone, has_background)?.value;
            }
        }
        Ok(together.value / trials.len() as f64)
    }

    fn effect(
        &mut self,
        key: RunKey,
        variant: u64,
        trials: &[(f64, &Trial)],
        has_background: bool,
    ) -> Result<Observation, Error> {
        let schedule = self.schedule(trials);
        let mut observation = self.observe(key, variant, &schedule)?;
        if has_background && observation.value > 0.0 && !observation.has_overlap {
            observation.value -=
                self.observe(key, !variant, &Schedule { trials: &[], ..schedule })?.value;
        }
        Ok(observation)
    }

    /// Lets trials follow each other, each in a random phase of the heartbeats and checks.
    fn with_times<'t>(&mut self, key: RunKey, trials: &'t [Trial]) -> Vec<(f64, &'t Trial)> {
        self.faults += trials.len() as u64;
        let mut random = self.streams(key).of(RandomPurpose::FaultSample).at(1, 0);
        let mut time = self.spacing.warmup + random.fraction() * self.spacing.reaction;
        let mut timed = Vec::new();
        for trial in trials {
            time += random.fraction() * self.spacing.cycle;
            timed.push((time, trial));
            time += self.time_for(trial);
        }
        timed
    }

    /// The length of a trial, and of the rest after it.
    fn time_for(&self, trial: &Trial) -> f64 {
        let length = length_of(trial);
        let loses_packets =
            trial.iter().any(|event| !matches!(event.effect, FaultEffect::Pause(_)));
        let backoff = if self.scenario().network.has_tcp() && loses_packets {
            length.min(LONGEST_BACKOFF)
        } else {
            0.0
        };
        length + backoff + self.spacing.reaction
    }

    fn schedule<'t>(&self, trials: &'t [(f64, &'t Trial)]) -> Schedule<'t> {
        let (start, last) = trials[trials.len() - 1];
        let (warmup, end) = (trials[0].0, start + self.time_for(last));
        Schedule { trials, frequent: &[], background: &[], luck: None, warmup, end }
    }

    /// Simulates a run, unless an earlier scenario has. The variants of a key have the same random
    /// numbers.
    pub(super) fn observe(
        &mut self,
        key: RunKey,
        variant: u64,
        schedule: &Schedule<'_>,
    ) -> Result<Observation, Error> {
        let per_second =
            if schedule.luck.is_some() { self.cost_with_bad_luck(0.0) } else { self.cost };
        let events =
            schedule.trials.iter().flat_map(|(_, trial)| trial.iter()).chain(schedule.background);
        let cost = per_second * schedule.end
            + events.map(|event| self.cost_of(event)).sum::<f64>()
            + START_COST * f64::from(self.scenario().cluster().nodes() + NODES_TO_START_RUN);
        let observation = match self.known.get(&key.with(variant)) {
            Some(known) => known[self.scenarios.len() - 1],
            None => self.observe_anew(key, variant, schedule, cost)?,
        };
        let extra_messages =
            observation.messages - self.usual_messages * (schedule.end - schedule.warmup);
        self.spent += cost + EXTRA_MESSAGE_COST * extra_messages.max(0.0);
        Ok(observation)
    }

    /// A fault of the network interrupts the fast path of all nodes.
    fn cost_of(&self, event: &TrialEvent) -> f64 {
        let nodes = if event.target == FaultTarget::Network {
            self.scenario().cluster().nodes()
        } else {
            1
        };
        FAULT_COST * f64::from(nodes)
    }

    fn observe_anew(
        &mut self,
        key: RunKey,
        variant: u64,
        schedule: &Schedule<'_>,
        cost: f64,
    ) -> Result<Observation, Error> {
        let overlaps = |opinion: &WrongOpinion| {
            let lasts = opinion.start.seconds()..opinion.end.seconds();
            schedule.trials.iter().skip(1).any(|(start, _)| lasts.contains(start))
        };
        let (metric, watched_nodes) = (self.metric, self.scenario().watched_nodes());
        let observation = |record: &RunRecord| Observation {
            value: metric.total_in(record),
            share_lost: record.share_out_of_service(watched_nodes),
            share_with_faults: share_with_faults(record),
            messages: record.sent() as f64,
            is_harmful: record.outcome.false_positives + record.leadership().unnecessary_elections
                > 0,
            has_overlap: record.outcome.wrong_opinions.iter().any(overlaps),
        };
        let records = self.simulate(key, schedule, cost)?;
        if records.len() > 1 {
            self.known.insert(key.with(variant), records.iter().rev().map(observation).collect());
        }
        Ok(observation(&records[0]))
    }

    fn simulate(
        &self,
        key: RunKey,
        schedule: &Schedule<'_>,
        cost: f64,
    ) -> Result<Vec<RunRecord>, Error> {
        let time = |seconds: f64| Time::ZERO + Span::from_seconds(seconds);
        let (scenario, random_streams, end) =
            (self.scenario(), self.streams(key), time(schedule.end));
        let cluster = scenario.cluster();
        let mut faults =
            plan_all(&[&self.permanent, schedule.frequent].concat(), &cluster, end, random_streams);
        let events = schedule
            .trials
            .iter()
            .flat_map(|(at, trial)| trial.iter().map(move |event| (*at, event)));
        let events = events.chain(schedule.background.iter().map(|event| (0.0, event)));
        for (fault_id, (at, event)) in ((scenario.faults.len() as u64) << 32..).zip(events) {
            let begin =
                FaultEvent::Begin { fault_id, target: event.target, effect: event.effect.clone() };
            faults.push((time(at + event.start), begin));
            faults.push((time(at + event.start + event.length), FaultEvent::End { fault_id }));
        }
        faults.sort_by_key(|(time, _)| *time);
        let mut network = scenario.network.to_network();
        if let Some(luck) = schedule.luck {
            luck.in_faults(&mut faults);
            network = luck.in_network(network);
        }
        let run = RunSetup {
            cluster,
            network: &if key.is_lossless { network.without_loss() } else { network },
            faults: &with_monitor_lease(faults, scenario),
            random_streams,
            count_from: time(schedule.warmup),
            end,
            counts_by_second: false,
            event_filter: None,
            keeps_history: false,
            restart: scenario.restart_policy(),
            startup: scenario.members.startup,
            load: scenario.load(),
        };
        let work = (cost * 1e6) as u64;
        self.control.plan(work);
        let scenarios = if key.is_common { &self.scenarios } else { &self.scenarios[..1] };
        run_planned(scenarios, &run, &self.control.with_work(work)).ok_or_else(Error::interrupted)
    }
}

fn share_with_faults(record: &RunRecord) -> f64 {
    let by_cause = |cause: Cause| record.outcome.wrong_opinions_by_cause[cause as usize] as f64;
    let with_faults: f64 =
        [Cause::Partition, Cause::Pause, Cause::ObserverPause].map(by_cause).iter().sum();
    let first_hand =
        record.outcome.wrong_opinions_total() as f64 - by_cause(Cause::ReportedByOther);
    with_faults / first_hand.max(1.0)
}

fn nearest_power_of_two(value: f64) -> f64 {
    libm::exp2(libm::log2(value).round())
}
