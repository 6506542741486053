//! Routes about the caller's own token: `/v1/acl/token/self`, `/v1/acl/permit`, one-time tokens.

use api::request::{OneTimeExchangeRequest, SecretText};
use api::view::{OneTimeTokenAnswer, OneTimeTokenView};
use model::{Nanos, OneTimeToken, Secret};
use schemars::JsonSchema;
use serde::Serialize;
use state::Table;
use state::apply::AclCommand;

use super::document::{new_id, propose};
use super::{enabled, open, own};
use crate::access::{ANONYMOUS, TokenRights};
use crate::authorize::{Capability, Scope};
use crate::cluster::Cluster;
use crate::read::{self, at_index};
use crate::route::{Filter, Method, Reach, handler};
use crate::views::acl::AclTokenDetails;
use crate::{ApiError, Call, ErrorKind, Json, Meta, Route};

/// The lifetime of a one-time token.
const ONE_TIME: Nanos = Nanos::from_mins(10);

/// The token for which a one-time token was exchanged.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct ExchangedToken<'a> {
    index: u64,
    token: AclTokenDetails<'a>,
}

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
        own("/v1/acl/permit", Filter::None, handler(permit::<C>).never_blocks()),
        Route { scope: Scope::Open, ..one_time },
        open(
            Method::Write,
            "/v1/acl/token/onetime/exchange",
            Reach::Leader,
            enabled(exchange::<C>).takes::<OneTimeExchangeRequest>(),
        ),
    ]
}

/// `GET /v1/acl/token/self`
async fn mine<C: Cluster>(call: Call<C>) -> Result<Json<AclTokenDetails<'static>>, ApiError> {
    let Some(access) = call.authorized.access() else {
        let nobody = AclTokenDetails::placeholder("acls-disabled", "ACLs disabled token", None);
        return Ok(Json::new(&nobody)?.with_meta(call.read_meta(0)));
    };
    if access.permit.workload().is_some() {
        return Err(ApiError::not_found("ACL token not found"));
    }
    if access.accessor.is_empty() {
        let nobody = AclTokenDetails::placeholder(ANONYMOUS, "Anonymous Token", Some(ANONYMOUS));
        return Ok(Json::new(&nobody)?.with_meta(call.read_meta(0)));
    }
    read::object(&call, &[Table::AclTokens], |state| {
        let token = state.acl_token(&access.accessor).ok_or_else(ApiError::permission_denied)?;
        at_index(token.modify_index, &AclTokenDetails::new(state, token))
    })
    .await
}

/// `GET /v1/acl/permit`: everything that the caller may do, as rules. Client agents, which have no state, ask this; while
/// ACLs are off they learn whether an identity is valid.
async fn permit<C: Cluster>(call: Call<C>) -> Result<Json<TokenRights>, ApiError> {
    if !call.backend.acl().enabled {
        let identity = call.authorized.caller().token.as_ref().filter(|token| token.is_identity());
        let state = call.backend.snapshot();
        let valid = identity.is_none_or(|token| call.backend.identify(&state, token.secret()).is_some());
        let off = ApiError::bad_request("ACL support disabled").with_kind(ErrorKind::Unsupported);
        return Err(if valid { off } else { ApiError::permission_denied() });
    }
    let Some(access) = call.authorized.access() else { return Err(ApiError::permission_denied()) };
    Json::new(&crate::access::describe(access, &call.backend.snapshot()))
}

/// `POST /v1/acl/token/onetime`
async fn make_one_time<C: Cluster>(call: Call<C>) -> Result<Json<OneTimeTokenAnswer>, ApiError> {
    let accessor = call.authorized.access().map(|access| access.accessor.clone()).unwrap_or_default();
    if accessor.is_empty() {
        return Err(ApiError::permission_denied());
    }
    let secret = new_id(&call);
    let expires = call.backend.now() + ONE_TIME;
    let token = OneTimeToken { secret: Secret::new(secret.clone()), accessor, expires, create_index: 0 };
    let shown = token.accessor.clone();
    let applied = propose(&call, AclCommand::AddOneTimeToken(token)).await?;
    let token = OneTimeTokenView {
        accessor_id: shown,
        create_index: applied.index,
        expires_at: expires.to_string(),
        modify_index: applied.index,
        one_time_secret_id: SecretText(secret),
    };
    let body = OneTimeTokenAnswer { index: applied.index, one_time_token: token };
    Ok(Json::new(&body)?.with_meta(Meta::write(applied.index)))
}

/// `POST /v1/acl/token/onetime/exchange`
async fn exchange<C: Cluster>(mut call: Call<C>) -> Result<Json<ExchangedToken<'static>>, ApiError> {
    let request: OneTimeExchangeRequest = call.take().await?;
    let secret = request.one_time_secret_id.0.as_str();
    let state = call.backend.snapshot();
    let one_time = state.acl_one_time_token(secret).ok_or_else(ApiError::permission_denied)?;
    let token = state.acl_token(&one_time.accessor).filter(|token| !token.is_expired(call.backend.now()));
    let token = token.ok_or_else(ApiError::permission_denied)?;
    let applied = propose(&call, AclCommand::TakeOneTimeToken(Secret::new(secret.to_owned()))).await?;
    let body = ExchangedToken { index: applied.index, token: AclTokenDetails::new(&state, token) };
    Ok(Json::new(&body)?.with_meta(Meta::write(applied.index)))
}
