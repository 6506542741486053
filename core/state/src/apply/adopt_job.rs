//! Adopting a job: allocations that clients still run for a lost cluster become this one's, under the ids that they have.
//!
//! Limits: no plan is verified, since nothing new is started. Nodes count the room of such allocations as reserved until
//! they hear of the adoption.

use model::{
    AllocId, Assigned, DeploymentId, Eval, Job, JobKey, Name, NodeId, PassMetrics, Placement, PlacementRun,
    Plan,
};
use serde::{Deserialize, Serialize};

use super::{ApplyError, is_same_specification};
use crate::State;
use crate::txn::Txn;

/// A job of another cluster with the allocations that run of it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct JobAdoption {
    /// The versions that run, oldest first.
    pub versions: Vec<AdoptedVersion>,
    /// The evaluation that places what is missing and updates what is old.
    pub eval: Eval,
}

/// One version of an adopted job.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AdoptedVersion {
    /// The job.
    pub job: Job,
    /// Its allocations.
    pub allocs: Vec<AdoptedAlloc>,
}

/// An allocation as its client has it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AdoptedAlloc {
    /// Its id.
    pub id: AllocId,
    /// Its node.
    pub node: NodeId,
    /// Its group.
    pub group: Name,
    /// Number in its name.
    pub index: u32,
    /// Ports, cores and devices.
    pub assigned: Assigned,
}

impl State {
    /// Checks that an adoption can be carried out. A job that is here already only gains allocations of its own versions.
    ///
    /// # Errors
    /// Its namespace or a node is missing, or the job is here as something else.
    pub fn check_adoption(&self, adoption: &JobAdoption) -> Result<(), ApplyError> {
        let key = &adoption.eval.job;
        if self.namespace(&key.namespace).is_none() {
            return Err(ApplyError::NamespaceNotFound(Name::clone(&key.namespace)));
        }
        let refused = |reason| Err(ApplyError::NotAdoptable(reason));
        if self.job(key).is_some_and(|known| known.stop) {
            return refused("a job of this name was stopped here");
        }
        for AdoptedVersion { job, allocs } in &adoption.versions {
            if job.key() != *key || allocs.iter().any(|alloc| job.group(&alloc.group).is_none()) {
                return refused("its allocations are those of another job");
            }
            if self.job(key).is_some() && self.version_like(key, job).is_none() {
                return refused("a different job of this name is registered here");
            }
            if let Some(alloc) = allocs.iter().find(|alloc| self.node(alloc.node).is_none()) {
                return Err(ApplyError::NodeNotFound(alloc.node));
            }
        }
        Ok(())
    }

    /// The newest kept version with the specification of `job`.
    fn version_like(&self, key: &JobKey, job: &Job) -> Option<u64> {
        self.job_versions(key)
            .rev()
            .find(|known| is_same_specification(job, known))
            .map(|known| known.version)
    }
}

impl Txn<'_> {
    pub(super) fn adopt_job(&mut self, adoption: &JobAdoption) -> Result<(), ApplyError> {
        self.state.check_adoption(adoption)?;
        let key = &adoption.eval.job;
        let is_new = self.state.job(key).is_none();
        for AdoptedVersion { job, allocs } in &adoption.versions {
            let known = self.state.version_like(key, job).filter(|_| !is_new);
            let version = known.unwrap_or_else(|| self.store_version(key, job.clone()).version);
            let mut plan = Plan::new(&adoption.eval, self.index());
            plan.placements = allocs.iter().map(|alloc| alloc.placed(version)).collect();
            if self.state.job(key).is_some_and(|current| current.version == version) {
                let running: Vec<Name> = allocs.iter().map(|alloc| Name::clone(&alloc.group)).collect();
                self.release_groups(key, &running);
            }
            self.place(&plan);
        }
        if let Some(job) = self.state.job(key) {
            let eval = Eval { job_modify_index: job.job_modify_index, ..adoption.eval.clone() };
            self.store_eval(eval);
            self.touch(key);
        }
        Ok(())
    }
}

impl AdoptedAlloc {
    fn placed(&self, job_version: u64) -> PlacementRun {
        let placement = Placement {
            id: self.id,
            index: self.index,
            node: self.node,
            assigned: self.assigned.clone(),
            canary: false,
            rare: None,
            scores: Vec::new(),
            runners_up: Vec::new(),
        };
        PlacementRun {
            job_version,
            group: Name::clone(&self.group),
            deployment: DeploymentId::NONE,
            pass: PassMetrics::default(),
            placements: vec![placement],
        }
    }
}
