//! The start of an agent's [`Trust`], from its configuration and its server.

use std::sync::Arc;

use agent_config::{AgentConfig, host_addresses};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use gossip::SharedKeys;
use keyring::Keyring;
use pki::admission::AdmissionRules;
use server::Server;
use tokio::sync::watch;
use tokio::task::JoinSet;
use trust::{LocalServer, Start, Trust, TrustSettings};
use wire::{Endpoint, Region};

use super::distribute;
use crate::error::AgentError;

/// Builds the trust of an agent that others reach at `address`.
pub(crate) fn start_trust(
    config: &AgentConfig,
    start: &Start,
    (region, address): (&Region, &str),
    endpoint: &Endpoint,
    server: Option<&Server>,
    trusted: watch::Sender<bool>,
) -> Result<Trust, AgentError> {
    let settings = TrustSettings {
        region: region.clone(),
        name: config.name.clone(),
        data_dir: config.data_dir.clone().unwrap_or_default(),
        address: address.to_owned(),
        host_addresses,
        expect: config.server.bootstrap_expect,
        join: config.to_join(),
        acls: config.acl.enabled,
        tokens_are_elsewhere: config.authoritative_region()?.is_some(),
        rules: AdmissionRules { networks: config.tls.admit.clone() },
        regions: config.tls.regions.clone(),
    };
    let server = server.map(|server| Box::new(OwnServer(server.clone())) as Box<dyn LocalServer>);
    Ok(Trust::new(settings, start, endpoint, server, trusted)?)
}

/// Starts the tasks that get this agent its certificate and, on a server, renew those of the region.
pub(crate) fn keep_current(tasks: &mut JoinSet<()>, trust: &Arc<Trust>, server: Option<&Server>) {
    if let Some(server) = server {
        tasks.spawn(distribute::run(Arc::clone(trust), server.clone()).boxed());
    }
    let trust = Arc::clone(trust);
    tasks.spawn(async move { trust.seek().await }.boxed());
}

struct OwnServer(Server);

impl LocalServer for OwnServer {
    fn keyring(&self) -> Arc<Keyring> {
        self.0.keyring()
    }

    fn gossip_keys(&self) -> SharedKeys {
        self.0.gossip_keys()
    }

    fn status(&self) -> raft::Status {
        self.0.view().status
    }

    fn has_acl_tokens(&self) -> BoxFuture<'_, Result<bool, String>> {
        Box::pin(async {
            if !self.status().members.is_empty() {
                self.0.barrier(true).await.map_err(|_| "the cluster has no leader: ask again".to_owned())?;
            }
            Ok(self.0.snapshot().acl_bootstrapped() > 0)
        })
    }
}
