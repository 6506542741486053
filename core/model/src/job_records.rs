//! Records beside a job: the text that it was submitted as, and the counts of its summary.

use crate::document;
use crate::document::GoMap;

document! {
    /// The text a job version was submitted as.
    JobSubmission / JobSubmissionDraft {
        /// The text.
        source: String = "Source" val show,
        /// `hcl2` or `json`.
        format: String = "Format" val show,
        /// Simple variables by name.
        variable_flags: GoMap = "VariableFlags" val show,
        /// Other variables as text.
        variables: String = "Variables" val show,
        /// Namespace of the job.
        namespace: String = "Namespace" val show,
        /// The job.
        job_id: String = "JobID" val show,
        /// Its version.
        version: u64 = "Version" val show,
        /// Index of the job's specification.
        job_modify_index: u64 = "JobModifyIndex" val show,
    }
}

/// A number of children or allocations of a job by status.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, serde::Serialize, serde::Deserialize)]
#[serde(default)]
pub struct GroupSummary {
    /// Wait to be placed.
    pub queued: u32,
    /// Ended well.
    pub complete: u32,
    /// Ended badly.
    pub failed: u32,
    /// Run.
    pub running: u32,
    /// Placed and not started yet.
    pub starting: u32,
    /// Their node is down.
    pub lost: u32,
    /// Their node is disconnected.
    pub unknown: u32,
}

/// A number of children of a parent job by status.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, serde::Serialize, serde::Deserialize)]
#[serde(default)]
pub struct ChildrenSummary {
    /// Not running yet.
    pub pending: u32,
    /// Running.
    pub running: u32,
    /// Ended.
    pub dead: u32,
}
