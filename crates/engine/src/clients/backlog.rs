//! Requests that wait at nodes of limited capacity.
//!
//! This is a fluid model: requests are rates that flow into the *backlog* (the queue) of each node,
//! and out of it at the node's capacity. For example, three nodes that can each serve 50 requests
//! per second share 120 per second. If one is taken out of service, the others get 60 each, and
//! their backlogs grow by 10 per second. After 5 s, a new request has to wait for 1 s. If that is
//! the timeout, clients begin to give up, and their retries add further load.
//!
//! [`Servers::advance`] is the main loop. While every request is served at once, time jumps from
//! one change of a node to the next. Otherwise it advances in *steps* of about a twentieth of the
//! timeout. The requests that reach a node in one step are a *batch*, and time out together. Events
//! at exact times would need no steps, but each retry would repeat every change one timeout later,
//! and retries of retries would multiply these events.
//!
//! - A node is *in service* while clients send to it, whether it works or not.
//! - The *usual network* is the network without faults. Even there, some attempts can fail.
//! - Lists of [`Attempts`] are indexed by the number of retries: `[40.0, 5.0]` means 40 first
//!   attempts and 5 first retries.
//!
//! The model runs twice: during a run, because heartbeats wait in the backlogs ([`Backlogs`]), and
//! after the run, to count the results for clients ([`add`]).

mod collapse;
mod server;

use std::collections::VecDeque;
use std::ops::Range;

use hbsim_base::units::{Span, Time};

use super::links::Links;
use super::outcome::Tally;
use super::{Clients, FailureCause};
use crate::outcome::history::{History, Status, StatusChange};
use crate::outcome::load::{Backlogs, Work};
use crate::protocol::NodeId;
pub use collapse::Collapse;
use collapse::CollapseTracker;
use server::{Attempts, Batch, Server, ServerLimits};

/// The timeout of clients has this many whole steps. Times are then right to 2.5 % of it.
const STEPS_PER_TIMEOUT: u64 = 20;
/// Shorter steps would only cost time.
const SHORTEST_STEP: Span = Span::from_millis(5);

/// The members as their clients see them.
pub(super) struct Servers {
    /// One server for each member, by its number.
    all: Vec<Server>,
    /// The indices of the nodes that a step must visit, in ascending order. All other nodes are in
    /// service and serve each request at once.
    affected: Vec<usize>,
    /// What each node in service gets per second, by the number of retries before.
    rates_per_node: Vec<f64>,
    limits: ServerLimits,
    links: Links,
    /// The requests of all clients per second, without surges.
    usual_rate: f64,
    /// The requests of all clients per second at present.
    rate: f64,
    /// The shares of the requests that get through the usual network after 0, 1, 2 … retries. If a
    /// tenth of the attempts fail, these are 0.9, 0.09, 0.009. Such retries come at a constant
    /// rate, so they need no steps.
    getting_through: Attempts,
    /// How long clients need to follow a verdict; `None` if they never do.
    removal_delay: Option<Span>,
    step: Span,
    /// The batch of step `n` times out at the end of step `n + steps_per_timeout`.
    steps_per_timeout: u64,
    now: Time,
    /// How many of the history's status changes have been applied.
    applied_changes: usize,
    /// How many of the history's load factors have been applied.
    applied_surges: usize,
    /// When clients will learn that a node is marked down, or up again.
    pending_verdicts: VecDeque<PendingVerdict>,
    /// The number of nodes in service.
    in_service: usize,
    /// Whether every request is served at once, so that no steps are needed.
    keeps_up: bool,
    tally: Tally,
    collapse: CollapseTracker,
}

/// A verdict, or its withdrawal, of which clients learn at `time`.
#[derive(Clone, Copy)]
struct PendingVerdict {
    time: Time,
    node: NodeId,
    is_marked_down: bool,
}

/// Adds what becomes of the requests in a run.
pub(super) fn add(clients: &Clients, history: &History, links: Links, tally: &mut Tally) {
    let mut servers = Servers::new(clients, links, tally.clone());
    // The last requests fail a timeout after the end.
    servers.advance(history, tally.measured().end + clients.timeout + servers.step);
    *tally = servers.tally;

    // The steps have left out the requests that the usual network never lets through.
    let failing = servers.links.usual.failing;
    let all_fail = libm::pow(failing, servers.getting_through.len() as f64);
    tally.add_failed(FailureCause::Pause, all_fail * tally.outcome.requests);
    tally.outcome.retried += (failing - all_fail) * tally.outcome.requests;

    tally.outcome.collapse = Some(servers.collapse.finish());
    tally.outcome.keep_within_requests();
}

