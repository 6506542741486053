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

/// Asks for a document, or returns the last one while the issuer does not answer.
async fn document(now: Timestamp, url: &str, authorities: &[String]) -> Result<Value, LoginError> {
    let asked = json(url, authorities, Ask::Get { bearer: None }).await;
    let mut known = KNOWN.lock();
    known.retain(|_, (at, _)| now.since(*at) < LONGEST);
    let place = (url.to_owned(), authorities.to_vec());
    match asked {
        Ok(found) => {
            if known.len() < MAX_KNOWN || known.contains_key(&place) {
                known.insert(place, (now, found.clone()));
            }
            Ok(found)
        }
        Err(error) => known.get(&place).map(|(_, last)| last.clone()).ok_or(error),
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
    let set = document(now, &url, &authorities).await?;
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
    let document = document(now, &url, &config.discovery_ca).await?;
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
