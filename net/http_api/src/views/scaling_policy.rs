//! Scaling policies apart from their jobs.

use model::Scaling;
use model::document::GoMap;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

/// A scaling policy in a list.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct ScalingPolicyStub<'a> {
    create_index: u64,
    enabled: bool,
    #[serde(rename = "ID")]
    id: &'a str,
    modify_index: u64,
    /// The namespace, job, group and task to scale.
    target: &'a GoMap,
    /// `horizontal`, `vertical_cpu` or `vertical_mem`.
    #[serde(rename = "Type")]
    kind: &'a str,
}

/// The limits within which an autoscaler may scale a group or task.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct ScalingPolicy<'a> {
    #[serde(flatten)]
    stub: ScalingPolicyStub<'a>,
    max: i64,
    min: i64,
    /// Settings that only the autoscaler understands.
    policy: Option<&'a Value>,
}

impl<'a> From<&'a Scaling> for ScalingPolicyStub<'a> {
    fn from(policy: &'a Scaling) -> Self {
        Self {
            create_index: policy.create_index,
            enabled: policy.enabled,
            id: &policy.id,
            modify_index: policy.modify_index,
            target: &policy.target,
            kind: &policy.scaling_type,
        }
    }
}

impl<'a> From<&'a Scaling> for ScalingPolicy<'a> {
    fn from(policy: &'a Scaling) -> Self {
        Self {
            stub: policy.into(),
            max: policy.max,
            min: policy.min,
            policy: policy.policy.as_ref().map(|rules| &rules.0),
        }
    }
}
