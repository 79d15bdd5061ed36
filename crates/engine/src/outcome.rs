//! Compares what observers believe with what is true.
//!
//! The [`Scorer`] knows which nodes are up. It receives every opinion and verdict, and computes all
//! results from the two. Protocols and detectors never count anything.
//!
//! If each topology counted its own false positives, two could differ only in how they count. A
//! topology could also use the truth to decide, which no real node can. The scorer works during the
//! run, and not on a log afterwards, because a log of thousands of nodes would not fit into memory.
//!
//! The usual way through this file has three steps:
//!
//! 1. `declare` receives the opinion of one observer that a subject is dead, and judges whether it
//!    is wrong. Unless the protocol decides by itself, the opinion is also a vote.
//! 2. With enough votes, `mark_down` records the verdict of the cluster. If the subject works, that
//!    is a false positive.
//! 3. When a failed node works again or the run ends, `count_failure` records the detection times.
//!
//! The methods that change the scorer are all here, in six blocks: the run as a whole, opinions,
//! verdicts, failures, planned leaves, and a shortcut for gossip. The rules that they apply have
//! their own files:
//!
//! | question                                     | file         |
//! |----------------------------------------------|--------------|
//! | Why did a living node seem dead?             | `causes`     |
//! | When does a false positive begin and end?    | `verdict`    |
//! | Does a verdict only continue the last one?   | `flicker`    |
//! | Which detection of a failure counts?         | `failures`   |
//! | Which observers count for a detection time?  | `detections` |
//!
//! # Terms
//!
//! - A *subject* is a node that an observer watches, and the two are a *pair*.
//! - A *vote* is one observer's call to mark a subject down. The *verdict* is the result for the
//!   whole cluster.
//! - The *authority* says whose votes mark a subject down: any observer's, a majority's, or only
//!   those that the protocol casts itself.
//! - A node that *hangs* is up, but does no work. It is *frozen* if its protocol stops, too.
//! - A *failure* is a crash, a hang or a planned absence. It is *open* until its node works again.
//! - An *action* is what the scenario does to a node that is marked down, such as a restart.
//! - A detection is *final* once a late heartbeat can no longer withdraw it.
//! - In gossip, heartbeats arrive in *tables*. A large cluster only *follows* a sample of its
//!   members there. Each result for such a member is multiplied by its *weight*, the number of
//!   members that it stands for. Everywhere else, the weight is 1.
//! - A majority *flickers* if it is lost and regained during one silence. That is one false
//!   positive, not two.

mod causes;
mod detections;
pub(crate) mod digest;
mod dissemination;
mod evidence;
mod failures;
mod flicker;
mod gauge;
mod leadership;
pub(crate) mod message_counts;
mod opinions;
mod recent_faults;
mod restarts;
pub(crate) mod run_outcome;
mod sampling;
mod split_brain;
mod uptime;
mod verdict;
mod votes;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::rc::Rc;

use hbsim_base::units::{Span, Time};

use super::protocol::{
    Authority, Cluster, ElectionRole, EntrySet, FaultEffect, FollowedMembers, NodeId, NodeMap,
    NodeRole, Pair, Properties,
};
use crate::history::{History, Status};
use crate::truth::{Absence, Change, Condition};
pub use digest::Digest;
pub(crate) use evidence::SilenceEvidence;
use evidence::{Details, Reason};
use failures::{Detection, FailureKind, OpenFailure};
pub(crate) use leadership::Leaders;
pub use message_counts::MessageCounts;
use opinions::{Belief, LastOpinion, Opinions, RowOf, column_of};
use recent_faults::RecentFaults;
use restarts::RestartLog;
pub use run_outcome::{
    Cause, CrashOutcome, CrashRecord, DurationClass, Durations, Leadership, LeavesAndJoins,
    MAX_WRONG_OPINIONS, MissingCounts, Outcome, WrongOpinion, WrongOpinionEnd,
};
use split_brain::SplitBrain;
use uptime::{Uptime, counted_span};
use verdict::Verdict;
use votes::Votes;

/// A node that is declared dead again within this time counts as flapping.
pub const FLAP_WITHIN: Span = Span::from_secs(60);

/// An outcome names about this many nodes as examples, which is what a picture has room for.
const MAX_EXAMPLES: usize = 10;
/// A fault of many nodes must leave room for the other faults.
const MAX_EXAMPLES_PER_FAULT: usize = 4;

/// Compares the opinions of the observers in one run with the truth.
///
/// These rules hold between its fields:
///
/// - A scored node is in `open_failures` while it is down, hangs, is absent or starts.
/// - An opinion is only `WronglyDead` while its observer is up and its subject has not failed. It
///   is counted once, when it stops being wrong.
/// - A subject is marked down while it has enough votes. So `update_verdict` must follow whenever
///   its votes change, or the number of voters.
/// - `split_brain` has the number of pairs of nodes that are up and vote against each other.
pub struct Scorer {
    // The settings of the run.
    /// Only the crashes of nodes below this number count.
    scored_nodes: u32,
    monitors: Range<u32>,
    authority: Authority,
    /// The end of the warm-up. Results count from here on.
    count_from: Time,
    /// Whether the heartbeats of a hung node ever stop.
    hangs_are_visible: bool,
    /// See [`Properties::time_to_spread`].
    time_to_spread: Span,
    /// Whether the outcome has a record of each wrong opinion.
    pub(crate) lists_wrong_opinions: bool,
    /// What happens to a followed subject counts for all members that it stands for.
    followed: Rc<FollowedMembers>,

    // What observers believe.
    opinions: Opinions,
    votes: Votes,
    /// All nodes that an observer has ever found silent, and in gossip all followed members.
    subjects: NodeMap<Box<SubjectState>>,
    /// All observers that have ever considered a node dead.
    declaring_observers: NodeMap<()>,
    /// Pairs of nodes that have marked each other down.
    split_brain: SplitBrain,
    /// When an observer last gave up on a subject of which it had not heard in the whole run.
    gave_up_on_unheard_at: Option<Time>,

    // What is true. The block about failures has a table of the changes.
    /// Which nodes are up, and which are watched.
    pub(crate) uptime: Uptime,
    open_failures: NodeMap<Box<OpenFailure>>,
    /// The nodes whose protocol hangs with their application. They are up, but notice nothing.
    frozen: BTreeSet<NodeId>,
    /// The nodes that have begun a planned leave, or have not joined yet.
    absent: BTreeSet<NodeId>,
    /// The nodes whose application has not finished its start.
    starting: BTreeSet<NodeId>,
    /// The nodes that have joined but are still marked down, and since when.
    joining: BTreeMap<NodeId, Time>,
    /// When nodes that had crashed last restarted.
    pub(crate) restarted: BTreeMap<NodeId, Time>,
    /// The nodes that actions restart.
    pub(crate) restarts: RestartLog,
    /// Only gossip keeps these, to explain its false positives: see `causes`.
    pub(crate) recent_faults: Option<RecentFaults>,

