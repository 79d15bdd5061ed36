//! Explains a single wrong opinion or a single crash: what happened, and what would have prevented
//! the wrong opinion or shortened the detection. Where hbsim cannot know the cause, [`Evidence`]
//! only lists the events.
//!
//! - An *incident* is the wrong opinion or the crash. Its *subject* is the node that was considered
//!   dead or has crashed, and its *observer* is the node that judged the subject.
//! - A wrong opinion is *relayed* if the observer only took it over from another node.
//!
//! The outcome of a run lists its incidents, but has no events. So there are three steps:
//!
//! 1. The caller repeats the run, and records what [`Incident::event_filter`] selects.
//! 2. [`Incident::explain`] narrows these events down to an [`IncidentContext`].
//! 3. The module `wrong_opinion` or `crash` turns that context into an [`IncidentReport`].

mod crash;
mod diagram;
mod event_lines;
mod evidence;
mod packets;
mod remedies;
mod repetitions;
mod wrong_opinion;

use std::sync::Arc;

use hbsim_base::units::{Span, Time, TimeRange};
use hbsim_report::chart::Chart;
use hbsim_report::{Block, Report, ReportTable, Section};
use hbsim_sim::events::{
    ActiveFault, Event, EventFilter, MessageStep, Period, ROLE_MESSAGE, RecordedEvents, Silence,
    TimedEvent,
};
use hbsim_sim::model::{DegradedLinks, FaultEffect, NodeId, Opinion, Partitions};
use hbsim_sim::results::{
    Cause, CrashRecord, History, MAX_WRONG_OPINIONS, Outcome, WrongOpinion, WrongOpinionEnd,
};
use hbsim_sim::scenario::{Parameter, ParameterRole, Scenario};
use serde::Serialize;

use super::setup::list_text;
use crate::analysis::settings::Setting;
use diagram::Diagram;
pub(crate) use evidence::{Case, Evidence};
use packets::packets_in;

/// The wrong opinion or the crash to explain.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Incident<'a> {
    /// The scenario in which it happened.
    pub scenario: &'a Scenario,
    /// The number of the run.
    pub run: u32,
    /// Its number among the wrong opinions or crashes of the run, from 1.
    pub number: usize,
    /// The wrong opinion or the crash itself.
    pub kind: IncidentKind<'a>,
    /// The outcome of the run.
    pub outcome: &'a Outcome,
    /// What happened to its nodes, if the majority decides.
    pub history: Option<&'a History>,
}

/// A wrong opinion or a crash.
#[derive(Clone, Copy, Debug)]
pub(crate) enum IncidentKind<'a> {
    /// An observer considered a subject dead that was up.
    WrongOpinion(&'a WrongOpinion),
    /// A node crashed.
    Crash(&'a CrashRecord),
}

/// `helps(setting, is_better)` repeats the run with a setting in the syntax of `--set`. It returns
/// whether the setting is valid, and `is_better(outcome_before, outcome_after)` holds.
type SettingTest<'a> = &'a dyn Fn(&str, &dyn Fn(&Outcome, &Outcome) -> bool) -> bool;

/// The explanation.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct IncidentReport {
    /// What happened and why, in one or two sentences.
    pub answer: String,
    /// Why a protocol has failed.
    #[serde(skip_serializing_if = "String::is_empty")]
    error: String,
    /// Paragraphs with the details, and with what would have helped.
    pub explanation: Vec<String>,
    /// Settings that would have helped, in the syntax of `--set`.
    pub settings: Vec<String>,
    /// The lines that make such a change in the configuration of a real system.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub lines_to_paste: Vec<String>,
    /// Names the run and the incident.
    pub title: String,
    /// The events.
    pub events: Vec<IncidentEvent>,
    /// The command that writes all events of that time.
    #[serde(skip_serializing_if = "String::is_empty")]
    trace_command: String,
    #[serde(skip)]
    diagram: Option<Chart>,
    /// The name and the time of the moment from which the table counts, such as the `crash`.
    #[serde(skip)]
    reference: Option<(&'static str, Time)>,
}

/// An event, or a summary of several events.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct IncidentEvent {
    /// The time; `None` for a summary.
    #[serde(rename = "time_s")]
    pub at: Option<Time>,
    /// The description.
    pub text: String,
}

