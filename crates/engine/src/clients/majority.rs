//! When too few nodes can store a write of an elected leader, or too few monitors can agree on a
//! failover.
//!
//! For example, a leader of five members needs three, including itself. If two have crashed, and a
//! third is paused from 10 s to 12 s, the leader has no majority for these two seconds.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use hbsim_base::units::Time;

use super::links::{Links, RoundTrip, failing_until_healed};
use super::outcome::FailureCause;
use super::periods::Periods;
use super::timeline::{ALWAYS, Disruption, Disruptions, NodeTimeline, Symptom};
use crate::history::{History, PastDegradation};
use crate::protocol::NodeId;

/// The periods in which `leader` reaches no majority of `voters` that work. The voters are the
/// members for a write, and the monitors for a failover. `timelines` are sorted by node, and a
/// voter without one always works.
pub(super) fn without_majority(
    leader: NodeId,
    voters: Range<u32>,
    history: &History,
    timelines: &[NodeTimeline],
) -> Disruptions {
    let mut changes = Vec::new();
    for voter in voters.clone().map(NodeId) {
        for (period, disruption) in disruptions_seen_by(leader, voter, history, timelines).iter() {
            let is_crash = disruption.cause == FailureCause::Crash;
            changes.push(Change { time: period.start, missing_delta: 1, is_crash });
            changes.push(Change { time: period.end, missing_delta: -1, is_crash });
        }
    }
    changes.sort_unstable_by_key(|change| change.time);

    let majority = voters.len() / 2 + 1;
    let tolerated = (voters.len() - majority) as isize;

    let mut periods = Disruptions::default();
    let mut last_change = Time::ZERO;
    let mut missing = 0;
    let mut crashed = 0;
    for change in changes {
        if missing > tolerated && last_change < change.time {
            // Crashes are only the cause if they alone are too many.
            let disruption = if crashed > tolerated {
                Disruption { cause: FailureCause::Crash, symptom: Symptom::Lost }
            } else {
                Disruption::PAUSE
            };
            periods.push(last_change..change.time, disruption);
        }

        missing += change.missing_delta;
        if change.is_crash {
            crashed += change.missing_delta;
        }
        last_change = change.time;
    }
    periods
}

/// The share of the writes of `leader` that too few of the `members` confirm in time, because their
/// links are degraded. Each link delays a write as the link of a client delays a request.
pub(super) fn share_without_majority(
    leader: NodeId,
    members: u32,
    history: &History,
    timelines: &[NodeTimeline],
    links: &mut Links,
) -> Periods<f64> {
    // What degrades the leader itself fails attempts between clients and the leader already.
    let mut degradations = Vec::from_iter(history.degradations.values());
    degradations.retain(|past| !past.degradation.nodes(past.node).contains(&leader));
    if degradations.is_empty() {
        return Periods::default();
    }

    let mut changes = Vec::new();
    for follower in (0..members).map(NodeId).filter(|member| *member != leader) {
        let disrupted = disruptions_seen_by(leader, follower, history, timelines).with_value(1.0);
        let degraded = share_failing_between(leader, follower, &degradations, links);
        for (period, chance) in degraded.overlaid_with(disrupted).iter() {
            changes.push((period.start, follower, Some(chance)));
            changes.push((period.end, follower, None));
        }
    }
    changes.sort_by_key(|(time, ..)| *time);

    let tolerated = (members as usize - 1) / 2;
    let mut shares = Periods::default();
    let mut chances_to_miss = BTreeMap::new();
    let mut last_change = Time::ZERO;
    for (time, follower, chance) in changes {
        if chances_to_miss.len() > tolerated && last_change < time {
            shares.push(
                last_change..time,
                chance_of_more_than(tolerated, chances_to_miss.values().copied()),
            );
        }
        match chance {
            Some(chance) => chances_to_miss.insert(follower, chance),
            None => chances_to_miss.remove(&follower),
        };
        last_change = time;
    }
    shares
}

