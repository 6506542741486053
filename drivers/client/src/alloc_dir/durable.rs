//! Syncing what the client has put into an allocation's directory and will not put there again. Everything here blocks.
//!
//! The record that it is done is in `state_dir`, which may be on another disk, and would outlive it in a power failure.

use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::os::fd::AsFd as _;
use std::path::{Path, PathBuf};

use files::ignore_unsyncable;
use rustix::fs::{AtFlags, FileType, statat};
use sandbox::beneath::{Links, Root};

use super::layout::AllocPaths;

/// The most files that are synced one by one. Syncing their file system is quicker for more, but waits for other tasks' writes too.
const MAX_FILES: usize = 64;

/// Syncs the names of an allocation's directory and of the parts of its disk.
pub(crate) fn sync_layout(paths: &AllocPaths) -> io::Result<()> {
    sync(paths, |root, batch| batch.add_dir(root, 1))
}

/// Syncs an allocation's directory with all that is in it.
pub(crate) fn sync_whole(paths: &AllocPaths) -> io::Result<()> {
    sync(paths, |root, batch| batch.add_dir(root, usize::MAX))
}

/// Syncs these files or directories of an allocation, with all that is in them and the way to them.
pub(crate) fn sync_trees(paths: &AllocPaths, trees: &BTreeSet<PathBuf>) -> io::Result<()> {
    sync(paths, |root, batch| {
        for tree in trees {
            let mut dir = root.open_dir(Path::new("."), Links::Refused).ok()?;
            for parent in tree.parent()? {
                batch.add_dir(&dir, 0)?;
                dir = dir.open_dir(Path::new(parent), Links::Refused).ok()?;
            }
            batch.add_dir(&dir, 0)?;
            batch.add_entry(&dir, Path::new(tree.file_name()?), usize::MAX)?;
        }
        Some(())
    })
}

/// Syncs the batch that `collect` fills, or the whole file system if it gives up.
fn sync(paths: &AllocPaths, collect: impl FnOnce(&Root, &mut Batch) -> Option<()>) -> io::Result<()> {
    let (root, mut batch) = (Root::open(&paths.root)?, Batch(Vec::new()));
    if collect(&root, &mut batch).is_none() {
        drop(batch);
        return ignore_unsyncable(os::fs::sync_file_system(root.as_fd()));
    }
    batch.0.iter().try_for_each(|file| ignore_unsyncable(file.sync_all()))?;
    files::sync_parent(&paths.root)
}

/// Open files that are to be synced. Its methods return none if they are too many, or one cannot be opened.
struct Batch(Vec<File>);

impl Batch {
    /// Adds a directory and what is up to `depth` levels below it.
    fn add_dir(&mut self, dir: &Root, depth: usize) -> Option<()> {
        self.push(dir.as_fd().try_clone_to_owned().ok()?.into())?;
        let Some(below) = depth.checked_sub(1) else { return Some(()) };
        let names = dir.entries(MAX_FILES).ok().filter(|names| names.len() < MAX_FILES)?;
        names.iter().try_for_each(|name| self.add_entry(dir, Path::new(name), below))
    }

    fn add_entry(&mut self, dir: &Root, name: &Path, depth: usize) -> Option<()> {
        match FileType::from_raw_mode(statat(dir, name, AtFlags::SYMLINK_NOFOLLOW).ok()?.st_mode) {
            FileType::Directory => self.add_dir(&dir.open_dir(name, Links::Refused).ok()?, depth),
            FileType::RegularFile => self.push(dir.open_file(name, Links::Refused).ok()?),
            // Links and special files are synced with their directories.
            _ => Some(()),
        }
    }

    fn push(&mut self, file: File) -> Option<()> {
        (self.0.len() < MAX_FILES).then(|| self.0.push(file))
    }
}
