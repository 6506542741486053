//! Policies and roles.

use acl::Rules;
use model::{AclPolicy, AclRole};
use state::State;

use super::{AclError, MAX_TEXT, Problems, is_name};

/// Checks a policy; its rules must be readable.
///
/// # Errors
/// [`AclError`] lists everything that is wrong.
pub fn admit_policy(policy: &AclPolicy) -> Result<(), AclError> {
    let mut problems = Problems::default();
    problems.add_if(!is_name(&policy.name), || format!("invalid name '{}'", policy.name));
    if let Err(error) = Rules::parse(&policy.rules) {
        problems.add_if(true, || format!("failed to parse rules: {error}"));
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
