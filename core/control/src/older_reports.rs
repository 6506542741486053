//! Batch work that a client before 0.4 has stopped, and calls `complete` whether it had finished or was cut short.
//!
//! Servers amend such reports to what a newer client would have said: work that provably had no signal gets the event that says so, and
//! any other that its client stopped for `stop_on_client_after` fails. The leader does so whatever the client's version, since an
//! upgraded client repeats what the older one recorded. Stops that are still open at an upgrade are judged by `lifecycle`.
//!
//! Limits: such a client dates an exit when it notices it, which for a restarted agent may be long after.

use std::borrow::Cow;
use std::sync::Arc;

use model::{
    Alloc, AllocUpdate, ClientStatus, DesiredStatus, JobKind, Name, Nanos, Phase, RunState, SIGNAL_DELAY,
    Task, TaskEvent, TaskEventKind, TaskState, Timestamp,
};
use state::State;

/// The time that a client may take to notice an exit and report it.
pub const REPORT_LAG: Nanos = Nanos::from_secs(2);

/// Lets a success count that another agent than the stopping one has recorded, if that agent came within the delay or the exit came
/// after the end of the stop. It must have told the exits that it found at its start, and have been reporting for the time `observed`.
pub fn note_given_up_stops(state: &State, observed: Nanos, update: &mut AllocUpdate) {
    let Some(alloc) = state.alloc(update.id).filter(|alloc| has_interrupted_work(alloc, update)) else {
        return;
    };
    amend_interrupted(alloc, update, |name, task| {
        // A report about another task repeats this one's exit, which may be one of those.
        if alloc.tasks.get(name).is_some_and(|known| known.state == RunState::Dead) {
            return;
        }
        let Some((exit, last_stop)) = success(task).zip(stops(task).next_back()) else { return };
        let is_recorded_by_stopper = task.last_run().any(|kind| matches!(kind, TaskEventKind::Killed { .. }));
        let Some(end_of_delay) = task.end_of_delay().filter(|end| *end <= exit) else { return };
        let came_within_delay = exit - observed + REPORT_LAG < end_of_delay;
        if !is_recorded_by_stopper && (came_within_delay || end_of_stop(alloc, last_stop) < exit) {
            insert_before_exit(task, TaskEventKind::stop_given_up());
        }
    });
}

/// Settles the outcome of the interrupted work in a report. A success that has been proved stays.
pub(crate) fn settle(state: &State, alloc: &Alloc, update: &mut AllocUpdate) {
    if !has_interrupted_work(alloc, update) {
        return;
    }
    let may_have_stopped_itself = alloc.desired == DesiredStatus::Run
        && update.status == ClientStatus::Complete
        && alloc.client != ClientStatus::Complete
        && alloc.job.kind() == JobKind::Batch
        && state.time_to_own_stop(alloc).is_some()
        && !update.tasks.values().any(TaskState::has_expired);

    let (mut has_failed, mut has_found_success) = (false, false);
    amend_interrupted(alloc, update, |name, task| {
        if let Some(known) = alloc.tasks.get(name).filter(|known| is_proved(known, task)) {
            task.clone_from(known);
        } else if has_succeeded_within_delay(alloc, task) {
            insert_before_exit(task, TaskEventKind::finished_before_signal());
        } else if may_have_stopped_itself {
            fail(task);
        }
        has_failed |= task.failed;
        has_found_success |= task.has_finished_by_itself() && has_ended_with_stop(task);
    });
    if has_failed && update.status == ClientStatus::Complete {
        (update.status, update.description) = (ClientStatus::Failed, Name::from(ClientStatus::FAILED_TASKS));
    }
    if has_found_success && *update.description == *TaskEventKind::EXPIRED {
        revoke_expiry(alloc, update);
    }
}

