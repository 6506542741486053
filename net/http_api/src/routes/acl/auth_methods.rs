//! `/v1/acl/auth-methods` and `/v1/acl/auth-method/:name`.

use std::sync::Arc;

use control::request::acl::admit_auth_method;
use model::{AclAuthMethod, AclAuthMethodDraft, Name, Secret};
use serde_json::Value;
use state::Table;
use state::apply::AclCommand;

use super::document::{
    change, check_path, hash, lifetimes, propose, read_durations, refused, show_durations, stored, stub,
    undecodable,
};
use super::{enabled, managed, open, shared};
use crate::cluster::Cluster;
use crate::route::{Filter, Method, Reach};
use crate::routes::reading::{found, object};
use crate::{ApiError, Call, Read, Reply, Route};

const STUB: [&str; 6] = ["CreateIndex", "Default", "Hash", "ModifyIndex", "Name", "Type"];
const LEEWAYS: [&str; 3] = ["ExpirationLeeway", "NotBeforeLeeway", "ClockSkewLeeway"];
/// The placeholder for a secret; in a request it means the stored secret.
const REDACTED: &str = "redacted";

pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    vec![
        open(Method::Get, "/v1/acl/auth-methods", Reach::Region, enabled(list::<C>)),
        managed("/v1/acl/auth-method/:name", Filter::None, enabled(one::<C>)),
        shared(Method::Write, "/v1/acl/auth-method", enabled(create::<C>)),
        shared(Method::Write, "/v1/acl/auth-method/:name", enabled(update::<C>)),
        shared(Method::Delete, "/v1/acl/auth-method/:name", enabled(delete::<C>)),
    ]
}

pub(super) fn view(method: &AclAuthMethod) -> Value {
    let mut view = method.to_json();
    show_durations(&mut view, &["MaxTokenTTL"]);
    if let Some(config) = view.get_mut("Config").filter(|config| !config.is_null()) {
        show_durations(config, &LEEWAYS);
        if config["OIDCClientSecret"] != "" {
            config["OIDCClientSecret"] = REDACTED.into();
        }
        config["OIDCClientAssertion"] = Value::Null;
    }
    view
}

/// `GET /v1/acl/auth-methods`: whoever wants to log in sees what there is.
async fn list<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let found = crate::blocking(&*call.backend, &call.query, &[Table::AclAuthMethods], |state| {
        let methods = state.acl_auth_methods().map(|method| stub(&view(method), &STUB));
        Ok(Read { index: state.indexes.of(Table::AclAuthMethods).max(1), value: methods.collect::<Vec<_>>() })
    })
    .await?;
    Ok(Reply::json(&found.value)?.with_meta(call.read_meta(found.index)))
}

/// `GET /v1/acl/auth-method/:name`
async fn one<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    object(&call, &[Table::AclAuthMethods], |state| {
        let table = state.indexes.of(Table::AclAuthMethods);
        let method = state.acl_auth_method(call.param("name"));
        let method = found(&call, method, table, "ACL auth-method not found")?;
        // The server of another region needs the secret of the issuer: people log in there as well.
        let whole = call.authorized.caller().is_agent();
        let value = if whole { method.to_json() } else { view(method) };
        Ok(Read { index: method.modify_index, value })
    })
    .await
}

/// `PUT /v1/acl/auth-method`
async fn create<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let body = call.take_json().await?;
    upsert(&call, body).await
}

/// `PUT /v1/acl/auth-method/:name`
async fn update<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let body = call.take_json().await?;
    check_path(&body, "Name", call.param("name"), "ACL auth-method name does not match request path")?;
    upsert(&call, body).await
}

async fn upsert<C: Cluster>(call: &Call<C>, mut body: Value) -> Result<Reply, ApiError> {
    read_durations(&mut body, &["MaxTokenTTL"])?;
    if let Some(config) = body.get_mut("Config") {
        read_durations(config, &LEEWAYS)?;
        if config.get("OIDCClientAssertion").is_some_and(|assertion| !assertion.is_null()) {
            return Err(ApiError::bad_request("OIDCClientAssertion is not supported; use OIDCClientSecret"));
        }
    }
    let method = AclAuthMethodDraft::from_json(&body).map_err(undecodable)?.resolve();
    let mut method = admit_auth_method(lifetimes(call), method).map_err(refused)?;
    let known = call.backend.snapshot().acl_auth_method(&method.name).map(Arc::clone);
    if let Some(config) = method.config.as_mut().filter(|config| config.client_secret.reveal() == REDACTED) {
        let secret = known.and_then(|known| known.config.as_ref().map(|config| config.client_secret.clone()));
        config.client_secret = secret.unwrap_or_else(|| Secret::new(REDACTED.to_owned()));
    }
    method.hash = hash(method.to_json());
    let name = method.name.clone();
    let applied = propose(call, AclCommand::UpsertAuthMethods(vec![method])).await?;
    stored(call.backend.snapshot().acl_auth_method(&name).map(|method| view(method)), applied.index)
}

/// `DELETE /v1/acl/auth-method/:name`
async fn delete<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    change(&call, AclCommand::DeleteAuthMethods(vec![Name::from(call.param("name"))])).await
}
