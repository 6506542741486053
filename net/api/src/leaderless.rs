//! Reads while the servers have no leader.
//!
//! Purpose: a read that is refused because nobody leads is asked once more, of the asked server's own state.
//! Limits: reads only; a write is never sent twice. A command that goes on until a leader answers again warns of none of its earlier answers.

use parking_lot::Mutex;

use crate::{ApiError, ErrorKind, Method, Request};

/// The last contact reported by a server that has heard from no leader since its start.
pub const NEVER_MS: u64 = 9_223_372_036_854;

/// A server that has heard from a leader within so many milliseconds has one again.
const RECENT_MS: u64 = 1_000;

/// Remembers that answers came from a server that knows no leader.
#[derive(Debug, Default)]
pub struct LeaderlessReads {
    outage: Mutex<Option<Outage>>,
}

#[derive(Clone, Copy, Debug)]
struct Outage {
    oldest_ms: u64,
    /// Whether the server has named a leader since, which has yet to answer.
    may_be_over: bool,
}

impl LeaderlessReads {
    /// Returns how long ago the answering server had last heard from a leader, in milliseconds; `None` if a leader answers.
    #[must_use]
    pub fn oldest_ms(&self) -> Option<u64> {
        self.outage.lock().map(|outage| outage.oldest_ms)
    }

    pub(crate) fn note_refusal(&self, last_contact_ms: u64) {
        let mut outage = self.outage.lock();
        let oldest_ms = outage.map_or(0, |outage| outage.oldest_ms).max(last_contact_ms);
        *outage = Some(Outage { oldest_ms, may_be_over: false });
    }

    /// Notes the answer to a read. An agent answers some by itself, and then names no leader.
    pub(crate) fn note_answer(&self, was_stale: bool, known_leader: Option<bool>, last_contact_ms: u64) {
        let mut outage = self.outage.lock();
        if known_leader != Some(true) {
            return;
        }
        if !was_stale {
            *outage = None;
        } else if let Some(outage) = &mut *outage {
            outage.may_be_over |= last_contact_ms < RECENT_MS;
        }
    }

    /// Whether a read should ask for the server's own state at once.
    pub(crate) fn skips_leader(&self) -> bool {
        self.outage.lock().is_some_and(|outage| !outage.may_be_over)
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
    fn a_leader_is_asked_again_once_it_is_heard_and_only_its_answer_ends_the_warning() {
        let reads = LeaderlessReads::default();
        reads.note_refusal(3_000);
        for (was_stale, known_leader, last_contact_ms) in
            [(true, Some(false), 0), (true, Some(true), 4_000), (false, None, 0)]
        {
            reads.note_answer(was_stale, known_leader, last_contact_ms);
            assert!(reads.skips_leader());
        }

        reads.note_answer(true, Some(true), 20);
        assert_eq!((reads.skips_leader(), reads.oldest_ms()), (false, Some(3_000)));
        reads.note_answer(false, Some(true), 0);
        assert_eq!(reads.oldest_ms(), None);
    }
}
