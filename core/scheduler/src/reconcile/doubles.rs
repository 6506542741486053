//! Doubles: allocations of a service that run under the number of another one, and free numbers for their replacements.
//!
//! Limits: batch work ends by itself and has none. One whose client is away becomes a double when it is back.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use model::{Alloc, AllocId, ClientStatus};

use super::names::Names;
use super::place::runs_here;
use super::scope::Scope;

/// Finds all but one of those that run under each number. It is kept by one that stays on its node and works, then by the
/// newest version.
pub(super) fn find<'a>(
    scope: &Scope<'_>,
    names: &Names,
    allocs: impl Iterator<Item = &'a Arc<Alloc>>,
) -> BTreeSet<AllocId> {
    let shared = names.shared();
    if scope.batch || shared.is_empty() {
        return BTreeSet::new();
    }
    let mut namesakes: Vec<&Arc<Alloc>> = allocs
        .filter(|alloc| shared.contains(&alloc.index) && !alloc.is_terminal() && runs_here(scope, alloc))
        .collect();
    namesakes.sort_by_key(|alloc| {
        let unhealthy = alloc.health.is_some_and(|health| health.healthy == Some(false));
        let idle = unhealthy || alloc.client != ClientStatus::Running;
        (alloc.transition().should_migrate(), idle, Reverse(alloc.job.job_modify_index), alloc.id)
    });
    let mut kept = BTreeSet::new();
    namesakes.into_iter().filter(|alloc| !kept.insert(alloc.index)).map(|alloc| alloc.id).collect()
}

/// How many allocations have each number below the count.
pub(super) struct Bearers {
    counts: Vec<u32>,
    /// No lower number is free.
    free: usize,
    doubles: BTreeSet<AllocId>,
}

impl Bearers {
    pub(super) fn new(count: usize, indexes: impl Iterator<Item = u32>, doubles: BTreeSet<AllocId>) -> Self {
        let mut counts = vec![0_u32; count];
        for index in indexes {
            if let Some(bearers) = counts.get_mut(position(index)) {
                *bearers += 1;
            }
        }
        Self { counts, free: 0, doubles }
    }

    pub(super) fn is_double(&self, alloc: &Alloc) -> bool {
        self.doubles.contains(&alloc.id)
    }

    /// Takes a free number, if there is one, for the replacement of an allocation that shares its own.
    pub(super) fn renumber(&mut self, alloc: &Alloc) -> Option<u32> {
        let own = position(alloc.index);
        if !self.counts.get(own).map_or_else(|| self.is_double(alloc), |bearers| *bearers > 1) {
            return None;
        }
        self.free += self.counts[self.free..].iter().take_while(|bearers| **bearers > 0).count();
        *self.counts.get_mut(self.free)? = 1;
        if let Some(bearers) = self.counts.get_mut(own) {
            *bearers -= 1;
        }
        u32::try_from(self.free).ok()
    }
}

fn position(index: u32) -> usize {
    usize::try_from(index).unwrap_or(usize::MAX)
}
