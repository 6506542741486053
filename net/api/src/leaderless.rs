//! Reads while the servers have no leader.
//!
//! Purpose: a read that is refused because nobody leads is asked once more, of the asked server's own state.
//! Limits: reads only; a write is never sent twice.

use parking_lot::Mutex;

use crate::{ApiError, ErrorKind, Method, Request};

/// The last contact reported by a server that has heard from no leader since its start.
pub const NEVER_MS: u64 = 9_223_372_036_854;

/// Remembers that answers came from a server that knows no leader.
#[derive(Debug, Default)]
pub struct LeaderlessReads {
    oldest_ms: Mutex<Option<u64>>,
}

impl LeaderlessReads {
    /// Returns how long ago the answering server had last heard from a leader, in milliseconds; `None` while every
    /// answer came from a leader.
    #[must_use]
    pub fn oldest_ms(&self) -> Option<u64> {
        *self.oldest_ms.lock()
    }

    pub(crate) fn note(&self, last_contact_ms: u64) {
        let mut oldest = self.oldest_ms.lock();
        *oldest = Some(oldest.unwrap_or(0).max(last_contact_ms));
    }

    /// Returns the same request for the server's own state, if `error` says that nobody leads and that would help.
    pub(crate) fn instead(request: &Request, error: &ApiError) -> Option<Request> {
        if request.method != Method::GET || request.query.stale {
            return None;
        }
        let leaderless = match error {
            // The kind alone would also cover a busy storage plugin, where a stale read does not help.
            ApiError::Status { status: 500, kind: None | Some(ErrorKind::Unavailable), text } => {
                text == "No cluster leader" || text.starts_with("rpc error: ")
            }
            _ => false,
        };
        leaderless.then(|| {
            let mut again = request.clone();
            again.query.stale = true;
            again
        })
    }
}
