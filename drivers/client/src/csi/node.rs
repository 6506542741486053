//! Calls to the node service of a plugin, with paths as the plugin sees them.

use std::path::Path;

use model::document::GoMap;
use model::{CsiError, CsiPlugin, CsiVolume, NodeCapability};

use super::capability::capability;
use super::controller::capacity_range;
use super::endpoint::Endpoint;
use super::proto;
use crate::shared::Shared;
use crate::shared::csi_plugins::Plugin;
use crate::state_db::{MountArguments, MountRecord};

/// The plugin that serves one mount.
pub(super) struct NodeService<'a> {
    plugin: Plugin,
    record: &'a MountRecord,
}

impl<'a> NodeService<'a> {
    pub(super) fn of(shared: &Shared, record: &'a MountRecord) -> Result<Self, CsiError> {
        Ok(Self { plugin: shared.csi_plugins.serving(&record.plugin, CsiPlugin::is_node)?, record })
    }

    pub(super) async fn stage(
        &self,
        MountArguments { grant, access }: &MountArguments,
    ) -> Result<(), CsiError> {
        let Some(staging) = &self.record.staging else { return Ok(()) };
        create_dir(&self.record.base.join(staging)).await?;
        let request = proto::NodeStageRequest {
            volume_id: self.record.remote_id.clone(),
            publish_context: grant.publish_context.clone(),
            staging_path: self.path(staging),
            capability: Some(capability(access)),
            secrets: grant.secrets.0.clone(),
            context: grant.volume.context.clone(),
        };
        self.endpoint().call("Node/NodeStageVolume", &request).await
    }

    pub(super) async fn publish(
        &self,
        MountArguments { grant, access }: &MountArguments,
    ) -> Result<(), CsiError> {
        // The plugin creates the target itself, as a directory or as a file.
        create_dir(self.record.host_path().parent().unwrap_or(&self.record.base)).await?;
        let request = proto::NodePublishRequest {
            volume_id: self.record.remote_id.clone(),
            publish_context: grant.publish_context.clone(),
            staging_path: self.staging_path(),
            target_path: self.path(&self.record.target),
            capability: Some(capability(access)),
            readonly: access.read_only,
            secrets: grant.secrets.0.clone(),
            context: grant.volume.context.clone(),
        };
        self.endpoint().call("Node/NodePublishVolume", &request).await
    }

    /// Grows the file system, if the plugin does that and the mount is writable.
    pub(super) async fn expand(&self, volume: &CsiVolume, secrets: &GoMap) -> Result<(), CsiError> {
        if !self.plugin.info.node_can(NodeCapability::Expand) || self.record.read_only {
            return Ok(());
        }
        let access = self.record.arguments.as_ref().map(|arguments| &arguments.access);
        let request = proto::NodeExpandRequest {
            volume_id: self.record.remote_id.clone(),
            volume_path: self.path(&self.record.target),
            capacity_range: capacity_range(volume),
            staging_path: self.staging_path(),
            capability: access.map(capability),
            secrets: secrets.clone(),
        };
        let endpoint = self.plugin.endpoint(secrets, access.map(|access| &access.mount_options));
        endpoint.call("Node/NodeExpandVolume", &request).await
    }

    /// Unpublishes or unstages the volume at a path below the base directory.
    pub(super) async fn undo(&self, method: &str, path: &str) -> Result<(), CsiError> {
        let request =
            proto::NodeUndoRequest { volume_id: self.record.remote_id.clone(), path: self.path(path) };
        self.endpoint().call(method, &request).await
    }

    fn endpoint(&self) -> Endpoint {
        match self.record.arguments.as_deref() {
            Some(MountArguments { grant, access }) => {
                self.plugin.endpoint(&grant.secrets.0, Some(&access.mount_options))
            }
            None => self.plugin.endpoint(&GoMap::new(), None),
        }
    }

    fn staging_path(&self) -> String {
        self.record.staging.as_ref().map(|staging| self.path(staging)).unwrap_or_default()
    }

    fn path(&self, relative: &str) -> String {
        let inside = Path::new(&self.plugin.config.stage_publish_base_dir);
        let base = if self.plugin.isolated { inside } else { &self.record.base };
        base.join(relative).to_string_lossy().into_owned()
    }
}

async fn create_dir(dir: &Path) -> Result<(), CsiError> {
    match tokio::fs::create_dir_all(dir).await {
        // A broken mount does not look like a directory. The plugin may be able to repair it.
        Err(error) if error.kind() != std::io::ErrorKind::AlreadyExists => {
            Err(CsiError::transient(format!("cannot create {}: {error}", dir.display())))
        }
        _ => Ok(()),
    }
}
