//! Calls from the mesh: who calls, whether it may, and the way to the service.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use dataplane::log;
use model::{Decision, Name, ServiceKey};
use rustls::server::Acceptor;
use tokio::io::AsyncWriteExt as _;
use tokio::time::timeout;
use tokio_rustls::LazyConfigAcceptor;
use tokio_rustls::server::TlsStream;

use crate::balance::Lease;
use crate::config::{Backend, Routes};
use crate::greeting::{ALPN, Greeting};
use crate::link::{Link, Peer};
use crate::memory::Reservation;
use crate::outbound::{DialError, HANDSHAKE_TIMEOUT};
use crate::proxy::Proxy;
use crate::relay::relay;
use crate::socket::{ReadAhead, Socket};
use crate::{egress, tls};

pub(crate) const LOCAL_TIMEOUT: Duration = Duration::from_secs(5);

/// A connection whose caller has proved who it is.
struct Call<S> {
    stream: Box<TlsStream<ReadAhead<S>>>,
    source: ServiceKey,
    destination: ServiceKey,
}

/// A connection to the service that is called.
struct Callee {
    stream: Box<dyn Socket>,
    _lease: Option<Lease>,
}

pub(crate) async fn serve(proxy: &Proxy, backend: &Backend, stream: impl Socket, setup: Reservation) {
    // Boxed, so that the memory of the handshake is freed after it.
    let Some((mut call, mut callee)) = Box::pin(admit(proxy, backend, stream)).await else { return };
    drop(setup);

    let mut intentions = proxy.intentions.subscribe();
    let is_forbidden =
        |routes: &Arc<Routes>| !Decision::of(&routes.intentions, &call.source, &call.destination).allowed;
    tokio::select! {
        biased;
        () = relay(&mut call.stream, &mut callee.stream) => return,
        _ = intentions.wait_for(is_forbidden) => {}
    }

    log(format_args!("closed a connection from {} to {}: it is denied now", call.source, call.destination));
    call.stream.reset();
    callee.stream.reset();
}

/// Takes a call up to its first byte. Logs the reason if it goes no further.
async fn admit<S: Socket>(proxy: &Proxy, backend: &Backend, stream: S) -> Option<(Call<S>, Callee)> {
    let peer = stream.peer();
    let mut call = match timeout(HANDSHAKE_TIMEOUT, accept(proxy, stream))
        .await
        .unwrap_or_else(|late| Err(late.into()))
    {
        Ok(call) => call?,
        Err(error) => {
            proxy.work.counts().denied += 1;
            let peer = peer.map(|address| address.to_string()).unwrap_or_default();
            log(format_args!("refused a caller of {} at {peer}: {}", proxy.service, tls::explain(&error)));
            return None;
        }
    };

    let (source, destination, routes) = (&call.source, &call.destination, proxy.routes());
    let decision = Decision::of(&routes.intentions, source, destination);
    let outcome = if decision.allowed {
        connect(proxy, backend, &destination.name).await.map_err(|error| {
            log(format_args!("cannot pass {source} on to {destination}: {error}"));
            proxy.work.counts().failed += 1;
            Greeting::Unavailable
        })
    } else {
        log(format_args!("denied {source} calling {destination}, {}", decision.reason()));
        proxy.work.counts().denied += 1;
        Err(Greeting::Denied)
    };

    if call.stream.get_ref().1.alpn_protocol() == Some(ALPN) {
        let greeting = outcome.as_ref().err().copied().unwrap_or(Greeting::Connected);
        call.stream.write_u8(greeting as u8).await.ok()?;
        call.stream.flush().await.ok()?;
    }
    Some((call, outcome.ok()?))
}

/// Does the handshake. Returns `None` for a peer that closes without a word, as a TCP check does.
async fn accept<S: Socket>(proxy: &Proxy, stream: S) -> io::Result<Option<Call<S>>> {
    let start = match LazyConfigAcceptor::new(Acceptor::default(), ReadAhead::new(stream)).await {
        Err(error)
            if [io::ErrorKind::UnexpectedEof, io::ErrorKind::ConnectionReset].contains(&error.kind()) =>
        {
            return Ok(None);
        }
        start => start?,
    };

    let settings = proxy.tls();
    let unknown = || io::Error::other("it asks for a service that this gateway does not link");
    let (service, config) = settings.server(start.client_hello().server_name()).ok_or_else(unknown)?;
    let config = tls::for_caller(config, &start.client_hello());
    let stream = Box::new(start.into_stream(config).await?);

    let source = tls::peer_service(stream.get_ref().1)?;
    let destination =
        ServiceKey { namespace: Name::clone(&proxy.service.namespace), name: Name::clone(service) };
    Ok(Some(Call { stream, source, destination }))
}

async fn connect(proxy: &Proxy, backend: &Backend, service: &Name) -> Result<Callee, DialError> {
    match backend {
        Backend::Local(None) => Err(io::Error::other("the service has no port").into()),
        Backend::Local(Some(address)) => {
            let stream = Link::connect(address, LOCAL_TIMEOUT, Peer::Program, &proxy.memory).await;
            let stream = stream.map_err(|error| io::Error::other(format!("{address}: {error}")))?;
            Ok(Callee { stream: Box::new(stream), _lease: None })
        }
        Backend::Linked(services) => {
            let linked = services.iter().find(|linked| linked.destination.service.name == *service);
            let (stream, lease) = egress::connect(proxy, linked.ok_or(DialError::NoInstance)?).await?;
            Ok(Callee { stream, _lease: Some(lease) })
        }
    }
}
