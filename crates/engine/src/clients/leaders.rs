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
//! 2. [`ClientGroup::new`] goes through the terms, and collects when attempts fail. There is one
//!    group of clients for each [`Side`] of a partition.
//! 3. [`ClientGroup::add_requests`] and [`ClientGroup::add_failovers`] turn these periods into
//!    numbers of requests and failover times.
//!
//! In all functions, `usual` is what the network does to attempts when there is no fault.

mod client_group;
mod standbys;

use std::ops::Range;

use hbsim_base::units::{Span, Time};

use super::Clients;
use super::links::{FailureShares, Links};
use super::majority::{share_without_majority, without_majority};
use super::outcome::Tally;
use super::periods::overlap;
use super::timeline::{ALWAYS, NodeTimeline};
use crate::history::History;
use client_group::{ClientGroup, Side};
pub(super) use standbys::add_standbys;

/// The time in which one node considers itself the leader. It can last into the next term.
struct Term<'a> {
    node: &'a NodeTimeline,
    leads: Range<Time>,
}

/// Adds the results for a leader that the nodes elect.
pub(super) fn add_elected(
    clients: &Clients,
    history: &History,
    mut timelines: Vec<NodeTimeline>,
    links: &mut Links,
    tally: &mut Tally,
) {
    for position in 0..timelines.len() {
        let node = &timelines[position];
        if clients.needs_majority
            && !node.leading.is_empty()
            && let Some(leader) = node.id
        {
            timelines[position].without_majority =
                without_majority(leader, 0..clients.members, history, &timelines);
            let shares =
                share_without_majority(leader, clients.members, history, &timelines, links);
            timelines[position].degrade_further(&shares);
        }
    }

    let mut terms = Vec::new();
    for node in &timelines {
        for leads in node.leading.iter().cloned() {
            terms.push(Term { node, leads });
        }
    }
    terms.sort_by_key(|term| term.leads.start);

    // A real cluster has a leader already, so the requests before the first election are left out.
    // They do count if a fault began earlier, because it may have delayed that election.
    if let Some(first) = terms.first()
        && !has_fault_before(first.leads.start, history, &timelines)
    {
        tally.begin_at(first.leads.start);
    }

    let share_of_requests = 1.0;
    add_terms(clients, &terms, share_of_requests, links.usual, tally);
}

/// Whether a partition, a disruption or a degradation begins before `time`.
fn has_fault_before(time: Time, history: &History, timelines: &[NodeTimeline]) -> bool {
    let mut starts = Vec::from_iter(history.partitions().map(|past| past.period.start));
    for node in timelines {
        // Crashes, hangs, pauses and links that fail always; and then links that fail sometimes.
        starts.extend(node.seen_by_all(ALWAYS).iter().map(|(fault, _)| fault.start));
        starts.extend(node.lost_requests.iter().map(|(fault, _)| fault.start));
    }
    starts.iter().any(|start| *start < time)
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
    let outside = ClientGroup::new(clients, Side::Outside, terms, usual);
    outside.add_requests(share * (1.0 - clients.local_share), tally);
    // Each failover counts once, as the clients outside a partition experience it.
    outside.add_failovers(tally);

    let share_of_local_clients = share * clients.local_share;
    if share_of_local_clients > 0.0 {
        ClientGroup::new(clients, Side::Local, terms, usual)
            .add_requests(share_of_local_clients, tally);
    }
}
