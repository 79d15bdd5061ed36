//! Clients that need one certain node: the elected leader, or a node whose standby takes over.
//!
//! Both are a succession of terms. Clients use the leader of a term until they learn of the next one.

use std::ops::Range;

use rangemap::RangeSet;

use super::actions::FailOver;
use super::outcome::Tally;
use super::timeline::{
    FOREVER, NodeTimeline, Trouble, Troubles, episodes, failing_attempts, overlap, within, without_last,
};
use super::{Clients, FailureCause};
use crate::units::time::{Span, Time};

/// The time in which one node considers itself the leader. It can last into the next term.
struct Term<'a> {
    node: &'a NodeTimeline,
    leads: Range<Time>,
    /// Whether the leader of the next term is the same machine, so that clients have nothing to learn.
    keeps_clients: bool,
}

/// Where clients are.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Side {
    /// With the rest of the cluster.
    Outside,
    /// With their leader.
    Local,
}

/// Adds the results for a leader that the nodes elect.
pub(super) fn add_elected(clients: &Clients, timelines: &[NodeTimeline], tally: &mut Tally) {
    let mut terms = Vec::new();
    for node in timelines {
        terms.extend(node.leading.iter().map(|leads| Term {
            node,
            leads: leads.clone(),
            keeps_clients: false,
        }));
    }
    terms.sort_by_key(|term| term.leads.start);
    add_terms(clients, &terms, 1.0, tally);
}

/// Adds the results for nodes that each have a standby, and an equal share of the requests.
pub(super) fn add_standbys(clients: &Clients, timelines: &[NodeTimeline], tally: &mut Tally) {
    let (Some(fail_over), Some(delay)) = (clients.actions.fail_over, clients.actions.takeover_delay()) else {
        return;
    };
    let standby = NodeTimeline::default();
    for node in timelines {
        let replaced = |verdict: &Range<Time>| {
            let promotion = verdict.start + delay;
            promotion..verdict.end.max(promotion.just_after()) + fail_over.demote_after
        };
        let (mut terms, mut since) = (Vec::new(), Time::ZERO);
        for replaced in node.marked_down.iter().map(replaced).collect::<RangeSet<Time>>() {
            let leads = since..end_of_lead(node, &replaced, fail_over).max(since);
            terms.push(Term { node, leads, keeps_clients: false });
            terms.push(Term { node: &standby, leads: replaced.clone(), keeps_clients: true });
            // The two have changed roles. From now on, the node stands for the one that leads.
            since = replaced.end;
        }
        terms.push(Term { node, leads: since..FOREVER, keeps_clients: true });
        add_terms(clients, &terms, 1.0 / f64::from(clients.members), tally);
    }
}

/// When a node that is replaced stops leading: it is demoted, it is down, or it stops by itself.
fn end_of_lead(node: &NodeTimeline, replaced: &Range<Time>, fail_over: FailOver) -> Time {
    let crash = node.down.overlapping(replaced).next().map(|down| down.start);
    let stop = self_stops(node, fail_over.stop_after).find(|stop| !overlap(stop, replaced).is_empty());
    [crash, stop.map(|stop| stop.start)].into_iter().flatten().fold(replaced.end, Time::min)
}

/// When a node accepts no writes, because it has been cut off for too long.
fn self_stops(node: &NodeTimeline, stop_after: Option<Span>) -> impl Iterator<Item = Range<Time>> {
    let stops = node.cut_off.iter().filter_map(move |period| Some(period.start + stop_after?..period.end));
    stops.filter(|stop| !stop.is_empty())
}

