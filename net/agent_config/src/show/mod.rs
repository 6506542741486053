//! The configuration as `/v1/agent/self` shows it: Nomad's names, the values that are in force, no secrets.
//!
//! What has no effect here is shown with its default.

mod client;
mod integrations;
mod server;
mod top_level;

use serde_json::{Value, json};

use crate::JoinSection;

fn join(join: &JoinSection) -> Value {
    let started = if join.start_join.is_empty() { Value::Null } else { json!(join.start_join) };
    json!({
        "RetryInterval": join.retry_interval.0, "RetryJoin": join.retry_join, "RetryMaxAttempts": join.retry_max,
        "StartJoin": started,
    })
}
