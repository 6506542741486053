//! A TCP stream as the socket of a QUIC endpoint.
//!
//! Limits: packets beyond [`MAX_QUEUED`] bytes are dropped, as a router would. QUIC repeats them, and slows down.

use std::io::{self, IoSliceMut};
use std::net::{Shutdown, SocketAddr};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use bytes::{Buf as _, BytesMut};
use parking_lot::Mutex;
use quinn::udp::{RecvMeta, Transmit};
use quinn::{AsyncUdpSocket, UdpPoller};
use socket2::SockRef;
use tokio::net::TcpStream;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

use super::framing::{decode, encode};
use crate::endpoint::plain_socket::AlwaysWritable;
use crate::endpoint::runtime::sends_singly;

/// The unsent bytes in this process, and again in the kernel. Pings wait behind them.
const MAX_QUEUED: u32 = 128 << 10;
const READ_BYTES: usize = 64 << 10;
/// The most that quinn hands over at once.
const PACKETS_PER_WRITE: usize = 10;

/// Its buffers are freed whenever they are empty, since most connections are idle.
#[derive(Debug)]
pub(super) struct StreamSocket {
    stream: TcpStream,
    pub(super) peer: SocketAddr,
    received: Mutex<BytesMut>,
    unsent: Mutex<BytesMut>,
    has_unsent: Notify,
    ended: CancellationToken,
}

impl StreamSocket {
    pub(super) fn new(stream: TcpStream) -> io::Result<Self> {
        stream.set_nodelay(true)?;
        // Without it only the queue is longer.
        os::net::limit_unsent(&SockRef::from(&stream), MAX_QUEUED).ok();
        Ok(Self {
            peer: stream.peer_addr()?,
            stream,
            received: Mutex::default(),
            unsent: Mutex::default(),
            has_unsent: Notify::new(),
            ended: CancellationToken::new(),
        })
    }

    /// Writes what the kernel did not take at once, until the stream ends.
    pub(super) async fn drive(&self) {
        let write = async {
            loop {
                self.has_unsent.notified().await;
                while self.stream.writable().await.is_ok() && !self.flush(&mut self.unsent.lock()) {}
            }
        };
        self.ended.run_until_cancelled(write).await;
    }

    /// Ends the stream, though handles of its connection may keep the descriptor.
    pub(super) fn shut_down(&self) {
        // It may be broken already.
        SockRef::from(&self.stream).shutdown(Shutdown::Both).ok();
    }

    /// Returns whether nothing is left to write.
    fn flush(&self, unsent: &mut BytesMut) -> bool {
        while !unsent.is_empty() {
            match self.stream.try_write(unsent) {
                Ok(written) => unsent.advance(written),
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => return false,
                // The reader finds the end, after the peer's last packets.
                Err(_) => break,
            }
        }
        *unsent = BytesMut::new();
        true
    }

    fn poll_packet(&self, cx: &mut Context<'_>, packet: &mut [u8]) -> Poll<io::Result<usize>> {
        let mut received = self.received.lock();
        loop {
            if let Some(length) = decode(&mut received, packet)? {
                return Poll::Ready(Ok(length));
            }
            if received.is_empty() {
                *received = BytesMut::new();
            }

            ready!(self.stream.poll_read_ready(cx))?;
            received.reserve(READ_BYTES);
            match self.stream.try_read_buf(&mut *received) {
                Ok(0) => return Poll::Ready(Err(io::ErrorKind::UnexpectedEof.into())),
                Err(error) if error.kind() != io::ErrorKind::WouldBlock => return Poll::Ready(Err(error)),
                Ok(_) | Err(_) => {}
            }
        }
    }
}

impl AsyncUdpSocket for StreamSocket {
    fn create_io_poller(self: Arc<Self>) -> Pin<Box<dyn UdpPoller>> {
        Box::pin(AlwaysWritable)
    }

    fn try_send(&self, transmit: &Transmit<'_>) -> io::Result<()> {
        let mut unsent = self.unsent.lock();
        if unsent.len() < MAX_QUEUED as usize {
            unsent.reserve(transmit.contents.len() + 2 * PACKETS_PER_WRITE);
            for packet in transmit.contents.chunks(transmit.segment_size.unwrap_or(usize::MAX)) {
                encode(packet, &mut unsent);
            }
        }
        if !self.flush(&mut unsent) {
            self.has_unsent.notify_one();
        }
        Ok(())
    }

    fn poll_recv(
        &self,
        cx: &mut Context<'_>,
        bufs: &mut [IoSliceMut<'_>],
        meta: &mut [RecvMeta],
    ) -> Poll<io::Result<usize>> {
        let Ok(len) = ready!(self.poll_packet(cx, &mut bufs[0])) else {
            // At an error quinn would discard the packets that it has not worked through.
            self.ended.cancel();
            return Poll::Pending;
        };
        meta[0] = RecvMeta { addr: self.peer, len, stride: len, ..RecvMeta::default() };
        Poll::Ready(Ok(1))
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.stream.local_addr()
    }

    fn max_transmit_segments(&self) -> usize {
        if sends_singly() { 1 } else { PACKETS_PER_WRITE }
    }

    fn may_fragment(&self) -> bool {
        false
    }
}
