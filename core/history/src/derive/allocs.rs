//! Records of allocations. Those of one entry that share a job and a fate are one record.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::{
    Alloc, AllocUpdate, ClientStatus, Incident, JobKey, StopReason, TaskEventKind, TaskFailure, TaskState,
};
use state::{Change, Command, State};

use super::Records;
use super::checks::HealthChange;
use crate::{Action, Record, Subject};

/// Returns the allocations of which a command reports a failure, an empty disk or an end, as they are before it. Few reports do.
pub(super) fn reported(state: &State, command: &Command) -> Vec<Arc<Alloc>> {
    let Command::UpdateAllocs { updates, .. } = command else { return Vec::new() };
    let is_eventful = |update: &&AllocUpdate| {
        let mut kinds = update.tasks.values().flat_map(|task| &task.events).map(|event| &event.kind);
        update.status.is_terminal()
            || kinds.any(|kind| {
                matches!(kind, TaskEventKind::Restarting { .. } | TaskEventKind::RestartSignal { .. })
                    || kind.failure().is_some()
                    || empty_disk(kind).is_some()
            })
    };

    let mut allocs: Vec<_> =
        updates.iter().filter(is_eventful).filter_map(|update| state.alloc(update.id).cloned()).collect();
    allocs.sort_unstable_by_key(|alloc| alloc.id);
    allocs.dedup_by_key(|alloc| alloc.id);
    allocs
}

/// Something that happened to an allocation. It is put into words once for all that share it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Fate {
    Placed { is_replacement: bool },
    StopRequested,
    Stopped(Action, &'static str),
    Preempted(Option<JobKey>),
    Completed,
    Failed,
    Reported(Action, String),
}

impl Fate {
    fn record(self, alloc: &Alloc) -> Record {
        let (group, version) = (&alloc.group, alloc.job.version);
        let (action, words) = match &self {
            Self::Placed { is_replacement: false } => (Action::AllocPlaced, "placed"),
            Self::Placed { is_replacement: true } => (Action::AllocPlaced, "placed as a replacement"),
            Self::StopRequested => (Action::AllocStopRequested, "told to stop"),
            Self::Stopped(action, words) => (*action, *words),
            Self::Preempted(_) => (Action::AllocPreempted, "preempted"),
            Self::Completed => (Action::AllocCompleted, "completed"),
            Self::Failed => (Action::AllocFailed, "failed"),
            Self::Reported(action, words) => (*action, words.as_str()),
        };

        let record =
            Record::new(Subject::job(&alloc.job), action, format!("({group}, version {version}): {words}"));
        Record { preempted_by: if let Self::Preempted(by) = self { by } else { None }, ..record }
    }
}

/// Collects allocations by job version, group and fate.
#[derive(Default)]
struct Fates<'a> {
    records: Vec<Record>,
    open: BTreeMap<Key<'a>, usize>,
    /// The placements of a plan come in long runs, which then need no look-up.
    last: Option<(Key<'a>, usize)>,
}

type Key<'a> = (&'a str, &'a str, u64, &'a str, Fate);

impl<'a> Fates<'a> {
    fn add(&mut self, alloc: &'a Alloc, fate: Fate) {
        let key = (&*alloc.job.namespace, &*alloc.job.id, alloc.job.version, &*alloc.group, fate);
        let known = self
            .last
            .as_ref()
            .filter(|(last, _)| *last == key)
            .map(|(_, at)| at)
            .or_else(|| self.open.get(&key));
        let at = known
            .copied()
            .filter(|at| self.records[*at].allocs.len() < Record::MAX_ALLOCS)
            .unwrap_or_else(|| {
                self.records.push(key.4.clone().record(alloc));
                self.open.insert(key.clone(), self.records.len() - 1);
                self.records.len() - 1
            });

        self.records[at].allocs.push(alloc.into());
        self.last = Some((key, at));
    }
}

