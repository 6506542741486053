//! `…/explain` and `/v1/whatif`.

use serde_json::Value;

use crate::call::{Query, segment};
use crate::view::{ExplainView, NamespaceShareView, QueuedJob, WhatIfView};
use crate::{ApiError, Client, Reply, Request};

/// Requests about why things are placed, and what would happen.
#[derive(Clone, Copy, Debug)]
pub struct ExplainApi<'a> {
    client: &'a Client,
}

impl Client {
    /// Returns the requests about why things are placed, and what would happen.
    #[must_use]
    pub fn explain(&self) -> ExplainApi<'_> {
        ExplainApi { client: self }
    }
}

impl ExplainApi<'_> {
    /// Explains a job.
    pub async fn job(&self, id: &str, query: Query) -> Result<Reply<ExplainView>, ApiError> {
        self.client.json(Request::get(format!("/v1/job/{}/explain", segment(id)), query)).await
    }

    /// Explains an allocation.
    pub async fn alloc(&self, id: &str, query: Query) -> Result<Reply<ExplainView>, ApiError> {
        self.client.json(Request::get(format!("/v1/allocation/{}/explain", segment(id)), query)).await
    }

    /// Explains an evaluation.
    pub async fn eval(&self, id: &str, query: Query) -> Result<Reply<ExplainView>, ApiError> {
        self.client.json(Request::get(format!("/v1/evaluation/{}/explain", segment(id)), query)).await
    }

    /// Lists the jobs that wait, in order.
    pub async fn queue(&self, query: Query) -> Result<Reply<Vec<QueuedJob>>, ApiError> {
        self.client.json(Request::get("/v1/jobs/queue", query)).await
    }

    /// Lists the fair shares of namespaces; none while they are off.
    pub async fn queue_shares(&self) -> Result<Reply<Vec<NamespaceShareView>>, ApiError> {
        self.client.json(Request::get("/v1/jobs/queue/shares", Query::default())).await
    }

    /// Asks what would happen.
    pub async fn what_if(&self, question: Value) -> Result<Reply<WhatIfView>, ApiError> {
        self.client.inquire(Request::put("/v1/whatif", Query::default(), question)).await
    }
}
