//! Opening an endpoint.
//!
//! Purpose: socket, TLS and transport settings put together; credentials can be replaced while it runs.
//! Limits: no retry when the port is taken: the caller names the owner.

use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::RwLock;
use quinn::Runtime as _;

use super::Faults;
use super::accept::Listener;
use super::gate::Gate;
use super::runtime::QuicRuntime;
use super::socket::FilteredSocket;
use super::tcp::{Fallback, Tunnels};
use super::{newcomer, reset, socket, transport};
use crate::limit::Limits;
use crate::regions::Regions;
use crate::{Alpn, Carrier, Credentials, CredentialsError, PeerIdentity};

/// Settings of an endpoint.
#[derive(Clone, Debug)]
pub struct EndpointConfig {
    /// Address to bind; port 0 takes a free one.
    pub addr: SocketAddr,
    /// Peers that wait for their handshake or are in it, above which a stranger must first prove its address (QUIC Retry).
    pub retry_above: usize,
    /// Peers that wait for their handshake, above which further ones are refused.
    pub max_half_open: usize,
    /// Caps on the connections that others open.
    pub limits: Limits,
    /// Streams that one peer may hold open at a time; every long poll, log follow and exec holds one.
    pub max_streams: u32,
    /// Longest interval of keep-alive packets, sent by the dialling side; most protocols have a shorter one.
    pub keep_alive: Duration,
    /// Silence after which a connection is given up at the latest.
    pub idle_timeout: Duration,
    /// Whether connections dialled from here last through the whole `idle_timeout`. A laptop waits for its network to come
    /// back, whereas an agent must quickly move on to another peer.
    pub roams: bool,
    /// Whether hosts without a certificate may ask for one. Without it, whoever has none does not get through the handshake.
    pub admits: bool,
    /// The only way in which it dials; `None` for UDP, with TCP as the fallback.
    pub carrier: Option<Carrier>,
    /// Lets the network be made bad while the endpoint runs; for development clusters. They do not touch TCP.
    pub faults: Option<Faults>,
}

impl EndpointConfig {
    /// Default settings for an address.
    #[must_use]
    pub fn new(addr: SocketAddr) -> EndpointConfig {
        EndpointConfig {
            addr,
            retry_above: 256,
            max_half_open: 4096,
            limits: Limits { per_address: 0, total: 1 << 17, ..Limits::default() },
            max_streams: 1024,
            keep_alive: Duration::from_secs(10),
            idle_timeout: transport::MAX_SILENCE,
            roams: false,
            admits: false,
            carrier: None,
            faults: None,
        }
    }
}

/// An error from opening an endpoint.
#[derive(Debug, thiserror::Error)]
pub enum BindError {
    /// The UDP port cannot be bound.
    #[error("cannot bind UDP address {addr}")]
    Socket {
        /// The address that was asked for.
        addr: SocketAddr,
        /// The system's complaint.
        source: std::io::Error,
    },
    /// The credentials cannot be used.
    #[error(transparent)]
    Credentials(#[from] CredentialsError),
}

/// The state that changes when credentials are replaced.
pub(super) struct Secrets {
    pub(super) identity: PeerIdentity,
    pub(super) regions: Regions,
    /// Whether the certificate is one that no other agent knows.
    pub(super) is_provisional: bool,
    /// `None` if the endpoint only dials.
    pub(super) server: Option<quinn::ServerConfig>,
    pub(super) client: [quinn::ClientConfig; Alpn::ALL.len()],
    /// For gossip with servers whose region is not known yet.
    pub(super) joining: quinn::ClientConfig,
    /// For asking as a host without a certificate.
    pub(super) asking: quinn::ClientConfig,
}

/// An agent's UDP port. Clones share it.
#[derive(Clone)]
pub struct Endpoint {
    pub(super) quic: quinn::Endpoint,
    /// The port at which it accepts too.
    second: Arc<OnceLock<quinn::Endpoint>>,
    pub(super) config: Arc<EndpointConfig>,
    pub(super) secrets: Arc<RwLock<Arc<Secrets>>>,
    pub(super) gate: Gate,
    pub(super) tunnels: Tunnels,
    pub(super) fallback: Fallback,
}

impl Endpoint {
    /// Opens an endpoint that accepts and dials. Needs a tokio runtime.
    pub fn bind(
        config: EndpointConfig,
        credentials: &Credentials,
    ) -> Result<(Endpoint, Listener), BindError> {
        let endpoint = Endpoint::open(config, credentials, true)?;
        let listener = Listener::new(endpoint.clone());
        Ok((endpoint, listener))
    }

    /// Opens an endpoint that only dials, as the command line does.
    pub fn dial_only(config: EndpointConfig, credentials: &Credentials) -> Result<Endpoint, BindError> {
        Endpoint::open(config, credentials, false)
    }

    /// Accepts at one more port, for peers that were told that one; it dials from its first port. Returns the address.
    pub fn accept_at(&self, addr: SocketAddr, credentials: &Credentials) -> Result<SocketAddr, BindError> {
        let server = transport::server_config(&self.config, credentials.server_crypto(self.config.admits)?);
        let (quic, bound) = open(&self.config, addr, credentials, Some(server), None)?;
        // A third port would be dropped, and closed, at once.
        let _ = self.second.set(quic);
        Ok(bound)
    }

