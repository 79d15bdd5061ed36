//! Explains a wrong opinion: why it happened, and what would have prevented it.
//!
//! The *observer* has considered the living *subject* dead. The engine has recorded the [`Cause`],
//! and for each cause, a method of [`WrongOpinionExplanation`] finds the details in the events. For
//! packet loss, the report has these parts:
//!
//! - the *answer*: "m0 wrongly considered n3 dead for 500 ms, because messages were lost."
//! - the *reason*: "3 heartbeats from n3 to m0 were lost."
//! - the *advice*: a setting that helps when the run is repeated, or else how long the silence
//!   lasted, which a timeout would have to outlast.

use std::collections::BTreeSet;

use hbsim_base::units::Time;
use hbsim_sim::events::{Event, MessageInfo, MessageStep, OpinionChange, Period};
use hbsim_sim::model::{
    Authority, Capacity, FaultEffect, NodeId, NodeRole, Opinion, in_one_unit, rounded_up,
};
use hbsim_sim::results::{Cause, WrongOpinion, WrongOpinionEnd};

use super::event_lines::{is_role_of_other, kind_text};
use super::remedies::Remedy;
use super::repetitions::collapse;
use super::{
    Incident, IncidentContext, IncidentReport, MAX_EVENT_LINES, SettingTest, count_text,
    event_lines, format_duration, format_time, remedies,
};

/// Creates the report of a wrong opinion.
pub(super) fn explain_wrong_opinion(
    incident: &Incident<'_>,
    wrong_opinion: &WrongOpinion,
    context: &IncidentContext<'_>,
    helps: SettingTest<'_>,
) -> IncidentReport {
    let WrongOpinion { pair, start, end, ending, cause, .. } = *wrong_opinion;
    let observer = context.name(pair.observer);
    let subject = context.name(pair.subject);
    let total = incident.outcome.wrong_opinions_total();
    let ending = match ending {
        WrongOpinionEnd::Corrected => format!("Then {observer} trusted {subject} again."),
        WrongOpinionEnd::SubjectCrashed if context.subject_is_killed(end) => {
            format!("Then an action killed {subject}.")
        }
        WrongOpinionEnd::SubjectCrashed => format!("Then {subject} really crashed."),
        WrongOpinionEnd::ObserverCrashed => format!("Then {observer} itself crashed."),
        WrongOpinionEnd::RunEnded => "Then the run ended.".to_owned(),
    };

    // A wrong opinion is only a false positive if the cluster has acted on it.
    let is_verdict = |period: &Period| {
        matches!(period.event, Event::DeclaredDead(_))
            && period.from <= end
            && start <= period.until
    };
    let authority = context.scenario.topology_properties().authority;
    let is_false_positive = authority == Authority::FirstObserver
        || context.periods.iter().any(is_verdict)
        || incident.history.is_some_and(|history| history.agrees_with(wrong_opinion));
    let effect = match authority {
        Authority::Majority if is_false_positive => {
            " Most nodes agreed, so it was a false positive."
        }
        Authority::Majority => " Most nodes did not agree, so it was no false positive.",
        _ if is_false_positive => "",
        _ => " The cluster did not act on this opinion.",
    };

    let reasons =
        WrongOpinionExplanation { incident, wrong_opinion, context, observer, subject, helps };
    let WrongOpinionExplanation { observer, subject, .. } = &reasons;
    let answer = format!(
        "{observer} wrongly considered {subject} dead for {}, because {}.{effect}",
        if end > start { format_duration(end - start) } else { "a moment".to_owned() },
        special_cause(&reasons).unwrap_or_else(|| cause_text(cause, observer, subject)),
    );
    let title = format!(
        "{}: wrong opinion {} of {total}, from {} to {}. {ending}",
        incident.run_label(),
        incident.number,
        format_time(start),
        format_time(end),
    );

    let mut settings = Vec::new();
    IncidentReport {
        answer,
        explanation: reasons.paragraphs(is_false_positive, &mut settings),
        settings,
        title,
        events: collapse(&event_lines::event_lines(context), MAX_EVENT_LINES),
        reference: reasons.silent_since().map(|since| ("silence", since)),
        ..IncidentReport::default()
    }
}

