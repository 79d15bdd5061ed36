//! The output of `ping` on Linux, macOS, BSD, BusyBox and Windows.
//!
//! A ping is lost if its sequence number has no reply, whatever other lines say about it. Windows has no sequence
//! numbers and writes one line for each ping.

use super::timestamp::DAY;
use super::{Ping, PingLog, Position, Timestamp, after, file_error, leading_duration, leading_number};
use crate::config::FileError;
use crate::units::range::TimeRange;

/// Sequence numbers start again at 0 after this many.
const SEQUENCE_NUMBERS: i64 = 65_536;
/// Lost pings need no line, so a damaged number could use all memory. A log may lose three days of pings in this way.
const MAX_PINGS_WITHOUT_LINE: usize = 260_000;
/// Later pings are skipped.
const MAX_PINGS: usize = 10_000_000;
/// Windows waits 4 s for a reply, and another second before the next ping.
const SECONDS_PER_WINDOWS_LOSS: f64 = 5.0;

/// Reads all pings. If `ping` was started several times, the parts follow each other without a gap.
pub(super) fn read(file: &str, text: &str) -> Result<PingLog, FileError> {
    let is_numbered = text.lines().any(|line| sequence_number(line).is_some());
    let (mut log, mut session, mut damaged) = (PingLog::new(file), Session::default(), Vec::new());
    for (number, line) in (1..).zip(text.lines()) {
        if line.starts_with('#') || line.contains("DUP!") {
            continue;
        }
        let (sequence, round_trip) = (sequence_number(line), round_trip(line));
        let is_heading = line.contains("PING ") && line.contains("bytes") || line.contains("PING6(");
        if is_heading || sequence.is_some_and(|sequence| session.restarts_at(sequence)) {
            std::mem::take(&mut session).append_to(&mut log);
        }
        let entry = Entry { round_trip, stamp: stamp(line), line: number, is_damaged: false };
        if is_heading {
            // Only Linux counts from 1. It has no colon after the address.
            session.first_sequence = Some(i64::from(!line.contains("): ") && !line.contains("PING6(")));
            session.has_heading = true;
        } else if line.contains(" packets transmitted") {
            session.add_statistics(line, number);
        } else if round_trip.is_none() && is_reply(line) {
            damaged.push(number);
            // Without the next field, the sequence number may be incomplete.
            if let Some(sequence) = sequence.filter(|_| line.contains(" ttl")) {
                session.add(sequence, Entry { is_damaged: true, ..entry });
            }
        } else if let Some(sequence) = sequence {
            session.add(sequence, entry);
        } else if !is_numbered && (round_trip.is_some() || is_windows_error(line)) {
            session.entries.push(entry);
        }
        let pings = log.entries.len() + session.entries.len();
        if pings > number + MAX_PINGS_WITHOUT_LINE {
            let reason = format!("has more than {MAX_PINGS_WITHOUT_LINE} lost pings up to line {number}");
            return Err(file_error(
                file,
                &reason,
                "check the numbers in this line, or leave out the time in which the host was down",
            ));
        }
        if pings > MAX_PINGS {
            log.notes.push(format!("Skipped everything after line {number}: there are too many pings."));
            break;
        }
    }
    session.append_to(&mut log);
    let times = || log.entries.iter().filter_map(|ping| ping.sent.time);
    log.period = times().next().zip(times().next_back()).map(|(from, until)| TimeRange { from, until });
    log.note_damaged(&damaged);
    Ok(log)
}

/// The output of one `ping` command.
#[derive(Default)]
struct Session {
    /// One for each sequence number.
    entries: Vec<Entry>,
    /// The sequence number of the first entry; `None` on Windows.
    first_sequence: Option<i64>,
    has_heading: bool,
    /// The time between two pings, according to the statistics at the end.
    interval: Option<f64>,
}

