//! The kinds of evaluations that workers have asked for lately. Operators can turn workers off for a kind or a server.

use std::collections::BTreeMap;

use model::{EvalId, JobKind, Nanos, Timestamp};

use super::leadership::Waiter;
use crate::eval_broker::{EvalBroker, Progress};
use crate::queue::Workers;

/// The time after the end of its last request for which a worker counts as busy rather than gone.
const BUSY: Nanos = Nanos::from_mins(1);

/// The time until which each kind counts as served, by this server's workers (`true`) and by others.
#[derive(Debug, Default)]
pub(super) struct ServedKinds(BTreeMap<(JobKind, bool), Timestamp>);

impl ServedKinds {
    /// Notes a request for work. Returns whether it is for a kind that nobody served.
    pub(super) fn note(&mut self, now: Timestamp, waiter: &Waiter) -> bool {
        let is_new = waiter.kinds.iter().any(|kind| !self.anywhere(now, *kind));
        for kind in &waiter.kinds {
            let until = self.0.entry((*kind, waiter.local)).or_default();
            *until = (waiter.until + BUSY).max(*until);
        }
        is_new
    }

    pub(super) fn here(&self, now: Timestamp, kind: JobKind) -> bool {
        self.0.get(&(kind, true)).is_some_and(|until| now < *until)
    }

    fn anywhere(&self, now: Timestamp, kind: JobKind) -> bool {
        self.here(now, kind) || self.0.get(&(kind, false)).is_some_and(|until| now < *until)
    }
}

/// The broker and its workers at one moment.
pub(super) struct AtWork<'a> {
    pub(super) now: Timestamp,
    pub(super) broker: &'a EvalBroker,
    pub(super) served: &'a ServedKinds,
}

impl Workers for AtWork<'_> {
    fn serve(&self, kind: JobKind) -> bool {
        self.served.anywhere(self.now, kind)
    }

    fn progress(&self, eval: EvalId) -> Option<Progress> {
        self.broker.progress(eval)
    }
}
