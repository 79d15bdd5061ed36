//! A child process that answers each line with one line. Whatever it does, it cannot make hbsim
//! wait for ever.
//!
//! Questions go to its standard input, and answers come from its standard output. What it *prints*
//! is its standard error, which hbsim passes on or keeps for a trace.
//!
//! Every wait is divided into *ticks* of 2 ms. Between two ticks, hbsim can notice Ctrl-C or the
//! end of the process. It also drains the standard error, because a process that has filled that
//! pipe blocks, and would never answer.

#![allow(clippy::disallowed_types, reason = "a program that hangs takes real time")]

use std::collections::VecDeque;
use std::io::{self, Write};
use std::process::{Child, Stdio};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::mpsc::RecvTimeoutError;
use std::thread;
use std::time::{Duration, Instant};

use hbsim_base::error::truncated;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::lines::Greeting;
use super::system::{Input, Line, Lines, kill_with_children, shell};

/// The time for the first line. It is long, because a command such as `go run` compiles first.
const TIME_TO_START: Duration = Duration::from_secs(60);
/// An event takes microseconds. A silence this long means an endless loop, or an answer that was
/// not flushed.
const TIME_TO_ANSWER: Duration = Duration::from_secs(10);
/// After the end of its input, a process can still write what it has buffered.
const TIME_TO_EXIT: Duration = Duration::from_secs(1);
/// How often a wait looks for Ctrl-C and for the end of the process. It is short, because every run
/// waits until its process has ended.
const TICK: Duration = Duration::from_millis(2);
/// If a tick takes longer, hbsim was suspended, or a pager has held up its output.
const LONGEST_TICK: Duration = Duration::from_millis(200);
/// To look for printed lines after every answer would slow each event down.
const ANSWERS_BETWEEN_DRAINS: u64 = 256;
/// This is more than a full pipe holds, so it only limits a process that prints without end.
const MAX_BYTES_PER_DRAIN: usize = 1 << 17;
/// A trace gets the last lines of each event, up to this many.
const TRACED_LINES: usize = 1000;
/// An error quotes this many printed lines: enough for the place and the message of an exception in
/// Python.
const QUOTED_LINES: usize = 5;
/// A line that an error quotes can have the long path of a file.
const QUOTED_CHARS: usize = 200;

pub(crate) struct Process {
    child: Child,
    /// It is closed to tell the process that it can exit.
    input: Option<Input>,
    answers: Lines,
    answer_count: u64,
    /// What the process prints.
    stderr: Lines,
    /// The last printed lines, for error messages.
    stderr_tail: VecDeque<String>,
    /// What it has printed and no trace has taken yet. `None` if lines are passed on instead.
    for_trace: Option<VecDeque<String>>,
    is_interrupted: Arc<AtomicBool>,
    /// Its exit status, once it was ended.
    status: Option<String>,
}

impl Process {
    /// Runs a command of the shell, and reads its first line.
    pub(crate) fn start(
        command: &str,
        is_interrupted: &Arc<AtomicBool>,
    ) -> Result<(Process, Greeting), String> {
        let mut shell = shell(command);
        // Otherwise each process of Python has another order in its sets of strings.
        shell.env("PYTHONHASHSEED", "0");
        let child =
            shell.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
        let mut child = child.map_err(|error| format!("it does not start: {error}"))?;

        let mut process = Process {
            input: child.stdin.take().map(Input::of),
            answers: Lines::of(child.stdout.take().expect("it is piped")),
            answer_count: 0,
            stderr: Lines::of(child.stderr.take().expect("it is piped")),
            stderr_tail: VecDeque::new(),
            for_trace: None,
            is_interrupted: Arc::clone(is_interrupted),
            status: None,
            child,
        };
        let greeting = process.read(TIME_TO_START).map_err(|reason| process.give_up(reason))?;
        Ok((process, greeting))
    }

    /// Writes a line, and reads the answer. After an error, the process has ended.
    pub(crate) fn ask<T: DeserializeOwned>(
        &mut self,
        question: &impl Serialize,
    ) -> Result<T, String> {
        let mut line = serde_json::to_vec(question).expect("its keys are texts");
        line.push(b'\n');
        let answer = self.write(&line).and_then(|()| self.read(TIME_TO_ANSWER));

        // The process has printed before it has answered, so those lines are in the pipe by now.
        let is_traced = self.for_trace.is_some();
        if is_traced || self.answer_count.is_multiple_of(ANSWERS_BETWEEN_DRAINS) {
            self.drain_stderr(Duration::ZERO);
        }
        self.answer_count += 1;
        answer.map_err(|reason| self.give_up(reason))
    }

    /// From now on, what the process prints is kept for [`take_printed`](Self::take_printed).
    pub(crate) fn begin_trace(&mut self) {
        self.for_trace = Some(VecDeque::new());
    }

    pub(crate) fn take_printed(&mut self) -> VecDeque<String> {
        self.for_trace.as_mut().map_or_default(std::mem::take)
    }

    /// Keeps what the process has printed for the trace, or copies it to the standard error.
    fn drain_stderr(&mut self, timeout: Duration) {
        // A child that has left the process group can go on printing, so all lines share the time.
        let start = Instant::now();
        let mut drained_bytes = 0;
        while drained_bytes < MAX_BYTES_PER_DRAIN
            && let Ok(Line { bytes, .. }) =
                self.stderr.next_within(timeout.saturating_sub(start.elapsed()))
        {
            drained_bytes += bytes.len();
            keep_last(&mut self.stderr_tail, QUOTED_LINES, quoted(&bytes));
            match &mut self.for_trace {
                Some(lines) => {
                    let line = String::from_utf8_lossy(&bytes).trim_end().to_owned();
                    keep_last(lines, TRACED_LINES, line);
                }
                None => _ = io::stderr().write_all(&bytes),
            }
        }
    }