/// Whether the subject has closed its connection at this time, although it was alive. Only a
/// topology with a `longest_delay` lets it do so.
fn has_given_up(context: &IncidentContext<'_>, now: Time) -> bool {
    context.scenario.topology_model().longest_delay.is_some()
        && context
            .events
            .iter()
            .any(|logged| logged.at == now && matches!(logged.event, Event::ConnectionClosed(_)))
}

/// Whether the observer is a global monitor that has changed its opinion at this time without a
/// report, because the subject's whole region was silent.
fn is_for_silent_region(context: &IncidentContext<'_>, now: Time) -> bool {
    let is_own = |change: &OpinionChange| {
        let observer = change.pair.observer;
        context.is_observer(observer)
            && context.scenario.cluster().role(observer) == NodeRole::Global
            && change.reported_by.is_none()
    };
    context.events.iter().any(|logged| {
        logged.at == now && matches!(&logged.event, Event::OpinionChanged(change) if is_own(change))
    })
}

/// The stall that has stopped the heartbeats or the replies of the subject at this time, if there
/// is one.
fn silencing_stall<'a>(context: &'a IncidentContext<'_>, now: Time) -> Option<&'a Period> {
    let stall = context.last_fault(Some(context.subject), now, FaultEffect::stalls_application)?;
    (context.scenario.topology_properties().process.needs_application() && now <= stall.until)
        .then_some(stall)
}

/// A more exact cause, where the engine only counts a pause, latency or a report.
fn special_cause(reasons: &WrongOpinionExplanation<'_, '_>) -> Option<String> {
    let WrongOpinionExplanation { context, subject, wrong_opinion, .. } = reasons;
    let now = wrong_opinion.start;
    if has_given_up(context, now) {
        return Some(format!("{subject} closed its connection"));
    }
    if is_for_silent_region(context, now) {
        return Some("its region was silent".to_owned());
    }

    // A stall during a partition, for example, is not what the paragraphs explain.
    match wrong_opinion.cause {
        Cause::Pause => (),
        Cause::Latency if reasons.other_monitor().is_none() => (),
        _ => return None,
    }
    silencing_stall(context, now).map(|_| format!("the application of {subject} stalled"))
}

/// Describes a cause.
fn cause_text(cause: Cause, observer: &str, subject: &str) -> String {
    match cause {
        Cause::ReportedByOther => "another node reported it as dead".to_owned(),
        Cause::Partition => "a partition separated them".to_owned(),
        Cause::Pause => format!("{subject} was paused"),
        Cause::ObserverPause => format!("{observer} itself was paused"),
        Cause::Overload => "messages arrived faster than they were handled".to_owned(),
        Cause::Loss => "messages were lost".to_owned(),
        Cause::StartUp => "no heartbeat had arrived yet".to_owned(),
        Cause::Latency => "no heartbeat arrived in time".to_owned(),
    }
}

/// Explains the reasons for a wrong opinion.
struct WrongOpinionExplanation<'i, 'a> {
    incident: &'i Incident<'a>,
    wrong_opinion: &'i WrongOpinion,
    context: &'i IncidentContext<'a>,
    observer: String,
    subject: String,
    helps: SettingTest<'i>,
}

