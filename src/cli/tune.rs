//! `hbsim tune`: recommends an interval and a timeout.

use clap::Args;

use super::experiment::ExperimentOptions;
use super::inputs::ScenarioArguments;
use super::printing::Status;
use crate::commands::{Job, Request};
use crate::config::Assignment;
use crate::error::Error;
use crate::sweep::split_axes;
use crate::tuning::{DetectionGoal, FalsePositivesGoal};

#[derive(Debug, Args)]
#[command(after_help = "Without --in, --ping or --gc, settings are judged in a cloud zone.")]
pub(super) struct TuneArguments {
    #[command(flatten)]
    scenario: ScenarioArguments,
    /// How soon a crash must be detected: '< 30s' (in 99 % of the cases), 'mean < 5s', 'never later than 1m'
    #[arg(long, value_name = "GOAL", required_unless_present = "false_positives")]
    detect: Option<DetectionGoal>,
    /// How often a living node may be declared dead: '< 1/month' in the whole cluster, '< 0.1/node-year'
    #[arg(long, value_name = "GOAL")]
    false_positives: Option<FalsePositivesGoal>,
    /// Only try these intervals or timeouts: topology.interval=1s..5s, detector.misses=2,3,5; can be repeated
    #[arg(long, value_name = "KEY=VALUES")]
    over: Vec<String>,
    #[command(flatten)]
    options: ExperimentOptions,
}

pub(super) fn tune(arguments: &TuneArguments) -> Result<Status, Error> {
    let over = arguments.over.iter().flat_map(|over| split_axes(over));
    let job = Job::prepare(Request::Tune {
        scenario: arguments.scenario.read()?,
        detect: arguments.detect,
        false_positives: arguments.false_positives,
        over: over.map(|choice| Assignment::parse("--over", &choice)).collect::<Result<_, _>>()?,
    })?;
    arguments.options.execute(&job)
}
