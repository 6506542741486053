//! Changing one job: register, stop, evaluate.

use std::borrow::Cow;

use acl::Permit;
use api::request::{JobEvaluateRequest, JobRegisterRequest};
use control::request::{self, DeregisterJob, EvaluateJob, Operation, RegisterJob, Submitter};
use http::StatusCode;
use model::{EvalId, Job, JobDraft, JobKey, JobSubmission, JobSubmissionDraft, MAX_JOB_BYTES};
use serde::de::DeserializeOwned;
use state::{Command, Entry, Origin, codec};

use super::errors::{not_applied, refused};
use super::job_region;
use super::reading::job_key;
use crate::authorize::On;
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::query::parse_bool;
use crate::views::{JobDeregistered, JobRegistered, JobWrite, Sent};
use crate::{ApiError, Call, ErrorKind, Json, Meta};

pub(super) type RegisterBody = JobRegisterRequest<Sent<Job>, Sent<JobSubmission>>;

/// `PUT /v1/job/*id`
pub(super) async fn update<C: Cluster>(mut call: Call<C>) -> Result<Json<JobRegistered>, ApiError> {
    let body: RegisterBody = take_job(&mut call).await?;
    let draft = draft_with_id(body.job.as_ref())?;
    if draft.id.as_deref() != Some(call.param("id")) {
        return Err(ApiError::bad_request("Job ID does not match name"));
    }
    register(&mut call, draft, &body).await
}

/// Registers the job of a request's body.
pub(super) async fn register<C: Cluster>(
    call: &mut Call<C>,
    mut draft: JobDraft,
    body: &RegisterBody,
) -> Result<Json<JobRegistered>, ApiError> {
    if let Some(reply) = job_region::elsewhere(call, &mut draft, body).await? {
        return Ok(Json::assume(reply));
    }
    let state = call.backend.snapshot();
    let job = with_defaults(call, draft)?;
    call.authorized.require(On::Namespace(&job.namespace))?;
    let job = request::admit(&state, job, Operation::Register(&submitter(call))).map_err(refused)?;

    let warnings = job.warnings().to_vec();
    let key = job.key();
    let eval = call.backend.eval_id();
    let (submission, source_warning) =
        submission(body.submission.as_ref(), &job, call.backend.job_limits().max_source_bytes)?;
    let request = RegisterJob {
        enforce_index: body.enforce_index.then_some(body.job_modify_index),
        preserve_counts: body.preserve_counts,
        preserve_resources: body.preserve_resources,
        eval_priority: eval_priority(call, body.eval_priority)?,
        job,
        submission,
        eval,
    };
    let now = call.backend.now();
    let command = request::register_job(&state, now, request).map_err(refused)?;
    let (command, too_large) = fit(call, command);
    let warnings = join_warnings(&[warnings, source_warning, too_large].concat());
    let write = commit(call, command, &key, eval).await?;
    Ok(Json::new(&JobRegistered { write, warnings })?.with_meta(Meta::write(write.index)))
}

/// `DELETE /v1/job/*id`
pub(super) async fn stop<C: Cluster>(call: Call<C>) -> Result<Json<JobDeregistered>, ApiError> {
    let key = job_key(&call);
    let raw = &call.query.raw;
    let priority = raw.get("eval_priority").map(str::parse).transpose();
    let priority = priority.map_err(|_| ApiError::bad_request("Eval priority must be an integer"))?;
    let cas = raw.get("cas").map(str::parse).transpose();
    let eval = call.backend.eval_id();
    let request = DeregisterJob {
        key: key.clone(),
        purge: boolean(&call, "purge")?,
        no_shutdown_delay: boolean(&call, "no_shutdown_delay")?,
        enforce_index: cas.map_err(|_| ApiError::bad_request("cas must be a job modify index"))?,
        eval_priority: eval_priority(&call, priority)?,
        eval,
    };
    if request.purge {
        let allowed = ["submit-job", "purge-job"].into_iter().any(|name| {
            call.authorized
                .allows(crate::authorize::Capability::Namespace(name), On::Namespace(&key.namespace))
        });
        if !allowed {
            return Err(ApiError::permission_denied());
        }
    }
    let state = call.backend.snapshot();
    let write = if state.job(&key).is_some() {
        let mut command = request::deregister_job(&state, call.backend.now(), request).map_err(refused)?;
        // Older servers would ignore the condition and diverge, so beside them only the leader's check above applies.
        if command.level() > call.backend.feature_level()
            && let Command::DeregisterJob { enforce_index, .. } = &mut command
        {
            *enforce_index = None;
        }
        commit(&call, command, &key, eval).await?
    } else {
        // What is not there is stopped already.
        JobWrite::new(state.index, None, None)
    };
    Ok(Json::new(&JobDeregistered::from(write))?.with_meta(Meta::write(write.index)))
}

