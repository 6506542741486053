//! The database of a simulated client: what it still knows after its agent was killed.
//!
//! As in production, what is put in is written a little later, or at once before a task is started. Limits: what is written
//! is never lost.

use std::collections::BTreeMap;
use std::sync::Arc;

use lifecycle::reattach::{Recorded, TaskRecovery};
use lifecycle::restart::RestartWindow;
use model::link::Assignment;
use model::{AllocId, Job, Name, TaskStates};

/// An allocation as it was recorded.
#[derive(Clone, Debug)]
pub(super) struct Record {
    pub(super) assignment: Assignment,
    pub(super) job: Arc<Job>,
    pub(super) tasks: TaskStates,
    pub(super) restarts: BTreeMap<Name, RestartWindow>,
    /// Whether a process was recorded as started.
    pub(super) started: bool,
}

impl Record {
    /// An allocation of which nothing has happened.
    pub(super) fn new(assignment: &Assignment, job: &Arc<Job>) -> Self {
        Self {
            assignment: assignment.clone(),
            job: Arc::clone(job),
            tasks: TaskStates::default(),
            restarts: BTreeMap::new(),
            started: false,
        }
    }

    /// Returns the state that the next agent starts with; `runs` says whether the process, or its remains, still exists.
    pub(super) fn recorded(&self, runs: bool, rebooted: bool) -> (Recorded, BTreeMap<Name, TaskRecovery>) {
        let (tasks, restarts) = (self.tasks.clone(), self.restarts.clone());
        let found = match (runs, self.started) {
            (true, _) => Some(TaskRecovery::Recovered),
            (false, true) => {
                Some(TaskRecovery::Lost { message: Name::from("its process is gone"), rebooted })
            }
            (false, false) => None,
        };
        let task = self.job.task_groups.first().and_then(|group| group.tasks.first());
        let found = task.zip(found).map(|(task, found)| (Name::from(task.name.as_str()), found));
        (Recorded { tasks, restarts, rebooted, ..Recorded::default() }, found.into_iter().collect())
    }
}

/// All that is recorded.
#[derive(Debug, Default)]
pub(super) struct Records {
    records: BTreeMap<AllocId, Record>,
    /// The on-disk versions of the records that changed since the last write.
    written: BTreeMap<AllocId, Option<Record>>,
}

impl Records {
    /// Records what the servers want of an allocation.
    pub(super) fn put(&mut self, assignment: &Assignment, job: &Arc<Job>) {
        self.note(assignment.id);
        if let Some(known) = self.records.get_mut(&assignment.id) {
            (known.assignment, known.job) = (assignment.clone(), Arc::clone(job));
            return;
        }
        self.records.insert(assignment.id, Record::new(assignment, job));
    }

    /// Changes what is recorded of an allocation.
    pub(super) fn change(&mut self, alloc: AllocId, change: impl FnOnce(&mut Record)) {
        self.note(alloc);
        if let Some(record) = self.records.get_mut(&alloc) {
            change(record);
        }
    }

    pub(super) fn remove(&mut self, alloc: AllocId) {
        self.note(alloc);
        self.records.remove(&alloc);
    }

    fn note(&mut self, alloc: AllocId) {
        self.written.entry(alloc).or_insert_with(|| self.records.get(&alloc).cloned());
    }

    /// Writes everything to the disk.
    pub(super) fn write(&mut self) {
        self.written.clear();
    }

    /// The agent was killed: what was not written is lost.
    pub(super) fn cut(&mut self) {
        for (alloc, written) in std::mem::take(&mut self.written) {
            match written {
                Some(record) => drop(self.records.insert(alloc, record)),
                None => drop(self.records.remove(&alloc)),
            }
        }
    }

    /// Everything, for the next agent.
    pub(super) fn read(&self) -> Vec<Record> {
        self.records.values().cloned().collect()
    }
}