    // The results.
    outcome: Outcome,
    /// What has happened to each node, if the run keeps a history.
    pub(crate) history: Option<History>,

    /// A list that `prefetch_opinions` reuses, to save an allocation for each message.
    scratch: Vec<usize>,
}

/// What the observers together think of a subject that one of them has found silent.
#[derive(Default)]
struct SubjectState {
    verdict: Verdict,
    /// How many false positives about it have been counted. Only a sample needs that.
    false_positives: u64,
    /// How many wrong opinions about it have been counted. Only a sample needs that.
    wrong_opinion_count: u64,
    /// Observers that started to watch the subject when it was already down, and when they did.
    watched_since: BTreeMap<NodeId, Time>,
    /// Why an observer last found it silent while it was alive, since it was last marked up. If
    /// none has, the cause is a report from another node.
    last_silence: Reason,
    /// The causes of the wrong opinions that observers have now, as far as they are needed.
    details: NodeMap<Box<Details>>,
}

impl Scorer {
    /// Memory in bytes per node.
    pub const BYTES_PER_NODE: usize =
        1 + size_of::<u32>() + 3 * size_of::<Option<Box<SubjectState>>>();
    /// Memory in bytes per opinion that a node is dead, in maps that are half full.
    pub(crate) const BYTES_PER_OPINION: usize =
        (2 * size_of::<NodeId>() + size_of::<LastOpinion>()) * 2;

    /// Creates a scorer. Results count from `count_from` on.
    pub(crate) fn new(
        cluster: Cluster,
        properties: &Properties,
        followed: Rc<FollowedMembers>,
        count_from: Time,
    ) -> Scorer {
        let scored_nodes = properties.subjects(cluster);
        let is_gossip = properties.has_tables();
        let outcome = Outcome {
            silent_regions: (cluster.globals > 0).then(Default::default),
            ..Outcome::default()
        };

        let mut subjects = NodeMap::table();
        let mut votes = Votes::sparse();
        let mut row_of = RowOf::Subject;
        if is_gossip {
            row_of = RowOf::Observer(Rc::clone(&followed));
            votes = Votes::dense(Rc::clone(&followed), cluster.members);
            for entry in 0..followed.count(cluster.members) {
                subjects.insert(followed.member_at(entry), Box::default());
            }
        }

        Scorer {
            scored_nodes,
            monitors: cluster.range(NodeRole::Monitor),
            authority: properties.authority,
            count_from,
            opinions: Opinions::new(row_of),
            votes,
            subjects,
            declaring_observers: NodeMap::default(),
            uptime: Uptime::new(cluster, properties, count_from),
            frozen: BTreeSet::new(),
            hangs_are_visible: properties.process.needs_application()
                || properties.process.stall_limit.is_some(),
            restarted: BTreeMap::new(),
            split_brain: SplitBrain::new(cluster, count_from),
            open_failures: if is_gossip { NodeMap::table() } else { NodeMap::default() },
            restarts: RestartLog::new(count_from),
            absent: BTreeSet::new(),
            starting: BTreeSet::new(),
            joining: BTreeMap::new(),
            time_to_spread: properties.time_to_spread(cluster),
            recent_faults: is_gossip.then(|| RecentFaults::new(cluster, properties)),
            lists_wrong_opinions: true,
            history: None,
            followed,
            gave_up_on_unheard_at: None,
            scratch: Vec::new(),
            outcome,
        }
    }

    /// Whether members pass on the heartbeats of others, in tables.
    #[inline]
    fn is_gossip(&self) -> bool {
        self.recent_faults.is_some()
    }

    /// Whether the crashes of `node`, and the opinions about it, count in the results.
    #[inline]
    fn is_scored(&self, node: NodeId) -> bool {
        node.0 < self.scored_nodes
    }

    /// Whether a node is down, hangs, leaves or starts. Then an observer that considers it dead is
    /// right.
    #[inline]
    pub(crate) fn has_failed(&self, node: NodeId) -> bool {
        self.uptime.is_down(node) || self.open_failures.contains(node)
    }

    #[inline]
    fn begin_status(&mut self, node: NodeId, status: Status, now: Time) {
        if let Some(history) = &mut self.history {
            history.set(node, status, true, now);
        }
    }

    #[inline]
    fn end_status(&mut self, node: NodeId, status: Status, now: Time) {
        if let Some(history) = &mut self.history {
            history.set(node, status, false, now);
        }
    }

    /// A fault of the scenario begins. It hits `node`, and the nodes that its effect names.
    pub(crate) fn fault_started(&mut self, effect: &FaultEffect, node: Option<NodeId>, now: Time) {
        if matches!(effect, FaultEffect::Partition(_)) && now >= self.count_from {
            self.outcome.partitions += 1;
        }

        let disturbed = &mut self.outcome.first_disturbed;
        if disturbed.len() >= MAX_EXAMPLES {
            return;
        }

        // A member outside the sample is no example, because nobody has opinions about it.
        let can_be_example =
            |node: &NodeId| node.0 >= self.scored_nodes || self.followed.entry_of(*node).is_some();
        let hit = node.into_iter().chain(effect.named_nodes());
        for node in hit.filter(can_be_example).take(MAX_EXAMPLES_PER_FAULT) {
            if !disturbed.contains(&node) {
                disturbed.push(node);
            }
        }
    }

    /// Adds the results of the elections, which are the same for all detectors.
    pub(crate) fn set_leadership(&mut self, leadership: Option<Leadership>) {
        self.outcome.leadership = leadership;
    }

    /// When a node last started.
    #[inline]
    pub(crate) fn last_started(&self, node: NodeId) -> Time {
        self.restarted.get(&node).copied().unwrap_or(Time::ZERO)
    }

    /// The run ends. `failed_nodes` has each node with an open failure, and the observers that
    /// count for it.
    pub(crate) fn finish(mut self, end: Time, failed_nodes: &[(NodeId, Vec<NodeId>)]) -> Outcome {
        self.uptime.finish(end, &mut self.outcome);
        for (node, observers) in failed_nodes {
            if let Some(failure) = self.open_failures.remove(*node) {
                self.count_failure(&failure, observers, end);
                // It stays open, because an observer's own crash matters to the other failures.
                self.open_failures.insert(*node, failure);
            }
        }
        for pair in self.opinions.wrong_pairs() {
            self.end_wrong_opinion(pair, end, WrongOpinionEnd::RunEnded);
        }
        for subject in self.subjects.nodes() {
            self.count_if_stuck_down(subject, end);
            self.settle_verdict(subject, end);
        }

        self.outcome.restarts = self.restarts.finish(end);
        self.outcome.split_brain_nanos = self.split_brain.finish(end);
        if self.followed.is_sample() {
            self.outcome.sample = Some(sampling::sample_of_members(&self));
            let entries = 0..self.followed.count(self.scored_nodes).min(MAX_EXAMPLES);
            self.outcome.first_followed =
                entries.map(|entry| self.followed.member_at(entry)).collect();
        }

        self.outcome.crashes.sort_by_key(|crash| (crash.at, crash.node));
        self.outcome.end = end;
        self.outcome
    }
}

