//! Dialling: a connection to the first server of a list that answers.
//!
//! A dead server shows only by 5 s of silence, and the servers wait 10 s for a client. So the attempts overlap, as in Happy Eyeballs
//! (RFC 8305): the next server is dialled when an attempt fails, or when the last one has had its [`HEAD_START`].
//! Limits: one attempt for each address; those that are left when one succeeds are dropped.

use std::net::SocketAddr;
use std::time::Duration;

use axum::handler::HandlerWithoutStateExt as _;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use http::StatusCode;
use wire::{Client, Connection, DialError, Expect, with_causes};

use super::QuicLink;
use crate::server_link::call_failure::CallFailure;

/// The time that a server has to itself. A shorter one would have a crowd of clients shake hands with several busy servers each.
const HEAD_START: Duration = Duration::from_secs(1);

type Outcome = Result<Connection<Client>, CallFailure>;

impl QuicLink {
    /// Connects to the first of these servers that answers.
    pub(crate) async fn dial_any(&self, servers: &[String]) -> Outcome {
        let _turn = match &self.handshakes {
            Some(handshakes) => handshakes.acquire().await.ok(),
            None => None,
        };
        first_connection(servers.iter().map(|server| self.dial(server).boxed()).collect()).await
    }

    /// Connects to a server. A name may stand for several, of which any will do.
    async fn dial(&self, server: &str) -> Outcome {
        let addresses = wire::resolve_all(server).await;
        let addresses = addresses.map_err(|error| CallFailure::Unavailable(with_causes(&error)))?;
        if let Some(trust) = self.trust.get() {
            trust.admitted_at(server).await.map_err(CallFailure::Unavailable)?;
        }
        self.dial_addresses(server, addresses).await
    }

    /// Connects to the first of a name's addresses that answers. Clients begin at different ones.
    pub(crate) async fn dial_addresses(&self, server: &str, mut addresses: Vec<SocketAddr>) -> Outcome {
        let first = self.state().next.checked_rem(addresses.len()).unwrap_or(0);
        addresses.rotate_left(first);
        first_connection(addresses.into_iter().map(|address| self.open(server, address).boxed()).collect())
            .await
    }

    /// Opens a connection, and answers the server's requests on it from then on.
    async fn open(&self, server: &str, address: SocketAddr) -> Outcome {
        let expect = Expect::server(self.region.clone());
        let connection: Connection<Client> = match self.endpoint.dial(address, &expect).await {
            Ok(connection) => connection,
            Err(error) => return Err(self.explain(server, error).await),
        };
        tokio::spawn(connection.clone().close_when_silent());
        tokio::spawn(connection.clone().close_when_lossy());
        if let Some(api) = self.api() {
            tokio::spawn(api.serve_server(connection.clone()));
        } else if let Some(refusal) = self.refusal {
            let refuse = move || std::future::ready((StatusCode::NOT_FOUND, refusal));
            tokio::spawn(http_server::listen::serve_quic(connection.clone(), refuse.into_service()).boxed());
        }
        Ok(connection)
    }

    /// Says why a server cannot be connected to. One that proves nothing to this agent may belong to another authority.
    async fn explain(&self, server: &str, error: DialError) -> CallFailure {
        let is_unknown = matches!(error, DialError::WrongPeer { .. } | DialError::NotTrusted { .. });
        if let Some(trust) = self.trust.get().filter(|_| is_unknown)
            && let Some(difference) = trust.difference(server).await
        {
            return CallFailure::Unavailable(format!("{server}: {difference}"));
        }
        match error {
            DialError::Busy { .. } => CallFailure::Busy(error.to_string()),
            error => CallFailure::Unavailable(with_causes(&error)),
        }
    }
}

/// Starts the attempts one after the other, without waiting for more than the head start of each.
async fn first_connection(attempts: Vec<BoxFuture<'_, Outcome>>) -> Outcome {
    let (mut untried, mut running, mut failures) =
        (attempts.into_iter(), FuturesUnordered::new(), Vec::new());
    loop {
        running.extend(untried.next());
        tokio::select! {
            outcome = running.next() => match outcome {
                Some(Ok(connection)) => return Ok(connection),
                Some(Err(failure)) => failures.push(failure),
                None => return Err(CallFailure::of_all(&failures)),
            },
            () = tokio::time::sleep(HEAD_START), if untried.len() > 0 => {}
        }
    }
}
