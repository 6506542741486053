//! Volumes, plugins and snapshots of container storage.

use api::view::{CsiExternalVolumeView, CsiPluginView, CsiSnapshotView, CsiVolumeView};
use frontend::format::{Clock, KeyValue, Length, Table, go_time, ibytes};

use super::alloc_table;

/// Returns volumes as a table.
#[must_use]
pub fn csi_volume_list(volumes: &[CsiVolumeView]) -> String {
    let mut table = Table::new(&["ID", "Name", "Namespace", "Plugin ID", "Schedulable", "Access Mode"]);
    for volume in volumes {
        table.row([
            volume.id.clone(),
            volume.name.clone(),
            volume.namespace.clone(),
            volume.plugin_id.clone(),
            volume.schedulable.to_string(),
            volume.access_mode.clone(),
        ]);
    }
    table.render()
}

/// Returns a volume, unless `short` with who uses it.
#[must_use]
pub fn csi_volume(volume: &CsiVolumeView, clock: &Clock, length: Length, short: bool) -> String {
    let block = KeyValue::new()
        .add("ID", &volume.id)
        .add("Name", &volume.name)
        .add("Namespace", &volume.namespace)
        .add("External ID", &volume.external_id)
        .add("Plugin ID", &volume.plugin_id)
        .add("Provider", &volume.provider)
        .add("Version", &volume.provider_version)
        .add("Capacity", ibytes(volume.capacity))
        .add("Schedulable", volume.schedulable)
        .add("Controllers Healthy", volume.controllers_healthy)
        .add("Controllers Expected", volume.controllers_expected)
        .add("Nodes Healthy", volume.nodes_healthy)
        .add("Nodes Expected", volume.nodes_expected)
        .add("Access Mode", &volume.access_mode)
        .add("Attachment Mode", &volume.attachment_mode)
        .render();
    if short {
        return block;
    }
    let details = volume_details(volume, length);
    format!("{block}{details}\n\nAllocations\n{}", alloc_table(&volume.allocations, clock, length))
}

/// A table with its title; nothing if it has no rows.
fn section(title: &str, table: &Table) -> String {
    if table.is_empty() { String::new() } else { format!("\n\n{title}\n{}", table.render()) }
}

fn volume_details(volume: &CsiVolumeView, length: Length) -> String {
    let mut topologies = Table::new(&["Topology", "Segments"]);
    for (number, topology) in volume.topologies.iter().enumerate() {
        let segments: Vec<_> =
            topology.segments.iter().map(|(key, value)| format!("{key}={value}")).collect();
        topologies.row([format!("{number:02}"), segments.join(", ")]);
    }
    let mut capabilities = Table::new(&["Access Mode", "Attachment Mode"]);
    for one in &volume.requested_capabilities {
        capabilities.row([one.access_mode.as_str(), &one.attachment_mode]);
    }
    let mut publications = Table::new(&["Node ID", "External Node ID", "State", "Error"]);
    for one in &volume.publications {
        publications.row([length.id(&one.node_id), &one.external_node_id, &one.state, &one.error]);
    }
    section("Topologies", &topologies)
        + &section("Capabilities", &capabilities)
        + &section("Publications", &publications)
}

/// Returns the volumes in the storage of a plugin as a table.
#[must_use]
pub fn csi_external_volumes(volumes: &[CsiExternalVolumeView]) -> String {
    let mut table = Table::new(&["External ID", "Condition", "Nodes"]);
    for volume in volumes {
        let condition =
            if volume.is_abnormal { format!("Abnormal ({})", volume.status) } else { "OK".to_owned() };
        table.row([volume.external_id.clone(), condition, volume.nodes.join(",")]);
    }
    table.render()
}

/// The instances of a plugin: the unhealthy ones, or all of them along with whole ids.
fn instances(plugin: &CsiPluginView, length: Length) -> Table {
    let mut table = Table::new(&["Node ID", "Service", "Health", "Capabilities"]);
    for (service, all) in [("Controller", &plugin.controllers), ("Node", &plugin.nodes)] {
        for (node, one) in all.iter().filter(|(_, one)| length == Length::Full || one["Healthy"] != true) {
            let flags = one[format!("{service}Info")].as_object().into_iter().flatten();
            let set = flags.filter(|(_, value)| **value == true);
            let names: Vec<_> = set
                .map(|(name, _)| name.trim_start_matches("Supports").trim_start_matches("Requires"))
                .collect();
            table.row([
                length.id(node),
                service,
                one["HealthDescription"].as_str().unwrap_or_default(),
                &names.join(","),
            ]);
        }
    }
    table
}

/// Returns plugins as a table.
#[must_use]
pub fn csi_plugin_list(plugins: &[CsiPluginView]) -> String {
    let mut table = Table::new(&["ID", "Provider", "Controllers Healthy/Expected", "Nodes Healthy/Expected"]);
    for plugin in plugins {
        table.row([
            plugin.id.clone(),
            plugin.provider.clone(),
            format!("{}/{}", plugin.controllers_healthy, plugin.controllers_expected),
            format!("{}/{}", plugin.nodes_healthy, plugin.nodes_expected),
        ]);
    }
    table.render()
}

/// Returns a plugin, unless `short` with what runs it.
#[must_use]
pub fn csi_plugin(plugin: &CsiPluginView, clock: &Clock, length: Length, short: bool) -> String {
    let block = KeyValue::new()
        .add("ID", &plugin.id)
        .add("Provider", &plugin.provider)
        .add("Version", &plugin.version)
        .add("Controllers Healthy", plugin.controllers_healthy)
        .add("Controllers Expected", plugin.controllers_expected)
        .add("Nodes Healthy", plugin.nodes_healthy)
        .add("Nodes Expected", plugin.nodes_expected)
        .render();
    if short {
        return block;
    }
    let instances = section("Instances", &instances(plugin, length));
    format!("{block}{instances}\n\nAllocations\n{}", alloc_table(&plugin.allocations, clock, length))
}

/// Returns snapshots as a table.
#[must_use]
pub fn csi_snapshots(snapshots: &[CsiSnapshotView]) -> String {
    let mut table = Table::new(&["Snapshot ID", "Volume ID", "Size", "Create Time", "Ready?"]);
    for snapshot in snapshots {
        table.row([
            snapshot.id.clone(),
            snapshot.external_source_volume_id.clone(),
            ibytes(snapshot.size_bytes),
            go_time("2006-01-02T15:04:05Z07:00", snapshot.create_time.saturating_mul(1_000_000_000)),
            snapshot.is_ready.to_string(),
        ]);
    }
    table.render()
}
