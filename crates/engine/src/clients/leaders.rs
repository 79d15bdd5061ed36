//! Clients that need one certain node: the elected leader, or a node whose standby takes over.
//!
//! For example, n0 leads until it crashes at 10 s, n1 is elected at 13 s, and clients need 1 s to
//! learn that. They use n0 until 14 s, so the requests of 4 s fail, and the failover time is 4 s.
//! If n0 is only cut off, it may go on accepting writes of which n1 knows nothing. These *late
//! writes* are conflicts, unless fencing tokens reject them.
//!
//! The calculation has three steps:
//!
//! 1. [`add_elected`] or [`add_standbys`] turns the history into a list of [`Term`]s: who leads
//!    when. In the example, these are n0 until 10 s, and n1 from 13 s on.
//! 2. [`ClientGroup::follow`] goes through the terms, and collects when attempts fail. There is one
//!    group of clients for each [`Side`] of a partition.
//! 3. [`ClientGroup::add_requests`] and [`ClientGroup::add_failovers`] turn these periods into
//!    numbers of requests and failover times.
//!
//! In all functions, `usual` is what the network does to attempts when there is no fault.

use std::ops::Range;

use hbsim_base::units::{Span, Time};

use super::actions::FailOver;
use super::links::{FailureShares, either};
use super::majority::{MonitorMajority, without_majority};
use super::outcome::Tally;
use super::periods::{Periods, overlap, without_last};
use super::timeline::{
    ALWAYS, Disruption, Disruptions, Episode, FOREVER, NodeTimeline, episodes, failing_attempts,
};
use super::{Clients, FailureCause};
use crate::outcome::history::History;
use crate::protocol::NodeRole;

/// The time in which one node considers itself the leader. It can last into the next term.
struct Term<'a> {
    node: &'a NodeTimeline,
    leads: Range<Time>,
    /// When the node cannot store writes, if it needs a majority for that.
    without_majority: &'a Disruptions,
    /// Whether a promoted standby leads. The same machine also leads in the next term (see
    /// [`add_standbys`]), so clients have nothing to learn when this term ends.
    is_standby: bool,
}

/// On which side clients are when a partition cuts their leader off.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Side {
    /// With the rest of the cluster.
    Outside,
    /// With their leader.
    Local,
}

/// Adds the results for a leader that the nodes elect.
pub(super) fn add_elected(
    clients: &Clients,
    history: &History,
    timelines: &[NodeTimeline],
    usual: FailureShares,
    tally: &mut Tally,
) {
    // The nodes that ever lead, each with the periods in which it reaches no majority.
    let mut leaders = Vec::new();
    for timeline in timelines.iter().filter(|timeline| !timeline.leading.is_empty()) {
        let in_minority = match timeline.node {
            Some(node) if clients.needs_majority => {
                without_majority(node, 0..clients.members, history, timelines)
            }
            _ => Disruptions::default(),
        };
        leaders.push((timeline, in_minority));
    }

    let mut terms = Vec::new();
    for (node, without_majority) in &leaders {
        for leads in node.leading.iter().cloned() {
            terms.push(Term { node, leads, without_majority, is_standby: false });
        }
    }
    terms.sort_by_key(|term| term.leads.start);

    // A real cluster has a leader already, so the requests before the first election are left out.
    // They do count if a fault began earlier, because it may have delayed that election.
    if let Some(first) = terms.first()
        && !has_fault_before(first.leads.start, history, timelines)
    {
        tally.begin_at(first.leads.start);
    }

    let share_of_requests = 1.0;
    add_terms(clients, &terms, share_of_requests, usual, tally);
}

/// Whether a partition, a disruption or a degradation begins before `time`.
fn has_fault_before(time: Time, history: &History, timelines: &[NodeTimeline]) -> bool {
    let mut starts = Vec::from_iter(history.partitions().map(|past| past.period.start));
    for node in timelines {
        starts.extend(node.seen_by_all(ALWAYS).iter().next().map(|(fault, _)| fault.start));
        starts.extend(node.degraded.iter().next().map(|(fault, _)| fault.start));
    }
    starts.iter().any(|start| *start < time)
}

