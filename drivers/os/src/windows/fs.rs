//! Files without modes and owners: a new one inherits the access list of its folder, which is private in a user's profile.

use std::fs::{DirBuilder, File, Metadata, OpenOptions};
use std::io;
use std::os::windows::fs::{FileExt as _, MetadataExt as _};
use std::path::Path;

/// The counterpart of the Unix trait.
pub trait OpenOptionsExt {
    /// Leaves the permissions to the folder.
    fn mode(&mut self, _mode: u32) -> &mut Self {
        self
    }
}

impl OpenOptionsExt for OpenOptions {}

/// The counterpart of the Unix trait.
pub trait DirBuilderExt {
    /// Leaves the permissions to the folder above.
    fn mode(&mut self, _mode: u32) -> &mut Self {
        self
    }
}

impl DirBuilderExt for DirBuilder {}

/// The counterpart of the Unix trait. It moves the file's position.
pub trait FileExt {
    /// Reads at an offset.
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize>;
    /// Writes at an offset.
    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()>;
}

impl FileExt for File {
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        self.seek_read(buffer, offset)
    }

    fn write_all_at(&self, mut bytes: &[u8], mut offset: u64) -> io::Result<()> {
        while !bytes.is_empty() {
            match self.seek_write(bytes, offset)? {
                0 => return Err(io::ErrorKind::WriteZero.into()),
                written => (bytes, offset) = (&bytes[written..], offset + written as u64),
            }
        }
        Ok(())
    }
}

/// Returns the nearest Unix permissions.
#[must_use]
pub fn mode(file: &Metadata) -> u32 {
    if file.permissions().readonly() { 0o400 } else { 0o600 }
}

/// Always true: access follows from the folder.
#[must_use]
pub const fn have_same_owner(_file: &Metadata, _other: &Metadata) -> bool {
    true
}

/// Does nothing: access follows from the folder.
pub const fn copy_owner(_from: &Metadata, _to: &Path) -> io::Result<()> {
    Ok(())
}

/// The same for an open file.
pub const fn copy_owner_to_open(_from: &Metadata, _to: &File) -> io::Result<()> {
    Ok(())
}

/// Returns what tells a file from one that has taken its name.
#[must_use]
pub fn identity(file: &Metadata) -> (u64, u64) {
    (0, file.creation_time())
}

/// Returns a value that differs after every change of a file.
#[must_use]
pub fn last_change(file: &Metadata) -> (i64, i64) {
    (file.last_write_time().cast_signed(), 0)
}

/// Does nothing: NTFS journals names, and a directory cannot be synced.
pub const fn sync_dir(_dir: &Path) -> io::Result<()> {
    Ok(())
}

/// Fails; only a running server asks.
pub fn free_bytes(_dir: &Path) -> io::Result<u64> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Gives a file this length. NTFS allocates it.
pub fn reserve(file: &File, bytes: u64) -> io::Result<()> {
    file.set_len(bytes)
}

/// Does nothing: the cache takes no advice.
pub const fn forget_cached(_file: &File) {}
