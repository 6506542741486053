//! The record of the `${secret.…}` references that a task's start left unreplaced. Values are never recorded.

use model::AllocId;

use super::write::{StateDb, encode};

impl StateDb {
    pub(crate) fn put_unknown_secrets(&self, alloc: AllocId, task: &str, references: &[String]) {
        self.put(format!("unknown_secrets/{alloc}/{task}"), encode(&references));
    }

    /// Returns none for a task that version 0.3.0 or an older one started.
    pub(crate) fn unknown_secrets(&self, alloc: AllocId, task: &str) -> Option<Vec<String>> {
        self.get(&format!("unknown_secrets/{alloc}/{task}"))
    }
}
