//! The protocol between clients and servers.
//!
//! Each [`ClientMessage`] is a call with one [`ServerMessage`] as its answer, but for `Watch` and `WatchCatalog`, whose
//! answers go on as long as the connection: one push whenever something changes. Nothing else is spoken.
//! Messages carry no node id: it is fixed for the connection by registration, which must come first.
//!
//! Clients and servers of different releases speak to each other: both say in the registration which versions they know,
//! and a message is sent only to who knows it. To add one, raise [`LINK_VERSION`] once a release and give it a row in
//! `since`. A new field needs no version if it has a default and its loss does no harm.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::catalog::CatalogPush;
use crate::lookup::{Findings, LookUp};
use crate::{
    AllocId, AllocUpdate, Assigned, Blob, CsiClaim, DesiredStatus, IdentityName, Job, MeshCertificate, Name,
    Nanos, Node, NodeEvent, Secret, SignedIdentity, Timestamp,
};

/// The newest version of this protocol that this release knows: 1 is 0.1.0, 2 is 0.2.0, 3 is 0.3.0.
pub const LINK_VERSION: u16 = 4;
/// The oldest version that is still spoken.
pub const OLDEST_LINK_VERSION: u16 = 1;
/// The version since which clients join the pieces of a push.
pub const PIECES_SINCE: u16 = 2;
/// The version since which clients ping less often when they are told to.
pub const SLOW_PING_SINCE: u16 = 2;
/// The version since which clients report whether stopped batch work had finished.
pub const OUTCOMES_SINCE: u16 = 4;

/// The time limit for one call. A client may take this long to notice that it has lost its server.
pub const CALL_LIMIT: Nanos = Nanos::from_secs(10);

/// The clients of one server that ping every 1.6 s. Each further one is told to ping every [`SLOW_PING`], and so is an earlier one.
pub const QUICK_CLIENTS: usize = 6_000;
/// The longest time between two pings.
pub const SLOW_PING: Nanos = Nanos::from_secs(10);
/// How much longer than a quick client a slow one may take to notice that its server is dead.
pub const SLOW_TO_NOTICE: Nanos = Nanos::from_secs(30);

/// A message from a client.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum ClientMessage {
    /// Registers the node, or its changes. Must be first.
    Register {
        /// The oldest version of this protocol that the client speaks.
        version: u16,
        /// The newest one; not said by version 1.
        #[serde(default)]
        newest: u16,
        /// The node; its status and indexes are the server's.
        node: Box<Node>,
        /// The token with which an operator introduces a new client.
        #[serde(default)]
        introduction: Option<Secret>,
    },
    /// Says that the client is alive.
    Ping,
    /// Asks for the node's allocations: all of them first, then whatever changes.
    Watch,
    /// Reports allocations; at most [`MAX_UPDATES`] at a time.
    Update(Vec<AllocUpdate>),
    /// Reports events of the node.
    Events(Vec<NodeEvent>),
    /// Announces that the client stops and when it will be back; its tasks go on meanwhile.
    Leaving {
        /// The length of its absence; zero means permanent.
        back_in: Nanos,
    },
    /// Wants the node's allocations moved elsewhere, because its agent will leave.
    Drain {
        /// Time allowed; negative means none.
        deadline: Nanos,
        /// Leaves system jobs alone.
        ignore_system_jobs: bool,
    },
    /// Asks for what templates of an allocation read.
    LookUp(LookUp),
    /// Wants identities of an allocation that runs here signed; at most [`MAX_IDENTITIES`] at a time.
    Identities {
        /// The allocation.
        alloc: AllocId,
        /// The requested identities.
        wanted: Vec<IdentityName>,
    },
    /// Asks whether an allocation may mount a CSI volume.
    ClaimVolume {
        /// The allocation.
        alloc: AllocId,
        /// Id of the volume.
        volume: Name,
    },
    /// Asks whether the server has a leader, before any registration.
    HasLeader,
    /// Asks for the catalog of these namespaces, as far as the node's allocations use them: all of it, then what changes.
    WatchCatalog(Vec<Name>),
    /// Asks for the certificates of a mesh proxy that runs here.
    MeshCertificates {
        /// The allocation.
        alloc: AllocId,
        /// The service that has the `connect` block.
        service: Name,
        /// The proxy's public key, as a `SubjectPublicKeyInfo` in DER.
        public_key: Blob,
    },
    /// Asks for the server's date.
    Date,
}

