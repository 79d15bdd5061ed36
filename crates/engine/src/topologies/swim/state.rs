//! What one member remembers.
//!
//! There is no record of a member that is alive with incarnation 0. So memory does not grow with
//! the size of the cluster as long as nothing happens.
//!
//! An *incarnation* is a version number, which a member raises to refute a suspicion. The belief
//! about a silent member goes from `Alive` through `Suspect` and `Dead` to `Forgotten`. An update
//! "alive" with a higher incarnation leads back to `Alive`.

use hbsim_base::units::{Span, Time};
use smallvec::SmallVec;

use super::FIRST_INCARNATION;
use super::broadcasts::BroadcastQueue;
use super::messages::{MemberStatus, Update};
use super::records::Records;
use super::timing::SuspicionTimeoutRange;
use crate::protocol::{NodeId, SuspicionReason};

/// The worst local health.
const MAX_HEALTH_SCORE: u16 = 7;

/// The state of one member.
pub(crate) struct MemberState {
    pub(super) probe: Probe,
    pub(super) cursor: ProbeCursor,
    /// My own incarnation. Only I can raise it, to refute a suspicion.
    pub(super) incarnation: u64,
    /// Lifeguard's local health multiplier: 0 is healthy. Each point makes a probe one interval
    /// longer.
    pub(super) health_score: u8,
    /// The number of members, without the forgotten ones. Timeouts and retransmissions scale with
    /// it.
    pub(super) remembered_members: u32,
    /// False from a restart until a push-pull has told it which members there are.
    pub(super) knows_cluster: bool,
    /// The dead member to which it is opening a connection.
    pub(super) connecting_to: Option<NodeId>,
    pub(super) broadcasts: BroadcastQueue,
    /// Whether a gossip timer is set.
    pub(super) gossip_scheduled: bool,
    /// When the first gossip is due. The others follow at multiples of the gossip interval.
    pub(super) gossip_phase: Span,
    pub(super) records: Records,
    /// Probes of other members that asked me for help, until the target answers.
    pub(super) relayed_probes: Vec<RelayedProbe>,
}

/// The current probe, or the last one.
pub(super) struct Probe {
    pub(super) target: NodeId,
    pub(super) probe_number: u32,
    pub(super) started: Time,
    /// When the probe fails, unless an ack has arrived.
    pub(super) deadline: Time,
    /// The incarnation of the target when the probe started.
    pub(super) incarnation: u64,
    pub(super) in_progress: bool,
    /// How many members were asked for an indirect probe.
    pub(super) helpers: u16,
    /// How many of them sent a *nack*, which says that they got no answer, either.
    pub(super) nacks: u16,
}

/// The position in the shuffled list of all other members.
pub(super) struct ProbeCursor {
    /// Determines the order of the list.
    pub(super) order_key: u64,
    pub(super) position: u32,
}

/// What is known about another member.
pub(super) struct MemberRecord {
    pub(super) incarnation: u64,
    pub(super) belief: Belief,
}

/// A status, with what belongs to it.
pub(super) enum Belief {
    Alive,
    Suspect(Box<Suspicion>),
    Dead { since: Time },
    Forgotten,
}

/// So many need no allocation. That is enough for a `suspicion_mult` of up to 6, as in all presets.
const USUAL_CONFIRMATIONS: usize = 4;

/// A member that is suspected, and by whom.
pub(super) struct Suspicion {
    timeout: SuspicionTimeoutRange,
    started: Time,
    /// Who suspected it first.
    suspected_by: NodeId,
    confirmed_by: SmallVec<NodeId, USUAL_CONFIRMATIONS>,
    /// When the member is declared dead.
    pub(super) deadline: Time,
    /// Whether my own probe has failed, or I only know of the suspicion from others.
    pub(super) reason: SuspicionReason,
}

/// A ping that I sent because `origin` asked for an indirect probe.
#[derive(PartialEq)]
pub(super) struct RelayedProbe {
    pub(super) origin: NodeId,
    pub(super) probe_number: u32,
}

impl MemberState {
    #[inline]
    pub(super) fn status(&self, member: NodeId) -> MemberStatus {
        self.records.status(member)
    }

    #[inline]
    pub(super) fn incarnation_of(&self, member: NodeId) -> u64 {
        self.records.incarnation(member)
    }

    /// Whether a member is dead or forgotten.
    #[inline]
    pub(super) fn is_gone(&self, member: NodeId) -> bool {
        matches!(self.status(member), MemberStatus::Dead | MemberStatus::Forgotten)
    }

