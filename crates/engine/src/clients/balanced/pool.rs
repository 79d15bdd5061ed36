//! What becomes of requests while a given number of nodes is failing, removed or degraded.
//!
//! For example, 2 of 10 nodes in service have crashed, and clients retry once. A request fails if
//! both attempts go to crashed nodes, which has a chance of 2/10 × 1/9, or 2.2 %. A further 17.8 %
//! of the requests succeed only with their retry.

use std::ops::Range;

use hbsim_base::units::Time;

use super::{Change, State};
use crate::clients::links::ROUNDING_ERROR;
use crate::clients::outcome::Tally;
use crate::clients::{Clients, FailureCause};

/// A number for each cause, in the order of [`FailureCause::ALL`].
type ByCause = [f64; FailureCause::ALL.len()];

/// All nodes at one moment.
#[derive(Default)]
pub(super) struct Pool {
    /// How many nodes are in service although every attempt fails there.
    failing: ByCause,
    /// By the number of a retry: how many of them work again from that retry on.
    recovering: Vec<f64>,
    /// How many nodes clients avoid.
    removed: ByCause,
    /// The requests with which all open breakers together try their nodes in vain.
    failed_trials_per_s: ByCause,
    /// For each degraded node, the share of attempts that fail on its links.
    degraded: Vec<f64>,
    /// The share of attempts that fail on the way to any node, even without a fault.
    usual_failing_share: f64,
}

impl Pool {
    /// A pool in which all nodes work.
    pub(super) fn new(usual_failing_share: f64, retries: u32) -> Pool {
        let recovering = vec![0.0; retries as usize + 1];
        Pool { usual_failing_share, recovering, ..Pool::default() }
    }

    pub(super) fn failing_nodes(&self) -> f64 {
        total(self.failing)
    }

    /// How many nodes are failing or removed.
    pub(super) fn unusable_nodes(&self) -> f64 {
        total(self.failing) + total(self.removed)
    }

    pub(super) fn apply(&mut self, change: Change) {
        let cause = change.cause as usize;
        let sign = if change.enters { 1.0 } else { -1.0 };
        match change.state {
            State::Failing => self.failing[cause] += sign,
            State::Recovering { retry } => self.recovering[retry] += sign,
            State::Removed => self.removed[cause] += sign,
            State::HalfOpen { failed_trials_per_s } => {
                self.failed_trials_per_s[cause] += failed_trials_per_s * sign;
            }
            State::Degraded { failing_share } if change.enters => self.degraded.push(failing_share),
            State::Degraded { failing_share } => {
                let position = self.degraded.iter().position(|share| *share == failing_share);
                self.degraded.swap_remove(position.expect("each period begins before it ends"));
            }
        }
    }

    /// Adds what becomes of the requests in a period in which the pool does not change.
    pub(super) fn add_period(&self, clients: &Clients, period: Range<Time>, tally: &mut Tally) {
        for (part, rate) in tally.rates(period) {
            self.add_requests(clients, tally.requests(&part), rate, tally);
        }
    }

    /// Adds what becomes of a number of requests that arrive at `rate` per second.
    fn add_requests(&self, clients: &Clients, all_requests: f64, rate: f64, tally: &mut Tally) {
        if all_requests == 0.0 {
            return;
        }
        let nodes_in_service = f64::from(clients.members) - total(self.removed);
        if nodes_in_service == 0.0 {
            add_failed_by_cause(self.removed, all_requests, tally);
            return;
        }
        let failed_trials = self.add_trials(clients, all_requests, rate, tally);
        let requests = all_requests - failed_trials;

        // Failures in the network count as fractions of nodes: a node that half of the attempts do
        // not reach is half unreachable.
        let failing_nodes = total(self.failing);
        let working_nodes = nodes_in_service - failing_nodes;
        let degraded_nodes: f64 = self.degraded.iter().sum();
        let unreachable_nodes =
            degraded_nodes + self.usual_failing_share * (working_nodes - degraded_nodes);

        // Some requests reach no working node with any of their attempts.
        let failed_share =
            self.chance_that_all_attempts_fail(clients, failing_nodes, nodes_in_service);
        if failed_share > 0.0 {
            let mut nodes_to_blame = self.failing;
            nodes_to_blame[FailureCause::NETWORK as usize] += unreachable_nodes;
            add_failed_by_cause(nodes_to_blame, requests * failed_share, tally);
        }

        // The others are served as far as the capacity allows.
        let arriving_share = 1.0 - failed_share;
        let excess_share = self.excess_per_s(clients, arriving_share * rate, working_nodes) / rate;
        let served_share = (arriving_share - excess_share).max(0.0);
        tally.add_failed(FailureCause::Overload, requests * (arriving_share - served_share));

        if served_share > 0.0 && clients.retries > 0 {
            let first_attempt_fails = (failing_nodes + unreachable_nodes) / nodes_in_service;
            // With one node both chances are equal, and rounding must not make a negative count.
            let saved_by_retry = (first_attempt_fails - failed_share).max(0.0);
            tally.outcome.retried += requests * saved_by_retry * served_share / arriving_share;
        }
    }

