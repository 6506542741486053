//! Health checks of a running plugin task.
//!
//! A plugin that does not become ready within its `health_timeout` is restarted. One that fails later is only reported as
//! unhealthy: a restart would break the mounts that it serves itself.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use driver::FsIsolation;
use lifecycle::task::Event;
use model::{
    CsiError, CsiErrorKind, CsiInstance, CsiNodePlugin, CsiPlugin, Name, Nanos, TaskEventKind, Timestamp,
};
use tokio::time::Instant;

use super::endpoint::Endpoint;
use super::{layout, plugins, proto};
use crate::clock;
use crate::notes::Notes;
use crate::shared::Shared;
use crate::shared::context::AllocContext;
use crate::shared::csi_plugins::Plugin;

/// Time between two probes of a healthy plugin.
const INTERVAL: Duration = Duration::from_secs(15);
/// Time between two probes of one that is not.
const RETRY: Duration = Duration::from_millis(250);
const PROBE_TIMEOUT: Duration = Duration::from_secs(10);
/// For jobs that were stored without a `health_timeout`.
const DEFAULT_HEALTH_TIMEOUT: Nanos = Nanos::from_secs(30);
/// Plugin capabilities by their numbers in the specification.
const CONTROLLER_SERVICE: i32 = 1;
const OFFLINE_EXPANSION: i32 = 2;

/// Watches one run of a plugin task, and marks the plugin as unhealthy when it is dropped.
struct Supervisor {
    shared: Arc<Shared>,
    socket: PathBuf,
}

/// Announces a task that is a plugin, and returns the loop that watches it.
pub(crate) fn supervise(
    shared: &Arc<Shared>,
    alloc: &AllocContext,
    created: Timestamp,
    notes: Notes,
) -> Option<impl Future<Output = ()> + use<>> {
    let task = alloc.task(notes.task())?;
    let (config, state_dir) = (task.csi_plugin.clone()?, &shared.config.state_dir);
    let socket = layout::socket_dir(state_dir, alloc, &task.name).join(layout::SOCKET);
    let instance = CsiInstance {
        alloc: alloc.id,
        problem: "starting".to_owned(),
        updated_at: clock::now(),
        ..CsiInstance::default()
    };
    let plugin = Plugin {
        alloc: alloc.id,
        created,
        socket: socket.clone(),
        base: layout::base_dir(state_dir, &config),
        isolated: shared.drivers.get(&task.driver)?.capabilities().fs_isolation != FsIsolation::None,
        config: config.clone(),
        info: CsiNodePlugin { instance: Some(instance), ..CsiNodePlugin::default() },
    };
    plugins::change(shared, |plugins| {
        plugins.retain(|other| other.socket != socket);
        plugins.push(plugin);
    });
    Some(Supervisor { shared: Arc::clone(shared), socket }.run(config, notes))
}

impl Supervisor {
    async fn run(self, config: CsiPlugin, notes: Notes) {
        let allowed =
            if config.health_timeout > Nanos::ZERO { config.health_timeout } else { DEFAULT_HEALTH_TIMEOUT };
        let timeout = PROBE_TIMEOUT.min(allowed.to_duration());
        let endpoint = Endpoint { socket: self.socket.clone(), timeout, secrets: Vec::new() };
        let (mut starting_since, mut healthy) = (Some(Instant::now()), false);
        loop {
            match (probe(&endpoint).await, healthy) {
                (Ok(()), true) => {}
                (Err(error), true) => {
                    healthy = false;
                    self.announce(Err(&error.message));
                    notes.note(event("Plugin became unhealthy", &error.message)).await;
                }
                (probed, false) => match async {
                    probed?;
                    describe(&endpoint, &config).await
                }
                .await
                {
                    Ok(info) => {
                        (starting_since, healthy) = (None, true);
                        self.announce(Ok(info));
                        notes.note(event("Plugin became healthy", &format!("plugin: {}", config.id))).await;
                    }
                    Err(error)
                        if starting_since.is_some_and(|since| since.elapsed() >= allowed.to_duration()) =>
                    {
                        let reason =
                            format!("CSI plugin {} is not ready after {allowed}: {error}", config.id);
                        return notes.tell(Event::Unhealthy { reason: reason.into() }).await;
                    }
                    Err(_) => {}
                },
            }
            tokio::time::sleep(if healthy { INTERVAL } else { RETRY }).await;
        }
    }

