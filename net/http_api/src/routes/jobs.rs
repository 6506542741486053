//! `/v1/jobs` and what concerns jobs that are not registered: parse, validate.

use api::request::{JobParseRequest, JobValidateRequest};
use control::request::{self, Operation, RequestError};
use model::{Job, errors_occurred};
use schemars::JsonSchema;
use serde::Serialize;

use super::job_list::list;
use super::job_parse::parse;
use super::job_writes::{self, RegisterBody, any_draft, draft_with_id, join_warnings};
use crate::authorize::{Capability, On, Scope};
use crate::cluster::Cluster;
use crate::route::{Filter, Method, Reach, handler};
use crate::views::{JobRegistered, Sent};
use crate::{ApiError, Call, Json, Route};

type ValidateBody = JobValidateRequest<Sent<Job>>;

/// The result of validating a job.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct JobValidation {
    driver_config_validated: bool,
    /// All errors as one text; empty if the job is valid.
    error: String,
    validation_errors: Option<Vec<String>>,
    warnings: String,
}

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
            handler(register::<C>).takes::<RegisterBody>(),
        ),
        route(
            Method::Write,
            "/v1/jobs/parse",
            PARSE,
            Scope::Namespace,
            Filter::None,
            Reach::Agent,
            handler(parse::<C>).takes::<JobParseRequest>(),
        ),
        route(
            Method::Write,
            "/v1/validate/job",
            READ,
            Scope::Namespace,
            Filter::None,
            Reach::Agent,
            handler(validate::<C>).takes::<ValidateBody>(),
        ),
    ]
}

/// `PUT /v1/jobs`
async fn register<C: Cluster>(mut call: Call<C>) -> Result<Json<JobRegistered>, ApiError> {
    let body: RegisterBody = job_writes::take_job(&mut call).await?;
    let draft = draft_with_id(body.job.as_ref())?;
    job_writes::register(&mut call, draft, &body).await
}

/// `PUT /v1/validate/job`
async fn validate<C: Cluster>(mut call: Call<C>) -> Result<Json<JobValidation>, ApiError> {
    let body: ValidateBody = job_writes::take_job(&mut call).await?;
    let state = call.backend.snapshot();
    let job = job_writes::with_defaults(&call, any_draft(body.job.as_ref())?)?;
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
    Json::new(&JobValidation {
        driver_config_validated: true,
        error: text.unwrap_or_default(),
        validation_errors: errors,
        warnings: join_warnings(&report.warnings),
    })
}
