//! Clients that spread their requests evenly over all nodes in service, as a load balancer does.
//!
//! The calculation has two steps:
//!
//! 1. For each node by itself, a [`Backend`] finds when attempts fail there, and when clients avoid
//!    the node. The start and the end of each such period is a [`Change`].
//! 2. The changes of all nodes are applied to a [`Pool`] in the order of time. Between two changes,
//!    a constant share of the requests fails. For example, if one of ten nodes has crashed and is
//!    still in service, a tenth of the requests fail, or need a retry.

use std::ops::Range;

use hbsim_base::units::{Span, Time};

use super::links::{FailureShares, ROUNDING_ERROR};
use super::outcome::Tally;
use super::periods::Periods;
use super::timeline::{
    Disruptions, Episode, FOREVER, NodeTimeline, Symptom, episodes, failing_attempts,
};
use super::{Breaker, Clients, FailureCause};

/// Adds the results for the nodes with these timelines. All other nodes always work.
pub(super) fn add(
    clients: &Clients,
    timelines: &[NodeTimeline],
    usual: FailureShares,
    tally: &mut Tally,
) {
    let mut changes = Changes::default();
    let mut failovers = Vec::new();
    for timeline in timelines {
        let mut backend = Backend::new(clients, timeline);
        if let Some(breaker) = clients.breaker {
            backend.open_breaker_while_failing(breaker, tally, &mut changes);
            backend.open_breaker_while_degraded(breaker, tally, &mut changes);
        }
        backend.add_changes(&mut changes);
        backend.add_failovers(&mut failovers);
    }
    changes.0.sort_unstable_by_key(|change| change.time);

    let mut pool = Pool { usual_failing_share: usual.failing, ..Pool::default() };
    // The periods in which every node is failing or removed.
    let mut blackouts = Periods::default();
    let mut last_change = Time::ZERO;
    for change in changes.0 {
        if change.time > last_change {
            pool.add_period(clients, last_change..change.time, tally);
            if total(pool.failing) + total(pool.removed) == f64::from(clients.members) {
                blackouts.push(last_change..change.time, ());
            }
        }
        last_change = change.time;
        pool.apply(change);
    }
    pool.add_period(clients, last_change..FOREVER, tally);

    for failover in failovers {
        // If no node works when the failover would end, it lasts until one works again.
        tally.add_failover(failover.start..blackouts.wait_out(failover.end));
    }
}

/// What is wrong with a node, from the point of view of clients.
#[derive(Clone, Copy)]
enum State {
    /// Clients still use the node, but every attempt fails.
    Failing,
    /// Clients avoid the node.
    Removed,
    /// The node's breaker is open, but lets trial requests through. It also counts as `Removed`.
    HalfOpen { failed_trials_per_s: f64 },
    /// The node works and is in service, but some attempts fail on its links.
    Degraded { failing_share: f64 },
}

/// One node enters or leaves a state.
struct Change {
    time: Time,
    state: State,
    cause: FailureCause,
    enters: bool,
}

#[derive(Default)]
struct Changes(Vec<Change>);

impl Changes {
    /// Records that one node is in `state` during `period`.
    fn add(&mut self, period: Range<Time>, state: State, cause: FailureCause) {
        self.0.push(Change { time: period.start, state, cause, enters: true });
        self.0.push(Change { time: period.end, state, cause, enters: false });
    }
}

/// One node over the whole run.
struct Backend<'a> {
    clients: &'a Clients,
    /// When a share of the attempts fails on the node's links.
    degraded: &'a Periods<f64>,
    /// When the node does not reply at once.
    disruptions: Disruptions,
    /// The parts of the disruptions in which no reply comes within the timeout either.
    failing: Disruptions,
    /// When clients avoid the node, and why. If the node crashes or is deployed in such a period,
    /// `add_changes` takes that as the cause instead.
    removed: Periods<FailureCause>,
}

impl<'a> Backend<'a> {
    fn new(clients: &'a Clients, timeline: &'a NodeTimeline) -> Self {
        let disruptions = timeline.seen_from_outside();
        let failing = failing_attempts(&disruptions, clients.timeout, FOREVER);

        let mut removed = Periods::default();
        if let Some(delay) = clients.removal_delay() {
            for period in &timeline.marked_down {
                removed.push(period.start + delay..period.end + delay, FailureCause::FalsePositive);
            }
        }
        removed = removed.overlaid_with(timeline.not_joined.with_value(FailureCause::Deployment));

        Backend { clients, degraded: &timeline.degraded, disruptions, failing, removed }
    }

