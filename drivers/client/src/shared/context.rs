//! Context of an allocation for the setup of its tasks.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use driver::{Driver, TaskId};
use model::{AllocId, Assigned, Job, Name, Task, TaskGroup};

use super::access::Access;
use super::credentials::TaskCredentials;
use crate::alloc_dir::AllocPaths;
use crate::drivers::Drivers;
use crate::state_db::StateDb;

/// An allocation, as its tasks need it.
#[derive(Clone, Debug)]
pub(crate) struct AllocContext {
    /// Its id.
    pub(crate) id: AllocId,
    /// The version of the job that it runs.
    pub(crate) job: Arc<Job>,
    /// Its group.
    pub(crate) group: Name,
    /// Number in its name.
    pub(crate) index: u32,
    /// Ports, cores and devices.
    pub(crate) assigned: Assigned,
    /// The members of its gang, if it is in one.
    pub(crate) roster: Option<Arc<model::Roster>>,
    /// Whether its namespace was isolated when the servers last sent it.
    pub(crate) isolated: bool,
    /// The paths of its files; none on a simulated node.
    pub(crate) paths: Option<AllocPaths>,
    /// Identities and secrets of its tasks.
    pub(crate) credentials: TaskCredentials,
}

impl AllocContext {
    /// Returns the names of the host volumes that its group asks for.
    pub(crate) fn host_volumes(&self) -> impl Iterator<Item = String> {
        let requests = self.task_group().into_iter().flat_map(|group| group.volumes.values());
        let of_host = requests.filter(|request| request.volume_type != model::VolumeType::Csi);
        of_host.map(|request| request.source_of(self.index).into_owned())
    }

    /// Its group in the job.
    pub(crate) fn task_group(&self) -> Option<&TaskGroup> {
        self.job.group(&self.group)
    }

    pub(crate) fn has_sticky_disk(&self) -> bool {
        self.task_group().is_some_and(|group| group.sticky_disk().is_some())
    }

    /// One of its tasks.
    pub(crate) fn task(&self, name: &str) -> Option<&Task> {
        self.task_group()?.task(name)
    }

    /// Returns how long a task waits for other instances before it restarts for a changed template or token.
    pub(crate) fn restart_stagger(&self, task: &str, splay: Duration) -> Duration {
        let (Some(group), Some(task)) = (self.task_group(), self.task(task)) else { return Duration::ZERO };
        lifecycle::task::restart_stagger(group, task, self.index, splay)
    }

    /// Whether its group or one of its tasks has a service of this name.
    pub(crate) fn has_service(&self, name: &str) -> bool {
        self.task_group().is_some_and(|group| {
            let of_tasks = group.tasks.iter().flat_map(|task| &task.services);
            group.services.iter().chain(of_tasks).any(|service| service.name == name)
        })
    }

    /// Returns the driver of a task, if this node has it.
    pub(crate) fn driver(&self, drivers: &Drivers, task: &str) -> Option<Arc<dyn Driver>> {
        drivers.get(&self.task(task)?.driver)
    }

    /// Returns the files that any of its tasks has mounted one by one.
    pub(crate) fn mounted_files(&self, drivers: &Drivers) -> Vec<PathBuf> {
        let tasks = self.task_group().into_iter().flat_map(|group| &group.tasks);
        let of_task = |task: &Task| Some(drivers.get(&task.driver)?.mounted_files(&self.task_id(&task.name)));
        tasks.filter_map(of_task).flatten().collect()
    }

    /// The access of one of its tasks to Vault and Consul.
    pub(crate) fn access(&self, db: &StateDb, task: &str) -> Arc<Access> {
        self.credentials.access(db, self.id, task)
    }

    /// Returns the id by which a driver knows one of its tasks.
    pub(crate) fn task_id(&self, task: &str) -> TaskId {
        TaskId { alloc: self.id.to_string(), task: task.to_owned() }
    }

    /// Whether another allocation is of the same job, group and number: only one of them should run.
    pub(crate) fn is_same_instance(&self, other: &Self) -> bool {
        (self.index, &self.group) == (other.index, &other.group)
            && (&self.job.id, &self.job.namespace) == (&other.job.id, &other.job.namespace)
    }

    /// Its name: job, group and number.
    pub(crate) fn name(&self) -> String {
        format!("{}.{}[{}]", self.job.id, self.group, self.index)
    }
}
