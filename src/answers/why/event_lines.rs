//! Describes the recorded events, one line each.
//!
//! Events that belong together share a line. For example, the sending and the arrival of a message
//! become "n3 sends a heartbeat to m0; it arrives 2 ms later". The first event looks ahead for the
//! others, and marks them as *described*, so that they get no line of their own.
//!
//! Each line also gets a *group* and a *key*. Lines that agree in both count as repetitions, which
//! the module `repetitions` collapses. The group [`IMPORTANT`] is exempt from that.

use std::collections::BTreeSet;

use hbsim_base::units::{Time, format_number};
use hbsim_sim::events::{ActiveFault, Event, MessageInfo, MessageStep, OpinionChange, Silence};
use hbsim_sim::model::{ElectionRole, FaultEffect, NodeId, Opinion, Pair, PauseScope};
use hbsim_sim::scenario::Scenario;

use super::context::{concerns_pair, is_between};
use super::repetitions::{EventLine, IMPORTANT};
use super::{IncidentContext, format_duration, format_time};
use crate::answers::timeline::node_periods::{degradation_text, drift_text};

/// The lines for all events.
pub(super) fn event_lines(context: &IncidentContext<'_>) -> Vec<EventLine> {
    let mut describer = EventDescriber { context, described: BTreeSet::new() };
    (0..context.events.len()).filter_map(|position| describer.line(position)).collect()
}

/// Converts events to lines.
struct EventDescriber<'a> {
    context: &'a IncidentContext<'a>,
    /// The positions of the events that an earlier line already describes.
    described: BTreeSet<usize>,
}

