//! The output of `ping` on Linux, macOS, BSD, BusyBox and Windows.
//!
//! A ping is lost if its sequence number has no reply, whatever other lines say about it. Windows
//! has no sequence numbers and writes one line for each ping.
//!
//! One *command* on Linux writes a heading, replies and statistics. Here ping 2 is lost:
//!
//! ```text
//! PING db (192.0.2.1) 56(84) bytes of data.
//! 64 bytes from 192.0.2.1: icmp_seq=1 ttl=57 time=12.3 ms
//! 64 bytes from 192.0.2.1: icmp_seq=3 ttl=57 time=11.9 ms
//! 3 packets transmitted, 2 received, 33% packet loss, time 2003ms
//! ```
//!
//! This file classifies the lines, and collects a [`PingSeries`] for each command.

use std::net::IpAddr;

use super::ping_series::{Entry, PingSeries, Refusal, Stamp, join_series};
use super::{PingLog, after, leading_duration, leading_number};
use crate::config::FileError;

/// Reads all pings. If `ping` was started several times, the parts follow each other.
pub(super) fn read(file: &str, text: &str) -> Result<PingLog, FileError> {
    let is_numbered = text.lines().any(|line| sequence_number(line).is_some());
    let mut reader = Reader { is_numbered, ..Reader::default() };
    for (number, line) in (1..).zip(text.lines()) {
        reader.read_line(line, number).map_err(|refusal| refusal.at(file, number))?;
    }
    reader.finish_command();
    let mut log = join_series(file, reader.finished);
    log.note_damaged(&reader.damaged);
    Ok(log)
}

/// What a line of the log says.
enum LineKind {
    /// `PING db (192.0.2.1) 56(84) bytes of data.`
    Heading,
    /// `3 packets transmitted, 2 received, 33% packet loss, time 2003ms`
    Statistics,
    /// `ping: sendmsg: Network is unreachable`, after which the command goes on.
    NotSent,
    /// `ping: connect: Network is unreachable`, after which the command exits.
    FatalError,
    /// A reply whose time was cut off: `64 bytes from 192.0.2.1: icmp_seq=3 ttl=57 ti`. It has its
    /// sequence number only if that is certainly complete.
    DamagedReply(Option<i64>),
    /// The usual case: a reply, or a loss such as `Request timeout for icmp_seq 2`.
    Numbered(i64),
    /// `Reply from 192.0.2.1: bytes=32 time=12ms TTL=57`, or `Request timed out.`
    WindowsPing,
    /// Anything else, such as `--- db ping statistics ---`.
    Other,
}

/// The first kind that fits a line. `is_numbered` says whether the log has sequence numbers.
fn classify(line: &str, is_numbered: bool) -> LineKind {
    let sequence = sequence_number(line);
    let has_time = round_trip(line).is_some();

    if (line.contains("PING ") && line.contains("bytes")) || line.contains("PING6(") {
        LineKind::Heading
    } else if line.contains(" packets transmitted") {
        LineKind::Statistics
    } else if line.contains("ping: send") {
        LineKind::NotSent
    } else if sequence.is_none() && is_fatal_error(line) {
        LineKind::FatalError
    } else if !has_time && is_reply(line) {
        // Only the next field shows that `icmp_seq=3` is not the start of `icmp_seq=31`.
        LineKind::DamagedReply(if line.contains(" ttl") { sequence } else { None })
    } else if let Some(sequence) = sequence {
        LineKind::Numbered(sequence)
    } else if !is_numbered && (has_time || is_windows_error(line)) {
        LineKind::WindowsPing
    } else {
        LineKind::Other
    }
}

#[derive(Default)]
struct Reader {
    /// Whether the log has sequence numbers. Otherwise it comes from Windows.
    is_numbered: bool,
    /// The output of the current `ping` command.
    command: PingSeries,
    /// The address from which the replies of the current command come.
    address: Option<IpAddr>,
    finished: Vec<PingSeries>,
    finished_pings: usize,
    /// The numbers of the lines that are incomplete.
    damaged: Vec<usize>,
}

