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

#[derive(Default)]
struct Reader {
    /// Whether the log has sequence numbers. Otherwise it comes from Windows.
    is_numbered: bool,
    /// The output of the current `ping` command, and the address from which its replies come.
    command: PingSeries,
    address: Option<IpAddr>,
    finished: Vec<PingSeries>,
    finished_pings: usize,
    /// The numbers of the lines that are incomplete.
    damaged: Vec<usize>,
}

impl Reader {
    fn read_line(&mut self, line: &str, number: usize) -> Result<(), Refusal> {
        if line.starts_with('#') || line.contains("DUP!") {
            return Ok(());
        }
        if line.matches("seq=").count().max(line.matches("TTL=").count()) > 1 {
            return Err(Refusal::SharedLine);
        }
        // On Windows, a command begins and ends with such a line, in any language.
        if !self.is_numbered && line.trim_end().ends_with(':') {
            self.address = None;
        }

        let sequence = sequence_number(line);
        let round_trip = round_trip(line);
        let entry = Entry { round_trip, stamp: Stamp::of(line), line: number, is_damaged: false };
        let is_heading =
            (line.contains("PING ") && line.contains("bytes")) || line.contains("PING6(");

        if is_heading {
            self.finish_command();
            // Only Linux counts from 1. It has no colon after the address.
            let is_linux = !line.contains("): ") && !line.contains("PING6(");
            self.command.first_sequence = Some(if is_linux { 1 } else { 0 });
            self.command.host =
                after(line, "PING ").and_then(first_word).unwrap_or_default().to_owned();
        } else if line.contains(" packets transmitted") {
            self.read_statistics(line, number);
        } else if line.contains("ping: send") {
            // A ping that could not be sent counts as lost.
            self.command.entries.push(entry);
        } else if sequence.is_none() && is_fatal_error(line) {
            // The command has failed, for example without a route or without a name server.
            self.finish_command();
            let host = self.finished.last().map(|last| last.host.clone()).unwrap_or_default();
            self.command = PingSeries {
                host,
                entries: vec![entry],
                first_sequence: Some(1),
                ..PingSeries::default()
            };
            self.finish_command();
        } else if round_trip.is_none() && is_reply(line) {
            // A reply whose time was cut off.
            self.damaged.push(number);
            // Without the next field, the sequence number may be incomplete.
            if let Some(sequence) = sequence
                && line.contains(" ttl")
            {
                self.command.add(sequence, Entry { is_damaged: true, ..entry })?;
            }
        } else if let Some(sequence) = sequence {
            // The usual case: a reply, or a message about a lost ping.
            if self.command.restarts_at(sequence, &entry) {
                self.finish_command();
            }
            self.record_address(line, &entry)?;
            self.command.add(sequence, entry)?;
        } else if !self.is_numbered && (round_trip.is_some() || is_windows_error(line)) {
            self.record_address(line, &entry)?;
            self.command.entries.push(entry);
        }

        Refusal::check_size(self.finished_pings + self.command.entries.len(), number)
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

    /// Reads `5 packets transmitted, 3 received, 40% packet loss, time 4005ms`.
    fn read_statistics(&mut self, line: &str, number: usize) -> Option<()> {
        let (before, rest) = line.split_once(" packets transmitted, ")?;
        let sent: usize = before.rsplit(' ').next()?.parse().ok()?;
        self.command.interval = match after(rest, "time ").and_then(leading_duration) {
            Some(total) if total > 0.0 && sent > 1 => Some(total / (sent - 1) as f64),
            _ => None,
        };

        let (received, _) = leading_number(rest)?;
        self.command.add_statistics(sent, received as usize, number);
        self.finish_command();
        Some(())
    }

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
    let is_error = |rest: &str| rest.contains(char::is_uppercase);
    line.contains("bytes=")
        || after(line, " bytes from ").is_some_and(|rest| !after(rest, ": ").is_some_and(is_error))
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
