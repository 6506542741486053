//! Lease on a variable's lock, with a local deadline that holds even if no server answers.
//!
//! Time is counted from when a request was sent, so the lease ends here before it does on the servers.

use std::time::Duration;

use api::{ApiError, Client, LockAction};
use serde_json::json;
use tokio::time::error::Elapsed;
use tokio::time::{Instant, sleep_until, timeout_at};

/// The time between a failed renewal and the next.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// The time left for work after a refused renewal. Somebody else may hold the lock already.
const GRACE_AFTER_REFUSAL: Duration = Duration::from_secs(1);
/// The longest wait for the answer to a request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// A lock that this process holds.
pub(super) struct Lease<'a> {
    pub(super) client: &'a Client,
    pub(super) path: &'a str,
    pub(super) id: String,
    pub(super) ttl: Duration,
    /// The time after expiry during which nobody gets the lock.
    pub(super) delay: Duration,
    /// When the last successful request was sent.
    pub(super) confirmed: Instant,
}

/// A failed request about a lock.
#[derive(Debug, thiserror::Error)]
pub(super) enum LeaseError {
    #[error(transparent)]
    Api(#[from] ApiError),
    #[error("the agent did not answer in time")]
    Timeout(#[from] Elapsed),
}

impl Lease<'_> {
    /// Whether there is still time to work under the lock.
    pub(super) fn is_valid(&self) -> bool {
        Instant::now() < self.renewal_deadline()
    }

    /// Renews the lock until it is lost, and returns the time by which all work must have ended.
    pub(super) async fn keep_alive(&mut self) -> Instant {
        let interval = self.ttl / 3;
        let mut next = self.confirmed + interval;
        loop {
            sleep_until(next.min(self.renewal_deadline())).await;
            if !self.is_valid() {
                return self.confirmed + self.ttl * 9 / 10 + self.delay;
            }

            let sent = Instant::now();
            let deadline = self.renewal_deadline().min(sent + REQUEST_TIMEOUT);
            match self.request(LockAction::Renew, deadline).await {
                Ok(()) => (self.confirmed, next) = (sent, sent + interval),
                Err(LeaseError::Api(error)) if matches!(error.status(), Some(404 | 409)) => {
                    return Instant::now() + GRACE_AFTER_REFUSAL;
                }
                Err(_) => next = sent + RETRY_INTERVAL,
            }
        }
    }

    pub(super) async fn release(self) -> Result<(), LeaseError> {
        self.request(LockAction::Release, Instant::now() + REQUEST_TIMEOUT).await
    }

    /// Leaves a fifth of the TTL for stopping the work.
    fn renewal_deadline(&self) -> Instant {
        self.confirmed + self.ttl * 4 / 5
    }

    async fn request(&self, action: LockAction, deadline: Instant) -> Result<(), LeaseError> {
        let body = json!({ "Path": self.path, "Lock": { "ID": self.id } });
        timeout_at(deadline, self.client.variables().lock(self.path, action, body)).await??;
        Ok(())
    }
}
