//! Where opinions and changes of the truth go: first to the verdicts, and then to those who only
//! listen.
//!
//! ```text
//! conditions, opinions ──▶ verdicts ──▶ actions, such as restarts
//!           │                 │
//!           └─────────────────┴───────▶ scorer, history
//! ```

use std::ops::Range;

use hbsim_base::units::Time;

use crate::history::{History, Status};
use crate::outcome::{ScoreOptions, Scorer, SilenceEvidence};
use crate::protocol::{ElectionRole, EntrySet, NodeId, NodeRole, Pair, Properties};
use crate::run_facts::RunFacts;
use crate::truth::Change;
use crate::verdicts::{VerdictNews, Verdicts};

/// The memory that the verdicts and the score of one detector need for each node.
pub const BYTES_PER_SCORED_NODE: usize = Verdicts::BYTES_PER_NODE + Scorer::BYTES_PER_NODE;

/// All that follows from the opinions of one detector.
pub(crate) struct Consequences {
    pub verdicts: Verdicts,
    /// The nodes that have been marked down, and that the actions have yet to see. `None` in a run
    /// without restarts.
    pub newly_marked_down: Option<Vec<NodeId>>,
    pub scorer: Scorer,
    pub history: Option<History>,

    monitors: Range<u32>,
    opinions_are_votes: bool,
    /// Saves an allocation for each message of gossip.
    entry_list: Vec<usize>,
}

impl Consequences {
    pub(crate) fn new(facts: &RunFacts, properties: &Properties, options: ScoreOptions) -> Self {
        let mut consequences = Consequences {
            verdicts: Verdicts::new(facts, properties),
            newly_marked_down: options.has_restarts.then(Vec::new),
            scorer: Scorer::new(facts, properties, options),
            history: None,
            monitors: facts.node_order.cluster().range(NodeRole::Monitor),
            opinions_are_votes: properties.authority.counts_opinions(),
            entry_list: Vec::new(),
        };
        consequences.settle(Time::ZERO);
        consequences
    }

    /// An observer considers a subject dead.
    pub(crate) fn consider_dead(&mut self, pair: Pair, evidence: &SilenceEvidence, now: Time) {
        self.scorer.considered_dead(pair, evidence, &self.verdicts, now);
        if self.opinions_are_votes {
            self.vote(pair, true, now);
        }
    }

    /// An observer trusts a subject again.
    pub(crate) fn trust(&mut self, pair: Pair, now: Time) {
        self.scorer.trusted(pair, &self.verdicts, now);
        if self.opinions_are_votes {
            self.vote(pair, false, now);
        }
    }

    /// A node declares a subject dead for the cluster, or withdraws that.
    #[inline]
    pub(crate) fn vote(&mut self, pair: Pair, is_dead: bool, now: Time) {
        if let Some(history) = &mut self.history
            && is_dead
            && self.monitors.contains(&pair.observer.0)
        {
            history.note_vote(pair, now);
        }
        self.verdicts.vote(pair, is_dead);
        self.pass_on_verdicts(now);
    }

    #[inline]
    fn pass_on_verdicts(&mut self, now: Time) {
        while let Some((subject, news)) = self.verdicts.news.pop_front() {
            self.pass_on(subject, news, now);
        }
        self.scorer.votes_changed(&self.verdicts, now);
    }

    fn pass_on(&mut self, subject: NodeId, news: VerdictNews, now: Time) {
        self.scorer.verdict_changed(subject, news, &self.verdicts, now);
        let is_marked_down = match news {
            VerdictNews::MarkedDown => true,
            VerdictNews::MarkedUp => false,
            VerdictNews::Decidable(_) => return,
        };
        if let Some(history) = &mut self.history {
            history.set(subject, Status::MarkedDown, is_marked_down, now);
            if is_marked_down && self.scorer.is_live(subject) {
                history.wrong_verdicts.insert((subject, now));
            }
        }
        if is_marked_down && let Some(nodes) = &mut self.newly_marked_down {
            nodes.push(subject);
        }
    }

    /// In gossip: [`Self::consider_dead`] for many trusted subjects, without evidence.
    pub(crate) fn consider_all_dead(
        &mut self,
        observer: NodeId,
        entries: &EntrySet,
        is_since_start: bool,
        now: Time,
    ) {
        self.list(entries);
        self.scorer.all_considered_dead(
            observer,
            &self.entry_list,
            is_since_start,
            &self.verdicts,
            now,
        );
        self.verdicts.add_votes(observer, &self.entry_list);
        self.pass_on_verdicts(now);
    }

    /// In gossip: [`Self::trust`] for many dead subjects.
    pub(crate) fn trust_all(&mut self, observer: NodeId, entries: &EntrySet, now: Time) {
        self.list(entries);
        self.scorer.all_trusted(observer, &self.entry_list, &self.verdicts, now);
        self.verdicts.remove_votes(observer, &self.entry_list);
        self.pass_on_verdicts(now);
    }

    #[inline]
    fn list(&mut self, entries: &EntrySet) {
        self.entry_list.clear();
        self.entry_list.extend(entries.iter());
    }

    /// An observer forgets a subject, because it begins or ceases to watch it, or begins anew.
    pub(crate) fn watching_changed(
        &mut self,
        pair: Pair,
        was_watching: bool,
        is_watching: bool,
        now: Time,
    ) {
        let difference = i32::from(is_watching) - i32::from(was_watching);
        self.verdicts.watching_changed(pair, difference);
        self.scorer.watching_changed(pair, difference, &self.verdicts, now);
        self.pass_on_verdicts(now);
    }

    /// A node has a new condition. Unless only its pauses have changed, `watched` has the subjects
    /// that it has watched until now, and [`Self::settle`] must follow.
    pub(crate) fn condition_changed(&mut self, change: Change, watched: &[NodeId], now: Time) {
        if !change.is_only_about_pauses() {
            self.verdicts.condition_changed(change, watched);
        }
        self.scorer.condition_changed(change, watched, &self.verdicts, now);
        if let Some(history) = &mut self.history {
            history.condition_changed(change, now);
        }
    }

    /// A node has a new role. `leads` is false if its term as leader is over already.
    pub(crate) fn election_role_changed(
        &mut self,
        node: NodeId,
        role: ElectionRole,
        leads: bool,
        now: Time,
    ) {
        self.scorer.election_role_changed(role, now);
        if let Some(history) = &mut self.history {
            // If it leads already, a further term begins, to which clients return.
            history.set(node, Status::Leading, false, now);
            if leads {
                history.set(node, Status::Leading, true, now);
            }
        }
    }

    /// Says who leads, and which nodes act as if they did. [`Self::settle`] must follow.
    pub(crate) fn set_leaders(&mut self, leader: Option<NodeId>, acting: &[NodeId], now: Time) {
        self.verdicts.set_leader(leader);
        self.scorer.leaders_changed(acting, now);
    }

    #[cfg(test)]
    pub(crate) fn finish(self, end: Time) -> crate::outcome::Outcome {
        self.scorer.finish(&self.verdicts, end)
    }

    /// All changes of this instant are known, so the verdicts can follow them.
    pub(crate) fn settle(&mut self, now: Time) {
        self.verdicts.settle();
        self.scorer.settle(&self.verdicts, now);
        self.pass_on_verdicts(now);
    }
}

#[cfg(test)]
mod tests;
