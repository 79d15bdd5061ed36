//! Records the events of a run, for `why`, traces and timelines.
//!
//! Most runs record nothing. Recording does not change the results of a run.
//!
//! Keeping the events of every run would cost more than simulating it. Runs are deterministic, so a
//! command that needs events simulates the run again, and records only the nodes and the time that
//! it asks about.
//!
//! The command describes that with an [`EventFilter`]. The engine passes each [`Event`] to
//! `EventLog::log`, and the run returns the selected ones as [`RecordedEvents`].

mod lasting_events;

use std::sync::Arc;

use hbsim_base::error::truncated;
use hbsim_base::units::Time;
use serde::Serialize;

use super::protocol::{ElectionRole, FaultEffect, FaultId, NodeId, Opinion, Pair, mix};
use lasting_events::LastingEvents;

/// Something that can happen in a run.
///
/// A trace writes these events as JSON, and adds the names of the nodes.
#[derive(Clone, Debug, Serialize)]
#[serde(tag = "event", rename_all = "kebab-case")]
pub enum Event {
    /// A message is sent, arrives, is lost and so on.
    Message {
        /// The message.
        #[serde(flatten)]
        message: MessageInfo,
        /// What happens to it.
        step: MessageStep,
        /// What it says, in a protocol of the user's own.
        #[serde(skip)]
        packet: Option<Box<str>>,
    },
    /// A node of the user's own protocol prints a line.
    Printed {
        /// The node.
        #[serde(skip)]
        node: NodeId,
        /// The line.
        text: Box<str>,
    },
    /// A paused node delays or skips something that it should do now.
    ActionDelayed(#[serde(skip)] NodeId),
    /// A busy node cannot send now, because the requests of clients come first.
    ActionQueued(#[serde(skip)] NodeId),
    /// A fault starts.
    FaultStarted(ActiveFault),
    /// A fault ends.
    FaultEnded(ActiveFault),
    /// An observer starts to watch a subject, without an opinion about it.
    WatchingStarted(#[serde(skip)] Pair),
    /// An observer stops watching a subject, which ends its opinion.
    WatchingEnded(#[serde(skip)] Pair),
    /// An observer learns that its connection to a subject is closed.
    ConnectionClosed(#[serde(skip)] Pair),
    /// An observer changes its opinion of a subject.
    OpinionChanged(OpinionChange),
    /// An observer would declare a subject dead, but its rate limit delays that.
    VerdictDelayed(#[serde(skip)] Pair),
    /// An observer receives a heartbeat from a subject that it does not trust.
    HeartbeatReceived {
        /// The observer and the subject.
        #[serde(skip)]
        pair: Pair,
        /// When the heartbeat was sent.
        #[serde(rename = "sent_s")]
        sent: Time,
    },
    /// The detector of an observer has counted a heartbeat, and has a new deadline. Gossip tables
    /// have no such events.
    DeadlineSet {
        /// The observer and the subject.
        #[serde(skip)]
        pair: Pair,
        /// The silence that begins.
        #[serde(flatten)]
        silence: Silence,
    },
    /// A node declares a subject dead for the cluster.
    DeclaredDead {
        /// The node and the subject.
        #[serde(skip)]
        pair: Pair,
        /// Whether the subject is up.
        #[serde(skip)]
        is_wrong: bool,
    },
    /// A node withdraws this verdict.
    DeclaredAlive(#[serde(skip)] Pair),
    /// A node changes its role in the election of a leader.
    ElectionRoleChanged {
        /// The node.
        #[serde(skip)]
        node: NodeId,
        /// Its new role.
        role: ElectionRole,
        /// Whether it becomes leader of a term that is already over, and so replaces nobody.
        #[serde(rename = "outdated", skip_serializing_if = "std::ops::Not::not")]
        is_outdated: bool,
    },
}

/// A message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct MessageInfo {
    /// The sender.
    #[serde(skip)]
    pub from: NodeId,
    /// The receiver.
    #[serde(skip)]
    pub to: NodeId,
    /// The kind of message, from `Traffic::message_kinds`.
    pub kind: &'static str,
    /// When it was sent.
    #[serde(rename = "sent_s")]
    pub sent: Time,
    /// The channel on which it was sent.
    #[serde(skip)]
    pub channel: u8,
    /// Tells apart the packets that a node of the user's own protocol sends at the same time.
    #[serde(skip)]
    pub number: u32,
}

/// The kind of message that says which monitor is active.
pub const ROLE_MESSAGE: &str = "role";

/// What happens to a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum MessageStep {
    /// The sender passes it to the network.
    Sent,
    /// The network loses it.
    Lost,
    /// A partition blocks it.
    Blocked,
    /// The network loses it, and TCP will send it again.
    AttemptLost,
    /// A partition blocks it, and TCP will send it again.
    AttemptBlocked,
    /// TCP sends it again.
    SentAgain,
    /// It waits at the sender, because earlier packets of its connection were lost or blocked.
    ConnectionStalled,
    /// It is lost because its connection is closed.
    ConnectionClosed,
    /// It waits because the receiver is paused.
    ReceiverPaused,
    /// It waits in the receive queue.
    Queued,
    /// It is dropped because the receive queue is full.
    QueueFull,
    /// It is lost because the receiver is down.
    ReceiverDown,
    /// It had arrived, but is lost before the receiver reads it.
    DiscardedUnread,
    /// The sender learns that the connection was refused.
    ConnectionRefused,
    /// The receiver reads it.
    Received,
}

impl MessageStep {
    /// Whether the message is delayed or lost.
    pub fn is_failure(self) -> bool {
        !matches!(self, MessageStep::Sent | MessageStep::SentAgain | MessageStep::Received)
    }

    /// Whether the receiver will never read the message.
    pub fn is_loss(self) -> bool {
        use MessageStep::*;
        matches!(
            self,
            Lost | Blocked
                | ConnectionClosed
                | QueueFull
                | ReceiverDown
                | DiscardedUnread
                | ConnectionRefused
        )
    }
}

/// A fault that starts or ends.
///
/// Crashes, hangs, pauses and absences are recorded as they change the condition of their node. So
/// two pauses that overlap are one. When a process ends, no event marks the end of its pauses, its
/// hang, its start or its opinions.
#[derive(Clone, Debug, Serialize)]
pub struct ActiveFault {
    /// Tells faults apart whose effects add up, such as two partitions.
    #[serde(skip)]
    pub id: FaultId,
    /// The affected node; `None` if the effect says what is affected.
    #[serde(skip)]
    pub node: Option<NodeId>,
    /// What it does.
    #[serde(flatten)]
    pub effect: FaultEffect,
    /// Whether it is the crash by which an action restarts or fences the node.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub by_action: bool,
}

/// A new opinion and its reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct OpinionChange {
    /// The observer and the subject.
    #[serde(skip)]
    pub pair: Pair,
    /// The new opinion.
    pub opinion: Opinion,
    /// Whether the subject is up but not trusted, or down but trusted.
    #[serde(rename = "wrong")]
    pub is_wrong: bool,
    /// The silence, if it led a detector to this opinion.
    #[serde(flatten)]
    pub silence: Option<Silence>,
    /// The node that reported the opinion, if the observer did not form it itself.
    #[serde(skip)]
    pub reported_by: Option<NodeId>,
}

impl OpinionChange {
    /// A new opinion without a reason. `is_down` says whether the subject is in fact down.
    pub(crate) fn new(pair: Pair, opinion: Opinion, is_down: bool) -> OpinionChange {
        let is_wrong = if opinion == Opinion::Trusted { is_down } else { !is_down };
        OpinionChange { pair, opinion, is_wrong, silence: None, reported_by: None }
    }
}

/// How long a subject was silent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Silence {
    /// When it began.
    #[serde(rename = "silent_since_s")]
    pub since: Time,
    /// The last moment at which the subject was trusted.
    #[serde(rename = "deadline_s")]
    pub deadline: Time,
}

impl Event {
    /// The nodes that take part, each with its role.
    pub fn nodes(&self) -> impl Iterator<Item = (&'static str, NodeId)> {
        let nodes = match self {
            Event::Message { message, .. } => {
                [Some(("from", message.from)), Some(("to", message.to))]
            }
            Event::FaultStarted(fault) | Event::FaultEnded(fault) => {
                [fault.node.map(|node| ("node", node)), None]
            }
            Event::ActionDelayed(node)
            | Event::ActionQueued(node)
            | Event::Printed { node, .. }
            | Event::ElectionRoleChanged { node, .. } => [Some(("node", *node)), None],
            Event::WatchingStarted(pair)
            | Event::WatchingEnded(pair)
            | Event::ConnectionClosed(pair)
            | Event::VerdictDelayed(pair)
            | Event::HeartbeatReceived { pair, .. }
            | Event::DeadlineSet { pair, .. }
            | Event::DeclaredDead { pair, .. }
            | Event::DeclaredAlive(pair)
            | Event::OpinionChanged(OpinionChange { pair, .. }) => {
                [Some(("observer", pair.observer)), Some(("subject", pair.subject))]
            }
        };
        nodes.into_iter().flatten()
    }

    /// The node that the event is about, if it is about an observer and its subject.
    pub fn subject(&self) -> Option<NodeId> {
        self.nodes().find(|(role, _)| *role == "subject").map(|(_, node)| node)
    }

    /// Whether a process ends, because it crashes or stops as planned.
    pub fn ends_process(&self) -> bool {
        matches!(self, Event::FaultStarted(fault) if fault.effect.ends_process())
    }
}

/// Decides whether an event is recorded, for example because of its nodes or its kind.
pub type EventSelector = Arc<dyn Fn(&Event) -> bool + Send + Sync>;

/// Selects the events to record.
#[derive(Clone)]
pub struct EventFilter {
    /// When the recording begins.
    pub from: Time,
    /// When it ends.
    pub until: Time,
    /// The maximum number of events; the first ones are kept. The events in
    /// [`RecordedEvents::active_before`] count, too, and can take up to half of it.
    pub max_events: usize,
    /// Which events are recorded.
    pub selects: EventSelector,
}

impl EventFilter {
    /// Selects no event. The run still keeps its history, and the nodes print nothing.
    pub fn nothing() -> EventFilter {
        let selects = Arc::new(|_: &Event| false);
        EventFilter { from: Time::ZERO, until: Time::ZERO, max_events: 0, selects }
    }
}

/// An event and its time.
#[derive(Clone, Debug)]
pub struct TimedEvent {
    /// When it happened.
    pub at: Time,
    /// What happened.
    pub event: Event,
}

/// The events that a run has recorded.
#[derive(Clone, Debug, Default)]
pub struct RecordedEvents {
    /// Earlier events whose effects lasted when the recording began, such as faults, in order.
    pub active_before: Vec<TimedEvent>,
    /// The recorded events, in order.
    pub events: Vec<TimedEvent>,
    /// How many later events were omitted because of the limit.
    pub omitted: u64,
    /// How many events were omitted from `active_before`.
    pub omitted_before: u64,
    /// A checksum of the text of all packets, including those that were not selected. It reveals
    /// that a protocol has behaved differently in two runs, even if their results are the same.
    pub packet_checksum: u64,
}

impl RecordedEvents {
    /// All recorded events, including the earlier ones.
    pub fn all(&self) -> impl Iterator<Item = &TimedEvent> {
        self.active_before.iter().chain(&self.events)
    }

    /// How long faults, opinions, verdicts and roles lasted, ordered by start. `end` is the end of
    /// those that no event ends.
    pub fn periods(&self, end: Time) -> Vec<Period> {
        let mut periods = Vec::new();
        let mut lasting = LastingEvents::default();
        for next in self.all() {
            for ended in lasting.update(next) {
                periods.push(Period { event: ended.event, from: ended.at, until: next.at });
            }
        }
        for open in lasting.into_events() {
            periods.push(Period { event: open.event, from: open.at, until: end });
        }

        periods.retain(|period| period.from < period.until);
        periods.sort_by_key(|period| period.from);
        periods
    }
}

/// How long the effect of an event lasted.
#[derive(Clone, Debug)]
pub struct Period {
    /// The event that started it.
    pub event: Event,
    /// When it started.
    pub from: Time,
    /// When it ended.
    pub until: Time,
}

/// A panic or a mistake in the user's code. It unwinds to the start of the run, so that the event
/// loop needs no check for it.
pub struct ProtocolFailure {
    /// The node whose code has failed.
    pub node: NodeId,
    /// The simulated time of the failure.
    pub time: Time,
    /// The message of the panic, or of the program.
    pub reason: String,
    /// What the run had recorded until then.
    pub event_log: RecordedEvents,
}

/// Receives all events of a run and keeps those that match the filter.
pub(crate) struct EventLog {
    filter: EventFilter,
    /// The events whose effects still last, such as active faults and opinions. They need no more
    /// memory than the run itself.
    lasting: LastingEvents,
    /// Whether `filter.from` is reached, and `active_before` has been filled.
    has_begun: bool,
    recorded: RecordedEvents,
}

impl EventLog {
    pub(crate) fn new(filter: EventFilter) -> EventLog {
        EventLog {
            filter,
            lasting: LastingEvents::default(),
            has_begun: false,
            recorded: RecordedEvents::default(),
        }
    }

    /// An event happens now. Opinions that do not differ from the present one are ignored.
    pub(crate) fn log(&mut self, now: Time, event: Event) {
        if let Event::Message { step: MessageStep::Sent, packet: Some(text), .. } = &event {
            for byte in text.bytes() {
                self.recorded.packet_checksum =
                    mix(self.recorded.packet_checksum ^ u64::from(byte));
            }
        }

        if (self.filter.selects)(&event) {
            if let Event::OpinionChanged(change) = event
                && self.lasting.has_opinion(change)
            {
                return;
            }
            self.record(now, event);
        } else if event.ends_process() {
            // A crash ends the opinions of its node. The filter hides this crash, so these opinions
            // need other events to end them.
            for (_, node) in event.nodes() {
                for pair in self.lasting.opinions_of(node) {
                    self.record(now, Event::WatchingEnded(pair));
                }
            }
        }
    }

    /// Notes a selected event. Outside the time of the filter, it only updates what lasts.
    fn record(&mut self, at: Time, event: Event) {
        self.begin_if_due(at);
        let logged_event = TimedEvent { at, event };
        self.lasting.update(&logged_event);

        let RecordedEvents { active_before, events, omitted, .. } = &mut self.recorded;
        if !(self.filter.from..=self.filter.until).contains(&at) {
            return;
        }
        if active_before.len() + events.len() < self.filter.max_events {
            events.push(logged_event);
        } else {
            *omitted += 1;
        }
    }

    /// Once `filter.from` is reached, copies the events that still last to `active_before`.
    fn begin_if_due(&mut self, now: Time) {
        if !self.has_begun && now >= self.filter.from {
            self.has_begun = true;
            (self.recorded.active_before, self.recorded.omitted_before) =
                self.lasting.most_important(self.filter.max_events / 2);
        }
    }

    /// The run ends.
    pub(crate) fn finish(&mut self) -> RecordedEvents {
        self.begin_if_due(Time::NEVER);
        std::mem::take(&mut self.recorded)
    }
}

/// Packets can have 64 kB, and a trace keeps 100,000 events in memory.
const MAX_RECORDED_CHARS: usize = 1000;

/// The beginning of a packet or a printed line, as text that is safe for a terminal.
pub(crate) fn readable(bytes: &[u8]) -> Box<str> {
    if let Ok(text) = str::from_utf8(bytes)
        && !text.contains(|c: char| c.is_control() && c != '\t')
    {
        return truncated(&text.replace('\t', r"\t"), MAX_RECORDED_CHARS).into();
    }

    // One character more than the limit lets `truncated` see that something is missing.
    let escaped = bytes.escape_ascii().take(MAX_RECORDED_CHARS + 1).map(char::from);
    truncated(&String::from_iter(escaped), MAX_RECORDED_CHARS).into()
}

#[cfg(test)]
mod tests;
