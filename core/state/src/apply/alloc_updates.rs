//! Clients' reports about allocations.

use std::hint::black_box;
use std::sync::Arc;

use model::{Alloc, AllocUpdate};

use crate::txn::Txn;

/// Reports whose allocations are prefetched at once.
const AHEAD: usize = 32;

impl Txn<'_> {
    /// Records reports; those of allocations that are forgotten are ignored.
    pub(super) fn update_allocs(&mut self, updates: &[AllocUpdate]) {
        for some in updates.chunks(AHEAD) {
            self.prefetch_reported(some);
            for update in some {
                self.update_alloc(update);
            }
        }
    }

    /// Reads what recording these reports copies and frees. It is rarely in the processor's caches, and in short loops
    /// the waits for it overlap.
    fn prefetch_reported(&self, updates: &[AllocUpdate]) {
        let known: Vec<_> = updates.iter().filter_map(|update| self.state.alloc(update.id)).collect();
        for alloc in &known {
            black_box((Arc::strong_count(alloc), alloc.id, alloc.node, alloc.modify_index, alloc.client));
            black_box((Arc::strong_count(&alloc.node_name), Arc::strong_count(&alloc.metrics)));
        }
        for alloc in &known {
            for task in alloc.tasks.values() {
                black_box(task.events.last().map(|event| event.time));
            }
        }
    }

    /// Records one report. An allocation that ended, or was given up, never holds its room again: its tasks are
    /// recorded, a status that is not terminal is not.
    fn update_alloc(&mut self, update: &AllocUpdate) {
        let Some(known) = self.state.alloc(update.id) else { return };
        let mut alloc = Alloc::clone(known);
        if update.status.is_terminal() || !alloc.client.is_terminal() {
            alloc.client = update.status;
            alloc.client_description = Arc::clone(&update.description);
            self.state.texts.share(&mut alloc.client_description);
        }
        // A copy with shared names would save only 32 bytes a task; reading a snapshot shares them.
        alloc.tasks = Arc::clone(&update.tasks);
        if let Some(network) = &update.network
            && alloc.rare.as_ref().and_then(|rare| rare.network.as_ref()) != Some(network)
        {
            alloc.rare_mut().network = Some(network.clone());
        }
        if alloc
            .restart()
            .zip(update.restart)
            .is_some_and(|(turn, reported)| turn.request == reported.request)
        {
            alloc.rare_mut().restart = update.restart;
        }
        if let Some((healthy, time)) = update.healthy {
            self.decide_health(&mut alloc, healthy, time);
        }
        self.set_services(&alloc, &update.services);
        let key = self.state.key_of(&alloc.job);
        self.store_alloc(&key, alloc, true);
    }
}
