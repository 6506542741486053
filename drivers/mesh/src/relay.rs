//! Copying bytes both ways. Each direction ends on its own, so half-closed connections work.
//!
//! All connections share one buffer. Only one whose receiver is slow holds bytes of its own, so an idle one costs none.

use std::cell::RefCell;
use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::ReadBuf;

use crate::socket::Socket;

const BUFFER_BYTES: usize = 64 << 10;

thread_local! {
    static BUFFER: RefCell<Vec<u8>> = RefCell::new(vec![0; BUFFER_BYTES]);
}

/// Relays until both directions have ended. If one side breaks, the other is reset.
pub(crate) async fn relay(left: &mut impl Socket, right: &mut impl Socket) {
    let (mut there, mut back) = (Direction::default(), Direction::default());
    let outcome = poll_fn(|cx| {
        let there = there.poll(cx, left, right)?;
        let back = back.poll(cx, right, left)?;
        ready!(there);
        back.map(io::Result::Ok)
    });

    if outcome.await.is_err() {
        left.reset();
        right.reset();
    }
}

#[derive(Default)]
struct Direction {
    /// Bytes that the receiver has not taken yet.
    backlog: Vec<u8>,
    needs_flush: bool,
    /// How the sender has ended, which is passed on after the backlog.
    end: Option<io::Result<()>>,
    is_done: bool,
}

impl Direction {
    /// Fails if the sender has. A receiver that is gone only ends this direction: its last words may be on their way back.
    fn poll(
        &mut self,
        cx: &mut Context<'_>,
        from: &mut impl Socket,
        to: &mut impl Socket,
    ) -> Poll<io::Result<()>> {
        if !self.is_done {
            let written = ready!(self.poll_copy(cx, from, to));
            self.is_done = true;
            if written.is_ok() {
                return Poll::Ready(self.end.take().unwrap_or(Ok(())));
            }
        }
        Poll::Ready(Ok(()))
    }

    /// Copies until the sender has ended. Fails if the receiver has.
    fn poll_copy(
        &mut self,
        cx: &mut Context<'_>,
        from: &mut impl Socket,
        to: &mut impl Socket,
    ) -> Poll<io::Result<()>> {
        loop {
            if !self.backlog.is_empty() {
                let written = write_some(cx, to, &self.backlog)?;
                self.backlog = self.backlog[written..].to_vec();
                if !self.backlog.is_empty() {
                    return Poll::Pending;
                }
            }
            match self.end {
                Some(Ok(())) => return Pin::new(to).poll_shutdown(cx),
                Some(Err(_)) => return Pin::new(to).poll_flush(cx),
                None => {}
            }

            let is_dry = BUFFER.with_borrow_mut(|buffer| {
                let mut read = ReadBuf::new(buffer);
                let is_dry = self.fill(cx, from, &mut read);
                let bytes = read.filled();
                self.needs_flush |= !bytes.is_empty();
                self.backlog = bytes[write_some(cx, to, bytes)?..].to_vec();
                io::Result::Ok(is_dry)
            })?;

            if is_dry {
                if self.needs_flush && self.backlog.is_empty() {
                    ready!(Pin::new(&mut *to).poll_flush(cx))?;
                    self.needs_flush = false;
                }
                return Poll::Pending;
            }
        }
    }

    /// Reads all that is there and fits. Returns whether the sender has nothing more for now, and will wake the task.
    fn fill(&mut self, cx: &mut Context<'_>, from: &mut impl Socket, read: &mut ReadBuf<'_>) -> bool {
        while read.remaining() > 0 && self.end.is_none() {
            let before = read.filled().len();
            match Pin::new(&mut *from).poll_read(cx, read) {
                Poll::Pending => return true,
                Poll::Ready(Ok(())) if read.filled().len() > before => {}
                Poll::Ready(end) => self.end = Some(end),
            }
        }
        false
    }
}

/// Writes until the receiver blocks, and returns how much it took. If that is not all, it will wake the task.
fn write_some(cx: &mut Context<'_>, to: &mut impl Socket, bytes: &[u8]) -> io::Result<usize> {
    let mut written = 0;
    while written < bytes.len() {
        match Pin::new(&mut *to).poll_write(cx, &bytes[written..])? {
            Poll::Ready(0) => return Err(io::ErrorKind::WriteZero.into()),
            Poll::Ready(length) => written += length,
            Poll::Pending => break,
        }
    }
    Ok(written)
}
