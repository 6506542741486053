//! No group starts before the conditions of its `depends_on` blocks have held, and none waits once they do.
//!
//! Conditions are counted here from the allocations, without the production checker. Limits: a server that restores a
//! snapshot judges the starts of later submissions only.

use std::collections::{BTreeMap, BTreeSet};

use model::{Alloc, ClientStatus, Dependency, DesiredStatus, Job, JobKey};
use state::State;

/// The dependencies that have never been met since their job was submitted, as one server has seen them.
#[derive(Debug, Default)]
pub(crate) struct StartOrder {
    /// Groups with a dependency each, by job and name. Each submission has its own name, which scaling keeps.
    unmet: BTreeMap<(JobKey, String), Vec<(String, Dependency)>>,
}

impl StartOrder {
    /// Follows an entry that touched these jobs, and returns the groups that it placed too early.
    pub(crate) fn violations(&mut self, state: &State, touched: &BTreeSet<JobKey>) -> Vec<String> {
        for job in
            touched.iter().filter_map(|key| state.job(key)).filter(|job| was_just_submitted(state, job))
        {
            let blocks = job.task_groups.iter().flat_map(|group| {
                job.dependencies_of(&group.name).map(|dependency| (group.name.clone(), dependency.clone()))
            });
            self.unmet.insert((job.key(), job.name.clone()), blocks.collect());
        }

        let mut found = Vec::new();
        self.unmet.retain(|(key, name), unmet| {
            let Some(job) = state.job(key).filter(|job| job.name == *name && !job.is_parent()) else {
                return false;
            };
            unmet.retain(|(_, dependency)| !is_met(state, job, dependency));
            for (group, dependency) in unmet.iter() {
                if state.allocs_of_job(key).any(|alloc| alloc.job.name == *name && *alloc.group == **group) {
                    found.push(format!(
                        "group {group} of job {key} started before {dependency} was {}",
                        dependency.condition
                    ));
                }
            }
            !unmet.is_empty()
        });
        found
    }
}

/// Returns the groups that wait although their conditions hold, and the batch groups that wait for a stopped job.
pub(crate) fn unfinished(state: &State) -> Vec<String> {
    let mut found = Vec::new();
    for job in state.jobs() {
        let key = job.key();
        let is_stopped =
            |dependency: &Dependency| target(state, job, dependency).is_some_and(|target| target.stop);
        for group in state.held_groups(&key).into_iter().flat_map(|held| &held.waiting) {
            if job.dependencies_of(group).all(|dependency| is_met(state, job, dependency)) {
                found.push(format!("group {group} of job {key} still waits although its conditions hold"));
            } else if job.kind().is_batch() && job.dependencies_of(group).any(is_stopped) {
                found.push(format!("group {group} of job {key} still waits for a stopped job"));
            }
        }
    }
    found
}

fn was_just_submitted(state: &State, job: &Job) -> bool {
    let previous = job.version.checked_sub(1).and_then(|version| state.job_version(&job.key(), version));
    job.job_modify_index == state.index && previous.is_none_or(|previous| previous.name != job.name)
}

fn target<'a>(state: &'a State, owner: &Job, dependency: &Dependency) -> Option<&'a Job> {
    state.job(&JobKey::new(owner.namespace.as_str(), dependency.job_id(owner))).map(|job| &**job)
}

/// Whether batch work has succeeded by itself after a drain told it to stop.
fn has_beaten_drain(alloc: &Alloc) -> bool {
    alloc.transition().migrate_disable_placement == Some(true)
        && alloc.gang().is_none()
        && alloc.client == ClientStatus::Complete
        && alloc.tasks.values().all(model::TaskState::has_finished_by_itself)
}

fn is_met(state: &State, owner: &Job, dependency: &Dependency) -> bool {
    let Some(target) = target(state, owner, dependency) else { return false };
    let (key, version) = (target.key(), target.version - u64::from(target.stop));

    let is_wanted = |alloc: &Alloc| {
        let counts = alloc.desired == DesiredStatus::Run || has_beaten_drain(alloc);
        alloc.job.version == version && counts && !alloc.is_canary()
    };
    let runs = |alloc: &Alloc| alloc.client == ClientStatus::Running && !target.stop;
    let meets = |alloc: &Alloc| match dependency.condition.as_str() {
        "started" => runs(alloc),
        "healthy" => runs(alloc) && alloc.health.is_some_and(|health| health.healthy == Some(true)),
        _ => alloc.client == ClientStatus::Complete,
    };
    dependency.groups_in(target).iter().all(|group| {
        let allocs = state.allocs_of_job(&key).filter(|alloc| *alloc.group == *group.name);
        allocs.filter(|alloc| is_wanted(alloc) && meets(alloc)).count() as i64 >= group.count
    })
}
