//! Charts of one run: the faults of its nodes, who declared them dead, and who led.
//!
//! Each node has a *lane*, a horizontal strip along the time axis. The lane shows two kinds of
//! periods: the *states* of the node, such as crashed, paused or leader, and the *opinions* that
//! observers have of it. A *close-up* shows only the time around one fault.
//!
//! The charts of a run only draw a verdict of the cluster as `dead`, and any other opinion as a
//! suspicion. What a verdict is depends on the [`Authority`] of the topology:
//!
//! | authority | verdicts come from | one observer's opinion "dead" has the weight |
//! |---|---|---|
//! | `FirstObserver` | the opinions themselves | [`Weight::Verdict`] |
//! | `Majority` | the [`History`] of the run | [`Weight::DeadForObserver`] |
//! | `Protocol` | the events `DeclaredDead` | [`Weight::DeadForObserver`] |
//!
//! [`Timeline::choose_nodes`] says which events to record, [`Timeline::new`] turns these into
//! periods, and [`Timeline::blocks`] draws them. Times of type `f64` are in seconds.

mod node_histories;
mod replay;
mod shown_nodes;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use hbsim_base::units::{Time, TimeRange, counted, format_number, short_duration, sort_by_number};
use hbsim_report::Block;
use hbsim_report::chart::{Chart, ConditionPeriod, Drawing, Lane, NodeCondition, OpinionPeriod};
use hbsim_sim::events::{Event, EventFilter, RecordedEvents};
use hbsim_sim::model::{Authority, NodeId, Opinion};
use hbsim_sim::results::{History, Outcome};
use hbsim_sim::scenario::Scenario;

use super::charts::time_axis;
use super::setup::list_text;
pub(super) use node_histories::{Lasting, NodeHistories, NodeProblem, degradation_text};
pub(crate) use replay::Replay;

/// The maximum number of observers per lane.
const MAX_OBSERVERS: usize = 4;
/// The maximum number of periods of each kind per lane.
const MAX_PER_LANE: usize = 100;
/// A title counts nodes instead of naming them if there are more than this.
const MAX_NAMES: usize = 4;

/// The name that stands in for an observer where most nodes must agree.
const MAJORITY: &str = "majority";

/// A period in which a node is not trusted.
struct Distrust {
    /// `None` for the majority.
    observer: Option<NodeId>,
    period: TimeRange,
    weight: Weight,
}

/// How far the distrust goes.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
enum Weight {
    Suspected,
    /// The observer considers the node dead, but does not decide for the cluster.
    DeadForObserver,
    /// The node is dead for the cluster.
    Verdict,
}

/// What happened to some nodes in one run.
pub(crate) struct Timeline<'a> {
    scenario: &'a Scenario,
    run: u32,
    nodes: Vec<NodeId>,
    histories: NodeHistories,
    /// Set if the majority decides. No node knows its verdicts, so they are not among the events.
    majority: Option<History>,
    /// The end of the recorded events, in seconds.
    end: f64,
    /// The node whose crash is shown close up, and the times of its last heartbeats.
    last_heartbeats: Option<(NodeId, Vec<f64>)>,
}

impl<'a> Timeline<'a> {
    /// The nodes whose events say most about a run, and the filter that records these events.
    pub(crate) fn choose_nodes(
        scenario: &Scenario,
        outcome: &Outcome,
    ) -> (Vec<NodeId>, EventFilter) {
        let nodes = shown_nodes::choose(scenario, outcome, shown_nodes::MAX_LANES);
        let filter = shown_nodes::event_filter(scenario, &nodes, outcome);
        (nodes, filter)
    }

