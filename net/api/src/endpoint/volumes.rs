//! `/v1/volume`, `/v1/volumes` and `/v1/plugins`.

use serde_json::Value;

use super::jobs::list;
use crate::call::{Query, segment};
use crate::request::HostVolumeRequest;
use crate::view::{VolumeAnswer, VolumeClaimView, VolumeView};
use crate::{ApiError, Client, Method, Reply, Request};

/// Requests about volumes of hosts.
#[derive(Clone, Copy, Debug)]
pub struct VolumesApi<'a> {
    client: &'a Client,
}

impl Client {
    /// Returns the requests about volumes.
    #[must_use]
    pub fn volumes(&self) -> VolumesApi<'_> {
        VolumesApi { client: self }
    }
}

impl VolumesApi<'_> {
    /// Lists dynamic volumes.
    pub async fn list(&self, mut query: Query) -> Result<Reply<Vec<VolumeView>>, ApiError> {
        query.params.push(("type", "host".to_owned()));
        list(self.client, "/v1/volumes".to_owned(), query).await
    }

    /// Reads a volume.
    pub async fn info(&self, id: &str, query: Query) -> Result<Reply<VolumeView>, ApiError> {
        self.client.json(Request::get(path(id), query)).await
    }

    /// Has a node make a volume, or changes one.
    pub async fn create(&self, volume: Value) -> Result<Reply<VolumeAnswer>, ApiError> {
        self.put("create", volume).await
    }

    /// Has the servers know a volume that a node has already.
    pub async fn register(&self, volume: Value) -> Result<Reply<VolumeAnswer>, ApiError> {
        self.put("register", volume).await
    }

    /// Deletes a volume.
    pub async fn delete(&self, id: &str, force: bool) -> Result<Reply<Value>, ApiError> {
        let params = if force { vec![("force", "true".to_owned())] } else { Vec::new() };
        self.client
            .for_storage()
            .json(Request::new(Method::DELETE, path(id), Query { params, ..Query::default() }))
            .await
    }

    /// Lists the volumes that groups hold on to.
    pub async fn claims(&self, query: Query) -> Result<Reply<Vec<VolumeClaimView>>, ApiError> {
        list(self.client, "/v1/volumes/claims".to_owned(), query).await
    }

    /// Lets go of a volume that a group holds.
    pub async fn release(&self, claim: &str) -> Result<Reply<Value>, ApiError> {
        let path = format!("/v1/volumes/claim/{}", segment(claim));
        self.client.json(Request::new(Method::DELETE, path, Query::default())).await
    }

    async fn put(&self, action: &str, volume: Value) -> Result<Reply<VolumeAnswer>, ApiError> {
        let path = format!("/v1/volume/host/{action}");
        self.client
            .for_storage()
            .json(Request::put(path, Query::default(), HostVolumeRequest { volume: Some(volume) }))
            .await
    }
}

fn path(id: &str) -> String {
    format!("/v1/volume/host/{}", segment(id))
}
