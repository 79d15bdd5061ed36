//! `hbsim run --trace`: writes all events of one run, or of a part of it.

use std::path::Path;

use clap::Args;
use hbsim_base::error::Error;
use hbsim_base::units::Span;

use super::experiment::ExperimentOptions;
use super::printing::{Output, Status, print_to_stderr, print_warnings};
use super::session::with_progress;
use crate::commands;
use crate::commands::{ScenarioInput, Session, TRACE_SIGNATURE, TraceRequest, TracedNodes};

/// These options would have no effect on a trace.
pub(super) const OPTIONS_OF_RESULTS: [&str; 10] = [
    "out",
    "report",
    "chart",
    "title",
    "format",
    "all",
    "all_columns",
    "traffic",
    "replace",
    "resume",
];

/// Which events a trace contains.
#[derive(Args)]
// clap drops a requirement if another option conflicts with it. So the conflicts are repeated.
#[group(requires = "trace", conflicts_with_all = OPTIONS_OF_RESULTS)]
pub(super) struct TraceOptions {
    /// Which run, counted from 0 as in the column `run` of the tables
    #[arg(id = "traced_run", long = "run", value_name = "R", default_value_t = 0)]
    run: u32,
    /// The start of the trace, such as 90s [default: the start of the run]
    #[arg(long, value_name = "T", value_parser = parse_time)]
    from: Option<Span>,
    /// The end of the trace [default: the end of the run]
    #[arg(long, value_name = "T", value_parser = parse_time)]
    until: Option<Span>,
    /// Only events that involve these nodes: n3, m0,n0..n9 or region:eu; includes messages from and
    /// to other nodes
    #[arg(long, value_name = "NODES", conflicts_with = "among")]
    of: Option<String>,
    /// Only events between these nodes
    #[arg(long, value_name = "NODES")]
    among: Option<String>,
    /// The maximum number of events
    #[arg(long, value_name = "N", default_value_t = 100_000)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=10_000_000))]
    max_events: u32,
}

pub(super) fn trace(
    file: &Path,
    scenario: ScenarioInput,
    trace_options: &TraceOptions,
    experiment_options: &ExperimentOptions,
    session: &Session,
) -> Result<Status, Error> {
    let TraceOptions { run, from, until, .. } = *trace_options;
    let of = trace_options.of.clone().map(TracedNodes::Of);
    let among = trace_options.among.clone().map(TracedNodes::Among);
    let request = TraceRequest {
        scenario,
        run,
        from,
        until,
        nodes: of.or(among),
        max_events: trace_options.max_events as usize,
    };

    let quiet = experiment_options.output.quiet;
    print_warnings(&request.scenario.note_on_first_case(), quiet);
    let output = Output::open(file, TRACE_SIGNATURE, "use another name, such as trace.jsonl")?;
    let trace =
        with_progress(experiment_options.resources.apply_to(session), quiet, |session, _| {
            commands::trace(&request, session)
        })?;
    output.write(&trace.text)?;
    if !quiet && let Some(note) = trace.note {
        print_to_stderr(note);
    }
    trace.failure.map_or(Ok(Status::Success), Err)
}

fn parse_time(text: &str) -> Result<Span, String> {
    text.parse().map_err(|error| format!("{error}"))
}
