//! The API's JSON of the hot records, made when somebody asks. One noun a file.
//!
//! Documents (jobs, namespaces, node pools) write themselves; these are views of what the state keeps compact.

pub(crate) mod acl;
mod alloc;
mod alloc_parts;
mod alloc_resources;
mod alloc_stub;
mod annotations;
mod cluster;
mod csi;
mod csi_instance;
mod csi_plugin;
mod csi_storage;
mod deployment;
mod devices;
mod document;
mod eval;
mod explain;
mod explain_change;
mod explain_metric;
mod field;
mod job;
mod job_overview;
mod job_scale;
mod job_write;
mod legacy_resources;
mod metric;
mod node;
mod node_change;
mod node_csi;
mod node_hardware;
mod node_parts;
mod node_resources;
mod placing;
mod quota;
mod read_meta;
mod root_key;
mod scaling_policy;
mod service;
mod task_event;
mod task_state;
mod untyped;
mod usage;
mod variable;
mod volume;
mod what_if;
mod whole;

pub(crate) use alloc::Allocation;
pub(crate) use alloc_stub::{AllocationStatus, AllocationStub, StubParts};
pub(crate) use annotations::Annotations;
pub(crate) use cluster::{HashedNamespace, HashedNodePool, hash};
pub use cluster::{namespace, node_pool};
pub(crate) use csi::{CsiVolumeStatus, CsiVolumeStub, CsiVolumesStored, csi_document, redacted_csi_volume};
pub(crate) use csi_plugin::{CsiPluginHealth, CsiPluginStatus, CsiPluginStub, csi_plugin_ids, csi_plugins};
pub(crate) use csi_storage::{CsiExternalVolumePage, CsiSnapshotPage, CsiSnapshotStatus, CsiSnapshotsTaken};
pub(crate) use deployment::DeploymentDetails;
pub(crate) use devices::node_devices;
pub(crate) use document::{Doc, Sent};
pub(crate) use eval::Evaluation;
pub use explain::{MaySee, Shown, group_explained};
pub(crate) use field::{Id, Lazy, Text, Time, is_default, non_empty};
pub use job::job_status;
pub(crate) use job::{JobCounts, JobListEntry, describe_dependency, job_document};
pub(crate) use job_overview::{JobAction, JobOverview};
pub(crate) use job_scale::JobScaleStatus;
pub(crate) use job_write::{JobDeregistered, JobRegistered, JobWrite};
pub(crate) use metric::Metric;
pub(crate) use node::{NodeDetails, NodeListEntry, NodeListParts};
pub(crate) use node_change::{NodeChanged, NodeEvals, NodeEvaluated};
pub(crate) use placing::Placing;
pub(crate) use quota::QuotaUsage;
pub(crate) use read_meta::ReadMeta;
pub(crate) use root_key::{JsonWebKeySet, OidcDiscovery, root_key_view};
pub(crate) use scaling_policy::{ScalingPolicy, ScalingPolicyStub};
pub(crate) use service::{CheckedService, RegisteredService, service};
pub use task_event::event_words;
pub(crate) use untyped::{deployment, eval, node, unmet_dependency};
pub(crate) use usage::{TasksUsage, UsageSeriesView, task_usages, used_view};
pub use variable::{LockIds, no_variable, root_key, variable_metadata};
pub(crate) use variable::{VariableDetails, VariableMetadata};
pub(crate) use volume::{HostVolumeStatus, HostVolumeStored, VolumeRemoved, VolumeStub};
pub use what_if::{MAX_MOVES, what_if};
pub use whole::whole;

use std::collections::BTreeMap;

use model::{Name, Timestamp};
use serde_json::{Map, Value};

/// A time as the API writes it: RFC 3339, null for never.
pub(crate) fn time(at: Timestamp) -> Value {
    if at.is_never() { Value::Null } else { Value::String(at.to_string()) }
}

/// A map of strings, empty or not.
fn strings(map: &BTreeMap<Name, Name>) -> Value {
    map.iter().map(|(key, value)| (key.to_string(), Value::from(&**value))).collect::<Map<_, _>>().into()
}

/// A list; null when it is empty.
pub(crate) fn list(values: Vec<Value>) -> Value {
    if values.is_empty() { Value::Null } else { Value::Array(values) }
}

/// Adds `key` unless its value says nothing: null, empty text, zero, false.
fn put_unless_empty(object: &mut Map<String, Value>, key: &str, value: Value) {
    let empty = match &value {
        Value::Null => true,
        Value::Bool(flag) => !flag,
        Value::Number(number) => number.as_f64() == Some(0.0),
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Object(entries) => entries.is_empty(),
    };
    if !empty {
        object.insert(key.to_owned(), value);
    }
}
