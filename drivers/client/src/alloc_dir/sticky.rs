//! The ephemeral disk, which passes from an allocation to the one that replaces it. Blocks.
//!
//! An allocation is *vacant* before the disk has reached it, and after it has passed it on. A file in its directory says
//! so, which tells an empty disk from one that is elsewhere, also after a crash.
//!
//! A disk has several parts: `alloc/data` and each task's `local`. They move all or not at all. Meanwhile a file in the old
//! directory names the new one, so that the next agent can undo the move.

use std::collections::BTreeSet;
use std::io::Read as _;
use std::path::Path;
use std::{fs, io};

use model::{AllocId, Name};
use rustix::fs::{RenameFlags, renameat, renameat_with};
use rustix::io::Errno;
use sandbox::beneath::{Links, Root};

use super::create::create_root;
use super::durable::sync_layout;
use super::layout::{AllocPaths, SHARED, check_task_name};

const VACANT: &str = ".vacant";
const LEAVING: &str = ".leaving";
/// Entries of one directory that are looked at.
const MAX_ENTRIES: usize = 1_024;
/// Bytes of a marker file that are read.
const MAX_MARKER: u64 = 64 << 10;

/// Reads one of the agent's files in an allocation's root. A container that mounts the root may have put anything there.
pub(crate) fn read_marker(paths: &AllocPaths, name: &str) -> io::Result<String> {
    let file = Root::open(&paths.root)?.open_file(Path::new(name), Links::Refused)?;
    io::read_to_string(file.take(MAX_MARKER))
}

/// Whether a failed read says nothing about the file. The kind that `EIO` and `EMFILE` share has no stable name.
pub(crate) fn is_host_failure(kind: io::ErrorKind) -> bool {
    kind == rustix::io::Errno::IO.kind()
}

/// Replaces whatever has a marker's name, without opening it.
fn write_marker(paths: &AllocPaths, name: &str, content: &[u8]) -> io::Result<()> {
    files::write_atomic(&paths.root.join(name), content, 0o644)
}

/// Returns the destination of an unfinished move.
fn leaving_for(paths: &AllocPaths) -> io::Result<Option<AllocId>> {
    if !has_marker(paths, LEAVING)? {
        return Ok(None);
    }
    match read_marker(paths, LEAVING) {
        Err(error) if error.kind() == io::ErrorKind::InvalidData => Ok(None),
        text => Ok(text?.parse().ok().filter(|heir: &AllocId| !heir.is_none())),
    }
}

fn has_marker(paths: &AllocPaths, name: &str) -> io::Result<bool> {
    Ok(files::if_present(paths.root.join(name).symlink_metadata())?.is_some_and(|found| found.is_file()))
}

/// Whether an allocation's directory holds its disk.
pub(crate) fn has_disk(paths: &AllocPaths) -> io::Result<bool> {
    Ok(files::is_dir(&paths.shared())? && !has_marker(paths, VACANT)?)
}

/// Records that an allocation's disk is elsewhere. Its directory need not exist yet.
pub(crate) fn mark_vacant(paths: &AllocPaths) -> io::Result<()> {
    create_root(paths)?;
    write_marker(paths, VACANT, b"")
}

/// Records that what a vacant allocation has now is its disk.
pub(crate) fn mark_occupied(paths: &AllocPaths) -> io::Result<()> {
    fs::remove_file(paths.root.join(VACANT))
}

/// Moves the disk of `from`, which has ended, to `to`, which is vacant. After an error both are as they were.
pub(crate) fn move_disk(from: &AllocPaths, to: &AllocPaths, tasks: &[Name]) -> io::Result<()> {
    check_whole(from)?;
    let heir = to.root.file_name().unwrap_or_default();
    let moved = write_marker(from, LEAVING, heir.as_encoded_bytes())
        .and_then(|()| move_parts(from, to, tasks))
        .and_then(|()| sync_layout(to))
        .and_then(|()| mark_occupied(to));
    settle(from, Some(to));
    moved
}