impl WrongOpinionExplanation<'_, '_> {
    /// The reason and the advice. Adds the settings that would have helped.
    fn paragraphs(&self, is_false_positive: bool, settings: &mut Vec<String>) -> Vec<String> {
        if has_given_up(self.context, self.wrong_opinion.start) {
            return vec![format!(
                "{} had read no acknowledgement between two of its own checks, so it gave up \
                 before {} did.",
                self.subject, self.observer
            )];
        }
        if is_for_silent_region(self.context, self.wrong_opinion.start) {
            let reason = "No report of its coordinator arrived in time. A global monitor cannot \
                tell a region that is cut off from a dead one, and silent_region = \"dead\" takes \
                it for dead.";
            return vec![reason.to_owned()];
        }

        let reason = match self.wrong_opinion.cause {
            Cause::ReportedByOther => return vec![self.relayed()],
            Cause::Partition => self.partition(),
            Cause::Pause => self.pause(),
            Cause::ObserverPause => self.observer_paused(settings),
            Cause::Overload => self.overload(),
            Cause::Loss => self.loss(),
            Cause::StartUp => self.start_up(),
            Cause::Latency => match self.other_monitor() {
                // The subject sends its heartbeats to another monitor now, so a longer timeout
                // would not help.
                Some(reason) => return vec![reason],
                None => self.latency(),
            },
        };

        let remedy = match self.wrong_opinion.cause {
            Cause::Partition => remedies::quorum(self.incident, self.helps),
            Cause::Overload => remedies::capacity(self.incident, self.helps)
                .or_else(|| remedies::separate_thread(self.incident, self.helps)),
            _ => None,
        };
        let advice = match (remedy, self.wrong_opinion.cause) {
            (Some(Remedy { text, setting }), _) => {
                settings.push(setting);
                text
            }
            (None, Cause::Partition) if !is_false_positive => return vec![reason],
            (None, Cause::Partition) => format!(
                "A partition looks like a crash. A quorum helps only if most observers can still \
                 reach the node. {} A timeout that outlasts the partition also delays the \
                 detection of every crash.",
                self.end_of_silence()
            ),
            (None, _) => self.end_of_silence(),
        };
        vec![reason, advice]
    }

    /// Whether the wrong opinion does not happen with this setting.
    fn is_prevented_by(&self, setting: &str) -> bool {
        (self.helps)(setting, &|_, outcome| self.incident.is_prevented_in(outcome))
    }

    /// When the silence that led to the wrong opinion began for the detector.
    fn silent_since(&self) -> Option<Time> {
        match self.context.silence {
            // A detector that counts missed replies records a silence without a length.
            Some(silence) if silence.since < silence.deadline => Some(silence.since),
            _ => self.wrong_opinion.last_heartbeat,
        }
    }

    /// When the last heartbeat before the wrong opinion was sent. Only later messages could have
    /// prevented it.
    fn last_heartbeat(&self) -> Time {
        self.wrong_opinion.last_heartbeat.or(self.silent_since()).unwrap_or(Time::ZERO)
    }

    /// When the subject was suspected.
    fn suspected_at(&self) -> Time {
        self.context.suspected.unwrap_or(self.wrong_opinion.start)
    }

    /// Says how long the subject was silent.
    fn end_of_silence(&self) -> String {
        let Self { context, observer, subject, .. } = self;
        let is_heartbeat = |event: &Event| match event {
            Event::HeartbeatReceived { pair, .. } => context.is_observer(pair.observer),
            Event::OpinionChanged(change) => {
                context.is_observer(change.pair.observer) && change.opinion == Opinion::Trusted
            }
            _ => false,
        };
        let mut events = context.events.iter();
        let next =
            events.find(|logged| logged.at >= self.suspected_at() && is_heartbeat(&logged.event));

        let silent_since = self.silent_since().unwrap_or(Time::ZERO);
        let Some(next) = next else {
            let silent_for = format_duration(self.wrong_opinion.end - silent_since);
            if context.subject_is_killed(self.wrong_opinion.end) {
                return format!("{subject} was killed after {silent_for} of silence.");
            }
            return format!(
                "No heartbeat from {subject} arrived while {observer} considered it dead, so only \
                 a timeout of more than {silent_for} would have prevented it."
            );
        };
        let silent_for = format_duration(next.at.max(silent_since) - silent_since);
        format!(
            "{observer} next received a heartbeat from {subject} at {}, after {silent_for} of \
             silence.",
            format_time(next.at)
        )
    }

