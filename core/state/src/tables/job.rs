//! Jobs, their kept versions, children and submissions.

use std::sync::Arc;

use model::{Job, JobKey, JobSubmission, Name};

use crate::{State, Table};

impl State {
    /// The current version of a job.
    #[must_use]
    pub fn job(&self, key: &JobKey) -> Option<&Arc<Job>> {
        self.jobs.get(key)
    }

    /// Every job in its current version, by namespace and id.
    pub fn jobs(&self) -> impl Iterator<Item = &Arc<Job>> {
        self.jobs.values()
    }

    /// Returns the number of jobs.
    #[must_use]
    pub fn job_count(&self) -> usize {
        self.jobs.len()
    }

    /// Every system and sysbatch job in its current version, by namespace and id.
    pub fn system_jobs(&self) -> impl Iterator<Item = &Arc<Job>> {
        self.system_jobs.iter().filter_map(|key| self.jobs.get(key))
    }

    /// A kept version of a job.
    #[must_use]
    pub fn job_version(&self, key: &JobKey, version: u64) -> Option<&Arc<Job>> {
        self.job_versions.get(key)?.get(version)
    }

    /// Returns the newest stable version before `version`, which `auto_revert` restores.
    #[must_use]
    pub fn last_stable(&self, key: &JobKey, version: u64) -> Option<&Arc<Job>> {
        self.job_versions(key).rfind(|earlier| earlier.stable && earlier.version < version)
    }

    /// The kept versions of a job, oldest first.
    pub fn job_versions(&self, key: &JobKey) -> impl DoubleEndedIterator<Item = &Arc<Job>> {
        self.job_versions.get(key).into_iter().flat_map(|versions| versions.values())
    }

    /// The dispatched or periodic children of a job.
    pub fn job_children(&self, key: &JobKey) -> impl Iterator<Item = &JobKey> {
        self.job_children.get(key).into_iter().flatten()
    }

    /// Returns the ID of the job whose rights and variables a job has: its own, its parent's, or for a launch of a dispatched job
    /// that of the parent's parent.
    #[must_use]
    pub fn owner_of<'a>(&'a self, job: &'a Job) -> &'a str {
        if job.parent_id.is_empty() {
            return &job.id;
        }
        let parent = self.job(&JobKey::new(job.namespace.as_str(), job.parent_id.as_str()));
        &parent.filter(|parent| !parent.parent_id.is_empty()).map_or(job, AsRef::as_ref).parent_id
    }

    /// The dispatched children of a job that have started and wait for their next allocation.
    pub fn interrupted_children(&self, parent: &JobKey) -> impl Iterator<Item = &JobKey> {
        self.orders.pending_again.iter().filter(move |child| {
            self.job_children.get(parent).is_some_and(|children| children.contains(*child))
                && self.allocs_of_job(child).next().is_some()
        })
    }

    /// The text that a version of a job was submitted as.
    #[must_use]
    pub(crate) fn submission(&self, key: &JobKey, version: u64) -> Option<&Arc<JobSubmission>> {
        self.submissions.get(key)?.get(version)
    }

    /// The text that a version was made from. One that a stop or an automatic revert has made has that of the version which it repeats.
    #[must_use]
    pub fn source_of(&self, job: &Job) -> Option<&Arc<JobSubmission>> {
        let key = job.key();
        self.submission(&key, job.version).or_else(|| {
            let running = Job { stop: false, ..job.clone() };
            let earlier = self.job_versions(&key).rev().filter(|earlier| earlier.version < job.version);
            let mut repeated = earlier.filter(|earlier| crate::is_same_specification(&running, earlier));
            repeated.find_map(|earlier| self.submission(&key, earlier.version))
        })
    }

    /// Stores a job as the current version. Indexes on the document are the caller's.
    pub(crate) fn put_job(&mut self, job: Arc<Job>) {
        let key = self.key_of(&job);
        self.job_versions.entry(key.clone()).or_default().insert(job.version, Arc::clone(&job));
        let parent = parent_of(&key, &job);
        let known = self.jobs.get(&key).and_then(|known| parent_of(&key, known));
        if let Some(known) = known.filter(|known| parent.as_ref() != Some(known)) {
            self.remove_child(&known, &key);
        }
        if let Some(parent) = parent {
            if let Some(token) = token_of(&job) {
                let tokens = self.dispatch_tokens.entry(parent.clone()).or_default();
                if !tokens.contains_key(token) {
                    tokens.insert(Name::from(token), key.clone());
                }
            }
            self.job_children.entry(parent).or_default().insert(key.clone());
        }
        if job.kind().is_system() {
            self.system_jobs.insert(key.clone());
        } else {
            self.system_jobs.remove(&key);
        }
        let replaced = self.jobs.insert(key.clone(), Arc::clone(&job));
        self.orders.follow_job(&key, replaced.as_deref(), Some(&job));
        self.index_dependencies(&key, replaced.as_deref(), Some(&job));
        self.follow_demand(replaced.as_deref(), Some(&job));
        self.follow_stability(&key, Some(&job));
        self.indexes.set(Table::Jobs, self.index);
    }

