//! `/v1/rebalance`.

use crate::call::Query;
use crate::request::RebalanceRequest;
use crate::view::RebalanceView;
use crate::{ApiError, Client, Method, Reply, Request};

const PATH: &str = "/v1/rebalance";

/// Requests about the rebalance of a cluster.
#[derive(Clone, Copy, Debug)]
pub struct RebalanceApi<'a> {
    client: &'a Client,
}

impl Client {
    /// Returns the requests about rebalancing.
    #[must_use]
    pub fn rebalance(&self) -> RebalanceApi<'_> {
        RebalanceApi { client: self }
    }
}

impl RebalanceApi<'_> {
    /// Plans one, and changes nothing.
    pub async fn plan(&self, request: &RebalanceRequest) -> Result<Reply<RebalanceView>, ApiError> {
        self.client
            .inquire(Request::put("/v1/rebalance/plan", Query::default(), serde_json::json!(request)))
            .await
    }

    /// Plans one and begins it, unless it has no moves.
    pub async fn begin(&self, request: &RebalanceRequest) -> Result<Reply<RebalanceView>, ApiError> {
        self.client.json(Request::put(PATH, Query::default(), serde_json::json!(request))).await
    }

    /// Reads the last one.
    pub async fn last(&self, query: Query) -> Result<Reply<RebalanceView>, ApiError> {
        self.client.json(Request::get(PATH, query)).await
    }

    /// Has the one in progress begin no further move.
    pub async fn cancel(&self) -> Result<Reply<RebalanceView>, ApiError> {
        self.client.json(Request::new(Method::DELETE, PATH, Query::default())).await
    }
}
