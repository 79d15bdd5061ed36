//! The `hbsim` command.

use std::process::ExitCode;

fn main() -> ExitCode {
    hbsim::cli::main(hbsim::Session::new())
}
