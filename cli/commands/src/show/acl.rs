//! Policies, roles, tokens, and how people log in.

use api::view::{AclAuthMethodView, AclBindingRuleView, AclPolicyView, AclRoleView, AclTokenView};
use frontend::format::{KeyValue, NONE, Table, go_duration, go_time};
use serde_json::Value;

/// The layout in which Go prints a time.
const GO_TIME: &str = "2006-01-02 15:04:05";

/// Returns a time as Go prints it; `<none>` for no time.
fn time(text: &str) -> String {
    let Ok(time) = text.parse::<jiff::Timestamp>() else { return NONE.to_owned() };
    if text.starts_with("0001-") {
        return NONE.to_owned();
    }
    let nanos = i64::try_from(time.as_nanosecond()).unwrap_or_default();
    let fraction = format!("{:09}", nanos.rem_euclid(1_000_000_000));
    let fraction = fraction.trim_end_matches('0');
    let dot = if fraction.is_empty() { "" } else { "." };
    format!("{}{dot}{fraction} +0000 UTC", go_time(GO_TIME, nanos))
}

/// Returns a token with its secret.
#[must_use]
pub fn acl_token(token: &AclTokenView) -> String {
    let block = KeyValue::new()
        .add("Accessor ID", &token.accessor_id)
        .add("Secret ID", &token.secret_id)
        .add("Name", &token.name)
        .add("Type", &token.r#type)
        .add("Global", token.global)
        .add("Create Time", time(&token.create_time))
        .add("Expiry Time", time(&token.expiration_time))
        .add("Create Index", token.create_index)
        .add("Modify Index", token.modify_index);
    if token.r#type == "management" {
        return block.add("Policies", "n/a").add("Roles", "n/a").render();
    }
    let roles = if token.roles.is_empty() {
        NONE.to_owned()
    } else {
        let mut table = Table::new(&["ID", "Name"]);
        for role in &token.roles {
            table.row([&role.id, &role.name]);
        }
        table.render()
    };
    let policies = format!("[{}]", token.policies.join(" "));
    format!("{}\n\nRoles\n{roles}", block.add("Policies", policies).render())
}

