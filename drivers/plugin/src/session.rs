//! The connection to one process of a plugin, from its configuration on.

use std::collections::BTreeSet;
use std::time::Duration;

use grpc::{Channel, Code, Receiver, Status};
use prost::Message;
use serde_json::{Value, json};

use crate::handshake::PORTS;
use crate::proto::base::{self, AgentConfig, PluginInfo, PortRange, SetConfig};
use crate::proto::hclspec::{SchemaResponse, Spec};
use crate::proto::{device, driver};
use crate::reflection::Descriptors;
use crate::{Host, PluginConfig, schema};

/// Timeout of an ordinary call.
pub(crate) const CALL: Duration = Duration::from_secs(60);
const API_VERSION: &str = "0.1.0";
const MAX_NAME: usize = 128;

/// One gRPC service of a plugin.
pub(crate) struct Service {
    pub(crate) channel: Channel,
    pub(crate) name: &'static str,
}

impl Service {
    pub(crate) fn path(&self, method: &str) -> String {
        format!("/{}/{method}", self.name)
    }

    pub(crate) async fn call<R: Message + Default>(
        &self,
        method: &str,
        request: &impl Message,
    ) -> Result<R, Status> {
        self.channel.unary(&self.path(method), request, CALL).await
    }

    pub(crate) async fn stream<R: Message + Default>(
        &self,
        method: &str,
        request: &impl Message,
    ) -> Result<Receiver<R>, Status> {
        self.channel.server_stream(&self.path(method), request).await
    }

    async fn ask<R: Message + Default>(&self, method: &str) -> Result<R, String> {
        self.call(method, &()).await.map_err(|status| format!("{method} failed: {}", status.message))
    }
}

/// Whether a call failed without an answer from the plugin.
pub(crate) fn is_unanswered(status: &Status) -> bool {
    matches!(status.code, Code::Unavailable | Code::DeadlineExceeded | Code::Cancelled)
}

/// A configured plugin process. The fields after `descriptors` are empty for a device plugin.
pub(crate) struct Session {
    pub(crate) info: PluginInfo,
    pub(crate) service: Service,
    pub(crate) descriptors: Descriptors,
    pub(crate) capabilities: driver::Capabilities,
    pub(crate) dynamic_users: bool,
    pub(crate) task_schema: Option<Spec>,
}

impl Session {
    pub(crate) async fn open(channel: &Channel, config: &PluginConfig, host: &Host) -> Result<Self, String> {
        let base = Service { channel: channel.clone(), name: base::SERVICE };
        let info: PluginInfo = base.ask("PluginInfo").await?;
        let name = match info.kind {
            base::TYPE_DRIVER => driver::SERVICE,
            base::TYPE_DEVICE => device::SERVICE,
            other => return Err(format!("it is neither a driver nor a device plugin, but of type {other}")),
        };
        if info.name.is_empty() || info.name.len() > MAX_NAME {
            return Err(format!("its name must have 1 to {MAX_NAME} bytes"));
        }
        configure(&base, &info, config, host).await?;
        let mut session = Self {
            info,
            service: Service { name, ..base },
            descriptors: Descriptors::fetch(channel, name).await,
            capabilities: driver::Capabilities::default(),
            dynamic_users: false,
            task_schema: None,
        };
        session.call_if_offered("Init").await.map_err(|status| format!("Init failed: {}", status.message))?;
        if session.is_driver() {
            session.describe_driver().await?;
        }
        Ok(session)
    }

    pub(crate) fn is_driver(&self) -> bool {
        self.info.kind == base::TYPE_DRIVER
    }

    async fn describe_driver(&mut self) -> Result<(), String> {
        let encoded: Vec<u8> = self.service.ask("Capabilities").await?;
        self.capabilities = Message::decode(&*encoded).map_err(|error| error.to_string())?;
        if self.capabilities.remote_tasks {
            return Err("it runs remote tasks, which are not supported".to_owned());
        }
        self.dynamic_users =
            self.descriptors.response("Capabilities").field(1).is_set("dynamic_workload_users", &encoded);
        self.task_schema = self.service.ask::<SchemaResponse>("TaskConfigSchema").await?.spec;
        Ok(())
    }

    async fn call_if_offered(&self, method: &str) -> Result<(), Status> {
        if self.descriptors.method(method).is_none() {
            return Ok(());
        }
        match self.service.call(method, &()).await {
            Err(status) if status.code == Code::Unimplemented => Ok(()),
            other => other,
        }
    }

    /// Asks the process to exit. It may do so without answering.
    pub(crate) async fn shut_down(&self) {
        let _ = self.call_if_offered("Shutdown").await;
        let _ = self.service.channel.unary::<(), ()>("/plugin.GRPCController/Shutdown", &(), CALL).await;
    }
}

async fn configure(
    base: &Service,
    info: &PluginInfo,
    config: &PluginConfig,
    host: &Host,
) -> Result<(), String> {
    let versions = &info.api_versions;
    let api_version = versions.iter().find(|version| version.trim_start_matches('v') == API_VERSION).cloned();
    let api_version = api_version
        .ok_or_else(|| format!("it has API versions {versions:?}; only {API_VERSION} is supported"))?;
    let schema: SchemaResponse = base.ask("ConfigSchema").await?;
    let msgpack_config =
        schema::encode(schema.spec.as_ref(), &config.config).map_err(|errors| errors.to_string())?;
    let descriptors = Descriptors::fetch(&base.channel, base.name).await;
    let mut driver = PortRange { min: PORTS.0, max: PORTS.1 }.encode_to_vec();
    driver.extend(
        descriptors.request("SetConfig").field(2).field(1).encode(&json!({ "topology": topology(host) })),
    );
    let request = SetConfig { msgpack_config, agent: Some(AgentConfig { driver }), api_version };
    base.call("SetConfig", &request)
        .await
        .map_err(|status| format!("it refused its config: {}", status.message))
}

/// Describes the CPU, from which plugins compute percentages and quotas. Distances between NUMA nodes are the usual ones.
fn topology(host: &Host) -> Value {
    let nodes: BTreeSet<u8> = host.cores.iter().map(|core| core.numa).collect();
    let distances =
        nodes.iter().flat_map(|from| nodes.iter().map(move |to| if from == to { 10 } else { 20 }));
    let cores = host.cores.iter().map(|core| {
        json!({
            "id": core.id, "core_id": core.id, "node_id": core.numa, "socket_id": core.socket, "disable": core.disabled,
            "base_speed": core.mhz, "max_speed": core.mhz, "guess_speed": core.mhz,
        })
    });
    json!({
        "node_ids": nodes,
        "distances": { "n": nodes.len(), "values": distances.collect::<Value>() },
        "cores": cores.collect::<Value>(),
        "override_total_compute": host.cpu_mhz,
    })
}
