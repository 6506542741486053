//! Reads a body into memory.
//!
//! Limits: a sender that stalls or trickles is cut off, so that it cannot hold memory for long.

use std::time::Duration;

use axum::body::{Body, HttpBody as _};
use bytes::Bytes;
use http::StatusCode;
use http_body_util::BodyExt as _;
use tokio::time::{Instant, timeout, timeout_at};

use super::Lease;
use crate::{ApiError, ErrorKind};

/// Largest request body in bytes.
pub(crate) const MAX_BODY: usize = 32 << 20;
/// Largest body of a restricted sender in bytes.
pub(crate) const MAX_RESTRICTED_BODY: usize = 256 << 10;
/// A body must grow by [`MIN_PROGRESS`] bytes, or end, within this time.
const PROGRESS_TIMEOUT: Duration = Duration::from_secs(60);
const MIN_PROGRESS: usize = 64 << 10;
/// Longest time for which the rest of a refused body is accepted.
const DISCARD_TIMEOUT: Duration = Duration::from_secs(60);
/// Longest pause within that rest.
const DISCARD_PAUSE: Duration = Duration::from_secs(10);

/// Reads a whole body of at most `limit` bytes, whose memory the caller accounts for.
pub async fn collect_at_most(body: Body, limit: usize) -> Result<Bytes, ApiError> {
    receive(body, limit, None).await
}

/// Reads a whole body of at most `limit` bytes, and charges its buffer to `lease`.
pub(crate) async fn receive(
    mut body: Body,
    limit: usize,
    lease: Option<&mut Lease>,
) -> Result<Bytes, ApiError> {
    let received = read(&mut body, limit, lease).await;
    if received.is_err() {
        discard(body);
    }
    received
}

/// Throws a refused body away as it arrives. Closing at once would show its sender a broken pipe instead of the refusal.
pub(crate) fn discard(mut body: Body) {
    let drain = async move { while let Ok(Some(Ok(_))) = timeout(DISCARD_PAUSE, body.frame()).await {} };
    tokio::spawn(timeout(DISCARD_TIMEOUT, drain));
}

async fn read(body: &mut Body, limit: usize, mut lease: Option<&mut Lease>) -> Result<Bytes, ApiError> {
    let announced = body.size_hint().exact().and_then(|length| usize::try_from(length).ok()).unwrap_or(limit);
    if announced > limit {
        return Err(too_large(limit));
    }

    let mut buffer = Vec::new();
    let mut deadline = Instant::now() + PROGRESS_TIMEOUT;
    while let Some(frame) = timeout_at(deadline, body.frame()).await.map_err(|_| too_slow())? {
        let frame = frame.map_err(|_| ApiError::bad_request("unexpected EOF"))?;
        let Ok(chunk) = frame.into_data() else { continue };
        let length = buffer.len() + chunk.len();
        if length > limit {
            return Err(too_large(limit));
        }

        if length > buffer.capacity() {
            let capacity = length.next_power_of_two().min(announced).max(length);
            if let Some(lease) = &mut lease {
                lease.grow_buffer(capacity)?;
            }
            buffer.reserve_exact(capacity - buffer.len());
        }
        if length / MIN_PROGRESS > buffer.len() / MIN_PROGRESS {
            deadline = Instant::now() + PROGRESS_TIMEOUT;
        }
        buffer.extend_from_slice(&chunk);
    }
    Ok(buffer.into())
}

fn too_large(limit: usize) -> ApiError {
    ApiError::new(StatusCode::PAYLOAD_TOO_LARGE, format!("the request body is larger than {limit} bytes"))
}

fn too_slow() -> ApiError {
    let text = format!(
        "the request body arrives too slowly: less than {MIN_PROGRESS} bytes in {PROGRESS_TIMEOUT:?}"
    );
    ApiError::new(StatusCode::REQUEST_TIMEOUT, text).with_kind(ErrorKind::Unavailable)
}

#[cfg(test)]
mod tests {
    use futures::{StreamExt as _, stream};

    use super::*;

    /// A body of unknown length: a hundred chunks, one each second.
    fn chunked(chunk_bytes: usize) -> Body {
        Body::from_stream(stream::iter(0..100).then(move |_| async move {
            tokio::time::advance(Duration::from_secs(1)).await;
            Ok::<_, std::io::Error>(vec![b' '; chunk_bytes])
        }))
    }

    #[tokio::test(start_paused = true)]
    async fn a_body_above_the_limit_is_refused_whether_it_announces_its_length_or_not() {
        assert_eq!(collect_at_most(Body::from("1234"), 4).await.unwrap(), "1234");
        assert_eq!(collect_at_most(Body::from("12345"), 4).await, Err(too_large(4)));
        assert_eq!(collect_at_most(chunked(1), 4).await, Err(too_large(4)));
    }

    #[tokio::test(start_paused = true)]
    async fn a_refused_body_is_accepted_while_it_flows_and_for_a_limited_time() {
        for (pause, expected) in [(7, 9), (11, 1)] {
            let (sender, chunks) = futures::channel::mpsc::unbounded::<std::io::Result<&str>>();
            discard(Body::from_stream(chunks));
            let mut accepted = 0;
            while accepted < 100 && sender.unbounded_send(Ok("chunk")).is_ok() {
                accepted += 1;
                tokio::time::sleep(Duration::from_secs(pause)).await;
            }
            assert_eq!(accepted, expected, "a chunk every {pause} s");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_line_is_waited_for_and_a_trickle_is_not() {
        assert_eq!(collect_at_most(chunked(4_000), MAX_BODY).await.unwrap().len(), 400_000);
        assert_eq!(collect_at_most(chunked(1), MAX_BODY).await, Err(too_slow()));
    }
}
