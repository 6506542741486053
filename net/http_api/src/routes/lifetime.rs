//! Lifetimes of locks and tokens in requests.

use api::request::Lifetime;
use model::Nanos;

use crate::ApiError;

/// Reads the lifetime in a request's `field`; none if it is left to the servers.
pub(super) fn parse(lifetime: &Lifetime, field: &str) -> Result<Option<Nanos>, ApiError> {
    let invalid = |_| ApiError::bad_request(format!("{field} must be a duration such as \"15s\""));
    let nanos = match lifetime {
        Lifetime::Nanos(nanos) => Nanos(*nanos),
        Lifetime::Text(text) if text.is_empty() => Nanos::ZERO,
        Lifetime::Text(text) => text.parse().map_err(invalid)?,
    };
    Ok((nanos != Nanos::ZERO).then_some(nanos))
}
