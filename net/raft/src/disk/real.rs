//! The file system as a [`Disk`].
//!
//! Limits: only the owner may read what is made here; syncs block, so everything that syncs runs in a thread of its own ([`Disk::spawn`]); a second process on
//! the same directory is refused.

use std::fs::{DirBuilder, File, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use files::{DirLock, LockError};
use futures::future::BoxFuture;
use os::fs::{DirBuilderExt, FileExt, OpenOptionsExt};
use parking_lot::{RwLock, RwLockReadGuard};

use super::{Disk, DiskFile, Done};
use crate::OpenError;

const LOCK_FILE: &str = "LOCK";
/// The file that is allocated to test for free space; the next start treats it as an unfinished log file.
const ROOM: &str = "wal-room.tmp";
/// What a thread that gives way adds to its nice value. It keeps a third of the weight of others, so on a busy host a
/// snapshot takes at most three times as long, and the log grows at most three times as much meanwhile.
const NICER: i32 = 5;

/// A directory of the file system, locked for this process.
#[derive(Debug)]
pub struct RealDisk {
    dir: PathBuf,
    lock: RwLock<Option<DirLock>>,
    notes: Arc<DiskHealth>,
}

/// The state of a disk, as seen from the results of its operations.
#[derive(Debug, Default)]
struct DiskHealth {
    syncs: AtomicU64,
    filled: AtomicBool,
}

impl DiskHealth {
    fn heed<T>(&self, answer: io::Result<T>) -> io::Result<T> {
        if answer.as_ref().is_err_and(is_full) {
            self.filled.store(true, Ordering::Relaxed);
        }
        answer
    }
}

/// Whether an operation failed for want of room.
pub(crate) fn is_full(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
}

/// The error of an operation that comes after [`Disk::release`].
#[derive(Debug, thiserror::Error)]
#[error("the data directory was released")]
struct Released;

/// Whether an operation failed because its server has stopped.
pub(crate) fn is_released(error: &io::Error) -> bool {
    error.get_ref().is_some_and(|cause| cause.is::<Released>())
}

impl RealDisk {
    /// Opens `dir`, making it when it is missing, and locks it.
    ///
    /// # Errors
    /// Fails with [`OpenError::Locked`] when another process has it, and when it cannot be made.
    pub fn open(dir: impl AsRef<Path>) -> Result<Self, OpenError> {
        let dir = dir.as_ref().to_owned();
        let made = DirBuilder::new().recursive(true).mode(0o700).create(&dir);
        made.map_err(OpenError::io("create", dir.display().to_string()))?;
        let lock = DirLock::acquire(&dir, LOCK_FILE).map_err(|error| match error {
            LockError::Held { dir, pid } => OpenError::Locked { path: dir, pid: pid.unwrap_or(0) },
            LockError::Io { source, .. } => OpenError::io("lock", LOCK_FILE)(source),
        })?;
        Ok(Self { dir, lock: RwLock::new(Some(lock)), notes: Arc::default() })
    }

    /// Returns how often a file or the directory was synced.
    #[must_use]
    pub fn syncs(&self) -> u64 {
        self.notes.syncs.load(Ordering::Relaxed)
    }

    /// Keeps the directory locked for one operation on a name. After the release, its names belong to the next owner.
    fn hold(&self) -> io::Result<RwLockReadGuard<'_, Option<DirLock>>> {
        let lock = self.lock.read();
        if lock.is_some() { Ok(lock) } else { Err(io::Error::other(Released)) }
    }

    fn wrap(&self, file: File) -> Arc<dyn DiskFile> {
        Arc::new(RealFile { file, notes: Arc::clone(&self.notes) })
    }
}

