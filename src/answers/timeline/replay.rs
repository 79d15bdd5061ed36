//! All that is needed to draw each moment of a part of a run. Times are in seconds.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::Serialize;

use super::{NodeHistories, Timeline, shown_nodes};
use crate::answers::Summary;
use crate::answers::formats::Report;
use crate::answers::formats::chart::{ConditionPeriod, OpinionPeriod};
use crate::base::units::numbers::{counted, short_duration};
use crate::base::units::range::TimeRange;
use crate::base::units::time::Time;
use crate::engine::event_log::{Event, EventFilter, MessageStep, RecordedEvents, TimedEvent};
use crate::engine::protocol::Opinion;
use crate::engine::protocol::cluster::NodeId;
use crate::model::metrics::{Metric, RunRecord};
use crate::model::scenario::Scenario;

/// Up to this number of nodes, all are recorded in detail.
const MAX_DETAILED: u32 = 13;
/// Up to this number of nodes, the faults of all are listed.
const MAX_LISTED: u32 = 1024;
/// A run up to this length is shown as a whole.
const MAX_WHOLE_S: f64 = 300.0;
/// With short intervals, that length is less.
const MAX_WHOLE_INTERVALS: f64 = 2000.0;
const MAX_EVENTS: usize = 100_000;

/// A run, and the part of it that is shown.
pub(crate) struct Replay<'a> {
    scenario: &'a Scenario,
    record: RunRecord,
    /// The nodes whose messages are recorded, and the opinions about them.
    detailed: Vec<NodeId>,
    window: TimeRange<Time>,
}

#[derive(Serialize)]
struct Recording {
    seed: u64,
    digest: String,
    from: f64,
    until: f64,
    is_whole_run: bool,
    interval: f64,
    /// These two are the results of the whole run.
    detection: Option<f64>,
    false_positives: f64,
    nodes: Vec<Node>,
    messages: Vec<Message>,
    heartbeats: Vec<Heartbeat>,
    rumours: Vec<Rumour>,
    wrong_opinions: Vec<WrongOpinion>,
}

#[derive(Serialize)]
struct Node {
    name: String,
    is_member: bool,
    /// Whether its messages and the opinions about it are recorded.
    is_detailed: bool,
    states: Vec<ConditionPeriod>,
    opinions: Vec<OpinionPeriod>,
}

