//! Requests about an agent.

use crate::view::view;

view! {
    /// Names the gossip key to install, use or remove.
    GossipKeyRequest {
        /// The key, in base64.
        key: String,
    }

    /// Changes a server's scheduler workers. What is left out stays as it is.
    SchedulerWorkersRequest {
        /// The number of workers.
        #[serde(rename = "num_schedulers")]
        num_schedulers: Option<usize>,
        /// The types of jobs that they schedule.
        #[serde(rename = "enabled_schedulers")]
        enabled_schedulers: Option<Vec<String>>,
    }
}
