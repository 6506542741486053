//! The client's link to its servers. `net/server_link` implements it over its connection.
//!
//! The link reconnects by itself. When a call or the watch says that the connection is gone, the client registers
//! again and asks for a new watch: the first push of each watch is complete.

use std::time::Duration;

use driver::BoxFuture;
use futures::stream::BoxStream;
use hyper::body::Bytes;
use model::catalog::CatalogPush;
use model::link::AllocPush;
use model::lookup::{Findings, LookUp};
use model::{
    AllocId, AllocUpdate, Blob, CsiClaim, IdentityName, MeshCertificate, Name, Nanos, Node, NodeEvent,
    SecretId, SignedIdentity,
};
use tokio::net::UnixListener;
use tokio::sync::mpsc;

/// The servers, as a client sees them.
pub trait ServerLink: Send + Sync + 'static {
    /// Connects to a server, unless there is a connection or none is needed.
    fn connect(&self) -> BoxFuture<'_, Result<(), LinkError>> {
        Box::pin(async { Ok(()) })
    }

    /// Registers the node, or its changes.
    fn register(&self, node: Node) -> BoxFuture<'_, Result<Registered, LinkError>>;

    /// Says that the client is alive; returns the time until it is to do so again.
    fn ping(&self) -> BoxFuture<'_, Result<Duration, LinkError>>;

    /// Reports allocations, at most [`model::link::MAX_UPDATES`]; they are stored when it returns.
    fn update(&self, updates: Vec<AllocUpdate>) -> BoxFuture<'_, Result<(), LinkError>>;

    /// Reports events of the node.
    fn events(&self, events: Vec<NodeEvent>) -> BoxFuture<'_, Result<(), LinkError>>;

    /// Announces that the client stops and when it will be back; zero means for good.
    fn leaving(&self, back_in: Nanos) -> BoxFuture<'_, Result<(), LinkError>>;

    /// Asks for the node's allocations to be moved elsewhere, within `deadline` unless that is zero.
    fn drain(&self, deadline: Nanos, ignore_system_jobs: bool) -> BoxFuture<'_, Result<(), LinkError>> {
        let _ = (deadline, ignore_system_jobs);
        Box::pin(async { Err(LinkError::Unavailable("this link drains nothing".to_owned())) })
    }

    /// Asks for the server's date.
    fn date(&self) -> BoxFuture<'_, Option<model::Timestamp>> {
        Box::pin(async { None })
    }

    /// Asks for what the templates of an allocation read; may take some seconds to be newer than what is known.
    fn look_up(&self, look_up: LookUp) -> BoxFuture<'_, Result<Findings, LinkError>>;

    /// Asks for the node's allocations: all of them first, then what changes. The channel closes with the connection.
    fn watch(&self) -> mpsc::Receiver<Watched>;

    /// Asks for the data of an allocation that ran on another node.
    fn data(&self, request: DataRequest) -> BoxFuture<'_, (DataAnswer, DataPlace)> {
        let _ = request;
        Box::pin(async { (DataAnswer::NotFound, DataPlace::default()) })
    }

    /// Has identities of an allocation that runs here signed: tokens with which its tasks say who they are. One that
    /// expires is to be asked for again before; [`LinkError::Refused`] means that the job names no such identity.
    fn identities(
        &self,
        alloc: AllocId,
        wanted: Vec<IdentityName>,
    ) -> BoxFuture<'_, Result<Vec<SignedIdentity>, LinkError>> {
        let _ = (alloc, wanted);
        Box::pin(async { Err(LinkError::Unavailable("this link signs nothing".to_owned())) })
    }

    /// Asks whether an allocation that runs here may mount a CSI volume; the answer may take a few seconds.
    fn claim_volume(&self, alloc: AllocId, volume: Name) -> BoxFuture<'_, Result<CsiClaim, LinkError>> {
        let _ = (alloc, volume);
        Box::pin(async { Ok(CsiClaim::Denied("this link has no volumes".to_owned())) })
    }

    /// Has a proxy's public key signed, once for each service that the proxy of `service` speaks for.
    fn mesh_certificates(
        &self,
        alloc: AllocId,
        service: Name,
        public_key: Blob,
    ) -> BoxFuture<'_, Result<Vec<MeshCertificate>, LinkError>> {
        let _ = (alloc, service, public_key);
        Box::pin(async { Err(LinkError::Unavailable("this link signs nothing".to_owned())) })
    }

    /// Asks for the catalog of some namespaces: all of it first, then what changes. The channel closes with the connection.
    fn watch_catalog(&self, namespaces: Vec<Name>) -> mpsc::Receiver<CatalogPush> {
        let (pushes, receiver) = mpsc::channel(1);
        // A link without a registry has empty namespaces, and the channel has room for that.
        pushes.try_send(CatalogPush::empty(namespaces)).ok();
        receiver
    }

    /// Serves the API to a task by its own socket, to whoever has a valid token, until it is dropped.
    fn serve_api(&self, listener: UnixListener) -> BoxFuture<'static, ()> {
        // Nobody answers, and nobody is refused: a link without an API is one of a test or a simulated node.
        Box::pin(async move {
            std::future::pending::<()>().await;
            drop(listener);
        })
    }
}

