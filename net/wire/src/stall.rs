//! Protection of a connection from responses that nobody reads.
//!
//! Unread bytes count against the receive window of the whole connection, so a few logs that sit in a pager would stop
//! everything else on it, a client's reports included. The window therefore grows to make room for [`MAX_STALLED`] such
//! streams, and further ones are cancelled.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use parking_lot::Mutex;
use quinn::{RecvStream, VarInt};
use tokio::io::{AsyncRead, ReadBuf};
use tokio::sync::{Semaphore, watch};
use tokio::time::timeout;

use crate::endpoint::{RECEIVE_WINDOW, STREAM_WINDOW};

/// Stalled streams that one connection keeps open.
const MAX_STALLED: u32 = 24;
/// A stream is stalled once its reader has not come back for more within this time.
const STALL_TIMEOUT: Duration = Duration::from_secs(2);

/// The room that one connection has for stalled streams.
#[derive(Clone)]
pub(crate) struct StallLimit(Arc<Semaphore>);

/// A stream that ends early if it stalls beyond the limit of its connection.
pub(crate) struct WatchedStream {
    stream: Arc<Mutex<RecvStream>>,
    /// False while the reader waits for data.
    is_reader_away: watch::Sender<bool>,
}

impl StallLimit {
    pub(crate) fn new() -> Self {
        Self(Arc::new(Semaphore::new(MAX_STALLED as usize)))
    }

    /// Watches a stream of `connection` until the result is dropped.
    pub(crate) fn watch(&self, connection: &quinn::Connection, stream: RecvStream) -> WatchedStream {
        let stream = Arc::new(Mutex::new(stream));
        let (is_reader_away, reads) = watch::channel(false);

        tokio::spawn(self.clone().enforce(connection.clone(), Arc::clone(&stream), reads));
        WatchedStream { stream, is_reader_away }
    }

    async fn enforce(
        self,
        connection: quinn::Connection,
        stream: Arc<Mutex<RecvStream>>,
        mut reads: watch::Receiver<bool>,
    ) {
        while reads.wait_for(|is_away| *is_away).await.is_ok() {
            match timeout(STALL_TIMEOUT, reads.changed()).await {
                Ok(Ok(())) => continue,
                Ok(Err(_dropped)) => return,
                Err(_stalled) => {}
            }

            let Ok(_permit) = self.0.try_acquire() else {
                tracing::debug!("cancelling a response: too many are unread");
                // Fails only if the stream has ended already.
                let _ = stream.lock().stop(VarInt::from_u32(0));
                return;
            };
            connection.set_receive_window(VarInt::from_u32(RECEIVE_WINDOW + MAX_STALLED * STREAM_WINDOW));

            if reads.changed().await.is_err() {
                return;
            }
        }
    }
}

impl AsyncRead for WatchedStream {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let read = AsyncRead::poll_read(Pin::new(&mut *self.stream.lock()), cx, buffer);
        self.is_reader_away.send_replace(read.is_ready());
        read
    }
}
