//! Session setup of the executor: its own session, and its signals through a socket pair.

use std::ffi::CStr;
use std::io::{self, Read as _};
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

pub use os::process::adopt_orphans;
use signal_hook::consts::{SIGCHLD, SIGTERM};

pub use crate::endings::Terminator;
use crate::open_files::OPEN_MAX;

/// Leaves the session of the agent. Fails if the process leads its own already.
pub fn leave_session() -> io::Result<()> {
    Ok(rustix::process::setsid().map(drop)?)
}

/// Closes the descriptors above the standard three. Call it first in `main`.
pub fn close_inherited() {
    for descriptor in 3..i32::from(OPEN_MAX) {
        // SAFETY: by the rule above nobody in this process owns a descriptor from 3 on yet.
        unsafe { libc::close(descriptor) };
    }
}

/// Does nothing: a process keeps the name of its program.
pub const fn set_name(_name: &CStr) {}

/// SIGCHLD and SIGTERM as a descriptor that becomes readable when one of them has come.
#[derive(Debug)]
pub struct Signals {
    wakeups: UnixStream,
    is_terminated: Arc<AtomicBool>,
}

impl Signals {
    /// Installs their handlers.
    pub fn open() -> io::Result<Self> {
        let ((wakeups, sender), is_terminated) = (UnixStream::pair()?, Arc::default());
        wakeups.set_nonblocking(true)?;
        // Handlers run in this order, so the flag is set before the wake-up.
        signal_hook::flag::register(SIGTERM, Arc::clone(&is_terminated))?;
        for signal in [SIGCHLD, SIGTERM] {
            signal_hook::low_level::pipe::register(signal, sender.try_clone()?)?;
        }
        Ok(Self { wakeups, is_terminated })
    }

    /// Empties the descriptor, and says whether SIGTERM has come. Its sender is not known.
    #[must_use]
    pub fn drain(&self) -> Option<Terminator> {
        while (&self.wakeups).read(&mut [0; 64]).is_ok_and(|read| read > 0) {}
        self.is_terminated.swap(false, Ordering::SeqCst).then_some(Terminator::Other)
    }
}

impl AsFd for Signals {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.wakeups.as_fd()
    }
}
