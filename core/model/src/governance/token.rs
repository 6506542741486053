//! Tokens.

use primitives::{Nanos, Secret, Timestamp};
use serde::{Deserialize, Serialize};

use crate::document;

document! {
    /// A token whose secret grants the rights of its policies.
    AclToken / AclTokenDraft {
        /// Its lifetime, if it was created with a duration instead of an expiry time.
        expiration_ttl: Nanos = "ExpirationTTL" val show,
        /// Its public id.
        accessor_id: String = "AccessorID" val show,
        /// Its secret.
        secret_id: Secret = "SecretID" val show,
        /// Shown to people.
        name: String = "Name" val show,
        /// `client` or `management`.
        token_type: String = "Type" val show,
        /// Names of its policies.
        policies: Vec<String> = "Policies" val show,
        /// Its roles.
        roles: Vec<RoleLink> = "Roles" val show,
        /// Whether it is valid in every region.
        global: bool = "Global" val show,
        /// Hash of its content, by which regions compare it.
        hash: String = "Hash" val show,
        /// The creation time.
        create_time: Timestamp = "CreateTime" val show,
        /// The time at which it expires.
        expiration_time: Option<Timestamp> = "ExpirationTime" ptr show,
        /// Index that created it.
        create_index: u64 = "CreateIndex" val show,
        /// Index that last changed it.
        modify_index: u64 = "ModifyIndex" val show,
    }
}

document! {
    /// A role of a token.
    RoleLink / RoleLinkDraft {
        /// Its id.
        id: String = "ID" val show,
        /// Its name.
        name: String = "Name" val show,
    }
}

impl AclToken {
    /// Whether it allows everything.
    #[must_use]
    pub fn is_management(&self) -> bool {
        self.token_type == "management"
    }

    /// Whether it is worth nothing at a time.
    #[must_use]
    pub fn is_expired(&self, now: Timestamp) -> bool {
        self.expiration_time.is_some_and(|end| end <= now)
    }
}

/// A secret that is exchanged for a token once, so that a link can carry it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OneTimeToken {
    /// The secret.
    pub secret: Secret,
    /// Public id of the token that it stands for.
    pub accessor: String,
    /// The time at which it expires.
    pub expires: Timestamp,
    /// Index that created it.
    pub create_index: u64,
}
