//! Records a part of one run, so that a program such as the playground can animate it.
//!
//! [`Replay::new`] takes a finished run, and chooses the time and the nodes to show. The caller
//! repeats the run with [`Replay::event_filter`], and [`Replay::report`] turns the events into a
//! [`Recording`], which is written as JSON. Its times are in seconds.
//!
//! The recording has the faults and verdicts of all *listed* nodes. For a few *detailed* nodes, it
//! also has the heartbeats and the opinions of single observers.
//!
//! It has two sources: the recorded events, from which [`NodePeriods`] takes faults and opinions,
//! and the [`History`] of the run, which has the verdicts about all nodes.

mod selection;

use std::collections::BTreeMap;

use hbsim_base::units::{Time, TimeRange, counted, short_duration};
use hbsim_report::Report;
use hbsim_report::chart::{ConditionPeriod, OpinionPeriod};
use hbsim_sim::events::{Event, EventFilter, RecordedEvents, TimedEvent};
use hbsim_sim::model::{NodeId, NodeRole, Opinion, Pair, Routing, Watches};
use hbsim_sim::results::{DetectedBy, History, Load, Metric, RunRecord};
use hbsim_sim::scenario::Scenario;
use serde::Serialize;

use super::node_periods::{DeadFor, NodePeriods, Seconds, in_seconds};
use crate::answers::Summary;
use crate::answers::setup::capitalised;
use selection::{Fate, Selection, fate};

/// A run up to this length is shown as a whole.
const MAX_WHOLE_S: f64 = 300.0;
/// A run that is shown as a whole also has at most this many heartbeat intervals.
const MAX_WHOLE_INTERVALS: f64 = 2000.0;
/// Of a longer run, this many intervals before the first incident and after its verdict are shown.
const INTERVALS_BEFORE: f64 = 12.0;
const INTERVALS_AFTER: f64 = 90.0;
/// The backlogs are read this often. That is about one value for each position of the slider for
/// the time.
const BACKLOG_READINGS: u64 = 500;

/// A run, and the part of it that is shown.
pub(crate) struct Replay<'a> {
    scenario: &'a Scenario,
    record: RunRecord,
    selection: Selection,
}

#[derive(Serialize)]
struct Recording {
    seed: u64,
    digest: String,
    from: f64,
    until: f64,
    is_whole_run: bool,
    interval: f64,
    /// The results of the whole run, by the names of their columns.
    metrics: BTreeMap<&'static str, f64>,
    busiest_node: Option<String>,
    /// Whether each node keeps its partners, or talks to others each time.
    has_fixed_links: bool,
    clients: Option<Routing>,
    /// How many members the cluster has. Those of a very large one are not all listed.
    members: u32,
    nodes: Vec<Node>,
    /// The share of the messages that is recorded, besides those among the detailed nodes and their
    /// monitors.
    message_share: f64,
    messages: Vec<Message>,
    heartbeats: Vec<Heartbeat>,
    rumours: Vec<Rumour>,
    wrong_opinions: Vec<WrongOpinion>,
}

#[derive(Serialize)]
struct Node {
    name: String,
    role: NodeRole,
    #[serde(skip_serializing_if = "Option::is_none")]
    region: Option<String>,
    /// Whether its heartbeats, its backlog and the opinions about it are recorded.
    is_detailed: bool,
    states: Vec<ConditionPeriod>,
    verdicts: Vec<Verdict>,
    opinions: Vec<OpinionPeriod>,
    /// How long a new request waits in its backlog, at equal distances from the start to the end of
    /// the recording.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    waits: Vec<f64>,
}

/// A period in which the cluster has marked a node down.
#[derive(Serialize)]
struct Verdict {
    from: f64,
    until: f64,
    /// Whether it is a false positive.
    wrong: bool,
    /// Whether the majority against the node was only lost for a moment, so that this verdict
    /// continues the last one and is no further false positive.
    is_flicker: bool,
}

#[derive(Serialize)]
struct Message {
    from: String,
    to: String,
    kind: &'static str,
    sent: Time,
    /// When it is read, or lost.
    at: Time,
    is_lost: bool,
}

#[derive(Serialize)]
struct Heartbeat {
    observer: String,
    subject: String,
    at: Time,
    deadline: Time,
}

/// A node has told another that a third is dead.
#[derive(Serialize)]
struct Rumour {
    from: String,
    to: String,
    subject: String,
    at: Time,
}

/// A wrong opinion with its number for `why`.
#[derive(Serialize)]
struct WrongOpinion {
    number: usize,
    observer: String,
    subject: String,
    at: Time,
}

