//! The TCP listener.
//!
//! Purpose: accept connections, with TLS when it is configured.
//! Limits: see [`Limits`]; a client above its cap gets a raw 429. A TLS handshake has its own limit there.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;
use wire::http::ListenerKind;
use wire::limit::{Counter, Limits, Permit};

use super::connection;
use crate::{Api, Backend};

/// Pause after `accept` failed, typically for want of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);
/// The response to a client that exceeds its connection limit.
const TOO_MANY: &[u8] =
    b"HTTP/1.1 429 Too Many Requests\r\nContent-Type: text/plain\r\nRetry-After: 1\r\nConnection: close\r\n\r\n\
    Your IP is issuing too many concurrent connections, please rate limit your calls\n";

/// Settings of a TCP listener.
#[derive(Clone, Debug, Default)]
pub struct TcpConfig {
    /// Caps on connections.
    pub limits: Limits,
    /// TLS settings; `None` for plain HTTP. A connection uses what is there when it comes.
    pub tls: Option<watch::Receiver<Arc<rustls::ServerConfig>>>,
}

/// Serves a TCP listener for ever.
pub async fn serve_tcp<B: Backend + ?Sized>(listener: TcpListener, config: TcpConfig, api: Api<B>) {
    let counter = Counter::default();
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => match accepted {
                Ok((stream, peer)) => {
                    let permit = counter.admit(peer.ip(), config.limits);
                    let via = ListenerKind::Tcp { peer };
                    let acceptor = config.tls.as_ref().map(|tls| TlsAcceptor::from(tls.borrow().clone()));
                    let limit = config.limits.handshake;
                    connections.spawn(converse(stream, permit, (acceptor, limit), via, api.clone()));
                }
                Err(error) => {
                    tracing::warn!(%error, "cannot accept a connection");
                    tokio::time::sleep(ACCEPT_PAUSE).await;
                }
            },
            Some(_) = connections.join_next() => {}
        }
    }
}

async fn converse<B: Backend + ?Sized>(
    mut stream: TcpStream,
    permit: Option<Permit>,
    (acceptor, limit): (Option<TlsAcceptor>, Duration),
    via: ListenerKind,
    api: Api<B>,
) {
    let Some(_permit) = permit else {
        // The client is told if it listens; if not, the closed connection says the same.
        let _ = tokio::time::timeout(limit, stream.write_all(TOO_MANY)).await;
        return;
    };
    // Only costs latency where it fails.
    let _ = stream.set_nodelay(true);
    let answer = move |request| api.answer(request);
    let Some(acceptor) = acceptor else {
        return connection::serve(stream, answer, via).await;
    };
    // On the heap, or every plain connection would have room for the state of TLS.
    let secured = Box::pin(async move {
        match tokio::time::timeout(limit, handshake(&acceptor, stream)).await {
            Ok(Ok(stream)) => connection::serve(stream, answer, via).await,
            Ok(Err(error)) => {
                tracing::debug!(%error, peer = ?peer_of(&via), "a TLS handshake failed")
            }
            Err(_) => {
                tracing::debug!(peer = ?peer_of(&via), "a TLS handshake timed out")
            }
        }
    });
    secured.await;
}

/// Does the TLS handshake. A client that speaks plain HTTP is told so, in the words of Go's servers.
async fn handshake(acceptor: &TlsAcceptor, mut stream: TcpStream) -> std::io::Result<TlsStream<TcpStream>> {
    const PLAIN: &[u8] = b"HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n";
    let mut first = [0];
    // A method begins with a capital, a handshake with byte 22.
    if stream.peek(&mut first).await? == 0 || !first[0].is_ascii_uppercase() {
        return acceptor.accept(stream).await;
    }
    stream.write_all(PLAIN).await?;
    stream.shutdown().await?;
    // Closing with the request unread would reset the connection before the answer is seen.
    tokio::io::copy(&mut stream, &mut tokio::io::sink()).await?;
    Err(std::io::Error::other("the client speaks plain HTTP"))
}

fn peer_of(via: &ListenerKind) -> Option<SocketAddr> {
    if let ListenerKind::Tcp { peer, .. } = via { Some(*peer) } else { None }
}
