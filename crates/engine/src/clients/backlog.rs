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
//! - Lists of attempts and of their rates are indexed by the number of retries: `[40.0, 5.0]` means
//!   40 first attempts and 5 first retries.
//!
//! The model runs twice: during a run, because heartbeats wait in the backlogs ([`Backlogs`]), and
//! after the run, to count the results for clients ([`recount_requests`]).

mod collapse;
mod history_cursor;
mod queue;
mod server;
mod steps;
mod usual_network;

use hbsim_base::units::Time;

use super::links::Links;
use super::outcome::{ClientOutcome, Tally};
use super::{Clients, FailureCause};
use crate::history::{History, StatusChange};
use crate::load::{Backlogs, Work};
use crate::protocol::NodeId;
pub use collapse::Collapse;
use collapse::CollapseTracker;
use history_cursor::HistoryCursor;
use queue::{Batch, total};
use server::Server;
use steps::Steps;
use usual_network::UsualNetwork;

/// The members as their clients see them.
pub(super) struct Servers {
    // What the scenario fixes.
    /// The requests that one node can serve per second.
    capacity: f64,
    steps: Steps,
    links: Links,
    usual_network: UsualNetwork,
    /// The requests of all clients per second, without surges.
    usual_rate: f64,

    // The state at the time `now`.
    now: Time,
    cursor: HistoryCursor,
    /// The requests of all clients per second.
    rate: f64,
    /// One server for each member, by its number.
    members: Vec<Server>,
    /// The indices of the nodes that a step must visit, in ascending order. All other nodes are in
    /// service and serve each request at once.
    affected: Vec<usize>,

    // What `distribute_requests` derives from that state.
    nodes_in_service: usize,
    /// What each node in service gets per second, by the number of retries before.
    rates_per_node: Vec<f64>,
    /// Whether every request is served at once, so that no steps are needed.
    keeps_up: bool,

    // The results.
    tally: Tally,
    collapse: CollapseTracker,
}

/// Replaces the failed and retried requests in `tally`, which were counted without backlogs. Its
/// failover times stay as they are.
pub(super) fn recount_requests(
    clients: &Clients,
    history: &History,
    links: Links,
    mut tally: Tally,
) -> ClientOutcome {
    tally.outcome.failed = Default::default();
    tally.outcome.retried = 0.0;

    let mut servers = Servers::new(clients, links, tally);
    // The last requests fail a timeout after the end.
    servers.advance(history, servers.tally.measured.end + clients.timeout + servers.steps.length);
    let mut outcome = servers.tally.outcome;

    // The steps have not counted the requests whose first attempt fails in the usual network.
    // They have subtracted the failed retries of these, so `retried` can be negative until now.
    let network = servers.usual_network;
    let never_arriving = network.fails_all(network.attempts());
    outcome.failed[FailureCause::NETWORK as usize] += never_arriving * outcome.requests;
    outcome.retried += (network.failing - never_arriving) * outcome.requests;

    outcome.collapse = Some(servers.collapse.finish());
    outcome.keep_within_requests();
    outcome
}

impl Backlogs for Servers {
    fn work(&mut self, history: &History, node: NodeId, now: Time) -> Work {
        self.advance(history, now);
        let server = &mut self.members[node.index()];
        server.set_arrival_rates(&self.rates_per_node, self.nodes_in_service);
        server.work_after((now - self.now).seconds())
    }
}

impl Servers {
    pub(super) fn new(clients: &Clients, links: Links, tally: Tally) -> Servers {
        // A request has at most as many attempts as there are nodes.
        let attempts = clients.retries.min(clients.members - 1) as usize + 1;

        let mut servers = Servers {
            capacity: clients.capacity_per_s(),
            steps: Steps::new(clients.timeout, links.usual.longest_wait),
            usual_network: UsualNetwork::new(links.usual.failing, attempts),
            links,
            usual_rate: clients.rate.per_second(),
            now: Time::ZERO,
            cursor: HistoryCursor::new(clients.removal_delay()),
            rate: clients.rate.per_second(),
            members: vec![Server::new(clients, attempts); clients.members as usize],
            affected: Vec::new(),
            nodes_in_service: 0,
            rates_per_node: vec![0.0; attempts],
            keeps_up: true,
            collapse: CollapseTracker::new(tally.measured.clone()),
            tally,
        };
        servers.distribute_requests();
        servers
    }

    /// Advances to the last change or end of a step that is not after `until`. Stopping in between
    /// would make the results depend on when the engine asks.
    fn advance(&mut self, history: &History, until: Time) {
        loop {
            // Rates are constant until the next change, verdict, surge or end of a step.
            let step = self.steps.at(self.now);
            let end_of_step =
                if self.keeps_up { Time::NEVER } else { self.steps.times_of(step).end };
            let next = end_of_step.min(self.cursor.next_time(history));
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
            if let Some(factor) = self.cursor.take_load_factor(history, next) {
                self.rate = self.usual_rate * factor;
            }
            while let Some(change) = self.cursor.take_change(history, next) {
                self.apply_change(history, change);
            }
            while let Some(verdict) = self.cursor.take_verdict(next) {
                self.members[verdict.node.index()].removal = verdict.cause;
                self.mark_affected(verdict.node);
            }

            self.distribute_requests();
        }
    }

    fn apply_change(&mut self, history: &History, change: &StatusChange) {
        let node = change.node;
        // Only members serve requests.
        let Some(server) = self.members.get_mut(node.index()) else { return };

        let links = self.links.added_shares(history, &change.statuses);
        for batch in server.set_statuses(&change.statuses, links, &self.steps) {
            self.fail(node.index(), &batch);
        }
        self.mark_affected(node);
        self.cursor.pass_on_verdict(change, self.members[node.index()].verdict);
    }