impl<'a> Replay<'a> {
    /// Chooses the nodes, and the time unless it is given.
    pub(crate) fn new(
        scenario: &'a Scenario,
        record: RunRecord,
        requested: Option<TimeRange<Seconds>>,
    ) -> Replay<'a> {
        let TimeRange { from, until } =
            requested.unwrap_or_else(|| around_first_incident(scenario, &record));
        let to_time = |seconds: Seconds| Time::from_nanos((seconds * 1e9).round() as u64);
        let window = TimeRange { from: to_time(from), until: to_time(until) };
        let selection = Selection::of(scenario, &record, window);
        Replay { scenario, record, selection }
    }

    /// Selects the events that the recording needs.
    pub(crate) fn event_filter(&self) -> EventFilter {
        self.selection.event_filter()
    }

    /// The results of the run in a sentence, and the recording as JSON.
    pub(crate) fn report(&self, log: &RecordedEvents, history: &History) -> Report {
        let scenario = self.scenario;
        let summary = Summary::of(scenario, std::slice::from_ref(&self.record));

        let mut window = self.selection.window;
        let periods = NodePeriods::new(scenario, log, &self.selection.listed, window);
        // If the log was full, the recording ends early.
        window.until = periods.end;

        let mut metrics = BTreeMap::new();
        for &metric in Metric::ALL {
            if let Some(value) = summary.estimates.value(metric)
                && value.is_finite()
            {
                metrics.insert(metric.name(), value);
            }
        }

        let mut recording = Recording {
            seed: scenario.seed,
            digest: summary.digest.to_string(),
            from: window.from.seconds(),
            until: window.until.seconds(),
            is_whole_run: window.until - window.from >= scenario.duration,
            interval: scenario.heartbeat_timing().interval.seconds(),
            metrics,
            busiest_node: self.record.traffic.busiest_node.map(|node| scenario.node_name(node)),
            has_fixed_links: !matches!(
                scenario.topology_properties().watches,
                Watches::AllMembers | Watches::Nobody
            ),
            clients: scenario.clients.map(|clients| clients.routing()),
            members: scenario.cluster().members,
            nodes: self.nodes(&periods, history, window),
            message_share: self.selection.message_share,
            messages: Vec::new(),
            heartbeats: Vec::new(),
            rumours: Vec::new(),
            wrong_opinions: self.wrong_opinions(window),
        };
        for event in &log.events {
            recording.add(event, scenario);
        }

        Report {
            title: scenario.name.clone(),
            answer: results_text(&summary, &self.record),
            ..Report::default()
        }
        .with_object(&recording)
    }

    fn nodes(
        &self,
        periods: &NodePeriods<'_>,
        history: &History,
        window: TimeRange<Time>,
    ) -> Vec<Node> {
        let scenario = self.scenario;
        let Selection { listed, detailed, .. } = &self.selection;
        let window_s = in_seconds(window.from, window.until);
        let mut waits = self.waits(history, window);
        let stand_ins = stand_ins(history);

        let mut nodes = Vec::new();
        for &node in listed {
            let states = periods.states(node, window_s);
            let is_detailed = detailed.contains(&node);
            let followed = *stand_ins.get(&node).unwrap_or(&node);
            nodes.push(Node {
                name: scenario.node_name(node),
                role: scenario.cluster().role(node),
                region: scenario.group_of(node).map(str::to_owned),
                is_detailed,
                verdicts: verdicts(history, followed, window_s),
                states,
                opinions: if is_detailed {
                    periods.opinions(node, window_s, DeadFor::Cluster)
                } else {
                    Vec::new()
                },
                waits: waits.remove(&node).unwrap_or_default(),
            });
        }
        nodes
    }

    /// The waits in the backlogs of the detailed members, if there are backlogs.
    fn waits(&self, history: &History, window: TimeRange<Time>) -> BTreeMap<NodeId, Vec<f64>> {
        let mut waits: BTreeMap<NodeId, Vec<f64>> = BTreeMap::new();
        if self.scenario.clients.is_none_or(|clients| clients.backlog.is_none()) {
            return waits;
        }

        let mut backlogs = self.scenario.empty_backlogs();
        let members =
            self.selection.detailed.iter().filter(|node| self.scenario.cluster().is_member(**node));
        for reading in 0..=BACKLOG_READINGS {
            let share = reading as f64 / BACKLOG_READINGS as f64;
            let time = window.from + (window.until - window.from).scaled(share);
            for node in members.clone() {
                waits.entry(*node).or_default().push(backlogs.work(history, *node, time).waiting);
            }
        }
        waits
    }

    fn wrong_opinions(&self, window: TimeRange<Time>) -> Vec<WrongOpinion> {
        let mut shown = Vec::new();
        for (number, opinion) in (1..).zip(&self.record.outcome.wrong_opinions) {
            let Pair { observer, subject } = opinion.pair;
            let at = opinion.start;
            if self.selection.detailed.contains(&subject)
                && (window.from..window.until).contains(&at)
            {
                let observer = self.scenario.node_name(observer);
                let subject = self.scenario.node_name(subject);
                shown.push(WrongOpinion { number, observer, subject, at });
            }
        }
        shown
    }
}

