//! The pauses of a process.

use super::{
    Log, LogEntry, LogEvent, Position, ReplayKind, file_error, go, histogram, jvm, prometheus,
};
use crate::config::FileError;
use crate::units::numbers::{short_duration, sort_by_number};

/// A log of pauses. [`PauseLog::read`] refuses a file that has none.
pub type PauseLog = Log<LoggedPause>;

/// One pause.
#[derive(Clone, Debug)]
pub struct LoggedPause {
    /// When it started.
    pub(crate) start: Position,
    /// How many seconds it lasted.
    pub length: f64,
    /// What the log calls it: `Pause Full`, `ThreadDump`.
    pub(crate) cause: String,
}

impl LogEntry for LoggedPause {
    fn position(&mut self) -> &mut Position {
        &mut self.start
    }
}

impl PauseLog {
    /// Reads a log of Java or Go, or metrics of Prometheus.
    pub fn read(file: &str, text: &str) -> Result<PauseLog, FileError> {
        let log = if prometheus::is_result(text) {
            prometheus::pauses(file, text)?
        } else if histogram::is_scrape(text) {
            histogram::read_scrape(file, text)?
        } else if let Some(line) = go::first_line(text) {
            let has_java_pauses = !jvm::read(file, text)?.entries.is_empty();
            if has_java_pauses {
                let reason = format!("has pauses of Java, and of Go in line {line}");
                return Err(file_error(
                    file,
                    &reason,
                    "give only the log of the process that sends heartbeats",
                )
                .at_line(line));
            }
            go::read(file, text)?
        } else {
            jvm::read(file, text)?
        };

        if log.entries.is_empty() {
            let help = "start HotSpot with -Xlog:gc*,safepoint:file=gc.log:time (Java 8: \
                -Xloggc:gc.log), or a Go program with GODEBUG=gctrace=1; or save a histogram from \
                /metrics";
            return Err(file_error(file, "holds no pauses", help));
        }
        Ok(log)
    }

    /// The `limit` longest pauses, the longest one first.
    pub(super) fn longest(&self, limit: usize) -> Vec<LogEvent> {
        let mut pauses: Vec<&LoggedPause> = self.entries.iter().collect();
        sort_by_number(&mut pauses, |pause| -pause.length);
        let event = |pause: &LoggedPause| {
            self.event(ReplayKind::Pause, pause.start, pause.length, &pause.cause)
        };
        pauses.into_iter().take(limit).map(event).collect()
    }

    /// What the log contains, in a few sentences.
    pub(super) fn summary(&self) -> String {
        let count = self.entries.len();
        let longest = &self.longest(1)[0];
        format!(
            "{count} pause{} in {}. Longest pause: {} {}.",
            if count == 1 { "" } else { "s" },
            short_duration(self.duration),
            short_duration(longest.length),
            longest.source
        )
    }
}
