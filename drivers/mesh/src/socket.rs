//! The streams that a proxy relays between.

use std::io;
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::UnixStream;
use tokio_rustls::{client, server};

const READ_AHEAD_BYTES: usize = 64 << 10;

pub(crate) trait Socket: AsyncRead + AsyncWrite + Unpin + Send + 'static {
    /// Makes the close a reset, so that the peer does not take a broken stream for a complete one.
    fn reset(&self);

    /// Returns the flag which, once set, keeps it from being cut for a slow receiver.
    fn may_stall(&self) -> Arc<AtomicBool> {
        Arc::default()
    }

    fn peer(&self) -> Option<IpAddr> {
        None
    }
}

impl Socket for UnixStream {
    fn reset(&self) {}
}

impl<S: Socket> Socket for client::TlsStream<S> {
    fn reset(&self) {
        self.get_ref().0.reset();
    }
}

impl<S: Socket> Socket for server::TlsStream<S> {
    fn reset(&self) {
        self.get_ref().0.reset();
    }
}

impl<S: Socket + ?Sized> Socket for Box<S> {
    fn reset(&self) {
        (**self).reset();
    }
}

/// Reads in large blocks below TLS, which asks for 4 KiB at a time. It has a buffer only while data pours in.
pub(crate) struct ReadAhead<S> {
    inner: S,
    buffer: Vec<u8>,
    consumed: usize,
    is_pouring: bool,
}

impl<S> ReadAhead<S> {
    pub(crate) const fn new(inner: S) -> Self {
        Self { inner, buffer: Vec::new(), consumed: 0, is_pouring: false }
    }

    /// Continues a stream of which `buffer` has been read already.
    pub(crate) fn resume(mut buffer: Vec<u8>, inner: S) -> Self {
        buffer.shrink_to_fit();
        Self { inner, buffer, consumed: 0, is_pouring: false }
    }
}

impl<S: Socket> Socket for ReadAhead<S> {
    fn reset(&self) {
        self.inner.reset();
    }
}

impl<S: Socket> AsyncRead for ReadAhead<S> {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, out: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        if this.buffer.is_empty() && !this.is_pouring {
            ready!(Pin::new(&mut this.inner).poll_read(cx, out))?;
            this.is_pouring = out.remaining() == 0;
            return Poll::Ready(Ok(()));
        }

        if this.buffer.is_empty() {
            let mut block = Vec::with_capacity(READ_AHEAD_BYTES);
            this.is_pouring = false;
            ready!(std::pin::pin!(tokio::io::AsyncReadExt::read_buf(&mut this.inner, &mut block)).poll(cx))?;
            this.is_pouring = block.len() == READ_AHEAD_BYTES;
            (this.buffer, this.consumed) = (block, 0);
        }

        let length = out.remaining().min(this.buffer.len() - this.consumed);
        out.put_slice(&this.buffer[this.consumed..][..length]);
        this.consumed += length;
        if this.consumed == this.buffer.len() {
            this.buffer = Vec::new();
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: Socket> AsyncWrite for ReadAhead<S> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.inner).poll_write(cx, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.inner).poll_write_vectored(cx, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.inner.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_shutdown(cx)
    }
}
