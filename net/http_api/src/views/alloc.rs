//! A whole allocation.

use std::borrow::Cow;
use std::sync::LazyLock;

use model::{Alloc, AllocTransition, ClientStatus, Job, NetworkStatus, TaskStates, Timestamp};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value};

use super::alloc_parts::{
    AllocDeploymentStatus, DesiredTransition, RescheduleHistory, client_description, desired_description,
    preempted,
};
use super::alloc_resources::AllocatedResources;
use super::legacy_resources::{SharedResources, TaskResources, TotalResources};
use super::metric::Metric;
use super::task_state::TaskStatesView;
use super::{Doc, Id, Lazy, Text, is_default, non_empty};
use crate::filter::{EvaluateError, Filter};

/// One instance of a task group on a node.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Allocation<'a> {
    #[serde(rename = "ID")]
    id: Id,
    namespace: &'a str,
    #[serde(rename = "EvalID")]
    pub(crate) eval_id: Id,
    name: String,
    #[serde(rename = "NodeID")]
    node_id: Id,
    node_name: &'a str,
    #[serde(rename = "JobID")]
    job_id: &'a str,
    task_group: &'a str,
    resources: Lazy<'a, Alloc, TotalResources>,
    shared_resources: Lazy<'a, Alloc, SharedResources>,
    task_resources: Lazy<'a, Alloc, TaskResources<'a>>,
    allocated_resources: Lazy<'a, Alloc, AllocatedResources<'a>>,
    metrics: Lazy<'a, Alloc, Metric<'a>>,
    desired_status: &'a str,
    client_status: &'a str,
    task_states: Lazy<'a, TaskStates, TaskStatesView<'a>>,
    create_index: u64,
    modify_index: u64,
    alloc_modify_index: u64,
    create_time: i64,
    modify_time: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    job: Option<Doc<'a, Job>>,
    #[serde(skip_serializing_if = "is_default")]
    desired_description: String,
    #[serde(skip_serializing_if = "is_default")]
    client_description: Cow<'a, str>,
    #[serde(rename = "DeploymentID", skip_serializing_if = "is_default")]
    deployment_id: Id,
    #[serde(skip_serializing_if = "Option::is_none")]
    deployment_status: Option<AllocDeploymentStatus>,
    #[serde(skip_serializing_if = "is_default")]
    previous_allocation: Id,
    #[serde(skip_serializing_if = "is_default")]
    next_allocation: Id,
    #[serde(rename = "FollowupEvalID", skip_serializing_if = "is_default")]
    followup_eval_id: Id,
    #[serde(skip_serializing_if = "Option::is_none")]
    desired_transition: Option<DesiredTransition>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reschedule_tracker: Option<RescheduleHistory>,
    #[serde(skip_serializing_if = "Option::is_none")]
    preempted_allocations: Option<Vec<Id>>,
    #[serde(skip_serializing_if = "is_default")]
    preempted_by_allocation: Id,
    #[serde(skip_serializing_if = "Option::is_none")]
    alloc_states: Option<Vec<AllocStateChange>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    network_status: Option<AllocNetworkStatus<'a>>,
    #[serde(rename = "SigningKeyID", skip_serializing_if = "is_default")]
    pub(crate) signing_key_id: Id,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct AllocStateChange {
    field: &'static str,
    time: Text<Timestamp>,
    value: &'static str,
}

#[derive(Default, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct AllocNetworkStatus<'a> {
    address: &'a str,
    #[serde(rename = "AddressIPv6")]
    address_v6: &'a str,
    #[serde(rename = "DNS")]
    dns: (),
    interface_name: &'a str,
}

impl<'a> From<&'a Alloc> for Allocation<'a> {
    fn from(alloc: &'a Alloc) -> Self {
        let rare = alloc.rare.as_deref();
        let state_changes = rare.into_iter().flat_map(|rare| &rare.states).map(|change| AllocStateChange {
            field: "ClientStatus",
            time: Text(change.time),
            value: change.status.as_str(),
        });
        // A client that has an allocation says where it is reached, also when that is the host itself.
        let has_client = alloc.client != ClientStatus::Pending || !alloc.tasks.is_empty();
        let network = rare.and_then(|rare| rare.network.as_ref()).map(AllocNetworkStatus::from);

        Self {
            id: Id(alloc.id.0),
            namespace: &alloc.job.namespace,
            eval_id: Id(alloc.eval.0),
            name: alloc.name(),
            node_id: Id(alloc.node.0),
            node_name: &alloc.node_name,
            job_id: &alloc.job.id,
            task_group: &alloc.group,
            resources: Lazy::new(alloc),
            shared_resources: Lazy::new(alloc),
            task_resources: Lazy::new(alloc),
            allocated_resources: Lazy::new(alloc),
            metrics: Lazy::new(alloc),
            desired_status: alloc.desired.as_str(),
            client_status: alloc.client.as_str(),
            task_states: Lazy::new(&alloc.tasks),
            create_index: alloc.create_index,
            modify_index: alloc.modify_index,
            alloc_modify_index: alloc.alloc_modify_index,
            create_time: alloc.create_time.0,
            modify_time: alloc.modify_time.0,
            job: Some(Doc::Borrowed(&alloc.job)),
            desired_description: desired_description(alloc),
            client_description: client_description(alloc),
            deployment_id: Id(alloc.deployment.0),
            deployment_status: alloc.health.map(Into::into),
            previous_allocation: Id(alloc.previous.0),
            next_allocation: Id(alloc.next.0),
            followup_eval_id: Id(alloc.followup_eval.0),
            desired_transition: (alloc.transition() != AllocTransition::default())
                .then(|| alloc.transition().into()),
            reschedule_tracker: alloc.reschedule().map(Into::into),
            preempted_allocations: preempted(alloc),
            preempted_by_allocation: Id(rare.map_or(0, |rare| rare.preempted_by.0)),
            alloc_states: non_empty(state_changes),
            network_status: has_client.then(|| network.unwrap_or_default()),
            signing_key_id: Id::default(),
        }
    }
}

impl Allocation<'_> {
    /// Leaves the job out, as events do.
    pub(crate) fn without_job(self) -> Self {
        Self { job: None, ..self }
    }

    /// Applies a filter, which also sees the fields that are omitted while empty.
    pub(crate) fn matches(&self, filter: &Filter) -> Result<bool, EvaluateError> {
        static OMITTED: LazyLock<Map<String, Value>> =
            LazyLock::new(|| serde_json::from_str(api::view::ALLOC_FIELDS).expect("the constant is JSON"));
        filter.matches_with(self, &OMITTED)
    }
}

impl<'a> From<&'a NetworkStatus> for AllocNetworkStatus<'a> {
    fn from(network: &'a NetworkStatus) -> Self {
        Self {
            address: &network.address,
            address_v6: &network.address_v6,
            dns: (),
            interface_name: &network.interface,
        }
    }
}
