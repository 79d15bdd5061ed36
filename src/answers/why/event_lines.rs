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
use hbsim_sim::events::{
    ActiveFault, Event, MessageInfo, MessageStep, OpinionChange, ROLE_MESSAGE, Silence,
};
use hbsim_sim::model::{ElectionRole, FaultEffect, NodeId, Opinion, PauseScope};
use hbsim_sim::scenario::Scenario;

use super::repetitions::{EventLine, IMPORTANT};
use super::{IncidentContext, format_duration, format_time};
use crate::answers::timeline::degradation_text;

/// The lines for all events.
pub(super) fn event_lines(context: &IncidentContext<'_>) -> Vec<EventLine> {
    let mut describer = EventDescriber { context, described: BTreeSet::new() };
    (0..context.events.len()).filter_map(|position| describer.line(position)).collect()
}

/// Converts events to lines.
struct EventDescriber<'s, 'a> {
    context: &'s IncidentContext<'a>,
    /// The positions of the events that an earlier line already describes.
    described: BTreeSet<usize>,
}

impl EventDescriber<'_, '_> {
    /// The line of the event at this position; `None` if it needs none.
    fn line(&mut self, position: usize) -> Option<EventLine> {
        if self.described.contains(&position) {
            return None;
        }
        let context = self.context;
        let at = context.events[position].at;
        let event = &context.events[position].event;
        let name = |node: NodeId| context.name(node);
        let subject = context.subject_name();
        // The group and the text for what an observer does. Only lines about other observers than
        // that of the incident can be collapsed.
        let of_observer = |observer: NodeId, text: String| {
            let group =
                if context.is_observer(observer) { IMPORTANT } else { "event at another observer" };
            (group, format!("{} {text}", name(observer)))
        };

        let (group, text) = match event {
            Event::Message { message, step, .. } => {
                return self.message_line(position, message, *step);
            }
            Event::DeadlineSet { .. } | Event::Printed { .. } => return None,
            Event::ActionDelayed(node) => {
                ("delayed action", format!("{} cannot act, because it is paused", name(*node)))
            }
            Event::ActionQueued(node) => (
                "delayed action",
                format!("{} cannot send yet, because requests come first", name(*node)),
            ),
            Event::FaultStarted(fault) | Event::FaultEnded(fault) => {
                let starts = matches!(event, Event::FaultStarted(_));
                (IMPORTANT, self.fault(fault, starts))
            }
            Event::WatchingStarted(pair) => {
                of_observer(pair.observer, format!("starts to watch {subject}"))
            }
            Event::WatchingEnded(pair) => {
                of_observer(pair.observer, format!("stops watching {subject}"))
            }
            Event::ConnectionClosed(pair) => of_observer(
                pair.observer,
                format!("learns that its connection to {subject} is closed"),
            ),
            Event::OpinionChanged(change) => return Some(self.opinion_line(position, change)),
            Event::VerdictDelayed(pair) => of_observer(
                pair.observer,
                format!("must wait before it declares {subject} dead, because of verdict.limit"),
            ),
            Event::HeartbeatReceived { pair, sent } => {
                // A heartbeat that came directly already has the line of its message.
                if self.came_directly(position, pair.subject, pair.observer)
                    || !context.is_observer(pair.observer)
                {
                    return None;
                }
                let text = format!("learns that {subject} was alive at {}", format_time(*sent));
                ("heartbeat through another node", format!("{} {text}", name(pair.observer)))
            }
            Event::DeclaredDead(pair) => {
                of_observer(pair.observer, format!("declares {subject} dead for the cluster"))
            }
            Event::DeclaredAlive(pair) => of_observer(
                pair.observer,
                format!("declares {subject} alive again for the cluster"),
            ),
            Event::ElectionRoleChanged { node, role } => {
                ("change of role", format!("{} {}", name(*node), role_text(*role)))
            }
        };

        // Events of the same kind count as repetitions.
        Some(EventLine { at, group, key: format!("{:?}", std::mem::discriminant(event)), text })
    }

    /// Whether a message from `subject` has reached `observer` at the same moment as the event at
    /// this position, and before it.
    fn came_directly(&self, position: usize, subject: NodeId, observer: NodeId) -> bool {
        let events = &self.context.events;
        let at = events[position].at;
        events[..position].iter().rev().take_while(|logged| logged.at == at).any(|logged| {
            matches!(logged.event,
                Event::Message { message, step: MessageStep::Received, .. }
                if message.from == subject && message.to == observer)
        })
    }

