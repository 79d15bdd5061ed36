//! Errors of the command line and their exit codes.

use std::any::Any;
use std::fmt;
use std::io::{self, Write};
use std::process::ExitCode;

use crate::runner::RunnerError;

/// Why a command failed.
#[derive(Debug)]
pub(super) enum CliError {
    /// A goal was not met. Exit code 1.
    GoalNotMet,
    /// The arguments or the scenario are invalid. Exit code 2.
    InvalidInput(String),
    /// An input/output error or an internal error. Exit code 3.
    System(String),
    /// Parts of a sweep are missing, or no run was finished in time. Exit code 4.
    Incomplete(String),
    /// Ctrl-C, with a message if finished runs were saved. Exit code 130.
    Interrupted(Option<String>),
}

impl CliError {
    /// Prints the error and returns its exit code.
    pub(super) fn report(&self) -> ExitCode {
        match self {
            CliError::GoalNotMet => ExitCode::from(1),
            CliError::InvalidInput(text) => {
                print_to_stderr(text);
                ExitCode::from(2)
            }
            CliError::System(text) => {
                print_to_stderr(format_args!("error: {text}"));
                ExitCode::from(3)
            }
            CliError::Incomplete(text) => {
                print_to_stderr(format_args!("incomplete: {text}"));
                ExitCode::from(4)
            }
            CliError::Interrupted(message) => {
                print_to_stderr(message.as_deref().unwrap_or("interrupted; nothing was written"));
                ExitCode::from(130)
            }
        }
    }

    /// The message.
    pub(super) fn into_text(self) -> String {
        match self {
            CliError::InvalidInput(text) | CliError::System(text) | CliError::Incomplete(text) => text,
            CliError::Interrupted(message) => message.unwrap_or_default(),
            CliError::GoalNotMet => String::new(),
        }
    }

    /// The error for a panic, which is always a bug in hbsim.
    pub(super) fn from_panic(panic: &(dyn Any + Send)) -> CliError {
        let message = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
        let message = message.or_else(|| panic.downcast_ref::<String>().cloned()).unwrap_or_default();
        CliError::System(format!(
            "internal error: {message}\n  = this is a bug in hbsim, not in the scenario; please report it with the \
             scenario and the version {}",
            env!("CARGO_PKG_VERSION")
        ))
    }
}

impl From<RunnerError> for CliError {
    fn from(error: RunnerError) -> CliError {
        match error {
            RunnerError::Interrupted => CliError::Interrupted(None),
            RunnerError::Invalid(text) => CliError::InvalidInput(text),
            RunnerError::File(error) => error.into(),
        }
    }
}

impl From<io::Error> for CliError {
    /// The errors of files name the file.
    fn from(error: io::Error) -> CliError {
        CliError::System(error.to_string())
    }
}

impl From<serde_json::Error> for CliError {
    fn from(error: serde_json::Error) -> CliError {
        CliError::System(format!("cannot write JSON: {error}"))
    }
}

/// Prints to standard error. Failures are ignored.
pub(super) fn print_to_stderr(text: impl fmt::Display) {
    let _ = writeln!(io::stderr(), "{text}");
}

/// Prints paragraphs to standard error.
pub(super) fn print_notes(notes: &[String]) {
    let mut text = String::new();
    notes.iter().for_each(|note| crate::report::push_wrapped(&mut text, "", note));
    text.lines().for_each(print_to_stderr);
}

/// Prints to standard output.
pub(super) fn print(text: impl fmt::Display) -> Result<(), CliError> {
    let mut out = stdout();
    Ok(write!(out, "{text}").and_then(|()| out.flush())?)
}

/// Standard output.
pub(super) fn stdout() -> Stdout {
    Stdout(io::stdout().lock())
}

/// Standard output. If its reader has closed it, as `head` does, the rest is dropped without an error, and all files are
/// still completed.
pub(super) struct Stdout(io::StdoutLock<'static>);

impl Write for Stdout {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        ignore_closed_pipe(self.0.write(bytes), bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        ignore_closed_pipe(self.0.flush(), ())
    }
}

fn ignore_closed_pipe<T>(written: io::Result<T>, ignored: T) -> io::Result<T> {
    written.or_else(|error| match error.kind() {
        io::ErrorKind::BrokenPipe => Ok(ignored),
        kind => Err(io::Error::new(kind, format!("cannot write to standard output: {error}"))),
    })
}