impl EventDescriber<'_> {
    /// The line of the event at this position; `None` if it needs none.
    fn line(&mut self, position: usize) -> Option<EventLine> {
        if self.described.contains(&position) {
            return None;
        }
        let context = self.context;
        let at = context.events[position].at;
        let event = &context.events[position].event;
        let subject = context.subject_name();
        // Only lines about other observers than that of the incident can be collapsed.
        let by_observer = |pair: &Pair, action: String| {
            let is_ours = context.is_observer(pair.observer);
            let group = if is_ours { IMPORTANT } else { "event at another observer" };
            (group, format!("{} {action}", context.name(pair.observer)))
        };
        let by_node = |node: &NodeId, action: &str| format!("{} {action}", context.name(*node));

        let (group, text) = match event {
            Event::Message { message, step, .. } => {
                return Some(self.message_line(position, message, *step));
            }
            Event::OpinionChanged(change) => return Some(self.opinion_line(position, change)),
            Event::DeadlineSet { .. } | Event::Printed { .. } => return None,

            Event::FaultStarted(fault) | Event::FaultEnded(fault) => {
                let observer =
                    context.observer.map_or("other nodes".to_owned(), |node| context.name(node));
                // Any other fault in the context is one of the uplink.
                let is_between_pair =
                    concerns_pair(fault, context.observer, context.subject, context.scenario);
                let other_end = if is_between_pair { &subject } else { "a global monitor" };
                let link = format!("between {observer} and {other_end}");
                (IMPORTANT, fault_text(context.scenario, fault, event, link))
            }
            Event::ActionDelayed(node) => ("delayed action", by_node(node, "cannot act")),
            Event::ActionQueued(node) => {
                ("delayed action", by_node(node, "cannot send yet, because requests come first"))
            }
            Event::ElectionRoleChanged { node, role, .. } => {
                ("change of role", by_node(node, role_text(*role)))
            }

            Event::WatchingStarted(pair) => by_observer(pair, format!("starts to watch {subject}")),
            Event::WatchingEnded(pair) => by_observer(pair, format!("stops watching {subject}")),
            Event::ConnectionClosed(pair) => {
                by_observer(pair, format!("learns that {subject} has left or disconnected"))
            }
            Event::VerdictDelayed(pair) => by_observer(
                pair,
                format!("must wait before it declares {subject} dead, because of verdict.limit"),
            ),
            Event::DeclaredDead { pair, .. } => {
                by_observer(pair, format!("declares {subject} dead for the cluster"))
            }
            Event::DeclaredAlive(pair) => {
                by_observer(pair, format!("declares {subject} alive again for the cluster"))
            }
            Event::HeartbeatReceived { pair, .. } => {
                // A heartbeat that came directly already has the line of its message.
                if !context.is_observer(pair.observer) || self.came_directly(position, pair) {
                    return None;
                }
                let action = format!("receives a heartbeat of {subject} through another node");
                ("heartbeat through another node", by_node(&pair.observer, &action))
            }
        };

        // Events of the same kind count as repetitions.
        Some(EventLine { at, group, key: format!("{:?}", std::mem::discriminant(event)), text })
    }

    /// Whether the heartbeat at this position follows a message that came straight from the
    /// subject, at the same moment.
    fn came_directly(&self, position: usize, pair: &Pair) -> bool {
        let events = &self.context.events;
        let at = events[position].at;
        events[..position].iter().rev().take_while(|logged| logged.at == at).any(|logged| {
            matches!(logged.event,
                Event::Message { message, step: MessageStep::Received, .. }
                if message.from == pair.subject && message.to == pair.observer)
        })
    }

    /// Describes a step of a message, such as its sending or its loss.
    fn message_line(
        &mut self,
        position: usize,
        message: &MessageInfo,
        step: MessageStep,
    ) -> EventLine {
        let context = self.context;
        let at = context.events[position].at;
        let [from, to] = [message.from, message.to].map(|node| context.name(node));
        if context.announces_other_monitor(message, step) {
            let text = format!("{to} learns from {from} which monitor is active");
            return EventLine { at, group: "change of role", key: from, text };
        }

        let channels = &context.scenario.network.channels;
        let over_channel = match channels.get(usize::from(message.channel)) {
            Some(channel) if channels.len() > 1 => format!(" over {}", channel.name),
            _ => String::new(),
        };
        let kind = kind_text(message.kind);

        let mut last_step = step;
        let mut text;
        if step == MessageStep::Sent {
            let article = if kind.starts_with(['a', 'e', 'i', 'o', 'u']) { "an" } else { "a" };
            text = format!("{from} sends {article} {kind} to {to}{over_channel}");
            if let Some((later, result)) = self.take_result_of_sending(position, message) {
                last_step = result;
                if result == MessageStep::Received {
                    text += &format!("; it arrives {} later", format_duration(later - at));
                } else {
                    text += &format!(": it {}", step_text(result, &to));
                }
            }
        } else {
            let sent = format_time(message.sent);
            text =
                format!("the {kind} of {sent} from {from}{over_channel} {}", step_text(step, &to));
        }

        // Messages from or to third nodes count as repetitions, whoever these nodes are.
        let mut key = format!("{last_step:?} {kind}");
        if is_between(message, context.subject, context.observer) {
            key += &format!(" {from} {to}{over_channel}");
        }
        EventLine { at, group: group_of(last_step), key, text }
    }

    /// The next event of a message that is sent now, if the observer does not change its opinion
    /// and no fault starts or ends before it. Marks that event as described.
    fn take_result_of_sending(
        &mut self,
        position: usize,
        sent: &MessageInfo,
    ) -> Option<(Time, MessageStep)> {
        // A node can send several equal messages at once, such as the replies to a backlog.
        for (next, logged) in self.context.events.iter().enumerate().skip(position + 1) {
            match &logged.event {
                Event::Message { message, step, .. }
                    if message == sent
                        && *step != MessageStep::Sent
                        && !self.described.contains(&next) =>
                {
                    self.described.insert(next);
                    return Some((logged.at, *step));
                }
                Event::OpinionChanged(change) if self.context.is_observer(change.pair.observer) => {
                    return None;
                }
                Event::FaultStarted(_) | Event::FaultEnded(_) => return None,
                _ => (),
            }
        }
        None
    }

    /// Describes a new opinion, together with what the observer concludes from it at the same time.
    fn opinion_line(&mut self, position: usize, change: &OpinionChange) -> EventLine {
        let context = self.context;
        let at = context.events[position].at;
        let observer = change.pair.observer;
        let observer_name = context.name(observer);
        let subject = context.subject_name();

        // An observer can suspect the subject, consider it dead and declare that for the cluster,
        // all at the same moment. The line only names the last of these steps.
        let mut opinion = change.opinion;
        let mut is_for_cluster = false;
        for (next, logged) in context.events.iter().enumerate().skip(position + 1) {
            if logged.at != at {
                break;
            }
            match logged.event {
                Event::OpinionChanged(OpinionChange { pair, opinion: Opinion::Dead, .. })
                    if pair.observer == observer =>
                {
                    opinion = Opinion::Dead;
                }
                Event::DeclaredDead { pair, .. } if pair.observer == observer => {
                    is_for_cluster = true;
                }
                _ => continue,
            }
            self.described.insert(next);
        }

        let action = match opinion {
            Opinion::Trusted => format!("trusts {subject} again"),
            Opinion::Suspected => format!("suspects {subject}"),
            Opinion::Dead if is_for_cluster => format!("declares {subject} dead for the cluster"),
            Opinion::Dead if change.reported_by.is_some() => {
                format!("considers {subject} dead")
            }
            Opinion::Dead => format!("declares {subject} dead"),
        };
        let text = match (change.silence, change.reported_by) {
            (Some(silence), _) => {
                format!("{observer_name} {action}, because {}", self.silence_text(silence, at))
            }
            (None, Some(node)) => {
                format!("{observer_name} {action}, because {} reported it", context.name(node))
            }
            (None, None) => format!("{observer_name} {action}"),
        };
        let group =
            if context.is_observer(observer) { IMPORTANT } else { "opinion of another observer" };
        let is_relayed = change.reported_by.is_some();
        EventLine { at, group, key: format!("{opinion:?} {is_relayed}"), text }
    }

    /// Why a detector suspects the subject. Its timeout ran from `since` to `deadline`, and has no
    /// length if the detector only counts missed replies.
    fn silence_text(&self, Silence { since, deadline }: Silence, now: Time) -> String {
        let detector = &self.context.scenario.detector;
        let counts_probes = detector.kind.implementation().counts_probes();
        let has_timeout = since < deadline;
        if counts_probes && detector.counts_late_replies() && has_timeout {
            return format!(
                "a probe was unanswered for {}",
                format_duration(now.max(since) - since)
            );
        }
        if counts_probes || !has_timeout {
            return "it missed too many replies".to_owned();
        }
        if self.context.scenario.network.channels.len() > 1 {
            return "too many channels were silent".to_owned();
        }

        let [silent, timeout] = [now, deadline].map(|end| format_duration(end.max(since) - since));
        let ignores_late_replies = self.context.scenario.round_trip_limit().is_some();
        let heartbeat = if ignores_late_replies { "timely reply" } else { "heartbeat" };
        if silent == timeout {
            format!("it received no {heartbeat} for more than {timeout}")
        } else {
            format!("it received no {heartbeat} for {silent}, and the timeout is {timeout}")
        }
    }
}

