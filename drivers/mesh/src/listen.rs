//! Listeners, and the hand-over of their connections.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use dataplane::log;
use rustix::process::{Resource, getrlimit};
use sandbox::beneath::Root;
use tokio::net::{TcpListener, TcpSocket, UnixListener};

use crate::config::{Backend, Bind, Destination, HttpRoute, HttpRule, Listener, Purpose};
use crate::http::Gateway;
use crate::link::{Link, Peer};
use crate::memory::Use;
use crate::proxy::Proxy;
use crate::socket::Socket;
use crate::{http, inbound, outbound};

/// The descriptors for files, listeners and idle connections to instances.
const SPARE_DESCRIPTORS: u64 = 256;
const BACKLOG: u32 = 4_096;
/// The pause after a failed `accept`, as when descriptors have run out.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// A listener that has its port.
pub(crate) struct Bound {
    proxy: Arc<Proxy>,
    bind: Bind,
    handler: Handler,
    acceptor: Acceptor,
    /// As many as leave each a second descriptor.
    max_connections: u64,
    has_exposed_paths: bool,
}

#[derive(Clone)]
enum Handler {
    Inbound(Arc<Backend>),
    Upstream(Arc<Destination>),
    Http(Arc<Gateway>),
}

enum Acceptor {
    Tcp(TcpListener),
    Unix(UnixListener),
}

impl Bound {
    pub(crate) fn new(config: Listener, proxy: &Arc<Proxy>) -> io::Result<Self> {
        let acceptor = match &config.bind {
            Bind::Any(port) => {
                let ipv4_only = |_| bind_tcp((Ipv4Addr::UNSPECIFIED, *port).into());
                bind_tcp((Ipv6Addr::UNSPECIFIED, *port).into()).or_else(ipv4_only)
            }
            Bind::Address(address, port) => bind_tcp((*address, *port).into()),
            Bind::Socket(path) => bind_unix(&proxy.alloc_dir, path),
        };
        let acceptor = acceptor.map_err(|error| io::Error::other(format!("{}: {error}", config.bind)))?;
        let is_exposed = |route: &HttpRoute| matches!(route.rule, HttpRule::Expose { .. });
        let has_exposed_paths =
            matches!(&config.purpose, Purpose::Http(routes) if routes.iter().any(is_exposed));
        let handler = match config.purpose {
            Purpose::Inbound(backend) => Handler::Inbound(Arc::new(backend)),
            Purpose::Upstream(destination) => Handler::Upstream(Arc::new(destination)),
            Purpose::Http(routes) => Handler::Http(Arc::new(Gateway::new(proxy, routes))),
        };
        let descriptors = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
        let max_connections = descriptors.saturating_sub(SPARE_DESCRIPTORS) / 2;
        Ok(Self {
            proxy: Arc::clone(proxy),
            bind: config.bind,
            handler,
            acceptor,
            max_connections,
            has_exposed_paths,
        })
    }

    /// Whether it is the upstream of a sidecar.
    pub(crate) const fn serves_own_group(&self) -> bool {
        matches!((&self.handler, &self.bind), (Handler::Upstream(_), Bind::Address(..) | Bind::Socket(_)))
    }

    pub(crate) async fn serve(self) {
        let peer = match self.handler {
            Handler::Inbound(_) => Peer::Instance,
            Handler::Upstream(_) => Peer::Program,
            Handler::Http(_) => Peer::Visitor,
        };
        loop {
            let accepted = match &self.acceptor {
                Acceptor::Tcp(listener) => listener
                    .accept()
                    .await
                    .map(|(stream, _)| self.spawn(Link::new(stream, peer, &self.proxy.memory))),
                Acceptor::Unix(listener) => listener.accept().await.map(|(stream, _)| self.spawn(stream)),
            };
            if let Err(error) = accepted {
                log(format_args!("cannot accept on {}: {error}", self.bind));
                tokio::time::sleep(ACCEPT_PAUSE).await;
            }
        }
    }

    fn refuse(&self, stream: &impl Socket) {
        // A reset could fail the sidecar's TCP check, and a proxy notices a plain close too.
        if !matches!(self.handler, Handler::Inbound(_)) {
            stream.reset();
        }
    }

    fn spawn(&self, stream: impl Socket) {
        let (proxy, work) = (Arc::clone(&self.proxy), &self.proxy.work);
        if work.open() as u64 >= self.max_connections {
            work.counts().overloaded += 1;
            log(format_args!(
                "refused a connection: the limit of open files allows {}",
                self.max_connections
            ));
            return self.refuse(&stream);
        }
        let wanted = if self.serves_own_group() || self.has_exposed_paths {
            Use::OwnConnection
        } else {
            Use::Connection
        };
        let Some(setup) = proxy.memory.reserve_connection(wanted) else {
            proxy.memory.report("refused a connection");
            return self.refuse(&stream);
        };

        work.counts().connections += 1;
        match self.handler.clone() {
            Handler::Inbound(backend) => {
                work.spawn(async move { inbound::serve(&proxy, &backend, stream, setup).await })
            }
            Handler::Upstream(destination) => {
                work.spawn(async move { outbound::serve(&proxy, &destination, stream, setup).await })
            }
            Handler::Http(gateway) => work.spawn(http::serve(gateway, stream, setup)),
        }
    }
}

fn bind_tcp(address: SocketAddr) -> io::Result<Acceptor> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    if address.is_ipv6() {
        socket2::SockRef::from(&socket).set_only_v6(false)?;
    }
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG).map(Acceptor::Tcp)
}

fn bind_unix(alloc_dir: &Root, path: &Path) -> io::Result<Acceptor> {
    let name = path.file_name().and_then(|name| name.to_str()).ok_or(io::ErrorKind::InvalidInput)?;
    let listener = match path.parent().filter(|parent| !parent.as_os_str().is_empty()) {
        Some(parent) => alloc_dir.create_dir(parent, 0o755)?.bind_socket(name),
        None => alloc_dir.bind_socket(name),
    }?;
    listener.set_nonblocking(true)?;
    UnixListener::from_std(listener).map(Acceptor::Unix)
}

impl fmt::Display for Bind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Any(port) => write!(f, "port {port}"),
            Self::Address(address, port) => SocketAddr::new(*address, *port).fmt(f),
            Self::Socket(path) => write!(f, "/alloc/{}", path.display()),
        }
    }
}

impl fmt::Display for Bound {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let bind = &self.bind;
        match &self.handler {
            Handler::Inbound(_) => write!(f, "{bind} accepts calls from the mesh"),
            Handler::Upstream(destination) => write!(f, "{bind} leads to {}", destination.service),
            Handler::Http(_) => write!(f, "{bind} accepts HTTP"),
        }
    }
}
