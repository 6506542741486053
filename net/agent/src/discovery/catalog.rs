//! Looking up the servers of the agent's region in Consul.
//!
//! Limits: the nearest [`MAX_DATACENTERS`] of Consul, and [`MAX_SERVERS`] addresses.

use agent_config::AgentConfig;
use client::{ConsulSettings, RemoteError};
use serde_json::Value;
use text::percent_encode;

use super::{MAX_SERVERS, REGION};

const MAX_DATACENTERS: usize = 8;

/// Consul as a source of servers.
pub(super) struct Catalog {
    consul: ConsulSettings,
    service: String,
    region: String,
    own_address: String,
    /// The last result, so that the log has each one once.
    logged: Option<Result<Vec<String>, RemoteError>>,
}

impl Catalog {
    /// None unless the configuration wants it.
    pub(super) fn new(config: &AgentConfig, own_address: &str) -> Option<Self> {
        let section = config.consul.as_ref().filter(|_| config.joins_by_consul())?;
        Some(Self {
            consul: section.settings(),
            service: section.discovery.server_service_name.clone(),
            region: config.region.clone(),
            own_address: own_address.to_owned(),
            logged: None,
        })
    }

    pub(super) async fn servers(&mut self) -> Vec<String> {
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
