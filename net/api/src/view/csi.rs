//! Volumes and plugins of container storage.

use std::collections::BTreeMap;

use super::{AllocStub, view};

view! {
    /// A volume of a CSI plugin.
    CsiVolumeView {
        /// Id.
        #[serde(rename = "ID")]
        id: String,
        /// Name.
        name: String,
        /// Namespace.
        namespace: String,
        /// Id that the plugin knows it by.
        #[serde(rename = "ExternalID")]
        external_id: String,
        /// The plugin.
        #[serde(rename = "PluginID")]
        plugin_id: String,
        /// The vendor of the plugin.
        provider: String,
        /// Version of the plugin.
        provider_version: String,
        /// Whether jobs may use it now.
        schedulable: bool,
        /// Controllers of the plugin that work.
        controllers_healthy: u64,
        /// Controllers of the plugin that there should be.
        controllers_expected: u64,
        /// Nodes that can mount it.
        nodes_healthy: u64,
        /// Nodes that should be able to mount it.
        nodes_expected: u64,
        /// The access mode, which says who may use it at the same time.
        access_mode: String,
        /// The attachment mode: file system or block device.
        attachment_mode: String,
        /// Size.
        capacity: u64,
        /// The topologies in which it can be mounted.
        topologies: Vec<CsiTopologyView>,
        /// The ways in which it may be used; not in lists.
        requested_capabilities: Vec<CsiCapabilityView>,
        /// The nodes that may have it; not in lists.
        publications: Vec<CsiPublicationView>,
        /// The allocations that use it; not in lists.
        allocations: Vec<AllocStub>,
    }

    /// A place from which a volume can be reached.
    CsiTopologyView {
        /// The labels that the plugin reports for nodes there.
        segments: BTreeMap<String, String>,
    }

    /// One way of using a volume.
    CsiCapabilityView {
        /// The mode in which it is shared.
        access_mode: String,
        /// File system or block device.
        attachment_mode: String,
    }

    /// A node that may have a volume.
    CsiPublicationView {
        /// The node.
        #[serde(rename = "NodeID")]
        node_id: String,
        /// The plugin's name for it.
        #[serde(rename = "ExternalNodeID")]
        external_node_id: String,
        /// The stage that publishing has reached.
        state: String,
        /// The error of the last attempt.
        error: String,
    }

    /// Volumes in the storage of a plugin.
    CsiExternalVolumesView {
        /// The volumes.
        volumes: Vec<CsiExternalVolumeView>,
        /// The token for the next page; empty at the end.
        next_token: String,
    }

    /// A volume as its plugin describes it.
    CsiExternalVolumeView {
        /// The plugin's id for it.
        #[serde(rename = "ExternalID")]
        external_id: String,
        /// Whether the plugin sees a problem.
        is_abnormal: bool,
        /// The problem.
        status: String,
        /// The nodes that it is attached to.
        #[serde(rename = "PublishedExternalNodeIDs")]
        nodes: Vec<String>,
    }

    /// A CSI plugin.
    CsiPluginView {
        /// Id.
        #[serde(rename = "ID")]
        id: String,
        /// Its vendor.
        provider: String,
        /// Version.
        version: String,
        /// Whether it has controllers.
        controller_required: bool,
        /// Controllers that work.
        controllers_healthy: u64,
        /// Controllers that there should be.
        controllers_expected: u64,
        /// Nodes that work.
        nodes_healthy: u64,
        /// Nodes that there should be.
        nodes_expected: u64,
        /// Its controllers by node; not in lists.
        controllers: BTreeMap<String, serde_json::Value>,
        /// Its node plugins by node; not in lists.
        nodes: BTreeMap<String, serde_json::Value>,
        /// The allocations that run it; not in lists.
        allocations: Vec<AllocStub>,
    }

    /// Snapshots that a plugin has.
    CsiSnapshotsView {
        /// The snapshots.
        snapshots: Vec<CsiSnapshotView>,
        /// The token for the next page; empty at the end.
        next_token: String,
    }

    /// A snapshot of a volume.
    CsiSnapshotView {
        /// Id.
        #[serde(rename = "ID")]
        id: String,
        /// Id that the plugin knows it by.
        #[serde(rename = "ExternalSourceVolumeID")]
        external_source_volume_id: String,
        /// Size.
        size_bytes: u64,
        /// The creation time, in seconds since 1970.
        create_time: i64,
        /// Whether a volume can be made of it.
        is_ready: bool,
        /// Parameters that the plugin expects to get back.
        parameters: BTreeMap<String, String>,
    }
}
