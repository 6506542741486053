//! Requests that meet an election: they wait for its end.
//!
//! Limits: a request waits for [`LEADER_TIMEOUT`], or less on a server that lost its leader earlier, and then for [`RECONNECT_GRACE`].
//! A write that a leader has begun is not repeated when another takes over.

use std::time::Duration;

use http_api::ApiError;
use raft::{ReadError, Role};
use server::Server;
use tokio::time::{Instant, sleep};

use crate::api_errors::unavailable;
use crate::contact::{FRESH, contact_of};

/// The time that a request waits for a leader before it is refused.
pub(crate) const LEADER_TIMEOUT: Duration = Duration::from_secs(5);
/// The time in which a server that was paused hears from its leader again. Until then it looks like one that has lost it.
const RECONNECT_GRACE: Duration = Duration::from_millis(500);
/// Time between two looks for a leader.
const PAUSE: Duration = Duration::from_millis(20);

/// Returns the leader's address as soon as somebody leads; none if that is this server.
pub(crate) async fn find_leader(server: &Server) -> Result<Option<String>, ApiError> {
    let mut wait = LeaderWait::begin();
    loop {
        if server.is_leader() {
            return Ok(None);
        }
        let leadership = server.leadership();
        // One that was lost is named until there is another.
        let is_heard = !leadership.leading && contact_of(server).known_leader;
        if let Some(leader) = leadership.leader.filter(|_| is_heard) {
            return Ok(Some(leader.info.address));
        }
        if wait.gives_up(server) {
            return Err(no_leader(server));
        }
        server.until_leader(PAUSE).await;
    }
}

/// Waits until a read of the local state sees every write that was answered before, also if the leader changes meanwhile.
pub(crate) async fn barrier(server: &Server, quorum: bool) -> Result<(), ApiError> {
    let mut wait = LeaderWait::begin();
    loop {
        match server.barrier(quorum).await {
            Ok(()) => return Ok(()),
            Err(ReadError::NotLeader { .. } | ReadError::Unavailable) if !wait.gives_up(server) => {
                sleep(PAUSE).await;
            }
            Err(_) => return Err(no_leader(server)),
        }
    }
}

/// Waits until a leader that did not answer is no longer named, or for as long as a dead one would be.
pub(crate) async fn given_up(server: &Server, address: &str) {
    let deadline = Instant::now() + FRESH;
    let is_named = || server.leadership().leader.is_some_and(|leader| leader.info.address == address);
    while is_named() && contact_of(server).known_leader && Instant::now() < deadline {
        sleep(PAUSE).await;
    }
}

/// Waits until another server leads than the one at `address`, and that one had time to answer: a dead one never
/// does, and its connection is given up much later.
pub(crate) async fn succeeded(server: &Server, address: &str) {
    const TO_ANSWER: Duration = Duration::from_millis(200);
    while server.leadership().leader.is_none_or(|leader| leader.info.address == address) {
        sleep(PAUSE).await;
    }
    sleep(TO_ANSWER).await;
}

/// Says that nobody leads, and why. Clients know by the first words that they may ask for what one server knows.
pub(crate) fn no_leader(server: &Server) -> ApiError {
    unavailable(format!("rpc error: No cluster leader: {}", server.why_no_leader()))
}

/// The wait of one request for a leader.
struct LeaderWait {
    started: Instant,
    /// The time at which the request first found the election overdue.
    overdue_since: Option<Instant>,
}

impl LeaderWait {
    fn begin() -> Self {
        Self { started: Instant::now(), overdue_since: None }
    }

    /// Returns true once an election has been overdue for [`RECONNECT_GRACE`]: nobody should wait for one that cannot be won.
    fn gives_up(&mut self, server: &Server) -> bool {
        let status = server.view().status;
        let silence = status.leader_contact().unwrap_or_default();
        if silence.max(self.started.elapsed()) >= LEADER_TIMEOUT {
            self.overdue_since.get_or_insert_with(Instant::now);
        }
        status.role == Role::Stopped
            || self.overdue_since.is_some_and(|since| since.elapsed() >= RECONNECT_GRACE)
    }
}
