//! Rights of a token, as a server describes them to an agent that has no state.

use acl::{Rules, Workload};
use control::identity::is_of;
use model::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use state::State;

use super::{ANONYMOUS, policy_names};
use crate::authorize::Access;

/// Everything that a token may do.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct TokenRights {
    #[serde(rename = "AccessorID")]
    accessor_id: String,
    expiration_time: Option<String>,
    management: bool,
    /// The rules of each of its policies.
    rules: Vec<String>,
    workload: Option<TokenWorkload>,
}

/// The task whose identity a token is.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct TokenWorkload {
    namespace: String,
    #[serde(rename = "JobID")]
    job: String,
    group: String,
    task: String,
}

/// Describes a token's rights by the texts of the policies that it follows from.
pub(crate) fn describe(access: &Access, state: &State) -> TokenRights {
    let workload = access.permit.workload();
    let names = match (state.acl_token(&access.accessor), workload) {
        (Some(token), _) => policy_names(state, token),
        (None, None) => vec![ANONYMOUS.to_owned()],
        (None, Some(workload)) => {
            let theirs = state.acl_policies().filter(|stored| {
                stored.policy.job_acl.as_ref().is_some_and(|wanted| is_of(workload, wanted))
            });
            theirs.map(|stored| stored.policy.name.clone()).collect()
        }
    };
    let policies = names.iter().filter_map(|name| state.acl_policy(name));
    TokenRights {
        accessor_id: access.accessor.clone(),
        expiration_time: access.ends.map(|ends| ends.to_string()),
        management: access.permit.is_management(),
        rules: policies.map(|stored| stored.policy.rules.clone()).collect(),
        workload: workload.cloned().map(|Workload { namespace, job, group, task }| TokenWorkload {
            namespace,
            job,
            group,
            task,
        }),
    }
}

/// Reads what a server described; none when it cannot be understood, which must not pass for less or more.
#[must_use]
pub fn from_description(description: &Value) -> Option<Access> {
    let rights = TokenRights::deserialize(description).ok()?;
    let ends = match &rights.expiration_time {
        None => None,
        Some(time) => Some(Timestamp::parse(time)?),
    };
    let rules: Vec<Rules> =
        rights.rules.iter().map(|rules| Rules::parse(rules).ok()).collect::<Option<_>>()?;

    let mut permit = if rights.management { acl::Permit::management() } else { acl::Permit::of(&rules) };
    if let Some(TokenWorkload { namespace, job, group, task }) = rights.workload {
        permit = permit.for_workload(Workload { namespace, job, group, task });
    }
    Some(Access { permit, accessor: rights.accessor_id, ends })
}
