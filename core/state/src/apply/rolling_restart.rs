//! Rolling restarts: a batch of allocations gets its turn when the one before is healthy again.
//!
//! The end of a turn follows from the entry that reports on its allocation, and the clients keep the deadlines: one that falls
//! silent makes its allocations unknown or lost, which ends the restart. The leader chooses each batch (`control::restarter`).

use std::collections::BTreeSet;

use model::{Alloc, AllocId, AllocRestart, ClientStatus, JobKey, Name};
use serde::{Deserialize, Serialize};

use super::{ApplyError, Change, Table};
use crate::tables::{RestartStatus, RollingRestart};
use crate::txn::Txn;

/// A write about the rolling restart of a job.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum RestartCommand {
    /// Begins one whose batches follow each other whatever else is down: all that servers of 0.3 know.
    Begin {
        /// The job.
        key: JobKey,
        /// Its allocations, in the order of their turns.
        allocs: Vec<AllocId>,
        /// The number of allocations that restart at a time.
        batch_size: usize,
    },
    /// Leaves the allocations alone that have not had their turn.
    Cancel(JobKey),
    /// Begins one that waits for a [`Self::Step`] before each batch.
    BeginPaced {
        /// The job.
        key: JobKey,
        /// Its allocations.
        allocs: Vec<AllocId>,
        /// The number of allocations that restart at a time.
        batch_size: usize,
    },
    /// Moves a paced one on, unless it has changed since the step was chosen.
    Step {
        /// The job.
        key: JobKey,
        /// The [`RollingRestart::modify_index`] that the leader saw.
        seen: u64,
        /// The step.
        step: RestartStep,
    },
}

/// The leader's decision between two batches.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum RestartStep {
    /// These allocations have their turn.
    Batch(Vec<AllocId>),
    /// None may restart now, for this reason.
    Wait(Name),
    /// It has waited too long, for this reason.
    Fail(Name),
    /// No allocation is left.
    Finish,
}

/// The state of an allocation whose turn it is.
enum Turn {
    Restarting,
    Done,
    Failed(&'static str),
}

impl Turn {
    fn of(alloc: &Alloc, paced: bool) -> Self {
        match (alloc.client, alloc.restart().and_then(|restart| restart.healthy)) {
            (ClientStatus::Lost | ClientStatus::Unknown, _) => {
                Self::Failed("is on a client that does not answer")
            }
            // The next batch waits for its replacement.
            _ if alloc.desired.is_terminal() && paced => Self::Done,
            _ if alloc.desired.is_terminal() => Self::Failed("was stopped during its restart"),
            (ClientStatus::Failed, _) => Self::Failed("has failed"),
            (ClientStatus::Complete, _) | (_, Some(true)) => Self::Done,
            (_, Some(false)) => Self::Failed("was not healthy again by its healthy_deadline"),
            (_, None) => Self::Restarting,
        }
    }
}

impl Txn<'_> {
    pub(super) fn change_restart(&mut self, command: &RestartCommand) -> Result<(), ApplyError> {
        match command {
            RestartCommand::Begin { key, allocs, batch_size }
            | RestartCommand::BeginPaced { key, allocs, batch_size } => {
                self.state.job(key).ok_or_else(|| ApplyError::JobNotFound(key.clone()))?;
                if self.state.running_restart(key).is_some() {
                    return Err(ApplyError::RestartInProgress(key.clone()));
                }

                let restart = RollingRestart {
                    status: RestartStatus::Running,
                    description: Name::from(""),
                    allocs: allocs.as_slice().into(),
                    next: 0,
                    current: Vec::new(),
                    restarted: 0,
                    batch_size: (*batch_size).max(1),
                    create_time: self.now(),
                    create_index: self.index(),
                    modify_index: self.index(),
                    paced: matches!(command, RestartCommand::BeginPaced { .. }),
                };
                self.begin_batch(key, restart);
            }
            RestartCommand::Cancel(key) => {
                let restart = self.state.running_restart(key).cloned();
                let restart = restart.ok_or_else(|| ApplyError::NoRestartInProgress(key.clone()))?;
                self.end_restart(key, restart, RestartStatus::Cancelled, "on request");
            }
            RestartCommand::Step { key, seen, step } => {
                let restart = self.state.running_restart(key).filter(|restart| restart.modify_index == *seen);
                let restart = restart.filter(|restart| restart.awaits_step()).cloned();
                self.take_step(
                    key,
                    restart.ok_or_else(|| ApplyError::NoRestartInProgress(key.clone()))?,
                    step,
                );
            }
        }
        Ok(())
    }

