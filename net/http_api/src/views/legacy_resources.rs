//! The older forms in which the API repeats an allocation's resources.

use std::collections::BTreeMap;

use model::{Alloc, Task};
use schemars::JsonSchema;
use serde::Serialize;

use super::alloc_resources::{Network, disk_mb, group_network, memory_max_of, task_network, tasks};
use super::non_empty;

#[derive(Default, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(super) struct LegacyResources {
    #[serde(rename = "CPU")]
    cpu: i64,
    cores: i64,
    devices: (),
    #[serde(rename = "DiskMB")]
    disk_mb: i64,
    #[serde(rename = "IOPS")]
    iops: i64,
    #[serde(rename = "MemoryMB")]
    memory_mb: i64,
    #[serde(rename = "MemoryMaxMB")]
    memory_max_mb: i64,
    #[serde(rename = "NUMA")]
    numa: (),
    networks: Option<Vec<Network>>,
    #[serde(rename = "SecretsMB")]
    secrets_mb: i64,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
pub(super) struct TotalResources(LegacyResources);

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
pub(super) struct SharedResources(LegacyResources);

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
pub(super) struct TaskResources<'a>(BTreeMap<&'a str, LegacyResources>);

impl LegacyResources {
    pub(super) fn of_cpu_and_memory(cpu: i64, memory_mb: i64) -> Self {
        Self { cpu, memory_mb, ..Self::default() }
    }

    fn of_task(alloc: &Alloc, task: &Task) -> Self {
        let wanted = task.resources.clone().unwrap_or_default();
        Self {
            memory_max_mb: memory_max_of(alloc, &wanted),
            networks: non_empty(task_network(alloc, task)),
            ..Self::of_cpu_and_memory(wanted.cpu, wanted.memory_mb)
        }
    }
}

impl From<&Alloc> for TotalResources {
    fn from(alloc: &Alloc) -> Self {
        let networks = tasks(alloc).filter_map(|task| task_network(alloc, task)).chain(group_network(alloc));
        let mut total = LegacyResources {
            disk_mb: disk_mb(alloc),
            networks: non_empty(networks),
            ..LegacyResources::default()
        };
        for task in tasks(alloc).map(|task| LegacyResources::of_task(alloc, task)) {
            total.cpu += task.cpu;
            total.memory_mb += task.memory_mb;
            total.memory_max_mb += if task.memory_max_mb > 0 { task.memory_max_mb } else { task.memory_mb };
        }
        Self(total)
    }
}

impl From<&Alloc> for SharedResources {
    fn from(alloc: &Alloc) -> Self {
        Self(LegacyResources {
            disk_mb: disk_mb(alloc),
            networks: non_empty(group_network(alloc)),
            ..LegacyResources::default()
        })
    }
}

impl<'a> From<&'a Alloc> for TaskResources<'a> {
    fn from(alloc: &'a Alloc) -> Self {
        Self(tasks(alloc).map(|task| (task.name.as_str(), LegacyResources::of_task(alloc, task))).collect())
    }
}
