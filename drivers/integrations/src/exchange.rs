//! One JSON request to Vault or Consul, and the ways in which it fails.
//!
//! Limits: a connection for each request; responses of [`MAX_RESPONSE`] bytes; errors of [`MAX_MESSAGE`] characters.

use std::time::Duration;

use executor::chain;
use http_body_util::Full;
use hyper::StatusCode;
use hyper::body::Bytes;
use hyper::http::request::Builder;
use serde_json::Value;

use crate::http::{self, HttpAnswer};
use crate::redaction::redacted;
use crate::tls::Tls;

const MAX_RESPONSE: usize = 16 << 20;
const MAX_MESSAGE: usize = 300;

/// An error from a request to Vault or Consul. The message quotes no token and nothing secret that was sent.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RemoteError {
    /// The server is unreachable, sealed, overloaded or broken.
    #[error("{0}")]
    Unavailable(String),
    /// The server works, and rejects this request.
    #[error("{message}")]
    Refused {
        /// The status of its response.
        status: StatusCode,
        /// Its reason.
        message: String,
    },
}

impl RemoteError {
    /// A response that lacks what was asked for.
    pub fn not_found(message: &str) -> Self {
        Self::Refused { status: StatusCode::NOT_FOUND, message: message.to_owned() }
    }

    /// The status of a refusal; none for an outage.
    pub const fn status(&self) -> Option<StatusCode> {
        match self {
            Self::Unavailable(_) => None,
            Self::Refused { status, .. } => Some(*status),
        }
    }
}

/// A server that requests are sent to.
pub(super) struct Peer<'a> {
    /// Its name in messages.
    pub(super) name: &'static str,
    /// `host:port`, or the path of a unix socket.
    pub(super) address: &'a str,
    pub(super) tls: Option<Tls>,
    pub(super) timeout: Duration,
}

impl Peer<'_> {
    /// Sends a request with those of the headers that are not empty, and returns the response whatever its status.
    pub(super) async fn send(
        &self,
        request: Builder,
        headers: &[(&str, &str)],
        body: &Value,
    ) -> Result<HttpAnswer, RemoteError> {
        let Self { name, address, timeout, .. } = self;
        let failed = |reason: String| {
            RemoteError::Unavailable(format!("{name} at {address} is unreachable: {reason}"))
        };
        let mut request =
            request.header("host", if address.starts_with('/') { "localhost" } else { address });
        for (header, value) in headers.iter().filter(|(_, value)| !value.is_empty()) {
            request = request.header(*header, *value);
        }
        let body = if body.is_null() { Bytes::new() } else { body.to_string().into() };
        let request = request.body(Full::new(body)).map_err(|error| RemoteError::Refused {
            status: StatusCode::BAD_REQUEST,
            message: format!("the request to {name} is invalid: {error}"),
        })?;
        // Boxed, since hundreds of watchers would each hold room for a TLS connection while they sleep.
        let asked = Box::pin(http::ask(address, self.tls.as_ref(), request, |_| MAX_RESPONSE));
        let answer = tokio::time::timeout(*timeout, asked).await;
        answer
            .map_err(|_| failed(format!("no response within {timeout:?}")))?
            .map_err(|error| failed(chain(&error)))
    }
}

/// Returns the JSON of a successful response, null if it is empty. An error has the strings of `secret` removed.
pub(super) fn decode(name: &str, answer: &HttpAnswer, secret: &Value) -> Result<Value, RemoteError> {
    let json = if answer.body.is_empty() { Ok(Value::Null) } else { serde_json::from_slice(&answer.body) };
    let status = answer.status;
    if status.is_success() {
        let broken = |_| format!("the response of {name} is not JSON of at most {MAX_RESPONSE} bytes");
        return json.map_err(broken).map_err(RemoteError::Unavailable);
    }
    let reason = match json {
        Ok(json) => strings(&json["errors"]).join("; "),
        Err(_) => String::from_utf8_lossy(&answer.body).into_owned(),
    };
    let reason = redacted(reason, strings(secret));
    let reason = reason.split_whitespace().collect::<Vec<_>>().join(" ");
    let reason: String =
        reason.trim_start_matches("1 error occurred: * ").chars().take(MAX_MESSAGE).collect();
    let reason = if reason.is_empty() { status.canonical_reason().unwrap_or_default() } else { &reason };
    let message = format!("{name} responded with {}: {reason}", status.as_u16());
    // 412 comes from a standby that is behind.
    let passes = status.is_server_error()
        || matches!(status, StatusCode::TOO_MANY_REQUESTS | StatusCode::PRECONDITION_FAILED);
    Err(if passes { RemoteError::Unavailable(message) } else { RemoteError::Refused { status, message } })
}

/// Every string in a document, however deep.
pub fn strings(json: &Value) -> Vec<&str> {
    match json {
        Value::String(text) => vec![text],
        Value::Array(items) => items.iter().flat_map(strings).collect(),
        Value::Object(fields) => fields.values().flat_map(strings).collect(),
        Value::Null | Value::Bool(_) | Value::Number(_) => Vec::new(),
    }
}

/// Percent-encodes each segment of a path.
pub fn encode_path(path: &str) -> String {
    path.split('/').map(text::percent_encode).collect::<Vec<_>>().join("/")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn failure(status: u16, body: &str) -> RemoteError {
        let status = StatusCode::from_u16(status).unwrap();
        let answer =
            HttpAnswer { status, location: None, headers: hyper::HeaderMap::new(), body: body.into() };
        decode("Vault", &answer, &json!({ "data": { "password": "hunter2" } })).unwrap_err()
    }

    #[test]
    fn outages_are_told_from_refusals() {
        let refused =
            [200, 400, 403, 404, 412, 429, 500, 503].map(|status| failure(status, "{").status().is_some());
        assert_eq!(refused, [false, true, true, true, false, false, false, false]);
    }

    #[test]
    fn an_error_quotes_neither_what_was_sent_nor_data() {
        let error =
            failure(400, r#"{"errors":["1 error occurred:\n\t* hunter2 is weak\n"],"data":{"a":"b"}}"#);
        assert_eq!(error.to_string(), "Vault responded with 400: <redacted> is weak");
    }
}