impl Records<'_> {
    pub(super) fn of_reports(&mut self, before: &[Arc<Alloc>], checks: &[HealthChange]) {
        let state = self.state;
        let pairs = || before.iter().filter_map(|old| Some((old, state.alloc(old.id)?)));
        let mut fates = Fates::default();

        for change in checks {
            if let Some(alloc) = state.alloc(change.alloc).filter(|alloc| !alloc.is_terminal())
                && let Some((action, words)) = change.describe(state)
            {
                fates.add(alloc, Fate::Reported(action, words));
            }
        }
        for (old, new) in pairs() {
            // Every task gets the event, perhaps in a report of its own.
            if let (None, Some(message)) = (empty_start(old), empty_start(new)) {
                fates.add(new, Fate::Reported(Action::DiskEmpty, message.to_owned()));
            }
        }
        // However a task ends that is being stopped, it has not crashed.
        for (old, new) in pairs().filter(|(old, _)| !old.desired.is_terminal()) {
            for (name, task) in new.tasks.iter() {
                for (action, words) in task_events(old.tasks.get(name), task) {
                    fates.add(new, Fate::Reported(action, format!("task {name:?} {words}")));
                }
            }
        }
        for (_, new) in pairs().filter(|(old, _)| !old.client_terminal()) {
            match new.client {
                ClientStatus::Failed => fates.add(new, Fate::Failed),
                ClientStatus::Complete if !new.desired.is_terminal() => fates.add(new, Fate::Completed),
                _ => {}
            }
        }
        fates.records.into_iter().for_each(|record| self.add(record));
    }

    /// Adds what a plan does to allocations, or what somebody asks of them.
    pub(super) fn of_plans(&mut self) {
        let (state, applied) = (self.state, self.applied);
        let changed = |id| state.alloc(id).filter(|alloc| alloc.alloc_modify_index == applied.index);
        let mut fates = Fates::default();

        match self.command() {
            Command::ApplyPlans(group) => {
                for plan in group.commits.iter().map(|commit| &commit.plan) {
                    for (alloc, stop) in plan.stops.iter().filter_map(|stop| Some((changed(stop.id)?, stop)))
                    {
                        if let Some(fate) =
                            stopped(state, alloc, stop.reason).filter(|_| stop.desired.is_terminal())
                        {
                            fates.add(alloc, fate);
                        }
                    }
                    for alloc in plan.preemptions.iter().filter_map(|preemption| changed(preemption.id)) {
                        fates.add(alloc, Fate::Preempted(Some(plan.job.clone())));
                    }
                }
                for change in &applied.changes {
                    if let Change::Alloc { alloc, .. } = change
                        && alloc.create_index == applied.index
                    {
                        fates.add(alloc, Fate::Placed { is_replacement: !alloc.previous.is_none() });
                    }
                }
            }
            Command::SetAllocTransitions { transitions, .. } if self.entry.origin.is_some() => {
                let allocs = transitions.iter().filter_map(|(id, _)| changed(*id));
                allocs.for_each(|alloc| fates.add(alloc, Fate::StopRequested));
            }
            _ => {}
        }

        let author = self.entry.origin.as_ref().map(|origin| &origin.author);
        fates.records.into_iter().for_each(|record| self.add(Record { author: author.cloned(), ..record }));
    }
}

/// Returns the fate of an allocation that a plan stops; none for one that had ended by itself.
fn stopped(state: &State, alloc: &Alloc, reason: StopReason) -> Option<Fate> {
    let (action, words) = match reason {
        _ if matches!(alloc.client, ClientStatus::Complete | ClientStatus::Failed) => return None,
        StopReason::Lost | StopReason::Unknown => (Action::AllocLost, "lost with its node"),
        StopReason::NotNeeded => (Action::AllocStopped, "stopped, since the job no longer needs it"),
        StopReason::Updating => (Action::AllocStopped, "stopped for a new version"),
        StopReason::Migrating | StopReason::GangBroken if state.rebalance_destination(alloc.id).is_some() => {
            (Action::AllocRebalanced, "stopped to be moved by a rebalance")
        }
        StopReason::Migrating | StopReason::Tainted if alloc.transition().should_reschedule() => {
            (Action::AllocReplaced, "stopped on request")
        }
        StopReason::Migrating | StopReason::Tainted => (Action::AllocMigrated, "stopped to leave its node"),
        StopReason::Rescheduled => (Action::AllocReplaced, "stopped to be replaced"),
        StopReason::Reconnected => {
            (Action::AllocReplaced, "stopped, since it has a double after a reconnect")
        }
        StopReason::GangBroken => (Action::AllocReplaced, "stopped with the rest of its gang"),
        StopReason::Preempted { .. } => return Some(Fate::Preempted(None)),
        StopReason::None | StopReason::InPlace => (Action::AllocReplaced, "stopped"),
    };
    Some(Fate::Stopped(action, words))
}

/// Returns the message which says that an allocation started without earlier data.
fn empty_start(alloc: &Alloc) -> Option<&str> {
    alloc.tasks.values().flat_map(|task| &task.events).find_map(|event| empty_disk(&event.kind))
}

fn empty_disk(event: &TaskEventKind) -> Option<&str> {
    let TaskEventKind::Hook { kind, message, .. } = event else { return None };
    (**kind == *TaskEventKind::EPHEMERAL_DISK).then_some(&**message)
}

/// Returns the failures and restarts that a report adds to a task.
fn task_events(old: Option<&TaskState>, new: &TaskState) -> Vec<(Action, String)> {
    let was_known = |position: usize, incident: Incident<'_>| {
        // A clean exit turns into a failure only with the restart that follows it.
        let deciding = position + usize::from(incident == Incident::Failed(TaskFailure::EndedEarly));
        old.zip(new.events.get(deciding)).is_some_and(|(old, event)| old.events.contains(event))
    };
    let news = new.incidents().filter(|(position, incident)| !was_known(*position, *incident));
    news.filter_map(|(_, incident)| match incident {
        Incident::Restarted(reason) => Some((Action::TaskRestarted, format!("was restarted: {reason}"))),
        // This verdict follows from a failure, which has its own record.
        Incident::Failed(TaskFailure::Unhealthy(_)) if new.failed => None,
        Incident::Failed(failure @ TaskFailure::EndedEarly) => {
            Some((Action::TaskFailed, format!("{failure}, although it has to keep running")))
        }
        Incident::Failed(failure) => Some((Action::TaskFailed, failure.to_string())),
    })
    .collect()
}
