//! Taking over what an earlier agent ran.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use driver::{RecoverError, TaskHandle};
use futures::FutureExt as _;
use lifecycle::AllocMachine;
use lifecycle::alloc::{Action, Event};
use lifecycle::reattach::{self, TaskRecovery};
use lifecycle::task::MOVED;
use model::link::Assignment;
use model::{AllocId, Name, Nanos, Now, RunState, Task, TaskEventKind, TaskState, TaskStates, Uptime};
use text::with_causes;

use super::dir_survey::DirSurvey;
use super::move_error::MoveError;
use super::moved::{check_state_dir, follow_moves, recover_moved};
use super::operate::{learn_address, untold_gap, wait};
use super::push::{context, prepare};
use super::run::{Engine, Unconfirmed};
use super::runner::Runner;
use crate::setup::note_lost_artifacts;
use crate::shared::Shared;
use crate::state_db::Recorded;
use crate::task::{AllocContext, record_service_environment};
use crate::{clock, network};

/// An allocation that was recorded, and what the drivers found of its tasks.
pub(crate) struct Restored {
    recorded: Recorded,
    context: AllocContext,
    found: BTreeMap<Name, TaskRecovery>,
    has_moved: bool,
    /// Whether its directory is an earlier one than that in which it last ran.
    has_earlier_dir: bool,
}

impl Restored {
    /// Returns its id if tasks still run with paths that no longer exist.
    fn moved(&self) -> Option<AllocId> {
        (self.has_moved && !recovered(&self.found).is_empty()).then_some(self.recorded.assignment.id)
    }
}

/// An allocation that the engine knows again, and what is to be done for it.
struct TakenOver {
    id: AllocId,
    /// Tasks that a driver holds again.
    running: Vec<Name>,
    actions: Vec<Action>,
    has_dir: bool,
    /// Whether the servers had said that it is lost, and awaited only for a time.
    is_lost: bool,
}

/// Does what [`recover`] does for an agent that is to start tasks, unless a change of its directories would lose data.
pub(crate) async fn recover_checked(
    shared: &Shared,
    recorded: Vec<Recorded>,
) -> Result<Vec<Restored>, MoveError> {
    check_state_dir(shared)?;
    let mut restored = recover(shared, recorded).await;
    let mut surveys = Vec::with_capacity(restored.len());
    for Restored { recorded, context, has_moved, has_earlier_dir, .. } in &mut restored {
        let Some(survey) = DirSurvey::of(shared, context, &recorded.tasks) else { continue };
        *has_moved |= survey.was_renamed().await;
        *has_earlier_dir = survey.is_earlier();
        surveys.push(survey);
    }
    follow_moves(shared, surveys).await?;
    Ok(restored)
}

/// Asks the drivers for the tasks of recorded allocations.
pub(crate) async fn recover(shared: &Shared, recorded: Vec<Recorded>) -> Vec<Restored> {
    let mut restored = Vec::with_capacity(recorded.len());
    for recorded in recorded {
        let mut found = BTreeMap::new();
        let context = context(shared, &recorded.assignment, &recorded.job);
        let mut has_moved = false;
        for task in context.task_group().into_iter().flat_map(|group| &group.tasks) {
            let name = Name::from(task.name.as_str());
            // A start whose agent was killed before it could record the handle.
            let unrecorded = || find_unrecorded(shared, &context, task);
            if let Some(handle) = recorded.handles.get(&name).cloned().or_else(unrecorded) {
                let mut recovered = recover_task(shared, &handle).await;
                if recovered != TaskRecovery::Recovered && recover_moved(shared, &handle).await {
                    (recovered, has_moved) = (TaskRecovery::Recovered, true);
                }
                if let (TaskRecovery::Recovered, Some(driver)) =
                    (&recovered, shared.drivers.get(&handle.driver))
                {
                    learn_address(shared, &context, &name, &*driver).await;
                }
                found.insert(name, recovered);
            }
        }
        restored.push(Restored { recorded, context, found, has_moved, has_earlier_dir: false });
    }
    restored
}

/// Looks for a task that has no recorded handle. If its driver cannot tell, the task is in doubt until its start.
pub(super) fn find_unrecorded(shared: &Shared, context: &AllocContext, task: &Task) -> Option<TaskHandle> {
    shared.drivers.find(&task.driver, &context.task_id(&task.name)).unwrap_or_else(|error| {
        let alloc = context.id;
        tracing::warn!(%alloc, task = %task.name, %error, "cannot tell whether the task already runs");
        shared.allocs.show_doubt(context.id, &task.name);
        None
    })
}

