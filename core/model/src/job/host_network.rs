//! The tasks that run in the network of their host.

use crate::{Task, TaskGroup};

impl TaskGroup {
    /// Whether a task shares the host's network, or may. A container does only if its `network_mode` says so.
    #[must_use]
    pub fn is_in_host_network(&self, task: &Task) -> bool {
        if !matches!(task.driver.as_str(), "docker" | "podman") {
            return self.networks.first().is_none_or(|network| matches!(&*network.mode, "" | "host"));
        }

        // The others join any network of the host, or connect through a process in it.
        let ways = ["container:", "ns:", "slirp4netns", "pasta"];
        task.network_mode().is_some_and(|mode| {
            mode == "host" || mode.contains("${") || ways.iter().any(|way| mode.starts_with(way))
        })
    }
}

impl Task {
    /// Returns the `network_mode` that a container's `config` names.
    #[must_use]
    pub fn network_mode(&self) -> Option<&str> {
        self.config.as_ref()?.entries()?.get("network_mode")?.as_str().filter(|mode| !mode.is_empty())
    }
}
