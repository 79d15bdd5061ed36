//! A second scorer, which reads only the trace of a run.
//!
//! The fast and the plain path of the engine share their rules, so comparing them cannot find a
//! wrong rule. This judge follows `docs/reference/metrics.md`, and shares no code with the engine.
//! It looks at all nodes again after each event, which is slow but plain.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hbsim_base::units::{Span, Time};
use hbsim_engine::control::RunControl;
use hbsim_engine::event_log::{ActiveFault, Event, EventFilter, TimedEvent};
use hbsim_engine::outcome::{DurationClass, Outcome};
use hbsim_engine::protocol::{
    Authority, Cluster, ElectionRole, FaultEffect, NeededToDecide, NodeId, Opinion, Pair,
};
use hbsim_engine::simulation::EngineOutput;
use hbsim_sim::scenario::Scenario;
use hbsim_sim::single_run::run_in_detail;
use hbsim_test_support::generated::{FEW, Generated, MANY, for_each_scenario};
use hbsim_test_support::slice::slice;

#[test]
fn the_judge_agrees_with_the_engine() {
    compare(FEW);
}

#[test]
#[ignore = "long: run by .ci/all"]
fn the_judge_agrees_with_the_engine_in_many_more_scenarios() {
    compare(slice(1000, MANY));
}

fn compare(seeds: impl IntoIterator<Item = u64>) {
    let scores = for_each_scenario(seeds, with_overlapping_faults, |generated| {
        let output = traced_run(&generated.scenario);
        let mut score = Judge::score(&generated.scenario, &output.event_log.events);
        score.durations.sort();
        let of_engine = Score::of_engine(&output.outcome);

        // The engine keeps no durations of the verdicts that it counts apart. Those must have ended.
        for _ in 0..output.outcome.false_positives_at_start {
            let pairs = score.durations.iter().zip(&of_engine.durations);
            let first_missing = pairs.take_while(|(one, other)| one == other).count();
            assert_ne!(score.durations.remove(first_missing), DurationClass::NotCorrected);
        }
        assert_eq!(of_engine, score);
        score
    });

    let share =
        |has: fn(&Score) -> bool| scores.iter().filter(|one| has(one)).count() * 100 / scores.len();
    assert!(share(|score| score.false_positives > 0) > 30);
    assert!(share(|score| score.crashes.iter().any(|crash| crash.declared.is_some())) > 50);
    assert!(share(|score| score.known_leaves > 0) > 2);
}

/// A generated scenario in which nodes also crash and are cut off, often at the same time.
pub(super) fn with_overlapping_faults(seed: u64) -> Generated {
    const FAULTS: &str = "faults = [
        { kind = 'crash', nodes = 'everybody', mtbf = '2m', for = { kind = 'exponential', mean = '15s' } },
        { kind = 'partition', isolate = 'each', mtbf = '3m', for = { kind = 'exponential', mean = '15s' } }]";
    let generated = Generated::anywhere(seed).changed(&[], FAULTS).expect("they fit any scenario");

    // The generator seldom lets a majority decide, although that has the most rules.
    let by_majority = generated.changed(&[], "topology.verdict_by = 'majority'");
    by_majority.filter(|_| !seed.is_multiple_of(3)).unwrap_or(generated)
}

/// The first run, with all events except those of single messages.
pub(super) fn traced_run(scenario: &Scenario) -> EngineOutput {
    let filter = EventFilter {
        from: Time::ZERO,
        until: Time::NEVER,
        max_events: usize::MAX,
        selects: Arc::new(|event| {
            !matches!(event, Event::Message { .. } | Event::DeadlineSet { .. })
        }),
    };
    run_in_detail(scenario, 0, Some(filter), &RunControl::default()).expect("nothing stops it")
}

