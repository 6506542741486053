//! Exclusive use of a directory, by an advisory lock on a file that also names its holder.
//!
//! The kernel frees the lock when its process ends, so a file that is left behind locks nothing.

use std::fs::{File, TryLockError};
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use os::fs::OpenOptionsExt as _;

/// Failure to lock a directory.
#[derive(Debug, thiserror::Error)]
pub enum LockError {
    /// Another agent uses it.
    #[error("{dir} is in use by another agent{}", pid.map_or_else(String::new, |pid| format!(" (pid {pid})")))]
    Held {
        /// The directory.
        dir: PathBuf,
        /// Process of that agent, if it has written it down.
        pid: Option<u32>,
    },
    /// The lock file cannot be used.
    #[error("cannot lock {dir}")]
    Io {
        /// The directory.
        dir: PathBuf,
        /// The system's answer.
        source: io::Error,
    },
}

/// A held lock; it ends when this is dropped, or with the process.
#[derive(Debug)]
pub struct DirLock(File);

impl DirLock {
    /// Locks `dir` through the file `name` in it.
    ///
    /// # Errors
    /// The lock is held, or its file cannot be opened.
    pub fn acquire(dir: &Path, name: &str) -> Result<Self, LockError> {
        let failed = |source| LockError::Io { dir: dir.to_owned(), source };
        let mut options = File::options();
        options.read(true).write(true).create(true).truncate(false).mode(0o600);
        let mut file = options.open(dir.join(name)).map_err(failed)?;

        file.try_lock().map_err(|error| match error {
            TryLockError::WouldBlock => LockError::Held { dir: dir.to_owned(), pid: holder(&file) },
            TryLockError::Error(source) => failed(source),
        })?;

        // On a full disk the lock holds without its holder's name.
        let _ = file.set_len(0).and_then(|()| writeln!(file, "{}", std::process::id()));
        Ok(Self(file))
    }

    /// Returns when that lock was last acquired, if its file tells.
    #[must_use]
    pub fn last_taken(dir: &Path, name: &str) -> Option<SystemTime> {
        dir.join(name).metadata().ok()?.modified().ok()
    }
}

impl Drop for DirLock {
    fn drop(&mut self) {
        // Closing is not enough: a child that another thread has just forked shares the descriptor until it execs.
        let _ = self.0.unlock();
    }
}

fn holder(file: &File) -> Option<u32> {
    io::read_to_string(file.take(32)).ok()?.trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_second_agent_is_told_who_holds_the_directory() {
        let dir = tempfile::tempdir().unwrap();
        let _first = DirLock::acquire(dir.path(), "lock").unwrap();

        let error = DirLock::acquire(dir.path(), "lock").unwrap_err().to_string();
        assert!(error.ends_with(&format!("in use by another agent (pid {})", std::process::id())), "{error}");
    }

    #[test]
    fn a_dropped_lock_is_free_while_a_child_still_has_its_descriptor() {
        let dir = tempfile::tempdir().unwrap();
        let lock = DirLock::acquire(dir.path(), "lock").unwrap();
        let _inherited = lock.0.try_clone().unwrap();

        drop(lock);
        assert!(DirLock::acquire(dir.path(), "lock").is_ok());
    }
}