/// Asks a driver for one task.
pub(super) async fn recover_task(shared: &Shared, handle: &TaskHandle) -> TaskRecovery {
    let lost =
        |message: String| TaskRecovery::Lost { message: Name::from(message), rebooted: shared.rebooted };
    let Some(driver) = shared.drivers.get(&handle.driver) else {
        return lost(format!("driver {:?} is not available on this node any more", handle.driver));
    };
    match driver.recover(handle).await {
        Ok(()) => TaskRecovery::Recovered,
        Err(RecoverError::Lost { reason, .. }) => lost(reason),
        Err(error @ RecoverError::Handle(_)) => lost(with_causes(&error)),
    }
}

/// Returns when an earlier agent received an allocation. After a reboot only dates can tell.
fn arrival(shared: &Shared, assignment: &Assignment) -> Uptime {
    let now = clock::both();
    let date = match shared.db.arrival(assignment.id) {
        Some(arrival) if !shared.rebooted => return arrival.uptime,
        Some(arrival) => arrival.date,
        None if assignment.created.is_never() => now.date,
        None => assignment.created,
    };
    let uptime = now.uptime_at(date);
    shared.db.put_arrival(assignment.id, Now { date, uptime });
    uptime
}

/// The tasks that a driver holds again.
pub(super) fn recovered(found: &BTreeMap<Name, TaskRecovery>) -> Vec<Name> {
    found
        .iter()
        .filter(|(_, found)| **found == TaskRecovery::Recovered)
        .map(|(task, _)| Name::clone(task))
        .collect()
}

/// Records the files that tasks have lost since their start, and returns the tasks that have to fetch artifacts again.
fn note_lost_files(
    shared: &Shared,
    context: &AllocContext,
    tasks: &TaskStates,
    has_lost_dir: bool,
) -> BTreeSet<Name> {
    if tasks.values().all(|task| task.state == RunState::Dead) {
        return BTreeSet::new();
    }
    if has_lost_dir {
        tasks.keys().for_each(|task| shared.db.forget_rendered(context.id, task));
    }
    let started = tasks.iter().filter(|(_, state)| !state.started_at.is_never()).map(|(task, _)| task);
    started.filter(|task| note_lost_artifacts(shared, context, task, has_lost_dir)).cloned().collect()
}

/// Whether a task has ended by itself, and waits out the delay of its restart policy.
fn is_in_restart_delay(task: &TaskState) -> bool {
    use TaskEventKind::{Restarting, Started};

    let mut events = task.events.iter().map(|event| &event.kind);
    let last = events.rfind(|kind| matches!(kind, Restarting { .. } | Started));
    matches!(last, Some(Restarting { start_delay, .. }) if *start_delay > Nanos::ZERO)
}

impl Engine {
    /// Goes on with what an earlier agent ran.
    pub(crate) fn restore(&mut self, restored: Vec<Restored>) {
        self.moved = restored.iter().filter_map(Restored::moved).collect();
        // All are known before anything is done: some wait for others.
        let known: Vec<TakenOver> = restored.into_iter().map(|one| self.take_over(one)).collect();
        self.cut_off_at = self.restore_contact();
        self.restore_disks();
        let absence = self.absence();
        for TakenOver { id, running, actions, has_dir, is_lost } in known {
            if let Some(runner) = self.runners.get(&id) {
                // After a reboot, a recovered task may be no more than an exit that its driver has kept.
                let is_idle = (running.is_empty() || self.shared.rebooted) && !runner.machine.is_over();
                let needs_servers = is_idle || is_lost || runner.machine.must_stop_after(absence);
                self.unconfirmed.insert(id, Unconfirmed { starts: Vec::new(), needs_servers });
            }
            if is_lost {
                self.lost_before.insert(id);
            }
            for task in &running {
                self.watch(id, task, false);
            }
            self.act(id, actions);
            self.shared.allocs.show_dir(id, has_dir);
            let stop = self.runners.get(&id).and_then(|runner| runner.stop_told);
            if let Some(no_shutdown_delay) = stop {
                self.tell(id, Event::Stop { no_shutdown_delay });
            }
            for task in running {
                self.tell_known_exit(id, task);
            }
        }
        if self.foreign().next().is_some() {
            self.tell_connection();
            self.show_foreign();
        }
        let allocations = self.unconfirmed.values().filter(|held| held.needs_servers).count();
        if allocations > 0 {
            tracing::info!(
                allocations,
                "what may have been replaced is started once a server says that it is still wanted"
            );
        }
    }

    /// Restarts the tasks whose directories have moved, now that the servers have said which they still want or do not answer.
    pub(super) fn restart_moved(&mut self) {
        for id in std::mem::take(&mut self.moved) {
            if self.runners.get(&id).is_some_and(|runner| runner.stop_told.is_none()) {
                self.tell(id, Event::Restart { revive: false, task: None, reason: Name::from(MOVED) });
            }
        }
    }

