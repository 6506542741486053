//! Root keys: what seals variables and signs identities. The keys themselves are no part of the state.

use serde::{Deserialize, Serialize};

use crate::word::words;
use crate::{PublicKey, RootKeyId, Timestamp};

words! {
    /// The state of a root key, which decides its use.
    RootKeyState {
        /// Everything new is sealed and signed with it. There is at most one.
        Active = "active",
        /// It opens and verifies what is old.
        Inactive = "inactive",
        /// As inactive; what it sealed is being sealed anew by the active one.
        Rekeying = "rekeying",
        /// Others learn its public part; it becomes active at a given time.
        Prepublished = "prepublished",
    }
}

/// The servers' metadata about a root key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RootKey {
    /// Names it.
    pub id: RootKeyId,
    /// Its state, which decides its use.
    pub state: RootKeyState,
    /// The public part of its signing key.
    pub public: PublicKey,
    /// The creation time.
    pub create_time: Timestamp,
    /// Its scheduled activation time; never for a key that was active at once.
    pub publish_time: Timestamp,
    /// Index at which it became active; 0 for never.
    pub active_index: u64,
    /// Index that created it.
    pub create_index: u64,
    /// Index that last changed it.
    pub modify_index: u64,
}
