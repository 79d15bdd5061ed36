//! A second scorer, which reads only the trace of a run.
//!
//! The fast and the plain path of the engine share their rules, so comparing them cannot find a
//! wrong rule. This judge follows `docs/reference/metrics.md`, and shares no code with the engine.
//! It looks at all nodes again after each event, which is slow but plain. It knows neither planned
//! leaves and joins nor the time that a node needs to start.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hbsim_base::units::{Span, Time};
use hbsim_engine::control::RunControl;
use hbsim_engine::event_log::{ActiveFault, Event, EventFilter, TimedEvent};
use hbsim_engine::outcome::{DurationClass, Outcome};
use hbsim_engine::protocol::{Authority, ElectionRole, FaultEffect, NodeId, Opinion, Pair};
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
        assert_eq!(Score::of_engine(&output.outcome), score);
        score
    });

    let share =
        |has: fn(&Score) -> bool| scores.iter().filter(|one| has(one)).count() * 100 / scores.len();
    assert!(share(|score| score.false_positives > 0) > 30);
    assert!(share(|score| score.crashes.iter().any(|crash| crash.declared.is_some())) > 50);
}

/// A generated scenario in which nodes also crash and are cut off, often at the same time.
pub(super) fn with_overlapping_faults(seed: u64) -> Generated {
    const FAULTS: &str = "faults = [
        { kind = 'crash', nodes = 'everybody', mtbf = '2m', for = { kind = 'exponential', mean = '15s' } },
        { kind = 'partition', isolate = 'each', mtbf = '3m', for = { kind = 'exponential', mean = '15s' } }]";
    let generated = Generated::anywhere(seed)
        .without_faults(|fault| matches!(fault["kind"].as_str(), Some("leave" | "join")));
    let generated = generated.changed(&["cluster.startup"], FAULTS).expect("they fit any scenario");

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
        Score {
            durations: durations.collect(),
            crashes: crashes.collect(),
            false_positives: outcome.false_positives,
            false_downtime: Span::from_nanos(outcome.false_downtime_nanos as u64),
            undetected_downtime: Span::from_nanos(outcome.undetected_downtime_nanos as u64),
        }
    }
}

#[derive(Clone, Default)]
struct Node {
    is_down: bool,
    hangs: bool,
    /// Set while it is down or hangs.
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
    /// The start of its last false positive, and the position of that in the durations.
    false_positive: Option<(Time, usize)>,
    /// When it was last marked down, unless a majority only flickered then.
    last_event: Option<Time>,
}

#[derive(Clone, Copy)]
struct Failure {
    at: Time,
    /// It began after the warm-up, and no action caused it.
    is_crash: bool,
    was_marked_down: bool,
    /// The time of a verdict that no late heartbeat can withdraw any more.
    final_verdict: Option<Time>,
}

struct Judge {
    authority: Authority,
    members: u32,
    /// Only the nodes below this number count.
    subjects: u32,
    hung_members_vote: bool,
    /// All members watch each other, and the trace does not say so for each pair.
    everybody_watches: bool,
    time_to_spread: Span,
    end_of_warmup: Time,
    now: Time,
    nodes: Vec<Node>,
    score: Score,
}

