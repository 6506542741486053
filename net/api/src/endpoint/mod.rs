//! The endpoints, one method each, grouped by noun.
//!
//! Limits: a method builds one request; what to do with the answer is the caller's business.

mod acl;
mod agent;
mod allocs;
mod client;
mod csi;
mod deployments;
mod evals;
mod exec;
mod explain;
mod history;
mod intentions;
mod job_actions;
mod job_operations;
mod job_versions;
mod jobs;
mod namespaces;
mod node_pools;
mod nodes;
mod operator;
mod quotas;
mod rebalance;
mod services;
mod status;
mod system;
mod variables;
mod volumes;

pub use acl::AclApi;
pub use agent::{AgentApi, MonitorQuery, OfAgent};
pub use allocs::AllocsApi;
pub use client::ClientApi;
pub use csi::{CsiApi, CsiSecrets};
pub use deployments::DeploymentsApi;
pub use evals::EvalsApi;
pub use exec::{ActionRequest, ExecRequest};
pub use explain::ExplainApi;
pub use intentions::IntentionsApi;
pub use job_actions::DispatchRequest;
pub use job_versions::VersionDiff;
pub use jobs::{JobsApi, PlanOptions, RegisterRequest, StopQuery, Submission};
pub use namespaces::NamespacesApi;
pub use node_pools::NodePoolsApi;
pub use nodes::NodesApi;
pub use operator::{OperatorApi, SnapshotKeys};
pub use quotas::QuotasApi;
pub use rebalance::RebalanceApi;
pub use services::ServicesApi;
pub use status::StatusApi;
pub use system::SystemApi;
pub use variables::{LockAction, VariablesApi};
pub use volumes::VolumesApi;

use serde::de::DeserializeOwned;

use crate::{ApiError, Client, Query, Reply, Request};

impl Client {
    /// Reads the object at a path, whose segments are encoded.
    pub async fn get<T: DeserializeOwned>(&self, path: &str, query: Query) -> Result<Reply<T>, ApiError> {
        self.json(Request::get(path, query)).await
    }

    /// Reads the list at a path, whose segments are encoded; `null` is an empty list.
    pub async fn list<T: DeserializeOwned>(
        &self,
        path: &str,
        query: Query,
    ) -> Result<Reply<Vec<T>>, ApiError> {
        jobs::list(self, path.to_owned(), query).await
    }
}
