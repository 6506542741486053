//! The refusal of a lower count that would take a service down.
//!
//! The scheduler keeps a working instance where it can choose. It cannot where each number has its own data, nor where a lower count
//! is a new deployment. Limits: a count of zero, or one that comes with other tasks, is not judged. Nor is a gang's, which restarts all
//! its members.

use model::{Alloc, Job, JobKind, TaskGroup, Timestamp, needs_replacement};
use state::State;
use state::availability::{Condition, is_cut_off, is_faulty, is_instance, is_working};

use super::ScaleError;

/// Checks every group that has a lower count in `job` than in the stored version.
pub(super) fn check_scale_in(state: &State, now: Timestamp, job: &Job) -> Result<(), ScaleError> {
    let is_running_service = |job: &Job| job.kind() == JobKind::Service && !job.stop;
    let Some(stored) =
        state.job(&job.key()).filter(|stored| is_running_service(stored) && is_running_service(job))
    else {
        return Ok(());
    };

    for group in &job.task_groups {
        let is_lower = stored.group(&group.name).is_some_and(|old| (1..old.count).contains(&group.count));
        if !is_lower || needs_replacement(stored, job, &group.name) {
            continue;
        }

        let instances = instances(state, stored, &group.name);
        if group.is_stateful() && leaves_none_up(state, now, group, &instances) {
            return Err(ScaleError::NoneLeftUp { group: group.name.clone(), count: group.count });
        }
        if state.would_retry_failure(job, &group.name)
            && replaces_all_that_work(state, now, job, group, &instances)
        {
            return Err(ScaleError::RetriesFailure { group: group.name.clone(), count: group.count });
        }
    }
    Ok(())
}

/// Returns the allocations that stand for the instances of a group, failed ones included.
fn instances<'a>(state: &'a State, job: &Job, group: &str) -> Vec<&'a Alloc> {
    let allocs = state.allocs_of_job(&job.key()).map(AsRef::as_ref);
    allocs.filter(|alloc: &&Alloc| &*alloc.group == group && is_instance(state, alloc)).collect()
}

/// Whether the count cuts off an instance that works, while every number below it is faulty, unreachable or has to leave its node.
fn leaves_none_up(state: &State, now: Timestamp, group: &TaskGroup, instances: &[&Alloc]) -> bool {
    let is_down = |alloc: &Alloc| {
        is_faulty(state, now, alloc)
            || matches!(Condition::of(state, now, alloc), Condition::Unreachable | Condition::Leaving)
    };

    instances.iter().any(|alloc| is_cut_off(alloc, group.count) && is_working(state, now, alloc))
        && instances.iter().all(|alloc| is_cut_off(alloc, group.count) || is_down(alloc))
}

/// Whether some instances work, and the first step of a deployment of `job` leaves none of them.
fn replaces_all_that_work(
    state: &State,
    now: Timestamp,
    job: &Job,
    group: &TaskGroup,
    instances: &[&Alloc],
) -> bool {
    let rolling = group.update.as_ref().filter(|update| update.max_parallel > 0);
    let is_one_step = rolling.is_none_or(|update| update.canary == 0 && group.count <= update.max_parallel);
    let (outdated, current): (Vec<&Alloc>, Vec<&Alloc>) = instances
        .iter()
        .filter(|alloc| is_working(state, now, alloc))
        .partition(|alloc| needs_replacement(&alloc.job, job, &group.name));

    is_one_step && !outdated.is_empty() && current.iter().all(|alloc| i64::from(alloc.index) >= group.count)
}
