//! `hbsim sweep`: simulates all cells of a sweep on all cores.

use clap::Args;
use hbsim_base::config::Assignment;
use hbsim_base::error::Error;
use hbsim_sim::runner::Shard;

use super::experiment::ExperimentOptions;
use super::inputs::ScenarioArguments;
use super::printing::{Status, print};
use crate::commands::{Job, Request, Session};

#[derive(Args)]
pub(super) struct SweepArguments {
    #[command(flatten)]
    scenario: ScenarioArguments,
    /// Values of a key: interval=1s,2s,5s, or "timeout=1s..10s log 5"; can be repeated [default:
    /// the sweep of the file, or else intervals and timeouts around its own]
    #[arg(long = "sweep", value_name = "PATH=VALUES")]
    sweeps: Vec<String>,
    /// Only simulate settings that match this condition: "timeout >= 2 * interval";
    /// can be repeated
    #[arg(long = "where", value_name = "CONDITION")]
    filters: Vec<String>,
    /// Only list the settings, and estimate their messages and memory
    #[arg(long, conflicts_with = "report")]
    dry_run: bool,
    #[command(flatten)]
    options: ExperimentOptions,
    /// Only simulate one part of the sweep, such as 3/16, and write it to DIR for hbsim merge
    #[arg(long, value_name = "I/N", requires = "out", conflicts_with_all = ["report", "show", "chart", "title"])]
    shard: Option<Shard>,
    /// Only check DIR, and print the whole sweep as JSON, for hbsim shard
    #[arg(long, hide = true, hide_short_help = true)]
    print_request: bool,
}

pub(super) fn sweep(arguments: &SweepArguments, session: &Session) -> Result<Status, Error> {
    let scenario = arguments.scenario.read()?;
    let mut axes = Vec::new();
    for axis in &arguments.sweeps {
        axes.push(Assignment::parse("--sweep", axis)?);
    }
    let filters = arguments.filters.clone();
    let job = Job::prepare(Request::Sweep { scenario, axes, filters }, session)?;

    let options = &arguments.options;
    if arguments.print_request {
        options.check_folder(&job, session)?;
        return print(
            serde_json::to_string(&job.experiment.request).expect("a request is valid JSON"),
        );
    }
    if arguments.dry_run {
        return options.dry_run(&job, session);
    }
    match arguments.shard {
        Some(shard) => options.simulate_shard(&job, shard, session),
        None => options.execute(&job, session),
    }
}
