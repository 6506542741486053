//! Layout of an allocation's directory.

use std::path::{Path, PathBuf};
use std::{fs, io};

use driver::TaskDirs;
use model::AllocId;

/// Name of the directory that the tasks share.
pub(super) const SHARED: &str = "alloc";

/// Paths of one allocation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct AllocPaths {
    /// Its directory.
    pub root: PathBuf,
}

/// A task's name that cannot be the name of its directory.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("task name {0:?} is not a valid directory name")]
pub(crate) struct BadTaskName(pub String);

impl AllocPaths {
    /// The paths of `alloc` below the client's directory.
    pub(crate) fn new(alloc_dir: &Path, alloc: AllocId) -> Self {
        Self { root: alloc_dir.join(alloc.to_string()) }
    }

    /// Lists the allocations that have a directory in `alloc_dir`, which need not exist. Blocks.
    pub(crate) fn all_in(alloc_dir: &Path) -> io::Result<Vec<(AllocId, Self)>> {
        let entries = match fs::read_dir(alloc_dir) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            entries => entries?.collect::<io::Result<Vec<_>>>()?,
        };
        let ids = entries.iter().filter_map(|entry| entry.file_name().to_str()?.parse::<AllocId>().ok());
        Ok(ids.map(|id| (id, Self::new(alloc_dir, id))).collect())
    }

    /// The directory that the tasks share.
    pub(crate) fn shared(&self) -> PathBuf {
        self.root.join(SHARED)
    }

    /// The directory of the logs.
    pub(crate) fn logs(&self) -> PathBuf {
        self.root.join("alloc/logs")
    }

    /// Returns the directory in which artifacts are staged. It lies beside the allocation's, which is closed to the user
    /// who downloads.
    pub(crate) fn downloads(&self) -> PathBuf {
        let id = self.root.file_name().unwrap_or_default();
        self.root.with_file_name(format!(".{}.downloads", id.display()))
    }

    /// Returns the paths at which data from another node is staged until it is complete. No task runs yet, so nobody sees it.
    pub(crate) fn moved(&self) -> Self {
        Self { root: self.root.join("alloc/.moved") }
    }

    /// The directories of a task whose name was [checked](check_task_name).
    pub(crate) fn task(&self, task: &str) -> TaskDirs {
        let own = self.root.join(task);
        TaskDirs {
            alloc: self.root.clone(),
            shared: self.shared(),
            local: own.join("local"),
            secrets: self.root.join(secrets_of(task)),
            task: own,
        }
    }
}

/// Returns a task's `secrets`, relative to its allocation's directory.
pub(crate) fn secrets_of(task: &str) -> PathBuf {
    Path::new(task).join("secrets")
}

/// Checks that a task's name names one directory, and not the shared one.
pub(crate) fn check_task_name(task: &str) -> Result<(), BadTaskName> {
    let plain = !task.is_empty() && !task.contains(['/', '\0']) && task.len() <= 255;
    if plain && !matches!(task, "." | ".." | SHARED) { Ok(()) } else { Err(BadTaskName(task.to_owned())) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_names_of_one_directory_are_task_names() {
        for good in ["web", "web 1", "...", "ünïcode"] {
            assert_eq!(check_task_name(good), Ok(()));
        }
        for bad in ["", ".", "..", "a/b", "../x", "/etc", "alloc", "a\0b", &"x".repeat(256)] {
            assert!(check_task_name(bad).is_err(), "{bad:?}");
        }
    }
}