    /// Announces what a healthy plugin says about itself, or why it is unhealthy.
    fn announce(&self, health: Result<CsiNodePlugin, &str>) {
        plugins::change(&self.shared, |plugins| {
            let Some(plugin) = plugins.iter_mut().find(|plugin| plugin.socket == self.socket) else { return };
            let problem = health.map(|info| plugin.info = info).err();
            plugin.info.healthy = problem.is_none();
            let instance = plugin.info.instance.get_or_insert_default();
            instance.problem = problem.unwrap_or_default().to_owned();
            (instance.alloc, instance.updated_at) = (plugin.alloc, clock::now());
        });
    }
}

impl Drop for Supervisor {
    fn drop(&mut self) {
        self.announce(Err("its task is not running"));
    }
}

fn event(kind: &str, message: &str) -> TaskEventKind {
    TaskEventKind::Hook { kind: kind.into(), message: message.into(), details: BTreeMap::new() }
}

async fn probe(endpoint: &Endpoint) -> Result<(), CsiError> {
    let response: proto::ProbeResponse = endpoint.call("Identity/Probe", &()).await?;
    if response.ready == Some(false) { Err(CsiError::transient("Probe: not ready")) } else { Ok(()) }
}

async fn describe(endpoint: &Endpoint, config: &CsiPlugin) -> Result<CsiNodePlugin, CsiError> {
    let about: proto::PluginInfo = endpoint.call("Identity/GetPluginInfo", &()).await?;
    let own: proto::Capabilities = endpoint.call("Identity/GetPluginCapabilities", &()).await?;
    let mut instance = CsiInstance {
        has_controller: own.capabilities.iter().any(|capability| capability.kind == Some(CONTROLLER_SERVICE)),
        expands_offline: own.capabilities.iter().any(|one| one.volume_expansion == Some(OFFLINE_EXPANSION)),
        ..CsiInstance::default()
    };
    let mut node = proto::NodeInfo::default();
    if config.is_controller() && instance.has_controller {
        instance.controller_capabilities =
            capabilities(endpoint, "Controller/ControllerGetCapabilities").await?;
    }
    if config.is_node() {
        instance.node_capabilities = capabilities(endpoint, "Node/NodeGetCapabilities").await?;
        node = optional(endpoint.call("Node/NodeGetInfo", &()).await)?;
    }
    let segments = node.topology.into_iter().flat_map(|topology| topology.segments);
    Ok(CsiNodePlugin {
        healthy: true,
        provider: about.name.into(),
        version: about.vendor_version.into(),
        max_volumes: u32::try_from(node.max_volumes).unwrap_or(0),
        topology: segments.map(|(key, value)| (Name::from(key), Name::from(value))).collect(),
        instance: Some(CsiInstance { node_id: node.node_id, ..instance }),
    })
}

async fn capabilities(endpoint: &Endpoint, method: &str) -> Result<BTreeSet<i32>, CsiError> {
    let response: proto::Capabilities = optional(endpoint.call(method, &()).await)?;
    Ok(response.capabilities.iter().filter_map(|capability| capability.kind).collect())
}

/// A method that the plugin does not have counts as an empty response.
fn optional<T: Default>(response: Result<T, CsiError>) -> Result<T, CsiError> {
    response.or_else(
        |error| if error.kind == CsiErrorKind::Unimplemented { Ok(T::default()) } else { Err(error) },
    )
}