impl Judge {
    fn score(scenario: &Scenario, trace: &[TimedEvent]) -> Score {
        let properties = scenario.topology_properties();
        let cluster = scenario.cluster();
        let mut judge = Judge {
            authority: properties.authority,
            members: cluster.members,
            subjects: scenario.watched_nodes(),
            hung_members_vote: !properties.process.application_sends,
            everybody_watches: properties.has_tables() || properties.detects_failures_itself(),
            time_to_spread: properties.time_to_spread(cluster),
            end_of_warmup: Time::ZERO + scenario.warmup,
            now: Time::ZERO,
            nodes: vec![Node::default(); cluster.nodes() as usize],
            score: Score::default(),
        };

        for TimedEvent { at, event } in trace {
            judge.pass_time_until(*at);
            judge.apply(event);
            let voters_have_changed =
                matches!(event, Event::FaultStarted(_) | Event::FaultEnded(_));
            for node in judge.all_subjects() {
                judge.follow_votes(node, voters_have_changed);
            }
        }

        judge.pass_time_until(Time::ZERO + scenario.duration);
        for node in judge.all_subjects() {
            judge.cut_off_false_downtime(node);
            judge.end_failure(node, None);
        }
        judge.score.crashes.sort_by_key(|crash| (crash.at, crash.node));
        judge.score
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
                (Some(failure), None) if failure.is_crash => {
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
            Event::FaultStarted(ActiveFault {
                node: Some(node), ref effect, by_action, ..
            }) => {
                match effect {
                    FaultEffect::Crash { .. } => self.crash(node),
                    FaultEffect::Hang => self.node(node).hangs = true,
                    _ => return,
                }
                self.begin_failure(node, by_action);
            }
            Event::FaultEnded(ActiveFault { node: Some(node), ref effect, .. }) => {
                match effect {
                    FaultEffect::Crash { .. } => self.restart(node),
                    FaultEffect::Hang => self.node(node).hangs = false,
                    _ => return,
                }
                self.end_failure(node, Some(now));
            }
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
            Event::DeclaredDead(pair) => _ = self.node(pair.subject).verdicts.insert(pair.observer),
            Event::DeclaredAlive(pair) => {
                self.node(pair.subject).verdicts.remove(&pair.observer);
                self.drop_verdicts_of_crashed(pair.subject);
            }
            Event::ElectionRoleChanged { role: ElectionRole::Leader, .. } => {
                for subject in self.all_subjects() {
                    self.make_verdict_final(subject);
                    self.drop_verdicts_of_crashed(subject);
                }
            }
            _ => (),
        }
    }

    /// The wrong opinions of a node end with it, unless it was the last observer.
    fn crash(&mut self, observer: NodeId) {
        self.node(observer).is_down = true;
        self.node(observer).hangs = false;
        for subject in self.all_subjects() {
            self.keep_detection_by(Pair { observer, subject });
            let node = self.node(subject);
            let was_last = node.watchers.remove(&observer) && node.watchers.is_empty();
            if node.failure.is_none() && !was_last {
                node.opinions.remove(&observer);
            }
        }
    }

    /// A new process knows nothing.
    fn restart(&mut self, observer: NodeId) {
        self.node(observer).is_down = false;
        for subject in self.all_subjects() {
            self.forget(Pair { observer, subject });
        }
    }

    fn forget(&mut self, pair: Pair) {
        self.keep_detection_by(pair);
        let node = self.node(pair.subject);
        node.opinions.remove(&pair.observer);
        node.verdicts.remove(&pair.observer);
    }

    /// A crash that an observer has detected stays detected if the observer loses what it knows.
    fn keep_detection_by(&mut self, Pair { observer, subject }: Pair) {
        let node = self.node(subject);
        if node.opinions.contains_key(&observer) || node.verdicts.contains(&observer) {
            self.make_verdict_final(subject);
        }
    }

    fn make_verdict_final(&mut self, subject: NodeId) {
        let node = self.node(subject);
        if let Some(failure) = &mut node.failure {
            failure.final_verdict = failure.final_verdict.or(node.marked_down_since);
        }
    }

    fn crashed_nodes(&self) -> BTreeSet<NodeId> {
        let nodes = (0..).map(NodeId).zip(&self.nodes);
        nodes.filter(|(_, node)| node.is_down).map(|(id, _)| id).collect()
    }

    fn drop_verdicts_of_crashed(&mut self, subject: NodeId) {
        let crashed = self.crashed_nodes();
        self.node(subject).verdicts.retain(|observer| !crashed.contains(observer));
    }

