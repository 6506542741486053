//! A byte stream that takes back what was read from it, and tells whether all that was written has been flushed.
//!
//! Purpose: lets one HTTP connection end and another go on with the same stream.

use std::future::poll_fn;
use std::io::{IoSlice, Result};
use std::mem::MaybeUninit;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// Most bytes that are read to learn whether there are any: a usual request, so that it takes one read.
const AHEAD: usize = 2 << 10;

/// A byte stream of any kind, so that hyper's server is compiled once for all of them.
trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}

impl<I: AsyncRead + AsyncWrite + Unpin + Send> Stream for I {}

pub(super) struct Rewind {
    io: Box<dyn Stream>,
    /// Is read before anything else.
    unread: Bytes,
    /// Whether a write was tried since the last complete flush.
    pub(super) is_writing: Arc<AtomicBool>,
}

impl Rewind {
    pub(super) fn boxed(io: impl AsyncRead + AsyncWrite + Unpin + Send + 'static) -> Box<Self> {
        Box::new(Self { io: Box::new(io), unread: Bytes::new(), is_writing: Arc::default() })
    }

    /// Returns the stream itself, for a writer that flushes before anybody asks whether it has.
    pub(super) fn writer(&mut self) -> &mut (dyn AsyncWrite + Unpin + Send) {
        &mut self.io
    }

    /// Has a copy of these bytes read next.
    pub(super) fn put_back(&mut self, bytes: &[u8]) {
        self.unread = Bytes::from([bytes, &self.unread[..]].concat());
    }

    /// Waits until there is something to read, which is kept; `false` when the other side has gone instead.
    pub(super) async fn has_more(&mut self) -> bool {
        poll_fn(|cx| self.poll_more(cx)).await
    }

    fn poll_more(&mut self, cx: &mut Context<'_>) -> Poll<bool> {
        if self.unread.is_empty() {
            let mut room = [MaybeUninit::<u8>::uninit(); AHEAD];
            let mut read = ReadBuf::uninit(&mut room);
            if ready!(Pin::new(&mut self.io).poll_read(cx, &mut read)).is_ok() {
                self.put_back(read.filled());
            }
        }
        Poll::Ready(!self.unread.is_empty())
    }

    /// Completes when the other side has gone; never once it has sent more, which is kept.
    pub(super) async fn closed(&mut self) {
        if self.has_more().await {
            std::future::pending::<()>().await;
        }
    }
}

impl AsyncRead for Rewind {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, into: &mut ReadBuf<'_>) -> Poll<Result<()>> {
        if self.unread.is_empty() {
            return Pin::new(&mut self.io).poll_read(cx, into);
        }
        let count = self.unread.len().min(into.remaining());
        into.put_slice(&self.unread.split_to(count));
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Rewind {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<Result<usize>> {
        self.is_writing.store(true, Relaxed);
        Pin::new(&mut self.io).poll_write(cx, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        parts: &[IoSlice<'_>],
    ) -> Poll<Result<usize>> {
        self.is_writing.store(true, Relaxed);
        Pin::new(&mut self.io).poll_write_vectored(cx, parts)
    }

    fn is_write_vectored(&self) -> bool {
        self.io.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<()>> {
        ready!(Pin::new(&mut self.io).poll_flush(cx))?;
        self.is_writing.store(false, Relaxed);
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<()>> {
        Pin::new(&mut self.io).poll_shutdown(cx)
    }
}
