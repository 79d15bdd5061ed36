//! `--protocol`: runs a protocol that another program provides, in any language.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use clap::{Arg, ArgAction, Command};
use hbsim_base::error::{Error, ErrorKind};
use hbsim_bridge::Program;

use super::printing::{Status, print_warnings};
use super::signals::set_on_interrupt;
use crate::commands::Session;

/// The name of the option.
pub(super) const OPTION: &str = "protocol";
/// The commands that read a scenario, or the results of one.
const SUBCOMMANDS: [&str; 9] =
    ["run", "sweep", "tune", "compare", "show", "check", "why", "report", "merge"];

/// Adds the option to a command that can use it.
pub(super) fn with_option(command: Command) -> Command {
    if !SUBCOMMANDS.contains(&command.get_name()) {
        return command;
    }
    let help = "Simulate your own protocol, which this command runs, such as \"python3 ring.py\"; \
        can be repeated";
    command.arg(
        Arg::new(OPTION).long(OPTION).value_name("COMMAND").action(ArgAction::Append).help(help),
    )
}

/// Starts a program for each command line, such as `python3 ring.py`, and calls `run` with a
/// session that has their protocols among its topologies.
pub(super) fn with_programs(
    command_lines: &[String],
    mut session: Session,
    run: impl FnOnce(&Session) -> Result<Status, Error>,
) -> Result<Status, Error> {
    // Ctrl-C must not kill hbsim before it has ended the programs.
    let is_interrupted = Arc::new(AtomicBool::new(false));
    if !command_lines.is_empty() {
        set_on_interrupt(&is_interrupted);
    }

    // An error after Ctrl-C is taken for its consequence, and reported as the interruption.
    let unless_interrupted = |error: Error| {
        let is_consequence = is_interrupted.load(Relaxed) && error.kind() != ErrorKind::Interrupted;
        if is_consequence { Error::interrupted() } else { error }
    };

    let mut programs = Vec::new();
    for command_line in command_lines {
        let unusable = |reason| {
            let error =
                Error::invalid(format!("cannot use --protocol \"{command_line}\": {reason}"));
            unless_interrupted(
                error.with_help("docs/guides/own-protocol.md shows a program that works"),
            )
        };
        let program = Program::greet(command_line, &is_interrupted).map_err(unusable)?;
        session = session.with_kind(program.as_topology()).map_err(unusable)?;
        programs.push(program);
    }
    let status = run(&session).map_err(unless_interrupted)?;

    for unused in programs.iter().filter(|program| !program.is_used()) {
        let name = unused.name();
        let warning = format!("the protocol {name} was not simulated; add --set topology={name}");
        print_warnings(&[warning], /* quiet */ false);
    }
    Ok(status)
}
