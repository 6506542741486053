//! Looking up the servers of the agent's region in Consul, while a server knows no leader or a client has no server.
//!
//! Limits: the nearest [`MAX_DATACENTERS`] of Consul, and [`MAX_SERVERS`] addresses.

use std::sync::Arc;
use std::time::Duration;

use agent_config::AgentConfig;
use client::{ConsulSettings, Registration, RemoteError};
use futures::future::join_all;
use http_api::Backend;
use serde_json::Value;
use text::percent_encode;
use tokio::sync::watch;

use super::REGION;
use crate::backend::AgentBackend;
use crate::server_link::QuicLink;

const LOOK_EVERY: Duration = Duration::from_secs(2);
const MAX_DATACENTERS: usize = 8;
const MAX_SERVERS: usize = 32;

/// An agent's search for servers.
pub(crate) struct AutoJoin {
    consul: ConsulSettings,
    service: String,
    region: String,
    own_address: String,
    /// The last result, so that the log has each one once.
    logged: Option<Result<Vec<String>, RemoteError>>,
}

impl AutoJoin {
    /// None unless the configuration wants it.
    pub(crate) fn new(config: &AgentConfig, own_address: &str) -> Option<Self> {
        let section = config.consul.as_ref().filter(|_| config.joins_by_consul())?;
        Some(Self {
            consul: section.settings(),
            service: section.discovery.server_service_name.clone(),
            region: config.region.clone(),
            own_address: own_address.to_owned(),
            logged: None,
        })
    }

    /// Introduces the servers that are found to gossip, which tells consensus of them.
    pub(crate) async fn run_server(mut self, backend: Arc<AgentBackend>) {
        let Some(gossip) = &backend.gossip else { return };
        loop {
            if !backend.contact().known_leader {
                let servers = self.servers().await;
                if let Some(trust) = &backend.trust {
                    servers.iter().for_each(|address| trust.look_at(address));
                }
                for joined in join_all(servers.iter().map(|address| gossip.join(address))).await {
                    if let Err(error) = joined {
                        tracing::debug!(%error, "a server from Consul cannot be joined yet");
                    }
                }
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    /// Gives the servers that are found to the client's link, besides those that are `configured`.
    pub(crate) async fn run_client(
        mut self,
        registration: watch::Receiver<Registration>,
        link: Arc<QuicLink>,
        configured: Vec<String>,
    ) {
        let is_pending = || *registration.borrow() == Registration::Pending;
        loop {
            if is_pending() {
                let (found, known) = (self.servers().await, link.servers());
                if is_pending() && found.iter().any(|server| !known.contains(server)) {
                    link.look_at(&[found, configured.clone()].concat());
                }
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    async fn servers(&mut self) -> Vec<String> {
        let found = self.look_up().await;
        if self.logged.replace(found.clone()).as_ref() != Some(&found) {
            match &found {
                Ok(servers) => {
                    tracing::info!(service = self.service, ?servers, "looked up servers in Consul")
                }
                Err(error) => tracing::warn!(%error, "cannot look up servers in Consul"),
            }
        }
        found.unwrap_or_default()
    }

    async fn look_up(&self) -> Result<Vec<String>, RemoteError> {
        let datacenters = self.consul.get("/v1/catalog/datacenters").await?;
        let (mut servers, mut failure) = (Vec::new(), None);
        for datacenter in items(&datacenters).iter().take(MAX_DATACENTERS) {
            let datacenter = percent_encode(datacenter.as_str().unwrap_or_default());
            let path = format!(
                "/v1/health/service/{}?tag=rpc&passing&stale&dc={datacenter}",
                percent_encode(&self.service)
            );
            match self.consul.get(&path).await {
                Ok(found) => {
                    servers.extend(items(&found).iter().filter_map(|entry| self.address(&entry["Service"])))
                }
                Err(error) => failure = Some(error),
            }
        }
        servers.truncate(MAX_SERVERS);
        failure.filter(|_| servers.is_empty()).map_or(Ok(servers), Err)
    }

    /// The address of another server of this region.
    fn address(&self, service: &Value) -> Option<String> {
        let (host, port) = (service["Address"].as_str()?, service["Port"].as_u64()?);
        let address = if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") };
        let is_ours = service["Meta"][REGION].as_str()?.eq_ignore_ascii_case(&self.region);
        (is_ours && address != self.own_address).then_some(address)
    }
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}
