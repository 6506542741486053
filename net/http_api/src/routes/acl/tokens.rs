//! `/v1/acl/tokens`, `/v1/acl/token/:accessor` and `/v1/acl/bootstrap`.

use std::sync::Arc;

use control::request::acl::{NewToken, admit_token};
use http::StatusCode;
use model::{AclToken, AclTokenDraft, Name, Secret};
use serde_json::{Value, json};
use state::apply::AclCommand;
use state::{State, Table};

use super::document::{
    change, check_path, hash, lifetimes, new_id, propose, read_durations, refused, show_durations, stored,
    stub, undecodable,
};
use super::forward_region::ask_authority;
use super::{changed, enabled, managed, open, own};
use crate::cluster::Cluster;
use crate::route::{Filter, Method, Reach};
use crate::routes::field;
use crate::routes::reading::{Entry, Listing, as_id, object};
use crate::{ApiError, Call, Order, PageKey, Read, Reply, Route};

const STUB: [&str; 11] = [
    "AccessorID",
    "CreateIndex",
    "CreateTime",
    "ExpirationTime",
    "Global",
    "Hash",
    "ModifyIndex",
    "Name",
    "Policies",
    "Roles",
    "Type",
];

pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    vec![
        open(Method::Write, "/v1/acl/bootstrap", Reach::AuthoritativeRegion, enabled(bootstrap::<C>)),
        managed("/v1/acl/tokens", Filter::Entries, enabled(list::<C>)),
        own("/v1/acl/token/:accessor", Filter::None, enabled(one::<C>)),
        changed(Method::Write, "/v1/acl/token", enabled(create::<C>)),
        changed(Method::Write, "/v1/acl/token/:accessor", enabled(update::<C>)),
        changed(Method::Delete, "/v1/acl/token/:accessor", enabled(delete::<C>)),
    ]
}

/// A token with its secret, for those who may have it. Roles have the names that they have now.
pub(super) fn view(state: &State, token: &AclToken) -> Value {
    let mut token = token.clone();
    token.roles.retain_mut(|link| match state.acl_role(&link.id) {
        Some(role) => {
            link.name.clone_from(&role.name);
            true
        }
        None => false,
    });
    let mut view = token.to_json();
    show_durations(&mut view, &["ExpirationTTL"]);
    view
}

/// `POST /v1/acl/bootstrap`
async fn bootstrap<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let body = call.take_optional_json().await?.unwrap_or(Value::Null);
    let given = field(&body, "BootstrapSecret").and_then(Value::as_str).unwrap_or_default();
    if !given.is_empty() && given.parse::<model::EvalId>().is_err() {
        return Err(ApiError::bad_request("invalid acl token"));
    }
    let mut token = AclToken {
        accessor_id: new_id(&call),
        secret_id: Secret::new(if given.is_empty() { new_id(&call) } else { given.to_owned() }),
        name: "Bootstrap Token".to_owned(),
        token_type: "management".to_owned(),
        global: true,
        create_time: call.backend.now(),
        ..AclToken::default()
    };
    token.hash = hash(token.to_json());
    let accessor = token.accessor_id.clone();
    let reset = call.backend.acl_reset_index();
    let proposed = propose(&call, AclCommand::Bootstrap { token: Box::new(token), reset }).await;
    let applied = proposed.map_err(|error| with_way_back(&call, reset, error))?;
    if reset > 0 {
        call.backend.acl_reset_used();
    }
    let state = call.backend.snapshot();
    let mut shown = state.acl_token(&accessor).map(|token| view(&state, token));
    let unproven = call.backend.without_proof().await;
    if let Some(shown) = shown.as_mut().filter(|_| !unproven.is_empty()) {
        tracing::warn!(
            servers = unproven.join(", "),
            "ACLs are on, and these servers had joined without a proof"
        );
        shown["ServersWithoutProof"] = json!(unproven);
    }
    stored(shown, applied.index)
}

/// Says how another first token is allowed, to who was refused one.
fn with_way_back<C: Cluster>(call: &Call<C>, reset: u64, error: ApiError) -> ApiError {
    let index = call.backend.snapshot().acl_bootstrapped();
    let place = call.backend.acl_reset_place().filter(|_| error.status() == StatusCode::BAD_REQUEST);
    let Some(place) = place else { return error };
    let found = if reset > 0 { format!(", where {reset} is written now") } else { String::new() };
    let text = error.text();
    ApiError::bad_request(format!("{text}; to allow another first token write {index} into {place}{found}"))
}

