//! `/v1/deployments` and `/v1/deployment`.

use serde::Serialize;

use super::jobs::list;
use crate::call::{Query, segment};
use crate::request::{DeploymentRequest, PauseDeploymentRequest, PromoteDeploymentRequest};
use crate::view::{AllocStub, DeploymentChange, DeploymentView};
use crate::{ApiError, Client, Reply, Request};

/// Requests about deployments.
#[derive(Clone, Copy, Debug)]
pub struct DeploymentsApi<'a> {
    client: &'a Client,
}

impl Client {
    /// Returns the requests about deployments.
    #[must_use]
    pub fn deployments(&self) -> DeploymentsApi<'_> {
        DeploymentsApi { client: self }
    }
}

impl DeploymentsApi<'_> {
    /// Lists deployments.
    pub async fn list(&self, query: Query) -> Result<Reply<Vec<DeploymentView>>, ApiError> {
        list(self.client, "/v1/deployments".to_owned(), query).await
    }

    /// Reads a deployment.
    pub async fn info(&self, id: &str, query: Query) -> Result<Reply<DeploymentView>, ApiError> {
        self.client.json(Request::get(format!("/v1/deployment/{}", segment(id)), query)).await
    }

    /// Lists the allocations of a deployment.
    pub async fn allocations(&self, id: &str) -> Result<Reply<Vec<AllocStub>>, ApiError> {
        list(self.client, format!("/v1/deployment/allocations/{}", segment(id)), Query::default()).await
    }

    /// Promotes the canaries of some groups; of all when none is named.
    pub async fn promote(&self, id: &str, groups: &[String]) -> Result<Reply<DeploymentChange>, ApiError> {
        let body = PromoteDeploymentRequest {
            deployment_id: id.to_owned(),
            all: groups.is_empty(),
            groups: groups.to_vec(),
        };
        self.change("promote", id, body).await
    }

    /// Fails a deployment.
    pub async fn fail(&self, id: &str) -> Result<Reply<DeploymentChange>, ApiError> {
        self.change("fail", id, DeploymentRequest { deployment_id: id.to_owned() }).await
    }

    /// Pauses a deployment.
    pub async fn pause(&self, id: &str) -> Result<Reply<DeploymentChange>, ApiError> {
        self.change("pause", id, PauseDeploymentRequest { deployment_id: id.to_owned(), pause: true }).await
    }

    /// Lets a paused deployment go on.
    pub async fn resume(&self, id: &str) -> Result<Reply<DeploymentChange>, ApiError> {
        self.change("pause", id, PauseDeploymentRequest { deployment_id: id.to_owned(), pause: false }).await
    }

    /// Lets a deployment go on that waits for other regions.
    pub async fn unblock(&self, id: &str) -> Result<Reply<DeploymentChange>, ApiError> {
        self.change("unblock", id, DeploymentRequest { deployment_id: id.to_owned() }).await
    }

    async fn change(
        &self,
        verb: &str,
        id: &str,
        body: impl Serialize,
    ) -> Result<Reply<DeploymentChange>, ApiError> {
        let path = format!("/v1/deployment/{verb}/{}", segment(id));
        self.client.json(Request::put(path, Query::default(), body)).await
    }
}
