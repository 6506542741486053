//! Session setup of the executor: its own session, the parent of all orphans below it, its signals as a descriptor.

use std::ffi::CStr;
use std::io;
use std::mem::{MaybeUninit, offset_of};
use std::os::fd::{AsFd, BorrowedFd, FromRawFd, OwnedFd};

pub use os::process::adopt_orphans;
use rustix::process::setsid;

pub use crate::endings::Terminator;

/// Leaves the session of the agent, so that neither its terminal nor its process group takes this process along.
///
/// # Errors
/// `EPERM` when the process leads its session already: then there is nothing to do, and callers ignore it.
pub fn leave_session() -> io::Result<()> {
    setsid()?;
    Ok(())
}

/// Closes every descriptor above the standard three that the process was started with.
///
/// Call it first in `main`: a descriptor that this process opened itself must not be closed behind its owner.
pub fn close_inherited() {
    // SAFETY: by the rule above nobody in this process owns a descriptor from 3 on yet.
    unsafe { libc::syscall(libc::SYS_close_range, 3_u32, u32::MAX, 0_u32) };
}

/// Sets the name that `ps` and systemd show, which would be "exe".
pub fn set_name(name: &CStr) {
    let _ = rustix::thread::set_name(name);
}

/// SIGCHLD and SIGTERM as a descriptor that becomes readable when one of them has come.
#[derive(Debug)]
pub struct Signals {
    fd: OwnedFd,
}

impl Signals {
    /// Blocks both in the calling thread and opens the descriptor. For single-threaded processes.
    ///
    /// # Errors
    /// As `sigprocmask` and `signalfd`.
    pub fn open() -> io::Result<Self> {
        let mut set = MaybeUninit::<libc::sigset_t>::uninit();
        // SAFETY: `sigemptyset` initialises the set it is given; `sigaddset` then works on an initialised set.
        let set = unsafe {
            libc::sigemptyset(set.as_mut_ptr());
            libc::sigaddset(set.as_mut_ptr(), libc::SIGCHLD);
            libc::sigaddset(set.as_mut_ptr(), libc::SIGTERM);
            set.assume_init()
        };
        // SAFETY: the set is initialised; a null old set is allowed.
        if unsafe { libc::pthread_sigmask(libc::SIG_BLOCK, &raw const set, std::ptr::null_mut()) } != 0 {
            return Err(io::Error::last_os_error());
        }
        // SAFETY: the set is initialised and outlives the call; -1 asks for a new descriptor.
        let fd = unsafe { libc::signalfd(-1, &raw const set, libc::SFD_CLOEXEC | libc::SFD_NONBLOCK) };
        if fd < 0 {
            return Err(io::Error::last_os_error());
        }
        // SAFETY: `fd` was just opened and nobody else owns it.
        Ok(Self { fd: unsafe { OwnedFd::from_raw_fd(fd) } })
    }

    /// Empties the descriptor, and says who sent SIGTERM, if anybody did. The caller then collects all ended children.
    #[must_use]
    pub fn drain(&self) -> Option<Terminator> {
        let mut info = [0_u8; size_of::<libc::signalfd_siginfo>()];
        let mut terminator = None;
        while rustix::io::read(&self.fd, &mut info).is_ok_and(|read| read > 0) {
            let has = |offset: usize, number: i32| info[offset..].starts_with(&number.to_ne_bytes());
            if has(offset_of!(libc::signalfd_siginfo, ssi_signo), libc::SIGTERM) {
                let is_init = has(offset_of!(libc::signalfd_siginfo, ssi_pid), 1);
                terminator = Some(if is_init { Terminator::Init } else { Terminator::Other });
            }
        }
        terminator
    }
}

impl AsFd for Signals {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.fd.as_fd()
    }
}
