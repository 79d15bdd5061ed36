//! The terms of nodes that each have a standby, which takes over after a verdict.
//!
//! Standbys are not simulated, and never fail. Suppose that n0 crashes, its standby is promoted at
//! 15 s, and n0 is back at 60 s. In reality, n0 would now be the standby. But later faults of n0
//! should hit a leader again, so the two machines *swap* their names at 60 s. That gives three
//! terms: n0 until its crash, the standby from 15 s to 60 s, and n0 from then on.
//!
//! A failover goes through these instants, of which several can coincide:
//!
//! ```text
//! verdict.start   the node is marked down
//! start           the failover starts: at once, unless the monitors must wait for a majority
//! promotion       the standby leads, `takeover_delay` later
//! demotion        `demote_after` has passed since the node was both replaced and marked up again
//! back            the node is also free of disruptions, and not marked down anew
//! swap            its links have healed, too
//! ```
//!
//! The node *steps down* when it is back, or earlier: see [`end_of_lead`].

use std::ops::Range;

use hbsim_base::units::Time;

use super::{Term, add_terms, periods_without_writes};
use crate::clients::Clients;
use crate::clients::actions::FailOver;
use crate::clients::links::FailureShares;
use crate::clients::majority::MonitorMajority;
use crate::clients::outcome::Tally;
use crate::clients::timeline::{ALWAYS, FOREVER, NodeTimeline};
use crate::history::History;
use crate::protocol::NodeRole;

/// Links on which no more than this share of the attempts fails count as healed.
const HARMLESS_FAILING_SHARE: f64 = 0.01;

/// Adds the results for nodes that each have a standby, and an equal share of the requests.
pub(in crate::clients) fn add_standbys(
    clients: &Clients,
    fail_over: FailOver,
    history: &History,
    timelines: &[NodeTimeline],
    usual: FailureShares,
    tally: &mut Tally,
) {
    let takeover_delay = clients.actions.takeover_delay().expect("a standby takes over");
    let monitors = clients.cluster.range(NodeRole::Monitor);
    let needs_majority = fail_over.needs_majority && !monitors.is_empty();
    let majority = needs_majority.then(|| MonitorMajority::new(monitors, history));
    let faultless = &NodeTimeline::default();

    for node in timelines {
        let disruptions = node.seen_from_outside();
        // Without their causes, periods that touch become one, so `wait_out` skips all of them.
        let marked_down = node.marked_down.iter().map(|verdict| (verdict.clone(), ())).collect();
        let disrupted_or_marked_down = disruptions.with_value(()).overlaid_with(marked_down);
        let bad_links = node.degraded.iter().filter(|(_, share)| *share > HARMLESS_FAILING_SHARE);
        let bad_links = bad_links.map(|(period, _)| (period, ())).collect();
        let unfit = disrupted_or_marked_down.clone().overlaid_with(bad_links);

        // Each failover ends a term of the node, and adds a term of its standby.
        let mut terms = Vec::new();
        let mut leads_since = Time::ZERO;
        if node.not_joined.contains(Time::ZERO) {
            // Other machines serve the clients of a node until it has joined.
            leads_since = disrupted_or_marked_down.wait_out(Time::ZERO);
            terms.push(Term { node: faultless, leads: Time::ZERO..leads_since });
        }
        for verdict in &node.marked_down {
            if verdict.start < leads_since {
                continue; // The standby still leads.
            }

            let start_unless_blocked = match (&majority, node.id) {
                (Some(majority), Some(id)) => majority.start_of_failover(id, verdict, &disruptions),
                _ => Some(verdict.start),
            };
            let Some(start) = start_unless_blocked else {
                if tally.measured.contains(&verdict.start) {
                    tally.outcome.blocked_failovers += 1;
                }
                continue;
            };

            let promotion = start + takeover_delay;
            let demotion = verdict.end.max(promotion) + fail_over.demote_after;
            let back = disrupted_or_marked_down.wait_out(demotion);
            // Bad links stay with the old machine, so the names are only swapped after they heal.
            let swap = unfit.wait_out(back);

            // A node that was fenced does not lead again, even if it is back before the promotion.
            let replaced_at =
                if clients.actions.fence.is_some() { verdict.start } else { promotion };
            let steps_down = end_of_lead(node, replaced_at..back, fail_over);
            terms.push(Term { node, leads: leads_since..steps_down.max(leads_since) });
            terms.push(Term { node: faultless, leads: promotion..swap });
            leads_since = swap;
        }
        terms.push(Term { node, leads: leads_since..FOREVER });
        add_terms(clients, &terms, 1.0 / f64::from(clients.members), usual, tally);
    }

    // Nothing has happened to the members without a timeline, so only the network fails them.
    let untouched_share = 1.0 - timelines.len() as f64 / f64::from(clients.members);
    add_terms(clients, &[Term { node: faultless, leads: ALWAYS }], untouched_share, usual, tally);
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
