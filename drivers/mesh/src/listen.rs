//! Listeners, and the hand-over of their connections.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use sandbox::beneath::Root;
use tokio::net::{TcpListener, TcpSocket, UnixListener};

use crate::config::{Bind, Listener, Purpose};
use crate::log::log;
use crate::proxy::{MAX_CONNECTIONS, Proxy};
use crate::socket::{self, Socket};
use crate::{http, inbound, outbound};

const BACKLOG: u32 = 4_096;
/// The pause after a failed `accept`, as when descriptors have run out.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// A listener that has its port.
pub(crate) struct Bound {
    config: Arc<Listener>,
    acceptor: Acceptor,
}

enum Acceptor {
    Tcp(TcpListener),
    Unix(UnixListener),
}

impl Bound {
    pub(crate) fn new(config: Listener, alloc_dir: &Root) -> io::Result<Self> {
        let acceptor = match &config.bind {
            Bind::Any(port) => {
                let ipv4_only = |_| bind_tcp((Ipv4Addr::UNSPECIFIED, *port).into());
                bind_tcp((Ipv6Addr::UNSPECIFIED, *port).into()).or_else(ipv4_only)
            }
            Bind::Address(address, port) => bind_tcp((*address, *port).into()),
            Bind::Socket(path) => bind_unix(alloc_dir, path),
        };
        let acceptor = acceptor.map_err(|error| io::Error::other(format!("{}: {error}", config.bind)))?;
        Ok(Self { config: Arc::new(config), acceptor })
    }

    pub(crate) async fn serve(self, proxy: Arc<Proxy>) {
        loop {
            let accepted = match &self.acceptor {
                Acceptor::Tcp(listener) => {
                    listener.accept().await.map(|(stream, _)| self.spawn(&proxy, socket::tuned(stream)))
                }
                Acceptor::Unix(listener) => {
                    listener.accept().await.map(|(stream, _)| self.spawn(&proxy, stream))
                }
            };
            if let Err(error) = accepted {
                log(format_args!("cannot accept on {}: {error}", self.config.bind));
                tokio::time::sleep(ACCEPT_PAUSE).await;
            }
        }
    }

    fn spawn(&self, proxy: &Arc<Proxy>, stream: impl Socket) {
        let Ok(permit) = Arc::clone(&proxy.connections).try_acquire_owned() else {
            log(format_args!("refused a connection on {}: {MAX_CONNECTIONS} are open", self.config.bind));
            return stream.reset();
        };

        let (proxy, config) = (Arc::clone(proxy), Arc::clone(&self.config));
        tokio::spawn(async move {
            // Boxed, so that a connection takes the memory of its own kind only.
            match &config.purpose {
                Purpose::Inbound(backend) => Box::pin(inbound::serve(&proxy, backend, stream)).await,
                Purpose::Upstream(destination) => {
                    Box::pin(outbound::serve(&proxy, destination, stream)).await
                }
                Purpose::Http(routes) => Box::pin(http::serve(Arc::clone(&proxy), routes, stream)).await,
            }
            drop(permit);
        });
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
        let bind = &self.config.bind;
        match &self.config.purpose {
            Purpose::Inbound(_) => write!(f, "{bind} accepts calls from the mesh"),
            Purpose::Upstream(destination) => write!(f, "{bind} leads to {}", destination.service),
            Purpose::Http(_) => write!(f, "{bind} accepts HTTP"),
        }
    }
}
