//! Rights of a token, as a server describes them to an agent that has no state.

use acl::{Rules, Workload};
use control::identity::is_of;
use model::Timestamp;
use serde_json::{Value, json};
use state::State;

use super::{ANONYMOUS, policy_names};
use crate::authorize::Access;

/// Describes a token's rights by the texts of the policies that it follows from.
pub(crate) fn describe(access: &Access, state: &State) -> Value {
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
    let rules: Vec<&str> = policies.map(|stored| stored.policy.rules.as_str()).collect();
    let workload = workload.map(
        |one| json!({ "Namespace": one.namespace, "JobID": one.job, "Group": one.group, "Task": one.task }),
    );
    json!({
        "AccessorID": access.accessor, "ExpirationTime": access.ends.map(|ends| ends.to_string()),
        "Management": access.permit.is_management(), "Rules": rules, "Workload": workload,
    })
}

/// Reads what a server described; none when it cannot be understood, which must not pass for less or more.
#[must_use]
pub fn from_description(description: &Value) -> Option<Access> {
    let text = |value: &Value| value.as_str().map(str::to_owned);
    let ends = match &description["ExpirationTime"] {
        Value::Null => None,
        time => Some(Timestamp::parse(time.as_str()?)?),
    };
    let rules = description["Rules"].as_array()?.iter().map(|rules| Rules::parse(rules.as_str()?).ok());
    let rules: Vec<Rules> = rules.collect::<Option<_>>()?;
    let mut permit = acl::Permit::of(&rules);
    if description["Management"].as_bool()? {
        permit = acl::Permit::management();
    }
    let workload = &description["Workload"];
    if !workload.is_null() {
        permit = permit.for_workload(Workload {
            namespace: text(&workload["Namespace"])?,
            job: text(&workload["JobID"])?,
            group: text(&workload["Group"])?,
            task: text(&workload["Task"])?,
        });
    }
    Some(Access { permit, accessor: text(&description["AccessorID"])?, ends })
}
