//! Failures of a client's calls to its servers.

use client::LinkError;

/// An error from a call to the servers.
#[derive(Debug, Clone, thiserror::Error)]
pub(crate) enum CallFailure {
    /// A server refused: trying again is of no use.
    #[error("{0}")]
    Refused(String),
    /// No server answers now.
    #[error("{0}")]
    Unavailable(String),
    /// A server has too many others to connect, and no other one answers.
    #[error("{0}")]
    Busy(String),
}

impl From<CallFailure> for LinkError {
    fn from(failure: CallFailure) -> Self {
        match failure {
            CallFailure::Refused(reason) => Self::Refused(reason),
            CallFailure::Unavailable(reason) => Self::Unavailable(reason),
            CallFailure::Busy(reason) => Self::Busy(reason),
        }
    }
}
