//! Deleting directories of ended allocations when there are too many.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::FutureExt as _;
use lifecycle::gc::{DiskUse, Ended, collect};
use model::AllocId;
use tokio::sync::{mpsc, oneshot};

use super::operate;
use super::run::Engine;
use super::runner::Runner;
use crate::message::ControlError;
use crate::{clock, gc};

impl Engine {
    /// Deletes what the configuration says is too much. The allocation itself stays until the servers forget it, so
    /// that it never runs again.
    pub(super) fn collect_garbage(&mut self) {
        if self.shared.is_simulated() {
            return;
        }
        let options = self.shared.config.gc;
        let awaited = self.awaited_disks();
        let ended: Vec<Ended> = self
            .runners
            .iter()
            .filter(|(id, _)| !awaited.contains(id))
            .filter_map(|(id, runner)| Some(Ended { id: *id, at: runner.ended_at? }))
            .collect();
        if ended.is_empty() {
            return;
        }
        // Those whose directories are gone already are neither.
        let live = self.runners.values().filter(|runner| !runner.machine.is_over()).count();
        let usage = gc::disk_use(&self.shared.config.alloc_dir)
            .unwrap_or(DiskUse { disk_percent: 0, inode_percent: 0 });
        for id in collect(clock::uptime(), &options, usage, live, &ended) {
            self.remove_files(id, async {});
        }
    }

    /// Deletes the directory of an allocation that has ended, or of all, because somebody asks for it.
    pub(super) fn collect(&mut self, id: Option<AllocId>, reply: oneshot::Sender<Result<(), ControlError>>) {
        let answer = match id.map(|id| (id, self.runners.get(&id))) {
            Some((id, None)) => Err(ControlError::UnknownAlloc(id.to_string())),
            Some((id, Some(runner))) if !runner.machine.is_over() => Err(ControlError::NotEnded(id)),
            Some(_) | None => Ok(()),
        };
        let awaited = self.awaited_disks();
        let wanted = |(found, runner): (&AllocId, &Runner)| {
            (runner.ended_at.is_some() && id.map_or(!awaited.contains(found), |id| id == *found))
                .then_some(*found)
        };
        let ids: Vec<AllocId> = self.runners.iter().filter_map(wanted).collect();
        // The last one to be gone answers: each holds a share of the sender.
        let (gone, mut all_gone) = mpsc::channel::<()>(1);
        if answer.is_ok() && !self.shared.is_simulated() {
            for id in ids {
                let gone = gone.clone();
                self.remove_files(id, async move { drop(gone) });
            }
        }
        drop(gone);
        let answering = async move {
            while all_gone.recv().await.is_some() {}
            // Who asked may have gone away.
            let _ = reply.send(answer);
        };
        self.operations.spawn(answering.boxed());
    }

    /// Returns the allocations whose disks a replacement may still take, on this node or another.
    fn awaited_disks(&self) -> BTreeSet<AllocId> {
        let needed = self.shared.contact.disks.lock();
        let kept = self
            .runners
            .iter()
            .filter(|(id, runner)| needed.contains(**id, runner.context.has_sticky_disk()));
        let heirs = self.runners.values().filter(|runner| runner.inherits_disk());
        kept.map(|(id, _)| *id).chain(heirs.flat_map(Runner::predecessors)).collect()
    }

    /// Deletes the directory of an allocation after everything else that goes on for it, then does `after`.
    fn remove_files(&mut self, id: AllocId, after: impl Future<Output = ()> + Send + 'static) {
        let Some(runner) = self.runners.get_mut(&id) else { return };
        runner.ended_at = None;
        let (shared, context) = (Arc::clone(&self.shared), Arc::clone(&runner.context));
        let before = runner.take_all();
        let ended = self.chain(before, async move {
            operate::remove(&shared, context).await;
            after.await;
        });
        self.set_last(id, ended);
    }
}
