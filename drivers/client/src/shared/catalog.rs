//! The client's copy of the service registry, and who needs which namespace of it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::Name;
use model::catalog::Catalog;
use tokio::sync::watch;

#[derive(Default)]
pub(crate) struct CatalogCache {
    /// It stays as it is while no server answers.
    pub(crate) current: watch::Sender<Arc<Catalog>>,
    /// The number of subscriptions to each namespace.
    pub(crate) wanted: watch::Sender<BTreeMap<Name, usize>>,
}

/// Keeps some namespaces in the catalog until it is dropped.
pub(crate) struct Subscription<'a> {
    cache: &'a CatalogCache,
    namespaces: BTreeSet<Name>,
    updates: watch::Receiver<Arc<Catalog>>,
}

impl CatalogCache {
    pub(crate) fn subscribe(&self, namespaces: BTreeSet<Name>) -> Subscription<'_> {
        let mut subscription =
            Subscription { cache: self, namespaces: BTreeSet::new(), updates: self.current.subscribe() };
        subscription.set_namespaces(namespaces);
        subscription
    }
}

impl Subscription<'_> {
    pub(crate) fn set_namespaces(&mut self, namespaces: BTreeSet<Name>) {
        self.cache.wanted.send_if_modified(|wanted| {
            for name in namespaces.difference(&self.namespaces) {
                *wanted.entry(Name::clone(name)).or_default() += 1;
            }
            for name in self.namespaces.difference(&namespaces) {
                if let Some(count) = wanted.remove(name).filter(|count| *count > 1) {
                    wanted.insert(Name::clone(name), count - 1);
                }
            }
            !namespaces.is_subset(&self.namespaces)
        });
        self.namespaces = namespaces;
    }

    /// Returns the catalog, which may still lack the namespaces.
    pub(crate) fn latest(&mut self) -> Arc<Catalog> {
        Arc::clone(&self.updates.borrow_and_update())
    }

    /// Waits for a newer catalog than [`Self::latest`] has returned.
    pub(crate) async fn changed(&mut self) {
        self.updates.changed().await.expect("the cache owns the sender");
    }
}

impl Drop for Subscription<'_> {
    fn drop(&mut self) {
        self.set_namespaces(BTreeSet::new());
    }
}
