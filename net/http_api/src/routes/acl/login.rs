//! `/v1/acl/login` and `/v1/acl/oidc/…`: a token of somebody else's for one of this cluster.

use std::sync::Arc;

use api::request::{LoginRequest, OidcAuthUrlRequest, OidcCompleteRequest};
use api::view::OidcAuthUrl;
use control::request::acl::{NewToken, admit_token};
use http::StatusCode;
use login::{Callback, Claims, LoginError, claims_of, verify_jwt};
use model::{AclAuthMethod, AclToken, AuthMethodConfig, RoleLink, Secret};
use serde::Serialize;
use state::State;
use state::apply::AclCommand;

use super::document::{lifetimes, new_id, propose, refused};
use super::forward_region::ask_authority;
use super::{enabled, open};
use crate::cluster::Cluster;
use crate::filter::Filter;
use crate::route::{Method, Reach};
use crate::views::acl::AclTokenDetails;
use crate::views::hash;
use crate::{ApiError, Call, ErrorKind, Json, Meta, Reply, Route};

pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let open = |path, handler| open(Method::Write, path, Reach::Leader, handler);
    vec![
        open("/v1/acl/login", enabled(jwt::<C>).takes::<LoginRequest>()),
        open("/v1/acl/oidc/auth-url", enabled(begin::<C>).takes::<OidcAuthUrlRequest>()),
        open("/v1/acl/oidc/complete-auth", enabled(finish::<C>).takes::<OidcCompleteRequest>()),
    ]
}

/// Refuses a request with empty fields. Each field comes with the words that name it, and `what` names the request.
fn require(what: &str, fields: &[(&String, &str)]) -> Result<(), ApiError> {
    let missing = fields.iter().filter(|(value, _)| value.is_empty());
    let lines: Vec<String> = missing.map(|(_, words)| format!("\t* missing {words}\n")).collect();
    if lines.is_empty() {
        return Ok(());
    }
    let noun = if lines.len() == 1 { "error" } else { "errors" };
    let text = format!("invalid {what} request: {} {noun} occurred:\n{}\n", lines.len(), lines.concat());
    Err(ApiError::bad_request(text))
}

/// The way to log in of a name, which must be of a type.
fn method(
    state: &State,
    name: &str,
    wanted: &str,
) -> Result<(Arc<AclAuthMethod>, AuthMethodConfig), ApiError> {
    let missing =
        || ApiError::bad_request(format!("auth-method {name:?} not found")).with_kind(ErrorKind::NotFound);
    let method = state.acl_auth_method(name).ok_or_else(missing)?;
    if method.method_type != wanted {
        return Err(ApiError::bad_request(format!("unsupported auth-method type: {}", method.method_type)));
    }
    Ok((Arc::clone(method), method.config.clone().unwrap_or_default()))
}

#[expect(clippy::needless_pass_by_value, reason = "it is what map_err hands over")]
fn not_logged_in(error: LoginError) -> ApiError {
    let text = error.to_string();
    match error {
        LoginError::Token(_) => ApiError::new(StatusCode::UNAUTHORIZED, text),
        LoginError::Config(_) | LoginError::Unknown(_) => ApiError::bad_request(text),
        LoginError::Issuer { .. } => ApiError::internal(text).with_kind(ErrorKind::Unavailable),
    }
}

/// Has a login that gives a token for all regions answered where such tokens are made.
async fn elsewhere<C: Cluster>(
    call: &mut Call<C>,
    method: &AclAuthMethod,
    request: &impl Serialize,
) -> Result<Option<Reply>, ApiError> {
    if method.token_locality == "global" { ask_authority(call, Some(request)).await } else { Ok(None) }
}

