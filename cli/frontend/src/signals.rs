//! Closing of QUIC connections when a signal ends the process.
//!
//! The kernel closes only TCP connections. An agent would take the silence for an outage, and keep the command of an
//! interrupted `alloc exec` running for minutes.

use std::io;

use api::QuicCloser;
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use signal_hook::iterator::Signals;
use signal_hook::low_level::emulate_default_handler;

/// Has a thread wait for a fatal signal, close the connection, and then let the signal take its course.
pub(crate) fn close_on_signal(closer: QuicCloser) -> io::Result<()> {
    // What `nohup` or a shell has disabled stays disabled.
    let fatal = [SIGHUP, SIGINT, SIGTERM].into_iter().filter(|signal| !is_signal_ignored(*signal));
    let mut signals = Signals::new(fatal)?;

    std::thread::Builder::new().name("signals".to_owned()).spawn(move || {
        for signal in signals.forever() {
            // Emulation fails only for an unknown signal.
            closer.close_then(|| drop(emulate_default_handler(signal)));
        }
    })?;
    Ok(())
}

/// Whether this process ignores a signal, as it does SIGHUP under `nohup`.
#[must_use]
pub fn is_signal_ignored(signal: i32) -> bool {
    ignored_signals().is_some_and(|mask| mask & (1 << (signal - 1)) != 0)
}

/// Returns the mask of the signals that this process ignores.
fn ignored_signals() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"))?;
    u64::from_str_radix(mask.trim(), 16).ok()
}
