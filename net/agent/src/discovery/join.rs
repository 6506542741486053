//! The search for servers, while a server knows no leader or a client has no server.

use std::sync::Arc;
use std::time::Duration;

use agent_config::AgentConfig;
use client::Registration;
use futures::future::join_all;
use http_api::Backend;
use tokio::sync::watch;

use super::MAX_SERVERS;
use super::catalog::Catalog;
use super::commands::JoinCommands;
use crate::backend::AgentBackend;
use crate::server_link::QuicLink;

const LOOK_EVERY: Duration = Duration::from_secs(2);

/// An agent's search for servers.
pub(crate) struct AutoJoin {
    catalog: Option<Catalog>,
    commands: Option<JoinCommands>,
    own_address: String,
}

impl AutoJoin {
    /// None unless the configuration wants it.
    pub(crate) fn new(config: &AgentConfig, own_address: &str) -> Option<Self> {
        let (catalog, commands) = (Catalog::new(config, own_address), JoinCommands::new(config));
        (catalog.is_some() || commands.is_some()).then(|| Self {
            catalog,
            commands,
            own_address: own_address.to_owned(),
        })
    }

    /// Introduces the servers that are found to gossip, which tells consensus of them.
    pub(crate) async fn run_server(mut self, backend: Arc<AgentBackend>) {
        let Some(gossip) = &backend.gossip else { return };
        // Commands may name the servers of another region, so having a leader does not end their first search.
        let mut must_join = self.commands.is_some();
        loop {
            if must_join || !backend.contact().known_leader {
                let mut servers = self.servers().await;
                servers.retain(|address| *address != self.own_address);
                if let Some(trust) = &backend.trust {
                    servers.iter().for_each(|address| trust.look_at(address));
                }
                for joined in join_all(servers.iter().map(|address| gossip.join(address))).await {
                    match joined {
                        Ok(_) => must_join = false,
                        Err(error) => tracing::debug!(%error, "a discovered server cannot be joined yet"),
                    }
                }
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    /// Gives the servers that are found to the client's link, besides those that are `configured` or known.
    pub(crate) async fn run_client(
        mut self,
        registration: watch::Receiver<Registration>,
        link: Arc<QuicLink>,
        configured: Vec<String>,
    ) {
        let is_pending = || *registration.borrow() == Registration::Pending;
        loop {
            if is_pending() {
                let (found, mut known) = (self.servers().await, link.servers());
                if is_pending() && found.iter().any(|server| !known.contains(server)) {
                    // An outdated result must not cut the client off from the servers that it has learned of.
                    known.retain(|server| !found.contains(server) && !configured.contains(server));
                    known.truncate(MAX_SERVERS);
                    link.look_at(&[found, configured.clone(), known].concat());
                }
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    async fn servers(&mut self) -> Vec<String> {
        let mut servers = Vec::new();
        if let Some(commands) = &mut self.commands {
            servers.extend(commands.servers().await);
        }
        if let Some(catalog) = &mut self.catalog {
            servers.extend(catalog.servers().await);
        }
        servers
    }
}
