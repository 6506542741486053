//! Auth methods and their binding rules.

use std::collections::BTreeMap;

use model::{AclAuthMethod, AclBindingRule, AuthMethodConfig, Timestamp};
use schemars::JsonSchema;
use serde::Serialize;

use super::token::duration;
use crate::views::{Text, non_empty};

/// The placeholder for a secret; in a request it means the stored secret.
pub(crate) const REDACTED: &str = "redacted";

/// A way to log in.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct AclAuthMethodDetails<'a> {
    #[serde(rename = "MaxTokenTTL")]
    max_token_ttl: String,
    name: &'a str,
    #[serde(rename = "Type")]
    method_type: &'a str,
    token_locality: &'a str,
    token_name_format: &'a str,
    default: bool,
    config: Option<RedactedAuthConfig<'a>>,
    hash: &'a str,
    create_time: Text<Timestamp>,
    modify_time: Text<Timestamp>,
    create_index: u64,
    modify_index: u64,
}

/// The issuer that an auth method trusts. The client secret is redacted, and the client assertion is always null.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct RedactedAuthConfig<'a> {
    expiration_leeway: String,
    not_before_leeway: String,
    clock_skew_leeway: String,
    #[serde(rename = "JWTValidationPubKeys")]
    public_keys: Option<Vec<&'a String>>,
    #[serde(rename = "JWKSURL")]
    jwks_url: &'a str,
    #[serde(rename = "OIDCDiscoveryURL")]
    discovery_url: &'a str,
    #[serde(rename = "OIDCClientID")]
    client_id: &'a str,
    #[serde(rename = "OIDCClientSecret")]
    client_secret: &'static str,
    #[serde(rename = "OIDCEnablePKCE")]
    enable_pkce: bool,
    #[serde(rename = "OIDCDisableUserInfo")]
    disable_user_info: bool,
    #[serde(rename = "OIDCScopes")]
    scopes: Option<Vec<&'a String>>,
    bound_audiences: Option<Vec<&'a String>>,
    bound_issuer: Option<Vec<&'a String>>,
    #[serde(rename = "AllowedRedirectURIs")]
    redirect_uris: Option<Vec<&'a String>>,
    #[serde(rename = "DiscoveryCaPem")]
    discovery_ca: Option<Vec<&'a String>>,
    #[serde(rename = "JWKSCACert")]
    jwks_ca: &'a str,
    #[serde(rename = "SigningAlgs")]
    signing_algorithms: Option<Vec<&'a String>>,
    #[serde(rename = "ClaimMappings")]
    claims: Option<BTreeMap<&'a String, &'a String>>,
    #[serde(rename = "ListClaimMappings")]
    list_claims: Option<BTreeMap<&'a String, &'a String>>,
    #[serde(rename = "VerboseLogging")]
    verbose: bool,
    #[serde(rename = "OIDCClientAssertion")]
    client_assertion: (),
}

/// An auth method in the list that anybody may read.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct AclAuthMethodStub<'a> {
    create_index: u64,
    default: bool,
    hash: &'a str,
    modify_index: u64,
    name: &'a str,
    #[serde(rename = "Type")]
    method_type: &'a str,
}

/// A binding rule in a list.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct AclBindingRuleStub<'a> {
    auth_method: &'a str,
    create_index: u64,
    description: &'a str,
    hash: &'a str,
    #[serde(rename = "ID")]
    id: &'a str,
    modify_index: u64,
}

impl<'a> AclAuthMethodDetails<'a> {
    pub(crate) fn new(method: &'a AclAuthMethod) -> Self {
        Self {
            max_token_ttl: duration(method.max_token_ttl),
            name: &method.name,
            method_type: &method.method_type,
            token_locality: &method.token_locality,
            token_name_format: &method.token_name_format,
            default: method.default,
            config: method.config.as_ref().map(RedactedAuthConfig::new),
            hash: &method.hash,
            create_time: Text(method.create_time),
            modify_time: Text(method.modify_time),
            create_index: method.create_index,
            modify_index: method.modify_index,
        }
    }
}

impl<'a> RedactedAuthConfig<'a> {
    fn new(config: &'a AuthMethodConfig) -> Self {
        Self {
            expiration_leeway: duration(config.expiration_leeway),
            not_before_leeway: duration(config.not_before_leeway),
            clock_skew_leeway: duration(config.clock_skew_leeway),
            public_keys: non_empty(&config.public_keys),
            jwks_url: &config.jwks_url,
            discovery_url: &config.discovery_url,
            client_id: &config.client_id,
            client_secret: if config.client_secret.reveal().is_empty() { "" } else { REDACTED },
            enable_pkce: config.enable_pkce,
            disable_user_info: config.disable_user_info,
            scopes: non_empty(&config.scopes),
            bound_audiences: non_empty(&config.bound_audiences),
            bound_issuer: non_empty(&config.bound_issuer),
            redirect_uris: non_empty(&config.redirect_uris),
            discovery_ca: non_empty(&config.discovery_ca),
            jwks_ca: &config.jwks_ca,
            signing_algorithms: non_empty(&config.signing_algorithms),
            claims: non_empty(&config.claims),
            list_claims: non_empty(&config.list_claims),
            verbose: config.verbose,
            client_assertion: (),
        }
    }
}

impl<'a> AclAuthMethodStub<'a> {
    pub(crate) fn new(method: &'a AclAuthMethod) -> Self {
        Self {
            create_index: method.create_index,
            default: method.default,
            hash: &method.hash,
            modify_index: method.modify_index,
            name: &method.name,
            method_type: &method.method_type,
        }
    }
}

impl<'a> AclBindingRuleStub<'a> {
    pub(crate) fn new(rule: &'a AclBindingRule) -> Self {
        Self {
            auth_method: &rule.auth_method,
            create_index: rule.create_index,
            description: &rule.description,
            hash: &rule.hash,
            id: &rule.id,
            modify_index: rule.modify_index,
        }
    }
}
