//! Serving what others open: connections over QUIC, and HTTP over TCP and a unix socket.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use std::sync::Arc;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use http_api::Api;
use http_api::listen::{self, TcpConfig};
use tokio::net::{TcpListener, UnixListener};
use tokio::task::JoinSet;
use wire::Accepted;
use wire::endpoint::{Listener, Newcomer};

use crate::backend::AgentBackend;
use crate::new_hosts;

/// Connections for HTTP over QUIC at a time; a further one is closed.
const MAX_HTTP: usize = 4_096;
/// Hosts without a certificate that are answered at a time; a further one asks again.
const MAX_NEWCOMERS: usize = 256;

/// Takes connections until the endpoint is closed.
pub(crate) fn accept(
    mut listener: Listener,
    backend: Arc<AgentBackend>,
    api: Api<AgentBackend>,
) -> BoxFuture<'static, ()> {
    Box::pin(async move {
        let AgentBackend { server, gossip, .. } = &*backend;
        let mut http = JoinSet::new();
        let mut newcomers = JoinSet::new();
        while let Some(accepted) = listener.next().await {
            while http.try_join_next().is_some() {}
            while newcomers.try_join_next().is_some() {}
            let rest = match server {
                Some(server) => server.accept(accepted).await,
                None => Some(accepted),
            };
            match rest {
                Some(Accepted::Http(_)) if http.len() >= MAX_HTTP => {
                    tracing::warn!("too many HTTP connections over QUIC: this one is closed");
                }
                Some(Accepted::Http(connection)) => {
                    http.spawn(listen::serve_quic(connection, api.clone()).boxed());
                }
                Some(Accepted::Gossip(connection)) if gossip.is_some() => {
                    if let Some(gossip) = gossip {
                        gossip.accept(connection).await;
                    }
                }
                Some(Accepted::Newcomer(newcomer)) if newcomers.len() < MAX_NEWCOMERS => {
                    newcomers.spawn(receive(Arc::clone(&backend), newcomer).boxed());
                }
                Some(other) => tracing::debug!(?other, "nobody here speaks this protocol"),
                None => {}
            }
        }
    })
}

async fn receive(backend: Arc<AgentBackend>, newcomer: Newcomer) {
    match (&backend.trust, &backend.new_hosts) {
        (Some(trust), _) => trust.receive(newcomer).await,
        (None, Some(hosts)) => new_hosts::receive(hosts, newcomer).await,
        (None, None) => {}
    }
}

/// Serves the API over TCP for ever.
pub(crate) async fn tcp(listener: TcpListener, config: TcpConfig, api: Api<AgentBackend>) {
    listen::serve_tcp(listener, config, api).await;
}

/// Serves the API over a unix socket that only the agent's user can open. A path that cannot be used is logged: the
/// other listeners are enough to work with.
pub(crate) async fn unix(path: PathBuf, api: Api<AgentBackend>) {
    // A socket of an agent that was killed; the lock on the data directory says that none lives.
    let _ = std::fs::remove_file(&path);
    let opened = os::net::SocketPath::new(&path).and_then(UnixListener::bind).and_then(|listener| {
        std::fs::set_permissions(&path, Permissions::from_mode(0o600)).map(|()| listener)
    });
    match opened {
        Ok(listener) => listen::serve_unix(listener, api).await,
        Err(error) => {
            tracing::warn!(path = %path.display(), %error, "the unix socket of the API cannot be opened")
        }
    }
}