/// How many intervals before the last heartbeat the events of a wrong opinion begin, and how many
/// after its correction they end.
const INTERVALS_AROUND: u64 = 2;
/// How many intervals before a crash the events begin. This shows how regular the heartbeats were.
const INTERVALS_BEFORE_CRASH: u64 = 10;
/// How many intervals before a relayed wrong opinion the events begin. A suspicion needs this time
/// to spread.
const INTERVALS_BEFORE_RELAYED: u64 = 40;
/// How many intervals after an undetected crash the events end.
const INTERVALS_AFTER_CRASH: u64 = 10;
/// The diagram goes on for this share of its time, so that the verdict is not at its very edge.
const DIAGRAM_MARGIN: f64 = 0.15;
/// The maximum number of lines of events.
const MAX_EVENT_LINES: usize = 60;

impl<'a> Incident<'a> {
    fn subject(&self) -> NodeId {
        match self.kind {
            IncidentKind::WrongOpinion(opinion) => opinion.pair.subject,
            IncidentKind::Crash(crash) => crash.node,
        }
    }

    /// The length of this many heartbeat intervals.
    fn intervals(&self, count: u64) -> Span {
        self.scenario.heartbeat_timing().interval.times(count)
    }

    /// Selects the events of the text, and those that only the diagram shows: the other messages of
    /// the subject, reports between monitors, and a little time after the verdict.
    pub(crate) fn event_filter(&self) -> EventFilter {
        let of_text = self.filter_of_text();
        let cluster = self.scenario.cluster();
        let subject = self.subject();
        let selects = move |event: &Event| {
            if let Event::Message { message, .. } = event {
                let ends = [message.from, message.to];
                let is_between_monitors = !ends.iter().any(|node| cluster.is_member(*node));
                if ends.contains(&subject) || is_between_monitors {
                    return true;
                }
            }
            (of_text.selects)(event)
        };
        let until = of_text.until.max(self.window_of_diagram().until);
        EventFilter {
            from: of_text.from,
            until,
            max_events: usize::MAX,
            selects: Arc::new(selects),
        }
    }

    /// Selects the events that the text needs: all faults, the opinions about the subject,
    /// and the messages between it and its observer.
    fn filter_of_text(&self) -> EventFilter {
        let relays_heartbeats = self.scenario.topology_properties().heartbeats.are_relayed;
        let subject = self.subject();
        // Where other nodes pass heartbeats on, the loss of a message to or from a third node can
        // cause a wrong opinion, too.
        let (observer, any_loss_matters) = match self.kind {
            IncidentKind::WrongOpinion(WrongOpinion { pair, cause, .. }) => {
                (Some(pair.observer), relays_heartbeats && *cause != Cause::ReportedByOther)
            }
            // Only the events will show who detected the crash, so any node may be the observer.
            IncidentKind::Crash(_) => (None, false),
        };

        let selects = move |event: &Event| match event {
            Event::Message { message, step, .. } => {
                let involves = |node| message.from == node || message.to == node;
                let is_direct = involves(subject) && observer.is_none_or(involves);
                // The subject may send its heartbeats to another monitor after such a message.
                let is_role = message.kind == ROLE_MESSAGE
                    && message.to == subject
                    && *step == MessageStep::Received;
                // The lost message may have contained a heartbeat of the subject.
                let is_loss = any_loss_matters
                    && step.is_failure()
                    && (involves(subject) || observer.is_some_and(involves));
                is_direct || is_role || is_loss
            }
            Event::DeadlineSet { .. } => false,
            _ => event.subject().is_none_or(|node| node == subject),
        };
        let TimeRange { from, until } = self.window_of_text();
        EventFilter { from, until, max_events: usize::MAX, selects: Arc::new(selects) }
    }

