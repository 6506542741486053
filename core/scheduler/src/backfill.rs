//! Backfill. Work that has started on held capacity because it ends in time keeps that promise through later versions of its job.

use std::collections::BTreeSet;

use model::{
    Alloc, ClientStatus, DesiredStatus, Job, JobKind, Nanos, Precedence, TaskGroup, Timestamp,
    needs_replacement,
};
use state::State;

/// Returns the longest stay of what a job may place now; none if some of that has no limit. Groups that have finished or wait for
/// a dependency do not count. Running ones do, since any plan may replace their allocations.
#[must_use]
pub fn longest_stay(state: &State, job: &Job) -> Option<Nanos> {
    if job.task_groups.len() == 1 || !job.kind().is_batch() {
        return job.longest_stay();
    }

    let key = job.key();
    let finished = state.allocs_of_job(&key).filter(|alloc| {
        (alloc.job.create_index, alloc.job.version) == (job.create_index, job.version)
            && (alloc.desired, alloc.client) == (DesiredStatus::Run, ClientStatus::Complete)
    });
    let finished: BTreeSet<(&str, i64)> =
        finished.map(|alloc| (&*alloc.group, i64::from(alloc.index))).collect();
    let held = state.held_groups(&key);
    let open = job.task_groups.iter().filter(|group| {
        let name = group.name.as_str();
        let waits = held.is_some_and(|held| held.contains(name) && !held.serving.contains_key(name));
        // Finished members of a job's gang start again with its other groups. A sysbatch group may have other nodes left.
        let is_done = job.kind() == JobKind::Batch
            && job.gang.is_none()
            && (0..group.count).all(|index| finished.contains(&(name, index)));
        !waits && !is_done
    });
    let stays: Vec<Nanos> = open.map(TaskGroup::longest_stay).collect::<Option<_>>()?;
    stays.into_iter().max().or_else(|| job.longest_stay())
}

/// Returns the time by which the tasks of an allocation are told to end, if it has a `max_run_duration`.
pub(crate) fn latest_end(state: &State, alloc: &Alloc) -> Option<Timestamp> {
    let stay = alloc.task_group()?.longest_stay()?;
    limit_begins(state, alloc).0.checked_add(stay.0).map(Timestamp)
}

/// Returns the time from which `max_run_duration` counts: once the work that the allocation displaces has ended.
fn limit_begins(state: &State, alloc: &Alloc) -> Timestamp {
    let ends =
        state.victims_of(alloc, alloc.gang().map(|_| alloc.previous)).into_iter().filter_map(|victim| {
            if victim.client_terminal() {
                // The clock of its client may be ahead.
                victim.tasks.values().map(|task| task.finished_at.min(victim.modify_time)).max()
            } else {
                Some(Timestamp(alloc.create_time.0.saturating_add(victim.task_group()?.time_to_stop().0)))
            }
        });
    ends.fold(alloc.create_time, Ord::max)
}

/// Whether an allocation that backfills would delay the holder with the `max_run_duration` that an update in place to `job` gives it.
#[must_use]
pub fn would_outlast_hold(state: &State, alloc: &Alloc, job: &Job) -> bool {
    let Some(end) = latest_end(state, alloc).filter(|_| job.kind() != JobKind::System) else { return false };
    let Some(limit) = job.group(&alloc.group).map(|group| group.longest_stay()) else { return false };
    let new_end = limit.and_then(|limit| limit_begins(state, alloc).0.checked_add(limit.0)).map(Timestamp);

    let delays = |holder: &Job, precedence: Precedence, since: Timestamp, latest_start: Option<Timestamp>| {
        holder.job_modify_index < alloc.create_index
            && since <= alloc.create_time
            && precedence.priority.0 >= job.priority
            && !holder.is_version_of(job)
            && latest_start.is_some_and(|start| new_end.is_none_or(|new_end| new_end > start.max(end)))
    };
    let quota = state.quota_of(&job.namespace).map(|quota| quota.spec.name.as_str());
    let mut on_node = state.holds().filter(|held| held.hold.on(alloc.node).is_some());
    let mut on_quota = state.quota_holds().filter(|held| Some(held.quota) == quota);
    let is_late = on_node
        .any(|held| delays(held.job, held.precedence, held.hold.since, held.hold.latest_start))
        || on_quota.any(|held| delays(held.job, held.precedence, held.hold.since, held.hold.latest_start));
    is_late && !needs_replacement(&alloc.job, job, &alloc.group)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use model::{Name, TaskState, TaskStates};

    use super::*;

    #[test]
    fn the_time_limit_of_a_preemptor_begins_when_its_victim_ends() {
        let at = |seconds| Timestamp(1) + Nanos::from_secs(seconds);
        let mut job = testkit::job("train");
        job.task_groups[0].max_run_duration = Some(Nanos::from_secs(100));
        job.task_groups[0].tasks[0].kill_timeout = Nanos::from_secs(30);
        let (job, node) = (Arc::new(job), testkit::node(1));

        let stopping = Alloc { desired: DesiredStatus::Evict, ..testkit::alloc(&job, 0, &node) };
        let task = TaskState { finished_at: at(7), ..TaskState::pending() };
        let tasks = Arc::new(TaskStates::from([(Name::from("work"), task)]));
        let ended = Alloc { client: ClientStatus::Complete, tasks, modify_time: at(50), ..stopping.clone() };
        let mut preemptor = Alloc { create_time: at(0), ..testkit::alloc(&job, 1, &node) };
        preemptor.rare_mut().preempted = vec![stopping.id];

        for (victim, end) in [(stopping, 130), (ended, 107)] {
            let state = state::Builder::new().node(node.clone()).alloc(victim).build();
            assert_eq!(latest_end(&state, &preemptor), Some(at(end)));
        }
    }
}
