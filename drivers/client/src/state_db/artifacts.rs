//! Records of a task's artifacts: those that a reboot would take, and those that it has lost, until they and its templates are back.

use std::collections::BTreeSet;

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
        self.put(format!("lost_artifacts/{alloc}/{task}"), lost.as_ref().and_then(encode));
    }

    pub(crate) fn lost_artifacts(&self, alloc: AllocId, task: &str) -> Option<LostArtifacts> {
        self.get(&format!("lost_artifacts/{alloc}/{task}"))
    }

    /// Records the positions of the artifacts that have put files into `secrets`.
    pub(crate) fn put_secret_artifacts(
        &self,
        alloc: AllocId,
        task: &str,
        positions: Option<&BTreeSet<usize>>,
    ) {
        self.put(format!("secret_artifacts/{alloc}/{task}"), positions.and_then(encode));
    }

    /// Returns them; none if a release before 0.4 has fetched them.
    pub(crate) fn secret_artifacts(&self, alloc: AllocId, task: &str) -> Option<BTreeSet<usize>> {
        self.get(&format!("secret_artifacts/{alloc}/{task}"))
    }
}
