//! A global monitor. It learns from coordinators which members are dead, and watches the
//! coordinators itself.
//!
//! News about a member passes three steps:
//!
//! - A coordinator sends a single change, or its periodic report of all dead members.
//!   [`ReportedDeaths`] finds what is new in it.
//! - The global monitor adopts that as its own opinion, and counts it as its own vote.
//! - If the quorum is above one, the global monitors exchange their votes, again as single changes
//!   and periodic lists. The member is declared dead when enough of them agree.
//!
//! Reports also serve as the heartbeats of a coordinator. If they stop, the coordinator is
//! considered dead, and [`SilentRegion`] decides about its members.

use hbsim_base::config::Keyword;
use hbsim_base::units::Time;
use serde::{Deserialize, Serialize};

use super::coordinator::adopt_opinion;
use super::reported_deaths::ReportedDeaths;
use super::{DeadList, Hierarchical, Message, Timer};
use crate::protocol::{Cluster, Context, NodeId, NodeRole, SuspicionReason};
use crate::topologies::shared::quorum::{QuorumState, VOTE_LIFETIME_INTERVALS, Vote};

/// What a global monitor believes about the members of a region that no longer reports.
///
/// A region that has crashed is as silent as one that is cut off. So each policy is wrong for one
/// of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SilentRegion {
    /// The crash of a whole region is never detected.
    Keep,
    /// A partition or the crash of a coordinator makes each node of the region a false positive.
    Dead,
}

impl Keyword for SilentRegion {}

/// The state of a global monitor.
pub(crate) struct Global {
    regions: Vec<Region>,
    /// For each coordinator, whether it is considered dead.
    dead_coordinators: Vec<bool>,
    /// For each global monitor, which members it considers dead. Empty without a quorum.
    votes_by_global: Vec<ReportedDeaths>,
    /// When the last vote of each global monitor arrived.
    last_vote_at: Vec<Time>,
    quorum_state: QuorumState,
}

/// What a global monitor knows about a region.
struct Region {
    /// The coordinator that sent the last report.
    last_coordinator: NodeId,
    /// When that report arrived.
    last_report_at: Time,
    /// When the newest report was sent, or else when this monitor started.
    newest_sent: Time,
    /// When the host of a crashed coordinator last closed the uplink.
    closed_at: Option<Time>,
    /// False while that coordinator is considered dead.
    expects_report: bool,
    /// Whether a timer for the next report is set.
    has_timer: bool,
    /// The members that the active coordinator considers dead.
    reported_deaths: ReportedDeaths,
}

impl Global {
    /// The memory for each region.
    pub(super) const BYTES_PER_REGION: f64 = size_of::<Region>() as f64;

    pub(super) fn start(config: &Hierarchical, context: &mut impl Context<Hierarchical>) -> Global {
        let now = context.now();
        let cluster = context.cluster();
        // A report exactly at the timeout is still in time.
        let deadline = context.end_of_wait(now, config.uplink.report_timeout());
        let mut regions = Vec::with_capacity(config.members_by_region.len());
        for (region_index, members) in (0..).zip(&config.members_by_region) {
            let first_coordinator =
                NodeId(config.coordinators_of(cluster, NodeId(members.start)).start);
            context.wake_at_true_time(deadline.just_after(), Timer::ReportTimeout(region_index));
            context.expect_report(region_index as usize, now + config.uplink.interval);
            regions.push(Region {
                last_coordinator: first_coordinator,
                last_report_at: now,
                newest_sent: now,
                closed_at: None,
                expects_report: true,
                has_timer: true,
                reported_deaths: ReportedDeaths::default(),
            });
        }

        let voters = if config.quorum.needs_votes() { cluster.globals } else { 0 };
        Global {
            regions,
            dead_coordinators: vec![false; cluster.coordinators as usize],
            votes_by_global: vec![ReportedDeaths::default(); voters as usize],
            last_vote_at: vec![now; voters as usize],
            quorum_state: QuorumState::default(),
        }
    }

    /// A coordinator has sent a single change, or the list of all dead members.
    pub(super) fn on_report(
        &mut self,
        config: &Hierarchical,
        context: &mut impl Context<Hierarchical>,
        coordinator: NodeId,
        sent: Time,
        report: Message,
    ) {
        let region_index = config.region_of_coordinator(context.cluster(), coordinator);
        // A report can be slower than the news that its sender has crashed.
        let region = &self.regions[region_index];
        let is_from_before_close = region.closed_at.is_some_and(|closed_at| sent < closed_at);
        if !is_from_before_close {
            self.hear_from(config, context, coordinator, sent);
        }

        for vote in self.regions[region_index].reported_deaths.apply(context, sent, report) {
            self.adopt_and_vote(config, context, vote);
        }
    }

    /// A report also serves as the heartbeat of its coordinator.
    fn hear_from(
        &mut self,
        config: &Hierarchical,
        context: &mut impl Context<Hierarchical>,
        coordinator: NodeId,
        sent: Time,
    ) {
        let now = context.now();
        let cluster = context.cluster();
        let region_index = config.region_of_coordinator(cluster, coordinator);
        let region = &mut self.regions[region_index];
        region.last_coordinator = coordinator;
        region.last_report_at = now;
        region.newest_sent = region.newest_sent.max(sent);
        region.expects_report = true;
        context.expect_report(region_index, now + config.uplink.interval);

        // A region has one timer. If that is set, it finds the new deadline when it expires.
        if !region.has_timer {
            region.has_timer = true;
            let deadline = context.end_of_wait(now, config.uplink.report_timeout());
            context.wake_at_true_time(
                deadline.just_after(),
                Timer::ReportTimeout(region_index as u32),
            );
        }

        let is_dead = &mut self.dead_coordinators[cluster.number(coordinator) as usize];
        if *is_dead {
            *is_dead = false;
            context.trust(coordinator);
        }
    }

