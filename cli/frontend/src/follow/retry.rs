//! Retries for commands that follow something: it goes on through the restart of an agent, and so should they.
//!
//! Limits: an agent that is away is asked again for [`RETRY_TIMEOUT`]; a server without a leader for [`LEADER_TIMEOUT`].

use std::time::{Duration, Instant};

use api::ApiError;

/// Time between two tries.
const PAUSE: Duration = Duration::from_millis(250);
/// The time for which a failing request is retried before the command gives up, unless it only lacks a leader.
const RETRY_TIMEOUT: Duration = Duration::from_mins(2);
/// The time for which a request is retried while the servers have no leader.
const LEADER_TIMEOUT: Duration = Duration::from_hours(1);

/// Asks until there is an answer or a refusal.
pub async fn patiently<T, F>(ask: impl Fn() -> F) -> Result<T, ApiError>
where
    F: Future<Output = Result<T, ApiError>>,
{
    retry(ask, RETRY_TIMEOUT).await
}

/// Asks until the servers have a leader.
pub async fn with_leader<T, F>(ask: impl Fn() -> F) -> Result<T, ApiError>
where
    F: Future<Output = Result<T, ApiError>>,
{
    retry(ask, Duration::ZERO).await
}

async fn retry<T, F>(ask: impl Fn() -> F, timeout: Duration) -> Result<T, ApiError>
where
    F: Future<Output = Result<T, ApiError>>,
{
    let started = Instant::now();
    let mut last_heard = started;
    loop {
        match ask().await {
            Err(error) if error.is_leaderless() && started.elapsed() < LEADER_TIMEOUT => {
                last_heard = Instant::now()
            }
            Err(error) if !error.is_leaderless() && may_pass(&error) && last_heard.elapsed() < timeout => {}
            answer => return answer,
        }
        tokio::time::sleep(PAUSE).await;
    }
}

pub(crate) fn may_pass(error: &ApiError) -> bool {
    matches!(
        error,
        ApiError::Connect { .. } | ApiError::Broken { .. } | ApiError::Status { status: 429 | 500..=599, .. }
    )
}