    fn open(config: EndpointConfig, credentials: &Credentials, accepts: bool) -> Result<Endpoint, BindError> {
        let secrets = Secrets::new(&config, credentials, accepts)?;
        let server = secrets.server.clone();
        let gate = Gate::default();
        let (quic, _) = open(&config, config.addr, credentials, server, accepts.then(|| gate.clone()))?;
        Ok(Endpoint {
            quic,
            second: Arc::default(),
            config: Arc::new(config),
            secrets: Arc::new(RwLock::new(Arc::new(secrets))),
            gate,
            tunnels: Tunnels::new(),
            fallback: Fallback::default(),
        })
    }

    /// Replaces certificate, key and trusted CAs for connections made from now on; existing ones keep theirs.
    pub fn replace_credentials(&self, credentials: &Credentials) -> Result<(), CredentialsError> {
        let secrets = Arc::new(Secrets::new(&self.config, credentials, self.secrets().server.is_some())?);
        for quic in std::iter::once(&self.quic).chain(self.second.get()) {
            quic.set_server_config(secrets.server.clone());
        }
        *self.secrets.write() = secrets;
        Ok(())
    }

    /// Moves a dial-only endpoint and its connections to a new port.
    pub(super) fn rebind(&self) -> std::io::Result<()> {
        let socket = QuicRuntime.wrap_udp_socket(socket::bind(SocketAddr::new(self.config.addr.ip(), 0))?)?;
        self.quic.rebind_abstract(Arc::new(FilteredSocket::new(socket, self.config.faults.clone(), None)))
    }

    /// Returns the bound address.
    pub fn local_addr(&self) -> std::io::Result<SocketAddr> {
        self.quic.local_addr()
    }

    /// Returns the identity that peers see.
    #[must_use]
    pub fn identity(&self) -> PeerIdentity {
        self.secrets().identity.clone()
    }

    /// Closes all connections with a reason, and accepts no more.
    pub fn close(&self, reason: &str) {
        self.tunnels.close(reason);
        for quic in std::iter::once(&self.quic).chain(self.second.get()) {
            quic.close(crate::connection::CLOSE_DONE.into(), reason.as_bytes());
        }
    }

    /// The next peer at any of its ports; `None` when it was closed.
    pub(super) async fn incoming(&self) -> Option<quinn::Incoming> {
        let Some(second) = self.second.get() else { return self.quic.accept().await };
        tokio::select! {
            incoming = self.quic.accept() => incoming,
            incoming = second.accept() => incoming,
        }
    }

    /// Waits until the peers have heard of closed connections, or `limit` has passed.
    pub async fn wait_idle(&self, limit: Duration) {
        // The only loss at the limit is that a peer learns of the close by its idle timeout.
        let _ = tokio::time::timeout(limit, async {
            tokio::join!(self.quic.wait_idle(), self.tunnels.wait_idle())
        })
        .await;
    }

    pub(super) fn secrets(&self) -> Arc<Secrets> {
        self.secrets.read().clone()
    }
}

/// Opens a port; tells its address.
fn open(
    config: &EndpointConfig,
    addr: SocketAddr,
    credentials: &Credentials,
    server: Option<quinn::ServerConfig>,
    gate: Option<Gate>,
) -> Result<(quinn::Endpoint, SocketAddr), BindError> {
    let failed = |source| BindError::Socket { addr, source };
    let bind = if server.is_some() { socket::bind_for_both_carriers } else { socket::bind };
    let socket = bind(addr).map_err(failed)?;
    let bound = socket.local_addr().map_err(failed)?;
    let runtime = Arc::new(QuicRuntime);
    let socket = runtime.wrap_udp_socket(socket).map_err(failed)?;
    let socket = Arc::new(FilteredSocket::new(socket, config.faults.clone(), gate));
    let settings = reset::endpoint_config(credentials, bound);
    let quic = quinn::Endpoint::new_with_abstract_socket(settings, server, socket, runtime);
    Ok((quic.map_err(failed)?, bound))
}

impl std::fmt::Debug for Endpoint {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Endpoint").field("addr", &self.quic.local_addr().ok()).finish_non_exhaustive()
    }
}

impl Secrets {
    fn new(
        config: &EndpointConfig,
        credentials: &Credentials,
        accepts: bool,
    ) -> Result<Secrets, CredentialsError> {
        let client = |alpn| -> Result<quinn::ClientConfig, CredentialsError> {
            Ok(transport::client_config(config, alpn, credentials.client_crypto(alpn)?))
        };
        let [raft, peer, agent, gossip, http] = Alpn::ALL;
        let joining = credentials.nameless_crypto(gossip)?;
        let server = accepts.then(|| credentials.server_crypto(config.admits)).transpose()?;
        Ok(Secrets {
            server: server.map(|crypto| transport::server_config(config, crypto)),
            identity: credentials.identity().clone(),
            regions: credentials.regions().clone(),
            is_provisional: credentials.is_provisional,
            client: [client(raft)?, client(peer)?, client(agent)?, client(gossip)?, client(http)?],
            joining: transport::client_config(config, gossip, joining),
            asking: newcomer::settings(config)?,
        })
    }

    pub(super) fn client_config(&self, alpn: Alpn) -> quinn::ClientConfig {
        self.client[alpn as usize].clone()
    }
}