/// Adds the results for a share of the requests.
fn add_terms(clients: &Clients, terms: &[Term<'_>], share: f64, tally: &mut Tally) {
    for (side, share) in
        [(Side::Outside, share * (1.0 - clients.local_share)), (Side::Local, share * clients.local_share)]
    {
        if side == Side::Local && share == 0.0 {
            continue;
        }
        let mut view = View::new(clients, side, terms.first().map_or(FOREVER, |term| term.leads.start));
        for (position, term) in terms.iter().enumerate() {
            view.follow(term, terms.get(position + 1));
        }
        view.add_requests(share, tally);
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
    troubles: Troubles,
    /// When their attempts fail.
    failing: Troubles,
    /// When they send writes that an old leader executes, or tries to.
    late_writes: Vec<Range<Time>>,
}

impl<'a> View<'a> {
    fn new(clients: &'a Clients, side: Side, first_election: Time) -> View<'a> {
        let leaderless = Some(Time::ZERO..first_election).filter(|period| !period.is_empty());
        let failing = leaderless.map(|period| (period, Trouble::PAUSE)).into_iter().collect();
        let (switches, troubles) = (vec![first_election], Troubles::new());
        View { clients, side, switches, troubles, failing, late_writes: Vec::new() }
    }

    /// Uses the leader of a term until the clients turn to the next one.
    fn follow(&mut self, term: &Term<'_>, next: Option<&Term<'_>>) {
        let succession = next.map_or(FOREVER, |next| next.leads.start);
        let start = self.switches[self.switches.len() - 1];
        let used = start..self.switch_time(term, next).max(start);
        self.switches.push(used.end);
        if used.is_empty() {
            return;
        }
        let of_node = self.troubles_of(term.node, &used);
        self.find_late_writes(term, succession, &used, &of_node);

        let refuses_from =
            if self.clients.fencing_tokens { term.leads.end.min(succession) } else { term.leads.end };
        let refusing = Some(overlap(&(refuses_from..FOREVER), &used)).filter(|period| !period.is_empty());
        // A node that has restarted is a follower, but the crash is the reason.
        let cause =
            term.node.of_process.get(&refuses_from).filter(|_| term.node.down.contains(&refuses_from));
        let refusal = Trouble::refused(cause.map_or(FailureCause::FalsePositive, |trouble| trouble.cause));
        let mut troubles: Troubles = refusing.map(|period| (period, refusal)).into_iter().collect();
        troubles.extend(of_node);
        self.failing.extend(failing_attempts(&troubles, self.clients.timeout, succession.min(used.end)));
        self.troubles.extend(troubles);
    }

    fn switch_time(&self, term: &Term<'_>, next: Option<&Term<'_>>) -> Time {
        let Some(next) = next else { return FOREVER };
        if term.keeps_clients || std::ptr::eq(term.node, next.node) {
            return next.leads.start;
        }
        let learned = next.leads.start + self.clients.learn_after;
        if self.side == Side::Outside {
            return learned;
        }
        let willing = learned.max(term.leads.end);
        term.node.cut_off.get(&willing).map_or(willing, |cut_off| cut_off.end)
    }

    /// The troubles of a node in a period.
    fn troubles_of(&self, node: &NodeTimeline, period: &Range<Time>) -> Troubles {
        let stop_after = self.clients.actions.fail_over.and_then(|fail_over| fail_over.stop_after);
        let unreachable: Vec<(Range<Time>, Trouble)> = match self.side {
            Side::Outside => {
                node.cut_off.overlapping(period).map(|cut| (cut.clone(), Trouble::PAUSE)).collect()
            }
            Side::Local => self_stops(node, stop_after)
                .map(|stop| (stop, Trouble::refused(FailureCause::Pause)))
                .collect(),
        };
        let unreachable = unreachable.into_iter().map(|(other, trouble)| (overlap(&other, period), trouble));
        unreachable.filter(|(part, _)| !part.is_empty()).chain(within(&node.of_process, period)).collect()
    }

    fn find_late_writes(
        &mut self,
        term: &Term<'_>,
        succession: Time,
        used: &Range<Time>,
        troubles: &Troubles,
    ) {
        let Term { node, leads, .. } = term;
        let cut_off = node.cut_off.get(&succession).filter(|_| self.clients.async_replication);
        let late = overlap(&(cut_off.map_or(succession, |cut_off| cut_off.start)..leads.end), used);
        if !late.is_empty() {
            self.late_writes.extend(troubles.gaps(&late));
        }
        // Writes wait for a paused leader. It executes them when it resumes, because it does not know of its successor.
        for (pause, trouble) in node.of_process.overlapping(used) {
            let resumes_late =
                succession < pause.end && pause.end <= leads.end && !node.down.contains(&pause.end);
            if *trouble == Trouble::PAUSE && resumes_late && pause.end < FOREVER {
                let sent = overlap(pause, used);
                match self.side {
                    Side::Outside => self.late_writes.extend(node.cut_off.gaps(&sent)),
                    Side::Local => self.late_writes.push(sent),
                }
            }
        }
    }

    fn add_requests(&self, share: f64, tally: &mut Tally) {
        let patience = self.clients.timeout.times(self.clients.retries.into());
        for episode in episodes(&self.failing) {
            let hopeless = without_last(&episode, patience);
            for (period, trouble) in within(&self.failing, &hopeless) {
                tally.add_failed(trouble.cause, share * tally.requests(&period));
            }
            tally.outcome.retried += share * tally.requests(&(hopeless.end..episode.end));
        }
        let late: f64 = self.late_writes.iter().map(|period| share * tally.requests(period)).sum();
        match self.clients.fencing_tokens {
            true => tally.outcome.rejected_writes += late,
            false => tally.outcome.conflicting_writes += late,
        }
    }

    /// A crash or a hang always counts. A pause or an outage only counts if clients have turned to another leader.
    fn add_failovers(&self, tally: &mut Tally) {
        for episode in episodes(&self.troubles) {
            let causes: Vec<FailureCause> =
                within(&self.troubles, &episode).map(|(_, trouble)| trouble.cause).collect();
            let has_switched = self.switches.binary_search(&episode.end).is_ok();
            if causes[0] != FailureCause::FalsePositive
                && (has_switched || causes.contains(&FailureCause::Crash))
            {
                tally.add_failover(episode);
            }
        }
    }
}
