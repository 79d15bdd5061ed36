//! Shows the progress of long simulations, and their table so far.
//!
//! The *table so far* has the results of the runs that are already finished. A terminal shows it
//! above the bar. Without a terminal, there is only a single note if the wait will be long.

#![allow(clippy::disallowed_types, reason = "only announced times depend on the clock")]

use std::env;
use std::io::{self, IsTerminal, Write};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Once, OnceLock};
use std::thread;
use std::time::Duration;

use hbsim_base::units::{counted, rough_duration};
use hbsim_report::{Block, Report};
use hbsim_sim::runner::Progress;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

use super::printing::print_to_stderr;
use super::window::Window;
use crate::commands::AnswerSoFar;

/// The bar appears after this time, so that short simulations show none.
const SHOW_BAR_AFTER: Duration = Duration::from_secs(1);
const DRAWINGS_PER_S: u8 = 10;
/// The shortest pause before the table is renewed.
const RENEW_TABLE_AFTER: Duration = Duration::from_millis(300);
/// The pause also lasts this many times as long as the last table took to make, so that tables take
/// little time from the simulation.
const PAUSE_PER_WORK: u32 = 10;
/// Without a terminal, the remaining time is printed once after this time, if it is long.
const ESTIMATE_AFTER: Duration = Duration::from_secs(5);
const LONG_WAIT_S: f64 = 60.0;
const BAR_STEPS: u64 = 1_000;

/// With this variable, another program draws the bar. It reads lines such as `progress: 0.250` from
/// standard error.
const LINES_VARIABLE: &str = "HBSIM_PROGRESS_LINES";
const LINES_PER_S: f64 = 5.0;

/// A bar on standard error.
pub(super) struct ProgressDisplay {
    bar: ProgressBar,
    window: Window,
    /// When the progress first rose above zero. The remaining time is estimated from then on,
    /// because the preparations before that say nothing about the speed of the runs.
    work_began: OnceLock<Duration>,
    /// The note about a long wait is considered only once.
    long_wait_note: Once,
    /// Whether lines for another program replace the bar.
    prints_lines: bool,
    /// The time slot in which the last such line was printed.
    last_slot: AtomicU64,
}

impl ProgressDisplay {
    pub(super) fn new(quiet: bool) -> ProgressDisplay {
        let style = ProgressStyle::with_template("{bar:24} {percent:>3} %  {wide_msg}")
            .expect("it is valid");
        let bar = ProgressBar::new(BAR_STEPS).with_style(style);
        let window = Window::default();
        if quiet {
            bar.set_draw_target(ProgressDrawTarget::hidden());
        } else if !bar.is_hidden() && io::stdout().is_terminal() {
            let target = Box::new(window.clone());
            bar.set_draw_target(ProgressDrawTarget::term_like_with_hz(target, DRAWINGS_PER_S));
        }
        ProgressDisplay {
            bar,
            window,
            work_began: OnceLock::new(),
            long_wait_note: Once::new(),
            prints_lines: env::var_os(LINES_VARIABLE).is_some(),
            last_slot: AtomicU64::new(0),
        }
    }

    /// Does some work. Meanwhile, a terminal shows the table of the answer so far.
    pub(super) fn with_table<T>(
        &self,
        so_far: impl Fn() -> Option<AnswerSoFar> + Send,
        work: impl FnOnce() -> T,
    ) -> T {
        if self.bar.is_hidden() || !io::stdout().is_terminal() {
            return work();
        }

        // Nothing is ever sent. The channel only provides a sleep that ends when the work does.
        let (working, done) = mpsc::channel::<()>();
        let renew_table = move || {
            let mut pause = SHOW_BAR_AFTER;
            while done.recv_timeout(pause) == Err(RecvTimeoutError::Timeout) {
                let before = self.bar.elapsed();
                if let Some(answer) = so_far() {
                    self.window.show(table_so_far(answer));
                }
                let time_for_table = self.bar.elapsed().saturating_sub(before);
                pause = RENEW_TABLE_AFTER.max(PAUSE_PER_WORK * time_for_table);
            }
        };

        thread::scope(|scope| {
            // The sender is dropped when the work ends or panics, and that ends the thread.
            let _working = working;
            // If the system allows no further thread, the bar is enough.
            _ = thread::Builder::new().spawn_scoped(scope, renew_table);
            work()
        })
    }