/// `PUT /v1/job/*id/evaluate`
pub(super) async fn evaluate<C: Cluster>(mut call: Call<C>) -> Result<Json<JobRegistered>, ApiError> {
    let body: JobEvaluateRequest = call.take_optional().await?.unwrap_or_default();
    let key = job_key(&call);
    let eval = call.backend.eval_id();
    let force_reschedule = body.eval_options.force_reschedule;
    let request = EvaluateJob { key: key.clone(), force_reschedule, eval };
    let state = call.backend.snapshot();
    let command = request::evaluate_job(&state, call.backend.now(), &request).map_err(refused)?;
    let write = commit(&call, command, &key, eval).await?;
    Ok(Json::new(&JobRegistered::from(write))?.with_meta(Meta::write(write.index)))
}

pub(super) async fn commit<C: Cluster>(
    call: &Call<C>,
    command: Command,
    key: &JobKey,
    eval: EvalId,
) -> Result<JobWrite, ApiError> {
    commit_for(call, call.origin(), command, key, eval).await
}

pub(super) async fn commit_for<C: Cluster>(
    call: &Call<C>,
    origin: Origin,
    command: Command,
    key: &JobKey,
    eval: EvalId,
) -> Result<JobWrite, ApiError> {
    let applied = call.backend.propose(Some(origin), command).await?;
    applied.reply.as_ref().map_err(not_applied)?;
    let state = call.backend.snapshot();
    Ok(JobWrite::new(applied.index, state.job(key).map(AsRef::as_ref), state.eval(eval).map(|_| eval)))
}

/// Reads a body that holds a job.
pub(super) async fn take_job<C: Cluster, T: DeserializeOwned>(call: &mut Call<C>) -> Result<T, ApiError> {
    call.take().await.map_err(|error| {
        if error.status() == StatusCode::PAYLOAD_TOO_LARGE { too_large(None) } else { error }
    })
}

fn too_large(bytes: Option<usize>) -> ApiError {
    let taken = bytes.map_or_else(String::new, |bytes| format!(": it takes {bytes} bytes"));
    let most = MAX_JOB_BYTES >> 20;
    ApiError::bad_request(format!(
        "the job is too large{taken}; at most {MAX_JOB_BYTES} ({most} MiB) are allowed"
    ))
}

/// Decodes the job of a request, whatever it lacks.
pub(super) fn any_draft(job: Option<&Sent<Job>>) -> Result<JobDraft, ApiError> {
    let job = job.ok_or_else(|| ApiError::bad_request("Job must be specified"))?;
    crate::job_growth::check_free_form(&job.json)?;
    JobDraft::from_json(&job.json).map_err(|error| ApiError::bad_request(error.to_string()))
}

/// Decodes the job of a request, which must have an ID.
pub(crate) fn draft_with_id(job: Option<&Sent<Job>>) -> Result<JobDraft, ApiError> {
    let draft = any_draft(job)?;
    if draft.id.as_deref().unwrap_or("").is_empty() {
        return Err(ApiError::bad_request("Job ID hasn't been provided"));
    }
    Ok(draft)
}

/// Describes the caller to admission control.
pub(super) fn submitter<C: Cluster>(call: &Call<C>) -> Submitter<'_> {
    let (permit, accessor) = match call.authorized.access() {
        Some(access) => (Cow::Borrowed(&access.permit), access.accessor.as_str()),
        None if call.authorized.is_management() => (Cow::Owned(Permit::management()), ""),
        None => (Cow::Owned(Permit::default()), ""),
    };
    Submitter { permit, accessor, region: call.backend.region(), limits: call.backend.job_limits() }
}

