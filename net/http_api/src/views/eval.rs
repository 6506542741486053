//! Evaluations.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use model::{AllocMetric, Eval, EvalId, EvalStatus, Name, PlanAnnotations};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value};

use super::node::ComputedClass;
use super::{Annotations, Id, Lazy, Metric, Text, Time, is_default};
use crate::filter::{EvaluateError, Filter};

/// One run of the scheduler for a job. Empty fields are left out.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Evaluation<'a> {
    #[serde(rename = "ID")]
    id: Text<EvalId>,
    #[serde(skip_serializing_if = "is_default")]
    namespace: &'a str,
    #[serde(skip_serializing_if = "is_default")]
    priority: u8,
    #[serde(rename = "Type", skip_serializing_if = "is_default")]
    kind: &'a str,
    #[serde(skip_serializing_if = "is_default")]
    triggered_by: &'a str,
    #[serde(rename = "JobID", skip_serializing_if = "is_default")]
    job_id: &'a str,
    #[serde(skip_serializing_if = "is_default")]
    job_modify_index: u64,
    #[serde(rename = "NodeID", skip_serializing_if = "is_default")]
    node_id: Id,
    #[serde(skip_serializing_if = "is_default")]
    node_modify_index: u64,
    /// The number of nodes that a system job waits for. Nomad does not have it.
    #[serde(skip_serializing_if = "is_default")]
    awaited_nodes: usize,
    #[serde(skip_serializing_if = "is_default")]
    status: &'a str,
    #[serde(skip_serializing_if = "is_default")]
    status_description: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    wait_until: Option<Time>,
    #[serde(skip_serializing_if = "is_default")]
    next_eval: Id,
    #[serde(skip_serializing_if = "is_default")]
    previous_eval: Id,
    #[serde(skip_serializing_if = "is_default")]
    blocked_eval: Id,
    #[serde(rename = "FailedTGAllocs", skip_serializing_if = "BTreeMap::is_empty")]
    failed_tg_allocs: BTreeMap<&'a str, Lazy<'a, AllocMetric, Metric<'a>>>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    class_eligibility: BTreeMap<ComputedClass, bool>,
    #[serde(skip_serializing_if = "is_default")]
    quota_limit_reached: &'a str,
    #[serde(skip_serializing_if = "is_default")]
    escaped_computed_class: bool,
    #[serde(rename = "DeploymentID", skip_serializing_if = "is_default")]
    deployment_id: Id,
    #[serde(skip_serializing_if = "Option::is_none")]
    queued_allocations: Option<&'a BTreeMap<Name, u32>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    plan_annotations: Option<Lazy<'a, PlanAnnotations, Annotations<'a>>>,
    #[serde(skip_serializing_if = "is_default")]
    snapshot_index: u64,
    #[serde(skip_serializing_if = "is_default")]
    create_index: u64,
    #[serde(skip_serializing_if = "is_default")]
    modify_index: u64,
    #[serde(skip_serializing_if = "is_default")]
    create_time: i64,
    #[serde(skip_serializing_if = "is_default")]
    modify_time: i64,
    /// The nodes that a system job waits for. They are too many for lists, which leave them out.
    #[serde(rename = "AwaitedNodeIDs", skip_serializing_if = "Vec::is_empty")]
    awaited_node_ids: Vec<Id>,
    /// The other evaluations of its chain, with `related=true`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    related_evals: Vec<EvaluationStub<'a>>,
}

/// The summary of an evaluation that is shown with a related one.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct EvaluationStub<'a> {
    blocked_eval: Id,
    create_index: u64,
    create_time: i64,
    #[serde(rename = "DeploymentID")]
    deployment_id: Id,
    #[serde(rename = "ID")]
    id: Text<EvalId>,
    #[serde(rename = "JobID")]
    job_id: &'a str,
    modify_index: u64,
    modify_time: i64,
    namespace: &'a str,
    next_eval: Id,
    #[serde(rename = "NodeID")]
    node_id: Id,
    previous_eval: Id,
    priority: u8,
    status: &'a str,
    status_description: &'a str,
    triggered_by: &'a str,
    #[serde(rename = "Type")]
    kind: &'a str,
    wait_until: Time,
}