impl ClientMessage {
    /// The version of this protocol that a server has to know before it is sent this.
    #[must_use]
    pub const fn since(&self) -> u16 {
        match self {
            Self::Register { .. }
            | Self::Ping
            | Self::Watch
            | Self::Update(_)
            | Self::Events(_)
            | Self::Leaving { .. }
            | Self::Drain { .. }
            | Self::LookUp(_)
            | Self::Identities { .. } => 1,
            Self::ClaimVolume { .. } | Self::HasLeader => 2,
            Self::WatchCatalog(_) | Self::MeshCertificates { .. } => 3,
            Self::Date => 4,
        }
    }
}

/// Reports in one [`ClientMessage::Update`].
pub const MAX_UPDATES: usize = 4_096;
/// Identities in one [`ClientMessage::Identities`].
pub const MAX_IDENTITIES: usize = 256;

/// A message from a server.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum ServerMessage {
    /// The node is registered.
    Registered {
        /// The time between two looks of the client at its connection, and between two pings if it is longer than 1.6 s.
        ping_every: Nanos,
        /// The time that the servers wait for a silent node before its allocations are replaced.
        grace: Nanos,
        /// Addresses of all servers of the region, for the next connection.
        servers: Vec<Name>,
        /// The newest version of this protocol that the server knows; not said by version 1.
        #[serde(default)]
        newest: u16,
        /// Id of the cluster; empty from servers that do not say it.
        #[serde(default)]
        cluster: Name,
        /// The number of times that the cluster was recovered after losing most of its servers.
        #[serde(default)]
        generation: u64,
        /// The index at which the cluster's state was last restored; 0 if it never was, and from servers that do not say it.
        #[serde(default)]
        restored: u64,
        /// The server's clock; never from servers that do not say it.
        #[serde(default)]
        now: Timestamp,
    },
    /// Registration was refused; trying again is of no use.
    Refused {
        /// The reason for the refusal.
        reason: Name,
    },
    /// A ping arrived.
    Pong,
    /// The client's report is stored.
    Stored,
    /// Signed identities, in the order in which they were asked for.
    Identities(Vec<SignedIdentity>),
    /// Allocations of this node that changed.
    Allocs(AllocPush),
    /// The data that templates read.
    Found(Findings),
    /// This server is going away: connect to another.
    Goodbye,
    /// Whether a CSI volume may be mounted.
    Claim(CsiClaim),
    /// Between pushes: the cluster has no leader, and why.
    NoLeader(Name),
    /// Between pushes: it has one again.
    LeaderAgain,
    /// Between pushes: the server has so many clients that this one is to ping every [`SLOW_PING`] from now on.
    SlowDown,
    /// Changes of the catalog.
    Catalog(CatalogPush),
    /// A certificate for each service that a proxy speaks for.
    MeshCertificates(Vec<MeshCertificate>),
    /// The server's date.
    Date(Timestamp),
    /// Registration was refused, since the client's state has missed this [epoch](Node::epoch).
    Outdated(Timestamp),
}

impl ServerMessage {
    /// The version of this protocol that a client has to know before it is sent this.
    #[must_use]
    pub const fn since(&self) -> u16 {
        match self {
            Self::Registered { .. }
            | Self::Refused { .. }
            | Self::Pong
            | Self::Stored
            | Self::Identities(_)
            | Self::Allocs(_)
            | Self::Found(_)
            | Self::Goodbye => 1,
            Self::Claim(_) | Self::NoLeader(_) | Self::LeaderAgain | Self::SlowDown => 2,
            Self::Catalog(_) | Self::MeshCertificates(_) => 3,
            Self::Date(_) | Self::Outdated(_) => 4,
        }
    }
}

