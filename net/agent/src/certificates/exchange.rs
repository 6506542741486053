//! Requests about certificates from one agent to another.
//!
//! Limits: an answer has [`ANSWER`] bytes at most, and takes [`PATIENCE`].

use std::time::Duration;

use axum::body::Body;
use axum::extract::Request;
use axum::response::Response;
use http::StatusCode;
use http_api::ApiError;

/// The path at which a server tells a member about the authorities of its region.
pub(crate) const MEMBERSHIP: &str = "/v1/tls/membership";
/// The time limit for the other agent's answer.
const PATIENCE: Duration = Duration::from_secs(10);
/// Longest answer, in bytes.
const ANSWER: usize = 16 << 10;

/// The reason that an agent did not carry out a request.
pub(crate) struct Failure {
    pub(crate) why: String,
    /// Whether it would say the same again.
    pub(crate) for_good: bool,
}

impl Failure {
    /// It may work the next time.
    pub(crate) fn now(why: impl ToString) -> Self {
        Self { why: why.to_string(), for_good: false }
    }
}

/// Makes a request with a JSON body.
pub(crate) fn put(path: &str, body: &impl serde::Serialize) -> Result<Request, Failure> {
    let body = serde_json::to_vec(body).map_err(Failure::now)?;
    Request::put(path).body(Body::from(body)).map_err(Failure::now)
}

/// Waits for the answer to a request, and returns its text.
pub(crate) async fn answer(
    sent: impl Future<Output = Result<Response, ApiError>>,
) -> Result<String, Failure> {
    let read = async {
        let response = sent.await.map_err(|error| Failure::now(error.text()))?;
        let status = response.status();
        let bytes = axum::body::to_bytes(response.into_body(), ANSWER).await.map_err(Failure::now)?;
        let text = String::from_utf8_lossy(&bytes).into_owned();
        let why = match status {
            _ if status.is_success() => return Ok(text),
            StatusCode::NOT_FOUND => "its version of nomadctl does not know how".to_owned(),
            _ => text.trim().to_owned(),
        };
        Err(Failure { why, for_good: status.is_client_error() })
    };
    tokio::time::timeout(PATIENCE, read).await.unwrap_or_else(|_| Err(Failure::now("it does not answer")))
}
