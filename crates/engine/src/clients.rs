//! What clients experience: failed requests, failover time and conflicting writes.
//!
//! Requests are rates, not events. They are computed after a run from its [`History`], so a higher
//! rate does not make the simulation slower.
//!
//! This file has the `[clients]` table, and [`Clients::outcome`] chooses the calculation.
//!
//! - `actions`: the `[actions]` table.
//! - `periods` and `timeline`: when a node cannot serve requests, and why.
//! - `links`: the share of attempts that fail on their way through the network.
//! - `balanced`: clients that spread their requests over all nodes in service.
//! - `backlog`: balanced clients whose requests queue up at overloaded nodes.
//! - `leaders`: clients that need one certain node, a leader or a node with a standby.
//! - `majority`: when an elected leader cannot store writes, or a monitor cannot fail over.

mod actions;
mod backlog;
mod balanced;
mod leaders;
mod links;
mod majority;
mod outcome;
mod periods;
mod timeline;

use std::ops::Range;

use hbsim_base::config::{Keyword, TableReader, default, optional, required};
use hbsim_base::units::{Frequency, Span, Time};
use serde::{Deserialize, Serialize};

use crate::history::History;
use crate::latencies::LatencyDistribution;
use crate::load::Backlogs;
use crate::network::BurstLoss;
use crate::protocol::Cluster;
pub use actions::Actions;
pub use backlog::Collapse;
use backlog::Servers;
pub use links::Links;
use outcome::Tally;
pub use outcome::{ClientOutcome, FailureCause};
use timeline::NodeTimeline;

hbsim_base::table! {
    /// Clients that send requests to the nodes.
    #[derive(Copy)]
    pub struct Clients(context: ClientsReadContext) {
        /// The total request rate of all clients.
        pub rate: Frequency = required("100/s"),
        /// Whether clients send their requests to all nodes in service, or only to the leader.
        target: Target = optional::<Target>().or("`\"leader\"` if the nodes elect one")
            => target.unwrap_or(if context.has_leader { Target::Leader } else { Target::All }),
        /// How long a client waits for a reply.
        timeout: Span = default(Span::SECOND).above(0),
        /// How many times a client retries a failed request: at another node, or with a leader
        /// after each timeout.
        pub retries: u32 = default(0).at_most(100),
        /// A circuit breaker for each node.
        pub breaker: Option<Breaker> = optional(),
        /// How long clients need to learn that a node is out of service, or that another one leads.
        learn_after: Span = default(Span::ZERO),
        /// The request rate that one node can serve. Further requests fail, unless the node has a
        /// `backlog`.
        pub capacity: Option<Frequency> = optional().such_as("50/s").or("no limit"),
        /// How many requests can wait at a node. Heartbeats that the application sends or answers
        /// wait behind them.
        pub backlog: Option<u32> = optional().such_as("1000").or("none"),
        /// The share of clients that stay with a leader until it stops, and reach it in a
        /// partition.
        pub local_share: f64 = default(0.0).between(0, 1),
        /// Whether replication is asynchronous: a leader accepts writes without a majority, and its
        /// successor lacks the writes since the leader was cut off.
        pub async_replication: bool = default(false),
        /// Whether the storage rejects the writes of a leader that has a successor.
        pub(crate) fencing_tokens: bool = default(false),
        #[serde(skip)]
        members: u32 => context.cluster.members,
        #[serde(skip)]
        cluster: Cluster => context.cluster,
        /// Whether a write only succeeds when a majority of the nodes has stored it.
        #[serde(skip)]
        needs_majority: bool
            => context.is_elected_by_majority && target == Target::Leader && !async_replication,
        #[serde(skip)]
        actions: Actions => context.actions.unwrap_or(Actions::DEFAULT),
    }
    check Clients::check;
}

hbsim_base::table! {
    /// Clients stop using a node whose requests fail, without waiting for a verdict.
    #[derive(Copy)]
    pub struct Breaker {
        /// The circuit breaker opens after this many failed requests in a row.
        pub failures: u32 = default(5).at_least(1),
        /// How long the circuit breaker stays open. It then lets one request through, and closes if
        /// that request succeeds.
        pub open_for: Span = required("30s").above(0),
    }
}

