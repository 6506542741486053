//! Limits on queries and connections in progress, so that one task cannot take the resolver from the others.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Arc;

use parking_lot::Mutex;

const MAX_PER_ASKER: usize = 512;
const MAX_IN_ALL: usize = 8_192;

#[derive(Clone, Default)]
pub(crate) struct Quota(Arc<Mutex<Counts>>);

#[derive(Default)]
struct Counts {
    all: usize,
    /// Addresses that are not known to be of this host share the entry `None`.
    by_asker: HashMap<Option<IpAddr>, usize>,
}

/// One counted place.
pub(crate) struct Permit {
    quota: Quota,
    asker: Option<IpAddr>,
}

impl Quota {
    pub(crate) fn try_acquire(&self, asker: Option<IpAddr>) -> Option<Permit> {
        let mut counts = self.0.lock();
        if counts.all >= MAX_IN_ALL
            || counts.by_asker.get(&asker).is_some_and(|count| *count >= MAX_PER_ASKER)
        {
            return None;
        }

        counts.all += 1;
        *counts.by_asker.entry(asker).or_default() += 1;
        Some(Permit { quota: self.clone(), asker })
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        let mut counts = self.quota.0.lock();
        counts.all -= 1;
        if let Some(count) = counts.by_asker.remove(&self.asker).filter(|count| *count > 1) {
            counts.by_asker.insert(self.asker, count - 1);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_busy_asker_leaves_room_for_others() {
        let (quota, busy) = (Quota::default(), Some(IpAddr::from([10, 0, 0, 1])));
        let held: Vec<Permit> = std::iter::from_fn(|| quota.try_acquire(busy)).collect();
        assert_eq!(held.len(), MAX_PER_ASKER);
        assert!(quota.try_acquire(None).is_some());

        drop(held);
        assert!(quota.0.lock().by_asker.is_empty());
    }
}
