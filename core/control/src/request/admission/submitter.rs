//! The caller who chooses a job's specification, with their rights and limits.

use std::borrow::Cow;

use acl::{Level, Permit};
use model::{Job, JobLimits, JobReport, Task, VolumeRequest, VolumeType};
use state::State;

use crate::request::RequestError;

/// A caller, and the settings of the server that they ask.
#[derive(Debug)]
pub struct Submitter<'a> {
    /// The caller's rights.
    pub permit: Cow<'a, Permit>,
    /// Accessor of the caller's token; empty without one.
    pub accessor: &'a str,
    /// The server's region.
    pub region: &'a str,
    /// The server's limits for jobs.
    pub limits: JobLimits,
}

impl Submitter<'_> {
    /// Validates the job itself. Features that clients do not support are among the warnings.
    #[must_use]
    pub fn validate(&self, state: &State, job: &Job) -> JobReport {
        let scheduler = state.node_pool(&job.node_pool).and_then(|pool| pool.scheduler.as_ref());
        let memory_oversubscription = scheduler
            .and_then(|scheduler| scheduler.memory_oversubscription)
            .unwrap_or(state.config.memory_oversubscription);

        let mut report = job.validate_within(&JobLimits { memory_oversubscription, ..self.limits.clone() });
        report.warnings.extend(job.unsupported().iter().map(ToString::to_string));
        if report.is_valid() {
            report.add_mesh_review(job.review_mesh(Some(&self.limits.integrations)));
        }
        report
    }

    /// Checks the caller's rights for what the job uses outside of its namespace.
    pub(crate) fn check_rights(&self, state: &State, job: &Job) -> Result<(), RequestError> {
        if !self.may_use_storage(job) {
            return Err(RequestError::PermissionDenied);
        }

        let is_shared_cluster = state.namespaces().nth(1).is_some();
        if is_shared_cluster && !self.permit.in_namespace(&job.namespace, "alloc-node-exec") {
            job.task_groups.iter().flat_map(|group| &group.tasks).try_for_each(check_isolated)?;
        }
        Ok(())
    }

    /// Returns whether the caller may mount all of the job's volumes and run its storage plugins.
    fn may_use_storage(&self, job: &Job) -> bool {
        job.task_groups.iter().all(|group| {
            let has_plugin = group.tasks.iter().any(|task| task.csi_plugin.is_some());
            group.volumes.values().all(|volume| self.may_mount(&job.namespace, volume))
                && (!has_plugin || self.permit.in_namespace(&job.namespace, "csi-register-plugin"))
        })
    }

    fn may_mount(&self, namespace: &str, volume: &VolumeRequest) -> bool {
        if volume.volume_type == VolumeType::Host {
            let capability = if volume.read_only { "mount-readonly" } else { "mount-readwrite" };
            self.permit.on_host_volume(&volume.source, capability)
        } else {
            self.permit.in_namespace(namespace, "csi-mount-volume") && self.permit.on_plugin(Level::Read)
        }
    }
}

/// Refuses a task that could reach other tasks' processes or shared memory. For containers, the client's settings decide that.
fn check_isolated(task: &Task) -> Result<(), RequestError> {
    let config = task.config.as_ref().and_then(|config| config.entries());
    let ("exec" | "java", Some(config)) = (task.driver.as_str(), config) else { return Ok(()) };

    for key in ["pid_mode", "ipc_mode"] {
        // Any other value may become "host" when the client interpolates it.
        if config
            .get(key)
            .is_some_and(|mode| !mode.is_null() && !matches!(mode.as_str(), Some("" | "private")))
        {
            return Err(RequestError::HostNamespace { task: task.name.clone(), key });
        }
    }
    Ok(())
}
