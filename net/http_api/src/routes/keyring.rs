//! `/v1/operator/keyring/…` and `/.well-known/…`: root keys, and how others check what they signed.

use api::view::{RootKeyView, RotationAnswer};
use http::{HeaderValue, StatusCode, header};
use model::{Nanos, RootKeyId, Timestamp};
use schemars::JsonSchema;
use serde::Serialize;
use state::apply::KeyringCommand;
use state::{ApplyError, Command, Table};

use super::errors::not_applied;
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::propose::Propose as _;
use crate::query::{parse_bool, parse_int};
use crate::read::{self, at_index};
use crate::route::{Method, Reach, handler};
use crate::secrets::Rotation;
use crate::views::{JsonWebKeySet, OidcDiscovery, root_key_view};
use crate::{ApiError, Call, ErrorKind, Json, Meta, Route};

/// Shortest time for which others may keep the keys.
const SHORTEST_AGE: Nanos = Nanos::from_mins(15);

/// The empty answer to the removal of a root key.
#[derive(Serialize, JsonSchema)]
struct RootKeyRemoved {}

/// The endpoints of root keys.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let route = Route::<C>::of_cluster;
    const READ: &[Capability] = &[Capability::Operator("keyring-read"), Capability::OperatorRead];
    const ROTATE: &[Capability] = &[Capability::Operator("keyring-rotate"), Capability::OperatorWrite];
    const DELETE: &[Capability] = &[Capability::Operator("keyring-delete"), Capability::OperatorWrite];
    let open =
        |path, reach, handler| Route { scope: Scope::Open, ..route(Method::Get, path, &[], reach, handler) };
    vec![
        route(Method::Get, "/v1/operator/keyring/keys", READ, Reach::Region, handler(list::<C>)),
        route(
            Method::Write,
            "/v1/operator/keyring/rotate",
            ROTATE,
            Reach::Leader,
            handler(rotate::<C>).texts(&["full"]).numbers(&["publish_time"]),
        ),
        route(
            Method::Delete,
            "/v1/operator/keyring/key/:id",
            DELETE,
            Reach::Leader,
            handler(remove::<C>).flags(&["force"]),
        ),
        open("/.well-known/jwks.json", Reach::Region, handler(public_keys::<C>)),
        open("/.well-known/openid-configuration", Reach::Agent, handler(discovery::<C>)),
    ]
}

/// `GET /v1/operator/keyring/keys`
async fn list<C: Cluster>(call: Call<C>) -> Result<Json<Vec<RootKeyView>>, ApiError> {
    read::object(&call, &[Table::RootKeys], |state| {
        let keys: Vec<_> = state.root_keys().map(|key| root_key_view(key)).collect();
        at_index(state.indexes.of(Table::RootKeys).max(1), &keys)
    })
    .await
}

/// `PUT /v1/operator/keyring/rotate`: there is one algorithm, so `algo` does not matter.
async fn rotate<C: Cluster>(call: Call<C>) -> Result<Json<RotationAnswer>, ApiError> {
    let full = call.query.raw.has("full");
    let publish_time = match call.query.raw.text("publish_time") {
        "" => None,
        text => {
            let nanos = parse_int(text);
            let nanos =
                nanos.map_err(|error| ApiError::bad_request(format!("invalid publish_time: {error}")))?;
            Some(Timestamp(nanos))
        }
    };
    if full && publish_time.is_some() {
        return Err(ApiError::bad_request("a key that is published before its time cannot rekey everything"));
    }
    let (applied, id) = call.backend.rotate_root_key(Rotation { publish_time, full }).await?;
    let snapshot = call.backend.snapshot();
    let key = snapshot.root_key(id).ok_or_else(|| {
        ApiError::internal("the new root key is gone already").with_kind(ErrorKind::Conflict)
    })?;
    let key = RootKeyView { create_index: 0, modify_index: 0, ..root_key_view(key) };
    Ok(Json::new(&RotationAnswer { index: applied.index, key })?.with_meta(Meta::write(applied.index)))
}

/// `DELETE /v1/operator/keyring/key/:id`
async fn remove<C: Cluster>(call: Call<C>) -> Result<Json<RootKeyRemoved>, ApiError> {
    let force = match call.query.raw.text("force") {
        "" => false,
        text => parse_bool(text).map_err(|error| {
            ApiError::new(StatusCode::UNPROCESSABLE_ENTITY, format!("invalid force: {error}"))
        })?,
    };
    let id: RootKeyId =
        call.param("id").parse().map_err(|error| ApiError::bad_request(format!("invalid key: {error}")))?;
    let command = Command::Keyring(Box::new(KeyringCommand::Remove { id, force }));
    let applied = call.propose(command).await?;
    applied.reply.as_ref().map_err(|error| match error {
        ApplyError::RootKeyNotFound(_) => ApiError::not_found(error.to_string()),
        other => not_applied(other),
    })?;
    Ok(Json::new(&RootKeyRemoved {})?.with_meta(Meta::write(applied.index)))
}

/// `GET /.well-known/jwks.json`
async fn public_keys<C: Cluster>(call: Call<C>) -> Result<Json<JsonWebKeySet>, ApiError> {
    let now = call.backend.now();
    let lifetime = call.backend.root_key_lifetime();
    let mut age = SHORTEST_AGE;
    let reply = read::object(&call, &[Table::RootKeys], |state| {
        if let Some(active) = state.active_root_key() {
            let left = lifetime.0 - now.since(active.create_time.max(active.publish_time)).0;
            age = SHORTEST_AGE.max(Nanos(left / 2));
        }
        at_index(state.indexes.of(Table::RootKeys).max(1), &JsonWebKeySet::new(state))
    })
    .await?;
    let age = format!("max-age={}", age.to_duration().as_secs());
    let age = HeaderValue::from_str(&age).map_err(|error| ApiError::internal(error.to_string()))?;
    Ok(reply.with_header(header::CACHE_CONTROL, age))
}

/// `GET /.well-known/openid-configuration`
async fn discovery<C: Cluster>(call: Call<C>) -> Result<Json<OidcDiscovery<'static>>, ApiError> {
    let issuer =
        call.backend.oidc_issuer().ok_or_else(|| ApiError::not_found("OIDC Discovery endpoint disabled"))?;
    Json::new(&OidcDiscovery::new(issuer))
}
