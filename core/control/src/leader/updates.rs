//! Reports of clients: while one batch of them is being committed the next one collects.

use model::{AllocId, AllocUpdate, ClientStatus, NodeId, Timestamp};

use super::Leader;
use super::proposals::Purpose;
use crate::plan_queue::CallId;
use crate::request;
use crate::server::{Action, CallError, MAX_QUEUED_UPDATES};

/// Reports in one entry; each is a few hundred bytes, and its events a few thousand at most.
const BATCH: usize = 256;

/// A report from one client.
#[derive(Debug)]
pub(super) struct Report {
    pub(super) call: CallId,
    pub(super) node: NodeId,
    /// Index of the newest assignment that was sent to this client; the leader's snapshot may still be older.
    pub(super) seen: u64,
    pub(super) updates: Vec<AllocUpdate>,
}

impl Leader {
    pub(super) fn take_report(&mut self, now: Timestamp, report: Report, actions: &mut Vec<Action>) {
        let limit = model::link::MAX_UPDATES;
        let call = report.call;
        let got = report.updates.len();
        if got > limit {
            let error = request::RequestError::TooManyUpdates { got, limit };
            actions.push(Action::Answer { call, result: Err(error.into()) });
            return;
        }
        if self.updates_queued + got > MAX_QUEUED_UPDATES {
            actions.push(Action::Answer { call, result: Err(CallError::Busy) });
            return;
        }
        self.updates_queued += got;
        completed(&report.updates).for_each(|id| *self.completing.entry(id).or_default() += 1);
        self.updates.push_back(report);
        self.flush_updates(now, actions);
    }

    /// Goes on once the snapshot holds the last batch, or that is lost.
    pub(super) fn settle_updates(&mut self, now: Timestamp, actions: &mut Vec<Action>) {
        let batch = self.updates_open.take().unwrap_or_default();
        for (id, _) in batch.into_iter().filter(|(_, status)| *status == ClientStatus::Complete) {
            if let Some(reports @ 2..) = self.completing.remove(&id) {
                self.completing.insert(id, reports - 1);
            }
        }
        self.flush_updates(now, actions);
    }

    /// Proposes what has collected. Reports of one client stay in order; a large one is stored in pieces, and
    /// answered with the last.
    pub(super) fn flush_updates(&mut self, now: Timestamp, actions: &mut Vec<Action>) {
        if self.updates_open.is_some() {
            return;
        }

        let is_contended = self.updates_queued > BATCH && self.broker.outstanding_count() > 0;
        if self.update_pause.holds_back(now, is_contended) {
            return;
        }

        let mut batch = Vec::new();
        let mut calls = Vec::new();
        while batch.len() < BATCH {
            let known = |report: &mut Report| report.seen <= self.snapshot.index;
            let Some(mut report) = self.updates.pop_front_if(known) else { break };
            let room = BATCH - batch.len();
            let rest = report.updates.split_off(report.updates.len().min(room));
            batch.extend(report.updates.into_iter().map(|update| (report.node, update)));
            if rest.is_empty() {
                calls.push(report.call);
            } else {
                self.updates.push_front(Report { updates: rest, ..report });
            }
        }
        if batch.is_empty() && calls.is_empty() {
            return;
        }
        self.updates_queued -= batch.len();
        self.updates_open = Some(batch.iter().map(|(_, update)| (update.id, update.status)).collect());
        let command = request::merge_updates(&self.snapshot, now, &mut self.ids, batch);
        self.propose(now, Purpose::Updates(calls), command, actions);
    }
}

fn completed(updates: &[AllocUpdate]) -> impl Iterator<Item = AllocId> {
    updates.iter().filter(|update| update.status == ClientStatus::Complete).map(|update| update.id)
}
