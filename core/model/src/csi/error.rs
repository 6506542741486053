//! Failures of CSI plugins, and when to try again.

use serde::{Deserialize, Serialize};

/// A failed request to a plugin.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{message}")]
pub struct CsiError {
    /// The kind of error, which decides the consequences.
    pub kind: CsiErrorKind,
    /// The explanation, without secrets.
    pub message: String,
}

/// The kinds of failure that callers treat differently.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum CsiErrorKind {
    /// The plugin is busy or away, and may have done the work.
    Transient,
    /// The plugin failed without saying whether that will last.
    Internal,
    /// The plugin does not know the volume or the node.
    NotFound,
    /// The plugin does not have the operation.
    Unimplemented,
    /// The same request will fail again.
    Rejected,
}

/// Attempts at a request whose failure may or may not last.
const DOUBTFUL_ATTEMPTS: u32 = 5;

impl CsiError {
    /// A failure that passes.
    pub fn transient(message: impl Into<String>) -> Self {
        Self { kind: CsiErrorKind::Transient, message: message.into() }
    }

    /// A failure that lasts.
    pub fn rejected(message: impl Into<String>) -> Self {
        Self { kind: CsiErrorKind::Rejected, message: message.into() }
    }

    /// Whether to give up, after so many failed attempts.
    #[must_use]
    pub const fn is_final(&self, failures: u32) -> bool {
        match self.kind {
            CsiErrorKind::Transient => false,
            CsiErrorKind::Internal | CsiErrorKind::NotFound => failures >= DOUBTFUL_ATTEMPTS,
            CsiErrorKind::Unimplemented | CsiErrorKind::Rejected => true,
        }
    }

    /// Whether a request that undoes something found nothing to undo.
    #[must_use]
    pub const fn is_nothing_to_undo(&self) -> bool {
        matches!(self.kind, CsiErrorKind::NotFound | CsiErrorKind::Unimplemented)
    }
}

/// The pause after so many failed attempts: it doubles from 200 ms to 12.8 s.
#[must_use]
pub fn csi_backoff(failures: u32) -> std::time::Duration {
    std::time::Duration::from_millis(100 << failures.min(7))
}