    /// Says who told the observer, and where the wrong opinion began.
    fn relayed(&self) -> String {
        let context = self.context;
        let subject = &self.subject;
        let now = self.wrong_opinion.start;
        let mut opinions = Vec::new();
        for logged in &context.events {
            if let Event::OpinionChanged(change) = logged.event
                && logged.at <= now
            {
                opinions.push((logged.at, change));
            }
        }

        let own = opinions.iter().rfind(|(_, change)| context.is_observer(change.pair.observer));
        let source = own.and_then(|(_, change)| change.reported_by);
        let source = source.map_or("another node".to_owned(), |node| context.name(node));
        let text = format!(
            "{} did not detect this itself, but accepted the opinion of {source}.",
            self.observer
        );
        if let Some((number, origin)) = self.incident.original_opinion() {
            return format!(
                "{text} The first wrong opinion was that of {}, which declared {subject} dead at \
                 {} (cause: {}). --wrong-opinion {number} explains it.",
                context.name(origin.pair.observer),
                format_time(origin.start),
                origin.cause.name(),
            );
        }

        // No observer has declared the subject dead by itself, so the opinion began as a suspicion.
        // Find the first one since the last moment at which all observers trusted the subject.
        let mut suspecting = BTreeSet::new();
        let mut first = None;
        for (at, change) in opinions {
            if change.opinion == Opinion::Trusted {
                suspecting.remove(&change.pair.observer);
                if suspecting.is_empty() {
                    first = None;
                }
            } else {
                suspecting.insert(change.pair.observer);
                if first.is_none() && change.reported_by.is_none() {
                    first = Some((at, change));
                }
            }
        }
        match first {
            Some((at, change)) => format!(
                "{text} {} was the first to suspect {subject}, at {}. A longer timeout there would \
                 have prevented it, or a longer suspicion, so that {subject} can refute it.",
                context.name(change.pair.observer),
                format_time(at),
            ),
            None => {
                format!("{text} A longer timeout of the first observer would have prevented it.")
            }
        }
    }

    /// Says how many messages were lost, and between which nodes.
    fn loss(&self) -> String {
        let Self { observer, subject, .. } = self;
        let lost = self.messages(|message, step| {
            matches!(step, MessageStep::Lost | MessageStep::AttemptLost)
                && message.sent >= self.last_heartbeat()
        });
        let number = self.wrong_opinion.missing.lost;
        let is_from_subject = |message: &MessageInfo| message.from == self.context.subject;
        let is_direct = |message: &MessageInfo| {
            let ends = [message.from, message.to];
            ends.contains(&self.context.subject)
                && ends.iter().any(|node| self.context.is_observer(*node))
        };

        let verb = if number == 1 { "was" } else { "were" };
        let count = count_text(number, &common_kind(&lost));
        if self.context.scenario.topology_properties().has_tables() || !lost.iter().all(is_direct) {
            return format!(
                "{count} from or to {observer} or {subject} {verb} lost. Heartbeats may also \
                 arrive through other nodes."
            );
        }
        if lost.iter().all(is_from_subject) {
            format!("{count} from {subject} to {observer} {verb} lost.")
        } else {
            format!("{count} between {observer} and {subject} {verb} lost.")
        }
    }

    /// The messages with a wanted step, such as a loss, before the subject was declared dead.
    fn messages(&self, is_wanted: impl Fn(&MessageInfo, MessageStep) -> bool) -> Vec<MessageInfo> {
        let events =
            self.context.events.iter().filter(|logged| logged.at <= self.wrong_opinion.start);
        let messages = events.filter_map(|logged| match logged.event {
            Event::Message { message, step, .. } if is_wanted(&message, step) => Some(message),
            _ => None,
        });
        messages.collect()
    }

    /// Says why no heartbeat arrived in time, although none was lost.
    fn latency(&self) -> String {
        let context = self.context;
        let suspected = self.suspected_at();
        let subject = &self.subject;
        if context.scenario.topology_properties().has_tables() {
            return format!(
                "No pause, partition, overload or heavy loss explains it. Heartbeats spread on \
                 random paths, and slow links or bad luck kept all newer ones of {subject} from \
                 reaching {} in time.",
                self.observer
            );
        }

        let dropped = self.messages(|message, step| {
            step == MessageStep::ConnectionClosed && message.sent >= self.last_heartbeat()
        });
        if !dropped.is_empty() && context.scenario.network.connections().gives_up_on_late_reply {
            return "A reply was late, so the connection was closed. Messages were dropped until a \
                    new one was ready."
                .to_owned();
        }

        // Either a message was still on its way when the timeout expired, or none had been sent.
        let mut sent_too_late = None;
        for logged in &context.events {
            let Event::Message { message, step, .. } = logged.event else { continue };
            if message.from != context.subject {
                continue;
            }
            if message.sent >= suspected {
                sent_too_late.get_or_insert(message);
            } else if step == MessageStep::Received
                && logged.at >= suspected
                && message.sent > self.last_heartbeat()
            {
                return format!(
                    "No message was lost, but a {} that {subject} sent at {} took {}.",
                    kind_text(message.kind),
                    format_time(message.sent),
                    format_duration(logged.at - message.sent)
                );
            }
        }
        match sent_too_late {
            Some(message) => format!(
                "No message was lost or late: {subject} sent no {} before {}, and the timeout had \
                 already expired then.",
                kind_text(message.kind),
                format_time(message.sent),
            ),
            None => format!("No message was lost, but information about {subject} came too late."),
        }
    }

