//! Adoption of jobs that clients still run for a cluster which is lost.
//!
//! Limits: services and system jobs only. Nobody knows which instances of a batch job have finished, so they would run twice.

use std::collections::BTreeMap;

use model::link::AllocPush;
use model::{EvalId, EvalTrigger, Job, JobKey, NodeId, TaskGroup, Timestamp};
use state::apply::{AdoptedAlloc, AdoptedVersion, JobAdoption};
use state::{ApplyError, Command, State};

use super::job::eval_of;
use super::{Operation, RequestError, Submitter, admit};

/// The reason for refusing to adopt a job.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AdoptError {
    /// It is a batch job.
    #[error("batch work is left to finish: instances that have ended would run again")]
    Batch,
    /// It uses a CSI volume that this cluster does not know.
    #[error("its volume {0:?} is not registered")]
    NoVolume(String),
    /// It could not be registered either.
    #[error(transparent)]
    Request(#[from] RequestError),
    /// It does not go with what is here.
    #[error(transparent)]
    Conflict(#[from] ApplyError),
}

/// A job of another cluster, put together from what clients say.
#[derive(Debug, Clone, Default)]
pub struct ForeignJob {
    /// By the index at which that cluster created the job, and its version there.
    versions: BTreeMap<(u64, u64), AdoptedVersion>,
}

impl ForeignJob {
    /// Sorts the foreign allocations of one node into their jobs.
    pub fn collect(jobs: &mut BTreeMap<JobKey, Self>, node: NodeId, report: AllocPush) {
        for alloc in report.allocs {
            let Some(job) = report.jobs.get(alloc.job as usize) else { continue };
            let version = jobs.entry(job.key()).or_default().versions.entry((job.create_index, job.version));
            let version =
                version.or_insert_with(|| AdoptedVersion { job: Job::clone(job), allocs: Vec::new() });
            let (id, group, index, assigned) = (alloc.id, alloc.group, alloc.index, alloc.assigned);
            version.allocs.push(AdoptedAlloc { id, node, group, index, assigned });
        }
    }

    /// Returns the number of its running allocations.
    #[must_use]
    pub fn allocs(&self) -> usize {
        self.versions.values().map(|version| version.allocs.len()).sum()
    }

    /// The command that makes it this cluster's.
    ///
    /// # Errors
    /// What stands in the way.
    pub fn adopt(
        self,
        state: &State,
        now: Timestamp,
        submitter: &Submitter<'_>,
        eval: EvalId,
    ) -> Result<Command, AdoptError> {
        let mut versions: Vec<AdoptedVersion> = self.versions.into_values().collect();
        for version in &mut versions {
            if version.job.kind().is_batch() {
                return Err(AdoptError::Batch);
            }
            version.job = admit(state, version.job.clone(), Operation::Adopt(submitter))?.into_job();
            check_volumes(state, version)?;
        }
        let newest = versions.last().ok_or(RequestError::NoJobId)?;
        let adoption =
            JobAdoption { eval: eval_of(now, eval, &newest.job, EvalTrigger::JobRegister), versions };
        state.check_adoption(&adoption)?;
        Ok(Command::AdoptJob(Box::new(adoption)))
    }
}

/// Claims follow from allocations, so the volumes have to be known before these are.
fn check_volumes(state: &State, AdoptedVersion { job, allocs }: &AdoptedVersion) -> Result<(), AdoptError> {
    for alloc in allocs {
        let group = job.group(&alloc.group);
        for request in group.into_iter().flat_map(TaskGroup::csi_volumes) {
            let id = request.source_of(alloc.index);
            if state.csi().volume(&job.namespace, &id).is_none() {
                return Err(AdoptError::NoVolume(id.into_owned()));
            }
        }
    }
    Ok(())
}