    /// The time whose events the text lists.
    fn window_of_text(&self) -> TimeRange<Time> {
        match self.kind {
            IncidentKind::WrongOpinion(opinion) => self.window_of_wrong_opinion(opinion),
            IncidentKind::Crash(crash) => self.window_of_crash(crash),
        }
    }

    /// From shortly before the silence until the end of the wrong opinion. For a relayed opinion,
    /// the silence is the one that the original observer noticed.
    fn window_of_wrong_opinion(&self, opinion: &WrongOpinion) -> TimeRange<Time> {
        let margin = self.intervals(INTERVALS_AROUND);
        let origin = self.original_opinion().map_or(opinion, |(_, origin)| origin);
        let mut from = match origin.last_heartbeat.or(opinion.last_heartbeat) {
            Some(heartbeat) => earlier(heartbeat.min(opinion.start), margin),
            None if opinion.cause == Cause::ReportedByOther => {
                earlier(origin.start, self.intervals(INTERVALS_BEFORE_RELAYED))
            }
            None => Time::ZERO,
        };

        // In gossip, a fault can end before its silence reaches the observer.
        let is_after_fault = [Cause::Pause, Cause::Partition].contains(&origin.cause);
        if is_after_fault && self.scenario.topology_properties().has_tables() {
            let rounds = self.scenario.cluster().rounds_to_spread();
            from = from.min(earlier(origin.start, self.intervals(rounds.into())));
        }

        let until = match opinion.ending {
            WrongOpinionEnd::Corrected => opinion.end.saturating_add(margin),
            _ => opinion.end,
        };
        TimeRange { from, until }
    }

    /// From some heartbeats before the crash until its last detection. If nobody detected it, the
    /// window ends after some more intervals, or earlier if the node restarts.
    fn window_of_crash(&self, crash: &CrashRecord) -> TimeRange<Time> {
        let detections =
            [crash.first_detected, crash.declared, crash.majority_detected, crash.all_detected];
        let last_detection = detections.into_iter().flatten().max();

        let latest_end = crash.at.saturating_add(self.intervals(INTERVALS_AFTER_CRASH));
        let end_if_undetected = crash.restarted.unwrap_or(latest_end).min(latest_end);
        TimeRange {
            from: earlier(crash.at, self.intervals(INTERVALS_BEFORE_CRASH)),
            until: last_detection.unwrap_or(end_if_undetected),
        }
    }

    /// The wrong opinion from which a relayed one comes, and its number: the last earlier one that
    /// was not relayed itself. `None` if the incident is no relayed opinion.
    fn original_opinion(&self) -> Option<(usize, &'a WrongOpinion)> {
        let IncidentKind::WrongOpinion(wrong_opinion) = self.kind else { return None };
        if wrong_opinion.cause != Cause::ReportedByOther {
            return None;
        }
        let others = self.outcome.wrong_opinions.iter().enumerate();
        let origins = others.filter(|(_, other)| {
            other.pair.subject == wrong_opinion.pair.subject
                && other.cause != Cause::ReportedByOther
                && other.start <= wrong_opinion.start
        });
        origins.max_by_key(|(_, other)| other.start).map(|(position, other)| (position + 1, other))
    }

    /// Whether the wrong opinion did not happen in another run with this outcome.
    pub(crate) fn is_prevented_in(&self, outcome: &Outcome) -> bool {
        let IncidentKind::WrongOpinion(wrong_opinion) = self.kind else { return true };

        // A run only lists its first wrong opinions. A list that ends too early proves nothing.
        let is_list_long_enough = outcome.wrong_opinions.len() < MAX_WRONG_OPINIONS
            || outcome.wrong_opinions.last().is_some_and(|last| last.start > wrong_opinion.end);

        // With a longer timeout, the same silence can cause the wrong opinion at a later time.
        let is_same_incident = |other: &WrongOpinion| {
            let is_same_silence = other.last_heartbeat.is_some()
                && other.last_heartbeat == wrong_opinion.last_heartbeat;
            other.pair == wrong_opinion.pair
                && other.end >= wrong_opinion.start
                && (other.start <= wrong_opinion.end || is_same_silence)
        };
        is_list_long_enough && !outcome.wrong_opinions.iter().any(is_same_incident)
    }

