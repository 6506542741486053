//! Removing what a killed agent left: executors with their tasks, containers, cgroups, mounts, directories.
//!
//! Only below the roots that the caller names. Blocks: killing may take seconds.

use std::path::PathBuf;
use std::time::Duration;
use std::{fs, io};

use sandbox::cgroup::{GroupName, Hierarchies};
use sandbox::mount_table::remove_tree;

use crate::Config;
use crate::alloc_dir::{AllocPaths, remove_alloc};
use crate::config::driver_table::{DRIVERS, executors_dir, external_dir};
use crate::network::remove_leftovers;

/// The time to wait for the killed processes in cgroups to exit.
const KILL: Duration = Duration::from_secs(10);

/// The directories, cgroup parent and bridge that an agent used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Roots {
    /// Its state; everything in it is removed but the lock.
    pub state_dir: PathBuf,
    /// Directories of allocations; every one in it is removed.
    pub alloc_dir: PathBuf,
    /// Cgroup of its tasks; removed with all below it.
    pub cgroup_parent: Option<String>,
    /// Bridge of its networks; removed with its rules.
    pub bridge: Option<String>,
}

impl Roots {
    /// Returns the roots of a client with this configuration.
    pub(crate) fn of(config: &Config) -> Self {
        Self {
            state_dir: config.state_dir.clone(),
            alloc_dir: config.alloc_dir.clone(),
            cgroup_parent: config.cgroup_parent.clone(),
            bridge: Some(config.network.bridge.clone()),
        }
    }
}

/// Ends and removes everything below `roots`. Returns what could not be removed, as text for people.
///
/// The agent that used them must be gone: its lock on the state directory free.
#[must_use]
pub fn sweep_leftovers(roots: &Roots) -> Vec<String> {
    let mut left = Vec::new();
    match executor::link::sweep(&executors_dir(&roots.state_dir), |_| false) {
        Ok(report) => {
            left.extend(report.failed.into_iter().map(|(name, error)| format!("task {name}: {error}")))
        }
        Err(error) => left.push(format!("{}: {error}", roots.state_dir.display())),
    }
    left.extend(DRIVERS.iter().flat_map(|row| (row.remove_leftovers)(&roots.state_dir)));
    plugin::remove_leftovers(&external_dir(&roots.state_dir));
    let usage = crate::usage::UsageFiles::in_state_dir(&roots.state_dir);
    let error = std::fs::remove_dir_all(usage.path()).err().filter(|_| usage.path().exists());
    left.extend(error.map(|error| format!("{}: {error}", usage.path().display())));
    if let Some(parent) = &roots.cgroup_parent {
        sweep_cgroups(parent, &mut left);
    }
    left.extend(remove_leftovers(&roots.state_dir, roots.bridge.as_deref()));
    left.extend(
        crate::csi::unmount_leftovers(&roots.state_dir).err().map(|error| format!("CSI volumes: {error}")),
    );
    for_each(&roots.alloc_dir, &mut left, |path| remove_alloc(&AllocPaths { root: path }));
    for_each(&roots.state_dir, &mut left, |path| {
        if path.ends_with("lock") {
            return Ok(());
        }
        if path.is_dir() { remove_tree(&path) } else { fs::remove_file(path) }
    });
    left
}

/// Removes the cgroup of an agent's tasks when nothing is in it any more.
pub(crate) fn remove_empty_cgroup(parent: &str) {
    let (Ok(hierarchies), Ok(name)) = (Hierarchies::detect(), GroupName::new(parent)) else { return };
    // Every child is kept, so that nothing but an empty parent goes.
    let _ = sandbox::cgroup::sweep(&hierarchies, &name, |_| true, Duration::ZERO);
}

fn sweep_cgroups(parent: &str, left: &mut Vec<String>) {
    let Ok(hierarchies) = Hierarchies::detect() else { return };
    match GroupName::new(parent) {
        Ok(name) => {
            let report = sandbox::cgroup::sweep(&hierarchies, &name, |_| false, KILL);
            left.extend(report.failed.into_iter().map(|(name, error)| format!("cgroup {name}: {error}")));
        }
        Err(error) => left.push(error.to_string()),
    }
}

fn for_each(dir: &PathBuf, left: &mut Vec<String>, remove: impl Fn(PathBuf) -> io::Result<()>) {
    let entries = match fs::read_dir(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return,
        Err(error) => return left.push(format!("{}: {error}", dir.display())),
        Ok(entries) => entries,
    };
    for entry in entries.flatten() {
        if let Err(error) = remove(entry.path()) {
            left.push(format!("{}: {error}", entry.path().display()));
        }
    }
}