    /// Explains that the subject learned during the silence that another monitor is active, if it
    /// did.
    fn other_monitor(&self) -> Option<String> {
        let during_silence = self.last_heartbeat()..=self.wrong_opinion.start;
        let (node, at) =
            self.context.events.iter().rev().find_map(|logged| match &logged.event {
                Event::Message { message, step, .. }
                    if is_role_of_other(self.context, message, *step)
                        && during_silence.contains(&logged.at) =>
                {
                    Some((message.from, logged.at))
                }
                _ => None,
            })?;
        Some(format!(
            "No message was lost. At {}, {} learned from {} which monitor is active, and stopped \
             sending heartbeats to {}.",
            format_time(at),
            self.subject,
            self.context.name(node),
            self.observer
        ))
    }

    /// Says since when the observer had waited for the first heartbeat: since a restart of the
    /// subject, or since it began to watch, whichever was later.
    fn start_up(&self) -> String {
        let context = self.context;
        let now = self.wrong_opinion.start;
        let Self { observer, subject, .. } = self;
        let restart = context
            .last_fault(Some(context.subject), now, |effect| {
                matches!(effect, FaultEffect::Crash { .. })
            })
            .map(|crash| crash.until);
        let watched_since = context.events.iter().rev().find_map(|logged| match logged.event {
            Event::WatchingStarted(pair)
                if context.is_observer(pair.observer) && logged.at <= now =>
            {
                Some(logged.at)
            }
            _ => None,
        });

        match restart {
            Some(restart) if watched_since.is_none_or(|since| since <= restart) => format!(
                "{subject} had restarted at {}, and {observer} had not received a heartbeat since \
                 then.",
                format_time(restart)
            ),
            _ => format!(
                "{observer} had received no heartbeat from {subject} since it started to watch it \
                 at {}.",
                format_time(watched_since.unwrap_or(Time::ZERO))
            ),
        }
    }

    fn partition(&self) -> String {
        let is_partition = |effect: &FaultEffect| matches!(effect, FaultEffect::Partition(_));
        let partition = self.context.last_fault(None, self.wrong_opinion.start, is_partition);
        let blocked = self
            .messages(|_, step| matches!(step, MessageStep::Blocked | MessageStep::AttemptBlocked));
        format!(
            "A partition separated {} and {}{}. It blocked {} before the timeout expired.",
            self.observer,
            self.subject,
            duration_text(partition),
            count_text(self.wrong_opinion.missing.blocked, &common_kind(&blocked)),
        )
    }

    fn last_pause(&self, node: NodeId) -> Option<&Period> {
        let is_pause = |effect: &FaultEffect| matches!(effect, FaultEffect::Pause(_));
        self.context.last_fault(Some(node), self.wrong_opinion.start, is_pause)
    }

    /// Says how the subject was silenced: by a stall that made it leave, by a stall that stopped
    /// its messages, or by a pause of its process.
    fn pause(&self) -> String {
        let context = self.context;
        let now = self.wrong_opinion.start;
        let stall = context.last_fault(Some(context.subject), now, FaultEffect::stalls_application);
        if let Some(stall) = stall
            && let Some(limit) = context.scenario.topology_properties().process.stall_limit
            && (stall.from + limit..=stall.until).contains(&now)
        {
            let duration = duration_text(Some(stall));
            return format!(
                "The application of {} stalled{duration}. So the node left after {limit}.",
                self.subject
            );
        }
        if let Some(stall) = silencing_stall(context, now) {
            let duration = duration_text(Some(stall));
            return format!(
                "The application of {} stalled{duration}. It also sends the messages.",
                self.subject
            );
        }
        let pause = self.last_pause(self.context.subject);
        format!("{} could not send, because it was paused{}.", self.subject, duration_text(pause))
    }

