//! Volumes of hosts.

use api::view::{VolumeClaimView, VolumeView};
use frontend::format::{Clock, KeyValue, Length, Table, ibytes};

use super::alloc_table;

/// Returns volumes as a table.
#[must_use]
pub fn volume_list(volumes: &[VolumeView], length: Length) -> String {
    let mut table = Table::new(&["ID", "Name", "Namespace", "Plugin ID", "Node ID", "Node Pool", "State"]);
    for volume in volumes {
        table.row([
            length.id(&volume.id).to_owned(),
            volume.name.clone(),
            volume.namespace.clone(),
            volume.plugin_id.clone(),
            length.id(&volume.node_id).to_owned(),
            volume.node_pool.clone(),
            volume.state.clone(),
        ]);
    }
    table.render()
}

/// Returns a volume with how it may be used, and unless `short` who uses it.
#[must_use]
pub fn volume(volume: &VolumeView, clock: &Clock, length: Length, short: bool) -> String {
    let block = KeyValue::new()
        .add("ID", &volume.id)
        .add("Name", &volume.name)
        .add("Namespace", &volume.namespace)
        .add("Plugin ID", &volume.plugin_id)
        .add("Node ID", &volume.node_id)
        .add("Node Pool", &volume.node_pool)
        .add("Capacity", ibytes(volume.capacity_bytes))
        .add("State", &volume.state)
        .add("Host Path", &volume.host_path)
        .render();
    let mut modes = Table::new(&["Access Mode", "Attachment Mode"]);
    for capability in &volume.requested_capabilities {
        modes.row([capability.access_mode.clone(), capability.attachment_mode.clone()]);
    }
    let head = format!("{block}\n\nCapabilities\n{}", modes.render());
    if short {
        return head;
    }
    format!("{head}\n\nAllocations\n{}", alloc_table(&volume.allocations, clock, length))
}

/// Returns what groups hold on to as a table, or says that there is nothing.
#[must_use]
pub fn volume_claims(claims: &[VolumeClaimView], length: Length) -> String {
    if claims.is_empty() {
        return "No task group host volume claims found".to_owned();
    }
    let mut table = Table::new(&["ID", "Namespace", "Job ID", "Volume ID", "Volume Name", "Task Group"]);
    for claim in claims {
        table.row([
            claim.id.clone(),
            claim.namespace.clone(),
            claim.job_id.clone(),
            length.id(&claim.volume_id).to_owned(),
            claim.volume_name.clone(),
            claim.task_group_name.clone(),
        ]);
    }
    table.render()
}
