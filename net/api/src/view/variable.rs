//! Variables and root keys.

use std::collections::BTreeMap;

use super::view;

view! {
    /// A variable; lists leave the items out.
    VariableView {
        /// Its namespace.
        namespace: String,
        /// Its path.
        path: String,
        /// Its items.
        items: BTreeMap<String, String>,
        /// Its lock, if it is held.
        lock: Option<VariableLockView>,
        /// Index that created it.
        create_index: u64,
        /// Index that last changed it.
        modify_index: u64,
        /// The creation time.
        create_time: i64,
        /// The time of the last change.
        modify_time: i64,
    }

    /// The lock of a variable.
    VariableLockView {
        /// Proves ownership.
        #[serde(rename = "ID")]
        id: String,
        /// Its lifetime without a renewal, such as `15s`.
        #[serde(rename = "TTL")]
        ttl: String,
        /// The time for which nobody can acquire it after it expires, such as `15s`.
        lock_delay: String,
    }

    /// The metadata of a root key.
    RootKeyView {
        /// The cipher.
        algorithm: String,
        /// Index that created it.
        create_index: u64,
        /// The creation time.
        create_time: i64,
        /// Its id.
        #[serde(rename = "KeyID")]
        key_id: String,
        /// Index that last changed it.
        modify_index: u64,
        /// The time at which it becomes active; 0 if it was active at once.
        publish_time: i64,
        /// Its state, which determines its use.
        state: String,
    }

    /// The answer to a rotation.
    RotationAnswer {
        /// Index of the write.
        index: u64,
        /// The new key.
        key: RootKeyView,
    }
}
