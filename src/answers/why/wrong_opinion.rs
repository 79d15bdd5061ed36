//! Explains a wrong opinion: why it happened, and what would have prevented it.
//!
//! The *observer* has considered the living *subject* dead, and the engine has recorded the
//! [`Cause`]. [`Investigation::diagnose`] decides which case that is, and finds its details in the
//! events. The result is a [`Diagnosis`]. For packet loss, it has these parts:
//!
//! - the *summary*, which ends the answer: "m0 wrongly considered n3 dead for 500 ms, because
//!   *messages were lost*."
//! - the *reason*: "3 heartbeats from n3 to m0 were lost."
//! - the *advice*: a setting that helps when the run is repeated, or else how long the silence
//!   lasted, which a timeout would have to outlast.
//!
//! These are the moments of a wrong opinion, with a timeout of 3 s and a confirmation of 1 s:
//!
//! | time | what happens | name |
//! |---|---|---|
//! | 10.0 s | the subject sends the last heartbeat that arrives | `last_heartbeat_sent()` |
//! | 10.1 s | that heartbeat arrives, and the timeout starts | `silent_since()` |
//! | 13.1 s | the timeout expires, and the observer suspects the subject | `suspected_at()` |
//! | 14.1 s | the observer considers the subject dead | `wrong_opinion.start` |
//! | 16.1 s | the observer trusts the subject again | `wrong_opinion.end` |

use std::collections::BTreeSet;

use hbsim_base::units::{Span, Time};
use hbsim_sim::events::{Event, MessageInfo, MessageStep, OpinionChange, Period};
use hbsim_sim::model::{
    Authority, Capacity, FaultEffect, NodeId, NodeRole, Opinion, in_one_unit, rounded_up,
};
use hbsim_sim::results::{Cause, WrongOpinion, WrongOpinionEnd};

use super::event_lines::{announces_other_monitor, kind_text};
use super::remedies::Remedy;
use super::repetitions::collapse;
use super::{
    Incident, IncidentContext, IncidentReport, MAX_EVENT_LINES, Suggestion, TrySetting, count_text,
    event_lines, format_duration, format_time, is_crash, remedies,
};

/// Creates the report of a wrong opinion.
pub(super) fn explain_wrong_opinion(
    incident: &Incident<'_>,
    wrong_opinion: &WrongOpinion,
    context: &IncidentContext<'_>,
    try_setting: TrySetting<'_>,
) -> IncidentReport {
    let WrongOpinion { pair, start, end, ending, .. } = *wrong_opinion;
    let observer = &context.name(pair.observer);
    let subject = &context.name(pair.subject);
    let investigation =
        Investigation { incident, wrong_opinion, context, observer, subject, try_setting };
    let Diagnosis { summary, reason, advice, setting } = investigation.diagnose();

    let is_false_positive = investigation.is_false_positive();
    let effect = match context.scenario.topology_properties().authority {
        Authority::Majority if is_false_positive => {
            " Most nodes agreed, so it was a false positive."
        }
        Authority::Majority => " Most nodes did not agree, so it was no false positive.",
        _ if is_false_positive => "",
        _ => " The cluster did not act on this opinion.",
    };
    let answer = format!(
        "{observer} wrongly considered {subject} dead for {}, because {summary}.{effect}",
        if end > start { format_duration(end - start) } else { "a moment".to_owned() },
    );

    let ending = match ending {
        WrongOpinionEnd::Corrected => format!("Then {observer} trusted {subject} again."),
        WrongOpinionEnd::SubjectCrashed if context.subject_is_killed(end) => {
            format!("Then an action killed {subject}.")
        }
        WrongOpinionEnd::SubjectCrashed => format!("Then {subject} really crashed."),
        WrongOpinionEnd::ObserverCrashed => format!("Then {observer} itself crashed."),
        WrongOpinionEnd::RunEnded => "Then the run ended.".to_owned(),
    };
    let title = format!(
        "{}: wrong opinion {} of {}, from {} to {}. {ending}",
        incident.run_label(),
        incident.number,
        incident.outcome.wrong_opinions_total(),
        format_time(start),
        format_time(end),
    );

    let mut explanation = vec![reason];
    explanation.extend(advice);
    IncidentReport {
        answer,
        explanation,
        settings: Vec::from_iter(setting.map(|setting| Suggestion(vec![setting]))),
        title,
        events: collapse(&event_lines::event_lines(context), MAX_EVENT_LINES),
        reference: investigation.silent_since().map(|since| ("silence", since)),
        ..IncidentReport::default()
    }
}

