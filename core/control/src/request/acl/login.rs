//! Ways to log in, and what somebody who logs in is given.

use model::{AclAuthMethod, AclBindingRule, AuthMethodConfig};
use state::State;

use super::{AclError, Lifetimes, MAX_TEXT, Problems, is_name};

/// The default name format for the tokens of an auth method.
const TOKEN_NAME: &str = "${auth_method_type}-${auth_method_name}";

/// Checks a way to log in.
///
/// # Errors
/// [`AclError`] lists everything that is wrong.
pub fn admit_auth_method(
    state: &State,
    lifetimes: Lifetimes,
    mut method: AclAuthMethod,
) -> Result<AclAuthMethod, AclError> {
    let mut problems = Problems::default();
    problems.add_if(!is_name(&method.name), || format!("invalid name '{}'", method.name));
    let kind = method.method_type.to_ascii_uppercase();
    problems.add_if(!matches!(kind.as_str(), "JWT" | "OIDC"), || {
        format!("invalid token type '{}'", method.method_type)
    });
    problems.add_if(!matches!(method.token_locality.as_str(), "local" | "global"), || {
        format!("invalid token locality '{}'", method.token_locality)
    });
    let (shortest, longest) = (lifetimes.shortest, lifetimes.longest);
    problems.add_if(method.max_token_ttl < shortest || method.max_token_ttl > longest, || {
        format!(
            "invalid MaxTokenTTL value '{}' (should be between {shortest} and {longest})",
            method.max_token_ttl
        )
    });
    match (&method.config, kind.as_str()) {
        (None, _) => problems.add_if(true, || "missing auth method Config".to_owned()),
        (Some(config), "JWT") => jwt(config, &mut problems),
        (Some(config), "OIDC") => oidc(config, &mut problems),
        (Some(_), _) => {}
    }
    problems.finish("auth method")?;
    if method.default
        && let Some(other) = state.acl_auth_methods().find(|other| other.default && other.name != method.name)
    {
        return Err(AclError(format!("default method already exists: {}", other.name)));
    }
    if method.token_name_format.is_empty() {
        TOKEN_NAME.clone_into(&mut method.token_name_format);
    }
    Ok(AclAuthMethod { method_type: kind, ..method })
}

fn jwt(config: &AuthMethodConfig, problems: &mut Problems) {
    let sources =
        [!config.public_keys.is_empty(), !config.jwks_url.is_empty(), !config.discovery_url.is_empty()];
    let given = sources.into_iter().filter(|given| *given).count();
    problems.add_if(given != 1, || {
        "exactly one of JWTValidationPubKeys, JWKSURL, or OIDCDiscoveryURL must be set for type JWT"
            .to_owned()
    });
}

fn oidc(config: &AuthMethodConfig, problems: &mut Problems) {
    problems.add_if(config.discovery_url.is_empty(), || "missing OIDCDiscoveryURL".to_owned());
    problems.add_if(config.client_id.is_empty(), || "missing OIDCClientID".to_owned());
}

/// Checks a binding rule and gives it the id that it has, or a new one. `selector` says what is wrong with its selector.
///
/// # Errors
/// [`AclError`]: the way to log in does not exist, or a field is wrong.
pub fn admit_binding_rule(
    state: &State,
    rule: AclBindingRule,
    selector: Option<String>,
    new_id: String,
) -> Result<AclBindingRule, AclError> {
    if !rule.id.is_empty() && state.acl_binding_rule(&rule.id).is_none() {
        return Err(AclError(format!("cannot find binding rule {}", rule.id)));
    }
    if state.acl_auth_method(&rule.auth_method).is_none() {
        return Err(AclError(format!("ACL auth method {} not found", rule.auth_method)));
    }
    let mut problems = Problems::default();
    problems.add_if(rule.description.len() > MAX_TEXT, || format!("description longer than {MAX_TEXT}"));
    match rule.bind_type.as_str() {
        "role" | "policy" => problems.add_if(rule.bind_name.is_empty(), || "bind name is missing".to_owned()),
        "management" => {
            problems.add_if(!rule.bind_name.is_empty(), || "bind name should be empty".to_owned());
        }
        other => problems.add_if(true, || format!("unsupported bind type: {other:?}")),
    }
    if let Some(problem) = selector {
        problems.add_if(true, || format!("selector is invalid: {problem}"));
    }
    problems.finish("binding rule")?;
    let id = if rule.id.is_empty() { new_id } else { rule.id.clone() };
    Ok(AclBindingRule { id, ..rule })
}
