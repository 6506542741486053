//! Logins through a browser: OpenID Connect with the authorization code flow, and PKCE if it is wanted.
//!
//! ```text
//! begin ──▶ the person logs in at the issuer ──▶ finish: code ─▶ token ─▶ claims
//!   └── a login that nobody finishes is forgotten after [`PATIENCE`]
//! ```

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use model::AuthMethodConfig;
use parking_lot::Mutex;
use primitives::{Nanos, Timestamp};
use serde_json::Value;
use sha2::{Digest, Sha256};
use text::percent_encode;

use crate::fetch::{Ask, json, json_or_status};
use crate::keys::discover;
use crate::verify::audiences;
use crate::{LoginError, verify_jwt};

/// Logins that may be open at a time.
pub const MAX_PENDING: usize = 1_024;
/// The time limit for a login.
const PATIENCE: Nanos = Nanos::from_mins(5);

/// Logins that were begun and not finished.
#[derive(Debug, Default)]
pub struct Pending(Mutex<BTreeMap<String, PendingLogin>>);

#[derive(Debug)]
struct PendingLogin {
    at: Timestamp,
    method: String,
    nonce: String,
    redirect_uri: String,
    /// Proves to the issuer that whoever finishes began.
    verifier: Option<String>,
}

/// The parameters with which the issuer redirects the user back.
#[derive(Debug, Clone, Default)]
pub struct Callback {
    /// Name of the way to log in.
    pub method: String,
    /// The nonce that the caller chose at the start of the login.
    pub nonce: String,
    /// The value that ties the response to the request.
    pub state: String,
    /// The authorization code, which is exchanged for the token.
    pub code: String,
    /// The address that the user was redirected to.
    pub redirect_uri: String,
}

/// A text as a parameter of a URL.
impl Pending {
    /// Begins a login and returns where the person goes. `random` has two fresh random texts.
    ///
    /// # Errors
    /// The issuer cannot be asked, the redirect URI is not allowed, or too many logins are open.
    pub async fn begin(
        &self,
        now: Timestamp,
        config: &AuthMethodConfig,
        asked: &Callback,
        random: [String; 2],
    ) -> Result<String, LoginError> {
        if !config.redirect_uris.contains(&asked.redirect_uri) {
            return Err(LoginError::Config(format!("unauthorized redirect_uri: {}", asked.redirect_uri)));
        }
        let document = discover(config, now).await?;
        let none = || LoginError::Config("the discovery document names no authorization_endpoint".to_owned());
        let endpoint = document["authorization_endpoint"].as_str().ok_or_else(none)?;
        let [state, secret] = random;
        let verifier = config.enable_pkce.then(|| URL_SAFE_NO_PAD.encode(Sha256::digest(secret)));
        let scopes: Vec<&str> =
            std::iter::once("openid").chain(config.scopes.iter().map(String::as_str)).collect();
        let mut parameters = vec![
            ("client_id", config.client_id.clone()),
            ("nonce", asked.nonce.clone()),
            ("redirect_uri", asked.redirect_uri.clone()),
            ("response_type", "code".to_owned()),
            ("scope", scopes.join(" ")),
            ("state", state.clone()),
        ];
        if let Some(verifier) = &verifier {
            parameters.push(("code_challenge", URL_SAFE_NO_PAD.encode(Sha256::digest(verifier))));
            parameters.push(("code_challenge_method", "S256".to_owned()));
        }
        let begun = PendingLogin {
            at: now,
            method: asked.method.clone(),
            nonce: asked.nonce.clone(),
            redirect_uri: asked.redirect_uri.clone(),
            verifier,
        };
        let mut pending = self.0.lock();
        pending.retain(|_, begun| now.since(begun.at) < PATIENCE);
        if pending.len() >= MAX_PENDING {
            return Err(LoginError::Unknown("too many logins are open; try again in a few minutes"));
        }
        pending.insert(state, begun);
        let query: Vec<String> =
            parameters.iter().map(|(name, value)| format!("{name}={}", percent_encode(value))).collect();
        let joint = if endpoint.contains('?') { '&' } else { '?' };
        Ok(format!("{endpoint}{joint}{}", query.join("&")))
    }