    /// Removes the node while its circuit breaker is open because all attempts fail, and adds the
    /// failed trial requests to `changes`.
    fn open_breaker_while_failing(
        &mut self,
        breaker: Breaker,
        tally: &Tally,
        changes: &mut Changes,
    ) {
        let mut open_periods = Periods::default();
        for Episode { period, first, .. } in episodes(&self.failing) {
            let request_gap_s = f64::from(self.clients.members) / tally.rate_at(period.start);
            let until_enough_sent = Span::from_seconds(f64::from(breaker.failures) * request_gap_s);
            let time_to_fail =
                if first.symptom == Symptom::Refused { Span::ZERO } else { self.clients.timeout };

            let opens = match open_periods.at(period.start) {
                // The breaker is still open from the last episode, and simply stays open.
                Some((still_open, _)) => still_open.end,
                None => period.start + until_enough_sent + time_to_fail,
            };
            if opens >= period.end || self.removed.contains(opens) {
                continue;
            }

            // Trials cannot be more frequent than requests.
            let trial_gap =
                (breaker.open_for + time_to_fail).max(Span::from_seconds(request_gap_s));
            let half_open = State::HalfOpen { failed_trials_per_s: 1.0 / trial_gap.seconds() };
            for in_service in self.removed.gaps(opens..period.end) {
                changes.add(in_service, half_open, first.cause);
            }

            // The first trial after the episode closes the breaker.
            let trials = (period.end - opens).nanos().div_ceil(trial_gap.nanos());
            let closes = opens + Span::from_nanos(trials * trial_gap.nanos());
            open_periods.push(opens..closes, first.cause);
        }
        self.removed = open_periods.overlaid_with(std::mem::take(&mut self.removed));
    }

    /// Removes the node while its circuit breaker is open because some attempts fail, and adds the
    /// failed trial requests to `changes`.
    ///
    /// The breaker opens after each series of failures, and closes with the first trial that
    /// happens to succeed. Both are assumed to take their mean time.
    fn open_breaker_while_degraded(
        &mut self,
        breaker: Breaker,
        tally: &Tally,
        changes: &mut Changes,
    ) {
        let mut open_periods = Periods::default();
        for (period, failing_share) in self.degraded.within(Time::ZERO..tally.measured().end) {
            let request_gap_s = f64::from(self.clients.members) / tally.rate_at(period.start);
            let trial_gap_s =
                (breaker.open_for + self.clients.timeout).seconds().max(request_gap_s);
            let half_open = State::HalfOpen { failed_trials_per_s: failing_share / trial_gap_s };

            // If each attempt fails with chance p, then k failures in a row take on average
            // (p^-k - 1) / (1 - p) attempts, and one success takes 1 / (1 - p).
            let success_share = 1.0 - failing_share;
            let requests_until_open =
                (libm::pow(failing_share, -f64::from(breaker.failures)) - 1.0) / success_share;
            let closed_for = Span::from_seconds(requests_until_open * request_gap_s);
            let open_for = Span::from_seconds(trial_gap_s / success_share);

            let mut opens = period.start + closed_for;
            while opens < period.end {
                let closes = period.end.min(opens + open_for);
                for in_service in self.removed.gaps(opens..closes) {
                    changes.add(in_service, half_open, FailureCause::Pause);
                }
                open_periods.push(opens..closes, FailureCause::Pause);
                opens = closes + closed_for;
            }
        }
        self.removed = open_periods.overlaid_with(std::mem::take(&mut self.removed));
    }

    /// Adds when the node is failing, removed or degraded. It is never two of these at once.
    fn add_changes(&self, changes: &mut Changes) {
        for (period, disruption) in self.failing.iter() {
            for in_service in self.removed.gaps(period) {
                changes.add(in_service, State::Failing, disruption.cause);
            }
        }

        for (period, cause) in self.removed.iter() {
            // A removal is no false positive if the node has really failed meanwhile.
            let real_failure = FailureCause::OF_RIGHT_VERDICTS.into_iter().find(|failure| {
                self.disruptions.within(period.clone()).any(|(_, found)| found.cause == *failure)
            });
            changes.add(period, State::Removed, real_failure.unwrap_or(cause));
        }

        for (period, failing_share) in self.degraded.iter() {
            for in_service in self.removed.gaps(period) {
                for working in self.failing.gaps(in_service) {
                    changes.add(working, State::Degraded { failing_share }, FailureCause::Pause);
                }
            }
        }
    }

