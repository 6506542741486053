//! The kind of an error of the HTTP API. It travels in a header, since Nomad's statuses tell too little.

use http::{HeaderMap, HeaderName, StatusCode};

/// The header that has the kind.
pub const ERROR_KIND: HeaderName = HeaderName::from_static("x-nomad-error-kind");

/// The kind of an error that an agent answers with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// The request is wrong, and would fail again.
    Invalid,
    /// There is no such object.
    NotFound,
    /// The object already exists, has changed, or is in a state that does not allow the request.
    Conflict,
    /// The token is missing, unknown, or lacks a capability.
    PermissionDenied,
    /// The request cannot be served at the moment.
    Unavailable,
    /// The feature does not exist or is switched off.
    Unsupported,
    /// Any other failure.
    Failed,
}

impl ErrorKind {
    /// Every kind.
    pub const ALL: [Self; 7] = [
        Self::Invalid,
        Self::NotFound,
        Self::Conflict,
        Self::PermissionDenied,
        Self::Unavailable,
        Self::Unsupported,
        Self::Failed,
    ];

    /// Returns its name in the header.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Invalid => "invalid",
            Self::NotFound => "not_found",
            Self::Conflict => "conflict",
            Self::PermissionDenied => "permission_denied",
            Self::Unavailable => "unavailable",
            Self::Unsupported => "unsupported",
            Self::Failed => "failed",
        }
    }

    /// Reads the kind of a response. Nomad and agents before 0.4 send none.
    #[must_use]
    pub fn from_headers(headers: &HeaderMap) -> Option<Self> {
        let name = headers.get(ERROR_KIND)?;
        Self::ALL.into_iter().find(|kind| name == kind.as_str())
    }

    /// Returns the kind that a status usually means.
    #[must_use]
    pub const fn of_status(status: StatusCode) -> Self {
        match status.as_u16() {
            401 | 403 => Self::PermissionDenied,
            404 => Self::NotFound,
            409 => Self::Conflict,
            429 | 502..=504 => Self::Unavailable,
            501 => Self::Unsupported,
            400..=499 => Self::Invalid,
            _ => Self::Failed,
        }
    }
}