    /// Explains the incident with the recorded events. A setting is suggested only if `helps`
    /// confirms it.
    pub(crate) fn explain(
        &self,
        all_events: &RecordedEvents,
        helps: SettingTest<'_>,
    ) -> IncidentReport {
        let EventFilter { until, selects, .. } = self.filter_of_text();
        let mut events_of_text = all_events.clone();
        events_of_text.events.retain(|logged| logged.at <= until && selects(&logged.event));

        let context = IncidentContext::new(self, &events_of_text);
        let report = match self.kind {
            IncidentKind::WrongOpinion(opinion) => {
                wrong_opinion::explain_wrong_opinion(self, opinion, &context, helps)
            }
            IncidentKind::Crash(crash) => crash::explain_crash(self, crash, &context),
        };
        IncidentReport {
            diagram: Some(self.diagram(&context, all_events, &report.answer)),
            ..report
        }
    }

    /// From a few heartbeats before the silence until shortly after the verdict.
    fn window_of_diagram(&self) -> TimeRange<Time> {
        let TimeRange { mut from, mut until } = self.window_of_text();
        match self.kind {
            // A wrong opinion can last for hours, in which the silence would not be visible.
            // So at most as much time is drawn after its start as before.
            IncidentKind::WrongOpinion(opinion) => {
                until = opinion.end.min(opinion.start + (opinion.start - from));
            }
            // The last heartbeat can be an interval before the crash.
            IncidentKind::Crash(crash) => {
                from = earlier(crash.at, self.intervals(INTERVALS_AROUND + 1));
            }
        }
        let until = until + (until - from).scaled(DIAGRAM_MARGIN);
        TimeRange { from, until: until.min(self.outcome.end) }
    }

    fn diagram(
        &self,
        context: &IncidentContext<'_>,
        event_log: &RecordedEvents,
        title: &str,
    ) -> Chart {
        let window = self.window_of_diagram();
        let is_drawn = |logged: &&TimedEvent| (window.from..=window.until).contains(&logged.at);
        let events = event_log.events.iter().filter(is_drawn);

        // From top to bottom, the lanes are: the node that decides for the cluster, the observer,
        // the node whose opinion was relayed, and the subject. No node gets two lanes.
        let decider = events.clone().find_map(|logged| match logged.event {
            Event::DeclaredDead(pair) => Some(pair.observer),
            _ => None,
        });
        let original_observer = self.original_opinion().map(|(_, opinion)| opinion.pair.observer);
        let mut nodes = vec![context.subject];
        for node in [original_observer, context.observer, decider].into_iter().flatten() {
            if !nodes.contains(&node) {
                nodes.insert(0, node);
            }
        }

        // Where heartbeats are relayed, any message of the subject can bring one to the observer.
        let are_relayed = self.scenario.topology_properties().heartbeats.are_relayed;
        let mut packets = packets_in(events);
        packets.retain(|packet| {
            let ends = [packet.message.from, packet.message.to];
            let is_among_nodes = ends.iter().all(|node| nodes.contains(node));
            is_among_nodes || are_relayed && packet.message.from == context.subject
        });

        let diagram = Diagram {
            scenario: self.scenario,
            run: self.run,
            nodes: &nodes,
            packets: &packets,
            event_log,
            history: self.history,
            window,
            origin: match self.kind {
                IncidentKind::WrongOpinion(opinion) => opinion.start,
                IncidentKind::Crash(crash) => crash.at,
            },
        };
        let mut chart = diagram.chart(title);
        if are_relayed {
            chart.subtitle = format!(
                "News about {} also travels between other nodes. Those messages are not drawn.",
                context.subject_name()
            );
        }
        chart
    }

    /// Names the scenario and the run.
    fn run_label(&self) -> String {
        let name = &self.scenario.name;
        match self.scenario.replications {
            1 => name.clone(),
            _ => format!("{name}, run {}", self.run),
        }
    }
}