/// Adds the results for nodes that each have a standby, and an equal share of the requests.
///
/// Standbys are not simulated, and never fail. Suppose that n0 crashes, its standby is promoted at
/// 15 s, and n0 is back at 60 s. In reality, n0 would now be the standby. But later faults of n0
/// should hit a leader again, so the two machines swap their names at 60 s. That gives three terms:
/// n0 until its crash, the standby from 15 s to 60 s, and n0 from then on.
pub(super) fn add_standbys(
    clients: &Clients,
    history: &History,
    timelines: &[NodeTimeline],
    usual: FailureShares,
    tally: &mut Tally,
) {
    let Some(fail_over) = clients.actions.fail_over else { return };
    let Some(delay) = clients.actions.takeover_delay() else { return };

    let standby = NodeTimeline::default();
    // Writes need no majority here. Only the monitors may need one, to start a failover.
    let without_majority = &Disruptions::default();
    let monitors = clients.cluster.range(NodeRole::Monitor);
    let needs_majority = fail_over.needs_majority && !monitors.is_empty();
    let monitor_majority = needs_majority.then(|| MonitorMajority::new(monitors, history));

    for node in timelines {
        let marked_down = node.marked_down.iter().map(|verdict| (verdict.clone(), ())).collect();
        let disruptions = node.seen_from_outside();
        let unavailable = disruptions.with_value(()).overlaid_with(marked_down);

        // Each failover ends a term of the node, and adds a term of its standby.
        let mut terms = Vec::new();
        let mut leads_since = Time::ZERO;
        for verdict in &node.marked_down {
            if verdict.start < leads_since {
                continue; // The standby still leads.
            }

            // The failover starts with the verdict, unless the monitors must wait for a majority.
            let start = match (&monitor_majority, node.node) {
                (Some(majority), Some(id)) => majority.start_of_failover(id, verdict, &disruptions),
                _ => Some(verdict.start),
            };
            let Some(start) = start else {
                tally.outcome.blocked_failovers +=
                    u64::from(tally.measured().contains(&verdict.start));
                continue;
            };

            // The old node is back when it has been demoted, works, and is marked up.
            let promotion = start + delay;
            let demotion = verdict.end.max(promotion) + fail_over.demote_after;
            let back = unavailable.wait_out(demotion);
            // Bad links stay with the old machine, so the roles are only swapped after they heal.
            let swapped = node.degraded.wait_out(back);

            // A node that was fenced does not lead again, even if it is back before the promotion.
            let replaced_at =
                if clients.actions.fence.is_some() { verdict.start } else { promotion };
            let steps_down = end_of_lead(node, replaced_at..back, fail_over).max(leads_since);

            terms.push(Term {
                node,
                leads: leads_since..steps_down,
                without_majority,
                is_standby: false,
            });
            terms.push(Term {
                node: &standby,
                leads: promotion..swapped,
                without_majority,
                is_standby: true,
            });
            leads_since = swapped;
        }
        terms.push(Term { node, leads: leads_since..FOREVER, without_majority, is_standby: false });
        add_terms(clients, &terms, 1.0 / f64::from(clients.members), usual, tally);
    }

    // Only the network fails the requests of a node to which nothing has happened.
    let untouched = 1.0 - timelines.len() as f64 / f64::from(clients.members);
    let always = Term { node: &standby, leads: ALWAYS, without_majority, is_standby: false };
    add_terms(clients, &[always], untouched, usual, tally);
}

/// When a replaced node stops leading. That is the end of `replaced`, unless its process is gone
/// earlier, or it stops accepting writes by itself.
fn end_of_lead(node: &NodeTimeline, replaced: Range<Time>, fail_over: FailOver) -> Time {
    let mut end = replaced.end;
    if let Some((down, _)) = node.down.overlapping(replaced.clone()).next() {
        end = end.min(down.start);
    }
    if let Some(stop) = periods_without_writes(node, fail_over.stop_after, replaced).next() {
        end = end.min(stop.start);
    }
    end
}

/// The periods that overlap `range` in which a node accepts no writes, because it has been cut off
/// for longer than `stop_after`. Without that limit, there are none.
fn periods_without_writes(
    node: &NodeTimeline,
    stop_after: Option<Span>,
    range: Range<Time>,
) -> impl Iterator<Item = Range<Time>> {
    let outages = node.cut_off.overlapping(range.clone());
    let stops =
        outages.filter_map(move |(outage, ())| Some(outage.start + stop_after?..outage.end));
    stops.filter(move |stop| !overlap(stop, &range).is_empty())
}

