//! What a Go program prints with `GODEBUG=gctrace=1`:
//! `gc 7 @12.345s 1%: 0.02+1.3+0.04 ms clock, …`.
//!
//! The first and the last phase of a collection stop the program. It runs during the others.
//!
//! So this line gives two pauses: 0.02 ms at an uptime of 12.345 s, and 0.04 ms after 1.3 ms more.

use super::uptimes::Uptimes;
use super::{LoggedPause, PauseLog, Position, Timestamp, after, leading_duration, leading_number};
use crate::config::FileError;
use crate::units::range::TimeRange;

/// The number of the first line that reports a collection.
pub(super) fn first_line(text: &str) -> Option<usize> {
    text.lines().position(|line| parse_collection(line).is_some()).map(|index| index + 1)
}

/// Reads all pauses.
pub(super) fn read(file: &str, text: &str) -> Result<PauseLog, FileError> {
    let mut log = PauseLog::new(file);
    let mut damaged = Vec::new();
    let mut uptimes = Uptimes::default();
    let mut elapsed = 0.0;
    for (number, line) in (1..).zip(text.lines()) {
        let Some((uptime, phases)) = parse_collection(line) else {
            let is_cut_off = line.contains("gc ") && line.contains(" @");
            if is_cut_off {
                damaged.push(number);
            }
            continue;
        };

        // After a restart, the uptime begins again.
        let last_uptime = uptimes.last().unwrap_or(uptime);
        let has_restarted = uptime < last_uptime;
        elapsed += if has_restarted { uptime } else { uptime - last_uptime };
        uptimes.add(uptime, has_restarted, number);

        let all_phases: f64 = phases.iter().sum();
        let last_phase = phases[phases.len() - 1];
        // A container or syslog may have added the time at which the collection ended.
        let time = Timestamp::leading(line).map(|(end, _)| end.plus(-all_phases));
        let start = Position { at: elapsed, time, line: number, file: 0 };
        log.entries.extend([
            LoggedPause { start, length: phases[0], cause: "sweep termination".to_owned() },
            LoggedPause {
                start: start.plus(all_phases - last_phase),
                length: last_phase,
                cause: "mark termination".to_owned(),
            },
        ]);
        log.duration = log.duration.max(elapsed + all_phases);
    }
    uptimes.check(file)?;

    // The log only has a period if every pause has a date.
    let times: Option<Vec<_>> = log.entries.iter().map(|pause| pause.start.time).collect();
    if let Some(&[from, .., until]) = times.as_deref() {
        log.period = Some(TimeRange { from, until });
    }
    log.note_damaged(&damaged);
    log.notes.push(
        "It does not show for how long goroutines waited or helped the collector.".to_owned(),
    );
    Ok(log)
}

/// The uptime at which a collection started, and the lengths of its phases, in seconds.
fn parse_collection(line: &str) -> Option<(f64, Vec<f64>)> {
    let rest = after(after(line, "gc ")?, " @")?;
    let (phases, _) = after(rest, "%: ")?.split_once(" ms clock")?;
    let phases = phases.split('+').map(|phase| Some(leading_number(phase)?.0 / 1e3));
    Some((leading_duration(rest)?, phases.collect::<Option<_>>()?))
}