/// What the judge and the engine must agree on.
#[derive(Debug, Default, PartialEq)]
struct Score {
    crashes: Vec<Crash>,
    false_positives: u64,
    /// How long they lasted, the shortest first.
    durations: Vec<DurationClass>,
    false_downtime: Span,
    undetected_downtime: Span,
    leaves: u64,
    known_leaves: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Crash {
    at: Time,
    node: NodeId,
    declared: Option<Time>,
    back: Option<Time>,
    was_already_dead: bool,
}

impl Score {
    fn of_engine(outcome: &Outcome) -> Score {
        let crashes = outcome.crashes.iter().map(|crash| Crash {
            at: crash.at,
            node: crash.node,
            declared: crash.declared,
            back: crash.restarted,
            was_already_dead: crash.already_declared,
        });
        let classes = outcome.false_positives_by_duration.iter();
        let durations = classes.flat_map(|((class, _), count)| vec![*class; *count as usize]);
        let planned = outcome.leaves_and_joins.unwrap_or_default();
        Score {
            durations: durations.collect(),
            crashes: crashes.collect(),
            leaves: planned.leaves,
            known_leaves: planned.known.count,
            false_positives: outcome.false_positives + outcome.false_positives_at_start,
            false_downtime: Span::from_nanos(outcome.false_downtime_nanos as u64),
            undetected_downtime: Span::from_nanos(outcome.undetected_downtime_nanos as u64),
        }
    }
}

#[derive(Clone, Default)]
struct Node {
    state: State,
    /// Set while it is not live.
    failure: Option<Failure>,
    /// The observers that are up and watch it with a detector.
    watchers: BTreeSet<NodeId>,
    /// The observers that consider it dead, and since when.
    opinions: BTreeMap<NodeId, Time>,
    /// The nodes that have declared it dead for the cluster.
    verdicts: BTreeSet<NodeId>,
    marked_down_since: Option<Time>,
    marked_up_at: Option<Time>,
    falsely_down_since: Option<Time>,
    has_lived_since_event: bool,
    /// The start of its last false positive, and the position of that in the durations.
    false_positive: Option<(Time, usize)>,
    /// When it was last marked down, unless a majority only flickered then.
    last_event: Option<Time>,
}

#[derive(Clone, Copy, Default)]
struct State {
    is_down: bool,
    is_killed: bool,
    is_starting: bool,
    is_away: bool,
    has_left: bool,
    hangs: bool,
}

impl State {
    fn is_live(self) -> bool {
        !(self.is_down || self.is_starting || self.is_away || self.hangs)
    }

    fn has_crashed(self) -> bool {
        (self.is_down || self.hangs) && !self.is_away && !self.is_killed
    }

