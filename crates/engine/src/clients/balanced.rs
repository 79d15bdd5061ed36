//! Clients that spread their requests evenly over all nodes in service, as a load balancer does.
//!
//! The calculation has two steps:
//!
//! 1. For each node by itself, a [`Backend`] finds when attempts fail there, and when clients avoid
//!    the node. The start and the end of each such period is a [`Change`].
//! 2. The changes of all nodes are applied to a [`Pool`] in the order of time. Between two changes,
//!    a constant share of the requests fails. For example, if one of ten nodes has crashed and is
//!    still in service, a tenth of the requests fail, or need a retry.
//!
//! A circuit breaker is *open* while it keeps requests away from a failing node. Now and then it
//! lets one request through, a *trial*, to see whether the node works again.

mod pool;

use std::ops::Range;

use hbsim_base::units::{Span, Time};

use super::links::FailureShares;
use super::outcome::Tally;
use super::periods::{Periods, without_last};
use super::timeline::{
    Disruption, Disruptions, Episode, FOREVER, NodeTimeline, Symptom, episodes, failing_attempts,
};
use super::{Breaker, Clients, FailureCause};
use pool::Pool;

/// Adds the results for the nodes with these timelines. All other nodes always work.
/// `usual` is what the network does to attempts when there is no fault.
pub(super) fn add(
    clients: &Clients,
    timelines: &[NodeTimeline],
    usual: FailureShares,
    tally: &mut Tally,
) {
    let mut changes = Changes::default();
    let mut failovers = Vec::new();
    for timeline in timelines {
        let backend = Backend::new(clients, timeline, usual, tally, &mut changes);
        backend.add_changes(&mut changes);
        backend.add_recoveries(&mut changes);
        backend.add_failovers(&mut failovers);
    }
    changes.0.sort_unstable_by_key(|change| change.time);

    let mut pool = Pool::new(usual.failing, clients.retries);
    // The periods in which every node is failing or removed.
    let mut blackouts = Periods::default();
    // The periods in which all attempts of a request can go to failing nodes.
    let mut too_few_retries = Periods::default();
    let mut last_change = Time::ZERO;
    for change in changes.0 {
        if change.time > last_change {
            pool.add_period(clients, last_change..change.time, tally);
            if pool.unusable_nodes() == f64::from(clients.members) {
                blackouts.push(last_change..change.time, ());
            }
            if pool.failing_nodes() > f64::from(clients.retries) {
                too_few_retries.push(last_change..change.time, ());
            }
        }
        last_change = change.time;
        pool.apply(change);
    }
    pool.add_period(clients, last_change..FOREVER, tally);

    for (mut failover, symptom) in failovers {
        if symptom == Symptom::Refused && clients.retries > 0 {
            // A retry follows at once, and hides the fault if it is sure to find a working node.
            failover.end = failover.end.min(too_few_retries.wait_out(failover.start));
        }
        // If no node works when the failover would end, it lasts until one works again.
        tally.add_failover(failover.start..blackouts.wait_out(failover.end));
    }
}

/// What is wrong with a node, from the point of view of clients.
#[derive(Clone, Copy)]
enum State {
    /// Clients still use the node, but every attempt fails.
    Failing,
    /// The node is also `Failing`, but works again from this retry of a new request on.
    Recovering { retry: usize },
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
    /// Records that one node is in `state` during these periods.
    fn add(
        &mut self,
        periods: impl IntoIterator<Item = Range<Time>>,
        state: State,
        cause: FailureCause,
    ) {
        for period in periods {
            self.0.push(Change { time: period.start, state, cause, enters: true });
            self.0.push(Change { time: period.end, state, cause, enters: false });
        }
    }
}

/// One node over the whole run.
struct Backend<'a> {
    clients: &'a Clients,
    tally: &'a Tally,
    /// When a share of the attempts fails on the node's links.
    degraded: &'a Periods<f64>,
    /// When the node does not reply at once.
    disruptions: Disruptions,
    /// The parts of the disruptions in which no reply comes within the timeout either.
    failing: Disruptions,
    /// When clients avoid the node, and why they began to.
    removed: Periods<FailureCause>,
}

impl<'a> Backend<'a> {
    /// Finds when clients avoid the node: after a verdict, before it joins, and while its circuit
    /// breaker is open. The trial requests of an open breaker are added to `changes`.
    fn new(
        clients: &'a Clients,
        timeline: &'a NodeTimeline,
        usual: FailureShares,
        tally: &'a Tally,
        changes: &mut Changes,
    ) -> Self {
        let disruptions = timeline.seen_from_outside();
        let failing = failing_attempts(&disruptions, usual.longest_wait, FOREVER);

        let mut removed = Periods::default();
        if let Some(delay) = clients.removal_delay() {
            for period in &timeline.marked_down {
                let cause = timeline.cause_of_verdict(period);
                removed.push(period.start + delay..period.end + delay, cause);
            }
        }
        removed = removed.overlaid_with(timeline.not_joined.with_value(FailureCause::Deployment));

        let degraded = &timeline.degraded;
        let mut backend = Backend { clients, tally, degraded, disruptions, failing, removed };
        if let Some(breaker) = clients.breaker {
            // Where the node is removed already, the earlier cause stays.
            backend.removed =
                backend.open_while_failing(breaker, changes).overlaid_with(backend.removed);
            backend.removed =
                backend.open_while_degraded(breaker, changes).overlaid_with(backend.removed);
        }
        backend
    }

