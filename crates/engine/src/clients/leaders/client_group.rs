//! What the clients on one side of a partition experience while they follow the leaders.
//!
//! Suppose that the leader n0 is cut off from 10 s to 30 s, and that n1 is elected at 13 s. The
//! clients *outside* the partition get no reply from 10 s until they learn of n1. The *local*
//! clients still reach n0, and stay with it. What n0 accepts from them after 13 s are *late
//! writes*, of which n1 knows nothing. Once n0 steps down, their requests fail until 30 s.

use std::ops::Range;

use hbsim_base::units::{Span, Time};

use super::{Term, periods_without_writes};
use crate::clients::links::{FailureShares, either};
use crate::clients::outcome::Tally;
use crate::clients::periods::{Periods, overlap, without_last};
use crate::clients::timeline::{
    ALWAYS, Disruption, Disruptions, Episode, FOREVER, NodeTimeline, episodes, failing_attempts,
};
use crate::clients::{Clients, FailureCause, Target};

/// On which side clients are when a partition cuts their leader off.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Side {
    /// With the rest of the cluster.
    Outside,
    /// With their leader.
    Local,
}

/// What the clients on one side experience.
pub(super) struct ClientGroup<'a> {
    clients: &'a Clients,
    side: Side,
    /// What the network does to attempts when there is no fault.
    usual: FailureShares,
    /// When the clients have turned to each leader, beginning with the first election.
    switches: Vec<Time>,
    /// When the leader in use does not reply at once.
    disruptions: Disruptions,
    /// When no reply comes within the timeout either, or there is no leader yet.
    failing: Disruptions,
    /// The share of attempts that fail on the way to their leader.
    degraded: Periods<f64>,
    /// The share of requests that do not even arrive there.
    lost_requests: Periods<f64>,
    /// When they send writes that an old leader executes, or tries to, unless they are lost.
    late_writes: Vec<Range<Time>>,
}

