//! A child process that answers each line with one line. Whatever it does, it cannot make hbsim
//! wait for ever, except on Windows by not reading its input.

use std::collections::VecDeque;
use std::io::{self, BufReader, Write};
use std::process::{Child, ChildStderr, Stdio};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread;
use std::time::Duration;

use hbsim_base::error::truncated;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::system::{Input, Line, Lines, kill_with_children, next_line, shell};

/// A command such as `go run` compiles first.
const TIME_TO_START: Duration = Duration::from_secs(60);
/// An event takes microseconds, so this is an endless loop or an answer that was not flushed.
const TIME_TO_ANSWER: Duration = Duration::from_secs(10);
/// After the end of its input, a process can still write what it has buffered.
const TIME_TO_EXIT: Duration = Duration::from_secs(1);
/// How often a wait looks for Ctrl-C and for the end of the process. Each run waits for that end.
const TICK: Duration = Duration::from_millis(2);
/// So many lines show the place and the message of an exception in Python.
const LAST_LINES: usize = 5;
/// A line that an error quotes can have the long path of a file.
const QUOTED_CHARS: usize = 200;

pub(crate) struct Process {
    child: Child,
    /// It is closed to tell the process that it can exit.
    input: Option<Input>,
    answers: Lines,
    /// The last lines of its standard error, which come when that ends.
    last_words: Receiver<VecDeque<String>>,
    is_interrupted: Arc<AtomicBool>,
    /// Its exit status, once it was ended.
    status: Option<String>,
}

impl Process {
    /// Runs a command of the shell, and reads its first line.
    pub(crate) fn start<T: DeserializeOwned>(
        command: &str,
        is_interrupted: &Arc<AtomicBool>,
    ) -> Result<(Process, T), String> {
        let piped = Stdio::piped;
        let child = shell(command).stdin(piped()).stdout(piped()).stderr(piped()).spawn();
        let mut child = child.map_err(|error| format!("it does not start: {error}"))?;

        let mut process = Process {
            input: child.stdin.take().map(Input::of),
            answers: Lines::of(child.stdout.take().expect("it is piped")),
            last_words: pass_on(child.stderr.take().expect("it is piped")),
            is_interrupted: Arc::clone(is_interrupted),
            status: None,
            child,
        };
        let first_line = process.read(TIME_TO_START).map_err(|reason| process.give_up(reason))?;
        Ok((process, first_line))
    }

    /// Writes a line, and reads the answer. After an error, the process has ended.
    pub(crate) fn ask<T: DeserializeOwned>(&mut self, line: &impl Serialize) -> Result<T, String> {
        let mut line = serde_json::to_vec(line).expect("its keys are texts");
        line.push(b'\n');
        let answer = self.write(&line).and_then(|()| self.read(TIME_TO_ANSWER));
        answer.map_err(|reason| self.give_up(reason))
    }

    /// A line that is longer than the pipe can only be written while the process reads.
    fn write(&mut self, mut rest: &[u8]) -> Result<(), String> {
        let Some(input) = &mut self.input else { return Ok(()) };
        for _ in ticks_in(TIME_TO_ANSWER) {
            match input.write_within(rest, TICK) {
                Ok(length) if length < rest.len() && !self.is_interrupted.load(Relaxed) => {
                    rest = &rest[length..]
                }
                // After Ctrl-C or the end of the process, the wait for the answer reports that.
                _ => return Ok(()),
            }
        }
        Err(format!("it has not read its input for {} s, so it hangs", TIME_TO_ANSWER.as_secs()))
    }

    fn read<T: DeserializeOwned>(&mut self, patience: Duration) -> Result<T, String> {
        let Line { bytes: line, is_followed } = self.wait_for_answer(patience)?;
        match serde_json::from_slice(&line) {
            Ok(answer) if !is_followed => Ok(answer),
            // Each later answer would be taken for that to the next event.
            Ok(_) => Err(format!("it wrote `{}`, and then a further line", quoted(&line))),
            Err(error) => {
                Err(format!("it wrote `{}`, which is not valid here: {error}", quoted(&line)))
            }
        }
    }

    fn wait_for_answer(&mut self, patience: Duration) -> Result<Line, String> {
        for _ in ticks_in(patience) {
            if self.is_interrupted.load(Relaxed) {
                return Err("it was interrupted".to_owned());
            }
            match self.answers.next_within(TICK) {
                Ok(answer) => return Ok(answer),
                // While a pager holds up what the process prints, this waits, too.
                Err(RecvTimeoutError::Timeout) if self.is_running() => drop(io::stderr().lock()),
                Err(_) => {
                    // Its last line can still be on the way.
                    let status = self.end();
                    let last = self.answers.next_within(TIME_TO_EXIT);
                    return last.map_err(|_| format!("it has ended ({status})"));
                }
            }
        }
        let seconds = patience.as_secs();
        Err(format!(
            "it has written no line for {seconds} s, so it hangs or does not flush its output"
        ))
    }

    /// Ends the process, and adds its last words to the reason.
    fn give_up(&mut self, mut reason: String) -> String {
        self.end();
        let last_words = self.last_words.recv_timeout(TIME_TO_EXIT).unwrap_or_default();
        if !last_words.is_empty() {
            reason += "; its last words were:";
            reason.extend(last_words.iter().map(|line| format!("\n    {line}")));
        }
        reason
    }

    /// Ends the process and all that it has started. Returns its exit status.
    fn end(&mut self) -> String {
        if self.status.is_none() {
            drop(self.input.take());
            for _ in ticks_in(TIME_TO_EXIT).take_while(|_| self.is_running()) {
                thread::sleep(TICK);
            }
            kill_with_children(&self.child);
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
        self.end();
        // What it has printed must appear before hbsim exits.
        let _ = self.last_words.recv_timeout(TIME_TO_EXIT);
    }
}

/// Unlike a clock, ticks do not go on while hbsim is suspended.
fn ticks_in(time: Duration) -> impl Iterator {
    0..time.as_millis() / TICK.as_millis()
}

fn quoted(line: &[u8]) -> String {
    truncated(String::from_utf8_lossy(line).trim_end(), QUOTED_CHARS)
}

/// Copies what a process prints to the standard error of hbsim, and keeps the last lines.
fn pass_on(printed: ChildStderr) -> Receiver<VecDeque<String>> {
    let (sender, last_words) = channel();
    thread::spawn(move || {
        let (mut printed, mut last_lines) = (BufReader::new(printed), VecDeque::new());
        while let Some(Line { bytes: line, .. }) = next_line(&mut printed) {
            let _ = io::stderr().write_all(&line);
            if last_lines.len() == LAST_LINES {
                last_lines.pop_front();
            }
            last_lines.push_back(quoted(&line));
        }
        let _ = sender.send(last_lines);
    });
    last_words
}
