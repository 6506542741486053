//! Signals that end a process. What `nohup` or a shell has disabled stays disabled.

use std::io;

use futures::stream::{self, Stream, StreamExt as _};
use signal_hook::iterator::Signals;
use signal_hook::low_level::emulate_default_handler;
use tokio::signal::unix::{SignalKind, signal};

use crate::FatalSignal;

/// Has a thread wait for a fatal signal and call `handler`, whose argument lets the signal take its course.
pub fn on_fatal(handler: impl Fn(&dyn Fn()) + Send + 'static) -> io::Result<()> {
    let mut signals = Signals::new(enabled().map(|fatal| fatal as i32))?;
    std::thread::Builder::new().name("signals".to_owned()).spawn(move || {
        for signal in signals.forever() {
            // Emulation fails only for an unknown signal.
            handler(&|| drop(emulate_default_handler(signal)));
        }
    })?;
    Ok(())
}

/// Catches the fatal signals, and yields them. Must be called within a runtime.
pub fn catch_fatal() -> io::Result<impl Stream<Item = FatalSignal> + Unpin> {
    let mut streams = Vec::new();
    for fatal in enabled() {
        let mut caught = signal(SignalKind::from_raw(fatal as i32))?;
        streams.push(stream::poll_fn(move |task| caught.poll_recv(task)).map(move |()| fatal));
    }
    Ok(stream::select_all(streams))
}

fn enabled() -> impl Iterator<Item = FatalSignal> {
    let all = [FatalSignal::Hangup, FatalSignal::Interrupt, FatalSignal::Terminate];
    all.into_iter().filter(|fatal| !is_ignored(*fatal as i32))
}

/// Whether this process ignores a signal, as it does SIGHUP under `nohup`.
#[must_use]
pub fn is_ignored(signal: i32) -> bool {
    // SAFETY: zeroes are a valid action. Without a new one, the call only writes the present one.
    unsafe {
        let mut action: libc::sigaction = std::mem::zeroed();
        libc::sigaction(signal, std::ptr::null(), &raw mut action) == 0
            && action.sa_sigaction == libc::SIG_IGN
    }
}

/// Runs `work` while this thread blocks a signal.
pub(super) fn with_blocked<T>(signal: i32, work: impl FnOnce() -> T) -> T {
    // SAFETY: zeroes are valid sets, and the calls write nothing but these two.
    let before = unsafe {
        let [mut blocked, mut before]: [libc::sigset_t; 2] = std::mem::zeroed();
        libc::sigemptyset(&raw mut blocked);
        libc::sigaddset(&raw mut blocked, signal);
        libc::pthread_sigmask(libc::SIG_BLOCK, &raw const blocked, &raw mut before);
        before
    };
    let result = work();
    // SAFETY: the call only reads the set.
    unsafe { libc::pthread_sigmask(libc::SIG_SETMASK, &raw const before, std::ptr::null_mut()) };
    result
}

/// Returns this system's number for a signal that has the given one on Linux; 0 if there is no such signal here.
#[must_use]
pub const fn from_linux(number: i32) -> i32 {
    match number {
        7 => libc::SIGBUS,
        10 => libc::SIGUSR1,
        12 => libc::SIGUSR2,
        17 => libc::SIGCHLD,
        18 => libc::SIGCONT,
        19 => libc::SIGSTOP,
        20 => libc::SIGTSTP,
        23 => libc::SIGURG,
        29 => libc::SIGIO,
        31 => libc::SIGSYS,
        // SIGSTKFLT and SIGPWR.
        16 | 30 if cfg!(target_os = "macos") => 0,
        same => same,
    }
}

#[cfg(test)]
mod tests {
    #[test]
    #[cfg(target_os = "linux")]
    fn numbers_stay_the_same_on_linux() {
        assert!((1..=64).map(super::from_linux).eq(1..=64));
    }

    #[test]
    fn rust_programs_ignore_broken_pipes_but_not_alarms() {
        assert!(super::is_ignored(libc::SIGPIPE));
        assert!(!super::is_ignored(libc::SIGALRM));
    }
}
