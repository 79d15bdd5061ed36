//! Writes a trace for Perfetto in Chrome's trace event format. Each node is a process with tracks for its messages, its
//! problems, and the opinions about it.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use serde_json::{Value, json};

use super::{Metadata, Trace};
use crate::answers::timeline::{Lasting, NodeHistories, NodeProblem};
use crate::base::units::range::TimeRange;
use crate::base::units::time::{Span, Time};
use crate::engine::event_log::{Event, MessageInfo, MessageStep, OpinionChange};
use crate::engine::protocol::Opinion;
use crate::engine::protocol::cluster::{NodeId, NodeRole, Pair};

/// The whole file.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct TraceFile<'a> {
    display_time_unit: &'static str,
    other_data: Metadata<'a>,
    trace_events: Vec<TraceEvent>,
}

/// An event in Chrome's format. Times are in microseconds.
#[derive(Clone, Debug, Default, Serialize)]
struct TraceEvent {
    #[serde(rename = "ph")]
    phase: &'static str,
    #[serde(rename = "ts")]
    at: f64,
    #[serde(rename = "pid")]
    process: u32,
    #[serde(rename = "tid")]
    thread: u32,
    name: String,
    #[serde(rename = "dur", skip_serializing_if = "Option::is_none")]
    duration: Option<f64>,
    #[serde(rename = "cat", skip_serializing_if = "Option::is_none")]
    category: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<u64>,
    #[serde(rename = "bp", skip_serializing_if = "Option::is_none")]
    binding_point: Option<&'static str>,
    #[serde(rename = "s", skip_serializing_if = "Option::is_none")]
    scope: Option<&'static str>,
    #[serde(rename = "args", skip_serializing_if = "Value::is_null")]
    arguments: Value,
}

impl Trace<'_> {
    /// The trace in Chrome's trace event format.
    pub(crate) fn to_perfetto(&self) -> serde_json::Result<String> {
        let nodes: BTreeSet<NodeId> =
            self.event_log.all().flat_map(|logged| logged.event.nodes()).map(|(_, node)| node).collect();
        let mut writer = TraceWriter { trace: self, events: Vec::new(), last_id: 0 };
        writer.add_process_names(&nodes);
        writer.add_messages();
        writer.add_histories(&nodes);
        writer.add_cluster_decisions();
        writer.events.sort_by_key(|(at, order, _)| (*at, *order));
        let trace_events = writer.events.into_iter().map(|(_, _, event)| event).collect();
        let file = TraceFile { display_time_unit: "ms", other_data: self.metadata(), trace_events };
        Ok(serde_json::to_string(&file)? + "\n")
    }
}

/// The order of events at the same time. Perfetto needs a slice before the arrows that are bound to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum EventOrder {
    ProcessName,
    RangeEnd,
    RangeStart,
    Slice,
    Instant,
    ArrowStart,
    ArrowEnd,
}

/// The length of a slice. Handling a message takes no time in the simulation, but a slice needs a length to be visible.
const SLICE_LENGTH: Span = Span::from_nanos(100_000);

/// The maximum number of messages listed in a slice.
const MAX_MESSAGES_PER_SLICE: usize = 20;

/// Collects the events of a trace.
struct TraceWriter<'s, 'a> {
    trace: &'s Trace<'a>,
    events: Vec<(Time, EventOrder, TraceEvent)>,
    /// The last identifier of an arrow or a range.
    last_id: u64,
}

impl TraceWriter<'_, '_> {
    /// Adds an event of a node.
    fn add(&mut self, at: Time, order: EventOrder, node: NodeId, event: TraceEvent) {
        // Processes are numbered from 1, because some viewers treat 0 specially.
        let event = TraceEvent { at: micros(at.since_start()), process: node.0 + 1, thread: 1, ..event };
        self.events.push((at, order, event));
    }

    fn add_process_names(&mut self, nodes: &BTreeSet<NodeId>) {
        let cluster = self.trace.scenario.cluster();
        for node in nodes {
            let is_observer = cluster.role(*node) != NodeRole::Member;
            let position =
                if is_observer { node.0 - cluster.members } else { node.0 + cluster.non_members() };
            for (name, arguments) in [
                ("process_name", json!({ "name": self.trace.name(*node) })),
                ("process_sort_index", json!({ "sort_index": position })),
                ("thread_name", json!({ "name": "messages" })),
            ] {
                let event = TraceEvent { phase: "M", name: name.to_owned(), arguments, ..Default::default() };
                self.add(Time::ZERO, EventOrder::ProcessName, *node, event);
            }
        }
    }

    /// Adds a slice for each time at which a node sends or receives messages, and an arrow for each received message.
    fn add_messages(&mut self) {
        let mut slices: BTreeMap<(NodeId, Time), Vec<String>> = BTreeMap::new();
        let mut sent: BTreeSet<MessageInfo> = BTreeSet::new();
        let mut arrows: Vec<(MessageInfo, Time)> = Vec::new();
        for logged_event in &self.trace.event_log.events {
            let Event::Message { message, step } = logged_event.event else { continue };
            let (at, kind) = (logged_event.at, message.kind);
            let [from, to] = [message.from, message.to].map(|node| self.trace.name(node));
            match step {
                MessageStep::Sent => {
                    slices.entry((message.from, at)).or_default().push(format!("sends {kind} to {to}"));
                    sent.insert(message);
                }
                MessageStep::Received => {
                    slices.entry((message.to, at)).or_default().push(format!("receives {kind} from {from}"));
                    if sent.contains(&message) {
                        arrows.push((message, at));
                    }
                }
                _ => self.add_undelivered(at, &message, step),
            }
        }
        let starts: Vec<(NodeId, Time)> = slices.keys().copied().collect();
        for (position, ((node, at), mut texts)) in slices.into_iter().enumerate() {
            let next = starts.get(position + 1).filter(|(other, _)| *other == node);
            let length = next.map_or(SLICE_LENGTH, |(_, next)| (*next - at).min(SLICE_LENGTH));
            let (name, arguments) = if texts.len() == 1 {
                (texts.remove(0), Value::Null)
            } else {
                let name = format!("{} messages", texts.len());
                texts.truncate(MAX_MESSAGES_PER_SLICE);
                (name, json!({ "messages": texts }))
            };
            let duration = Some(micros(length));
            let event = TraceEvent { phase: "X", name, duration, arguments, ..Default::default() };
            self.add(at, EventOrder::Slice, node, event);
        }
        for (message, at) in arrows {
            let (id, name) = (Some(self.next_id()), message.kind.to_owned());
            let start = TraceEvent { phase: "s", name, category: Some("message"), id, ..Default::default() };
            let end = TraceEvent { phase: "f", binding_point: Some("e"), ..start.clone() };
            self.add(message.sent, EventOrder::ArrowStart, message.from, start);
            self.add(at, EventOrder::ArrowEnd, message.to, end);
        }
    }

