//! A trial is a short run with one injected fault. Many trials make the table of faults: how soon
//! each fault is detected, and up to which length it does no harm. Times are in seconds.
//!
//! - [`Trials::detection`] injects a fault that lasts, and measures the time until the verdict.
//! - [`Trials::longest_survived`] injects faults that end, and looks for [`Harm`], such as a false
//!   positive. It first tries a *ladder* of evenly spaced lengths, the *rungs*. If 2 s, 4 s and 6 s
//!   are harmless but 8 s is not, it goes down through 7.7 s, 7.4 s and so on, until all trials of
//!   one length are harmless.
//!
//! Members that hardly affect each other get their faults in the same run. So one run can hold many
//! trials. Each run has a number, which selects its seed.

use std::ops::Range;

use hbsim_base::error::Error;
use hbsim_base::statistics::{self, Bounds, ENOUGH_RUNS, observations_to_bound};
use hbsim_base::units::{Span, Time, round_with};
use hbsim_sim::cost::RunCost;
use hbsim_sim::model::{
    FaultConfig, FaultEffect, FaultEvent, FaultTarget, Network, NodeId, NodeRole, Random,
    RandomPurpose, RandomStreams, RestartPolicy, mix, plan_all,
};
use hbsim_sim::results::{DetectedBy, EngineOutput, Outcome, Statistic, Status};
use hbsim_sim::scenario::{Scenario, TimeScale};
use hbsim_sim::single_run::{PlannedRun, run_planned};
use serde::{Deserialize, Serialize};

use super::independence::{faults_that_delay_verdicts, independent_members};
use super::node_fault::NodeFault;
use super::workers::Workers;

/// After this many reaction times, every timeout has expired. A longer silence changes nothing.
const REACTIONS_IN_LONGEST_FAULT: f64 = 4.0;
/// The timers of real processes are off by up to this share.
pub(crate) const TIMER_ERROR: f64 = 0.03;
/// Failures that stay undetected are tried again for this many times as long.
const LONGER_WAIT: f64 = 8.0;
/// A fault that returns less often than once in so many reaction times cannot move a p99.
const TOO_RARE_TO_DELAY: f64 = 100.0;
/// While a goal lies within the interval of a detection time, up to this many batches are tried.
const MOST_BATCHES: usize = 10;

/// How much is simulated. Each effort has seeds of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Effort {
    /// A fault that does no harm in this many trials counts as harmless.
    pub trials: usize,
}

impl Effort {
    /// For the steps of a search, whose result is later confirmed with the full effort.
    pub(crate) const ROUGH: Effort = Effort { trials: 50 };
    /// For a *promise*, which is a figure that the answer states. Harm in 1 % of the cases shows in
    /// these trials with a probability of 95 %.
    pub(crate) const FULL: Effort = Effort { trials: 300 };

    /// How many trials of a detection time are added at once. For a promise about a quantile, they
    /// must be enough to give it an upper limit.
    fn batch_size(self, statistic: Statistic) -> usize {
        match statistic {
            Statistic::Quantile(level) if self != Effort::ROUGH => {
                let needed = observations_to_bound(level) as usize;
                self.trials.max(needed).next_multiple_of(Effort::ROUGH.trials)
            }
            _ => self.trials,
        }
    }

    /// The number to compare with a goal: the estimate in a search, the upper limit in a promise.
    pub(crate) fn decisive(self, result: Bounds) -> f64 {
        if self == Effort::ROUGH { result.value } else { result.high }
    }
}

/// How soon a fault that lasts is detected.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Detection {
    pub time: Bounds,
    /// The share of the trials in which it never was.
    pub undetected: f64,
}

/// What the cluster does without faults.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Baseline {
    pub messages_per_s: f64,
    pub bytes_per_s: f64,
    /// The shares of the time without a leader, and with a node marked down.
    pub leaderless: f64,
    pub marked_down: f64,
}

/// What happens to healthy nodes when their monitor is cut off, and a successor takes over.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Takeover {
    /// The share of the trials in which a healthy node was declared dead.
    pub harmful: f64,
    /// How many nodes were declared dead in all trials together.
    evicted: f64,
}

