//! Device plugins: their devices, statistics and reservations.

use std::collections::BTreeMap;
use std::time::Duration;

use driver::{Device, Mount, Propagation, StartError};
use grpc::Status;
use primitives::{AssignedDevice, DeviceInstance, Name, NodeDevice, Timestamp, TypedValue};
use serde_json::{Value, json};

use crate::output::shorten;
use crate::proto::base::Attribute;
use crate::proto::device::{
    Fingerprint, Group, GroupStats, InstanceStats, ReserveRequest, ReserveResponse, StatObject, StatValue,
    StatsRequest, StatsResponse,
};
use crate::session::{Session, is_unanswered};
use crate::supervisor::Plugin;
use crate::tasks::{MAX_FINGERPRINT, PACE, start_error};

const STATS_EVERY: Duration = Duration::from_secs(5);
/// Pause before a stream that has ended is opened again.
const REOPEN: Duration = Duration::from_secs(30);

/// Everything that a task needs in order to use its devices.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reservation {
    /// Variables, which override the task's own.
    pub env: BTreeMap<String, String>,
    /// Paths of the host, such as libraries.
    pub mounts: Vec<Mount>,
    /// Device files.
    pub devices: Vec<Device>,
}

/// The statistics of one device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeviceStats {
    /// Vendor, type and model.
    pub group: [String; 3],
    /// The device's id.
    pub id: String,
    /// The figures, which only the plugin understands, in the shape of the HTTP API.
    pub stats: Value,
}

/// Follows a device plugin until its connection breaks, and returns why.
pub(crate) async fn monitor(plugin: &Plugin, session: &Session) -> String {
    let stats = async {
        loop {
            if let Err(status) = follow_stats(plugin, session).await {
                tracing::debug!(plugin = plugin.config.name, %status, "no device statistics");
            }
            plugin.device_stats.lock().clear();
            tokio::time::sleep(REOPEN).await;
        }
    };
    let devices = async {
        loop {
            let failure = match follow_devices(plugin, session).await {
                Err(status) if is_unanswered(&status) => return status.message,
                ended => ended.err().map(|status| shorten(&status.message)),
            };
            plugin.report(|status| (status.devices, status.failure) = (Vec::new(), failure));
            tokio::time::sleep(REOPEN).await;
        }
    };
    tokio::select! {
        failure = devices => failure,
        never = stats => never,
    }
}

async fn follow_devices(plugin: &Plugin, session: &Session) -> Result<(), Status> {
    let mut stream = session.service.stream::<Fingerprint>("Fingerprint", &()).await?;
    while let Some(found) = stream.next().await? {
        if prost::Message::encoded_len(&found) > MAX_FINGERPRINT {
            return Err(Status::new(grpc::Code::ResourceExhausted, "its fingerprint is too large"));
        }
        let devices: Vec<NodeDevice> = found.groups.into_iter().map(group).collect();
        let known = {
            let status = plugin.status.borrow();
            status.settled && status.failure.is_none() && status.devices == devices
        };
        if !known {
            plugin.report(|status| (status.devices, status.failure) = (devices, None));
            tokio::time::sleep(PACE).await;
        }
    }
    Ok(())
}

fn group(group: Group) -> NodeDevice {
    let instances = group.instances.into_iter().map(|instance| DeviceInstance {
        id: instance.id.into(),
        healthy: instance.healthy,
        health_description: instance.description.into(),
        pci_bus: instance.pci_bus.unwrap_or_default().into(),
        numa_node: None,
    });
    NodeDevice {
        vendor: group.vendor.into(),
        device_type: group.kind.into(),
        name: group.name.into(),
        attributes: group
            .attributes
            .into_iter()
            .filter_map(|(key, value)| Some((key.into(), typed(value)?)))
            .collect(),
        instances: instances.collect(),
    }
}

pub(crate) fn typed(attribute: Attribute) -> Option<TypedValue> {
    let unit = Name::from(attribute.unit.as_str());
    match attribute {
        Attribute { int: Some(number), .. } => Some(TypedValue::Int(number, unit)),
        Attribute { float: Some(number), .. } => {
            number.is_finite().then_some(TypedValue::Float(number, unit))
        }
        Attribute { flag: Some(flag), .. } => Some(TypedValue::Bool(flag)),
        Attribute { text, .. } => text.map(|text| TypedValue::Text(text.into())),
    }
}

async fn follow_stats(plugin: &Plugin, session: &Session) -> Result<(), Status> {
    let mut stream =
        session.service.stream("Stats", &StatsRequest { interval: Some(STATS_EVERY.into()) }).await?;
    while let Some(StatsResponse { groups }) = stream.next().await? {
        let each = |GroupStats { vendor, kind, name, instances }| {
            let group = [vendor, kind, name];
            instances.into_iter().map(move |(id, stats)| DeviceStats {
                group: group.clone(),
                id,
                stats: instance(stats),
            })
        };
        *plugin.device_stats.lock() = groups.into_iter().flat_map(each).collect();
    }
    Ok(())
}

fn instance(stats: InstanceStats) -> Value {
    let time = stats.time.unwrap_or_default();
    let time = Timestamp(time.seconds.saturating_mul(1_000_000_000).saturating_add(time.nanos.into()));
    json!({ "Stats": stats.stats.map(object), "Summary": stats.summary.map(value), "Timestamp": time.to_string() })
}

fn object(stats: StatObject) -> Value {
    let attributes: Value = stats.attributes.into_iter().map(|(key, stat)| (key, value(stat))).collect();
    let nested: Value = stats.nested.into_iter().map(|(key, inner)| (key, object(inner))).collect();
    json!({ "Attributes": attributes, "Nested": nested })
}

fn value(stat: StatValue) -> Value {
    json!({
        "BoolVal": stat.flag, "Desc": stat.description, "FloatDenominatorVal": stat.float_denominator,
        "FloatNumeratorVal": stat.float_numerator, "IntDenominatorVal": stat.int_denominator,
        "IntNumeratorVal": stat.int_numerator, "StringVal": stat.text, "Unit": stat.unit,
    })
}

pub(crate) async fn reserve(plugin: &Plugin, wanted: &AssignedDevice) -> Result<Reservation, StartError> {
    let session = plugin.session().ok_or_else(|| StartError::Recoverable(plugin.trouble()))?;
    let request = ReserveRequest { ids: wanted.ids.iter().map(ToString::to_string).collect() };
    let response: ReserveResponse = session.service.call("Reserve", &request).await.map_err(|status| {
        start_error(Status {
            message: format!("cannot reserve {}: {}", request.ids.join(", "), status.message),
            ..status
        })
    })?;
    let reserved = response.reservation.unwrap_or_default();
    let mounts = reserved.mounts.into_iter().map(|mount| Mount {
        source: mount.host_path.into(),
        target: mount.task_path,
        read_only: mount.read_only,
        propagation: Propagation::Private,
        selinux_label: String::new(),
    });
    let devices = reserved.devices.into_iter().map(|file| {
        let or = |given: String, default| if given.is_empty() { default } else { given };
        let Device { host_path, task_path, permissions } = Device::at(&file.host_path);
        Device {
            host_path,
            task_path: or(file.task_path, task_path),
            permissions: or(file.permissions, permissions),
        }
    });
    Ok(Reservation { env: reserved.env, mounts: mounts.collect(), devices: devices.collect() })
}