    /// How many of the requests that arrive per second exceed the capacity of their node. A
    /// degraded node gets fewer than the others, but cannot lend them its spare capacity.
    fn excess_per_s(&self, clients: &Clients, arriving_per_s: f64, working_nodes: f64) -> f64 {
        let reachable_nodes = working_nodes - self.degraded.iter().sum::<f64>();
        if reachable_nodes <= 0.0 {
            return 0.0;
        }
        let per_intact_node = arriving_per_s / reachable_nodes;
        let excess = |failing_share: f64| {
            (per_intact_node * (1.0 - failing_share) - clients.capacity_per_s()).max(0.0)
        };
        let intact_nodes = working_nodes - self.degraded.len() as f64;
        intact_nodes * excess(0.0) + self.degraded.iter().copied().map(excess).sum::<f64>()
    }

    /// Adds what becomes of the requests that open breakers let through. Returns how many of them
    /// fail.
    fn add_trials(&self, clients: &Clients, requests: f64, rate: f64, tally: &mut Tally) -> f64 {
        let mut failed = 0.0;
        for cause in FailureCause::ALL {
            let share = self.failed_trials_per_s[cause as usize] / rate;
            // Rounding can leave a tiny rate after all breakers have closed.
            if share <= ROUNDING_ERROR {
                continue;
            }

            let trials = share * requests;
            if clients.retries == 0 {
                tally.add_failed(cause, trials);
                failed += trials;
            } else {
                tally.outcome.retried += trials;
            }
        }
        failed
    }

    /// The chance that a request fails in spite of its retries, each of which goes to a node that
    /// was not tried yet.
    fn chance_that_all_attempts_fail(
        &self,
        clients: &Clients,
        failing_nodes: f64,
        nodes_in_service: f64,
    ) -> f64 {
        let attempts = (clients.retries + 1).min(nodes_in_service as u32) as usize;

        // `all_fail[n]` is the chance that n attempts all fail. At first, only the failing nodes
        // count. If 2 of 10 nodes fail, the list is 1, 2/10, 2/10 × 1/9, 0.
        let mut all_fail = vec![1.0];
        for count in 1..=attempts {
            let mut chance = 1.0;
            let mut still_failing = failing_nodes;
            for (n, recovering) in self.recovering[..count].iter().enumerate() {
                // The nodes that fail the later attempts fail now, too, but none is tried twice.
                still_failing -= recovering;
                let later_attempts = (count - 1 - n) as f64;
                chance *=
                    (still_failing - later_attempts).max(0.0) / (nodes_in_service - later_attempts);
            }
            all_fail.push(chance);
        }

        // Each degraded node adds the cases in which one of n + 1 attempts fails there, and the
        // other n elsewhere. Among N nodes, one of the attempts goes there with the chance
        // (n + 1) / N. The others then choose among N - 1 nodes, which raises their chance to fail
        // by the factor N / (N - n).
        for failing_share in &self.degraded {
            // Backwards, so that `all_fail[n]` does not include this node yet.
            for n in (0..attempts).rev() {
                let weight = (n + 1) as f64 / (nodes_in_service - n as f64);
                all_fail[n + 1] += all_fail[n] * weight * failing_share;
            }
        }

        // Each attempt either fails in the usual network, or is one more that must fail at a node.
        // After k passes, `all_fail[n]` is the chance that k attempts fail in either way, and n
        // further ones at nodes.
        let usual = self.usual_failing_share;
        for _ in 0..attempts {
            for n in 0..attempts {
                all_fail[n] = usual * all_fail[n] + (1.0 - usual) * all_fail[n + 1];
            }
        }
        f64::min(all_fail[0], 1.0)
    }
}

fn total(nodes: ByCause) -> f64 {
    nodes.iter().sum()
}

/// Divides failed requests among the causes, in proportion to their numbers of nodes.
fn add_failed_by_cause(nodes: ByCause, failed: f64, tally: &mut Tally) {
    for cause in FailureCause::ALL {
        tally.add_failed(cause, failed * nodes[cause as usize] / total(nodes));
    }
}