/// What happened to the subject and the observer of an incident.
struct IncidentContext<'a> {
    scenario: &'a Scenario,
    /// `None` for a crash whose events show no observer.
    observer: Option<NodeId>,
    subject: NodeId,
    /// The events that concern the observer, the subject, or the link between them.
    events: Vec<&'a TimedEvent>,
    /// How long faults, opinions and so on lasted; until [`Time::NEVER`] if their end is not
    /// recorded.
    periods: Vec<Period>,
    /// When the observer suspected the subject before it declared it dead.
    suspected: Option<Time>,
    /// The silence that led to the suspicion.
    silence: Option<Silence>,
}

impl<'a> IncidentContext<'a> {
    fn new(incident: &Incident<'a>, event_log: &'a RecordedEvents) -> IncidentContext<'a> {
        let scenario = incident.scenario;
        let subject = incident.subject();

        // Who declared the subject dead, and when.
        let (observer, declared) = match incident.kind {
            IncidentKind::WrongOpinion(opinion) => (Some(opinion.pair.observer), opinion.start),
            IncidentKind::Crash(crash) => {
                let observer = crash::detecting_observer(crash, event_log)
                    .or_else(|| crash::crashed_observer(scenario, event_log));
                (observer, crash.first_detected.unwrap_or(Time::NEVER))
            }
        };

        let concerns = |event: &Event| match event {
            Event::FaultStarted(fault) | Event::FaultEnded(fault) => {
                concerns_pair(fault, observer, subject, scenario)
            }
            Event::ActionDelayed(node)
            | Event::ActionQueued(node)
            | Event::ElectionRoleChanged { node, .. } => {
                *node == subject || Some(*node) == observer
            }
            // Before a crash, the subject may have sent messages to many nodes.
            Event::Message { message, .. } if matches!(incident.kind, IncidentKind::Crash(_)) => {
                observer.is_none_or(|node| message.from == node || message.to == node)
            }
            _ => true,
        };
        let events = event_log.all().filter(|logged| concerns(&logged.event)).collect();
        let mut periods = event_log.periods(Time::NEVER);
        periods.retain(|period| concerns(&period.event));

        let mut context = IncidentContext {
            scenario,
            observer,
            subject,
            events,
            periods,
            suspected: None,
            silence: None,
        };

        // The last suspicion before the verdict is the one that led to it.
        for logged in &context.events {
            if let Event::OpinionChanged(change) = logged.event
                && Some(change.pair.observer) == observer
                && change.opinion == Opinion::Suspected
                && logged.at <= declared
            {
                context.suspected = Some(logged.at);
                context.silence = change.silence;
            }
        }

        if let Some(silence) = context.silence {
            context.drop_events_before_watching(silence.since);
        }
        context
    }

    /// An observer can start to watch the subject several times, for example after a restart.
    /// Drops the events before the last such start up to `time`, except for the faults.
    fn drop_events_before_watching(&mut self, time: Time) {
        let is_start =
            |logged: &&TimedEvent| logged.at <= time && self.starts_watching(&logged.event);
        let Some(start) = self.events.iter().rposition(is_start) else { return };

        let while_watching = self.events.split_off(start);
        self.events
            .retain(|logged| matches!(logged.event, Event::FaultStarted(_) | Event::FaultEnded(_)));
        self.events.extend(while_watching);
    }

    fn name(&self, node: NodeId) -> String {
        self.scenario.node_name(node)
    }

    fn subject_name(&self) -> String {
        self.name(self.subject)
    }

    fn is_observer(&self, node: NodeId) -> bool {
        Some(node) == self.observer
    }

    /// Whether the observer starts to watch the subject with this event.
    fn starts_watching(&self, event: &Event) -> bool {
        matches!(event, Event::WatchingStarted(pair) if self.is_observer(pair.observer))
    }

    /// Whether the subject hangs at this time.
    fn subject_hangs(&self, time: Time) -> bool {
        let hang =
            self.last_fault(Some(self.subject), time, |effect| matches!(effect, FaultEffect::Hang));
        hang.is_some_and(|hang| time <= hang.until)
    }

    /// Whether an action kills the subject at this time.
    fn subject_is_killed(&self, time: Time) -> bool {
        self.last_fault(Some(self.subject), time, is_crash).is_some_and(|crash| {
            crash.from == time
                && matches!(&crash.event, Event::FaultStarted(fault) if fault.by_action)
        })
    }

    /// The last fault that began before `time`, with this effect on `node`. Without a node, any
    /// fault with the effect counts, such as a partition.
    fn last_fault(
        &self,
        node: Option<NodeId>,
        time: Time,
        has_effect: fn(&FaultEffect) -> bool,
    ) -> Option<&Period> {
        self.periods.iter().rfind(|period| {
            let Event::FaultStarted(fault) = &period.event else { return false };
            period.from <= time
                && has_effect(&fault.effect)
                && (node.is_none() || fault.node == node)
        })
    }
}

