//! Modes, owners and identities of files, and their way to the disk. Errors are the system's.

use std::fs::{DirBuilder, File, Metadata};
use std::io;
pub use std::os::unix::fs::{DirBuilderExt, FileExt, OpenOptionsExt};
use std::os::unix::fs::{MetadataExt as _, fchown, lchown};
use std::path::{Path, PathBuf};

use rustix::fs::{FallocateFlags, Mode, OFlags, fallocate, fchmod, fstat, open, statvfs};

pub use super::backend::{forget_cached, sync_file_system};

/// Returns the directory for temporary files that are needed for as long as a process runs.
///
/// macOS deletes files from its default one, and from `/tmp`, when they have not been read for three days.
#[must_use]
pub fn lasting_temp_dir() -> PathBuf {
    let dir = std::env::temp_dir();
    let is_default = ["/var/folders", "/private/var/folders"].iter().any(|root| dir.starts_with(root));
    if cfg!(target_os = "macos") && (is_default || dir == Path::new("/tmp")) {
        "/private/var/tmp".into()
    } else {
        dir
    }
}

/// Keeps `systemd-tmpfiles` from deleting old files below a directory, until the returned lock is dropped.
pub fn protect_from_cleanup(dir: &Path) -> io::Result<File> {
    let dir = File::open(dir)?;
    dir.try_lock_shared()?;
    Ok(dir)
}

/// Makes a directory and its missing parents with mode 0711, whatever the umask. Those that exist keep their modes.
pub fn create_passable_dir(dir: &Path) -> io::Result<()> {
    let missing: Vec<&Path> =
        dir.ancestors().take_while(|path| path.file_name().is_some() && !path.exists()).collect();
    DirBuilder::new().recursive(true).mode(0o711).create(dir)?;
    for path in missing {
        let created = open(path, OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty())?;
        let rights = Mode::from_raw_mode(fstat(&created)?.st_mode);
        // Some file systems have fixed modes.
        let _ = fchmod(&created, rights | Mode::XGRP | Mode::XOTH);
    }
    Ok(())
}

/// Returns the permissions of a file.
#[must_use]
pub fn mode(file: &Metadata) -> u32 {
    file.mode()
}

/// Whether two files belong to one user.
#[must_use]
pub fn have_same_owner(file: &Metadata, other: &Metadata) -> bool {
    file.uid() == other.uid()
}

/// Gives a file the owner and group of another.
pub fn copy_owner(from: &Metadata, to: &Path) -> io::Result<()> {
    lchown(to, Some(from.uid()), Some(from.gid()))
}

/// The same for an open file, whose name may lead elsewhere by now.
pub fn copy_owner_to_open(from: &Metadata, to: &File) -> io::Result<()> {
    fchown(to, Some(from.uid()), Some(from.gid()))
}

/// Returns what tells a file from one that has taken its name: device and inode.
#[must_use]
pub fn identity(file: &Metadata) -> (u64, u64) {
    (file.dev(), file.ino())
}

/// Returns a value that differs after every change of a file.
#[must_use]
pub fn last_change(file: &Metadata) -> (i64, i64) {
    (file.ctime(), file.ctime_nsec())
}

/// Makes the names in a directory survive a power failure.
pub fn sync_dir(dir: &Path) -> io::Result<()> {
    File::open(dir)?.sync_all()
}

/// Returns the bytes that this user may still write to a file system.
pub fn free_bytes(dir: &Path) -> io::Result<u64> {
    let disk = statvfs(dir)?;
    Ok(disk.f_bavail.saturating_mul(disk.f_frsize))
}

/// Gives a file this length, in blocks that are its own.
pub fn reserve(file: &File, bytes: u64) -> io::Result<()> {
    Ok(fallocate(file, FallocateFlags::empty(), 0, bytes)?)
}
