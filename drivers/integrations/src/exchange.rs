//! One JSON request to Vault or Consul, and the ways in which it fails.
//!
//! Limits: responses of [`MAX_RESPONSE`] bytes; errors of [`MAX_MESSAGE`] characters.

use std::sync::Arc;
use std::time::Duration;

use connector::{ConnectError, Endpoint, Tls};
use http_body_util::{BodyExt, Full};
use hyper::body::Bytes;
use hyper::http::request::Builder;
use hyper::{HeaderMap, Request, StatusCode};
use serde_json::Value;
use text::with_causes;

use crate::budget::{Budget, Document, LimitError, MAX_RESPONSE, Reservation, parsed_size};
use crate::connection::{Connection, KeptConnection};
use crate::redaction::redacted;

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
    /// The response needs more memory than it may have.
    #[error(transparent)]
    TooLarge(#[from] LimitError),
}

impl RemoteError {
    /// A response that lacks what was asked for.
    pub fn not_found(message: &str) -> Self {
        Self::Refused { status: StatusCode::NOT_FOUND, message: message.to_owned() }
    }

    /// The status of a refusal.
    pub const fn status(&self) -> Option<StatusCode> {
        match self {
            Self::Unavailable(_) | Self::TooLarge(_) => None,
            Self::Refused { status, .. } => Some(*status),
        }
    }
}

/// A complete response.
pub(super) struct Response {
    pub(super) status: StatusCode,
    pub(super) headers: HeaderMap,
    pub(super) body: Vec<u8>,
    /// Covers the capacity of `body`.
    memory: Reservation,
}

impl Response {
    fn append(&mut self, data: &[u8]) -> Result<(), LimitError> {
        let length = self.body.len() + data.len();
        if length > MAX_RESPONSE {
            return Err(LimitError::Response);
        }

        let capacity = length.next_power_of_two();
        self.memory.resize(capacity)?;
        self.body.reserve_exact(capacity - self.body.len());
        self.body.extend_from_slice(data);
        Ok(())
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
    pub(super) budget: &'a Budget,
    /// Without one, the request has a connection of its own.
    pub(super) connection: Option<&'a KeptConnection>,
    /// Appended to the error if the server accepts a connection and then hangs up.
    pub(super) hangup_hint: &'static str,
}

impl Peer<'_> {
    /// Sends a request with those of the headers that are not empty, and returns the response whatever its status.
    pub(super) async fn send(
        &self,
        request: Builder,
        headers: &[(&str, &str)],
        body: &Value,
    ) -> Result<Response, RemoteError> {
        let Self { name, address, timeout, .. } = *self;
        let server = if address.starts_with('/') {
            Endpoint::Unix(address.into())
        } else {
            Endpoint::Tcp(address.into())
        };

        let mut request = request.header("host", server.authority());
        for (header, value) in headers.iter().filter(|(_, value)| !value.is_empty()) {
            request = request.header(*header, value.as_bytes());
        }
        let body = if body.is_null() { Bytes::new() } else { body.to_string().into() };
        let request = request.body(Full::new(body)).map_err(|error| RemoteError::Refused {
            status: StatusCode::BAD_REQUEST,
            message: format!("the request to {name} is invalid: {error}"),
        })?;

        // Boxed, since hundreds of watchers would each hold room for a connection while they sleep.
        let response = tokio::time::timeout(timeout, Box::pin(self.exchange(&server, request))).await;
        response.map_err(|_| self.unreachable(&format!("no response within {timeout:?}")))?
    }

    async fn exchange(
        &self,
        server: &Endpoint,
        request: Request<Full<Bytes>>,
    ) -> Result<Response, RemoteError> {
        let failed = |error: ConnectError| {
            let hint = if is_hangup(&error) { self.hangup_hint } else { "" };
            self.unreachable(&(with_causes(&error) + hint))
        };

        // It is put back only after a whole response, so a timeout closes it.
        let kept = self.connection.cloned().unwrap_or_default();
        let mut idle = kept.0.lock().await;
        let (response, connection) =
            Connection::send(idle.take(), server, self.tls.as_ref(), request).await.map_err(failed)?;

        let (head, mut body) = response.into_parts();
        let memory = self.budget.reserve(0)?;
        let mut response = Response { status: head.status, headers: head.headers, body: Vec::new(), memory };
        while let Some(frame) = body.frame().await {
            match frame {
                Ok(frame) => response.append(&frame.into_data().unwrap_or_default())?,
                // An empty body would pass for a key that does not exist.
                Err(error) if response.body.is_empty() => return Err(failed(error.into())),
                // Some servers hang up without closing TLS. If the JSON is incomplete, parsing it fails.
                Err(_) => break,
            }
        }
        *idle = Some(connection);
        Ok(response)
    }

    fn unreachable(&self, reason: &str) -> RemoteError {
        RemoteError::Unavailable(format!("{} at {} is unreachable: {reason}", self.name, self.address))
    }
}

fn is_hangup(error: &ConnectError) -> bool {
    // A TLS error, such as an untrusted certificate, is invalid data.
    matches!(error, ConnectError::Http(_))
        || matches!(error, ConnectError::Handshake(cause) if cause.kind() != std::io::ErrorKind::InvalidData)
}

/// Returns the JSON of a successful response, null if it is empty. An error has the strings of `secret` removed.
pub(super) fn decode(name: &str, answer: &Response, secret: &Value) -> Result<Document, RemoteError> {
    let memory = answer.memory.budget().reserve(parsed_size(&answer.body))?;
    let json = if answer.body.is_empty() { Ok(Value::Null) } else { serde_json::from_slice(&answer.body) };
    let status = answer.status;
    if status.is_success() {
        let invalid = |_| RemoteError::Unavailable(format!("the response of {name} is not valid JSON"));
        return Ok(Document { json: json.map_err(invalid)?, memory: Some(Arc::new(memory)) });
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

/// Describes a response that the server itself would not give, such as the 404 of a proxy without a healthy backend.
pub(super) fn foreign_response(name: &str, response: &Response, secret: &Value) -> RemoteError {
    RemoteError::Unavailable(match decode(name, response, secret) {
        Ok(_) => format!("the response of {name} is empty"),
        Err(error) => format!("{error} (from a proxy, or from the wrong address?)"),
    })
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
        let memory = Budget::default().reserve(0).unwrap();
        let answer = Response { status, headers: HeaderMap::new(), body: body.into(), memory };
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