fn is_crash(effect: &FaultEffect) -> bool {
    matches!(effect, FaultEffect::Crash { .. })
}

/// Whether a fault affects the observer, the subject, or the link between them.
fn concerns_pair(
    fault: &ActiveFault,
    observer: Option<NodeId>,
    subject: NodeId,
    scenario: &Scenario,
) -> bool {
    let pair = [Some(subject), observer];
    let contains = |ranges: &[std::ops::Range<u32>], node: Option<NodeId>| {
        node.is_some_and(|node| ranges.iter().any(|range| range.contains(&node.0)))
    };
    match &fault.effect {
        FaultEffect::Partition(partition) => {
            // Ask the model of the network whether this partition alone separates the two.
            let mut partitions = Partitions::default();
            partitions.start(fault.id, partition, scenario.cluster(), fault.node);
            let blocks =
                |from, to| partitions.blocks_channel(partition.channel.unwrap_or(0), from, to);
            observer.is_some_and(|node| blocks(node, subject) || blocks(subject, node))
        }
        FaultEffect::Degradation(degradation) => match &degradation.links {
            // Without a list of nodes, the fault got its node when it started.
            DegradedLinks::ToAndFrom(nodes) if nodes.is_empty() => pair.contains(&fault.node),
            DegradedLinks::ToAndFrom(nodes) => pair.into_iter().any(|node| contains(nodes, node)),
            DegradedLinks::Between(from, to) => {
                contains(from, Some(subject)) && contains(to, observer)
                    || contains(from, observer) && contains(to, Some(subject))
            }
        },
        FaultEffect::Surge { .. } => scenario.load().is_some(),
        _ => pair.contains(&fault.node),
    }
}

impl IncidentReport {
    /// Adds the change of parameters that prevents the wrong opinion, or says that there is none.
    pub(crate) fn add_remedy(&mut self, scenario: &Scenario, remedy: Option<&Setting>) {
        let Some(Setting { scenario: changed, assignments, .. }) = remedy else {
            if self.settings.is_empty() {
                let none = "No single longer timeout that was tried would have prevented it.";
                self.explanation.push(none.to_owned());
            }
            return;
        };

        // Name the parameters of the real system if any have changed, and otherwise hbsim's keys.
        let parameters = || changed.parameters_unlike(scenario).map(|(parameter, _)| parameter);
        let mut values: Vec<String> = parameters().filter_map(Parameter::assignment).collect();
        if values.is_empty() {
            values.clone_from(assignments);
        }
        let names = list_text(&values);
        self.explanation.push(format!(
            "{names} would have prevented it in this run. For other runs, ask hbsim tune."
        ));

        if scenario.has_slow_nodes() {
            self.explanation.push(
                "A longer wait may only outlast this fault. For a node that stays slow, give tune \
                 a goal such as --survive \"slow 3s\"."
                    .to_owned(),
            );
        }

        let quoted_for_shell = |value: &String| {
            if value.contains([' ', '"']) { format!("'{value}'") } else { value.clone() }
        };
        self.settings.push(values.iter().map(quoted_for_shell).collect::<Vec<_>>().join(" --set "));
        self.explanation.extend(changed.traps().iter().map(|trap| format!("Warning: {trap}.")));
        self.lines_to_paste = changed.lines_of(parameters());
    }

