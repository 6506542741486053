//! The record of artifacts that a task has lost, until they have been fetched again.

use model::AllocId;
use serde::{Deserialize, Serialize};

use super::write::{StateDb, encode};

/// The artifacts that are gone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum LostArtifacts {
    /// Those in `secrets`, which a reboot empties. The others may hold the task's own edits.
    Secret,
    /// All, with the allocation's directory.
    All,
}

impl StateDb {
    pub(crate) fn put_lost_artifacts(&self, alloc: AllocId, task: &str, lost: Option<LostArtifacts>) {
        self.put(key(alloc, task), lost.as_ref().and_then(encode));
    }

    pub(crate) fn lost_artifacts(&self, alloc: AllocId, task: &str) -> Option<LostArtifacts> {
        self.get(&key(alloc, task))
    }
}

fn key(alloc: AllocId, task: &str) -> String {
    format!("lost_artifacts/{alloc}/{task}")
}
