//! Charts of one run: the faults of its nodes, who declared them dead, and who led.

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

/// It takes the place of an observer where most nodes must agree.
const MAJORITY: &str = "majority";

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
    crash: Option<(NodeId, Vec<f64>)>,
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
        let end = log
            .events
            .last()
            .filter(|_| log.omitted > 0)
            .map_or(Time::ZERO + scenario.duration, |last| last.at);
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
            majority: history.filter(|_| is_by_majority),
            end: end.since_start().seconds(),
            crash: last_heartbeats(log),
        }
    }

    /// The first crash: the last heartbeats of the node, its silence, and the verdict.
    fn crash_close_up(&self) -> Option<Chart> {
        let (node, heartbeats) = self.crash.as_ref()?;
        let (first, last) = (*heartbeats.first()?, *heartbeats.last()?);
        let later = TimeRange { from: last, until: self.end };
        let crash = self
            .states(*node, later)
            .into_iter()
            .find(|state| state.condition == NodeCondition::Crashed)?
            .from;
        let verdicts =
            self.opinions(*node, later).filter(|opinion| opinion.dead && opinion.from >= crash);
        let verdict = verdicts.map(|opinion| opinion.from).reduce(f64::min)?;
        let window = TimeRange { from: first, until: verdict };
        let margin = (verdict - first) / 10.0;
        let window =
            TimeRange { from: window.from - margin, until: (window.until + margin).min(self.end) };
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
        let mut lanes = self.lanes(window);
        let names = Vec::from_iter(lanes.iter().map(|lane| lane.name.clone()));
        for (lane, node) in lanes.iter_mut().zip(&self.nodes) {
            lane.opinions = self.opinions(*node, window).collect();
            lane.opinions.retain(|one| one.observer == MAJORITY || names.contains(&one.observer));
            // The text beside it also says "declares dead" of the opinion of a single observer.
            for opinion in &mut lane.opinions {
                opinion.dead |= self.histories.opinions.iter().any(|one| {
                    one.value.opinion == Opinion::Dead && one.from.seconds() == opinion.from
                });
            }
            // A verdict covers the suspicion of the same observer.
            lane.opinions.sort_by_key(|one| one.dead);
        }
        lanes
    }

    /// The charts of the leaders or the first partition, of a crash, and of the whole run if more
    /// has happened in it.
    pub(super) fn blocks(&self) -> Vec<Block> {
        let close_up = if self.scenario.topology_properties().elects_leader {
            Some(self.leaders())
        } else {
            self.first_partition()
        };

        let window = TimeRange { from: 0.0, until: self.end };
        let lanes = self.lanes(window);
        let periods =
            |lanes: &[Lane]| lanes.iter().map(|lane| lane.states.len() + lane.opinions.len()).sum();
        let shown: usize = match close_up.as_ref().map(|chart| &chart.drawing) {
            Some(Drawing::Lanes { lanes, .. }) => periods(lanes),
            _ => 0,
        };
        if periods(&lanes) <= shown {
            return Vec::from_iter(close_up.map(Block::Chart));
        }
        let count = |is: fn(&OpinionPeriod) -> bool| {
            lanes.iter().filter(|lane| lane.opinions.iter().any(is)).count()
        };
        let (dead, wrong) =
            (count(|opinion| opinion.dead), count(|opinion| opinion.dead && opinion.wrong));
        let title =
            format!("The cluster declares {dead} of these nodes dead, {wrong} of them while alive");
        let note = format!(
            "A lane shows at most {MAX_OBSERVERS} observers. hbsim why explains a verdict, \
             and hbsim run --trace lists all events."
        );
        let charts = close_up
            .into_iter()
            .chain(self.crash_close_up())
            .chain([self.chart("timeline", title, lanes, window, 0.0)]);
        charts.map(Block::Chart).chain([Block::Note(note)]).collect()
    }

    /// Who declares whom dead during the first partition.
    fn first_partition(&self) -> Option<Chart> {
        let is_partition = |fault: &&Lasting<NodeProblem>| {
            fault.value.condition == NodeCondition::Partitioned
                && fault.until > Time::ZERO + self.scenario.warmup
        };
        let partition = self.histories.problems.iter().find(is_partition)?.seconds();

        // Subjects with the same accusers share a clause of the title.
        let mut subjects: BTreeMap<BTreeSet<String>, Vec<String>> = BTreeMap::new();
        for node in &self.nodes {
            let verdicts = self.opinions(*node, partition).filter(|opinion| opinion.dead);
            let observers: BTreeSet<String> = verdicts.map(|opinion| opinion.observer).collect();
            if !observers.is_empty() {
                subjects.entry(observers).or_default().push(self.scenario.node_name(*node));
            }
        }

        let names = |names: Vec<String>, many: &str| {
            if names.len() > 4 { format!("{} {many}", names.len()) } else { list_text(&names) }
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
        let title = match subjects.len() {
            0 => "None of these nodes is declared dead".to_owned(),
            1 | 2 => subjects.into_iter().map(clause).collect::<Vec<_>>().join("; "),
            _ => {
                format!("{} of these nodes are declared dead", subjects.values().flatten().count())
            }
        };

        let window = self.around(partition);
        let mut lanes = self.lanes(window);
        for lane in &mut lanes {
            let is_cut_off =
                lane.states.iter().any(|state| state.condition == NodeCondition::Partitioned);
            lane.group =
                if is_cut_off { "the side that is cut off" } else { "the main side" }.to_owned();
        }
        lanes.sort_by(|one, other| one.group.cmp(&other.group));
        Some(self.chart("partition", title, lanes, window, partition.from))
    }

    /// Who leads around the first fault if that brings a new leader, and otherwise in the whole
    /// run.
    fn leaders(&self) -> Chart {
        let terms = &self.histories.leadership;
        let takeover = self.first_fault().and_then(|fault| {
            let old = terms
                .iter()
                .rfind(|term| term.from <= fault.from)
                .filter(|term| term.value == fault.value.node)?;
            let new =
                terms.iter().find(|term| term.from > fault.from && term.from < fault.until)?;
            Some((fault, old, new))
        });

        // A fault that has moved the leadership is the story. Without one, the chart shows the
        // whole run.
        let (title, window) = match takeover {
            Some((fault, old, new)) => {
                let [start, old_end, new_start] =
                    [fault.from, old.until, new.from].map(Time::seconds);
                let [old, new] = [old, new].map(|term| self.scenario.node_name(term.value));
                let happens = match fault.value.condition {
                    NodeCondition::Crashed => "crashes".to_owned(),
                    other => format!("is {}", other.name()),
                };
                let mut title = format!(
                    "{new} takes over {} after {old} {happens}",
                    short_duration(new_start - start)
                );
                if old_end > new_start {
                    title += &format!(
                        ", but {old} leads for another {}",
                        short_duration(old_end - new_start)
                    );
                }
                (title, self.around(TimeRange { from: start, until: old_end.max(new_start) }))
            }
            None => (
                format!("These nodes win {} in one run", counted(terms.len() as f64, "election")),
                TimeRange { from: 0.0, until: self.end },
            ),
        };

        let lanes =
            self.lanes(window).into_iter().map(|lane| Lane { opinions: Vec::new(), ..lane });
        self.chart(
            "leaders",
            title,
            lanes.collect(),
            window,
            takeover.map_or(0.0, |(fault, ..)| fault.from.seconds()),
        )
    }

    /// The first crash or partition, or else the first other fault.
    fn first_fault(&self) -> Option<&Lasting<NodeProblem>> {
        let faults = self
            .histories
            .problems
            .iter()
            .filter(|fault| fault.until > Time::ZERO + self.scenario.warmup);
        faults.min_by_key(|fault| {
            !matches!(fault.value.condition, NodeCondition::Crashed | NodeCondition::Partitioned)
        })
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
        let (from, mut until) = (window.from - origin, window.until - origin);
        for lane in &mut lanes {
            lane.count_time_from(origin);

            let states =
                lane.states.drain(MAX_PER_LANE.min(lane.states.len())..).map(|state| state.from);
            let opinions = lane
                .opinions
                .drain(MAX_PER_LANE.min(lane.opinions.len())..)
                .map(|opinion| opinion.from);
            until = states.chain(opinions).fold(until, f64::min);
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

    fn lane(&self, node: NodeId, window: TimeRange) -> Lane {
        let mut opinions: Vec<OpinionPeriod> = self.opinions(node, window).collect();
        let mut observers = BTreeSet::new();
        opinions.retain(|opinion| {
            observers.contains(&opinion.observer)
                || (observers.len() < MAX_OBSERVERS && observers.insert(opinion.observer.clone()))
        });
        sort_by_number(&mut opinions, |opinion| opinion.from);
        let (name, states) = (self.scenario.node_name(node), self.states(node, window));
        Lane { name, states, opinions, ..Lane::default() }
    }

    /// The faults of a node, and its terms as the leader.
    fn states(&self, node: NodeId, window: TimeRange) -> Vec<ConditionPeriod> {
        let period = |TimeRange { from, until }: TimeRange, problem: &NodeProblem| {
            let NodeProblem { condition, note, by_action, .. } = problem.clone();
            ConditionPeriod { from, until, condition, by_action, note }
        };
        let faults = self.histories.problems.iter().filter(|fault| fault.value.node == node);
        let faults = faults.map(|fault| period(fault.seconds(), &fault.value));
        let leads = NodeProblem {
            node,
            condition: NodeCondition::Leader,
            note: String::new(),
            by_action: false,
        };
        let terms = self.histories.leadership.iter().filter(|term| term.value == node);
        let terms = terms.map(|term| period(term.seconds(), &leads));
        let mut states: Vec<_> = faults
            .chain(terms)
            .filter(|state| state.from < window.until && state.until > window.from)
            .collect();
        sort_by_number(&mut states, |state| state.from);
        states
    }

    /// What observers think of a node. Where a protocol or the majority decides, the opinion of one
    /// observer is only a suspicion.
    fn opinions(&self, node: NodeId, window: TimeRange) -> impl Iterator<Item = OpinionPeriod> {
        let NodeHistories { problems, opinions, verdicts, .. } = &self.histories;
        let each_decides = self.scenario.topology_properties().authority.counts_opinions()
            && self.majority.is_none();
        let crashes = problems.iter().filter(|fault| {
            fault.value.node == node
                && matches!(fault.value.condition, NodeCondition::Crashed | NodeCondition::Away)
        });
        let crashes: Vec<_> =
            crashes.map(|crash| (crash.seconds(), crash.value.by_action)).collect();
        let verdicts = verdicts
            .iter()
            .filter(move |_| !each_decides)
            .map(|range| (range.value, range.seconds(), true));
        let opinions = opinions.iter().map(move |range| {
            (
                range.value.pair,
                range.seconds(),
                each_decides && range.value.opinion == Opinion::Dead,
            )
        });
        let of_observers = verdicts
            .chain(opinions)
            .filter(move |(pair, ..)| pair.subject == node)
            .map(|(pair, period, dead)| (self.scenario.node_name(pair.observer), period, dead));
        let mut of_majority = Vec::new();
        if let Some(history) = &self.majority {
            for period in history.marked_down(node) {
                let (from, until) = (period.start.seconds(), period.end.seconds().min(self.end));
                of_majority.push((MAJORITY.to_owned(), TimeRange { from, until }, true));
            }
        }

        let shown = of_majority
            .into_iter()
            .chain(of_observers)
            .filter(move |(_, period, _)| period.from < window.until && period.until > window.from);
        shown.map(move |(observer, TimeRange { from, until }, dead)| {
            let wrong =
                !crashes.iter().any(|(crash, by_action)| justifies(*crash, *by_action, from));
            OpinionPeriod { observer, from, until, dead, wrong }
        })
    }
}

/// Whether a time in which a node is gone makes a verdict right. A restart that the verdict itself
/// has caused does not.
fn justifies(gone: TimeRange, by_action: bool, verdict: f64) -> bool {
    (gone.from..gone.until).contains(&verdict) && !(by_action && gone.from == verdict)
}

/// The subject of the recorded heartbeats, and when the first of its observers counted them.
fn last_heartbeats(log: &RecordedEvents) -> Option<(NodeId, Vec<f64>)> {
    let heartbeats = log.events.iter().filter_map(|logged| match logged.event {
        Event::DeadlineSet { pair, .. } => Some((pair, logged.at.seconds())),
        _ => None,
    });
    let (first, _) = heartbeats.clone().next()?;
    Some((first.subject, heartbeats.filter(|(pair, _)| *pair == first).map(|(_, at)| at).collect()))
}