impl Disk for RealDisk {
    fn list(&self) -> io::Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in std::fs::read_dir(&self.dir)? {
            let entry = entry?;
            if entry.file_type()?.is_file()
                && let Ok(name) = entry.file_name().into_string()
                && name != LOCK_FILE
            {
                names.push(name);
            }
        }
        names.sort();
        Ok(names)
    }

    fn create(&self, name: &str, reserve: u64) -> io::Result<Arc<dyn DiskFile>> {
        let _lock = self.hold()?;
        let path = self.dir.join(name);
        let mut options = OpenOptions::new();
        let made = options.create(true).truncate(true).read(true).write(true).mode(0o600).open(&path);
        let file = self.notes.heed(made)?;
        if reserve > 0
            && let Err(error) = os::fs::reserve(&file, reserve)
        {
            if is_full(&error) {
                // What was reserved of it is needed more urgently.
                std::fs::remove_file(&path)?;
                return self.notes.heed(Err(error));
            }
            // Not every file system can reserve; a sparse file works as well, only slower.
            file.set_len(reserve)?;
        }
        Ok(self.wrap(file))
    }

    fn open(&self, name: &str) -> io::Result<Arc<dyn DiskFile>> {
        let _lock = self.hold()?;
        Ok(self.wrap(OpenOptions::new().read(true).write(true).open(self.dir.join(name))?))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        let _lock = self.hold()?;
        self.notes.heed(std::fs::rename(self.dir.join(from), self.dir.join(to)))
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        let _lock = self.hold()?;
        std::fs::remove_file(self.dir.join(name))
    }

    fn sync_dir(&self) -> Done<'_> {
        Box::pin(async {
            self.notes.syncs.fetch_add(1, Ordering::Relaxed);
            self.notes.heed(os::fs::sync_dir(&self.dir))
        })
    }

    fn spawn(&self, name: &'static str, job: BoxFuture<'static, ()>) {
        let thread = std::thread::Builder::new().name(name.to_owned());
        let started = thread.spawn(move || futures::executor::block_on(job));
        if let Err(error) = started {
            // The job is dropped with the closure, and whoever waits for it learns that it ended early.
            tracing::error!(%error, name, "cannot start a thread for the disk");
        }
    }

    fn give_way(&self) {
        os::process::lower_thread_priority(NICER);
    }

    fn release(&self) {
        self.lock.write().take();
    }

    fn has_filled(&self) -> Option<bool> {
        Some(self.notes.filled.load(Ordering::Relaxed))
    }

    fn find_room(&self, bytes: u64) -> bool {
        // A quota shows only when something is reserved, and not every file system can do that.
        let is_free = os::fs::free_bytes(&self.dir).is_ok_and(|free| free >= bytes);
        let found = is_free && self.create(ROOM, bytes).is_ok();
        if found {
            self.notes.filled.store(false, Ordering::Relaxed);
        }
        // There is none if it could not be made.
        let _ = self.remove(ROOM);
        found
    }
}

struct RealFile {
    file: File,
    notes: Arc<DiskHealth>,
}

impl DiskFile for RealFile {
    fn len(&self) -> io::Result<u64> {
        Ok(self.file.metadata()?.len())
    }

    fn read_at(&self, buf: &mut [u8], at: u64) -> io::Result<usize> {
        let mut read = 0;
        while read < buf.len() {
            match self.file.read_at(&mut buf[read..], at + read as u64) {
                Ok(0) => break,
                Ok(n) => read += n,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        Ok(read)
    }

    fn write_at(&self, bytes: &[u8], at: u64) -> io::Result<()> {
        self.notes.heed(self.file.write_all_at(bytes, at))
    }

    fn truncate(&self, len: u64) -> io::Result<()> {
        self.file.set_len(len)
    }

    fn sync(&self) -> Done<'_> {
        Box::pin(async {
            self.notes.syncs.fetch_add(1, Ordering::Relaxed);
            self.notes.heed(self.file.sync_data())
        })
    }

    fn write_back(&self) -> io::Result<()> {
        self.notes.heed(self.file.sync_data())
    }

    fn forget_cached(&self) {
        // What is still to be written stays, and its sync will tell. Without an answer the cache is as good as ever.
        os::fs::forget_cached(&self.file);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::run_on;

    /// A snapshot may still be in the making when its server stops, and the next server uses the same names.
    #[test]
    fn a_released_disk_leaves_the_files_of_the_next_owner_alone() {
        let dir = tempfile::tempdir().unwrap();
        let former = RealDisk::open(dir.path()).unwrap();
        former.release();
        let owner = RealDisk::open(dir.path()).unwrap();
        owner.create("a.tmp", 0).unwrap().write_at(b"half", 0).unwrap();

        assert!(former.rename("a.tmp", "a.snap").is_err());
        assert!(former.remove("a.tmp").is_err());
        assert!(former.create("a.tmp", 0).is_err());
        assert!(former.open("a.tmp").is_err());
        assert_eq!(std::fs::read(dir.path().join("a.tmp")).unwrap(), b"half");
    }

    #[test]
    fn a_job_that_gives_way_lowers_no_priority_but_its_own() {
        let nice = || rustix::process::getpriority_process(None).unwrap();
        let dir = tempfile::tempdir().unwrap();
        let disk: Arc<dyn Disk> = Arc::new(RealDisk::open(dir.path()).unwrap());
        let (before, same) = (nice(), Arc::clone(&disk));
        let job = run_on(&disk, "test", async move {
            same.give_way();
            nice()
        });
        assert_eq!(futures::executor::block_on(job).unwrap(), (before + NICER).min(19));
        assert_eq!(nice(), before);
    }
}
