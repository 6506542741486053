//! `/v1/acl/auth-methods` and `/v1/acl/auth-method/:name`.

use std::sync::Arc;

use control::request::acl::admit_auth_method;
use model::{AclAuthMethod, Name, Secret};
use state::Table;
use state::apply::AclCommand;

use super::document::{change, check_path, decode, for_replication, lifetimes, propose, refused, stored};
use super::{enabled, managed, open, shared};
use crate::cluster::Cluster;
use crate::read::{self, at_index};
use crate::route::{Filter, Method, Reach};
use crate::routes::reading::{found, read_durations};
use crate::views::acl::{AclAuthMethodDetails, AclAuthMethodStub, REDACTED};
use crate::views::{Sent, hash};
use crate::{ApiError, Call, ErrorKind, Json, Reply, Route};

const LEEWAYS: [&str; 3] = ["ExpirationLeeway", "NotBeforeLeeway", "ClockSkewLeeway"];

pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    vec![
        open(Method::Get, "/v1/acl/auth-methods", Reach::Region, enabled(list::<C>)),
        managed("/v1/acl/auth-method/:name", Filter::None, enabled(one::<C>)),
        shared(Method::Write, "/v1/acl/auth-method", enabled(create::<C>).takes::<Sent<AclAuthMethod>>()),
        shared(
            Method::Write,
            "/v1/acl/auth-method/:name",
            enabled(update::<C>).takes::<Sent<AclAuthMethod>>(),
        ),
        shared(Method::Delete, "/v1/acl/auth-method/:name", enabled(delete::<C>)),
    ]
}

/// `GET /v1/acl/auth-methods`: whoever wants to log in sees what there is.
async fn list<C: Cluster>(call: Call<C>) -> Result<Json<Vec<AclAuthMethodStub<'static>>>, ApiError> {
    read::object(&call, &[Table::AclAuthMethods], |state| {
        let methods: Vec<_> = state.acl_auth_methods().map(|method| AclAuthMethodStub::new(method)).collect();
        at_index(state.indexes.of(Table::AclAuthMethods).max(1), &methods)
    })
    .await
}

/// `GET /v1/acl/auth-method/:name`
async fn one<C: Cluster>(call: Call<C>) -> Result<Json<AclAuthMethodDetails<'static>>, ApiError> {
    read::object(&call, &[Table::AclAuthMethods], |state| {
        let table = state.indexes.of(Table::AclAuthMethods);
        let method = state.acl_auth_method(call.param("name"));
        let method = found(&call, method, table, "ACL auth-method not found")?;
        // The server of another region needs the secret of the issuer: people log in there as well.
        if call.authorized.caller().is_agent() {
            return for_replication(method.modify_index, &**method);
        }
        at_index(method.modify_index, &AclAuthMethodDetails::new(method))
    })
    .await
}

/// `PUT /v1/acl/auth-method`
async fn create<C: Cluster>(mut call: Call<C>) -> Result<Json<AclAuthMethodDetails<'static>>, ApiError> {
    let method = decode_method(call.take().await?)?;
    upsert(&call, method).await
}

/// `PUT /v1/acl/auth-method/:name`
async fn update<C: Cluster>(mut call: Call<C>) -> Result<Json<AclAuthMethodDetails<'static>>, ApiError> {
    let method = decode_method(call.take().await?)?;
    check_path(&method.name, call.param("name"), "ACL auth-method name")?;
    upsert(&call, method).await
}

fn decode_method(mut sent: Sent<AclAuthMethod>) -> Result<AclAuthMethod, ApiError> {
    read_durations(&mut sent.json, &["MaxTokenTTL"])?;
    if let Some(config) = sent.json.get_mut("Config") {
        read_durations(config, &LEEWAYS)?;
        if config.get("OIDCClientAssertion").is_some_and(|assertion| !assertion.is_null()) {
            let text = "OIDCClientAssertion is not supported; use OIDCClientSecret";
            return Err(ApiError::bad_request(text).with_kind(ErrorKind::Unsupported));
        }
    }
    decode(&sent)
}

async fn upsert<C: Cluster>(
    call: &Call<C>,
    method: AclAuthMethod,
) -> Result<Json<AclAuthMethodDetails<'static>>, ApiError> {
    let mut method = admit_auth_method(&call.backend.snapshot(), lifetimes(call), method).map_err(refused)?;
    let known = call.backend.snapshot().acl_auth_method(&method.name).map(Arc::clone);
    if let Some(config) = method.config.as_mut().filter(|config| config.client_secret.reveal() == REDACTED) {
        let secret = known.and_then(|known| known.config.as_ref().map(|config| config.client_secret.clone()));
        config.client_secret = secret.unwrap_or_else(|| Secret::new(REDACTED.to_owned()));
    }
    method.hash = hash(method.to_json());
    let name = method.name.clone();
    let applied = propose(call, AclCommand::UpsertAuthMethods(vec![method])).await?;
    stored(
        call.backend.snapshot().acl_auth_method(&name).map(|method| AclAuthMethodDetails::new(method)),
        applied.index,
    )
}

/// `DELETE /v1/acl/auth-method/:name`
async fn delete<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    change(&call, AclCommand::DeleteAuthMethods(vec![Name::from(call.param("name"))])).await
}
