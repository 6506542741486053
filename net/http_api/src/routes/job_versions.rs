//! Versions of one job as things to act on: go back to one, name one, mark one as good.

use api::request::{JobRevertRequest, JobStabilityRequest, JobTagRequest};
use control::request::{self, RevertJob};
use model::{JobKey, Name, VersionTag};
use schemars::JsonSchema;
use serde::Serialize;
use state::{Command, Origin};

use super::errors::{not_applied, refused};
use super::job_writes::{commit_for, submitter};
use super::reading::job_key;
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::route::{Filter, Handler, Method, Reach, handler};
use crate::views::{JobRegistered, ReadMeta};
use crate::{ApiError, Call, Contact, ErrorKind, Json, Meta, Route};

/// Longest name and longest description of a version, in bytes.
const MAX_TAG_TEXT: usize = 1000;
/// Nomad answers some writes with the fields of a read, and leaves these unset.
const NO_CONTACT: Contact = Contact { known_leader: false, last_contact_ms: 0 };

/// The tag of a version after a change; empty once it is removed.
#[derive(Default, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct JobTagged {
    description: String,
    index: u64,
    known_leader: bool,
    last_contact: u64,
    name: String,
    next_token: &'static str,
    tagged_time: i64,
}

/// The endpoints that act on versions.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    const REVERT: &[Capability] = &[Capability::Namespace("submit-job"), Capability::Namespace("revert-job")];
    const STABLE: &[Capability] = &[Capability::Namespace("submit-job"), Capability::Namespace("stable-job")];
    const TAG: &[Capability] =
        &[Capability::Namespace("submit-job"), Capability::Namespace("tag-job-version")];
    let write = |method, path, capability, handler: Handler<C>| Route {
        method,
        path,
        capability,
        scope: Scope::Namespace,
        filter: Filter::None,
        reach: Reach::Leader,
        handler,
    };
    vec![
        write(Method::Write, "/v1/job/*id/revert", REVERT, handler(revert::<C>).takes::<JobRevertRequest>()),
        write(
            Method::Write,
            "/v1/job/*id/stable",
            STABLE,
            handler(stable::<C>).takes::<JobStabilityRequest>(),
        ),
        write(
            Method::Write,
            "/v1/job/*id/versions/:name/tag",
            TAG,
            handler(tag::<C>).takes::<JobTagRequest>(),
        ),
        write(Method::Delete, "/v1/job/*id/versions/:name/tag", TAG, handler(untag::<C>)),
    ]
}

/// `PUT /v1/job/*id/revert`
async fn revert<C: Cluster>(mut call: Call<C>) -> Result<Json<JobRegistered>, ApiError> {
    let body: JobRevertRequest = call.take().await?;
    let key = named_job(&call, &body.job_id)?;
    let version = body
        .job_version
        .ok_or_else(|| ApiError::bad_request("Job version to revert to must be specified"))?;
    let eval = call.backend.eval_id();
    let request =
        RevertJob { key: key.clone(), version, enforce_prior_version: body.enforce_prior_version, eval };
    let state = call.backend.snapshot();
    let command = request::revert_job(&state, call.backend.now(), &submitter(&call), &request);
    let origin = Origin { reverts_to: Some(version), ..call.origin() };
    let write = commit_for(&call, origin, command.map_err(refused)?, &key, eval).await?;
    Ok(Json::new(&JobRegistered::from(write))?.with_meta(Meta::read(write.index, NO_CONTACT)))
}

/// `PUT /v1/job/*id/stable`
async fn stable<C: Cluster>(mut call: Call<C>) -> Result<Json<ReadMeta>, ApiError> {
    let body: JobStabilityRequest = call.take().await?;
    let key = named_job(&call, &body.job_id)?;
    let state = call.backend.snapshot();
    let command = request::set_stability(&state, &submitter(&call), key, body.job_version, body.stable)
        .map_err(refused)?;
    let index = propose(&call, command).await?;
    Ok(Json::new(&ReadMeta::new(index, NO_CONTACT))?.with_meta(call.read_meta(index)))
}

/// `PUT /v1/job/*id/versions/:name/tag`
async fn tag<C: Cluster>(mut call: Call<C>) -> Result<Json<JobTagged>, ApiError> {
    let JobTagRequest { version, latest, description } = call.take().await?;
    let key = job_key(&call);
    let version = call.backend.snapshot().job(&key).filter(|_| latest).map_or(version, |job| job.version);
    let name = call.param("name").to_owned();
    for (what, text) in [("name", &name), ("description", &description)] {
        if text.len() > MAX_TAG_TEXT {
            return Err(ApiError::bad_request(format!(
                "the {what} of a version may have at most {MAX_TAG_TEXT} bytes"
            )));
        }
    }
    let tag = Box::new(VersionTag { name: name.clone(), description, tagged_time: 0 });
    let index = propose(&call, Command::TagJobVersion { key: key.clone(), version, tag }).await?;
    let state = call.backend.snapshot();
    let stored = state.job_version(&key, version).and_then(|job| job.version_tag.clone());
    let stored = stored.ok_or_else(|| {
        ApiError::internal(format!("tag {name:?} was taken away again")).with_kind(ErrorKind::Conflict)
    })?;
    Json::new(&JobTagged {
        description: stored.description,
        index,
        name: stored.name,
        tagged_time: stored.tagged_time,
        ..JobTagged::default()
    })
}

/// `DELETE /v1/job/*id/versions/:name/tag`
async fn untag<C: Cluster>(call: Call<C>) -> Result<Json<JobTagged>, ApiError> {
    let tag = Name::from(call.param("name"));
    let index = propose(&call, Command::UntagJobVersion { key: job_key(&call), tag }).await?;
    Json::new(&JobTagged { index, ..JobTagged::default() })
}

/// The job of the path, which the body must not name differently.
fn named_job<C: Cluster>(call: &Call<C>, named: &str) -> Result<JobKey, ApiError> {
    if named.is_empty() {
        return Err(ApiError::bad_request("JobID must be specified"));
    }
    if named != call.param("id") {
        return Err(ApiError::bad_request("Job ID does not match"));
    }
    Ok(job_key(call))
}

async fn propose<C: Cluster>(call: &Call<C>, command: Command) -> Result<u64, ApiError> {
    let applied = call.propose(command).await?;
    applied.reply.as_ref().map_err(not_applied)?;
    Ok(applied.index)
}