impl<'a> From<&'a Eval> for Evaluation<'a> {
    fn from(eval: &'a Eval) -> Self {
        // A blocked evaluation only carries the results of the one before it.
        let has_planned = eval.status != EvalStatus::Blocked;
        Self {
            id: Text(eval.id),
            namespace: &eval.job.namespace,
            priority: eval.priority,
            kind: eval.kind.as_str(),
            triggered_by: eval.trigger.as_str(),
            job_id: &eval.job.id,
            job_modify_index: eval.job_modify_index,
            node_id: Id(eval.node.0),
            node_modify_index: eval.node_modify_index,
            awaited_nodes: eval.nodes.len(),
            status: eval.status.as_str(),
            status_description: &eval.status_description,
            wait_until: (!eval.wait_until.is_never()).then_some(Time(eval.wait_until)),
            next_eval: Id(eval.next.0),
            previous_eval: Id(eval.previous.0),
            blocked_eval: Id(eval.blocked.0),
            failed_tg_allocs: eval
                .failed
                .iter()
                .map(|(group, metric)| (&**group, Lazy::new(metric)))
                .collect(),
            class_eligibility: eval
                .class_eligibility
                .iter()
                .map(|(class, eligible)| (ComputedClass(*class), *eligible))
                .collect(),
            quota_limit_reached: &eval.quota,
            escaped_computed_class: eval.escaped,
            deployment_id: if has_planned { Id(eval.deployment.0) } else { Id::default() },
            queued_allocations: (has_planned && !eval.queued.is_empty()).then_some(&eval.queued),
            plan_annotations: eval.annotations.as_ref().filter(|_| has_planned).map(Lazy::new),
            snapshot_index: eval.snapshot_index,
            create_index: eval.create_index,
            modify_index: eval.modify_index,
            create_time: eval.create_time.0,
            modify_time: eval.modify_time.0,
            awaited_node_ids: Vec::new(),
            related_evals: Vec::new(),
        }
    }
}

impl<'a> Evaluation<'a> {
    /// Returns an evaluation with the fields that lists leave out.
    pub(crate) fn detailed(eval: &'a Eval, related: Vec<&'a Eval>) -> Self {
        Self {
            awaited_node_ids: eval.nodes.as_slice().iter().map(|node| Id(node.0)).collect(),
            related_evals: related.into_iter().map(Into::into).collect(),
            ..eval.into()
        }
    }

    /// Applies a filter, which also sees the fields that are omitted while empty.
    pub(crate) fn matches(&self, filter: &Filter) -> Result<bool, EvaluateError> {
        static OMITTED: LazyLock<Map<String, Value>> =
            LazyLock::new(|| serde_json::from_str(api::view::EVAL_FIELDS).expect("the constant is JSON"));
        filter.matches_with(self, &OMITTED)
    }
}

impl<'a> From<&'a Eval> for EvaluationStub<'a> {
    fn from(eval: &'a Eval) -> Self {
        Self {
            blocked_eval: Id(eval.blocked.0),
            create_index: eval.create_index,
            create_time: eval.create_time.0,
            deployment_id: Id(eval.deployment.0),
            id: Text(eval.id),
            job_id: &eval.job.id,
            modify_index: eval.modify_index,
            modify_time: eval.modify_time.0,
            namespace: &eval.job.namespace,
            next_eval: Id(eval.next.0),
            node_id: Id(eval.node.0),
            previous_eval: Id(eval.previous.0),
            priority: eval.priority,
            status: eval.status.as_str(),
            status_description: &eval.status_description,
            triggered_by: eval.trigger.as_str(),
            kind: eval.kind.as_str(),
            wait_until: Time(eval.wait_until),
        }
    }
}