/// Lets work count that had finished while its agent was down. The next one enforces the time limit before it looks for exits.
fn revoke_expiry(alloc: &Alloc, update: &mut AllocUpdate) {
    let has_finished =
        |task: &Task| update.tasks.get(task.name.as_str()).is_some_and(TaskState::has_finished_by_itself);
    if work(alloc).any(|task| task.leader && has_finished(task)) {
        amend_interrupted(alloc, update, |_, task| insert_before_exit(task, TaskEventKind::LeaderDead));
    }

    let is_done =
        |task: &Task| update.tasks.get(task.name.as_str()).is_some_and(|state| !state.was_interrupted());
    if work(alloc).all(is_done) {
        update.description = Name::from(ClientStatus::COMPLETED_TASKS);
    }
}

/// Whether a task's exit was noticed so soon after its last stop began that it may have come before.
fn has_ended_with_stop(task: &TaskState) -> bool {
    success(task).zip(stops(task).next_back()).is_some_and(|(exit, stop)| exit < stop + REPORT_LAG)
}

/// Returns the tasks whose results count.
fn work(alloc: &Alloc) -> impl Iterator<Item = &Task> {
    let tasks = alloc.task_group().into_iter().flat_map(|group| &group.tasks);
    tasks.filter(|task| !Phase::of(task).is_sidecar())
}

fn has_interrupted_work(alloc: &Alloc, update: &AllocUpdate) -> bool {
    alloc.job.kind().is_batch() && update.tasks.values().any(is_interrupted)
}

fn is_interrupted(task: &TaskState) -> bool {
    task.successful() && task.was_interrupted()
}

/// Calls `amend` for each task that has been interrupted without failing, except sidecars.
fn amend_interrupted(alloc: &Alloc, update: &mut AllocUpdate, mut amend: impl FnMut(&str, &mut TaskState)) {
    let states = Arc::make_mut(&mut update.tasks);
    for task in work(alloc) {
        if let Some(state) = states.get_mut(task.name.as_str()).filter(|state| is_interrupted(state)) {
            amend(&task.name, state);
        }
    }
}

fn is_proved(known: &TaskState, reported: &TaskState) -> bool {
    known.started_at == reported.started_at && known.has_finished_by_itself()
}

fn has_succeeded_within_delay(alloc: &Alloc, task: &TaskState) -> bool {
    // Skipping a delay that has begun leaves no event.
    let was_hurried = alloc.transition().no_shutdown_delay == Some(true);
    let Some(exit) = success(task).filter(|_| !was_hurried) else { return false };

    // An earlier stop does not matter if the task was seen to run after its end.
    let mut relevant = Cow::Borrowed(task);
    let mut newest_first = stops(task).rev();
    if let Some((last, earlier)) = newest_first.next().zip(newest_first.next())
        && end_of_stop(alloc, earlier) < last
        && last + REPORT_LAG < exit
    {
        relevant.to_mut().events.retain(|event| last <= event.time);
    }
    relevant.end_of_delay().is_some_and(|end| exit < end)
}

/// Returns when the exit of a task was recorded, if its code was 0.
fn success(task: &TaskState) -> Option<Timestamp> {
    let exit = task.events_of_last_run().iter().rfind(|event| is_exit(event))?;
    matches!(exit.kind, TaskEventKind::Terminated { exit_code: 0, signal: 0, .. }).then_some(exit.time)
}

const fn is_exit(event: &TaskEvent) -> bool {
    matches!(event.kind, TaskEventKind::Terminated { .. })
}

/// Returns when the stops of a task's last run began.
fn stops(task: &TaskState) -> impl DoubleEndedIterator<Item = Timestamp> {
    let events = task.events_of_last_run().iter();
    events.filter(|event| matches!(event.kind, TaskEventKind::Killing { .. })).map(|event| event.time)
}

/// Returns the date by which a stop has ended its task, unless it was given up.
fn end_of_stop(alloc: &Alloc, start: Timestamp) -> Timestamp {
    start + alloc.task_group().map_or(Nanos::ZERO, model::TaskGroup::time_to_stop) + SIGNAL_DELAY + REPORT_LAG
}

fn insert_before_exit(task: &mut TaskState, kind: TaskEventKind) {
    let Some(position) = task.events.iter().rposition(is_exit) else { return };
    let rest = task.events.split_off(position);
    task.push_event(TaskEvent { time: rest[0].time, kind });
    for event in rest {
        task.push_event(event);
    }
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
