//! Requests about a job that only agents from 0.3 on answer: start, rolling restart and usage.

use serde_json::json;

use super::jobs::JobsApi;
use crate::call::Query;
use crate::request::JobRestartRequest;
use crate::view::{JobUsage, RegisterResponse, RestartView};
use crate::{ApiError, Method, Reply, Request};

const RESTART: &str = "/v1/jobs/restart";

impl JobsApi<'_> {
    /// Registers a stopped job again, with its text.
    pub async fn start(&self, id: &str) -> Result<Reply<RegisterResponse>, ApiError> {
        self.client.json(Request::put("/v1/jobs/start", Query::default().with("job", id), json!({}))).await
    }

    /// Begins a rolling restart of some groups, or of all if none is named.
    pub async fn restart(
        &self,
        id: &str,
        groups: &[String],
        batch_size: usize,
    ) -> Result<Reply<RestartView>, ApiError> {
        let body = JobRestartRequest { groups: groups.to_vec(), batch_size: Some(batch_size) };
        self.client.json(Request::put(RESTART, Query::default().with("job", id), body)).await
    }

    /// Returns the last rolling restart.
    pub async fn last_restart(&self, id: &str, query: Query) -> Result<Reply<RestartView>, ApiError> {
        self.client.json(Request::get(RESTART, query.with("job", id))).await
    }

    /// Ends the rolling restart that is in progress.
    pub async fn cancel_restart(&self, id: &str) -> Result<Reply<RestartView>, ApiError> {
        self.client.json(Request::new(Method::DELETE, RESTART, Query::default().with("job", id))).await
    }

    /// Returns what its tasks reserve, and what they have used since a time.
    pub async fn usage(&self, id: &str, since: &str) -> Result<Reply<JobUsage>, ApiError> {
        self.client
            .json(Request::get("/v1/jobs/usage", Query::default().with("job", id).with("since", since)))
            .await
    }
}
