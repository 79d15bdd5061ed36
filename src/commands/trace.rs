//! `run --trace`: all events of one run, or of a part of it. Its result is a file for other
//! programs, not a report.

use std::io;
use std::sync::Arc;

use hbsim_base::error::Error;
use hbsim_base::units::{Span, Time, TimeRange, exact_seconds};
use hbsim_sim::events::{EventFilter, EventSelector, RecordedEvents};
use hbsim_sim::model::NodeId;
use hbsim_sim::scenario::{Scenario, select_nodes};
use hbsim_sim::single_run::{TracedRun, protocol_error, run_traced};
use hbsim_sim::trace::Trace;

use super::why::{check_run, hint_to_failure};
use super::{ScenarioInput, Session};

/// Each trace begins with this text. So hbsim can tell an earlier trace from a file that it must
/// not replace.
pub(crate) const TRACE_SIGNATURE: &str = "{\"event\":\"trace\",\"scenario\":";

/// Which events to write.
pub(crate) struct TraceRequest {
    pub scenario: ScenarioInput,
    pub run: u32,
    pub from: Option<Span>,
    pub until: Option<Span>,
    pub nodes: Option<TracedNodes>,
    pub max_events: usize,
}

/// Selects events by the nodes that take part, such as `m0,n0..n9`. Faults of the network are
/// always included.
pub(crate) enum TracedNodes {
    /// At least one of them.
    Of(String),
    /// No others.
    Among(String),
}

pub(crate) struct WrittenTrace {
    pub text: String,
    /// Says which events are missing in it.
    pub note: Option<String>,
    /// The failure of a protocol, with which it ends.
    pub failure: Option<Error>,
}

pub(crate) fn trace(request: &TraceRequest, session: &Session) -> Result<WrittenTrace, Error> {
    let TraceRequest { run, max_events, .. } = *request;
    let input = session.add_protocols_to(request.scenario.clone());
    let scenario = &input.read()?;
    check_run(run, scenario)?;
    let mut window = time_window(request, scenario.duration)?;
    let (selects, nodes) = selector(request.nodes.as_ref(), scenario)?;
    let control = session.admit_single_runs(scenario, 1)?;
    let filter = EventFilter { from: window.from, until: window.until, max_events, selects };

    let mut error = None;
    let event_log = &match run_traced(scenario, run, filter, &control)? {
        TracedRun::Complete(output) => output.event_log,
        TracedRun::Failed(failure) => {
            let reason = protocol_error(&failure, scenario, Some(run));
            error = Some(reason.with_context(hint_to_failure(&input, run)));
            window.until = window.until.min(failure.time);
            window.from = window.from.min(failure.time);
            failure.event_log
        }
    };

    let trace = Trace { scenario, run, window, nodes: nodes.as_deref(), event_log };
    let text = trace.to_json_lines().map_err(io::Error::other)?;
    Ok(WrittenTrace { text, note: omitted_events_note(&trace), failure: error })
}

/// The note about events that are missing in the trace, if any. A later start helps against missing
/// events in the time window, but not against a missing state at its start.
fn omitted_events_note(trace: &Trace<'_>) -> Option<String> {
    let RecordedEvents { active_before, events, omitted, omitted_before, .. } = trace.event_log;

    let written = events.len();
    let all = written as u64 + omitted;
    let until = exact_seconds(trace.complete_until().since_start());
    let in_window =
        format!("note: the trace contains the first {written} of {all} events, up to {until} s");

    let written_before = active_before.len();
    let all_before = written_before as u64 + omitted_before;
    let before_window = format!(
        "note: the trace contains {written_before} of {all_before} earlier events that describe the \
         state at its start"
    );

    match (omitted, omitted_before) {
        (0, 0) => None,
        (_, 0) => Some(format!(
            "{in_window}\n  = select a shorter time with --from and --until, or nodes with --of or \
             --among, or increase --max-events"
        )),
        (0, _) => Some(format!(
            "{before_window}\n  = select nodes with --of or --among, or increase --max-events"
        )),
        _ => Some(format!(
            "{in_window}\n{before_window}\n  = select nodes with --of or --among, or increase \
             --max-events; --from and --until only reduce the former"
        )),
    }
}

fn time_window(request: &TraceRequest, duration: Span) -> Result<TimeRange<Time>, Error> {
    let from = request.from.unwrap_or(Span::ZERO);
    let until = request.until.unwrap_or(duration).min(duration);
    if from > duration {
        let reason = format!("--from {from} is after the end of the run at {duration}");
        return Err(Error::invalid(reason).with_help("use an earlier time"));
    }
    if until < from {
        let reason = format!("--until {until} is before --from {from}");
        return Err(Error::invalid(reason).with_help("write the earlier time after --from"));
    }
    Ok(TimeRange { from: Time::ZERO + from, until: Time::ZERO + until })
}

/// The selector of events, and its description for the trace.
fn selector(
    nodes: Option<&TracedNodes>,
    scenario: &Scenario,
) -> Result<(EventSelector, Option<String>), Error> {
    let Some(nodes) = nodes else { return Ok((Arc::new(|_| true), None)) };
    let (option, node_list) = match nodes {
        TracedNodes::Of(node_list) => ("of", node_list),
        TracedNodes::Among(node_list) => ("among", node_list),
    };
    let ranges = select_nodes(scenario, &format!("--{option}"), node_list)?;
    let is_selected =
        move |(_, node): (&str, NodeId)| ranges.iter().any(|range| range.contains(&node.0));
    let selects: EventSelector = match nodes {
        TracedNodes::Of(_) => {
            // An event without nodes, such as a fault of the network, is always included.
            Arc::new(move |event| event.nodes().next().is_none() || event.nodes().any(&is_selected))
        }
        TracedNodes::Among(_) => Arc::new(move |event| event.nodes().all(&is_selected)),
    };
    Ok((selects, Some(format!("{option} {node_list}"))))
}