impl Reader {
    fn read_line(&mut self, line: &str, number: usize) -> Result<(), Refusal> {
        // `DUP!` marks a further reply to the same ping.
        if line.starts_with('#') || line.contains("DUP!") {
            return Ok(());
        }
        let pings_in_line = line.matches("seq=").count().max(line.matches("TTL=").count());
        if pings_in_line > 1 {
            return Err(Refusal::SharedLine);
        }
        // On Windows, a command begins and ends with a line that ends in a colon, in any language:
        // `Pinging db with 32 bytes of data:`. The next command may have another address.
        if !self.is_numbered && line.trim_end().ends_with(':') {
            self.address = None;
        }

        let round_trip = round_trip(line);
        let entry = Entry { round_trip, stamp: Stamp::of(line), line: number, is_damaged: false };
        match classify(line, self.is_numbered) {
            LineKind::Heading => self.begin_command(line),
            LineKind::Statistics => self.read_statistics(line, number),
            // A ping that could not be sent counts as lost.
            LineKind::NotSent => self.command.entries.push(entry),
            LineKind::FatalError => self.add_failed_command(entry),
            LineKind::DamagedReply(sequence) => {
                self.damaged.push(number);
                if let Some(sequence) = sequence {
                    self.command.add(sequence, Entry { is_damaged: true, ..entry })?;
                }
            }
            LineKind::Numbered(sequence) => {
                if self.command.restarts_at(sequence, &entry) {
                    self.finish_command();
                }
                self.record_address(line, &entry)?;
                self.command.add(sequence, entry)?;
            }
            LineKind::WindowsPing => {
                self.record_address(line, &entry)?;
                self.command.entries.push(entry);
            }
            LineKind::Other => {}
        }

        Refusal::check_size(self.finished_pings + self.command.entries.len(), number)
    }

    fn begin_command(&mut self, heading: &str) {
        self.finish_command();
        // Only Linux counts from 1. The others write `PING db (192.0.2.1): 56 data bytes`, with a
        // colon after the address, or `PING6(56=40+8+8 bytes) …`.
        let is_linux = !heading.contains("): ") && !heading.contains("PING6(");
        self.command.first_sequence = Some(if is_linux { 1 } else { 0 });
        self.command.host =
            after(heading, "PING ").and_then(first_word).unwrap_or_default().to_owned();
    }

    /// Records a command that has exited at once, for example without a route or a name server. It
    /// counts as a series of one lost ping, to the host of the command before it.
    fn add_failed_command(&mut self, lost_ping: Entry) {
        self.finish_command();

        if let Some(previous) = self.finished.last() {
            self.command.host = previous.host.clone();
        }
        self.command.first_sequence = Some(1);
        self.command.entries.push(lost_ping);
        self.finish_command();
    }

    /// Remembers the address of the first reply, and refuses a reply from another one. The replies
    /// of a second host would hide the outages of the first.
    fn record_address(&mut self, line: &str, entry: &Entry) -> Result<(), Refusal> {
        if entry.round_trip.is_none() {
            return Ok(());
        }
        let address = line.split_whitespace().rev().find_map(|word| {
            word.trim_end_matches([':', ',']).trim_matches(['(', ')']).parse().ok()
        });
        let Some(address) = address else { return Ok(()) };
        let first_address = *self.address.get_or_insert(address);
        if address == first_address { Ok(()) } else { Err(Refusal::SecondHost) }
    }

    /// Reads `5 packets transmitted, 3 received, 40% packet loss, time 4005ms`, which ends the
    /// command unless one of the two counts is unreadable.
    fn read_statistics(&mut self, line: &str, number: usize) {
        let Some((before, rest)) = line.split_once(" packets transmitted, ") else { return };
        let last_word = before.rsplit(' ').next().unwrap_or_default();
        let Ok(sent) = last_word.parse::<usize>() else { return };
        self.command.interval = match after(rest, "time ").and_then(leading_duration) {
            Some(total) if total > 0.0 && sent > 1 => Some(total / (sent - 1) as f64),
            _ => None,
        };

        if let Some((received, _)) = leading_number(rest) {
            self.command.add_statistics(sent, received as usize, number);
            self.finish_command();
        }
    }

    /// Keeps the current command if it has any pings, and starts an empty one.
    fn finish_command(&mut self) {
        let command = std::mem::take(&mut self.command);
        self.address = None;
        self.finished_pings += command.entries.len();
        if !command.entries.is_empty() {
            self.finished.push(command);
        }
    }
}

fn first_word(text: &str) -> Option<&str> {
    text.split_whitespace().next()
}

/// The number in `icmp_seq=3`, `seq=3`, `icmp_seq 3` or `icmp_req=3`.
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

/// Whether a line is a reply of the host. An error of a router looks similar, but has capital
/// letters after the colon: `92 bytes from 192.0.2.9: Destination Host Unreachable`.
fn is_reply(line: &str) -> bool {
    // Windows writes `Reply from 192.0.2.1: bytes=32 …`.
    if line.contains("bytes=") {
        return true;
    }
    let Some(rest) = after(line, " bytes from ") else { return false };
    let message = after(rest, ": ").unwrap_or_default();
    !message.contains(char::is_uppercase)
}

/// Whether `ping` gives up with this line: `ping: connect: Network is unreachable`.
fn is_fatal_error(line: &str) -> bool {
    line.contains("ping: ") && !is_reply(line) && !line.to_lowercase().contains("warning")
}

/// Windows reports a lost ping in a sentence, in any language. Its other lines have no full stop,
/// or are indented.
fn is_windows_error(line: &str) -> bool {
    line.trim_end().ends_with(['.', '。'])
        && !line.starts_with([' ', '('])
        && !line.contains("PING ")
}
