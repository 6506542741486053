//! `/v1/agent`.

use serde_json::Value;

use crate::call::{LogStream, Query};
use crate::request::GossipKeyRequest;
use crate::view::{GossipKeys, JoinAnswer, Members};
use crate::{ApiError, Client, Reply, Request};

/// Requests about the agent itself.
#[derive(Clone, Copy, Debug)]
pub struct AgentApi<'a> {
    client: &'a Client,
}

impl Client {
    /// Returns the requests about the agent itself.
    #[must_use]
    pub fn agent(&self) -> AgentApi<'_> {
        AgentApi { client: self }
    }
}

impl AgentApi<'_> {
    /// Reads the agent's configuration and measurements.
    pub async fn itself(&self) -> Result<Reply<Value>, ApiError> {
        self.client.json(Request::get("/v1/agent/self", Query::default())).await
    }

    /// Lists the servers that the agent knows.
    pub async fn members(&self) -> Result<Reply<Members>, ApiError> {
        self.client.json(Request::get("/v1/agent/members", Query::default())).await
    }

    /// Lists the addresses of the servers that the agent talks to.
    pub async fn servers(&self) -> Result<Reply<Vec<String>>, ApiError> {
        super::jobs::list(self.client, "/v1/agent/servers".to_owned(), Query::default()).await
    }

    /// Has the agent's client talk to other servers.
    pub async fn set_servers(&self, addresses: &[String]) -> Result<Reply<Value>, ApiError> {
        let query = addresses.iter().fold(Query::default(), |query, address| query.with("address", address));
        self.client.json(Request::put("/v1/agent/servers", query, Value::Null)).await
    }

    /// Has the agent join the clusters of the servers at these addresses.
    pub async fn join(&self, addresses: &[String]) -> Result<Reply<JoinAnswer>, ApiError> {
        let query = addresses.iter().fold(Query::default(), |query, address| query.with("address", address));
        self.client.json(Request::put("/v1/agent/join", query, Value::Null)).await
    }

    /// Has the leader take out a server that has failed, by its name; one that is pruned is listed no more.
    pub async fn force_leave(&self, name: &str, prune: bool) -> Result<Reply<Value>, ApiError> {
        let query = Query::default().with("node", name);
        let query = if prune { query.with("prune", "1") } else { query };
        self.client.json(Request::put("/v1/agent/force-leave", query, Value::Null)).await
    }

    /// Has all servers `list`, `install`, `use` or `remove` a key of gossip.
    pub async fn gossip_keys(&self, order: &str, key: &str) -> Result<Reply<GossipKeys>, ApiError> {
        let body = GossipKeyRequest { key: key.to_owned() };
        let path = format!("/v1/agent/keyring/{order}");
        self.client.json(Request::put(path, Query::default(), body)).await
    }

    /// Asks whether the agent is well; an agent that is not answers with an error.
    pub async fn health(&self) -> Result<Reply<Value>, ApiError> {
        self.client.json(Request::get("/v1/agent/health", Query::default())).await
    }
}

/// The agent that a request is about, if it is not the one that receives the request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OfAgent {
    /// Id of a node.
    pub node: Option<String>,
    /// Name or id of a server, or `leader`.
    pub server: Option<String>,
}

impl OfAgent {
    /// Returns the parameters that name the agent.
    #[must_use]
    pub fn query(&self) -> Query {
        let query = Query::default();
        let query = self.node.iter().fold(query, |query, node| query.with("node_id", node));
        self.server.iter().fold(query, |query, server| query.with("server_id", server))
    }
}

/// The options for following an agent's log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MonitorQuery {
    /// The agent whose log is followed.
    pub of: OfAgent,
    /// The log level; `info` when empty.
    pub level: String,
    /// Lines are JSON.
    pub json: bool,
    /// Lines say which code wrote them.
    pub place: bool,
}

impl AgentApi<'_> {
    /// Follows the log of an agent.
    pub async fn monitor(&self, wanted: &MonitorQuery) -> Result<LogStream, ApiError> {
        let query = wanted
            .of
            .query()
            .with("log_level", &wanted.level)
            .with("log_json", wanted.json.to_string())
            .with("log_include_location", wanted.place.to_string());
        let response = self.client.send(Request::get("/v1/agent/monitor", query)).await?;
        Ok(LogStream::new(response.checked().await?))
    }

    /// Reads what the log files of an agent hold.
    pub async fn log_files(&self, of: &OfAgent) -> Result<LogStream, ApiError> {
        let query = of.query().with("on_disk", "true");
        let response = self.client.send(Request::get("/v1/agent/monitor/export", query)).await?;
        Ok(LogStream::new(response.checked().await?))
    }

    /// Reads what the system's journal has of a unit on the host of an agent, and goes on when `follow` says so.
    pub async fn journal(
        &self,
        of: &OfAgent,
        unit: &str,
        since: &str,
        follow: bool,
    ) -> Result<LogStream, ApiError> {
        let query = of.query().with("service_name", unit).with("logs_since", since);
        let query = query.with("follow", follow.to_string());
        let response = self.client.send(Request::get("/v1/agent/monitor/export", query)).await?;
        Ok(LogStream::new(response.checked().await?))
    }

    /// Reads what the host of an agent is.
    pub async fn host(&self, of: &OfAgent) -> Result<Reply<Value>, ApiError> {
        self.client.json(Request::get("/v1/agent/host", of.query())).await
    }
}