/// Opinions: what a single observer believes, whether that is wrong, and why.
///
/// Gossip with a short timeout has tens of millions of wrong opinions. So they are only counted,
/// unless somebody has asked for a record of each.
impl Scorer {
    /// Whether observers must collect evidence for their opinions. Gossip needs it only for the
    /// records in [`Outcome::wrong_opinions`].
    #[inline]
    pub(crate) fn wants_evidence(&self) -> bool {
        !self.is_gossip() || self.wants_more_records()
    }

    #[inline]
    fn wants_more_records(&self) -> bool {
        self.lists_wrong_opinions && self.outcome.wrong_opinions.len() < MAX_WRONG_OPINIONS
    }

    /// An observer suspects a subject. Keep `declare_all` in step with this.
    #[inline]
    pub(crate) fn suspect(&mut self, pair: Pair, now: Time, evidence: &SilenceEvidence) {
        self.assert_can_have_opinion(pair);
        if !self.is_scored(pair.subject) || self.has_failed(pair.subject) {
            return;
        }

        if !self.is_gossip() {
            self.note_cause_of_silence(pair, evidence, now);
        }
    }

    #[inline]
    fn assert_can_have_opinion(&self, pair: Pair) {
        assert!(
            !self.uptime.is_down(pair.observer),
            "a node that is down has an opinion: {pair:?}"
        );
    }

    /// An observer considers a subject dead. This is where the opinion is judged: it is wrong
    /// unless the subject has failed. Keep `declare_all` in step with this.
    pub(crate) fn declare(&mut self, pair: Pair, now: Time, evidence: &SilenceEvidence) {
        self.assert_can_have_opinion(pair);
        if !self.is_scored(pair.subject) {
            self.count_silent_region(evidence, now);
            return;
        }

        if evidence.is_since_start {
            self.gave_up_on_unheard_at = Some(now);
        }

        let is_wrong = !self.has_failed(pair.subject);
        let belief = if is_wrong { Belief::WronglyDead } else { Belief::Dead };
        let opinion = LastOpinion { belief, since: now };
        match self.opinions.get_mut(pair) {
            Some(last) if last.belief != Belief::Trusted => return, // The opinion is not new.
            Some(last) => {
                if last.would_flap(now) && now >= self.count_from {
                    self.outcome.flaps += self.followed.weight_of(pair.subject);
                }
                *last = opinion;
            }
            None => {
                self.opinions.insert(pair, opinion);
                self.declaring_observers.insert(pair.observer, ());
                self.subjects.get_or_default(pair.subject);
            }
        }

        if is_wrong {
            self.begin_wrong_opinion(pair, evidence, now);
        }
        if self.authority.counts_opinions() {
            self.add_vote(pair, now);
        }
    }

    /// An observer considers another observer dead. In a hierarchy, that is a coordinator, so its
    /// whole region has fallen silent.
    fn count_silent_region(&mut self, evidence: &SilenceEvidence, now: Time) {
        if let Some(silences) = &mut self.outcome.silent_regions
            && let Some(last_report) = evidence.last_heartbeat
            && now >= self.count_from
        {
            silences.add(now - last_report);
        }
    }

    #[inline(always)]
    fn begin_wrong_opinion(&mut self, pair: Pair, evidence: &SilenceEvidence, now: Time) {
        // `count_wrong_opinion` needs the cause when the opinion ends.
        if *evidence != SilenceEvidence::reported_by_other() && self.wants_evidence() {
            let cause = self.note_cause_of_silence(pair, evidence, now);
            let details = Box::new(Details { cause, evidence: *evidence, late: None });
            self.subjects.get_or_default(pair.subject).details.insert(pair.observer, details);
        }

        // Opinions in gossip get no cause, so only the evidence can point to the start.
        let is_at_start = if self.is_gossip() {
            evidence.is_since_start
        } else {
            self.last_silence(pair.subject).is_at_start
        };
        if is_at_start && now >= self.count_from {
            self.outcome.wrong_opinions_at_start += self.followed.weight_of(pair.subject);
        }
    }

    /// Finds the cause of a silence, and remembers it in case the cluster marks the subject down
    /// soon. A report from another node is no cause of its own, so it leaves the original one.
    #[inline]
    fn note_cause_of_silence(
        &mut self,
        pair: Pair,
        evidence: &SilenceEvidence,
        now: Time,
    ) -> Cause {
        let cause = causes::of_silence(self, pair, evidence, now);
        if cause != Cause::ReportedByOther {
            self.subjects.get_or_default(pair.subject).last_silence = Reason::new(cause, evidence);
        }
        cause
    }

    #[inline]
    fn last_silence(&self, subject: NodeId) -> Reason {
        self.subjects.get(subject).map(|state| state.last_silence).unwrap_or_default()
    }

    /// News from this time on may not have reached most members yet.
    #[inline]
    pub(crate) fn spreading_since(&self, now: Time) -> Time {
        Time::from_nanos(now.nanos().saturating_sub(self.time_to_spread.nanos()))
    }

    /// An observer receives a heartbeat, sent at `sent`, from a subject that it considers dead. If
    /// the heartbeat was on its way when a wrong opinion began, this notes how late it is.
    #[inline]
    pub(crate) fn heartbeat_from_dead(&mut self, pair: Pair, sent: Time, now: Time) {
        if self.wants_evidence()
            && let Some(LastOpinion { belief: Belief::WronglyDead, since }) =
                self.opinions.get(pair)
            && sent < since
        {
            let by_observer = &mut self.subjects.get_or_default(pair.subject).details;
            by_observer.get_or_default(pair.observer).late.get_or_insert(now - since);
        }
    }

    /// An observer trusts a subject again. Keep `trust_all` in step with this.
    pub(crate) fn trust(&mut self, pair: Pair, now: Time) {
        let Some(last) = self.opinions.get_mut(pair) else { return };
        let Some(since) = last.dead_since() else { return }; // It only suspected the subject.
        let before = std::mem::replace(last, LastOpinion { belief: Belief::Trusted, since: now });
        if before.belief == Belief::WronglyDead {
            self.count_wrong_opinion(pair, since, now, WrongOpinionEnd::Corrected);
        } else {
            self.keep_detection_if_final(pair, since);
        }
        if self.authority.counts_opinions() {
            self.remove_vote(pair, now);
        }
    }

    /// An observer starts to watch a subject anew and knows nothing about it.
    pub(crate) fn reset_opinion(&mut self, pair: Pair, now: Time) {
        self.finalize_detection_by(pair, now);
        self.trust(pair, now);
        // `trust` leaves a vote that the protocol has cast itself.
        self.remove_vote(pair, now);
        self.opinions.remove(pair);
        if self.has_failed(pair.subject) {
            let state = self.subjects.get_or_default(pair.subject);
            state.watched_since.insert(pair.observer, now);
        }
    }

