//! Connects a session with the options, the terminal and Ctrl-C.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use clap::Args;

use super::progress::ProgressDisplay;
use super::signals::set_on_interrupt;
use crate::commands::Session;

/// The threads and the memory for simulations.
#[derive(Default, Args)]
pub(super) struct Resources {
    /// The number of threads; does not affect the results [default: as many as cores and memory
    /// allow]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1024))]
    threads: Option<u16>,
    /// The limit for the estimated memory of all runs, such as 8GB [default: all free memory]
    #[arg(long, value_name = "SIZE", value_parser = parse_memory_size)]
    memory: Option<f64>,
}

fn parse_memory_size(text: &str) -> Result<f64, String> {
    let error = || {
        format!(
            "`{text}` is not an amount of memory; write a number and a unit, such as 500MB or 8GB"
        )
    };
    let number_end = text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len());
    let (number, unit) = text.split_at(number_end);
    let bytes_per_unit = match unit.trim().to_ascii_uppercase().as_str() {
        "B" => 1.0,
        "KB" => 1e3,
        "MB" => 1e6,
        "GB" => 1e9,
        "TB" => 1e12,
        _ => return Err(error()),
    };
    number.parse::<f64>().map(|number| number * bytes_per_unit).map_err(|_| error())
}

impl Resources {
    pub(super) fn apply_to(&self, session: &Session) -> Session {
        let mut session = session.clone();
        if let Some(threads) = self.threads {
            session = session.threads(threads.into());
        }
        if let Some(bytes) = self.memory {
            session = session.memory(bytes as u64);
        }
        session
    }
}

/// Does some work with a session that shows its progress and stops after Ctrl-C. Afterwards, the
/// bar is gone.
pub(super) fn with_progress<T>(
    session: Session,
    quiet: bool,
    work: impl FnOnce(&Session, &ProgressDisplay) -> T,
) -> T {
    let is_interrupted = Arc::new(AtomicBool::new(false));
    set_on_interrupt(&is_interrupted);

    let display = Arc::new(ProgressDisplay::new(quiet));
    let callback_display = Arc::clone(&display);
    let session = session.on_progress(move |progress| {
        // An update fails if another program was reading the progress, and has ended.
        let is_reader_gone = !quiet && callback_display.update(progress).is_err();
        if is_reader_gone || is_interrupted.load(Ordering::Relaxed) {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        }
    });

    let result = work(&session, &display);
    display.finish();
    result
}
