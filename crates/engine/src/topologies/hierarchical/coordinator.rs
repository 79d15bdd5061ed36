//! A coordinator. If it is active, it watches the members of its region, and reports to the global
//! monitors and the standbys. If it is a standby, it remembers these reports for a takeover.
//!
//! Suppose that the active coordinator reports "n1 is dead", and then crashes. The standby that
//! takes over *inherits* this death: n1 stays dead until it sends a heartbeat. The new coordinator
//! has not heard from any member yet, so its [`Roster`] tracks which of them have sent a heartbeat
//! or timed out since. Until all have, its reports are marked as incomplete, which tells the
//! receivers that a member that is not listed may be dead, too.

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
#[derive(Clone, Debug)]
pub(crate) struct Coordinator {
    /// The members of its region.
    region: Range<u32>,
    /// `None` if the region has one coordinator, which is always active.
    failover_state: Option<FailoverState>,
    /// If active: the members that it considers dead, sorted by id.
    dead: Vec<NodeId>,
    /// Those of them that it considers dead only because the previous coordinator did.
    inherited: BTreeSet<NodeId>,
    roster: Roster,
    /// If standby: the members that the active coordinator considers dead.
    reported_deaths: ReportedDeaths,
    /// Whether members must be told that it is active. The first active coordinator is known to
    /// all.
    took_over: bool,
}

/// Which members are known to be alive or dead since the takeover.
#[derive(Clone, Debug, Default)]
struct Roster {
    /// The state of each member; empty once all have sent a heartbeat.
    contacts: Vec<Contact>,
    /// How many have not sent a heartbeat yet.
    silent: u32,
    /// How many of those are not considered dead, either.
    unknown: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Contact {
    Unknown,
    Dead,
    Alive,
}

impl Coordinator {
    /// Starts as active coordinator or as standby.
    pub(super) fn start(
        config: &Hierarchical,
        context: &mut impl Context<Hierarchical>,
    ) -> Coordinator {
        let me = context.me();
        let cluster = context.cluster();
        let region = config.regions[config.region_number(cluster, me)].clone();
        let coordinators = config.coordinators_of(cluster, NodeId(region.start));
        let (failover_state, action) = match &config.failover {
            None => (None, Some(FailoverAction::TakeOver)),
            Some(failover) => {
                let (failover_state, action) =
                    failover.start(context, coordinators, Timer::Failover);
                (Some(failover_state), action)
            }
        };

        let mut coordinator = Coordinator {
            region,
            failover_state,
            dead: Vec::new(),
            inherited: BTreeSet::new(),
            roster: Roster::default(),
            reported_deaths: ReportedDeaths::new(),
            took_over: false,
        };
        if action == Some(FailoverAction::TakeOver) {
            coordinator.take_over(context);
            coordinator.announce_to_coordinators(context);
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
            // A standby redirects the member. A query also goes to the active coordinator, which
            // answers it itself.
            if !is_query && let Some(active_node) = failover_state.active_node() {
                context.send(member, Message::ActiveCoordinator(active_node));
            }
            return;
        }

        self.roster.record(&self.region, member, Contact::Alive);
        context.heartbeat_received(member, sent);

        // The detector knows nothing of an inherited death, so it would not withdraw it.
        if !self.inherited.is_empty() && self.inherited.remove(&member) {
            context.trust(member);
            self.set_dead(config, context, member, false);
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
        self.inherited.remove(&member);
        if dead {
            self.roster.record(&self.region, member, Contact::Dead);
        }
        self.set_dead(config, context, member, dead);
    }

    fn set_dead(
        &mut self,
        config: &Hierarchical,
        context: &mut impl Context<Hierarchical>,
        subject: NodeId,
        dead: bool,
    ) {
        match self.dead.binary_search(&subject) {
            Err(position) if dead => self.dead.insert(position, subject),
            Ok(position) if !dead => drop(self.dead.remove(position)),
            _ => return,
        }

        if config.uplink.report == Reporting::Event {
            self.send_to_observers(context, Message::Change(Vote { subject, dead }));
        }
    }

    /// Sends the periodic report.
    pub(super) fn send_report(&self, context: &mut impl Context<Hierarchical>) {
        if self.is_standby() {
            return;
        }

        // Soon after a takeover, the state of some members is not known yet.
        let complete = self.roster.unknown == 0;
        let list = DeadList {
            dead: context.store_payload(&self.dead),
            count: self.dead.len() as u32,
            complete,
        };
        self.send_to_observers(context, Message::Report(list));

        // The announcement of the takeover may have been lost.
        if self.took_over {
            self.announce_to_members(context);
        }
    }

    /// Sends a message to the global monitors and the standbys.
    fn send_to_observers(&self, context: &mut impl Context<Hierarchical>, message: Message) {
        let me = context.me();
        let globals = context.cluster().nodes_with_role(NodeRole::Global);
        for receiver in globals.chain(self.other_coordinators(me)) {
            context.send(receiver, message);
        }
    }

    /// A standby receives the report of the active coordinator.
    pub(super) fn on_report(
        &mut self,
        context: &mut impl Context<Hierarchical>,
        sent: Time,
        list: DeadList,
    ) {
        if self.is_standby() {
            let dead = context.payload(list.dead);
            for vote in self.reported_deaths.apply_list(sent, dead, list.complete) {
                adopt_opinion(context, vote);
            }
        }
    }

    /// A standby receives a changed opinion of the active coordinator.
    pub(super) fn on_reported_change(
        &mut self,
        context: &mut impl Context<Hierarchical>,
        sent: Time,
        vote: Vote,
    ) {
        if self.is_standby() && self.reported_deaths.apply_change(sent, vote.subject, vote.dead) {
            adopt_opinion(context, vote);
        }
    }

    fn other_coordinators(&self, me: NodeId) -> Vec<NodeId> {
        match &self.failover_state {
            Some(state) => state.others(me).collect(),
            None => Vec::new(),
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
                self.took_over = true;
                self.take_over(context);
                self.announce_to_coordinators(context);
                self.announce_to_members(context);
            }
            Some(FailoverAction::StepDown) => {
                for member in self.region.clone() {
                    context.unwatch(NodeId(member));
                }
                self.dead.clear();
                self.inherited.clear();
                self.roster = Roster::default();
            }
            Some(FailoverAction::AnnounceActive) => self.announce_to_coordinators(context),
            None => (),
        }
    }

