//! The contents of a proxy's files.
//!
//! A proxy may be older than its agent. So fields are only ever added, and an incompatible file gets another name.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

use model::{Intention, Name, ServiceKey};
use serde::{Deserialize, Serialize};

/// What a proxy listens on. It is read once, at the start.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProxyConfig {
    /// The service that has the `connect` block.
    pub service: ServiceKey,
    /// The directory that the allocation's tasks share.
    pub alloc_dir: PathBuf,
    /// Its listeners.
    pub listeners: Vec<Listener>,
    /// The time between the signal to stop and SIGKILL.
    #[serde(default)]
    pub kill_timeout: Duration,
}

/// One port or socket.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Listener {
    /// Its address.
    pub bind: Bind,
    /// The use of its connections.
    pub purpose: Purpose,
}

/// The address of a listener.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Bind {
    /// A port on every address.
    Any(u16),
    /// A port on one address.
    Address(IpAddr, u16),
    /// A unix socket below the shared directory.
    Socket(PathBuf),
}

/// The use of a listener's connections.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Purpose {
    /// Calls from the mesh.
    Inbound(Backend),
    /// Bytes for a service of the mesh.
    Upstream(Destination),
    /// HTTP requests, of which each takes the route that matches best.
    Http(Vec<HttpRoute>),
}

/// The place where calls from the mesh go.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Backend {
    /// The sidecar's own service at `host:port`; none if it only calls others.
    Local(Option<String>),
    /// The services outside the mesh that a terminating gateway links.
    Linked(Vec<LinkedService>),
}

/// A service behind a terminating gateway.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkedService {
    /// The service.
    pub destination: Destination,
    /// The TLS to speak with it, if any.
    pub tls: Option<LinkedTls>,
}

/// TLS to a service outside the mesh. Paths are below the shared directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkedTls {
    /// The CAs to trust; `None` for those of the host.
    pub ca_file: Option<PathBuf>,
    /// The files of the client's certificate and key.
    pub identity: Option<(PathBuf, PathBuf)>,
    /// The name that the server has to prove; `None` for the address of the instance.
    pub server_name: Option<String>,
}

/// A service to connect to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Destination {
    /// The service.
    pub service: ServiceKey,
    /// Restricts it to the instances of one datacenter.
    pub datacenter: Option<Name>,
    /// The time for the TCP connection to one instance.
    pub connect_timeout: Duration,
}

impl Destination {
    /// Returns a destination with all instances and the default timeout.
    #[must_use]
    pub const fn new(service: ServiceKey) -> Self {
        Self { service, datacenter: None, connect_timeout: Duration::from_secs(2) }
    }
}

/// A route of an HTTP listener.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HttpRoute {
    /// The requests that take it, and where they go.
    pub rule: HttpRule,
    /// Whether the target speaks HTTP/2.
    pub http2: bool,
    /// Changes of the request's headers.
    pub request_headers: HeaderEdits,
    /// Changes of the response's headers.
    pub response_headers: HeaderEdits,
}

/// The requests of a route, and their target.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum HttpRule {
    /// Exactly one path of the local service.
    Expose {
        /// The path, without a query.
        path: String,
        /// The service, as `host:port`.
        local: String,
    },
    /// Host names of a service of the mesh.
    Ingress {
        /// The names; each may begin or end with `*`.
        hosts: Vec<String>,
        /// The service.
        destination: Destination,
    },
}

/// Changes of headers, applied in the order of the fields.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HeaderEdits {
    /// Headers to remove.
    pub remove: Vec<String>,
    /// Headers to replace.
    pub set: BTreeMap<String, String>,
    /// Headers to append.
    pub add: BTreeMap<String, String>,
}

/// Whom a proxy may call, and who may call it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Routes {
    /// The intentions that cover its services.
    pub intentions: Vec<Intention>,
    /// The healthy instances of its destinations.
    pub endpoints: Vec<Endpoint>,
}

/// A healthy instance of a destination.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Endpoint {
    /// Its service.
    pub service: ServiceKey,
    /// The datacenter of its node.
    pub datacenter: Name,
    /// Its proxy as `host:port`; for a terminating gateway, the instance itself.
    pub address: Name,
}

impl Routes {
    /// Returns the addresses of a destination.
    pub fn addresses<'a>(&'a self, destination: &'a Destination) -> impl Iterator<Item = &'a Name> {
        let matches = |endpoint: &&Endpoint| {
            endpoint.service == destination.service
                && destination.datacenter.as_ref().is_none_or(|datacenter| *datacenter == endpoint.datacenter)
        };
        self.endpoints.iter().filter(matches).map(|endpoint| &endpoint.address)
    }
}

/// A proxy's key and certificates, in PEM.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Credentials {
    /// The private key.
    pub key: String,
    /// A certificate for each service that it speaks for.
    pub certificates: BTreeMap<Name, String>,
    /// The roots of the mesh.
    pub roots: String,
    /// The id of the root key that signed the certificates.
    pub issuer: String,
    /// The time at which the agent is to renew them, in Unix seconds.
    pub renew_at: i64,
    /// The start of the certificates' validity, in seconds since the epoch.
    #[serde(default)]
    pub not_before: i64,
}
