//! `hbsim shard`: simulates a part of a sweep on a machine that has none of its files. The Python
//! package uses it.

use std::io;

use clap::Args;
use hbsim_base::error::Error;
use hbsim_sim::runner::Shard;

use super::experiment::ExperimentOptions;
use super::printing::Status;
use crate::commands::{Job, Session};

#[derive(Args)]
pub(super) struct ShardArguments {
    /// The part, such as 3/16
    #[arg(requires = "out")]
    shard: Shard,
    #[command(flatten)]
    options: ExperimentOptions,
}

pub(super) fn shard(arguments: &ShardArguments, session: &Session) -> Result<Status, Error> {
    let request = serde_json::from_reader(io::stdin().lock()).map_err(|error| {
        Error::invalid(format!("standard input is not a sweep: {error}")).with_help(
            "use the output of hbsim sweep --print-request, with the same version of hbsim",
        )
    })?;
    arguments.options.simulate_shard(&Job::prepare(request, session)?, arguments.shard, session)
}