    /// Writes a line piece by piece, because the pipe may hold only a part of it at a time.
    fn write(&mut self, mut rest: &[u8]) -> Result<(), String> {
        for _ in ticks_in(TIME_TO_ANSWER) {
            let Some(input) = &mut self.input else { return Ok(()) };
            match input.write_within(rest, TICK) {
                // Only a part was written, because the pipe is full.
                Ok(length) if length < rest.len() && !self.is_interrupted.load(Relaxed) => {
                    rest = &rest[length..];
                    self.drain_stderr(Duration::ZERO);
                }
                // Usually the whole line is written now. Otherwise the user has pressed Ctrl-C or
                // the pipe is closed, and the wait for the answer will report an error.
                _ => return Ok(()),
            }
        }
        Err(format!("it has not read its input for {} s, so it hangs", TIME_TO_ANSWER.as_secs()))
    }

    /// Waits for the next line of the standard output, and parses it as JSON.
    fn read<T: DeserializeOwned>(&mut self, timeout: Duration) -> Result<T, String> {
        let Line { bytes: line, is_followed } = self.wait_for_answer(timeout)?;
        match serde_json::from_slice(&line) {
            Ok(answer) if !is_followed => Ok(answer),
            // The extra line would be mistaken for the answer to the next event.
            Ok(_) => Err(format!("it wrote `{}`, and then a further line", quoted(&line))),
            Err(error) => {
                Err(format!("it wrote `{}`, which is not valid here: {error}", quoted(&line)))
            }
        }
    }

    fn wait_for_answer(&mut self, timeout: Duration) -> Result<Line, String> {
        for _ in ticks_in(timeout) {
            if self.is_interrupted.load(Relaxed) {
                return Err("it was interrupted".to_owned());
            }
            match self.answers.next_within(TICK) {
                Ok(answer) => return Ok(answer),
                // The process may be blocked, because the pipe of its standard error is full.
                Err(RecvTimeoutError::Timeout) if self.is_running() => {
                    self.drain_stderr(Duration::ZERO)
                }
                Err(_) => {
                    // The process has exited or closed its output. Its last line can still be on
                    // the way.
                    let status = self.end();
                    let last = self.answers.next_within(TIME_TO_EXIT);
                    return last.map_err(|_| format!("it has ended ({status})"));
                }
            }
        }
        let seconds = timeout.as_secs();
        Err(format!(
            "it has written no line for {seconds} s, so it hangs, does not end its line, or \
             does not flush its output"
        ))
    }

    /// Ends the process, and adds the last lines that it has printed to the reason.
    fn give_up(&mut self, mut reason: String) -> String {
        self.end();
        // Without a trace, all lines have already been copied to the standard error.
        if self.for_trace.is_none() {
            self.stderr_tail = VecDeque::from_iter(self.stderr_tail.pop_back());
        }
        if !self.stderr_tail.is_empty() {
            reason += "; its last words were:";
            reason.extend(self.stderr_tail.iter().map(|line| format!("\n    {line}")));
        }
        reason
    }

    /// Ends the process and all that it has started. Returns its exit status.
    fn end(&mut self) -> String {
        if self.status.is_none() {
            // Closing its input asks the process to exit. Whatever still runs afterwards is killed.
            drop(self.input.take());
            for _ in ticks_in(TIME_TO_EXIT) {
                if !self.is_running() {
                    break;
                }
                self.drain_stderr(Duration::ZERO);
                thread::sleep(TICK);
            }
            kill_with_children(&self.child);
            self.drain_stderr(TIME_TO_EXIT);
            self.status = self.child.wait().ok().map(|status| status.to_string());
        }
        self.status.clone().unwrap_or_default()
    }

    fn is_running(&mut self) -> bool {
        matches!(self.child.try_wait(), Ok(None))
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // What it prints at its end belongs to no event.
        self.for_trace = None;
        self.end();
    }
}

/// An iterator that yields until this much real time has passed. It does not sleep: the body of the
/// loop does the waiting. A tick counts as at most `LONGEST_TICK`, so that the process is not
/// blamed for time in which hbsim itself was suspended.
fn ticks_in(mut time_left: Duration) -> impl Iterator {
    let mut last_tick: Option<Instant> = None;
    let later_ticks = std::iter::from_fn(move || {
        let now = Instant::now();
        let length = now - last_tick.unwrap_or(now);
        last_tick = Some(now);
        time_left = time_left.checked_sub(length.min(LONGEST_TICK))?;
        Some(())
    });
    // Most waits end in the first tick, which needs no clock.
    std::iter::once(()).chain(later_ticks)
}

fn quoted(line: &[u8]) -> String {
    truncated(String::from_utf8_lossy(line).trim_end(), QUOTED_CHARS)
}

fn keep_last(lines: &mut VecDeque<String>, count: usize, line: String) {
    if lines.len() == count {
        lines.pop_front();
    }
    lines.push_back(line);
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn a_child_that_escapes_and_keeps_printing_does_not_hold_up_the_end() {
        // It only stops when its pipe is closed.
        let command = "setsid sh -c \
            'echo no greeting; while sleep 0.2; do echo >&2; done' & read line";
        assert!(Process::start(command, &Arc::default()).is_err());
    }
}