    /// The timeline of these nodes.
    pub(crate) fn new(
        scenario: &'a Scenario,
        run: u32,
        nodes: Vec<NodeId>,
        log: &RecordedEvents,
        history: Option<History>,
    ) -> Timeline<'a> {
        let is_by_majority = scenario.topology_properties().authority == Authority::Majority;
        // If the log was full, the timeline ends with its last event.
        let end = match log.events.last() {
            Some(last) if log.omitted > 0 => last.at,
            _ => Time::ZERO + scenario.duration,
        };
        let histories = NodeHistories::of(
            log,
            &nodes.iter().copied().collect(),
            TimeRange { from: Time::ZERO, until: end },
        );
        Timeline {
            scenario,
            run,
            nodes,
            histories,
            majority: if is_by_majority { history } else { None },
            end: end.since_start().seconds(),
            last_heartbeats: last_heartbeats(log),
        }
    }

    /// The first crash: the last heartbeats of the node, its silence, and the verdict. `None` if
    /// one of these was not recorded.
    fn crash_close_up(&self) -> Option<Chart> {
        let (node, heartbeats) = self.last_heartbeats.as_ref()?;
        let first = *heartbeats.first()?;
        let last = *heartbeats.last()?;

        let later = TimeRange { from: last, until: self.end };
        let crash = self
            .states(*node, later)
            .into_iter()
            .find(|state| state.condition == NodeCondition::Crashed)?
            .from;
        let starts = self.verdicts(*node, later).map(|verdict| verdict.period.from);
        let verdict = starts.filter(|start| *start >= crash).reduce(f64::min)?;

        let margin = (verdict - first) / 10.0;
        let window = TimeRange { from: first - margin, until: (verdict + margin).min(self.end) };
        let lane = Lane { heartbeats: heartbeats.clone(), ..self.lane(*node, window) };
        let title = format!(
            "One crash close up: {} is declared dead {} later, after {} of silence",
            lane.name,
            short_duration(verdict - crash),
            short_duration(verdict - last)
        );
        Some(self.chart("crash", title, vec![lane], window, crash))
    }

    /// A lane for each node, with only the opinions of these nodes and of the majority.
    pub(super) fn lanes_among_nodes(&self, window: TimeRange) -> Vec<Lane> {
        let mut lanes = Vec::new();
        for &node in &self.nodes {
            let mut distrust = self.distrust(node, window);
            distrust.retain(|one| one.observer.is_none_or(|other| self.nodes.contains(&other)));

            // The text of `why` says "declares dead" even of a single observer. To match it, such
            // an opinion is drawn as dead here, and not as a suspicion.
            let mut lane = self.lane_with(node, window, &distrust, Weight::DeadForObserver);
            // What is drawn as dead comes last, so that it covers the suspicions.
            lane.opinions.sort_by_key(|one| one.dead);
            lanes.push(lane);
        }
        lanes
    }

    /// The main chart, which is about the leaders or the first partition. If the run has more
    /// periods than that chart shows, its first crash and the whole run get charts, too.
    pub(super) fn blocks(&self) -> Vec<Block> {
        let main_chart = if self.scenario.topology_properties().elects_leader {
            Some(self.leaders_chart())
        } else {
            self.first_partition_chart()
        };

        let period_count =
            |lanes: &[Lane]| lanes.iter().map(|lane| lane.states.len() + lane.opinions.len()).sum();
        let shown_periods: usize = match main_chart.as_ref().map(|chart| &chart.drawing) {
            Some(Drawing::Lanes { lanes, .. }) => period_count(lanes),
            _ => 0,
        };
        let lanes_of_run = self.lanes(self.whole_run());
        if period_count(&lanes_of_run) <= shown_periods {
            return Vec::from_iter(main_chart.map(Block::Chart));
        }

        let charts = [main_chart, self.crash_close_up(), Some(self.whole_run_chart(lanes_of_run))];
        let note = format!(
            "A lane shows at most {MAX_OBSERVERS} observers. hbsim why explains a verdict, \
             and hbsim run --trace lists all events."
        );
        charts.into_iter().flatten().map(Block::Chart).chain([Block::Note(note)]).collect()
    }

    fn whole_run(&self) -> TimeRange {
        TimeRange { from: 0.0, until: self.end }
    }

    fn whole_run_chart(&self, lanes: Vec<Lane>) -> Chart {
        let lanes_with = |is: fn(&OpinionPeriod) -> bool| {
            lanes.iter().filter(|lane| lane.opinions.iter().any(is)).count()
        };
        let dead = lanes_with(|opinion| opinion.dead);
        let wrong = lanes_with(|opinion| opinion.dead && opinion.wrong);
        let title =
            format!("The cluster declares {dead} of these nodes dead, {wrong} of them while alive");
        self.chart("timeline", title, lanes, self.whole_run(), 0.0)
    }

    /// Who declares whom dead during the first partition.
    fn first_partition_chart(&self) -> Option<Chart> {
        let partition = self
            .faults_after_warmup()
            .find(|fault| fault.value.condition == NodeCondition::Partitioned)?
            .seconds();

        let window = self.around(partition);
        let mut lanes = self.lanes(window);
        for lane in &mut lanes {
            let is_cut_off =
                lane.states.iter().any(|state| state.condition == NodeCondition::Partitioned);
            lane.group =
                if is_cut_off { "the side that is cut off" } else { "the main side" }.to_owned();
        }
        lanes.sort_by(|one, other| one.group.cmp(&other.group));
        let title = self.verdicts_title(partition);
        Some(self.chart("partition", title, lanes, window, partition.from))
    }

    /// Says who declares whom dead in a period: `m0 declares n3 and n4 dead`.
    fn verdicts_title(&self, period: TimeRange) -> String {
        // Nodes that the same observers declare dead share a clause of the title.
        let mut subjects: BTreeMap<BTreeSet<String>, Vec<String>> = BTreeMap::new();
        for node in &self.nodes {
            let verdicts = self.verdicts(*node, period);
            let observers = BTreeSet::from_iter(verdicts.map(|one| self.observer_name(&one)));
            if !observers.is_empty() {
                subjects.entry(observers).or_default().push(self.scenario.node_name(*node));
            }
        }

        let names = |names: Vec<String>, many: &str| {
            if names.len() > MAX_NAMES {
                format!("{} {many}", names.len())
            } else {
                list_text(&names)
            }
        };
        let clause = |(observers, subjects): (BTreeSet<String>, Vec<String>)| {
            let verb = if observers.len() == 1 { "declares" } else { "declare" };
            let article = if self.majority.is_some() { "The " } else { "" };
            format!(
                "{article}{} {verb} {} dead",
                names(Vec::from_iter(observers), "observers"),
                names(subjects, "of these nodes")
            )
        };
        match subjects.len() {
            0 => "None of these nodes is declared dead".to_owned(),
            // A title has room for two clauses.
            1 | 2 => subjects.into_iter().map(clause).collect::<Vec<_>>().join("; "),
            _ => {
                format!("{} of these nodes are declared dead", subjects.values().flatten().count())
            }
        }
    }

    /// Who leads around the first fault if that brings a new leader, and otherwise in the whole
    /// run.
    fn leaders_chart(&self) -> Chart {
        if let Some(chart) = self.takeover_chart() {
            return chart;
        }
        let elections = counted(self.histories.leadership.len() as f64, "election");
        let title = format!("These nodes win {elections} in one run");
        self.chart_without_opinions(title, self.whole_run(), 0.0)
    }

    /// The time around the first crash or partition, or else the first other fault, if that hits
    /// the leader and another node takes over.
    fn takeover_chart(&self) -> Option<Chart> {
        let is_crash_or_partition = |fault: &&Lasting<NodeProblem>| {
            matches!(fault.value.condition, NodeCondition::Crashed | NodeCondition::Partitioned)
        };
        let fault = self
            .faults_after_warmup()
            .find(is_crash_or_partition)
            .or(self.faults_after_warmup().next())?;

        // A term is a period in which one node leads. The `value` of a term is that node.
        let terms = &self.histories.leadership;
        let leader = terms.iter().rfind(|term| term.from <= fault.from)?.value;
        if leader != fault.value.node {
            return None;
        }
        // The leader can win further elections before another node does.
        let new_term = terms.iter().find(|term| {
            term.value != leader && term.from > fault.from && term.from < fault.until
        })?;
        let old_term =
            terms.iter().rfind(|term| term.value == leader && term.from < new_term.from)?;

        let start = fault.from.seconds();
        let old_end = old_term.until.seconds();
        let new_start = new_term.from.seconds();

        let old = self.scenario.node_name(old_term.value);
        let new = self.scenario.node_name(new_term.value);
        let happens = match fault.value.condition {
            NodeCondition::Crashed => "crashes".to_owned(),
            other => format!("is {}", other.name()),
        };
        let mut title =
            format!("{new} takes over {} after {old} {happens}", short_duration(new_start - start));
        if old_end > new_start {
            title +=
                &format!(", but {old} leads for another {}", short_duration(old_end - new_start));
        }

        let window = self.around(TimeRange { from: start, until: old_end.max(new_start) });
        Some(self.chart_without_opinions(title, window, start))
    }

    fn chart_without_opinions(&self, title: String, window: TimeRange, origin: f64) -> Chart {
        let mut lanes = self.lanes(window);
        for lane in &mut lanes {
            lane.opinions.clear();
        }
        self.chart("leaders", title, lanes, window, origin)
    }

    fn faults_after_warmup(&self) -> impl Iterator<Item = &Lasting<NodeProblem>> {
        self.histories
            .problems
            .iter()
            .filter(|fault| fault.until > Time::ZERO + self.scenario.warmup)
    }

    /// A period with some time before and after it.
    fn around(&self, TimeRange { from, until }: TimeRange) -> TimeRange {
        let margin = (until - from) / 4.0;
        TimeRange { from: (from - margin).max(0.0), until: (until + margin).min(self.end) }
    }

    /// A chart of these lanes, with times since `origin`. It ends early if a lane would be too
    /// crowded.
    fn chart(
        &self,
        name: &str,
        title: String,
        mut lanes: Vec<Lane>,
        window: TimeRange,
        origin: f64,
    ) -> Chart {
        let from = window.from - origin;
        let mut until = window.until - origin;
        for lane in &mut lanes {
            lane.count_time_from(origin);

            // The periods are sorted, so the chart is complete up to the first that is left out.
            if let Some(state) = lane.states.get(MAX_PER_LANE) {
                until = until.min(state.from);
            }
            if let Some(opinion) = lane.opinions.get(MAX_PER_LANE) {
                until = until.min(opinion.from);
            }
            lane.states.truncate(MAX_PER_LANE);
            lane.opinions.truncate(MAX_PER_LANE);
        }

        let since = if origin > 0.0 { " since the fault" } else { "" };
        let mut label = format!("time{since} in run {}", self.run);
        let all = self.scenario.cluster().nodes();
        if lanes.len() < all as usize {
            label += &format!(" ({} of {} nodes)", lanes.len(), format_number(all.into()));
        }
        let summary = format!(
            "Each lane shows a node from {} to {}.",
            short_duration(from),
            short_duration(until)
        );
        Chart::new(name, title, summary, Drawing::Lanes { x: time_axis(label), lanes, from, until })
    }

    fn lanes(&self, window: TimeRange) -> Vec<Lane> {
        self.nodes.iter().map(|node| self.lane(*node, window)).collect()
    }

    /// A lane with the opinions of the first few observers, sorted by their start.
    fn lane(&self, node: NodeId, window: TimeRange) -> Lane {
        let mut distrust = self.distrust(node, window);
        let mut observers = BTreeSet::new();
        for one in &distrust {
            if observers.len() < MAX_OBSERVERS {
                observers.insert(one.observer);
            }
        }
        distrust.retain(|one| observers.contains(&one.observer));
        sort_by_number(&mut distrust, |one| one.period.from);
        self.lane_with(node, window, &distrust, Weight::Verdict)
    }

    /// A lane with these opinions. Those that weigh at least `drawn_as_dead` are drawn as dead.
    fn lane_with(
        &self,
        node: NodeId,
        window: TimeRange,
        distrust: &[Distrust],
        drawn_as_dead: Weight,
    ) -> Lane {
        // An opinion can begin before the window, so earlier faults matter, too.
        let mut absences = self.states(node, TimeRange { from: 0.0, ..window });
        absences.retain(is_absence);

        let opinions = distrust.iter().map(|one| OpinionPeriod {
            observer: self.observer_name(one),
            from: one.period.from,
            until: one.period.until,
            dead: one.weight >= drawn_as_dead,
            wrong: !is_gone_at(&absences, one.period.from),
        });
        Lane {
            name: self.scenario.node_name(node),
            states: self.states(node, window),
            opinions: opinions.collect(),
            ..Lane::default()
        }
    }

    /// The opinions of all observers of a node. Only verdicts count as dead.
    fn opinions(&self, node: NodeId, window: TimeRange) -> Vec<OpinionPeriod> {
        self.lane_with(node, window, &self.distrust(node, window), Weight::Verdict).opinions
    }

    fn observer_name(&self, distrust: &Distrust) -> String {
        distrust.observer.map_or(MAJORITY.to_owned(), |node| self.scenario.node_name(node))
    }

    /// The faults of a node, and its terms as the leader.
    fn states(&self, node: NodeId, window: TimeRange) -> Vec<ConditionPeriod> {
        let mut states = Vec::new();
        for fault in self.histories.problems.iter().filter(|fault| fault.value.node == node) {
            let TimeRange { from, until } = fault.seconds();
            let NodeProblem { condition, note, by_action, .. } = fault.value.clone();
            states.push(ConditionPeriod { from, until, condition, by_action, note });
        }
        for term in self.histories.leadership.iter().filter(|term| term.value == node) {
            let TimeRange { from, until } = term.seconds();
            states.push(ConditionPeriod {
                from,
                until,
                condition: NodeCondition::Leader,
                by_action: false,
                note: String::new(),
            });
        }

        states.retain(|state| state.from < window.until && state.until > window.from);
        sort_by_number(&mut states, |state| state.from);
        states
    }

    fn verdicts(&self, node: NodeId, window: TimeRange) -> impl Iterator<Item = Distrust> {
        self.distrust(node, window).into_iter().filter(|one| one.weight == Weight::Verdict)
    }

    /// The verdicts and opinions about a node that overlap the window, as the table at the top of
    /// this file describes them.
    fn distrust(&self, node: NodeId, window: TimeRange) -> Vec<Distrust> {
        let mut all = Vec::new();
        let mut add = |observer, period, weight| all.push(Distrust { observer, period, weight });

        if let Some(history) = &self.majority {
            for period in history.marked_down(node) {
                let from = period.start.seconds();
                let until = period.end.seconds().min(self.end);
                add(None, TimeRange { from, until }, Weight::Verdict);
            }
        }

        let opinions_are_verdicts = self.scenario.topology_properties().authority.counts_opinions()
            && self.majority.is_none();
        for verdict in &self.histories.verdicts {
            if verdict.value.subject == node && !opinions_are_verdicts {
                add(Some(verdict.value.observer), verdict.seconds(), Weight::Verdict);
            }
        }

        for change in self.histories.opinions.iter().filter(|one| one.value.pair.subject == node) {
            let weight = match change.value.opinion {
                Opinion::Dead if opinions_are_verdicts => Weight::Verdict,
                Opinion::Dead => Weight::DeadForObserver,
                _ => Weight::Suspected,
            };
            add(Some(change.value.pair.observer), change.seconds(), weight);
        }

        all.retain(|one| one.period.from < window.until && one.period.until > window.from);
        all
    }
}

fn is_absence(state: &ConditionPeriod) -> bool {
    matches!(state.condition, NodeCondition::Crashed | NodeCondition::Away)
}

/// Whether a node with these states is gone at the time of a verdict, so that the verdict is right.
/// A restart that the verdict itself has caused does not count.
fn is_gone_at(states: &[ConditionPeriod], verdict: f64) -> bool {
    states.iter().any(|state| {
        let is_caused_by_verdict = state.by_action && state.from == verdict;
        is_absence(state) && (state.from..state.until).contains(&verdict) && !is_caused_by_verdict
    })
}

/// The subject of the recorded heartbeats, and when the first of its observers counted them. These
/// are the last ones of the node that crashed first: [`shown_nodes::event_filter`] selects no more.
fn last_heartbeats(log: &RecordedEvents) -> Option<(NodeId, Vec<f64>)> {
    let heartbeats = log.events.iter().filter_map(|logged| match logged.event {
        Event::DeadlineSet { pair, .. } => Some((pair, logged.at.seconds())),
        _ => None,
    });
    let (first, _) = heartbeats.clone().next()?;
    Some((first.subject, heartbeats.filter(|(pair, _)| *pair == first).map(|(_, at)| at).collect()))
}
