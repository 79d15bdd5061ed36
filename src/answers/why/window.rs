//! Which part of a run `hbsim why` shows of an incident: in its text, and in its diagram.
//!
//! This is the usual case of a wrong opinion:
//!
//! ```text
//!                        last heartbeat    start           corrected
//! -----------------------------|-------------|-----------------|--------------------> time
//! text      |-INTERVALS_AROUND-+-------------+-----------------+-INTERVALS_AROUND-|
//! diagram   |------------------+-------------+-----------------+-DIAGRAM_MARGIN-|
//! ```
//!
//! For a crash, the text begins [`INTERVALS_BEFORE_CRASH`] before it, and ends with its last
//! detection. The diagram begins later, because it only needs the last few heartbeats.
//!
//! A wrong opinion is *relayed* if its observer only took it over from the *original* observer.

use hbsim_base::units::{Time, TimeRange};
use hbsim_sim::results::{Cause, CrashRecord, WrongOpinion, WrongOpinionEnd};

use super::{Incident, IncidentKind, earlier};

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

/// The time whose events the text lists.
pub(super) fn of_text(incident: &Incident<'_>) -> TimeRange<Time> {
    match incident.kind {
        IncidentKind::WrongOpinion(opinion) => around_wrong_opinion(incident, opinion),
        IncidentKind::Crash(crash) => around_crash(incident, crash),
    }
}

/// From a few heartbeats before the silence until shortly after the verdict.
pub(super) fn of_diagram(incident: &Incident<'_>) -> TimeRange<Time> {
    let TimeRange { mut from, mut until } = of_text(incident);
    match incident.kind {
        // A wrong opinion can last for hours, in which the silence would not be visible.
        // So at most as much time is drawn after its start as before.
        IncidentKind::WrongOpinion(opinion) => {
            until = opinion.end.min(opinion.start + (opinion.start - from));
        }
        // The last heartbeat can be an interval before the crash.
        IncidentKind::Crash(crash) => {
            from = earlier(crash.at, incident.intervals(INTERVALS_AROUND + 1));
        }
    }
    let until = until + (until - from).scaled(DIAGRAM_MARGIN);
    TimeRange { from, until: until.min(incident.outcome.end) }
}

/// From shortly before the silence until the end of the wrong opinion.
fn around_wrong_opinion(incident: &Incident<'_>, opinion: &WrongOpinion) -> TimeRange<Time> {
    let margin = incident.intervals(INTERVALS_AROUND);

    // A relayed opinion comes from the silence that the original observer has noticed. The last
    // heartbeat of the relayed opinion only stands in if the original one has none.
    let original = incident.original_opinion().map_or(opinion, |(_, original)| original);
    let last_heartbeat = original.last_heartbeat.or(opinion.last_heartbeat);
    let is_relayed = opinion.cause == Cause::ReportedByOther;
    let mut from = match last_heartbeat {
        Some(heartbeat) => earlier(heartbeat.min(opinion.start), margin),
        None if is_relayed => earlier(original.start, incident.intervals(INTERVALS_BEFORE_RELAYED)),
        // No heartbeat is known, so the silence may be as old as the run.
        None => Time::ZERO,
    };

    // In gossip, a fault can end before its silence reaches the observer.
    let is_after_fault = [Cause::Pause, Cause::Partition].contains(&original.cause);
    let is_gossip = incident.scenario.topology_properties().has_tables();
    if is_after_fault && is_gossip {
        let rounds = incident.scenario.cluster().rounds_to_spread();
        from = from.min(earlier(original.start, incident.intervals(rounds.into())));
    }

    let until = match opinion.ending {
        WrongOpinionEnd::Corrected => opinion.end.saturating_add(margin),
        _ => opinion.end,
    };
    TimeRange { from, until }
}

/// From some heartbeats before the crash until its last detection. If nobody detected it, the
/// window ends after some more intervals, or earlier if the node restarts.
fn around_crash(incident: &Incident<'_>, crash: &CrashRecord) -> TimeRange<Time> {
    let detections =
        [crash.first_detected, crash.declared, crash.majority_detected, crash.all_detected];
    let last_detection = detections.into_iter().flatten().max();

    let latest_end = crash.at.saturating_add(incident.intervals(INTERVALS_AFTER_CRASH));
    let end_if_undetected = crash.restarted.unwrap_or(latest_end).min(latest_end);
    TimeRange {
        from: earlier(crash.at, incident.intervals(INTERVALS_BEFORE_CRASH)),
        until: last_detection.unwrap_or(end_if_undetected),
    }
}