/// Answers with a token that was just stored.
pub(super) fn answer<C: Cluster>(call: &Call<C>, accessor: &str, index: u64) -> Result<Reply, ApiError> {
    let state = call.backend.snapshot();
    stored(state.acl_token(accessor).map(|token| view(&state, token)), index)
}

/// `GET /v1/acl/tokens`
async fn list<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let prefix = as_id(&call.query.prefix);
    let by_prefix = !call.query.prefix.is_empty();
    let listing = Listing { call: &call, tables: &[Table::AclTokens], order: Order::of(&call.query) };
    listing
        .answer(|state| {
            let mut tokens: Vec<&Arc<AclToken>> =
                state.acl_tokens().filter(|token| token.accessor_id.starts_with(&prefix)).collect();
            if !by_prefix {
                tokens.sort_by_key(|token| (token.create_index, &token.accessor_id));
            }
            let entry = |token: &&Arc<AclToken>| {
                let document = stub(&view(state, token), &STUB);
                let id = token.accessor_id.clone();
                let key = if by_prefix {
                    PageKey::Id(id)
                } else {
                    PageKey::Created { index: token.create_index, id }
                };
                Entry { namespace: None, key, stub: document.clone(), document }
            };
            Ok(tokens.iter().map(entry).collect())
        })
        .await
}

/// `GET /v1/acl/token/:accessor`
async fn one<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let accessor = call.param("accessor");
    let is_own = call.authorized.access().is_some_and(|access| access.accessor == accessor);
    if !is_own && !call.authorized.is_management() {
        return Err(ApiError::permission_denied());
    }
    object(&call, &[Table::AclTokens], |state| {
        let missing = || {
            let meta = call.read_meta(state.indexes.of(Table::AclTokens));
            ApiError::not_found("ACL token not found").with_meta(meta)
        };
        let token = state.acl_token(accessor).ok_or_else(missing)?;
        let whole = call.authorized.caller().is_agent();
        Ok(Read {
            index: token.modify_index,
            value: if whole { token.to_json() } else { view(state, token) },
        })
    })
    .await
}

/// `PUT /v1/acl/token`
async fn create<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let body = call.take_json().await?;
    upsert(&mut call, body).await
}

/// `PUT /v1/acl/token/:accessor`
async fn update<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let body = call.take_json().await?;
    check_path(
        &body,
        "AccessorID",
        call.param("accessor"),
        "ACL token accessor does not match request path",
    )?;
    upsert(&mut call, body).await
}

async fn upsert<C: Cluster>(call: &mut Call<C>, mut body: Value) -> Result<Reply, ApiError> {
    let accessor = field(&body, "AccessorID").and_then(Value::as_str).unwrap_or_default();
    let is_known = call.backend.snapshot().acl_token(accessor).is_some_and(|token| token.global);
    let is_global = is_known || field(&body, "Global").and_then(Value::as_bool).unwrap_or(false);
    if is_global && let Some(reply) = ask_authority(call, &body).await? {
        return Ok(reply);
    }
    read_durations(&mut body, &["ExpirationTTL"])?;
    let token = AclTokenDraft::from_json(&body).map_err(undecodable)?.resolve();
    let state = call.backend.snapshot();
    let is_import = call.query.raw.boolean("import")?.unwrap_or(false);
    let new = NewToken { accessor: new_id(call), secret: Secret::new(new_id(call)), is_import };
    let token = admit_token(&state, call.backend.now(), lifetimes(call), token, new).map_err(refused)?;
    let token = AclToken { hash: hash(token.to_json()), ..token };
    let accessor = token.accessor_id.clone();
    let applied = propose(call, AclCommand::UpsertTokens(vec![token])).await?;
    answer(call, &accessor, applied.index)
}

/// `DELETE /v1/acl/token/:accessor`
async fn delete<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let is_global =
        call.backend.snapshot().acl_token(call.param("accessor")).is_some_and(|token| token.global);
    if is_global && let Some(reply) = ask_authority(&mut call, &Value::Null).await? {
        return Ok(reply);
    }
    change(&call, AclCommand::DeleteTokens(vec![Name::from(call.param("accessor"))])).await
}

/// Builds the placeholder token for a caller that is anonymous, or for any caller while ACLs are off.
pub(super) fn nobody(accessor: &str, name: &str, policies: &Value) -> Value {
    json!({
        "ExpirationTTL": "", "AccessorID": accessor, "SecretID": "", "Name": name, "Type": "client",
        "Policies": policies, "Roles": null, "Global": false, "Hash": null,
        "CreateTime": "0001-01-01T00:00:00Z", "ExpirationTime": null, "CreateIndex": 0, "ModifyIndex": 0,
    })
}