/// Describes the event with which a fault starts or ends. `link` is where a network fault is.
pub(super) fn fault_text(
    scenario: &Scenario,
    fault: &ActiveFault,
    event: &Event,
    mut link: String,
) -> String {
    let node = fault.node.map_or_default(|node| scenario.node_name(node));
    if let Some(channel) = fault.effect.channel() {
        link += &format!(" on {}", scenario.network.channels[usize::from(channel)].name);
    }

    let starts = matches!(event, Event::FaultStarted(_));
    let start_or_end = |start, end| if starts { start } else { end };
    let of_node = |start, end| format!("{node} {}", start_or_end(start, end));
    let of_application =
        |start, end| format!("the application of {node} {}", start_or_end(start, end));
    match &fault.effect {
        FaultEffect::Crash { .. } if fault.by_action && starts => format!("an action kills {node}"),
        FaultEffect::Stopped => of_node("stops", "starts"),
        FaultEffect::Crash { .. } => of_node("crashes", "restarts"),
        FaultEffect::Starting => of_application("is starting", "has started"),
        FaultEffect::Hang => of_node("hangs", "works again"),
        FaultEffect::Leave { .. } => of_node("begins to leave", "joins"),
        FaultEffect::NotJoined => of_node("is no member yet", "joins"),
        FaultEffect::Pause(pause) => match pause.scope {
            PauseScope::Process => of_node("is paused", "resumes"),
            PauseScope::Application => of_application("is paused", "resumes"),
            PauseScope::Io => {
                of_node("is blocked in input and output", "can send and receive again")
            }
        },
        FaultEffect::SlowProcessing(_) => of_node("becomes slow", "is no longer slow"),
        FaultEffect::Surge { factor } if starts => {
            format!("clients start to send {} times as many requests", format_number(*factor))
        }
        FaultEffect::Surge { .. } => "the surge of requests ends".to_owned(),
        FaultEffect::ClockDrift { ppm } if starts => {
            format!("the clock of {node} starts to run {}", drift_text(*ppm))
        }
        FaultEffect::ClockDrift { .. } => format!("the clock of {node} is correct again"),
        FaultEffect::Partition(_) if starts => format!("a partition {link} starts"),
        FaultEffect::Partition(_) => format!("the partition {link} ends"),
        FaultEffect::Degradation(degradation) if starts => {
            format!("the links {link} {}", degradation_text(degradation))
        }
        FaultEffect::Degradation(degradation) => {
            format!("the links {link} no longer {}", degradation_text(degradation))
        }
    }
}