/// Allocations of a node that changed, with the jobs they need.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct AllocPush {
    /// Index of the state they were read from.
    pub index: u64,
    /// Whether these are all of the node's: others are gone and are to be destroyed.
    pub complete: bool,
    /// Whether the servers may have forgotten how the allocations are, since a saved state was restored: each is to be
    /// reported again.
    pub report: bool,
    /// Job versions that the assignments refer to by position.
    pub jobs: Vec<Arc<Job>>,
    /// The allocations.
    pub allocs: Vec<Assignment>,
    /// Further allocations that the servers still know, which have ended. Only a complete push has them.
    pub ended: Vec<AllocId>,
    /// Allocations that the servers have forgotten.
    pub removed: Vec<AllocId>,
    /// A complete push has the id of the cluster whose allocations these are. What the client runs for another one is none
    /// of its business. Empty from servers of the first release.
    pub cluster: Name,
    /// Whether the next message goes on with this push, which counts only as a whole. Never said to clients of version 1.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub more: bool,
    /// All sticky disks of the node that must not be deleted. None if they are the same as before, and from servers before 0.4.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disks: Option<Vec<(AllocId, DiskNeed)>>,
    /// Whether the node is ineligible, for the labels of its metrics. Never said by servers before 0.4.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub ineligible: bool,
}

/// The place where a sticky disk is needed once its allocation has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum DiskNeed {
    /// On its node.
    Local,
    /// Possibly on another node, which fetches it. Its own node should stay up for that.
    Remote,
}

/// The data that a client needs about an allocation.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Assignment {
    /// The allocation.
    pub id: AllocId,
    /// Position of its job in the push.
    pub job: u32,
    /// Its group.
    pub group: Name,
    /// Number in its name.
    pub index: u32,
    /// The status that the server wants.
    pub desired: DesiredStatus,
    /// Ports, cores and devices.
    pub assigned: Assigned,
    /// Allocation that it replaces.
    pub previous: AllocId,
    /// If that one never started, the allocations before it, newest first: one of them may still have the ephemeral disk.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub earlier: Vec<AllocId>,
    /// Allocations that were evicted to make room for it and still run: it starts once they have ended.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub victims: Vec<AllocId>,
    /// The members of its gang, if it is in one and is wanted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub roster: Option<Arc<crate::Roster>>,
    /// `None` outside of a deployment; within one, whether it is a canary.
    pub deployment: Option<bool>,
    /// Stops without waiting for the shutdown delay.
    pub no_shutdown_delay: bool,
    /// Index at which the server last changed it.
    pub alloc_modify_index: u64,
    /// The time at which the servers created it; never, if an earlier version recorded it.
    #[serde(default)]
    pub created: Timestamp,
    /// Whether what it replaces still runs on another node: it starts once that has ended.
    #[serde(default, skip_serializing_if = "is_false")]
    pub waits: bool,
    /// Whether the servers took it for unknown, since they missed its client.
    #[serde(default, skip_serializing_if = "is_false")]
    pub missed: bool,
    /// If it is lost and has `stop_on_client_after`, the time left until its instance may start elsewhere.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub awaited_for: Option<crate::Nanos>,
    /// Whether its namespace drops bridge traffic from other namespaces. Later changes come with the catalog.
    #[serde(default, skip_serializing_if = "is_false")]
    pub isolated: bool,
    /// The [`request`](crate::AllocRestart::request) of a rolling restart, while it is this allocation's turn.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restart: Option<u64>,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde hands over a reference")]
const fn is_false(flag: &bool) -> bool {
    !*flag
}
