//! `hbsim tune`: reviews an interval and a timeout, and recommends others.

use clap::Args;
use hbsim_base::error::Error;

use super::experiment::ExperimentOptions;
use super::inputs::ScenarioArguments;
use super::printing::Status;
use crate::commands::{DetectionGoal, Job, Request, Session, SurvivalGoal};

// The answer of `tune` always has all columns.
#[derive(Args)]
#[command(
    after_help = "Without goals, the current settings are reviewed. Without --in, they are judged \
        in a cloud zone.",
    mut_arg("all", |all| all.help("Also print what the model leaves out, and a command that counts false positives")),
    mut_arg("all_columns", |all_columns| all_columns.hide(true)),
    mut_arg("show", |show| show.hide(true)),
    mut_arg("detections", |detections| detections.hide(true))
)]
pub(super) struct TuneArguments {
    #[command(flatten)]
    scenario: ScenarioArguments,
    /// How soon a crash must be detected: "< 30s" (in 99 % of the cases), "mean < 5s", "p999 < 1m"
    #[arg(long, value_name = "GOAL")]
    detect: Option<DetectionGoal>,
    /// A fault of one node that must do no harm: 60s, or only "stall 7m" (the application),
    /// "pause 30s" (the whole process), "outage 10s" (the network), "slow 3s" (every round trip)
    /// or "start 45s" (a slow start)
    #[arg(long, value_name = "GOAL")]
    survive: Option<SurvivalGoal>,
    #[command(flatten)]
    options: ExperimentOptions,
}

pub(super) fn tune(arguments: &TuneArguments, session: &Session) -> Result<Status, Error> {
    if arguments.options.output.detections {
        return Err(Error::invalid("tune does not list crashes")
            .with_help("use --detections with sweep or compare"));
    }
    if !arguments.options.output.shown.show.is_empty() {
        return Err(Error::invalid("the table of tune has no columns to choose")
            .with_help("use --show with run, sweep or compare"));
    }

    let scenario = arguments.scenario.read()?;
    let request = Request::Tune { scenario, detect: arguments.detect, survive: arguments.survive };
    arguments.options.execute(&Job::prepare(request, session)?, session)
}
