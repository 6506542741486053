//! `/v1/evaluations` and `/v1/evaluation`.

use serde_json::Value;

use super::jobs::list;
use crate::call::{Query, segment};
use crate::request::DeleteEvalsRequest;
use crate::view::{AllocStub, EvalView};
use crate::{ApiError, Client, Method, Reply, Request};

/// Requests about evaluations.
#[derive(Clone, Copy, Debug)]
pub struct EvalsApi<'a> {
    client: &'a Client,
}

impl Client {
    /// Returns the requests about evaluations.
    #[must_use]
    pub fn evals(&self) -> EvalsApi<'_> {
        EvalsApi { client: self }
    }
}

impl EvalsApi<'_> {
    /// Lists evaluations.
    pub async fn list(&self, query: Query) -> Result<Reply<Vec<EvalView>>, ApiError> {
        list(self.client, "/v1/evaluations".to_owned(), query).await
    }

    /// Reads an evaluation and the others of its chain.
    pub async fn info(&self, id: &str, query: Query) -> Result<Reply<EvalView>, ApiError> {
        let query = query.with("related", "true");
        self.client.json(Request::get(format!("/v1/evaluation/{}", segment(id)), query)).await
    }

    /// Counts the evaluations that a filter matches.
    pub async fn count(&self, query: Query) -> Result<Reply<Value>, ApiError> {
        self.client.json(Request::get("/v1/evaluations/count", query)).await
    }

    /// Deletes evaluations by id, or those of all namespaces that a filter matches; the answer has their `Count`.
    pub async fn delete(&self, ids: &[String], filter: &str) -> Result<Reply<Value>, ApiError> {
        let body = DeleteEvalsRequest { eval_ids: ids.to_vec(), filter: filter.to_owned() };
        let request = Request::put("/v1/evaluations", Query::default(), body);
        self.client.json(Request { method: Method::DELETE, ..request }).await
    }

    /// Lists the allocations that an evaluation made or changed.
    pub async fn allocations(&self, id: &str) -> Result<Reply<Vec<AllocStub>>, ApiError> {
        list(self.client, format!("/v1/evaluation/{}/allocations", segment(id)), Query::default()).await
    }
}
