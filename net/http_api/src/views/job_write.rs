//! The answers to writes of a job.

use model::{EvalId, Job};
use schemars::JsonSchema;
use serde::Serialize;

use super::Id;

/// A committed write of a job.
#[derive(Clone, Copy, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct JobWrite {
    eval_create_index: u64,
    /// Empty if no evaluation was needed.
    #[serde(rename = "EvalID")]
    eval_id: Id,
    pub(crate) index: u64,
    job_modify_index: u64,
    pub(crate) known_leader: bool,
    last_contact: u64,
    next_token: &'static str,
}

/// The answer to registering, evaluating, scaling or reverting a job.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct JobRegistered {
    #[serde(flatten)]
    pub(crate) write: JobWrite,
    pub(crate) warnings: String,
}

/// The answer to stopping a job.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct JobDeregistered {
    #[serde(flatten)]
    write: JobWrite,
    #[serde(rename = "VolumeEvalID")]
    volume_eval_id: &'static str,
    volume_eval_index: u64,
}

impl JobWrite {
    pub(crate) fn new(index: u64, job: Option<&Job>, eval: Option<EvalId>) -> Self {
        Self {
            eval_create_index: eval.map_or(0, |_| index),
            eval_id: Id(eval.map_or(0, |eval| eval.0)),
            index,
            job_modify_index: job.map_or(index, |job| job.job_modify_index),
            known_leader: false,
            last_contact: 0,
            next_token: "",
        }
    }
}

impl From<JobWrite> for JobRegistered {
    fn from(write: JobWrite) -> Self {
        Self { write, warnings: String::new() }
    }
}

impl From<JobWrite> for JobDeregistered {
    fn from(write: JobWrite) -> Self {
        Self {
            write: JobWrite { job_modify_index: write.index, ..write },
            volume_eval_id: "",
            volume_eval_index: 0,
        }
    }
}