/// `POST /v1/acl/login`
async fn jwt<C: Cluster>(mut call: Call<C>) -> Result<Json<AclTokenDetails<'static>>, ApiError> {
    let request: LoginRequest = call.take().await?;
    let fields = [(&request.auth_method_name, "auth method name"), (&request.login_token.0, "login token")];
    require("login", &fields)?;

    let (method, config) = method(&call.backend.snapshot(), &request.auth_method_name, "JWT")?;
    if let Some(reply) = elsewhere(&mut call, &method, &request).await? {
        return Ok(Json::assume(reply));
    }
    let claims =
        verify_jwt(&config, call.backend.now(), &request.login_token.0).await.map_err(not_logged_in)?;
    log_claims(&method, &config, &claims);
    give_token(&call, &method, &claims_of(&config, &claims).map_err(not_logged_in)?).await
}

/// `POST /v1/acl/oidc/auth-url`
async fn begin<C: Cluster>(mut call: Call<C>) -> Result<Json<OidcAuthUrl>, ApiError> {
    let request: OidcAuthUrlRequest = call.take().await?;
    let fields = [
        (&request.auth_method_name, "auth method name"),
        (&request.client_nonce.0, "client nonce"),
        (&request.redirect_uri, "redirect URI"),
    ];
    require("OIDC auth-url", &fields)?;

    let (method, config) = method(&call.backend.snapshot(), &request.auth_method_name, "OIDC")?;
    if let Some(reply) = elsewhere(&mut call, &method, &request).await? {
        return Ok(Json::assume(reply));
    }
    let callback = Callback {
        method: request.auth_method_name,
        nonce: request.client_nonce.0,
        redirect_uri: request.redirect_uri,
        ..Callback::default()
    };
    let random = [new_id(&call), format!("{}{}", new_id(&call), new_id(&call))];
    let begun = call.backend.logins().begin(call.backend.now(), &config, &callback, random).await;
    Json::new(&OidcAuthUrl { auth_url: begun.map_err(not_logged_in)? })
}

/// `POST /v1/acl/oidc/complete-auth`
async fn finish<C: Cluster>(mut call: Call<C>) -> Result<Json<AclTokenDetails<'static>>, ApiError> {
    let request: OidcCompleteRequest = call.take_optional().await?.unwrap_or_default();
    let fields = [
        (&request.auth_method_name, "auth method name"),
        (&request.client_nonce.0, "client nonce"),
        (&request.state, "state"),
        (&request.code.0, "code"),
        (&request.redirect_uri, "redirect URI"),
    ];
    require("OIDC complete-auth", &fields)?;

    let (method, config) = method(&call.backend.snapshot(), &request.auth_method_name, "OIDC")?;
    if let Some(reply) = elsewhere(&mut call, &method, &request).await? {
        return Ok(Json::assume(reply));
    }
    let answer = Callback {
        method: request.auth_method_name,
        nonce: request.client_nonce.0,
        redirect_uri: request.redirect_uri,
        state: request.state,
        code: request.code.0,
    };
    let claims =
        call.backend.logins().finish(call.backend.now(), &config, &answer).await.map_err(not_logged_in)?;
    log_claims(&method, &config, &claims);
    let claims = claims_of(&config, &claims).map_err(not_logged_in)?;
    give_token(&call, &method, &claims).await
}

/// Puts claims into a name: `${value.team}`, and whatever else is given. None when one is not there.
fn fill(text: &str, claims: &Claims, more: &[(&str, &str)]) -> Option<String> {
    let mut filled = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once("${") {
        let (name, after) = after.split_once('}')?;
        let name = name.trim();
        let claim = name.strip_prefix("value.").and_then(|name| claims.values.get(name)).map(String::as_str);
        let other = more.iter().find(|(known, _)| *known == name).map(|(_, value)| *value);
        filled += before;
        filled += claim.or(other)?;
        rest = after;
    }
    Some(filled + rest)
}

/// A selector whose result depends on a missing claim does not match, so that a lack of claims never grants rights.
fn selects(selector: &str, claims: &serde_json::Value) -> bool {
    selector.is_empty()
        || Filter::parse(selector).is_ok_and(|filter| filter.three_valued().matches(claims).unwrap_or(false))
}

