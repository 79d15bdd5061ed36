//! Clients that spread their requests evenly over all nodes in service.

use std::ops::Range;

use rangemap::RangeSet;

use super::config::Breaker;
use super::outcome::Tally;
use super::timeline::{FOREVER, NodeTimeline, Symptom, Troubles, episodes, failing_attempts, within};
use super::{Clients, FailureCause};
use crate::units::time::{Span, Time};

/// How many nodes serve no requests at one moment, by cause.
#[derive(Default)]
struct Missing {
    /// Clients still use these.
    in_service: [i32; FailureCause::ALL.len()],
    removed: [i32; FailureCause::ALL.len()],
}

/// A period in which a node serves no requests.
struct Absence {
    period: Range<Time>,
    cause: FailureCause,
    is_removed: bool,
}

/// Adds the results for the nodes with these timelines. All other nodes always work.
pub(super) fn add(clients: &Clients, timelines: &[NodeTimeline], tally: &mut Tally) {
    let mut changes = Vec::new();
    for timeline in timelines {
        for Absence { period, cause, is_removed } in absences(clients, timeline, tally) {
            changes.extend([(period.start, cause, is_removed, 1), (period.end, cause, is_removed, -1)]);
        }
    }
    changes.sort_by_key(|(time, ..)| *time);
    let (mut missing, mut since) = (Missing::default(), Time::ZERO);
    for (time, cause, is_removed, change) in changes {
        missing.add_requests(clients, tally.requests(&(since..time)), tally);
        let counts = if is_removed { &mut missing.removed } else { &mut missing.in_service };
        counts[cause as usize] += change;
        since = time;
    }
}

/// When one node serves no requests. Also adds its failovers, and the requests with which a breaker tries it.
fn absences(clients: &Clients, timeline: &NodeTimeline, tally: &mut Tally) -> Vec<Absence> {
    let troubles = timeline.seen_from_outside();
    let failing = failing_attempts(&troubles, clients.timeout, FOREVER);
    let mut removed = removed_by_verdicts(clients, timeline);
    if let Some(breaker) = clients.breaker {
        removed.extend(open_periods(breaker, clients, &failing, &removed, tally));
    }
    add_failovers(clients, &troubles, &removed, tally);
    let mut absences = Vec::new();
    for (period, trouble) in failing.iter() {
        absences.extend(removed.gaps(period).map(|period| Absence {
            period,
            cause: trouble.cause,
            is_removed: false,
        }));
    }
    for period in removed.iter() {
        let with_reason = within(&troubles, period).map(|(period, trouble)| (period, trouble.cause));
        let by_mistake = troubles.gaps(period).map(|period| (period, FailureCause::FalsePositive));
        absences.extend(with_reason.chain(by_mistake).map(|(period, cause)| Absence {
            period,
            cause,
            is_removed: true,
        }));
    }
    absences
}

fn removed_by_verdicts(clients: &Clients, timeline: &NodeTimeline) -> RangeSet<Time> {
    let Some(remove) = clients.actions.remove else { return RangeSet::new() };
    let delay = remove.after + clients.learn_after;
    let verdicts = timeline.marked_down.iter().filter(|period| !period.is_empty());
    verdicts.map(|period| period.start + delay..period.end + delay).collect()
}

/// When the circuit breaker of a node is open. Adds the requests with which it tries the node in vain.
fn open_periods(
    breaker: Breaker,
    clients: &Clients,
    failing: &Troubles,
    removed: &RangeSet<Time>,
    tally: &mut Tally,
) -> Vec<Range<Time>> {
    let request_gap = f64::from(clients.members) / clients.rate.per_second();
    let until_enough = Span::from_seconds(f64::from(breaker.failures) * request_gap);
    let mut periods = Vec::new();
    for episode in episodes(failing) {
        let Some(trouble) = failing.get(&episode.start) else { continue };
        let wait = if trouble.symptom == Symptom::Refused { Span::ZERO } else { clients.timeout };
        let open = episode.start + until_enough + wait..episode.end;
        if open.is_empty() || removed.contains(&open.start) {
            continue;
        }
        let cycle = (breaker.open_for + wait).max(Span::from_seconds(request_gap));
        let attempts =
            removed.gaps(&open).map(|period| tally.seconds(&period)).sum::<f64>() / cycle.seconds();
        match clients.retries {
            0 => tally.add_failed(trouble.cause, attempts),
            _ => tally.outcome.retried += attempts,
        }
        let cycles = (open.end - open.start).nanos().div_ceil(cycle.nanos());
        periods.push(open.start..open.start + Span::from_nanos(cycles * cycle.nanos()));
    }
    periods
}

/// A crash or a hang always counts. A pause or an outage only counts if clients have turned to other nodes.
fn add_failovers(clients: &Clients, troubles: &Troubles, removed: &RangeSet<Time>, tally: &mut Tally) {
    let has_others = clients.members > 1;
    for episode in episodes(troubles) {
        let Some(first) = troubles.get(&episode.start) else { continue };
        let removal = removed.overlapping(&episode).next();
        let has_failed = within(troubles, &episode).any(|(_, trouble)| trouble.cause == FailureCause::Crash);
        let is_noticed = first.cause != FailureCause::FalsePositive && !removed.contains(&episode.start);
        if !is_noticed || !has_failed && removal.is_none() {
            continue;
        }
        let end = match removal {
            _ if has_others && clients.retries > 0 && first.symptom == Symptom::Refused => episode.start,
            Some(removal) if has_others => removal.start,
            Some(removal) => removal.end.max(episode.end),
            None => episode.end,
        };
        tally.add_failover(episode.start..end);
    }
}

impl Missing {
    /// Adds what becomes of some requests.
    fn add_requests(&self, clients: &Clients, requests: f64, tally: &mut Tally) {
        let [failing, removed] =
            [self.in_service, self.removed].map(|counts| f64::from(counts.iter().sum::<i32>()));
        let in_service = f64::from(clients.members) - removed;
        if requests == 0.0 || failing + removed == 0.0 {
            return;
        }
        if in_service == 0.0 {
            return add_by_cause(self.removed, requests, tally);
        }
        // Each retry goes to a node that was not tried yet.
        let attempts = (0..=clients.retries).map(f64::from).take_while(|tried| *tried < in_service);
        let all_fail: f64 = attempts.map(|tried| (failing - tried).max(0.0) / (in_service - tried)).product();
        let capacity = clients.capacity.map_or(f64::INFINITY, |capacity| capacity.per_second());
        let can_be_served = ((in_service - failing) * capacity / clients.rate.per_second()).min(1.0);
        let served = (1.0 - all_fail).min(can_be_served);
        add_by_cause(self.in_service, requests * all_fail, tally);
        tally.add_failed(FailureCause::Overload, requests * (1.0 - all_fail - served));
        if served > 0.0 {
            tally.outcome.retried += requests * (failing / in_service - all_fail) * served / (1.0 - all_fail);
        }
    }
}

/// Divides failed requests among the causes of these nodes.
fn add_by_cause(nodes: [i32; FailureCause::ALL.len()], failed: f64, tally: &mut Tally) {
    let all = f64::from(nodes.iter().sum::<i32>().max(1));
    for (cause, count) in FailureCause::ALL.into_iter().zip(nodes) {
        tally.add_failed(cause, failed * f64::from(count) / all);
    }
}