/// What the log says about one ping.
#[derive(Clone, Copy, Default)]
struct Entry {
    round_trip: Option<f64>,
    /// When the line was written.
    stamp: Option<Stamp>,
    line: usize,
    /// Whether there is a reply whose time cannot be read.
    is_damaged: bool,
}

/// The time at the start of a line.
#[derive(Clone, Copy)]
enum Stamp {
    Date(Timestamp),
    /// Seconds since midnight.
    TimeOfDay(f64),
}

impl Session {
    /// How far a sequence number is after the next expected one. It is negative for late replies.
    fn distance_to(&self, sequence: i64) -> i64 {
        let expected = self.first_sequence.unwrap_or(sequence) + self.entries.len() as i64;
        (sequence - expected + SEQUENCE_NUMBERS / 2).rem_euclid(SEQUENCE_NUMBERS) - SEQUENCE_NUMBERS / 2
    }

    /// Whether this sequence number shows that `ping` was started again.
    fn restarts_at(&self, sequence: i64) -> bool {
        sequence <= 1 && !(-30..1000).contains(&self.distance_to(sequence))
    }

    fn add(&mut self, sequence: i64, entry: Entry) {
        // A log may be an excerpt below its heading.
        let distance = self.distance_to(sequence);
        if self.entries.is_empty() && !(1..1000).contains(&distance) {
            self.first_sequence = Some(sequence);
        }
        let Ok(index) = usize::try_from(self.entries.len() as i64 + self.distance_to(sequence)) else {
            return;
        };
        self.add_losses_until(index + 1, entry.line);
        if self.entries[index].round_trip.is_none() && (entry.round_trip.is_some() || entry.is_damaged) {
            self.entries[index] = entry;
        }
    }

    fn add_losses_until(&mut self, count: usize, line: usize) {
        self.entries.resize(count.max(self.entries.len()), Entry { line, ..Entry::default() });
    }

    /// Reads `5 packets transmitted, 3 received, 40% packet loss, time 4005ms`.
    fn add_statistics(&mut self, line: &str, number: usize) -> Option<()> {
        let (before, rest) = line.split_once(" packets transmitted, ")?;
        let sent: usize = before.rsplit(' ').next()?.parse().ok()?;
        let total = after(rest, "time ").and_then(leading_duration).filter(|total| *total > 0.0 && sent > 1);
        self.interval = total.map(|total| total / (sent - 1) as f64);
        let replies = self.entries.iter().filter(|entry| entry.round_trip.is_some() || entry.is_damaged);
        let is_complete = self.has_heading && replies.count() == leading_number(rest)?.0 as usize;
        // One reply may still have been on its way when `ping` was stopped.
        if is_complete && sent > self.entries.len() + 1 {
            self.add_losses_until(sent.min(number + MAX_PINGS_WITHOUT_LINE + 1), number);
        }
        Some(())
    }

    /// The indices of the replies that have a time stamp, each with the time at which its ping was sent.
    fn known_times(&self) -> Vec<(usize, f64)> {
        let mut known: Vec<(usize, f64)> = Vec::new();
        for (index, entry) in self.entries.iter().enumerate() {
            let (Some(stamp), Some(round_trip)) = (entry.stamp, entry.round_trip) else { continue };
            let received = match (stamp, known.last()) {
                (Stamp::Date(time), _) => time.unix,
                (Stamp::TimeOfDay(time), Some((_, last))) => time + libm::round((last - time) / DAY) * DAY,
                (Stamp::TimeOfDay(time), None) => time,
            };
            known.push((index, received - round_trip));
        }
        known
    }

    /// For each ping, the time until the next one. `None` if the log does not show it.
    fn intervals(&self, known: &[(usize, f64)]) -> Option<Vec<f64>> {
        let between = |from: &(usize, f64), to: &(usize, f64)| (to.1 - from.1) / (to.0 - from.0) as f64;
        let mean = known.first().zip(known.last()).map(|(first, last)| between(first, last));
        let mut intervals = vec![mean.filter(|mean| *mean > 0.0).or(self.interval)?; self.entries.len()];
        // The mean remains where the clock was set back.
        for pair in known.windows(2).filter(|pair| pair[0].1 <= pair[1].1 + 1.0) {
            intervals[pair[0].0..pair[1].0].fill(between(&pair[0], &pair[1]).max(0.0));
        }
        Some(intervals)
    }

