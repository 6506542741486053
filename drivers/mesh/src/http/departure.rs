//! Telling a visitor who has left from one who has only finished sending.
//!
//! Both look like the end of the stream. Taking that for a departure would fail simple clients such as `nc`, and never doing so would
//! keep abandoned requests for as long as their service is quiet. So the end counts once nothing was sent for a while.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::Weak;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Sleep, sleep};

use crate::socket::Socket;

const QUIET: Duration = Duration::from_secs(5);

/// A visitor's stream, whose end is delayed while it awaits an answer.
pub(super) struct DelayedEnd<S: Socket> {
    inner: S,
    /// Has one strong reference, and one more for each open request.
    requests: Weak<()>,
    timer: Option<Pin<Box<Sleep>>>,
    /// Whether a request was open at the last flush.
    owes_answer: bool,
}

impl<S: Socket> DelayedEnd<S> {
    pub(super) const fn new(inner: S, requests: Weak<()>) -> Self {
        Self { inner, requests, timer: None, owes_answer: false }
    }

    fn for_writing(&mut self) -> Pin<&mut S> {
        if let Some(timer) = &mut self.timer {
            timer.as_mut().reset(Instant::now() + QUIET);
        }
        Pin::new(&mut self.inner)
    }
}

impl<S: Socket> Drop for DelayedEnd<S> {
    fn drop(&mut self) {
        // In HTTP/1.0, a plain close would complete the answer.
        if self.owes_answer {
            self.reset();
        }
    }
}

impl<S: Socket> Socket for DelayedEnd<S> {
    fn reset(&self) {
        self.inner.reset();
    }
}

impl<S: Socket> AsyncRead for DelayedEnd<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        out: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = out.filled().len();
        ready!(Pin::new(&mut self.inner).poll_read(cx, out))?;
        if out.filled().len() == before && self.requests.strong_count() > 1 {
            ready!(self.timer.get_or_insert_with(|| Box::pin(sleep(QUIET))).as_mut().poll(cx));
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: Socket> AsyncWrite for DelayedEnd<S> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.for_writing().poll_write(cx, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.for_writing().poll_write_vectored(cx, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.inner.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.owes_answer = self.requests.strong_count() > 1;
        if !self.owes_answer && self.timer.take().is_some() {
            // The answer is complete, so the reader need wait no longer.
            cx.waker().wake_by_ref();
        }
        Pin::new(&mut self.inner).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_shutdown(cx)
    }
}
