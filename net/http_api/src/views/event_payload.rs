//! The record that an event is about.

use std::collections::BTreeMap;

use model::{AclBindingRule, AclPolicy, AclRole, CsiVolume, Deployment, DynamicVolume, Eval, Job, NodePool};
use schemars::JsonSchema;
use serde::Serialize;

use super::acl::{AclAuthMethodDetails, AclTokenDetails};
use super::{
    Allocation, DeploymentDetails, Doc, Evaluation, Lazy, NodeDetails, RegisteredService, VariableMetadata,
    is_default,
};

/// The record of an event, in the field of its topic.
#[derive(Default, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(super) struct EventPayload<'a> {
    #[serde(skip_serializing_if = "is_default")]
    pub(super) deleted: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) job: Option<Last<Doc<'a, Job>>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) evaluation: Option<Lazy<'a, Eval, Evaluation<'a>>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) allocation: Option<Allocation<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) deployment: Option<Lazy<'a, Deployment, DeploymentDetails<'a>>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) service: Option<RegisteredService<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) node: Option<Last<NodeDetails<'a>>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) node_pool: Option<Last<Doc<'a, NodePool>>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) variable: Option<VariableMetadata<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) volume: Option<Last<EventVolume<'a>>>,
    #[serde(rename = "ACLPolicy", skip_serializing_if = "Option::is_none")]
    pub(super) policy: Option<Last<Doc<'a, AclPolicy>>>,
    #[serde(rename = "ACLRole", skip_serializing_if = "Option::is_none")]
    pub(super) role: Option<Last<Doc<'a, AclRole>>>,
    #[serde(rename = "ACLToken", skip_serializing_if = "Option::is_none")]
    pub(super) token: Option<Last<AclTokenDetails<'a>>>,
    #[serde(rename = "ACLAuthMethod", skip_serializing_if = "Option::is_none")]
    pub(super) acl_auth_method: Option<Last<AclAuthMethodDetails<'a>>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) auth_method: Option<Last<AclAuthMethodDetails<'a>>>,
    #[serde(rename = "ACLBindingRule", skip_serializing_if = "Option::is_none")]
    pub(super) binding_rule: Option<Last<Doc<'a, AclBindingRule>>>,
}

/// A record as it last was, or only its key if the entry has no record of it.
#[derive(Serialize, JsonSchema)]
#[serde(untagged)]
#[schemars(inline)]
pub(super) enum Last<T> {
    Known(Box<T>),
    Key(BTreeMap<&'static str, String>),
}

#[derive(Serialize, JsonSchema)]
#[serde(untagged)]
pub(super) enum EventVolume<'a> {
    Host(Doc<'a, DynamicVolume>),
    Csi(Doc<'a, CsiVolume>),
}

/// Fills a field of the payload with a record, or else with the fields of its key.
pub(super) fn last<T>(record: Option<T>, key: &[(&'static str, &str)]) -> Option<Last<T>> {
    let only_key = || Last::Key(key.iter().map(|(name, value)| (*name, (*value).to_owned())).collect());
    Some(record.map(Box::new).map_or_else(only_key, Last::Known))
}
