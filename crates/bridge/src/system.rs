//! How each operating system starts a command, exchanges lines with it, and ends it.
//!
//! Both systems offer the same four things:
//!
//! - `shell` prepares a command, and `kill_with_children` ends it with all that it has started.
//! - `Input` writes to a pipe, and `Lines` reads from one. The standard library has no timeouts for
//!   pipes, so Unix uses `poll`, and Windows uses threads.

#[cfg(unix)]
pub(crate) use unix::{Input, Lines, kill_with_children, shell};
#[cfg(windows)]
pub(crate) use windows::{Lines, kill_with_children, shell};
#[cfg(windows)]
pub(crate) use writing_thread::Input;

/// An answer can send large packets to many nodes. But output without an end must not fill memory.
const LONGEST_LINE: usize = 64 << 20;

pub(crate) struct Line {
    pub bytes: Vec<u8>,
    /// Whether more output had already arrived behind this line.
    pub is_followed: bool,
}

#[cfg(unix)]
mod unix {
    use std::fs::File;
    use std::io::{self, BufRead, BufReader, ErrorKind, Write};
    use std::os::fd::{AsFd, OwnedFd};
    use std::os::unix::process::CommandExt;
    use std::process::{Child, ChildStdin, Command};
    use std::sync::mpsc::RecvTimeoutError;
    use std::time::Duration;

    use rustix::event::{PollFd, PollFlags, poll};
    use rustix::process::{Pid, Signal, kill_process_group};

    use super::{LONGEST_LINE, Line};

    /// The process gets a group of its own, which includes its children.
    pub(crate) fn shell(command: &str) -> Command {
        let mut shell = Command::new("sh");
        shell.args(["-c", command]).process_group(0);
        shell
    }

    pub(crate) fn kill_with_children(child: &Child) {
        // It fails if all of them have ended already.
        let _ = kill_process_group(Pid::from_child(child), Signal::KILL);
    }

    /// Waits until a pipe can be read (`IN`) or written (`OUT`), or is closed.
    fn is_ready_within(pipe: &impl AsFd, direction: PollFlags, timeout: Duration) -> bool {
        let ready_pipes =
            poll(&mut [PollFd::new(pipe, direction)], timeout.try_into().ok().as_ref());
        ready_pipes == Ok(1)
    }

    pub(crate) struct Input(ChildStdin);

    impl Input {
        pub(crate) fn of(pipe: ChildStdin) -> Input {
            rustix::io::ioctl_fionbio(&pipe, true).expect("a pipe can be non-blocking");
            Input(pipe)
        }

        /// Writes until the pipe stays full for this time. Returns how many bytes it has taken.
        pub(crate) fn write_within(
            &mut self,
            bytes: &[u8],
            timeout: Duration,
        ) -> io::Result<usize> {
            let mut written = 0;
            while written < bytes.len() {
                match self.0.write(&bytes[written..]) {
                    Err(error) if error.kind() == ErrorKind::WouldBlock => {
                        if !is_ready_within(&self.0, PollFlags::OUT, timeout) {
                            break;
                        }
                    }
                    length => written += length?,
                }
            }
            Ok(written)
        }
    }

    /// Reads lines with `poll`. A reading thread would make each event take 50 % longer.
    pub(crate) struct Lines {
        output: BufReader<File>,
        /// What has come of the next line.
        partial_line: Vec<u8>,
    }

    impl Lines {
        pub(crate) fn of(pipe: impl Into<OwnedFd>) -> Lines {
            Lines { output: BufReader::new(File::from(pipe.into())), partial_line: Vec::new() }
        }

        /// The next line. After `Timeout`, the next call continues the same line. `Disconnected`
        /// means that the output has ended.
        pub(crate) fn next_within(
            &mut self,
            mut timeout: Duration,
        ) -> Result<Line, RecvTimeoutError> {
            while !self.partial_line.ends_with(b"\n") && self.partial_line.len() < LONGEST_LINE {
                if self.output.buffer().is_empty()
                    && !is_ready_within(self.output.get_ref(), PollFlags::IN, timeout)
                {
                    return Err(RecvTimeoutError::Timeout);
                }

                // Only the first `poll` waits, so a line that comes byte by byte cannot extend the
                // timeout.
                timeout = Duration::ZERO;

                let mut arrived = self.output.fill_buf().unwrap_or_default();
                match arrived.read_until(b'\n', &mut self.partial_line) {
                    Ok(length @ 1..) => self.output.consume(length),
                    _ if self.partial_line.is_empty() => {
                        return Err(RecvTimeoutError::Disconnected);
                    }
                    // The output has ended without a last newline.
                    _ => break,
                }
            }
            let is_followed = !self.output.buffer().is_empty();
            Ok(Line { bytes: std::mem::take(&mut self.partial_line), is_followed })
        }
    }
}

