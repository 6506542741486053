//! The record of a workload identity.

use model::{SignedIdentity, Timestamp};
use serde::{Deserialize, Serialize};

/// A workload identity that was issued to a task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename = "Held")]
pub(crate) struct IssuedIdentity {
    /// The identity.
    pub(crate) signed: SignedIdentity,
    /// The time at which it arrived, by this host's clock: the servers' clocks may differ.
    pub(crate) since: Timestamp,
}