    /// Describes a step of a message, such as its sending or its loss.
    fn message_line(
        &mut self,
        position: usize,
        message: &MessageInfo,
        step: MessageStep,
    ) -> Option<EventLine> {
        let context = self.context;
        let at = context.events[position].at;
        let [from, to] = [message.from, message.to].map(|node| context.name(node));
        if announces_other_monitor(context, message, step) {
            let text = format!("{to} learns from {from} which monitor is active");
            return Some(EventLine { at, group: "change of role", key: from, text });
        }

        let channels = &context.scenario.network.channels;
        let channel = channels.get(usize::from(message.channel)).filter(|_| channels.len() > 1);
        let over = channel.map_or(String::new(), |channel| format!(" over {}", channel.name));
        let kind = kind_text(message.kind);
        let hangs = message.to == context.subject && context.subject_hangs(at);

        let (last_step, text) = if step == MessageStep::Sent {
            // The result of sending is part of the same line, unless something important happens in
            // between.
            let sending = format!("{from} sends {} to {to}{over}", with_article(message.kind));
            match self.take_result_of_sending(position, message) {
                None => (step, sending),
                Some((arrived, MessageStep::Received)) => {
                    let latency = format_duration(arrived - at);
                    (MessageStep::Received, format!("{sending}; it arrives {latency} later"))
                }
                Some((_, result)) => {
                    (result, format!("{sending}: it {}", step_text(result, &to, hangs)))
                }
            }
        } else {
            let sent = format_time(message.sent);
            (
                step,
                format!("the {kind} of {sent} from {from}{over} {}", step_text(step, &to, hangs)),
            )
        };

        // Messages from or to third nodes count as repetitions, whoever these nodes are.
        let involves = |node| message.from == node || message.to == node;
        let is_between_pair = involves(context.subject) && context.observer.is_none_or(involves);
        let key = if is_between_pair {
            format!("{last_step:?} {kind} {from} {to}{over}")
        } else {
            format!("{last_step:?} {kind}")
        };
        Some(EventLine { at, group: group_of(last_step), key, text })
    }

    /// The next event of a message that is sent now, if the observer does not change its opinion
    /// and no fault starts or ends before it. Marks that event as described.
    fn take_result_of_sending(
        &mut self,
        position: usize,
        sent: &MessageInfo,
    ) -> Option<(Time, MessageStep)> {
        for (next, logged) in self.context.events.iter().enumerate().skip(position + 1) {
            match &logged.event {
                Event::Message { message, step, .. }
                    if message == sent && !self.described.contains(&next) =>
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
        let who = context.name(observer);
        let subject = context.subject_name();

        let (opinion, is_for_cluster) = self.take_conclusions(position, change);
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
                format!("{who} {action}, because {}", self.silence_text(silence, at))
            }
            (None, Some(node)) => {
                format!("{who} {action}, because {} reported it", context.name(node))
            }
            (None, None) => format!("{who} {action}"),
        };
        let group =
            if context.is_observer(observer) { IMPORTANT } else { "opinion of another observer" };
        EventLine { at, group, key: format!("{opinion:?} {}", change.reported_by.is_some()), text }
    }

    /// An observer can suspect the subject, consider it dead and declare that for the cluster at
    /// the same moment. Returns the opinion that it has after these steps, and whether it has
    /// declared that for the cluster. Marks the later steps as described.
    fn take_conclusions(&mut self, position: usize, change: &OpinionChange) -> (Opinion, bool) {
        let context = self.context;
        let at = context.events[position].at;
        let observer = change.pair.observer;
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
                Event::DeclaredDead(pair) if pair.observer == observer => {
                    is_for_cluster = true;
                }
                _ => continue,
            }
            self.described.insert(next);
        }
        (opinion, is_for_cluster)
    }

    /// Why a detector suspects the subject. Its timeout ran from `since` to `deadline`, and has no
    /// length if the detector only counts missed replies.
    fn silence_text(&self, Silence { since, deadline }: Silence, now: Time) -> String {
        let detector = &self.context.scenario.detector;
        let counts_probes = detector.kind.implementation().counts_probes();
        if counts_probes && detector.counts_late_replies() && since < deadline {
            return format!(
                "a probe was unanswered for {}",
                format_duration(now.max(since) - since)
            );
        }
        if counts_probes || since >= deadline {
            return "it missed too many replies".to_owned();
        }

        let [silent, timeout] = [now, deadline].map(|end| format_duration(end.max(since) - since));
        if silent == timeout {
            format!("it received no heartbeat for more than {timeout}")
        } else {
            format!("it received no heartbeat for {silent}, and the timeout is {timeout}")
        }
    }

    fn fault(&self, fault: &ActiveFault, starts: bool) -> String {
        let context = self.context;
        let observer = context.observer.map_or("other nodes".to_owned(), |node| context.name(node));
        let link = format!("between {observer} and {}", context.subject_name());
        fault_text(context.scenario, fault, starts, link)
    }
}