/// What the report says about the cause of a wrong opinion.
struct Diagnosis {
    /// The words after "because" in the answer.
    summary: String,
    /// The first paragraph.
    reason: String,
    /// The second paragraph.
    advice: Option<String>,
    /// A setting that has helped when the run was repeated, in the syntax of `--set`.
    setting: Option<String>,
}

impl Diagnosis {
    fn new(summary: &str, reason: String) -> Diagnosis {
        Diagnosis { summary: summary.to_owned(), reason, advice: None, setting: None }
    }

    fn with_advice(self, advice: String) -> Diagnosis {
        Diagnosis { advice: Some(advice), ..self }
    }

    fn with_remedy(self, Remedy { text, setting }: Remedy) -> Diagnosis {
        Diagnosis { setting: Some(setting), ..self.with_advice(text) }
    }
}

/// A wrong opinion, and all that is needed to explain it.
struct Investigation<'a> {
    incident: &'a Incident<'a>,
    wrong_opinion: &'a WrongOpinion,
    context: &'a IncidentContext<'a>,
    /// The names of the two nodes.
    observer: &'a str,
    subject: &'a str,
    try_setting: TrySetting<'a>,
}

// The diagnosis and its sentences.
impl Investigation<'_> {
    fn diagnose(&self) -> Diagnosis {
        let Self { observer, subject, .. } = self;

        // The engine has no cause of its own for these two cases.
        if self.has_subject_given_up() {
            let reason = format!(
                "{subject} had read no acknowledgement between two of its own checks, so it gave \
                 up before {observer} did."
            );
            return Diagnosis::new(&format!("{subject} closed its connection"), reason);
        }
        if self.is_for_silent_region() {
            let reason = "No report of its coordinator arrived in time. A global monitor cannot \
                tell a region that is cut off from a dead one, and silent_region = \"dead\" takes \
                it for dead.";
            return Diagnosis::new("its region was silent", reason.to_owned());
        }

        match self.wrong_opinion.cause {
            Cause::ReportedByOther => {
                Diagnosis::new("another node reported it as dead", self.relay_reason())
            }
            Cause::Partition => self.diagnose_partition(),
            Cause::Pause => {
                let summary = self.stall_summary().unwrap_or(format!("{subject} was paused"));
                Diagnosis::new(&summary, self.pause_reason()).with_advice(self.end_of_silence())
            }
            Cause::ObserverPause => self.diagnose_observer_pause(),
            Cause::Overload => self.diagnose_overload(),
            Cause::Loss => Diagnosis::new("messages were lost", self.loss_reason())
                .with_advice(self.end_of_silence()),
            Cause::StartUp => {
                Diagnosis::new("no heartbeat had arrived yet", self.start_up_reason())
                    .with_advice(self.end_of_silence())
            }
            Cause::Latency => self.diagnose_latency(),
        }
    }

    /// The usual advice: how long the subject was silent, which a timeout would have to outlast.
    fn end_of_silence(&self) -> String {
        let Self { observer, subject, .. } = self;
        let silent_since = self.silent_since().unwrap_or(Time::ZERO);
        if let Some(next) = self.next_heartbeat() {
            let silent_for = format_duration(next.max(silent_since) - silent_since);
            return format!(
                "{observer} next received a heartbeat from {subject} at {}, after {silent_for} of \
                 silence.",
                format_time(next)
            );
        }

        let silent_for = format_duration(self.wrong_opinion.end - silent_since);
        if self.context.subject_is_killed(self.wrong_opinion.end) {
            return format!("{subject} was killed after {silent_for} of silence.");
        }
        format!(
            "No heartbeat from {subject} arrived while {observer} considered it dead, so only a \
             timeout of more than {silent_for} would have prevented it."
        )
    }

    /// Says who told the observer, and where the wrong opinion began.
    fn relay_reason(&self) -> String {
        let Self { context, observer, subject, .. } = self;
        let reporter = self.reporter().map_or("another node".to_owned(), |node| context.name(node));
        let text = format!(
            "{observer} did not detect this itself, but accepted the opinion of {reporter}."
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
        match self.first_suspicion() {
            Some((at, node)) => format!(
                "{text} {} was the first to suspect {subject}, at {}. A longer timeout there would \
                 have prevented it, or a longer suspicion, so that {subject} can refute it.",
                context.name(node),
                format_time(at),
            ),
            None => {
                format!("{text} A longer timeout of the first observer would have prevented it.")
            }
        }
    }

    fn diagnose_partition(&self) -> Diagnosis {
        let is_partition = |effect: &FaultEffect| matches!(effect, FaultEffect::Partition(_));
        let partition = self.context.last_fault(None, self.wrong_opinion.start, is_partition);
        let blocked = self.earlier_messages(|_, step| {
            matches!(step, MessageStep::Blocked | MessageStep::AttemptBlocked)
        });
        let reason = format!(
            "A partition separated {} and {}{}. It blocked {} before the timeout expired.",
            self.observer,
            self.subject,
            duration_text(partition),
            count_text(self.wrong_opinion.missing.blocked, &common_kind(&blocked)),
        );
        let diagnosis = Diagnosis::new("a partition separated them", reason);

        match remedies::quorum(self.incident, self.try_setting) {
            Some(remedy) => diagnosis.with_remedy(remedy),
            None if self.is_false_positive() => diagnosis.with_advice(format!(
                "A partition looks like a crash. A quorum helps only if most observers can still \
                 reach the node. {} A timeout that outlasts the partition also delays the \
                 detection of every crash.",
                self.end_of_silence()
            )),
            None => diagnosis,
        }
    }

    /// Names a stall, if one has silenced the subject. The engine has no cause for that, and counts
    /// it as a pause.
    fn stall_summary(&self) -> Option<String> {
        let is_silenced = self.silencing_stall().is_some() || self.stall_beyond_limit().is_some();
        is_silenced.then(|| format!("the application of {} stalled", self.subject))
    }

    /// Says how that stall silenced the subject: by making it leave, or stopping its messages.
    fn stall_reason(&self) -> Option<String> {
        let (stall, effect) = match self.stall_beyond_limit() {
            Some((stall, limit)) => (stall, format!("So the node left after {limit}.")),
            None => (self.silencing_stall()?, "It also sends the messages.".to_owned()),
        };
        let duration = duration_text(Some(stall));
        Some(format!("The application of {} stalled{duration}. {effect}", self.subject))
    }

    /// Says how the subject was silenced: by a stall, or else by a pause of its process.
    fn pause_reason(&self) -> String {
        self.stall_reason().unwrap_or_else(|| {
            let duration = duration_text(self.last_pause(self.context.subject));
            format!("{} could not send, because it was paused{duration}.", self.subject)
        })
    }

    fn diagnose_observer_pause(&self) -> Diagnosis {
        let Self { observer, subject, .. } = self;
        let summary = format!("{observer} itself was paused");
        let pause = self.last_pause(self.wrong_opinion.pair.observer);
        let waiting = match self.wrong_opinion.missing.receiver_paused {
            0 => String::new(),
            waiting => format!(", when {} arrived", count_text(waiting, "message")),
        };
        let reason =
            format!("{summary}{}{waiting}. {subject} worked normally.", duration_text(pause));
        let mut diagnosis = Diagnosis::new(&summary, reason).with_advice(self.end_of_silence());

        if let Some(pause) = pause
            && let Some(Remedy { text, setting }) = self.pause_guard(pause)
        {
            diagnosis.reason += &format!(" {text}");
            diagnosis.setting = Some(setting);
        }
        diagnosis
    }

    /// A guard of half the length of the observer's pause, if that prevents the wrong opinion.
    fn pause_guard(&self, pause: &Period) -> Option<Remedy> {
        if pause.until == Time::NEVER || self.context.scenario.detector.is_disabled() {
            return None;
        }
        let length = pause.until - pause.from;
        let guard = in_one_unit(rounded_up(length.fraction(0.5)));
        let setting = format!("verdict.local_pause_guard={guard}");
        if !self.incident.is_prevented_by(&setting, self.try_setting) {
            return None;
        }

        let text = format!(
            "A local_pause_guard shorter than {}, such as {guard}, would have prevented the wrong \
             opinion.",
            format_duration(length)
        );
        Some(Remedy { text, setting })
    }

    fn diagnose_overload(&self) -> Diagnosis {
        let summary = "messages arrived faster than they were handled";
        let diagnosis = Diagnosis::new(summary, self.overload_reason());
        let remedy = remedies::capacity(self.incident, self.try_setting)
            .or_else(|| remedies::separate_thread(self.incident, self.try_setting));
        match remedy {
            Some(remedy) => diagnosis.with_remedy(remedy),
            None => diagnosis.with_advice(self.end_of_silence()),
        }
    }

    /// Says why messages waited in a queue. It names the first reason that applies: a slow node, a
    /// backlog of requests, or the capacity of the observer.
    fn overload_reason(&self) -> String {
        let Self { context, observer, subject, .. } = self;
        let text = format!(
            "{} between {subject} and {observer} waited in a queue or arrived when it was full.",
            count_text(self.wrong_opinion.missing.queued, "message"),
        );

        if let Some((node, slow)) = self.slow_node() {
            return format!("{text} {} was slow{}.", context.name(node), duration_text(Some(slow)));
        }
        if context.scenario.load().is_some()
            && let Some(capacity) = context.scenario.clients.and_then(|clients| clients.capacity)
            && let Some(node) = self.node_with_backlog()
        {
            return format!(
                "Requests had piled up at {}, which serves {capacity}. Its application also \
                 handles the heartbeats, so these waited behind the requests for too long.",
                context.name(node)
            );
        }
        match context.scenario.topology_properties().process.capacity {
            Some(Capacity { per_message, queue }) => format!(
                "{text} {observer} needs {per_message} for each message, and its queue holds \
                 {queue}."
            ),
            None => text,
        }
    }

    /// Says how many messages were lost, and between which nodes.
    fn loss_reason(&self) -> String {
        let Self { context, observer, subject, .. } = self;
        let lost = self.earlier_messages(|message, step| {
            matches!(step, MessageStep::Lost | MessageStep::AttemptLost)
                && message.sent >= self.last_heartbeat_sent()
        });
        let is_direct = |message: &MessageInfo| {
            let ends = [message.from, message.to];
            ends.contains(&context.subject) && ends.iter().any(|node| context.is_observer(*node))
        };

        let number = self.wrong_opinion.missing.lost;
        let verb = if number == 1 { "was" } else { "were" };
        let count = count_text(number, &common_kind(&lost));
        if context.scenario.topology_properties().has_tables() || !lost.iter().all(is_direct) {
            format!(
                "{count} from or to {observer} or {subject} {verb} lost. Heartbeats may also \
                 arrive through other nodes."
            )
        } else if lost.iter().all(|message| message.from == context.subject) {
            format!("{count} from {subject} to {observer} {verb} lost.")
        } else {
            format!("{count} between {observer} and {subject} {verb} lost.")
        }
    }

    /// Says since when the observer had waited for the first heartbeat: since a restart of the
    /// subject, or since it began to watch, whichever was later.
    fn start_up_reason(&self) -> String {
        let Self { context, observer, subject, .. } = self;
        let watched_since = self.watched_since();
        match context.last_fault(Some(context.subject), self.wrong_opinion.start, is_crash) {
            Some(crash) if watched_since <= crash.until => format!(
                "{subject} had restarted at {}, and {observer} had not received a heartbeat since \
                 then.",
                format_time(crash.until)
            ),
            _ => format!(
                "{observer} had received no heartbeat from {subject} since it started to watch it \
                 at {}.",
                format_time(watched_since)
            ),
        }
    }

    fn diagnose_latency(&self) -> Diagnosis {
        let Self { context, observer, subject, .. } = self;
        let summary = "no heartbeat arrived in time";

        // If the subject sends its heartbeats to another monitor now, a longer timeout would not
        // help. So there is no advice.
        if let Some((at, sender)) = self.news_of_other_monitor() {
            let reason = format!(
                "No message was lost. At {}, {subject} learned from {} which monitor is active, \
                 and stopped sending heartbeats to {observer}.",
                format_time(at),
                context.name(sender),
            );
            return Diagnosis::new(summary, reason);
        }

        Diagnosis::new(summary, self.latency_reason()).with_advice(self.end_of_silence())
    }

    /// Says why no heartbeat arrived in time, although none was lost.
    fn latency_reason(&self) -> String {
        let Self { context, observer, subject, .. } = self;
        if context.scenario.topology_properties().has_tables() {
            return format!(
                "No pause, partition, overload or heavy loss explains it. Heartbeats spread on \
                 random paths, and slow links or bad luck kept all newer ones of {subject} from \
                 reaching {observer} in time."
            );
        }

        let dropped = self.earlier_messages(|message, step| {
            step == MessageStep::ConnectionClosed && message.sent >= self.last_heartbeat_sent()
        });
        if !dropped.is_empty() && context.scenario.network.connections().gives_up_on_late_reply {
            return "A reply was late, so the connection was closed. Messages were dropped until a \
                    new one was ready."
                .to_owned();
        }

        if let Some((arrived, message)) = self.message_on_its_way() {
            format!(
                "No message was lost, but a {} that {subject} sent at {} took {}.",
                kind_text(message.kind),
                format_time(message.sent),
                format_duration(arrived - message.sent)
            )
        } else if let Some(message) = self.message_sent_too_late() {
            format!(
                "No message was lost or late: {subject} sent no {} before {}, and the timeout had \
                 already expired then.",
                kind_text(message.kind),
                format_time(message.sent),
            )
        } else {
            format!("No message was lost, but information about {subject} came too late.")
        }
    }
}

