//! What the clients on one side of a partition experience while they follow the leaders.
//!
//! A [`NodeTimeline`] has several views of the faults of a leader:
//!
//! - `of_process`: its crashes, hangs, pauses and starts.
//! - `seen_by_all`: these, and the periods in which every attempt fails on its links.
//! - `cut_off`: the partitions. They are in neither view, because their effect depends on the
//!   [`Side`]: see [`ClientGroup::partition_disruptions`].

use std::ops::Range;

use hbsim_base::units::Time;

use super::{Term, periods_without_writes};
use crate::clients::links::{FailureShares, either};
use crate::clients::outcome::Tally;
use crate::clients::periods::{Periods, overlap, without_last};
use crate::clients::timeline::{
    ALWAYS, Disruption, Disruptions, Episode, FOREVER, NodeTimeline, episodes, failing_attempts,
};
use crate::clients::{Clients, FailureCause};

// The results have no causes of their own for the following three, and count them as pauses.

/// Requests wait for the first election.
const NO_LEADER_YET: Disruption = Disruption::PAUSE;
/// Requests wait for the end of a partition.
const CUT_OFF: Disruption = Disruption::PAUSE;
/// A partition or packet loss is to blame.
const NETWORK: FailureCause = FailureCause::Pause;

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
    pub(super) fn new(clients: &'a Clients, side: Side, first_election: Time) -> ClientGroup<'a> {
        let failing = Disruptions::from_iter([(Time::ZERO..first_election, NO_LEADER_YET)]);
        ClientGroup {
            clients,
            side,
            switches: vec![first_election],
            disruptions: Disruptions::default(),
            failing,
            degraded: Periods::default(),
            lost_requests: Periods::default(),
            late_writes: Vec::new(),
        }
    }

    /// Records what the clients experience while they use the leader of `term`. Terms must be
    /// followed in the order of time.
    pub(super) fn follow(&mut self, term: &Term<'_>, next: Option<&Term<'_>>) {
        // The clients use this leader from their last switch until their next one.
        let next_term_start = next.map_or(FOREVER, |next| next.leads.start);
        let start = self.switches[self.switches.len() - 1];
        let used = start..self.switch_time(term, next).max(start);
        self.switches.push(used.end);

        self.degraded.extend(term.node.degraded.within(used.clone()));
        self.lost_requests.extend(term.node.lost_requests.within(used.clone()));
        if !self.clients.needs_majority {
            self.record_accepted_late_writes(term, next_term_start, used.clone());
            self.record_late_writes_after_pauses(term, next_term_start, used.clone());
        }

        // Where disruptions overlap, the later one in this list counts.
        let mut disruptions = Disruptions::default();
        for stronger in [
            self.refusals(term, next_term_start, &used),
            term.without_majority.within(used.clone()).collect(),
            self.partition_disruptions(term.node, used.clone()),
            term.node.seen_by_all(used.clone()),
        ] {
            disruptions = disruptions.overlaid_with(stronger);
        }

        if self.side == Side::Local {
            // Once there is a successor, only the partition keeps local clients from using it. So
            // the partition is to blame for whatever disrupts them then.
            let with_successor = overlap(&(next_term_start..FOREVER), &used);
            let mut stranded = Disruptions::default();
            for (outage, ()) in term.node.cut_off.within(with_successor) {
                for (period, disruption) in disruptions.within(outage) {
                    stranded.push(period, Disruption { cause: NETWORK, ..disruption });
                }
            }
            disruptions = disruptions.overlaid_with(stranded);
        }

        // A waiting request only succeeds if the leader continues before it is replaced.
        let failing =
            failing_attempts(&disruptions, self.clients.timeout, next_term_start.min(used.end));
        self.failing.extend(failing.iter());
        self.disruptions.extend(disruptions.iter());
    }

    /// The part of `used` in which the leader of `term` refuses requests, because it is deposed.
    fn refusals(&self, term: &Term<'_>, next_term_start: Time, used: &Range<Time>) -> Disruptions {
        // The old leader refuses requests once it has stepped down. If fencing tokens or a majority
        // reject its writes, requests already fail when the next term starts.
        let is_fenced = self.clients.fencing_tokens || self.clients.needs_majority;
        let refuses_from =
            if is_fenced { term.leads.end.min(next_term_start) } else { term.leads.end };

        // If the leader is down at that moment, the refusals after its restart have the same cause.
        // Otherwise, a working leader was deposed, which is a false positive.
        let cause =
            term.node.down.at(refuses_from).map_or(FailureCause::FalsePositive, |(_, cause)| cause);
        let mut refusing = Disruptions::default();
        refusing.push(overlap(&(refuses_from..FOREVER), used), Disruption::refused(cause));
        refusing
    }

    /// When the clients turn from the leader of `term` to the leader of the next term.
    fn switch_time(&self, term: &Term<'_>, next: Option<&Term<'_>>) -> Time {
        let Some(next) = next else { return FOREVER };
        let is_same_machine = term.is_standby || std::ptr::eq(term.node, next.node);
        if is_same_machine {
            return next.leads.start;
        }

        let learned = next.leads.start + self.clients.learn_after;
        if self.side == Side::Outside {
            return learned;
        }

        // Local clients stay until their leader steps down and the partition ends.
        let stepped_down_and_learned = learned.max(term.leads.end);
        term.node.cut_off.wait_out(stepped_down_and_learned)
    }

    /// When partitions keep a node from serving these clients in a period. Outside clients cannot
    /// reach the node at all. Local clients are served until the node stops by itself.
    fn partition_disruptions(&self, node: &NodeTimeline, period: Range<Time>) -> Disruptions {
        let stop_after = self.clients.actions.fail_over.and_then(|fail_over| fail_over.stop_after);
        match self.side {
            Side::Outside => {
                node.cut_off.within(period.clone()).map(|(outage, ())| (outage, CUT_OFF)).collect()
            }
            Side::Local => periods_without_writes(node, stop_after, period.clone())
                .map(|stop| (overlap(&stop, &period), Disruption::refused(NETWORK)))
                .collect(),
        }
    }

    /// Records the writes that the leader of `term` accepts, but that its successor does not know.
    /// Clients send to the old leader during `used`.
    fn record_accepted_late_writes(
        &mut self,
        term: &Term<'_>,
        next_term_start: Time,
        used: Range<Time>,
    ) {
        let Term { node, leads, .. } = term;

        let late = match node.cut_off.at(next_term_start) {
            // The successor lacks all that the old leader has accepted since it was cut off.
            Some((outage, ())) if self.clients.async_replication => outage.start..leads.end,
            _ => next_term_start..leads.end,
        };
        // The old leader accepts such writes whenever it runs and these clients reach it.
        let of_process = node.of_process.within(used.clone()).collect();
        let disruptions = self.partition_disruptions(node, used.clone()).overlaid_with(of_process);
        self.late_writes.extend(disruptions.gaps(overlap(&late, &used)));
    }

    /// Records the writes that wait for a paused leader while it is replaced. It executes them when
    /// it resumes, because it does not know of its successor.
    fn record_late_writes_after_pauses(
        &mut self,
        term: &Term<'_>,
        next_term_start: Time,
        used: Range<Time>,
    ) {
        let Term { node, leads, .. } = term;
        for (pause, disruption) in node.of_process.overlapping(used.clone()) {
            let is_replaced_meanwhile = next_term_start < pause.end;
            let resumes_as_leader =
                pause.end < FOREVER && pause.end <= leads.end && !node.down.contains(pause.end);
            if disruption == Disruption::PAUSE && is_replaced_meanwhile && resumes_as_leader {
                let sent = overlap(&pause, &used);
                match self.side {
                    Side::Outside => self.late_writes.extend(node.cut_off.gaps(sent)),
                    Side::Local => self.late_writes.push(sent),
                }
            }
        }
    }

    /// Adds the failed, retried and conflicting requests. These clients send `share` of all
    /// requests.
    pub(super) fn add_requests(&self, share: f64, usual: FailureShares, tally: &mut Tally) {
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
        let all_fail = |failing| libm::pow(failing, f64::from(self.clients.retries + 1));
        let intact = self.degraded.gaps(ALWAYS).map(|period| (period, 0.0));
        for (period, by_fault) in self.degraded.iter().chain(intact) {
            let failing = either(usual.failing, by_fault);
            for working in self.failing.gaps(period) {
                let requests = share * tally.requests(&working);
                tally.add_failed(NETWORK, all_fail(failing) * requests);
                tally.outcome.retried += (failing - all_fail(failing)) * requests;
            }
        }

        // A write conflicts if one of its attempts arrives, whether the client learns that or not.
        let mut late = 0.0;
        for period in &self.late_writes {
            for intact in self.lost_requests.gaps(period.clone()) {
                late += share * tally.requests(&intact) * (1.0 - all_fail(usual.lost));
            }
            for (degraded, lost) in self.lost_requests.within(period.clone()) {
                late +=
                    share * tally.requests(&degraded) * (1.0 - all_fail(either(usual.lost, lost)));
            }
        }
        if self.clients.fencing_tokens {
            tally.outcome.rejected_writes += late;
        } else {
            tally.outcome.conflicting_writes += late;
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