    /// Names the parameters that the explanation of a crash calls the interval and the timeout.
    pub(crate) fn add_names_of_timing(&mut self, scenario: &Scenario) {
        let mut texts = Vec::new();
        for parameter in &scenario.parameters {
            if let Some(role) = parameter.role
                && let Some(assignment) = parameter.assignment()
            {
                let role = if role == ParameterRole::Interval { "interval" } else { "timeout" };
                texts.push(format!("{assignment} sets the {role}"));
            }
        }
        self.explanation.push(format!("In this system, {}.", texts.join(", and ")));
    }

    /// The report.
    pub(crate) fn to_report(&self) -> Report {
        let mut blocks: Vec<Block> =
            self.explanation.iter().cloned().map(Block::Paragraph).collect();
        if !self.error.is_empty() {
            blocks.push(Block::Lines(self.error.clone()));
        }
        if !self.settings.is_empty() {
            // One setting can have several options, as in `a=1 --set 'b = "x"'`. Each further
            // option that `add_remedy` has quoted continues on a new line.
            let options = Vec::from_iter(
                self.settings.iter().map(|one| one.replace(" --set '", " \\\n     --set '")),
            );
            blocks.push(Block::Lines(format!("Try: --set {}", options.join("\n or: --set "))));
        }
        if !self.lines_to_paste.is_empty() {
            blocks.push(Block::Lines(self.lines_to_paste.join("\n")));
        }
        blocks.push(Block::Paragraph(self.title.clone()));
        if !self.events.is_empty() {
            blocks.push(Block::Table(self.events_table()));
        }
        if !self.trace_command.is_empty() {
            blocks.push(Block::Lines(format!("All events of that time:\n{}", self.trace_command)));
        }

        let details =
            vec![Section::new("Sequence diagram", self.diagram.clone().map(Block::Chart))];
        let question = "What happened, and why?".to_owned();
        Report { question, answer: self.answer.clone(), details, ..Report::of_blocks(blocks) }
            .with_object(self)
    }

    /// The events with their times. The column of relative times only exists with a `reference`.
    fn events_table(&self) -> ReportTable {
        let row = |[time, relative]: [String; 2], text: &str| match self.reference {
            Some(_) => vec![time, relative, text.to_owned()],
            None => vec![time, text.to_owned()],
        };
        // A `#` marks a column of numbers.
        let headings =
            ["time", self.reference.map_or("", |(name, _)| name)].map(|name| format!("#{name}"));
        let rows = self.events.iter().map(|event| row(self.time_cells(event.at), &event.text));
        ReportTable {
            ends_in_sentences: true,
            ..ReportTable::new(&row(headings, ""), rows.collect())
        }
    }

    /// The time of an event, and the time relative to the reference.
    fn time_cells(&self, at: Option<Time>) -> [String; 2] {
        let Some(at) = at else { return ["…".to_owned(), String::new()] };
        let relative = self.reference.map(|(_, reference)| {
            // Adding zero turns -0.000 into +0.000.
            let milliseconds = ((at.seconds() - reference.seconds()) * 1e3).round() + 0.0;
            format!("{:+.3} s", milliseconds / 1e3)
        });
        [format_time(at), relative.unwrap_or_default()]
    }
}

/// `time - span`, but not before the start of the run.
fn earlier(time: Time, span: Span) -> Time {
    Time::from_nanos(time.nanos().saturating_sub(span.nanos()))
}

/// `12.345 s`.
pub(super) fn format_time(time: Time) -> String {
    format!("{:.3} s", time.seconds())
}

/// `420.8 ms`.
fn format_duration(span: Span) -> String {
    hbsim_base::units::format_seconds(span.seconds())
}

/// `1 heartbeat`, `3 heartbeats`, `2 replies`.
fn count_text(number: u32, what: &str) -> String {
    match (number, what) {
        (1, _) => format!("1 {what}"),
        (_, "reply") => format!("{number} replies"),
        _ => format!("{number} {what}s"),
    }
}