    /// The opinion of an observer no longer counts. Its vote still does if the
    /// protocol has the authority.
    fn drop_opinion(&mut self, pair: Pair, now: Time) {
        self.opinions.remove(pair);
        if self.authority.counts_opinions() {
            self.remove_vote(pair, now);
        }
    }

    /// The subjects that an observer may have considered dead.
    fn subjects_of(&self, observer: NodeId) -> Vec<NodeId> {
        if self.declaring_observers.contains(observer) { self.subjects.nodes() } else { Vec::new() }
    }

    /// An opinion no longer counts as wrong, although the observer keeps it.
    fn end_wrong_opinion(&mut self, pair: Pair, now: Time, ending: WrongOpinionEnd) {
        if let Some(last) = self.opinions.get_mut(pair)
            && last.belief == Belief::WronglyDead
        {
            last.belief = Belief::Dead;
            let since = last.since;
            self.count_wrong_opinion(pair, since, now, ending);
        }
    }

    /// Counts a wrong opinion that has lasted from `start` to `end`.
    ///
    /// Suppose that the warm-up ends at 60 s. An opinion from 40 s to 50 s adds nothing. One from
    /// 50 s to 70 s adds 10 s of wrong time and its end, but not to the number of wrong opinions.
    ///
    /// Keep `trust_all` in step with this.
    #[inline(always)]
    fn count_wrong_opinion(&mut self, pair: Pair, start: Time, end: Time, ending: WrongOpinionEnd) {
        let is_from_warm_up = start < self.count_from;
        let state = self.subjects.get_or_default(pair.subject);
        if !is_from_warm_up {
            state.wrong_opinion_count += 1;
        }
        let details =
            if state.details.is_empty() { None } else { state.details.remove(pair.observer) };
        if is_from_warm_up && end <= self.count_from {
            return;
        }

        let weight = self.followed.weight_of(pair.subject);
        let nanos =
            u128::from(weight) * u128::from(counted_span(self.count_from, start, end).nanos());
        if is_from_warm_up {
            self.outcome.wrong_opinion_nanos += nanos;
            if ending.is_known() {
                self.outcome.wrong_opinion_ends += weight;
            }
            return;
        }
        self.outcome.add_wrong_opinions(weight, nanos, ending);

        if self.is_gossip() {
            self.outcome.wrong_opinions_without_cause += weight;
        }
        if !self.wants_evidence() {
            return;
        }

        let Details { cause, evidence, late } = details.map(|boxed| *boxed).unwrap_or_default();
        let SilenceEvidence { last_heartbeat, missing, .. } = evidence;
        let record =
            WrongOpinion { pair, start, end, ending, cause, last_heartbeat, missing, late };
        // In gossip, causes are only known while records are wanted. Results must be the same with
        // and without records, so such causes are not counted.
        if !self.is_gossip() {
            self.outcome.wrong_opinions_by_cause[cause as usize] += weight;
        }
        if self.wants_more_records() {
            self.outcome.wrong_opinions.push(record);
        }
    }
}

/// Verdicts: which nodes the cluster has marked down, and whether that is a false positive.
///
/// Suppose that an observer considers a subject dead, and votes against it. What becomes of its
/// vote depends on the authority:
///
/// | event                                   | opinion | FirstObserver | Majority | Protocol |
/// |-----------------------------------------|---------|---------------|----------|----------|
/// | it trusts the subject again             | ends    | ends          | ends     | stays    |
/// | it calls `declare_alive`                | stays   | ends          | ends     | ends     |
/// | it restarts, starts or stops watching   | ends    | ends          | ends     | ends     |
/// | it crashes, and the subject has failed  | stays   | stays         | ends     | stays    |
/// | it crashes as the only observer         | stays   | stays         | ends     | stays    |
/// | it crashes otherwise                    | ends    | ends          | ends     | stays    |
/// | *while it is down:*                     |         |               |          |          |
/// | the subject works again, and is watched | ends    | ends          |          | stays    |
/// | another observer calls `declare_alive`  | stays   | ends          |          | ends     |
/// | a node becomes the leader               | stays   | ends          |          | ends     |
impl Scorer {
    /// The protocol casts a vote itself, whereas `declare` takes an opinion. The subject is marked
    /// down until all votes are withdrawn, so a new leader continues the verdict of the last one.
    pub(crate) fn declare_dead(&mut self, pair: Pair, now: Time) {
        self.declaring_observers.insert(pair.observer, ());
        self.subjects.get_or_default(pair.subject);
        self.add_vote(pair, now);
    }

    /// An observer votes against a subject, which may mark the subject down. Keep `declare_all` in
    /// step with this.
    #[inline(always)]
    fn add_vote(&mut self, pair: Pair, now: Time) {
        if let Some(history) = &mut self.history
            && self.monitors.contains(&pair.observer.0)
        {
            history.note_vote(pair, now);
        }
        if self.votes.insert(pair) && self.is_mutual(pair) {
            self.split_brain.set_pairs(self.split_brain.pairs() + 1, now);
        }
        self.update_verdict(pair.subject, now);
    }

    /// Marks a subject down if it has enough votes now, or up if it no longer has.
    #[inline]
    fn update_verdict(&mut self, subject: NodeId, now: Time) {
        let Some(state) = self.subjects.get(subject) else { return };
        match (self.has_enough_votes(subject), state.verdict.marked_down_since()) {
            (true, None) => self.mark_down(subject, now),
            (false, Some(_)) => self.mark_up(subject, now),
            _ => (),
        }
    }

    #[inline]
    fn has_enough_votes(&self, subject: NodeId) -> bool {
        let mut votes = self.votes.count(subject);
        if self.authority != Authority::Majority {
            return votes > 0;
        }

        // Only the other members vote, and only while their protocol runs.
        let mut voters = self.uptime.subjects_up_besides(subject);
        for &observer in &self.frozen {
            if observer != subject {
                voters -= 1;
                if self.votes.contains(Pair { observer, subject }) {
                    votes -= 1;
                }
            }
        }

        if voters == 0 {
            // Nobody is left who could change the verdict on a crashed node.
            return self.uptime.is_down(subject) && self.is_marked_down(subject);
        }
        votes >= majority_of(voters)
    }

    /// The whole protocol of a node hangs, or works again.
    pub(crate) fn set_frozen(&mut self, node: NodeId, is_frozen: bool, now: Time) {
        let has_changed =
            if is_frozen { self.frozen.insert(node) } else { self.frozen.remove(&node) };
        if has_changed {
            self.recount_majorities(now);
        }
    }

