//! Atomic replacement of a file: readers find the old content or the new, never a part. Everything here blocks.
//!
//! The new content goes to `<name>.partial`, which is then renamed. That name is fixed, so what a killed process leaves
//! behind goes away with the next write or with [`remove`]. In return, a file must have only one writer at a time.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use os::fs::OpenOptionsExt as _;
use tempfile::TempPath;

/// Follows the name of a file while its new content is written.
pub const PARTIAL_SUFFIX: &str = ".partial";

/// A file that replaces its destination when it is committed. If it is dropped instead, nothing changes.
#[derive(Debug)]
pub struct AtomicFile {
    file: File,
    partial: TempPath,
    destination: PathBuf,
}

impl AtomicFile {
    /// Starts an empty file with the permissions `mode`, less the umask.
    ///
    /// # Errors
    /// No file can be created beside `destination`.
    pub fn create(destination: &Path, mode: u32) -> io::Result<Self> {
        let partial = partial_path(destination);
        // A leftover is never reused: it may have another mode, or be a link.
        remove_if_present(&partial)?;

        let file = File::options().write(true).create_new(true).mode(mode).open(&partial)?;
        Ok(Self { file, partial: TempPath::try_from_path(partial)?, destination: destination.to_owned() })
    }

    /// Returns the file to write to.
    #[must_use]
    pub const fn as_file(&self) -> &File {
        &self.file
    }

    /// Returns the path that the file has until it is committed.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.partial
    }

    /// Replaces the destination. Once this returns, the new file survives a power failure.
    ///
    /// # Errors
    /// Syncing or renaming fails. The destination is whole in any case.
    pub fn commit(self) -> io::Result<()> {
        self.file.sync_all()?;
        self.partial.persist(&self.destination)?;
        sync_parent(&self.destination)
    }
}

/// Creates or replaces a file, so that it survives a power failure.
///
/// # Errors
/// As [`AtomicFile::create`] and [`AtomicFile::commit`], or the write fails.
pub fn write_atomic(path: &Path, content: impl AsRef<[u8]>, mode: u32) -> io::Result<()> {
    write_partial(path, content.as_ref(), mode)?.commit()
}

/// Creates or replaces a file without waiting for the disk. After a power failure it may be empty or missing.
///
/// # Errors
/// As [`write_atomic`].
pub fn write_atomic_unsynced(path: &Path, content: impl AsRef<[u8]>, mode: u32) -> io::Result<()> {
    Ok(write_partial(path, content.as_ref(), mode)?.partial.persist(path)?)
}

/// Removes a file along with what an interrupted write of it has left. A missing file is fine.
///
/// # Errors
/// As `unlink`.
pub fn remove(path: &Path) -> io::Result<()> {
    remove_if_present(&partial_path(path))?;
    remove_if_present(path)
}

fn write_partial(path: &Path, content: &[u8], mode: u32) -> io::Result<AtomicFile> {
    let file = AtomicFile::create(path, mode)?;
    file.as_file().write_all(content)?;
    Ok(file)
}

fn partial_path(path: &Path) -> PathBuf {
    let mut partial = path.as_os_str().to_owned();
    partial.push(PARTIAL_SUFFIX);
    partial.into()
}

fn remove_if_present(path: &Path) -> io::Result<()> {
    match fs::remove_file(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

/// Makes a directory's names, mode and owner survive a power failure, where that is possible.
///
/// # Errors
/// As `fsync`.
pub fn sync_dir(dir: &Path) -> io::Result<()> {
    ignore_unsyncable(os::fs::sync_dir(dir))
}

/// Does the same for the directory that holds `path`.
///
/// # Errors
/// As [`sync_dir`].
pub fn sync_parent(path: &Path) -> io::Result<()> {
    sync_dir(&path.with_file_name("."))
}

/// Turns the failure of a sync that is impossible into a success: a directory may be write-only, and some network file systems cannot sync one.
///
/// # Errors
/// Any other failure.
pub fn ignore_unsyncable(synced: io::Result<()>) -> io::Result<()> {
    use ErrorKind::{InvalidInput, PermissionDenied, Unsupported};

    match synced {
        Err(error) if matches!(error.kind(), PermissionDenied | InvalidInput | Unsupported) => Ok(()),
        result => result,
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{MetadataExt as _, symlink};

    use tempfile::TempDir;

    use super::*;

    fn old_file() -> (TempDir, PathBuf) {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("file");
        write_atomic_unsynced(&path, "old", 0o644).unwrap();
        (dir, path)
    }

    /// Returns the contents of all files in a directory, sorted.
    fn contents(dir: &TempDir) -> Vec<String> {
        let paths = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
        let mut contents: Vec<_> = paths.map(|path| fs::read_to_string(path).unwrap()).collect();
        contents.sort();
        contents
    }

    fn killed_write(path: &Path) {
        std::mem::forget(write_partial(path, b"half", 0o644).unwrap());
    }

    #[test]
    fn a_file_that_is_not_committed_changes_nothing() {
        let (dir, path) = old_file();

        drop(write_partial(&path, b"new", 0o600).unwrap());
        assert_eq!(contents(&dir), ["old"]);
    }

    #[test]
    fn killed_writes_neither_pile_up_nor_pass_on_their_mode() {
        let (dir, path) = old_file();
        killed_write(&path);
        killed_write(&path);
        assert_eq!(contents(&dir), ["half", "old"]);

        write_atomic(&path, "new", 0o600).unwrap();
        assert_eq!(contents(&dir), ["new"]);
        assert_eq!(path.metadata().unwrap().mode() & 0o777, 0o600);
    }

    #[test]
    fn a_file_is_removed_with_its_leftover() {
        let (dir, path) = old_file();
        killed_write(&path);

        remove(&path).unwrap();
        assert!(contents(&dir).is_empty());
        assert!(remove(&path).is_ok());
    }

    #[test]
    fn a_link_in_place_of_the_partial_file_is_not_followed() {
        let (dir, other) = old_file();
        let path = dir.path().join("second");
        symlink(other, partial_path(&path)).unwrap();

        write_atomic(&path, "new", 0o600).unwrap();
        assert_eq!(contents(&dir), ["new", "old"]);
    }
}