impl Backlogs for Servers {
    fn work(&mut self, history: &History, node: NodeId, now: Time) -> Work {
        self.advance(history, now);
        let server = &mut self.all[node.index()];
        server.set_arrival_rates(&self.rates_per_node, self.in_service);
        server.work_after((now - self.now).seconds(), self.limits)
    }
}

impl Servers {
    pub(super) fn new(clients: &Clients, links: Links, tally: Tally) -> Servers {
        let steps_per_timeout =
            (clients.timeout.nanos() / SHORTEST_STEP.nanos()).min(STEPS_PER_TIMEOUT);
        // The requests of a step arrive in its middle on average, so they wait half a step more.
        let step =
            clients.timeout.scaled(1.0 / (steps_per_timeout as f64 + 0.5)).max(SHORTEST_STEP);

        // Each retry goes to a node that the request has not tried yet.
        let attempts = clients.retries.min(clients.members - 1) as usize + 1;
        let failing = links.usual.failing;
        let getting_through = (0..attempts)
            .map(|retries| libm::pow(failing, retries as f64) * (1.0 - failing))
            .collect();

        let mut servers = Servers {
            all: vec![Server::new(attempts); clients.members as usize],
            affected: Vec::new(),
            rates_per_node: vec![0.0; attempts],
            limits: ServerLimits {
                capacity: clients.capacity_per_s(),
                max_backlog: clients.backlog.map_or(0.0, f64::from),
            },
            links,
            usual_rate: clients.rate.per_second(),
            rate: clients.rate.per_second(),
            getting_through,
            removal_delay: clients.removal_delay(),
            step,
            steps_per_timeout,
            now: Time::ZERO,
            applied_changes: 0,
            applied_surges: 0,
            pending_verdicts: VecDeque::new(),
            in_service: 0,
            keeps_up: true,
            collapse: CollapseTracker::new(tally.measured()),
            tally,
        };
        servers.distribute_requests();
        servers
    }

    /// Advances to the last change or end of a step that is not after `until`. Stopping in between
    /// would make the results depend on when the engine asks.
    ///
    /// Each pass of the loop consumes a change, a verdict or a surge, or completes a step.
    fn advance(&mut self, history: &History, until: Time) {
        loop {
            // Rates are constant until the next change, verdict, surge or end of a step.
            let step = self.now.nanos() / self.step.nanos();
            let end_of_step = if self.keeps_up { Time::NEVER } else { self.times_of(step).end };
            let mut next = end_of_step;
            if let Some(change) = history.changes().get(self.applied_changes) {
                next = next.min(change.time);
            }
            if let Some(verdict) = self.pending_verdicts.front() {
                next = next.min(verdict.time);
            }
            let surge = history.load_factors.get(self.applied_surges);
            if let Some(&(time, _)) = surge {
                next = next.min(time);
            }
            if next > until {
                return;
            }

            if !self.keeps_up {
                self.flow((next - self.now).seconds(), step);
            }
            self.now = next;

            // Apply everything that is due now.
            if next == end_of_step {
                self.end_step(step);
            }
            if let Some(&(time, factor)) = surge
                && time == next
            {
                self.applied_surges += 1;
                self.rate = self.usual_rate * factor;
            }
            while let Some(change) = history.changes().get(self.applied_changes)
                && change.time == next
            {
                self.applied_changes += 1;
                self.apply_change(history, change);
            }
            while let Some(&verdict) = self.pending_verdicts.front()
                && verdict.time == next
            {
                self.pending_verdicts.pop_front();
                self.all[verdict.node.index()].set_removed(verdict.is_marked_down);
                self.mark_affected(verdict.node);
            }

            self.distribute_requests();
        }
    }

    fn times_of(&self, step: u64) -> Range<Time> {
        let start = Time::ZERO + self.step.times(step);
        start..start + self.step
    }

    fn apply_change(&mut self, history: &History, change: &StatusChange) {
        let node = change.node;
        // Only members serve requests.
        let Some(server) = self.all.get_mut(node.index()) else { return };

        let failing_share = self.links.shares(history, &change.statuses).failing;
        for batch in server.set_statuses(&change.statuses, failing_share) {
            self.fail(node.index(), &batch);
        }
        self.mark_affected(node);

        // Most changes leave `is_marked_down` as it was. Repeating the old value does no harm.
        if let Some(delay) = self.removal_delay {
            self.pending_verdicts.push_back(PendingVerdict {
                time: change.time + delay,
                node,
                is_marked_down: change.statuses.contains(&Status::MarkedDown),
            });
        }
    }

    fn mark_affected(&mut self, node: NodeId) {
        if let Err(position) = self.affected.binary_search(&node.index()) {
            self.affected.insert(position, node.index());
        }
    }

