//! A gang is never placed or evicted in part.

use std::sync::Arc;

use model::{Alloc, DesiredStatus, Job};
use state::State;

/// Returns the gangs of these jobs that the last entry has left in part.
pub(crate) fn violations<'a>(state: &State, jobs: impl Iterator<Item = &'a Arc<Job>>) -> Vec<String> {
    let mut found = Vec::new();
    for job in jobs.filter(|job| job.has_gangs()) {
        let key = job.key();
        let count = |is_meant: &dyn Fn(&Alloc) -> bool| {
            state.allocs_of_job(&key).filter(|alloc| is_meant(alloc)).count()
        };
        let size: i64 = job.task_groups.iter().map(|group| group.count).sum();

        let placed = count(&|alloc| alloc.create_index == state.index);
        let wanted = count(&|alloc| alloc.desired == DesiredStatus::Run);
        if placed > 0 && (placed as i64 != size || wanted != placed) {
            found.push(format!(
                "gang {key} is placed in part: {placed} new and {wanted} wanted members of {size}"
            ));
        }

        let was_evicted_now = |alloc: &Alloc| {
            let by = alloc.rare.as_ref().and_then(|rare| state.alloc(rare.preempted_by));
            by.is_some_and(|by| by.create_index == state.index)
        };
        let newest_victim = state
            .allocs_of_job(&key)
            .filter(|alloc| was_evicted_now(alloc))
            .map(|alloc| alloc.create_index)
            .max();
        let left = count(&|alloc| !alloc.is_terminal() && Some(alloc.create_index) == newest_victim);
        if left > 0 {
            found.push(format!("gang {key} is evicted in part: {left} members are left"));
        }
    }
    found
}