    fn take_step(&mut self, key: &JobKey, mut restart: RollingRestart, step: &RestartStep) {
        if self.state.job(key).is_some_and(|job| job.stop) {
            return self.end_restart(key, restart, RestartStatus::Cancelled, "the job was stopped");
        }

        match step {
            RestartStep::Finish => return self.end_restart(key, restart, RestartStatus::Successful, ""),
            RestartStep::Fail(reason) => {
                return self.end_restart(key, restart, RestartStatus::Failed, reason);
            }
            RestartStep::Wait(reason) => restart.description = Name::clone(reason),
            RestartStep::Batch(ids) => {
                let chosen = ids.iter().filter_map(|id| self.state.alloc(*id));
                let live = chosen.filter(|alloc| !alloc.is_terminal() && alloc.job_key() == *key);
                let live: BTreeSet<AllocId> = live.map(|alloc| alloc.id).collect();
                let (batch, later): (Vec<_>, Vec<_>) =
                    restart.remaining().iter().partition(|id| live.contains(id));
                for id in &batch {
                    self.set_turn(
                        key,
                        *id,
                        Some(AllocRestart { request: restart.create_index, healthy: None }),
                    );
                }
                restart.allocs = [restart.done(), &batch, &later].concat().into();
                restart.next += batch.len();
                (restart.current, restart.description) = (batch, Name::from(""));
            }
        }
        self.changes.push(Change::Table(Table::Jobs));
        self.store_restart(key, restart);
    }

    /// Moves on the restarts in which an allocation whose turn it is has changed.
    pub(crate) fn advance_restarts(&mut self) {
        for key in std::mem::take(&mut self.restarting) {
            if let Some(restart) =
                self.state.running_restart(&key).filter(|restart| !restart.awaits_step()).cloned()
            {
                self.advance_restart(&key, restart);
            }
        }
    }

    fn advance_restart(&mut self, key: &JobKey, mut restart: RollingRestart) {
        if self.state.job(key).is_some_and(|job| job.stop) {
            return self.end_restart(key, restart, RestartStatus::Cancelled, "the job was stopped");
        }

        let (mut is_done, mut failure) = (true, None);
        for alloc in restart.current.iter().filter_map(|id| self.state.alloc(*id)) {
            match Turn::of(alloc, restart.paced) {
                Turn::Restarting => is_done = false,
                Turn::Done => {}
                Turn::Failed(how) => {
                    let trouble = alloc.trouble().map(|text| format!(": {text}")).unwrap_or_default();
                    failure = Some(format!("allocation {} {how}{trouble}", alloc.id.short()));
                }
            }
        }

        if let Some(reason) = failure {
            self.end_restart(key, restart, RestartStatus::Failed, &reason);
        } else if is_done {
            restart.restarted += restart.current.len();
            self.begin_batch(key, restart);
        }
    }

    /// Gives the next allocations that still run their turn, or leaves that to the leader.
    fn begin_batch(&mut self, key: &JobKey, mut restart: RollingRestart) {
        self.end_turns(key, &mut restart);
        if restart.paced {
            self.changes.extend([Change::Table(Table::Jobs), Change::RestartDue(key.clone())]);
            return self.store_restart(key, restart);
        }

        while restart.current.len() < restart.batch_size
            && let Some(&id) = restart.allocs.get(restart.next)
        {
            restart.next += 1;
            let runs = self.state.alloc(id).is_some_and(|alloc| {
                alloc.client == ClientStatus::Running && !alloc.is_terminal() && alloc.job_key() == *key
            });
            if runs {
                self.set_turn(key, id, Some(AllocRestart { request: restart.create_index, healthy: None }));
                restart.current.push(id);
            }
        }

        if restart.current.is_empty() {
            self.end_restart(key, restart, RestartStatus::Successful, "");
        } else {
            self.changes.push(Change::Table(Table::Jobs));
            self.store_restart(key, restart);
        }
    }

    fn end_restart(
        &mut self,
        key: &JobKey,
        mut restart: RollingRestart,
        status: RestartStatus,
        reason: &str,
    ) {
        self.end_turns(key, &mut restart);
        (restart.status, restart.description) = (status, Name::from(reason));
        self.changes.push(Change::Job(key.clone()));
        self.store_restart(key, restart);
    }

    fn end_turns(&mut self, key: &JobKey, restart: &mut RollingRestart) {
        for id in std::mem::take(&mut restart.current) {
            self.set_turn(key, id, None);
        }
    }

    fn set_turn(&mut self, key: &JobKey, id: AllocId, turn: Option<AllocRestart>) {
        let Some(mut alloc) = self.state.alloc(id).map(|alloc| Alloc::clone(alloc)) else { return };
        alloc.rare_mut().restart = turn;
        self.store_alloc(key, alloc, false);
    }

    fn store_restart(&mut self, key: &JobKey, mut restart: RollingRestart) {
        restart.modify_index = self.index();
        self.state.change_record(key, |record| record.restart = Some(Box::new(restart)));
    }
}
