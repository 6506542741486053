//! Requests about the autopilot.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::view::view;

view! {
    /// Changes the settings of the autopilot. What is left out stays as it is.
    AutopilotConfigRequest {
        /// Whether dead servers are removed.
        cleanup_dead_servers: Option<bool>,
        /// A server that is silent for longer is unhealthy.
        last_contact_threshold: Option<AutopilotDuration>,
        /// A server whose log is more entries behind is unhealthy.
        max_trailing_logs: Option<u64>,
        /// The number of voters below which none is removed.
        min_quorum: Option<u64>,
        /// The time for which a new server must be healthy before it votes.
        server_stabilization_time: Option<AutopilotDuration>,
        /// Without effect.
        enable_redundancy_zones: Option<bool>,
        /// Without effect.
        disable_upgrade_migration: Option<bool>,
        /// Without effect.
        enable_custom_upgrades: Option<bool>,
    }
}

/// A duration in the settings of the autopilot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "expected a duration such as 200ms")]
pub enum AutopilotDuration {
    /// A text such as `200ms`.
    Text(String),
    /// A number of nanoseconds.
    Nanos(i64),
}
