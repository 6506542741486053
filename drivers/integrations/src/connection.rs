//! HTTP keep-alive for one connection.
//!
//! Limits: requests take turns, so none of them may be a blocking query.

use std::sync::Arc;

use connector::{ConnectError, Connector, Endpoint, Sender, Tls, Usage};
use http_body_util::Full;
use hyper::body::{Bytes, Incoming};
use hyper::{Request, Response};
use tokio::sync::Mutex;
use tokio::task::JoinSet;

/// A connection that stays open between requests. Clones share it.
#[derive(Clone, Debug, Default)]
pub struct KeptConnection(pub(crate) Arc<Mutex<Option<Connection>>>);

impl KeptConnection {
    /// Whether the next request has to connect first.
    pub fn is_closed(&self) -> bool {
        self.0.try_lock().is_ok_and(|idle| idle.as_ref().is_none_or(|idle| idle.sender.is_closed()))
    }
}

impl PartialEq for KeptConnection {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for KeptConnection {}

/// An open connection. Dropping it closes it.
pub(crate) struct Connection {
    sender: Sender<Full<Bytes>>,
    _driver: JoinSet<()>,
}

impl Connection {
    /// Sends a request on the idle connection, or on a new one if the server has closed that meanwhile.
    pub(crate) async fn send(
        idle: Option<Self>,
        server: &Endpoint,
        tls: Option<&Tls>,
        request: Request<Full<Bytes>>,
    ) -> Result<(Response<Incoming>, Self), ConnectError> {
        if let Some(mut idle) = idle
            && idle.sender.ready().await.is_ok()
            && let Ok(response) = idle.sender.send(request.clone()).await
        {
            return Ok((response, idle));
        }

        let connector = Connector::global();
        let tls = match tls {
            Some(tls) => Some(connector.load_tls(tls).await?),
            None => None,
        };
        let (mut sender, driver) = connector.connect_http(server, tls.as_ref(), Usage::Requests).await?;

        // The request is queued first, so that it learns the cause if the server hangs up at once with a TLS alert.
        let response = sender.send(request);
        let connection = Self { sender, _driver: JoinSet::from_iter([driver]) };
        Ok((response.await?, connection))
    }
}

impl std::fmt::Debug for Connection {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Connection").finish_non_exhaustive()
    }
}
