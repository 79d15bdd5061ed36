//! Turns signals into orderly ends.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use signal_hook::{consts, flag};

/// Sets a flag after Ctrl-C or a request to terminate.
pub(super) fn set_on_interrupt(is_interrupted: &Arc<AtomicBool>) {
    let signals = [
        Some(consts::SIGINT),
        Some(consts::SIGTERM),
        // A handler would undo what `nohup` has done.
        #[cfg(unix)]
        (!may_ignore_hangups()).then_some(consts::SIGHUP),
    ];
    for signal in signals.into_iter().flatten() {
        // Without a handler, the signal kills the process, which is safe, too.
        let _ = flag::register(signal, Arc::clone(is_interrupted));
    }
}

/// Whether the process may have been started with SIGHUP ignored. Without unsafe code, only Linux
/// can be asked. Elsewhere the output gives a hint, because `nohup` takes it away from the terminal.
#[cfg(unix)]
fn may_ignore_hangups() -> bool {
    use std::io::{IsTerminal, stdout};

    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    match mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()) {
        // Signals are counted from 1.
        Some(ignored) => ignored & (1 << (consts::SIGHUP - 1)) != 0,
        None => !stdout().is_terminal(),
    }
}

/// Ends with exit code 3 where the system would kill the process because of a limit.
pub(super) fn report_system_limits() {
    #[cfg(unix)]
    {
        // With a handler, writing a file that is too large is an error like any other.
        let _ = flag::register(consts::SIGXFSZ, Arc::default());
        // Without memory, the process prints a message and aborts.
        let always = Arc::new(AtomicBool::new(true));
        let _ = flag::register_conditional_shutdown(consts::SIGABRT, 3, always);
    }
}