pub(super) fn role_text(role: ElectionRole) -> &'static str {
    match role {
        ElectionRole::Leader => "becomes leader",
        ElectionRole::Candidate => "starts an election",
        ElectionRole::Follower => "becomes follower",
    }
}

/// What happens to a message, as the rest of a sentence about it. `to` is the name of its receiver.
pub(super) fn step_text(step: MessageStep, to: &str) -> String {
    match step {
        MessageStep::Sent => "is sent".to_owned(),
        MessageStep::SentAgain => "is sent again".to_owned(),
        MessageStep::Lost => "is lost".to_owned(),
        MessageStep::Blocked => "is blocked by a partition".to_owned(),
        MessageStep::AttemptLost => "is lost, and TCP will send it again".to_owned(),
        MessageStep::AttemptBlocked => {
            "is blocked by a partition, and TCP will send it again".to_owned()
        }
        MessageStep::ConnectionStalled => "must wait, because its connection is stalled".to_owned(),
        MessageStep::ConnectionClosed => "is dropped, because its connection is closed".to_owned(),
        // The event is the same for a pause and a hang.
        MessageStep::ReceiverPaused => format!("waits until {to} reads it"),
        MessageStep::Queued => format!("must wait in the queue of {to}"),
        MessageStep::QueueFull => format!("is dropped, because the queue of {to} is full"),
        MessageStep::ReceiverDown | MessageStep::DiscardedUnread => {
            format!("is not handled, because {to} is down")
        }
        MessageStep::ConnectionRefused => format!("is refused, because {to} is down"),
        MessageStep::Received => format!("reaches {to}"),
    }
}

/// What a message counts as in a summary.
fn group_of(step: MessageStep) -> &'static str {
    match step {
        MessageStep::Sent | MessageStep::SentAgain => "sent message",
        MessageStep::Lost | MessageStep::AttemptLost => "lost message",
        MessageStep::Blocked | MessageStep::AttemptBlocked => "blocked message",
        MessageStep::ReceiverPaused | MessageStep::Queued | MessageStep::ConnectionStalled => {
            "queued message"
        }
        MessageStep::QueueFull | MessageStep::ConnectionClosed => "dropped message",
        MessageStep::ReceiverDown
        | MessageStep::DiscardedUnread
        | MessageStep::ConnectionRefused => "undeliverable message",
        MessageStep::Received => "delivered message",
    }
}

/// The name of a message kind in a sentence.
pub(super) fn kind_text(kind: &str) -> String {
    kind.replace('_', " ")
}