/// Which nodes clients use.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Target {
    /// Each node in service gets the same share.
    All,
    /// The node that was elected last.
    Leader,
}

impl Keyword for Target {}

/// What clients need to know about the scenario.
#[derive(Clone, Copy, Debug)]
pub struct ClientsReadContext {
    /// The nodes of all roles.
    pub cluster: Cluster,
    /// Whether the topology elects a leader.
    pub has_leader: bool,
    /// Whether the topology is invalid, so that nobody knows whether it has a leader.
    pub is_topology_unknown: bool,
    /// Whether the members vote for it, instead of asking a store for a lease.
    pub is_elected_by_majority: bool,
    /// The `[actions]` table, if there is one.
    pub actions: Option<Actions>,
}

/// Where clients send their requests.
#[derive(Serialize)]
pub struct Routing {
    to_leader: bool,
    /// Whether a standby gets the requests of a node that is marked down.
    has_standbys: bool,
    /// The seconds from a verdict until clients avoid its node; `None` if they never do.
    follow_verdicts_after: Option<f64>,
}

impl Clients {
    /// What these clients experience in the `measured` part of a run.
    pub fn outcome(
        &self,
        history: &History,
        mut links: Links,
        measured: Range<Time>,
    ) -> ClientOutcome {
        let mut shares_by_node = links.shares_by_node(history);
        let mut timelines = Vec::new();
        for (node, periods) in history.nodes().filter(|(node, _)| node.0 < self.members) {
            let shares = shares_by_node.remove(&node).unwrap_or_default();
            timelines.push(NodeTimeline::of(node, periods, &shares));
        }

        let mut tally = Tally::new(self.rate.per_second(), &history.load_factors, measured);
        if self.target == Target::Leader {
            leaders::add_elected(self, history, timelines, &mut links, &mut tally);
        } else if let Some(fail_over) = self.actions.fail_over {
            leaders::add_standbys(self, fail_over, history, &timelines, links.usual, &mut tally);
        } else {
            balanced::add(self, &timelines, links.usual, &mut tally);
        }

        if self.backlog.is_some() {
            return backlog::recount_requests(self, history, links, tally);
        }
        tally.outcome
    }

    /// How a request finds its node.
    pub fn routing(&self) -> Routing {
        let takeover = self.actions.takeover_delay();
        Routing {
            to_leader: self.target == Target::Leader,
            has_standbys: self.actions.fail_over.is_some(),
            follow_verdicts_after: takeover.map(|delay| (delay + self.learn_after).seconds()),
        }
    }

    /// The links of these clients in a network with this latency and packet loss.
    pub fn links(
        &self,
        latency: &LatencyDistribution,
        loss: f64,
        bursts: Option<BurstLoss>,
    ) -> Links {
        Links::new(latency, loss, bursts, self.timeout)
    }

    /// The backlogs at the beginning of a run.
    pub fn empty_backlogs(&self, links: Links) -> Box<dyn Backlogs> {
        // The engine only asks for waiting times, so the tally measures nothing.
        Box::new(Servers::new(self, links, Tally::new(0.0, &[], Time::ZERO..Time::ZERO)))
    }

    /// Whether a request needs one certain node, so that there can be an old and a new one.
    pub fn need_leader(&self) -> bool {
        self.target == Target::Leader || self.actions.fail_over.is_some()
    }

    /// How long clients need to follow a verdict; `None` if no node is taken out of service.
    fn removal_delay(&self) -> Option<Span> {
        self.actions.remove.map(|remove| remove.after + self.learn_after)
    }

    /// The requests that one node can serve per second; infinite if there is no limit.
    fn capacity_per_s(&self) -> f64 {
        self.capacity.map_or(f64::INFINITY, Frequency::per_second)
    }

    /// The same clients with another backlog, if they can have one.
    pub fn with_backlog(self, backlog: Option<u32>) -> Clients {
        let can_have_backlog = self.capacity.is_some() && self.breaker.is_none();
        Clients { backlog: if can_have_backlog { backlog } else { None }, ..self }
    }

