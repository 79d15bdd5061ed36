//! The logs of a Java virtual machine: unified logs (Java 9 or later) with any decorations, and
//! those of Java 8.
//!
//! A pause is a garbage collection that stops the program, a safepoint, or a stall of one thread.
//! Its line has the time at which it ended. Only the collections of Java 8 have the time at which
//! they started.

use super::uptimes::Uptimes;
use super::{
    LoggedPause, PauseLog, Position, Timestamp, after, leading_duration, leading_number, sorted,
};
use crate::config::FileError;
use crate::error::printable;
use crate::units::numbers::sort_by_number;
use crate::units::range::TimeRange;

/// The time between two pauses, if the log has no times at all.
const ASSUMED_GAP_SECONDS: f64 = 10.0;
/// Times are rounded to milliseconds.
const TOLERANCE_SECONDS: f64 = 0.001;
/// Long pauses with less time between them count as one.
const MIN_GAP_SECONDS: f64 = 0.002;
const LONG_PAUSE_SECONDS: f64 = 0.1;
/// The cause of a safepoint that has no name.
const SAFEPOINT: &str = "safepoint";

/// Reads all pauses.
pub(super) fn read(file: &str, text: &str) -> Result<PauseLog, FileError> {
    let mut reader = Reader::default();
    for (number, line) in (1..).zip(text.lines()) {
        reader.now.line = Some(number);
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
    /// The current line. `at` is the uptime, summed over all restarts.
    now: Position,
    uptimes: Uptimes,
    /// The earliest and the latest time by the wall clock.
    period: Option<TimeRange<Timestamp>>,
    collections: Vec<LoggedPause>,
    safepoints: Vec<LoggedPause>,
    stalls: Vec<LoggedPause>,
    /// The name of the next safepoint. Java 9 to 12 write it in a line of its own.
    safepoint_name: Option<String>,
    /// A collection of Java 8 that has not ended yet, and the number of its open brackets.
    open_collection: Option<(LoggedPause, usize)>,
    damaged: Vec<usize>,
}

impl Reader {
    /// Reads `[2024-05-17T10:00:00.126+0000][12.345s][info][gc] ` or
    /// `2024-05-17T10:00:00.126+0000: 12.345: `, and returns the rest of the line.
    fn read_times<'a>(&mut self, line: &'a str) -> &'a str {
        let (mut rest, mut time, mut uptime) = (line.trim(), None, None);
        while let Some((stamp, message)) = Timestamp::leading(rest) {
            (time, rest) = (Some(stamp), message.trim_start_matches([':', ' ']));
        }
        while let Some((seconds, message)) = java_8_uptime(rest) {
            (uptime, rest) = (Some(seconds), message);
        }
        // A container or syslog may have written something before the decorations.
        for (decoration, _) in rest.split('[').skip(1).filter_map(|part| part.split_once(']')) {
            let decoration = decoration.trim();
            let seconds = leading_duration(decoration).filter(|_| !decoration.contains(' '));
            let date = Timestamp::leading(decoration).filter(|_| decoration.contains('T'));
            let date = date.map(|(date, _)| date).or_else(|| Timestamp::from_unix(seconds?));
            time = time.or(date);
            uptime = uptime.or(seconds.filter(|_| date.is_none()));
        }
        self.advance(time, uptime);
        rest
    }

    fn advance(&mut self, time: Option<Timestamp>, uptime: Option<f64>) {
        if let Some(uptime) = uptime {
            let last = self.uptimes.last().unwrap_or(uptime);
            let has_restarted = uptime < last - (last / 2.0).min(600.0);
            let elapsed = if has_restarted { 1.0 } else { uptime - last };
            self.now = self.now.plus(elapsed);
            self.uptimes.add(uptime, has_restarted, self.now.line.unwrap_or_default());
        }
        if let Some(time) = time {
            self.now.time = Some(time);
            let TimeRange { from: first, until: last } =
                self.period.get_or_insert(TimeRange { from: time, until: time });
            (first.unix, last.unix) = (first.unix.min(time.unix), last.unix.max(time.unix));
        }
    }

    fn has_times(&self) -> bool {
        self.uptimes.last().is_some() || self.period.is_some()
    }

    /// The pause that ends in the current line. Without a length, the line is damaged.
    fn ended_pause(&mut self, length: Option<f64>, cause: &str) -> Option<LoggedPause> {
        if length.is_none() {
            self.damaged.extend(self.now.line);
        }
        length.map(|length| LoggedPause {
            start: self.now.plus(-length),
            length,
            cause: printable(cause),
        })
    }

    /// Reads `Safepoint "ThreadDump", … Total: 129562 ns` or
    /// `… threads were stopped: 0.0004546 seconds`.
    fn read_safepoint(&mut self, message: &str) {
        let pause = if let Some(rest) = after(message, "Safepoint \"") {
            let length = after(rest, "Total: ").and_then(leading_duration);
            self.ended_pause(length, rest.split('"').next().unwrap_or(SAFEPOINT))
        } else if let Some(rest) = after(message, "threads were stopped: ") {
            let name = self.safepoint_name.take();
            self.ended_pause(leading_duration(rest), name.as_deref().unwrap_or(SAFEPOINT))
        } else {
            None
        };
        self.safepoints.extend(pause);
        if let Some(name) = after(message, "Entering safepoint region: ") {
            self.safepoint_name = Some(name.to_owned());
        }
    }

    /// Reads `GC(7) Pause Young (Normal) 24M->4M(256M) 3.456ms`. ZGC writes a generation before
    /// `Pause`.
    fn read_collection(&mut self, message: &str) -> Option<()> {
        let rest = after(after(message, "GC(")?, ") ")?;
        let rest = ["Y: ", "y: ", "O: "]
            .iter()
            .find_map(|prefix| rest.strip_prefix(prefix))
            .unwrap_or(rest);
        // The line that announces a pause does not end in a number.
        let mut words = rest.strip_prefix("Pause ")?.rsplit(' ');
        let last = words.next().filter(|word| leading_number(word).is_some())?;
        let pause = self.ended_pause(leading_duration(last), name_of(rest))?;
        self.collections.push(pause);
        Some(())
    }

    /// Reads `Allocation Stall (worker-1) 120.123ms`. ZGC stops only this thread, but the next may
    /// be that of the heartbeats.
    fn read_stall(&mut self, message: &str) -> Option<()> {
        let stall = |cause| Some((cause, after(message, cause)?.strip_prefix(" (")?));
        let (cause, rest) = stall("Allocation Stall").or_else(|| stall("Relocation Stall"))?;
        let pause = self.ended_pause(rest.rsplit(") ").next().and_then(leading_duration), cause)?;
        self.stalls.push(pause);
        Some(())
    }

    /// Reads `[Full GC (Ergonomics) [PSYoungGen: …], 1.25 secs]`, which can take several lines.
    fn read_java_8_collection(&mut self, message: &str) {
        // A collection can begin with another one. If that starts much later, the first one is
        // incomplete.
        let is_nested = self.open_collection.as_ref().is_some_and(|(open, _)| {
            self.uptimes.last().is_some() && self.now.at - open.start.at < 0.1
        });
        for (at, bracket) in message.match_indices(['[', ']']) {
            let inside = &message[at + 1..];
            if bracket == "["
                && (at == 0 && !is_nested || self.open_collection.is_none())
                && starts_collection(inside)
            {
                self.discard_open_collection();
                let pause =
                    LoggedPause { start: self.now, length: 0.0, cause: printable(name_of(inside)) };
                self.open_collection = Some((pause, 0));
            }
            let Some((pause, depth)) = &mut self.open_collection else { continue };
            match bracket {
                // Ranges of addresses end in a parenthesis.
                "[" => *depth += usize::from(!inside.starts_with("0x")),
                _ => *depth -= 1,
            }
            if *depth == 0 {
                let length = message[..at].rsplit(", ").next().and_then(leading_duration);
                self.collections
                    .extend(length.map(|length| LoggedPause { length, ..pause.clone() }));
                self.open_collection = None;
            }
        }
    }

    fn discard_open_collection(&mut self) {
        self.damaged.extend(self.open_collection.take().and_then(|(pause, _)| pause.start.line));
    }

    fn into_log(self, file: &str) -> PauseLog {
        let mut log = PauseLog::new(file);
        log.note_damaged(&self.damaged);
        if self.safepoints.is_empty() {
            log.notes.push(
                "The log has no safepoints, so it only shows the pauses for garbage collection."
                    .to_owned(),
            );
        }
        if !self.has_times() {
            log.notes.push(format!(
                "It has no times: a pause every {ASSUMED_GAP_SECONDS} s is assumed."
            ));
            log.entries =
                if self.safepoints.is_empty() { self.collections } else { self.safepoints };
            log.entries.extend(self.stalls);
            for pause in &mut log.entries {
                pause.start.at = log.duration;
                log.duration += pause.length + ASSUMED_GAP_SECONDS;
            }
            return log;
        }
        let (mut pauses, mut end) =
            ([self.collections, self.safepoints, self.stalls].concat(), self.now.at);
        // The wall clock is preferred, because rotated logs may have been joined in any order.
        log.period = self.period.filter(|_| pauses.iter().all(|pause| pause.start.time.is_some()));
        if let Some(TimeRange { from: first, until: last }) = log.period {
            end = last.unix - first.unix;
            for pause in &mut pauses {
                pause.start.at = pause.start.time.unwrap_or(first).unix - first.unix;
            }
        }
        let limits =
            pauses.iter().flat_map(|pause| [pause.start.at, pause.start.at + pause.length]);
        let limits = sorted(limits.chain([0.0, end]));
        let (start, end) = (limits[0], limits[limits.len() - 1]);
        pauses.iter_mut().for_each(|pause| pause.start.at -= start);
        log.period = log.period.map(|TimeRange { from: first, .. }| TimeRange {
            from: first.plus(start),
            until: first.plus(end),
        });
        (log.entries, log.duration) = (without_duplicates(pauses), end - start);
        log
    }
}

/// The uptime in `12.345: …`, and the rest.
fn java_8_uptime(text: &str) -> Option<(f64, &str)> {
    let (number, rest) = text.split_once(": ")?;
    // The rows of class histograms start with whole numbers.
    let (seconds, unit) = leading_number(number).filter(|_| number.contains(['.', ',']))?;
    unit.is_empty().then_some((seconds, rest))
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
    sort_by_number(&mut pauses, |pause| pause.start.at);
    pauses.dedup_by(|next, kept| {
        let overlap = kept.start.at + kept.length - next.start.at;
        if overlap + TOLERANCE_SECONDS < kept.length.min(next.length) / 2.0 {
            return false;
        }
        if next.length > kept.length {
            std::mem::swap(next, kept);
        }
        if kept.cause == SAFEPOINT {
            kept.cause.clone_from(&next.cause);
        }
        true
    });
    // A thread may not get to send a heartbeat between two long pauses that follow each other at
    // once.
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
