//! The life of a stream and its QUIC endpoint: either ends with the other.

use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use tokio::net::TcpStream;
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::TaskTracker;

use super::socket::StreamSocket;
use crate::connection::CLOSE_DONE;
use crate::endpoint::reset;
use crate::endpoint::runtime::QuicRuntime;
use crate::limit::Permit;

/// The time that a connection gets for the last packets of an ended stream, which may give the reason.
const LAST_PACKETS: Duration = Duration::from_millis(50);

/// A stream that waits for its connection. Once this is dropped, the stream lasts only as long as that connection.
#[derive(Debug)]
pub(in crate::endpoint) struct Tunnel {
    pub(in crate::endpoint) quic: quinn::Endpoint,
    pub(in crate::endpoint) peer: SocketAddr,
    _held: DropGuard,
}

/// The tunnels of an endpoint. Clones share them.
#[derive(Clone, Debug)]
pub(in crate::endpoint) struct Tunnels {
    tasks: TaskTracker,
    closing: CancellationToken,
    reason: Arc<OnceLock<String>>,
}

impl Tunnels {
    pub(in crate::endpoint) fn new() -> Self {
        let tasks = TaskTracker::new();
        // It still takes tasks, but can be waited for.
        tasks.close();
        Self { tasks, closing: CancellationToken::new(), reason: Arc::default() }
    }

    /// Puts an endpoint on a stream. An accepted one comes with its settings and its place in the count.
    pub(in crate::endpoint) fn open(
        &self,
        stream: TcpStream,
        accepted: Option<(quinn::ServerConfig, Permit)>,
    ) -> io::Result<Tunnel> {
        let (socket, (server, permit)) = (Arc::new(StreamSocket::new(stream)?), accepted.unzip());
        let quic = quinn::Endpoint::new_with_abstract_socket(
            reset::tunnel_config(),
            server,
            Arc::<StreamSocket>::clone(&socket),
            Arc::new(QuicRuntime),
        )?;

        let (released, tunnels) = (CancellationToken::new(), self.clone());
        let tunnel = Tunnel { quic: quic.clone(), peer: socket.peer, _held: released.clone().drop_guard() };
        self.tasks.spawn(async move {
            tokio::select! {
                () = tunnels.until_unused(&quic, &released) => {}
                () = socket.drive() => tokio::time::sleep(LAST_PACKETS).await,
            }
            socket.shut_down();
            quic.close(CLOSE_DONE.into(), b"");
            drop(permit);
        });
        Ok(tunnel)
    }

    async fn until_unused(&self, quic: &quinn::Endpoint, released: &CancellationToken) {
        let unused = async {
            released.cancelled().await;
            quic.wait_idle().await;
        };
        self.closing.run_until_cancelled(unused).await;
        if let Some(reason) = self.reason.get() {
            quic.close(CLOSE_DONE.into(), reason.as_bytes());
            quic.wait_idle().await;
        }
    }

    /// Closes all their connections, and later ones too.
    pub(in crate::endpoint) fn close(&self, reason: &str) {
        self.reason.get_or_init(|| reason.to_owned());
        self.closing.cancel();
    }

    pub(in crate::endpoint) async fn wait_idle(&self) {
        self.tasks.wait().await;
    }
}
