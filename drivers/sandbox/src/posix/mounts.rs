//! Mount points, recognised by a change of device. This back end mounts nothing itself.

use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use crate::beneath::Root;

/// Returns the outermost mount points at and below a path. It walks the directories that it may read.
pub fn mounts_below(path: &Path) -> io::Result<Vec<PathBuf>> {
    let (mut points, mut queue) = (Vec::new(), vec![std::path::absolute(path)?]);
    while let Some(dir) = queue.pop() {
        match is_mount_point(&dir) {
            Ok(true) => points.push(dir),
            Ok(false) if !dir.is_symlink() => {
                let entries = dir.read_dir().into_iter().flatten().flatten();
                let dirs = entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
                queue.extend(dirs.map(|entry| entry.path()));
            }
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
            Ok(false) | Err(_) => {}
        }
    }
    Ok(points)
}

/// Whether something is mounted at an absolute path.
pub fn is_mount_point(path: &Path) -> io::Result<bool> {
    let Some(parent) = path.parent() else { return Ok(true) };
    Ok(path.symlink_metadata()?.dev() != parent.metadata()?.dev())
}

/// Fails.
pub fn unshared_mount_of(_dir: &Path) -> io::Result<Option<PathBuf>> {
    Err(os::needs_linux("the propagation of mounts"))
}

/// Fails.
pub fn unmount(_point: &Path) -> io::Result<()> {
    Err(os::needs_linux("unmounting"))
}

/// Fails.
pub fn detach(point: &Path) -> io::Result<()> {
    unmount(point)
}

/// Returns false: it is not done.
pub const fn show_working_dir_at(_place: &Path) -> io::Result<bool> {
    Ok(false)
}

pub(crate) const fn mount_secrets(_dir: &Root, _size_mb: u32) -> io::Result<bool> {
    Ok(false)
}
