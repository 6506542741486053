//! Requests of the servers to the plugins of this node.

use std::sync::Arc;
use std::time::Duration;

use model::{CsiError, CsiOperation, CsiPlugin, CsiRequest, CsiResponse, Name};

use super::node::NodeService;
use super::{controller, unmount};
use crate::shared::Shared;

/// The time that a request waits for a volume to be unmounted.
const RELEASE_WAIT: Duration = Duration::from_secs(5);

/// Answers one request.
pub(crate) async fn answer(shared: &Arc<Shared>, request: CsiRequest) -> Result<CsiResponse, CsiError> {
    let CsiRequest { volume, secrets, operation } = request;
    let (mounts, key) = (&shared.csi_mounts, volume.key());
    match operation {
        CsiOperation::Controller(call) => {
            let lock = if volume.id.is_empty() { None } else { Some(mounts.lock(&key).await) };
            let plugin = shared.csi_plugins.serving(&volume.plugin_id, CsiPlugin::is_controller)?;
            // The call runs to its end even if the leader dies, so that the next leader's call cannot overtake it.
            let work = tokio::spawn(async move {
                let _lock = lock;
                controller::call(&plugin, &volume, secrets.0, *call).await
            });
            return work.await.map_err(|error| CsiError::transient(error.to_string()))?;
        }
        CsiOperation::ExpandOnNode => {
            let _lock = mounts.lock(&key).await;
            for record in
                mounts.select(|record| record.volume == key && record.is_published() && !record.ended)
            {
                NodeService::of(shared, &record)?.expand(&volume, &secrets.0).await?;
            }
        }
        CsiOperation::Release { force } => {
            if force && released(shared, &key).await.is_err() {
                for record in mounts.select(|record| record.volume == key) {
                    unmount::force(shared, &record).await?;
                }
            }
            released(shared, &key).await?;
        }
    }
    Ok(CsiResponse::default())
}

/// Waits until no allocation has a volume mounted.
async fn released(shared: &Shared, volume: &(Name, Name)) -> Result<(), CsiError> {
    let mut changes = shared.csi_mounts.records.subscribe();
    let gone =
        changes.wait_for(|records| records.values().all(|record| record.forced || record.volume != *volume));
    drop(tokio::time::timeout(RELEASE_WAIT, gone).await);
    let Some(record) = shared.csi_mounts.select(|record| !record.forced && record.volume == *volume).pop()
    else {
        return Ok(());
    };
    let reason = record.error.map(|error| format!(": {error}")).unwrap_or_default();
    Err(CsiError::transient(format!("allocation {} has not unmounted it yet{reason}", record.alloc)))
}
