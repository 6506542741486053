//! The use of the cluster by each namespace, present and past, from which fair shares are derived.
//!
//! Past use is an exponential moving average over the times of the log's entries. Limits: counted only while fair shares
//! are on, from the moment that they are switched on.

use std::collections::BTreeMap;

use model::{Alloc, Name, Nanos, Share, Timestamp};
use serde::{Deserialize, Serialize};

use crate::State;
use crate::columns::Room;

/// Amounts of the resources that fair shares weigh: CPU in MHz, memory in MB and devices in millionths.
pub type Weighed<T> = [T; 3];

/// The use of one namespace.
#[derive(Debug, Clone, Copy, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct NamespaceUse {
    /// The resources that its allocations hold.
    pub current: Weighed<u64>,
    /// The average of `current` up to `changed`.
    average: Weighed<f64>,
    /// The time at which `current` last changed.
    pub(crate) changed: Timestamp,
}

impl NamespaceUse {
    /// Returns the average use up to `now`, in which the past counts half as much with every `half_life`.
    #[must_use]
    #[expect(clippy::cast_precision_loss, reason = "an average need not be exact")]
    pub fn average(&self, now: Timestamp, half_life: Nanos) -> Weighed<f64> {
        let kept = libm::exp2(-(now.since(self.changed).0.max(0) as f64) / half_life.0.max(1) as f64);
        std::array::from_fn(|resource| {
            self.average[resource] * kept + self.current[resource] as f64 * (1.0 - kept)
        })
    }
}

impl State {
    /// Returns the use of a namespace; zero unless fair shares are on.
    #[must_use]
    pub fn namespace_use(&self, namespace: &str) -> NamespaceUse {
        self.namespace_uses.get(namespace).copied().unwrap_or_default()
    }

    /// Follows an allocation that was stored, replaced or forgotten.
    pub(super) fn follow_namespace_use(&mut self, old: Option<&Alloc>, new: Option<&Alloc>) {
        let config = self.config.queue();
        let Some(alloc) = old.or(new).filter(|_| config.fair_share) else { return };
        let [before, after] = [old, new]
            .map(|alloc| alloc.filter(|alloc| !alloc.client_terminal()).map(held_by).unwrap_or_default());
        if before == after {
            return;
        }

        let namespace = alloc.job.namespace.as_str();
        let known = self.namespace_use(namespace);
        let current = std::array::from_fn(|resource| {
            (known.current[resource] + after[resource]).saturating_sub(before[resource])
        });
        let average = known.average(self.now, config.half_life);
        self.namespace_uses
            .insert(Name::from(namespace), NamespaceUse { current, average, changed: self.now });
        self.forget_namespace_use(namespace);
    }

    /// Forgets the past of a namespace that was deleted, once nothing of it runs.
    pub(crate) fn forget_namespace_use(&mut self, namespace: &str) {
        if self.namespace(namespace).is_none() && self.namespace_use(namespace).current == [0; 3] {
            self.namespace_uses.remove(namespace);
        }
    }

    /// Begins anew when fair shares are switched on or off.
    pub(crate) fn reset_namespace_uses(&mut self) {
        let without_past = |current| NamespaceUse { current, changed: self.now, ..NamespaceUse::default() };
        let counted = self.counted_namespace_uses().into_iter();
        self.namespace_uses =
            counted.map(|(namespace, current)| (namespace, without_past(current))).collect();
    }

    /// Computes the present use of every namespace that has any, allocation by allocation.
    pub(crate) fn counted_namespace_uses(&self) -> BTreeMap<Name, Weighed<u64>> {
        let mut uses = BTreeMap::<Name, Weighed<u64>>::new();
        if self.config.queue().fair_share {
            for alloc in self.allocs().filter(|alloc| !alloc.client_terminal()) {
                let total = uses.entry(Name::from(alloc.job.namespace.as_str())).or_default();
                total.iter_mut().zip(held_by(alloc)).for_each(|(total, amount)| *total += amount);
            }
        }
        uses
    }
}

/// Returns the resources that an allocation holds until its client has ended it.
#[must_use]
pub fn held_by(alloc: &Alloc) -> Weighed<u64> {
    let room = Room::of_alloc(alloc);
    let tasks = alloc.assigned.exclusive.iter().flat_map(|exclusive| &exclusive.tasks);
    let devices: Share = tasks
        .flat_map(|task| &task.devices)
        .map(|device| device.per_instance().times(device.ids.len() as u64))
        .sum();
    [room.cpu_mhz.unsigned_abs().into(), room.memory_mb.unsigned_abs().into(), devices.millionths()]
}
