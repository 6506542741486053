//! Variables and root keys, as the API shows them.

use model::document::GoMap;
use model::{RootKey, Timestamp, Variable, VariableKey, VariableLock};
use serde_json::{Value, json};

use crate::authorize::Authorized;

/// Whether a view includes the ID of a lock, with which any writer could release it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LockIds {
    /// For the holder of the lock, and for management tokens.
    Shown,
    /// The ID is empty.
    Hidden,
}

impl LockIds {
    /// Returns what a caller sees of a lock that it has not proved to hold.
    pub(crate) fn for_reader(caller: &Authorized) -> Self {
        if caller.is_management() { Self::Shown } else { Self::Hidden }
    }
}

/// Renders a variable's location and times of change, without its items.
#[must_use]
pub fn variable_metadata(variable: &Variable, lock_ids: LockIds) -> Value {
    let mut view = json!({
        "CreateIndex": variable.create_index, "CreateTime": variable.create_time.0,
        "ModifyIndex": variable.modify_index, "ModifyTime": variable.modify_time.0,
        "Namespace": &*variable.key.namespace, "Path": &*variable.key.path,
    });
    if let Some(lock) = &variable.lock {
        view["Lock"] = lock_view(lock, lock_ids);
    }
    view
}

fn lock_view(lock: &VariableLock, lock_ids: LockIds) -> Value {
    let id = match lock_ids {
        LockIds::Shown => lock.id.to_string(),
        LockIds::Hidden => String::new(),
    };
    json!({ "ID": id, "LockDelay": lock.delay.to_string(), "TTL": lock.ttl.to_string() })
}

/// A variable with its items.
#[must_use]
pub fn variable(variable: &Variable, items: &GoMap, lock_ids: LockIds) -> Value {
    let mut view = variable_metadata(variable, lock_ids);
    view["Items"] = json!(items);
    view
}

/// A variable that is not there, or of which the caller may know no more than that somebody else holds it.
#[must_use]
pub fn no_variable(key: &VariableKey) -> Value {
    json!({
        "CreateIndex": 0, "CreateTime": 0, "ModifyIndex": 0, "ModifyTime": 0,
        "Namespace": &*key.namespace, "Path": &*key.path,
    })
}

/// Renders the metadata of a root key.
#[must_use]
pub fn root_key(key: &RootKey) -> Value {
    let time = |time: Timestamp| time.0;
    json!({
        "Algorithm": "aes256-gcm", "CreateIndex": key.create_index, "CreateTime": time(key.create_time),
        "KeyID": key.id.to_string(), "ModifyIndex": key.modify_index, "PublishTime": time(key.publish_time),
        "State": key.state.as_str(),
    })
}
