//! The data of an allocation as a tar archive, for a node that replaces it. Everything here blocks.
//!
//! ```text
//!  alloc/data/…   <task>/local/…   complete     the last entry says that nothing is missing
//! ```
//!
//! Files, directories and links with their owners; devices, pipes and sockets stay behind. Limits: 64 levels of
//! directories, a million names in one.
//!
//! Older clients refuse tar's own entries for hard links and sparse files. Such files are therefore sent in full, after a PAX
//! header that those clients ignore.

use std::ffi::OsStr;
use std::io::{self, Read, Write};
use std::path::Path;

use model::Name;
use rustix::fs::{AtFlags, FileType, Stat, readlinkat, statat};
use sandbox::beneath::{Links, Root, mode_of};
use tar::{Builder, EntryType, Header};

use super::layout::{AllocPaths, SHARED, check_task_name};
use super::sticky::{check_whole, has_disk, is_absent};

/// Name of the last entry.
pub(super) const COMPLETE: &str = "complete";
/// PAX key whose value is the same for all hard links to one file.
pub(super) const INODE: &str = "NOMADCTL.inode";
/// PAX key of a file with holes.
pub(super) const SPARSE: &str = "NOMADCTL.sparse";
/// Levels of directories.
pub(super) const MAX_DEPTH: usize = 64;
/// Names in one directory.
const MAX_NAMES: usize = 1 << 20;

/// Writes what the next allocation takes over: the shared data, and each task's `local`. The archive is empty if the
/// allocation does not have the disk.
pub(crate) fn pack(paths: &AllocPaths, tasks: &[Name], to: impl Write) -> io::Result<()> {
    let mut archive = Builder::new(to);
    if has_disk(paths)? {
        check_whole(paths)?;
        add_disk(&mut archive, paths, tasks)?;
    }
    let mut end = Header::new_gnu();
    end.set_size(0);
    archive.append_data(&mut end, COMPLETE, io::empty())?;
    archive.into_inner()?.flush()
}

fn add_disk(archive: &mut Builder<impl Write>, paths: &AllocPaths, tasks: &[Name]) -> io::Result<()> {
    let root = Root::open(&paths.root)?;
    let shared = Path::new(SHARED).join("data");
    let own = tasks
        .iter()
        .filter(|task| check_task_name(task).is_ok())
        .map(|task| Path::new(&**task).join("local"));
    for dir in std::iter::once(shared).chain(own) {
        match root.open_dir(&dir, Links::Refused) {
            // The task never started, or has put something else there.
            Err(error) if is_absent(&error) => {}
            found => add_dir(archive, &found?, &dir, 0)?,
        }
    }
    Ok(())
}

fn add_dir(archive: &mut Builder<impl Write>, dir: &Root, path: &Path, depth: usize) -> io::Result<()> {
    if depth > MAX_DEPTH {
        return Err(io::Error::other(format!("{} has too many levels of directories", path.display())));
    }
    let own = rustix::fs::fstat(dir)?;
    archive.append_data(&mut header(&own, EntryType::Directory, 0), path, io::empty())?;

    let names = dir.entries(MAX_NAMES + 1)?;
    if names.len() > MAX_NAMES {
        return Err(io::Error::other(format!("{} has too many entries", path.display())));
    }
    for name in names {
        let found = statat(dir, &name, AtFlags::SYMLINK_NOFOLLOW)?;
        let inner = path.join(&name);
        match FileType::from_raw_mode(found.st_mode) {
            FileType::Directory => {
                add_dir(archive, &dir.open_dir(Path::new(&name), Links::Refused)?, &inner, depth + 1)?;
            }
            FileType::RegularFile => add_file(archive, dir, &name, &found, &inner)?,
            FileType::Symlink => {
                let target = readlinkat(dir, &name, Vec::new())?;
                let target = <OsStr as std::os::unix::ffi::OsStrExt>::from_bytes(target.as_bytes());
                archive.append_link(&mut header(&found, EntryType::Symlink, 0), &inner, target)?;
            }
            _ => {}
        }
    }
    Ok(())
}

fn add_file(
    archive: &mut Builder<impl Write>,
    dir: &Root,
    name: &OsStr,
    found: &Stat,
    path: &Path,
) -> io::Result<()> {
    let size = u64::try_from(found.st_size).unwrap_or(0);
    let file = dir.open_file(Path::new(name), Links::Refused)?;

    let inode = format!("{}:{}", found.st_dev, found.st_ino);
    let is_sparse = u64::try_from(found.st_blocks).unwrap_or(0).saturating_mul(512) < size;
    let linked = (found.st_nlink > 1).then_some((INODE, inode.as_bytes()));
    archive
        .append_pax_extensions(linked.into_iter().chain(is_sparse.then_some((SPARSE, b"1".as_slice()))))?;

    // Exactly as long as its header says, whatever happens to the file meanwhile.
    let exact = file.take(size).chain(io::repeat(0)).take(size);
    archive.append_data(&mut header(found, EntryType::Regular, size), path, exact)
}

/// Returns the bits of a mode that move. Setgid is harmless on a directory, where it only chooses the group of new files.
pub(super) fn kept_mode_bits(kind: EntryType) -> u32 {
    if kind.is_dir() { 0o3777 } else { 0o1777 }
}

fn header(found: &Stat, kind: EntryType, size: u64) -> Header {
    let mut header = Header::new_gnu();
    header.set_entry_type(kind);
    header.set_size(size);
    header.set_mode(mode_of(found) & kept_mode_bits(kind));
    header.set_uid(u64::from(found.st_uid));
    header.set_gid(u64::from(found.st_gid));
    header.set_mtime(u64::try_from(found.st_mtime).unwrap_or(0));
    header
}