/// A large cluster may only follow a sample of its nodes, each of which stands in for a group. This
/// maps the other nodes of each group to that node. As in the metrics, they get its verdicts.
fn stand_ins(history: &History) -> BTreeMap<NodeId, NodeId> {
    let mut stand_ins = BTreeMap::new();
    for (followed, _) in history.nodes() {
        let others = history.followed.group_of(followed).filter(|member| *member != followed);
        stand_ins.extend(others.map(|member| (member, followed)));
    }
    stand_ins
}

/// When a node is marked down within a window.
fn verdicts(history: &History, node: NodeId, window_s: TimeRange<Seconds>) -> Vec<Verdict> {
    let mut verdicts = Vec::new();
    for period in history.marked_down(node) {
        let from = period.start.seconds().max(window_s.from);
        let until = period.end.seconds().min(window_s.until);
        if from < until {
            let is_flicker = history.flickers.contains(&(node, period.start));
            let wrong = history.wrong_verdicts.contains(&(node, period.start));
            verdicts.push(Verdict { from, until, wrong, is_flicker });
        }
    }
    verdicts
}

impl Recording {
    /// Adds a message, a heartbeat or a rumour. Other events are part of the periods of the nodes.
    fn add(&mut self, logged: &TimedEvent, scenario: &Scenario) {
        let at = logged.at;
        let name = |node| scenario.node_name(node);
        match logged.event {
            Event::Message { message, step, .. } => {
                let Some(fate) = fate(step) else { return };
                self.messages.push(Message {
                    from: name(message.from),
                    to: name(message.to),
                    kind: message.kind,
                    sent: message.sent,
                    at,
                    is_lost: fate == Fate::Lost,
                });
            }
            Event::DeadlineSet { pair, silence } => {
                self.heartbeats.push(Heartbeat {
                    observer: name(pair.observer),
                    subject: name(pair.subject),
                    at,
                    deadline: silence.deadline,
                });
            }
            Event::OpinionChanged(change) if change.opinion == Opinion::Dead => {
                let Some(from) = change.reported_by else { return };
                self.rumours.push(Rumour {
                    from: name(from),
                    to: name(change.pair.observer),
                    subject: name(change.pair.subject),
                    at,
                });
            }
            _ => (),
        }
    }
}

/// A short run as a whole. Otherwise, the time around the first crash, or else the first wrong
/// opinion.
fn around_first_incident(
    scenario: &Scenario,
    RunRecord { outcome, .. }: &RunRecord,
) -> TimeRange<Seconds> {
    let duration = scenario.duration.seconds();
    let interval = scenario.heartbeat_timing().interval.seconds();
    if duration <= MAX_WHOLE_S.min(MAX_WHOLE_INTERVALS * interval) {
        return TimeRange { from: 0.0, until: duration };
    }

    let (start, verdict) = if let Some(crash) = outcome.crashes.first() {
        (crash.at, crash.declared.unwrap_or(crash.at))
    } else if let Some(wrong) = outcome.wrong_opinions.first() {
        (wrong.last_heartbeat.unwrap_or(wrong.start), wrong.start)
    } else {
        (Time::ZERO, Time::ZERO)
    };
    TimeRange {
        from: (start.seconds() - INTERVALS_BEFORE * interval).max(0.0).floor(),
        until: (verdict.seconds() + INTERVALS_AFTER * interval).ceil().min(duration),
    }
}

/// The results of one run: `Detection after 1.9 s, 3 false positives.`
fn results_text(Summary { estimates, .. }: &Summary, record: &RunRecord) -> String {
    let count = |metric, noun: &str| {
        let total = estimates.total(metric);
        (total > 0.0).then(|| counted(total.round(), noun))
    };
    // `is_normal` leaves out times that are zero or infinite.
    let time_text =
        |metric| estimates.value(metric).filter(|seconds| seconds.is_normal()).map(short_duration);

    let average = if estimates.total(Metric::Detected) > 1.0 { " on average" } else { "" };
    let detection = time_text(Metric::DetectedMean);
    let too_short = DetectedBy::Authority.too_short(std::slice::from_ref(record)).len() as f64;
    let parts = [
        detection.map(|time| format!("detection after {time}{average}")),
        count(Metric::Undetected, "crash").map(|crashes| format!("{crashes} not detected")),
        (too_short > 0.0).then(|| format!("{} too short to notice", counted(too_short, "crash"))),
        count(Metric::FalsePositives, "false positive").or(Some("no false positives".to_owned())),
        time_text(Metric::SplitBrain).map(|time| format!("split brain for {time}")),
        time_text(Metric::TwoLeaders).map(|time| format!("two leaders for {time}")),
        count(Metric::FailedRequests, "failed request"),
        count(Metric::ConflictingWrites, "conflicting write"),
    ];
    let text = parts.into_iter().flatten().collect::<Vec<_>>().join(", ");
    capitalised(&text) + "."
}
