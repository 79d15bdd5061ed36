//! What a SWIM member knows about the others: a record with the status and the incarnation of each.
//! An *incarnation* is a version number, which a member raises to refute a suspicion.
//!
//! After a partition, thousands of members have thousands of records each, and nine of ten received
//! updates change nothing. Reading a record for each would be a cache miss. So each record also has
//! a *summary* of one byte, and these bytes fit into the cache:
//!
//! ```text
//! summary = 4 × incarnation + stage    stages: alive 0, suspect 1, confirmed suspect 2, dead 3
//! ```
//!
//! An update can only matter if its summary is higher. If a member is known to be alive in
//! incarnation 2 (summary 8), then "dead in incarnation 1" (7) is outdated, but "dead in
//! incarnation 2" (11) is not. Every method that changes a record must also update its summary.

use hbsim_base::units::Time;

use super::FIRST_INCARNATION;
use super::messages::{MemberStatus, Update};
use super::state::{Belief, MemberRecord, Suspicion};
use crate::protocol::prefetch::prefetch;
use crate::protocol::{NodeId, NodeMap, SuspicionReason};

/// Summaries are kept once more than one in so many members has a record. Then they need about as
/// much memory as the records.
const MEMBERS_PER_RECORD: u32 = 64;

/// There is no record of a member that is alive with incarnation 0.
pub(super) struct Records {
    records: NodeMap<MemberRecord>,
    /// By member. Empty while there are only few records: see [`MEMBERS_PER_RECORD`].
    summaries: Vec<Summary>,
    cluster_size: u32,
}

/// The incarnation in the upper bits, and how far a suspicion has got in the lower ones. Newer news
/// is higher.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
struct Summary(u8);

impl Summary {
    const ALIVE: u8 = 0;
    const SUSPECT: u8 = 1;
    /// Further confirmations change nothing.
    const CONFIRMED: u8 = 2;
    const DEAD: u8 = 3;
    const STAGES: u8 = 4;
    /// The incarnation is too high for a byte, or the member is forgotten.
    const UNKNOWN: Summary = Summary(u8::MAX);

    #[inline]
    fn new(incarnation: u64, stage: u8) -> Summary {
        let rank = incarnation.saturating_mul(Summary::STAGES.into()).saturating_add(stage.into());
        Summary(rank.min(Summary::UNKNOWN.0.into()) as u8)
    }

    fn of(record: &MemberRecord) -> Summary {
        let stage = match &record.belief {
            Belief::Alive => Summary::ALIVE,
            Belief::Suspect(suspicion) if suspicion.is_confirmed() => Summary::CONFIRMED,
            Belief::Suspect(_) => Summary::SUSPECT,
            Belief::Dead { .. } => Summary::DEAD,
            Belief::Forgotten => return Summary::UNKNOWN,
        };
        Summary::new(record.incarnation, stage)
    }
}

impl Records {
    pub(super) fn new(cluster_size: u32) -> Records {
        Records { records: NodeMap::default(), summaries: Vec::new(), cluster_size }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.records.is_empty()
    }

    #[inline]
    pub(super) fn get(&self, member: NodeId) -> Option<&MemberRecord> {
        self.records.get(member)
    }

    /// In the order of the members.
    pub(super) fn iter(&self) -> impl Iterator<Item = (NodeId, &MemberRecord)> {
        self.records.iter()
    }

    /// `None` if the caller must read the record instead.
    #[inline]
    fn summary(&self, member: NodeId) -> Option<Summary> {
        self.summaries.get(member.index()).copied().filter(|summary| *summary != Summary::UNKNOWN)
    }

    #[inline]
    pub(super) fn prefetch_summary(&self, member: NodeId) {
        if let Some(summary) = self.summaries.get(member.index()) {
            prefetch(summary);
        }
    }

    #[inline]
    pub(super) fn prefetch_record(&self, member: NodeId) {
        self.records.prefetch(member);
    }

    #[inline]
    pub(super) fn status(&self, member: NodeId) -> MemberStatus {
        match self.summary(member).map(|summary| summary.0 % Summary::STAGES) {
            Some(Summary::ALIVE) => MemberStatus::Alive,
            Some(Summary::DEAD) => MemberStatus::Dead,
            Some(_) => MemberStatus::Suspect,
            None => self.get(member).map_or(MemberStatus::Alive, MemberRecord::status),
        }
    }

    #[inline]
    pub(super) fn incarnation(&self, member: NodeId) -> u64 {
        match self.summary(member) {
            Some(summary) => (summary.0 / Summary::STAGES).into(),
            None => self.get(member).map_or(FIRST_INCARNATION, |record| record.incarnation),
        }
    }

    /// Whether an update surely changes nothing. If not, only the record can tell.
    #[inline]
    pub(super) fn is_old_news(&self, update: &Update) -> bool {
        let stage = match update.status {
            MemberStatus::Alive => Summary::ALIVE,
            // A suspicion in the same incarnation can be a new confirmation. So it ranks above
            // `SUSPECT`, and is only old news once the recorded one has all its confirmations.
            MemberStatus::Suspect => Summary::CONFIRMED,
            MemberStatus::Dead | MemberStatus::Forgotten => Summary::DEAD,
        };
        self.summary(update.member)
            .is_some_and(|recorded| Summary::new(update.incarnation, stage) <= recorded)
    }

    pub(super) fn insert(&mut self, member: NodeId, incarnation: u64, belief: Belief) {
        let record = MemberRecord { incarnation, belief };
        if let Some(summary) = self.summaries.get_mut(member.index()) {
            *summary = Summary::of(&record);
        }
        self.records.insert(member, record);

        let has_summaries = !self.summaries.is_empty();
        if !has_summaries && self.records.len() as u32 > self.cluster_size / MEMBERS_PER_RECORD {
            self.summaries =
                vec![Summary::new(FIRST_INCARNATION, Summary::ALIVE); self.cluster_size as usize];
            for (member, record) in self.records.iter() {
                self.summaries[member.index()] = Summary::of(record);
            }
        }
    }

    /// The suspicion of a member. Confirmations must go through [`Records::confirm`] instead.
    #[inline]
    pub(super) fn suspicion_mut(&mut self, member: NodeId) -> Option<&mut Suspicion> {
        match &mut self.records.get_mut(member)?.belief {
            Belief::Suspect(suspicion) => Some(suspicion),
            _ => None,
        }
    }

    /// Counts a further update about a suspected member. If it is a new confirmation, returns the
    /// new deadline of the suspicion.
    #[inline]
    pub(super) fn confirm(&mut self, update: Update, reason: SuspicionReason) -> Option<Time> {
        let record = self.records.get_mut(update.member)?;
        let Belief::Suspect(suspicion) = &mut record.belief else { return None };
        let deadline = suspicion.confirm(update.reported_by, reason)?;
        if let Some(summary) = self.summaries.get_mut(update.member.index()) {
            *summary = Summary::of(record);
        }
        Some(deadline)
    }
}
