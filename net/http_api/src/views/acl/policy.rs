//! ACL policies.

use model::{AclPolicy, JobAcl};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;
use state::tables::StoredPolicy;

use crate::views::Doc;

/// A policy with its rules, both as written and as JSON.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct AclPolicyDetails<'a> {
    #[serde(flatten)]
    policy: Doc<'a, AclPolicy>,
    #[serde(rename = "RulesJSON")]
    rules_json: Value,
}

/// A policy in a list.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct AclPolicyStub<'a> {
    create_index: u64,
    description: &'a str,
    hash: &'a str,
    #[serde(rename = "JobACL")]
    job_acl: Option<Doc<'a, JobAcl>>,
    modify_index: u64,
    name: &'a str,
}

impl<'a> AclPolicyDetails<'a> {
    pub(crate) fn new(stored: &'a StoredPolicy) -> Self {
        Self { policy: Doc::Borrowed(&stored.policy), rules_json: stored.rules.to_json(&stored.policy.rules) }
    }
}

impl<'a> AclPolicyStub<'a> {
    pub(crate) fn new(policy: &'a AclPolicy) -> Self {
        Self {
            create_index: policy.create_index,
            description: &policy.description,
            hash: &policy.hash,
            job_acl: policy.job_acl.as_ref().map(Doc::Borrowed),
            modify_index: policy.modify_index,
            name: &policy.name,
        }
    }
}
