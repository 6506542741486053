//! `/v1/jobs` and what concerns jobs that are not registered: parse, validate.

use control::request::{self, Operation, RequestError};
use model::errors_occurred;
use serde_json::json;

use super::job_list::list;
use super::job_parse::parse;
use super::job_writes::{self, any_job_draft, job_draft, join_warnings};
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::route::{Filter, Method, Reach, handler};
use crate::{ApiError, Call, Reply, Route};

/// The endpoints of all jobs.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    const LIST: &[Capability] = &[Capability::Namespace("list-jobs")];
    const SUBMIT: &[Capability] =
        &[Capability::Namespace("submit-job"), Capability::Namespace("register-job")];
    const PARSE: &[Capability] = &[Capability::Namespace("parse-job"), Capability::Namespace("submit-job")];
    const READ: &[Capability] = &[Capability::Namespace("read-job")];
    let route = |method, path, capability, scope, filter, reach, handler| Route {
        method,
        path,
        capability,
        scope,
        filter,
        reach,
        handler,
    };
    vec![
        route(
            Method::Get,
            "/v1/jobs",
            LIST,
            Scope::Namespace,
            Filter::Entries,
            Reach::Region,
            handler(list::<C>).paged().flags(&["meta"]),
        ),
        route(
            Method::Write,
            "/v1/jobs",
            SUBMIT,
            Scope::Object,
            Filter::None,
            Reach::Leader,
            handler(register::<C>),
        ),
        route(
            Method::Write,
            "/v1/jobs/parse",
            PARSE,
            Scope::Namespace,
            Filter::None,
            Reach::Agent,
            handler(parse::<C>),
        ),
        route(
            Method::Write,
            "/v1/validate/job",
            READ,
            Scope::Namespace,
            Filter::None,
            Reach::Agent,
            handler(validate::<C>),
        ),
    ]
}

/// `PUT /v1/jobs`
async fn register<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let body = job_writes::take_job(&mut call).await?;
    let draft = job_draft(&body)?;
    job_writes::register(&mut call, draft, &body).await
}

/// `PUT /v1/validate/job`
async fn validate<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let body = job_writes::take_job(&mut call).await?;
    let state = call.backend.snapshot();
    let job = job_writes::with_defaults(&call, any_job_draft(&body)?)?;
    let mut report = job_writes::submitter(&call).validate(&state, &job);
    let mut errors = (!report.is_valid()).then(|| report.flat_errors());
    let mut text = report.error_text();
    // Only whoever may see the namespace is told what it allows.
    if errors.is_none() && call.authorized.require(On::Namespace(&job.namespace)).is_ok() {
        let region = job.region.clone();
        match request::admit(&state, job, Operation::Simulate { region: &region }) {
            Ok(job) => report.warnings.extend_from_slice(job.warnings()),
            // It is a list already.
            Err(RequestError::InvalidJob(list)) => (text, errors) = (Some(list.clone()), Some(vec![list])),
            Err(refusal) => {
                let reasons = vec![refusal.to_string()];
                (text, errors) = (Some(errors_occurred(&reasons)), Some(reasons));
            }
        }
    }
    Reply::json(&json!({
        "DriverConfigValidated": true,
        "Error": text.unwrap_or_default(),
        "ValidationErrors": errors,
        "Warnings": join_warnings(&report.warnings),
    }))
}