/// The token that the binding rules of a way to log in give to somebody with these claims.
fn bind(state: &State, method: &AclAuthMethod, claims: &Claims) -> Option<AclToken> {
    let document = claims.to_json();
    let mut token = AclToken { token_type: "client".to_owned(), ..AclToken::default() };
    for rule in state.acl_binding_rules().filter(|rule| rule.auth_method == method.name) {
        if !selects(&rule.selector, &document) {
            continue;
        }
        let Some(name) = fill(&rule.bind_name, claims, &[]) else { continue };
        match rule.bind_type.as_str() {
            "management" => "management".clone_into(&mut token.token_type),
            "role" => token.roles.extend(
                state
                    .acl_role_named(&name)
                    .map(|role| RoleLink { id: role.id.clone(), name: role.name.clone() }),
            ),
            "policy" if state.acl_policy(&name).is_some() => token.policies.push(name),
            _ => {}
        }
    }
    if token.is_management() {
        (token.roles, token.policies) = (Vec::new(), Vec::new());
    }
    let anything = token.is_management() || !token.roles.is_empty() || !token.policies.is_empty();
    anything.then_some(token)
}

/// Shows whoever writes binding rules what the provider sends.
fn log_claims(method: &AclAuthMethod, config: &AuthMethodConfig, claims: &impl std::fmt::Display) {
    if config.verbose {
        tracing::info!(method = method.name, %claims, "the claims of a login");
    }
}

async fn give_token<C: Cluster>(
    call: &Call<C>,
    method: &AclAuthMethod,
    claims: &Claims,
) -> Result<Json<AclTokenDetails<'static>>, ApiError> {
    let state = call.backend.snapshot();
    let nothing =
        || ApiError::bad_request("no role or policy bindings matched").with_kind(ErrorKind::PermissionDenied);
    let mut token = bind(&state, method, claims).ok_or_else(nothing)?;
    let names =
        [("auth_method_type", method.method_type.as_str()), ("auth_method_name", method.name.as_str())];
    token.name = fill(&method.token_name_format, claims, &names).ok_or_else(|| {
        ApiError::bad_request("the format of token names asks for a claim that is not there")
    })?;
    token.global = method.token_locality == "global";
    token.expiration_ttl = method.max_token_ttl;
    let new = NewToken { accessor: new_id(call), secret: Secret::new(new_id(call)), is_import: false };
    let token = admit_token(&state, call.backend.now(), lifetimes(call), token, new).map_err(refused)?;
    let token = AclToken { hash: hash(token.to_json()), ..token };
    let accessor = token.accessor_id.clone();
    propose(call, AclCommand::UpsertTokens(vec![token])).await?;
    let state = call.backend.snapshot();
    let token = state.acl_token(&accessor).ok_or_else(ApiError::permission_denied)?;
    Ok(Json::new(&AclTokenDetails::new(&state, token))?.with_meta(Meta::write(0)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn claims() -> Claims {
        Claims {
            values: [("name".to_owned(), "ann".to_owned())].into(),
            lists: [("groups".to_owned(), vec!["a".to_owned(), "b".to_owned()])].into(),
        }
    }

    #[test]
    fn a_placeholder_may_have_spaces() {
        assert_eq!(fill("team-${ value.name }", &claims(), &[]).as_deref(), Some("team-ann"));
    }

    #[test]
    fn a_missing_claim_matters_only_if_the_result_depends_on_it() {
        for (selector, expected) in [
            (r#"value.team == "a" or value.name == "ann""#, true),
            (r#"value.name == "ann" or value.team == "a""#, true),
            (r#"any list.groups as g { value.team == "a" or g == "b" }"#, true),
            (r#"value.team != "a" and value.name == "ann""#, false),
            (r#"not (value.team == "a" or value.name == "bob")"#, false),
        ] {
            assert_eq!(selects(selector, &claims().to_json()), expected, "{selector}");
        }
    }
}
