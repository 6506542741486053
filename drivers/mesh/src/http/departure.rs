//! Telling a visitor who has left from one who has only finished sending.
//!
//! Both look like the end of the stream. Taking that for a departure would fail simple clients such as `nc`, and never doing so would
//! keep abandoned requests for as long as their service is quiet. So the end counts once nothing was sent for a while.
//!
//! Our own close lingers (RFC 9112, section 9.6): unread bytes would turn it into a reset, which can overtake the answer.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::Weak;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Sleep, sleep};

use crate::socket::Socket;

const QUIET: Duration = Duration::from_secs(5);
/// The silence that ends a lingering close.
const LINGER_QUIET: Duration = Duration::from_secs(1);
const MAX_LINGER: Duration = Duration::from_secs(30);

enum Close {
    WillLinger,
    Lingering {
        until: Instant,
        quiet: Pin<Box<Sleep>>,
    },
    /// The other direction is still in use.
    Half,
}

/// A visitor's stream, whose end is delayed while it awaits an answer.
pub(super) struct DelayedEnd {
    inner: Box<dyn Socket>,
    /// Has one strong reference, and one more for each open request.
    requests: Weak<()>,
    timer: Option<Pin<Box<Sleep>>>,
    /// Whether a request was open at the last flush.
    owes_answer: bool,
    close: Close,
}

impl DelayedEnd {
    pub(super) const fn new(inner: Box<dyn Socket>, requests: Weak<()>) -> Self {
        Self { inner, requests, timer: None, owes_answer: false, close: Close::WillLinger }
    }

    pub(super) fn into_tunnel(mut self) -> Self {
        self.close = Close::Half;
        self
    }

    fn for_writing(&mut self) -> Pin<&mut Box<dyn Socket>> {
        if let Some(timer) = &mut self.timer {
            timer.as_mut().reset(Instant::now() + QUIET);
        }
        Pin::new(&mut self.inner)
    }
}

impl Drop for DelayedEnd {
    fn drop(&mut self) {
        // In HTTP/1.0, a plain close would complete the answer.
        if self.owes_answer {
            self.reset();
        }
    }
}

impl Socket for DelayedEnd {
    fn reset(&self) {
        self.inner.reset();
    }
}

impl AsyncRead for DelayedEnd {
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

impl AsyncWrite for DelayedEnd {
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

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        if matches!(this.close, Close::WillLinger) {
            ready!(Pin::new(&mut this.inner).poll_shutdown(cx))?;
            this.close =
                Close::Lingering { until: Instant::now() + MAX_LINGER, quiet: Box::pin(sleep(LINGER_QUIET)) };
        }
        let Close::Lingering { until, quiet } = &mut this.close else {
            return Pin::new(&mut this.inner).poll_shutdown(cx);
        };

        let mut discarded = [0; 8 << 10];
        while Instant::now() < *until {
            let mut read = ReadBuf::new(&mut discarded);
            match Pin::new(&mut this.inner).poll_read(cx, &mut read) {
                Poll::Pending => return quiet.as_mut().poll(cx).map(Ok),
                Poll::Ready(Ok(())) if !read.filled().is_empty() => {
                    quiet.as_mut().reset(Instant::now() + LINGER_QUIET)
                }
                Poll::Ready(_) => break,
            }
        }
        Poll::Ready(Ok(()))
    }
}
