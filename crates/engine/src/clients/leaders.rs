//! Clients that need one certain node: the elected leader, or a node whose standby takes over.
//!
//! Both are a succession of terms. Clients use the leader of a term until they learn of the next
//! one.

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
    /// Whether the next term only has another name for the same machine, so that clients have
    /// nothing to learn.
    is_renamed: bool,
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
            terms.push(Term { node, leads, without_majority, is_renamed: false });
        }
    }
    terms.sort_by_key(|term| term.leads.start);

    // The first election is part of the simulation, not of a running cluster. It only counts if a
    // fault may have delayed it.
    let mut faults = Vec::from_iter(history.partitions().map(|past| past.period.start));
    for node in timelines {
        faults.extend(node.seen_by_all(ALWAYS).iter().next().map(|(fault, _)| fault.start));
        faults.extend(node.degraded.iter().next().map(|(fault, _)| fault.start));
    }
    if let Some(first) = terms.first()
        && faults.iter().all(|fault| first.leads.start <= *fault)
    {
        tally.begin_at(first.leads.start);
    }

    add_terms(clients, &terms, 1.0, usual, tally);
}

/// Adds the results for nodes that each have a standby, and an equal share of the requests.
///
/// When a replaced node is back, the two have changed roles. From then on, its timeline stands for
/// the one that leads.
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
    let without_majority = &Disruptions::default();
    let monitors = clients.cluster.range(NodeRole::Monitor);
    let needs_majority = fail_over.needs_majority && !monitors.is_empty();
    let majority = needs_majority.then(|| MonitorMajority::new(monitors, history));

    for node in timelines {
        let marked_down = node.marked_down.iter().map(|verdict| (verdict.clone(), ())).collect();
        let disruptions = node.seen_from_outside();
        let away = disruptions.with_value(()).overlaid_with(marked_down);

        // Each failover ends a term of the node, and adds a term of its standby.
        let mut terms = Vec::new();
        let mut leads_since = Time::ZERO;
        for verdict in &node.marked_down {
            if verdict.start < leads_since {
                continue; // The standby still leads.
            }
            let start = match (&majority, node.node) {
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
            let back = away.wait_out(demotion);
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
                is_renamed: false,
            });
            terms.push(Term {
                node: &standby,
                leads: promotion..swapped,
                without_majority,
                is_renamed: true,
            });
            leads_since = swapped;
        }
        terms.push(Term { node, leads: leads_since..FOREVER, without_majority, is_renamed: false });
        add_terms(clients, &terms, 1.0 / f64::from(clients.members), usual, tally);
    }

    // Only the network fails the requests of a node to which nothing has happened.
    let untouched = 1.0 - timelines.len() as f64 / f64::from(clients.members);
    let always = Term { node: &standby, leads: ALWAYS, without_majority, is_renamed: false };
    add_terms(clients, &[always], untouched, usual, tally);
}

/// When a node that is replaced stops leading: it is demoted, it is down, or it stops by itself.
fn end_of_lead(node: &NodeTimeline, replaced: Range<Time>, fail_over: FailOver) -> Time {
    let mut end = replaced.end;
    if let Some((down, _)) = node.down.overlapping(replaced.clone()).next() {
        end = end.min(down.start);
    }
    if let Some(stop) = self_stops(node, fail_over.stop_after, replaced).next() {
        end = end.min(stop.start);
    }
    end
}

/// The periods that overlap `range` in which a node accepts no writes, because it has been cut off
/// for too long.
fn self_stops(
    node: &NodeTimeline,
    stop_after: Option<Span>,
    range: Range<Time>,
) -> impl Iterator<Item = Range<Time>> {
    let outages = node.cut_off.overlapping(range.clone());
    let stops =
        outages.filter_map(move |(outage, ())| Some(outage.start + stop_after?..outage.end));
    stops.filter(move |stop| !overlap(stop, &range).is_empty())
}

/// Adds the results for a share of the requests.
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
        let mut view =
            View::new(clients, side, terms.first().map_or(FOREVER, |term| term.leads.start));
        for (position, term) in terms.iter().enumerate() {
            view.follow(term, terms.get(position + 1));
        }
        view.add_requests(share, usual, tally);
        if side == Side::Outside {
            view.add_failovers(tally);
        }
    }
}

/// What the clients on one side experience.
struct View<'a> {
    clients: &'a Clients,
    side: Side,
    /// The times at which they have turned to another leader.
    switches: Vec<Time>,
    /// When they get no reply at once.
    disruptions: Disruptions,
    /// When their attempts fail.
    failing: Disruptions,
    /// The share of attempts that fail on the way to their leader.
    degraded: Periods<f64>,
    /// The share of requests that do not even arrive there.
    lost_requests: Periods<f64>,
    /// When they send writes that an old leader executes, or tries to, unless they are lost.
    late_writes: Vec<Range<Time>>,
}

