//! Kinds of errors, by which scripts tell failures apart.
//!
//! Limits: the names are stable, and `help scripting` lists them. A kind says nothing about the exit code.

use api::{ApiError, ConnectFailure};

/// The kind of a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ErrorKind {
    /// The command, a flag or an argument is wrong.
    Usage,
    /// A file or a request has errors in it.
    Invalid,
    /// There is no such object.
    NotFound,
    /// A prefix matches several objects.
    Ambiguous,
    /// The object already exists, has changed, or is in a state that does not allow the request.
    Conflict,
    /// The token is missing, unknown, or lacks a capability.
    PermissionDenied,
    /// There is no connection to the agent.
    Unreachable,
    /// A certificate is unusable, or one side rejected the other's.
    Tls,
    /// The agent answers, but cannot serve the request at the moment.
    Unavailable,
    /// The feature does not exist here.
    Unsupported,
    /// A local file or the output cannot be read or written.
    Io,
    /// The change was made, but some allocations found no node.
    Unplaced,
    /// Any other failure.
    Failed,
}

/// Nomad and agents before 0.4 answer many mistakes with 400 or 500, and only the text tells them apart. The first match counts.
const PHRASES: [(&str, ErrorKind); 18] = [
    ("error occurred:", ErrorKind::Invalid),
    ("errors occurred:", ErrorKind::Invalid),
    ("no cluster leader", ErrorKind::Unavailable),
    ("no path to", ErrorKind::Unavailable),
    ("acl token not found", ErrorKind::PermissionDenied),
    ("acl token expired", ErrorKind::PermissionDenied),
    ("acl support disabled", ErrorKind::Unsupported),
    ("enforcing job modify index", ErrorKind::Conflict),
    ("already exists", ErrorKind::Conflict),
    ("already done", ErrorKind::Conflict),
    ("not found", ErrorKind::NotFound),
    ("nonexistent", ErrorKind::NotFound),
    ("does not exist", ErrorKind::NotFound),
    ("no such", ErrorKind::NotFound),
    ("unknown allocation", ErrorKind::NotFound),
    ("invalid ", ErrorKind::Invalid),
    ("unpermitted", ErrorKind::Invalid),
    ("did not provide required", ErrorKind::Invalid),
];

impl ErrorKind {
    pub(crate) fn of_request(error: &ApiError) -> ErrorKind {
        match error {
            ApiError::Connect { failure: ConnectFailure::Tls(_) | ConnectFailure::WrongName(_), .. }
            | ApiError::Alert { .. }
            | ApiError::Tls(_) => ErrorKind::Tls,
            ApiError::Connect { .. } | ApiError::Broken { .. } => ErrorKind::Unreachable,
            ApiError::Status { kind: Some(kind), .. } => ErrorKind::from(*kind),
            ApiError::Status { kind: None, status, text } => ErrorKind::guess(*status, text),
            ApiError::Decode { .. } | ApiError::TooLarge { .. } => ErrorKind::Failed,
        }
    }

    fn guess(status: u16, text: &str) -> ErrorKind {
        let text = text.to_lowercase();
        let by_phrase = PHRASES.iter().find(|(phrase, _)| text.contains(phrase)).map(|(_, kind)| *kind);

        match status {
            401 | 403 => ErrorKind::PermissionDenied,
            404 => ErrorKind::NotFound,
            409 => ErrorKind::Conflict,
            429 | 502..=504 => ErrorKind::Unavailable,
            501 => ErrorKind::Unsupported,
            400..=499 => by_phrase.unwrap_or(ErrorKind::Invalid),
            _ => by_phrase.unwrap_or(ErrorKind::Failed),
        }
    }
}

impl From<api::ErrorKind> for ErrorKind {
    fn from(kind: api::ErrorKind) -> ErrorKind {
        match kind {
            api::ErrorKind::Invalid => ErrorKind::Invalid,
            api::ErrorKind::NotFound => ErrorKind::NotFound,
            api::ErrorKind::Conflict => ErrorKind::Conflict,
            api::ErrorKind::PermissionDenied => ErrorKind::PermissionDenied,
            api::ErrorKind::Unavailable => ErrorKind::Unavailable,
            api::ErrorKind::Unsupported => ErrorKind::Unsupported,
            api::ErrorKind::Failed => ErrorKind::Failed,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_text_counts_only_if_the_agent_sends_no_kind() {
        let error = |kind| ApiError::Status { status: 500, kind, text: "key not found".to_owned() };
        assert_eq!(ErrorKind::of_request(&error(Some(api::ErrorKind::Failed))), ErrorKind::Failed);
        assert_eq!(ErrorKind::of_request(&error(None)), ErrorKind::NotFound);
    }
}
