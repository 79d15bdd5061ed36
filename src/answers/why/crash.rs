//! Explains a crash: how long each step took until the crash was detected.
//!
//! The time after the crash is cut into consecutive *steps*, each of which ends at a recorded
//! moment. For a crash at 60 s, these could be:
//!
//! | ends at | duration | step |
//! |---|---|---|
//! | 64.5 s | 4.5 s | until the timeout expired |
//! | 65 s | 0.5 s | until the next check |
//! | 67 s | 2 s | while it was only suspected |
//!
//! The code offers every possible step to [`DetectionSteps`], in order. So a call of `add` need not
//! give a new step: one that took no time is ignored, and those with the same name are merged. Each
//! step comes with advice, but only the advice of the longest step is shown.
//!
//! The *subject* is the crashed node, and the *observer* is the first node that detected the crash.
//! If no node did, it is a guess at who should have: see `detecting_observer`.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use hbsim_base::units::{Span, Time, TimeRange};
use hbsim_sim::events::{Event, MessageStep, RecordedEvents, Silence};
use hbsim_sim::model::{Authority, CheckSchedule, FaultEffect, NodeId, NodeRole, Opinion};
use hbsim_sim::results::{CrashOutcome, CrashRecord};
use hbsim_sim::scenario::{Scenario, Timeout};

use super::repetitions::collapse;
use super::{
    Incident, IncidentContext, IncidentReport, MAX_EVENT_LINES, event_lines, format_duration,
    format_time, is_crash,
};
use crate::answers::findings::NO_LIVING_OBSERVER;

/// The observer that first detected the crash, or else the one that most likely should have.
///
/// If the events show no detection, this is the node that received most messages from the crashed
/// node. So `Some` does not mean that the crash was detected.
pub(super) fn detecting_observer(
    crash: &CrashRecord,
    event_log: &RecordedEvents,
) -> Option<NodeId> {
    for logged in &event_log.events {
        if let Event::OpinionChanged(change) = logged.event
            && change.opinion == Opinion::Dead
            && Some(logged.at) == crash.first_detected
        {
            return Some(change.pair.observer);
        }
    }

    let mut received: BTreeMap<NodeId, usize> = BTreeMap::new();
    for logged in &event_log.events {
        if let Event::Message { message, step: MessageStep::Received, .. } = logged.event
            && message.from == crash.node
        {
            *received.entry(message.to).or_default() += 1;
        }
    }
    // In a tie, the node with the lowest number wins.
    received.into_iter().max_by_key(|(node, times)| (*times, Reverse(*node))).map(|(node, _)| node)
}

/// The last monitor or coordinator that crashed. It may be the reason why no node received any
/// message.
pub(super) fn crashed_observer(scenario: &Scenario, event_log: &RecordedEvents) -> Option<NodeId> {
    let crashed = event_log.all().filter_map(|logged| match &logged.event {
        Event::FaultStarted(fault) if is_crash(&fault.effect) => fault.node,
        _ => None,
    });
    crashed.filter(|node| !scenario.cluster().is_member(*node)).last()
}

/// Creates the report of a crash.
pub(super) fn explain_crash(
    incident: &Incident<'_>,
    crash: &CrashRecord,
    context: &IncidentContext<'_>,
) -> IncidentReport {
    let total = incident.outcome.crashes.len();
    let hangs = context.subject_hangs(crash.at);
    IncidentReport {
        answer: crash_text(crash, &context.subject_name(), hangs, incident.outcome.end),
        title: format!("{}: crash {} of {total}", incident.run_label(), incident.number),
        events: collapse(&event_lines::event_lines(context), MAX_EVENT_LINES),
        explanation: CrashExplanation { crash, context }.paragraphs(),
        reference: Some(("crash", crash.at)),
        ..IncidentReport::default()
    }
}

/// Says when a node failed, and whether that was detected before the `end` of the run.
pub(super) fn crash_text(crash: &CrashRecord, node: &str, hangs: bool, end: Time) -> String {
    let (failed, recovered) =
        if hangs { ("began to hang", "worked again") } else { ("crashed", "restarted") };
    let result = match (crash.declared, crash.restarted) {
        (Some(detected), _) if detected > crash.at => {
            format!("It was detected {} later.", format_duration(detected - crash.at))
        }
        (Some(_), _) => "It was already marked down.".to_owned(),
        (None, Some(restarted)) => {
            format!(
                "It {recovered} {} later without being detected.",
                format_duration(restarted - crash.at)
            )
        }
        (None, None) => format!(
            "It was still undetected when the run ended {} later.",
            format_duration(end - crash.at)
        ),
    };
    format!("{node} {failed} at {}. {result}", format_time(crash.at))
}

