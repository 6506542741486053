//! CSI plugins, put together from what their nodes announce.

use std::collections::{BTreeMap, BTreeSet};

use model::{CsiNodePlugin, Name, Node, NodeStatus};
use schemars::JsonSchema;
use serde::Serialize;
use state::State;

use super::node_csi::NodeCsiService;
use super::{AllocationStub, StubParts};

/// Plugins by id.
pub(crate) type Plugins<'a> = BTreeMap<&'a str, Instances<'a>>;
type OnNode<'a> = (&'a Node, &'a CsiNodePlugin);

/// The places where a plugin runs.
#[derive(Default)]
pub(crate) struct Instances<'a> {
    nodes: Vec<OnNode<'a>>,
    controllers: Vec<OnNode<'a>>,
}

/// A CSI plugin's vendor, and the counts of its expected and healthy instances.
#[derive(Clone, Default, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct CsiPluginHealth {
    pub(super) controller_required: bool,
    controllers_expected: usize,
    pub(super) controllers_healthy: usize,
    nodes_expected: usize,
    pub(super) nodes_healthy: usize,
    provider: Name,
}

/// A CSI plugin in a list.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct CsiPluginStub {
    #[serde(flatten)]
    health: CsiPluginHealth,
    #[serde(rename = "ID")]
    pub(crate) id: String,
    create_index: u64,
    modify_index: u64,
}

/// A CSI plugin with its instances by node, and their allocations in the namespaces that the caller may read.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct CsiPluginStatus<'a> {
    #[serde(flatten)]
    stub: CsiPluginStub,
    nodes: BTreeMap<String, NodeCsiService<'a>>,
    controllers: BTreeMap<String, NodeCsiService<'a>>,
    allocations: Vec<AllocationStub<'a>>,
    version: &'a str,
}

impl<'a> Instances<'a> {
    fn all(&self) -> impl Iterator<Item = OnNode<'a>> {
        self.nodes.iter().chain(&self.controllers).copied()
    }

    /// An instance that has introduced itself.
    fn known(&self) -> Option<&'a CsiNodePlugin> {
        self.all().map(|(_, plugin)| plugin).find(|plugin| !plugin.provider.is_empty())
    }

    pub(super) fn version(&self) -> &'a str {
        self.known().map_or("", |plugin| &plugin.version)
    }

    pub(crate) fn health(&self) -> CsiPluginHealth {
        let healthy = |all: &[OnNode<'_>]| {
            all.iter().filter(|(node, plugin)| plugin.healthy && node.status == NodeStatus::Ready).count()
        };
        CsiPluginHealth {
            controller_required: !self.controllers.is_empty(),
            controllers_expected: self.controllers.len(),
            controllers_healthy: healthy(&self.controllers),
            nodes_expected: self.nodes.len(),
            nodes_healthy: healthy(&self.nodes),
            provider: self.known().map(|plugin| Name::clone(&plugin.provider)).unwrap_or_default(),
        }
    }
}

impl CsiPluginStub {
    pub(crate) fn new(id: &str, instances: &Instances<'_>) -> Self {
        Self {
            health: instances.health(),
            id: id.to_owned(),
            create_index: instances.all().map(|(node, _)| node.create_index).min().unwrap_or(0),
            modify_index: instances.all().map(|(node, _)| node.modify_index).max().unwrap_or(0),
        }
    }
}

impl<'a> CsiPluginStatus<'a> {
    pub(crate) fn new(
        state: &'a State,
        id: &'a str,
        instances: &Instances<'a>,
        may_read: impl Fn(&str) -> bool,
    ) -> Self {
        let of_node =
            |&(node, plugin): &OnNode<'a>| (node.id.to_string(), NodeCsiService::node(id, node, plugin));
        let of_controller =
            |&(node, plugin): &OnNode<'a>| (node.id.to_string(), NodeCsiService::controller(id, plugin));
        let ids: BTreeSet<_> =
            instances.all().filter_map(|(_, plugin)| Some(plugin.instance.as_ref()?.alloc)).collect();
        let allocs =
            ids.into_iter().filter_map(|id| state.alloc(id)).filter(|alloc| may_read(&alloc.job.namespace));

        Self {
            stub: CsiPluginStub::new(id, instances),
            nodes: instances.nodes.iter().map(of_node).collect(),
            controllers: instances.controllers.iter().map(of_controller).collect(),
            allocations: allocs.map(|alloc| AllocationStub::new(alloc, StubParts::USUAL)).collect(),
            version: instances.version(),
        }
    }
}

/// Scans all nodes for their plugins.
pub(crate) fn csi_plugins(state: &State) -> Plugins<'_> {
    let mut plugins = Plugins::new();
    for node in state.nodes() {
        for (id, plugin) in node.csi_plugins.iter().filter(|(_, plugin)| counts(node, plugin)) {
            plugins.entry(id).or_default().nodes.push((node, plugin));
        }
        for (id, plugin) in node.csi_controllers.iter().filter(|(_, plugin)| counts(node, plugin)) {
            plugins.entry(id).or_default().controllers.push((node, plugin));
        }
    }
    plugins
}

/// Returns the plugin's ID for each instance on a node.
pub(crate) fn csi_plugin_ids(node: &Node) -> impl Iterator<Item = &str> {
    let instances = node.csi_plugins.iter().chain(node.csi_controllers.iter());
    instances.filter(|(_, plugin)| counts(node, plugin)).map(|(id, _)| &**id)
}

/// Instances that were lost with their node do not count.
fn counts(node: &Node, plugin: &CsiNodePlugin) -> bool {
    plugin.instance.is_none() || node.status != NodeStatus::Down
}
