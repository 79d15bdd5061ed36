//! The logs of a Java virtual machine: unified logs (Java 9 or later) with any decorations, and
//! those of Java 8.
//!
//! A pause is a garbage collection that stops the program, a safepoint, or a stall of one thread.
//! Its line has the time at which it ended. Only the collections of Java 8 have the time at which
//! they started.
//!
//! At a *safepoint*, the JVM stops all threads. *Decorations* are the brackets before a message,
//! and the *uptime* is the time since the start of the process.
//!
//! ```text
//! [12.345s][info][gc] GC(7) Pause Young (Normal) 24M->4M(256M) 45.000ms
//! [12.346s][info][safepoint] Safepoint "G1CollectForAllocation", … Total: 47000000 ns
//! ```
//!
//! Each line is offered to each `read_…` method, which ignores lines of other forms. At the end,
//! overlapping pauses are merged. So these two lines give one pause of 47 ms, from 12.299 s on.

use super::pauses::ASSUMED_GAP_SECONDS;
use super::uptimes::Uptimes;
use super::{LoggedPause, PauseLog, Position, Timestamp, after, leading_duration, leading_number};
use crate::config::FileError;
use crate::error::printable;
use crate::units::numbers::sort_by_number;
use crate::units::range::TimeRange;

/// The process has restarted if its uptime falls by more than half, or by more than this: from
/// 100 s to below 50 s, or from 10 000 s to below 9400 s.
const RESTART_JUMP_SECONDS: f64 = 600.0;
/// The uptime does not show how long a restart has taken, so this is assumed.
const ASSUMED_RESTART_SECONDS: f64 = 1.0;
/// A collection of Java 8 that starts this soon after an open one is a part of it.
const NESTED_WITHIN_SECONDS: f64 = 0.1;
/// The cause of a safepoint that has no name.
const UNNAMED_SAFEPOINT: &str = "safepoint";

/// Reads all pauses.
pub(super) fn read(file: &str, text: &str) -> Result<PauseLog, FileError> {
    let mut reader = Reader::default();
    for (number, line) in (1..).zip(text.lines()) {
        reader.now.line = number;
        let message = reader.read_times(line);
        reader.read_safepoint(message);
        reader.read_collection(message);
        reader.read_stall(message);
        reader.read_java_8_collection(message);
    }
    reader.discard_open_collection();
    reader.uptimes.check(file)?;
    Ok(reader.into_log(file))
}

#[derive(Default)]
struct Reader {
    /// The current line. `at` is the uptime since the first line, summed over all restarts.
    now: Position,
    /// How much later than `now` a line without a time was written, at the least. Old versions of
    /// Java write such a line for the safepoint of the collection before it.
    since_last_time: f64,
    /// Whether the date of the current line is when it was complete. A container adds such a date,
    /// whereas Java 8 writes its own, followed by a colon, when it begins the line.
    is_dated_at_end: bool,
    uptimes: Uptimes,
    /// The earliest and the latest time by the wall clock.
    period: Option<TimeRange<Timestamp>>,
    collections: Vec<LoggedPause>,
    safepoints: Vec<LoggedPause>,
    stalls: Vec<LoggedPause>,
    /// The name of the next safepoint. Java 9 to 12 write it in a line of its own.
    safepoint_name: Option<String>,
    open_collection: Option<OpenCollection>,
    /// The numbers of the lines that are incomplete.
    damaged: Vec<usize>,
}

/// A collection of Java 8 whose first bracket has not been closed yet.
struct OpenCollection {
    /// Its length is not known yet.
    pause: LoggedPause,
    /// Whether its first line is dated at its end, and so does not show when the pause started.
    is_dated_at_end: bool,
    /// The number of open brackets.
    depth: usize,
}