/// Adds the results for the `share` of all requests that goes to the leaders of these terms.
fn add_terms(
    clients: &Clients,
    terms: &[Term<'_>],
    share: f64,
    usual: FailureShares,
    tally: &mut Tally,
) {
    for (side, share) in [
        (Side::Outside, share * (1.0 - clients.local_share)),
        (Side::Local, share * clients.local_share),
    ] {
        if side == Side::Local && share == 0.0 {
            continue;
        }
        let first_election = terms.first().map_or(FOREVER, |term| term.leads.start);
        let mut group = ClientGroup::new(clients, side, first_election);
        for (position, term) in terms.iter().enumerate() {
            group.follow(term, terms.get(position + 1));
        }
        group.add_requests(share, usual, tally);
        // Each failover counts once, as the clients outside a partition experience it.
        if side == Side::Outside {
            group.add_failovers(tally);
        }
    }
}

/// What the clients on one side experience.
struct ClientGroup<'a> {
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
    fn new(clients: &'a Clients, side: Side, first_election: Time) -> ClientGroup<'a> {
        let failing = Disruptions::from_iter([(Time::ZERO..first_election, Disruption::PAUSE)]);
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
    fn follow(&mut self, term: &Term<'_>, next: Option<&Term<'_>>) {
        // The clients use this leader from their last switch until their next one.
        let next_term_start = next.map_or(FOREVER, |next| next.leads.start);
        let start = self.switches[self.switches.len() - 1];
        let used = start..self.switch_time(term, next).max(start);
        self.switches.push(used.end);

        self.degraded.extend(term.node.degraded.within(used.clone()));
        self.lost_requests.extend(term.node.lost_requests.within(used.clone()));
        if !self.clients.needs_majority {
            self.record_late_writes(term, next_term_start, used.clone());
        }

        // Where disruptions overlap, the node's own faults take precedence over a missing majority,
        // and that takes precedence over the refusals.
        let of_node = self
            .partition_disruptions(term.node, used.clone())
            .overlaid_with(term.node.seen_by_all(used.clone()));
        let refusing = self.refusals(term, next_term_start, &used);
        let in_minority = term.without_majority.within(used.clone()).collect();
        let mut disruptions = refusing.overlaid_with(in_minority).overlaid_with(of_node);

        if self.side == Side::Local {
            // Once there is a successor, only the partition keeps local clients from using it. So
            // their failures count as `Pause`, the cause that includes partitions.
            let mut stranded = Disruptions::default();
            for (outage, ()) in
                term.node.cut_off.within(overlap(&(next_term_start..FOREVER), &used))
            {
                for (period, disruption) in disruptions.within(outage) {
                    stranded.push(period, Disruption { cause: FailureCause::Pause, ..disruption });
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
            Side::Outside => node
                .cut_off
                .within(period.clone())
                .map(|(outage, ())| (outage, Disruption::PAUSE))
                .collect(),
            Side::Local => periods_without_writes(node, stop_after, period.clone())
                .map(|stop| (overlap(&stop, &period), Disruption::refused(FailureCause::Pause)))
                .collect(),
        }
    }

    /// Records the writes that the leader of `term` accepts, but that its successor does not know.
    /// Clients send to the old leader during `used`.
    fn record_late_writes(&mut self, term: &Term<'_>, next_term_start: Time, used: Range<Time>) {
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

        // Writes wait for a paused leader. It executes them when it resumes, because it does not
        // know of its successor.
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
    fn add_requests(&self, share: f64, usual: FailureShares, tally: &mut Tally) {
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
                tally.add_failed(FailureCause::Pause, all_fail(failing) * requests);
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
    fn add_failovers(&self, tally: &mut Tally) {
        for Episode { period, first, has_crash } in episodes(&self.disruptions) {
            let has_switched = self.switches.binary_search(&period.end).is_ok();
            if first.cause != FailureCause::FalsePositive && (has_switched || has_crash) {
                tally.add_failover(period);
            }
        }
    }
}