    /// The default intervals of `ping`, and a note about them.
    fn assumed_intervals(&self) -> (Vec<f64>, &'static str) {
        if self.first_sequence.is_some() {
            return (vec![1.0; self.entries.len()], "It has no times: one ping a second is assumed.");
        }
        let interval =
            |entry: &Entry| entry.round_trip.map_or(SECONDS_PER_WINDOWS_LOSS, |time| time.max(1.0));
        let note = "It has no times: one ping a second is assumed, and 5 s for each lost one, as on Windows.";
        (self.entries.iter().map(interval).collect(), note)
    }

    fn append_to(self, log: &mut PingLog) {
        let known = self.known_times();
        let intervals = self.intervals(&known).unwrap_or_else(|| {
            let (intervals, note) = self.assumed_intervals();
            if !intervals.is_empty() && !log.notes.iter().any(|other| other == note) {
                log.notes.push(note.to_owned());
            }
            intervals
        });
        let sent_at = |entry: &Entry| match entry.stamp? {
            Stamp::Date(time) => Some(time.plus(-entry.round_trip?)),
            Stamp::TimeOfDay(_) => None,
        };
        let mut next_time = known.first().and_then(|(first, _)| {
            Some(sent_at(&self.entries[*first])?.plus(-intervals[..*first].iter().sum::<f64>()))
        });
        for (entry, interval) in self.entries.iter().zip(intervals) {
            let sent =
                Position { at: log.duration, time: sent_at(entry).or(next_time), line: Some(entry.line) };
            if !entry.is_damaged {
                log.entries.push(Ping { sent, interval, round_trip: entry.round_trip });
            }
            next_time = sent.plus(interval).time;
            log.duration += interval;
        }
    }
}

fn sequence_number(line: &str) -> Option<i64> {
    let rest = ["seq=", "icmp_seq ", "icmp_req="].iter().find_map(|marker| after(line, marker))?;
    Some(i64::from(leading_number(rest)?.0 as u32))
}

/// The time in `time=12.3 ms`, in any language. `time<1ms` counts as half a millisecond.
fn round_trip(line: &str) -> Option<f64> {
    line.rmatch_indices(['=', '<']).find_map(|(at, sign)| {
        let time = leading_duration(&line[at + 1..])?;
        Some(if sign == "<" { time / 2.0 } else { time })
    })
}

/// Whether a line is a reply of the host, and not an error message of a router.
fn is_reply(line: &str) -> bool {
    let is_error = |rest: &str| rest.contains(char::is_uppercase);
    line.contains("bytes=")
        || after(line, " bytes from ").is_some_and(|rest| !after(rest, ": ").is_some_and(is_error))
}

/// Windows reports a lost ping in a sentence, in any language. Its other lines have no full stop, or are indented.
fn is_windows_error(line: &str) -> bool {
    line.trim_end().ends_with(['.', '。']) && !line.starts_with([' ', '(']) && !line.contains("PING ")
}

/// The time of `ping -D`, of `ping --apple-time`, or of a program such as `ts` or `date`.
fn stamp(line: &str) -> Option<Stamp> {
    let line = line.trim_start_matches('[');
    if let Some((time, _)) = Timestamp::leading(line, 0.0) {
        return Some(Stamp::Date(time));
    }
    // A clock with 12 hours would jump.
    let mut words =
        line.split_whitespace().take(4).filter(|_| !line.contains(" AM") && !line.contains(" PM"));
    words.find_map(|word| {
        let text = word.contains(':').then(|| format!("1970-01-01 {word}"))?;
        Some(Stamp::TimeOfDay(Timestamp::leading(&text, 0.0)?.0.unix))
    })
}
