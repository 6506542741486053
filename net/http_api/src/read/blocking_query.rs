//! One query from its arrival to its answer. Of those that ask the same and are woken together, only the first reads and encodes.

use std::hash::{DefaultHasher, Hasher as _};

use state::watch::WatchKey;
use state::{Snapshot, State, Table};

use crate::answer::{Asker, ReplyBody, ResponseFormat};
use crate::cluster::Cluster;
use crate::{ApiError, Call, Read, Reply, Wait};

/// A query that may block. Its owner loops: [`Self::answer`] or [`Self::answer_slowly`], and if there is none, [`Self::sleep`].
pub(super) struct BlockingQuery<'a, C: Cluster> {
    call: &'a Call<C>,
    wait: Wait<'a, C>,
    asker: Option<Asker>,
    format: ResponseFormat,
    /// The index of the state at its arrival.
    arrival: u64,
    /// The state to read.
    pub(super) state: Snapshot,
}

/// The index of a selection of records, such as the allocations of one job, over the repeated reads of one query.
///
/// The newest index among the records would miss deletions, and could fall. So the answer has the index of its tables, and a
/// waiting query compares hashes to sleep through changes to other records.
pub(super) struct SelectionIndex {
    /// The index that the caller has already seen.
    seen: u64,
    previous_hash: Option<u64>,
}

impl<'a, C: Cluster> BlockingQuery<'a, C> {
    pub(super) fn new(call: &'a Call<C>, topics: &[impl Clone + Into<WatchKey>]) -> Result<Self, ApiError> {
        let wait = Wait::new(&*call.backend, &call.query, topics)?;
        // Before the wait, while the headers are in the processor's cache.
        let format = ResponseFormat { pretty: call.query.pretty, ..ResponseFormat::of(&call.parts.headers) };
        let state = call.backend.snapshot();
        Ok(Self { call, wait, asker: call.asker(), format, arrival: state.index, state })
    }

    pub(super) fn was_woken(&self) -> bool {
        self.state.index != self.arrival
    }

    /// Whether something of this index is to be the answer.
    pub(super) fn ends_at(&self, index: u64) -> bool {
        self.wait.ends_at(&self.state, index)
    }

    /// Returns the answer that another query has made, or else what `read` finds; none if the query has to wait.
    pub(super) async fn answer(
        &self,
        read: impl Future<Output = Result<Read<Reply>, ApiError>>,
    ) -> Option<Result<Reply, ApiError>> {
        if let Some(shared) = self.asker.as_ref().and_then(|asker| asker.find(self.arrival)) {
            return Some(Ok(shared.reply(self.format).await));
        }
        Some(self.wait.settle(&self.state, read.await)?.map(|found| self.finish(found)))
    }

    /// The same for a `read` that pauses, which the others wait for. Its future is large, and so exists only while it runs.
    pub(super) async fn answer_slowly<F>(&self, read: impl FnOnce() -> F) -> Option<Result<Reply, ApiError>>
    where
        F: Future<Output = Result<Read<Reply>, ApiError>>,
    {
        let _turn = match &self.asker {
            Some(asker) if asker.find(self.arrival).is_none() => asker.turn().await,
            _ => None,
        };
        self.answer(Box::pin(read())).await
    }

    /// Waits for a newer state, or until the time is up.
    pub(super) async fn sleep(&mut self) {
        self.wait.sleep(&self.state).await;
        self.state = self.call.backend.snapshot();
    }

    fn finish(&self, Read { index, value: mut reply }: Read<Reply>) -> Reply {
        let next_token = reply.meta.take().unwrap_or_default().next_token;
        let reply = reply.with_meta(self.call.read_meta(index).with_next_token(next_token));
        // One whose time was up has nothing that others wait for.
        if let Some(asker) = self.asker.as_ref().filter(|_| index > self.call.query.index) {
            asker.offer(self.state.index, &reply);
        }
        reply
    }
}

impl SelectionIndex {
    pub(super) const fn new(seen: u64) -> Self {
        Self { seen, previous_hash: None }
    }

    /// Returns the `index` of the tables, held back to the caller's while the selection has the hash of the previous read.
    pub(super) fn observe(&mut self, index: u64, hash: u64) -> u64 {
        let is_unchanged = self.previous_hash.replace(hash) == Some(hash);
        if is_unchanged { index.min(self.seen) } else { index }
    }

    /// The same for a selection that is encoded already.
    pub(super) fn observe_reply(&mut self, index: u64, reply: Reply) -> Read<Reply> {
        let mut hasher = DefaultHasher::new();
        if let ReplyBody::Json(json) = &reply.body {
            hasher.write(json);
        }
        Read { index: self.observe(index, hasher.finish()), value: reply }
    }
}

/// The index of some tables. It is not 0, so that clients can wait, but for evaluations and allocations: clients expect
/// 0 before the first of those.
pub(super) fn index_of(state: &State, tables: &[Table]) -> u64 {
    let least = u64::from(!matches!(
        tables,
        [Table::Evals | Table::Allocs] | [Table::Allocs, Table::Jobs | Table::Evals]
    ));
    state.indexes.newest(tables).max(least)
}
