//! Policies and roles.

use acl::Rules;
use model::{AclPolicy, AclRole};
use state::State;

use super::{AclError, MAX_TEXT, Problems, is_name};

/// Checks a policy; its rules must be readable, and able to match.
///
/// # Errors
/// [`AclError`] lists everything that is wrong.
pub fn admit_policy(policy: &AclPolicy) -> Result<(), AclError> {
    let mut problems = Problems::default();
    problems.add_if(!is_name(&policy.name), || format!("invalid name '{}'", policy.name));
    match Rules::parse(&policy.rules) {
        Ok(rules) => rules.misnamed().for_each(|problem| problems.add_if(true, || problem)),
        Err(error) => problems.add_if(true, || format!("failed to parse rules: {error}")),
    }
    problems.add_if(policy.description.len() > MAX_TEXT, || format!("description longer than {MAX_TEXT}"));
    if let Some(job) = &policy.job_acl {
        problems.add_if(job.job.is_empty() && !job.group.is_empty(), || {
            "invalid job ACL: job ID must be set if group is set".to_owned()
        });
        problems.add_if(job.group.is_empty() && !job.task.is_empty(), || {
            "invalid job ACL: group must be set if task is set".to_owned()
        });
        problems.add_if(job.namespace.is_empty(), || "invalid job ACL: namespace must be set".to_owned());
    }
    problems.finish("policy")
}

/// Checks a role and gives it the id that it has, or a new one.
///
/// # Errors
/// [`AclError`]: a policy does not exist, the name belongs to another role, or a field is wrong.
pub fn admit_role(state: &State, mut role: AclRole, new_id: String) -> Result<AclRole, AclError> {
    let mut problems = Problems::default();
    problems.add_if(!is_name(&role.name), || format!("invalid name '{}'", role.name));
    problems.add_if(role.description.len() > MAX_TEXT, || format!("description longer than {MAX_TEXT}"));
    problems.add_if(role.policies.is_empty(), || "at least one policy should be specified".to_owned());
    problems.finish("role")?;
    if role.id.is_empty() {
        role.id = new_id;
    } else if state.acl_role(&role.id).is_none() {
        return Err(AclError(format!("cannot find role {}", role.id)));
    }
    if let Some(other) = state.acl_role_named(&role.name).filter(|other| other.id != role.id) {
        return Err(AclError(format!("role with name {} already exists", other.name)));
    }
    let mut policies = Vec::new();
    for link in std::mem::take(&mut role.policies) {
        if state.acl_policy(&link.name).is_none() {
            return Err(AclError(format!("cannot find policy {}", link.name)));
        }
        if !policies.contains(&link) {
            policies.push(link);
        }
    }
    Ok(AclRole { policies, ..role })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_that_can_match_nothing_is_refused_but_still_read_where_it_is_stored() {
        let admit = |rules: &str| {
            admit_policy(&AclPolicy { name: "p".into(), rules: rules.into(), ..AclPolicy::default() })
        };
        let of_path = |path| {
            format!(r#"namespace "dev-*" {{ variables {{ path "{path}" {{ capabilities = ["deny"] }} }} }}"#)
        };
        admit(&of_path("sec/*")).unwrap();

        for (rules, named) in [
            (&*of_path("/sec/*"), "/sec/*"),
            (&*of_path("db/*,sec/*"), "db/*,sec/*"),
            (r#"namespace "dev,prod" { policy = "deny" }"#, "dev,prod"),
            (r#"node_pool "a b" { policy = "deny" }"#, "a b"),
        ] {
            assert!(admit(rules).unwrap_err().to_string().contains(named), "{rules}");
            Rules::parse(rules).unwrap();
        }
    }
}
