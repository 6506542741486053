//! Registering a job: a new version if its specification changed, and its evaluation, if it comes with one, even if nothing changed.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{Job, JobKey, JobStatus, JobSubmission, Scaling};

use super::{ApplyError, Change, JobRegistration, Reply};
use crate::tables::parent_of;
use crate::txn::Txn;

impl Txn<'_> {
    /// Registers each of many jobs, or says why not.
    pub(super) fn register_jobs(&mut self, registrations: &[JobRegistration]) -> Reply {
        Reply::Each(registrations.iter().map(|registration| self.register_job(registration)).collect())
    }

    pub(super) fn register_job(&mut self, registration: &JobRegistration) -> Result<(), ApplyError> {
        let job = &registration.job;
        if self.state.namespace(&job.namespace).is_none() {
            return Err(ApplyError::NamespaceNotFound(job.namespace.as_str().into()));
        }
        let key = self.state.key_of(job);
        self.enforce_index(&key, registration.enforce_index)?;
        self.state.check_parent(registration)?;
        self.state.check_dependency_cycles(job)?;
        let stored = self.store_version(&key, job.clone());
        self.retry_failed_groups(&key);
        self.record_origin(registration);
        if let Some(submission) = &registration.submission {
            self.store_submission(&key, submission, &stored);
        }
        if let Some(eval) = &registration.eval {
            let mut eval = eval.clone();
            eval.job_modify_index = stored.job_modify_index;
            self.store_eval(eval);
        }
        self.touch(&key);
        Ok(())
    }

    pub(super) fn enforce_index(&self, key: &JobKey, wanted: Option<u64>) -> Result<(), ApplyError> {
        let Some(wanted) = wanted else { return Ok(()) };
        let problem = index_conflict(wanted, self.state.job(key).map(|job| job.job_modify_index));
        problem.map_or(Ok(()), |problem| Err(ApplyError::JobModifyIndex { wanted, problem }))
    }

    /// Stores a new version of a job if its specification differs from the current one; gives the current one.
    pub(super) fn store_version(&mut self, key: &JobKey, mut job: Job) -> Arc<Job> {
        let index = self.index();
        if let Some(known) = self.state.job(key) {
            let token = job.nomad_token_id.clone();
            adopt_kept_fields(&mut job, known);
            stamp_policies(&mut job, Some(known), index);
            if job == **known {
                return Arc::clone(known);
            }
            job.nomad_token_id = token;
            job.version = known.version + 1;
        } else {
            job.version = 0;
            job.create_index = index;
            stamp_policies(&mut job, None, index);
            JobStatus::Pending.as_str().clone_into(&mut job.status);
            job.status_description.clear();
        }
        self.share_groups(&mut job);
        job.stable = false;
        job.version_tag = None;
        job.modify_index = index;
        job.job_modify_index = index;
        job.submit_time = Some(self.now().0);
        let job = Arc::new(job);
        let before = self.state.job(key).cloned();
        self.open_summary(key, &job);
        if let Some(before) = &before {
            self.count_child(key, before, Some(&before.status), None);
        }
        self.count_child(key, &job, None, Some(&job.status));
        self.state.put_job(Arc::clone(&job));
        self.changes.push(Change::Job(key.clone()));
        self.hold_new_version(key, &job, before.as_deref());
        self.prune_versions(key);
        job
    }

    /// Has a child refer to the groups of its parent, if they are the same.
    fn share_groups(&self, job: &mut Job) {
        let parent = parent_of(&job.key(), job).and_then(|parent| self.state.job(&parent));
        if let Some(parent) = parent.filter(|parent| parent.task_groups == job.task_groups) {
            job.task_groups = parent.task_groups.clone();
        }
    }

    fn store_submission(&mut self, key: &JobKey, submission: &JobSubmission, job: &Job) {
        if self.state.submission(key, job.version).is_some() {
            return;
        }
        let mut submission = submission.clone();
        submission.namespace.clone_from(&job.namespace);
        submission.job_id.clone_from(&job.id);
        submission.version = job.version;
        submission.job_modify_index = job.job_modify_index;
        self.state.put_submission(key.clone(), submission);
    }
}

/// Whether registering `job` would make no new version, `current` being the present one.
#[must_use]
pub fn is_same_specification(job: &Job, current: &Job) -> bool {
    let mut job = job.clone();
    adopt_kept_fields(&mut job, current);
    stamp_policies(&mut job, Some(current), current.modify_index);
    job == *current
}

/// Returns why a write is refused that a caller made for the modify index `wanted`; 0 means that the job must be new.
#[must_use]
pub fn index_conflict(wanted: u64, existing: Option<u64>) -> Option<String> {
    match existing {
        Some(_) if wanted == 0 => Some("job already exists".to_owned()),
        Some(index) if index != wanted => {
            Some(format!("job exists with conflicting job modify index: {index}"))
        }
        None if wanted != 0 => Some("job does not exist".to_owned()),
        Some(_) | None => None,
    }
}

/// Says of each scaling policy when it came and when it last changed.
fn stamp_policies(job: &mut Job, known: Option<&Job>, index: u64) {
    if job.scaling_policies().next().is_none() {
        // What is not changed stays shared.
        return;
    }
    let mut by_id: BTreeMap<&str, &Scaling> = BTreeMap::new();
    for before in known.into_iter().flat_map(Job::scaling_policies) {
        by_id.entry(before.id.as_str()).or_insert(before);
    }
    for policy in job.scaling_policies_mut() {
        let before = by_id.get(policy.id.as_str()).copied();
        policy.create_index = before.map_or(index, |before| before.create_index);
        policy.modify_index = before.map_or(index, |before| before.modify_index);
        if before.is_some_and(|before| before != policy) {
            policy.modify_index = index;
        }
    }
}

/// Gives a job that is registered again everything that the server keeps of the known one.
fn adopt_kept_fields(job: &mut Job, known: &Job) {
    job.status.clone_from(&known.status);
    job.status_description.clone_from(&known.status_description);
    job.stable = known.stable;
    job.version = known.version;
    job.submit_time = known.submit_time;
    job.create_index = known.create_index;
    job.modify_index = known.modify_index;
    job.job_modify_index = known.job_modify_index;
    job.version_tag.clone_from(&known.version_tag);
    job.nomad_token_id.clone_from(&known.nomad_token_id);
}