impl<'a> View<'a> {
    fn new(clients: &'a Clients, side: Side, first_election: Time) -> View<'a> {
        let failing = Disruptions::from_iter([(Time::ZERO..first_election, Disruption::PAUSE)]);
        View {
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

    /// Uses the leader of a term until the clients turn to the next one.
    fn follow(&mut self, term: &Term<'_>, next: Option<&Term<'_>>) {
        let succession = next.map_or(FOREVER, |next| next.leads.start);
        let start = self.switches[self.switches.len() - 1];
        let used = start..self.switch_time(term, next).max(start);
        self.switches.push(used.end);

        self.degraded.extend(term.node.degraded.within(used.clone()));
        self.lost_requests.extend(term.node.lost_requests.within(used.clone()));
        if !self.clients.needs_majority {
            self.find_late_writes(term, succession, used.clone());
        }

        // The majority that has elected a successor rejects the old leader, as fencing tokens do.
        let is_fenced = self.clients.fencing_tokens || self.clients.needs_majority;
        let refuses_from = if is_fenced { term.leads.end.min(succession) } else { term.leads.end };
        // A node that has restarted is a follower, but the crash is the reason.
        let cause =
            term.node.down.at(refuses_from).map_or(FailureCause::FalsePositive, |(_, cause)| cause);
        let mut refusing = Disruptions::default();
        refusing.push(overlap(&(refuses_from..FOREVER), &used), Disruption::refused(cause));

        let of_node = self
            .partition_disruptions(term.node, used.clone())
            .overlaid_with(term.node.seen_by_all(used.clone()));
        let in_minority = term.without_majority.within(used.clone()).collect();
        let mut disruptions = refusing.overlaid_with(in_minority).overlaid_with(of_node);

        if self.side == Side::Local {
            // Whatever has stopped their leader, only the partition keeps these clients from its
            // successor.
            let mut stranded = Disruptions::default();
            for (outage, ()) in term.node.cut_off.within(overlap(&(succession..FOREVER), &used)) {
                for (period, disruption) in disruptions.within(outage) {
                    stranded.push(period, Disruption { cause: FailureCause::Pause, ..disruption });
                }
            }
            disruptions = disruptions.overlaid_with(stranded);
        }

        let failing =
            failing_attempts(&disruptions, self.clients.timeout, succession.min(used.end));
        self.failing.extend(failing.iter());
        self.disruptions.extend(disruptions.iter());
    }

    /// When the clients turn from the leader of `term` to the leader of the next term.
    fn switch_time(&self, term: &Term<'_>, next: Option<&Term<'_>>) -> Time {
        let Some(next) = next else { return FOREVER };
        if term.is_renamed || std::ptr::eq(term.node, next.node) {
            return next.leads.start;
        }

        let learned = next.leads.start + self.clients.learn_after;
        if self.side == Side::Outside {
            return learned;
        }

        // Local clients stay until their leader steps down and the partition ends.
        let willing = learned.max(term.leads.end);
        term.node.cut_off.wait_out(willing)
    }

    /// When partitions keep a node from serving these clients in a period.
    fn partition_disruptions(&self, node: &NodeTimeline, period: Range<Time>) -> Disruptions {
        let stop_after = self.clients.actions.fail_over.and_then(|fail_over| fail_over.stop_after);
        match self.side {
            Side::Outside => node
                .cut_off
                .within(period.clone())
                .map(|(outage, ())| (outage, Disruption::PAUSE))
                .collect(),
            Side::Local => self_stops(node, stop_after, period.clone())
                .map(|stop| (overlap(&stop, &period), Disruption::refused(FailureCause::Pause)))
                .collect(),
        }
    }

    /// Finds the writes that the leader of `term` accepts, but that its successor does not know.
    /// The successor leads from `succession` on, and clients send to the old leader during `used`.
    fn find_late_writes(&mut self, term: &Term<'_>, succession: Time, used: Range<Time>) {
        let Term { node, leads, .. } = term;

        let late = match node.cut_off.at(succession) {
            // The successor lacks all that the old leader has accepted since it was cut off.
            Some((outage, ())) if self.clients.async_replication => outage.start..leads.end,
            _ => succession..leads.end,
        };
        let of_process = node.of_process.within(used.clone()).collect();
        let disruptions = self.partition_disruptions(node, used.clone()).overlaid_with(of_process);
        self.late_writes.extend(disruptions.gaps(overlap(&late, &used)));

        // Writes wait for a paused leader. It executes them when it resumes, because it does not
        // know of its successor.
        for (pause, disruption) in node.of_process.overlapping(used.clone()) {
            let resumes_late =
                succession < pause.end && pause.end <= leads.end && !node.down.contains(pause.end);
            if disruption == Disruption::PAUSE && resumes_late && pause.end < FOREVER {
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
        // Retries save the requests near the end of an episode. The earlier ones fail.
        let retry_time = self.clients.timeout.times(self.clients.retries.into());
        for episode in episodes(&self.failing) {
            let hopeless = without_last(&episode.period, retry_time);
            tally.outcome.retried += share * tally.requests(&(hopeless.end..episode.period.end));
            for (period, disruption) in self.failing.within(hopeless) {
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

    /// A crash or a hang always counts. A pause or an outage only counts if clients have turned to
    /// another leader.
    fn add_failovers(&self, tally: &mut Tally) {
        for Episode { period, first, has_crash } in episodes(&self.disruptions) {
            let has_switched = self.switches.binary_search(&period.end).is_ok();
            if first.cause != FailureCause::FalsePositive && (has_switched || has_crash) {
                tally.add_failover(period);
            }
        }
    }
}