    /// Overlapping failures of one node count once.
    fn begin_failure(&mut self, node: NodeId, by_action: bool) {
        if node.0 >= self.subjects {
            return;
        }
        self.cut_off_false_downtime(node);
        let at = self.now;
        let is_crash = !by_action && at >= self.end_of_warmup;
        let was_marked_down = self.node(node).marked_down_since.is_some();
        self.node(node).failure.get_or_insert(Failure {
            at,
            is_crash,
            was_marked_down,
            final_verdict: None,
        });
    }

    fn end_failure(&mut self, id: NodeId, back: Option<Time>) {
        let crashed = self.crashed_nodes();
        let node = self.node(id);
        let Some(Failure { at, is_crash, was_marked_down, final_verdict }) = node.failure.take()
        else {
            return;
        };
        let declared = final_verdict.or(node.marked_down_since).map(|time| time.max(at));
        node.falsely_down_since = node.marked_down_since.and(back);

        // Crashed observers can never learn that it is back, so the living ones decide.
        if self.everybody_watches || !self.node(id).watchers.is_empty() {
            self.node(id).opinions.retain(|observer, _| !crashed.contains(observer));
        }
        if is_crash {
            let was_already_dead = was_marked_down && declared == Some(at);
            self.score.crashes.push(Crash { at, node: id, declared, back, was_already_dead });
        }
    }

    /// A false positive from the warm-up counts if it is never corrected.
    fn cut_off_false_downtime(&mut self, node: NodeId) {
        let since = self.node(node).falsely_down_since.take();
        if since.is_some_and(|since| since < self.end_of_warmup) && self.now > self.end_of_warmup {
            self.score.false_positives += 1;
            self.score.durations.push(DurationClass::NotCorrected);
        }
        self.node(node).false_positive = None;
    }

    fn is_declared_dead(&self, subject: NodeId) -> bool {
        let node = &self.nodes[subject.0 as usize];
        match self.authority {
            Authority::FirstObserver => !node.opinions.is_empty(),
            Authority::Protocol => !node.verdicts.is_empty(),
            Authority::Majority => {
                let can_vote = |member: &NodeId| {
                    let Node { is_down, hangs, .. } = self.nodes[member.0 as usize];
                    *member != subject && !is_down && (!hangs || self.hung_members_vote)
                };
                let voters = Vec::from_iter((0..self.members).map(NodeId).filter(can_vote));
                if voters.is_empty() {
                    return node.is_down && node.marked_down_since.is_some();
                }
                let votes = voters.iter().filter(|voter| node.opinions.contains_key(voter));
                2 * votes.count() > voters.len()
            }
        }
    }

    /// Marks a node down or up.
    fn follow_votes(&mut self, subject: NodeId, voters_have_changed: bool) {
        let now = self.now;
        let is_dead = self.is_declared_dead(subject);
        let is_marked_down = self.node(subject).marked_down_since.is_some();

        if is_marked_down && !is_dead {
            if voters_have_changed {
                self.make_verdict_final(subject);
            }
            self.node(subject).marked_down_since = None;
            self.node(subject).marked_up_at = Some(now);
            self.node(subject).falsely_down_since = None;
            if let Some((start, position)) = self.node(subject).false_positive {
                self.score.durations[position] = DurationClass::of(now - start);
            }
        } else if is_dead && !is_marked_down {
            let is_new_event = !self.is_flicker(subject);
            let node = self.node(subject);
            let is_alive = node.failure.is_none();
            node.marked_down_since = Some(now);
            node.falsely_down_since = is_alive.then_some(now);
            if is_new_event {
                node.last_event = Some(now);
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

        let living =
            node.opinions.iter().filter(|(observer, _)| !self.nodes[observer.0 as usize].is_down);
        let votes = Vec::from_iter(living.map(|(_, since)| *since));
        let old = Vec::from_iter(votes.iter().filter(|since| Some(**since) <= node.last_event));
        let has_recent = old.iter().any(|since| self.now - **since <= self.time_to_spread.times(2));

        self.authority == Authority::Majority
            && was_just_down
            && (has_recent || 2 * old.len() > votes.len())
    }
}
