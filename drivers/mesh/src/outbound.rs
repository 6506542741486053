//! Calls into the mesh: finding an instance that takes the connection.

use std::io;
use std::time::Duration;

use dataplane::log;
use model::{Name, ServiceKey};
use tokio::io::AsyncReadExt as _;
use tokio::time::{Instant, sleep, timeout};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use crate::balance::Lease;
use crate::config::Destination;
use crate::greeting::{ALPN, Greeting};
use crate::link::{Link, Peer};
use crate::memory::Reservation;
use crate::proxy::Proxy;
use crate::relay::relay;
use crate::socket::{ReadAhead, Socket};
use crate::tls;

/// The time for which a connection waits for an instance, since callers often start before what they call.
pub(crate) const SEARCH_TIME: Duration = Duration::from_secs(5);
pub(crate) const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
const SEARCH_PAUSE: Duration = Duration::from_millis(100);

pub(crate) type MeshStream = Box<TlsStream<ReadAhead<Link>>>;

#[derive(Debug, thiserror::Error)]
pub(crate) enum DialError {
    #[error("denied by an intention")]
    Denied,
    #[error("it has no healthy instance")]
    NoInstance,
    #[error("the service does not accept connections")]
    Unavailable,
    #[error("the body of the request is broken")]
    BrokenRequest,
    #[error("the instance is {0}")]
    WrongService(ServiceKey),
    #[error("{}", tls::explain(.0))]
    Io(#[from] io::Error),
}

/// Relays a local connection to a service of the mesh.
pub(crate) async fn serve(
    proxy: &Proxy,
    destination: &Destination,
    mut local: impl Socket,
    setup: Reservation,
) {
    // Boxed, so that the memory of the handshake is freed after it.
    let found =
        Box::pin(search(proxy, destination, SEARCH_TIME, |address| call(proxy, destination, address))).await;
    drop(setup);
    match found {
        Ok((mut remote, _lease)) => relay(&mut local, &mut remote).await,
        Err(error) => {
            report(proxy, &destination.service, &error);
            local.reset();
        }
    }
}

/// Counts and logs a call that has failed, unless its visitor is to blame.
pub(crate) fn report(proxy: &Proxy, called: &ServiceKey, error: &DialError) {
    if matches!(error, DialError::BrokenRequest) {
        return;
    }
    if matches!(error, DialError::Denied) {
        proxy.work.counts().denied += 1;
    } else {
        proxy.work.counts().failed += 1;
    }
    log(format_args!("{} cannot call {called}: {error}", proxy.service));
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

/// Connects to one instance.
pub(crate) async fn call(
    proxy: &Proxy,
    destination: &Destination,
    address: Name,
) -> Result<MeshStream, DialError> {
    let stream = Link::connect(&address, destination.connect_timeout, Peer::Instance, &proxy.memory).await?;
    let limit = tls_timeout(proxy, destination, &address);
    let handshake = handshake(proxy.tls().client(&address).into(), &destination.service, stream, limit);
    timeout(HANDSHAKE_TIMEOUT, handshake).await.map_err(io::Error::from)?
}

/// Returns the time for TLS with an instance. The kernel accepts connections for a hung process too, so the connect timeout applies.
/// The last resort gets longer, since it may only be busy.
pub(crate) fn tls_timeout(proxy: &Proxy, destination: &Destination, address: &Name) -> Duration {
    let routes = proxy.routes();
    let has_alternative =
        routes.addresses(destination).any(|other| other != address && !proxy.balancer.is_suspect(other));
    if has_alternative { destination.connect_timeout } else { HANDSHAKE_TIMEOUT }
}

/// The greeting does not count towards `tls_limit`: it waits for the instance's own attempts to connect.
async fn handshake(
    connector: TlsConnector,
    service: &ServiceKey,
    stream: Link,
    tls_limit: Duration,
) -> Result<MeshStream, DialError> {
    let name = tls::server_name(service)?;
    let mut stream = Box::new(
        timeout(tls_limit, connector.connect(name, ReadAhead::new(stream)))
            .await
            .map_err(io::Error::from)??,
    );

    let connection = stream.get_ref().1;
    let peer = tls::peer_service(connection)?;
    if !peer.is_same(service) {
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