    /// Recalculates the rate at which requests arrive at each node, and whether steps are needed.
    fn distribute_requests(&mut self) {
        self.affected.retain(|node| !self.all[*node].is_unaffected());
        let affected = self.affected.iter().map(|node| &self.all[*node]);
        self.in_service =
            self.all.len() - affected.clone().filter(|server| !server.is_in_service()).count();

        // New requests are divided evenly among the nodes in service.
        for (rate, share) in self.rates_per_node.iter_mut().zip(&self.getting_through) {
            *rate = share * self.rate / self.in_service.max(1) as f64;
        }
        // The retries after failures at one node are divided among the others. They are added for
        // all nodes here, and `set_arrival_rates` subtracts a node's own retries again.
        for server in affected {
            let others = server.others_among(self.in_service).max(1) as f64;
            for (rate, retried) in self.rates_per_node.iter_mut().zip(&server.retry_rates) {
                *rate += retried / others;
            }
        }
        // Above the capacity, even healthy nodes build up a backlog.
        if self.rates_per_node.iter().sum::<f64>() > self.limits.capacity {
            self.affected = Vec::from_iter(0..self.all.len());
        }

        self.keeps_up = self.in_service > 0;
        let mut strained = 0;
        for node in &self.affected {
            let server = &mut self.all[*node];
            server.set_arrival_rates(&self.rates_per_node, self.in_service);
            self.keeps_up &= server.keeps_up(self.limits);
            strained += usize::from(server.is_strained(self.limits));
        }
        self.collapse.end_if_recovered(strained, self.all.len(), self.now);
    }

    /// Requests arrive and are served for some seconds, in which nothing else changes.
    fn flow(&mut self, seconds: f64, step: u64) {
        for position in 0..self.affected.len() {
            let node = self.affected[position];
            let server = &mut self.all[node];
            let refused = server.flow(seconds, step, self.limits);
            let lost = server.lost_on_the_way(seconds, step);
            let without_node = server.retries_without_node(seconds, step, self.in_service);
            for batch in [refused, lost, without_node].into_iter().flatten() {
                self.fail(node, &batch);
            }

            // Without a node in service, all new requests fail. Each node takes an equal blame.
            if self.in_service == 0 {
                let requests = self.rate * seconds / self.all.len() as f64;
                let cause = self.all[node].cause_of_removal;
                self.fail(node, &Batch::of_rates(&self.getting_through, requests, step, cause));
            }
        }
    }

    /// Fails the requests that have waited for a whole timeout, and sends the retries.
    fn end_step(&mut self, step: u64) {
        for position in 0..self.affected.len() {
            let node = self.affected[position];
            if let Some(expired_step) = step.checked_sub(self.steps_per_timeout)
                && let Some(batch) = self.all[node].time_out(expired_step)
            {
                self.fail(node, &batch);
            }
            self.all[node].begin_retries(self.step.seconds());
        }
        self.collapse.end_step(self.times_of(step), self.rate * self.step.seconds());
    }

    /// Handles a batch of attempts that fail at a node. Clients try again in the next step, if they
    /// have a retry left and a node that they have not tried.
    ///
    /// A request counts as `retried` from its first failure on. If its last attempt fails, too, it
    /// moves from `retried` to `failed`.
    fn fail(&mut self, node: usize, Batch { step, attempts, cause }: &Batch) {
        // This is 0 for a step in the warm-up, and 1 for a step within the measured time.
        let measured_share = self.tally.seconds(&self.times_of(*step)) / self.step.seconds();
        let server = &mut self.all[node];
        let outcome = &mut self.tally.outcome;
        let others = server.others_among(self.in_service);

        for (retries, requests) in attempts.iter().enumerate() {
            let is_first_attempt = retries == 0;
            let later_attempts = &mut server.to_retry[retries + 1..];
            let can_retry = !later_attempts.is_empty() && retries < others;
            if can_retry {
                // The usual network may use up further retries before one arrives.
                for (next, share) in later_attempts.iter_mut().zip(&self.getting_through) {
                    *next += requests * share;
                }

                // The usual network can fail all remaining attempts.
                let lost =
                    requests * libm::pow(self.links.usual.failing, later_attempts.len() as f64);
                outcome.failed[*cause as usize] += lost * measured_share;
                outcome.retried -= lost * measured_share;
                if is_first_attempt {
                    outcome.retried += requests * measured_share;
                }
            } else {
                outcome.failed[*cause as usize] += requests * measured_share;
                if !is_first_attempt {
                    outcome.retried -= requests * measured_share;
                }
                // Only failures that the cluster brings upon itself count towards a collapse.
                if matches!(cause, FailureCause::Overload | FailureCause::FalsePositive) {
                    self.collapse.add_failed(*requests);
                }
            }
        }
    }
}
