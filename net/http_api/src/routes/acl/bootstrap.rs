//! `/v1/acl/bootstrap`.

use api::request::BootstrapRequest;
use http::StatusCode;
use model::{AclToken, Secret};
use schemars::JsonSchema;
use serde::Serialize;
use state::apply::AclCommand;

use super::document::{new_id, propose, stored};
use super::{enabled, open};
use crate::cluster::Cluster;
use crate::route::{Method, Reach};
use crate::views::acl::AclTokenDetails;
use crate::views::hash;
use crate::{ApiError, Call, Json, Route};

/// The first management token.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "PascalCase")]
struct BootstrapToken<'a> {
    #[serde(flatten)]
    token: AclTokenDetails<'a>,
    /// The servers that had joined without a proof.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    servers_without_proof: Vec<String>,
}

pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let handler = enabled(bootstrap::<C>).takes::<BootstrapRequest>();
    vec![open(Method::Write, "/v1/acl/bootstrap", Reach::AuthoritativeRegion, handler)]
}

/// `POST /v1/acl/bootstrap`
async fn bootstrap<C: Cluster>(mut call: Call<C>) -> Result<Json<BootstrapToken<'static>>, ApiError> {
    let request: BootstrapRequest = call.take_optional().await?.unwrap_or_default();
    let given = request.bootstrap_secret.0;
    if !given.is_empty() && given.parse::<model::EvalId>().is_err() {
        return Err(ApiError::bad_request("invalid acl token"));
    }
    let mut token = AclToken {
        accessor_id: new_id(&call),
        secret_id: Secret::new(if given.is_empty() { new_id(&call) } else { given }),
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
    let unproven = call.backend.without_proof().await;
    if !unproven.is_empty() {
        tracing::warn!(
            servers = unproven.join(", "),
            "ACLs are on, and these servers had joined without a proof"
        );
    }
    let token = state.acl_token(&accessor).map(|token| AclTokenDetails::new(&state, token));
    stored(token.map(|token| BootstrapToken { token, servers_without_proof: unproven }), applied.index)
}

/// Says how another first token is allowed, to who was refused one.
fn with_way_back<C: Cluster>(call: &Call<C>, reset: u64, error: ApiError) -> ApiError {
    let index = call.backend.snapshot().acl_bootstrapped();
    let place = call.backend.acl_reset_place().filter(|_| error.status() == StatusCode::BAD_REQUEST);
    let Some(place) = place else { return error };
    let found = if reset > 0 { format!(", where {reset} is written now") } else { String::new() };
    let text = error.text();
    ApiError::bad_request(format!("{text}; to allow another first token write {index} into {place}{found}"))
        .with_kind(error.kind())
}
