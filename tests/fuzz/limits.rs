//! Keeps valid inputs from taking long.

use std::ops::ControlFlow;

use hbsim::{Error, Report, Session};

/// A session that refuses large clusters and cancels long runs.
pub fn small_session() -> Session {
    Session::new().threads(1).memory(30_000_000).on_progress(|progress| match progress.events {
        ..50_000 => ControlFlow::Continue(()),
        _ => ControlFlow::Break(()),
    })
}

/// Formats a report or an error, as a user would see it.
pub fn show(answer: Result<Report, Error>) {
    let text = match answer {
        Ok(report) => report.to_text(true) + &report.to_json() + &report.to_html(),
        Err(error) => error.to_string(),
    };
    assert!(!text.is_empty());
}
