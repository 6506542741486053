//! Reports about batch work from clients before 0.4, which call it `complete` whether it has finished or was cut short.
//!
//! The server that receives such a report amends it to what a newer client would have said: work that provably had no signal gets the
//! event that says so, and any other that its client stopped for `stop_on_client_after` fails, so that it is rescheduled.
//!
//! Limits: such a client dates an exit when it notices it, which for a restarted agent may be long after.

use std::sync::Arc;

use model::{
    Alloc, AllocUpdate, ClientStatus, DesiredStatus, Name, Nanos, Phase, RunState, TaskEvent, TaskEventKind,
    TaskState,
};
use scheduler::was_interrupted;
use state::State;

/// The time that a client may take to notice an exit and report it.
pub const REPORT_LAG: Nanos = Nanos::from_secs(2);

/// Amends the report of a client whose agent has been reporting without delay for the time `observed`.
pub fn amend(state: &State, observed: Nanos, update: &mut AllocUpdate) {
    let Some(alloc) = state.alloc(update.id).filter(|alloc| alloc.job.kind().is_batch()) else { return };
    let Some(group) = alloc.task_group() else { return };
    let was_self_stopped = alloc.desired == DesiredStatus::Run
        && update.status == ClientStatus::Complete
        && state.time_to_own_stop(alloc).is_some()
        && !update.tasks.values().any(TaskState::has_expired);

    for task in group.tasks.iter().filter(|task| !Phase::of(task).is_sidecar()) {
        let name = task.name.as_str();
        let is_cut_short = |task: &&TaskState| task.successful() && was_interrupted(task);
        let Some(reported) = update.tasks.get(name).filter(is_cut_short) else { continue };

        // A repeated report comes without the evidence that the first had.
        let is_same_run =
            |known: &&TaskState| known.state == RunState::Dead && known.started_at == reported.started_at;
        let known = alloc.tasks.get(name).filter(is_same_run);
        let mut amended = known.cloned().unwrap_or_else(|| with_proof(alloc, reported, observed));
        if was_self_stopped && is_cut_short(&&amended) {
            fail(&mut amended);
        }
        if let Some(task) = Arc::make_mut(&mut update.tasks).get_mut(name) {
            *task = amended;
        }
    }

    if update.status == ClientStatus::Complete && update.tasks.values().any(|task| task.failed) {
        (update.status, update.description) = (ClientStatus::Failed, Name::from(ClientStatus::FAILED_TASKS));
    }
}

/// Returns the state of a task with the event that makes its success count, if it cannot have been signalled.
fn with_proof(alloc: &Alloc, task: &TaskState, observed: Nanos) -> TaskState {
    let is_exit = |event: &TaskEvent| matches!(event.kind, TaskEventKind::Terminated { .. });
    let Some(position) = task.events.iter().rposition(is_exit) else { return task.clone() };
    let (before, rest) = task.events.split_at(position);

    let mut amended = TaskState { events: before.to_vec(), ..task.clone() };
    let proof = proof(alloc, task, &rest[0], observed).map(|kind| TaskEvent { time: rest[0].time, kind });
    proof.into_iter().chain(rest.iter().cloned()).for_each(|event| amended.push_event(event));
    amended
}

fn proof(alloc: &Alloc, task: &TaskState, exit: &TaskEvent, observed: Nanos) -> Option<TaskEventKind> {
    use TaskEventKind::{Killed, Killing, Terminated};

    // Skipping a delay that has begun leaves no event.
    let was_hurried = alloc.transition().no_shutdown_delay == Some(true);
    if was_hurried || !matches!(exit.kind, Terminated { exit_code: 0, signal: 0, .. }) {
        return None;
    }
    let end_of_delay = task.end_of_delay()?;
    if exit.time < end_of_delay {
        return Some(TaskEventKind::finished_before_signal());
    }

    // Only the agent that stops a task records `Killed`. This one came later, and has seen the task run.
    if observed < REPORT_LAG || task.last_run().any(|kind| matches!(kind, Killed { .. })) {
        return None;
    }
    let last_stop = task.events.iter().rfind(|event| matches!(event.kind, Killing { .. }))?;
    let came_within_delay = exit.time - observed + REPORT_LAG < end_of_delay;
    let has_outlived_stop = last_stop.time + alloc.task_group()?.time_to_stop() + REPORT_LAG < exit.time;
    (came_within_delay || has_outlived_stop).then(TaskEventKind::stop_given_up)
}

/// Fails a task, and names the reason that its client has left out.
fn fail(task: &mut TaskState) {
    task.failed = true;
    let last_reason = task.events.iter_mut().rev().find_map(|event| {
        let TaskEventKind::Killing { reason, .. } = &mut event.kind else { return None };
        Some(reason)
    });
    if let Some(reason) = last_reason {
        *reason = Name::from(TaskEventKind::CUT_OFF);
    }
}
