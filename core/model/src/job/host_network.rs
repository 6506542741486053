//! The tasks that run in the network of their host.

use crate::{Task, TaskGroup};

impl TaskGroup {
    /// Whether a task shares the host's network, or may. A container does only if its `network_mode` says so.
    #[must_use]
    pub fn is_in_host_network(&self, task: &Task) -> bool {
        if !matches!(task.driver.as_str(), "docker" | "podman") {
            return self.networks.first().is_none_or(|network| matches!(&*network.mode, "" | "host"));
        }

        let mode = task.config.as_ref().and_then(|config| config.entries()?.get("network_mode")?.as_str());
        // The others join any network of the host, or connect through a process in it.
        let ways = ["container:", "ns:", "slirp4netns", "pasta"];
        mode.is_some_and(|mode| {
            mode == "host" || mode.contains("${") || ways.iter().any(|way| mode.starts_with(way))
        })
    }
}