    fn take_over(&mut self, context: &mut impl Context<Hierarchical>) {
        for member in self.region.clone() {
            context.watch(NodeId(member));
        }

        // Members that the previous coordinator considered dead stay dead until they send a
        // heartbeat.
        self.inherited = self.reported_deaths.dead().collect();
        self.dead = self.reported_deaths.dead().collect();
        for member in &self.dead {
            context.consider_dead(*member, SuspicionReason::ReportedByOther);
        }

        self.reported_deaths = ReportedDeaths::new();
        self.roster = Roster::new(&self.region);
    }

    /// Tells the other coordinators of the region that it is active.
    fn announce_to_coordinators(&self, context: &mut impl Context<Hierarchical>) {
        let me = context.me();
        for other in self.other_coordinators(me) {
            context.send(other, Message::ActiveCoordinator(me));
        }
    }

    /// Tells members that it is active, unless they have sent a heartbeat to it already.
    fn announce_to_members(&self, context: &mut impl Context<Hierarchical>) {
        let me = context.me();
        for (member, contact) in self.region.clone().zip(&self.roster.contacts) {
            if *contact != Contact::Alive {
                context.send(NodeId(member), Message::ActiveCoordinator(me));
            }
        }
    }
}

/// Takes over the opinion of another node.
pub(super) fn adopt_opinion(context: &mut impl Context<Hierarchical>, vote: Vote) {
    if vote.dead {
        context.consider_dead(vote.subject, SuspicionReason::ReportedByOther);
    } else {
        context.trust(vote.subject);
    }
}

impl Roster {
    fn new(region: &Range<u32>) -> Roster {
        let count = region.end - region.start;
        Roster { contacts: vec![Contact::Unknown; count as usize], silent: count, unknown: count }
    }

    /// Records a heartbeat or the death of a member, unless all members have been heard already.
    #[inline]
    fn record(&mut self, region: &Range<u32>, member: NodeId, contact: Contact) {
        if !self.contacts.is_empty() {
            self.update(region, member, contact);
        }
    }

    fn update(&mut self, region: &Range<u32>, member: NodeId, contact: Contact) {
        let position = member.0.wrapping_sub(region.start) as usize;
        let Some(known) = self.contacts.get_mut(position) else { return };
        match known {
            Contact::Alive => return,
            Contact::Unknown => self.unknown -= 1,
            Contact::Dead => (),
        }
        *known = contact;

        if contact == Contact::Alive {
            self.silent -= 1;
        }
        if self.silent == 0 {
            // Further heartbeats cannot change the roster, so they need not look at it.
            self.contacts = Vec::new();
        }
    }
}