    /// Forgets a job with its versions, submissions and summary.
    pub(crate) fn remove_job(&mut self, key: &JobKey) -> Option<Arc<Job>> {
        let removed = self.jobs.remove(key)?;
        self.orders.follow_job(key, Some(&removed), None);
        self.index_dependencies(key, Some(&removed), None);
        self.follow_demand(Some(&removed), None);
        self.follow_stability(key, None);
        self.system_jobs.remove(key);
        self.job_versions.remove(key);
        self.submissions.remove(key);
        self.job_summaries.remove(key);
        self.job_records.remove(key);
        if let Some(parent) = parent_of(key, &removed) {
            if let Some(token) = token_of(&removed) {
                self.forget_token(&parent, token, key);
            }
            self.remove_child(&parent, key);
        }
        self.indexes.set(Table::Jobs, self.index);
        self.indexes.set(Table::JobSummaries, self.index);
        Some(removed)
    }

    fn forget_token(&mut self, parent: &JobKey, token: &str, child: &JobKey) {
        let Some(tokens) = self.dispatch_tokens.get_mut(parent) else { return };
        if tokens.get(token) == Some(child) {
            tokens.remove(token);
        }
        if tokens.is_empty() {
            self.dispatch_tokens.remove(parent);
        }
    }

    fn remove_child(&mut self, parent: &JobKey, child: &JobKey) {
        if let Some(children) = self.job_children.get_mut(parent) {
            children.remove(child);
            if children.is_empty() {
                self.job_children.remove(parent);
            }
        }
    }

    pub(crate) fn put_submission(&mut self, key: JobKey, submission: JobSubmission) {
        let version = submission.version;
        self.submissions.entry(key).or_default().insert(version, Arc::new(submission));
        self.indexes.set(Table::Jobs, self.index);
    }

    /// Stores a version that is kept beside the current one.
    pub(crate) fn put_job_version(&mut self, key: JobKey, job: Arc<Job>) {
        self.job_versions.entry(key).or_default().insert(job.version, job);
        self.indexes.set(Table::Jobs, self.index);
    }

    /// Replaces a kept version, and the current job if it is that version.
    pub(crate) fn replace_job_version(&mut self, key: &JobKey, job: Arc<Job>) {
        if let Some(current) = self.jobs.get_mut(key)
            && current.version == job.version
        {
            let replaced = std::mem::replace(current, Arc::clone(&job));
            self.orders.follow_job(key, Some(&replaced), Some(&job));
            self.follow_demand(Some(&replaced), Some(&job));
            self.follow_stability(key, Some(&job));
        }
        if let Some(versions) = self.job_versions.get_mut(key) {
            versions.insert(job.version, job);
        }
        self.indexes.set(Table::Jobs, self.index);
    }

    /// Forgets a kept version with its submission.
    pub(crate) fn remove_job_version(&mut self, key: &JobKey, version: u64) {
        if let Some(versions) = self.job_versions.get_mut(key) {
            versions.remove(version);
        }
        if let Some(submissions) = self.submissions.get_mut(key) {
            submissions.remove(version);
        }
    }
}

/// The idempotency token of a dispatched child.
fn token_of(job: &Job) -> Option<&str> {
    let token = job.dispatch_idempotency_token.as_str();
    (!token.is_empty()).then_some(token)
}

/// The parent of a job; a job is never its own.
pub(crate) fn parent_of(key: &JobKey, job: &Job) -> Option<JobKey> {
    let named = !job.parent_id.is_empty() && job.parent_id != *key.id;
    named.then(|| JobKey::new(key.namespace.clone(), job.parent_id.as_str()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn system_jobs_are_listed_as_long_as_they_are_such() {
        let job = |id: &str, kind: &str| Arc::new(Job { job_type: kind.into(), ..testkit::job(id) });
        let listed = |state: &State| state.system_jobs().map(|job| job.id.clone()).collect::<Vec<String>>();
        let mut state = State::new();
        for (id, kind) in [("c", "system"), ("b", "service"), ("a", "sysbatch")] {
            state.put_job(job(id, kind));
        }
        assert_eq!(listed(&state), ["a", "c"]);
        state.put_job(job("a", "batch"));
        assert_eq!(listed(&state), ["c"]);
        state.remove_job(&testkit::job("c").key());
        assert!(state.system_jobs.is_empty());
    }
}
