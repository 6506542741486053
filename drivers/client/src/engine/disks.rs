//! The engine's part in sticky disks: it plans their handovers, and keeps their labels in a dev cluster up to date.

use std::sync::Arc;

use lifecycle::reconcile::Step;
use model::link::AllocPush;
use model::{AllocId, Name};
use tokio::sync::oneshot;

use super::handover::{Handover, Heir};
use super::run::Engine;
use super::runner::Runner;
use crate::alloc_dir::{AllocPaths, settle_moves};
use crate::disk_store::{DiskLabel, DiskOwner};

impl Engine {
    /// Returns the handover of a sticky disk, if the allocation is to get one.
    pub(super) fn plan_handover(&mut self, id: AllocId) -> Option<Handover> {
        let runner = self.runners.get(&id).filter(|runner| runner.inherits_disk())?;
        let context = &runner.context;
        let group = context.task_group()?;
        let is_earlier_instance =
            |other: &Runner| other.context.id != id && other.context.is_same_instance(context);
        // There an instance without a disk has no earlier data to miss.
        let disks_persist = self.shared.config.disks.as_ref().is_some_and(|store| store.persists);

        let is_stopped =
            runner.stop_told.is_some() || runner.machine.is_stopped_unprepared() || self.is_leaving();
        let (moving, stopped) = oneshot::channel();
        let handover = Handover {
            heir: Heir {
                id,
                paths: context.paths.clone()?,
                tasks: group.tasks.iter().map(|task| Name::from(task.name.as_str())).collect(),
                predecessors: runner.predecessors().filter(|id| !id.is_none()).collect(),
                label: self.disk_label(runner)?,
            },
            migrate: group.ephemeral_disk.as_ref()?.migrate,
            job_ran_before: !disks_persist
                && (context.job.version > 0 || self.runners.values().any(is_earlier_instance)),
            engine: self.sender.clone(),
            stopped: (!is_stopped).then_some(stopped),
        };
        self.runners.get_mut(&id)?.moving = Some(moving);
        Some(handover)
    }

    /// Learns which disks the servers need, and spares those that they have lost track of.
    pub(super) fn follow_needed_disks(&mut self, push: &AllocPush, steps: &[Step<'_>]) {
        let mut needed = self.shared.contact.disks.lock();
        for step in steps {
            if let Step::Forget(id) = step
                && let Some(runner) = self.runners.get_mut(id)
            {
                runner.keeps_disk |= needed.is_orphaned_by(push, *id, runner.context.has_sticky_disk());
            }
        }
        needed.follow(push);
    }

    /// Returns the operation that frees the disk of an ended allocation for the other clients of a dev cluster.
    pub(super) fn release_disk(&self, id: AllocId) -> Option<impl Future<Output = ()> + Send + use<>> {
        let (store, runner) = (self.shared.config.disks.clone()?, self.runners.get(&id)?);
        let (paths, label) = (runner.context.paths.clone()?, self.disk_label(runner)?);
        let shared = Arc::clone(&self.shared);
        Some(async move {
            let release = move || store.lock()?.label(&paths, &DiskLabel { in_use: false, ..label });
            if let Some(Err(error)) = shared.block(release).await {
                tracing::warn!(alloc = %id, %error, "its disk counts as in use until the cluster restarts");
            }
        })
    }

    /// Takes over the disks of an earlier agent, before anything is done for their allocations. Blocks.
    pub(super) fn restore_disks(&self) {
        if self.shared.is_simulated() {
            return;
        }
        let config = &self.shared.config;
        let restored = match &config.disks {
            Some(store) => {
                let labels =
                    self.runners.iter().filter_map(|(id, runner)| Some((*id, self.disk_label(runner)?)));
                store.lock().and_then(|disks| disks.resume(&config.alloc_dir, labels.collect()))
            }
            None => AllocPaths::all_in(&config.alloc_dir).map(|dirs| settle_moves(&dirs)),
        };
        if let Err(error) = restored {
            tracing::warn!(%error, "cannot check the sticky disks of the previous agent");
        }
    }

    /// Returns the label of an allocation's disk, if that is sticky.
    fn disk_label(&self, runner: &Runner) -> Option<DiskLabel> {
        let (context, job) = (&runner.context, &runner.context.job);
        context.task_group()?.ephemeral_disk.as_ref()?.is_sticky().then(|| DiskLabel {
            owner: DiskOwner {
                region: self.shared.config.region.clone(),
                namespace: job.namespace.clone(),
                job: job.id.clone(),
                group: context.group.to_string(),
                index: context.index,
                node: job.kind().is_system().then(|| self.shared.node.current().name.to_string()),
            },
            created: runner.created,
            canary: runner.canary,
            in_use: !runner.machine.is_over(),
        })
    }
}
