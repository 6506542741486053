//! Accounting: the resources that each namespace's allocations have held, summed over time.
//!
//! Limits: a leader counts from the start of its term, so the totals are counters for a monitoring system and no ledger.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{Alloc, Name, Timestamp};
use state::tables::{Weighed, held_by};
use state::{Applied, Change, State};

/// The use of one namespace.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub struct Account {
    /// The resources that its allocations hold.
    pub current: Weighed<u64>,
    /// The sum of `current` over the seconds up to `updated`.
    pub seconds: Weighed<f64>,
    updated: Timestamp,
}

impl Account {
    #[expect(clippy::cast_precision_loss, reason = "a sum over time need not be exact")]
    fn advanced_to(mut self, now: Timestamp) -> Self {
        let elapsed = now.since(self.updated).0.max(0) as f64 / 1e9;
        for (total, amount) in self.seconds.iter_mut().zip(self.current) {
            *total += amount as f64 * elapsed;
        }
        Self { updated: now, ..self }
    }
}

/// The accounts of all namespaces.
#[derive(Debug, Default)]
pub(crate) struct Accounting(BTreeMap<Name, Account>);

impl Accounting {
    pub(crate) fn new(state: &State, now: Timestamp) -> Self {
        let mut accounting = Self::default();
        for alloc in state.allocs().filter(|alloc| !alloc.client_terminal()) {
            accounting.book(now, alloc, u64::saturating_add);
        }
        accounting
    }

    /// Follows the entries that have led from `before` to `after`.
    pub(crate) fn follow<'a>(
        &mut self,
        now: Timestamp,
        (before, after): (&State, &State),
        entries: impl Iterator<Item = &'a Arc<Applied>>,
    ) {
        // An entry may change an allocation more than once.
        let (mut began, mut ended) = (BTreeSet::new(), BTreeSet::new());
        for change in entries.flat_map(|applied| &applied.changes) {
            if let Change::Namespace(name) = change
                && after.namespace(name).is_none()
            {
                self.0.remove(name);
            }
            let Change::Alloc { alloc, .. } = change else { continue };
            if alloc.client_terminal() {
                let was_live = began.contains(&alloc.id)
                    || before.alloc(alloc.id).is_some_and(|old| !old.client_terminal());
                if was_live && ended.insert(alloc.id) {
                    self.book(now, alloc, u64::saturating_sub);
                }
            } else if alloc.create_index > before.index && began.insert(alloc.id) {
                self.book(now, alloc, u64::saturating_add);
            }
        }
    }

    fn book(&mut self, now: Timestamp, alloc: &Alloc, change: fn(u64, u64) -> u64) {
        let namespace = alloc.job.namespace.as_str();
        let mut account = self.0.get(namespace).copied().unwrap_or_default().advanced_to(now);
        for (current, amount) in account.current.iter_mut().zip(held_by(alloc)) {
            *current = change(*current, amount);
        }
        match self.0.get_mut(namespace) {
            Some(known) => *known = account,
            None => _ = self.0.insert(Name::from(namespace), account),
        }
    }

    /// Returns every account as of `now`.
    pub(crate) fn at(&self, now: Timestamp) -> Vec<(Name, Account)> {
        self.0.iter().map(|(namespace, account)| (Name::clone(namespace), account.advanced_to(now))).collect()
    }
}
