//! `hbsim trace`: writes all events of one run, or of a part of it.

use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use clap::{Args, ValueEnum};

use super::arguments::{ScenarioSource, parse_time};
use super::error::{CliError, print_to_stderr};
use super::progress::Progress;
use super::report::output_target;
use super::signals::stop_on_interrupt;
use super::why::{check_run, check_run_fits};
use crate::engine::cluster::NodeId;
use crate::engine::event_log::{EventFilter, EventSelector, RecordedEvents};
use crate::engine::simulation::RunControl;
use crate::output::Trace;
use crate::runner::{RunnerError, ScenarioRunner};
use crate::scenario::Scenario;
use crate::units::numbers::exact_seconds;
use crate::units::range::TimeRange;
use crate::units::time::{Span, Time};

#[derive(Debug, Args)]
pub(super) struct TraceArguments {
    #[command(flatten)]
    source: ScenarioSource,
    /// The run: its number in the column `run` of the tables
    #[arg(long, value_name = "R", default_value_t = 0)]
    run: u32,
    /// The start of the trace, such as 90s [default: the start of the run]
    #[arg(long, value_name = "T", value_parser = parse_time)]
    from: Option<Span>,
    /// The end of the trace [default: the end of the run]
    #[arg(long, value_name = "T", value_parser = parse_time)]
    until: Option<Span>,
    /// Only events that involve these nodes: n3, m0,n0..n9 or region:eu; includes messages from and to other nodes
    #[arg(long, value_name = "NODES", conflicts_with = "among")]
    of: Option<String>,
    /// Only events between these nodes
    #[arg(long, value_name = "NODES")]
    among: Option<String>,
    /// The output format
    #[arg(long, value_enum, default_value_t = TraceFormat::Json)]
    format: TraceFormat,
    /// The maximum number of events
    #[arg(long, value_name = "N", default_value_t = 100_000, value_parser = clap::value_parser!(u32).range(1..=10_000_000))]
    max_events: u32,
    /// The file to write; an earlier trace in this format is replaced [default: standard output]
    #[arg(long, short, value_name = "FILE", default_value = "-", hide_default_value = true)]
    out: PathBuf,
    /// Print only errors to standard error
    #[arg(long, short)]
    quiet: bool,
}

/// The output format of a trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum TraceFormat {
    /// One JSON object per line and event
    Json,
    /// A file for ui.perfetto.dev
    Perfetto,
}

impl TraceFormat {
    /// A text that each trace in this format contains near its beginning.
    fn signature(self) -> &'static str {
        match self {
            TraceFormat::Json => "{\"event\":\"trace\",\"scenario\":",
            TraceFormat::Perfetto => "\"otherData\":{\"event\":\"trace\",",
        }
    }
}

pub(super) fn trace(arguments: &TraceArguments) -> Result<(), CliError> {
    let write =
        output_target(&arguments.out, arguments.format.signature(), "use another name, such as trace.json")?;
    let scenario = arguments.source.read()?;
    check_run(arguments.run, &scenario)?;
    let (from, until) = time_window(arguments, &scenario)?;
    let (selects, nodes) = selected_nodes(arguments, &scenario)?;
    let simulation = ScenarioRunner { scenario: &scenario, by_second: false };
    check_run_fits(&scenario)?;
    let control = RunControl { work: 1_000, ..RunControl::default() };
    stop_on_interrupt(&control);
    control.planned_work.store(1_000, Ordering::Relaxed);
    let progress = Progress::show(&control, !arguments.quiet);
    let event_filter = Some(EventFilter { from, until, max_events: arguments.max_events as usize, selects });
    let outcome =
        simulation.simulate(arguments.run, event_filter, &control).ok_or(RunnerError::Interrupted)?;
    let trace = Trace {
        scenario: &scenario,
        run: arguments.run,
        window: TimeRange { from, until },
        nodes: nodes.as_deref(),
        event_log: &outcome.event_log,
    };
    let text = match arguments.format {
        TraceFormat::Json => trace.to_json_lines()?,
        TraceFormat::Perfetto => trace.to_perfetto()?,
    };
    drop(progress);
    write(&text)?;
    if let Some(note) = omitted_events_note(&trace).filter(|_| !arguments.quiet) {
        print_to_stderr(note);
    }
    Ok(())
}

/// The note about events that are missing in the trace, if any. A later start helps against missing events in the time
/// window, but not against a missing state at its start.
fn omitted_events_note(trace: &Trace<'_>) -> Option<String> {
    let RecordedEvents { active_before, events, omitted, omitted_before } = trace.event_log;
    let (written, all) = (events.len(), events.len() as u64 + omitted);
    let until = exact_seconds(trace.complete_until().since_start());
    let in_window = format!("note: the trace contains the first {written} of {all} events, up to {until} s");
    let (written, all) = (active_before.len(), active_before.len() as u64 + omitted_before);
    let before_window = format!(
        "note: the trace contains {written} of {all} earlier events that describe the state at its start"
    );
    match (omitted, omitted_before) {
        (0, 0) => None,
        (_, 0) => Some(format!(
            "{in_window}\n  = select a shorter time with --from and --until, or nodes with --of or --among, or increase --max-events"
        )),
        (0, _) => {
            Some(format!("{before_window}\n  = select nodes with --of or --among, or increase --max-events"))
        }
        _ => Some(format!(
            "{in_window}\n{before_window}\n  = select nodes with --of or --among, or increase --max-events; --from and --until \
             only reduce the former"
        )),
    }
}

/// The time window of the trace.
fn time_window(arguments: &TraceArguments, scenario: &Scenario) -> Result<(Time, Time), CliError> {
    let (duration, from) = (scenario.duration, arguments.from.unwrap_or(Span::ZERO));
    let until = arguments.until.unwrap_or(duration).min(duration);
    let fail =
        |reason: String, help: &str| Err(CliError::InvalidInput(format!("error: {reason}\n  = {help}")));
    if from > duration {
        return fail(
            format!("--from {from} is after the end of the run at {duration}"),
            "use an earlier time",
        );
    }
    if until < from {
        return fail(
            format!("--until {until} is before --from {from}"),
            "write the earlier time after --from",
        );
    }
    Ok((Time::ZERO + from, Time::ZERO + until))
}

/// Selects events by the nodes that take part. Faults that affect the network are always included. Also returns the
/// description for the trace.
fn selected_nodes(
    arguments: &TraceArguments,
    scenario: &Scenario,
) -> Result<(EventSelector, Option<String>), CliError> {
    let (option, selectors) = match (&arguments.of, &arguments.among) {
        (Some(selectors), _) => ("of", selectors),
        (None, Some(selectors)) => ("among", selectors),
        (None, None) => return Ok((Arc::new(|_| true), None)),
    };
    let ranges = scenario.select_nodes(&format!("--{option}"), selectors).map_err(CliError::InvalidInput)?;
    let is_selected =
        move |(_, node): (&str, NodeId)| ranges.iter().any(|range: &Range<u32>| range.contains(&node.0));
    let selects: EventSelector = match option {
        "of" => Arc::new(move |event| event.nodes().next().is_none() || event.nodes().any(&is_selected)),
        _ => Arc::new(move |event| event.nodes().all(&is_selected)),
    };
    Ok((selects, Some(format!("{option} {selectors}"))))
}
