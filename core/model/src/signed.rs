//! Identities that the servers signed, on their way to a client.

use serde::{Deserialize, Serialize};

use crate::{Name, Secret, Timestamp};

/// The name of one identity of an allocation.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct IdentityName {
    /// The task; empty for a service of the group.
    pub task: Name,
    /// The service; empty for the task's own.
    pub service: Name,
    /// The identity; every task has one named `default`.
    pub identity: Name,
}

/// A signed identity.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignedIdentity {
    /// The name of the identity.
    pub name: IdentityName,
    /// The token: a JSON Web Token.
    pub token: Secret,
    /// The expiry time; never for one that lives as long as its allocation.
    pub expires: Timestamp,
}