impl<'a> ClientGroup<'a> {
    /// Follows the leaders of these terms, which are sorted by their start.
    pub(super) fn new(
        clients: &'a Clients,
        side: Side,
        terms: &[Term<'_>],
        usual: FailureShares,
    ) -> Self {
        let first_election = terms.first().map_or(FOREVER, |term| term.leads.start);
        let mut group = ClientGroup {
            clients,
            side,
            usual,
            switches: vec![first_election],
            disruptions: Periods::default(),
            failing: Periods::from_iter([(Time::ZERO..first_election, Disruption::NO_LEADER)]),
            degraded: Periods::default(),
            lost_requests: Periods::default(),
            late_writes: Vec::new(),
        };

        for (position, term) in terms.iter().enumerate() {
            let (replaced_at, switch) = match terms.get(position + 1) {
                Some(next) => (next.leads.start, group.switch_time(term, next)),
                None => (FOREVER, FOREVER),
            };
            // The clients use this leader from their last switch until their next one.
            let last_switch = group.switches[position];
            let used = last_switch..switch.max(last_switch);
            group.switches.push(used.end);

            group.record_disruptions(term, replaced_at, used.clone());
            if !clients.needs_majority {
                let delayed = &term.node.added_latency;
                let punctual = delayed.gaps(used.clone()).map(|sent| (sent, Span::ZERO));
                for (sent, latency) in punctual.chain(delayed.within(used)) {
                    group.record_late_writes(term, replaced_at, sent, latency);
                }
            }
        }
        group
    }

    /// When the clients turn from the leader of `term` to the leader of the next term.
    fn switch_time(&self, term: &Term<'_>, next: &Term<'_>) -> Time {
        // There is nothing to learn if the same machine goes on leading. A standby always does,
        // under the name of the node that it has replaced.
        if term.node.is_standby() || term.node.id == next.node.id {
            return next.leads.start;
        }

        let learned = next.leads.start + self.clients.learn_after;
        match self.side {
            Side::Outside => learned,
            // Local clients stay until their leader steps down and the partition ends.
            Side::Local => term.node.cut_off.wait_out(learned.max(term.leads.end)),
        }
    }

    /// Records when attempts wait or fail while the leader of `term` is `used`. The next term
    /// starts at `replaced_at`.
    fn record_disruptions(&mut self, term: &Term<'_>, replaced_at: Time, used: Range<Time>) {
        let Term { node, leads } = term;

        // The leader refuses requests once it has stepped down. If fencing tokens or a majority
        // reject its writes, requests already fail when it is replaced.
        let is_fenced = self.clients.fencing_tokens || self.clients.needs_majority;
        let deposed = if is_fenced { leads.end.min(replaced_at) } else { leads.end };
        // Unless the leader is down at that moment, deposing it is a false positive.
        let cause = node.down.at(deposed).map_or(FailureCause::FalsePositive, |(_, cause)| cause);
        // It serves these clients again if it is elected again before they have turned away.
        let mut leads_again = Periods::default();
        if self.clients.target == Target::Leader {
            let next = node.leading.partition_point(|period| period.start <= leads.start);
            for period in node.leading[next..].iter().take_while(|period| period.start < used.end) {
                leads_again.push(period.clone(), ());
            }
        }
        let refusing = leads_again.gaps(overlap(&(deposed..FOREVER), &used));
        let refusing: Disruptions =
            refusing.map(|period| (period, Disruption::refused(cause))).collect();

        // Where disruptions overlap, the one on top counts. Crashes and pauses are topmost.
        let mut disruptions = refusing
            .overlaid_with(node.without_majority.within(used.clone()).collect())
            .overlaid_with(self.partition_disruptions(node, used.clone()))
            .overlaid_with(node.seen_by_all(used.clone()));

        if self.side == Side::Local {
            // Once there is a successor, only the partition keeps local clients from using it. So
            // the partition is to blame for whatever disrupts them then.
            let mut stranded = Periods::default();
            for (outage, ()) in node.cut_off.within(overlap(&(replaced_at..FOREVER), &used)) {
                for (period, mut disruption) in disruptions.within(outage) {
                    disruption.cause = FailureCause::NETWORK;
                    stranded.push(period, disruption);
                }
            }
            disruptions = disruptions.overlaid_with(stranded);
        }

        // A waiting request only succeeds if the leader continues before it is replaced.
        let deadline = replaced_at.min(used.end);
        self.failing
            .extend(failing_attempts(&disruptions, self.usual.longest_wait, deadline).iter());
        self.disruptions.extend(disruptions.iter());
        self.degraded.extend(node.degraded.within(used.clone()));
        self.lost_requests.extend(node.lost_requests.within(used));
    }

    /// When partitions keep a node from serving these clients in a period. Outside clients cannot
    /// reach the node at all. Local clients are served until the node stops by itself.
    fn partition_disruptions(&self, node: &NodeTimeline, period: Range<Time>) -> Disruptions {
        if self.side == Side::Outside {
            let outages = node.cut_off.within(period);
            return outages.map(|(outage, ())| (outage, Disruption::OUTAGE)).collect();
        }
        let stop_after = self.clients.actions.fail_over.and_then(|fail_over| fail_over.stop_after);
        periods_without_writes(node, stop_after, period.clone())
            .map(|stop| (overlap(&stop, &period), Disruption::refused(FailureCause::NETWORK)))
            .collect()
    }

    /// Records the writes that the leader of `term` executes, but that its successor does not know.
    /// They are `sent` in this period, and what counts is their arrival, `latency` later.
    fn record_late_writes(
        &mut self,
        term: &Term<'_>,
        replaced_at: Time,
        sent: Range<Time>,
        latency: Span,
    ) {
        let Term { node, leads } = term;
        let arrivals = sent.start + latency..sent.end + latency;
        let when_sent = |part: Range<Time>| {
            sent.start + (part.start - arrivals.start)..sent.start + (part.end - arrivals.start)
        };

        let unknown_to_successor = match node.cut_off.at(replaced_at) {
            // The successor lacks all that the old leader has accepted since it was cut off.
            Some((outage, ())) if self.clients.async_replication => outage.start..leads.end,
            _ => replaced_at..leads.end,
        };
        // The old leader accepts such writes whenever it runs and these clients reach it.
        let partitions = self.partition_disruptions(node, sent.clone());
        for running in node.of_process.gaps(overlap(&unknown_to_successor, &arrivals)) {
            self.late_writes.extend(partitions.gaps(when_sent(running)));
        }

        // A leader that is replaced during a pause does not know that when it resumes, so it
        // executes the writes that have waited for it.
        for (pause, disruption) in node.of_process.overlapping(arrivals.clone()) {
            let resumes_as_leader =
                pause.end < FOREVER && pause.end <= leads.end && !node.down.contains(pause.end);
            if disruption == Disruption::PAUSE && replaced_at < pause.end && resumes_as_leader {
                let sent = when_sent(overlap(&pause, &arrivals));
                match self.side {
                    Side::Outside => self.late_writes.extend(node.cut_off.gaps(sent)),
                    Side::Local => self.late_writes.push(sent),
                }
            }
        }
    }

    /// Adds the failed, retried and conflicting requests. These clients send `share` of all
    /// requests.
    pub(super) fn add_requests(&self, share: f64, tally: &mut Tally) {
        // An episode is an unbroken period of failing attempts. Retries save the requests near its
        // end: with 2 retries and a timeout of 1 s, those of the last 2 s. The earlier ones fail.
        let retry_time = self.clients.timeout.times(self.clients.retries.into());
        for episode in episodes(&self.failing) {
            let beyond_retries = without_last(&episode.period, retry_time);
            tally.outcome.retried +=
                share * tally.requests(&(beyond_retries.end..episode.period.end));
            for (period, disruption) in self.failing.within(beyond_retries) {
                tally.add_failed(disruption.cause, share * tally.requests(&period));
            }
        }

        // While the leader works, attempts can still fail in the network.
        let all_fail = |chance| libm::pow(chance, f64::from(self.clients.retries + 1));
        let intact = self.degraded.gaps(ALWAYS).map(|period| (period, 0.0));
        for (period, by_fault) in self.degraded.iter().chain(intact) {
            let failing_share = either(self.usual.failing, by_fault);
            for working in self.failing.gaps(period) {
                let requests = share * tally.requests(&working);
                tally.add_failed(FailureCause::NETWORK, all_fail(failing_share) * requests);
                tally.outcome.retried += (failing_share - all_fail(failing_share)) * requests;
            }
        }

        // A write conflicts if one of its attempts arrives, whether the client learns that or not.
        let mut late_writes = 0.0;
        for period in &self.late_writes {
            let intact = self.lost_requests.gaps(period.clone()).map(|part| (part, 0.0));
            for (part, by_fault) in intact.chain(self.lost_requests.within(period.clone())) {
                let arriving = 1.0 - all_fail(either(self.usual.lost, by_fault));
                late_writes += share * tally.requests(&part) * arriving;
            }
        }
        if self.clients.fencing_tokens {
            tally.outcome.rejected_writes += late_writes;
        } else {
            tally.outcome.conflicting_writes += late_writes;
        }
    }

    /// Adds the length of each unbroken disruption as a failover time. A crash or a hang always
    /// counts. A pause or an outage only counts if it ends because clients turn to another leader.
    /// A disruption that begins with a false positive never counts.
    pub(super) fn add_failovers(&self, tally: &mut Tally) {
        for Episode { period, first, has_crash } in episodes(&self.disruptions) {
            let has_switched = self.switches.binary_search(&period.end).is_ok();
            if first.cause != FailureCause::FalsePositive && (has_switched || has_crash) {
                tally.add_failover(period);
            }
        }
    }
}