    /// Adds the time from each fault until clients have turned to the other nodes, or this node
    /// works again.
    fn add_failovers(&self, failovers: &mut Vec<Range<Time>>) {
        for Episode { period, first, has_crash } in episodes(&self.disruptions) {
            if first.cause == FailureCause::FalsePositive {
                continue;
            }

            let end = match self.removed.overlapping(period.clone()).next() {
                // Clients did not use the node when the fault began.
                Some((removal, _)) if removal.start <= period.start => continue,
                Some((removal, _)) => removal.start,
                None if has_crash => period.end,
                // A pause or an outage that ends before clients react is no failover.
                None => continue,
            };

            let is_retried_at_once = self.clients.retries > 0 && first.symptom == Symptom::Refused;
            failovers.push(period.start..if is_retried_at_once { period.start } else { end });
        }
    }
}

/// A number for each cause, in the order of [`FailureCause::ALL`].
type ByCause = [f64; FailureCause::ALL.len()];

/// All nodes at one moment.
#[derive(Default)]
struct Pool {
    /// How many nodes are in service although every attempt fails there.
    failing: ByCause,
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
    fn apply(&mut self, change: Change) {
        let cause = change.cause as usize;
        let sign = if change.enters { 1.0 } else { -1.0 };
        match change.state {
            State::Failing => self.failing[cause] += sign,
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
    fn add_period(&self, clients: &Clients, period: Range<Time>, tally: &mut Tally) {
        for (part, rate) in tally.rates(period) {
            self.add_requests(clients, tally.requests(&part), rate, tally);
        }
    }

    /// Adds what becomes of a number of requests that arrive at `rate` per second.
    fn add_requests(&self, clients: &Clients, requests: f64, rate: f64, tally: &mut Tally) {
        if requests == 0.0 {
            return;
        }
        let nodes_in_service = f64::from(clients.members) - total(self.removed);
        if nodes_in_service == 0.0 {
            add_failed_by_cause(self.removed, requests, tally);
            return;
        }
        let requests = requests - self.add_trials(clients, requests, rate, tally);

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
            nodes_to_blame[FailureCause::Pause as usize] += unreachable_nodes;
            add_failed_by_cause(nodes_to_blame, requests * failed_share, tally);
        }

        // The others are served as far as the capacity allows.
        let arriving_share = 1.0 - failed_share;
        let share_within_capacity = (working_nodes * clients.capacity_per_s() / rate).min(1.0);
        let served_share = arriving_share.min(share_within_capacity);
        tally.add_failed(FailureCause::Overload, requests * (arriving_share - served_share));

        if served_share > 0.0 {
            let first_attempt_fails = (failing_nodes + unreachable_nodes) / nodes_in_service;
            // Without retries both chances are equal, and rounding must not make a negative count.
            let saved_by_retry = (first_attempt_fails - failed_share).max(0.0);
            tally.outcome.retried += requests * saved_by_retry * served_share / arriving_share;
        }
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

        // `all_fail[n]` is the chance that n attempts all go to failing nodes. That is drawing
        // without replacement: if 2 of 10 nodes fail, the list is 1, 2/10, 2/10 × 1/9, 0.
        let mut all_fail = vec![1.0];
        for n in 0..attempts {
            let next_fails = (failing_nodes - n as f64).max(0.0) / (nodes_in_service - n as f64);
            all_fail.push(all_fail[n] * next_fails);
        }

        // Each degraded node adds the cases in which one of n + 1 attempts fails there, and the
        // other n fail elsewhere. Going backwards keeps the node out of `all_fail[n]`.
        for failing_share in &self.degraded {
            for n in (0..attempts).rev() {
                let goes_there = (n + 1) as f64 / (nodes_in_service - n as f64);
                all_fail[n + 1] += all_fail[n] * goes_there * failing_share;
            }
        }

        // An attempt either fails in the usual network, or is one more that must meet a bad node.
        // After k passes, `all_fail[n]` is the chance that k attempts fail in either way, and n
        // further ones at bad nodes.
        let usual = self.usual_failing_share;
        for _ in 0..attempts {
            for n in 0..attempts {
                all_fail[n] = usual * all_fail[n] + (1.0 - usual) * all_fail[n + 1];
            }
        }
        all_fail[0].min(1.0)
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
