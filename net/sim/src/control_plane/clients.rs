//! Changed allocations of the clients that are connected to one server.
//!
//! Limits: as in `net/server`, whose connections wake a push; here clients come and ask.

use std::collections::BTreeMap;

use control::alloc_watch::{Dirty, changed_allocs};
use model::NodeId;
use parking_lot::Mutex;
use state::{News, State};

/// The clients of a server, each with what it has to be told of.
#[derive(Debug, Default)]
pub(super) struct Clients(Mutex<BTreeMap<NodeId, Dirty>>);

impl Clients {
    /// Takes a client on, which knows nothing yet.
    pub(super) fn connect(&self, node: NodeId) {
        self.0.lock().insert(node, Dirty::Anything);
    }

    /// Notes what is new.
    pub(super) fn tell(&self, state: &State, news: &News) {
        let mut clients = self.0.lock();
        let Some(changed) = changed_allocs(state, news) else {
            clients.values_mut().for_each(|dirty| *dirty = Dirty::Anything);
            return;
        };
        for (node, alloc) in changed {
            if let Some(dirty) = clients.get_mut(&node) {
                dirty.note(alloc);
            }
        }
    }

    /// Takes what a client has to be told of.
    pub(super) fn take(&self, node: NodeId) -> Dirty {
        self.0.lock().get_mut(&node).map_or(Dirty::Anything, Dirty::take)
    }
}