impl Reader {
    /// Reads `[2024-05-17T10:00:00.126+0000][12.345s][info][gc] ` or
    /// `2024-05-17T10:00:00.126+0000: 12.345: `, and returns the rest of the line.
    ///
    /// A line can have several dates or uptimes. The last one at the start of the line counts, or
    /// else the first one in a decoration.
    fn read_times<'a>(&mut self, line: &'a str) -> &'a str {
        let mut rest = line.trim();
        let mut time = None;
        let mut uptime = None;
        let mut has_java_8_date = false;
        while let Some((stamp, message)) = Timestamp::leading(rest) {
            time = Some(stamp);
            has_java_8_date = message.starts_with(':');
            rest = message.trim_start_matches([':', ' ']);
        }
        while let Some((seconds, message)) = java_8_uptime(rest) {
            uptime = Some(seconds);
            rest = message;
        }

        // A container or syslog may have written something before the decorations.
        for (decoration, _) in rest.split('[').skip(1).filter_map(|part| part.split_once(']')) {
            let decoration = decoration.trim();
            // A decoration with a time is `2024-05-17T10:00:00.126+0000`, `12.345s` or `12345ms`.
            if decoration.contains('T')
                && let Some((date, _)) = Timestamp::leading(decoration)
            {
                time = time.or(Some(date));
            } else if !decoration.contains(' ')
                && let Some(seconds) = leading_duration(decoration)
            {
                // Only its size tells a time since 1970 from an uptime.
                match Timestamp::from_unix(seconds) {
                    Some(date) => time = time.or(Some(date)),
                    None => uptime = uptime.or(Some(seconds)),
                }
            }
        }

        self.is_dated_at_end = time.is_some() && !has_java_8_date;
        self.advance(time, uptime);
        rest
    }

    /// Moves `now` to the times of a new line.
    fn advance(&mut self, time: Option<Timestamp>, uptime: Option<f64>) {
        if time.is_some() || uptime.is_some() {
            self.since_last_time = 0.0;
        }
        if let Some(uptime) = uptime {
            let last = self.uptimes.last().unwrap_or(uptime);
            let tolerated_fall = (last / 2.0).min(RESTART_JUMP_SECONDS);
            let has_restarted = uptime < last - tolerated_fall;
            let elapsed = if has_restarted { ASSUMED_RESTART_SECONDS } else { uptime - last };
            self.now = self.now.plus(elapsed);
            self.uptimes.add(uptime, has_restarted, self.now.line);
        }
        if let Some(time) = time {
            self.now.time = Some(time);
            let period = self.period.get_or_insert(TimeRange { from: time, until: time });
            period.from.unix = period.from.unix.min(time.unix);
            period.until.unix = period.until.unix.max(time.unix);
        }
    }

    /// The pause that ends in the current line. Without a length, the line is damaged.
    fn ended_pause(&mut self, length: Option<f64>, cause: &str) -> Option<LoggedPause> {
        let Some(length) = length else {
            self.damaged.push(self.now.line);
            return None;
        };
        Some(LoggedPause {
            start: self.now.plus(self.since_last_time - length),
            length,
            cause: printable(cause),
        })
    }

    /// Reads `Safepoint "ThreadDump", … Total: 129562 ns` or
    /// `… threads were stopped: 0.0004546 seconds`.
    fn read_safepoint(&mut self, message: &str) {
        if let Some(rest) = after(message, "Safepoint \"") {
            let length = after(rest, "Total: ").and_then(leading_duration);
            let pause =
                self.ended_pause(length, rest.split('"').next().unwrap_or(UNNAMED_SAFEPOINT));
            self.safepoints.extend(pause);
        } else if let Some(rest) = after(message, "threads were stopped: ") {
            let name = self.safepoint_name.take().unwrap_or(UNNAMED_SAFEPOINT.to_owned());
            let pause = self.ended_pause(leading_duration(rest), &name);
            self.safepoints.extend(pause);
        }
        if let Some(name) = after(message, "Entering safepoint region: ") {
            self.safepoint_name = Some(name.to_owned());
        }
    }

    /// Reads `GC(7) Pause Young (Normal) 24M->4M(256M) 3.456ms`. ZGC writes a generation before
    /// `Pause`.
    fn read_collection(&mut self, message: &str) {
        let Some(rest) = after(message, "GC(").and_then(|rest| after(rest, ") ")) else { return };
        let rest = ["Y: ", "y: ", "O: "]
            .iter()
            .find_map(|generation| rest.strip_prefix(generation))
            .unwrap_or(rest);

        // An earlier line announces the same pause, but does not end in a number.
        let last_word = rest.rsplit(' ').next().unwrap_or_default();
        if rest.starts_with("Pause ") && leading_number(last_word).is_some() {
            let pause = self.ended_pause(leading_duration(last_word), name_of(rest));
            self.collections.extend(pause);
        }
    }

    /// Reads `Allocation Stall (worker-1) 120.123ms`. ZGC stops only one thread, but next time that
    /// may be the thread that sends the heartbeats.
    fn read_stall(&mut self, message: &str) {
        for cause in ["Allocation Stall", "Relocation Stall"] {
            if let Some(rest) = after(message, cause).and_then(|rest| rest.strip_prefix(" (")) {
                let length = rest.rsplit(") ").next().and_then(leading_duration);
                let pause = self.ended_pause(length, cause);
                self.stalls.extend(pause);
                return;
            }
        }
    }

    /// Reads `[Full GC (Ergonomics) [PSYoungGen: …], 1.25 secs]`, which can take several lines.
    ///
    /// The collection is *open* until its first bracket is closed, so the depth of brackets is
    /// counted across lines. Its length stands right before the closing bracket.
    ///
    /// If a line starts a collection while one is open, only the time tells what has happened:
    ///
    /// ```text
    /// 5.000: [GC (CMS Final Remark) …
    /// 5.001: [GC …, 0.02 secs] …, 0.25 secs]    nested: one pause of 0.25 s
    ///
    /// 5.000: [GC (Allocation Failure) …         cut off: this line counts as damaged
    /// 9.000: [GC …, 0.02 secs]                  one pause of 0.02 s
    /// ```
    fn read_java_8_collection(&mut self, message: &str) {
        if let Some(open) = &self.open_collection
            && message.strip_prefix('[').is_some_and(starts_collection)
        {
            let elapsed = self.now.at - open.pause.start.at;
            let is_nested = self.uptimes.last().is_some() && elapsed < NESTED_WITHIN_SECONDS;
            if !is_nested {
                self.discard_open_collection();
            }
        }

        for (offset, bracket) in message.match_indices(['[', ']']) {
            let inside = &message[offset + 1..];
            if self.open_collection.is_none() && bracket == "[" && starts_collection(inside) {
                let pause =
                    LoggedPause { start: self.now, length: 0.0, cause: printable(name_of(inside)) };
                self.open_collection =
                    Some(OpenCollection { pause, is_dated_at_end: self.is_dated_at_end, depth: 0 });
            }

            let Some(open) = &mut self.open_collection else { continue };
            match bracket {
                // A range of addresses ends in a parenthesis, so its bracket is never closed.
                "[" if inside.starts_with("0x") => {}
                "[" => open.depth += 1,
                _ => open.depth -= 1,
            }
            if open.depth == 0 {
                if let Some(length) =
                    message[..offset].rsplit(", ").next().and_then(leading_duration)
                {
                    if open.is_dated_at_end {
                        open.pause.start.time = self.now.plus(-length).time;
                    }
                    self.collections.push(LoggedPause { length, ..open.pause.clone() });
                    self.since_last_time = (open.pause.start.at + length - self.now.at).max(0.0);
                }
                self.open_collection = None;
            }
        }
    }

    fn discard_open_collection(&mut self) {
        if let Some(open) = self.open_collection.take() {
            self.damaged.push(open.pause.start.line);
        }
    }

    /// Gives each pause its final place in the log: by the wall clock if all pauses have a date,
    /// otherwise by the uptime, and at even distances if the log has no times.
    fn into_log(self, file: &str) -> PauseLog {
        let mut log = PauseLog::new(file);
        log.note_damaged(&self.damaged);
        if self.safepoints.is_empty() {
            log.notes.push(
                "The log has no safepoints, so it only shows the pauses for garbage collection."
                    .to_owned(),
            );
        }

        let has_times = self.uptimes.last().is_some() || self.period.is_some();
        if !has_times {
            // A collection also appears as a safepoint, and without times the two cannot be merged.
            log.entries =
                if self.safepoints.is_empty() { self.collections } else { self.safepoints };
            log.entries.extend(self.stalls);
            place_evenly(&mut log);
            return log;
        }

        log.entries = [self.collections, self.safepoints, self.stalls].concat();
        // The wall clock is preferred, because rotated logs may have been joined in any order.
        if let Some(period) = self.period
            && log.entries.iter().all(|pause| pause.start.time.is_some())
        {
            place_by_wall_clock(&mut log, period);
        } else {
            // The pauses were placed by their uptimes when they were read.
            extend_to_all_pauses(&mut log, self.now.at);
        }
        log.entries = with_long_pauses_joined(without_duplicates(log.entries));
        log
    }
}

