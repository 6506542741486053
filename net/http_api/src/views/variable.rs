//! Variables and root keys, as the API shows them.

use lean_serde::json;
use model::document::GoMap;
use model::{RootKey, Timestamp, Variable, VariableKey, VariableLock};
use serde_json::Value;

/// Renders a variable's location and times of change, without its items.
#[must_use]
pub fn variable_metadata(variable: &Variable) -> Value {
    let mut view = json!({
        "CreateIndex": variable.create_index, "CreateTime": variable.create_time.0,
        "ModifyIndex": variable.modify_index, "ModifyTime": variable.modify_time.0,
        "Namespace": &*variable.key.namespace, "Path": &*variable.key.path,
    });
    if let Some(lock) = &variable.lock {
        view["Lock"] = lock_view(lock);
    }
    view
}

fn lock_view(lock: &VariableLock) -> Value {
    json!({ "ID": lock.id.to_string(), "LockDelay": lock.delay.to_string(), "TTL": lock.ttl.to_string() })
}

/// A variable with its items.
#[must_use]
pub fn variable(variable: &Variable, items: &GoMap) -> Value {
    let mut view = variable_metadata(variable);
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