    pub(super) fn worsen_health(&mut self, points: u16) {
        self.health_score = (u16::from(self.health_score) + points).min(MAX_HEALTH_SCORE) as u8;
    }

    /// As a helper: stops waiting for the target. Returns false if the target had answered already,
    /// or the helper had sent a nack.
    pub(super) fn end_relayed_probe(&mut self, relayed_probe: RelayedProbe) -> bool {
        let position = self.relayed_probes.iter().position(|open| *open == relayed_probe);
        let Some(position) = position else { return false };
        self.relayed_probes.swap_remove(position);
        true
    }

    /// The members whose record fulfils a condition.
    pub(super) fn members_with(&self, condition: impl Fn(&MemberRecord) -> bool) -> Vec<NodeId> {
        self.records
            .iter()
            .filter(|(_, record)| condition(record))
            .map(|(member, _)| member)
            .collect()
    }

    /// Forgets the members that have been dead for longer than `gossip_to_dead`, with their
    /// incarnations.
    pub(super) fn forget_long_dead(&mut self, all_members: u32, gossip_to_dead: Span, now: Time) {
        let long_dead = self.members_with(|record| record.is_long_dead(gossip_to_dead, now));
        // `long_dead` includes those that were forgotten before.
        self.remembered_members = all_members - long_dead.len() as u32;
        for member in long_dead {
            self.records.insert(member, FIRST_INCARNATION, Belief::Forgotten);
        }
    }
}

impl MemberRecord {
    #[inline]
    pub(super) fn status(&self) -> MemberStatus {
        match self.belief {
            Belief::Alive => MemberStatus::Alive,
            Belief::Suspect(_) => MemberStatus::Suspect,
            Belief::Dead { .. } => MemberStatus::Dead,
            Belief::Forgotten => MemberStatus::Forgotten,
        }
    }

    /// Whether the member has been dead for longer than `gossip_to_dead`.
    pub(super) fn is_long_dead(&self, gossip_to_dead: Span, now: Time) -> bool {
        match self.belief {
            Belief::Alive | Belief::Suspect(_) => false,
            Belief::Dead { since } => now - since > gossip_to_dead,
            Belief::Forgotten => true,
        }
    }
}

impl Probe {
    /// No probe has run yet. Probe numbers start with the time, so that late acks to probes from
    /// before a restart do not match.
    pub(super) fn idle(now: Time) -> Probe {
        Probe {
            target: NodeId(0),
            probe_number: now.nanos() as u32,
            started: now,
            deadline: now,
            incarnation: 0,
            in_progress: false,
            helpers: 0,
            nacks: 0,
        }
    }

    /// The update which says that the target is suspected.
    pub(super) fn suspicion(&self, reported_by: NodeId) -> Update {
        let status = MemberStatus::Suspect;
        Update { member: self.target, reported_by, status, incarnation: self.incarnation }
    }

    /// A helper has got no answer from the target.
    pub(super) fn count_nack(&mut self, probe_number: u32) {
        if self.is_running(probe_number) && self.nacks < self.helpers {
            self.nacks += 1;
        }
    }

    /// Whether the probe with this number is still running.
    #[inline]
    pub(super) fn is_running(&self, probe_number: u32) -> bool {
        self.in_progress && self.probe_number == probe_number
    }
}

impl Suspicion {
    pub(super) fn start(
        timeout: SuspicionTimeoutRange,
        suspected_by: NodeId,
        reason: SuspicionReason,
        now: Time,
    ) -> Suspicion {
        let deadline = now + timeout.after_confirmations(0);
        Suspicion {
            timeout,
            started: now,
            suspected_by,
            confirmed_by: SmallVec::new(),
            deadline,
            reason,
        }
    }

    /// Whether it has all the confirmations that can shorten it.
    #[inline]
    pub(super) fn is_confirmed(&self) -> bool {
        self.confirmed_by.len() as u32 >= self.timeout.confirmations
    }

    /// Another member suspects, too. If that is a new confirmation, it shortens the timeout, and
    /// the new deadline is returned.
    pub(super) fn confirm(&mut self, from: NodeId, reason: SuspicionReason) -> Option<Time> {
        // A failed probe of my own is a better reason than the report of another member.
        if self.reason == SuspicionReason::ReportedByOther {
            self.reason = reason;
        }
        if self.is_confirmed() || self.suspected_by == from || self.confirmed_by.contains(&from) {
            return None;
        }

        self.confirmed_by.push(from);
        self.deadline =
            self.started + self.timeout.after_confirmations(self.confirmed_by.len() as u32);
        Some(self.deadline)
    }
}