    /// If a crash and a leave begin together, the crash counts.
    fn begins_crash(self) -> bool {
        State { is_away: self.is_away && !self.has_left, ..self }.has_crashed()
    }
}

#[derive(Clone, Copy)]
struct Failure {
    at: Time,
    /// The state with which it began.
    state: State,
    was_already_dead: bool,
    declared: Option<Time>,
}

struct Judge {
    authority: Authority,
    cluster: Cluster,
    /// Only the nodes below this number count.
    subjects: u32,
    needed: NeededToDecide,
    leader: Option<NodeId>,
    hung_members_vote: bool,
    /// A member has just got its vote back, and reads the messages that have waited.
    is_catching_up: bool,
    starts_are_silent: bool,
    fences: bool,
    /// All members watch each other, and the trace does not say so for each pair.
    everybody_watches: bool,
    time_to_spread: Span,
    end_of_warmup: Time,
    now: Time,
    nodes: Vec<Node>,
    score: Score,
}

/// Each event is a step, but the faults of one instant are one step together.
fn steps_of(trace: &[TimedEvent]) -> Vec<Vec<&TimedEvent>> {
    let mut steps: Vec<Vec<&TimedEvent>> = Vec::new();
    for next in trace {
        match steps.last_mut() {
            Some(step) if continues(step, next) => step.push(next),
            _ => steps.push(vec![next]),
        }
    }
    steps
}

/// An action follows its reason, even if no time passes. But if a killed node joins, its absence
/// and its restart end together.
fn continues(step: &[&TimedEvent], next: &TimedEvent) -> bool {
    let (Event::FaultStarted(fault) | Event::FaultEnded(fault)) = &next.event else { return false };
    let previous = &step[step.len() - 1].event;
    let is_part_of_join = matches!(previous, Event::FaultEnded(ended)
        if ended.node == fault.node && matches!(ended.effect, FaultEffect::Leave { .. }));
    (!fault.by_action || is_part_of_join)
        && step.iter().all(|earlier| are_simultaneous(earlier, next))
}

/// A leave, its stop and the join follow each other, even if no time passes.
fn are_simultaneous(earlier: &TimedEvent, later: &TimedEvent) -> bool {
    use Event::{FaultEnded, FaultStarted};
    let (FaultStarted(one) | FaultEnded(one)) = &earlier.event else { return false };
    let (FaultStarted(other) | FaultEnded(other)) = &later.event else { return false };

    let is_of_leave = |fault: &ActiveFault| {
        matches!(fault.effect, FaultEffect::Leave { .. } | FaultEffect::Stopped)
    };
    let is_next_phase = matches!(earlier.event, FaultStarted(_))
        && one.node == other.node
        && is_of_leave(one)
        && is_of_leave(other);
    earlier.at == later.at && !is_next_phase
}

impl Judge {
    fn score(scenario: &Scenario, trace: &[TimedEvent]) -> Score {
        let properties = scenario.topology_properties();
        let cluster = scenario.cluster();
        let mut judge = Judge {
            authority: properties.authority,
            cluster,
            needed: properties.needed_to_decide,
            leader: None,
            is_catching_up: false,
            subjects: scenario.watched_nodes(),
            hung_members_vote: !properties.process.application_sends,
            starts_are_silent: properties.process.needs_application(),
            fences: scenario.restart_policy().is_some_and(|policy| policy.takes == Span::LONGEST),
            everybody_watches: properties.has_tables() || properties.detects_failures_itself(),
            time_to_spread: properties.time_to_spread(cluster),
            end_of_warmup: Time::ZERO + scenario.warmup,
            now: Time::ZERO,
            nodes: vec![Node::default(); cluster.nodes() as usize],
            score: Score::default(),
        };

        for step in steps_of(trace) {
            let is_fault = matches!(step[0].event, Event::FaultStarted(_) | Event::FaultEnded(_));
            if is_fault || step[0].at > judge.now {
                judge.end_catching_up();
            }
            judge.pass_time_until(step[0].at);
            let mut silenced = Vec::from_iter(cluster.all_members());
            silenced
                .retain(|&node| !judge.node(node).state.is_down && judge.count_voters([node]) == 0);
            let before = Vec::from_iter(judge.nodes.iter().map(|node| node.state));
            for logged in step {
                judge.apply(&logged.event);
            }
            judge.is_catching_up |= judge.count_voters(silenced) > 0;
            for (node, before) in judge.all_subjects().into_iter().zip(before) {
                judge.follow_state(node, before);
                judge.follow_votes(node);
            }
        }

        judge.end_catching_up();
        judge.pass_time_until(Time::ZERO + scenario.duration);
        for node in judge.all_subjects() {
            judge.cut_off_false_downtime(node);
            judge.end_failure(node, None);
        }
        judge.score.crashes.sort_by_key(|crash| (crash.at, crash.node));
        judge.score
    }

    fn end_catching_up(&mut self) {
        if std::mem::take(&mut self.is_catching_up) {
            for node in self.all_subjects() {
                self.follow_votes(node);
            }
        }
    }

    fn node(&mut self, node: NodeId) -> &mut Node {
        &mut self.nodes[node.0 as usize]
    }

    fn all_subjects(&self) -> Vec<NodeId> {
        (0..self.subjects).map(NodeId).collect()
    }

    fn pass_time_until(&mut self, time: Time) {
        let measured = time.max(self.end_of_warmup) - self.now.max(self.end_of_warmup);
        for node in &self.nodes[..self.subjects as usize] {
            match (node.failure, node.marked_down_since) {
                (None, Some(_)) => self.score.false_downtime += measured,
                (Some(failure), None) if failure.state.begins_crash() => {
                    self.score.undetected_downtime += measured
                }
                _ => (),
            }
        }
        self.now = time;
    }

