//! Turns the events of a run into the periods that charts draw for each node.
//!
//! There are two kinds of periods: the *states* of a node, such as crashed, paused or leader, and
//! the *opinions* that others have of it. For example, n1 is crashed from 20 s to 30 s, and m0
//! considers it dead from 23 s to 31 s. A *verdict* is an opinion on which the cluster acts.

use std::collections::BTreeSet;
use std::ops::Range;

use hbsim_base::units::{Time, TimeRange, format_number, sort_by_number};
use hbsim_report::chart::{ConditionPeriod, NodeCondition, OpinionPeriod};
use hbsim_sim::events::{ActiveFault, Event, Period, RecordedEvents};
use hbsim_sim::model::{
    Authority, Degradation, DegradedLinks, ElectionRole, FaultEffect, NodeId, Opinion, PauseScope,
};
use hbsim_sim::results::History;
use hbsim_sim::scenario::Scenario;

/// The name that stands in for an observer where most nodes must agree.
pub(crate) const MAJORITY: &str = "majority";

/// A time as charts need it. Events have an exact [`Time`] instead.
pub(crate) type Seconds = f64;

/// What happened to some nodes in one run. All lists are ordered by their start.
pub(crate) struct NodePeriods<'a> {
    scenario: &'a Scenario,
    /// Everything that lasted for a while, including opinions and verdicts.
    pub all: Vec<Period>,
    pub faults: Vec<NodeState>,
    /// The periods in which a node was the leader.
    pub terms: Vec<NodeState>,
    /// Says when nodes were marked down.
    history: Option<History>,
    /// The end of the recorded events.
    pub end: Time,
}

/// A period in which a node had a fault, or was the leader.
#[derive(Clone)]
pub(crate) struct NodeState {
    pub node: NodeId,
    pub from: Time,
    pub until: Time,
    pub condition: NodeCondition,
    /// A fault in words, such as `the process is paused`.
    note: String,
    /// Whether an action of the cluster has caused it, such as a restart after a verdict.
    by_action: bool,
}

const HANG_NOTE: &str = "the application hangs, but the process runs";

impl NodeState {
    /// Whether the node hangs, which a lane draws like a crash.
    pub(crate) fn is_hang(&self) -> bool {
        self.note == HANG_NOTE
    }
}

/// A period in which an observer suspected a node, or considered it dead.
struct Distrust {
    observer: String,
    time: TimeRange<Seconds>,
    is_dead: bool,
    /// Whether the node was live when the period began.
    is_wrong: bool,
}

/// Who must consider a node dead for it to be drawn as dead, and not only as suspected.
#[derive(PartialEq)]
pub(crate) enum DeadFor {
    Cluster,
    AnyObserver,
}

impl<'a> NodePeriods<'a> {
    /// Finds the periods in a window of time. `nodes` are those whose faults are wanted.
    pub(crate) fn new(
        scenario: &'a Scenario,
        log: &RecordedEvents,
        nodes: &BTreeSet<NodeId>,
        window: TimeRange<Time>,
    ) -> Self {
        // If the log was full, nothing is known after its last event.
        let end = match log.events.last() {
            Some(last) if log.omitted > 0 => last.at,
            _ => window.until,
        };

        let mut periods = log.periods(end);
        let mut faults = Vec::new();
        let mut terms = Vec::new();
        for period in &mut periods {
            period.from = period.from.max(window.from);
            let Period { from, until, .. } = *period;
            match &period.event {
                // A planned stop is part of an absence, which has a period of its own.
                Event::FaultStarted(ActiveFault { effect: FaultEffect::Stopped, .. }) => (),
                Event::FaultStarted(fault) => {
                    let by_action = fault.by_action;
                    for node in affected_nodes(fault, nodes, scenario) {
                        let (condition, note) = describe(fault);
                        faults.push(NodeState { node, from, until, condition, note, by_action });
                    }
                }
                &Event::ElectionRoleChanged { node, role: ElectionRole::Leader, .. } => {
                    terms.push(NodeState {
                        node,
                        from,
                        until,
                        condition: NodeCondition::Leader,
                        note: String::new(),
                        by_action: false,
                    });
                }
                _ => (),
            }
        }

        NodePeriods { scenario, all: periods, faults, terms, history: None, end }
    }

