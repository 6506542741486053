//! Usage of a quota by allocations.
//!
//! Limits: every task counts, also those that do not run at the same time; devices count by the name that the job asks
//! for, under every limit that could mean the same device.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{Job, Name, Share, Task, TaskGroup};

/// The memory counted for a task without a memory limit, in MiB: more than any quota allows.
const UNBOUNDED_MB: u64 = 1 << 40;

/// The quota usage of one or more allocations.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct QuotaUse {
    /// CPU in MHz, of tasks without cores of their own.
    pub cpu_mhz: u64,
    /// Cores.
    pub cores: u64,
    /// Memory in MiB, secrets included.
    pub memory_mb: u64,
    /// Memory in MiB that tasks may reach.
    pub memory_max_mb: u64,
    /// Devices, by the name that is asked for.
    pub devices: BTreeMap<Name, Share>,
}

impl QuotaUse {
    /// Returns the usage of one allocation of a group.
    #[must_use]
    pub fn of(group: &TaskGroup) -> Self {
        let mut used = Self::default();
        group.tasks.iter().for_each(|task| used.add_task(task));
        used
    }

    /// Returns the usage of all instances of a job.
    #[must_use]
    pub fn of_job(job: &Job) -> Self {
        let mut used = Self::default();
        for group in job.task_groups.iter() {
            used.add(&Self::of(group).times(u64::try_from(group.count).unwrap_or(0)));
        }
        used
    }

    fn add_task(&mut self, task: &Task) {
        let Some(resources) = &task.resources else { return };
        // Jobs that an earlier release stored may ask for any number.
        let unsigned = |number: i64| u64::try_from(number).unwrap_or(0).min(UNBOUNDED_MB);
        if resources.cores > 0 {
            self.cores += unsigned(resources.cores);
        } else {
            self.cpu_mhz += unsigned(resources.cpu);
        }
        let (memory, secrets) = (unsigned(resources.memory_mb), unsigned(resources.secrets_mb));
        self.memory_mb += memory + secrets;
        self.memory_max_mb += match resources.memory_max_mb {
            max if max < 0 => UNBOUNDED_MB,
            max => unsigned(max).max(memory) + secrets,
        };
        for device in resources.devices.iter().filter(|device| device.count > 0) {
            *self.devices.entry(Name::from(device.name.as_str())).or_default() +=
                device.per_instance().times(device.count.min(u32::MAX.into()));
        }
    }

    /// Adds what others take.
    pub fn add(&mut self, other: &Self) {
        self.cpu_mhz += other.cpu_mhz;
        self.cores += other.cores;
        self.memory_mb += other.memory_mb;
        self.memory_max_mb += other.memory_max_mb;
        for (name, count) in &other.devices {
            *self.devices.entry(Name::clone(name)).or_default() += *count;
        }
    }

    /// Returns the usage of so many that each have this one.
    #[must_use]
    pub fn times(&self, count: u64) -> Self {
        // Far beyond any quota, and low enough to be added up.
        let times = |amount: u64| amount.saturating_mul(count).min(1 << 56);
        Self {
            cpu_mhz: times(self.cpu_mhz),
            cores: times(self.cores),
            memory_mb: times(self.memory_mb),
            memory_max_mb: times(self.memory_max_mb),
            devices: self
                .devices
                .iter()
                .filter(|_| count > 0)
                .map(|(name, share)| (Name::clone(name), share.times(count)))
                .collect(),
        }
    }

    /// Takes away what others gave back.
    pub fn remove(&mut self, other: &Self) {
        self.cpu_mhz = self.cpu_mhz.saturating_sub(other.cpu_mhz);
        self.cores = self.cores.saturating_sub(other.cores);
        self.memory_mb = self.memory_mb.saturating_sub(other.memory_mb);
        self.memory_max_mb = self.memory_max_mb.saturating_sub(other.memory_max_mb);
        for (name, count) in &other.devices {
            let left = self.devices.get(name).map_or(Share::ZERO, |known| known.saturating_sub(*count));
            if left == Share::ZERO {
                self.devices.remove(name);
            } else {
                self.devices.insert(Name::clone(name), left);
            }
        }
    }

    /// Returns what it has of each resource beyond `other`.
    #[must_use]
    pub fn without(&self, other: &Self) -> Self {
        let mut rest = self.clone();
        rest.remove(other);
        rest
    }

    /// Returns the smaller amount of each resource.
    #[must_use]
    pub fn least(&self, other: &Self) -> Self {
        self.without(&self.without(other))
    }

    /// Returns the amount of used devices that could match `name`.
    #[must_use]
    pub fn devices_like(&self, name: &str) -> Share {
        self.devices.iter().filter(|(asked, _)| may_be_same(asked, name)).map(|(_, count)| *count).sum()
    }
}

/// Whether two names of devices may mean the same one: what both say is the same.
fn may_be_same(one: &str, other: &str) -> bool {
    let (one, other) = (parts(one), parts(other));
    one.iter().zip(other).all(|(one, other)| match (one, other) {
        (Some(one), Some(other)) => *one == other,
        _ => true,
    })
}

/// Vendor, type and model, as far as a name has them.
fn parts(name: &str) -> [Option<&str>; 3] {
    let mut parts = name.splitn(3, '/');
    match (parts.next(), parts.next(), parts.next()) {
        (kind, None, _) => [None, kind, None],
        all => [all.0, all.1, all.2],
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{DeviceAsk, Resources};

    fn task(resources: Resources) -> Task {
        Task { resources: Some(resources), ..Task::default() }
    }

    #[test]
    fn cores_replace_cpu_and_memory_is_the_least_of_its_bound() {
        let plain = Resources { cpu: 500, memory_mb: 256, ..Resources::default() };
        let pinned =
            Resources { cpu: 500, cores: 2, memory_mb: 100, memory_max_mb: 300, ..Resources::default() };
        let group = TaskGroup { tasks: vec![task(plain), task(pinned)], ..TaskGroup::default() };
        let expected =
            QuotaUse { cpu_mhz: 500, cores: 2, memory_mb: 356, memory_max_mb: 556, ..QuotaUse::default() };
        assert_eq!(QuotaUse::of(&group), expected);
    }

    #[test]
    fn secrets_count_as_memory() {
        let resources =
            Resources { memory_mb: 90, memory_max_mb: 100, secrets_mb: 80, ..Resources::default() };
        let used = QuotaUse::of(&TaskGroup { tasks: vec![task(resources)], ..TaskGroup::default() });
        assert_eq!((used.memory_mb, used.memory_max_mb), (170, 180));
    }

    #[test]
    fn a_device_counts_under_every_name_that_may_mean_it() {
        let asked = |name: &str| DeviceAsk { name: name.to_owned(), count: 2, ..DeviceAsk::default() };
        let resources =
            Resources { devices: vec![asked("gpu"), asked("nvidia/gpu/h100")], ..Resources::default() };
        let group = TaskGroup { tasks: vec![task(resources)], ..TaskGroup::default() };
        let mut used = QuotaUse::of(&group);
        let counts =
            ["gpu", "nvidia/gpu", "nvidia/gpu/a100", "amd/gpu", "fpga"].map(|name| used.devices_like(name));
        assert_eq!(counts, [4, 4, 2, 2, 0].map(Share::devices));
        used.remove(&QuotaUse::of(&group));
        assert_eq!(used, QuotaUse::default());
    }
}
