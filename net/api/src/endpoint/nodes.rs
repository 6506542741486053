//! `/v1/nodes` and `/v1/node`.

use std::collections::BTreeMap;

use serde_json::Value;

use super::jobs::list;
use crate::call::{Query, segment};
use crate::request::{DrainNodeRequest, DrainSpec, IntroductionRequest, Lifetime, NodeEligibilityRequest};
use crate::view::{AllocView, DeviceGroupView, IntroductionView, NodeStub, NodeView};
use crate::{ApiError, Client, Reply, Request};

/// Requests about nodes.
#[derive(Clone, Copy, Debug)]
pub struct NodesApi<'a> {
    client: &'a Client,
}

impl Client {
    /// Returns the requests about nodes.
    #[must_use]
    pub fn nodes(&self) -> NodesApi<'_> {
        NodesApi { client: self }
    }
}

impl NodesApi<'_> {
    /// Lists nodes.
    pub async fn list(&self, query: Query) -> Result<Reply<Vec<NodeStub>>, ApiError> {
        list(self.client, "/v1/nodes".to_owned(), query).await
    }

    /// Reads a node.
    pub async fn info(&self, id: &str) -> Result<Reply<NodeView>, ApiError> {
        self.follow(id, Query::default()).await
    }

    /// Reads a node with options, such as the index that it must have passed.
    pub async fn follow(&self, id: &str, query: Query) -> Result<Reply<NodeView>, ApiError> {
        self.client.json(Request::get(format!("/v1/node/{}", segment(id)), query)).await
    }

    /// Makes a token that introduces a new client; a `ttl_ns` of 0 leaves its time to the servers.
    pub async fn introduce(
        &self,
        ttl_ns: i64,
        name: &str,
        pool: &str,
    ) -> Result<Reply<IntroductionView>, ApiError> {
        let body = IntroductionRequest {
            ttl: Lifetime::Nanos(ttl_ns),
            node_name: name.to_owned(),
            node_pool: pool.to_owned(),
        };
        let path = "/v1/acl/identity/client-introduction-token".to_owned();
        self.client.json(Request::put(path, Query::default(), body)).await
    }

    /// Reads by which claims a node proves who it is.
    pub async fn identity(&self, id: &str) -> Result<Reply<Value>, ApiError> {
        let query = Query::default().with("node_id", id);
        self.client.json(Request::get("/v1/client/identity", query)).await
    }

    /// Has a node get a new proof of who it is.
    pub async fn renew_identity(&self, id: &str) -> Result<Reply<Value>, ApiError> {
        let query = Query::default().with("node_id", id);
        let body = crate::request::RenewIdentityRequest { node_id: id.to_owned() };
        self.client.json(Request::put("/v1/client/identity/renew", query, body)).await
    }

    /// Lists the allocations of a node.
    pub async fn allocations(&self, id: &str) -> Result<Reply<Vec<AllocView>>, ApiError> {
        list(self.client, format!("/v1/node/{}/allocations", segment(id)), Query::default()).await
    }

    /// Lists the devices of a node with their use.
    pub async fn devices(&self, id: &str) -> Result<Reply<Vec<DeviceGroupView>>, ApiError> {
        list(self.client, format!("/v1/node/{}/devices", segment(id)), Query::default()).await
    }

    /// Empties a node, or with no drain lets it be; `mark_eligible` lets it take allocations again then.
    pub async fn drain(
        &self,
        id: &str,
        drain: Option<DrainSpec>,
        mark_eligible: bool,
        meta: &BTreeMap<String, String>,
    ) -> Result<Reply<Value>, ApiError> {
        let body =
            DrainNodeRequest { node_id: id.to_owned(), drain_spec: drain, mark_eligible, meta: meta.clone() };
        let path = format!("/v1/node/{}/drain", segment(id));
        self.client.json(Request::put(path, Query::default(), body)).await
    }

    /// Says whether a node takes allocations.
    pub async fn set_eligibility(&self, id: &str, eligible: bool) -> Result<Reply<Value>, ApiError> {
        let word = if eligible { "eligible" } else { "ineligible" };
        let path = format!("/v1/node/{}/eligibility", segment(id));
        let body = NodeEligibilityRequest { node_id: id.to_owned(), eligibility: Some(word.to_owned()) };
        self.client.json(Request::put(path, Query::default(), body)).await
    }
}