/// Explains how long the detection of a crash took.
struct CrashExplanation<'s, 'a> {
    crash: &'s CrashRecord,
    context: &'s IncidentContext<'a>,
}

/// The steps between a crash and its detection by all observers.
struct DetectionSteps {
    steps: Vec<DetectionStep>,
    /// The end of the last step, at which the next one begins.
    reached: Time,
    /// The pauses of the observer. Their time is named apart, because no setting shortens it.
    pauses: Vec<TimeRange<Time>>,
    /// The name of the observer.
    observer: String,
}

/// A step, such as `until the timeout expired`.
struct DetectionStep {
    duration: Span,
    name: String,
    /// What would shorten it.
    advice: String,
}

impl DetectionSteps {
    /// Adds a step from the end of the last one to `until`. Steps with the same name are added up.
    /// Does nothing if the earlier steps already reach `until`.
    fn add(&mut self, until: Time, name: &str, advice: &str) {
        if until <= self.reached {
            return;
        }
        let duration = until - self.reached;
        self.reached = until;

        match self.steps.iter_mut().find(|step| step.name == name) {
            Some(step) => step.duration += duration,
            None => {
                self.steps.push(DetectionStep {
                    duration,
                    name: name.to_owned(),
                    advice: advice.to_owned(),
                });
            }
        }
    }

    /// Adds a step that needs an action of the observer. Pauses of the observer become a step of
    /// their own. For example, a step from 60 s to 70 s with a pause from 62 s to 68 s counts as
    /// 4 s, and the pause as 6 s.
    fn add_with_pauses(&mut self, until: Time, name: &str, advice: &str) {
        for pause in self.pauses.clone() {
            if pause.until > self.reached && pause.from < until {
                self.add(pause.from, name, advice);
                let observer = self.observer.clone();
                self.add(
                    pause.until.min(until),
                    &format!("while {observer} was paused"),
                    &format!(
                        "Most of it was a pause of {observer}. Only a shorter pause would help."
                    ),
                );
            }
        }
        self.add(until, name, advice);
    }
}

impl CrashExplanation<'_, '_> {
    /// The paragraphs that list the steps and give advice, or say why there was no detection.
    fn paragraphs(&self) -> Vec<String> {
        let CrashRecord { at, declared, .. } = *self.crash;
        let subject = self.context.subject_name();
        let declared = match declared {
            Some(declared) if declared > at => declared,
            _ => return vec![self.undetected_text()],
        };

        let first_detected = self.crash.first_detected.unwrap_or(declared);
        let mut paragraphs = Vec::new();
        if first_detected <= at {
            paragraphs.push(format!(
                "When {subject} crashed, some observers already considered it dead, wrongly, but \
                 the cluster did not."
            ));
        }

        let steps = self.steps(first_detected, declared);
        let mut texts = Vec::new();
        for step in &steps {
            let verb = if texts.is_empty() { "passed " } else { "" };
            texts.push(format!("{} {verb}{}", format_duration(step.duration), step.name));
        }
        paragraphs.push(format!("After the crash, {}.", texts.join(", then ")));

        if let Some(longest) = steps.into_iter().max_by_key(|step| step.duration) {
            paragraphs.push(longest.advice);
        }
        paragraphs
    }

    /// Says why the crash has no detection time. The reason is the one that the scorer has
    /// recorded, so it is the same as in `hbsim run`.
    fn undetected_text(&self) -> String {
        let crash = self.crash;
        let subject = self.context.subject_name();
        let reason = match crash.outcome() {
            CrashOutcome::Detected | CrashOutcome::AlreadyDead => {
                return format!(
                    "The cluster had not trusted {subject} again since an earlier verdict, so \
                     there was nothing to detect. Such a crash has no detection time."
                );
            }
            CrashOutcome::Unobserved => {
                let cause = self.crashed_observer_text().unwrap_or_default();
                return format!("It is not detected, because {NO_LIVING_OBSERVER}.{cause}");
            }
            CrashOutcome::Unnoticed => format!("{subject} was back before the cluster noticed."),
            CrashOutcome::Pending => "The run ended before the cluster noticed.".to_owned(),
        };

        let scenario = self.context.scenario;
        if let Some(first_detected) = crash.first_detected {
            let delay = format_duration(first_detected - crash.at);
            format!("{reason} An observer had considered {subject} dead after {delay}.")
        } else if self.context.subject_hangs(crash.at) && scenario.stall_noticed_after().is_none() {
            format!(
                "{reason} The heartbeats of {subject} continue while it hangs. Only a deep check \
                 finds it: cluster.heartbeats_by = \"application\"."
            )
        } else if let Timeout::Fixed(timeout) = scenario.timeout() {
            format!("{reason} The timeout is {timeout}.")
        } else {
            reason
        }
    }

