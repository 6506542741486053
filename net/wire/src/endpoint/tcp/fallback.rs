//! Finding out which peers need TCP.
//!
//! A slow handshake proves little: the peer may be busy, or just starting. So TCP is used once the peer answers a probe there
//! but none by UDP. That check outlives the dial that began it, since consensus gives up on a dial sooner.
//! Limits: [`MAX_PEERS`] verdicts, each until a handshake by UDP succeeds at the latest.

use std::collections::HashMap;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use parking_lot::Mutex;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpSocket, TcpStream};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::task::AbortOnDropHandle;

use super::framing::{MAX_PACKET, decode, encode};
use crate::path::{self, QUIC_PAYLOAD, SHORT_HEADER, SMALL_PAYLOAD, canonical};

const MAX_PEERS: usize = 1_024;
/// The time that UDP has to itself.
const HEAD_START: Duration = Duration::from_millis(250);
/// The same for a peer that has needed TCP before.
const SHORT_HEAD_START: Duration = Duration::from_millis(20);
/// The time for the answer to a probe, beyond what that by TCP took.
const PROBE_MARGIN: Duration = Duration::from_millis(150);
/// The further time for UDP if the probe is answered. Large packets may still be lost on the way back.
const SECOND_CHANCE: Duration = Duration::from_secs(3);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

/// The peers whose last handshake by UDP has not succeeded. Clones share them.
#[derive(Clone, Default)]
pub(in crate::endpoint) struct Fallback(Arc<Mutex<HashMap<SocketAddr, Check>>>);

struct Check {
    needs_tcp: watch::Receiver<bool>,
    task: AbortOnDropHandle<()>,
}

impl Fallback {
    /// Waits out the head start of UDP, and returns whether to dial by TCP as well.
    pub(in crate::endpoint) async fn decide(&self, local: IpAddr, peer: SocketAddr) -> bool {
        let mut needs_tcp = self.check(local, peer);
        sleep(SHORT_HEAD_START).await;
        needs_tcp.wait_for(|needs_tcp| *needs_tcp).await.is_ok()
    }

    pub(in crate::endpoint) fn needs_tcp(&self, peer: SocketAddr) -> bool {
        self.0.lock().get(&peer).is_some_and(|check| *check.needs_tcp.borrow())
    }

    pub(in crate::endpoint) fn udp_answered(&self, peer: SocketAddr) {
        self.0.lock().remove(&peer);
    }

    fn check(&self, local: IpAddr, peer: SocketAddr) -> watch::Receiver<bool> {
        let mut checks = self.0.lock();
        if let Some(check) =
            checks.get(&peer).filter(|check| !check.task.is_finished() || *check.needs_tcp.borrow())
        {
            return check.needs_tcp.clone();
        }
        if checks.len() >= MAX_PEERS {
            checks.clear();
        }

        let (verdict, needs_tcp) = watch::channel(false);
        let task = tokio::spawn(judge(local, peer, verdict));
        checks.insert(peer, Check { needs_tcp: needs_tcp.clone(), task: AbortOnDropHandle::new(task) });
        needs_tcp
    }
}

/// It is cancelled when a handshake by UDP is answered.
async fn judge(local: IpAddr, peer: SocketAddr, needs_tcp: watch::Sender<bool>) {
    sleep(HEAD_START).await;
    let began = Instant::now();
    if probe_tcp(Some(local), peer).await.is_err() {
        return;
    }

    let probe = async |delay| {
        sleep(delay).await;
        path::probe(Some(local), peer, QUIC_PAYLOAD).await.is_ok()
    };
    // Twice, since one packet may be lost.
    let answers = tokio::select! {
        biased;
        answers = probe(Duration::ZERO) => answers,
        answers = probe(PROBE_MARGIN / 2) => answers,
        () = sleep(began.elapsed() + PROBE_MARGIN) => false,
    };
    if answers {
        // For the present dial only, if anybody still waits for it.
        sleep(SECOND_CHANCE).await;
        needs_tcp.send_replace(true);
        sleep(SECOND_CHANCE).await;
    }
    needs_tcp.send_replace(!answers);
}

/// Connects from the address that datagrams would come from.
pub(in crate::endpoint) async fn connect(local: Option<IpAddr>, peer: SocketAddr) -> io::Result<TcpStream> {
    let peer = canonical(peer);
    let socket = if peer.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.bind(path::source_address(local, peer))?;
    timeout(CONNECT_TIMEOUT, socket.connect(peer)).await?
}

/// Tests whether an agent answers by TCP at `peer`, as [`path::probe`] does for UDP.
pub async fn probe_tcp(local: Option<IpAddr>, peer: SocketAddr) -> io::Result<()> {
    let (mut stream, mut bytes) = (connect(local, peer).await?, BytesMut::new());
    encode(&[SHORT_HEADER; SMALL_PAYLOAD as usize], &mut bytes);
    let exchange = async {
        stream.write_all_buf(&mut bytes).await?;
        while decode(&mut bytes, &mut [0; MAX_PACKET])?.is_none() {
            if stream.read_buf(&mut bytes).await? == 0 {
                return Err(io::Error::other("the connection was closed without an answer"));
            }
        }
        Ok(())
    };
    timeout(CONNECT_TIMEOUT, exchange).await?
}
