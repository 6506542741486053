//! JSON Web Tokens (RFC 7519) that the servers sign themselves.
//!
//! Only RS256 exists here and the key is chosen by its id, so a token cannot choose how it is checked: that is why
//! these few lines take the place of a library for tokens of every kind.
//! Limits: a token has at most [`MAX_TOKEN`] bytes.

use aws_lc_rs::signature::{RSA_PKCS1_2048_8192_SHA256, RsaPublicKeyComponents};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use primitives::{Nanos, PublicKey, RootKeyId, Timestamp};
use serde_json::{Value, json};

use crate::KeyringError;

/// Longest token that is read, in bytes.
const MAX_TOKEN: usize = 16 << 10;
/// The tolerated clock skew between servers.
const SKEW: Nanos = Nanos::from_secs(60);

/// The reason for rejecting a token.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TokenError {
    /// It is none, or none of ours.
    #[error("this is not a token of this cluster")]
    Malformed,
    /// The signature is not right.
    #[error("the signature of the token is not valid")]
    Signature,
    /// Its time is over or has not come.
    #[error("the token is not valid at this time")]
    Time,
}

pub(crate) fn sign(
    key: RootKeyId,
    claims: &Value,
    signature: impl Fn(&[u8]) -> Result<Vec<u8>, KeyringError>,
) -> Result<String, KeyringError> {
    let head = json!({ "alg": "RS256", "kid": key.to_string(), "typ": "JWT" });
    let part = |value: &Value| URL_SAFE_NO_PAD.encode(value.to_string());
    let mut token = format!("{}.{}", part(&head), part(claims));
    let signature = signature(token.as_bytes())?;
    token.push('.');
    token.push_str(&URL_SAFE_NO_PAD.encode(signature));
    Ok(token)
}

/// The key that a token says it is signed with; none if it is no token of ours.
#[must_use]
pub fn key_of_token(token: &str) -> Option<RootKeyId> {
    let head = token.split('.').next().filter(|_| token.len() <= MAX_TOKEN)?;
    let head: Value = serde_json::from_slice(&URL_SAFE_NO_PAD.decode(head).ok()?).ok()?;
    head["kid"].as_str().filter(|_| head["alg"] == "RS256")?.parse().ok()
}

/// Checks a token with the key that it names and returns its claims.
///
/// # Errors
/// [`TokenError`]; whoever asks with such a token is nobody.
pub fn verify_token(token: &str, key: &PublicKey, now: Timestamp) -> Result<Value, TokenError> {
    let (message, signature) =
        token.rsplit_once('.').filter(|_| token.len() <= MAX_TOKEN).ok_or(TokenError::Malformed)?;
    let signature = URL_SAFE_NO_PAD.decode(signature).map_err(|_| TokenError::Malformed)?;
    RsaPublicKeyComponents { n: &key.modulus.0, e: &key.exponent.0 }
        .verify(&RSA_PKCS1_2048_8192_SHA256, message.as_bytes(), &signature)
        .map_err(|_| TokenError::Signature)?;
    let claims = message.split_once('.').and_then(|(_, claims)| URL_SAFE_NO_PAD.decode(claims).ok());
    let claims: Value =
        claims.and_then(|claims| serde_json::from_slice(&claims).ok()).ok_or(TokenError::Malformed)?;
    let time = |name: &str| claims[name].as_i64().map(|seconds| Timestamp(Nanos::from_secs(seconds).0));
    let over = time("exp").is_some_and(|end| end <= now);
    // One that never expires is never signed again, so a wrong date at its signing must not count.
    let early = time("exp").and(time("nbf")).is_some_and(|start| start > now + SKEW);
    if over || early { Err(TokenError::Time) } else { Ok(claims) }
}