impl Takeover {
    /// Whether it evicts more nodes than chance explains. Each node finds the successor on its
    /// own, so the variance of a count is about the count.
    pub(crate) fn is_clearly_worse_than(self, other: Takeover) -> bool {
        const STANDARD_ERRORS: f64 = 2.0;
        self.evicted - other.evicted > STANDARD_ERRORS * (self.evicted + other.evicted).sqrt()
    }
}

/// What earlier trials have shown about a fault. Its longest survived length lies between the two.
#[derive(Clone, Copy, Default)]
pub(crate) struct KnownLengths {
    pub harmless: f64,
    pub harmful: Option<f64>,
}

/// The nodes of one role, such as all monitors or all followers.
type Role = [FaultTarget];

/// The trials of one scenario.
pub(crate) struct Trials<'a> {
    scenario: &'a Scenario,
    effort: Effort,
    workers: Workers<'a>,
    scale: TimeScale,
    /// The time after which the cluster behaves as in the long term.
    warmup: f64,
    /// The time in which it reacts to a fault, or recovers from it.
    reaction: f64,
    /// The faults that never end. Every run has them.
    permanent: Vec<FaultConfig>,
    /// How many runs were used so far. The next one gets the next number, and so a new seed.
    runs_used: u64,
}

/// A run that is being prepared.
struct Run<'a> {
    /// Counted from 1.
    number: u64,
    streams: RandomStreams,
    /// For the choice of its faults.
    random: Random,
    /// The part of the run after its warm-up.
    measured: Range<f64>,
    network: Network<'a>,
    startup: Span,
    restart: Option<RestartPolicy>,
    /// What the faults of the scenario do in it.
    planned: Vec<(Time, FaultEvent)>,
    /// The faults under trial, one for each trial in this run.
    injected: Vec<Injection>,
}

impl Run<'_> {
    /// The time so many seconds after the start of the measured time.
    fn time(&self, seconds: f64) -> Time {
        time_in_run(self.measured.start + seconds)
    }
}

/// How often a run has done harm, and for how many nanoseconds. The number alone would not do: a
/// long fault can replace many short false positives by a single one.
struct Harm {
    events: u128,
    nanos: u128,
}

impl Harm {
    /// The harm of a slow start: restarts of nodes that were still starting.
    fn of_start(outcome: &Outcome) -> Harm {
        Harm { events: outcome.restarts.unwrap_or_default().repeated.into(), nanos: 0 }
    }

    /// The harm of a takeover: healthy nodes that were declared dead.
    fn of_takeover(outcome: &Outcome) -> Harm {
        Harm { events: outcome.false_positives.into(), nanos: 0 }
    }

    /// The harm of any other fault: false positives, and elections against a working leader.
    fn of_silence(outcome: &Outcome) -> Harm {
        let elections = outcome.leadership.unwrap_or_default().unnecessary_elections;
        // A node that has restarted is marked down for a moment, too.
        let nanos = if outcome.false_positives > 0 { outcome.false_downtime_nanos } else { 0 };
        Harm { events: (outcome.false_positives + elections).into(), nanos }
    }

    fn is_zero(&self) -> bool {
        self.events == 0 && self.nanos == 0
    }
}

/// An effect on one target.
struct Injection {
    /// Counted from the start of the measured time.
    during: Range<f64>,
    target: FaultTarget,
    effect: FaultEffect,
}

impl<'a> Trials<'a> {
    pub(crate) fn new(scenario: &'a Scenario, effort: Effort, workers: Workers<'a>) -> Trials<'a> {
        /// Beyond its timeout, a cluster needs about this many heartbeats: the last one, a vote, a
        /// report, and one that corrects it.
        const HEARTBEATS_TO_REACT: f64 = 4.0;
        /// Split votes rarely delay the first leader for more rounds.
        const ROUNDS_OF_FIRST_ELECTION: f64 = 3.0;

        let scale = scenario.time_scale();
        let reaction = scale.longest_timeout
            + scale.recovery
            + scale.restart.unwrap_or(0.0)
            + HEARTBEATS_TO_REACT * scale.gap;
        let mut warmup = scale.warmup;
        if scenario.topology_properties().elects_leader {
            warmup += ROUNDS_OF_FIRST_ELECTION * reaction;
        }

