//! Connections to the targets of routes, kept for the next requests of the same caller.

use std::io;

use http::{Request, Response};
use hyper::body::Incoming;
use hyper::client::conn::{TrySendError, http1, http2};
use hyper_util::rt::{TokioExecutor, TokioIo};
use parking_lot::Mutex;

use crate::balance::Lease;
use crate::config::{HttpRoute, HttpRule};
use crate::inbound::LOCAL_TIMEOUT;
use crate::outbound::{self, DialError};
use crate::proxy::Proxy;
use crate::socket::{self, Socket};

/// Most connections that are kept for one caller and route.
const MAX_KEPT: usize = 8;

#[derive(Default)]
pub(super) struct Pool(Mutex<Vec<Connection>>);

struct Connection {
    sender: Sender,
    lease: Option<Lease>,
}

enum Sender {
    Http1(http1::SendRequest<Incoming>),
    Http2(http2::SendRequest<Incoming>),
}

impl Pool {
    pub(super) async fn send(
        &self,
        proxy: &Proxy,
        route: &HttpRoute,
        mut request: Request<Incoming>,
    ) -> Result<Response<Incoming>, DialError> {
        if let Some(kept) = self.take(proxy, route) {
            match self.send_on(kept, request).await {
                Ok(response) => return Ok(response),
                // The target closed it before any of the request was sent.
                Err(mut error) => request = error.take_message().ok_or_else(|| broken(error))?,
            }
        }

        let connection = Connection::open(proxy, route).await?;
        Ok(self.send_on(connection, request).await.map_err(broken)?)
    }

    /// Returns a connection that is free, and whose instance is still healthy.
    fn take(&self, proxy: &Proxy, route: &HttpRoute) -> Option<Connection> {
        let mut kept = self.0.lock();
        if let HttpRule::Ingress { destination, .. } = &route.rule {
            let routes = proxy.routes();
            let is_listed =
                |lease: &Lease| routes.addresses(destination).any(|address| *address == lease.address);
            kept.retain(|connection| connection.lease.as_ref().is_some_and(is_listed));
        }

        let free = kept.iter().position(|connection| connection.sender.is_ready())?;
        Some(kept.remove(free))
    }

    fn keep(&self, connection: Connection) {
        let mut kept = self.0.lock();
        if kept.len() >= MAX_KEPT {
            kept.remove(0);
        }
        kept.push(connection);
    }

    async fn send_on(
        &self,
        mut connection: Connection,
        request: Request<Incoming>,
    ) -> Result<Response<Incoming>, TrySendError<Request<Incoming>>> {
        // It is kept before the answer comes, so that HTTP/2 carries other requests meanwhile.
        match &mut connection.sender {
            Sender::Http1(sender) => {
                let response = sender.try_send_request(request);
                self.keep(connection);
                response.await
            }
            Sender::Http2(sender) => {
                let response = sender.try_send_request(request);
                self.keep(connection);
                response.await
            }
        }
    }
}

fn broken(error: TrySendError<Request<Incoming>>) -> io::Error {
    io::Error::other(error.into_error())
}

impl Connection {
    async fn open(proxy: &Proxy, route: &HttpRoute) -> Result<Self, DialError> {
        let (stream, lease): (Box<dyn Socket>, _) = match &route.rule {
            HttpRule::Expose { local, .. } => (Box::new(socket::connect(local, LOCAL_TIMEOUT).await?), None),
            HttpRule::Ingress { destination, .. } => {
                let (stream, lease) = outbound::dial(proxy, destination).await?;
                (stream, Some(lease))
            }
        };
        let sender = Sender::start(stream, route.http2).await.map_err(io::Error::other)?;
        Ok(Self { sender, lease })
    }
}

impl Sender {
    async fn start(stream: Box<dyn Socket>, is_http2: bool) -> hyper::Result<Self> {
        let stream = TokioIo::new(stream);
        if is_http2 {
            let (sender, connection) = http2::handshake(TokioExecutor::new(), stream).await?;
            tokio::spawn(connection);
            Ok(Self::Http2(sender))
        } else {
            let (sender, connection) =
                http1::Builder::new().preserve_header_case(true).handshake(stream).await?;
            tokio::spawn(connection.with_upgrades());
            Ok(Self::Http1(sender))
        }
    }

    fn is_ready(&self) -> bool {
        match self {
            Self::Http1(sender) => sender.is_ready(),
            Self::Http2(sender) => sender.is_ready(),
        }
    }
}
