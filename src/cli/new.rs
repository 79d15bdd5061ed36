//! `hbsim new`: writes a commented scenario to start from.

use std::path::PathBuf;

use clap::Args;
use hbsim_base::error::Error;
use hbsim_base::files::create_new;

use super::printing::{Status, print, print_to_stderr};

/// The scenario that `hbsim new` writes.
const SCENARIO_TEMPLATE: &str = include_str!("starter.toml");

#[derive(Args)]
pub(super) struct NewArguments {
    /// The file to write, or - for standard output
    #[arg(default_value = "scenario.toml")]
    file: PathBuf,
}

pub(super) fn new(arguments: &NewArguments) -> Result<Status, Error> {
    let file = &arguments.file;
    if file.as_os_str() == "-" {
        return print(SCENARIO_TEMPLATE);
    }
    if file.exists() {
        return Err(Error::invalid(format!("{} already exists", file.display()))
            .with_help("use another name: hbsim new NAME.toml"));
    }
    create_new(file, &SCENARIO_TEMPLATE.replace("scenario.toml", &file.display().to_string()))?;
    print_to_stderr(format_args!("wrote {0}; run it with: hbsim run {0}", file.display()));
    Ok(Status::Success)
}
