//! The stream of pushes to one client: its allocations as they change, and notices between them.
//!
//! Limits: one push waits for its turn; what changes meanwhile is only noted.

use std::pin::pin;

use control::alloc_watch::AllocWatch;
use model::MAX_JOB_BYTES;
use model::link::{AllocPush, PIECES_SINCE, ServerMessage};
use state::codec;
use wire::frame::{FrameError, ResponseSender};

use super::{ClientContext, Registered};
use crate::protocol::FromServer;

/// Sends a client what it has to know.
pub(super) struct Pusher<'a> {
    pub(super) context: &'a ClientContext,
    pub(super) client: Registered,
    pub(super) answer: &'a mut ResponseSender<FromServer>,
    pub(super) watch: AllocWatch,
}

impl Pusher<'_> {
    /// Runs until the connection ends.
    pub(super) async fn run(mut self) -> Result<(), FrameError> {
        loop {
            // On the heap: every client waits here for ever, and seldom has anything to be sent.
            Box::pin(self.catch_up()).await?;
            self.client.wake.arrived.notified().await;
        }
    }

    async fn catch_up(&mut self) -> Result<(), FrameError> {
        if let Some(push) = self.next_push() {
            let has_waited = self.take_turn().await?;
            self.send_push(push).await?;
            // What has changed during a long wait, such as the stop of the same job, must not wait as long again.
            if has_waited && let Some(correction) = self.next_push() {
                self.send_push(correction).await?;
            }
        }
        self.send_notices().await
    }

    fn next_push(&mut self) -> Option<AllocPush> {
        // In this order: the snapshot holds what was noted.
        let dirty = self.client.wake.dirty.lock().take();
        self.watch.next(&self.context.store.snapshot(), self.client.node, &dirty)
    }

    /// Takes a place in the window, and returns whether it had to wait for one. Notices do not wait: one may tell the client to
    /// leave before it is given up.
    async fn take_turn(&mut self) -> Result<bool, FrameError> {
        let ClientContext { pushes, clients, .. } = self.context;
        let signs_of = |node| clients.signs_of_life(node);
        if pushes.try_enter(self.client.node, &signs_of) {
            return Ok(false);
        }
        let mut turn = pin!(pushes.enter(self.client.node, &signs_of));
        loop {
            tokio::select! {
                biased;
                () = &mut turn => return Ok(true),
                () = self.client.wake.arrived.notified() => {}
            }
            // The turn may be making room for all, which a client that reads nothing must not hold up.
            let mut sending = pin!(self.send_notices());
            tokio::select! {
                sent = &mut sending => sent?,
                () = &mut turn => return sending.await.map(|()| true),
            }
        }
    }

    /// Sends a push, in pieces where it is too much for one message.
    async fn send_push(&mut self, push: AllocPush) -> Result<(), FrameError> {
        let whole = FromServer(ServerMessage::Allocs(push));
        match self.answer.send(&whole).await {
            Err(FrameError::TooLarge { .. }) if self.client.version >= PIECES_SINCE => {}
            sent => return sent,
        }
        let FromServer(ServerMessage::Allocs(push)) = whole else { return Ok(()) };
        for piece in push.cut(MAX_JOB_BYTES, codec::size_of) {
            self.answer.send(&FromServer(ServerMessage::Allocs(piece))).await?;
        }
        Ok(())
    }

    async fn send_notices(&mut self) -> Result<(), FrameError> {
        for notice in self.client.wake.take_notices() {
            if notice.since() <= self.client.version {
                self.answer.send(&FromServer(notice)).await?;
            }
        }
        Ok(())
    }
}