    /// A member has failed or works again, which changes how many are a majority.
    fn recount_majorities(&mut self, now: Time) {
        if self.authority != Authority::Majority {
            return;
        }
        for subject in self.subjects.nodes() {
            // A detection stays valid if only the voters have changed.
            if self.is_marked_down(subject) && !self.has_enough_votes(subject) {
                self.finalize_detection(subject, now);
            }
            self.update_verdict(subject, now);
        }
    }

    /// An observer withdraws its vote. This also ends the votes of observers that have crashed.
    pub(crate) fn declare_alive(&mut self, pair: Pair, now: Time) {
        self.drop_votes_of_crashed(pair.subject);
        self.remove_vote(pair, now);
    }

    /// An observer no longer votes against a subject, which may mark the subject up. Keep
    /// `trust_all` in step with this.
    #[inline]
    fn remove_vote(&mut self, pair: Pair, now: Time) {
        let had_voted = self.votes.remove(pair);
        self.update_verdict(pair.subject, now);
        if had_voted && self.is_mutual(pair) {
            self.split_brain.set_pairs(self.split_brain.pairs() - 1, now);
        }
    }

    /// Whether both nodes are up and the subject has also marked the observer down.
    #[inline(always)]
    fn is_mutual(&self, pair: Pair) -> bool {
        let both_up = !self.uptime.is_down(pair.observer) && !self.uptime.is_down(pair.subject);
        both_up && pair.observer != pair.subject && self.votes.contains(pair.reversed())
    }

    /// A node crashes, which ends its part in a split brain.
    fn leave_split_brain(&mut self, node: NodeId, now: Time) {
        let is_mutual =
            |observer: &NodeId| self.is_mutual(Pair { observer: *observer, subject: node });
        let pairs = self.votes.voters(node).into_iter().filter(is_mutual).count() as u64;
        self.split_brain.set_pairs(self.split_brain.pairs() - pairs, now);
    }

    /// A node changes its role. When a node becomes the leader, the votes of crashed nodes end.
    pub(crate) fn set_election_role(&mut self, node: NodeId, role: ElectionRole, now: Time) {
        if role != ElectionRole::Leader {
            return self.end_status(node, Status::Leading, now);
        }

        assert!(!self.uptime.is_down(node), "a node that is down becomes the leader: {node:?}");
        for failed in self.open_failures() {
            self.finalize_detection(failed, now);
        }
        for subject in self.subjects.nodes() {
            self.drop_votes_of_crashed(subject);
            self.update_verdict(subject, now);
        }
        // If it leads already, a further term begins, to which clients return.
        self.end_status(node, Status::Leading, now);
        self.begin_status(node, Status::Leading, now);
    }

    fn drop_votes_of_crashed(&mut self, subject: NodeId) {
        for observer in self.votes.voters(subject) {
            if self.uptime.is_down(observer) {
                self.votes.remove(Pair { observer, subject });
            }
        }
    }

    /// The cluster marks a node down. If the node is up, this is a false positive.
    fn mark_down(&mut self, subject: NodeId, now: Time) {
        self.begin_status(subject, Status::MarkedDown, now);
        self.request_restart(subject);

        let is_alive = !self.has_failed(subject);
        let is_flicker = flicker::is_flicker(self, subject, now);
        if !is_flicker {
            self.count_duration_of_false_positive(subject);
            let reason = is_alive.then(|| causes::of_false_positive(self, subject, now));
            self.subjects.get_or_default(subject).verdict.begin_episode(reason, now);
        } else if let Some(history) = &mut self.history {
            history.flickers.insert((subject, now));
        }

        self.subjects.get_or_default(subject).verdict.mark_down(is_alive, now);
        if !is_alive && let Some(failure) = self.open_failures.get_mut(subject) {
            failure.marked_up.set_running(false, now);
        }

        if is_alive && !is_flicker && self.is_scored(subject) && now >= self.count_from {
            self.count_false_positive(subject, now);
        }
    }

    /// Counts a false positive. Its duration stays open.
    fn count_false_positive(&mut self, subject: NodeId, now: Time) {
        let state = self.subjects.get_or_default(subject);
        state.false_positives += 1;
        let start_and_node = (state.verdict.falsely_down_since().unwrap_or(now), subject);
        let first = self.outcome.first_false_positive.get_or_insert(start_and_node);
        *first = start_and_node.min(*first);

        // A node that has stayed marked down after its restart has no reason yet.
        let Reason { cause, is_at_start } =
            state.verdict.reason.unwrap_or_else(|| causes::of_false_positive(self, subject, now));

        let weight = self.followed.weight_of(subject);
        self.outcome.false_positives += weight;
        self.outcome.false_positives_by_cause[cause as usize] += weight;
        if is_at_start {
            self.outcome.false_positives_at_start += weight;
        }
        self.subjects.get_or_default(subject).verdict.open_false_positive = Some(cause);
    }

    /// Counts how long the open false positive of a subject has lasted, if there is one.
    fn count_duration_of_false_positive(&mut self, subject: NodeId) {
        let Some(state) = self.subjects.get_mut(subject) else { return };
        let Some(duration_and_cause) = state.verdict.take_false_positive() else { return };
        let count = self.outcome.false_positives_by_duration.entry(duration_and_cause).or_default();
        *count += self.followed.weight_of(subject);
    }

    /// Whether the cluster has marked a node down.
    pub(crate) fn is_marked_down(&self, node: NodeId) -> bool {
        self.marked_down_since(node).is_some()
    }

    fn marked_down_since(&self, node: NodeId) -> Option<Time> {
        self.subjects.get(node)?.verdict.marked_down_since()
    }

    fn mark_up(&mut self, subject: NodeId, now: Time) {
        self.count_false_downtime(subject, now);
        let state = self.subjects.get_or_default(subject);
        state.verdict.mark_up(now);
        state.last_silence = Reason::default();

        self.end_status(subject, Status::MarkedDown, now);
        if let Some(since) = self.joining.remove(&subject) {
            self.outcome.leaves_and_joins.get_or_insert_default().joins.add(now - since);
        }
        if let Some(failure) = self.open_failures.get_mut(subject) {
            failure.marked_up.set_running(true, now);
        }
    }

    /// Since when a scored node has been marked down although it is up.
    fn falsely_down_since(&self, subject: NodeId) -> Option<Time> {
        if !self.is_scored(subject) {
            return None;
        }
        self.subjects.get(subject)?.verdict.falsely_down_since()
    }

    /// Counts a living node that has been marked down for the second half of the measured time, or
    /// longer.
    fn count_if_stuck_down(&mut self, subject: NodeId, end: Time) {
        let Some(since) = self.falsely_down_since(subject) else { return };
        let marked_down = counted_span(self.count_from, since, end);
        let measured = counted_span(self.count_from, Time::ZERO, end);
        if marked_down.times(2) > measured {
            self.outcome.stuck_down += self.followed.weight_of(subject);
        }
    }

