//! The thread that drives a QUIC connection.
//!
//! It does what the kernel does for TCP. It keeps the connection alive while a command is blocked on a pager or a prompt, and
//! closes it when the command ends: the agent would otherwise count it against this host's limit for minutes.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

use tokio::sync::oneshot;
use wire::{Connection, Credentials, Endpoint, EndpointConfig, Expect, Http};

use crate::ConnectFailure;

/// Time for sending the closing packet. Its answer is not awaited.
const FLUSH_TIMEOUT: Duration = Duration::from_millis(1);

type DialResult = Result<Connection<Http>, ConnectFailure>;

/// A running thread. Dropping it closes its connection and joins it.
#[derive(Debug)]
pub(super) struct QuicThread(Option<(oneshot::Sender<()>, JoinHandle<()>)>);

impl QuicThread {
    /// Starts a thread that connects to an agent, and returns it with the future connection.
    pub(super) fn spawn(
        addr: SocketAddr,
        credentials: Arc<Credentials>,
        expect: Expect,
    ) -> std::io::Result<(QuicThread, impl Future<Output = DialResult>)> {
        let (stop, stopped) = oneshot::channel();
        let (report, dialled) = oneshot::channel();

        let handle = std::thread::Builder::new().name("quic".to_owned()).spawn(move || {
            match bind(addr, &credentials) {
                Ok((runtime, endpoint)) => runtime.block_on(drive(&endpoint, addr, &expect, report, stopped)),
                Err(error) => drop(report.send(Err(error))),
            }
        })?;

        let thread = QuicThread(Some((stop, handle)));
        Ok((thread, async { dialled.await.map_err(failure)? }))
    }
}

impl Drop for QuicThread {
    fn drop(&mut self) {
        if let Some((stop, handle)) = self.0.take() {
            drop(stop);
            // A panic of the thread has been printed already.
            let _ = handle.join();
        }
    }
}

/// Opens an endpoint on the wildcard address, so that it follows the host from one network to the next.
fn bind(
    peer: SocketAddr,
    credentials: &Credentials,
) -> Result<(tokio::runtime::Runtime, Endpoint), ConnectFailure> {
    let ip: IpAddr = match peer {
        SocketAddr::V4(_) => Ipv4Addr::UNSPECIFIED.into(),
        SocketAddr::V6(_) => Ipv6Addr::UNSPECIFIED.into(),
    };
    let config = EndpointConfig { roams: true, ..EndpointConfig::new(SocketAddr::new(ip, 0)) };

    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let endpoint = runtime.block_on(async { Endpoint::dial_only(config, credentials) }).map_err(failure)?;
    Ok((runtime, endpoint))
}

async fn drive(
    endpoint: &Endpoint,
    addr: SocketAddr,
    expect: &Expect,
    report: oneshot::Sender<DialResult>,
    stopped: oneshot::Receiver<()>,
) {
    let session = async {
        let dialled = endpoint.dial::<Http>(addr, expect).await.map_err(failure);
        if let (Ok(()), Ok(connection)) = (report.send(dialled.clone()), dialled) {
            endpoint.migrate_on_outages(&connection).await;
        }
    };
    tokio::select! {
        () = session => {}
        _ = stopped => {}
    }

    endpoint.close("the command has ended");
    // On a busy host the timeout may be over before the connection's task has run.
    tokio::task::yield_now().await;
    endpoint.wait_idle(FLUSH_TIMEOUT).await;
}

fn failure(error: impl std::error::Error) -> ConnectFailure {
    ConnectFailure::Other(error.to_string())
}
