//! A trial is a short run with one injected fault. Many trials make the table of faults: how soon
//! each fault is detected, and up to which length it does no harm. Times are in seconds.
//!
//! Each of these measurements takes the [`Trials`] of a scenario:
//!
//! - [`Trials::baseline`] injects no fault.
//! - [`detection`] injects a fault that lasts, and measures the time until the verdict.
//! - [`survival`] injects faults that end, and looks for [`harm`], such as a false positive.
//! - [`logs`] injects all faults of a log.
//! - [`takeover`] cuts off a monitor until it is replaced.
//!
//! Members that hardly affect each other get their faults in the same [`run`]. So one run can hold
//! many trials.
//!
//! The seed of a run follows from the scenario's seed, the [`Effort`], and the run's number in its
//! [`series`]. Each `Trials` has a series of its own, so the cells of a review cannot affect each
//! other.

pub(super) mod detection;
mod harm;
pub(super) mod logs;
mod run;
mod series;
pub(super) mod survival;
pub(super) mod takeover;

use hbsim_base::error::Error;
use hbsim_base::statistics::{Bounds, observations_to_bound};
use hbsim_base::units::Span;
use hbsim_sim::cost::RunCost;
use hbsim_sim::model::{FaultConfig, FaultTarget, NodeId, NodeRole, mix};
use hbsim_sim::results::{EngineOutput, Statistic};
use hbsim_sim::scenario::{Scenario, TimeScale};
use serde::{Deserialize, Serialize};

use super::independence::independent_members;
use super::node_fault::NodeFault;
use crate::search::workers::Workers;
use run::Run;
use series::Series;

/// After this many times [`Trials::reaction`], every timeout has expired. A longer silence changes
/// nothing.
const REACTIONS_IN_LONGEST_FAULT: f64 = 4.0;
/// The timers of real processes are off by up to this share.
pub(crate) const TIMER_ERROR: f64 = 0.03;
/// Without a limit, a large cluster would need only one run, but a 95 % confidence interval needs several.
const MOST_TRIALS_PER_RUN: usize = 50;

/// The nodes of one role, such as all monitors or all followers.
type NodesOfRole = [FaultTarget];