/// Fills in the defaults of this server and of the namespace; returns the canonical job.
pub(super) fn with_defaults<C: Cluster>(call: &Call<C>, mut draft: JobDraft) -> Result<Job, ApiError> {
    if call.query.namespace_given || draft.namespace.as_deref().unwrap_or("").is_empty() {
        draft.namespace = Some(call.query.namespace.clone());
    }
    let limits = call.backend.job_limits();
    let state = call.backend.snapshot();
    if let Some(namespace) = draft.namespace.as_deref().and_then(|name| state.namespace(name)) {
        request::apply_namespace_defaults(&mut draft, namespace, limits.default_priority);
    }
    draft.priority = draft.priority.filter(|priority| *priority != 0).or(Some(limits.default_priority));
    crate::job_growth::check_defaults(&draft)?;
    let mut job = draft.into_job(call.backend.region());
    job.integrate(&limits.integrations);
    let bytes = codec::size_of(&job);
    if bytes > MAX_JOB_BYTES {
        return Err(too_large(Some(bytes)));
    }
    Ok(job)
}

/// `1 warning:` and what follows; empty without any.
pub(super) fn join_warnings(warnings: &[String]) -> String {
    match warnings {
        [] => String::new(),
        [one] => format!("1 warning:\n\n* {one}"),
        many => format!("{} warnings:\n\n* {}", many.len(), many.join("\n* ")),
    }
}

/// The text that a job was written as, unless it is longer than `most` bytes.
fn submission(
    sent: Option<&Sent<JobSubmission>>,
    job: &Job,
    most: usize,
) -> Result<(Option<JobSubmission>, Vec<String>), ApiError> {
    let Some(sent) = sent else {
        return Ok((None, Vec::new()));
    };
    let draft = JobSubmissionDraft::from_json(&sent.json)
        .map_err(|error| ApiError::bad_request(error.to_string()))?;
    let mut submission = draft.resolve();
    if submission.source.len() > most {
        let warning = format!(
            "job source size of {} bytes exceeds maximum of {most} bytes and will be discarded",
            submission.source.len()
        );
        return Ok((None, vec![warning]));
    }
    submission.namespace.clone_from(&job.namespace);
    submission.job_id.clone_from(&job.id);
    Ok((Some(submission), Vec::new()))
}

/// Leaves the text out of a registration that needs a higher feature level with it than servers know: those of the first
/// release keep no entry that is as large as that.
pub(super) fn fit<C: Cluster>(call: &Call<C>, command: Command) -> (Command, Vec<String>) {
    /// Texts that are never worth a look, in bytes.
    const SHORT: usize = 64 << 10;
    fn submission(command: &mut Command) -> Option<&mut Option<JobSubmission>> {
        match command {
            Command::RegisterJob(registration)
            | Command::ScaleJob { registration: Some(registration), .. } => {
                Some(&mut registration.submission)
            }
            _ => None,
        }
    }

    let mut entry = Entry { now: call.backend.now(), command, origin: Some(Box::new(call.origin())) };
    let length =
        submission(&mut entry.command).and_then(|text| text.as_ref()).map_or(0, |text| text.source.len());
    let known = call.backend.feature_level();
    if length <= SHORT || codec::encode(&entry).is_ok_and(|bytes| codec::level_of(&bytes) <= known) {
        return (entry.command, Vec::new());
    }
    let mut command = entry.command;
    submission(&mut command).and_then(Option::take);
    let warning = format!(
        "job source size of {length} bytes is too much beside the job for the oldest server and will be discarded"
    );
    (command, vec![warning])
}

/// The priority that an evaluation is to have, within the range of jobs. Evaluations are equal from 255 on.
fn eval_priority<C: Cluster>(call: &Call<C>, priority: Option<i64>) -> Result<Option<u8>, ApiError> {
    let Some(priority) = priority.filter(|priority| *priority != 0) else { return Ok(None) };
    let most = call.backend.job_limits().max_priority;
    if !(1..=most).contains(&priority) {
        let text = format!("Eval priority must be between 1 and {most} inclusively");
        return Err(ApiError::bad_request(text));
    }
    Ok(Some(u8::try_from(priority).unwrap_or(u8::MAX)))
}

pub(super) fn boolean<C: Cluster>(call: &Call<C>, name: &str) -> Result<bool, ApiError> {
    let Some(text) = call.query.raw.get(name) else { return Ok(false) };
    parse_bool(text).map_err(|error| {
        ApiError::internal(format!("Failed to parse value of {name:?} ({text}) as a bool: {error}"))
            .with_kind(ErrorKind::Invalid)
    })
}
