//! Changes to nodes.

use std::collections::BTreeMap;

use crate::view::view;

view! {
    /// Starts, changes or cancels the drain of a node.
    DrainNodeRequest {
        /// The node that the path names.
        #[serde(rename = "NodeID")]
        node_id: String,
        /// Null cancels the drain.
        drain_spec: Option<DrainSpec>,
        /// Lets the node take allocations again when the drain is cancelled.
        mark_eligible: bool,
        /// Notes that are kept with the drain.
        meta: BTreeMap<String, String>,
    }

    /// Sets whether a node takes allocations.
    NodeEligibilityRequest {
        /// The node that the path names.
        #[serde(rename = "NodeID")]
        node_id: String,
        /// `eligible` or `ineligible`.
        eligibility: Option<String>,
    }
}

/// The settings of a node's drain.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize, schemars::JsonSchema,
)]
#[serde(rename_all = "PascalCase", default)]
pub struct DrainSpec {
    /// Nanoseconds after which everything that is left is stopped; 0 means never, less than 0 at once.
    #[serde(rename = "Deadline")]
    pub deadline_ns: i64,
    /// Leaves system jobs alone.
    pub ignore_system_jobs: bool,
}