        let permanent = scenario
            .faults
            .iter()
            .filter_map(|fault| fault.as_permanent(scenario.warmup..scenario.duration))
            .collect();
        Trials { scenario, effort, workers, scale, warmup, reaction, permanent, runs_used: 0 }
    }

    pub(crate) fn baseline(&mut self) -> Result<Baseline, Error> {
        let length = self.longest_fault().max(self.effort.trials as f64 * self.scale.gap);
        let run = self.next_run(length, &[]);
        let EngineOutput { outcome, traffic, .. } = self.simulate_trial(&run)?;

        let share = |nanos: u128| nanos as f64 / Span::from_seconds(length).nanos() as f64;
        // One node that is always marked down would hardly show in the average of many. So if some
        // nodes are stuck in that state, the downtime is divided only among those.
        let nodes = match outcome.stuck_down {
            0 => self.scenario.watched_nodes().into(),
            stuck => stuck,
        };
        // Without faults, each restart follows a false positive.
        let down =
            outcome.false_downtime_nanos + outcome.restarts.unwrap_or_default().downtime_nanos;
        Ok(Baseline {
            messages_per_s: traffic.sent.iter().sum::<u64>() as f64 / length,
            bytes_per_s: traffic.bytes as f64 / length,
            leaderless: share(outcome.leadership.unwrap_or_default().leaderless_nanos),
            marked_down: (share(down) / nodes as f64).min(1.0),
        })
    }

    /// The detection time of a member, or of the leader if there is one. Faults that recur stay,
    /// because they delay real verdicts, too. Trials are added in batches until it is clear
    /// whether the time is below each of the `thresholds`.
    pub(crate) fn detection(
        &mut self,
        fault: NodeFault,
        by: DetectedBy,
        statistic: Statistic,
        thresholds: &[f64],
    ) -> Result<Detection, Error> {
        // The first role is that of the members, or of the leader if they elect one.
        let members = &self.roles(fault)[0];
        let mut recurring = faults_that_delay_verdicts(self.scenario);
        recurring.retain(|one| {
            one.fixed_period().unwrap_or_default().seconds() < TOO_RARE_TO_DELAY * self.reaction
        });

        // How long a run waits for the verdict at first.
        let mut wait = self.time_unnoticed(fault) + self.scale.cycle + self.reaction;
        if self.is_blind(fault, members, by, wait)? {
            return Ok(Detection { time: Bounds::from(None), undetected: 1.0 });
        }

        // After a false positive, nodes tell each other that the node is alive. TCP can deliver
        // such stale news minutes later, and so revive a node that has died since. If a pilot run
        // shows that this can happen, the trials must be much longer. The pilot takes a number even
        // if it is not simulated, and the seeds of all later runs depend on that.
        let pilot = self.next_run(LONGER_WAIT * wait, &recurring);
        let has_stale_news = self.scenario.network.has_tcp()
            && self.scenario.topology_properties().heartbeats.are_relayed
            && self.simulate_trial(&pilot)?.outcome.false_positives > 0;
        if has_stale_news {
            wait *= LONGER_WAIT;
            self.warmup += wait;
        }

        let trial = |trials: &Self, number, _| {
            let run = trials.prepare_run(number, LONGER_WAIT * wait, &recurring);
            trials.detection_times(run, fault, members, by, wait)
        };
        let per_run = self.trials_per_run(members);
        let batch = self.effort.batch_size(statistic);
        let most_trials = if self.effort == Effort::ROUGH { batch } else { MOST_BATCHES * batch };

        let mut times_by_run = Vec::new();
        let mut trials_done = 0;
        let mut time = loop {
            // Trials come in whole runs, so the last batch may have done some of this one.
            let missing_trials = batch - trials_done % batch;
            let new_runs = missing_trials.div_ceil(per_run);
            times_by_run.extend(self.try_all(new_runs, trial)?);
            trials_done += new_runs * per_run;
            // A run has no times if there was no leader for its fault to hit.
            times_by_run.retain(|times| !times.is_empty());

            // More trials narrow the interval. For example, an estimate of 29 s with an upper limit
            // of 31 s does not yet decide a goal of 30 s.
            let time = statistic_of(&times_by_run, statistic);
            let lacks_upper_limit = time.value.is_finite() && time.high.is_infinite();
            let is_near_threshold =
                thresholds.iter().any(|one| (time.value..=time.high).contains(one));
            let is_decided = !lacks_upper_limit && !is_near_threshold;
            if is_decided || trials_done >= most_trials {
                break time;
            }
        };

        if has_stale_news && time.value > wait / 2.0 {
            // The verdicts need more than half of the longer wait, so even longer runs would
            // probably show later revivals. No upper limit can be promised.
            time.high = f64::INFINITY;
        }
        let undetected = times_by_run.iter().flatten().filter(|time| time.is_infinite()).count();
        Ok(Detection { time, undetected: undetected as f64 / trials_done as f64 })
    }

    /// Whether the check cannot see a fault at all. This is tried without packet loss and
    /// recurring faults, because a false positive could pass for a detection.
    fn is_blind(
        &mut self,
        fault: NodeFault,
        members: &Role,
        by: DetectedBy,
        wait: f64,
    ) -> Result<bool, Error> {
        let runs = ENOUGH_RUNS.div_ceil(self.trials_per_run(members));
        let detected = self.try_until_true(runs, |trials, number, _| {
            let times =
                trials.detection_times(trials.quiet_run(number), fault, members, by, wait)?;
            Ok(times.into_iter().any(f64::is_finite))
        })?;
        Ok(detected.is_none())
    }

    /// The detection times in one run. They are infinite if there is no verdict.
    fn detection_times(
        &self,
        mut run: Run<'a>,
        fault: NodeFault,
        members: &Role,
        by: DetectedBy,
        wait: f64,
    ) -> Result<Vec<f64>, Error> {
        // The faults must outlast even the longer of the two attempts below.
        let longest = LONGER_WAIT * wait;
        self.add_faults(&mut run, fault, members, 2.0 * longest, self.trials_per_run(members));

        // A short run usually has all verdicts. If one is missing, repeat the run for longer.
        let mut times = Vec::new();
        for length in [wait, longest] {
            run.measured.end = run.measured.start + length;
            let output = self.simulate_trial(&run)?;
            let of_fault = |one: &Injection| {
                detection_time(&output, one.target, run.time(one.during.start), by)
            };
            times = run.injected.iter().filter_map(of_fault).collect();
            if times.iter().all(|time| time.is_finite()) {
                break;
            }
        }
        Ok(times)
    }

    /// The longest fault that does no harm at a node of any role; infinite if none does harm.
    pub(crate) fn longest_survived(
        &mut self,
        fault: NodeFault,
        known: KnownLengths,
    ) -> Result<f64, Error> {
        // Finer steps than the error of the timers would mean nothing.
        let shorter = |length| round_with((1.0 - TIMER_ERROR) * length, 2, f64::floor);

        // Begin just below a length that is known to do harm, or else with the longest fault that
        // is worth trying.
        let longest = known.harmful.unwrap_or_else(|| {
            (self.time_unnoticed(fault) + self.longest_fault()).max(known.harmless)
        });
        let mut length = known.harmful.map_or(longest, shorter);

        // The search gives up at a length that is lost in the error of the timers.
        let probe_limit = self.scenario.round_trip_limit().filter(|_| fault == NodeFault::Slow);
        let shortest =
            known.harmless.max(TIMER_ERROR * probe_limit.map_or(self.scale.gap, Span::seconds));

        // Each role can only lower the length. A ladder finds the first harm roughly, and then
        // the length falls until all trials are harmless. If no ladder finds any harm, and none is
        // known, the length stays at `longest`, which the last line reports as infinite.
        for role in self.roles(fault) {
            length = self.first_harmful_length(fault, &role, length)?.map_or(length, shorter);
            while (shortest..longest).contains(&length)
                && self.any_trial_does_harm(fault, &role, length)?
            {
                length = shorter(length);
            }
            if length < shortest {
                return Ok(known.harmless);
            }
        }
        Ok(if length < longest { length } else { f64::INFINITY })
    }

    /// Whether no fault up to this length does harm at a node of any role.
    pub(crate) fn is_harmless_up_to(
        &mut self,
        fault: NodeFault,
        length: f64,
    ) -> Result<bool, Error> {
        for role in self.roles(fault) {
            if self.any_trial_does_harm(fault, &role, length)?
                || self.first_harmful_length(fault, &role, length)?.is_some()
            {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Cuts a monitor off until it is replaced. `None` if it has no successor.
    pub(crate) fn takeover(&mut self) -> Result<Option<Takeover>, Error> {
        /// So many nodes lose their monitor in all trials together. That is enough to show if a
        /// risk of 0.5 % for each node doubles.
        const NODES_IN_TAKEOVERS: usize = 5000;

        let Some(replaced_after) = self.scenario.monitor_replaced_after() else { return Ok(None) };
        let cluster = self.scenario.cluster();
        let monitors =
            Vec::from_iter(cluster.range(NodeRole::Monitor).map(NodeId).map(FaultTarget::Node));
        let length = replaced_after.seconds() + self.reaction;

        let trial = |trials: &Self, number, _| {
            let mut run = trials.quiet_run(number);
            trials.add_faults(&mut run, NodeFault::Outage, &monitors, length, 1);
            Ok(trials.added_harm(run, Harm::of_takeover)?.events)
        };
        let count = (NODES_IN_TAKEOVERS / cluster.members as usize).max(Effort::ROUGH.trials);
        let evicted = self.try_all(count, trial)?;
        Ok(Some(Takeover {
            harmful: evicted.iter().filter(|nodes| **nodes > 0).count() as f64 / count as f64,
            evicted: evicted.iter().sum::<u128>() as f64,
        }))
    }

    /// Lengths from `survived` on, each with the share of the trials that harm the worst role.
    pub(crate) fn harm_by_length(
        &mut self,
        fault: NodeFault,
        survived: f64,
    ) -> Result<Vec<[f64; 2]>, Error> {
        const LENGTHS_IN_CHART: u32 = 12;

        let mut points = vec![[survived, 0.0]];
        let step =
            survived.max(self.scale.longest_timeout + self.scale.gap) / f64::from(LENGTHS_IN_CHART);
        for number in 1..=LENGTHS_IN_CHART {
            let length = survived + f64::from(number) * step;
            let mut worst = 0;
            for role in self.roles(fault) {
                let trial = |trials: &Self, number, _| {
                    trials.run_does_harm(number, fault, &role, length, 1)
                };
                let results = self.try_all(self.effort.trials, trial)?;
                worst = worst.max(results.into_iter().filter(|is_harmed| *is_harmed).count());
            }

            points.push([length, worst as f64 / self.effort.trials as f64]);
            if worst == self.effort.trials {
                break;
            }
        }
        Ok(points)
    }

    /// Climbs a ladder of lengths up to `longest`, with one run for each rung. A bisection would
    /// not do, because a longer fault is not always worse: a long pause gets a monitor replaced,
    /// so it may only do harm when it returns from a shorter one.
    fn first_harmful_length(
        &mut self,
        fault: NodeFault,
        role: &Role,
        longest: f64,
    ) -> Result<Option<f64>, Error> {
        /// The ladder takes about this many times fewer trials than the effort has.
        const LADDER_DISCOUNT: usize = 5;

        let per_run = self.trials_per_run(role);
        let rungs = (self.effort.trials / per_run / LADDER_DISCOUNT).max(ENOUGH_RUNS);
        let length_of = |rung: usize| longest * (rung + 1) as f64 / rungs as f64;
        let harmful = self.try_until_true(rungs, |trials, number, rung| {
            trials.run_does_harm(number, fault, role, length_of(rung), per_run)
        })?;
        Ok(harmful.map(length_of))
    }

    /// Whether any of the trials of this length does harm.
    fn any_trial_does_harm(
        &mut self,
        fault: NodeFault,
        role: &Role,
        length: f64,
    ) -> Result<bool, Error> {
        // All starts of a run have the same phase, so together they only count as one trial.
        let per_run =
            if fault == NodeFault::Start && length > 0.0 { 1 } else { self.trials_per_run(role) };
        let harmful = self
            .try_until_true(self.effort.trials.div_ceil(per_run), |trials, number, _| {
                trials.run_does_harm(number, fault, role, length, per_run)
            })?;
        Ok(harmful.is_some())
    }

    /// Whether the run with this `number` does harm if `count` of its nodes get the fault.
    fn run_does_harm(
        &self,
        number: u64,
        fault: NodeFault,
        role: &Role,
        length: f64,
        count: usize,
    ) -> Result<bool, Error> {
        let mut run = self.quiet_run(number);

        let harm = if fault == NodeFault::Start {
            // The crash must last until the restart, which would otherwise interrupt a start.
            self.add_faults(&mut run, fault, role, self.reaction + self.scale.cycle, count);
            let length = length * timer_factor(run.number);
            run.startup = Span::from_seconds(length);
            run.measured.end += length;
            if let Some(restart) = &mut run.restart {
                // A fixed time after a verdict, every start would begin in the same phase of the
                // checks.
                restart.after += Span::from_seconds(run.random.fraction() * self.scale.cycle);
            }
            Harm::of_start
        } else {
            self.add_faults(&mut run, fault, role, length.min(self.longest_in_role(role)), count);
            Harm::of_silence
        };
        Ok(!self.added_harm(run, harm)?.is_zero())
    }

    /// The longest fault in which a node keeps its role. A longer fault of a monitor causes a
    /// [`Takeover`].
    fn longest_in_role(&self, role: &Role) -> f64 {
        match (role[0], self.scenario.monitor_replaced_after()) {
            (FaultTarget::Node(node), Some(limit)) if !self.scenario.cluster().is_member(node) => {
                limit.seconds() / (1.0 + TIMER_ERROR)
            }
            _ => f64::INFINITY,
        }
    }

    /// Gives the fault to `count` nodes that are far apart, each in a phase of its own.
    fn add_faults(
        &self,
        run: &mut Run<'a>,
        fault: NodeFault,
        role: &Role,
        length: f64,
        count: usize,
    ) {
        let first = run.random.below(role.len() as u32) as usize;
        for number in 0..count {
            let target = role[(first + number * role.len() / count) % role.len()];
            let start = run.random.fraction() * self.scale.cycle;
            // Timers that all run 3 % fast act like a fault that is 3 % longer. So the length
            // varies instead of the timers.
            let from_minus_one_to_one = 2.0 * run.random.fraction() - 1.0;
            let length = length * (1.0 + TIMER_ERROR * from_minus_one_to_one);
            // A delay stays until the cluster has had time to react to the first late reply.
            let end = start + length + if fault == NodeFault::Slow { self.reaction } else { 0.0 };
            self.inject(
                run,
                Injection { during: start..end, target, effect: fault.effect(length) },
            );
        }
    }

    /// The nodes that can have a fault, by role and with the members first. Leading and following
    /// are roles, too.
    fn roles(&self, fault: NodeFault) -> Vec<Vec<FaultTarget>> {
        let cluster = self.scenario.cluster();
        let nodes = match fault {
            NodeFault::Pause | NodeFault::Outage => cluster.nodes(),
            // Without an action, nothing interrupts a start.
            NodeFault::Start if self.scenario.restart_policy().is_none() => return Vec::new(),
            _ => cluster.members,
        };

        let mut roles = Vec::new();
        for role in NodeRole::ALL {
            if role == NodeRole::Member && self.scenario.topology_properties().elects_leader {
                roles.push(vec![FaultTarget::Leader]);
                roles.push((0..cluster.members - 1).map(FaultTarget::Follower).collect());
            } else {
                let of_role = (0..nodes).map(NodeId).filter(|node| cluster.role(*node) == role);
                roles.push(of_role.map(FaultTarget::Node).collect());
            }
        }
        roles.retain(|targets| !targets.is_empty());
        roles
    }

    /// How many trials of a role share a run, which saves its warm-up. The number is limited,
    /// because a 95 % interval can only be calculated from several runs.
    fn trials_per_run(&self, role: &Role) -> usize {
        match role[0] {
            FaultTarget::Node(node) if self.scenario.cluster().is_member(node) => {
                (independent_members(self.scenario) as usize).min(Effort::ROUGH.trials)
            }
            _ => 1,
        }
    }

    /// The time before which nothing reacts to a fault.
    fn time_unnoticed(&self, fault: NodeFault) -> f64 {
        fault.own_limit_in(self.scenario).map_or(0.0, Span::seconds)
    }

    fn longest_fault(&self) -> f64 {
        REACTIONS_IN_LONGEST_FAULT * self.reaction
    }

    /// A rough estimate of the messages for a table of faults, if a cluster needs so many
    /// seconds to react to one.
    pub(super) fn messages_of_table(scenario: &Scenario, reaction: f64) -> f64 {
        /// A whole table was measured to take as long as 5 to 7 batches of its longest trials.
        const BATCHES_IN_TABLE: f64 = 6.0;

        let duration = Span::from_seconds(REACTIONS_IN_LONGEST_FAULT * reaction);
        let of_run = RunCost::of(&Scenario { duration, ..scenario.clone() }).messages;
        of_run * Effort::FULL.trials as f64 * BATCHES_IN_TABLE
    }

    /// Tries up to `count` new runs, and stops after the first that `is_last`. A trial gets the
    /// number of its run, and its position among these.
    fn try_until<T: Send>(
        &mut self,
        count: usize,
        trial: impl Fn(&Self, u64, usize) -> Result<T, Error> + Sync,
        is_last: impl Fn(&T) -> bool + Sync,
    ) -> Result<Vec<T>, Error> {
        let trial = |position| trial(self, self.runs_used + 1 + position as u64, position);
        let results = self.workers.until(count, trial, is_last)?;
        self.runs_used += results.len() as u64;
        Ok(results)
    }

    /// The results of `count` new runs.
    fn try_all<T: Send>(
        &mut self,
        count: usize,
        trial: impl Fn(&Self, u64, usize) -> Result<T, Error> + Sync,
    ) -> Result<Vec<T>, Error> {
        self.try_until(count, trial, |_| false)
    }

    /// The position of the first of `count` new runs for which `trial` is true.
    fn try_until_true(
        &mut self,
        count: usize,
        trial: impl Fn(&Self, u64, usize) -> Result<bool, Error> + Sync,
    ) -> Result<Option<usize>, Error> {
        Ok(self.try_until(count, trial, |found| *found)?.iter().position(|found| *found))
    }

    /// A new run, for a step that needs only one.
    fn next_run(&mut self, length: f64, recurring: &[FaultConfig]) -> Run<'a> {
        self.runs_used += 1;
        self.prepare_run(self.runs_used, length, recurring)
    }

    /// A run whose measured time has this length. It begins in a random phase of the heartbeats, of
    /// the checks, of the push-pulls, and of these recurring faults.
    fn prepare_run(&self, number: u64, length: f64, recurring: &[FaultConfig]) -> Run<'a> {
        let streams =
            RandomStreams::new(self.scenario.seed, mix(self.effort.trials as u64) ^ number);
        let mut random = streams.of(RandomPurpose::Trial).at(0, 0);

        // Faults at fixed times only show their long-term effect in a whole period.
        let period =
            recurring.iter().filter_map(FaultConfig::fixed_period).max().map_or(0.0, Span::seconds);
        let start = self.warmup
            + period
            + random.fraction() * period.max(self.scale.push_pull)
            + random.fraction() * self.scale.cycle;
        let mut run = Run {
            number,
            streams,
            random,
            measured: start..start + length,
            network: self.scenario.network.to_network(),
            startup: self.scenario.members.startup,
            restart: self.scenario.restart_policy(),
            planned: Vec::new(),
            injected: Vec::new(),
        };

        let faults = [recurring, &self.permanent].concat();
        let faults = Vec::from_iter(faults.iter().enumerate());
        run.planned =
            plan_all(&faults, &self.scenario.cluster(), time_in_run(run.measured.end), streams);
        run
    }

    /// A run without recurring faults, in which no packet is lost by chance.
    fn quiet_run(&self, number: u64) -> Run<'a> {
        let mut run = self.prepare_run(number, 0.0, &[]);
        run.network = run.network.without_loss();
        run.planned.retain(|(_, event)| !event.begins_chance_loss());
        run
    }

    /// Adds a fault to a run, which then lasts until the cluster has got over it.
    fn inject(&self, run: &mut Run<'_>, injection: Injection) {
        // TCP doubles its timeouts, so it can wait as long again as packets were lost.
        let backs_off =
            self.scenario.network.has_tcp() && !matches!(injection.effect, FaultEffect::Pause(_));
        let Range { start, end } = injection.during;
        let backoff = if backs_off { (end - start).min(self.reaction) } else { 0.0 };
        run.measured.end = run.measured.end.max(run.measured.start + end + backoff + self.reaction);
        run.injected.push(injection);
    }

    /// What the injected faults add to the harm that the same run has without them.
    fn added_harm(&self, mut run: Run<'_>, harm: fn(&Outcome) -> Harm) -> Result<Harm, Error> {
        let with_faults = harm(&self.simulate_trial(&run)?.outcome);
        if with_faults.is_zero() {
            return Ok(with_faults);
        }

        run.injected.clear();
        let without = harm(&self.simulate_trial(&run)?.outcome);
        Ok(Harm {
            events: with_faults.events.saturating_sub(without.events),
            nanos: with_faults.nanos.saturating_sub(without.nanos),
        })
    }

    fn simulate_trial(&self, run: &Run<'_>) -> Result<EngineOutput, Error> {
        /// Far above the ids of the planned faults, so that none is used twice.
        const FIRST_ID: u64 = u64::MAX / 2;

        let mut faults = run.planned.clone();
        for (fault_id, Injection { during, target, effect }) in (FIRST_ID..).zip(&run.injected) {
            let begin = FaultEvent::Begin { fault_id, target: *target, effect: effect.clone() };
            faults.push((run.time(during.start), begin));
            faults.push((run.time(during.end), FaultEvent::End { fault_id }));
        }
        faults.sort_by_key(|(time, _)| *time);

        let planned = PlannedRun {
            faults,
            measured: time_in_run(run.measured.start)..time_in_run(run.measured.end),
            network: &run.network,
            random_streams: run.streams,
            restart: run.restart.clone(),
            startup: run.startup,
        };
        run_planned(self.scenario, planned, self.workers.control)
    }
}