    /// Says when the observer crashed, and what would help. `None` if it did not crash, or was back
    /// before the subject crashed.
    fn crashed_observer_text(&self) -> Option<String> {
        let observer = self.context.observer?;
        let down = self.context.last_fault(Some(observer), Time::NEVER, is_crash)?;
        if down.until <= self.crash.at {
            return None;
        }

        let remedy = match self.context.scenario.cluster().role(observer) {
            NodeRole::Coordinator => {
                "A standby would help. If a whole region crashes, only topology.silent_region = \
                 \"dead\" does."
            }
            _ => "Another observer, such as a standby monitor, would help.",
        };
        let name = self.context.name(observer);
        Some(format!(" Its observer {name} crashed at {}. {remedy}", format_time(down.from)))
    }

    /// All steps, given when the first observer detected the crash, and when the cluster declared
    /// the node dead.
    fn steps(&self, first_detected: Time, declared: Time) -> Vec<DetectionStep> {
        let CrashRecord { at, majority_detected, all_detected, .. } = *self.crash;
        let context = self.context;
        let observer =
            context.observer.map_or("the observer".to_owned(), |node| context.name(node));

        let pauses = self.pauses_of_observer();
        let mut steps = DetectionSteps { steps: Vec::new(), reached: at, pauses, observer };

        // A detection may have to wait until the node counts as alive, and is watched.
        let withdraws_verdict = |event: &Event| matches!(event, Event::DeclaredAlive(_));
        if let Some(withdrawn) = self.time_of_last(declared, withdraws_verdict) {
            steps.add(
                withdrawn,
                "until an earlier verdict was withdrawn",
                "Most of it passed before an earlier verdict was withdrawn.",
            );
        }
        let starts_watching = |event: &Event| context.starts_watching(event);
        if let Some(started) = self.time_of_last(first_detected, starts_watching) {
            let name = format!("until {} started to watch it", steps.observer);
            steps.add(started, &name, "Most of it passed before its observer started to watch it.");
        }

        // Then the first observer detects the crash. If a detector has recorded the silence that it
        // measured, the steps follow its timeout. Otherwise, only the opinions are known.
        if let Some(suspected) = context.suspected
            && let Some(silence) = context.silence
            && suspected >= at
        {
            self.add_detector_steps(&mut steps, suspected, silence, first_detected);
        } else {
            self.add_protocol_steps(&mut steps, first_detected);
        }

        // Finally, the cluster comes to its verdict, and the other observers follow.
        let dissemination = "Most of it was the dissemination. Faster messages, or messages to \
            more nodes, would help.";
        let advice = match context.scenario.topology_properties().authority {
            Authority::Majority => dissemination,
            _ if first_detected > at => {
                "Most of it was the agreement between observers. A smaller quorum, or fewer steps \
                 between the observers and the node that decides, would help."
            }
            // An observer already considered the node dead when it crashed.
            _ => "Most of it passed before the node that decides for the cluster declared it dead.",
        };
        steps.add(declared, "until it was declared dead for the cluster", advice);
        if let Some(majority) = majority_detected {
            steps.add(majority, "until a majority of observers had detected it", dissemination);
        }
        if let Some(all) = all_detected {
            steps.add(all, "until all observers had detected it", dissemination);
        }
        steps.steps
    }

    fn pauses_of_observer(&self) -> Vec<TimeRange<Time>> {
        let mut pauses = Vec::new();
        for period in &self.context.periods {
            if let Event::FaultStarted(fault) = &period.event
                && fault.node == self.context.observer
                && matches!(fault.effect, FaultEffect::Pause(_))
            {
                pauses.push(TimeRange { from: period.from, until: period.until });
            }
        }
        pauses
    }

    /// When the last event of this kind happened between the crash and `until`.
    fn time_of_last(&self, until: Time, is_wanted: impl Fn(&Event) -> bool) -> Option<Time> {
        let mut events = self.context.events.iter().rev();
        events
            .find(|logged| {
                logged.at > self.crash.at && logged.at < until && is_wanted(&logged.event)
            })
            .map(|logged| logged.at)
    }