    /// Shows the progress as a line for another program, as a bar, or as a single note. Fails if
    /// the program that reads the lines has ended.
    pub(super) fn update(&self, progress: Progress) -> io::Result<()> {
        if progress.events == 0 {
            // The time that was spent waiting for a journal says nothing about the speed.
            self.bar.reset_elapsed();
        }
        let elapsed = self.bar.elapsed();
        let mut time_working = Duration::ZERO;
        if progress.share_done != 0.0 {
            let work_began = *self.work_began.get_or_init(|| elapsed);
            time_working = elapsed.saturating_sub(work_began);
        }
        if elapsed < SHOW_BAR_AFTER || self.bar.is_finished() {
            return Ok(());
        }

        if self.prints_lines {
            // Time is divided into numbered slots, and the first update in each slot prints a line.
            let slot = (elapsed.as_secs_f64() * LINES_PER_S) as u64;
            if self.last_slot.swap(slot, Ordering::Relaxed) != slot {
                writeln!(io::stderr(), "progress: {:.3}", progress.share_done)?;
            }
        } else if !self.bar.is_hidden() {
            self.bar.set_position((progress.share_done * BAR_STEPS as f64) as u64);
            self.bar.set_message(message(progress, elapsed, time_working));
        } else if time_working > ESTIMATE_AFTER {
            self.long_wait_note.call_once(|| {
                if let Some(left) = seconds_left(progress, time_working)
                    && left >= LONG_WAIT_S
                {
                    print_to_stderr(format_args!("note: about {} left", rough_duration(left)));
                }
            });
        }
        Ok(())
    }

    /// Removes the bar for good.
    pub(super) fn finish(&self) {
        self.window.show(Report::default());
        self.bar.finish_and_clear();
    }
}

/// Only the tables of an answer. Its sentences and notes would change too often to be read.
fn table_so_far(so_far: AnswerSoFar) -> Report {
    let runs = counted(so_far.runs.into(), "run");
    let mut blocks = vec![Block::Paragraph(format!(
        "So far, from {runs}. Ctrl-C stops here. {}",
        so_far.missing_parts_text()
    ))];
    let overview = so_far.report.overview.into_iter();
    blocks.extend(overview.filter(|block| matches!(block, Block::Table(_) | Block::Facts(_))));
    Report::of_blocks(blocks)
}

/// The remaining time, measured by what was done so far.
fn seconds_left(Progress { share_done, .. }: Progress, time_working: Duration) -> Option<f64> {
    (share_done > 0.0).then(|| time_working.as_secs_f64() * (1.0 - share_done) / share_done)
}

/// The remaining time, and then the event rate, which a narrow window cuts off.
fn message(progress: Progress, elapsed: Duration, time_working: Duration) -> String {
    let rate = progress.events as f64 / elapsed.as_secs_f64() / 1e6;
    let left =
        seconds_left(progress, time_working).map(|left| format!("{} left, ", rough_duration(left)));
    format!("{}{rate:.1} million events/s", left.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bar_shows_rate_and_time_left() {
        for (events, share_done, text) in [
            (20_000_000, 0.25, "6 s left, 10.0 million events/s"),
            (70_000_000, 1.0, "less than a second left, 35.0 million events/s"),
            (0, 0.0, "0.0 million events/s"),
        ] {
            let elapsed = Duration::from_secs(2);
            assert_eq!(message(Progress { share_done, events }, elapsed, elapsed), text);
        }
    }
}