fn time_in_run(seconds: f64) -> Time {
    Time::ZERO + Span::from_seconds(seconds)
}

/// By which factor the error of the timers changes the length of the starts in a run. All starts of
/// a run have the same length, and a large cluster has few runs. Random factors could then miss the
/// extremes, so the runs take turns with them.
fn timer_factor(run: u64) -> f64 {
    let errors = [TIMER_ERROR, -TIMER_ERROR, 0.0];
    1.0 + errors[run as usize % errors.len()]
}

/// How long it took until a fault that began at this time was detected. `None` if it hit nobody,
/// because there was no leader.
fn detection_time(
    output: &EngineOutput,
    target: FaultTarget,
    start: Time,
    by: DetectedBy,
) -> Option<f64> {
    let seconds = |time: Option<Span>| Some(time.map_or(f64::INFINITY, Span::seconds));
    if let Some(crash) = output.outcome.crashes.iter().find(|crash| crash.at == start) {
        return seconds(crash.detection(by.detection_time(crash)));
    }

    // Other faults than crashes leave no record, so look for the verdict in the history.
    let history = output.history.as_ref()?;
    let node = if let FaultTarget::Node(node) = target {
        node
    } else {
        // Who leads or follows is only decided in the run. So look for the node whose fault began
        // at this time.
        let (node, _) = history.nodes().find(|(_, periods)| {
            periods
                .iter()
                .any(|(status, period)| *status != Status::MarkedDown && period.start == start)
        })?;
        node
    };
    let verdict = history.marked_down(node).find(|period| period.end > start);
    seconds(verdict.map(|verdict| verdict.start.max(start) - start))
}

fn statistic_of(runs: &[Vec<f64>], statistic: Statistic) -> Bounds {
    Bounds::from(match statistic {
        Statistic::Quantile(level) => statistics::quantile(runs, level),
        Statistic::Mean if runs.concat().contains(&f64::INFINITY) => None,
        Statistic::Mean => statistics::ratio(&Vec::from_iter(
            runs.iter().map(|run| (run.iter().sum(), run.len() as f64)),
        )),
    })
}
