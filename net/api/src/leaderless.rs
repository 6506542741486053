//! Reads while the servers have no leader.
//!
//! Purpose: a read that is refused because nobody leads is asked once more, of the asked server's own state.
//! Limits: reads only; a write is never sent twice. A command that polls until the servers have a leader again warns of none of its earlier answers.

use std::collections::BTreeSet;

use parking_lot::Mutex;

use crate::{ApiError, ErrorKind, Method, Query, Request};

/// The last contact reported by a server that has heard from no leader since its start.
pub const NEVER_MS: u64 = 9_223_372_036_854;

/// A server that has heard from a leader within so many milliseconds has one again.
const RECENT_MS: u64 = 1_000;

/// So many different reads are remembered, to recognise a command that polls.
const MAX_TARGETS: usize = 1_000;

/// Remembers that answers came from a server that knows no leader.
#[derive(Debug, Default)]
pub struct LeaderlessReads {
    outage: Mutex<Option<Outage>>,
}

#[derive(Debug, Default)]
struct Outage {
    oldest_ms: u64,
    /// Whether the server has named a leader since.
    may_be_over: bool,
    /// What was read during it, up to [`MAX_TARGETS`].
    targets: BTreeSet<String>,
    /// Whether something was read again, so that later answers replace earlier ones.
    is_polled: bool,
}

impl Outage {
    fn note_read(&mut self, request: &Request) {
        // A blocking query asks for the same at a later index.
        let query = Query { index: 0, wait: None, ..request.query.clone() };
        let target = format!("{}?{}", request.path, query.encode(None, None));
        self.is_polled |= self.targets.contains(&target);
        if self.targets.len() < MAX_TARGETS {
            self.targets.insert(target);
        }
    }
}

impl LeaderlessReads {
    /// Returns how long ago the answering server had last heard from a leader, in milliseconds; `None` if no such answer counts.
    #[must_use]
    pub fn oldest_ms(&self) -> Option<u64> {
        self.outage.lock().as_ref().map(|outage| outage.oldest_ms)
    }

    /// Notes that a read was refused and then answered from the server's own state.
    pub(crate) fn note_refusal(&self, request: &Request, last_contact_ms: u64) {
        let mut outage = self.outage.lock();
        let outage = outage.get_or_insert_default();
        outage.note_read(request);
        outage.oldest_ms = outage.oldest_ms.max(last_contact_ms);
        outage.may_be_over = false;
    }

    /// Notes the answer to a read. An agent answers some by itself, and then names no leader.
    pub(crate) fn note_answer(&self, request: &Request, known_leader: Option<bool>, last_contact_ms: u64) {
        let mut current = self.outage.lock();
        let Some(outage) = current.as_mut() else { return };
        outage.note_read(request);
        if known_leader == Some(true) && last_contact_ms < RECENT_MS {
            outage.may_be_over = true;
            current.take_if(|outage| outage.is_polled);
        }
    }

    /// Whether a read should ask for the server's own state at once.
    pub(crate) fn skips_leader(&self) -> bool {
        self.outage.lock().as_ref().is_some_and(|outage| !outage.may_be_over)
    }

    /// Returns the same request for the server's own state, if `error` says that nobody leads and that would help.
    pub(crate) fn instead(request: &Request, error: &ApiError) -> Option<Request> {
        if request.method != Method::GET || request.query.stale {
            return None;
        }
        // The kind alone would also cover a busy storage plugin, where a stale read does not help.
        let is_unavailable =
            matches!(error, ApiError::Status { kind: None | Some(ErrorKind::Unavailable), .. });
        (is_unavailable && (error.is_leaderless() || error.is_unanswered())).then(|| {
            let mut again = request.clone();
            again.query.stale = true;
            again
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(path: &str, index: u64) -> Request {
        Request::get(path, Query { index, ..Query::default() })
    }

    #[test]
    fn a_leader_is_asked_again_once_it_is_heard_and_the_warning_stays() {
        let reads = LeaderlessReads::default();
        reads.note_refusal(&read("/v1/jobs", 0), 3_000);
        for (path, known_leader, last_contact_ms) in [
            ("/v1/nodes", Some(false), 0),
            ("/v1/allocations", Some(true), 4_000),
            ("/v1/agent/self", None, 0),
        ] {
            reads.note_answer(&read(path, 0), known_leader, last_contact_ms);
            assert!(reads.skips_leader());
        }

        reads.note_answer(&read("/v1/evaluations", 0), Some(true), 20);
        assert_eq!((reads.skips_leader(), reads.oldest_ms()), (false, Some(3_000)));
    }

    #[test]
    fn the_warning_ends_for_a_command_that_polls_or_blocks_until_there_is_a_leader() {
        for step in [0, 1] {
            let reads = LeaderlessReads::default();
            reads.note_refusal(&read("/v1/job/web", step), 3_000);
            reads.note_answer(&read("/v1/job/web", 2 * step), Some(false), 3_250);
            assert_eq!(reads.oldest_ms(), Some(3_000));

            reads.note_answer(&read("/v1/job/web", 3 * step), Some(true), 20);
            assert_eq!((reads.skips_leader(), reads.oldest_ms()), (false, None));
        }
    }
}
