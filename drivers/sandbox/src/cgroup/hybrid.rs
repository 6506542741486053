//! Hybrid hosts: v1 groups for the limits, a parallel group in the unified hierarchy for the life cycle.
//!
//! Only the unified hierarchy has `cgroup.kill`; it works there even with no controller attached. It counts CPU
//! time as well, which saves a group where `cpuacct` is a hierarchy of its own.

use std::fs::File;
use std::time::Duration;

use super::{CgroupError, Events, GroupName, Hierarchies, Limits, Stats, v1, v2};

/// One group in the v1 hierarchies and in the unified one.
#[derive(Clone, Debug)]
pub(super) struct Group {
    limits: v1::Group,
    life: v2::Group,
}

impl Group {
    pub(super) fn create(
        hierarchies: &Hierarchies,
        name: &GroupName,
        limits: &Limits,
    ) -> Result<Self, CgroupError> {
        let life = v2::Group::create(hierarchies, name, &Limits::default())?;
        match v1::Group::create(hierarchies, name, limits) {
            Ok(limits) => Ok(Self { limits, life }),
            Err(error) => {
                let _ = life.remove();
                Err(error)
            }
        }
    }

    pub(super) fn open(hierarchies: &Hierarchies, name: &GroupName) -> Result<Self, CgroupError> {
        Ok(Self { limits: v1::Group::open(hierarchies, name), life: v2::Group::open(hierarchies, name)? })
    }

    pub(super) fn join_files(&self) -> Result<Vec<File>, CgroupError> {
        let mut files = self.life.join_files()?;
        files.extend(self.limits.join_files()?);
        Ok(files)
    }

    pub(super) fn pids(&self) -> Vec<i32> {
        let mut pids = self.life.pids();
        pids.extend(self.limits.pids());
        pids.sort_unstable();
        pids.dedup();
        pids
    }

    pub(super) fn stats(&self) -> Stats {
        let Stats { cpu_ns, cpu_user_ns, cpu_system_ns, .. } = self.life.stats();
        Stats { cpu_ns, cpu_user_ns, cpu_system_ns, ..self.limits.stats() }
    }

    pub(super) fn shared_memory(&self) -> u64 {
        self.limits.shared_memory()
    }

    pub(super) fn events(&self) -> Events {
        self.limits.events()
    }

    /// Kills by the unified group first, then whatever only the v1 groups know (a task may have moved itself).
    pub(super) fn kill(&self, deadline: Duration) -> Result<(), CgroupError> {
        self.life.kill(deadline)?;
        self.limits.kill(deadline)
    }

    pub(super) fn remove(&self) -> Result<(), CgroupError> {
        self.limits.remove()?;
        self.life.remove()
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn cpu_time_is_counted_without_a_group_of_its_own() {
        let dir = tempfile::tempdir().expect("directory");
        let root = dir.path().display();
        let mounts = format!(
            "1 2 0:1 / {root}/unified rw - cgroup2 cgroup2 rw\n\
             2 2 0:2 / {root}/cpuacct rw - cgroup cgroup rw,cpuacct\n\
             3 2 0:3 / {root}/pids rw - cgroup cgroup rw,pids\n"
        );
        let hierarchies = Hierarchies::from_mountinfo(&mounts).expect("hierarchies");
        let name = GroupName::new("nomad-test").expect("name");
        let group = Group::create(&hierarchies, &name, &Limits::default()).expect("group");
        assert!(!dir.path().join("cpuacct").exists());
        let put = |path: &str, text: &str| fs::write(dir.path().join(path), text).expect("file");
        put("unified/nomad-test/cpu.stat", "usage_usec 12\nuser_usec 8\nsystem_usec 4\n");
        put("pids/nomad-test/pids.current", "3\n");
        let Stats { cpu_ns, cpu_user_ns, cpu_system_ns, pids, .. } = group.stats();
        assert_eq!((cpu_ns, cpu_user_ns, cpu_system_ns, pids), (12_000, 8_000, 4_000, 3));
    }
}