    /// Adds the steps until a detector declared the node dead. Its timeout ran from `since` to
    /// `deadline`. A check noticed that at `suspected`, and the suspicion lasted until
    /// `first_detected`.
    fn add_detector_steps(
        &self,
        steps: &mut DetectionSteps,
        suspected: Time,
        Silence { since, deadline }: Silence,
        first_detected: Time,
    ) {
        let scenario = self.context.scenario;
        // The subject is still trusted at `deadline`, so even a punctual check comes a nanosecond
        // later. That must not become a step. Only a check that is later still, such as a periodic
        // one, gets a step of its own.
        let expired = if suspected > deadline.just_after() { deadline } else { suspected };
        let name = "until the timeout expired";
        let advice = self.timeout_advice();

        // A pause of the observer only counts as a step if it has delayed the timeout.
        //
        // `Silence` names no detector, but one that counts missed replies gives itself away:
        // it sets both `since` and `deadline` to the miss that reached the limit. With a `margin`,
        // its deadline is later, and it is treated like any other timeout.
        let counts_missed_replies = since >= deadline;
        let has_pause_guard =
            scenario.verdict.policy.is_some_and(|policy| policy.local_pause_guard.is_some());
        if counts_missed_replies || has_pause_guard {
            // Such a timeout does not run during a pause.
            steps.add_with_pauses(expired, name, &advice);
        } else {
            // A pause can delay the start of the timeout, because the last heartbeat waits to be
            // read. Once the timeout has started, it also runs during a pause.
            steps.add_with_pauses(since.min(expired), name, &advice);
            steps.add(expired, name, &advice);
        }

        let advice = match scenario.detector.check {
            CheckSchedule::Timer => "Most of it passed before the next check.",
            CheckSchedule::Scan { .. } | CheckSchedule::Grid(_) => {
                "Most of it passed before the next periodic check. More frequent checks or check = \
                 \"timer\" would help."
            }
        };
        steps.add_with_pauses(suspected, "until the next check", advice);

        // The suspicion lasts until it is confirmed. Then a rate limit can delay the verdict.
        let delayed = self.time_of_last(first_detected, |event| {
            matches!(event, Event::VerdictDelayed(pair)
                if self.context.is_observer(pair.observer))
        });
        steps.add(
            delayed.unwrap_or(first_detected),
            "while it was only suspected",
            "Most of it was the confirmation. A shorter confirm_after would help, but leaves less \
             time for a late heartbeat.",
        );
        steps.add(
            first_detected,
            "while the verdict was delayed by verdict.limit",
            "Most of it was the delay by verdict.limit. A higher rate would help, but limits false \
             positives less.",
        );
    }

    /// Adds the steps until a protocol with its own failure detection declared the node dead.
    fn add_protocol_steps(&self, steps: &mut DetectionSteps, first_detected: Time) {
        let suspected = self.context.events.iter().find(|logged| {
            (self.crash.at..first_detected).contains(&logged.at)
                && matches!(logged.event, Event::OpinionChanged(change)
                    if change.opinion == Opinion::Suspected)
        });
        if let Some(suspected) = suspected {
            steps.add_with_pauses(
                suspected.at,
                "until an observer suspected it",
                "Most of it passed before a probe failed. A shorter interval or a shorter probe \
                 timeout would help.",
            );
            steps.add(
                first_detected,
                "while it was only suspected",
                "Most of it was the suspicion. A shorter one would help, but leaves less time to \
                 refute it.",
            );
        }

        // This step only takes time if there was no suspicion.
        steps.add_with_pauses(
            first_detected,
            "until the first observer declared it dead",
            "Most of it passed before the first observer declared it dead. A shorter timeout would \
             help.",
        );
    }

    /// Says which timeout would have been too short for the heartbeats before the crash.
    fn timeout_advice(&self) -> String {
        let context = self.context;
        let mut arrivals = Vec::new();
        for logged in &context.events {
            if let Event::Message { message, step: MessageStep::Received, .. } = logged.event
                && logged.at <= self.crash.at
                && message.from == context.subject
                && context.is_observer(message.to)
            {
                arrivals.push(logged.at);
            }
        }

        let longest_gap = arrivals.windows(2).map(|pair| pair[1] - pair[0]).max();
        match (longest_gap, context.observer) {
            (Some(gap), Some(observer)) => format!(
                "Most of it was the timeout. The longest gap between the last {} \
                 messages that {} received from {} was {}, and a timeout shorter than that causes \
                 wrong opinions.",
                arrivals.len(),
                context.name(observer),
                context.subject_name(),
                format_duration(gap),
            ),
            _ => "Most of it was the timeout. A shorter one causes more wrong opinions.".to_owned(),
        }
    }
}