    fn apply(&mut self, event: &Event) {
        let now = self.now;
        match *event {
            Event::FaultStarted(ref fault) => self.set_fault(fault, true),
            Event::FaultEnded(ref fault) => self.set_fault(fault, false),
            Event::WatchingStarted(pair) => {
                self.forget(pair);
                self.node(pair.subject).watchers.insert(pair.observer);
            }
            Event::WatchingEnded(pair) => {
                self.forget(pair);
                self.node(pair.subject).watchers.remove(&pair.observer);
            }
            Event::OpinionChanged(change) => {
                let opinions = &mut self.node(change.pair.subject).opinions;
                match change.opinion {
                    Opinion::Dead => _ = opinions.entry(change.pair.observer).or_insert(now),
                    Opinion::Trusted => _ = opinions.remove(&change.pair.observer),
                    Opinion::Suspected => (),
                }
            }
            Event::DeclaredDead { pair, .. } => {
                _ = self.node(pair.subject).verdicts.insert(pair.observer)
            }
            Event::DeclaredAlive(pair) => {
                _ = self.node(pair.subject).verdicts.remove(&pair.observer)
            }
            Event::ElectionRoleChanged { node, role: ElectionRole::Leader, is_outdated: false } => {
                self.leader = Some(node)
            }
            Event::ElectionRoleChanged { node, .. } if self.leader == Some(node) => {
                self.leader = None
            }
            _ => (),
        }
    }

    fn set_fault(&mut self, fault: &ActiveFault, begins: bool) {
        let Some(node) = fault.node else { return };
        let fences = self.fences;
        let state = &mut self.node(node).state;
        match fault.effect {
            FaultEffect::Hang => state.hangs = begins,
            FaultEffect::Starting => state.is_starting = begins,
            FaultEffect::Leave { .. } | FaultEffect::NotJoined => {
                state.is_away = begins;
                state.has_left = begins && matches!(fault.effect, FaultEffect::Leave { .. });
                // A leave replaces a restart, but a fenced node stays switched off.
                state.is_killed &= fences;
            }
            FaultEffect::Crash { .. } | FaultEffect::Stopped => {
                let is_killed = begins && fault.by_action;
                *state = State {
                    is_down: begins,
                    is_killed,
                    is_starting: false,
                    hangs: false,
                    ..*state
                };

                // All that a process believes ends with it.
                self.leader.take_if(|leader| *leader == node);
                for subject in self.all_subjects() {
                    self.forget(Pair { observer: node, subject });
                    self.node(subject).watchers.remove(&node);
                }
            }
            _ => (),
        }
    }

    fn forget(&mut self, pair: Pair) {
        let node = self.node(pair.subject);
        node.opinions.remove(&pair.observer);
        node.verdicts.remove(&pair.observer);
    }

    /// Overlapping failures of one node count once. But a crash that prevents a return is new.
    fn follow_state(&mut self, id: NodeId, before: State) {
        let at = self.now;
        let Node { state, failure, marked_down_since, .. } = *self.node(id);
        if let Some(failure) = failure {
            let is_still_silent = self.starts_are_silent && failure.declared.is_none();
            let was_returning =
                (before.is_starting && !is_still_silent) || !failure.state.begins_crash();
            if state.is_live() || (state.has_crashed() && was_returning) {
                self.end_failure(id, Some(at));
            }
        }

        if !state.is_live() && self.node(id).failure.is_none() {
            self.cut_off_false_downtime(id);
            let was_already_dead = marked_down_since.is_some();
            let declared = was_already_dead.then_some(at);
            self.node(id).failure = Some(Failure { at, state, was_already_dead, declared });
        }
    }

    fn end_failure(&mut self, id: NodeId, back: Option<Time>) {
        let node = self.node(id);
        let Some(Failure { at, state, was_already_dead, declared }) = node.failure.take() else {
            return;
        };
        node.falsely_down_since = node.marked_down_since.and(back);
        if at < self.end_of_warmup {
            return;
        }

        if state.begins_crash() {
            self.score.crashes.push(Crash { at, node: id, declared, back, was_already_dead });
        } else if state.has_left {
            self.score.leaves += 1;
            self.score.known_leaves += u64::from(declared.is_some());
        }
    }

    fn cut_off_false_downtime(&mut self, node: NodeId) {
        self.count_if_from_warm_up(node);
        self.node(node).false_positive = None;
        self.node(node).has_lived_since_event = false;
    }

    /// A false positive from the warm-up counts if it lasts beyond it.
    fn count_if_from_warm_up(&mut self, node: NodeId) {
        let Some(since) = self.node(node).falsely_down_since.take() else { return };
        if self.node(node).has_lived_since_event
            && since < self.end_of_warmup
            && self.now > self.end_of_warmup
        {
            self.score.false_positives += 1;
            self.node(node).false_positive = Some((since, self.score.durations.len()));
            self.score.durations.push(DurationClass::NotCorrected);
        }
    }

