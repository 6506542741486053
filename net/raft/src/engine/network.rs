//! The transport as openraft sees it.
//!
//! Limits: every request has a deadline of ours, since openraft sets none; a server that does not answer in time, or
//! refuses, counts as unreachable, so that openraft backs off instead of asking again at once.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use openraft::async_runtime::Instant;
use openraft::errors::{RPCError, ReplicationClosed, StreamingError};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{AsyncRuntime, OptionalSend, Snapshot};
use parking_lot::Mutex;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::Types;
use super::pace::{Pace, transfer_time};
use super::reversions::Reversions;
use crate::group::Group;
use crate::member::StoredNode;
use crate::rpc::{Envelope, Kind, Refusal, VoteAnswer, VoteAsk, decode_answer};
use crate::rpc::{encode, encode_append};
use crate::snapshot::{Snapshots, Stored};
use crate::wal::{LeaderId, LogId, Vote};
use crate::{FatalError, Member, ServerId, Timing, Transport, Unreachable};

/// Servers whose last sign of life is remembered.
const MAX_HEARD: usize = 64;

/// Makes clients for other servers.
pub(crate) struct Network<Rt: AsyncRuntime> {
    transport: Arc<dyn Transport>,
    group: Arc<Group>,
    id: ServerId,
    pub(super) timing: Timing,
    pub(super) chunk_bytes: usize,
    pub(super) snapshots: Arc<Snapshots>,
    pub(crate) reversions: Arc<Mutex<Reversions>>,
    /// The time of the last response or request from each other server.
    heard: Arc<Mutex<BTreeMap<ServerId, Rt::Instant>>>,
    /// The time at which each other server last answered a request with entries or a piece of a snapshot.
    delivered: Arc<Mutex<BTreeMap<ServerId, Rt::Instant>>>,
}

/// Speaks with one other server.
pub(crate) struct Client<Rt: AsyncRuntime> {
    pub(super) network: Network<Rt>,
    pub(super) target: Member,
    pub(super) pace: Pace,
}

impl<Rt: AsyncRuntime> Clone for Network<Rt> {
    fn clone(&self) -> Self {
        let (transport, group, heard) = (self.transport.clone(), self.group.clone(), self.heard.clone());
        let (snapshots, reversions) = (self.snapshots.clone(), self.reversions.clone());
        Self { transport, group, snapshots, reversions, heard, delivered: self.delivered.clone(), ..*self }
    }
}

impl<Rt: AsyncRuntime> Network<Rt> {
    pub(crate) fn new(
        transport: Arc<dyn Transport>,
        group: Arc<Group>,
        id: ServerId,
        timing: Timing,
        chunk_bytes: usize,
        snapshots: Arc<Snapshots>,
    ) -> Self {
        Self {
            transport,
            group,
            id,
            timing,
            chunk_bytes,
            snapshots,
            reversions: Arc::default(),
            heard: Arc::default(),
            delivered: Arc::default(),
        }
    }

    pub(crate) fn envelope(&self, kind: Kind, to: ServerId) -> Envelope {
        Envelope { kind, group: self.group.key(), from: self.id, to }
    }

    /// Sends `request` and decodes the answer, within `deadline`.
    pub(crate) async fn call<T: DeserializeOwned>(
        &self,
        target: &Member,
        request: Bytes,
        deadline: Duration,
    ) -> Result<T, Unreachable> {
        self.exchange(target, request, deadline).await?.map_err(refused)
    }

    async fn exchange<T: DeserializeOwned>(
        &self,
        target: &Member,
        request: Bytes,
        deadline: Duration,
    ) -> Result<Result<T, Refusal>, Unreachable> {
        let answer = Rt::timeout(deadline, self.transport.call(target, request)).await;
        let answer = answer.map_err(|_| Unreachable::new("the request timed out"))??;
        let answer = decode_answer(&answer);
        // Another server may run at its address by now.
        if !matches!(answer, Err(Refusal::WrongServer | Refusal::WrongGroup | Refusal::Malformed)) {
            self.hear(target.id);
        }
        Ok(answer)
    }