#[cfg(windows)]
mod windows {
    use std::io::{BufRead, BufReader, Read};
    use std::os::windows::process::CommandExt;
    use std::process::{Child, Command};
    use std::sync::mpsc::{Receiver, RecvTimeoutError, sync_channel};
    use std::time::Duration;

    use super::{LONGEST_LINE, Line};

    pub(crate) fn shell(command: &str) -> Command {
        let mut shell = Command::new("cmd");
        shell.raw_arg(format!("/S /C \"{command}\""));
        shell
    }

    pub(crate) fn kill_with_children(child: &Child) {
        let id = child.id().to_string();
        let _ = Command::new("taskkill").args(["/F", "/T", "/PID", &id]).output();
    }

    /// About as many lines as a pipe holds.
    const LINES_AHEAD: usize = 1000;

    /// Waits for a line, however long that takes. `None` at the end of the output.
    fn next_line(output: &mut BufReader<impl Read>) -> Option<Line> {
        let mut bytes = Vec::new();
        let length = output.take(LONGEST_LINE as u64).read_until(b'\n', &mut bytes).ok()?;
        (length > 0).then(|| Line { bytes, is_followed: !output.buffer().is_empty() })
    }

    /// A read from a pipe cannot be given up here, so a thread does it.
    pub(crate) struct Lines(Receiver<Line>);

    impl Lines {
        pub(crate) fn of(output: impl Read + Send + 'static) -> Lines {
            let (sender, lines) = sync_channel(LINES_AHEAD);
            let mut output = BufReader::new(output);
            std::thread::spawn(move || {
                std::iter::from_fn(|| next_line(&mut output)).try_for_each(|line| sender.send(line))
            });
            Lines(lines)
        }

        pub(crate) fn next_within(&mut self, timeout: Duration) -> Result<Line, RecvTimeoutError> {
            self.0.recv_timeout(timeout)
        }
    }
}

/// Only Windows needs this, but it is tested everywhere.
#[cfg(any(windows, test))]
mod writing_thread {
    use std::io::{self, ErrorKind, Write};
    use std::sync::mpsc::{SyncSender, TrySendError, sync_channel};
    use std::thread;
    use std::time::Duration;

    /// A write to a pipe cannot be given up, so a thread does it. After a drop, the thread writes
    /// what is left and closes the pipe.
    pub(crate) struct Input(SyncSender<Vec<u8>>);

    impl Input {
        pub(crate) fn of(mut pipe: impl Write + Send + 'static) -> Input {
            let (sender, lines) = sync_channel::<Vec<u8>>(1);
            thread::spawn(move || lines.iter().try_for_each(|line| pipe.write_all(&line)));
            Input(sender)
        }

        /// Returns how many bytes it has taken: all, or none while earlier ones are stuck.
        pub(crate) fn write_within(
            &mut self,
            bytes: &[u8],
            timeout: Duration,
        ) -> io::Result<usize> {
            match self.0.try_send(bytes.to_vec()) {
                Ok(()) => Ok(bytes.len()),
                Err(TrySendError::Full(_)) => {
                    thread::sleep(timeout);
                    Ok(0)
                }
                Err(TrySendError::Disconnected(_)) => Err(ErrorKind::BrokenPipe.into()),
            }
        }
    }

    #[test]
    fn a_pipe_that_is_not_read_blocks_no_caller_and_loses_nothing() -> io::Result<()> {
        let (reader, writer) = io::pipe()?;
        let mut input = Input::of(writer);
        let line = vec![b'a'; 2 << 20];
        let mut taken = 0;
        for _ in 0..3 {
            taken += input.write_within(&line, Duration::ZERO)?;
        }
        drop(input);

        assert!((1..3).contains(&(taken / line.len())));
        assert_eq!(io::read_to_string(reader)?.len(), taken);
        Ok(())
    }
}
