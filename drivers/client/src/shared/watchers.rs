//! The table of a task's watchers of Consul and Vault, with their last answers.

use std::collections::BTreeMap;
use std::sync::Arc;

use integrations::{LimitError, RemoteError, Reservation};
use render::{Need, NeedValue, VaultOperation};
use tokio::sync::watch;

use crate::background::Background;

/// The watchers of one task.
#[derive(Default)]
pub(crate) struct Watchers(pub(crate) watch::Sender<Table>);

#[derive(Default)]
pub(crate) struct Table {
    pub(crate) entries: BTreeMap<Need, Entry>,
    /// Counts the changes.
    pub(crate) version: u64,
    pub(crate) closed: bool,
}

pub(crate) struct Entry {
    /// None until the first attempt has ended.
    pub(crate) answer: Option<NeedValue>,
    /// Covers the answer.
    pub(crate) memory: Option<Arc<Reservation>>,
    pub(crate) problem: Option<Problem>,
    pub(crate) watcher: Background,
}

impl Entry {
    /// Returns the memory limit that the last response exceeded.
    pub(crate) fn exceeded_limit(&self) -> Option<LimitError> {
        match self.problem.as_ref()?.error {
            RemoteError::TooLarge(limit) => Some(limit),
            RemoteError::Unavailable(_) | RemoteError::Refused { .. } => None,
        }
    }
}

/// The reason why a need has no answer, or a stale one.
#[derive(Clone, Debug)]
pub(crate) struct Problem {
    pub(crate) error: RemoteError,
    /// Whether the retries are used up.
    pub(crate) is_final: bool,
}

/// The destination of the template that a certificate is for.
pub(crate) fn certificate_file(need: &Need) -> Option<&str> {
    let Need::Vault(query) = need else { return None };
    if let VaultOperation::Certificate(file) = &query.operation { Some(file) } else { None }
}

impl Watchers {
    /// Waits until something is newer than the snapshot of this version.
    pub(crate) async fn changed(&self, version: u64) {
        // The sender is this very value.
        let _ = self.0.subscribe().wait_for(|table| table.version != version).await;
    }

    /// Stops the watchers of secrets and switches the token, in one step. The next rendering starts new ones.
    pub(crate) fn restart_vault(&self, switch: impl FnOnce()) {
        self.0.send_modify(|table| {
            table
                .entries
                .retain(|need, _| !matches!(need, Need::Vault(_)) || certificate_file(need).is_some());
            table.version += 1;
            switch();
        });
    }

    /// Stops all watchers for good.
    pub(crate) fn close(&self) {
        self.0.send_if_modified(|table| {
            table.entries.clear();
            table.closed = true;
            false
        });
    }
}
