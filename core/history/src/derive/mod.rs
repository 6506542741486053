//! From an entry of the log to its records. This runs while entries are applied, so it looks only at what the entry names.

mod allocs;
mod checks;
mod deployments;
mod job_changes;
mod jobs;
mod nodes;
mod objects;
mod rebalance;

use std::sync::Arc;

use model::{Alloc, Job, Node};
use state::{Applied, Command, Entry, State};

use crate::{Action, Position, Record, Subject};

/// An entry, with what it is about to replace or remove.
#[derive(Debug)]
pub struct Observation<'a> {
    entry: &'a Entry,
    job: Option<Arc<Job>>,
    nodes: Vec<Arc<Node>>,
    allocs: Vec<Arc<Alloc>>,
    checks: Vec<checks::HealthChange>,
    /// The objects that it deletes by id, with their names.
    deleted: Vec<Subject>,
}

impl<'a> Observation<'a> {
    /// Looks at the state before an entry is applied.
    #[must_use]
    pub fn before(state: &State, entry: &'a Entry) -> Self {
        let command = &entry.command;
        let job =
            if let Command::DeregisterJob { key, purge: true, .. } = command { state.job(key) } else { None };
        Self {
            entry,
            job: job.cloned(),
            nodes: nodes::named(command).iter().filter_map(|id| state.node(*id).cloned()).collect(),
            allocs: allocs::reported(state, command),
            checks: checks::reported(state, command),
            deleted: objects::deleted(state, command),
        }
    }

    /// Returns the records of the entry, given the state after it.
    #[must_use]
    pub fn records(self, state: &State, applied: &Applied) -> Vec<Record> {
        if applied.reply.is_err() {
            return Vec::new();
        }

        let mut records = Records { state, entry: self.entry, applied, all: Vec::new() };
        records.of_nodes(&self.nodes);
        records.of_objects(self.deleted);
        records.of_reports(&self.allocs, &self.checks);
        records.of_rebalance();
        records.of_deployments();
        records.of_plans();
        records.of_jobs(self.job.as_deref());
        records.all
    }
}

/// The records of one entry while they are collected.
struct Records<'a> {
    state: &'a State,
    entry: &'a Entry,
    applied: &'a Applied,
    all: Vec<Record>,
}

impl<'a> Records<'a> {
    const fn command(&self) -> &'a Command {
        &self.entry.command
    }

    /// Adds something that followed from the entry.
    fn add(&mut self, mut record: Record) {
        record.position = Position(self.applied.index, u32::try_from(self.all.len()).unwrap_or(u32::MAX));
        record.time = self.state.now;
        self.all.push(record);
    }

    /// Adds what the entry itself does, in the name of its author if it has one.
    fn add_requested(&mut self, subject: Subject, action: Action, message: impl AsRef<str>) {
        let author = self.entry.origin.as_ref().map(|origin| origin.author.clone());
        self.add(Record { author, ..Record::new(subject, action, message) });
    }
}
