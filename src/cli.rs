//! The command line: one file for each command. Results go to standard output, everything else to standard error.

mod arguments;
mod check;
mod compare;
mod error;
mod execution;
mod explain;
mod incident;
mod list;
mod manual;
mod measure;
mod merge;
mod new;
mod progress;
mod report;
mod run;
mod schema;
mod show;
mod signals;
mod sweep;
mod sweep_results;
mod trace;
mod tune;
mod why;

use std::panic::{AssertUnwindSafe, catch_unwind, set_hook};
use std::process::ExitCode;

use clap::Parser;

use arguments::{Cli, Command};
use error::CliError;

/// Runs the command in the arguments and returns its exit code.
pub fn main() -> ExitCode {
    let arguments = Cli::parse();
    signals::report_system_limits();
    // A panic is reported like any other error, without a backtrace.
    set_hook(Box::new(|_| {}));
    let result = catch_unwind(AssertUnwindSafe(|| run_command(&arguments.command)));
    match result.unwrap_or_else(|panic| Err(CliError::from_panic(panic.as_ref()))) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => error.report(),
    }
}

fn run_command(command: &Command) -> Result<(), CliError> {
    match command {
        Command::Run(arguments) => run::run(arguments),
        Command::Sweep(arguments) => sweep::sweep(arguments),
        Command::Tune(arguments) => tune::tune(arguments),
        Command::Measure(arguments) => measure::measure(arguments),
        Command::Merge(arguments) => merge::merge(arguments),
        Command::Compare(arguments) => compare::compare(arguments),
        Command::Report(arguments) => report::report(arguments),
        Command::Explain(arguments) => explain::explain(arguments),
        Command::Check(arguments) => check::check(arguments),
        Command::Show(arguments) => show::show(arguments),
        Command::List(arguments) => list::list(arguments),
        Command::New(arguments) => new::new(arguments),
        Command::Schema(arguments) => schema::schema(arguments),
        Command::Why(arguments) => why::why(arguments),
        Command::Incident(arguments) => incident::incident(arguments),
        Command::Trace(arguments) => trace::trace(arguments),
        Command::Completions { shell } => manual::completions(*shell),
        Command::Man => manual::man(),
    }
}
