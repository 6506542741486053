//! Public keys of issuers.
//!
//! Keys are asked for at each login, so that one that was taken back ends at once. An issuer that cannot be asked keeps
//! nobody out: what it said last holds for [`LONGEST`].

use std::collections::BTreeMap;

use jsonwebtoken::jwk::JwkSet;
use jsonwebtoken::{AlgorithmFamily, DecodingKey};
use model::AuthMethodConfig;
use parking_lot::Mutex;
use primitives::{Nanos, Timestamp};
use serde_json::Value;

use crate::LoginError;
use crate::fetch::{Ask, json};

/// The time for which an issuer's last answer stays valid while the issuer is unreachable.
const LONGEST: Nanos = Nanos::from_mins(24 * 60);
/// Documents that are remembered.
const MAX_KNOWN: usize = 64;

/// The last answers of issuers, by address and the certificate authorities trusted for it.
type DocumentCache = BTreeMap<(String, Vec<String>), (Timestamp, Value)>;

static KNOWN: Mutex<DocumentCache> = Mutex::new(DocumentCache::new());

/// Asks for a document, or returns the last one while the issuer does not answer. JSON without the `required` field,
/// such as a maintenance notice, counts as no answer.
async fn document(
    now: Timestamp,
    url: &str,
    authorities: &[String],
    required: &str,
) -> Result<Value, LoginError> {
    let answer = match json(url, authorities, Ask::Get { bearer: None }).await {
        Ok(found) if found.get(required).is_none() => Err(LoginError::Issuer {
            url: url.to_owned(),
            problem: format!("the answer has no field {required:?}"),
        }),
        answer => answer,
    };
    let mut known = KNOWN.lock();
    known.retain(|_, (at, _)| now.since(*at) < LONGEST);
    let place = (url.to_owned(), authorities.to_vec());
    match answer {
        Ok(found) => {
            known.insert(place, (now, found.clone()));
            if known.len() > MAX_KNOWN {
                let oldest = known.iter().min_by_key(|(_, (at, _))| *at).map(|(place, _)| place.clone());
                known.retain(|place, _| Some(place) != oldest.as_ref());
            }
            Ok(found)
        }
        Err(error) => {
            let Some((at, last)) = known.get(&place) else { return Err(error) };
            let until = *at + LONGEST;
            tracing::warn!(%error, %until, "the identity provider is unavailable; using its last answer");
            Ok(last.clone())
        }
    }
}

/// A key, and the algorithms that it may be used with.
pub(crate) struct Key {
    pub(crate) key: DecodingKey,
    pub(crate) family: AlgorithmFamily,
}

/// Finds the keys that a way to log in trusts. `id` is the one that a token names.
pub(crate) async fn keys(
    config: &AuthMethodConfig,
    now: Timestamp,
    id: Option<&str>,
) -> Result<Vec<Key>, LoginError> {
    if !config.public_keys.is_empty() {
        return config.public_keys.iter().map(|pem| from_pem(pem)).collect();
    }
    let (url, authorities) = if config.jwks_url.is_empty() {
        let discovered = discover(config, now).await?;
        let url = discovered["jwks_uri"].as_str().map(str::to_owned);
        let none = || LoginError::Config("the discovery document names no jwks_uri".to_owned());
        (url.ok_or_else(none)?, config.discovery_ca.clone())
    } else {
        let authority = Some(config.jwks_ca.clone()).filter(|pem| !pem.is_empty());
        (config.jwks_url.clone(), authority.into_iter().collect())
    };
    let set = document(now, &url, &authorities, "keys").await?;
    let set: JwkSet = serde_json::from_value(set).map_err(|error| LoginError::Issuer {
        url,
        problem: format!("the answer is not a valid key set: {error}"),
    })?;
    let named = set.keys.iter().filter(|key| id.is_none() || key.common.key_id.as_deref() == id);
    let keys = named.filter_map(|jwk| DecodingKey::from_jwk(jwk).ok());
    Ok(keys.map(|key| Key { family: key.family(), key }).collect())
}

/// Reads the discovery document of an issuer, which must be about that issuer.
pub(crate) async fn discover(config: &AuthMethodConfig, now: Timestamp) -> Result<Value, LoginError> {
    let issuer = config.discovery_url.trim_end_matches('/');
    let url = format!("{issuer}/.well-known/openid-configuration");
    let document = document(now, &url, &config.discovery_ca, "issuer").await?;
    let named = document["issuer"].as_str().unwrap_or_default();
    if named.trim_end_matches('/') == issuer {
        Ok(document)
    } else {
        Err(LoginError::Issuer { url, problem: format!("the document is about another issuer, {named:?}") })
    }
}

fn from_pem(pem: &str) -> Result<Key, LoginError> {
    let pem = pem.as_bytes();
    let key = DecodingKey::from_rsa_pem(pem)
        .or_else(|_| DecodingKey::from_ec_pem(pem))
        .or_else(|_| DecodingKey::from_ed_pem(pem))
        .map_err(|error| LoginError::Config(format!("error parsing public key: {error}")))?;
    Ok(Key { family: key.family(), key })
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use connector::fixture::{Mock, Security, response};

    use super::*;

    #[tokio::test]
    async fn keys_outlast_a_maintenance_notice_even_if_the_cache_was_full() {
        let old =
            (0..MAX_KNOWN).map(|number| ((number.to_string(), Vec::new()), (Timestamp(1), Value::Null)));
        KNOWN.lock().extend(old);
        let has_answered = AtomicBool::new(false);
        let issuer = Mock::server(Security::Plain, move |_| {
            let is_down = has_answered.swap(true, Ordering::Relaxed);
            response(200, if is_down { r#"{"status":"maintenance"}"# } else { r#"{"keys":[]}"# })
        });

        let url = format!("http://{}", issuer.address);
        for _ in 0..3 {
            assert!(document(Timestamp(2), &url, &[], "keys").await.unwrap()["keys"].is_array());
        }
        assert_eq!(KNOWN.lock().len(), MAX_KNOWN);
    }
}
