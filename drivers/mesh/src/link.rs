//! A TCP connection that breaks when its peer is lost, or when the proxy cannot afford it.
//!
//! The proxy acknowledges what a task sends, so the task's own timeouts never notice a lost host. Keepalives do not run while data is
//! unacknowledged, and `TCP_USER_TIMEOUT` would also end a connection whose receiver only pauses. So the link looks for itself.

use std::io::{self, ErrorKind, IoSlice};
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use sandbox::tcp::{Delivery, delivery};
use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::time::{Sleep, sleep, timeout};

use crate::memory::{Memory, Use};
use crate::socket::Socket;

/// There is no idle timeout, since databases keep connections for days. These find those whose peer is gone.
const SLOW_KEEPALIVE: TcpKeepalive =
    TcpKeepalive::new().with_time(Duration::from_mins(1)).with_interval(Duration::from_secs(10));
const QUICK_KEEPALIVE: TcpKeepalive = TcpKeepalive::new()
    .with_time(Duration::from_secs(5))
    .with_interval(Duration::from_secs(3))
    .with_retries(6);
/// The silence after which an instance with unacknowledged data is lost.
const LOST_AFTER: Duration = Duration::from_secs(22);
const LOOK_EVERY: Duration = Duration::from_secs(2);
/// The time for which a visitor may leave an answer unread.
const STALL_TIMEOUT: Duration = Duration::from_mins(5);
/// The kernel would take megabytes for a receiver that does not read.
const MAX_UNSENT_BYTES: u32 = 128 << 10;
const SMALL_BUFFER_BYTES: usize = 64 << 10;

/// The other end of a link.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Peer {
    /// A task of the group, or a caller of a TCP gateway.
    Program,
    /// A caller of an HTTP listener.
    Visitor,
    /// Another proxy, or a linked service.
    Instance,
}

pub(crate) struct Link {
    stream: TcpStream,
    peer: Peer,
    memory: Arc<Memory>,
    /// Runs from a write until all is acknowledged.
    next_look: Option<Pin<Box<Sleep>>>,
    /// Whether it was allowed a backlog. Its buffers stay that large, so it need not ask again.
    may_stall: Arc<AtomicBool>,
    broken: Option<ErrorKind>,
}

impl Link {
    pub(crate) fn new(stream: TcpStream, peer: Peer, memory: &Arc<Memory>) -> Self {
        // They fail only for a socket that is broken already, which its first use shows.
        let socket = SockRef::from(&stream);
        socket.set_tcp_nodelay(true).ok();
        os::net::limit_unsent(&socket, MAX_UNSENT_BYTES).ok();
        socket
            .set_tcp_keepalive(if peer == Peer::Instance { &QUICK_KEEPALIVE } else { &SLOW_KEEPALIVE })
            .ok();
        if peer == Peer::Visitor {
            os::net::limit_stall(&socket, STALL_TIMEOUT).ok();
        }
        if !memory.allows(Use::LargeBuffer) {
            socket.set_recv_buffer_size(SMALL_BUFFER_BYTES).ok();
        }
        Self {
            stream,
            peer,
            memory: Arc::clone(memory),
            next_look: None,
            may_stall: Arc::default(),
            broken: None,
        }
    }

    pub(crate) async fn connect(
        address: &str,
        limit: Duration,
        peer: Peer,
        memory: &Arc<Memory>,
    ) -> io::Result<Self> {
        Ok(Self::new(timeout(limit, TcpStream::connect(address)).await??, peer, memory))
    }

    /// Fails if it is broken. Otherwise the task is woken for the next look.
    fn check(&mut self, cx: &mut Context<'_>) -> io::Result<()> {
        while self.next_look.take_if(|timer| timer.as_mut().poll(cx).is_ready()).is_some() {
            match delivery(&self.stream) {
                Ok(Delivery::Unanswered(silence)) if silence >= LOST_AFTER => {
                    return Err(self.cut(cx, ErrorKind::TimedOut));
                }
                Ok(Delivery::Pending | Delivery::Unanswered(_)) => {
                    self.next_look = Some(Box::pin(sleep(LOOK_EVERY)))
                }
                Ok(Delivery::Complete) | Err(_) => {}
            }
        }
        self.broken.map_or(Ok(()), |kind| Err(kind.into()))
    }

    fn before_sending(&mut self, cx: &mut Context<'_>) -> io::Result<()> {
        self.check(cx)?;
        if self.peer == Peer::Instance && self.next_look.is_none() {
            self.next_look = Some(Box::pin(sleep(LOOK_EVERY)));
            self.check(cx)?;
        }
        Ok(())
    }

    fn afford(&mut self, cx: &mut Context<'_>, wanted: Use) -> io::Result<()> {
        if self.memory.allows(wanted) {
            return Ok(());
        }
        self.memory.report("cut a connection");
        Err(self.cut(cx, ErrorKind::OutOfMemory))
    }

    fn cut(&mut self, cx: &mut Context<'_>, kind: ErrorKind) -> io::Error {
        self.reset();
        self.broken = Some(kind);
        // For the other direction, which may be waiting.
        cx.waker().wake_by_ref();
        kind.into()
    }

    fn poll_send(
        &mut self,
        cx: &mut Context<'_>,
        send: impl FnOnce(Pin<&mut TcpStream>, &mut Context<'_>) -> Poll<io::Result<usize>>,
    ) -> Poll<io::Result<usize>> {
        self.before_sending(cx)?;
        let sent = send(Pin::new(&mut self.stream), cx);
        if sent.is_pending() && !self.may_stall.load(Ordering::Relaxed) {
            self.afford(cx, Use::Backlog)?;
            self.may_stall.store(true, Ordering::Relaxed);
        }
        sent
    }
}

impl Socket for Link {
    fn reset(&self) {
        // It fails only for a socket that is broken already.
        SockRef::from(&self.stream).set_linger(Some(Duration::ZERO)).ok();
    }

    fn may_stall(&self) -> Arc<AtomicBool> {
        Arc::clone(&self.may_stall)
    }

    fn peer(&self) -> Option<IpAddr> {
        Some(self.stream.peer_addr().ok()?.ip().to_canonical())
    }
}

impl AsyncRead for Link {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        out: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.check(cx)?;
        ready!(self.stream.poll_read_ready(cx))?;
        self.afford(cx, Use::Reading)?;
        Pin::new(&mut self.stream).poll_read(cx, out)
    }
}

impl AsyncWrite for Link {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.poll_send(cx, |stream, cx| stream.poll_write(cx, bytes))
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.poll_send(cx, |stream, cx| stream.poll_write_vectored(cx, slices))
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.before_sending(cx)?;
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}