/// Returns tokens as a table; `now` is in nanoseconds since the epoch.
#[must_use]
pub fn acl_token_list(tokens: &[AclTokenView], now: i64) -> String {
    if tokens.is_empty() {
        return "No tokens found".to_owned();
    }
    let expired = |token: &AclTokenView| {
        let end = token.expiration_time.parse::<jiff::Timestamp>();
        end.is_ok_and(|end| end.as_nanosecond() <= i128::from(now))
    };
    let mut table = Table::new(&["Name", "Type", "Global", "Accessor ID", "Expired"]);
    for token in tokens {
        let (global, expired) = (token.global.to_string(), expired(token).to_string());
        table.row([&token.name, &token.r#type, &global, &token.accessor_id, &expired]);
    }
    table.render()
}

/// Returns a policy with its rules.
#[must_use]
pub fn acl_policy(policy: &AclPolicyView) -> String {
    let mut block = KeyValue::new()
        .add("Name", &policy.name)
        .add("Description", &policy.description)
        .add("CreateIndex", policy.create_index)
        .add("ModifyIndex", policy.modify_index);
    if let Some(job) = &policy.job_acl {
        block = block
            .add("Namespace", &job.namespace)
            .add("JobID", &job.job_id)
            .add("Group", &job.group)
            .add("Task", &job.task);
    }
    format!("{}\n\nRules\n\n{}", block.render(), policy.rules)
}

/// Returns policies as a table.
#[must_use]
pub fn acl_policy_list(policies: &[AclPolicyView]) -> String {
    if policies.is_empty() {
        return "No policies found".to_owned();
    }
    let mut table = Table::new(&["Name", "Description"]);
    for policy in policies {
        table.row([&policy.name, &policy.description]);
    }
    table.render()
}

/// Returns policies with the jobs that they belong to.
#[must_use]
pub fn acl_own_policies(policies: &[AclPolicyView]) -> String {
    let mut table = Table::new(&["Name", "Job ID", "Group Name", "Task Name"]);
    for policy in policies {
        let job = policy.job_acl.clone().unwrap_or_default();
        table.row([&policy.name, &job.job_id, &job.group, &job.task]);
    }
    table.render()
}

/// Names of the policies of a role.
fn policies_of(role: &AclRoleView) -> String {
    role.policies.iter().map(|link| link.name.as_str()).collect::<Vec<_>>().join(",")
}

/// Returns a role.
#[must_use]
pub fn acl_role(role: &AclRoleView) -> String {
    KeyValue::new()
        .add("ID", &role.id)
        .add("Name", &role.name)
        .add("Description", &role.description)
        .add("Policies", policies_of(role))
        .add("Create Index", role.create_index)
        .add("Modify Index", role.modify_index)
        .render()
}

/// Returns roles as a table.
#[must_use]
pub fn acl_role_list(roles: &[AclRoleView]) -> String {
    if roles.is_empty() {
        return "No ACL roles found".to_owned();
    }
    let mut table = Table::new(&["ID", "Name", "Description", "Policies"]);
    for role in roles {
        table.row([&role.id, &role.name, &role.description, &policies_of(role)]);
    }
    table.render()
}

/// Fields of the configuration of a way to log in, and how they are called.
const CONFIG: [(&str, &str); 19] = [
    ("JWT Validation Public Keys", "JWTValidationPubKeys"),
    ("JWKS URL", "JWKSURL"),
    ("OIDC Discovery URL", "OIDCDiscoveryURL"),
    ("OIDC Client ID", "OIDCClientID"),
    ("OIDC Client Secret", "OIDCClientSecret"),
    ("OIDC Enable PKCE", "OIDCEnablePKCE"),
    ("OIDC Disable UserInfo", "OIDCDisableUserInfo"),
    ("OIDC Scopes", "OIDCScopes"),
    ("Bound audiences", "BoundAudiences"),
    ("Bound issuer", "BoundIssuer"),
    ("Allowed redirects URIs", "AllowedRedirectURIs"),
    ("Discovery CA pem", "DiscoveryCaPem"),
    ("JWKS CA cert", "JWKSCACert"),
    ("Signing algorithms", "SigningAlgs"),
    ("Expiration Leeway", "ExpirationLeeway"),
    ("NotBefore Leeway", "NotBeforeLeeway"),
    ("ClockSkew Leeway", "ClockSkewLeeway"),
    ("Claim mappings", "ClaimMappings"),
    ("List claim mappings", "ListClaimMappings"),
];

fn setting(name: &str, value: &Value) -> String {
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    match value {
        Value::Null => String::new(),
        Value::String(empty) if empty.is_empty() && name.ends_with("Leeway") => go_duration(0),
        Value::Array(items) => items.iter().map(text).collect::<Vec<_>>().join(","),
        Value::Object(entries) => {
            let mut pairs: Vec<String> =
                entries.iter().map(|(key, value)| format!("{{{key}: {}}}", text(value))).collect();
            pairs.sort();
            pairs.join("; ")
        }
        other @ (Value::Bool(_) | Value::Number(_) | Value::String(_)) => text(other),
    }
}

/// Returns a way to log in.
#[must_use]
pub fn acl_auth_method(method: &AclAuthMethodView) -> String {
    let head = KeyValue::new()
        .add("Name", &method.name)
        .add("Type", &method.r#type)
        .add("Locality", &method.token_locality)
        .add("Max Token TTL", &method.max_token_ttl)
        .add("Token Name Format", &method.token_name_format)
        .add("Default", method.default)
        .add("Create Index", method.create_index)
        .add("Modify Index", method.modify_index)
        .render();
    let config = CONFIG.iter().fold(KeyValue::new(), |block, (label, name)| {
        block.add(*label, setting(name, &method.config[*name]))
    });
    format!("{head}\n\nAuth Method Config\n\n{}", config.render())
}

/// Returns the ways to log in as a table.
#[must_use]
pub fn acl_auth_method_list(methods: &[AclAuthMethodView]) -> String {
    if methods.is_empty() {
        return "No ACL auth methods found".to_owned();
    }
    let mut table = Table::new(&["Name", "Type", "Default"]);
    for method in methods {
        table.row([&method.name, &method.r#type, &method.default.to_string()]);
    }
    table.render()
}

/// Returns a binding rule.
#[must_use]
pub fn acl_binding_rule(rule: &AclBindingRuleView) -> String {
    KeyValue::new()
        .add("ID", &rule.id)
        .add("Description", &rule.description)
        .add("Auth Method", &rule.auth_method)
        .add("Selector", format!("{:?}", rule.selector))
        .add("Bind Type", &rule.bind_type)
        .add("Bind Name", &rule.bind_name)
        .add("Create Time", time(&rule.create_time))
        .add("Modify Time", time(&rule.modify_time))
        .add("Create Index", rule.create_index)
        .add("Modify Index", rule.modify_index)
        .render()
}

/// Returns binding rules as a table.
#[must_use]
pub fn acl_binding_rule_list(rules: &[AclBindingRuleView]) -> String {
    if rules.is_empty() {
        return "No ACL binding rules found".to_owned();
    }
    let mut table = Table::new(&["ID", "Description", "Auth Method"]);
    for rule in rules {
        table.row([&rule.id, &rule.description, &rule.auth_method]);
    }
    table.render()
}
