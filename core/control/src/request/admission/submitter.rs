//! The caller who chooses a job's specification, with their rights and limits.

use std::borrow::Cow;

use acl::{Level, Permit};
use model::{Job, JobLimits, JobReport, VolumeRequest};
use state::State;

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
        report
    }

    /// Returns whether the caller may mount all of the job's volumes and run its storage plugins.
    pub(crate) fn may_use_storage(&self, job: &Job) -> bool {
        job.task_groups.iter().all(|group| {
            let has_plugin = group.tasks.iter().any(|task| task.csi_plugin.is_some());
            group.volumes.values().all(|volume| self.may_mount(&job.namespace, volume))
                && (!has_plugin || self.permit.in_namespace(&job.namespace, "csi-register-plugin"))
        })
    }

    fn may_mount(&self, namespace: &str, volume: &VolumeRequest) -> bool {
        if volume.volume_type == "host" {
            let capability = if volume.read_only { "mount-readonly" } else { "mount-readwrite" };
            self.permit.on_host_volume(&volume.source, capability)
        } else {
            self.permit.in_namespace(namespace, "csi-mount-volume") && self.permit.on_plugin(Level::Read)
        }
    }
}
