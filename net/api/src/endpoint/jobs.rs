//! `/v1/jobs`, `/v1/job` and `/v1/validate/job`.

use std::collections::BTreeMap;

use http::Method;
use serde::{Serialize, Serializer};
use serde_json::Value;

use crate::call::{JobQuery, Query, segment};
use crate::request::{JobPlanRequest, JobRegisterRequest, JobValidateRequest};
use crate::view::{
    AllocStub, DeploymentView, EvalView, JobStub, JobSummary, JobView, PlanResponse, RegisterResponse,
    UnmetDependency, ValidateResponse,
};
use crate::{ApiError, Client, Reply, Request};

/// Requests about jobs.
#[derive(Clone, Copy, Debug)]
pub struct JobsApi<'a> {
    pub(super) client: &'a Client,
}

/// The text a job was made from, kept beside it.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename_all = "PascalCase")]
pub struct Submission {
    /// The text.
    pub source: String,
    /// `hcl2` or `json`.
    pub format: String,
    /// Variables given one by one; they travel with percent escapes, as the API wants them.
    #[serde(serialize_with = "escaped")]
    pub variable_flags: BTreeMap<String, String>,
    /// Contents of variable files, joined.
    pub variables: String,
}

fn escaped<S: Serializer>(flags: &BTreeMap<String, String>, to: S) -> Result<S::Ok, S::Error> {
    to.collect_map(flags.iter().map(|(name, value)| (name, segment(value))))
}

/// A job and how to register it.
#[derive(Clone, Debug, Default)]
pub struct RegisterRequest {
    /// The job as the API takes it.
    pub job: Value,
    /// The text it was made from.
    pub submission: Option<Submission>,
    /// Refuses unless the registered job has this index; 0 refuses when there is one.
    pub check_index: Option<u64>,
    /// Keeps the counts of the registered job.
    pub preserve_counts: bool,
    /// Keeps the resources of the registered job.
    pub preserve_resources: bool,
    /// Goes on where a policy only warns.
    pub policy_override: bool,
    /// Priority of the evaluation; `None` takes the job's.
    pub eval_priority: Option<u32>,
}

/// The options for stopping a job.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StopQuery {
    /// Forgets it at once.
    pub purge: bool,
    /// In all regions.
    pub global: bool,
    /// Skips the shutdown delays.
    pub no_shutdown_delay: bool,
    /// Priority of the evaluation; `None` takes the job's.
    pub eval_priority: Option<u32>,
}

/// The options of a plan request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PlanOptions {
    /// Includes the differences from the registered job.
    pub diff: bool,
    /// Goes on where a policy only warns.
    pub policy_override: bool,
    /// Includes an explanation for every node; agents without this feature omit it.
    pub explain: bool,
}

impl Client {
    /// Returns the requests about jobs.
    #[must_use]
    pub fn jobs(&self) -> JobsApi<'_> {
        JobsApi { client: self }
    }
}

