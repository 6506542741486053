//! Routes about the caller's own token: `/v1/acl/token/self`, `/v1/acl/permit`, one-time tokens.

use model::{Nanos, OneTimeToken, Secret};
use serde_json::{Value, json};
use state::Table;
use state::apply::AclCommand;

use super::document::{new_id, propose};
use super::tokens::{nobody, view};
use super::{enabled, open, own};
use crate::access::ANONYMOUS;
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::route::{Filter, Method, Reach, handler};
use crate::routes::field;
use crate::routes::reading::object;
use crate::{ApiError, Call, Meta, Read, Reply, Route};

/// The lifetime of a one-time token.
const ONE_TIME: Nanos = Nanos::from_mins(10);

pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let one_time = Route::of_cluster(
        Method::Write,
        "/v1/acl/token/onetime",
        &[Capability::AnyToken],
        Reach::Leader,
        enabled(make_one_time::<C>),
    );
    vec![
        own("/v1/acl/token/self", Filter::None, handler(mine::<C>)),
        own("/v1/acl/permit", Filter::None, handler(permit::<C>)),
        Route { scope: Scope::Open, ..one_time },
        open(Method::Write, "/v1/acl/token/onetime/exchange", Reach::Leader, enabled(exchange::<C>)),
    ]
}

/// `GET /v1/acl/token/self`
async fn mine<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let Some(access) = call.authorized.access() else {
        let nobody = nobody("acls-disabled", "ACLs disabled token", &Value::Null);
        return Ok(Reply::json(&nobody)?.with_meta(call.read_meta(0)));
    };
    if access.permit.workload().is_some() {
        return Err(ApiError::not_found("ACL token not found"));
    }
    if access.accessor.is_empty() {
        let nobody = nobody(ANONYMOUS, "Anonymous Token", &json!([ANONYMOUS]));
        return Ok(Reply::json(&nobody)?.with_meta(call.read_meta(0)));
    }
    object(&call, &[Table::AclTokens], |state| {
        let token = state.acl_token(&access.accessor).ok_or_else(ApiError::permission_denied)?;
        Ok(Read { index: token.modify_index, value: view(state, token) })
    })
    .await
}

/// `GET /v1/acl/permit`: everything that the caller may do, as rules. Client agents, which have no state, ask this; while
/// ACLs are off they learn whether an identity is valid.
async fn permit<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    if !call.backend.acl().enabled {
        let identity = call.authorized.caller().token.as_ref().filter(|token| token.is_identity());
        let valid = identity.is_none_or(|token| call.backend.identify(token.secret()).is_some());
        let off = ApiError::bad_request("ACL support disabled");
        return Err(if valid { off } else { ApiError::permission_denied() });
    }
    let Some(access) = call.authorized.access() else { return Err(ApiError::permission_denied()) };
    Reply::json(&crate::access::describe(access, &call.backend.snapshot()))
}

/// `POST /v1/acl/token/onetime`
async fn make_one_time<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    let accessor = call.authorized.access().map(|access| access.accessor.clone()).unwrap_or_default();
    if accessor.is_empty() {
        return Err(ApiError::permission_denied());
    }
    let secret = new_id(&call);
    let expires = call.backend.now() + ONE_TIME;
    let token = OneTimeToken { secret: Secret::new(secret.clone()), accessor, expires, create_index: 0 };
    let shown = token.accessor.clone();
    let applied = propose(&call, AclCommand::AddOneTimeToken(token)).await?;
    let token = json!({
        "AccessorID": shown, "CreateIndex": applied.index, "ExpiresAt": expires.to_string(),
        "ModifyIndex": applied.index, "OneTimeSecretID": secret,
    });
    let body = json!({ "Index": applied.index, "OneTimeToken": token });
    Ok(Reply::json(&body)?.with_meta(Meta::write(applied.index)))
}

/// `POST /v1/acl/token/onetime/exchange`
async fn exchange<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let body = call.take_json().await?;
    let secret = field(&body, "OneTimeSecretID").and_then(Value::as_str).unwrap_or_default();
    let state = call.backend.snapshot();
    let one_time = state.acl_one_time_token(secret).ok_or_else(ApiError::permission_denied)?;
    let token = state.acl_token(&one_time.accessor).filter(|token| !token.is_expired(call.backend.now()));
    let token = token.ok_or_else(ApiError::permission_denied)?;
    let applied = propose(&call, AclCommand::TakeOneTimeToken(Secret::new(secret.to_owned()))).await?;
    let body = json!({ "Index": applied.index, "Token": view(&state, token) });
    Ok(Reply::json(&body)?.with_meta(Meta::write(applied.index)))
}