    /// The subject fails or the run ends, so all that is open about its verdict is counted.
    fn settle_verdict(&mut self, subject: NodeId, now: Time) {
        // A false positive from the warm-up counts if it has lasted until now. Otherwise a node
        // that is always marked down would have none.
        let is_from_warm_up =
            self.falsely_down_since(subject).is_some_and(|since| since < self.count_from);
        if is_from_warm_up && now > self.count_from {
            self.count_false_positive(subject, now);
        }
        self.count_duration_of_false_positive(subject);
        self.count_false_downtime(subject, now);
    }

    /// Ends the false downtime of a subject, if there is any, and adds it to the results.
    fn count_false_downtime(&mut self, subject: NodeId, now: Time) {
        let Some(state) = self.subjects.get_mut(subject) else { return };
        let Some(since) = state.verdict.take_false_downtime() else { return };

        let weight = u128::from(self.followed.weight_of(subject));
        self.outcome.false_downtime_nanos +=
            weight * u128::from(counted_span(self.count_from, since, now).nanos());
    }
}

/// Failures: crashes, hangs and restarts, and when observers have detected them.
///
/// A node can be in several phases at once. For example, one that crashes and restarts during its
/// leave is both absent and starting. But it has at most one open failure: none opens while another
/// is open, and none closes while the node is absent or starting.
///
/// | call                   | the node is now                    | its failure               |
/// |------------------------|------------------------------------|---------------------------|
/// | `node_crashed`         | down, and not frozen               | opens                     |
/// | `node_failed`          | hung                               | opens                     |
/// | `absence_started`      | absent, and not joining            | opens                     |
/// | `absence_ended`        | not absent; joining if marked down |                           |
/// | `startup_began`        | starting                           |                           |
/// | `node_restarted`       | up                                 | closes                    |
/// | `startup_ended`        | not starting                       |                           |
/// | `close_failure`        | no longer hung                     | closes                    |
/// | `replace_open_failure` | not starting                       | closes, and another opens |
/// | `mark_up`              | not joining                        |                           |
impl Scorer {
    /// A node has a new condition. See `node_restarted` for `pairs` and `observers`.
    pub(crate) fn condition_changed(
        &mut self,
        change: Change,
        pairs: u64,
        observers: &[NodeId],
        now: Time,
    ) {
        let Change { node, before, after } = change;
        if let Some(history) = &mut self.history {
            history.condition_changed(change, now);
        }
        if let Some(recent_faults) = &mut self.recent_faults {
            recent_faults.condition_changed(change, now);
        }

        match (before.absence, after.absence) {
            (None, Some(absence)) => self.absence_started(node, absence == Absence::Left, now),
            (Some(_), None) => self.absence_ended(node, now),
            _ => (),
        }
        if change.begins(Condition::is_broken) && before.is_starting() {
            self.replace_open_failure(node, observers, now);
        } else if change.begins(Condition::is_broken) && before.absence.is_some() {
            self.join_failed(node, observers, now);
        }
        if change.begins(Condition::is_starting) {
            self.startup_began(node, now);
        } else if change.ends(Condition::is_starting) {
            self.startup_ended(node, now);
        }

        if change.begins(Condition::is_down) {
            self.node_crashed(node, pairs, now);
        } else if change.ends(Condition::is_down) {
            self.node_restarted(node, pairs, observers, now);
        }
        if after.hangs {
            self.node_failed(node, now);
        } else if change.begins(Condition::is_live) {
            self.close_failure(node, observers, now);
        }
        self.set_frozen(node, after.is_frozen, now);
    }

    /// A node crashes. Where members relay news of each other, `pairs` is the number of pairs that
    /// it forms with nodes that are up. Elsewhere it is zero, and `uptime` counts who watches it.
    pub(crate) fn node_crashed(&mut self, node: NodeId, pairs: u64, now: Time) {
        self.leave_split_brain(node, now);
        self.uptime.set_down(node, true, pairs, now);
        self.frozen.remove(&node);
        self.end_status(node, Status::Leading, now);

        for subject in self.subjects_of(node) {
            let pair = Pair { observer: node, subject };
            self.end_wrong_opinion(pair, now, WrongOpinionEnd::ObserverCrashed);
            self.finalize_detection_by(pair, now);

            // A correct opinion outlives its observer. So does a wrong one, if no other observer is
            // left to correct it.
            let opinion_stays =
                self.has_failed(subject) || self.uptime.has_at_most_one_observer(subject);
            if !opinion_stays {
                self.drop_opinion(pair, now);
            } else if self.authority == Authority::Majority {
                // Only the living count towards a majority.
                self.remove_vote(pair, now);
            }
        }

        if self.is_scored(node) {
            self.node_failed(node, now);
            self.recount_majorities(now);
        }
        self.update_all_unobserved_times(node, now);
    }

    /// A node crashes or begins to hang. If it hangs already, that failure continues.
    pub(crate) fn node_failed(&mut self, node: NodeId, now: Time) {
        let kind = if self.restarts.is_killed(node) {
            FailureKind::NotCounted
        } else {
            FailureKind::Crash
        };
        self.begin_failure(node, kind, now);
    }

    /// Begins the record of a failure. From now on, it is right to consider the node dead.
    fn begin_failure(&mut self, node: NodeId, kind: FailureKind, now: Time) {
        if !self.is_scored(node) || self.open_failures.contains(node) {
            return;
        }

        let already_declared = self.is_marked_down(node);
        if already_declared {
            self.request_restart(node);
        }
        for observer in self.opinions.observers_of(node) {
            let pair = Pair { observer, subject: node };
            self.end_wrong_opinion(pair, now, WrongOpinionEnd::SubjectCrashed);
        }
        self.settle_verdict(node, now);

        let failure = OpenFailure::new(node, kind, already_declared, now);
        self.open_failures.insert(node, Box::new(failure));
        self.update_unobserved_time(node, now);
    }

    pub(crate) fn watching_started(&mut self, subject: NodeId, now: Time) {
        self.uptime.set_watching(subject, true, now);
        self.update_unobserved_time(subject, now);
    }

    pub(crate) fn watching_ended(&mut self, subject: NodeId, now: Time) {
        self.uptime.set_watching(subject, false, now);
        self.update_unobserved_time(subject, now);
    }

    /// If a node has failed, records whether it has a living observer from now on.
    fn update_unobserved_time(&mut self, node: NodeId, now: Time) {
        if let Some(failure) = self.open_failures.get_mut(node) {
            // No observer could see a hang through which the heartbeats continue, dead or alive.
            let is_visible = self.hangs_are_visible || self.uptime.is_down(node);
            let is_unobserved = is_visible && !self.uptime.has_living_observer(node);
            failure.unobserved.set_running(is_unobserved, now);
        }
    }

    /// A node has crashed or restarted. That may also change whether other failed nodes have a
    /// living observer.
    fn update_all_unobserved_times(&mut self, node: NodeId, now: Time) {
        self.update_unobserved_time(node, now);
        if self.uptime.may_be_last_observer(node) {
            for failed in self.open_failures() {
                self.update_unobserved_time(failed, now);
            }
        }
    }