#[derive(Serialize)]
struct Message {
    from: String,
    to: String,
    sent: Time,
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
    pub(crate) fn new(scenario: &'a Scenario, record: RunRecord, window: Option<TimeRange>) -> Replay<'a> {
        let detailed = match scenario.cluster().nodes() {
            all @ ..=MAX_DETAILED => (0..all).map(NodeId).collect(),
            _ => shown_nodes::choose(scenario, record.number, &record.outcome),
        };
        let TimeRange { from, until } = window.unwrap_or_else(|| around_first_incident(scenario, &record));
        let [from, until] = [from, until].map(|seconds| Time::from_nanos((seconds * 1e9).round() as u64));
        Replay { scenario, record, detailed, window: TimeRange { from, until } }
    }

    /// Selects all faults and roles, the opinions about the detailed nodes, and the messages among them.
    pub(crate) fn event_filter(&self) -> EventFilter {
        let detailed = self.detailed.clone();
        let selects = move |event: &Event| match event {
            Event::Message { step, .. } if fate(*step).is_none() => false,
            Event::Message { .. } | Event::DeadlineSet { .. } => {
                event.nodes().all(|(_, node)| detailed.contains(&node))
            }
            Event::ActionDelayed(_) | Event::HeartbeatReceived { .. } => false,
            _ => event.subject().is_none_or(|subject| detailed.contains(&subject)),
        };
        let TimeRange { from, until } = self.window;
        EventFilter { from, until, max_events: MAX_EVENTS, selects: Arc::new(selects) }
    }

    /// The results of the run in a sentence, and the recording as JSON.
    pub(crate) fn report(&self, log: &RecordedEvents) -> Report {
        let scenario = self.scenario;
        let summary = Summary::of(scenario, std::slice::from_ref(&self.record));
        let until = log.events.last().filter(|_| log.omitted > 0).map_or(self.window.until, |last| last.at);
        let window = TimeRange { from: self.window.from, until };
        let listed: BTreeSet<NodeId> = match scenario.cluster().nodes() {
            all @ ..=MAX_LISTED => (0..all).map(NodeId).collect(),
            _ => self.detailed.iter().copied().collect(),
        };
        let histories = NodeHistories::of(scenario, log, &listed, window);
        let (run, nodes) = (self.record.number, Vec::from_iter(listed));
        let timeline = Timeline { scenario, run, nodes, histories, end: until.seconds(), crash: None };
        let seconds = TimeRange { from: window.from.seconds(), until: until.seconds() };
        let node = |node: &NodeId| Node {
            name: scenario.node_name(*node),
            is_member: scenario.cluster().is_member(*node),
            is_detailed: self.detailed.contains(node),
            states: timeline.states(*node, seconds),
            opinions: timeline.opinions(*node, seconds).collect(),
        };
        let mut recording = Recording {
            seed: scenario.seed,
            digest: summary.digest.to_string(),
            from: seconds.from,
            until: seconds.until,
            is_whole_run: until.seconds() - seconds.from >= scenario.duration.seconds(),
            interval: scenario.heartbeat_timing().interval.seconds(),
            detection: summary.estimates.value(Metric::DetectedMean),
            false_positives: summary.estimates.total(Metric::FalsePositives),
            nodes: timeline.nodes.iter().map(node).collect(),
            messages: Vec::new(),
            heartbeats: Vec::new(),
            rumours: Vec::new(),
            wrong_opinions: self.wrong_opinions(window),
        };
        log.events.iter().for_each(|event| recording.add(event, scenario));
        Report { title: scenario.name.clone(), answer: results_text(&summary), ..Report::default() }
            .with_object(&recording)
    }

    fn wrong_opinions(&self, window: TimeRange<Time>) -> Vec<WrongOpinion> {
        let all = self.record.outcome.wrong_opinions.iter().zip(1..);
        all.filter(|(wrong, _)| self.detailed.contains(&wrong.pair.subject))
            .filter(|(wrong, _)| (window.from..window.until).contains(&wrong.start))
            .map(|(wrong, number)| WrongOpinion {
                number,
                observer: self.scenario.node_name(wrong.pair.observer),
                subject: self.scenario.node_name(wrong.pair.subject),
                at: wrong.start,
            })
            .collect()
    }
}

impl Recording {
    /// Adds an event that takes no time.
    fn add(&mut self, TimedEvent { at, event }: &TimedEvent, scenario: &Scenario) {
        let (at, name) = (*at, |node| scenario.node_name(node));
        match *event {
            Event::Message { message, step } => self.messages.extend(fate(step).map(|fate| Message {
                from: name(message.from),
                to: name(message.to),
                sent: message.sent,
                is_lost: fate == Fate::Lost,
            })),
            Event::DeadlineSet { pair, silence } => {
                let (observer, subject) = (name(pair.observer), name(pair.subject));
                self.heartbeats.push(Heartbeat { observer, subject, at, deadline: silence.deadline });
            }
            Event::OpinionChanged(change) if change.opinion == Opinion::Dead => {
                let (to, subject) = (name(change.pair.observer), name(change.pair.subject));
                self.rumours.extend(change.reported_by.map(|from| Rumour {
                    from: name(from),
                    to,
                    subject,
                    at,
                }));
            }
            _ => (),
        }
    }
}

#[derive(PartialEq)]
enum Fate {
    Lost,
    Delivered,
}

/// What the network has done with a message, if this step shows it.
fn fate(step: MessageStep) -> Option<Fate> {
    use MessageStep::*;
    match step {
        Lost | Blocked | AttemptLost | AttemptBlocked => Some(Fate::Lost),
        Received | ReceiverDown => Some(Fate::Delivered),
        _ => None,
    }
}

/// A short run as a whole. Otherwise, the time around the first crash, or else the first wrong opinion.
fn around_first_incident(scenario: &Scenario, RunRecord { outcome, .. }: &RunRecord) -> TimeRange {
    let (duration, interval) = (scenario.duration.seconds(), scenario.heartbeat_timing().interval.seconds());
    if duration <= MAX_WHOLE_S.min(MAX_WHOLE_INTERVALS * interval) {
        return TimeRange { from: 0.0, until: duration };
    }
    let crash = outcome.crashes.first().map(|crash| (crash.at, crash.declared.unwrap_or(crash.at)));
    let wrong = outcome.wrong_opinions.first();
    let wrong = wrong.map(|wrong| (wrong.last_heartbeat.unwrap_or(wrong.start), wrong.start));
    let (start, verdict) =
        crash.or(wrong).map_or((0.0, 0.0), |(start, verdict)| (start.seconds(), verdict.seconds()));
    let from = (start - 12.0 * interval).max(0.0).floor();
    TimeRange { from, until: (verdict + 90.0 * interval).ceil().min(duration) }
}

/// The results of one run: `Detection after 1.9 s, 3 false positives.`
fn results_text(Summary { estimates, .. }: &Summary) -> String {
    let count = |metric, noun: &str| {
        Some(estimates.total(metric)).filter(|n| *n > 0.0).map(|n| counted(n.round(), noun))
    };
    let time = |metric| estimates.value(metric).filter(|seconds| seconds.is_normal()).map(short_duration);
    let average = if estimates.total(Metric::Detected) > 1.0 { " on average" } else { "" };
    let (detection, by_all) = (time(Metric::DetectedMean), time(Metric::DetectionAllMean));
    let by_all = by_all.filter(|by_all| Some(by_all) != detection.as_ref());
    let parts = [
        detection.map(|time| format!("detection after {time}{average}")),
        by_all.map(|time| format!("by all observers after {time}")),
        count(Metric::Undetected, "crash").map(|crashes| format!("{crashes} not detected")),
        count(Metric::FalsePositives, "false positive").or(Some("no false positives".to_owned())),
        time(Metric::SplitBrain).map(|time| format!("split brain for {time}")),
        time(Metric::TwoLeaders).map(|time| format!("two leaders for {time}")),
        count(Metric::FailedRequests, "failed request"),
        count(Metric::ConflictingWrites, "conflicting write"),
    ];
    let text = parts.into_iter().flatten().collect::<Vec<_>>().join(", ");
    format!("{}{}.", text[..1].to_uppercase(), &text[1..])
}
