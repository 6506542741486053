//! The node's record, which many parts of the client change and the session sends to the servers.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use model::{Name, Node};
use parking_lot::{Mutex, MutexGuard, RwLock};
use tokio::sync::{Notify, watch};

use crate::foreign::{self, Foreign};

/// Keys and values that were said of a node; none takes a key of the configuration away.
pub(crate) type Dynamic = BTreeMap<String, Option<String>>;

/// The reason why a node's disks take no new work.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Shortage {
    #[error("the disk of {} is full", .0.display())]
    Full(PathBuf),
    #[error("the disk of {} does not respond", .0.display())]
    Hung(PathBuf),
    #[error("the client's state cannot be written: {0}")]
    Unwritable(Name),
}

impl Shortage {
    /// Describes what ends it.
    pub(crate) const fn remedy(&self) -> &'static str {
        match self {
            Self::Full(_) => "there is disk space",
            Self::Hung(_) | Self::Unwritable(_) => "the disk accepts writes",
        }
    }
}

/// Awaits work on a disk, but abandons it once a disk hangs. If one hangs already, the work does not begin.
pub(crate) async fn unless_hung<T>(
    shortage: &watch::Sender<Option<Shortage>>,
    work: impl Future<Output = T>,
) -> Result<T, Shortage> {
    let mut changes = shortage.subscribe();
    let mut work = std::pin::pin!(work);
    loop {
        let now = changes.borrow_and_update().clone();
        if let Some(hung @ Shortage::Hung(_)) = now {
            return Err(hung);
        }
        tokio::select! {
            done = &mut work => return Ok(done),
            _ = changes.changed() => {}
        }
    }
}

/// The node, and what its description is made from.
pub(crate) struct NodeRecord {
    current: RwLock<Arc<Node>>,
    /// Notified when the node has to be registered again.
    pub(crate) changed: Notify,
    /// The reason why the node has no room to work; none while it has room.
    pub(crate) shortage: watch::Sender<Option<Shortage>>,
    /// The metadata of its configuration.
    pub(crate) fixed: BTreeMap<String, String>,
    dynamic: Mutex<Dynamic>,
    /// The foreign allocations that run here and have not ended.
    foreign: Mutex<Vec<Foreign>>,
}

impl NodeRecord {
    /// The record of a node whose metadata was merged from `fixed` and `dynamic`.
    pub(crate) fn new(node: Node, fixed: BTreeMap<String, String>, dynamic: Dynamic) -> Self {
        Self {
            current: RwLock::new(Arc::new(node)),
            changed: Notify::new(),
            shortage: watch::Sender::new(None),
            fixed,
            dynamic: Mutex::new(dynamic),
            foreign: Mutex::default(),
        }
    }

    /// Returns the node as it is now.
    pub(crate) fn current(&self) -> Arc<Node> {
        Arc::clone(&self.current.read())
    }

    /// Returns the node as the servers are to see it: with what it runs for another cluster.
    pub(crate) fn announced(&self) -> Node {
        let mut node = Node::clone(&self.current());
        foreign::describe(&mut node, &self.foreign.lock());
        node
    }

    /// Shows what runs here for another cluster; has the node registered again if that is something else than before.
    pub(crate) fn show_foreign(&self, foreign: Vec<Foreign>) {
        let mut known = self.foreign.lock();
        if *known != foreign {
            *known = foreign;
            self.changed.notify_one();
        }
    }

    /// Returns what was said of the node while it ran.
    pub(crate) fn dynamic(&self) -> MutexGuard<'_, Dynamic> {
        self.dynamic.lock()
    }

    /// Changes the node and has it registered again.
    pub(crate) fn change(&self, change: impl FnOnce(&mut Node)) {
        change(Arc::make_mut(&mut self.current.write()));
        self.changed.notify_one();
    }

    /// Sets attributes of the node; has it registered again only if one of them is new.
    pub(crate) fn set_attributes(&self, attributes: Vec<(Name, Name)>) {
        let node = self.current();
        if attributes.iter().any(|(key, value)| node.attributes.get(key) != Some(value)) {
            self.change(|node| node.attributes.extend(attributes));
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn work_is_abandoned_only_when_a_disk_hangs() {
        let shortage = watch::Sender::new(None);
        let mut stuck = Box::pin(unless_hung(&shortage, std::future::pending::<()>()));
        shortage.send_replace(Some(Shortage::Full("/data".into())));
        assert_eq!(stuck.as_mut().now_or_never(), None);
        assert_eq!(unless_hung(&shortage, async { 7 }).await, Ok(7));

        let hung = Shortage::Hung("/data".into());
        shortage.send_replace(Some(hung.clone()));
        assert_eq!(stuck.await, Err(hung.clone()));
        assert_eq!(unless_hung(&shortage, async { 7 }).await, Err(hung));
    }
}
