//! The protocol of calls to a server, from clients and from other servers.
//!
//! Limits: a client's frame has at most [`CLIENT_FRAME`] bytes, a server's [`PEER_FRAME`].

use control::Token;
use history_store::{Excerpt, Span};
use model::link::{ClientMessage, ServerMessage};
use model::{
    AllocUpdate, Blob, Eval, EvalId, JobKind, Name, Nanos, Node, NodeEvent, NodeId, Outcome, PlanResult,
    RootKeyId, Timestamp,
};
use raft::Member;
use serde::{Deserialize, Serialize};
use wire::frame::Request;

/// Longest frame between a client and a server, in bytes.
pub const CLIENT_FRAME: usize = 16 << 20;
/// Longest frame between servers, in bytes: a plan of a million allocations takes a third of it.
pub(crate) const PEER_FRAME: usize = 256 << 20;

/// A client's call.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(transparent)]
pub struct ToServer(pub ClientMessage);

/// The answer to it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(transparent)]
pub struct FromServer(pub ServerMessage);

impl Request for ToServer {
    type Protocol = wire::Client;
    type Response = FromServer;
}

/// A server's description of itself to other servers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Introduction {
    /// Its id in consensus.
    pub(crate) id: u64,
    /// Its name.
    pub(crate) name: String,
    /// Proofs of its gossip keys; none of a server that does not tell.
    #[serde(default)]
    pub(crate) gossip_keys: Option<Vec<Blob>>,
    /// Ids of the servers of its group when it asks to join: it belongs to no other one.
    #[serde(default)]
    pub(crate) group: Vec<u64>,
    /// Address for other agents.
    pub(crate) address: String,
    /// Address of its HTTP API.
    pub(crate) http_address: String,
    /// Servers that it expects to found the cluster.
    pub(crate) expect: usize,
    /// Whether it belongs to a cluster already.
    pub(crate) founded: bool,
    /// The feature level that it knows; the first release says none.
    #[serde(default)]
    pub(crate) level: u8,
    /// The feature level that its cluster has used, without which nobody can be a member.
    #[serde(default)]
    pub(crate) used: u8,
    /// Whether its version knows that clusters can be recovered.
    #[serde(default)]
    pub(crate) knows_recovery: bool,
    /// The number of recoveries of the cluster that it belonged to at startup; none if it belonged to no cluster.
    #[serde(default)]
    pub(crate) generation: Option<u64>,
    /// Index of the last entry of its log; 0 where it does not say so.
    #[serde(default)]
    pub(crate) last_log: u64,
    /// The reason why its cluster has no leader; none if there is one, or if the server does not report it.
    #[serde(default)]
    pub(crate) trouble: Option<String>,
    /// Its clock reading at the time of this introduction; none if the server does not report it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) now: Option<Timestamp>,
    /// Its lasting failures.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) conditions: Vec<model::AgentCondition>,
}

impl Introduction {
    /// Builds the introduction of a cluster member.
    pub(crate) fn of_member(member: &Member) -> Self {
        Self {
            id: member.id.0,
            name: member.info.name.clone(),
            address: member.info.address.clone(),
            http_address: member.info.http_address.clone(),
            expect: 0,
            founded: true,
            gossip_keys: None,
            group: Vec::new(),
            level: 0,
            used: 0,
            knows_recovery: true,
            generation: None,
            last_log: 0,
            trouble: None,
            now: None,
            conditions: Vec::new(),
        }
    }
}

/// A request from one server to another, or to itself when it is the leader.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) enum PeerRequest {
    /// Tells who is there.
    Hello(Introduction),
    /// Wants to become a server of this cluster.
    Join(Introduction),
    /// Wants the server of this id, its own, to be no member any more.
    TakeOut(u64),
    /// A worker wants an evaluation.
    Dequeue { kinds: Vec<JobKind>, wait: Nanos },
    /// A worker is done.
    Ack { eval: EvalId, token: Token },
    /// A worker gives an evaluation back, perhaps because the scheduler panicked.
    Nack {
        eval: EvalId,
        token: Token,
        #[serde(default)]
        panic: Option<Name>,
    },
    /// A worker submits a plan.
    Submit { token: Token, outcome: Box<Outcome> },
    /// A client registers.
    RegisterNode(Box<Node>),
    /// Clients are alive.
    Pings(Vec<NodeId>),
    /// A client goes away for a while.
    Leaving { node: NodeId, back_in: Nanos },
    /// A client wants to be empty before it leaves.
    Drain { node: NodeId, deadline: Nanos, ignore_system_jobs: bool },
    /// A client reports allocations; `seen` is the index of the newest change of any that its server knows.
    UpdateAllocs {
        node: NodeId,
        #[serde(default)]
        seen: u64,
        updates: Vec<AllocUpdate>,
    },
    /// A client reports events.
    NodeEvents { node: NodeId, events: Vec<NodeEvent> },
    /// Whether a node is connected to this server.
    HasNode(NodeId),
    /// Wants the public sealing key ("door"): what is sealed for it only this server can read.
    RootKeyDoor,
    /// Keeps a root key that was sealed for this server.
    KeepRootKey { id: RootKeyId, sealed: Blob },
    /// Wants a root key, sealed for that public sealing key.
    RootKey { id: RootKeyId, door: Blob },
    /// Wants the authority of the region, sealed for that public sealing key.
    Authority { door: Blob },
    /// Keeps the authority of the region as the leader has it, sealed for this server.
    KeepAuthority { sealed: Blob },
    /// Wants to know how far this server and its clients have followed the authority of the region.
    Standing,
    /// Asks which host is connected to this server as a node and answers right now.
    NodeHolder(NodeId),
    /// Wants the records of the history for any part of these spans of the log.
    History(Vec<Span>),
}

