//! Shows the progress of long simulations.

use std::env;
use std::io::{self, Write};
use std::sync::Once;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use hbsim_base::units::rough_duration;
use hbsim_sim::runner::Progress;
use indicatif::{ProgressBar, ProgressStyle};

use super::printing::print_to_stderr;

/// The bar appears after this time, so that short simulations show none.
const SHOW_BAR_AFTER: Duration = Duration::from_millis(500);
/// Without a terminal, the remaining time is printed once after this time, if it is long.
const ESTIMATE_AFTER: Duration = Duration::from_secs(5);
const LONG_S: f64 = 60.0;
const STEPS: u64 = 1_000;

/// With this variable, another program draws the bar. It reads lines such as `progress: 0.250` from
/// standard error.
const LINES_VARIABLE: &str = "HBSIM_PROGRESS_LINES";
const LINES_PER_S: f64 = 5.0;

/// A bar on standard error.
pub(super) struct ProgressDisplay {
    bar: ProgressBar,
    estimate: Once,
    /// The number of the last line, if lines replace the bar.
    last_line: Option<AtomicU64>,
}

impl ProgressDisplay {
    pub(super) fn new() -> ProgressDisplay {
        let style = ProgressStyle::with_template("{bar:24} {percent:>3} %  {wide_msg}")
            .expect("it is valid");
        let last_line = env::var_os(LINES_VARIABLE).map(|_| AtomicU64::new(0));
        ProgressDisplay {
            bar: ProgressBar::new(STEPS).with_style(style),
            estimate: Once::new(),
            last_line,
        }
    }

    /// Fails if the program that reads the lines has ended.
    pub(super) fn update(&self, progress: Progress) -> io::Result<()> {
        if progress.events == 0 {
            // The time that was spent waiting for a journal says nothing about the speed.
            self.bar.reset_elapsed();
        }
        let elapsed = self.bar.elapsed();
        if elapsed < SHOW_BAR_AFTER || self.bar.is_finished() {
            return Ok(());
        }
        if let Some(last_line) = &self.last_line {
            let line = (elapsed.as_secs_f64() * LINES_PER_S) as u64;
            if last_line.swap(line, Ordering::Relaxed) != line {
                writeln!(io::stderr(), "progress: {:.3}", progress.share_done)?;
            }
        } else if !self.bar.is_hidden() {
            self.bar.set_position((progress.share_done * STEPS as f64) as u64);
            self.bar.set_message(message(progress, elapsed));
        } else if elapsed > ESTIMATE_AFTER {
            self.estimate.call_once(|| {
                if let Some(left @ LONG_S..) = seconds_left(progress, elapsed) {
                    print_to_stderr(format_args!("note: about {} left", rough_duration(left)));
                }
            });
        }
        Ok(())
    }

    /// Removes the bar for good.
    pub(super) fn finish(&self) {
        self.bar.finish_and_clear();
    }
}

/// The remaining time, measured by what was done so far.
fn seconds_left(Progress { share_done, .. }: Progress, elapsed: Duration) -> Option<f64> {
    (share_done > 0.0).then(|| elapsed.as_secs_f64() * (1.0 - share_done) / share_done)
}

/// The event rate and the remaining time.
fn message(progress: Progress, elapsed: Duration) -> String {
    let rate = progress.events as f64 / elapsed.as_secs_f64() / 1e6;
    let left =
        seconds_left(progress, elapsed).map(|left| format!(", {} left", rough_duration(left)));
    format!("{rate:.1} million events/s{}", left.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bar_shows_rate_and_time_left() {
        for (events, share_done, text) in [
            (20_000_000, 0.25, "10.0 million events/s, 6 s left"),
            (70_000_000, 1.0, "35.0 million events/s, less than a second left"),
            (0, 0.0, "0.0 million events/s"),
        ] {
            assert_eq!(message(Progress { share_done, events }, Duration::from_secs(2)), text);
        }
    }
}
