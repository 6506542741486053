//! Calls into the mesh: finding an instance that takes the connection.

use std::io;
use std::time::Duration;

use model::{Name, ServiceKey};
use tokio::io::AsyncReadExt as _;
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep, timeout};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use crate::balance::Lease;
use crate::config::Destination;
use crate::greeting::{ALPN, Greeting};
use crate::log::log;
use crate::proxy::Proxy;
use crate::relay::relay;
use crate::socket::{self, ReadAhead, Socket};
use crate::tls;

/// The time for which a connection waits for an instance, since callers often start before what they call.
pub(crate) const SEARCH_TIME: Duration = Duration::from_secs(5);
pub(crate) const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
const SEARCH_PAUSE: Duration = Duration::from_millis(100);

pub(crate) type MeshStream = Box<TlsStream<ReadAhead<TcpStream>>>;

#[derive(Debug, thiserror::Error)]
pub(crate) enum DialError {
    #[error("denied by an intention")]
    Denied,
    #[error("it has no healthy instance")]
    NoInstance,
    #[error("the service does not accept connections")]
    Unavailable,
    #[error("the instance is {0}")]
    WrongService(ServiceKey),
    #[error("{}", tls::explain(.0))]
    Io(#[from] io::Error),
}

/// Relays a local connection to a service of the mesh.
pub(crate) async fn serve(proxy: &Proxy, destination: &Destination, mut local: impl Socket) {
    // Boxed, so that the memory of the handshake is freed after it.
    match Box::pin(dial(proxy, destination)).await {
        Ok((mut remote, _lease)) => relay(&mut local, &mut remote).await,
        Err(_) => local.reset(),
    }
}

/// Connects to a service of the mesh, and logs why that failed.
pub(crate) async fn dial(proxy: &Proxy, destination: &Destination) -> Result<(MeshStream, Lease), DialError> {
    let found = search(proxy, destination, SEARCH_TIME, |address| call(proxy, destination, address)).await;
    found.inspect_err(|error| {
        log(format_args!("{} cannot call {}: {error}", proxy.service, destination.service))
    })
}

/// Tries the instances of a destination until one answers or the time is over. A second one is always tried.
pub(crate) async fn search<T, F: Future<Output = Result<T, DialError>>>(
    proxy: &Proxy,
    destination: &Destination,
    time: Duration,
    connect: impl Fn(Name) -> F,
) -> Result<(T, Lease), DialError> {
    let deadline = Instant::now() + time;
    let (mut tried, mut last_error) = (Vec::new(), DialError::NoInstance);
    loop {
        let routes = proxy.routes();
        let untried = routes.addresses(destination).filter(|address| !tried.contains(*address));
        let Some(lease) = proxy.balancer.choose(untried) else {
            if Instant::now() >= deadline {
                return Err(last_error);
            }
            tried.clear();
            sleep(SEARCH_PAUSE).await;
            continue;
        };

        last_error = match connect(Name::clone(&lease.address)).await {
            Ok(stream) => return Ok((stream, lease)),
            Err(DialError::Denied) => return Err(DialError::Denied),
            Err(error) => error,
        };
        proxy.balancer.note_failure(&lease.address);
        tried.push(lease.address);
        if tried.len() > 1 && Instant::now() >= deadline {
            return Err(last_error);
        }
    }
}

async fn call(proxy: &Proxy, destination: &Destination, address: Name) -> Result<MeshStream, DialError> {
    let stream = socket::connect(&address, destination.connect_timeout).await?;
    let handshake = handshake(proxy, &destination.service, stream);
    timeout(HANDSHAKE_TIMEOUT, handshake).await.map_err(io::Error::from)?
}

async fn handshake(proxy: &Proxy, service: &ServiceKey, stream: TcpStream) -> Result<MeshStream, DialError> {
    let connector = TlsConnector::from(proxy.tls().client.clone());
    let mut stream = Box::new(connector.connect(tls::server_name(service)?, ReadAhead::new(stream)).await?);

    let connection = stream.get_ref().1;
    let peer =
        tls::peer_service(connection).ok_or_else(|| io::Error::other("its certificate names no service"))?;
    if peer != *service {
        return Err(DialError::WrongService(peer));
    }
    if connection.alpn_protocol() != Some(ALPN) {
        return Ok(stream);
    }

    match Greeting::from(stream.read_u8().await?) {
        Greeting::Connected => Ok(stream),
        Greeting::Denied => Err(DialError::Denied),
        Greeting::Unavailable => Err(DialError::Unavailable),
    }
}
