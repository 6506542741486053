//! The ephemeral disk, which passes from an allocation to the one that replaces it. Blocks.
//!
//! An allocation is *vacant* before the disk has reached it, and after it has passed it on. A file in its directory says
//! so, which tells an empty disk from one that is elsewhere, also after a crash.

use std::path::Path;
use std::{fs, io};

use model::Name;
use rustix::fs::renameat;
use rustix::io::Errno;
use sandbox::beneath::{Links, Root};

use super::create::create_root;
use super::layout::{AllocPaths, SHARED, check_task_name};

const VACANT: &str = ".vacant";
/// Entries of an allocation's directory that are searched for data.
const MAX_TASKS: usize = 1_024;

/// Whether an allocation's directory holds its disk.
pub(crate) fn has_disk(paths: &AllocPaths) -> bool {
    paths.shared().is_dir() && !paths.root.join(VACANT).is_file()
}

/// Records that an allocation's disk is elsewhere. Its directory need not exist yet.
pub(crate) fn mark_vacant(paths: &AllocPaths) -> io::Result<()> {
    create_root(paths)?;
    fs::write(paths.root.join(VACANT), "")
}

/// Records that what a vacant allocation has now is its disk.
pub(crate) fn mark_occupied(paths: &AllocPaths) -> io::Result<()> {
    fs::remove_file(paths.root.join(VACANT))
}

/// Moves the shared data and each task's `local` of `from`, which has ended, to `to`, whose shared directories exist.
/// What the old one does not have is left as it is.
pub(crate) fn take_data(from: &AllocPaths, to: &AllocPaths, tasks: &[Name]) -> io::Result<()> {
    let old = match Root::open(&from.root) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        old => old?,
    };
    let new = Root::open(&to.root)?;
    take(&old, &new, SHARED, "data")?;
    for task in tasks.iter().filter(|task| check_task_name(task).is_ok()) {
        new.create_dir(&Path::new(&**task).join("local"), 0o777)?;
        take(&old, &new, task, "local")?;
    }
    Ok(())
}

/// Returns the tasks of an allocation that have something in their `local`, as far as that can be read.
pub(crate) fn tasks_with_data(paths: &AllocPaths) -> Vec<Name> {
    let Ok(root) = Root::open(&paths.root) else { return Vec::new() };
    let has_data = |task: &String| {
        let local = root.open_dir(&Path::new(task).join("local"), Links::Refused);
        task != SHARED && local.and_then(|local| local.entries(1)).is_ok_and(|names| !names.is_empty())
    };
    root.names(MAX_TASKS).unwrap_or_default().into_iter().filter(has_data).map(Name::from).collect()
}

/// Moves a directory to the place of an empty one. Where something is already, that was taken before: by an agent that was
/// killed since.
fn take(old: &Root, new: &Root, parent: &str, name: &str) -> io::Result<()> {
    let from = match old.open_dir(Path::new(parent), Links::Refused) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        from => from?,
    };
    let to = new.open_dir(Path::new(parent), Links::Refused)?;
    match renameat(&from, name, &to, name) {
        // The old allocation can still be looked at.
        Ok(()) => old.create_dir(&Path::new(parent).join(name), 0o777).map(|_| ()),
        Err(Errno::NOENT | Errno::NOTEMPTY | Errno::EXIST) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::super::{create_alloc, create_task, remove_alloc};
    use super::*;

    #[test]
    fn data_moves_and_nothing_else_does() {
        let dir = tempfile::tempdir().expect("directory");
        let [old, new] = [1, 2].map(|id| AllocPaths::new(dir.path(), model::AllocId(id)));
        create_alloc(&old).expect("alloc");
        create_task(&old, "web", None, 1).expect("task");
        for file in ["alloc/data/a", "alloc/logs/b", "web/local/c"] {
            fs::write(old.root.join(file), "x").expect(file);
        }
        create_alloc(&new).expect("alloc");
        take_data(&old, &new, &["web".into(), "other".into()]).expect("moved");
        create_task(&new, "web", None, 1).expect("task");
        let there = |file: &str| new.root.join(file).exists();
        assert_eq!(["alloc/data/a", "alloc/logs/b", "web/local/c"].map(there), [true, false, true]);
        assert!(!old.root.join("alloc/data/a").exists() && old.root.join("alloc/data").exists());
        take_data(&old, &new, &["web".into()]).expect("again");
        assert!(there("alloc/data/a") && there("web/local/c"), "it stays where it is");
        for paths in [&old, &new] {
            remove_alloc(paths).expect("removed");
        }
        take_data(&old, &new, &[]).expect("an old one that is gone is fine");
    }
}
