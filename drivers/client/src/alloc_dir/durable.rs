//! Syncing what the client has put into an allocation's directory and will not put there again. Everything here blocks.
//!
//! The record that it is done is in `state_dir`, which may be on another disk, and would outlive it in a power failure.

use std::io;
use std::os::fd::{AsFd as _, OwnedFd};
use std::path::Path;

use rustix::io::Errno;
use sandbox::beneath::{Links, Root};

use super::layout::AllocPaths;
use super::sticky::is_absent;

/// The most files that are synced one by one. Syncing their file system is quicker for more, but waits for other tasks' writes too.
const MAX_FILES: usize = 64;

/// Syncs the names of an allocation's directory and of the parts of its disk.
pub(crate) fn sync_layout(paths: &AllocPaths) -> io::Result<()> {
    sync(paths, |root, files| add_tree(root, Path::new("."), 1, files))
}

/// Syncs a file or a directory with all that is in it. `path` is relative to the allocation's directory.
pub(crate) fn sync_tree(paths: &AllocPaths, path: &Path) -> io::Result<()> {
    sync(paths, |root, files| {
        for parent in Path::new(".").join(path).ancestors().skip(1).filter(|parent| *parent != Path::new(""))
        {
            add_tree(root, parent, 0, files)?;
        }
        add_tree(root, path, usize::MAX, files)
    })
}

/// Syncs the files that `collect` opens, or their whole file system if it cannot open them all.
fn sync(
    paths: &AllocPaths,
    collect: impl FnOnce(&Root, &mut Vec<OwnedFd>) -> io::Result<()>,
) -> io::Result<()> {
    let (root, mut files) = (Root::open(&paths.root)?, Vec::new());
    if collect(&root, &mut files).is_err() {
        drop(files);
        return os::fs::sync_file_system(root.as_fd());
    }

    for file in files {
        match rustix::fs::fsync(file) {
            // Some network file systems cannot sync a directory.
            Ok(()) | Err(Errno::INVAL | Errno::NOTSUP) => {}
            Err(error) => return Err(error.into()),
        }
    }
    files::sync_parent(&paths.root)
}

/// Opens `path` and what is up to `depth` levels below it. Links and special files are synced with their directories.
fn add_tree(root: &Root, path: &Path, depth: usize, files: &mut Vec<OwnedFd>) -> io::Result<()> {
    if files.len() == MAX_FILES {
        return Err(io::ErrorKind::QuotaExceeded.into());
    }
    match root.open_dir(path, Links::Refused) {
        Ok(dir) => {
            files.push(dir.as_fd().try_clone_to_owned()?);
            let names = if depth == 0 { Vec::new() } else { dir.entries(MAX_FILES)? };
            if names.len() == MAX_FILES {
                return Err(io::ErrorKind::QuotaExceeded.into());
            }
            names.iter().try_for_each(|name| add_tree(&dir, Path::new(name), depth - 1, files))
        }
        Err(error) if !is_absent(&error) => Err(error),
        Err(_) => match root.open_file(path, Links::Refused) {
            Err(error) if is_absent(&error) || error.kind() == io::ErrorKind::InvalidInput => Ok(()),
            opened => opened.map(|file| files.push(file.into())),
        },
    }
}
