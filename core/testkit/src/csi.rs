//! Volumes of storage plugins.

use model::{CsiNodePlugin, CsiVolume, Job, Name, Node, VolumeCapability, VolumeRequest};

/// A volume of the plugin `ebs` in namespace `default`, to be used in one of these ways.
#[must_use]
pub fn csi_volume(id: &str, access_modes: &[&str]) -> CsiVolume {
    let capability =
        |mode: &&str| VolumeCapability { attachment_mode: "file-system".into(), access_mode: (*mode).into() };
    CsiVolume {
        id: id.to_owned(),
        namespace: "default".to_owned(),
        plugin_id: "ebs".to_owned(),
        capabilities: access_modes.iter().map(capability).collect(),
        ..CsiVolume::default()
    }
}

/// A node with the plugin `ebs`, which mounts any number of volumes.
#[must_use]
pub fn with_csi_plugin(mut node: Node) -> Node {
    let plugin = CsiNodePlugin { healthy: true, ..CsiNodePlugin::default() };
    node.csi_plugins.insert(Name::from("ebs"), plugin);
    node
}

/// A job whose first group asks for a volume, to read only in modes without writers.
#[must_use]
pub fn asking_csi(mut job: Job, source: &str, access_mode: &str) -> Job {
    let ask = VolumeRequest {
        name: source.to_owned(),
        volume_type: "csi".into(),
        source: source.to_owned(),
        access_mode: access_mode.into(),
        attachment_mode: "file-system".into(),
        read_only: access_mode.ends_with("reader-only"),
        ..VolumeRequest::default()
    };
    job.task_groups[0].volumes.insert(source.to_owned(), ask);
    job
}
