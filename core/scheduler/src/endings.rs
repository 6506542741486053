//! The endings of tasks, read from their events: clients report `complete` for finished work and for work that was cut short.

use model::{Alloc, Phase, Task, TaskEventKind, TaskState};

/// Returns the states of the tasks without a `lifecycle`.
pub(crate) fn main_tasks(alloc: &Alloc) -> impl Iterator<Item = &TaskState> {
    tasks_where(alloc, |task| task.lifecycle.is_none())
}

fn tasks_where(alloc: &Alloc, is_wanted: fn(&Task) -> bool) -> impl Iterator<Item = &TaskState> {
    let tasks = alloc.task_group().into_iter().flat_map(|group| &group.tasks);
    tasks.filter(move |task| is_wanted(task)).filter_map(|task| alloc.tasks.get(&task.name))
}

/// Whether a task was killed or never started, other than because its leader was done.
pub(crate) fn was_interrupted(task: &TaskState) -> bool {
    let is_unfinished =
        task.started_at.is_never() || matches!(ending(task), Some(TaskEventKind::Killing { .. }));
    is_unfinished && !has_outlived_leader(task)
}

/// Whether the events of every main and poststart task show that it has done its work. One that a reboot ended shows no ending at all.
pub(crate) fn has_proof_of_success(alloc: &Alloc) -> bool {
    let has_exited =
        |task| matches!(ending(task), Some(TaskEventKind::Terminated { exit_code: 0, signal: 0, .. }));
    let mut work = tasks_where(alloc, |task| matches!(Phase::of(task), Phase::Main | Phase::Poststart));
    alloc.ran_successfully() && work.all(|task| has_exited(task) || has_outlived_leader(task))
}

/// Returns the event that began the end of a task's last run. A stop that never came to its signal does not count.
fn ending(task: &TaskState) -> Option<&TaskEventKind> {
    use TaskEventKind::{Hook, Killing, Terminated};

    let is_unsignalled = last_run(task)
        .any(|event| matches!(event, Hook { kind, .. } if **kind == *TaskEventKind::FINISHED_BEFORE_SIGNAL));
    last_run(task).find(|event| {
        matches!(event, Terminated { .. }) || (matches!(event, Killing { .. }) && !is_unsignalled)
    })
}

fn has_outlived_leader(task: &TaskState) -> bool {
    last_run(task).any(|event| *event == TaskEventKind::LeaderDead)
}

fn last_run(task: &TaskState) -> impl Iterator<Item = &TaskEventKind> {
    use TaskEventKind::{Restarting, Started};

    let start = task.events.iter().rposition(|event| matches!(event.kind, Started | Restarting { .. }));
    task.events.iter().skip(start.unwrap_or(0)).map(|event| &event.kind)
}
