//! Errors of a fetch, as the child knows them.

use std::io;

use crate::request::FetchOutcome;

/// An error from fetching an artifact.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FetchError {
    /// The job asks for something that cannot be.
    #[error("{0}")]
    Unusable(String),
    /// The other side does not deliver now.
    #[error("{0}")]
    Unavailable(String),
    /// It is larger than it may be.
    #[error("more than {limit} {what}")]
    OverBudget {
        /// The limit that was exceeded.
        limit: u64,
        /// The quantity that it limits.
        what: &'static str,
    },
    /// An archive holds something that must not be unpacked.
    #[error("the archive holds {what}: {path:?}")]
    Forbidden {
        /// The kind of entry.
        what: &'static str,
        /// Its path in the archive.
        path: String,
    },
    /// The disk, or a damaged archive.
    #[error("{what}")]
    Io {
        /// The operation that failed.
        what: &'static str,
        /// The system's answer.
        source: io::Error,
    },
}

impl FetchError {
    /// For `map_err`: what was being done.
    pub(crate) fn io(what: &'static str) -> impl FnOnce(io::Error) -> Self {
        move |source| {
            // A budget that ended a reader comes back through whoever read from it.
            match source.downcast::<Self>() {
                Ok(inner) => inner,
                Err(source) => Self::Io { what, source },
            }
        }
    }

    /// Converts the error into the outcome that is reported to the agent.
    pub(crate) fn answer(&self) -> FetchOutcome {
        let recoverable = matches!(self, Self::Unavailable(_) | Self::Io { .. });
        FetchOutcome::Failed { message: text::with_causes(self), recoverable }
    }
}
