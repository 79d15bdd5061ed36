//! A coordinator. If it is active, it watches the members of its region, and reports to the global
//! monitors and the standbys. If it is a standby, it remembers these reports for a takeover.
//!
//! Suppose that the active coordinator reports "n1 is dead", and then crashes. The standby that
//! takes over *inherits* this death: n1 stays dead until it sends a heartbeat. The new coordinator
//! has not heard from any member yet, so its [`Roster`] tracks which of them have sent a heartbeat
//! or timed out since. Until all have, its reports are marked as incomplete, which tells the
//! receivers that a member that is not listed may be dead, too. Such a report also lists the
//! members that are known to be alive.

use std::collections::BTreeSet;
use std::ops::Range;

use hbsim_base::units::Time;

use super::reported_deaths::ReportedDeaths;
use super::uplink::Reporting;
use super::{DeadList, Hierarchical, Message, Timer};
use crate::protocol::{Context, NodeId, NodeRole, Opinion, SuspicionReason};
use crate::topologies::shared::failover::{FailoverAction, FailoverState};
use crate::topologies::shared::quorum::Vote;

/// The state of a coordinator.
#[derive(Default)]
pub(crate) struct Coordinator {
    /// The ids of the members of its region.
    members: Range<u32>,
    /// `None` if the region has one coordinator, which is always active.
    failover_state: Option<FailoverState>,
    /// What it knows while it is active. Empty in a standby.
    active: ActiveState,
    /// What it knows while it is a standby: the members that the active coordinator has reported
    /// dead. A takeover moves them into `active`.
    reported_deaths: ReportedDeaths,
    /// Whether members must be told that it is active. That is not needed if it has been active
    /// since the run began, because members start with the first coordinator.
    must_announce_to_members: bool,
}

/// What the active coordinator knows about the members of its region.
#[derive(Default)]
struct ActiveState {
    /// The members that it considers dead, sorted by id. This is the content of its reports.
    dead: Vec<NodeId>,
    /// Those of `dead` that it considers dead only because the previous coordinator did.
    inherited: BTreeSet<NodeId>,
    roster: Roster,
}

/// Which members have neither sent a heartbeat nor timed out since the takeover. It only decides
/// whether reports are complete, and who gets announcements.
#[derive(Default)]
struct Roster {
    /// One for each member of the region.
    is_unknown: Vec<bool>,
    /// How many they are. Reports are complete when there is none.
    unknown: u32,
}

impl Coordinator {
    /// The memory for each member of its region.
    pub(super) const BYTES_PER_MEMBER: f64 = size_of::<bool>() as f64;

    /// Starts as active coordinator or as standby.
    pub(super) fn start(
        config: &Hierarchical,
        context: &mut impl Context<Hierarchical>,
    ) -> Coordinator {
        let me = context.me();
        let cluster = context.cluster();
        let members = config.members_by_region[config.region_of_coordinator(cluster, me)].clone();
        let coordinators = config.coordinators_of(cluster, NodeId(members.start));
        let mut coordinator = Coordinator { members, ..Coordinator::default() };
        if let Some(failover) = &config.failover {
            let (failover_state, _) = failover.start(context, coordinators, Timer::Failover);
            coordinator.failover_state = Some(failover_state);
        }

        if !coordinator.is_standby() {
            coordinator.take_over(context);
        }
        coordinator
    }

    /// Receives the heartbeat of a member. `is_query` is true if the member asks which coordinator
    /// is active.
    #[inline(always)]
    pub(super) fn on_heartbeat(
        &mut self,
        config: &Hierarchical,
        context: &mut impl Context<Hierarchical>,
        member: NodeId,
        sent: Time,
        is_query: bool,
    ) {
        if let Some(failover_state) = &self.failover_state
            && !failover_state.is_active()
        {
            // A standby tells the member which coordinator is active. A query needs no such answer:
            // the member has sent it to all coordinators, so the active one answers.
            if !is_query && let Some(active_node) = failover_state.active_node {
                context.send(member, Message::ActiveCoordinator(active_node));
            }
            return;
        }

        if self.active.roster.unknown > 0 {
            self.active.roster.record(&self.members, member);
        }
        context.heartbeat_received(member, sent);

        // The detector knows nothing of an inherited death, so it would not withdraw it.
        if !self.active.inherited.is_empty() && self.active.inherited.remove(&member) {
            context.trust(member);
            self.update_and_report(config, context, Vote { subject: member, dead: false });
        }
        if is_query {
            context.send(member, Message::ActiveCoordinator(context.me()));
        }
    }

    /// The detector has changed its opinion about a member.
    pub(super) fn on_opinion(
        &mut self,
        config: &Hierarchical,
        context: &mut impl Context<Hierarchical>,
        member: NodeId,
        opinion: Opinion,
    ) {
        let dead = opinion == Opinion::Dead;
        // From now on, the opinion is its own.
        self.active.inherited.remove(&member);
        if dead {
            self.active.roster.record(&self.members, member);
        }
        self.update_and_report(config, context, Vote { subject: member, dead });
    }

    /// Updates the list of dead members. With `Reporting::Event`, a change is reported at once.
    fn update_and_report(
        &mut self,
        config: &Hierarchical,
        context: &mut impl Context<Hierarchical>,
        vote: Vote,
    ) {
        let dead_members = &mut self.active.dead;
        match dead_members.binary_search(&vote.subject) {
            Err(position) if vote.dead => dead_members.insert(position, vote.subject),
            Ok(position) if !vote.dead => _ = dead_members.remove(position),
            _ => return, // The list says so already.
        }

        if config.uplink.report == Reporting::Event {
            self.send_to_globals_and_standbys(context, Message::Change(vote));
        }
    }

