//! Requests of other servers, and those that this server sends itself when it leads.

use std::sync::Arc;
use std::time::{Instant, SystemTime};

use control::levels::LevelError;
use control::request::{self, DrainNode, RequestError};
use control::{CallError, EvalIds, LeaderCall, PlanError};
use gossip::SharedKeys;
use keyring::Keyring;
use model::{AutopilotConfig, DrainNote, IntroductionRules, Name, Nanos, SchedulerConfig};
use raft::{
    Consensus, Encoded, Member, MemberStatus, MembershipError, NodeInfo, ProposeError, ServerId, Status,
};
use state::{Applied, Command, Entry, Origin, Snapshot, codec};
use telemetry::metrics;
use tokio::sync::{oneshot, watch};
use wire::Connection;
use wire::frame::{Handler, Refusal, ResponseSender};

use crate::address_book::AddressBook;
use crate::authority::{self, AuthorityDesk};
use crate::clients::Clients;
use crate::history_upkeep::on_disk;
use crate::identities::SignsAs;
use crate::levels::Levels;
use crate::log_throttle::LogThrottle;
use crate::membership::ANSWERS_WITHIN;
use crate::protocol::{Introduction, PEER_FRAME, PeerRequest, PeerResponse, RemoteDelivery};
use crate::seed::{now, random};
use crate::shell::{Input, Inputs, Waiting};
use crate::store::Store;
use crate::write_batches::WriteBatches;

/// Longest time that a dequeue waits for an evaluation.
const LONGEST_WAIT: Nanos = Nanos::from_secs(5);

/// The refusal for a new server whose gossip no member could decrypt: it would have a vote, yet no operator would see it.
const OTHER_KEY: &str = "its gossip key (server.encrypt) is not the one that the cluster uses, which 'nomadctl operator \
     gossip keyring list' shows on another server";

/// Answers requests on this server.
#[derive(Clone)]
pub(crate) struct Local {
    pub(crate) conditions: conditions::Conditions,
    pub(crate) peer_conditions: Arc<crate::peer_conditions::PeerConditions>,
    pub(crate) consensus: Consensus,
    /// Collects registrations of jobs into batches.
    pub(crate) batches: WriteBatches,
    pub(crate) store: Arc<Store>,
    pub(crate) levels: Levels,
    pub(crate) inputs: Inputs,
    pub(crate) clients: Arc<Clients>,
    pub(crate) keyring: Arc<Keyring>,
    pub(crate) authority: AuthorityDesk,
    pub(crate) signs_as: Arc<SignsAs>,
    pub(crate) introductions: Arc<IntroductionRules>,
    pub(crate) this: Introduction,
    pub(crate) started: Instant,
    /// The addresses of the other servers.
    pub(crate) book: Arc<AddressBook>,
    pub(crate) gossip_keys: SharedKeys,
    /// The throttle for log messages about refused servers.
    pub(crate) refused: Arc<LogThrottle>,
    pub(crate) leading: watch::Receiver<bool>,
    /// The initial autopilot configuration of a new cluster.
    pub(crate) seed: Arc<AutopilotConfig>,
    /// The initial scheduler configuration of a new cluster.
    pub(crate) first_scheduler: Arc<SchedulerConfig>,
}

