//! The endings of tasks, read from their events: clients report `complete` for finished work and for work that was cut short.

use model::{Alloc, Phase, Task, TaskState};

/// Returns the states of the tasks without a `lifecycle`.
pub(crate) fn main_tasks(alloc: &Alloc) -> impl Iterator<Item = &TaskState> {
    tasks_where(alloc, |task| task.lifecycle.is_none())
}

fn tasks_where(alloc: &Alloc, is_wanted: fn(&Task) -> bool) -> impl Iterator<Item = &TaskState> {
    let tasks = alloc.task_group().into_iter().flat_map(|group| &group.tasks);
    tasks.filter(move |task| is_wanted(task)).filter_map(|task| alloc.tasks.get(&task.name))
}

/// Whether the events of every main and poststart task show that it has done its work. One that a reboot ended shows no ending at all.
pub(crate) fn has_proof_of_success(alloc: &Alloc) -> bool {
    let mut work = tasks_where(alloc, |task| matches!(Phase::of(task), Phase::Main | Phase::Poststart));
    alloc.ran_successfully() && work.all(|task| task.has_finished_by_itself() || task.has_outlived_others())
}
