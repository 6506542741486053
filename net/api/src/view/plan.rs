//! Views of a planned job.
//!
//! The diffs also give the schema of those in `model`, whose empty lists and maps are written as null.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::{GroupExplainedView, Metric, PlanAnnotations, view};

/// The kind of a difference.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, serde::Serialize, schemars::JsonSchema)]
pub enum DiffKind {
    /// Not at all.
    #[default]
    None,
    /// It is new.
    Added,
    /// It is gone.
    Deleted,
    /// It is another.
    Edited,
}

view! {
    /// The answer to planning a job.
    PlanResponse {
        /// A summary of the plan's changes.
        annotations: Option<PlanAnnotations>,
        /// The differences from the registered job.
        diff: Option<JobDiff>,
        /// Groups that could not be placed, and why.
        #[serde(rename = "FailedTGAllocs")]
        failed_tg_allocs: BTreeMap<String, Metric>,
        /// The explanation for every node, by group, if requested.
        explained: Vec<GroupExplainedView>,
        /// The dependencies that groups would wait for, or fail by.
        dependencies: Vec<super::UnmetDependency>,
        /// Index of the job that was compared.
        job_modify_index: u64,
        /// Next launch of a periodic job, RFC 3339.
        next_periodic_launch: String,
        /// Warnings, one text.
        warnings: String,
    }

    /// The differences in a job.
    JobDiff {
        /// The kind of difference.
        #[serde(rename = "Type")]
        kind: DiffKind,
        /// Id.
        #[serde(rename = "ID")]
        id: String,
        /// Fields.
        #[schemars(with = "Option<Vec<DiffField>>")]
        fields: Vec<DiffField>,
        /// Blocks.
        #[schemars(with = "Option<Vec<DiffObject>>")]
        objects: Vec<DiffObject>,
        /// Groups.
        #[schemars(with = "Option<Vec<GroupDiff>>")]
        task_groups: Vec<GroupDiff>,
    }

    /// The differences in a group.
    GroupDiff {
        /// The kind of difference.
        #[serde(rename = "Type")]
        kind: DiffKind,
        /// Name.
        name: String,
        /// Fields.
        #[schemars(with = "Option<Vec<DiffField>>")]
        fields: Vec<DiffField>,
        /// Blocks.
        #[schemars(with = "Option<Vec<DiffObject>>")]
        objects: Vec<DiffObject>,
        /// Tasks.
        #[schemars(with = "Option<Vec<TaskDiff>>")]
        tasks: Vec<TaskDiff>,
        /// The number of allocations for each kind of update.
        #[schemars(with = "Option<BTreeMap<String, u64>>")]
        updates: BTreeMap<String, u64>,
    }

    /// The differences in a task.
    TaskDiff {
        /// The kind of difference.
        #[serde(rename = "Type")]
        kind: DiffKind,
        /// Name.
        name: String,
        /// Fields.
        #[schemars(with = "Option<Vec<DiffField>>")]
        fields: Vec<DiffField>,
        /// Blocks.
        #[schemars(with = "Option<Vec<DiffObject>>")]
        objects: Vec<DiffObject>,
        /// The consequences of the difference.
        #[schemars(with = "Option<Vec<String>>")]
        annotations: Vec<String>,
    }

    /// The difference in a field.
    DiffField {
        /// The kind of difference.
        #[serde(rename = "Type")]
        kind: DiffKind,
        /// Name.
        name: String,
        /// Value before.
        old: String,
        /// Value after.
        new: String,
        /// The consequences of the difference.
        #[schemars(with = "Option<Vec<String>>")]
        annotations: Vec<String>,
    }

    /// The differences in a block.
    DiffObject {
        /// The kind of difference.
        #[serde(rename = "Type")]
        kind: DiffKind,
        /// Name.
        name: String,
        /// Fields.
        #[schemars(with = "Option<Vec<DiffField>>")]
        fields: Vec<DiffField>,
        /// Blocks inside.
        #[schemars(with = "Option<Vec<DiffObject>>")]
        objects: Vec<DiffObject>,
    }
}
