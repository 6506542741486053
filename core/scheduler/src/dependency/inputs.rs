//! The inputs of a running step of a pipeline, and whether they have changed since it began.

use std::collections::BTreeSet;

use model::{Alloc, DependencyCondition, Job, JobKey, needs_replacement};
use state::State;

/// Whether batch work began before a change of a step whose success it needs, directly or not. Steps of its own job run anew with
/// every version, so only an edit counts for those.
pub(crate) fn has_stale_inputs(state: &State, job: &Job, alloc: &Alloc) -> bool {
    let count = |job: &Job, group: &str| job.group(group).map(|group| group.count);
    // A replacement goes on with the work of the attempt before it.
    let attempts = std::iter::successors(Some(alloc), |later| {
        state
            .alloc(later.previous)
            .map(AsRef::as_ref)
            .filter(|earlier: &&Alloc| earlier.job.version == alloc.job.version)
    });
    let began = attempts.last().unwrap_or(alloc).create_index;
    let (mut open, mut seen) = (vec![&*alloc.group], BTreeSet::new());
    while let Some(group) = open.pop() {
        for dependency in job.dependencies_of(group) {
            let key = JobKey::new(job.namespace.as_str(), dependency.job_id(job));
            let Some(target) = state.job(&key) else { continue };
            let step = dependency.group.as_str();
            if dependency.condition_for(target) != DependencyCondition::Succeeded
                || !seen.insert((&target.id, step))
            {
                continue;
            }

            let has_changed = if target.id == job.id {
                open.push(step);
                needs_replacement(&alloc.job, job, step) || count(&alloc.job, step) != count(job, step)
            } else {
                let mut later = state.allocs_of_job(&key).filter(|other| other.create_index > began);
                later.any(|other| dependency.group_name().is_none_or(|name| *other.group == *name))
            };
            if has_changed {
                return true;
            }
        }
    }
    false
}
