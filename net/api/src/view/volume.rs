//! Volumes of hosts.

use super::{AllocStub, view};

view! {
    /// A volume that was made while the cluster ran.
    VolumeView {
        /// Id.
        #[serde(rename = "ID")]
        id: String,
        /// Name in jobs.
        name: String,
        /// Namespace.
        namespace: String,
        /// The plugin that created it.
        #[serde(rename = "PluginID")]
        plugin_id: String,
        /// The node that holds it.
        #[serde(rename = "NodeID")]
        node_id: String,
        /// Pool of that node.
        node_pool: String,
        /// Size; not in lists.
        capacity_bytes: u64,
        /// `pending`, `ready` or `unavailable`.
        state: String,
        /// Path on the node; not in lists.
        host_path: String,
        /// The ways in which it may be used; not in lists.
        requested_capabilities: Vec<VolumeCapabilityView>,
        /// The allocations that use it; not in lists.
        allocations: Vec<AllocStub>,
    }

    /// A way to use a volume.
    VolumeCapabilityView {
        /// The access mode, which says who may use it at the same time.
        access_mode: String,
        /// The attachment mode: file system or block device.
        attachment_mode: String,
    }

    /// A volume that a group holds on to.
    VolumeClaimView {
        /// Id.
        #[serde(rename = "ID")]
        id: String,
        /// Namespace.
        namespace: String,
        /// The job.
        #[serde(rename = "JobID")]
        job_id: String,
        /// The group.
        task_group_name: String,
        /// Name of the volume.
        volume_name: String,
        /// Id of the volume.
        #[serde(rename = "VolumeID")]
        volume_id: String,
    }

    /// The result of a request for a volume.
    VolumeAnswer {
        /// The volume.
        volume: VolumeView,
        /// Warnings about the request.
        warnings: String,
    }
}
