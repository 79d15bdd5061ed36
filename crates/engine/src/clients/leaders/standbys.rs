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

use hbsim_base::units::{Span, Time};

use super::{Term, add_terms, periods_without_writes};
use crate::clients::Clients;
use crate::clients::actions::FailOver;
use crate::clients::links::FailureShares;
use crate::clients::majority::MonitorMajority;
use crate::clients::outcome::Tally;
use crate::clients::timeline::{ALWAYS, Disruptions, FOREVER, NodeTimeline};
use crate::outcome::history::History;
use crate::protocol::NodeRole;

/// How the cluster fails over.
struct FailoverPolicy<'a> {
    fail_over: FailOver,
    takeover_delay: Span,
    fences: bool,
    /// Set if the monitors need a majority to start a failover.
    monitor_majority: Option<MonitorMajority<'a>>,
}

/// The instants of one failover at which a term begins or ends.
struct FailoverTimes {
    steps_down: Time,
    promotion: Time,
    swap: Time,
}

/// Adds the results for nodes that each have a standby, and an equal share of the requests.
pub(in crate::clients) fn add_standbys(
    clients: &Clients,
    history: &History,
    timelines: &[NodeTimeline],
    usual: FailureShares,
    tally: &mut Tally,
) {
    let Some(fail_over) = clients.actions.fail_over else { return };
    let Some(takeover_delay) = clients.actions.takeover_delay() else { return };
    let monitors = clients.cluster.range(NodeRole::Monitor);
    let needs_majority = fail_over.needs_majority && !monitors.is_empty();
    let policy = FailoverPolicy {
        fail_over,
        takeover_delay,
        fences: clients.actions.fence.is_some(),
        monitor_majority: needs_majority.then(|| MonitorMajority::new(monitors, history)),
    };

    // The timeline of any machine to which nothing happens.
    let faultless = NodeTimeline::default();
    // Writes need no majority here. Only the monitors may need one, to start a failover.
    let without_majority = &Disruptions::default();
    let term = |node, leads| Term { node, leads, without_majority, is_standby: false };

    for node in timelines {
        // Each failover ends a term of the node, and adds a term of its standby.
        let mut terms = Vec::new();
        let mut leads_since = Time::ZERO;
        for FailoverTimes { steps_down, promotion, swap } in failovers_of(node, &policy, tally) {
            terms.push(term(node, leads_since..steps_down.max(leads_since)));
            terms.push(Term { is_standby: true, ..term(&faultless, promotion..swap) });
            leads_since = swap;
        }
        terms.push(term(node, leads_since..FOREVER));
        add_terms(clients, &terms, 1.0 / f64::from(clients.members), usual, tally);
    }

    // Nothing has happened to the members without a timeline, so only the network fails them.
    let untouched = 1.0 - timelines.len() as f64 / f64::from(clients.members);
    add_terms(clients, &[term(&faultless, ALWAYS)], untouched, usual, tally);
}

/// The failovers of a node, in the order of time. Those that never start, for lack of a majority,
/// are only counted in `tally`.
fn failovers_of(
    node: &NodeTimeline,
    policy: &FailoverPolicy<'_>,
    tally: &mut Tally,
) -> Vec<FailoverTimes> {
    // Crashes, hangs, pauses, partitions and links that fail always.
    let disruptions = node.seen_from_outside();
    // Without their causes, periods that touch become one, which `wait_out` can skip as a whole.
    let disrupted = disruptions.with_value(());
    let marked_down = node.marked_down.iter().map(|verdict| (verdict.clone(), ())).collect();
    let disrupted_or_marked_down = disrupted.overlaid_with(marked_down);

    let mut failovers = Vec::<FailoverTimes>::new();
    for verdict in &node.marked_down {
        if failovers.last().is_some_and(|last| verdict.start < last.swap) {
            continue; // The standby still leads.
        }

        let start = match (&policy.monitor_majority, node.node) {
            (Some(majority), Some(id)) => majority.start_of_failover(id, verdict, &disruptions),
            _ => Some(verdict.start),
        };
        let Some(start) = start else {
            tally.outcome.blocked_failovers += u64::from(tally.measured().contains(&verdict.start));
            continue;
        };

        let promotion = start + policy.takeover_delay;
        let demotion = verdict.end.max(promotion) + policy.fail_over.demote_after;
        let back = disrupted_or_marked_down.wait_out(demotion);
        // Bad links stay with the old machine, so the names are only swapped after they heal.
        let swap = node.degraded.wait_out(back);

        // A node that was fenced does not lead again, even if it is back before the promotion.
        let replaced_at = if policy.fences { verdict.start } else { promotion };
        let steps_down = end_of_lead(node, replaced_at..back, policy.fail_over);
        failovers.push(FailoverTimes { steps_down, promotion, swap });
    }
    failovers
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