/// A request for the data of a previous allocation, on behalf of its successor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DataRequest {
    /// The allocation that has it.
    pub previous: AllocId,
    /// The allocation of this node that replaces it.
    pub heir: AllocId,
    /// Proves that this is its node.
    pub secret: SecretId,
}

/// The outcome of a [`DataRequest`].
pub enum DataAnswer {
    /// The data, as [`Client::data`](crate::Client::data) packs it.
    Archive(BoxStream<'static, std::io::Result<Bytes>>),
    /// The allocation has not ended, or its node is busy: ask again.
    NotYet,
    /// The allocation or its files are unknown.
    NotFound,
    /// Its node is silent, and the servers wait for it.
    NodeAwaited,
    /// The servers have given its node up.
    NodeDown,
    /// The servers or its node cannot be reached, for this reason.
    Unreachable(String),
}

/// The place of an allocation's data, as far as it is known. Agents of earlier versions do not tell.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DataPlace {
    /// The name of its node.
    pub node: Option<String>,
    /// The allocation's directory there.
    pub path: Option<String>,
}

/// The servers' response to a registration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Registered {
    /// Send a ping at least this often.
    pub ping_every: Duration,
    /// The time that the servers wait for a silent node before they replace its allocations.
    pub grace: Duration,
}

/// An error from a call to the servers.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LinkError {
    /// The servers will not have this node: trying again soon is of no use.
    #[error("the servers refuse this node: {0}")]
    Refused(String),
    /// The servers refuse this node, since its state has missed an [epoch](Node::epoch).
    #[error(
        "state_dir is an older copy: this node has since started in another one, at {0}, so its sticky disks and dynamic host volumes \
         may lack writes; stop the agent and mount or put back that data_dir, or, if this is the right one, create the file \
         accept-copy in state_dir (see 'nomadctl help troubleshooting')"
    )]
    Outdated(model::Timestamp),
    /// No server can be reached now.
    #[error("no server can be reached: {0}")]
    Unavailable(String),
    /// The servers have their hands full with others who connect: coming back soon would only add to it.
    #[error("the servers are busy: {0}")]
    Busy(String),
}

/// The state of the client's registration with its servers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Registration {
    /// Not registered, or the connection is gone.
    Pending,
    /// Registered.
    Registered(Registered),
    /// Refused, with the reason.
    Refused(String),
}

/// An item of [`ServerLink::watch`].
#[derive(Debug, Clone)]
pub enum Watched {
    /// The node's allocations, or changes to them.
    Push(AllocPush),
    /// The server keeps the connection, but neither it nor another one within reach has a leader.
    NoLeader,
    /// It has one again.
    LeaderAgain,
}