impl JobsApi<'_> {
    /// Lists jobs.
    pub async fn list(&self, query: Query) -> Result<Reply<Vec<JobStub>>, ApiError> {
        self.list_of("/v1/jobs".to_owned(), query).await
    }

    /// Registers a job.
    pub async fn register(&self, request: &RegisterRequest) -> Result<Reply<RegisterResponse>, ApiError> {
        let body = JobRegisterRequest {
            job: Some(&request.job),
            submission: request.submission.as_ref(),
            enforce_index: request.check_index.is_some(),
            job_modify_index: request.check_index.unwrap_or(0),
            policy_override: request.policy_override,
            preserve_counts: request.preserve_counts,
            preserve_resources: request.preserve_resources,
            eval_priority: request.eval_priority.map(i64::from),
        };
        self.client.json(Request::put("/v1/jobs", Query::default(), body)).await
    }

    /// Asks what registering a job would do.
    pub async fn plan(&self, job: &Value, options: PlanOptions) -> Result<Reply<PlanResponse>, ApiError> {
        let id = job.get("ID").and_then(Value::as_str).unwrap_or_default();
        let PlanOptions { diff, policy_override, explain } = options;
        let body = JobPlanRequest { job: Some(job), diff, policy_override, explain, submission: None };
        self.client.inquire(Request::put(path(id, "/plan"), Query::default(), body)).await
    }

    /// Asks whether a job is valid.
    pub async fn validate(&self, job: &Value) -> Result<Reply<ValidateResponse>, ApiError> {
        let body = JobValidateRequest { job: Some(job) };
        self.client.inquire(Request::put("/v1/validate/job", Query::default(), body)).await
    }

    /// Reads a job.
    pub async fn info(&self, id: &str, query: Query) -> Result<Reply<JobView>, ApiError> {
        self.client.json(Request::get(path(id, ""), query)).await
    }

    /// Reads a job's versions as they come, newest first.
    pub async fn versions(&self, id: &str) -> Result<Reply<Value>, ApiError> {
        self.client.json(Request::get(path(id, "/versions"), Query::default())).await
    }

    /// Reads the text a version was made from.
    pub async fn submission(&self, id: &str, version: u64) -> Result<Reply<Value>, ApiError> {
        let query = Query::default().with("version", version.to_string());
        self.client.json(Request::get(path(id, "/submission"), query)).await
    }

    /// Stops a job.
    pub async fn stop(&self, id: &str, stop: StopQuery) -> Result<Reply<RegisterResponse>, ApiError> {
        let mut query = Query::default();
        for (key, value) in
            [("purge", stop.purge), ("global", stop.global), ("no_shutdown_delay", stop.no_shutdown_delay)]
        {
            if value {
                query = query.with(key, "true");
            }
        }
        if let Some(priority) = stop.eval_priority {
            query = query.with("eval_priority", priority.to_string());
        }
        self.client.json(Request::new(Method::DELETE, path(id, ""), query)).await
    }

    /// Reads how a job's allocations are.
    pub async fn summary(&self, id: &str) -> Result<Reply<JobSummary>, ApiError> {
        self.client.json(Request::get(path(id, "/summary"), Query::default())).await
    }

    /// Lists the dependencies that hold back groups of a job.
    pub async fn unmet_dependencies(&self, id: &str) -> Result<Reply<Vec<UnmetDependency>>, ApiError> {
        self.client.json(Request::get(path(id, "/unmet-dependencies"), Query::default())).await
    }

    /// Lists a job's allocations.
    pub async fn allocations(&self, id: &str, of: JobQuery) -> Result<Reply<Vec<AllocStub>>, ApiError> {
        let query = match of {
            JobQuery::Current => Query::default(),
            JobQuery::All => Query::default().with("all", "true"),
        };
        self.list_of(path(id, "/allocations"), query).await
    }

    /// Lists a job's allocations with a blocking query.
    pub async fn watch_allocations(&self, id: &str, query: Query) -> Result<Reply<Vec<AllocStub>>, ApiError> {
        self.list_of(path(id, "/allocations"), query).await
    }

    /// Lists a job's evaluations.
    pub async fn evaluations(&self, id: &str) -> Result<Reply<Vec<EvalView>>, ApiError> {
        self.list_of(path(id, "/evaluations"), Query::default()).await
    }

    /// Reads a job's newest deployment.
    pub async fn latest_deployment(&self, id: &str) -> Result<Reply<Option<DeploymentView>>, ApiError> {
        self.client.json(Request::get(path(id, "/deployment"), Query::default())).await
    }

    pub(super) async fn list_of<T: serde::de::DeserializeOwned>(
        &self,
        path: String,
        query: Query,
    ) -> Result<Reply<Vec<T>>, ApiError> {
        list(self.client, path, query).await
    }
}

/// Reads a list that may be `null`.
pub(super) async fn list<T: serde::de::DeserializeOwned>(
    client: &Client,
    path: String,
    query: Query,
) -> Result<Reply<Vec<T>>, ApiError> {
    let reply: Reply<Option<Vec<T>>> = client.json(Request::get(path, query)).await?;
    Ok(Reply { value: reply.value.unwrap_or_default(), raw: reply.raw, meta: reply.meta })
}

pub(super) fn path(id: &str, rest: &str) -> String {
    format!("/v1/job/{}{rest}", segment(id))
}
