//! A connection to a service whose answer counts even if the request cannot be sent to its end (RFC 9112, section 9.5).
//!
//! hyper gives up at the first failed write. So writes seem to succeed, and the reader meets the failure after what has arrived.

use std::io::{self, ErrorKind, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use crate::socket::Socket;

pub(super) struct LastWords {
    inner: Box<dyn Socket>,
    write_failure: Option<ErrorKind>,
}

impl LastWords {
    pub(super) fn new(inner: Box<dyn Socket>) -> Self {
        Self { inner, write_failure: None }
    }

    pub(super) fn into_tunnel(self) -> Box<dyn Socket> {
        self.inner
    }

    fn write_or<T>(
        &mut self,
        pretended: T,
        write: impl FnOnce(Pin<&mut Box<dyn Socket>>) -> Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        if self.write_failure.is_none() {
            match write(Pin::new(&mut self.inner)) {
                Poll::Ready(Err(error)) => self.write_failure = Some(error.kind()),
                outcome => return outcome,
            }
        }
        Poll::Ready(Ok(pretended))
    }
}

impl AsyncRead for LastWords {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        out: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = out.filled().len();
        ready!(Pin::new(&mut self.inner).poll_read(cx, out))?;
        // The kernel reports a reset only once. A broken pipe means that an orderly end came before it.
        Poll::Ready(match self.write_failure {
            Some(kind) if kind != ErrorKind::BrokenPipe && out.filled().len() == before => Err(kind.into()),
            _ => Ok(()),
        })
    }
}

impl AsyncWrite for LastWords {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.write_or(bytes.len(), |inner| inner.poll_write(cx, bytes))
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let length: usize = slices.iter().map(|slice| slice.len()).sum();
        self.write_or(length, |inner| inner.poll_write_vectored(cx, slices))
    }

    fn is_write_vectored(&self) -> bool {
        self.inner.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.write_or((), |inner| inner.poll_flush(cx))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.write_or((), |inner| inner.poll_shutdown(cx))
    }
}
