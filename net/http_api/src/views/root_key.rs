//! Root keys: their metadata, and the public parts with which others check identities.

use api::view::RootKeyView;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use model::RootKey;
use schemars::JsonSchema;
use serde::Serialize;
use state::State;

/// The keys that check workload identities (RFC 7517).
#[derive(Serialize, JsonSchema)]
pub(crate) struct JsonWebKeySet {
    keys: Vec<JsonWebKey>,
}

/// The public part of a root key.
#[derive(Serialize, JsonSchema)]
struct JsonWebKey {
    #[serde(rename = "use")]
    purpose: &'static str,
    kty: &'static str,
    kid: String,
    alg: &'static str,
    #[serde(rename = "n")]
    modulus: String,
    #[serde(rename = "e")]
    exponent: String,
}

/// The OIDC discovery document of the issuer of workload identities.
#[derive(Serialize, JsonSchema)]
pub(crate) struct OidcDiscovery<'a> {
    id_token_signing_alg_values_supported: &'a [&'a str],
    issuer: &'a str,
    jwks_uri: String,
    response_types_supported: &'a [&'a str],
    subject_types_supported: &'a [&'a str],
}

impl JsonWebKeySet {
    pub(crate) fn new(state: &State) -> Self {
        let keys = state.root_keys().map(|key| JsonWebKey {
            purpose: "sig",
            kty: "RSA",
            kid: key.id.to_string(),
            alg: "RS256",
            modulus: URL_SAFE_NO_PAD.encode(&key.public.modulus.0),
            exponent: URL_SAFE_NO_PAD.encode(&key.public.exponent.0),
        });
        Self { keys: keys.collect() }
    }
}

impl<'a> OidcDiscovery<'a> {
    pub(crate) fn new(issuer: &'a str) -> Self {
        Self {
            id_token_signing_alg_values_supported: &["RS256", "EdDSA"],
            issuer,
            jwks_uri: format!("{}/.well-known/jwks.json", issuer.trim_end_matches('/')),
            response_types_supported: &["code"],
            subject_types_supported: &["public"],
        }
    }
}

pub(crate) fn root_key_view(key: &RootKey) -> RootKeyView {
    RootKeyView {
        algorithm: "aes256-gcm".to_owned(),
        create_index: key.create_index,
        create_time: key.create_time.0,
        key_id: key.id.to_string(),
        modify_index: key.modify_index,
        publish_time: key.publish_time.0,
        state: key.state.as_str().to_owned(),
    }
}
