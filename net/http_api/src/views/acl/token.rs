//! ACL tokens.

use model::{AclToken, Nanos, RoleLink, Timestamp};
use schemars::JsonSchema;
use serde::Serialize;
use state::State;

use crate::views::{Doc, Text, non_empty};

/// A token with its secret.
#[derive(Default, Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct AclTokenDetails<'a> {
    #[serde(rename = "ExpirationTTL")]
    expiration_ttl: String,
    #[serde(rename = "AccessorID")]
    accessor_id: &'a str,
    #[serde(rename = "SecretID")]
    secret_id: &'a str,
    name: &'a str,
    #[serde(rename = "Type")]
    token_type: &'a str,
    policies: Option<Vec<&'a str>>,
    roles: Option<Vec<Doc<'a, RoleLink>>>,
    global: bool,
    hash: Option<&'a str>,
    create_time: String,
    expiration_time: Option<Text<Timestamp>>,
    create_index: u64,
    modify_index: u64,
}

/// A token in a list, without its secret.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct AclTokenStub<'a> {
    #[serde(rename = "AccessorID")]
    accessor_id: &'a str,
    create_index: u64,
    create_time: Text<Timestamp>,
    expiration_time: Option<Text<Timestamp>>,
    global: bool,
    hash: &'a str,
    modify_index: u64,
    name: &'a str,
    policies: Option<Vec<&'a String>>,
    roles: Option<Vec<Doc<'a, RoleLink>>>,
    #[serde(rename = "Type")]
    token_type: &'a str,
}

impl<'a> AclTokenDetails<'a> {
    pub(crate) fn new(state: &State, token: &'a AclToken) -> Self {
        Self {
            expiration_ttl: duration(token.expiration_ttl),
            accessor_id: &token.accessor_id,
            secret_id: token.secret_id.reveal(),
            name: &token.name,
            token_type: &token.token_type,
            policies: non_empty(token.policies.iter().map(String::as_str)),
            roles: roles(state, token),
            global: token.global,
            hash: Some(&token.hash),
            create_time: token.create_time.to_string(),
            expiration_time: token.expiration_time.map(Text),
            create_index: token.create_index,
            modify_index: token.modify_index,
        }
    }

    /// Returns the stand-in for the token of an anonymous caller, or of any caller while ACLs are off.
    pub(crate) fn placeholder(accessor_id: &'a str, name: &'a str, policy: Option<&'a str>) -> Self {
        Self {
            accessor_id,
            name,
            token_type: "client",
            policies: non_empty(policy),
            create_time: "0001-01-01T00:00:00Z".to_owned(),
            ..Self::default()
        }
    }

    pub(crate) fn without_secret(self) -> Self {
        Self { secret_id: "", ..self }
    }
}

impl<'a> AclTokenStub<'a> {
    pub(crate) fn new(state: &State, token: &'a AclToken) -> Self {
        Self {
            accessor_id: &token.accessor_id,
            create_index: token.create_index,
            create_time: Text(token.create_time),
            expiration_time: token.expiration_time.map(Text),
            global: token.global,
            hash: &token.hash,
            modify_index: token.modify_index,
            name: &token.name,
            policies: non_empty(&token.policies),
            roles: roles(state, token),
            token_type: &token.token_type,
        }
    }
}

/// Returns a duration as ACL documents show it: as text, which is empty for zero.
pub(super) fn duration(nanos: Nanos) -> String {
    if nanos == Nanos::ZERO { String::new() } else { nanos.to_string() }
}

/// Returns a token's roles that still exist, with their current names.
fn roles(state: &State, token: &AclToken) -> Option<Vec<Doc<'static, RoleLink>>> {
    let roles = token.roles.iter().filter_map(|link| state.acl_role(&link.id));
    non_empty(roles.map(|role| Doc::owned(RoleLink { id: role.id.clone(), name: role.name.clone() })))
}
