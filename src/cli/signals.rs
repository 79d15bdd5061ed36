//! Turns signals into orderly ends.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use signal_hook::{consts, flag};

/// Sets a flag after Ctrl-C or a request to terminate.
pub(super) fn set_on_interrupt(is_interrupted: &Arc<AtomicBool>) {
    let signals = [
        consts::SIGINT,
        consts::SIGTERM,
        #[cfg(unix)]
        consts::SIGHUP,
    ];
    for signal in signals {
        // Without a handler, the signal kills the process, which is safe, too.
        let _ = flag::register(signal, Arc::clone(is_interrupted));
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