    /// About the longest time from a verdict until requests succeed again.
    pub fn delay_after_verdict(&self) -> Span {
        if let Some(takeover) = self.actions.takeover_delay() {
            return takeover + self.learn_after;
        }
        // A fenced machine that stays off has a restart that takes for ever.
        if let Some(restart) = self.actions.restart_policy()
            && restart.after + restart.takes < Span::LONGEST
        {
            return restart.after + restart.takes + self.learn_after;
        }
        self.learn_after
    }

    fn check(&mut self, table: &TableReader<'_>, context: &ClientsReadContext) {
        if self.rate.per_second() == 0.0 {
            table.report(
                "rate",
                "there are no requests",
                "write a rate above zero, or delete [clients]",
            );
        }

        if self.backlog.is_some() && self.capacity.is_none() {
            let reason =
                "`backlog` has no effect, because a node serves any number of requests at once";
            table.report_unused(
                "backlog",
                reason,
                "write a capacity such as \"50/s\", or delete backlog",
            );
        } else if self.backlog.is_some() && self.breaker.is_some() {
            table.report(
                "backlog",
                "a circuit breaker is not simulated together with a backlog",
                "delete breaker or backlog",
            );
        }

        // The remaining checks depend on whether there is a leader.
        if context.is_topology_unknown {
            return;
        }
        let action = context.actions.and_then(|actions| actions.only_for_clients());
        if self.target == Target::Leader && !context.has_leader {
            let help = "use the topology \"leader\" or \"lease\"; or delete target, and write \
                fail_over = {} in [actions]";
            table.report("target", "this topology elects no leader", help);
        } else if self.target == Target::Leader
            && let Some(action) = action
        {
            let reason = format!(
                "the action `{action}` has no effect, because clients use the elected leader"
            );
            let help = format!("delete {action} in [actions], or write target = \"all\"");
            table.report("target", reason, help);
        } else if self.need_leader() {
            self.check_with_leader(table);
        } else {
            self.check_without_leader(table);
        }
    }

    fn check_with_leader(&self, table: &TableReader<'_>) {
        for (key, is_set) in
            [("breaker", self.breaker.is_some()), ("capacity", self.capacity.is_some())]
        {
            if is_set {
                let reason =
                    format!("`{key}` has no effect, because requests cannot go to other nodes");
                table.report_unused(
                    key,
                    reason,
                    format!("delete {key}, or use all nodes and the action remove"),
                );
            }
        }

        if self.needs_majority && self.fencing_tokens {
            let reason = "`fencing_tokens` has no effect, because an old leader has no majority \
                for its writes";
            table.report_unused("fencing_tokens", reason, "delete fencing_tokens");
        }

        if self.async_replication && self.fencing_tokens {
            let reason = "fencing tokens need shared storage, but with async_replication each \
                leader has its own";
            table.report(
                "fencing_tokens",
                reason,
                "write async_replication = false, or fencing_tokens = false",
            );
        }
    }

    fn check_without_leader(&self, table: &TableReader<'_>) {
        for (key, is_set) in [
            ("local_share", self.local_share > 0.0),
            ("async_replication", self.async_replication),
            ("fencing_tokens", self.fencing_tokens),
        ] {
            if is_set {
                let help = format!(
                    "delete {key}; or use the topology \"leader\" or \"lease\", or the action \
                     fail_over"
                );
                table.report_unused(key, format!("`{key}` has no effect without a leader"), help);
            }
        }

        if self.learn_after > Span::ZERO && self.actions.remove.is_none() {
            let reason = "`learn_after` has no effect, because no node is taken out of service";
            table.report_unused(
                "learn_after",
                reason,
                "write remove = {} in [actions], or delete learn_after",
            );
        }

        if self.retries > 0 && self.members == 1 {
            let reason = "`retries` has no effect, because there is no other node";
            table.report_unused("retries", reason, "use at least two nodes, or delete retries");
        }

        let needed = self.rate.per_second() / f64::from(self.members);
        if self.capacity.is_some_and(|capacity| capacity.per_second() < needed) {
            let help = format!(
                "write at least \"{}/s\", or lower the rate; a fault with kind = \"surge\" can \
                 raise it above the capacity",
                needed.ceil()
            );
            table.report("capacity", "the nodes are overloaded even if all are in service", help);
        }
    }
}