    /// A node restarts, and with it `pairs` pairs, as in [`Scorer::node_crashed`]. `observers` are
    /// those that count for this node.
    pub(crate) fn node_restarted(
        &mut self,
        node: NodeId,
        pairs: u64,
        observers: &[NodeId],
        now: Time,
    ) {
        // The new process knows nothing of its subjects.
        for subject in self.subjects_of(node) {
            self.reset_opinion(Pair { observer: node, subject }, now);
        }

        self.uptime.set_down(node, false, pairs, now);
        self.restarted.insert(node, now);
        self.restarts.node_runs(node, now);

        if self.is_scored(node) {
            self.close_failure(node, observers, now);
            self.recount_majorities(now);
        }
        self.update_all_unobserved_times(node, now);
    }

    /// Ends the open failure of a node and counts it, unless the node is absent or starting.
    pub(crate) fn close_failure(&mut self, node: NodeId, observers: &[NodeId], now: Time) {
        if self.absent.contains(&node) || self.starting.contains(&node) {
            return;
        }

        let Some(mut failure) = self.open_failures.remove(node) else { return };
        failure.record.restarted = Some(now);
        self.count_failure(&failure, observers, now);
        if let Some(state) = self.subjects.get_mut(node) {
            state.watched_since.clear();
        }

        // Observers that are down cannot withdraw their opinions, so these end here.
        if !self.uptime.is_unwatched(node) {
            for observer in self.opinions.observers_of(node) {
                if self.uptime.is_down(observer) {
                    self.drop_opinion(Pair { observer, subject: node }, now);
                }
            }
        }

        // If the node is still marked down, that is false downtime from now on.
        if let Some(state) = self.subjects.get_mut(node) {
            state.verdict.subject_works_again(now);
        }
    }

    /// The nodes that have an open failure.
    pub(crate) fn open_failures(&self) -> Vec<NodeId> {
        self.open_failures.nodes()
    }

    /// An observer is about to lose what it knows. If it has detected a crash of the subject, that
    /// is final.
    fn finalize_detection_by(&mut self, pair: Pair, now: Time) {
        if self.votes.contains(pair) || self.considered_dead_since(pair).is_some() {
            self.finalize_detection(pair.subject, now);
        }
    }

    /// If the node has failed, all detections so far are final. `failures` lists the occasions.
    fn finalize_detection(&mut self, node: NodeId, now: Time) {
        let marked_down_since = self.marked_down_since(node);
        if let Some(failure) = self.open_failures.get_mut(node) {
            failure.finalize_detections(marked_down_since, now);
        }
    }

    /// An observer trusts a subject that it has considered dead since `detected`. That withdraws
    /// its detection, unless the detection is final: then the open failure keeps a copy.
    fn keep_detection_if_final(&mut self, pair: Pair, detected: Time) {
        let detection = Detection { watched_since: self.watched_since(pair), at: Some(detected) };
        if let Some(failure) = self.open_failures.get_mut(pair.subject)
            && failure.is_final(detected)
        {
            failure.forgotten.entry(pair.observer).or_insert(detection);
        }
    }

    #[inline]
    fn considered_dead_since(&self, pair: Pair) -> Option<Time> {
        self.opinions.get(pair)?.dead_since()
    }

    /// When an observer started, or started to watch a subject that is down.
    fn watched_since(&self, Pair { observer, subject }: Pair) -> Time {
        let since = self.subjects.get(subject).and_then(|state| state.watched_since.get(&observer));
        since.copied().unwrap_or_else(|| self.last_started(observer))
    }

    /// Records the results of a failure that ends now.
    fn count_failure(&mut self, failure: &OpenFailure, observers: &[NodeId], now: Time) {
        if failure.record.at < self.count_from || failure.kind == FailureKind::NotCounted {
            return;
        }

        let dissemination = detections::dissemination(self, failure, observers);
        let results =
            failure.results(dissemination, self.marked_down_since(failure.record.node), now);
        if failure.kind == FailureKind::Leave {
            return self.outcome.leaves_and_joins.get_or_insert_default().add_leave(&results);
        }
        self.outcome.undetected_downtime_nanos += u128::from(failure.marked_up.total(now).nanos());
        self.outcome.crashes.push(results);
    }
}

/// Planned leaves and joins, and the restarts that follow verdicts.
///
/// From its leave until its application works again, a node counts as failed. So an observer that
/// considers it dead is right. But the results of crashes leave it out.
impl Scorer {
    pub(crate) fn count_leaves_and_joins(&mut self) {
        self.outcome.leaves_and_joins = Some(LeavesAndJoins::default());
    }

    /// A node leaves, or the run begins without it.
    pub(crate) fn absence_started(&mut self, node: NodeId, has_left: bool, now: Time) {
        self.absent.insert(node);
        self.joining.remove(&node);
        self.restarts.set_too_slow(node, false);
        let kind = if has_left { FailureKind::Leave } else { FailureKind::NotCounted };
        self.begin_failure(node, kind, now);
    }

    pub(crate) fn absence_ended(&mut self, node: NodeId, now: Time) {
        self.absent.remove(&node);
        if self.is_marked_down(node) && now >= self.count_from {
            self.joining.insert(node, now);
        }
    }

    /// A node is down when its absence ends. From now on that is a crash, and actions follow its
    /// verdict.
    pub(crate) fn join_failed(&mut self, node: NodeId, observers: &[NodeId], now: Time) {
        self.joining.remove(&node);
        if self.open_failures.get(node).is_some_and(|open| open.kind != FailureKind::Crash) {
            self.replace_open_failure(node, observers, now);
        } else if self.is_marked_down(node) {
            self.request_restart(node);
        }
    }

    /// The process of a node is about to run. Its heartbeats withdraw no detection, although it
    /// does not work yet.
    pub(crate) fn startup_began(&mut self, node: NodeId, now: Time) {
        self.starting.insert(node);
        self.finalize_detection(node, now);
    }

    pub(crate) fn startup_ended(&mut self, node: NodeId, now: Time) {
        self.starting.remove(&node);
        self.end_status(node, Status::Starting, now);
    }

    /// A node that was about to return has crashed or begun to hang. That is a failure of its own,
    /// so the open one ends here.
    pub(crate) fn replace_open_failure(&mut self, node: NodeId, observers: &[NodeId], now: Time) {
        self.startup_ended(node, now);
        self.close_failure(node, observers, now);
        self.node_failed(node, now);
    }

    /// An observer has waited in vain for a node that has started. That is no new verdict, but
    /// actions follow it.
    pub(crate) fn start_timed_out(&mut self, node: NodeId) {
        if self.is_marked_down(node) {
            self.restarts.set_too_slow(node, true);
            self.request_restart(node);
        }
    }

    /// A node is marked down, so an action may restart it. One that is away as planned is spared.
    fn request_restart(&mut self, node: NodeId) {
        if !self.absent.contains(&node) {
            self.restarts.add_verdict(node, self.starting.contains(&node));
        }
    }

