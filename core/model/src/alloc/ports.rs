//! Owners of ports: the group's network, or the deprecated `network` block in a task's `resources`.
//!
//! Both kinds are in one list, so that whatever counts ports counts all. Those of a task have the label `task/label`,
//! since tasks may use the same labels.

use crate::{Assigned, AssignedPort, Name, Task, TaskGroup};

impl AssignedPort {
    /// The label under which a port of a task's own network is stored.
    #[must_use]
    pub fn label_of_task(task: &str, label: &str) -> Name {
        Name::from(format!("{task}/{label}"))
    }

    /// Returns the name of its host network.
    #[must_use]
    pub fn network(&self) -> &str {
        if self.host_network.is_empty() { crate::DEFAULT_NETWORK } else { &self.host_network }
    }

    /// Whether it is on the node's own address, and not on a named host network.
    #[must_use]
    pub fn is_on_default_network(&self) -> bool {
        self.network() == crate::DEFAULT_NETWORK
    }

    /// Its label as the job writes it, if it is a port of this task's own network.
    fn label_in(&self, task: &Task) -> Option<&str> {
        let network = task.own_network()?;
        let label = self.label.strip_prefix(task.name.as_str())?.strip_prefix('/')?;
        let mut asks = network.reserved_ports.iter().chain(&network.dynamic_ports);
        asks.any(|ask| ask.label == label).then_some(label)
    }
}

impl Assigned {
    /// The ports of the group's network.
    #[must_use]
    pub fn ports_of_group(&self, group: &TaskGroup) -> Vec<AssignedPort> {
        let shared = |port: &&AssignedPort| group.tasks.iter().all(|task| port.label_in(task).is_none());
        self.ports.iter().filter(shared).cloned().collect()
    }

    /// The ports of a task's own network, with their labels as the job writes them.
    #[must_use]
    pub fn ports_of_task(&self, task: &Task) -> Vec<AssignedPort> {
        let own = |port: &AssignedPort| {
            port.label_in(task).map(|label| AssignedPort { label: Name::from(label), ..port.clone() })
        };
        self.ports.iter().filter_map(own).collect()
    }
}