    /// Tells the end of a task now if its driver knows it already. A stop from the servers could overtake the task's watcher,
    /// and a task that has failed would count as stopped.
    fn tell_known_exit(&mut self, id: AllocId, task: Name) {
        let Some(runner) = self.runners.get_mut(&id) else { return };
        let Some(driver) = runner.context.driver(&self.shared.drivers, &task) else { return };
        let Some(exit) = wait(&*driver, &runner.context.task_id(&task)).now_or_never() else { return };
        // What the watcher says is outdated then.
        let slot = runner.slot(&task);
        slot.run = slot.run.wrapping_add(1);
        let gap = untold_gap(&*driver, &runner.context.task_id(&task));
        if let Some(event) = gap {
            self.tell(id, Event::Task { task: Name::clone(&task), event });
        }
        self.exited(id, task, exit);
    }

    /// Lets allocations of an earlier agent start, now that the servers have said which of them they still want. What belongs
    /// to another cluster waits for its own servers.
    pub(super) fn resume_unconfirmed(&mut self) {
        let leaving = self.is_leaving();
        self.resume(|runner| leaving || !runner.foreign);
    }

    /// Lets the restarts go on that the earlier agent would have made without servers too, now that none answers. So does the stop
    /// of an allocation whose `stop_on_client_after` has passed, which starts only poststop tasks.
    pub(super) fn resume_restarts(&mut self) {
        let (rebooted, absence) = (self.shared.rebooted, self.absence());
        self.resume(|Runner { machine, foreign, .. }| {
            let is_restarting =
                machine.reported().is_some_and(|report| report.tasks.values().any(is_in_restart_delay));
            !rebooted && !foreign && (is_restarting || machine.must_stop_after(absence))
        });
    }

    /// Makes the starts of the allocations for which `may_go_on` holds, and of those that need no servers.
    fn resume(&mut self, may_go_on: impl Fn(&Runner) -> bool) {
        for (id, held) in std::mem::take(&mut self.unconfirmed) {
            if !held.needs_servers || self.runners.get(&id).is_none_or(&may_go_on) {
                self.act(id, held.starts);
            } else {
                self.unconfirmed.insert(id, held);
            }
        }
    }

    fn take_over(
        &mut self,
        Restored { recorded, context, found, has_earlier_dir, .. }: Restored,
    ) -> TakenOver {
        let Recorded { assignment, job, tasks, restarts, identities, cluster, .. } = recorded;
        let id = assignment.id;
        // In doubt it is there: an heir would otherwise start empty.
        let has_dir = context.paths.as_ref().is_some_and(|paths| files::is_dir(&paths.root).unwrap_or(true));
        let has_lost_dir = has_earlier_dir || (context.paths.is_some() && !has_dir);
        for (task, held) in identities {
            context.credentials.put_identities(&task, held);
        }
        let running = recovered(&found);
        let without_artifacts = note_lost_files(&self.shared, &context, &tasks, has_lost_dir);
        for task in &running {
            record_service_environment(&self.shared, &context, task);
        }
        // A reboot empties the directory of secrets.
        for (task, _) in
            tasks.iter().filter(|(_, state)| !self.shared.rebooted && !state.started_at.is_never())
        {
            context.credentials.note_running(task);
        }
        let prepared =
            prepare(&self.shared, context, &assignment, Arc::clone(&job), arrival(&self.shared, &assignment));
        // A soft reboot, or the restart of a container that holds the agent, keeps the boot id.
        let rebooted = self.shared.rebooted
            || (running.is_empty() && (has_lost_dir || network::has_vanished(&self.shared, id)));
        let healthy_at = self.shared.db.healthy_at(id, job.version);
        let is_foreign = !cluster.is_empty() && cluster != self.cluster;
        let is_wanted = !is_foreign && !assignment.desired.is_terminal();
        let may_have_stopped_itself = is_wanted && self.shared.db.contact().is_none();
        let older_agent = self.shared.db.older_agent();
        let known = reattach::Recorded {
            tasks,
            restarts,
            rebooted,
            has_lost_dir,
            without_artifacts,
            healthy_at,
            may_have_stopped_itself,
            older_agent,
        };
        let rules = prepared.rules.clone();
        let (machine, actions) = AllocMachine::restore(clock::both(), rules, known, found);
        let over = machine.is_over();
        self.insert(&assignment, prepared, machine);
        if let Some(runner) = self.runners.get_mut(&id) {
            runner.ended_at = (over && has_dir).then(clock::uptime);
            // Its index is learnt again, so that nothing that changed meanwhile is missed.
            runner.modify_index = 0;
            runner.foreign = is_foreign;
            runner.cluster = cluster;
        }
        TakenOver { id, running, actions, has_dir, is_lost: !over && assignment.awaited_for.is_some() }
    }
}