    /// Notes a sign of life of another server.
    pub(crate) fn hear(&self, id: ServerId) {
        Self::note_time(&self.heard, id);
    }

    fn note_time(times: &Mutex<BTreeMap<ServerId, Rt::Instant>>, id: ServerId) {
        let mut times = times.lock();
        if times.len() >= MAX_HEARD && !times.contains_key(&id) {
            times.pop_first();
        }
        times.insert(id, Rt::Instant::now());
    }

    /// Returns how long ago another server answered a request with entries or a piece of a snapshot.
    pub(crate) fn last_delivered(&self, id: ServerId) -> Option<Duration> {
        let delivered = self.delivered.lock();
        delivered.get(&id).map(|at| at.elapsed())
    }

    /// Returns how long ago another server gave a sign of life.
    pub(crate) fn last_heard(&self, id: ServerId) -> Option<Duration> {
        let heard = self.heard.lock();
        heard.get(&id).map(|at| at.elapsed())
    }
}

impl<Rt: AsyncRuntime> RaftNetworkFactory<Types<Rt>> for Network<Rt> {
    type Network = Client<Rt>;

    async fn new_client(&mut self, target: ServerId, node: &StoredNode) -> Client<Rt> {
        Client {
            network: self.clone(),
            target: Member { id: target, info: node.info() },
            pace: Pace::new(self.timing.request),
        }
    }
}

impl<Rt: AsyncRuntime> Client<Rt> {
    /// Sends a request that only a member sends. One that is told that the group went on without it has to end.
    async fn call<T: DeserializeOwned>(&self, request: Bytes, deadline: Duration) -> Result<T, Unreachable> {
        let answer = self.network.exchange(&self.target, request, deadline).await?;
        answer.map_err(|refusal| {
            let by = || self.target.clone();
            match refusal {
                Refusal::GivenUp => self.network.group.leave_behind(FatalError::GivenUp { by: by() }),
                Refusal::NotRecovered => {
                    self.network.group.leave_behind(FatalError::NotRecovered { by: by() });
                }
                Refusal::Malformed
                | Refusal::WrongServer
                | Refusal::WrongGroup
                | Refusal::NotLeader
                | Refusal::Stopped => {}
            }
            refused(refusal)
        })
    }

    /// Sends entries or a piece of a snapshot. The other server has `patience` beyond the time for the transfer.
    pub(super) async fn deliver<T: DeserializeOwned>(
        &mut self,
        request: Bytes,
        patience: Duration,
    ) -> Result<T, Unreachable> {
        let (bytes, started) = (request.len(), Rt::Instant::now());
        let answer = self.call(request, patience + transfer_time(bytes)).await;
        if answer.is_ok() {
            self.pace.answered(bytes, started.elapsed());
            Network::<Rt>::note_time(&self.network.delivered, self.target.id);
        } else {
            self.pace.slow_down();
        }
        answer
    }

    async fn ask<Q: Serialize, A: DeserializeOwned>(
        &self,
        kind: Kind,
        question: &Q,
        deadline: Duration,
    ) -> Result<A, RPCError<Types<Rt>>> {
        let request = encode(self.network.envelope(kind, self.target.id), question);
        self.call(request, deadline).await.map_err(unreachable_rpc)
    }

    async fn ask_vote(
        &self,
        kind: Kind,
        request: VoteRequest<Types<Rt>>,
        option: &RPCOption,
    ) -> Result<VoteResponse<Types<Rt>>, RPCError<Types<Rt>>> {
        let question =
            VoteAsk { vote: request.vote, last: request.last_log_id, transfer: request.leadership_transfer };
        let answer: VoteAnswer = self.ask(kind, &question, option.soft_ttl()).await?;
        Ok(VoteResponse { vote: answer.vote, vote_granted: answer.granted, last_log_id: answer.last })
    }

    /// Records that the other server has stored the log up to `last`.
    fn note_stored(&self, term: u64, last: Option<LogId>) {
        let Some(last) = last else { return };
        if self.network.reversions.lock().acknowledge(term, self.target.id, last.index) {
            tracing::info!("server {} has caught up", self.target);
        }
    }

