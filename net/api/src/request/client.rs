//! Requests to the client of a node.

use std::collections::BTreeMap;

use crate::view::view;

view! {
    /// Changes the metadata of a node.
    NodeMetadataRequest {
        /// The node, unless the query names one; empty for that of the agent.
        #[serde(rename = "NodeID")]
        node_id: String,
        /// The new values; null removes a key.
        meta: BTreeMap<String, Option<String>>,
    }

    /// Renews the identity of a node.
    RenewIdentityRequest {
        /// The node, unless the query names one; empty for that of the agent.
        #[serde(rename = "NodeID")]
        node_id: String,
    }

    /// Restarts tasks of an allocation.
    RestartTasksRequest {
        /// The task; empty for all that run.
        task_name: String,
        /// Whether tasks that have ended start again too.
        all_tasks: bool,
    }

    /// Sends a signal to tasks of an allocation.
    SignalTasksRequest {
        /// The task; empty for all that run.
        task: String,
        /// The name of the signal; empty for `SIGKILL`.
        signal: String,
    }

    /// Overrules the schedule of a task.
    PauseTaskRequest {
        /// The task.
        task: String,
        /// `pause`, `run` or `scheduled`.
        schedule_state: String,
    }
}