    /// Finishes a login and returns the claims of the person. A login is finished once, whatever comes of it.
    ///
    /// # Errors
    /// The login was not begun here, or the issuer does not confirm it.
    pub async fn finish(
        &self,
        now: Timestamp,
        config: &AuthMethodConfig,
        answer: &Callback,
    ) -> Result<Value, LoginError> {
        let begun = self.0.lock().remove(&answer.state);
        let begun = begun
            .filter(|begun| now.since(begun.at) < PATIENCE)
            .filter(|begun| begun.method == answer.method && begun.nonce == answer.nonce)
            .filter(|begun| begun.redirect_uri == answer.redirect_uri)
            .ok_or(LoginError::Unknown("no login was begun with this state and nonce, or it timed out"))?;
        let document = discover(config, now).await?;
        let endpoint = |name: &str| document[name].as_str().map(str::to_owned);
        let mut form = vec![
            ("grant_type".to_owned(), "authorization_code".to_owned()),
            ("code".to_owned(), answer.code.clone()),
            ("redirect_uri".to_owned(), answer.redirect_uri.clone()),
        ];
        form.extend(begun.verifier.map(|verifier| ("code_verifier".to_owned(), verifier)));
        let none = || LoginError::Config("the discovery document names no token_endpoint".to_owned());
        let url = endpoint("token_endpoint").ok_or_else(none)?;
        let methods = &document["token_endpoint_auth_methods_supported"];
        let tokens = exchange(config, &url, methods, form).await?;
        let missing = || LoginError::Issuer { url, problem: "the answer has no id_token".to_owned() };
        let token = tokens["id_token"].as_str().ok_or_else(missing)?;
        let mut claims = verify_jwt(&for_us(config, &document), now, token).await?;
        check_id_token(&config.client_id, &claims)?;
        if claims["nonce"].as_str() != Some(&begun.nonce) {
            return Err(LoginError::Token("the token belongs to another login (nonce)".to_owned()));
        }
        if let Some(url) = endpoint("userinfo_endpoint").filter(|_| !config.disable_user_info) {
            let bearer = tokens["access_token"].as_str().map(str::to_owned);
            let more = json(&url, &config.discovery_ca, Ask::Get { bearer }).await?;
            add(&mut claims, &more)?;
        }
        Ok(claims)
    }
}

/// Has the issuer change a code for tokens. The secret goes into a header, which is what OpenID Connect means when an
/// issuer says nothing, or into the form. An issuer may want one of them for this client, whatever else it can do: one
/// that refuses is asked in the other way, and has not used up the code.
async fn exchange(
    config: &AuthMethodConfig,
    url: &str,
    methods: &Value,
    form: Vec<(String, String)>,
) -> Result<Value, LoginError> {
    let secret = config.client_secret.reveal();
    let by_form = || {
        let mut form = form.clone();
        form.push(("client_id".to_owned(), config.client_id.clone()));
        if !secret.is_empty() {
            form.push(("client_secret".to_owned(), secret.to_owned()));
        }
        Ask::Post { form, basic: None }
    };
    let by_header = || {
        let basic = format!("{}:{}", percent_encode(&config.client_id), percent_encode(secret));
        Ask::Post { form: form.clone(), basic: Some(basic) }
    };
    let known = |name: &str| methods.as_array().is_some_and(|all| all.iter().any(|one| one == name));
    let form_only = known("client_secret_post") && !known("client_secret_basic");
    let ways = match (secret.is_empty(), form_only) {
        (true, _) => vec![by_form()],
        (false, true) => vec![by_form(), by_header()],
        (false, false) => vec![by_header(), by_form()],
    };
    let mut refused = None;
    for way in ways {
        match json_or_status(url, &config.discovery_ca, way).await? {
            Ok(tokens) => return Ok(tokens),
            Err(refusal) => refused = refused.or(Some(refusal)),
        }
        if !matches!(refused.as_ref().map(|refusal| refusal.status.as_u16()), Some(400 | 401)) {
            break;
        }
    }
    let problem = refused.map_or_else(String::new, |refusal| refusal.to_string());
    Err(LoginError::Issuer { url: url.to_owned(), problem })
}

/// Tokens of a login are made for this cluster by the issuer that was asked, unless the configuration says more.
fn for_us(config: &AuthMethodConfig, discovered: &Value) -> AuthMethodConfig {
    let mut config = config.clone();
    if config.bound_audiences.is_empty() {
        config.bound_audiences.push(config.client_id.clone());
    }
    if config.bound_issuer.is_empty() {
        config.bound_issuer.push(discovered["issuer"].as_str().unwrap_or_default().to_owned());
    }
    (config.public_keys, config.jwks_url) = (Vec::new(), String::new());
    config
}

/// Checks what an ID token needs beyond being a valid JWT: an expiry, and this client as its recipient.
fn check_id_token(client_id: &str, claims: &Value) -> Result<(), LoginError> {
    if claims["exp"].is_null() {
        return Err(LoginError::Token("the ID token has no expiration time (exp)".to_owned()));
    }
    let is_ours = match claims["azp"].as_str() {
        Some(party) => party == client_id,
        None => audiences(claims).contains(&client_id),
    };
    if !is_ours {
        return Err(LoginError::Token("the ID token was issued to another client (azp, aud)".to_owned()));
    }
    Ok(())
}

/// Adds what the issuer says about a person; it must be the same person.
fn add(claims: &mut Value, more: &Value) -> Result<(), LoginError> {
    if more["sub"] != claims["sub"] {
        return Err(LoginError::Token("the issuer tells about another person (sub)".to_owned()));
    }
    if let (Some(claims), Some(more)) = (claims.as_object_mut(), more.as_object()) {
        for (name, value) in more {
            claims.entry(name.clone()).or_insert_with(|| value.clone());
        }
    }
    Ok(())
}