    /// Adds when the node is failing, removed or degraded. It is never two of these at once.
    fn add_changes(&self, changes: &mut Changes) {
        for (period, disruption) in self.failing.iter() {
            changes.add(self.removed.gaps(period), State::Failing, disruption.cause);
        }

        for (period, cause) in self.removed.iter() {
            // A needless removal is not to blame for the time in which the node has really failed.
            let mut real_failures = Periods::default();
            for (part, disruption) in self.disruptions.within(period.clone()) {
                if disruption.cause.justifies_verdict() && !cause.justifies_verdict() {
                    real_failures.push(part.clone(), ());
                    changes.add([part], State::Removed, disruption.cause);
                }
            }
            changes.add(real_failures.gaps(period), State::Removed, cause);
        }

        for (period, failing_share) in self.degraded.iter() {
            for in_service in self.removed.gaps(period) {
                let working = self.failing.gaps(in_service);
                changes.add(working, State::Degraded { failing_share }, FailureCause::NETWORK);
            }
        }
    }

    /// Each retry comes one timeout later, unless the attempt was refused. So near the end of an
    /// episode, a retry finds the node working.
    fn add_recoveries(&self, changes: &mut Changes) {
        for Episode { mut period, .. } in episodes(&self.failing) {
            if self.removed.contains(period.end) {
                continue;
            }
            for retry in 1..=self.clients.retries as usize {
                let earlier = without_last(&period, self.clients.timeout);
                for (part, Disruption { cause, symptom }) in
                    self.failing.within(earlier.end..period.end)
                {
                    if symptom != Symptom::Refused {
                        changes.add(self.removed.gaps(part), State::Recovering { retry }, cause);
                    }
                }
                period = earlier;
            }
        }
    }

    /// Adds the time from each fault until clients have turned to the other nodes, or this node
    /// works again.
    fn add_failovers(&self, failovers: &mut Vec<(Range<Time>, Symptom)>) {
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

            failovers.push((period.start..end, first.symptom));
        }
    }

    /// The seconds between two requests to one node, if all nodes are in service.
    fn request_gap_s(&self, time: Time) -> f64 {
        f64::from(self.clients.members) / self.tally.rate_at(time)
    }

    /// When the breaker is open because all attempts fail. Adds the failed trials to `changes`.
    ///
    /// ```text
    /// period.start                         opens                 period.end   closes
    /// |-------------------|----------------|-----------|-----------|----:------|
    ///   until_enough_sent    time_to_fail    trial_gap   trial_gap   trial_gap
    /// ```
    ///
    /// The breaker opens when the last of `breaker.failures` requests has failed. It then lets one
    /// trial through in each `trial_gap`, and the first trial after the episode closes it.
    fn open_while_failing(&self, breaker: Breaker, changes: &mut Changes) -> Periods<FailureCause> {
        let mut open_periods = Periods::default();
        let disrupted = self.disruptions.with_value(());
        for Episode { period, first, .. } in episodes(&self.failing) {
            let request_gap_s = self.request_gap_s(period.start);
            let until_enough_sent = Span::from_seconds(f64::from(breaker.failures) * request_gap_s);
            let time_to_fail =
                if first.symptom == Symptom::Refused { Span::ZERO } else { self.clients.timeout };

            let opens = match open_periods.at(period.start) {
                // The breaker is still open from the last episode. The trial that would have closed
                // it fails, so the new open period follows without a break.
                Some((earlier, _)) if earlier.end < period.end => earlier.end,
                Some(_) => continue,
                None => {
                    // Only a node in service gets requests that can fail.
                    let enough_sent = self
                        .removed
                        .gaps(period.clone())
                        .find(|in_service| in_service.start + until_enough_sent < in_service.end);
                    let Some(in_service) = enough_sent else { continue };
                    in_service.start + until_enough_sent + time_to_fail
                }
            };
            if opens >= period.end {
                // Later requests succeed, but the breaker opens unless their replies come first.
                if opens < disrupted.wait_out(period.start) {
                    open_periods.push(opens..opens + breaker.open_for, first.cause);
                }
                continue;
            }

            // Trials cannot be more frequent than requests.
            let trial_gap =
                (breaker.open_for + time_to_fail).max(Span::from_seconds(request_gap_s));
            let half_open = State::HalfOpen { failed_trials_per_s: 1.0 / trial_gap.seconds() };
            changes.add(self.removed.gaps(opens..period.end), half_open, first.cause);

            let trials = (period.end - opens).nanos().div_ceil(trial_gap.nanos());
            let closes = opens + Span::from_nanos(trials * trial_gap.nanos());
            open_periods.push(opens..closes, first.cause);
        }
        open_periods
    }

    /// When the breaker is open because some attempts fail. Adds the failed trials to `changes`.
    ///
    /// The breaker opens after each series of failures, and closes with the first trial that
    /// happens to succeed. Both are assumed to take their mean time.
    fn open_while_degraded(
        &self,
        breaker: Breaker,
        changes: &mut Changes,
    ) -> Periods<FailureCause> {
        let mut open_periods = Periods::default();
        for (period, failing_share) in self.degraded.within(Time::ZERO..self.tally.measured.end) {
            let request_gap_s = self.request_gap_s(period.start);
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

            let mut opens = open_periods.wait_out(period.start) + closed_for;
            while opens < period.end {
                // At the latest, the first trial after the degradation succeeds.
                let trials = ((period.end - opens).seconds() / trial_gap_s).ceil();
                let closes = opens + open_for.min(Span::from_seconds(trials * trial_gap_s));
                let in_vain = opens..closes.min(period.end);
                changes.add(self.removed.gaps(in_vain), half_open, FailureCause::NETWORK);
                open_periods.push(opens..closes, FailureCause::NETWORK);
                opens = closes + closed_for;
            }
        }
        open_periods
    }
}
