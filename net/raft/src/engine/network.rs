//! The transport as openraft sees it.
//!
//! Limits: every request has a deadline of ours, since openraft sets none; a server that does not answer in time, or
//! refuses, counts as unreachable, so that openraft backs off instead of asking again at once.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use openraft::async_runtime::Instant;
use openraft::errors::{ErrorSource, RPCError, ReplicationClosed, StreamingError};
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
use crate::group::Group;
use crate::member::StoredNode;
use crate::rpc::{Envelope, Kind, Piece, PieceAnswer, Refusal, VoteAnswer, VoteAsk, decode_answer};
use crate::rpc::{encode, encode_append, encode_with_body};
use crate::snapshot::Stored;
use crate::wal::{LeaderId, Vote};
use crate::{FatalError, Member, ServerId, Timing, Transport, Unreachable};

/// Servers whose last sign of life is remembered.
const MAX_HEARD: usize = 64;

/// Makes clients for other servers.
pub(crate) struct Network<Rt: AsyncRuntime> {
    transport: Arc<dyn Transport>,
    group: Arc<Group>,
    id: ServerId,
    timing: Timing,
    chunk_bytes: usize,
    /// The time of the last response or request from each other server.
    heard: Arc<Mutex<BTreeMap<ServerId, Rt::Instant>>>,
}

/// Speaks with one other server.
pub(crate) struct Client<Rt: AsyncRuntime> {
    network: Network<Rt>,
    target: Member,
}

impl<Rt: AsyncRuntime> Clone for Network<Rt> {
    fn clone(&self) -> Self {
        let (transport, group, heard) = (self.transport.clone(), self.group.clone(), self.heard.clone());
        Self { transport, group, heard, ..*self }
    }
}

impl<Rt: AsyncRuntime> Network<Rt> {
    pub(crate) fn new(
        transport: Arc<dyn Transport>,
        group: Arc<Group>,
        id: ServerId,
        timing: Timing,
        chunk_bytes: usize,
    ) -> Self {
        Self { transport, group, id, timing, chunk_bytes, heard: Arc::default() }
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
        let answer = answer.map_err(|_| Unreachable::new("no answer in time"))??;
        let answer = decode_answer(&answer);
        // Another server may run at its address by now.
        if !matches!(answer, Err(Refusal::WrongServer | Refusal::WrongGroup | Refusal::Malformed)) {
            self.hear(target.id);
        }
        Ok(answer)
    }

    /// Notes a sign of life of another server.
    pub(crate) fn hear(&self, id: ServerId) {
        let mut heard = self.heard.lock();
        if heard.len() >= MAX_HEARD && !heard.contains_key(&id) {
            heard.pop_first();
        }
        heard.insert(id, Rt::Instant::now());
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
        Client { network: self.clone(), target: Member { id: target, info: node.info() } }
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

    async fn send_snapshot(
        &self,
        vote: Vote,
        stored: &Stored,
    ) -> Result<SnapshotResponse<Types<Rt>>, StreamingError<Types<Rt>>> {
        let total = stored.file_len();
        let mut offset = 0;
        let mut stuck = 0;
        loop {
            let bytes = stored.read_part(offset, self.network.chunk_bytes).map_err(|error| {
                StreamingError::StorageError(openraft::StorageError::read_snapshot(
                    Some(stored.meta.signature()),
                    openraft::impls::BoxedErrorSource::from_error(&error),
                ))
            })?;
            let piece = Piece { vote, meta: stored.meta.clone(), total, offset };
            let envelope = self.network.envelope(Kind::Snapshot, self.target.id);
            let request = encode_with_body(envelope, &piece, &bytes);
            let answer = self.call(request, self.network.timing.snapshot).await;
            match answer.map_err(unreachable_stream)? {
                PieceAnswer::Done(vote) => return Ok(SnapshotResponse { vote }),
                PieceAnswer::Next(next) => {
                    // Being sent back a few times is a restart of the receiver; more is no progress.
                    stuck = if next > offset { 0 } else { stuck + 1 };
                    if stuck > 3 || next > total {
                        return Err(unreachable_stream(Unreachable::new("the snapshot makes no progress")));
                    }
                    offset = next;
                }
            }
        }
    }
}

impl<Rt: AsyncRuntime> RaftNetworkV2<Types<Rt>> for Client<Rt> {
    type SnapshotData = Stored;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types<Rt>>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<Types<Rt>>, RPCError<Types<Rt>>> {
        let envelope = self.network.envelope(Kind::Append, self.target.id);
        // A heartbeat is worth nothing when it is late; entries may wait for a slow disk.
        let deadline =
            if request.entries.is_empty() { option.soft_ttl() } else { self.network.timing.request };
        let request = encode_append(envelope, &request)
            .map_err(|error| unreachable_rpc(Unreachable::new(error.to_string())))?;
        self.call(request, deadline).await.map_err(unreachable_rpc)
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
            openraft::async_runtime::Select2::Second(result) => result,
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