    /// Describes the pause of the observer. Adds a pause guard to `settings` if that helps.
    fn observer_paused(&self, settings: &mut Vec<String>) -> String {
        let pause = self.last_pause(self.wrong_opinion.pair.observer);
        let waiting = match self.wrong_opinion.missing.receiver_paused {
            0 => String::new(),
            waiting => format!(", when {} arrived", count_text(waiting, "message")),
        };
        let text = format!(
            "{} itself was paused{}{waiting}. {} worked normally.",
            self.observer,
            duration_text(pause),
            self.subject
        );

        // If the pause has ended, try a guard of half its length.
        let Some(pause) = pause else { return text };
        if pause.until == Time::NEVER || self.context.scenario.detector.is_disabled() {
            return text;
        }
        let length = pause.until - pause.from;
        let guard = in_one_unit(rounded_up(length.fraction(0.5)));
        let setting = format!("verdict.local_pause_guard={guard}");
        if !self.is_prevented_by(&setting) {
            return text;
        }
        settings.push(setting);
        format!(
            "{text} A local_pause_guard shorter than {}, such as {guard}, would have prevented the \
             wrong opinion.",
            format_duration(length)
        )
    }

    /// Says why messages waited in a queue. It names the first reason that applies: a slow node, a
    /// backlog of requests, or the capacity of the observer.
    fn overload(&self) -> String {
        let context = self.context;
        let WrongOpinion { pair, start, missing, .. } = *self.wrong_opinion;
        let text = format!(
            "{} between {} and {} waited in a queue or arrived when it was full.",
            count_text(missing.queued, "message"),
            self.subject,
            self.observer
        );

        let is_slow = |effect: &FaultEffect| matches!(effect, FaultEffect::SlowProcessing(_));
        for node in [pair.observer, pair.subject] {
            if let Some(slow) = context.last_fault(Some(node), start, is_slow)
                && slow.until > self.last_heartbeat()
            {
                return format!(
                    "{text} {} was slow{}.",
                    context.name(node),
                    duration_text(Some(slow))
                );
            }
        }

        if context.scenario.load().is_some()
            && let Some(capacity) = context.scenario.clients.and_then(|clients| clients.capacity)
        {
            for node in [pair.subject, pair.observer] {
                let could_not_send = context.events.iter().any(
                    |logged| matches!(logged.event, Event::ActionQueued(busy) if busy == node),
                );
                let unread = self
                    .messages(|message, step| message.to == node && step == MessageStep::Queued);
                let could_not_read =
                    !unread.is_empty() && context.scenario.cluster().is_member(node);
                if could_not_send || could_not_read {
                    return format!(
                        "Requests had piled up at {}, which serves {capacity}. Its application \
                         also handles the heartbeats, so these waited behind the requests for too \
                         long.",
                        context.name(node)
                    );
                }
            }
        }

        match context.scenario.topology_properties().process.capacity {
            Some(Capacity { per_message, queue }) => format!(
                "{text} {} needs {per_message} for each message, and its queue holds {queue}.",
                self.observer
            ),
            None => text,
        }
    }
}

/// ` for 4.2 s, from 10 s to 14.2 s`, as far as it is known.
fn duration_text(period: Option<&Period>) -> String {
    match period {
        None => String::new(),
        Some(period) if period.until == Time::NEVER => {
            format!(" from {} on", format_time(period.from))
        }
        Some(Period { from, until, .. }) => format!(
            " for {}, from {} to {}",
            format_duration(*until - *from),
            format_time(*from),
            format_time(*until)
        ),
    }
}

/// The kind of these messages, or `message` if they have different kinds.
fn common_kind(messages: &[MessageInfo]) -> String {
    match messages {
        [first, others @ ..] if others.iter().all(|other| other.kind == first.kind) => {
            kind_text(first.kind)
        }
        _ => "message".to_owned(),
    }
}