    /// Sends the periodic report.
    pub(super) fn send_report(&self, context: &mut impl Context<Hierarchical>) {
        if self.is_standby() {
            return;
        }

        let ActiveState { dead, roster, .. } = &self.active;
        let complete = roster.unknown == 0;
        let mut listed = dead.clone();
        if !complete {
            for (member, is_unknown) in self.members.clone().map(NodeId).zip(&roster.is_unknown) {
                if !is_unknown && dead.binary_search(&member).is_err() {
                    listed.push(member);
                }
            }
        }
        let list =
            DeadList { dead: context.store_payload(&listed), count: dead.len() as u32, complete };
        self.send_to_globals_and_standbys(context, Message::Report(list));

        if self.failover_state.is_some() {
            self.announce_to_members(context);
        }
    }

    fn send_to_globals_and_standbys(
        &self,
        context: &mut impl Context<Hierarchical>,
        message: Message,
    ) {
        for global in context.cluster().nodes_with_role(NodeRole::Global) {
            context.send(global, message);
        }
        self.send_to_coordinators(context, message);
    }

    /// Sends a message to the other coordinators of the region.
    fn send_to_coordinators(&self, context: &mut impl Context<Hierarchical>, message: Message) {
        let Some(failover_state) = &self.failover_state else { return };
        for other in failover_state.others(context.me()) {
            context.send(other, message);
        }
    }

    /// A standby adopts the opinions of the active coordinator: a single change, or a whole list.
    pub(super) fn on_report(
        &mut self,
        context: &mut impl Context<Hierarchical>,
        sent: Time,
        report: Message,
    ) {
        if self.is_standby() {
            for vote in self.reported_deaths.apply(context, sent, report) {
                adopt_opinion(context, vote);
            }
        }
    }

    fn is_standby(&self) -> bool {
        self.failover_state.as_ref().is_some_and(|failover_state| !failover_state.is_active())
    }

    /// Another coordinator of the region has announced that it is active.
    pub(super) fn on_active_coordinator(
        &mut self,
        config: &Hierarchical,
        context: &mut impl Context<Hierarchical>,
        active_node: NodeId,
    ) {
        let Some(failover) = &config.failover else { return };
        let Some(failover_state) = &mut self.failover_state else { return };
        let action =
            failover.on_active_announced(failover_state, context, active_node, Timer::Failover);
        self.apply_failover(action, context);
    }

    /// The failover timer has expired.
    pub(super) fn on_failover_timer(
        &mut self,
        config: &Hierarchical,
        context: &mut impl Context<Hierarchical>,
    ) {
        let Some(failover) = &config.failover else { return };
        let Some(failover_state) = &mut self.failover_state else { return };
        let action = failover.on_timer(failover_state, context, Timer::Failover);
        self.apply_failover(action, context);
    }

    fn apply_failover(
        &mut self,
        action: Option<FailoverAction>,
        context: &mut impl Context<Hierarchical>,
    ) {
        match action {
            Some(FailoverAction::TakeOver) => {
                self.must_announce_to_members = true;
                self.take_over(context);
                self.announce_to_members(context);
            }
            Some(FailoverAction::StepDown) => {
                for member in self.members.clone() {
                    context.unwatch(NodeId(member));
                }
                self.active = ActiveState::default();
            }
            Some(FailoverAction::AnnounceActive) => {
                self.send_to_coordinators(context, Message::ActiveCoordinator(context.me()))
            }
            None => (),
        }
    }

    /// Watches all members, inherits the deaths that it has learned of as a standby, and tells the
    /// other coordinators.
    fn take_over(&mut self, context: &mut impl Context<Hierarchical>) {
        for member in self.members.clone() {
            context.watch(NodeId(member));
        }

        // Members that the previous coordinator considered dead stay dead until they send a
        // heartbeat.
        self.active = ActiveState {
            dead: self.reported_deaths.dead().collect(),
            inherited: self.reported_deaths.dead().collect(),
            roster: Roster::new(&self.members),
        };
        self.reported_deaths = ReportedDeaths::default();
        for member in &self.active.dead {
            context.consider_dead(*member, SuspicionReason::ReportedByOther);
        }
        self.send_to_coordinators(context, Message::ActiveCoordinator(context.me()));
    }

    /// Tells the members that may be sending their heartbeats to another coordinator that it is
    /// active: those that seem dead, and those that have been silent since the takeover.
    fn announce_to_members(&self, context: &mut impl Context<Hierarchical>) {
        let mut silent = BTreeSet::from_iter(self.active.dead.iter().copied());
        if self.must_announce_to_members && self.active.roster.unknown > 0 {
            for (member, is_unknown) in self.members.clone().zip(&self.active.roster.is_unknown) {
                if *is_unknown {
                    silent.insert(NodeId(member));
                }
            }
        }
        for member in silent {
            context.send(member, Message::ActiveCoordinator(context.me()));
        }
    }
}

/// Makes the opinion of another node the opinion of this one.
pub(super) fn adopt_opinion(context: &mut impl Context<Hierarchical>, vote: Vote) {
    if vote.dead {
        context.consider_dead(vote.subject, SuspicionReason::ReportedByOther);
    } else {
        context.trust(vote.subject);
    }
}

impl Roster {
    fn new(members: &Range<u32>) -> Roster {
        let count = members.end - members.start;
        Roster { is_unknown: vec![true; members.len()], unknown: count }
    }

    /// Records a heartbeat or a timeout of a member.
    fn record(&mut self, members: &Range<u32>, member: NodeId) {
        // A node outside of the region has no entry, and is ignored.
        let Some(position) = member.0.checked_sub(members.start) else { return };
        let Some(is_unknown) = self.is_unknown.get_mut(position as usize) else { return };
        if std::mem::take(is_unknown) {
            self.unknown -= 1;
        }
    }
}
