//! Requests that write variables.

use std::collections::BTreeMap;

use super::Lifetime;
use crate::view::view;

view! {
    /// Writes a variable, or acts on its lock.
    VariableRequest {
        /// Overrides the namespace of the query.
        namespace: String,
        /// The items; optional for operations on the lock.
        items: Option<BTreeMap<String, String>>,
        /// The lock that is held or wanted.
        lock: VariableLockRequest,
    }

    /// The lock of a variable that is written.
    VariableLockRequest {
        /// Proves that the caller holds it.
        #[serde(rename = "ID")]
        id: String,
        /// Its lifetime without a renewal.
        #[serde(rename = "TTL")]
        ttl: Lifetime,
        /// The time for which nobody can acquire it after it expires.
        lock_delay: Lifetime,
    }
}