    /// An action is about to kill a node. Killing one that is still starting repeats a restart.
    pub(crate) fn node_killed(&mut self, node: NodeId, is_repeated: bool, now: Time) {
        let is_repeated = is_repeated || self.starting.contains(&node);
        self.restarts.node_killed(node, is_repeated, self.has_failed(node), now);
    }
}

/// What `declare_all` and `trust_all` must still do for a subject after their loop.
enum FollowUp {
    /// The observer's vote has decided whether the subject is marked down.
    UpdateVerdict,
    /// The subject is a special case, for example because it has crashed.
    SlowPath,
}

/// A shortcut for gossip: all opinions that one table of heartbeats changes, at once.
///
/// The result is the same as with `declare` and `trust` for each subject. But gossip with a short
/// timeout changes hundreds of opinions with each message, and nearly all of them only add to a few
/// sums. The rest still goes through those two methods.
///
/// The loops here repeat the bookkeeping of `suspect`, `declare`, `trust`, `count_wrong_opinion`,
/// `add_vote` and `remove_vote`. A run that lists its wrong opinions takes them one by one, and
/// `compare_shared_traffic` in `crates/sim/tests/simulator/generated/shortcuts.rs` compares it with
/// a run that does not.
impl Scorer {
    /// An observer suspects trusted subjects, and considers them dead at once. Nobody wants
    /// evidence for that, except whether they have been silent since the run began.
    pub(crate) fn declare_all(
        &mut self,
        observer: NodeId,
        entries: &EntrySet,
        is_since_start: bool,
        now: Time,
    ) {
        let evidence = SilenceEvidence { is_since_start, ..SilenceEvidence::default() };
        let entry_list = self.prefetch_opinions(observer, entries);
        let votes_needed = self.votes_needed_by_all();
        let mut wrong = 0;
        let mut flaps = 0;
        let mut split_pairs = self.split_brain.pairs();
        let mut follow_ups = Vec::new();

        let opinions = self.opinions.of_observer(observer);
        for &entry in &entry_list {
            let subject = self.followed.member_at(entry);
            if votes_needed.is_none() || self.open_failures.contains(subject) {
                follow_ups.push((subject, FollowUp::SlowPath));
                continue;
            }
            let pair = Pair { observer, subject };
            let weight = self.followed.weight_at(entry);
            let opinion = LastOpinion { belief: Belief::WronglyDead, since: now };
            match opinions.get_mut(column_of(entry)) {
                Some(last) => {
                    flaps += weight * u64::from(last.would_flap(now));
                    *last = opinion;
                }
                None => _ = opinions.insert(column_of(entry), opinion),
            }
            wrong += weight;

            self.votes.insert(pair);
            split_pairs += u64::from(self.votes.contains(pair.reversed()));
            // The verdict can only change with the vote that reaches the needed number.
            if Some(self.votes.count(subject)) == votes_needed {
                follow_ups.push((subject, FollowUp::UpdateVerdict));
            }
        }

        self.declaring_observers.get_or_default(observer);
        if is_since_start {
            self.gave_up_on_unheard_at = Some(now);
        }
        self.split_brain.set_pairs(split_pairs, now);
        if now >= self.count_from {
            self.outcome.flaps += flaps;
            self.outcome.wrong_opinions_at_start += if is_since_start { wrong } else { 0 };
        }

        for (subject, follow_up) in follow_ups {
            match follow_up {
                FollowUp::UpdateVerdict => self.update_verdict(subject, now),
                FollowUp::SlowPath => {
                    self.suspect(Pair { observer, subject }, now, &evidence);
                    self.declare(Pair { observer, subject }, now, &evidence);
                }
            }
        }
        self.scratch = entry_list;
    }

    /// An observer trusts subjects again that it has considered dead. This may only be called if no
    /// evidence is wanted.
    pub(crate) fn trust_all(&mut self, observer: NodeId, entries: &EntrySet, now: Time) {
        let entry_list = self.prefetch_opinions(observer, entries);
        let votes_needed = self.votes_needed_by_all();
        let mut wrong = 0;
        let mut nanos = 0;
        let mut split_pairs = self.split_brain.pairs();
        let mut follow_ups = Vec::new();

        let opinions = self.opinions.of_observer(observer);
        for &entry in &entry_list {
            let subject = self.followed.member_at(entry);
            let last = match opinions.get_mut(column_of(entry)) {
                Some(last)
                    if last.became_wrong_after(self.count_from) && votes_needed.is_some() =>
                {
                    last
                }
                _ => {
                    follow_ups.push((subject, FollowUp::SlowPath));
                    continue;
                }
            };
            let since = last.since;
            *last = LastOpinion { belief: Belief::Trusted, since: now };

            let pair = Pair { observer, subject };
            let weight = self.followed.weight_at(entry);
            wrong += weight;
            nanos += u128::from(weight) * u128::from((now - since).nanos());
            if self.followed.is_sample() {
                self.subjects.get_or_default(subject).wrong_opinion_count += 1;
            }

            // The verdict can only change if the subject has no vote to spare.
            if Some(self.votes.count(subject)) == votes_needed {
                follow_ups.push((subject, FollowUp::UpdateVerdict));
            }
            self.votes.remove(pair);
            split_pairs -= u64::from(self.votes.contains(pair.reversed()));
        }

        self.split_brain.set_pairs(split_pairs, now);
        self.outcome.add_wrong_opinions(wrong, nanos, WrongOpinionEnd::Corrected);
        self.outcome.wrong_opinions_without_cause += wrong;

        for (subject, follow_up) in follow_ups {
            match follow_up {
                FollowUp::UpdateVerdict => self.update_verdict(subject, now),
                FollowUp::SlowPath => self.trust(Pair { observer, subject }, now),
            }
        }
        self.scratch = entry_list;
    }

    /// How many votes it takes to mark down a subject that is up. `None` if that depends on the
    /// subject, because some members hang.
    #[inline]
    fn votes_needed_by_all(&self) -> Option<u32> {
        let needed = match self.authority {
            Authority::Majority => majority_of(self.uptime.subjects_up() - 1),
            Authority::FirstObserver | Authority::Protocol => 1,
        };
        self.frozen.is_empty().then_some(needed)
    }

    /// These entries as a list. Their opinions are all loaded into the processor's cache together,
    /// which is much faster than one after the other.
    #[inline(always)]
    fn prefetch_opinions(&mut self, observer: NodeId, entries: &EntrySet) -> Vec<usize> {
        let mut list = std::mem::take(&mut self.scratch);
        list.clear();
        let opinions = self.opinions.of_observer(observer);
        for entry in entries.iter() {
            opinions.prefetch(column_of(entry));
            list.push(entry);
        }
        list
    }
}

#[inline]
fn majority_of(voters: u32) -> u32 {
    voters / 2 + 1
}

#[cfg(test)]
mod tests;
