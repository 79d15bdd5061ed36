//! Tells a process that restarts from several processes that write to one log.
//!
//! In both, the uptime jumps back. But only with several processes does it continue where it was
//! before a jump.
//!
//! ```text
//! one process that restarts:   500  501  502    1    2    3
//! two processes:               500    1  501    2  502    3
//! ```
//!
//! In the second log, the jump to 1 *interrupts* the uptime 500, and 501 *continues* it. A log with
//! many such continuations is refused.

use std::collections::VecDeque;

use super::file_error;
use crate::config::FileError;

/// A line continues an earlier uptime if it is this many times nearer to it than to the line
/// before.
const NEARER_BY: f64 = 10.0;
/// A step is unusually long if it is more than this many times the step before it.
const LONGER_BY: f64 = 10.0;
/// A process that has restarted can pass an earlier uptime by chance, but hardly this often.
const MIN_CONTINUATIONS: usize = 3;
/// More processes than this rarely share a log. The limit keeps reading fast.
const MAX_PROCESSES: usize = 64;

/// The uptimes of the lines so far.
#[derive(Default)]
pub(super) struct Uptimes {
    last: Option<f64>,
    /// The time between the last two lines, or 0 after a jump, so that any next step is long.
    last_step: f64,
    /// The last uptime before each jump.
    interrupted: VecDeque<f64>,
    restarts: usize,
    /// The lines that continue an interrupted uptime.
    continuations: Vec<usize>,
}

impl Uptimes {
    /// The uptime of the last line.
    pub(super) fn last(&self) -> Option<f64> {
        self.last
    }

    /// Adds a line. `has_restarted` says whether it would be a restart of a single process.
    pub(super) fn add(&mut self, uptime: f64, has_restarted: bool, line: usize) {
        let Some(last) = self.last.replace(uptime) else { return };
        let step = (uptime - last).abs();
        if has_restarted {
            self.restarts += 1;
        }

        // After a restart, a process passes its earlier uptimes again, but in ordinary steps. So
        // only a step back, or an unusually long one, can be a continuation.
        let is_unusual_step = has_restarted || step > LONGER_BY * self.last_step;
        if is_unusual_step && let Some(index) = self.find_continued(uptime, step) {
            self.interrupted.remove(index);
            self.continuations.push(line);
            self.jump_from(last);
        } else if has_restarted {
            self.jump_from(last);
        } else {
            self.last_step = step;
        }
    }

    /// The index of the interrupted uptime that `uptime` continues. For example, after a `step` of
    /// 500 from 1 to 501, that is one between 451 and 501.
    fn find_continued(&self, uptime: f64, step: f64) -> Option<usize> {
        let near = 0.0..step / NEARER_BY;
        self.interrupted.iter().position(|earlier| near.contains(&(uptime - earlier)))
    }

    fn jump_from(&mut self, uptime: f64) {
        self.last_step = 0.0;
        self.interrupted.truncate(MAX_PROCESSES);
        self.interrupted.push_front(uptime);
    }

    /// Refuses a log of several processes. Their pauses could be told apart, but not which of them
    /// sends heartbeats.
    pub(super) fn check(&self, file: &str) -> Result<(), FileError> {
        // Each real restart is a further chance for an accidental continuation, so 100 restarts
        // excuse up to 49. With several processes, nearly every jump is continued.
        let too_many = MIN_CONTINUATIONS.max(self.restarts / 2);
        if self.continuations.len() < too_many {
            return Ok(());
        }
        let reason = format!(
            "has lines of several processes: the uptime jumps back and forth from line {}",
            self.continuations[0]
        );
        Err(file_error(
            file,
            &reason,
            "write the lines of each process to a file of its own, and give all files to --gc",
        ))
    }
}
