//! Reads while the servers have no leader.
//!
//! Purpose: a read that is refused because nobody leads is asked once more, of the asked server's own state.
//! Limits: reads only; a write is never sent twice. A command that goes on until a leader answers again warns of none of its earlier answers.

use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::{ApiError, ErrorKind, Method, Request};

/// The last contact reported by a server that has heard from no leader since its start.
pub const NEVER_MS: u64 = 9_223_372_036_854;

/// For so long after a refusal, reads do not wait for a leader.
const PAUSE: Duration = Duration::from_secs(10);

/// Remembers that answers came from a server that knows no leader.
#[derive(Debug, Default)]
pub struct LeaderlessReads {
    /// The time of the last refusal, and the oldest contact with a leader that an answer has named.
    last: Mutex<Option<(Instant, u64)>>,
}

impl LeaderlessReads {
    /// Returns how long ago the answering server had last heard from a leader, in milliseconds; `None` if a leader answers.
    #[must_use]
    pub fn oldest_ms(&self) -> Option<u64> {
        self.last.lock().map(|(_, oldest)| oldest)
    }

    pub(crate) fn note(&self, now: Instant, last_contact_ms: u64) {
        let mut last = self.last.lock();
        *last = Some((now, last.map_or(0, |(_, oldest)| oldest).max(last_contact_ms)));
    }

    /// Whether a read should ask for the server's own state at once.
    pub(crate) fn skips_leader(&self, now: Instant) -> bool {
        self.last.lock().is_some_and(|(refused, _)| now < refused + PAUSE)
    }

    /// Forgets the refusals, since a leader has answered a read.
    pub(crate) fn clear(&self) {
        *self.last.lock() = None;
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_leader_is_asked_again_after_a_pause_and_only_its_answer_ends_the_warning() {
        let (reads, refused) = (LeaderlessReads::default(), Instant::now());
        reads.note(refused, 3_000);
        assert!(reads.skips_leader(refused + PAUSE / 2));
        assert!(!reads.skips_leader(refused + PAUSE));
        assert_eq!(reads.oldest_ms(), Some(3_000));

        reads.clear();
        assert_eq!(reads.oldest_ms(), None);
    }
}
