//! Foreign allocations in the engine: those that run here for another cluster than the one whose servers the client has met.
//!
//! New servers know nothing of it until a saved state is restored or its job is adopted. It is kept as while no server
//! answers, and its room counts as taken; once servers list it, it goes on as if nothing had happened.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lifecycle::ownership::was_of;
use model::link::{AllocPush, Assignment};
use model::{AllocId, DesiredStatus, Name};

use super::run::Engine;
use super::runner::Runner;
use crate::foreign::Foreign;
use crate::message::ControlError;
use crate::task::AllocContext;

impl Engine {
    /// Learns from a complete push whose servers these are, and which allocations are another cluster's.
    pub(super) fn identify_cluster(&mut self, push: &AllocPush) {
        if !push.cluster.is_empty() && push.cluster != self.cluster {
            self.cluster = Name::clone(&push.cluster);
            self.shared.db.put_cluster(None, &self.cluster);
        }
        let assigned = push.allocs.iter().map(|assignment| assignment.id);
        let listed: BTreeSet<AllocId> = assigned.chain(push.ended.iter().copied()).collect();
        let mut changed = false;
        for (id, runner) in &mut self.runners {
            let own = listed.contains(id) || was_of(&runner.cluster, runner.created, &self.cluster);
            if own && runner.cluster != self.cluster {
                runner.cluster = Name::clone(&self.cluster);
                self.shared.db.put_cluster(Some(*id), &self.cluster);
            }
            changed |= std::mem::replace(&mut runner.foreign, !own) == own;
        }
        if changed {
            self.tell_connection();
            self.show_foreign();
            self.log_foreign();
        }
    }

    /// Learns from a push of changes which foreign allocations the servers have adopted, and returns them.
    pub(super) fn note_adoptions(&mut self, push: &AllocPush) -> Vec<AllocId> {
        let mut adopted = Vec::new();
        for id in push.allocs.iter().map(|assignment| assignment.id) {
            let Some(runner) = self.runners.get_mut(&id).filter(|runner| runner.foreign) else { continue };
            // Indexes of two clusters cannot be compared.
            (runner.foreign, runner.modify_index) = (false, 0);
            runner.cluster = Name::clone(&self.cluster);
            self.shared.db.put_cluster(Some(id), &self.cluster);
            adopted.push(id);
        }
        if !adopted.is_empty() {
            self.tell_connection();
            self.show_foreign();
            tracing::info!(allocations = adopted.len(), "the servers have adopted allocations of this node");
        }
        adopted
    }

    /// Describes the foreign allocations that are meant to go on, for servers that may adopt them.
    pub(super) fn foreign_allocs(&self) -> AllocPush {
        let mut report = AllocPush::default();
        let mut positions = BTreeMap::new();
        // A canary that nobody has promoted must not become its job's newest version.
        let goes_on =
            |runner: &&Runner| !runner.machine.is_over() && runner.stop_told.is_none() && !runner.canary;
        for runner in self.foreign().filter(goes_on) {
            let AllocContext { id, job, group, index, assigned, .. } = &*runner.context;
            let job = *positions.entry((job.key(), job.create_index, job.version)).or_insert_with(|| {
                report.jobs.push(Arc::clone(job));
                u32::try_from(report.jobs.len() - 1).unwrap_or(u32::MAX)
            });
            report.allocs.push(Assignment {
                id: *id,
                job,
                group: Name::clone(group),
                index: *index,
                desired: DesiredStatus::Run,
                assigned: assigned.clone(),
                previous: runner.previous,
                earlier: Vec::new(),
                restart: None,
                victims: Vec::new(),
                roster: None,
                deployment: None,
                no_shutdown_delay: false,
                alloc_modify_index: runner.modify_index,
                created: runner.created,
                waits: false,
                missed: false,
                awaited_for: None,
                isolated: false,
            });
        }
        report
    }

    /// Has the servers told of the room that another cluster's allocations take.
    pub(super) fn show_foreign(&self) {
        let live = self.foreign().filter(|runner| !runner.machine.is_over());
        let foreign = live.map(|runner| {
            let context = &runner.context;
            Foreign::new(context.id, &context.job, &context.group, &context.assigned)
        });
        self.shared.node.show_foreign(foreign.collect());
    }

    /// Stops and forgets an allocation of another cluster, or all of them. Returns how many.
    pub(super) fn stop_foreign(&mut self, id: Option<AllocId>) -> Result<usize, ControlError> {
        if let Some(id) = id {
            match self.runners.get(&id) {
                None => return Err(ControlError::UnknownAlloc(id.to_string())),
                Some(runner) if !runner.foreign => return Err(ControlError::NotForeign(id)),
                Some(_) => {}
            }
        }
        let wanted =
            self.foreign().map(|runner| runner.machine.id()).filter(|one| id.is_none_or(|id| id == *one));
        let wanted: Vec<AllocId> = wanted.collect();
        wanted.iter().for_each(|id| self.forget(*id));
        Ok(wanted.len())
    }

    /// Everything that runs here for another cluster, and what is left of it.
    pub(super) fn foreign(&self) -> impl Iterator<Item = &Runner> {
        self.runners.values().filter(|runner| runner.foreign)
    }

    fn log_foreign(&self) {
        let count = self.foreign().filter(|runner| !runner.machine.is_over()).count();
        if count == 0 {
            return tracing::info!("all allocations of this node belong to its cluster");
        }
        tracing::warn!(
            allocations = count,
            "these servers are of a new or another cluster and do not know what runs here: it goes on until a snapshot \
             of its own cluster is restored, `nomadctl job adopt` takes it over, or `nomadctl node stop-foreign` ends it"
        );
    }
}
