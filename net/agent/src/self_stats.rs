//! The figures of `/v1/agent/self`.

use std::time::Duration;

use client::Registration;
use http_api::cluster::Cluster as _;
use model::Nanos;
use serde_json::{Value, json};

use crate::backend::AgentBackend;
use crate::diagnostics::runtime;
use crate::election::LEADER_TIMEOUT;

impl AgentBackend {
    pub(crate) fn figures(&self) -> Value {
        let mut stats = json!({ "runtime": runtime() });
        if let Some(server) = &self.server {
            let view = server.view();
            let leader =
                view.status.live_leader(LEADER_TIMEOUT).map_or("", |leader| leader.info.address.as_str());
            let number = |number: Option<u64>| number.unwrap_or(0).to_string();
            stats["nomad"] = json!({
                "server": "true", "leader": view.leading.to_string(), "leader_addr": leader,
                "bootstrap": "false", "known_regions": self.known_regions().len().to_string(),
            });
            stats["raft"] = json!({
                "num_peers": view.status.members.len().saturating_sub(1).to_string(),
                "term": view.status.term.to_string(),
                "last_log_index": number(view.status.last_log),
                "commit_index": number(view.status.committed),
                "applied_index": number(view.status.applied),
                "state": format!("{:?}", view.status.role),
                "disk_syncs": view.disk_syncs.to_string(),
            });
        }
        if self.gossip.is_some() {
            let members = self.members();
            let count =
                |wanted: &str| members.iter().filter(|member| member.status.as_str() == wanted).count();
            stats["serf"] = json!({
                "members": members.len().to_string(), "failed": count("failed").to_string(),
                "left": count("left").to_string(),
                "encrypted": (!self.config.server.encrypt.is_empty()).to_string(),
            });
        }
        if let Some(client) = self.client.get() {
            let allocs = self.local.get().map_or(0, |client| client.allocations().len());
            let registration = self.local.get().map(|client| client.registration().borrow().clone());
            let ttl = match registration {
                Some(Registration::Registered(registered)) => registered.ping_every,
                Some(Registration::Pending | Registration::Refused(_)) | None => Duration::ZERO,
            };
            let heard = self.local.get().and_then(|client| client.last_heartbeat()).unwrap_or_default();
            stats["client"] = json!({
                "node_id": client.node().to_string(), "known_servers": self.known_servers().join(","),
                "num_allocations": allocs.to_string(),
                "last_heartbeat": Nanos::from(heard).to_string(), "heartbeat_ttl": Nanos::from(ttl).to_string(),
            });
        }
        stats
    }
}
