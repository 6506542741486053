//! `/v1/operator`.

use serde_json::Value;

use crate::call::{Query, segment};
use crate::reply::RawReply;
use crate::view::{
    AdoptedJob, AutopilotConfigView, AutopilotHealth, LeadershipTransfer, RaftConfiguration, RootKeyView,
    RotationAnswer, SchedulerAnswer,
};
use crate::{ApiError, Body, Client, Method, Reply, Request, Response};

const AUTOPILOT: &str = "/v1/operator/autopilot/configuration";
const SNAPSHOT: &str = "/v1/operator/snapshot";
const SCHEDULER: &str = "/v1/operator/scheduler/configuration";

/// The treatment of the root keys in an archive.
#[derive(Clone, Default)]
pub enum SnapshotKeys {
    /// The servers' configuration decides.
    #[default]
    Configured,
    /// They are sealed with the key that has this secret, in base64.
    SealedWith(String),
    /// They are left out.
    LeftOut,
}

impl SnapshotKeys {
    fn headers(&self) -> Vec<(String, String)> {
        match self {
            Self::SealedWith(secret) => vec![("x-nomad-snapshot-key".to_owned(), secret.clone())],
            Self::Configured | Self::LeftOut => Vec::new(),
        }
    }

    fn query(&self, query: Query) -> Query {
        match self {
            Self::LeftOut => query.with("without_keys", "true"),
            Self::Configured | Self::SealedWith(_) => query,
        }
    }
}

/// Requests of operators.
#[derive(Clone, Copy, Debug)]
pub struct OperatorApi<'a> {
    client: &'a Client,
}

impl Client {
    /// Returns the requests of operators.
    #[must_use]
    pub fn operator(&self) -> OperatorApi<'_> {
        OperatorApi { client: self }
    }
}

impl OperatorApi<'_> {
    /// Takes over jobs that clients run for another cluster.
    pub async fn adopt_jobs(&self, query: Query) -> Result<Reply<Vec<AdoptedJob>>, ApiError> {
        self.client.json(Request::put("/v1/jobs/adopt", query, Value::Null)).await
    }

    /// Reads who votes.
    pub async fn raft_configuration(&self, stale: bool) -> Result<Reply<RaftConfiguration>, ApiError> {
        let query = Query { stale, ..Query::default() };
        self.client.json(Request::get("/v1/operator/raft/configuration", query)).await
    }

    /// Takes a server out of the group, by its id.
    pub async fn remove_peer(&self, id: &str) -> Result<Reply<Value>, ApiError> {
        let query = Query::default().with("id", id);
        self.client.json(Request::new(Method::DELETE, "/v1/operator/raft/peer", query)).await
    }

    /// Hands leadership to the server with this `id` or `address`, as `parameter` says.
    pub async fn transfer_leadership(
        &self,
        parameter: &'static str,
        value: &str,
    ) -> Result<Reply<LeadershipTransfer>, ApiError> {
        let query = Query::default().with(parameter, value);
        let path = "/v1/operator/raft/transfer-leadership";
        self.client.json(Request::put(path, query, Value::Null)).await
    }

    /// Reads how the servers look after their group.
    pub async fn autopilot(&self) -> Result<Reply<AutopilotConfigView>, ApiError> {
        self.client.json(Request::get(AUTOPILOT, Query::default())).await
    }

    /// Changes how the servers look after their group, if nobody changed it since `index`.
    pub async fn set_autopilot(&self, config: Value, index: u64) -> Result<Reply<bool>, ApiError> {
        let query = Query::default().with("cas", index.to_string());
        self.client.json(Request::put(AUTOPILOT, query, config)).await
    }

    /// Reads how the servers are; that one is unhealthy is an answer too.
    pub async fn health(&self) -> Result<Reply<AutopilotHealth>, ApiError> {
        const UNHEALTHY: u16 = 429;
        let request = Request::get("/v1/operator/autopilot/health", Query::default());
        let mut response = self.client.send(request).await?;
        if response.status == UNHEALTHY {
            response.status = 200;
        }
        RawReply::read(response).await?.decode()
    }

    /// Asks for an archive of the state; `stale` lets any server give its own.
    pub async fn save_snapshot(&self, stale: bool, keys: &SnapshotKeys) -> Result<Response, ApiError> {
        let query = keys.query(Query { stale, ..Query::default() });
        let request = Request { headers: keys.headers(), ..Request::get(SNAPSHOT, query) };
        self.client.send(request).await?.checked().await
    }

    /// Has every server replace its state by the one in an archive. Returns how many variables cannot be read then; none
    /// when the servers are too old to tell.
    pub async fn restore_snapshot(
        &self,
        archive: Vec<u8>,
        keys: &SnapshotKeys,
    ) -> Result<Option<u64>, ApiError> {
        let (body, headers) = (Body::Bytes(archive), keys.headers());
        let request = Request::new(Method::PUT, SNAPSHOT, keys.query(Query::default()));
        let response = self.client.send(Request { body, headers, ..request }).await?.checked().await?;
        let unreadable = response.headers.get("x-nomad-unreadable-variables");
        Ok(unreadable.and_then(|count| count.to_str().ok()?.parse().ok()))
    }

    /// Lists the root keys.
    pub async fn root_keys(&self) -> Result<Reply<Vec<RootKeyView>>, ApiError> {
        self.client.json(Request::get("/v1/operator/keyring/keys", Query::default())).await
    }

    /// Makes a new root key; `publish_time` is when it becomes active, in nanoseconds since the epoch.
    pub async fn rotate_root_key(
        &self,
        full: bool,
        publish_time: Option<i64>,
    ) -> Result<Reply<RotationAnswer>, ApiError> {
        let mut query = Query::default();
        if full {
            query = query.with("full", "true");
        }
        if let Some(time) = publish_time {
            query = query.with("publish_time", time.to_string());
        }
        self.client.json(Request::put("/v1/operator/keyring/rotate", query, Value::Null)).await
    }

    /// Forgets a root key.
    pub async fn remove_root_key(&self, id: &str, force: bool) -> Result<Reply<Value>, ApiError> {
        let path = format!("/v1/operator/keyring/key/{}", segment(id));
        let query = Query::default().with("force", force.to_string());
        self.client.json(Request::new(Method::DELETE, path, query)).await
    }

    /// Reads how the cluster schedules.
    pub async fn scheduler(&self) -> Result<Reply<SchedulerAnswer>, ApiError> {
        self.client.json(Request::get(SCHEDULER, Query::default())).await
    }

    /// Changes how the cluster schedules; with an index only if nobody changed it since.
    pub async fn set_scheduler(&self, config: Value, check: Option<u64>) -> Result<Reply<Value>, ApiError> {
        let query = match check {
            Some(index) => Query::default().with("cas", index.to_string()),
            None => Query::default(),
        };
        self.client.json(Request::put(SCHEDULER, query, config)).await
    }
}
