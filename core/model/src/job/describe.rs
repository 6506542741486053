//! Derived properties of a job: its key, its kind, a group by name.

use crate::{Job, JobKey, JobKind, NetworkAsk, Scaling, Service, Task, TaskGroup};

/// The status of a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum JobStatus {
    /// Something is still to be placed or evaluated.
    Pending,
    /// Something runs, or it waits for its schedule or a dispatch.
    Running,
    /// Nothing runs and nothing will.
    Dead,
}

impl JobStatus {
    /// The word in the API.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Running => "running",
            Self::Dead => "dead",
        }
    }
}

// With `Eq`, an `Arc` that two snapshots share is equal by its address alone.
impl Eq for Job {}

impl Job {
    /// Returns the key that identifies it.
    #[must_use]
    pub fn key(&self) -> JobKey {
        JobKey::new(self.namespace.as_str(), self.id.as_str())
    }

    /// Whether it has the same key as another.
    #[must_use]
    pub fn is_version_of(&self, other: &Self) -> bool {
        (&self.id, &self.namespace) == (&other.id, &other.namespace)
    }

    /// The scaling policies of its groups and their tasks.
    pub fn scaling_policies(&self) -> impl Iterator<Item = &Scaling> {
        self.task_groups.iter().flat_map(|group| {
            group.scaling.iter().chain(group.tasks.iter().flat_map(|task| &task.scaling_policies))
        })
    }

    /// The same, to be changed.
    pub fn scaling_policies_mut(&mut self) -> impl Iterator<Item = &mut Scaling> {
        self.task_groups.iter_mut().flat_map(|group| {
            let tasks = group.tasks.iter_mut().flat_map(|task| &mut task.scaling_policies);
            group.scaling.iter_mut().chain(tasks)
        })
    }

    /// The scheduler it belongs to; validation refuses other words, so the fallback is never taken in a store.
    #[must_use]
    pub fn kind(&self) -> JobKind {
        self.job_type.known().unwrap_or(JobKind::Service)
    }

    /// The group of that name.
    #[must_use]
    pub fn group(&self, name: &str) -> Option<&TaskGroup> {
        self.group_position(name).map(|at| &self.task_groups[at])
    }

    /// Where the group of that name is among its groups.
    #[must_use]
    pub fn group_position(&self, name: &str) -> Option<usize> {
        self.task_groups.position_of(name, |group| group.name.as_str())
    }

    /// Whether it launches children on a schedule.
    #[must_use]
    pub fn is_periodic(&self) -> bool {
        self.periodic.is_some()
    }

    /// Returns the limit on its dispatched children that run at a time, if there is one.
    #[must_use]
    pub fn max_concurrent(&self) -> Option<usize> {
        usize::try_from(self.parameterized.as_ref()?.max_concurrent?).ok().filter(|limit| *limit > 0)
    }

    /// Whether any of its tasks asks for a share of a device.
    #[must_use]
    pub fn has_device_shares(&self) -> bool {
        self.task_groups.iter().flat_map(TaskGroup::device_asks).any(|device| device.share.is_some())
    }

    /// Whether it is a template for dispatches (and not one of its children).
    #[must_use]
    pub fn is_parameterized(&self) -> bool {
        self.parameterized.is_some() && !self.dispatched
    }

    /// Whether it is only a parent of jobs and has no allocations of its own.
    #[must_use]
    pub fn is_parent(&self) -> bool {
        self.is_periodic() || self.is_parameterized()
    }

    /// Whether nothing of it should run.
    #[must_use]
    pub const fn stopped(&self) -> bool {
        self.stop
    }
}

impl Task {
    /// The image that its `config` names, as that of a container does.
    #[must_use]
    pub fn image(&self) -> Option<&str> {
        self.config.as_ref()?.0.get("image")?.as_str()
    }

    /// The deprecated `network` block in its `resources`.
    #[must_use]
    pub fn own_network(&self) -> Option<&NetworkAsk> {
        self.resources.as_ref()?.networks.first()
    }
}

impl TaskGroup {
    /// Returns the device requests of all its tasks.
    pub fn device_asks(&self) -> impl Iterator<Item = &crate::DeviceAsk> {
        self.tasks.iter().flat_map(|task| &task.resources).flat_map(|resources| &resources.devices)
    }

    /// Returns the sum of the devices that one allocation takes.
    #[must_use]
    pub fn total_devices(&self) -> crate::Share {
        self.device_asks().map(crate::DeviceAsk::total).sum()
    }

    /// Returns the time that it waits for a disconnected client; none means no wait.
    #[must_use]
    pub fn lost_after(&self) -> Option<crate::Nanos> {
        self.disconnect.as_ref()?.lost_after.filter(|span| span.0 > 0)
    }

    /// Returns the time after which a client without servers stops its allocations.
    #[must_use]
    pub fn stop_on_client_after(&self) -> Option<crate::Nanos> {
        self.disconnect.as_ref()?.stop_on_client_after
    }

    /// Returns its `update` block, unless that turns rolling updates off.
    #[must_use]
    pub fn rolling_update(&self) -> Option<&crate::Update> {
        self.update.as_ref().filter(|update| update.max_parallel > 0)
    }

    /// The task of that name.
    #[must_use]
    pub fn task(&self, name: &str) -> Option<&Task> {
        self.tasks.iter().find(|task| task.name == name)
    }

    /// Its network, then those that its tasks have for themselves, each with its task.
    pub fn all_networks(&self) -> impl Iterator<Item = (Option<&Task>, &NetworkAsk)> {
        let own = self.tasks.iter().filter_map(|task| Some((Some(task), task.own_network()?)));
        self.networks.first().map(|network| (None, network)).into_iter().chain(own)
    }

    /// Whether it is a gateway of the mesh, which brings the only task of such a group itself.
    #[must_use]
    pub fn is_gateway(&self) -> bool {
        let gateway = |service: &Service| service.connect.as_ref().is_some_and(|one| one.gateway.is_some());
        self.services.iter().any(gateway)
    }
}
