//! The configuration as `/v1/agent/self` shows it: Nomad's names, the values that are in force, no secrets.
//!
//! What has no effect here is shown with its default.

mod client;
mod integrations;
mod server;
mod top_level;

use serde_json::{Value, json};

use crate::JoinSection;
use crate::join_section::is_cloud_query;

fn join(join: &JoinSection) -> Value {
    let started = if join.start_join.is_empty() { Value::Null } else { redacted(&join.start_join) };
    json!({
        "RetryInterval": join.retry_interval.0, "RetryJoin": redacted(&join.retry_join),
        "RetryMaxAttempts": join.retry_max, "StartJoin": started,
    })
}

fn redacted(servers: &[String]) -> Value {
    servers
        .iter()
        .map(|entry| if is_cloud_query(entry) { "provider=<redacted>" } else { entry.as_str() })
        .collect()
}