/// Completes or undoes the moves between these directories that a crash has interrupted.
pub(crate) fn settle_moves(dirs: &[(AllocId, AllocPaths)]) {
    for (_, from) in dirs {
        match leaving_for(from) {
            Ok(Some(heir)) => settle(from, dirs.iter().find(|(id, _)| *id == heir).map(|(_, to)| to)),
            Ok(None) => {}
            Err(error) => {
                tracing::warn!(dir = %from.root.display(), %error, "cannot check for an unfinished move");
            }
        }
    }
}

/// Fails if a move of the disk could be neither completed nor undone.
pub(super) fn check_whole(paths: &AllocPaths) -> io::Result<()> {
    let Some(heir) = leaving_for(paths)? else { return Ok(()) };
    Err(io::Error::other(format!("its move to allocation {heir} is unfinished until the agent restarts")))
}

/// Whether any part of an allocation's disk has something in it.
pub(crate) fn has_data(paths: &AllocPaths) -> io::Result<bool> {
    Ok(is_filled(&Root::open(&paths.root)?, SHARED, "data") || !tasks_with_data(paths)?.is_empty())
}

/// Returns the tasks of an allocation that have something in their `local`.
pub(crate) fn tasks_with_data(paths: &AllocPaths) -> io::Result<Vec<Name>> {
    let root = Root::open(&paths.root)?;
    let names = root.names(MAX_ENTRIES)?.into_iter();
    Ok(names.filter(|task| task != SHARED && is_filled(&root, task, "local")).map(Name::from).collect())
}

/// Whether an error from opening a part of a disk means that there is no such directory.
pub(super) fn is_absent(error: &io::Error) -> bool {
    matches!(Errno::from_io_error(error), Some(Errno::NOENT | Errno::NOTDIR | Errno::LOOP))
}

/// A directory that cannot be read counts as filled.
fn is_filled(root: &Root, parent: &str, name: &str) -> bool {
    let entries = root.open_dir(&Path::new(parent).join(name), Links::Refused).and_then(|dir| dir.entries(1));
    entries.map_or_else(|error| !is_absent(&error), |names| !names.is_empty())
}

/// Ends a move. It stands if `to` has been marked as occupied, and is undone otherwise.
fn settle(from: &AllocPaths, to: Option<&AllocPaths>) {
    let leaving = from.root.join(LEAVING);
    let settled = match to {
        Some(to) => files::retry_read(|| has_disk(to)).and_then(|has_arrived| {
            if has_arrived {
                return fs::rename(&leaving, from.root.join(VACANT));
            }
            move_parts(to, from, &tasks_with_data(to)?)?;
            fs::remove_file(&leaving)
        }),
        None => fs::remove_file(leaving),
    };
    if let Err(error) = settled {
        tracing::warn!(dir = %from.root.display(), %error, "cannot finish or undo the move of a sticky disk");
    }
}

fn move_parts(from: &AllocPaths, to: &AllocPaths, tasks: &[Name]) -> io::Result<()> {
    let (old, new) = (Root::open(&from.root)?, Root::open(&to.root)?);
    let locals = tasks.iter().filter(|task| check_task_name(task).is_ok()).map(|task| (&**task, "local"));
    std::iter::once((SHARED, "data"))
        .chain(locals)
        .filter(|(parent, name)| is_filled(&old, parent, name))
        .try_for_each(|(parent, name)| move_part(&old, &new, parent, name))
}

fn move_part(old: &Root, new: &Root, parent: &str, name: &str) -> io::Result<()> {
    let from = old.open_dir(Path::new(parent), Links::Refused)?;
    let to = new.create_dir(Path::new(parent), 0o777)?;
    match renameat(&from, name, &to, name) {
        // If something is there, it is the same data: an agent that was killed since had fetched it.
        Ok(()) | Err(Errno::NOTEMPTY | Errno::EXIST) => {}
        // Only who may write to a directory can give it another parent, and a container may have made this one its own.
        // So the parents trade places, and their other entries go back.
        Err(Errno::ACCESS) => {
            renameat_with(old, parent, new, parent, RenameFlags::EXCHANGE)?;
            exchange_entries(&from, &to, name)?;
        }
        Err(error) => return Err(error.into()),
    }
    // Only for whoever looks at the old allocation.
    let _ = old.create_dir(&Path::new(parent).join(name), 0o777);
    Ok(())
}

