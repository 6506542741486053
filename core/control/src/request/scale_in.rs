//! The refusal of a count that would take a service down.
//!
//! The scheduler keeps a working instance where it can choose. It cannot where each number has its own data, nor where a new count
//! is a new deployment. Limits: a count of zero is not judged. Nor is a gang's, whose members all restart.

use model::{Alloc, Job, JobKind, TaskGroup, Timestamp, needs_replacement};
use state::State;
use state::availability::{is_cut_off, is_instance, is_working};

use super::ScaleError;

/// Checks every group if any has another count in `job` than in the stored version: a deployment is one for all.
pub(super) fn check_scale_in(state: &State, now: Timestamp, job: &Job) -> Result<(), ScaleError> {
    let is_running_service = |job: &Job| job.kind() == JobKind::Service && !job.stop;
    let Some(stored) =
        state.job(&job.key()).filter(|stored| is_running_service(stored) && is_running_service(job))
    else {
        return Ok(());
    };

    let groups = || job.task_groups.iter().filter_map(|group| Some((group, stored.group(&group.name)?)));
    if groups().all(|(group, old)| group.count == old.count) {
        return Ok(());
    }

    for (group, old) in groups().filter(|(group, _)| group.count > 0 && group.gang.is_none()) {
        let instances = instances(state, stored, &group.name);
        let has_new_tasks = needs_replacement(stored, job, &group.name);
        let drops_now =
            group.count < old.count && !(has_new_tasks && awaits_canaries(state, job, group, &instances));
        if group.is_stateful() && drops_now && leaves_none_up(state, now, group, &instances) {
            return Err(ScaleError::NoneLeftUp { group: group.name.clone(), count: group.count });
        }
        if !has_new_tasks
            && state.would_retry_failure(job, &group.name)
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

/// Whether the count cuts off every instance that works.
fn leaves_none_up(state: &State, now: Timestamp, group: &TaskGroup, instances: &[&Alloc]) -> bool {
    let mut working = instances.iter().filter(|alloc| is_working(state, now, alloc)).peekable();
    working.peek().is_some() && working.all(|alloc| is_cut_off(alloc, group.count))
}

/// Whether the count only drops once canaries are promoted. There are none without an instance to replace, and may be none for a rollback.
fn awaits_canaries(state: &State, job: &Job, group: &TaskGroup, instances: &[&Alloc]) -> bool {
    let is_replaced = |alloc: &&Alloc| {
        i64::from(alloc.index) < group.count && needs_replacement(&alloc.job, job, &group.name)
    };
    let is_rollback =
        state.job_versions(&job.key()).any(|old| old.stable && !needs_replacement(old, job, &group.name));

    group.rolling_update().is_some_and(|update| update.canary > 0)
        && !is_rollback
        && instances.iter().any(is_replaced)
}

/// Whether some instances work, and the first step of a deployment of `job` leaves none of them.
fn replaces_all_that_work(
    state: &State,
    now: Timestamp,
    job: &Job,
    group: &TaskGroup,
    instances: &[&Alloc],
) -> bool {
    let is_one_step =
        group.rolling_update().is_none_or(|update| update.canary == 0 && group.count <= update.max_parallel);
    let (outdated, current): (Vec<&Alloc>, Vec<&Alloc>) = instances
        .iter()
        .filter(|alloc| is_working(state, now, alloc))
        .partition(|alloc| needs_replacement(&alloc.job, job, &group.name));

    is_one_step && !outdated.is_empty() && current.iter().all(|alloc| i64::from(alloc.index) >= group.count)
}
