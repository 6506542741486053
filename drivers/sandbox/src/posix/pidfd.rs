//! A grip on one process without a pidfd: a thread waits for its lock, which is released when the process ends.

use std::fs::{File, TryLockError};
use std::io::{self, ErrorKind};
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::Child;
use std::time::Duration;

pub use os::host::boot_id;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use rustix::process::{Pid, Signal, kill_process, test_kill_process};

use super::descendants::wait_until;
pub use crate::endings::Exit;

/// A process.
#[derive(Debug)]
pub struct PidFd {
    pid: Pid,
    /// Without one, a reused pid can mislead.
    lifeline: Option<UnixStream>,
}

impl PidFd {
    /// Takes the process that has this pid now.
    pub fn open(pid: i32) -> io::Result<Self> {
        let pid = Pid::from_raw(pid).ok_or(ErrorKind::InvalidInput)?;
        test_kill_process(pid)?;
        Ok(Self { pid, lifeline: None })
    }

    /// Fails: start times are not known.
    pub fn open_exact(_pid: i32, _start_ticks: u64) -> io::Result<Self> {
        Err(os::needs_linux("finding a process again"))
    }

    /// Whether [`Self::open_lock_holder`] would find the process. Keeps no descriptor.
    pub fn lock_holder_lives(_pid: i32, _start_ticks: u64, path: &Path) -> io::Result<bool> {
        let locked = match File::open(path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(false),
            opened => opened?,
        };
        match locked.try_lock_shared() {
            Ok(()) => Ok(false),
            Err(TryLockError::WouldBlock) => Ok(true),
            Err(TryLockError::Error(error)) => Err(error),
        }
    }

    /// Takes a process that holds an exclusive lock on `path` all its life. `NotFound` when it has ended.
    pub fn open_lock_holder(pid: i32, _start_ticks: u64, path: &Path) -> io::Result<Self> {
        let pid = Pid::from_raw(pid).ok_or(ErrorKind::InvalidInput)?;
        let locked = File::open(path)?;
        match locked.try_lock_shared() {
            Ok(()) => return Err(ErrorKind::NotFound.into()),
            Err(TryLockError::Error(error)) => return Err(error),
            Err(TryLockError::WouldBlock) => {}
        }

        let (lifeline, far_end) = UnixStream::pair()?;
        std::thread::Builder::new().name("lifeline".to_owned()).spawn(move || {
            while locked.lock_shared().is_err_and(|error| error.kind() == ErrorKind::Interrupted) {}
            drop((locked, far_end));
        })?;
        Ok(Self { pid, lifeline: Some(lifeline) })
    }

    /// Returns the descriptor that becomes readable when the holder of a lock ends.
    #[must_use]
    pub fn fd(&self) -> Option<BorrowedFd<'_>> {
        self.lifeline.as_ref().map(AsFd::as_fd)
    }

    /// Returns the pid.
    #[must_use]
    pub fn pid(&self) -> i32 {
        self.pid.as_raw_pid()
    }

    /// Sends a signal by number, unless the process has ended.
    pub fn signal(&self, number: i32) -> io::Result<()> {
        let signal = Signal::from_named_raw(number).ok_or(ErrorKind::InvalidInput)?;
        if self.wait_ended(Duration::ZERO)? {
            return Err(Errno::SRCH.into());
        }
        Ok(kill_process(self.pid, signal)?)
    }

    /// Waits, at most `timeout`, for the process to end; returns whether it has.
    pub fn wait_ended(&self, timeout: Duration) -> io::Result<bool> {
        let Some(lifeline) = &self.lifeline else {
            return Ok(wait_until(timeout, || test_kill_process(self.pid).is_err()));
        };
        match poll(&mut [PollFd::new(lifeline, PollFlags::IN)], Timespec::try_from(timeout).ok().as_ref()) {
            Err(Errno::INTR) => Ok(false),
            ready => Ok(ready? > 0),
        }
    }

    /// Returns none; see [`reap_later`].
    #[must_use]
    pub const fn reap(&self) -> Option<Exit> {
        None
    }
}

/// Returns 0: start times are not known.
pub const fn start_ticks(_pid: i32) -> io::Result<u64> {
    Ok(0)
}

/// Has a thread collect a child when it ends. Without a thread it stays a zombie.
pub fn reap_later(mut child: Child) {
    let _ = std::thread::Builder::new().name("reaper".to_owned()).spawn(move || child.wait());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nobody_holds_a_lock_that_was_removed() {
        let dir = tempfile::tempdir().expect("directory");
        assert!(!PidFd::lock_holder_lives(1, 0, &dir.path().join("gone")).expect("an answer"));
    }

    #[test]
    fn a_process_lives_for_as_long_as_it_holds_its_lock() {
        let dir = tempfile::tempdir().unwrap();
        let open = || PidFd::open_lock_holder(std::process::id().cast_signed(), 0, dir.path());
        let lock = File::open(dir.path()).unwrap();
        lock.lock().unwrap();
        let holder = open().unwrap();
        assert!(!holder.wait_ended(Duration::ZERO).unwrap());

        drop(lock);
        assert!(holder.wait_ended(Duration::from_secs(30)).unwrap());
        assert_eq!(open().unwrap_err().kind(), ErrorKind::NotFound);
    }
}