    /// Takes the verdicts from the history of the run. The events only have what single nodes say,
    /// and no node knows the verdict of a majority, or that its own has ceased to count.
    pub(crate) fn with_verdicts(self, history: Option<History>) -> Self {
        NodePeriods { history, ..self }
    }

    pub(super) fn has_majority_verdicts(&self) -> bool {
        self.history.is_some()
            && self.scenario.topology_properties().authority == Authority::Majority
    }

    /// The faults and terms of a node that overlap the window, ordered by their start.
    pub(crate) fn states(&self, node: NodeId, window: TimeRange<Seconds>) -> Vec<ConditionPeriod> {
        let mut states = Vec::new();
        for state in self.faults.iter().chain(&self.terms).filter(|state| state.node == node) {
            let NodeState { condition, note, by_action, .. } = state.clone();
            let TimeRange { from, until } = in_seconds(state.from, state.until);
            if from < window.until && until > window.from {
                states.push(ConditionPeriod { from, until, condition, by_action, note });
            }
        }
        sort_by_number(&mut states, |state| state.from);
        states
    }

    /// The periods in which a node was not trusted, if they overlap the window. The verdicts of
    /// the cluster come before the opinions of single observers.
    pub(crate) fn opinions(
        &self,
        node: NodeId,
        window: TimeRange<Seconds>,
        dead_for: DeadFor,
    ) -> Vec<OpinionPeriod> {
        let mut distrusts = self.verdicts(node);
        distrusts.extend(self.opinions_of_observers(node, dead_for));

        let mut opinions = Vec::new();
        for Distrust { observer, time: TimeRange { from, until }, is_dead, is_wrong } in distrusts {
            if from < window.until && until > window.from {
                opinions.push(OpinionPeriod {
                    observer,
                    from,
                    until,
                    dead: is_dead,
                    wrong: is_wrong,
                });
            }
        }
        opinions
    }

    /// The verdicts about a node, unless they would only repeat the opinions of its observers.
    fn verdicts(&self, node: NodeId) -> Vec<Distrust> {
        let mut verdicts = Vec::new();
        if self.opinions_are_verdicts() {
            return verdicts;
        }

        let marked_down = match &self.history {
            Some(history) => history.marked_down(node).cloned().collect(),
            None => vec![Time::ZERO..self.end],
        };
        if let Some(history) = &self.history
            && self.has_majority_verdicts()
        {
            for period in &marked_down {
                let time = in_seconds(period.start, period.end.min(self.end));
                let is_wrong = history.wrong_verdicts.contains(&(node, period.start));
                verdicts.push(Distrust {
                    observer: MAJORITY.to_owned(),
                    time,
                    is_dead: true,
                    is_wrong,
                });
            }
        }
        // A vote only counts while the node is marked down. That of a replaced leader never does.
        for vote in &self.all {
            if let Event::DeclaredDead { pair, is_wrong } = vote.event
                && pair.subject == node
                && let Some(verdict) = marked_down.iter().find(|period| period.contains(&vote.from))
            {
                // A verdict outlasts its last vote while nobody can decide.
                let is_last = self.history.is_some()
                    && vote.until < verdict.end
                    && !self.all.iter().any(|other| {
                        matches!(other.event, Event::DeclaredDead { .. })
                            && other.event.subject() == Some(node)
                            && (other.from..other.until).contains(&vote.until)
                    });
                let until = if is_last { self.end } else { vote.until };
                verdicts.push(Distrust {
                    observer: self.scenario.node_name(pair.observer),
                    time: in_seconds(vote.from, until.min(verdict.end)),
                    is_dead: true,
                    is_wrong,
                });
            }
        }
        verdicts
    }

    fn opinions_of_observers(&self, node: NodeId, dead_for: DeadFor) -> Vec<Distrust> {
        let is_one_observer_enough =
            self.opinions_are_verdicts() || dead_for == DeadFor::AnyObserver;
        let mut opinions = Vec::new();
        for period in &self.all {
            if let Event::OpinionChanged(change) = period.event
                && change.pair.subject == node
            {
                opinions.push(Distrust {
                    observer: self.scenario.node_name(change.pair.observer),
                    time: in_seconds(period.from, period.until),
                    is_dead: change.opinion == Opinion::Dead && is_one_observer_enough,
                    is_wrong: change.is_wrong,
                });
            }
        }
        opinions
    }

