//! What a node does when a pause ends: it handles the events that have waited, in the order of
//! [`ResumeStep`].
//!
//! For example, a monitor with a timeout of 3 s is paused for 5 s. With `MessagesFirst`, it reads
//! the waiting heartbeats before it checks its deadlines. With `TimersFirst`, it checks first, and
//! finds that all nodes have been silent for too long.

use hbsim_base::units::Time;

use super::EventLoop;
use super::events::{EventOf, ScheduledEvent};
use super::paused_nodes::PausedNode;
use super::pauses::{EndedPause, leave_at_stall_limit};
use super::reception::{message_reached_host, process_refusal};
use crate::node_order::{IndexPair, NodeIndex};
use crate::protocol::{Detector, FullTopology, ProcessPart, ResumeOrder};

/// A node handles what was due during its pause.
pub(super) fn resume<T: FullTopology>(
    run: &mut EventLoop<'_, T, impl Detector>,
    EndedPause { node_index, part, waited, reached_stall_limit }: EndedPause<T>,
) {
    let PausedNode { since, resume_order, delayed_events, .. } = waited;
    let resume_order = match part {
        // The node's timers went on while it could not read, so they are ahead of the messages.
        ProcessPart::Io => ResumeOrder::TimersFirst,
        _ => resume_order.unwrap_or(run.state.properties.process.on_resume),
    };

    if part == ProcessPart::Whole {
        let pause_length = run.state.now - since;
        run.act(node_index, |topology, node, context| {
            topology.on_resumed(node, context, pause_length, resume_order)
        });

        // A member leaves the cluster if its application has not worked for `stall_limit`. This
        // pause has stopped the application, too, but the node can only leave now that it runs.
        if reached_stall_limit && run.state.node_order.is_member(node_index) {
            leave_at_stall_limit(run, node_index);
        }
    }

    handle_delayed_events(run, &delayed_events, resume_order, ResumeStep::BeforeChecks);
    if part == ProcessPart::Whole {
        run_missed_checks(run, node_index, since);
    }
    for step in [ResumeStep::Verdicts, ResumeStep::Timers, ResumeStep::Rest] {
        handle_delayed_events(run, &delayed_events, resume_order, step);
    }
}

/// An observer runs the checks that it has missed while it was paused.
fn run_missed_checks(
    run: &mut EventLoop<'_, impl FullTopology, impl Detector>,
    observer: NodeIndex,
    paused_since: Time,
) {
    for number in 0..run.state.detectors.len() {
        let detector = &mut run.state.detectors[number];
        let detector_id = detector.id;
        let subjects = detector.missed_checks(observer, paused_since, run.state.now);
        run.handle_event_out_of_line(ScheduledEvent::CheckTable(detector_id, observer));
        for subject in subjects {
            let pair = IndexPair { observer, subject };
            run.handle_event_out_of_line(ScheduledEvent::CheckDeadline(detector_id, pair));
        }
    }
}

/// Handles those of the events that belong to this step.
fn handle_delayed_events<T: FullTopology>(
    run: &mut EventLoop<'_, T, impl Detector>,
    events: &[(Time, EventOf<T>)],
    order: ResumeOrder,
    step: ResumeStep,
) {
    for &(due_at, event) in events {
        if resume_step(&event, order) != step {
            continue;
        }
        match event {
            // These arrived at the host during the pause, so partitions no longer matter.
            ScheduledEvent::Arrival { channel, in_flight } => {
                message_reached_host(run, channel, in_flight, due_at)
            }
            ScheduledEvent::ConnectionRefused(in_flight) => process_refusal(run, in_flight),
            ScheduledEvent::ConnectionClosed(close) => close.process(run),
            ScheduledEvent::Timer { .. } | ScheduledEvent::Departure(_) => {
                run.state.tcp_memory.overdue_since = Some(due_at);
                run.handle_event_out_of_line(event);
                run.state.tcp_memory.overdue_since = None;
            }
            event => run.handle_event_out_of_line(event),
        }
    }
}

/// The order in which a node handles what has waited. Within a step, it keeps the order in which
/// the events were due.
#[derive(Clone, Copy, PartialEq)]
enum ResumeStep {
    /// Outgoing messages, and with `MessagesFirst` also incoming ones. The missed checks of
    /// deadlines follow this step.
    BeforeChecks,
    /// Verdicts that a rate limit has delayed.
    Verdicts,
    /// The timers, with `TimersFirst`.
    Timers,
    /// Everything else, including whichever of messages and timers did not come first.
    Rest,
}

fn resume_step<M, T>(event: &ScheduledEvent<M, T>, order: ResumeOrder) -> ResumeStep {
    use ScheduledEvent::*;
    match (event, order) {
        (
            Arrival { .. } | ConnectionRefused(_) | MessageHandled { .. },
            ResumeOrder::MessagesFirst,
        ) => ResumeStep::BeforeChecks,
        (Departure(_), _) => ResumeStep::BeforeChecks,
        (DeclareDeaths(..), _) => ResumeStep::Verdicts,
        (Timer { .. }, ResumeOrder::TimersFirst) => ResumeStep::Timers,
        _ => ResumeStep::Rest,
    }
}