/// The share of the writes that a follower does not confirm in time because of these degradations.
fn share_failing_between(
    leader: NodeId,
    follower: NodeId,
    degradations: &[&PastDegradation],
    links: &mut Links,
) -> Periods<f64> {
    let hits_request =
        |past: &PastDegradation| past.degradation.degrades(past.node, leader, follower);
    let hits_reply =
        |past: &PastDegradation| past.degradation.degrades(past.node, follower, leader);
    let mut starts_and_ends = Vec::new();
    for (position, past) in degradations.iter().enumerate() {
        if hits_request(past) || hits_reply(past) {
            starts_and_ends.extend([(past.period.start, position), (past.period.end, position)]);
        }
    }
    starts_and_ends.sort_unstable();

    let mut shares = Periods::default();
    let mut active = BTreeSet::<usize>::new();
    let mut last_change = Time::ZERO;
    for (time, position) in starts_and_ends {
        let mut quality = RoundTrip::UNCHANGED;
        for past in active.iter().map(|position| degradations[*position]) {
            if hits_request(past) {
                quality.degrade_request(&past.degradation);
            }
            if hits_reply(past) {
                quality.degrade_reply(&past.degradation);
            }
        }
        shares.push(last_change..time, links.shares_added_by(quality));

        if !active.remove(&position) {
            active.insert(position);
        }
        last_change = time;
    }
    failing_until_healed(&shares)
}

/// The chance that more than `limit` of some independent events happen.
fn chance_of_more_than(limit: usize, chances: impl Iterator<Item = f64>) -> f64 {
    // `at_least[n]` is the chance that n or more of the events so far happen.
    let mut at_least = vec![0.0; limit + 2];
    at_least[0] = 1.0;
    for chance in chances {
        for n in (1..at_least.len()).rev() {
            at_least[n] += chance * (at_least[n - 1] - at_least[n]);
        }
    }
    at_least[limit + 1]
}

/// The leader loses or regains one voter.
struct Change {
    time: Time,
    /// What this adds to the number of missing voters: 1 or -1.
    missing_delta: isize,
    is_crash: bool,
}

/// When `voter` does not work, or the network separates it from `leader`.
fn disruptions_seen_by(
    leader: NodeId,
    voter: NodeId,
    history: &History,
    timelines: &[NodeTimeline],
) -> Disruptions {
    let mut outages = Vec::new();
    for past in history.partitions() {
        if past.partition.separates(past.node, leader, voter) {
            outages.push((past.period.clone(), Disruption::OUTAGE));
        }
    }
    for past in history.degradations.values() {
        if past.degradation.separates(past.node, leader, voter) {
            outages.push((past.period.clone(), Disruption::OUTAGE));
        }
    }
    outages.sort_by_key(|(period, _)| period.start);
    let outages = Disruptions::from_iter(outages);

    match timelines.binary_search_by_key(&Some(voter), |timeline| timeline.id) {
        Ok(position) => outages.overlaid_with(timelines[position].seen_by_all(ALWAYS)),
        Err(_) => outages,
    }
}

/// When each monitor cannot start a failover, because it reaches too few others.
pub(super) struct MonitorMajority<'a> {
    history: &'a History,
    blocked: BTreeMap<NodeId, Periods>,
}

impl<'a> MonitorMajority<'a> {
    pub(super) fn new(monitors: Range<u32>, history: &'a History) -> Self {
        let mut timelines = Vec::new();
        for monitor in monitors.clone().map(NodeId) {
            timelines.push(NodeTimeline::of(monitor, history.of(monitor), &Periods::default()));
        }

        let mut blocked = BTreeMap::new();
        for (monitor, timeline) in monitors.clone().map(NodeId).zip(&timelines) {
            let in_minority = without_majority(monitor, monitors.clone(), history, &timelines);
            let own_disruptions = timeline.seen_by_all(ALWAYS);
            blocked.insert(monitor, in_minority.overlaid_with(own_disruptions).with_value(()));
        }
        MonitorMajority { history, blocked }
    }

    /// When the failover of a node begins; `None` if it is marked up again before that.
    pub(super) fn start_of_failover(
        &self,
        node: NodeId,
        marked_down: &Range<Time>,
        disruptions: &Disruptions,
    ) -> Option<Time> {
        // Each monitor that has declared the node dead can start the failover: at once if it has a
        // majority, or else when it regains one. The earliest of them counts.
        let mut starts = Vec::new();
        for (declared_at, monitor) in self.history.votes_of_monitors.get(&node)? {
            if *declared_at >= marked_down.start {
                match self.blocked[monitor].at(*declared_at) {
                    None => starts.push(*declared_at),
                    // The regained majority only agrees if the node is still disrupted by then.
                    Some((wait, ())) if disruptions.contains(wait.end) => starts.push(wait.end),
                    Some(_) => (),
                }
            }
        }

        // Even a verdict that is withdrawn at once starts a failover, unless that has to wait.
        let start = starts.into_iter().min()?;
        (start == marked_down.start || start < marked_down.end).then_some(start)
    }
}
