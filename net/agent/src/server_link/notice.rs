//! Notices that a server sends between pushes: that it has no leader, has one again, or wants fewer pings.
//!
//! A leader that is cut off from the other servers keeps its clients, since it cannot know whether the others are dead. The
//! clients can find out, and must do so before a new leader gives them up. The notice comes every few seconds, so the connections
//! of one search serve the next: thousands of handshakes each time would load servers that are in trouble already.
//! Limits: a search takes at most [`SEARCH`]; one connection to each other server, until there is a leader or the watch ends.

use std::collections::HashMap;
use std::time::Duration;

use client::Watched;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use model::link::{ClientMessage, SLOW_PING, ServerMessage};
use server::{CLIENT_FRAME, FromServer, ToServer};
use wire::{Client, Connection};

use super::QuicLink;

/// The time that other servers have to report that they have a leader.
const SEARCH: Duration = Duration::from_secs(2);

impl QuicLink {
    /// Acts on what has come on the stream of pushes of `connection` and is no push, and returns what the client has to know of it.
    pub(crate) async fn notice(
        &self,
        connection: &Connection<Client>,
        message: ServerMessage,
        candidates: &mut Candidates,
    ) -> Option<Watched> {
        if let ServerMessage::NoLeader(why) = message {
            // On the heap: every client waits for pushes for ever, and few ever search.
            if Box::pin(self.turn_to_leader(connection, candidates)).await {
                candidates.0.clear();
                tracing::warn!(
                    "the server of this client is cut off from the others: it turns to one of those"
                );
            } else {
                tracing::warn!("this client gets no new work, since the cluster has no leader: {why}");
                return Some(Watched::NoLeader);
            }
        } else if message == ServerMessage::LeaderAgain {
            candidates.0.clear();
            tracing::info!("the servers of this client have a leader again");
            return Some(Watched::LeaderAgain);
        } else if message == ServerMessage::SlowDown {
            self.ping_every(connection, SLOW_PING);
        } else {
            tracing::debug!(?message, "unexpected on the push stream");
        }
        None
    }

    /// Leaves `present` for the first other server that has a leader; returns whether there is one.
    async fn turn_to_leader(&self, present: &Connection<Client>, candidates: &mut Candidates) -> bool {
        let here = present.remote_address().to_string();
        // The servers that it was told of are those of the time of its registration, which may have been the first one alone.
        let is_balancer = self.state().is_behind_balancer();
        let others = self.state().in_turn().into_iter().filter(|server| is_balancer || *server != here);
        let mut kept = std::mem::take(&mut candidates.0);
        let mut asked = FuturesUnordered::new();
        for server in others {
            let candidate = kept.remove(&server);
            asked.push(self.ask_for_leader(server, candidate));
        }
        let first = async {
            while let Some(answer) = asked.next().await {
                match answer {
                    Some((_, mut candidate, true)) => return candidate.0.take(),
                    // The next stream may lead to another server.
                    Some((_, _, false)) if is_balancer => {}
                    Some((server, candidate, false)) => drop(candidates.0.insert(server, candidate)),
                    None => {}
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

    /// Asks a server whether it has a leader, on the connection of the last search if that is still there. Returns the
    /// server, the connection and the answer; nothing for one that does not answer or does not know the question.
    async fn ask_for_leader(
        &self,
        server: String,
        kept: Option<Candidate>,
    ) -> Option<(String, Candidate, bool)> {
        let candidate = match kept.filter(Candidate::is_open) {
            Some(candidate) => candidate,
            None => Candidate(Some(self.dial_any(std::slice::from_ref(&server)).await.ok()?)),
        };
        let question = ToServer(ClientMessage::HasLeader);
        let FromServer(answer) =
            wire::frame::call(candidate.0.as_ref()?, &question, CLIENT_FRAME).await.ok()?;
        Some((server, candidate, answer == ServerMessage::Pong))
    }
}

/// Connections to the other servers that had no leader at the last search, by address.
#[derive(Default)]
pub(crate) struct Candidates(HashMap<String, Candidate>);

/// A connection that is closed unless it is taken: the task that serves it would keep it open.
struct Candidate(Option<Connection<Client>>);

impl Candidate {
    fn is_open(&self) -> bool {
        self.0.as_ref().is_some_and(|connection| !connection.is_closed())
    }
}

impl Drop for Candidate {
    fn drop(&mut self) {
        if let Some(connection) = &self.0 {
            connection.close("the client stays where it is");
        }
    }
}
