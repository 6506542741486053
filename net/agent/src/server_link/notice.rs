//! Notices that a server sends between pushes: that it has no leader, or has one again.
//!
//! A leader that is cut off from the other servers keeps its clients, since it cannot know whether the others are dead. The
//! clients can find out, and must do so before a new leader gives them up. Limits: a search takes at most [`SEARCH`].

use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use model::link::{ClientMessage, ServerMessage};
use server::{CLIENT_FRAME, FromServer, ToServer};
use wire::{Client, Connection};

use super::QuicLink;

/// How long other servers have to say that they have a leader.
const SEARCH: Duration = Duration::from_secs(2);

impl QuicLink {
    /// Acts on what has come on the stream of pushes of `connection` and is no push.
    pub(super) async fn notice(&self, connection: &Connection<Client>, message: ServerMessage) {
        if let ServerMessage::NoLeader(why) = message {
            // On the heap: every client waits for pushes for ever, and few ever search.
            if Box::pin(self.turn_to_leader(connection)).await {
                tracing::warn!(
                    "the server of this client is cut off from the others: it turns to one of those"
                );
            } else {
                tracing::warn!("this client gets no new work, since the cluster has no leader: {why}");
            }
        } else if message == ServerMessage::LeaderAgain {
            tracing::info!("the servers of this client have a leader again");
        } else {
            tracing::debug!(?message, "unexpected on the push stream");
        }
    }

    /// Leaves `present` for the first other server that has a leader; returns whether there is one.
    async fn turn_to_leader(&self, present: &Connection<Client>) -> bool {
        let here = present.remote_address().to_string();
        let others = self.servers().into_iter().filter(|server| *server != here);
        let mut asked: FuturesUnordered<_> = others.map(|server| self.dial_if_led(server)).collect();
        let first = async {
            while let Some(answer) = asked.next().await {
                if answer.is_some() {
                    return answer;
                }
            }
            None
        };
        let Ok(Some(connection)) = tokio::time::timeout(SEARCH, first).await else { return false };
        // Only now: calls on the present connection go on during the search.
        let _one_at_a_time = self.dialling.lock().await;
        self.state().connect(connection, "another server has a leader");
        true
    }

    /// A connection to this server if it has a leader. One that does not know the question counts as having none.
    async fn dial_if_led(&self, server: String) -> Option<Connection<Client>> {
        let mut candidate = Candidate(Some(self.dial(&server).await.ok()?));
        let question = ToServer(ClientMessage::HasLeader);
        let FromServer(answer) =
            wire::frame::call(candidate.0.as_ref()?, &question, CLIENT_FRAME).await.ok()?;
        candidate.0.take_if(|_| answer == ServerMessage::Pong)
    }
}

/// A connection that is closed unless it is taken: the task that serves it would keep it open.
struct Candidate(Option<Connection<Client>>);

impl Drop for Candidate {
    fn drop(&mut self) {
        if let Some(connection) = &self.0 {
            connection.close("the client stays where it is");
        }
    }
}
