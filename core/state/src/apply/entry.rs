//! Entries of the log.

use model::{Name, Timestamp};
use serde::{Deserialize, Serialize};

use super::Command;

/// One entry of the log: a command and the leader's time.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Entry {
    /// The leader's clock. Only [`Command::RewindClock`] lets the state's date go back.
    pub now: Timestamp,
    /// The change to apply.
    pub command: Command,
    /// The request behind it; none for what the cluster does by itself. Only the history reads it, so older servers may ignore it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<Box<Origin>>,
}

impl Entry {
    /// An entry that nobody requested.
    #[must_use]
    pub const fn new(now: Timestamp, command: Command) -> Self {
        Self { now, command, origin: None }
    }
}

/// The request behind an entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Origin {
    /// Its sender.
    pub author: Author,
    /// The version that a registration goes back to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reverts_to: Option<u64>,
}

/// The sender of a request.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Author {
    /// Somebody without a token, as everybody is without ACLs.
    Anonymous,
    /// The holder of an ACL token.
    Token {
        /// Its public id.
        accessor: Name,
        /// Its name at the time.
        name: Name,
    },
    /// A task, with its workload identity.
    Workload {
        /// The namespace of its job.
        namespace: Name,
        /// Its job.
        job: Name,
    },
}