    /// Gives up on a region if its report is late.
    pub(super) fn on_report_timeout(
        &mut self,
        config: &Hierarchical,
        context: &mut impl Context<Hierarchical>,
        region_index: u32,
    ) {
        let region = &mut self.regions[region_index as usize];
        let deadline = context.end_of_wait(region.last_report_at, config.uplink.report_timeout());
        if context.now() <= deadline {
            // The deadline has not passed, usually because a report has moved it.
            context.wake_at_true_time(deadline.just_after(), Timer::ReportTimeout(region_index));
            return;
        }

        region.has_timer = false;
        self.give_up(config, context, region_index as usize);
    }

    /// With `on_disconnect`, a closed uplink has the same effect at once.
    pub(super) fn on_uplink_closed(
        &mut self,
        config: &Hierarchical,
        context: &mut impl Context<Hierarchical>,
        coordinator: NodeId,
        closed_at: Time,
    ) {
        let region_index = config.region_of_coordinator(context.cluster(), coordinator);
        let region = &mut self.regions[region_index];
        // A standby has no uplink, and a later report means that the region is back.
        if coordinator == region.last_coordinator && region.newest_sent <= closed_at {
            region.closed_at = Some(closed_at);
            self.give_up(config, context, region_index);
        }
    }

    /// Considers the coordinator of a region dead. [`SilentRegion`] decides about its members.
    fn give_up(
        &mut self,
        config: &Hierarchical,
        context: &mut impl Context<Hierarchical>,
        region_index: usize,
    ) {
        let region = &mut self.regions[region_index];
        if !region.expects_report {
            return;
        }
        region.expects_report = false;
        self.dead_coordinators[context.cluster().number(region.last_coordinator) as usize] = true;
        context.consider_dead(
            region.last_coordinator,
            SuspicionReason::Silence(region.last_report_at),
        );

        if config.silent_region == SilentRegion::Dead {
            // The silence counts as a report of all members. Later reports correct that.
            let members =
                Vec::from_iter(config.members_by_region[region_index].clone().map(NodeId));
            let complete = false;
            for vote in region.reported_deaths.apply_list(context.now(), &members, complete) {
                self.adopt_and_vote(config, context, vote);
            }
        }
    }

    /// Takes over the opinion of a coordinator, and votes accordingly.
    fn adopt_and_vote(
        &mut self,
        config: &Hierarchical,
        context: &mut impl Context<Hierarchical>,
        vote: Vote,
    ) {
        let me = context.me();
        adopt_opinion(context, vote);
        config.quorum.count_vote(&mut self.quorum_state, context, me, vote);
        if config.quorum.needs_votes() {
            for other in other_globals(context.cluster(), me) {
                context.send(other, Message::Vote(vote));
            }
        }
    }

    /// Removes the votes of global monitors that have fallen silent, and repeats all own votes.
    pub(super) fn send_votes(
        &mut self,
        config: &Hierarchical,
        context: &mut impl Context<Hierarchical>,
    ) {
        let me = context.me();
        let cluster = context.cluster();
        let lifetime = config.uplink.interval.times(VOTE_LIFETIME_INTERVALS);
        for voter in other_globals(cluster, me) {
            let voter_index = cluster.number(voter) as usize;
            if context.now() > self.last_vote_at[voter_index] + lifetime {
                self.votes_by_global[voter_index] = ReportedDeaths::default();
                config.quorum.remove_votes_of(&mut self.quorum_state, context, voter);
            }
        }

        let dead: Vec<NodeId> =
            self.regions.iter().flat_map(|region| region.reported_deaths.dead()).collect();
        // The list is complete once each region has sent a complete report. A region that has
        // fallen silent is not waited for.
        let complete = self
            .regions
            .iter()
            .all(|region| region.reported_deaths.has_complete_list() || !region.expects_report);

        let list =
            DeadList { dead: context.store_payload(&dead), count: dead.len() as u32, complete };
        for other in other_globals(cluster, me) {
            context.send(other, Message::VoteList(list));
        }
    }

    /// Another global monitor has sent a single vote, or the list of all its votes.
    pub(super) fn on_votes(
        &mut self,
        config: &Hierarchical,
        context: &mut impl Context<Hierarchical>,
        voter: NodeId,
        sent: Time,
        votes: Message,
    ) {
        let voter_index = context.cluster().number(voter) as usize;
        self.last_vote_at[voter_index] = context.now();
        for vote in self.votes_by_global[voter_index].apply(context, sent, votes) {
            config.quorum.count_vote(&mut self.quorum_state, context, voter, vote);
        }
    }

    /// The run begins without a member, and everybody knows that. So this acts as if the report and
    /// the votes had arrived already, because real ones could arrive after the member has joined.
    pub(super) fn on_planned_absence(
        &mut self,
        config: &Hierarchical,
        context: &mut impl Context<Hierarchical>,
        member: NodeId,
    ) {
        let me = context.me();
        let cluster = context.cluster();
        let vote = Vote { subject: member, dead: true };
        let coordinator = NodeId(config.coordinators_of(cluster, member).start);
        self.on_report(config, context, coordinator, Time::ZERO, Message::Change(vote));
        if config.quorum.needs_votes() {
            for voter in other_globals(cluster, me) {
                self.on_votes(config, context, voter, Time::ZERO, Message::Vote(vote));
            }
        }
    }
}

fn other_globals(cluster: Cluster, me: NodeId) -> impl Iterator<Item = NodeId> {
    cluster.nodes_with_role(NodeRole::Global).filter(move |other| *other != me)
}
