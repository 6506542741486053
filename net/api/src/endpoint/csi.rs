//! `/v1/volume/csi`, `/v1/volumes/snapshot` and `/v1/plugins`: volumes of CSI plugins.

use std::collections::BTreeMap;

use serde_json::Value;

use super::jobs::list;
use crate::call::{Query, segment};
use crate::request::{CsiSnapshotsRequest, CsiVolumesRequest};
use crate::view::{CsiExternalVolumesView, CsiPluginView, CsiSnapshotsView, CsiVolumeView};
use crate::{ApiError, Client, Method, Reply, Request};

/// Header with what a plugin must know and nobody else may.
const SECRETS: &str = "X-Nomad-CSI-Secrets";

/// Requests about volumes of CSI plugins.
#[derive(Clone, Copy, Debug)]
pub struct CsiApi<'a> {
    client: &'a Client,
}

/// Secrets that only a plugin may know, by name.
pub type CsiSecrets = BTreeMap<String, String>;

impl Client {
    /// Returns the requests about volumes of CSI plugins.
    #[must_use]
    pub fn csi(&self) -> CsiApi<'_> {
        CsiApi { client: self }
    }
}

impl CsiApi<'_> {
    /// Lists volumes.
    pub async fn list(&self, mut query: Query) -> Result<Reply<Vec<CsiVolumeView>>, ApiError> {
        query.params.push(("type", "csi".to_owned()));
        list(self.client, "/v1/volumes".to_owned(), query).await
    }

    /// Reads a volume.
    pub async fn info(&self, id: &str) -> Result<Reply<CsiVolumeView>, ApiError> {
        self.client.json(Request::get(path(id, ""), Query::default())).await
    }

    /// Has the servers know a volume that its plugin has already.
    pub async fn register(&self, id: &str, volume: Value) -> Result<Reply<Value>, ApiError> {
        let body = CsiVolumesRequest { volumes: vec![volume] };
        self.client.for_storage().json(Request::put(path(id, ""), Query::default(), body)).await
    }

    /// Has the plugin make a volume.
    pub async fn create(&self, id: &str, volume: Value) -> Result<Reply<Value>, ApiError> {
        let body = CsiVolumesRequest { volumes: vec![volume] };
        self.client.for_storage().json(Request::put(path(id, "/create"), Query::default(), body)).await
    }

    /// Has the servers forget a volume; with `force` also one that cannot be detached.
    pub async fn deregister(&self, id: &str, force: bool) -> Result<Reply<Value>, ApiError> {
        let query = if force { Query::default().with("force", "true") } else { Query::default() };
        self.client.for_storage().json(Request::new(Method::DELETE, path(id, ""), query)).await
    }

    /// Has the plugin delete a volume.
    pub async fn delete(&self, id: &str, secrets: &CsiSecrets) -> Result<Reply<Value>, ApiError> {
        let request = Request::new(Method::DELETE, path(id, "/delete"), Query::default());
        self.client.for_storage().json(with(request, secrets)).await
    }

    /// Has a volume taken off a node.
    pub async fn detach(&self, id: &str, node: &str) -> Result<Reply<Value>, ApiError> {
        let query = Query::default().with("node", node);
        self.client.for_storage().json(Request::new(Method::DELETE, path(id, "/detach"), query)).await
    }

    /// Lists the volumes that the storage of a plugin has.
    pub async fn external(&self, query: Query) -> Result<Reply<CsiExternalVolumesView>, ApiError> {
        self.client.for_storage().json(Request::get("/v1/volumes/external", query)).await
    }

    /// Lists the snapshots that a plugin has.
    pub async fn snapshots(
        &self,
        query: Query,
        secrets: &CsiSecrets,
    ) -> Result<Reply<CsiSnapshotsView>, ApiError> {
        self.client.for_storage().json(with(Request::get("/v1/volumes/snapshot", query), secrets)).await
    }

    /// Has the plugin make a snapshot of a volume.
    pub async fn create_snapshot(&self, snapshot: Value) -> Result<Reply<CsiSnapshotsView>, ApiError> {
        let body = CsiSnapshotsRequest { snapshots: vec![snapshot] };
        self.client.for_storage().json(Request::put("/v1/volumes/snapshot", Query::default(), body)).await
    }

    /// Has a plugin delete a snapshot.
    pub async fn delete_snapshot(
        &self,
        plugin: &str,
        snapshot: &str,
        secrets: &CsiSecrets,
    ) -> Result<Reply<Value>, ApiError> {
        let query = Query::default().with("plugin_id", plugin).with("snapshot_id", snapshot);
        let request = Request::new(Method::DELETE, "/v1/volumes/snapshot", query);
        self.client.for_storage().json(with(request, secrets)).await
    }

    /// Lists plugins.
    pub async fn plugins(&self, mut query: Query) -> Result<Reply<Vec<CsiPluginView>>, ApiError> {
        query.params.push(("type", "csi".to_owned()));
        list(self.client, "/v1/plugins".to_owned(), query).await
    }

    /// Reads a plugin.
    pub async fn plugin(&self, id: &str) -> Result<Reply<CsiPluginView>, ApiError> {
        self.client.json(Request::get(format!("/v1/plugin/csi/{}", segment(id)), Query::default())).await
    }
}

fn path(id: &str, verb: &str) -> String {
    format!("/v1/volume/csi/{}{verb}", segment(id))
}

fn with(mut request: Request, secrets: &CsiSecrets) -> Request {
    if !secrets.is_empty() {
        let pairs: Vec<String> = secrets.iter().map(|(name, secret)| format!("{name}={secret}")).collect();
        request.headers.push((SECRETS.to_owned(), pairs.join(",")));
    }
    request
}
