//! The record of a workload identity.

use model::{SignedIdentity, Timestamp};
use serde::{Deserialize, Serialize};

/// A workload identity that was issued to a task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename = "Held")]
pub(crate) struct IssuedIdentity {
    /// The identity.
    pub(crate) signed: SignedIdentity,
    /// When it came, by the clock of this host: servers may have another one.
    pub(crate) since: Timestamp,
}
