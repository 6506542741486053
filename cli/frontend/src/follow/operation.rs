//! Following an operation that the servers carry out, through elections and short outages.

use std::time::Duration;

use api::{ApiError, Query, Reply};
use tokio::time::{Instant, sleep};

use crate::CommandError;

const WAIT: Duration = Duration::from_secs(30);
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// The time for which the servers may be unreachable.
const OUTAGE_TIMEOUT: Duration = Duration::from_mins(1);

/// Waits until an operation has changed. It is known by the indexes of its creation and of its last change.
///
/// # Errors
/// Another operation has taken its place, or it cannot be read any more.
pub async fn next_step<T>(
    noun: &str,
    (created, modified): (u64, u64),
    read: impl AsyncFn(Query) -> Result<Reply<T>, ApiError>,
    indexes: impl Fn(&T) -> (u64, u64),
) -> Result<Reply<T>, CommandError> {
    let mut heard = Instant::now();
    loop {
        match read(Query { index: modified, wait: Some(WAIT), ..Query::default() }).await {
            Ok(reply) if indexes(&reply.value).0 != created => {
                return Err(CommandError::failed(format!("The {noun} has ended, and another one has begun")));
            }
            Ok(reply) if indexes(&reply.value).1 > modified => return Ok(reply),
            Ok(_) => heard = Instant::now(),
            Err(error)
                if matches!(error, ApiError::Status { status: 403 | 404, .. })
                    || heard.elapsed() > OUTAGE_TIMEOUT =>
            {
                return Err(CommandError::request(&format!("following the {noun}"), &error));
            }
            Err(_) => sleep(RETRY_PAUSE).await,
        }
    }
}