    /// How many of these nodes have a say.
    fn count_voters(&self, nodes: impl IntoIterator<Item = NodeId>) -> u32 {
        let states = nodes.into_iter().map(|node| self.nodes[node.0 as usize].state);
        let can_vote = |state: &State| {
            !state.is_down && (self.hung_members_vote || !(state.hangs || state.is_starting))
        };
        states.filter(can_vote).count() as u32
    }

    fn is_declared_dead(&self, subject: NodeId) -> bool {
        let node = &self.nodes[subject.0 as usize];
        let others =
            self.count_voters(self.cluster.all_members().filter(|other| *other != subject));
        let opinions = self.count_voters(node.opinions.keys().copied());
        let has_enough_votes = match self.authority {
            Authority::FirstObserver => opinions > 0,
            Authority::Majority => 2 * opinions > others,
            Authority::Protocol => self.count_voters(node.verdicts.clone()) > 0,
            Authority::Leader => {
                self.count_voters(self.leader.filter(|leader| node.verdicts.contains(leader))) > 0
            }
        };

        let observers =
            if self.everybody_watches { others } else { self.count_voters(node.watchers.clone()) };
        let can_decide = if self.authority == Authority::Leader {
            self.count_voters(self.leader) > 0
        } else if self.cluster.is_member(subject) {
            let are_alive =
                |(count, role)| self.count_voters(self.cluster.nodes_with_role(role)) >= count;
            // In a hierarchy, the global monitors decide, whatever has become of the coordinators.
            let is_watched = observers >= self.needed.observers || self.cluster.globals > 0;
            is_watched && self.needed.of_role.is_none_or(are_alive)
        } else {
            observers > 0
        };
        has_enough_votes || (node.marked_down_since.is_some() && !can_decide)
    }

    /// Marks a node down or up.
    fn follow_votes(&mut self, subject: NodeId) {
        let now = self.now;
        let is_dead = self.is_declared_dead(subject);
        let is_marked_down = self.node(subject).marked_down_since.is_some();

        if is_marked_down && !is_dead {
            self.node(subject).marked_down_since = None;
            self.node(subject).marked_up_at = Some(now);
            self.count_if_from_warm_up(subject);
            if let Some((start, position)) = self.node(subject).false_positive {
                self.score.durations[position] = DurationClass::of(now - start);
            }
        } else if is_dead && !is_marked_down && !self.is_catching_up {
            let is_new_event = !self.is_flicker(subject);
            let node = self.node(subject);
            let is_alive = node.failure.is_none();
            node.marked_down_since = Some(now);
            if let Some(failure) = &mut node.failure {
                failure.declared.get_or_insert(now);
            }
            node.falsely_down_since = is_alive.then_some(now);
            if is_new_event {
                node.last_event = Some(now);
                node.has_lived_since_event = is_alive;
                if is_alive && now >= self.end_of_warmup {
                    self.score.false_positives += 1;
                    self.node(subject).false_positive = Some((now, self.score.durations.len()));
                    self.score.durations.push(DurationClass::NotCorrected);
                }
            } else if let Some((_, position)) = node.false_positive {
                self.score.durations[position] = DurationClass::NotCorrected;
            }
        }
    }

    /// Soon after a node was marked up, a majority only continues the last event if a recent vote for
    /// that event still stands, or if most of its votes are that old.
    fn is_flicker(&self, subject: NodeId) -> bool {
        let node = &self.nodes[subject.0 as usize];
        let was_just_down =
            node.marked_up_at.is_some_and(|time| self.now - time <= self.time_to_spread);

        let valid = node.opinions.iter().filter(|(voter, _)| self.count_voters([**voter]) > 0);
        let votes = Vec::from_iter(valid.map(|(_, since)| *since));
        let old = Vec::from_iter(votes.iter().filter(|since| Some(**since) <= node.last_event));
        let has_recent = old.iter().any(|since| self.now - **since <= self.time_to_spread.times(2));

        self.authority == Authority::Majority
            && was_just_down
            && (has_recent || 2 * old.len() > votes.len())
    }
}
