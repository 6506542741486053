//! The effect of another `max_run_duration` on work that runs. A plan's diff, like Nomad's, does not show it.

use model::{Job, Nanos};
use state::State;

use crate::request::RequestError;

/// Warns of each group whose live allocations would get less time than they have.
pub(super) fn warn_of_shortening(state: &State, job: &Job) -> Vec<String> {
    let key = job.key();
    let limited = job.task_groups.iter().filter_map(|group| Some((&group.name, group.max_run_duration?)));
    let warnings = limited.filter_map(|(name, limit)| {
        let is_longer = |own: Option<Nanos>| own.is_none_or(|own| own > limit);
        // Most submissions keep the limit, and then no allocation is read.
        state.job(&key)?.group(name).filter(|stored| is_longer(stored.max_run_duration))?;
        let live = state.allocs_of_job(&key).filter(|alloc| !alloc.is_terminal() && *alloc.group == **name).count();
        (live > 0).then(|| {
            format!(
                "group {name:?} lowers its max_run_duration to {limit}, also for {live} running allocation(s); \
                 any that has run longer ends at once"
            )
        })
    });
    warnings.collect()
}

/// Refuses more time for allocations that backfill, if they would then delay the job that they have passed.
pub(super) fn check_backfill(state: &State, job: &Job) -> Result<(), RequestError> {
    let mut live = state.allocs_of_job(&job.key()).filter(|alloc| !alloc.is_terminal());
    if job.kind().is_batch()
        && let Some(alloc) = live.find(|alloc| scheduler::would_outlast_hold(state, alloc, job))
    {
        return Err(RequestError::InvalidJob(format!(
            "allocation {} has started on capacity that is held for another job, and cannot get time beyond that job's start; \
             keep its max_run_duration, or stop the job first",
            alloc.id.short()
        )));
    }
    Ok(())
}
