//! CSI plugins as jobs declare them.

use crate::{CsiPlugin, CsiPluginType, TaskGroup};

impl CsiPlugin {
    /// Whether the task runs the controller service.
    #[must_use]
    pub fn is_controller(&self) -> bool {
        self.plugin_type != CsiPluginType::Node
    }

    /// Whether the task runs the node service.
    #[must_use]
    pub fn is_node(&self) -> bool {
        self.plugin_type != CsiPluginType::Controller
    }
}

impl TaskGroup {
    /// The storage plugins that its tasks run.
    pub fn csi_plugins(&self) -> impl Iterator<Item = &CsiPlugin> {
        self.tasks.iter().filter_map(|task| task.csi_plugin.as_ref())
    }
}
