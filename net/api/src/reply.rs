//! An answer and what came with it.
//!
//! Purpose: keep the JSON for `-json` beside the struct that is shown.
//! Limits: the struct holds the fields that are shown; the JSON holds all.

use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::client::MAX_BODY;
use crate::{ApiError, Response};

/// An answer, decoded and raw.
#[derive(Debug, Clone)]
pub struct Reply<T> {
    /// The part of it that is shown.
    pub value: T,
    /// All of it, with the keys in the order of the agent.
    pub raw: Value,
    /// The metadata from the headers.
    pub meta: Meta,
}

/// The metadata in the headers of an answer.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Meta {
    /// Index to wait on in the next blocking query; 0 when the route has none.
    pub index: u64,
    /// Whether the answering server knew a leader; `None` on routes that do not say.
    pub known_leader: Option<bool>,
    /// Milliseconds since the answering server last heard from its leader.
    pub last_contact_ms: u64,
    /// Token of the next page; empty on the last.
    pub next_token: String,
}

impl Meta {
    pub(crate) fn from_headers(headers: &http::HeaderMap) -> Meta {
        // The next token holds an ID, which need not be ASCII.
        let text = |name: &str| headers.get(name).and_then(|value| str::from_utf8(value.as_bytes()).ok());
        let number = |name: &str| text(name).and_then(|value| value.parse().ok()).unwrap_or(0);
        Meta {
            // Whoever waits for more than 0 does not wait at all.
            index: text("x-nomad-index").map_or(0, |_| number("x-nomad-index").max(1)),
            known_leader: text("x-nomad-knownleader").map(|value| value == "true"),
            last_contact_ms: number("x-nomad-lastcontact"),
            next_token: text("x-nomad-nexttoken").unwrap_or_default().to_owned(),
        }
    }
}

/// An answer that is JSON, before it has a type.
pub(crate) struct RawReply {
    raw: Value,
    pub(crate) meta: Meta,
    url: String,
}

impl RawReply {
    /// Reads a whole answer; another status than 2xx is an error.
    pub(crate) async fn read(response: Response) -> Result<RawReply, ApiError> {
        let response = response.checked().await?;
        let (meta, url) = (response.meta(), response.url.clone());
        let bytes = response.collect(MAX_BODY).await?;
        let raw = if bytes.is_empty() { Ok(Value::Null) } else { serde_json::from_slice(&bytes) };
        match raw {
            Ok(raw) => Ok(RawReply { raw, meta, url }),
            Err(error) => Err(ApiError::Decode { url, reason: error.to_string() }),
        }
    }

    pub(crate) fn decode<T: DeserializeOwned>(self) -> Result<Reply<T>, ApiError> {
        let RawReply { raw, meta, url } = self;
        match T::deserialize(&raw) {
            Ok(value) => Ok(Reply { value, raw, meta }),
            Err(error) => Err(ApiError::Decode { url, reason: error.to_string() }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_next_token_may_be_any_text() {
        let mut headers = http::HeaderMap::new();
        headers
            .insert("x-nomad-nexttoken", http::HeaderValue::from_bytes("default.café".as_bytes()).unwrap());
        assert_eq!(Meta::from_headers(&headers).next_token, "default.café");
    }
}
