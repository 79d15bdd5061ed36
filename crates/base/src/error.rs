//! The one error type of hbsim. An error says what is wrong, where, and what to write instead.

mod diagnostic;

use std::any::Any;
use std::{fmt, io};

use annotate_snippets::Renderer;
use serde::Serialize;

pub(crate) use diagnostic::SourceFile;
pub use diagnostic::{
    Diagnostic, Diagnostics, Misfit, MisfitCause, SourceLocation, WrongName, is_control_char,
    printable, truncated, without_control_chars,
};

/// Why a request has no answer.
///
/// It displays as the command line prints it after `error: `. An editor can underline each of its
/// diagnostics.
#[derive(Clone, PartialEq, Eq, Serialize)]
pub struct Error {
    kind: ErrorKind,
    diagnostics: Vec<Diagnostic>,
    /// The name of the document, if the diagnostics are all of its errors. Otherwise there is only
    /// one diagnostic.
    document: Option<String>,
    /// Lines that are printed after all diagnostics.
    context: Option<String>,
}

/// The kinds of errors. Each has its own exit code on the command line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ErrorKind {
    /// The request, a scenario or a log is invalid.
    InvalidInput,
    /// The scenario has a message that UDP cannot carry.
    MessageTooLarge,
    /// A file cannot be read or written, or the machine has too little memory.
    System,
    /// Runs are missing.
    Incomplete,
    /// The user has cancelled the request.
    Interrupted,
}

impl Error {
    /// Its kind.
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }

    /// Everything that is wrong, in the order of the input.
    pub fn diagnostics(&self) -> &[Diagnostic] {
        &self.diagnostics
    }

    /// The keys that do not fit the rest of their scenario.
    #[doc(hidden)]
    pub fn misfits(&self) -> impl Iterator<Item = &Misfit> {
        self.diagnostics.iter().filter_map(|diagnostic| diagnostic.misfit.as_ref())
    }

    /// The same error with only the diagnostics about the misfit at this path.
    #[doc(hidden)]
    pub fn about_key(&self, path: &str) -> Error {
        let mut error = self.clone();
        error.diagnostics.retain(|diagnostic| {
            diagnostic.misfit.as_ref().is_some_and(|misfit| misfit.path == path)
        });
        error
    }

    /// An error of this kind that has no place in a file.
    pub fn new(kind: ErrorKind, reason: impl Into<String>) -> Error {
        let diagnostic = Diagnostic::new(SourceLocation::Document, reason, None);
        Error { kind, diagnostics: vec![diagnostic], document: None, context: None }
    }

    /// An error in the request, a scenario or a log.
    pub fn invalid(reason: impl Into<String>) -> Error {
        Error::new(ErrorKind::InvalidInput, reason)
    }

    /// An error of the machine, such as a full disk.
    pub fn system(reason: impl Into<String>) -> Error {
        Error::new(ErrorKind::System, reason)
    }

    /// The user has cancelled the request.
    pub fn interrupted() -> Error {
        Error::new(ErrorKind::Interrupted, "interrupted; no file was written")
    }

    /// All errors of the document `name`.
    #[doc(hidden)]
    pub fn in_document(name: &str, diagnostics: Vec<Diagnostic>) -> Error {
        Error {
            kind: ErrorKind::InvalidInput,
            diagnostics,
            document: Some(name.to_owned()),
            context: None,
        }
    }

    /// An error in an option such as `--set a=1`.
    #[doc(hidden)]
    pub fn in_argument(argument: &str, reason: impl Into<String>) -> Error {
        let mut error = Error::invalid(reason);
        error.diagnostics[0].location = SourceLocation::Argument(argument.into());
        error
    }

    /// Adds what to write instead to the first diagnostic.
    pub fn with_help(mut self, help: impl Into<String>) -> Error {
        self.diagnostics[0].help = Some(help.into());
        self
    }

    /// Improves the diagnostics that are printed. Further ones are only counted.
    #[doc(hidden)]
    pub fn with_revised_diagnostics(mut self, revise: impl FnMut(&mut Diagnostic)) -> Error {
        self.diagnostics.iter_mut().take(diagnostic::MAX_PRINTED).for_each(revise);
        self
    }

    /// The whole message, without the `error: ` that the command line prints before it.
    pub fn to_text(&self, has_colour: bool) -> String {
        let renderer = if has_colour { Renderer::styled() } else { Renderer::plain() };
        let text = match &self.document {
            Some(name) => diagnostic::render_all(name, &self.diagnostics, &renderer),
            None => self.diagnostics[0].render_alone(&renderer),
        };
        match &self.context {
            Some(context) => format!("{text}\n{}", diagnostic::printable_lines(context)),
            None => text,
        }
    }

    /// Adds a last line.
    pub fn with_context(self, line: String) -> Error {
        let earlier = self.context.map_or_default(|earlier| earlier + "\n");
        Error { context: Some(earlier + &line), ..self }
    }
}

/// What a panic says.
pub fn panic_message(panic: &(dyn Any + Send)) -> String {
    let message = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
    message.or_else(|| panic.downcast_ref::<String>().cloned()).unwrap_or_default()
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.to_text(false))
    }
}

impl fmt::Debug for Error {
    /// The message, because this is what `unwrap` and `main` print.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl std::error::Error for Error {}

impl From<io::Error> for Error {
    fn from(error: io::Error) -> Error {
        Error::system(error.to_string())
    }
}

impl From<Error> for String {
    /// The error as the command line prints it.
    fn from(error: Error) -> String {
        format!("error: {error}")
    }
}