fn place_evenly(log: &mut PauseLog) {
    log.notes.push(format!("It has no times: a pause every {ASSUMED_GAP_SECONDS} s is assumed."));
    for pause in &mut log.entries {
        pause.start.at = log.duration;
        log.duration += pause.length + ASSUMED_GAP_SECONDS;
    }
}

fn place_by_wall_clock(log: &mut PauseLog, period_of_lines: TimeRange<Timestamp>) {
    let TimeRange { from, until } = period_of_lines;
    for pause in &mut log.entries {
        pause.start.at = pause.start.time.unwrap_or(from).unix - from.unix;
    }
    let covered = extend_to_all_pauses(log, until.unix - from.unix);
    log.period = Some(TimeRange { from: from.plus(covered.from), until: from.plus(covered.until) });
}

/// Lets the log also cover pauses that start before its first line, or end after its last. Returns
/// what it then covers, in seconds from its first line.
///
/// If the first line ends a pause of 2 s, the log starts at -2, so all positions grow by 2 s.
fn extend_to_all_pauses(log: &mut PauseLog, last_line_at: f64) -> TimeRange {
    // If the uptime has fallen a little, the last line can be earlier than the first.
    let mut from = last_line_at.min(0.0);
    let mut until = last_line_at.max(0.0);
    for pause in &log.entries {
        from = from.min(pause.start.at);
        until = until.max(pause.start.at + pause.length);
    }

    for pause in &mut log.entries {
        pause.start.at -= from;
    }
    log.duration = until - from;
    TimeRange { from, until }
}