/// What all trials of one scenario have in common.
pub(crate) struct Trials<'a> {
    scenario: &'a Scenario,
    effort: Effort,
    series: Series<'a>,
    scale: TimeScale,
    /// The time after which the cluster behaves as in the long term.
    warmup: f64,
    /// The time in which the cluster reacts to a fault, or recovers from it.
    reaction: f64,
    /// The faults that never end. Every run has them.
    permanent: Vec<FaultConfig>,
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
        let series = Series::new(workers);
        Trials { scenario, effort, series, scale, warmup, reaction, permanent }
    }

    /// Simulates one run without an injected fault, for at least as many heartbeats as the effort
    /// has trials.
    pub(crate) fn baseline(&self) -> Result<Baseline, Error> {
        let length = self.longest_fault().max(self.effort.trials as f64 * self.scale.gap);
        let run = Run::new(self, self.series.next_id(), length, &[]);
        let EngineOutput { outcome, traffic, .. } = run.simulate_until(run.start + length)?;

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

    /// A rough estimate of the messages for a table of faults, if a cluster needs so many
    /// seconds to react to one.
    pub(super) fn messages_of_table(scenario: &Scenario, reaction: f64) -> f64 {
        /// A whole table was measured to take as long as 5 to 7 batches of its longest trials.
        const BATCHES_IN_TABLE: f64 = 6.0;

        let duration = Span::from_seconds(REACTIONS_IN_LONGEST_FAULT * reaction);
        let messages_per_run = RunCost::of(&Scenario { duration, ..scenario.clone() }).messages;
        messages_per_run * Effort::FULL.trials as f64 * BATCHES_IN_TABLE
    }

    /// The nodes that can have a fault, by role and with the members first. Leading and following
    /// are roles, too.
    fn roles(&self, fault: NodeFault) -> Vec<Vec<FaultTarget>> {
        let cluster = self.scenario.cluster();
        // Members have the lowest ids. Only pauses and outages also hit the nodes above them.
        let node_count = match fault {
            NodeFault::Pause | NodeFault::Outage => cluster.nodes(),
            // Without `actions.restart`, nothing interrupts a start.
            NodeFault::Start if self.scenario.restart_policy().is_none() => return Vec::new(),
            _ => cluster.members,
        };

        let mut roles = Vec::new();
        for role in NodeRole::ALL {
            if role == NodeRole::Member && self.scenario.topology_properties().elects_leader {
                roles.push(vec![FaultTarget::Leader]);
                roles.push((0..cluster.members - 1).map(FaultTarget::Follower).collect());
            } else {
                let of_role =
                    (0..node_count).map(NodeId).filter(|node| cluster.role(*node) == role);
                roles.push(of_role.map(FaultTarget::Node).collect());
            }
        }
        roles.retain(|targets| !targets.is_empty());
        roles
    }

    /// How many trials of a role share a run, which saves its warm-up.
    fn trials_per_run(&self, role: &NodesOfRole) -> usize {
        match role[0] {
            FaultTarget::Node(node) if self.scenario.cluster().is_member(node) => {
                (independent_members(self.scenario) as usize).min(MOST_TRIALS_PER_RUN)
            }
            _ => 1,
        }
    }

    /// The longest fault in which a node keeps its role. A longer fault of a monitor causes a
    /// [`takeover`].
    fn longest_in_role(&self, role: &NodesOfRole) -> f64 {
        match (role[0], self.scenario.monitor_replaced_after()) {
            (FaultTarget::Node(node), Some(limit)) if !self.scenario.cluster().is_member(node) => {
                limit.seconds() / (1.0 + TIMER_ERROR)
            }
            _ => f64::INFINITY,
        }
    }

    /// The time before which nothing reacts to a fault.
    fn time_unnoticed(&self, fault: NodeFault) -> f64 {
        fault.own_limit_in(self.scenario).map_or(0.0, Span::seconds)
    }

    /// The time in which delayed heartbeats can teach a detector a harmful timeout.
    fn time_to_relearn(&self) -> f64 {
        if self.scenario.detector.kind.implementation().learns() { self.scale.warmup } else { 0.0 }
    }

    fn longest_fault(&self) -> f64 {
        REACTIONS_IN_LONGEST_FAULT * self.reaction
    }
}

/// How much is simulated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Effort {
    /// A fault that does no harm in this many trials counts as harmless.
    pub trials: usize,
    /// While a detection time is undecided, up to this many batches are tried.
    most_batches: usize,
}

impl Effort {
    /// For the steps of a search, whose result is later confirmed with the full effort.
    pub(crate) const ROUGH: Effort = Effort { trials: 50, most_batches: 1 };
    /// For the figures that the answer states. Harm in 1 % of the cases shows in these trials with
    /// a probability of 95 %.
    pub(crate) const FULL: Effort = Effort { trials: 300, most_batches: 10 };

    /// Gives each effort seeds of its own, so that a confirmation does not repeat the search.
    fn seed(self) -> u64 {
        mix(self.trials as u64)
    }

    /// How many trials of a detection time are added at once. With the full effort, they must be
    /// enough to give a quantile an upper limit.
    fn batch_size(self, statistic: Statistic) -> usize {
        const BATCH_STEP: usize = 50;

        match statistic {
            Statistic::Quantile(level) if self == Effort::FULL => {
                let needed = observations_to_bound(level) as usize;
                self.trials.max(needed).next_multiple_of(BATCH_STEP)
            }
            _ => self.trials,
        }
    }

    /// The number to compare with a goal: the upper limit with the full effort, else the estimate.
    pub(crate) fn decisive(self, result: Bounds) -> f64 {
        if self == Effort::FULL { result.high } else { result.value }
    }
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
