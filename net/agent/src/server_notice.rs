//! Lines of a client's log for what its server says between pushes.
//!
//! Limits: a server says once a minute that there is no leader; the client keeps nothing of it.

use model::link::ServerMessage;

/// Writes to the log what has come on the stream of pushes and is no push.
pub(crate) fn log(message: &ServerMessage) {
    if let ServerMessage::NoLeader(why) = message {
        tracing::warn!("this client gets no new work, since the cluster has no leader: {why}");
    } else if matches!(message, ServerMessage::LeaderAgain) {
        tracing::info!("the servers of this client have a leader again");
    } else {
        tracing::debug!(other = ?message, "unexpected on the push stream");
    }
}