/// The uptime in `12.345: …`, and the rest.
fn java_8_uptime(text: &str) -> Option<(f64, &str)> {
    let (number, rest) = text.split_once(": ")?;
    let (seconds, unit) = leading_number(number)?;
    // The rows of class histograms start with whole numbers.
    let is_uptime = unit.is_empty() && number.contains(['.', ',']);
    is_uptime.then_some((seconds, rest))
}

/// Whether this text after a bracket starts a collection of Java 8 that stops the program.
fn starts_collection(text: &str) -> bool {
    let starts_with = |prefixes: &[&str]| prefixes.iter().any(|prefix| text.starts_with(prefix));
    starts_with(&["GC", "Full GC", "Pause "])
        && !starts_with(&["GC concurrent", "GC Worker", "GC ref-proc"])
}

/// The words at the start of a text.
fn name_of(text: &str) -> &str {
    text.split(|c: char| !c.is_alphabetic() && c != ' ').next().unwrap_or_default().trim()
}

/// Keeps the longer one of pauses that mostly overlap, such as a collection and its safepoint.
fn without_duplicates(mut pauses: Vec<LoggedPause>) -> Vec<LoggedPause> {
    /// Times are rounded to milliseconds.
    const TOLERANCE_SECONDS: f64 = 0.001;

    sort_by_number(&mut pauses, |pause| pause.start.at);
    // Returning true drops `next`, so what is worth keeping is first moved into `kept`.
    pauses.dedup_by(|next, kept| {
        let overlap = kept.start.at + kept.length - next.start.at;
        if overlap + TOLERANCE_SECONDS < kept.length.min(next.length) / 2.0 {
            return false;
        }
        if next.length > kept.length {
            std::mem::swap(next, kept);
        }
        if kept.cause == UNNAMED_SAFEPOINT {
            kept.cause.clone_from(&next.cause);
        }
        true
    });
    pauses
}

/// Joins long pauses that follow each other at once, because a thread may not get to send a
/// heartbeat between them. The pauses must be in the order of their starts.
fn with_long_pauses_joined(mut pauses: Vec<LoggedPause>) -> Vec<LoggedPause> {
    const LONG_PAUSE_SECONDS: f64 = 0.1;
    const MIN_GAP_SECONDS: f64 = 0.002;

    pauses.dedup_by(|next, kept| {
        let gap = next.start.at - kept.start.at - kept.length;
        let joins = gap < MIN_GAP_SECONDS && kept.length.min(next.length) > LONG_PAUSE_SECONDS;
        if joins {
            kept.length += (gap + next.length).max(0.0);
        }
        joins
    });
    pauses
}
