//! A group below every v1 controller that this crate uses.
//!
//! The `cpuset` hierarchy is entered only when cores are pinned: every other task would pay for copying its masks. So is
//! that of `devices` only when some are forbidden. Beside a unified hierarchy, which counts CPU time, `cpuacct` is left out.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::super::{CgroupError, Controller, Events, GroupName, Hierarchies, Limits, Stats, kill, tree};
use super::{limits, stats};

/// One group in the v1 hierarchies.
#[derive(Clone, Debug)]
pub struct Group {
    name: String,
    dirs: Vec<(Controller, PathBuf)>,
}

impl Group {
    /// Creates the group's directories and sets its limits.
    ///
    /// # Errors
    /// [`CgroupError::Unsupported`] when a directory may not be made; what was made is removed again.
    pub fn create(hierarchies: &Hierarchies, name: &GroupName, limits: &Limits) -> Result<Self, CgroupError> {
        let wanted = |controller| match controller {
            Controller::Cpuset => limits.cpuset.is_some(),
            Controller::Devices => limits.devices.is_some(),
            Controller::Cpuacct => hierarchies.unified.is_none(),
            Controller::Cpu | Controller::Memory | Controller::Pids => true,
        };
        let mut group = Self { name: name.as_str().to_owned(), dirs: Vec::new() };
        let made = hierarchies.v1.iter().filter(|(controller, _)| wanted(*controller)).try_for_each(
            |(controller, root)| {
                group.dirs.push((*controller, tree::create(root, name.as_str())?));
                match controller {
                    Controller::Cpuset => limits::inherit_cpuset(root, name.as_str()),
                    Controller::Cpu
                    | Controller::Cpuacct
                    | Controller::Memory
                    | Controller::Pids
                    | Controller::Devices => Ok(()),
                }
            },
        );
        if let Err(error) = made.and_then(|()| group.apply(limits)) {
            let _ = group.remove();
            return Err(error);
        }
        Ok(group)
    }

    /// Returns the group with the directories that exist, without creating any.
    #[must_use]
    pub fn open(hierarchies: &Hierarchies, name: &GroupName) -> Self {
        let dirs = hierarchies
            .v1
            .iter()
            .map(|(controller, root)| (*controller, root.join(name.as_str())))
            .filter(|(_, dir)| dir.is_dir())
            .collect();
        Self { name: name.as_str().to_owned(), dirs }
    }

    /// Moves its processes into the hierarchy of cores, which a task only joins once it is confined.
    pub(in crate::cgroup) fn join_cpuset(&mut self, root: &Path) -> Result<(), CgroupError> {
        let others = self.dirs.iter().find(|(controller, _)| *controller != Controller::Cpuset);
        let pids = others.map(|(_, dir)| tree::pids(dir)).unwrap_or_default();
        if pids.is_empty() {
            return Ok(());
        }

        let dir = tree::create(root, &self.name)?;
        limits::inherit_cpuset(root, &self.name)?;
        let joined = tree::pids(&dir);
        for pid in pids.iter().filter(|pid| joined.binary_search(pid).is_err()) {
            // It may have ended since.
            let _ = tree::write(&dir, "cgroup.procs", &pid.to_string());
        }
        self.dirs.push((Controller::Cpuset, dir));
        Ok(())
    }

    /// Sets limits; those that are absent stay as they are.
    ///
    /// # Errors
    /// The first file that refuses its value.
    pub fn apply(&self, limits: &Limits) -> Result<(), CgroupError> {
        limits::apply(|controller| self.dir(controller), limits)
    }

    /// Returns one open file per hierarchy; a process of one thread joins by writing `0` to each.
    ///
    /// # Errors
    /// A file that cannot be opened.
    pub fn join_files(&self) -> Result<Vec<File>, CgroupError> {
        let mut dirs: Vec<&PathBuf> = self.dirs.iter().map(|(_, dir)| dir).collect();
        dirs.sort();
        dirs.dedup();
        // Not `cgroup.procs`: to move a whole process the kernel stops every fork and exit of the host.
        dirs.into_iter().map(|dir| tree::join_file(dir, "tasks")).collect()
    }

    /// Returns the processes of the group and of those below it.
    #[must_use]
    pub fn pids(&self) -> Vec<i32> {
        self.dirs.first().map(|(_, dir)| tree::pids(dir)).unwrap_or_default()
    }

    /// Returns what the group has used.
    #[must_use]
    pub fn stats(&self) -> Stats {
        stats::read(|controller| self.dir(controller))
    }

    /// Returns the bytes of the group's shared memory and tmpfs files.
    #[must_use]
    pub fn shared_memory(&self) -> u64 {
        self.dir(Controller::Memory).map_or(0, stats::shared_memory)
    }

    /// Returns what happened in the group.
    #[must_use]
    pub fn events(&self) -> Events {
        stats::events(|controller| self.dir(controller))
    }

    /// Kills every process and waits until none is left, in each hierarchy.
    ///
    /// # Errors
    /// [`CgroupError::StillPopulated`] after `deadline`.
    pub fn kill(&self, deadline: Duration) -> Result<(), CgroupError> {
        self.dirs.iter().try_for_each(|(_, dir)| kill::kill_all(&self.name, dir, deadline))
    }

    /// Removes the group's directories; those that are gone are fine.
    ///
    /// # Errors
    /// A directory that is still in use.
    pub fn remove(&self) -> Result<(), CgroupError> {
        self.dirs.iter().try_for_each(|(_, dir)| tree::remove(dir))
    }

    fn dir(&self, controller: Controller) -> Option<&Path> {
        self.dirs.iter().find(|(known, _)| *known == controller).map(|(_, dir)| dir.as_path())
    }
}