/// Says that a fault starts or ends. `link` names the place of a fault of the network.
pub(super) fn fault_text(
    scenario: &Scenario,
    fault: &ActiveFault,
    starts: bool,
    mut link: String,
) -> String {
    let node = fault.node.map(|node| scenario.node_name(node)).unwrap_or_default();
    if let Some(channel) = fault.effect.channel() {
        link += &format!(" on {}", scenario.network.channels[usize::from(channel)].name);
    }

    match (&fault.effect, starts) {
        (FaultEffect::Crash { .. }, true) if fault.by_action => {
            format!("an action kills {node}")
        }
        (FaultEffect::Crash { .. }, true) if fault.as_planned => format!("{node} stops"),
        (FaultEffect::Crash { .. }, false) if fault.as_planned => format!("{node} starts"),
        (FaultEffect::Hang, true) if fault.as_planned => {
            format!("the application of {node} is starting")
        }
        (FaultEffect::Hang, false) if fault.as_planned => {
            format!("the application of {node} has started")
        }
        (FaultEffect::Leave { .. }, true) => format!("{node} begins to leave"),
        (FaultEffect::NotJoined, true) => format!("{node} is no member yet"),
        (FaultEffect::Leave { .. } | FaultEffect::NotJoined, false) => format!("{node} joins"),
        (FaultEffect::Crash { .. }, true) => format!("{node} crashes"),
        (FaultEffect::Crash { .. }, false) => format!("{node} restarts"),
        (FaultEffect::Hang, true) => format!("{node} hangs"),
        (FaultEffect::Hang, false) => format!("{node} works again"),
        (FaultEffect::Pause(pause), true) if pause.scope == PauseScope::Io => {
            format!("{node} is blocked in input and output")
        }
        (FaultEffect::Pause(pause), false) if pause.scope == PauseScope::Io => {
            format!("{node} can send and receive again")
        }
        (FaultEffect::Pause(pause), _) => {
            let is_application = pause.scope == PauseScope::Application;
            let who = if is_application { format!("the application of {node}") } else { node };
            format!("{who} {}", if starts { "is paused" } else { "resumes" })
        }
        (FaultEffect::SlowProcessing(_), true) => format!("{node} becomes slow"),
        (FaultEffect::SlowProcessing(_), false) => format!("{node} is no longer slow"),
        (FaultEffect::Surge { factor }, true) => {
            format!("clients start to send {} times as many requests", format_number(*factor))
        }
        (FaultEffect::Surge { .. }, false) => "the surge of requests ends".to_owned(),
        (FaultEffect::ClockDrift { ppm }, true) => {
            let direction = if *ppm < 0.0 { "slow" } else { "fast" };
            format!(
                "the clock of {node} starts to run {} ppm {direction}",
                format_number(ppm.abs())
            )
        }
        (FaultEffect::ClockDrift { .. }, false) => {
            format!("the clock of {node} is correct again")
        }
        (FaultEffect::Partition(_), true) => format!("a partition {link} starts"),
        (FaultEffect::Partition(_), false) => format!("the partition {link} ends"),
        (FaultEffect::Degradation(degradation), true) => {
            format!("the links {link} {}", degradation_text(degradation))
        }
        (FaultEffect::Degradation(_), false) => format!("the links {link} are normal again"),
    }
}

pub(super) fn role_text(role: ElectionRole) -> &'static str {
    match role {
        ElectionRole::Leader => "becomes leader",
        ElectionRole::Candidate => "starts an election",
        ElectionRole::Follower => "becomes follower",
    }
}

/// Whether the subject learns from this message that another node is the active monitor.
pub(super) fn announces_other_monitor(
    context: &IncidentContext<'_>,
    message: &MessageInfo,
    step: MessageStep,
) -> bool {
    message.kind == ROLE_MESSAGE
        && step == MessageStep::Received
        && message.to == context.subject
        && context.observer.is_some_and(|observer| observer != message.from)
}

/// What happens to a message, as the rest of a sentence about it. `to` is the name of its receiver,
/// and `hangs` says whether that node hangs.
pub(super) fn step_text(step: MessageStep, to: &str, hangs: bool) -> String {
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
        MessageStep::ReceiverPaused if hangs => format!("must wait, because {to} hangs"),
        MessageStep::ReceiverPaused => format!("must wait, because {to} is paused"),
        MessageStep::Queued => format!("must wait in the queue of {to}"),
        MessageStep::QueueFull => format!("is dropped, because the queue of {to} is full"),
        MessageStep::ReceiverDown | MessageStep::DiscardedUnread => {
            format!("is lost, because {to} is down")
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

/// `a heartbeat`, `an offer`.
fn with_article(kind: &str) -> String {
    let article = if kind.starts_with(['a', 'e', 'i', 'o', 'u']) { "an" } else { "a" };
    format!("{article} {}", kind_text(kind))
}