    fn mark_affected(&mut self, node: NodeId) {
        if let Err(position) = self.affected.binary_search(&node.index()) {
            self.affected.insert(position, node.index());
        }
    }

    /// Recalculates the rate at which requests arrive at each node, and whether steps are needed.
    fn distribute_requests(&mut self) {
        self.affected.retain(|node| !self.members[*node].is_unaffected());
        let out_of_service =
            self.affected.iter().filter(|node| !self.members[**node].is_in_service());
        self.nodes_in_service = self.members.len() - out_of_service.count();

        // New requests are divided evenly among the nodes in service.
        let arriving = self.usual_network.arrivals(self.rate);
        for (rate, at_all_nodes) in self.rates_per_node.iter_mut().zip(arriving) {
            *rate = at_all_nodes / self.nodes_in_service.max(1) as f64;
        }

        // The retries after failures at one node are divided among the others. If three nodes get
        // 40 requests per second each, and one fails them all, `rates_per_node` is `[40, 20]`.
        // `Server::set_arrival_rates` subtracts a node's own retries, so that node gets `[40, 0]`.
        for node in &self.affected {
            for (retries, rate) in self.rates_per_node.iter_mut().enumerate() {
                *rate +=
                    self.members[*node].retry_rate_per_other_node(retries, self.nodes_in_service);
            }
        }

        // Above the capacity, even healthy nodes build up a backlog.
        if total(&self.rates_per_node) > self.capacity {
            self.affected = Vec::from_iter(0..self.members.len());
        }

        self.keeps_up = self.nodes_in_service > 0;
        let mut strained = 0;
        let mut able_to_work = self.members.len();
        for node in &self.affected {
            let server = &mut self.members[*node];
            server.set_arrival_rates(&self.rates_per_node, self.nodes_in_service);
            self.keeps_up &= server.keeps_up();
            if server.is_strained() {
                strained += 1;
            } else if server.is_disrupted() {
                able_to_work -= 1;
            }
        }
        self.collapse.end_if_recovered(strained, able_to_work, self.now);
    }

    /// Requests arrive and are served for some seconds, in which nothing else changes.
    fn flow(&mut self, seconds: f64, step: u64) {
        for position in 0..self.affected.len() {
            let node = self.affected[position];
            let failed = self.members[node].flow(seconds, step, self.nodes_in_service);
            for batch in failed.into_iter().flatten() {
                self.fail(node, &batch);
            }

            // Without a node in service, all new requests fail. Each node takes an equal blame.
            if self.nodes_in_service == 0 {
                let requests = self.rate * seconds / self.members.len() as f64;
                let cause = self.members[node].cause_of_removal();
                let attempts = self.usual_network.arrivals(requests).collect();
                self.fail(node, &Batch { step, attempts, cause });
            }
        }
    }

    /// Fails the requests that have waited for a whole timeout, and sends the retries.
    fn end_step(&mut self, step: u64) {
        for position in 0..self.affected.len() {
            let node = self.affected[position];
            if let Some(expired_step) = step.checked_sub(self.steps.per_timeout)
                && let Some(batch) = self.members[node].time_out(expired_step)
            {
                self.fail(node, &batch);
            }
            while let Some(batch) = self.members[node].time_out_on_links(step) {
                self.fail(node, &batch);
            }
            self.members[node].begin_retries(self.steps.length.seconds());
        }
        self.collapse.end_step(self.steps.times_of(step), self.rate * self.steps.length.seconds());
    }

    /// Handles a batch of attempts that fail at a node. Clients try again in the next step, if they
    /// have a retry left and have made fewer attempts than there are nodes.
    ///
    /// A request counts as `retried` as soon as its first attempt fails. If its last retry fails,
    /// too, it moves from `retried` to `failed`.
    fn fail(&mut self, node: usize, Batch { step, attempts, cause }: &Batch) {
        // This is 0 for a step in the warm-up, and 1 for a step within the measured time.
        let measured_share =
            self.tally.seconds(&self.steps.times_of(*step)) / self.steps.length.seconds();
        let server = &mut self.members[node];
        let failed = &mut self.tally.outcome.failed[*cause as usize];
        let retried = &mut self.tally.outcome.retried;
        let other_nodes = server.others_among(self.nodes_in_service);

        for (retries, &requests) in attempts.iter().enumerate() {
            let is_first_attempt = retries == 0;
            let later_attempts = &mut server.to_retry[retries + 1..];
            let can_retry = !later_attempts.is_empty() && retries < other_nodes;

            if can_retry {
                // The usual network may use up further retries before one arrives, or all of them.
                let arrivals = self.usual_network.arrivals(requests);
                for (later, arriving) in later_attempts.iter_mut().zip(arrivals) {
                    *later += arriving;
                }
                let never_arriving = requests * self.usual_network.fails_all(later_attempts.len());
                *failed += never_arriving * measured_share;
                *retried -= never_arriving * measured_share;
                if is_first_attempt {
                    *retried += requests * measured_share;
                }
            } else {
                *failed += requests * measured_share;
                if !is_first_attempt {
                    *retried -= requests * measured_share;
                }
                // Only failures that the cluster brings upon itself count towards a collapse.
                if matches!(cause, FailureCause::Overload | FailureCause::FalsePositive) {
                    self.collapse.add_failed(requests);
                }
            }
        }
    }
}