/// The answer to a [`PeerRequest`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) enum PeerResponse {
    /// The responding server and the servers that it knows.
    Hello { this: Introduction, known: Vec<Introduction> },
    /// Done.
    Done,
    /// An evaluation, or none in time.
    Delivery(Option<Box<RemoteDelivery>>),
    /// The committed part of a plan.
    Plan(PlanResult),
    /// Yes or no.
    Is(bool),
    /// The public sealing key to seal root keys for.
    RootKeyDoor(Blob),
    /// A sealed root key; none if it is not here.
    RootKey(Option<Blob>),
    /// The sealed authority of the region; none if it is not here.
    Authority(Option<Blob>),
    /// The server's progress in adopting the authority.
    Standing(RotationProgress),
    /// The answering server does not lead.
    NotLeader,
    /// Trying again later may help.
    Busy,
    /// Refused: trying again is of no use.
    Refused(String),
    /// The host that is connected as the node, if any answers.
    NodeHolder(Option<Claimant>),
    /// Records of the history; none if it has none of the spans.
    History(Option<Excerpt>),
}

/// A host that uses a node ID, or wants to.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Claimant {
    /// The name and addresses that it registers.
    pub(crate) host: String,
    /// The address that its packets come from.
    pub(crate) source: String,
}

/// The progress of a server and its connected clients in adopting their region's certificate authority.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RotationProgress {
    /// The revision of the authority that the server has; each change has a higher one.
    pub revision: u64,
    /// Whether the server itself has what that revision asks for.
    pub follows: bool,
    /// Clients that have it.
    pub clients: Vec<NodeId>,
    /// Clients that do not, with the reason.
    pub behind: Vec<(NodeId, String)>,
}

/// An evaluation handed to a worker of another server.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct RemoteDelivery {
    pub(crate) eval: Eval,
    pub(crate) token: Token,
    pub(crate) wait_index: u64,
    /// The leader's date, by which the worker decides.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) date: Option<Timestamp>,
}

impl Request for PeerRequest {
    type Protocol = wire::Peer;
    type Response = PeerResponse;
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use model::IdentityName;
    use serde::de::DeserializeOwned;

    use super::*;

    /// Reads bytes as a message; what is one can be written and read again.
    fn read<T: Serialize + DeserializeOwned>(bytes: &[u8]) -> bool {
        let Ok(message) = msgpack::from_slice::<T>(bytes) else { return false };
        let written = msgpack::to_vec(&message).expect("what was read can be written");
        msgpack::from_slice::<T>(&written).expect("what was written can be read");
        true
    }

    fn read_as_all(bytes: &[u8]) -> [bool; 4] {
        [
            read::<ToServer>(bytes),
            read::<FromServer>(bytes),
            read::<PeerRequest>(bytes),
            read::<PeerResponse>(bytes),
        ]
    }

    #[test]
    fn the_corpus_of_the_fuzz_target_is_a_call_or_none() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("fuzz/corpus/frame");
        let mut calls = 0;
        let mut replayed = 0;
        for entry in std::fs::read_dir(folder).expect("the corpus is there") {
            let bytes = std::fs::read(entry.expect("a file").path()).expect("a file");
            calls += usize::from(read_as_all(&bytes)[0]);
            replayed += 1;
        }
        assert!(replayed >= 15 && calls >= 1, "{calls} calls in {replayed} files");
    }

    #[test]
    fn a_call_with_any_byte_changed_is_another_call_or_none() {
        let wanted =
            vec![IdentityName { task: "web".into(), service: "".into(), identity: "default".into() }];
        let call = ToServer(ClientMessage::Identities { alloc: model::AllocId(7), wanted });
        let bytes = msgpack::to_vec(&call).expect("a message");
        assert!(read::<ToServer>(&bytes));
        for at in 0..bytes.len() {
            assert!(!read::<ToServer>(&bytes[..at]), "{at} bytes of {}", bytes.len());
            for flip in [1, 0x80, 0xff] {
                let mut changed = bytes.clone();
                changed[at] ^= flip;
                read_as_all(&changed);
            }
        }
    }
}
