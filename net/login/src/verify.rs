//! Verification of a token: issuer, audience and time.

use jsonwebtoken::errors::ErrorKind;
use jsonwebtoken::{Validation, decode, decode_header};
use model::AuthMethodConfig;
use primitives::{Nanos, Timestamp};
use serde_json::Value;

use crate::keys::{Key, keys};
use crate::{LoginError, es512};

/// Leeway of expiration and beginning when a way to log in says nothing.
const LEEWAY: Nanos = Nanos::from_secs(150);
/// By how much clocks may differ when it says nothing.
const SKEW: Nanos = Nanos::from_secs(60);

/// Checks a token and returns its claims.
///
/// # Errors
/// [`LoginError`]: the token is refused, or the keys cannot be had.
pub async fn verify_jwt(config: &AuthMethodConfig, now: Timestamp, token: &str) -> Result<Value, LoginError> {
    // A token that was read from a file often ends in a newline.
    let token = token.trim();
    let invalid = |problem: String| {
        LoginError::Token(format!(
            "unable to verify signature of JWT token: error verifying token signature: {problem}"
        ))
    };
    let key_id = match es512::header(token) {
        Some(header) => header["kid"].as_str().map(str::to_owned),
        None => decode_header(token).map_err(|error| invalid(explain(&error, token)))?.kid,
    };
    let keys = keys(config, now, key_id.as_deref()).await?;
    let found = keys.iter().find_map(|key| signed(config, key, token));
    let claims =
        found.ok_or_else(|| invalid("no known key successfully validated the token signature".to_owned()))?;
    check_claims(config, now, &claims).map_err(LoginError::Token)?;
    Ok(claims)
}

/// Says what is wrong with a token that cannot be read.
fn explain(error: &jsonwebtoken::errors::Error, token: &str) -> String {
    match error.kind() {
        ErrorKind::Base64(_) => {
            let head = token.split('.').next().unwrap_or_default();
            let wrong =
                head.bytes().position(|byte| !byte.is_ascii_alphanumeric() && !matches!(byte, b'-' | b'_'));
            format!("illegal base64 data at input byte {}", wrong.unwrap_or(head.len() / 4 * 4))
        }
        _ => error.to_string(),
    }
}

/// The claims, if a key signed them with an algorithm that is allowed.
fn signed(config: &AuthMethodConfig, key: &Key, token: &str) -> Option<Value> {
    if es512::header(token).is_some() {
        let allowed = &config.signing_algorithms;
        return es512::verify(key, token)
            .filter(|_| allowed.is_empty() || allowed.iter().any(|name| name == es512::NAME));
    }

    let mut validation = Validation::new_for_family(key.family);
    if !config.signing_algorithms.is_empty() {
        validation.algorithms.retain(|one| config.signing_algorithms.contains(&format!("{one:?}")));
    }
    // Claims are checked by `check_claims`, for which time is an input.
    validation.required_spec_claims.clear();
    (validation.validate_exp, validation.validate_nbf, validation.validate_aud) = (false, false, false);
    decode::<Value>(token, &key.key, &validation).ok().map(|token| token.claims)
}

fn check_claims(config: &AuthMethodConfig, now: Timestamp, claims: &Value) -> Result<(), String> {
    let time = |name: &str| {
        claims[name].as_f64().or_else(|| claims[name].as_str()?.parse().ok()).map(|seconds| {
            #[expect(
                clippy::cast_possible_truncation,
                reason = "seconds since the epoch; the cast stops at the bounds"
            )]
            let seconds = seconds as i64;
            Timestamp(seconds.saturating_mul(1_000_000_000))
        })
    };
    for name in ["exp", "nbf"] {
        if !claims[name].is_null() && time(name).is_none() {
            return Err(format!("invalid time ({name}) claim: not a number"));
        }
    }
    let leeway = |given: Nanos, default: Nanos| match given.0 {
        0 => default,
        1.. => given,
        // A negative leeway is none.
        _ => Nanos::ZERO,
    };
    let skew = leeway(config.clock_skew_leeway, SKEW);
    let (end, start, issued) = (time("exp"), time("nbf"), time("iat"));
    if end.is_none() && start.is_none() && issued.is_none() {
        return Err(
            "no issued at (iat), not before (nbf), or expiration time (exp) claims in token".to_owned()
        );
    }
    // A token without an end is valid for a while after its beginning, and the other way round.
    let end = match end {
        Some(end) => end + config.expiration_leeway.max(Nanos::ZERO),
        None => issued.max(start).unwrap_or_default() + leeway(config.expiration_leeway, LEEWAY),
    };
    if end + skew < now {
        return Err("invalid expiration time (exp) claim: token is expired".to_owned());
    }
    if start.is_some_and(|start| start - skew - config.not_before_leeway.max(Nanos::ZERO) > now) {
        return Err("invalid not before (nbf) claim: token not yet valid".to_owned());
    }
    if issued.is_some_and(|issued| issued - skew > now) {
        return Err("invalid issued at (iat) claim: token issued in the future".to_owned());
    }
    let issuer = claims["iss"].as_str().unwrap_or_default();
    if !config.bound_issuer.is_empty() && !config.bound_issuer.iter().any(|bound| bound == issuer) {
        return Err("invalid issuer (iss) claim".to_owned());
    }
    let audiences = audiences(claims);
    let bound = &config.bound_audiences;
    // A token that was made for somebody else is refused even if nobody is named here.
    let meant = audiences.iter().any(|audience| bound.iter().any(|bound| bound == audience));
    let free = bound.is_empty() && audiences.is_empty();
    if !meant && !free {
        return Err(
            "invalid audience (aud) claim: audience claim does not match any expected audience".to_owned()
        );
    }
    Ok(())
}

pub(crate) fn audiences(claims: &Value) -> Vec<&str> {
    match &claims["aud"] {
        Value::Array(many) => many.iter().filter_map(Value::as_str).collect(),
        single => single.as_str().into_iter().collect(),
    }
}