/// An error from proposing a write.
#[derive(Debug, Clone, thiserror::Error)]
pub(crate) enum ProposeFailure {
    /// The entry is too large or cannot be encoded.
    #[error("{0}")]
    Encode(String),
    /// A server of the group does not know the command yet.
    #[error(transparent)]
    Level(#[from] LevelError),
    /// Consensus did not take or finish it.
    #[error(transparent)]
    Raft(#[from] ProposeError),
}

impl Local {
    /// Waits until the snapshot has everything that was committed before the call.
    pub(crate) async fn barrier(&self, barrier: raft::Barrier) -> Result<(), raft::ReadError> {
        self.consensus.barrier(barrier).await?;
        self.store.confirm();
        Ok(())
    }

    /// Has the region agree on a command of its own.
    pub(crate) async fn propose(&self, command: Command) -> Result<Arc<Applied>, ProposeFailure> {
        self.propose_for(None, command).await
    }

    /// Has the region agree on a command.
    pub(crate) async fn propose_for(
        &self,
        origin: Option<Origin>,
        command: Command,
    ) -> Result<Arc<Applied>, ProposeFailure> {
        let entry = Entry { now: now(), command, origin: origin.map(Box::new) };
        let bytes = codec::encode(&entry).map_err(|error| ProposeFailure::Encode(error.to_string()))?;
        // A command is refused while some server is too old to apply it.
        self.levels.permit(codec::level_of(&bytes)).await?;
        let start = Instant::now();
        let is_job = matches!(entry.command, Command::RegisterJob(_));
        let encoded = Encoded::with_decoded(bytes, Arc::new(entry));
        let committed = if is_job {
            self.batches.propose(encoded).await?
        } else {
            self.consensus.propose(encoded).await?
        };
        metrics::count("nomad.raft.apply", 1);
        metrics::time("nomad.raft.commitTime", start);
        committed
            .reply
            .get::<Applied>()
            .ok_or_else(|| ProposeFailure::Encode("the entry could not be decoded".to_owned()))
    }

    /// Answers one request. `local` tells a worker of this server from one of another.
    pub(crate) async fn answer(&self, request: PeerRequest, local: bool) -> PeerResponse {
        match request {
            PeerRequest::Hello(other) => self.greet(&other),
            PeerRequest::HasNode(node) => PeerResponse::Is(self.clients.connection(node).is_some()),
            PeerRequest::NodeHolder(node) => PeerResponse::NodeHolder(self.clients.live_holder(node).await),
            PeerRequest::Join(other) => self.join(other).await,
            PeerRequest::RootKeyDoor => PeerResponse::RootKeyDoor(self.keyring.public_sealing_key()),
            PeerRequest::KeepRootKey { id, sealed } => match self.keyring.take(id, &sealed) {
                Ok(()) => PeerResponse::Done,
                Err(error) => PeerResponse::Refused(wire::with_causes(&error)),
            },
            PeerRequest::RootKey { id, door } => {
                PeerResponse::RootKey(self.keyring.hand_over(id, &door).ok())
            }
            PeerRequest::Authority { door } => {
                PeerResponse::Authority(self.keyring.hand_over_authority(&door).ok().flatten())
            }
            PeerRequest::KeepAuthority { sealed } => authority::keep(self, &sealed),
            PeerRequest::Standing => PeerResponse::Standing(self.authority.standing()),
            PeerRequest::History(holes) => PeerResponse::History(match self.store.history() {
                Some(history) => on_disk(history, move |history| history.excerpt(&holes)).await.flatten(),
                None => None,
            }),
            other if !*self.leading.borrow() => {
                tracing::debug!(?other, "asked as a leader while not leading");
                PeerResponse::NotLeader
            }
            other => self.answer_as_leader(other, local).await,
        }
    }

    /// Answers a request that only the leader can.
    async fn answer_as_leader(&self, request: PeerRequest, local: bool) -> PeerResponse {
        match request {
            PeerRequest::Dequeue { kinds, wait } => {
                let until = now() + wait.min(LONGEST_WAIT);
                self.dequeue(LeaderCall::Dequeue { kinds, local, until }).await
            }
            PeerRequest::Ack { eval, token } => self.call(LeaderCall::Ack { eval, token }).await,
            PeerRequest::Nack { eval, token, panic } => {
                self.call(LeaderCall::Nack { eval, token, panic }).await
            }
            PeerRequest::Submit { token, outcome } => {
                self.submit(LeaderCall::SubmitPlan { token, outcome }).await
            }
            PeerRequest::UpdateAllocs { node, seen, updates } => {
                self.call(LeaderCall::UpdateAllocs { node, seen, updates }).await
            }
            PeerRequest::Pings(nodes) => {
                self.tell(Input::Pings(nodes)).await;
                PeerResponse::Done
            }
            PeerRequest::Leaving { node, back_in } => {
                self.tell(Input::Leaving { node, back_in }).await;
                PeerResponse::Done
            }
            PeerRequest::Drain { node, deadline, ignore_system_jobs } => {
                let spec = Some((deadline, ignore_system_jobs));
                let note = DrainNote {
                    meta: [(Name::from("message"), Name::from("its agent leaves"))].into(),
                    ..DrainNote::default()
                };
                let drain = DrainNode { id: node, spec, mark_eligible: false, by_itself: true, note };
                self.request(|state, ids| request::drain_node(state, now(), ids, &drain)).await
            }
            PeerRequest::RegisterNode(node) if request::is_registered(&self.store.snapshot(), &node) => {
                PeerResponse::Done
            }
            PeerRequest::RegisterNode(node) => {
                self.request(|state, ids| request::register_node(state, now(), ids, *node)).await
            }
            PeerRequest::NodeEvents { node, events } => {
                self.commit(Command::AddNodeEvents { id: node, events }).await
            }
            PeerRequest::TakeOut(id) => match self.consensus.remove_server(ServerId(id)).await {
                Ok(()) => PeerResponse::Done,
                Err(error) => PeerResponse::Refused(error.to_string()),
            },
            PeerRequest::Hello(_)
            | PeerRequest::HasNode(_)
            | PeerRequest::NodeHolder(_)
            | PeerRequest::Join(_)
            | PeerRequest::RootKeyDoor
            | PeerRequest::KeepRootKey { .. }
            | PeerRequest::RootKey { .. }
            | PeerRequest::Authority { .. }
            | PeerRequest::KeepAuthority { .. }
            | PeerRequest::History(_)
            | PeerRequest::Standing => unreachable!("every server answers these"),
        }
    }

    /// Hands an input to the control loop.
    async fn tell(&self, input: Input) {
        if !self.inputs.send(input).await {
            tracing::debug!("the control loop has ended");
        }
    }

    async fn dequeue(&self, call: LeaderCall) -> PeerResponse {
        let (answer, result) = oneshot::channel();
        self.tell(Input::Call(call, Waiting::Dequeue(answer))).await;
        match result.await {
            Ok(Ok(delivery)) => PeerResponse::Delivery(delivery.map(|delivery| {
                Box::new(RemoteDelivery {
                    date: Some(now()),
                    eval: (*delivery.eval).clone(),
                    token: delivery.token,
                    wait_index: delivery.wait_index,
                })
            })),
            Ok(Err(error)) => refused_call(&error),
            Err(_) => PeerResponse::NotLeader,
        }
    }

    async fn submit(&self, call: LeaderCall) -> PeerResponse {
        let (answer, result) = oneshot::channel();
        self.tell(Input::Call(call, Waiting::Plan(answer))).await;
        match result.await {
            Ok(Ok(result)) => PeerResponse::Plan(result),
            Ok(Err(PlanError::NotLeader | PlanError::NotCommitted)) | Err(_) => PeerResponse::NotLeader,
            Ok(Err(PlanError::QueueFull)) => PeerResponse::Busy,
            Ok(Err(error)) => PeerResponse::Refused(error.to_string()),
        }
    }

    async fn call(&self, call: LeaderCall) -> PeerResponse {
        let (answer, result) = oneshot::channel();
        self.tell(Input::Call(call, Waiting::Plain(answer))).await;
        match result.await {
            Ok(Ok(())) => PeerResponse::Done,
            Ok(Err(error)) => refused_call(&error),
            Err(_) => PeerResponse::NotLeader,
        }
    }

    async fn commit(&self, command: Command) -> PeerResponse {
        match self.propose(command).await {
            Ok(applied) => match &applied.reply {
                Ok(_) => PeerResponse::Done,
                Err(error) => PeerResponse::Refused(error.to_string()),
            },
            Err(ProposeFailure::Raft(ProposeError::Overloaded { .. })) => PeerResponse::Busy,
            Err(ProposeFailure::Raft(_)) => PeerResponse::NotLeader,
            Err(error @ (ProposeFailure::Encode(_) | ProposeFailure::Level(_))) => {
                PeerResponse::Refused(error.to_string())
            }
        }
    }

    /// Commits what a request becomes on the newest state.
    async fn request(
        &self,
        command: impl FnOnce(&Snapshot, &mut EvalIds) -> Result<Command, RequestError>,
    ) -> PeerResponse {
        match command(&self.store.snapshot(), &mut EvalIds::new(random())) {
            Ok(command) => self.commit(command).await,
            Err(error) => PeerResponse::Refused(error.to_string()),
        }
    }

    fn hello(&self) -> PeerResponse {
        let members = self.consensus.status().members;
        let known = members.iter().map(|one| Introduction::of_member(&one.member)).collect();
        PeerResponse::Hello { this: self.introduce(), known }
    }

    /// Builds this server's current introduction.
    pub(crate) fn introduce(&self) -> Introduction {
        let status = self.consensus.status();
        let founded = !status.members.is_empty();
        Introduction {
            founded,
            used: self.store.snapshot().level,
            last_log: status.last_log.unwrap_or(0),
            trouble: if founded { self.trouble(&status) } else { None },
            now: Some(SystemTime::now().into()),
            conditions: self.conditions.list(),
            ..self.this.clone()
        }
    }

    /// Returns the autopilot configuration in effect.
    pub(crate) fn autopilot(&self) -> Arc<AutopilotConfig> {
        let config = Arc::clone(&self.store.snapshot().autopilot);
        if config.create_index == 0 { Arc::clone(&self.seed) } else { config }
    }

    /// Takes another server into the cluster, without a vote; the autopilot gives it one, unless no time of probation
    /// is wanted.
    async fn join(&self, other: Introduction) -> PeerResponse {
        if !*self.leading.borrow() {
            return PeerResponse::NotLeader;
        }
        let status = self.consensus.status();
        if let Some(reason) = left_behind(&status, &other) {
            return PeerResponse::Refused(reason);
        }
        let id = ServerId(other.id);
        if let Some(reason) = too_old(&other, self.store.snapshot().level) {
            if status.members.iter().any(|one| one.member.id == id) {
                self.levels.look();
            }
            return PeerResponse::Refused(reason);
        }
        let is_ours = |id: &u64| status.members.iter().any(|one| one.member.id.0 == *id);
        if !other.group.is_empty() && !other.group.iter().any(is_ours) {
            // This server may have the address of one that has moved.
            return PeerResponse::Refused("it belongs to another cluster".to_owned());
        }
        let is_understood = self.understands(&other);
        let info = NodeInfo { name: other.name, address: other.address, http_address: other.http_address };
        let member = Member { id, info };
        let known = status.members.iter().find(|one| one.member.id == id);
        if known.is_some_and(|one| {
            self.present(id, &one.member.info.address) != member.info.address && self.answers(one)
        }) {
            let reason = format!("server {id} runs elsewhere: its data directory was copied");
            return PeerResponse::Refused(reason);
        }
        if known.is_none() && !is_understood {
            if self.refused.is_due() {
                tracing::warn!(
                    name = member.info.name,
                    address = member.info.address,
                    "a new server is not taken in: its gossip key (server.encrypt) is not the one in use here"
                );
            }
            return PeerResponse::Refused(OTHER_KEY.to_owned());
        }
        if let Some(one) = known {
            // Also what records the new address has to reach it there.
            self.book.found(&one.member, &member.info.address);
        }
        let result = match known {
            Some(one) if one.voter && one.member == member => Ok(()),
            Some(one) if one.voter => self.consensus.update_server(member).await,
            Some(one) if one.member == member => self.vote(id).await,
            Some(_) => self.consensus.update_server(member).await,
            None => match self.consensus.add_server(member).await {
                Ok(()) => self.vote(id).await,
                Err(error) => Err(error),
            },
        };
        match result {
            Ok(()) => PeerResponse::Done,
            Err(error) => PeerResponse::Refused(error.to_string()),
        }
    }
}

impl Local {
    /// The request by which this server has a leader of its group take note of it.
    pub(crate) fn join_request(&self) -> PeerRequest {
        let group = self.consensus.status().members.iter().map(|one| one.member.id.0).collect();
        PeerRequest::Join(Introduction { group, ..self.this.clone() })
    }

    /// Whether another server and this one would understand each other's gossip; one that does not tell may be in.
    pub(crate) fn understands(&self, other: &Introduction) -> bool {
        other.gossip_keys.as_ref().is_none_or(|proofs| self.gossip_keys.understand(other.id, proofs))
    }

    /// Returns the current address of a member, given its recorded one.
    fn present(&self, id: ServerId, recorded: &str) -> String {
        if id == self.consensus.id() { self.this.address.clone() } else { self.book.present(id, recorded) }
    }

    /// Whether a member runs where it is known to be.
    fn answers(&self, one: &MemberStatus) -> bool {
        one.member.id == self.consensus.id() || one.last_contact.is_some_and(|ago| ago < ANSWERS_WITHIN)
    }

    /// Says who is here and where the others answer now, and notes where the other side says that it does.
    fn greet(&self, other: &Introduction) -> PeerResponse {
        self.hear(other);
        let mut hello = self.hello();
        if let PeerResponse::Hello { known, .. } = &mut hello {
            for one in known {
                one.address = self.present(ServerId(one.id), &one.address);
                if one.id == other.id && one.address != other.address {
                    self.book.name(&other.address);
                }
            }
        }
        hello
    }

    async fn vote(&self, id: ServerId) -> Result<(), MembershipError> {
        if self.autopilot().server_stabilization_time > Nanos::ZERO {
            return Ok(());
        }
        self.consensus.promote_server(id).await
    }
}

/// Returns the reason why a server cannot take part in a recovered cluster; none if it can.
fn left_behind(status: &Status, other: &Introduction) -> Option<String> {
    if status.generation == 0 || status.members.iter().any(|one| one.member.id.0 == other.id) {
        return None;
    }
    if !other.knows_recovery {
        return Some(
            "this cluster was recovered, which the server's version does not know: upgrade it".to_owned(),
        );
    }
    let is_old = other.generation.is_some_and(|generation| generation < status.generation);
    is_old.then(|| {
        "this cluster was recovered without the server: start it with an empty data directory, and it joins as a new one"
            .to_owned()
    })
}

/// Returns the reason why a server is too old for a cluster that has used a feature level; none if it is not.
pub(crate) fn too_old(server: &Introduction, used: u8) -> Option<String> {
    let reason = || {
        format!(
            "the version of nomadctl on server \"{}\" is older than what this cluster uses (feature level {} instead \
             of {used}): install the version of the other servers there",
            server.name, server.level
        )
    };
    (server.level < used).then(reason)
}

fn refused_call(error: &CallError) -> PeerResponse {
    match error {
        CallError::NotLeader | CallError::NotCommitted => PeerResponse::NotLeader,
        CallError::Busy => PeerResponse::Busy,
        CallError::Token(_) | CallError::Request(_) => PeerResponse::Refused(error.to_string()),
    }
}

/// Answers another server's requests until its connection ends.
pub(crate) async fn serve(connection: Connection<wire::Peer>, local: Local) {
    wire::frame::serve::<PeerRequest, Local>(connection, PEER_FRAME, Arc::new(local)).await;
}

impl Handler<PeerRequest> for Local {
    async fn handle(
        &self,
        request: PeerRequest,
        answer: &mut ResponseSender<PeerResponse>,
    ) -> Result<(), Refusal> {
        let response = self.answer(request, false).await;
        answer.send(&response).await.map_err(|error| Refusal::new(500, error.to_string()))
    }
}
