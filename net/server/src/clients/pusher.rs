//! The stream of pushes to one client: its allocations as they change, and notices between them.
//!
//! Limits: one push waits for its turn; what changes meanwhile is only noted.

use std::pin::pin;

use control::alloc_watch::AllocWatch;
use control::older_pushes::delay_signals;
use model::MAX_JOB_BYTES;
use model::link::{AllocPush, OUTCOMES_SINCE, PIECES_SINCE, ServerMessage};
use state::codec;
use wire::frame::{FrameError, ResponseSender};

use super::{Clients, PushWindow, Registered};
use crate::protocol::FromServer;
use crate::store::Store;

/// Sends a client what it has to know.
pub(super) struct Pusher<'a> {
    pub(super) store: &'a Store,
    pub(super) clients: &'a Clients,
    pub(super) pushes: &'a PushWindow,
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
            let has_waited = self.enter_window().await?;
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
        let mut push = self.watch.next(&self.store.snapshot(), self.client.node, &dirty)?;
        if self.client.version < OUTCOMES_SINCE {
            delay_signals(&mut push);
        }
        Some(push)
    }

    /// Takes a place in the window, and returns whether it had to wait for one. Notices do not wait: one may tell the client to
    /// leave before it is given up.
    async fn enter_window(&mut self) -> Result<bool, FrameError> {
        let (pushes, clients) = (self.pushes, self.clients);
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

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::time::Duration;

    use model::NodeId;
    use model::link::{ClientMessage, LINK_VERSION};
    use raft::Machine as _;
    use state::State;
    use wire::frame::{self, Answers, Handler, Refusal};

    use super::*;
    use crate::clients::tests::client_connection;
    use crate::protocol::{CLIENT_FRAME, ToServer};

    /// A server with one client, whose every call is a watch.
    struct FakeServer {
        store: Store,
        clients: Clients,
        pushes: PushWindow,
        client: Registered,
    }

    impl Handler<ToServer> for FakeServer {
        async fn handle(&self, _: ToServer, answer: &mut ResponseSender<FromServer>) -> Result<(), Refusal> {
            let Self { store, clients, pushes, client } = self;
            let (client, watch) = (client.clone(), AllocWatch::default());
            let pusher = Pusher { store, clients, pushes, client, answer, watch };
            pusher.run().await.map_err(|error| Refusal::new(500, error.to_string()))
        }
    }

    impl FakeServer {
        /// Restores a state at this index, which is news to every client.
        fn restore(&self, index: u64) {
            let (mut state, mut saved) = (State::new(), Vec::new());
            (state.index, state.restored) = (index, index);
            state.write_snapshot(&mut saved).unwrap();
            self.store.restore(&mut saved.as_slice()).unwrap();
            self.store.publish();
            self.clients.notify(&self.store.snapshot(), &self.store.take_news().unwrap());
        }
    }

    /// Returns a server and the watch of its client. Nothing is pushed before the caller's next wait.
    async fn watched_server() -> (Arc<FakeServer>, Answers<FromServer>) {
        let (dialled, accepted) = client_connection().await;
        let answers = frame::call_stream(&dialled, &ToServer(ClientMessage::Watch), CLIENT_FRAME).await;
        let (store, clients, pushes) = (Store::default(), Clients::default(), PushWindow::default());
        let host = crate::clients::Host::of(&testkit::node(1));
        let client = clients.add(NodeId(1), host, accepted.clone(), LINK_VERSION, 0).unwrap();
        let server = Arc::new(FakeServer { store, clients, pushes, client });
        server.restore(1);
        tokio::spawn(frame::serve::<ToServer, FakeServer>(accepted, CLIENT_FRAME, Arc::clone(&server)));
        (server, answers.unwrap())
    }

    async fn next_message(answers: &mut Answers<FromServer>) -> ServerMessage {
        let answer = tokio::time::timeout(Duration::from_secs(20), answers.next()).await;
        answer.expect("a message in time").unwrap().unwrap().0
    }

    async fn index_of_next_push(answers: &mut Answers<FromServer>) -> u64 {
        let message = next_message(answers).await;
        let ServerMessage::Allocs(push) = message else { panic!("no push: {message:?}") };
        push.index
    }

    #[tokio::test]
    async fn each_push_takes_a_place_in_the_window() {
        let (server, mut answers) = watched_server().await;
        assert_eq!(index_of_next_push(&mut answers).await, 1);
        server.restore(2);
        assert_eq!(index_of_next_push(&mut answers).await, 2);
        assert_eq!(server.pushes.places_taken(), 2);
    }

    #[tokio::test]
    async fn notices_pass_a_push_that_waits_for_the_window() {
        let (server, mut answers) = watched_server().await;
        let shut = server.pushes.shut();
        for notice in [ServerMessage::NoLeader("1 of 3 voters answers".into()), ServerMessage::LeaderAgain] {
            server.clients.tell(&notice);
            assert_eq!(next_message(&mut answers).await, notice);
        }
        drop(shut);
        assert_eq!(index_of_next_push(&mut answers).await, 1);
    }

    #[tokio::test]
    async fn what_changes_while_a_push_waits_follows_it_without_a_place_of_its_own() {
        let (server, mut answers) = watched_server().await;
        let shut = server.pushes.shut();
        // A notice that comes first shows that the push waits.
        server.clients.tell(&ServerMessage::LeaderAgain);
        assert_eq!(next_message(&mut answers).await, ServerMessage::LeaderAgain);
        server.restore(2);
        drop(shut);
        assert_eq!(index_of_next_push(&mut answers).await, 1);
        assert_eq!(index_of_next_push(&mut answers).await, 2);
        assert_eq!(server.pushes.places_taken(), 1);
    }
}
