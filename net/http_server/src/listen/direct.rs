//! Responses that are sent without hyper.
//!
//! Purpose: the response to a parked request goes straight to its stream, so that thousands which are answered at once need
//! no buffers of their own.
//! Limits: successes with a known length, to a GET of HTTP/1.1 on a connection that stays open; the bytes are hyper's.

use std::cell::RefCell;
use std::io::{self, Write as _};
use std::time::{SystemTime, UNIX_EPOCH};

use axum::response::Response;
use http::StatusCode;
use http::header::{CONNECTION, CONTENT_LENGTH, DATE, TRAILER, TRANSFER_ENCODING};
use httpdate::HttpDate;
use hyper::body::Body as _;
use tokio::io::{AsyncWrite, AsyncWriteExt};

/// Room for a usual head, in bytes.
const HEAD: usize = 512;
/// Bytes of a body that are copied behind the head, to be sent with it.
const WITH_HEAD: usize = 16 << 10;

thread_local! {
    /// The second of the last response, and its date as text.
    static LAST_DATE: RefCell<(Option<u64>, String)> = const { RefCell::new((None, String::new())) };
}

/// Tells whether a response is whole and has no header that hyper would act on. One that was passed on has some.
pub(super) fn is_plain(response: &Response) -> bool {
    let of_hyper = [CONNECTION, CONTENT_LENGTH, DATE, TRAILER, TRANSFER_ENCODING];
    response.status() == StatusCode::OK
        && response.body().size_hint().exact().is_some()
        && !response.headers().keys().any(|name| of_hyper.contains(name))
}

/// Sends a response that [`is_plain`].
pub(super) async fn send(stream: &mut (dyn AsyncWrite + Unpin + Send), response: Response) -> io::Result<()> {
    let (head, body) = response.into_parts();
    let body = axum::body::to_bytes(body, usize::MAX).await.map_err(io::Error::other)?;
    let (start, rest) = body.split_at(body.len().min(WITH_HEAD));
    let mut bytes = Vec::with_capacity(HEAD + start.len());
    bytes.extend_from_slice(b"HTTP/1.1 200 OK\r\n");
    for (name, value) in &head.headers {
        let line: [&[u8]; 4] = [name.as_str().as_bytes(), b": ", value.as_bytes(), b"\r\n"];
        for part in line {
            bytes.extend_from_slice(part);
        }
    }
    write!(bytes, "content-length: {}\r\ndate: ", body.len())?;
    put_date(&mut bytes, SystemTime::now());
    bytes.extend_from_slice(b"\r\n\r\n");
    bytes.extend_from_slice(start);
    stream.write_all(&bytes).await?;
    stream.write_all(rest).await?;
    stream.flush().await
}

/// Appends a date, which is formatted once a second.
fn put_date(bytes: &mut Vec<u8>, now: SystemTime) {
    let second = Some(now.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs());
    LAST_DATE.with_borrow_mut(|last| {
        if last.0 != second {
            *last = (second, HttpDate::from(now).to_string());
        }
        bytes.extend_from_slice(last.1.as_bytes());
    });
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn the_date_follows_the_clock_in_both_directions() {
        for millis in [0, 999, 1_000, 500] {
            let (mut bytes, now) = (Vec::new(), UNIX_EPOCH + Duration::from_millis(millis));
            put_date(&mut bytes, now);
            assert_eq!(String::from_utf8(bytes).unwrap(), httpdate::fmt_http_date(now));
        }
    }
}