// What the events show.
impl Investigation<'_> {
    /// When the timeout of the detector started, if that was recorded. A detector that counts
    /// missed replies has no such moment, and records a silence without a length.
    fn timeout_start(&self) -> Option<Time> {
        let silence = self.context.silence?;
        (silence.since < silence.deadline).then_some(silence.since)
    }

    /// When the silence began for the observer. Without a timeout, the sending of the last
    /// heartbeat is the closest moment that is known.
    fn silent_since(&self) -> Option<Time> {
        self.timeout_start().or(self.wrong_opinion.last_heartbeat)
    }

    /// When the last heartbeat that arrived was sent. Only later messages could have prevented the
    /// wrong opinion. Without a heartbeat, it is the start of the timeout, or else of the run.
    fn last_heartbeat_sent(&self) -> Time {
        self.wrong_opinion.last_heartbeat.or(self.timeout_start()).unwrap_or(Time::ZERO)
    }

    /// When the observer suspected the subject or, without a suspicion, considered it dead.
    fn suspected_at(&self) -> Time {
        self.context.suspected.unwrap_or(self.wrong_opinion.start)
    }

    /// When the observer first received a heartbeat after its suspicion, or trusted the subject
    /// again.
    fn next_heartbeat(&self) -> Option<Time> {
        let context = self.context;
        let is_heartbeat = |event: &Event| match event {
            Event::HeartbeatReceived { pair, .. } => context.is_observer(pair.observer),
            Event::OpinionChanged(change) => {
                context.is_observer(change.pair.observer) && change.opinion == Opinion::Trusted
            }
            _ => false,
        };
        let mut later = context.events.iter().filter(|logged| logged.at >= self.suspected_at());
        Some(later.find(|logged| is_heartbeat(&logged.event))?.at)
    }

    /// When the observer last started to watch the subject, or else the start of the run.
    fn watched_since(&self) -> Time {
        let start = self.context.events.iter().rfind(|logged| {
            logged.at <= self.wrong_opinion.start && self.context.starts_watching(&logged.event)
        });
        start.map_or(Time::ZERO, |logged| logged.at)
    }

    /// Whether the cluster has acted on the wrong opinion.
    fn is_false_positive(&self) -> bool {
        let Self { context, wrong_opinion, .. } = self;
        let is_overlapping_verdict = |period: &Period| {
            matches!(period.event, Event::DeclaredDead(_))
                && period.from <= wrong_opinion.end
                && wrong_opinion.start <= period.until
        };
        context.scenario.topology_properties().authority == Authority::FirstObserver
            || context.periods.iter().any(is_overlapping_verdict)
            || self.incident.history.is_some_and(|history| history.agrees_with(wrong_opinion))
    }

    /// Whether the wrong opinion began because the subject closed its connection. Only a topology
    /// with a `longest_delay` lets a living subject do so.
    fn has_subject_given_up(&self) -> bool {
        self.context.scenario.topology_model().longest_delay.is_some()
            && self.context.events.iter().any(|logged| {
                logged.at == self.wrong_opinion.start
                    && matches!(logged.event, Event::ConnectionClosed(_))
            })
    }

    /// Whether the observer is a global monitor that came to its opinion without a report, because
    /// the subject's whole region was silent.
    fn is_for_silent_region(&self) -> bool {
        let WrongOpinion { pair, start, .. } = *self.wrong_opinion;
        self.context.scenario.cluster().role(pair.observer) == NodeRole::Global
            && self.earlier_opinions().any(|(at, change)| {
                at == start && change.pair.observer == pair.observer && change.reported_by.is_none()
            })
    }

    /// When any observer changed its opinion of the subject, up to the start of the wrong opinion.
    fn earlier_opinions(&self) -> impl Iterator<Item = (Time, OpinionChange)> {
        self.context.events.iter().filter_map(|logged| match logged.event {
            Event::OpinionChanged(change) if logged.at <= self.wrong_opinion.start => {
                Some((logged.at, change))
            }
            _ => None,
        })
    }

    /// The node from which the observer has taken over its opinion.
    fn reporter(&self) -> Option<NodeId> {
        let (_, change) = self
            .earlier_opinions()
            .filter(|(_, change)| self.context.is_observer(change.pair.observer))
            .last()?;
        change.reported_by
    }

    /// When an observer first suspected the subject by itself, and which one. Only the time since
    /// all observers last trusted the subject counts.
    fn first_suspicion(&self) -> Option<(Time, NodeId)> {
        let mut suspecting = BTreeSet::new();
        let mut first = None;
        for (at, change) in self.earlier_opinions() {
            if change.opinion == Opinion::Trusted {
                suspecting.remove(&change.pair.observer);
                if suspecting.is_empty() {
                    first = None;
                }
            } else {
                suspecting.insert(change.pair.observer);
                if first.is_none() && change.reported_by.is_none() {
                    first = Some((at, change.pair.observer));
                }
            }
        }
        first
    }

    /// Each step of each message, such as its sending or its loss, with the time of the step.
    fn message_steps(&self) -> impl Iterator<Item = (Time, MessageInfo, MessageStep)> {
        self.context.events.iter().filter_map(|logged| match logged.event {
            Event::Message { message, step, .. } => Some((logged.at, message, step)),
            _ => None,
        })
    }

    /// The messages with a wanted step, such as a loss, up to the start of the wrong opinion.
    fn earlier_messages(
        &self,
        is_wanted: impl Fn(&MessageInfo, MessageStep) -> bool,
    ) -> Vec<MessageInfo> {
        let mut messages = Vec::new();
        for (at, message, step) in self.message_steps() {
            if at <= self.wrong_opinion.start && is_wanted(&message, step) {
                messages.push(message);
            }
        }
        messages
    }

    /// A message that the subject sent after its last heartbeat, and that was still on its way when
    /// the subject was suspected. The time is that of its arrival.
    fn message_on_its_way(&self) -> Option<(Time, MessageInfo)> {
        for (at, message, step) in self.message_steps() {
            if step == MessageStep::Received
                && message.from == self.context.subject
                && self.last_heartbeat_sent() < message.sent
                && message.sent < self.suspected_at()
                && self.suspected_at() <= at
            {
                return Some((at, message));
            }
        }
        None
    }

    /// The first message that the subject sent when it was already suspected.
    fn message_sent_too_late(&self) -> Option<MessageInfo> {
        self.message_steps().map(|(_, message, _)| message).find(|message| {
            message.from == self.context.subject && message.sent >= self.suspected_at()
        })
    }

    /// When the subject last learned during the silence that another monitor is active, and from
    /// which node.
    fn news_of_other_monitor(&self) -> Option<(Time, NodeId)> {
        let silence = self.last_heartbeat_sent()..=self.wrong_opinion.start;
        let mut news = None;
        for (at, message, step) in self.message_steps() {
            if announces_other_monitor(self.context, &message, step) && silence.contains(&at) {
                news = Some((at, message.from));
            }
        }
        news
    }

    fn last_pause(&self, node: NodeId) -> Option<&Period> {
        let is_pause = |effect: &FaultEffect| matches!(effect, FaultEffect::Pause(_));
        self.context.last_fault(Some(node), self.wrong_opinion.start, is_pause)
    }

    /// The stall of the subject's application during which the wrong opinion began.
    fn current_stall(&self) -> Option<&Period> {
        let WrongOpinion { pair, start, .. } = *self.wrong_opinion;
        self.context
            .last_fault(Some(pair.subject), start, FaultEffect::stalls_application)
            .filter(|stall| start <= stall.until)
    }

    /// The current stall, if heartbeats or replies need the application, so that it stops them.
    fn silencing_stall(&self) -> Option<&Period> {
        let stall = self.current_stall()?;
        self.context.scenario.topology_properties().process.needs_application().then_some(stall)
    }

    /// The current stall and the `stall_limit`, if the stall had reached that limit.
    fn stall_beyond_limit(&self) -> Option<(&Period, Span)> {
        let stall = self.current_stall()?;
        let limit = self.context.scenario.topology_properties().process.stall_limit?;
        (stall.from + limit <= self.wrong_opinion.start).then_some((stall, limit))
    }

    /// The observer or else the subject, if it was slow during the silence, and when it was slow.
    fn slow_node(&self) -> Option<(NodeId, &Period)> {
        let WrongOpinion { pair, start, .. } = *self.wrong_opinion;
        let is_slow = |effect: &FaultEffect| matches!(effect, FaultEffect::SlowProcessing(_));
        for node in [pair.observer, pair.subject] {
            if let Some(slow) = self.context.last_fault(Some(node), start, is_slow)
                && slow.until > self.last_heartbeat_sent()
            {
                return Some((node, slow));
            }
        }
        None
    }

    /// The subject or else the observer, if requests have kept it from sending or from reading.
    fn node_with_backlog(&self) -> Option<NodeId> {
        let context = self.context;
        let pair = self.wrong_opinion.pair;
        [pair.subject, pair.observer].into_iter().find(|&node| {
            let could_not_send = context
                .events
                .iter()
                .any(|logged| matches!(logged.event, Event::ActionQueued(busy) if busy == node));
            let unread = self.earlier_messages(|message, step| {
                message.to == node && step == MessageStep::Queued
            });
            let could_not_read = !unread.is_empty() && context.scenario.cluster().is_member(node);
            could_not_send || could_not_read
        })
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
