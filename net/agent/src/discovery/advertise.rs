//! The services by which an agent is found in Consul.
//!
//! The agent reports its own health to TTL checks: Consul cannot probe QUIC, nor an API that wants client certificates.

use std::sync::Arc;
use std::time::Duration;

use agent_config::AgentConfig;
use client::{ConsulSettings, KeptConnection, Registration, RemoteError};
use http_api::Backend;
use serde_json::{Value, json};
use text::percent_encode;
use tokio::sync::watch;

use super::REGION;
use crate::assemble::Agent;
use crate::backend::AgentBackend;

const REPORT_EVERY: Duration = Duration::from_secs(5);
/// The time that a stopping agent waits for Consul.
const WITHDRAWAL: Duration = Duration::from_secs(2);

/// The services of one agent.
pub(crate) struct Advertisement {
    consul: ConsulSettings,
    services: Vec<Service>,
}

struct Service {
    /// Its id, and that of its check.
    id: String,
    definition: Value,
    health: Health,
}

/// The condition under which a check passes.
enum Health {
    /// The agent runs: servers have to find each other before there is a leader.
    Running,
    KnowsLeader,
    Registered(watch::Receiver<Registration>),
}

impl Advertisement {
    /// None unless the configuration wants it.
    pub(crate) fn new(config: &AgentConfig, agent: &Agent) -> Option<Self> {
        let section = config.consul.as_ref().filter(|consul| consul.discovery.auto_advertise)?;
        let names = &section.discovery;
        let service = |name: &str, tag: &str, check: &str, health| {
            let address = if tag == "http" { &agent.http_address } else { &agent.rpc_address };
            let (host, port) = address.rsplit_once(':')?;
            let host = host.trim_matches(['[', ']']);
            let id = format!("nomadctl-agent-{name}-{tag}-{host}-{port}");
            let tags: Vec<&str> = names.tags.iter().map(String::as_str).chain([tag]).collect();
            let definition = json!({
                "ID": id, "Name": name, "Tags": tags, "Address": host, "Port": port.parse::<u16>().ok()?,
                "Meta": { "external-source": "nomad", REGION: config.region },
                "Check": { "CheckID": id, "Name": check, "TTL": "20s", "DeregisterCriticalServiceAfter": "24h" },
            });
            Some(Service { id, definition, health })
        };
        let mut services = Vec::new();
        if agent.server.is_some() {
            let name = &names.server_service_name;
            services.extend(service(name, "rpc", &names.server_rpc_check_name, Health::Running));
            services.extend(service(name, "serf", &names.server_serf_check_name, Health::Running));
            services.extend(service(name, "http", &names.server_http_check_name, Health::KnowsLeader));
        }
        if let Some(client) = &agent.client {
            let health = Health::Registered(client.registration());
            services.extend(service(
                &names.client_service_name,
                "http",
                &names.client_http_check_name,
                health,
            ));
        }
        Some(Self { consul: section.settings().with_connection(KeptConnection::default()), services })
    }

    /// Reports until it is dropped. After any failure it registers again, since Consul may have been restarted.
    pub(crate) async fn run(self: Arc<Self>, backend: Arc<AgentBackend>) {
        let mut registered = None;
        loop {
            let reported = self.report(&backend, registered != Some(true)).await;
            let failure = reported
                .as_ref()
                .err()
                .map(|error| format!("this agent is not advertised in Consul: {error}"));
            backend.report(model::ConditionKind::Consul, "agent", failure);
            registered = Some(reported.is_ok());
            tokio::time::sleep(REPORT_EVERY).await;
        }
    }

    async fn report(&self, backend: &AgentBackend, register: bool) -> Result<(), RemoteError> {
        for service in &self.services {
            let problem = match &service.health {
                Health::Running => None,
                Health::KnowsLeader => (!backend.contact().known_leader).then_some("No cluster leader"),
                Health::Registered(state) => (!matches!(*state.borrow(), Registration::Registered(_)))
                    .then_some("No connection to a server"),
            };
            let status = if problem.is_some() { "critical" } else { "passing" };
            if register {
                let mut definition = service.definition.clone();
                definition["Check"]["Status"] = status.into();
                self.consul.put("/v1/agent/service/register", &definition).await?;
            }
            let path = format!("/v1/agent/check/update/{}", percent_encode(&service.id));
            self.consul.put(&path, &json!({ "Status": status, "Output": problem.unwrap_or("ok") })).await?;
        }
        Ok(())
    }

    /// Deregisters the services. If that fails, their checks turn critical by themselves.
    pub(crate) async fn withdraw(&self) {
        let all = async {
            for service in &self.services {
                let path = format!("/v1/agent/service/deregister/{}", percent_encode(&service.id));
                let _ = self.consul.put(&path, &Value::Null).await;
            }
        };
        let _ = tokio::time::timeout(WITHDRAWAL, all).await;
    }
}
