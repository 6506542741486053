//! `/v1/job/*id/versions`: the versions of a job, and what each changed.
//!
//! Limits: a diff can take hundreds of times the memory of its jobs, so diffs take turns and are encoded one by one.

use std::sync::Arc;

use model::Job;
use model::diff::job_diff;
use schemars::JsonSchema;
use serde::{Serialize, Serializer};
use state::{Snapshot, Table};

use super::reading::job_key;
use crate::cluster::Cluster;
use crate::query::{Parameters, parse_uint};
use crate::read::{self, at_index};
use crate::views::{Doc, ReadMeta};
use crate::{ApiError, Call, ErrorKind, Json, Read, blocking};

/// The versions of a job, newest first, and their diffs if requested.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(super) struct JobVersions {
    #[schemars(with = "Option<Vec<api::view::JobDiff>>")]
    diffs: Option<Vec<LazyDiff>>,
    #[serde(serialize_with = "serialize_jobs")]
    #[schemars(with = "Vec<Doc<'static, Job>>")]
    versions: Vec<Arc<Job>>,
    #[serde(flatten)]
    meta: ReadMeta,
}

/// A diff that exists only while it is being serialized.
struct LazyDiff {
    old: Arc<Job>,
    new: Arc<Job>,
}

impl Serialize for LazyDiff {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        job_diff(Some(&self.old), Some(&self.new), None).serialize(serializer)
    }
}

fn serialize_jobs<S: Serializer>(jobs: &[Arc<Job>], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(jobs.iter().map(|job| Doc::Borrowed(&**job)))
}

/// `/v1/job/*id/versions`, newest first; with `diffs=true` what each changed.
pub(super) async fn versions<C: Cluster>(call: Call<C>) -> Result<Json<JobVersions>, ApiError> {
    let key = job_key(&call);
    let with_diffs = call.query.raw.boolean("diffs")?.unwrap_or(false);
    let against = Against::of(&call.query.raw)?;

    let find = |state: &Snapshot| {
        let versions: Vec<_> = state.job_versions(&key).rev().cloned().collect();
        if versions.is_empty() {
            let index = state.indexes.of(Table::Jobs);
            return Err(ApiError::not_found("job versions not found").with_meta(call.read_meta(index)));
        }

        let index = versions.iter().map(|job| job.modify_index).max().unwrap_or(0);
        let diffs = with_diffs.then(|| diffs(&versions, against.as_ref())).transpose()?;
        let meta = ReadMeta::new(index, call.backend.contact());
        Ok(Read { index, value: JobVersions { diffs, versions, meta } })
    };

    if !with_diffs {
        let encode = |state: &Snapshot| find(state).and_then(|found| at_index(found.index, &found.value));
        return read::object(&call, &[Table::Jobs], encode).await;
    }

    let Read { index, value } = blocking(&*call.backend, &call.query, &[Table::Jobs], find).await?;
    let reply = call.account.compute_in_turn(move || Json::new(&value)).await?;
    Ok(reply.with_meta(call.read_meta(index)))
}

/// The version that all others are compared with.
enum Against {
    Number(u64),
    Tag(String),
}

impl Against {
    fn of(query: &Parameters) -> Result<Option<Self>, ApiError> {
        if let Some(tag) = query.get("diff_tag").filter(|tag| !tag.is_empty()) {
            return Ok(Some(Self::Tag(tag.to_owned())));
        }
        let Some(text) = query.get("diff_version").filter(|text| !text.is_empty()) else { return Ok(None) };
        parse_uint(text).map(|version| Some(Self::Number(version))).map_err(|error| {
            ApiError::internal(format!(
                "Failed to parse value of \"diff_version\" ({text}) as a uint64: {error}"
            ))
            .with_kind(ErrorKind::Invalid)
        })
    }
}

/// Returns the diff of each version against the previous one, newest first, or against one given version.
fn diffs(versions: &[Arc<Job>], against: Option<&Against>) -> Result<Vec<LazyDiff>, ApiError> {
    let diff = |old, new| LazyDiff { old: Arc::clone(old), new: Arc::clone(new) };
    let missing = |text: String| ApiError::internal(text).with_kind(ErrorKind::NotFound);
    let base = match against {
        None => return Ok(versions.windows(2).map(|pair| diff(&pair[1], &pair[0])).collect()),
        Some(Against::Number(version)) => {
            let found = versions.iter().find(|job| job.version == *version);
            found.ok_or_else(|| missing(format!("version {version} not found")))?
        }
        Some(Against::Tag(tag)) => {
            let tagged = |job: &Job| job.version_tag.as_ref().is_some_and(|known| known.name == *tag);
            let found = versions.iter().find(|job| tagged(job));
            found.ok_or_else(|| missing(format!("tag {tag:?} not found")))?
        }
    };
    Ok(versions.iter().map(|job| diff(base, job)).collect())
}