    /// Records that the other server lacks an entry that it had acknowledged.
    fn note_reverted(&self, term: u64, committed: Option<LogId>) {
        let committed = committed.map_or(0, |id| id.index);
        if self.network.reversions.lock().revert(term, self.target.id, committed) {
            tracing::warn!(
                "the log of server {} went back, as after a restored or damaged disk: it is unhealthy until it has caught up",
                self.target
            );
        }
    }
}

impl<Rt: AsyncRuntime> RaftNetworkV2<Types<Rt>> for Client<Rt> {
    type SnapshotData = Stored;

    async fn append_entries(
        &mut self,
        mut request: AppendEntriesRequest<Types<Rt>>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<Types<Rt>>, RPCError<Types<Rt>>> {
        let envelope = self.network.envelope(Kind::Append, self.target.id);
        let fitting = self.pace.fitting(&request.entries);
        let is_partial = fitting < request.entries.len();
        request.entries.truncate(fitting);
        let encoded = encode_append(envelope, &request)
            .map_err(|error| unreachable_rpc(Unreachable::new(error.to_string())))?;

        // Read before the request leaves: what is acknowledged meanwhile may be newer than the answer.
        let term = request.vote.leader_id.term;
        let acknowledged = self.network.reversions.lock().acknowledged(term, self.target.id);
        let follows_acknowledged = request.prev_log_id.is_some_and(|id| Some(id.index) <= acknowledged);

        // A heartbeat is worth nothing when it is late; entries may wait for a slow disk.
        let response: Result<AppendEntriesResponse<Types<Rt>>, Unreachable> = if request.entries.is_empty() {
            self.call(encoded, option.soft_ttl()).await
        } else {
            self.deliver(encoded, self.network.timing.request).await
        };
        let response = response.map_err(unreachable_rpc)?;
        match &response {
            AppendEntriesResponse::Success => {
                let last = request.entries.last().map(|entry| entry.log_id);
                // An empty request does not wait for the disk, so it confirms only what was stored before.
                self.note_stored(term, last.or(request.prev_log_id.filter(|_| follows_acknowledged)));
                if is_partial {
                    return Ok(AppendEntriesResponse::PartialSuccess(last));
                }
            }
            AppendEntriesResponse::Conflict if follows_acknowledged => {
                self.note_reverted(term, request.leader_commit)
            }
            _ => {}
        }
        Ok(response)
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types<Rt>>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types<Rt>>, RPCError<Types<Rt>>> {
        self.ask_vote(Kind::Vote, request, &option).await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types<Rt>>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types<Rt>>, RPCError<Types<Rt>>> {
        self.ask_vote(Kind::PreVote, request, &option).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot<LeaderId, ServerId, StoredNode, Stored>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<Types<Rt>>, StreamingError<Types<Rt>>> {
        let stored = snapshot.snapshot;
        match Rt::select2(cancel, self.send_snapshot(vote, &stored)).await {
            openraft::async_runtime::Select2::First(closed) => Err(StreamingError::Closed(closed)),
            openraft::async_runtime::Select2::Second(result) => {
                let their_vote = result.map_err(unreachable_stream)?;
                if their_vote == vote {
                    self.note_stored(vote.leader_id.term, stored.meta.last_log_id);
                }
                Ok(SnapshotResponse { vote: their_vote })
            }
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types<Rt>>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<Types<Rt>>, RPCError<Types<Rt>>> {
        self.ask(Kind::TransferLeader, &request, option.soft_ttl()).await
    }
}

fn refused(refusal: Refusal) -> Unreachable {
    Unreachable::new(format!("refused: {refusal}"))
}

fn unreachable_rpc<Rt: AsyncRuntime>(error: Unreachable) -> RPCError<Types<Rt>> {
    RPCError::Unreachable(openraft::errors::Unreachable::new(&error))
}

fn unreachable_stream<Rt: AsyncRuntime>(error: Unreachable) -> StreamingError<Types<Rt>> {
    StreamingError::Unreachable(openraft::errors::Unreachable::new(&error))
}
