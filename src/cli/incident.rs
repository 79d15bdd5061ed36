//! `hbsim incident`: explains a real false positive with the logs of the node.

use clap::{ArgGroup, Args};

use super::inputs::ScenarioArguments;
use super::printing::{ExplanationFormat, Status};
use super::session::with_progress;
use crate::base::error::Error;
use crate::commands::{Request, Session};

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("log").args(["ping", "gc"]).required(true).multiple(true))]
#[command(mut_arg("conditions", |option| option.hide(true).conflicts_with_all(["ping", "gc"])))]
pub(super) struct IncidentArguments {
    #[command(flatten)]
    scenario: ScenarioArguments,
    /// The time of the alarm: 03:02, or '2024-05-17 03:02:10 +02:00' [default time zone: that of
    /// the logs]
    #[arg(long, value_name = "TIME")]
    at: String,
    /// The date and time of the first ping, if its log has none
    #[arg(long, value_name = "TIME", requires = "ping")]
    ping_start: Option<String>,
    /// The date and time of the first line of the garbage collection log, if it has none
    #[arg(long, value_name = "TIME", requires = "gc")]
    gc_start: Option<String>,
    /// The output format
    #[arg(long, value_enum, default_value_t = ExplanationFormat::Text)]
    format: ExplanationFormat,
}

pub(super) fn incident(arguments: &IncidentArguments) -> Result<Status, Error> {
    let (ping, gc) = arguments.scenario.overrides.logs.read()?;
    let request = Request::Incident {
        scenario: arguments.scenario.read_without_conditions()?,
        at: arguments.at.clone(),
        ping,
        gc,
        ping_start: arguments.ping_start.clone(),
        gc_start: arguments.gc_start.clone(),
    };
    arguments
        .format
        .print(&with_progress(Session::new(), false, |session| session.answer(&request))?, false)
}