    /// Adds an event for a message that is not delivered, at its sender if it was not sent, otherwise at its receiver.
    fn add_undelivered(&mut self, at: Time, message: &MessageInfo, step: MessageStep) {
        let result = match step {
            MessageStep::Sent | MessageStep::Received => return,
            MessageStep::Copied => "is duplicated",
            MessageStep::SentAgain => "is sent again",
            MessageStep::Lost | MessageStep::AttemptLost => "is lost",
            MessageStep::Blocked | MessageStep::AttemptBlocked => "is blocked",
            MessageStep::ConnectionRefused => "is refused",
            MessageStep::ReceiverPaused | MessageStep::Queued | MessageStep::ConnectionStalled => "waits",
            MessageStep::ReceiveBufferFull | MessageStep::QueueFull | MessageStep::ConnectionClosed => {
                "is dropped"
            }
            MessageStep::ReceiverDown => "finds the node down",
            MessageStep::DiscardedUnread => "is discarded unread",
        };
        let is_at_sender = match step {
            MessageStep::Blocked | MessageStep::AttemptBlocked => at == message.sent,
            MessageStep::Copied
            | MessageStep::SentAgain
            | MessageStep::Lost
            | MessageStep::AttemptLost
            | MessageStep::ConnectionStalled
            | MessageStep::ConnectionClosed
            | MessageStep::ConnectionRefused => true,
            _ => false,
        };
        let [from, to] = [message.from, message.to].map(|node| self.trace.name(node));
        let kind = message.kind;
        if is_at_sender {
            self.add_instant(at, message.from, format!("{kind} to {to} {result}"));
        } else {
            self.add_instant(at, message.to, format!("{kind} from {from} {result}"));
        }
    }

    fn add_instant(&mut self, at: Time, node: NodeId, name: String) {
        let event = TraceEvent { phase: "i", name, scope: Some("t"), ..Default::default() };
        self.add(at, EventOrder::Instant, node, event);
    }

    fn next_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }

    /// Adds the problems of the nodes and the opinions about them.
    fn add_histories(&mut self, nodes: &BTreeSet<NodeId>) {
        let trace = self.trace;
        let window = TimeRange { from: trace.window.from, until: trace.complete_until() };
        let histories = NodeHistories::of(trace.scenario, trace.event_log, nodes, window);
        for Lasting { from, until, value } in histories.problems {
            let NodeProblem { node, condition, note, .. } = value;
            self.add_time_range(
                TimeRange { from, until },
                node,
                ("state", condition.name().to_owned()),
                json!({ "note": note }),
            );
        }
        for Lasting { from, until, value } in histories.opinions {
            let OpinionChange { pair: Pair { observer, subject }, opinion, is_wrong, reported_by, .. } =
                value;
            let verb = if opinion == Opinion::Dead { "considers it dead" } else { "suspects it" };
            let name = format!("{} {verb}", trace.name(observer));
            let mut arguments = json!({ "wrong": is_wrong });
            if let Some(node) = reported_by {
                arguments["reported_by"] = trace.name(node).into();
            }
            self.add_time_range(TimeRange { from, until }, subject, ("opinion", name), arguments);
        }
        for Lasting { from, until, value: node } in histories.leadership {
            self.add_time_range(
                TimeRange { from, until },
                node,
                ("role", "is leader".to_owned()),
                Value::Null,
            );
        }
    }

    /// Adds a period of time on its own track, because the periods of a node may overlap.
    fn add_time_range(
        &mut self,
        TimeRange { from, until }: TimeRange<Time>,
        node: NodeId,
        (category, name): (&'static str, String),
        arguments: Value,
    ) {
        let (category, id) = (Some(category), Some(self.next_id()));
        let end = TraceEvent { phase: "e", name, category, id, ..Default::default() };
        let start = TraceEvent { phase: "b", arguments, ..end.clone() };
        self.add(from, EventOrder::RangeStart, node, start);
        self.add(until, EventOrder::RangeEnd, node, end);
    }

    /// Adds the verdicts for the cluster.
    fn add_cluster_decisions(&mut self) {
        for logged_event in &self.trace.event_log.events {
            let (Pair { observer, subject }, action) = match logged_event.event {
                Event::DeclaredDead(pair) => (pair, "declares it dead for the cluster"),
                Event::DeclaredAlive(pair) => (pair, "declares it alive again for the cluster"),
                _ => continue,
            };
            self.add_instant(logged_event.at, subject, format!("{} {action}", self.trace.name(observer)));
        }
    }
}

fn micros(span: Span) -> f64 {
    span.nanos() as f64 / 1e3
}
