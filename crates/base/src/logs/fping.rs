//! The output of `fping`, which pings several hosts in turn: one line for each ping, or with
//! `-C -q` for each host.

use std::collections::BTreeMap;

use super::ping_series::{Entry, PingSeries, Refusal, Stamp, join_series};
use super::{PingLog, after, leading_duration, leading_number};
use crate::config::FileError;

/// Whether a text is its output.
pub(super) fn is_output(text: &str) -> bool {
    text.lines()
        .take(1000)
        .filter_map(host_and_result)
        .any(|(_, result)| numbered(result).is_some() || list_of_times(result).is_some())
}

/// Reads all pings. Those to several hosts follow each other, as if one host had been measured for
/// longer.
pub(super) fn read(file: &str, text: &str) -> Result<PingLog, FileError> {
    let has_single_pings =
        text.lines().filter_map(host_and_result).any(|(_, result)| numbered(result).is_some());
    let mut reader = Reader { has_single_pings, ..Reader::default() };
    for (number, line) in (1..).zip(text.lines()) {
        reader.read_line(line, number).map_err(|refusal| refusal.at(file, number))?;
    }
    let lines = text.lines().count();
    reader.finish_command(lines).map_err(|refusal| refusal.at(file, lines))?;
    reader.finished.sort_by(|one, other| one.host.cmp(&other.host));
    Ok(join_series(file, reader.finished))
}

#[derive(Default)]
struct Reader<'a> {
    /// Then the lists at the end only repeat them.
    has_single_pings: bool,
    /// The output of the current command, by host.
    command: BTreeMap<&'a str, PingSeries>,
    finished: Vec<PingSeries>,
    pings: usize,
}

impl<'a> Reader<'a> {
    fn read_line(&mut self, line: &'a str, number: usize) -> Result<(), Refusal> {
        let Some((host, result)) = host_and_result(line) else { return Ok(()) };
        let entry = |round_trip| Entry {
            round_trip,
            stamp: Stamp::of(line),
            line: number,
            is_damaged: false,
        };
        let new_series = || PingSeries {
            host: host.to_owned(),
            first_sequence: Some(0),
            ..PingSeries::default()
        };
        if let Some((sequence, rest)) = numbered(result) {
            let entry = entry(after(rest, " bytes, ").and_then(leading_duration));
            if sequence == 0
                && self.command.get(host).is_some_and(|series| !series.entries.is_empty())
            {
                self.finish_command(number)?;
            }
            // In an excerpt, a host starts where the others are.
            let others = self.command.values().next().and_then(|other| other.first_sequence);
            let first_sequence = others.or(Some(sequence));
            let series =
                self.command.entry(host).or_insert(PingSeries { first_sequence, ..new_series() });
            let before = series.entries.len();
            series.add(sequence, entry)?;
            self.pings += series.entries.len() - before;
        } else if let Some((sent, received)) = statistics(result).filter(|_| self.has_single_pings)
        {
            // Before version 5, this is the only line of a host that never replies.
            let series = self.command.entry(host).or_insert_with(new_series);
            let before = series.entries.len();
            series.add_statistics(sent, received, number);
            self.pings += series.entries.len() - before;
        } else if let Some(times) = list_of_times(result).filter(|_| !self.has_single_pings) {
            let entries = times.into_iter().map(|time| Entry { stamp: None, ..entry(time) });
            self.finished.push(PingSeries { entries: entries.collect(), ..new_series() });
        }
        Refusal::check_size(self.pings, number)
    }

    /// Versions before 5 have no line for a lost ping. So a host that ends long before the others
    /// is silent.
    fn finish_command(&mut self, line: usize) -> Result<(), Refusal> {
        let rounds = self.command.values().map(|series| series.entries.len()).max().unwrap_or(0);
        for mut series in std::mem::take(&mut self.command).into_values() {
            self.pings += rounds - series.entries.len();
            Refusal::check_size(self.pings, line)?;
            series.add_losses_until(rounds.saturating_sub(1), line);
            self.finished.push(series);
        }
        Ok(())
    }
}

/// Splits `[1715930000.1] host : result`.
fn host_and_result(line: &str) -> Option<(&str, &str)> {
    let (before, result) = line.split_once(" : ")?;
    Some((before.split_whitespace().next_back()?, result))
}

/// The sequence number in `[7], 64 bytes, 0.39 ms (…)` or `[7], timed out (…)`, and the rest.
fn numbered(result: &str) -> Option<(i64, &str)> {
    let (sequence, rest) = result.strip_prefix('[')?.split_once("],")?;
    Some((sequence.parse::<u32>().ok()?.into(), rest))
}

/// The sent and the received pings in `xmt/rcv/%loss = 5/3/40%`.
fn statistics(result: &str) -> Option<(usize, usize)> {
    let mut numbers = result.strip_prefix("xmt/rcv/%loss = ")?.split('/').map(str::parse);
    numbers.next()?.ok().zip(numbers.next()?.ok())
}

/// The round trips in `0.39 - 0.41`, which has milliseconds and a lost ping.
fn list_of_times(result: &str) -> Option<Vec<Option<f64>>> {
    let time = |word: &str| match leading_number(word) {
        Some((milliseconds, "")) => Some(Some(milliseconds / 1e3)),
        _ => (word == "-").then_some(None),
    };
    result
        .split_whitespace()
        .map(time)
        .collect::<Option<Vec<_>>>()
        .filter(|times| !times.is_empty())
}
