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

impl CallFailure {
    /// Sums up why none of several servers could be reached.
    pub(crate) fn of_all(failures: &[Self]) -> Self {
        let mut reasons: Vec<String> = failures.iter().map(Self::to_string).collect();
        reasons.dedup();
        if reasons.is_empty() {
            Self::Unavailable("no server is configured".to_owned())
        } else if failures.iter().any(|failure| matches!(failure, Self::Busy(_))) {
            Self::Busy(reasons.join("; "))
        } else {
            Self::Unavailable(reasons.join("; "))
        }
    }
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