    /// Whether the opinion of one observer counts as a verdict, as where the first one decides.
    fn opinions_are_verdicts(&self) -> bool {
        self.scenario.topology_properties().authority.counts_opinions()
            && !self.has_majority_verdicts()
    }
}

pub(crate) fn in_seconds(from: Time, until: Time) -> TimeRange<Seconds> {
    TimeRange { from: from.seconds(), until: until.seconds() }
}

/// The condition of a node that is affected by a fault, and a note about it.
fn describe(fault: &ActiveFault) -> (NodeCondition, String) {
    use NodeCondition::{Away, Crashed, Degraded, Partitioned, Paused};

    let (condition, note) = match &fault.effect {
        FaultEffect::Leave { .. } | FaultEffect::Stopped => {
            (Away, "the node drains its requests, and stops as planned")
        }
        FaultEffect::NotJoined => (Away, "the node has not joined yet"),
        FaultEffect::Starting => (Away, "the application is starting"),
        FaultEffect::Crash { .. } => (Crashed, "the process is gone"),
        FaultEffect::Hang => (Crashed, HANG_NOTE),
        FaultEffect::Pause(pause) => match pause.scope {
            PauseScope::Process => (Paused, "the process is paused"),
            PauseScope::Io => (Paused, "input and output are blocked, but timers go on"),
            PauseScope::Application => (Paused, "the application is paused, but the process runs"),
        },
        FaultEffect::Partition(partition) => match partition.channel {
            Some(_) => (Degraded, "one of its channels is blocked"),
            None => (Partitioned, "messages from or to other nodes are blocked"),
        },
        FaultEffect::SlowProcessing(_) => (Degraded, "the node handles messages slowly"),
        FaultEffect::Surge { .. } => (Degraded, "clients send more requests"),
        FaultEffect::ClockDrift { ppm } => {
            return (Degraded, format!("its clock runs {}", drift_text(*ppm)));
        }
        FaultEffect::Degradation(degradation) => {
            return (Degraded, format!("its links {}", degradation_text(degradation)));
        }
    };
    (condition, note.to_owned())
}

/// How a clock runs: `100 ppm fast`.
pub(crate) fn drift_text(ppm: f64) -> String {
    let direction = if ppm < 0.0 { "slow" } else { "fast" };
    format!("{} ppm {direction}", format_number(ppm.abs()))
}

/// What degraded links do: `lose another 5 % of messages and take 2 times as long`.
pub(crate) fn degradation_text(degradation: &Degradation) -> String {
    let mut effects = Vec::new();
    if degradation.loss > 0.0 {
        effects.push(format!(
            "lose another {} % of messages",
            format_number(degradation.loss * 100.0)
        ));
    }
    if degradation.latency_factor != 1.0 {
        effects.push(format!("take {} times as long", format_number(degradation.latency_factor)));
    }
    if degradation.added_latency.nanos() > 0 {
        effects.push(format!("take {} longer", degradation.added_latency));
    }
    effects.join(" and ")
}

/// Those of `nodes` that are affected by a fault.
fn affected_nodes(
    fault: &ActiveFault,
    nodes: &BTreeSet<NodeId>,
    scenario: &Scenario,
) -> Vec<NodeId> {
    if let FaultEffect::Partition(partition) = &fault.effect {
        let mut cut_off = partition.cut_off(fault.node, scenario.cluster());
        cut_off.retain(|node| nodes.contains(node));
        return cut_off;
    }

    let is_affected = |node: &NodeId| match &fault.effect {
        FaultEffect::Degradation(degradation) => match &degradation.links {
            // An empty list stands for the node that the fault is about.
            DegradedLinks::ToAndFrom(ranges) if ranges.is_empty() => fault.node == Some(*node),
            DegradedLinks::ToAndFrom(ranges) => is_among(*node, ranges),
            DegradedLinks::Between(from, to) => is_among(*node, from) || is_among(*node, to),
        },
        FaultEffect::Surge { .. } => true,
        _ => fault.node == Some(*node),
    };
    nodes.iter().copied().filter(is_affected).collect()
}

pub(crate) fn is_among(node: NodeId, ranges: &[Range<u32>]) -> bool {
    ranges.iter().any(|range| range.contains(&node.0))
}
