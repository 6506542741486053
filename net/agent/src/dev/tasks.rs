//! The tasks of a dev cluster while it stops: dependents go before what they depend on.

use std::sync::Arc;

use client::{Client, LocalAlloc};
use futures::future::join_all;
use model::{JobKey, RunState};

/// The tasks of all clients.
pub struct Tasks(pub(super) Vec<Arc<Client>>);

impl Tasks {
    /// Returns the names of those that run, such as `shop.db.postgres`.
    #[must_use]
    pub fn running(&self) -> Vec<String> {
        let mut names = Vec::new();
        for (_, alloc) in self.allocs() {
            names
                .extend(running_tasks(&alloc).map(|task| format!("{}.{}.{task}", alloc.job.id, alloc.group)));
        }
        names.sort();
        names.dedup();
        names
    }

    /// Kills those that run. They are asked to stop first, so that they neither restart nor count as failed.
    pub async fn kill(&self) {
        for (client, alloc) in self.allocs() {
            client.stop_early(alloc.id).await;
            for task in running_tasks(&alloc) {
                // It may have ended meanwhile.
                let _ = client.signal(alloc.id, Some(task), "SIGKILL").await;
            }
        }
    }

    /// Stops allocations in waves, until none needs another. Each job of `start_order` needs those before it.
    pub(super) async fn stop_dependents(&self, start_order: &[JobKey]) {
        let mut remaining = self.allocs();
        loop {
            let is_needed =
                |alloc: &LocalAlloc| remaining.iter().any(|(_, other)| needs(other, alloc, start_order));
            let (needed, wave): (Vec<_>, Vec<_>) =
                remaining.iter().cloned().partition(|(_, alloc)| is_needed(alloc));
            if needed.is_empty() || wave.is_empty() {
                return;
            }

            join_all(wave.iter().map(|(client, alloc)| client.stop_early(alloc.id))).await;
            join_all(wave.iter().map(|(client, alloc)| client.await_end(alloc.id))).await;
            remaining = needed;
        }
    }

    /// Returns the allocations that have not ended, except for storage plugins, which their clients stop last.
    fn allocs(&self) -> Vec<(&Client, LocalAlloc)> {
        let is_plugin = |alloc: &LocalAlloc| {
            alloc.job.group(&alloc.group).is_some_and(|group| group.csi_plugins().next().is_some())
        };
        let all = self
            .0
            .iter()
            .flat_map(|client| client.allocations().into_iter().map(move |alloc| (&**client, alloc)));
        all.filter(|(_, alloc)| !alloc.ended && !is_plugin(alloc)).collect()
    }
}

fn running_tasks(alloc: &LocalAlloc) -> impl Iterator<Item = &str> {
    alloc.tasks.iter().filter(|(_, state)| *state == RunState::Running).map(|(task, _)| &**task)
}

fn needs(dependent: &LocalAlloc, other: &LocalAlloc, start_order: &[JobKey]) -> bool {
    let position = |alloc: &LocalAlloc| start_order.iter().position(|key| *key == alloc.job.key());
    let is_later = position(dependent).zip(position(other)).is_some_and(|(own, others)| own > others);

    let depends = dependent.job.dependencies_of(&dependent.group).any(|dependency| {
        dependency.job_id(&dependent.job) == other.job.id
            && dependency.group_name().is_none_or(|group| *group == *other.group)
    });
    is_later || (depends && dependent.job.namespace == other.job.namespace)
}