/// Exchanges the entries of two directories, except for one name.
fn exchange_entries(one: &Root, other: &Root, except: &str) -> io::Result<()> {
    let names = BTreeSet::from_iter([one.entries(MAX_ENTRIES)?, other.entries(MAX_ENTRIES)?].concat());
    for name in names.iter().filter(|name| *name != except) {
        // Other directories that the container owns have to stay with the disk.
        let _ = renameat_with(one, name, other, name, RenameFlags::EXCHANGE)
            .or_else(|_| renameat_with(one, name, other, name, RenameFlags::NOREPLACE))
            .or_else(|_| renameat_with(other, name, one, name, RenameFlags::NOREPLACE));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::super::{create_alloc, create_task, remove_alloc};
    use super::*;

    #[test]
    fn links_pipes_and_other_text_are_not_taken_for_markers() {
        let dir = tempfile::tempdir().expect("directory");
        let [old, new] = [1, 2].map(|id| AllocPaths::new(dir.path(), AllocId(id)));
        let (outside, text) = (dir.path().join("outside"), AllocId(3).to_string());
        fs::write(&outside, &text).expect("file");
        for (paths, name) in [(&old, LEAVING), (&new, VACANT)] {
            create_alloc(paths).expect("alloc");
            std::os::unix::fs::symlink(&outside, paths.root.join(name)).expect("link");
            assert!(has_disk(paths).expect("readable"));
        }
        mark_vacant(&new).expect("vacant");
        move_disk(&old, &new, &[]).expect("moved");
        assert_eq!(fs::read_to_string(&outside).expect("file"), text);

        rustix::fs::mkfifoat(rustix::fs::CWD, new.root.join(LEAVING), rustix::fs::Mode::RWXU).expect("pipe");
        check_whole(&new).expect("a pipe is ignored");
        write_marker(&new, LEAVING, b"no ID").expect("replaced");
        check_whole(&new).expect("other text is ignored");
    }

    #[test]
    fn data_moves_and_nothing_else_does() {
        let dir = tempfile::tempdir().expect("directory");
        let [old, new] = [1, 2].map(|id| AllocPaths::new(dir.path(), AllocId(id)));
        create_alloc(&old).expect("alloc");
        create_task(&old, "web", None, 1).expect("task");
        for file in ["alloc/data/a", "alloc/logs/b", "web/local/c"] {
            fs::write(old.root.join(file), "x").expect(file);
        }
        create_alloc(&new).expect("alloc");
        mark_vacant(&new).expect("vacant");
        move_disk(&old, &new, &["web".into(), "other".into()]).expect("moved");
        create_task(&new, "web", None, 1).expect("task");
        let there = |file: &str| new.root.join(file).exists();
        assert_eq!(["alloc/data/a", "alloc/logs/b", "web/local/c"].map(there), [true, false, true]);
        assert!(!old.root.join("alloc/data/a").exists() && old.root.join("alloc/data").exists());
        assert!(has_disk(&new).expect("readable") && !has_disk(&old).expect("readable"));
        mark_vacant(&new).expect("vacant");
        move_disk(&old, &new, &["web".into()]).expect("again");
        assert!(there("alloc/data/a") && there("web/local/c"), "it stays where it is");
        for paths in [&old, &new] {
            remove_alloc(paths).expect("removed");
        }
    }

    #[test]
    fn a_disk_that_cannot_be_examined_is_not_sent_as_absent() {
        let dir = tempfile::tempdir().expect("directory");
        let paths = AllocPaths::new(dir.path(), AllocId(1));
        assert!(!has_disk(&paths).expect("absent"));
        // A loop makes `stat` fail, even for root.
        std::os::unix::fs::symlink(&paths.root, &paths.root).expect("link");
        has_disk(&paths).expect_err("unknown");
        check_whole(&paths).expect_err("unknown");
        super::super::pack(&paths, &[], io::sink()).expect_err("no empty archive");
    }
}
